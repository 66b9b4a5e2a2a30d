import Glibc

/// Notices a postmaster that begins crash recovery again and again, as it does when every checkpoint ends in a `PANIC`.
///
/// Each attempt has new shared memory and a new startup process, so a long recovery never counts. Nor does one that has succeeded: it
/// ends with a checkpoint. Both are needed: the process may live for milliseconds, and a full disk may not record the shared memory.
struct CrashLoopDetector: Sendable {
    private var postmaster: pid_t?
    private var checkpoint: UInt64?
    private var startups: Set<pid_t> = []
    /// The first may be from before the crash.
    private var segments: Set<String> = []

    var isLooping: Bool { startups.count >= Self.maxAttempts || segments.count > Self.maxAttempts }

    mutating func sample(_ server: LocalServer) {
        if server.postmaster?.pid != postmaster || server.checkpoint != checkpoint {
            (postmaster, checkpoint, startups, segments) = (server.postmaster?.pid, server.checkpoint, [], [])
        }
        guard postmaster != nil, !isLooping else { return }
        if let startup = server.startup { startups.insert(startup.pid) }
        if let segment = server.sharedMemory { segments.insert(segment) }
    }

    private static let maxAttempts: Int = 5
}
