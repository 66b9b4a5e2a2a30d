import Driver
import AgentFile
import Domain
import Host
import Ports

/// Tests the newest backup: restores it into a temporary server, runs the plan's queries there, and removes everything
/// again. It prints its results as hooks do.
///
/// It can be killed at any moment. The next test removes what is left.
struct BackupTest: Sendable {
    let backups: PostgresBackups
    /// None may answer NULL, false, 0 or nothing.
    let queries: [String]
    let print: @Sendable (String) -> Void

    /// - Throws: ``PortError/Code/rejected``, with the reason why the backup is unusable or could not be tested.
    func run() async throws(PortError) {
        var inventory: BackupInventory = try await backups.inventory()
        if inventory.whole.isEmpty, let rest = inventory.settlesIn {
            print("the first backup has just been written: waiting \(rest.rough) to see that it is complete")
            try? await Task.sleep(for: rest + .seconds(1))
            inventory = try await backups.inventory()
        }
        if let defect = inventory.defects.first { throw PortError(.rejected, defect) }
        guard let newest = inventory.whole.last(where: { $0.kind == .full }) else {
            throw PortError(
                .rejected,
                "there is no complete backup in \(backups.source.description): \(reason(for: inventory))"
            )
        }
        print("testing \(newest.name), \(newest.bytes.asSize)")
        if newest != inventory.whole.last { print("the incremental backups since then are not tested") }
        if newest.log != nil || newest.dump != nil && (backups.definition != nil || !newest.hasSums) {
            try await restore(newest, of: inventory)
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
        return backups.names.map { "no entry matches \($0)" } ?? "nothing in it counts as a backup"
    }

    // MARK: Files

    /// Files that are not a database can only be compared with their checksums.
    private func compareSums(of backup: Backup) async throws(PortError) {
        guard queries.isEmpty, backup.hasSums, let store = backups.source as? any BackupStore else {
            let remedy =
                "it is no dump, and has neither a backup_manifest of pg_basebackup nor, for files, \(Backup.sums); test it with a hook"
            throw PortError(.rejected, "\(backup.name) cannot be tested: \(remedy)")
        }
        if let path = store.path(of: backup) { return try await compareSums(of: backup, in: path) }
        try await inScratch(for: backup) { scratch throws(PortError) in
            let copy = try await store.fetch(
                backup,
                nil,
                into: scratch.path,
                for: scratch.definition.owner,
                print: print
            )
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

    private func restore(_ backup: Backup, of inventory: BackupInventory) async throws(PortError) {
        let replay = try WALReplay(of: backup, to: .latest, in: inventory.log)
        try await inScratch(for: backup) { copy throws(PortError) in
            let (clock, start) = (SystemTime(), SystemTime().instant)
            let content = try await copy.restore(backup, from: backups.source, replay, queries: queries) {
                print("::output took=\((clock.instant - start).text)")
            }
            let reaches = max(backup.time, content.lastCommit ?? backup.time)
            print("::output reaches=\(reaches)")
            print("restored in \((clock.instant - start).rough), with all transactions up to \(reaches)")
        }
    }

    // MARK: Where it is tried

    /// Works in a temporary directory, and removes it again.
    private func inScratch(
        for backup: Backup,
        _ work: @escaping @Sendable (CopyDirectory) async throws(PortError) -> Void
    ) async throws(PortError) {
        let (definition, name) = (try backups.requireDefinition(), backups.name)
        try await backups.requireScratch()
        let path = "\(definition.scratchPath)/holdfast-restore-\(name)"
        guard let lock = try FileLock.take("\(path).lock", .exclusive) else {
            throw PortError(.unavailable, "another process is already testing a backup of \(name)")
        }
        defer { lock.release() }
        let copy = CopyDirectory(path: path, backups: name, definition: definition, isTest: true, print: print)
        try await copy.create(needing: backups.space(for: backup)) { () async throws(PortError) in try await work(copy)
        }
        try await copy.remove()
    }
}
