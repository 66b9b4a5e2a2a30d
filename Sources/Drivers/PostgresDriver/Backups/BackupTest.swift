import Driver
import AgentFile
import Domain
import Glibc
import HTTP
import Host
import Ports
import PostgreSQL

/// Tests the newest backup: restores it into a temporary server, runs the plan's queries there, and removes everything
/// again. It prints its results as hooks do.
///
/// It can be killed at any moment. The next test removes what is left.
package struct BackupTest: Sendable {
    private let definition: BackupDefinition
    private let name: BackupName
    private let store: any BackupStore
    private let queries: [String]
    private let clock = SystemTime()
    private let print: @Sendable (String) -> Void

    /// - Parameters:
    ///   - definition: the backups.
    ///   - name: their name in agent.yaml.
    ///   - queries: none may answer NULL, false, 0 or nothing.
    ///   - print: prints a line.
    package init(
        of definition: BackupDefinition,
        named name: BackupName,
        queries: [String],
        print: @escaping @Sendable (String) -> Void
    ) {
        self.definition = definition
        self.name = name
        store = definition.makeStore(over: WebClient())
        self.queries = queries
        self.print = print
    }

    /// - Throws: ``PortError/Code/rejected``, with the reason why the backup is unusable or could not be tested.
    package func run() async throws(PortError) {
        let inventory: BackupInventory
        do throws(BackupFault) {
            inventory = try await store.scan(at: clock.wall, within: CommandLimits.day).get()
        } catch {
            throw PortError(.rejected, error.message)
        }
        // Only files that `pg_basebackup` has made are restored.
        guard let newest = inventory.whole.last(where: { $0.kind == .full }) else {
            throw PortError(.rejected, "there is no complete backup in \(store.description): \(reason(for: inventory))")
        }
        print("testing \(newest.name), \(newest.bytes.asSize)")
        if newest != inventory.whole.last { print("the incremental backups since then are not tested") }
        if let log = newest.log {
            try await restore(newest, log, inventory.log?.archive)
        } else {
            try await compareSums(of: newest)
        }
        print("::output backup=\(newest.name)")
        print("::output bytes=\(newest.bytes)")
    }

    /// Why no entry is a complete backup.
    private func reason(for inventory: BackupInventory) -> String {
        if let last = inventory.unfinished.max() {
            return
                "\(last) is still changing, cannot be read at once, or lacks the \(BackupManifest.name) that comes last"
        }
        return definition.names.map { "no entry matches \($0)" } ?? "nothing in it counts as a backup"
    }

    // MARK: Files

    /// Files that are not a database can only be compared with their checksums.
    private func compareSums(of backup: Backup) async throws(PortError) {
        guard queries.isEmpty, backup.hasSums else {
            let remedy =
                "it has neither a backup_manifest of pg_basebackup nor, for files, \(Backup.sums); test it with a hook"
            throw PortError(.rejected, "\(backup.name) cannot be tested: \(remedy)")
        }
        if let path = store.path(of: backup) { return try await compareSums(of: backup, in: path) }
        try await inScratch(for: backup) { scratch, definition throws(PortError) in
            let copy = try await store.fetch(backup, nil, into: scratch, for: definition.owner, print: print)
            try await compareSums(of: backup, in: copy.path)
        }
    }

    private func compareSums(of backup: Backup, in path: String) async throws(PortError) {
        let script = #"cd "$1" && exec sha256sum --check --strict --quiet "$2""#
        let command = Command(["sh", "-c", script, "sh", path, Backup.sums])
        let (end, lastLine) = await ScratchPrograms.end(of: command)
        guard end == .exited(0) else { throw PortError(.rejected, "\(backup.name): \(end.summary(with: lastLine))") }
        print("every file matches \(Backup.sums)")
    }

    // MARK: A server

    private func restore(_ backup: Backup, _ log: Backup.Log, _ archive: WALArchive?) async throws(PortError) {
        let last = try lastSegment(of: archive, from: log)
        try await inScratch(for: backup) { scratch, definition throws(PortError) in
            let start = clock.instant
            let source = try await store.fetch(backup, archive, into: scratch, for: definition.owner, print: print)
            let programs = ScratchPrograms(directory: scratch, user: definition.owner)
            try await RestoredCopy(programs: programs, definition: definition, print: print).make(of: source)
            print("replaying the WAL")
            let postgres = ["\(definition.programs)/postgres", "-D", "data"]
            let server = ScratchServer(command: try programs.command(postgres))
            try await server.run { () async throws(PortError) in
                print("::output took=\((clock.instant - start).text)")
                let restored = RestoredServer(in: scratch, database: definition.queried, superuser: definition.owner)
                let asked = await DedicatedThread.run { ask(restored, after: last) }
                let reaches = max(backup.begin, try asked.get() ?? backup.begin)
                print("::output reaches=\(reaches)")
                print("restored in \((clock.instant - start).rough), with all transactions up to \(reaches)")
            }
        }
    }

    /// The last segment of the archived WAL that must be applied, where WAL is archived.
    private func lastSegment(
        of archive: WALArchive?,
        from log: Backup.Log
    ) throws(PortError) -> (name: String, start: LogPosition)? {
        guard let archive else { return nil }
        let run = archive.run(from: log)
        if let missing = run.missing.map(archive.name) {
            throw PortError(
                .rejected,
                "the WAL archive lacks \(missing): a restore would lose everything from there on"
            )
        }
        return run.last.map { (archive.name(of: $0), archive.start(of: $0)) }
    }

    /// The time of the last transaction that was restored from the WAL.
    private func ask(
        _ server: RestoredServer,
        after last: (name: String, start: LogPosition)?
    ) -> Result<Timestamp?, PortError> {
        do throws(PostgresFailure) {
            let replay = try server.replay()
            if let last, let end = replay.end, end <= last.start {
                let message = "the WAL archive can be read only up to \(end), but goes on to \(last.name)"
                return .failure(PortError(.rejected, message))
            }
            if !queries.isEmpty { try server.admitReader() }
            for query in queries where try !server.holds(query, within: CommandLimits.day) {
                return .failure(
                    PortError(
                        .rejected,
                        "the restored data fail a query of the plan: \(query) answers NULL, false, 0 or nothing"
                    )
                )
            }
            return .success(replay.lastCommit)
        } catch {
            return .failure(PortError(.rejected, "the restored server: \(error.message)"))
        }
    }

    // MARK: Where it is tried

    /// Works in a temporary directory, and removes it again.
    private func inScratch(
        for backup: Backup,
        _ work: @escaping @Sendable (String, RestoreDefinition) async throws(PortError) -> Void
    ) async throws(PortError) {
        guard let definition = definition.restore else {
            throw PortError(
                .rejected,
                "backups.\(name).restore is missing: set backups.\(name).restore.scratch to a directory for test restores"
            )
        }
        let (parent, owner) = (definition.scratch.path, OwnerPrograms(user: definition.owner))
        guard await owner.end(of: ["test", "-d", parent, "-a", "-w", parent]).0 != .exited(1) else {
            let message = "\(parent) is not a directory that \(definition.owner) may write to; create one"
            throw PortError(.rejected, "backups.\(name).restore.scratch: \(message)")
        }
        let scratch = "\(parent)/holdfast-restore-\(name)"
        guard let lock = try FileLock.take("\(scratch).lock", .exclusive) else {
            throw PortError(.unavailable, "another process is already testing a backup of \(name)")
        }
        defer { lock.release() }
        try await clear(scratch, owner)
        let space = FreeSpace(path: parent)
        // Fetched files are there twice.
        try space.require(store.path(of: backup) == nil ? backup.bytes * 2 : backup.bytes)
        try await owner.run(["mkdir", "-m", "700", scratch])
        let result: Result<Void, PortError>
        do throws(PortError) {
            try await space.bound { () async throws(PortError) in try await work(scratch, definition) }
            result = .success(())
        } catch {
            result = .failure(error)
        }
        try await clear(scratch, owner)
        try result.get()
    }

    /// Processes of a killed server may write for a moment more.
    private func clear(_ store: String, _ owner: OwnerPrograms) async throws(PortError) {
        for _ in 1..<Self.clearings {
            if (try? await owner.run(["rm", "-rf", store])) != nil { return }
            await DedicatedThread.pause(.seconds(1))
        }
        try await owner.run(["rm", "-rf", store])
    }

    private static let clearings = 10
}

