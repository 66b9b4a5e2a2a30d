import Domain
import GRDB
import JournalFormat
import Ports

/// The store of a stopped single controller, being migrated to etcd. It holds the directory's lock.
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

    /// Call it when etcd has all of the state. From then on no controller takes this directory for a store.
    package func becomeCopy() throws(PortError) {
        try connection.transact { try StoreSchema.turnIntoCopy($0) }
        try connection.close()
    }
}
