import AgentFile
import Domain
import Driver
import Glibc
import Host
import Ports

/// The files of a server of this host, with a directory beside them for files that must not be lost.
struct ServerFiles: Sendable {
    /// The state in which an earlier run left the data.
    enum Condition {
        /// There is no data.
        case missing
        /// They were being rewound, and are neither the old nor the new data.
        case halfDone
        case whole(ControlData)
    }

    let definition: ServerDefinition
    /// The data directory, with symbolic links resolved: its replacement must be on the same disk.
    let data: String
    let programs: OwnerPrograms
    let context: StepContext

    /// - Parameters:
    ///   - definition: the server.
    ///   - limit: how long each program may take that works on the files; `nil` for no limit.
    ///   - context: the step that works on them; by default there is none, and nothing is printed.
    init(_ definition: ServerDefinition, within limit: Duration? = nil, context: StepContext = StepContext { _ in }) {
        self.definition = definition
        self.context = context
        data = Self.resolved(definition.data.path)
        programs = OwnerPrograms(user: definition.owner, limit: limit ?? CommandLimits.day)
    }

    func report(_ line: String) { context.print(line) }

    /// Locks the files for this process.
    ///
    /// - Throws: ``PortError/Code/unavailable`` when another process works on them.
    func lock() async throws(PortError) -> FileLock {
        if try !exists(aside) {
            // Its parent must exist, or the disk is missing. Root could also write to the mount point of a missing
            // disk.
            guard try exists(data) || RootDirectory(above: data) == nil else {
                let remedy =
                    "if its disk is mounted, create an empty directory there that belongs to \(definition.owner)"
                throw PortError(.rejected, "\(data) is not there: \(remedy)")
            }
            try await makeDirectory(aside)
        }
        // The supervisor takes it for an instant, to test it.
        guard let lock = try FileLock.take("\(aside)/lock", .exclusive, within: .milliseconds(500)) else {
            throw PortError(.unavailable, "another process is working on \(data): wait for it, or stop it")
        }
        return lock
    }

    /// Unlocks the files. The directory beside the data stays only if it contains something.
    func unlock(_ lock: FileLock) async {
        defer { lock.release() }
        guard (try? names(in: aside)) == ["lock"] else { return }
        await StepContext.cleanUp { () async -> Void in
            try? await programs.run(["rm", "-f", "\(aside)/lock"])
            if let parent = RootDirectory(above: aside) {
                parent.removeEmpty(aside)
            } else {
                try? await programs.run(["rmdir", aside])
            }
        }
    }

    var condition: Condition {
        get async throws(PortError) {
            guard try exists(controlFile) else {
                guard try !exists(data) || (try? names(in: data))?.isEmpty != false else {
                    throw PortError(.rejected, "\(data) does not contain the data of a PostgreSQL server")
                }
                return .missing
            }
            guard try !exists(mark) else { return .halfDone }
            return .whole(try await control())
        }
    }

    func control() async throws(PortError) -> ControlData {
        var control = try await programs.control(of: data, by: definition.programs.path)
        // A standby may have received WAL of a newer timeline since its last checkpoint.
        guard control.isStandby, let timeline = try walSegments(control).map(\.timeline).max(),
            timeline > control.timeline,
            let start = history(of: timeline)?.last
        else { return control }
        (control.timeline, control.start) = (timeline, max(control.start, start))
        return control
    }

    // MARK: The server

    /// Stops the server, if it runs.
    func stop() async throws(PortError) {
        if try await isRunning() { try await context.mutate(shutDown) }
    }

    /// A new epoch does not leave a standby stopped: commits may wait for it.
    func restart() async throws(PortError) {
        try await context.mutate { () async throws(PortError) in
            try await stop()
            try await start()
        }
    }

    private func shutDown() async throws(PortError) {
        report("stopping the server")
        async let ending: Void = endOnceSaved()
        do throws(PortError) { try await runCommand(definition.stop.words, "stop", within: Self.timeLimit) } catch {
            // The command may give up while the server only waits for its archive.
            guard try await control().isClean, (try? await ending) != nil else { throw error }
        }
        try await requireStopped()
    }

    private func requireStopped(lastLine: String = "") async throws(PortError) {
        guard try await isRunning() else { return }
        throw PortError(
            .rejected,
            "stop: the server still runs after this command\(lastLine.isEmpty ? "" : ": \(lastLine)")"
        )
    }

