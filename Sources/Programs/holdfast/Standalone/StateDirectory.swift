import AgentFile
import Client
import Domain
import FoundationEssentials
import Glibc
import Host
import Ports
import StoreSQLite

/// Keeps the state of a plan out of its Git checkout, and lets it outlive its host (safety contract, 3.8).
extension StandalonePaths {
    /// Creates the directory. If it is outside the checkout, a link leads there, which `git clean` may delete.
    func prepareState() throws(PortError) {
        try DurableFile.createDirectory(state)
        try DurableFile.update("\(state)/.gitignore", to: "*\n")
        guard state != usualState else { return }
        let parent: String = URL(filePath: usualState).deletingLastPathComponent().path
        // The checkout may be read-only.
        try? DurableFile.createDirectory(parent)
        try? DurableFile.update("\(parent)/.gitignore", to: "*\n")
        let origin: String = "\(URL(filePath: directory).resolvingSymlinksInPath().path)/\(planName)"
        try? DurableFile.update("\(state)/\(Self.originFile)", to: origin)
        guard (try? FileManager.default.destinationOfSymbolicLink(atPath: usualState)) != state else { return }
        // An interrupted move leaves a directory.
        if unlink(usualState) != 0, errno == EISDIR { rename(usualState, "\(usualState).\(time(nil)).replaced") }
        symlink(state, usualState)
    }

    /// Leaves the closed journal where backups find it. If that fails, they carry an earlier one.
    func storeJournal(of plan: Plan) {
        guard plan.isSingleSite, let home = plan.home, Client.TextFile.exists(sheet) else { return }
        let copy = StoreDirectory("\(state)/journal-\(getpid())")
        defer { try? FileManager.default.removeItem(atPath: copy.path) }
        guard let snapshot = try? StoreSnapshot(of: StoreDirectory(journal), in: copy), !snapshot.wasInUse,
            FileManager.default.contents(atPath: "\(copy.database)-wal")?.isEmpty != false,
            let database = FileManager.default.contents(atPath: copy.database), database.count <= StoredJournal.maxSize
        else { return }
        try? DurableFile.update("\(agent(of: home))/\(StoredJournal.file)", to: StoredJournal.text(of: database))
    }

    /// Gives a new server the lost one's journal, unless it has one or this release cannot open that.
    func adoptJournal(_ database: Data) async -> Bool {
        guard !Client.TextFile.exists(journal) else { return false }
        let copy = StoreDirectory("\(state)/journal-recovered")
        try? FileManager.default.removeItem(atPath: copy.path)
        defer { try? FileManager.default.removeItem(atPath: copy.path) }
        do throws(PortError) {
            try DurableFile.createDirectory(copy.path)
            try DurableFile.replace(copy.database, with: Array(database))
            try await SQLiteCoordinationStore(copy, controller: Self.controller).close()
        } catch { return false }
        return rename(copy.path, journal) == 0
    }

    /// Moves a directory that is still in the checkout. While it is in use, or if it cannot be moved, it stays whole.
    func moveStateOutOfCheckout() {
        guard let target = externalState, state == usualState, Client.TextFile.exists(journal),
            (try? DurableFile.createDirectory(permanent)) != nil,
            let moving = try? FileLock.take("\(permanent)/lock", .exclusive, within: .seconds(60))
        else { return }
        defer { moving.release() }
        guard access("\(target)/journal", F_OK) != 0, !StoreDirectory(journal).isInUse,
            (try? DurableFile.createDirectory(schedule)) != nil,
            let timer = try? FileLock.take("\(schedule)/lock", .exclusive)
        else { return }
        defer { timer.release() }
        if access(target, F_OK) == 0 { rename(target, "\(target).\(time(nil)).replaced") }
        guard rename(state, target) == 0 || errno == EXDEV && copyState(to: target) else { return }
        symlink(target, state)
    }

    /// The original is set aside only once the copy is durable.
    private func copyState(to target: String) -> Bool {
        let (staged, obsolete): (String, String) = ("\(target).new", "\(state).moved")
        defer { for path in [staged, obsolete] { try? FileManager.default.removeItem(atPath: path) } }
        try? FileManager.default.removeItem(atPath: staged)
        guard (try? FileManager.default.copyItem(atPath: state, toPath: staged)) != nil else { return false }
        sync()
        guard rename(staged, target) == 0 else { return false }
        if rename(state, obsolete) == 0 { return true }
        rename(target, staged)
        return false
    }
}
