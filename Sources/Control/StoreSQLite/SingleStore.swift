import Domain
import FoundationEssentials
import JournalFormat
import Ports
import SQLite

/// The store of a stopped single controller, being migrated to etcd or to another controller. It holds the directory's lock.
package final class SingleStore: Sendable {
    package let state: CoordinationState
    package let end: JournalChain
    private let lock: DirectoryLock
    private let connection: StoreConnection

    /// `nil` for a directory that is empty, or has a copy already.
    package init?(_ directory: StoreDirectory, controller: ControllerID) throws(PortError) {
        guard directory.hasDatabase else { return nil }
        let lock = try DirectoryLock(directory)
        guard try StoreConnection.contents(of: directory) == .store else { return nil }
        self.lock = lock
        connection = try StoreConnection(directory, controller: controller)
        state = try connection.read { try SnapshotTables.load($0) }
        end = try connection.read { try JournalTable.end(of: $0) }
    }

    /// The entries after a position, in order, at most `limit`.
    package func entries(after position: JournalPosition, limit: Int) throws(PortError) -> [StoredEntry] {
        try connection.read { try JournalTable.entries(after: position, limit: limit, in: $0) }
    }

    /// Calls back with every event of the journal, in order.
    package func forEachEvent(_ body: (JournalEvent) -> Void) throws(PortError) {
        _ = try connection.read { try JournalTable.verify(in: $0) { body(try JournalCodec.decode($0).event) } }
    }

    /// Creates a data directory from which another controller continues, and returns the path of its database.
    ///
    /// Only for a store that has granted no leases: the successor would not wait for them.
    package func copy(to path: String, for successor: ControllerID) throws(PortError) -> String {
        var next: CoordinationState = state
        next.snapshot.controllerSet.members = [successor]
        next.leadingProcess = nil
        for (id, application) in state.snapshot.applications {
            next.snapshot.applications[id]?.sequences[successor] = application.sequences.values.max()
        }
        let directory = StoreDirectory(path)
        try directory.create()
        let copy = try StoreConnection(directory, controller: successor)
        try copy.transact { target in
            _ = try connection.read { try JournalTable.verify(in: $0) { try JournalTable.copy([$0], to: target) } }
            try SnapshotTables.save(next, replacing: try SnapshotTables.load(target), in: target)
        }
        try copy.close()
        guard !FileManager.default.fileExists(atPath: directory.database + "-wal") else {
            throw PortError(.unavailable, "the copy in \(directory) is incomplete: free some disk space, and try again")
        }
        return directory.database
    }

    /// Call it when etcd has all of the state. From then on no controller takes this directory for a store.
    package func becomeCopy() throws(PortError) {
        try connection.transact { try StoreSchema.turnIntoCopy($0) }
        try connection.close()
    }
}