    /// A server that has saved everything still waits until its WAL is archived. Where the archive hangs, that never happens.
    private func endOnceSaved() async throws {
        var (before, waiting, isSaved) = (Int.max, try unarchivedSegments, false)
        while !isSaved || waiting != before {
            if ServerProcesses(data: data).isEmpty { return }
            try await Task.sleep(for: Self.maxArchiving)
            (before, waiting) = (waiting, try unarchivedSegments)
            isSaved = try await control().isClean
        }
        guard !ServerProcesses(data: data).isEmpty else { return }
        report(
            "the server has saved everything, and does not end: ending it; its archive lacks \(waiting) WAL segments"
        )
        try await ServerProcesses(data: data).end()
    }

    private var unarchivedSegments: Int {
        get throws(PortError) { try names(in: "\(data)/pg_wal/archive_status").count { $0.hasSuffix(".ready") } }
    }

    /// For one segment.
    private static let maxArchiving = Duration.seconds(10)

    /// Makes the supervisor of the server leave it stopped, even if it has stopped already.
    func leaveStopped() async throws(PortError) {
        try await removeStalePIDFile()
        await awaitEarlierStart()
        let (_, lastLine) = await Command(definition.stop.words).run(within: Self.timeLimit, onOutput: { _ in })
        try await requireStopped(lastLine: lastLine)
    }

    func start(within limit: Duration = Self.timeLimit) async throws(PortError) {
        guard try await !isRunning() else { return }
        try await removeStalePIDFile()
        report("starting the server")
        do throws(PortError) { try await runCommand(definition.start.words, "start", within: limit) } catch {
            // It may take longer to recover than the start command waits.
            guard try await isRunning() else { throw error }
            report("\(error.message); the server runs nevertheless")
        }
    }

    /// `pg_ctl` and a new server both take a zombie for a running postmaster.
    private func waitUntilReaped() async throws(PortError) {
        let deadline: Instant = SystemTime().instant + Self.reapTimeout
        while let process = recordedPID.flatMap(ProcessEntry.init), !process.isAlive,
            ["postgres", "postmaster"].contains(process.name)
        {
            guard SystemTime().instant < deadline, (try? await Task.sleep(for: .milliseconds(20))) != nil else {
                throw PortError(.unavailable, "its old postmaster is a zombie: process \(process.parent) must reap it")
            }
        }
    }

    private static let reapTimeout: Duration = .seconds(5)

    private var recordedPID: pid_t? {
        TextFile.read("\(data)/postmaster.pid").flatMap { pid_t($0.prefix { !$0.isNewline }.trimmed) }
    }

    /// After a crash, the server's pid file may name a process that is another program's now: `pg_ctl stop` would end
    /// that, and the server would not start beside it.
    private func removeStalePIDFile() async throws(PortError) {
        if hasStalePIDFile { try await programs.run(["rm", "-f", "\(data)/postmaster.pid"]) }
    }

    /// Whether the process in the server's pid file works elsewhere, and none works here.
    private var hasStalePIDFile: Bool {
        guard let process = recordedPID, process > 0,
            let place = DirectoryIdentity("/proc/\(process)/cwd"), let own = DirectoryIdentity(data)
        else { return false }
        return place != own && ServerProcesses(data: data).isEmpty
    }

    /// Only a clear answer counts as stopped (PostgreSQL 15, `pg_ctl status`).
    func isRunning() async throws(PortError) -> Bool {
        try await waitUntilReaped()
        let (end, lastLine) = await programs.end(of: [program("pg_ctl"), "-D", data, "status"])
        switch end {
        case .exited(0): return !hasStalePIDFile
        // It does not run; there is no data.
        case .exited(3), .exited(4): return false
        case .exited, .signalled, .timedOut, .stopped, .notStarted, .leftBehind:
            throw PortError(.rejected, "pg_ctl status: \(end.summary(with: lastLine))")
        }
    }

    private func runCommand(_ arguments: [String], _ name: String, within limit: Duration) async throws(PortError) {
        await awaitEarlierStart()
        let (end, lastLine) = await Command(arguments).run(within: limit, onOutput: { _ in })
        guard end != .exited(0) else { return }
        throw PortError(.rejected, "\(name): \(end.summary(with: lastLine))")
    }