/// The free space of a shared file system. A tenth of the file system must stay free.
struct FreeSpace: Sendable {
    let path: String

    /// - Throws: ``PortError/Code/rejected`` when less than that would stay free after so many bytes.
    func require(_ bytes: Int64 = 0) throws(PortError) {
        var status = statvfs()
        guard statvfs(path, &status) == 0 else {
            throw PortError(.rejected, "the free space of \(path) cannot be read: \(errorText(errno))")
        }
        let block = Int64(status.f_frsize)
        let (free, kept) = (Int64(status.f_bavail) * block, Int64(status.f_blocks) * block / 10)
        guard free - kept < bytes else { return }
        let need = bytes > 0 ? "\(bytes.asSize) are needed there and " : ""
        throw PortError(.rejected, "\(path) has \(free.asSize) free: \(need)\(kept.asSize) must stay free")
    }

    /// Does the work, and stops it when it uses too much space.
    func bound(_ work: @escaping @Sendable () async throws(PortError) -> Void) async throws(PortError) {
        let result = await withTaskGroup(of: Result<Void, PortError>.self) { group in
            group.addTask {
                do throws(PortError) { return .success(try await work()) } catch { return .failure(error) }
            }
            group.addTask { .failure(await exhaustion()) }
            let first = await group.next() ?? .success(())
            group.cancelAll()
            return first
        }
        try result.get()
    }

    /// Why it cannot continue.
    private func exhaustion() async -> PortError {
        while (try? await Task.sleep(for: .seconds(1))) != nil {
            do throws(PortError) { try require() } catch { return error }
        }
        return PortError(.rejected, "it was stopped")
    }
}
