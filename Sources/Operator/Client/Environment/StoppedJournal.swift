import Domain
import Ports

/// The journal of a stopped controller, read directly from disk.
package protocol StoppedJournal: Sendable {
    /// Verifies every record and reports the position of each valid one. An error from `progress` stops the check.
    func verify(_ progress: (JournalPosition) throws(PortError) -> Void) throws(PortError) -> JournalCheck

    /// Writes the valid records to a new file, one per line.
    func export(to path: String) throws(PortError) -> JournalCheck

    /// Adds the records of another controller's export, and creates the copy of etcd's journal if there is none.
    ///
    /// - Returns: the position of the last record.
    func seed(from path: String, of controller: ControllerID) throws(PortError) -> JournalPosition

    /// Checks that the journal in the etcd cluster named by controller.yaml continues where this one ends.
    ///
    /// - Returns: the last record in etcd.
    func verifyContinuation(inEtcdOf configuration: String) async throws(PortError) -> JournalPosition

    /// Locks and verifies the store of a single controller; `nil` if there is none.
    ///
    /// - Throws: `unavailable` while another process uses it.
    func lock(ownedBy controller: ControllerID) throws(PortError) -> (any LockedStore)?
}

/// A single controller's store, which no other process can open while this value exists.
package protocol LockedStore: Sendable {
    var snapshot: CoordinationSnapshot { get }

    /// Calls back with every event of the journal, in order.
    func forEachEvent(_ body: (JournalEvent) -> Void) throws(PortError)

    /// Creates a data directory from which another controller continues, and returns the path of its only file.
    func copy(to path: String, for successor: ControllerID) throws(PortError) -> String
}

/// What a check of a journal found.
package struct JournalCheck: Hashable, Codable, Sendable {
    /// All records up to this position are intact.
    package var lastGood: JournalPosition
    /// The damage after that position; `nil` if the whole journal is intact.
    package var damage: String?

    package init(lastGood: JournalPosition, damage: String?) {
        self.lastGood = lastGood
        self.damage = damage
    }
}