    // MARK: Places

    /// On the same file system, so that everything can be moved there atomically.
    var aside: String { "\(data).rejoin" }
    /// A server always has this file.
    var controlFile: String { "\(data)/global/pg_control" }
    /// It exists while the files are being rewound.
    var mark: String { "\(aside)/rewinding" }

    func program(_ name: String) -> String { "\(definition.programs)/\(name)" }

    /// Creates a directory that belongs to the server's owner.
    func makeDirectory(_ place: String) async throws(PortError) {
        guard let parent = RootDirectory(above: place), let owner = Account(name: definition.owner) else {
            return try await programs.run(["mkdir", place])
        }
        try parent.make(place, for: owner)
    }

    /// Moves the data away, or other data into their place.
    func move(_ place: String, to other: String) async throws(PortError) {
        guard let parent = RootDirectory(above: data) else {
            return try await programs.run(["mv", "-T", place, other])
        }
        try await context.mutate { () async throws(PortError) in try parent.move(place, to: other) }
    }

    /// The first free place with that name and a number.
    func freePlace(_ name: String) throws(PortError) -> String {
        var number = 1
        // Files of the same name belong to it, and may be kept longer: `before-1.sql`.
        let taken = try exists(aside) ? try names(in: aside) : []
        while taken.contains(where: { $0 == "\(name)-\(number)" || $0.hasPrefix("\(name)-\(number).") }) { number += 1 }
        return "\(aside)/\(name)-\(number)"
    }

    /// A file that cannot be examined does not count as missing.
    func exists(_ path: String) throws(PortError) -> Bool { try Self.pathExists(path) }

    static func pathExists(_ path: String) throws(PortError) -> Bool {
        guard access(path, F_OK) != 0 else { return true }
        guard errno == ENOENT || errno == ENOTDIR else {
            throw PortError(.rejected, "\(path) cannot be accessed: \(errorText(errno))")
        }
        return false
    }

    static func resolved(_ path: String) -> String {
        guard let resolved = realpath(path, nil) else { return path }
        defer { free(resolved) }
        return String(cString: resolved)
    }

    /// How long the server may take to stop or to start.
    private static let timeLimit = Duration.seconds(600)
}

/// A directory that only root may change, such as `/srv`, with an entry that belongs to a server's owner. The owner can
/// neither move that entry nor create anything beside it. Root can, and finds the right entry there, since no other
/// user can exchange it.
final class RootDirectory {
    private let path: String
    private let descriptor: Int32

    /// `nil` if others may change the directory too, or this process does not run as root.
    ///
    /// - Parameter place: the path of an entry, without symbolic links.
    init?(above place: String) {
        path = String(place[...(place.lastIndex(of: "/") ?? place.startIndex)])
        descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        var facts = stat()
        guard geteuid() == 0, descriptor >= 0, fstat(descriptor, &facts) == 0, facts.st_uid == 0,
            facts.st_mode & (S_IWGRP | S_IWOTH) == 0
        else { return nil }
    }

    deinit { if descriptor >= 0 { close(descriptor) } }

    /// Creates a directory of that user in it, completely or not at all.
    func make(_ place: String, for owner: Account) throws(PortError) {
        let (name, new) = (name(of: place), name(of: place) + ".new")
        guard mkdirat(descriptor, new, 0o700) == 0 || errno == EEXIST,
            fchownat(descriptor, new, owner.id, gid_t.max, AT_SYMLINK_NOFOLLOW) == 0,
            renameat(descriptor, new, descriptor, name) == 0
        else { throw PortError(.rejected, "\(place) cannot be created: \(errorText(errno))") }
    }

    /// Moves an entry of it, or of a directory in it, atomically.
    func move(_ place: String, to other: String) throws(PortError) {
        guard renameat(descriptor, name(of: place), descriptor, name(of: other)) == 0 else {
            throw PortError(.rejected, "\(place) cannot be moved to \(other): \(errorText(errno))")
        }
    }

    /// Removes a directory in it if that is empty.
    func removeEmpty(_ place: String) { unlinkat(descriptor, name(of: place), AT_REMOVEDIR) }

    private func name(of place: String) -> String { String(place.dropFirst(path.count)) }
}
