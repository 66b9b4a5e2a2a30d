import CLinux
import Domain
import FoundationEssentials
import Glibc
import Host
import Ports

/// The processes of a server. However they were started, they all work in its data directory.
struct ServerProcesses: Sendable {
    /// The data directory.
    let data: String

    var isEmpty: Bool { living.isEmpty }

    /// The process that has started the others.
    var first: pid_t? { living.postmaster?.pid }

    /// The segment of the WAL that the server waits for while it accepts no connections yet; `nil` if it is busy with
    /// one.
    var awaitedSegment: String? {
        // Such as `postgres: 15/main: startup recovering 000000010000000000000002`.
        living.filter { $0.state == "S" }.compactMap { process -> String? in
            let words: [Substring] = process.title
            return words.contains("startup") ? words.last.map(String.init) : nil
        }.first(where: WALArchive.isSegment)
    }

    /// Ends all present processes, and those that they start meanwhile. A server that is started afterwards is left
    /// alone.
    ///
    /// - Throws: ``PortError/Code/unavailable`` when one of them does not vanish because the kernel holds it.
    func end() async throws(PortError) {
        if let refusal = EpochGuard.refusal { throw PortError(.rejected, refusal) }
        try await DedicatedThread.run { () throws(PortError) in
            let victims = living
            // Sessions end at once, and everything committed reaches the disk and the standbys.
            if end(victims, by: SIGINT, within: Self.gracefulStopTimeout) { return }
            if end(victims, by: SIGQUIT, within: Self.immediateStopTimeout) { return }
            try killAndWait(victims)
        }
    }

    /// Ends these processes at once, as a crash would.
    ///
    /// - Throws: ``PortError/Code/unavailable`` when one of them does not vanish because the kernel holds it.
    func kill(_ victims: [ProcessEntry]) async throws(PortError) {
        for process in victims where ProcessEntry(pid: process.pid)?.isSame(as: process) == true {
            Glibc.kill(process.pid, SIGKILL)
        }
        try await DedicatedThread.run { () throws(PortError) in try killAndWait(victims) }
    }

    /// Ends sessions as `pg_terminate_backend` does, which the agent's role may not call for all of them (PostgreSQL 15, 19.5).
    ///
    /// - Parameter sessions: the process ids that the server knows.
    /// - Returns: how many were there.
    func end(sessions: [pid_t]) -> Int {
        let victims = living.filter { $0.servesSession && $0.innerID.map(sessions.contains) ?? false }
        for process in victims { Glibc.kill(process.pid, SIGTERM) }
        _ = poll(within: Self.gracefulStopTimeout) {
            victims.contains { ProcessEntry(pid: $0.pid)?.isSame(as: $0) == true }
        }
        return victims.count
    }

    /// Continues the suspended processes that the end of recovery waits for.
    ///
    /// - Returns: their types.
    func resumeRecovery() -> [String] {
        living.filter { $0.state == "T" }.compactMap { process in
            guard let type = process.backendType, ["walreceiver", "startup", "checkpointer"].contains(type) else {
                return nil
            }
            Glibc.kill(process.pid, SIGCONT)
            return type
        }
    }

    /// Sends a signal to the first process of the server (PostgreSQL 15, 19.5). Returns whether all have ended.
    private func end(_ victims: [ProcessEntry], by signal: Int32, within limit: Duration) -> Bool {
        for process in victims.heads { Glibc.kill(process.pid, signal) }
        return poll(within: limit) { !left(of: victims).isEmpty }
    }

    private func poll(within limit: Duration, while isRunning: () -> Bool) -> Bool {
        let deadline = SystemTime().instant + limit
        while isRunning() {
            guard SystemTime().instant < deadline else { return false }
            usleep(Self.pollMicroseconds)
        }
        return true
    }

    private func killAndWait(_ victims: [ProcessEntry]) throws(PortError) {
        let deadline = SystemTime().instant + Self.killTimeout
        // The first process goes together with its children, because it would replace them.
        while let process = left(of: victims).heads.first {
            guard case .failure(let failure) = ProcessTree.kill(process.pid, until: deadline) else { continue }
            throw PortError(.unavailable, "the server: \(failure)")
        }
    }

    /// The live ones, including processes whose server has died: they would continue their work.
    private func left(of victims: [ProcessEntry]) -> [ProcessEntry] {
        let all = living
        return all.filter { process in
            victims.contains { process.isSame(as: $0) && process.pid == $0.pid }
                || !all.contains { $0.pid == process.parent } && process.servesSession
        }
    }

    /// In a container the same path may be another directory, and another path may be this one.
    var living: [ProcessEntry] {
        let directory = DirectoryIdentity(data)
        return ProcessEntry.all { pid in
            let place = "/proc/\(pid)/cwd"
            // A failed disk yields no identity.
            return (directory.map { $0 == DirectoryIdentity(place) } ?? (link(place) == data))
                && link("/proc/\(pid)/exe")?.split(separator: "/").last?.hasPrefix("postgres") == true
        }.filter(\.isAlive)
    }

    /// How long a server may take to stop by itself.
    private static let gracefulStopTimeout = Duration.seconds(3)
    /// How long it may take when it saves nothing but its WAL.
    private static let immediateStopTimeout = Duration.seconds(1)
    private static let killTimeout = Duration.seconds(2)
    private static let pollMicroseconds: UInt32 = 10_000
}

private func link(_ path: String) -> String? { try? FileManager.default.destinationOfSymbolicLink(atPath: path) }

/// The directory that a path leads to, through any links and mounts; `nil` if there is none.
struct DirectoryIdentity: Hashable {
    private var device: [UInt32]
    private var number: UInt64

    init?(_ path: String) {
        var facts = statx()
        // The kernel's cached knowledge is enough: a disk that does not answer must not hold up a fence.
        guard statx(AT_FDCWD, path, Self.asKnown, UInt32(STATX_INO), &facts) == 0 else { return nil }
        (device, number) = ([facts.stx_dev_major, facts.stx_dev_minor], facts.stx_ino)
    }

    /// `AT_STATX_DONT_SYNC` (statx(2)).
    private static let asKnown: Int32 = 0x4000
}

extension [ProcessEntry] {
    var postmaster: ProcessEntry? { heads.first { !$0.servesSession } }

    /// Those that no other one of them has started.
    fileprivate var heads: [ProcessEntry] { filter { process in !contains { $0.pid == process.parent } } }
}

extension ProcessEntry {
    /// The first word of its type, such as `startup` or `walsender`, or else `client session`; `nil` for a postmaster.
    var backendType: String? {
        let title: [Substring] = title
        guard title.first == "postgres:" else { return nil }
        // A session's title begins with its role, its database and its client.
        let words: ArraySlice<Substring> = title.drop { $0.hasSuffix(":") }
        let hasClient: Bool = words.contains { $0 == "[local]" || $0.hasSuffix(")") }
        return hasClient && words.first != "walsender" ? "client session" : words.first.map(String.init)
    }

    /// The first argument of the system call that it waits in, which for I/O is a descriptor (proc(5)).
    var awaitedDescriptor: Int32? {
        let argument: Substring? = TextFile.read("/proc/\(pid)/syscall")?.split(separator: " ").dropFirst().first
        return argument.flatMap { Int32($0.dropFirst(2), radix: 16) }
    }

    var waitsForWAL: Bool {
        guard let descriptor = awaitedDescriptor, let file = link("/proc/\(pid)/fd/\(descriptor)") else { return false }
        return WALArchive.isSegment(file.fields(separatedBy: "/").last ?? "")
    }

    var title: [Substring] { TextFile.read("/proc/\(pid)/cmdline")?.split { " \0".contains($0) } ?? [] }

    /// Whether it was started by the first process of a server. The first process itself is recognised by its command
    /// line.
    fileprivate var servesSession: Bool { TextFile.read("/proc/\(pid)/cmdline")?.hasPrefix("postgres: ") == true }

    /// Its id in the container where it runs, or here (proc(5), `NSpid`).
    var innerID: pid_t? {
        let line = TextFile.read("/proc/\(pid)/status")?.split(separator: "\n").first { $0.hasPrefix("NSpid:") }
        return line?.split(whereSeparator: \.isWhitespace).last.flatMap { pid_t($0) }
    }
}
