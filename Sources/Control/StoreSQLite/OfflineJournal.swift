import Domain
import Glibc
import JournalFormat
import Ports
import SQLite

/// Read-only access to the journal of a stopped controller.
///
/// It holds the directory's lock, so that no controller starts meanwhile. Each call blocks while it reads.
package final class OfflineJournal: Sendable {
    private let directory: StoreDirectory
    private let lock: DirectoryLock
    private let file: DatabaseFile

    /// Opens the journal of a stopped controller.
    ///
    /// - Throws: ``PortError/Code/unavailable`` while a controller runs on the directory, or if there is no journal.
    package init(_ directory: StoreDirectory) throws(PortError) {
        self.directory = directory
        try directory.requireDatabase()
        lock = try DirectoryLock(directory)
        do {
            file = try DatabaseFile(path: directory.database, isReadOnly: true)
        } catch {
            throw PortError(error, in: .work, of: directory)
        }
    }

    /// Records after a position, in order, at most `limit`.
    package func records(after position: JournalPosition, limit: Int) throws(PortError) -> [JournalRecord] {
        try read { try JournalTable.records(after: position, limit: limit, in: $0) }
    }

    /// The chain up to a record; `nil` if it is missing.
    package func chain(at position: JournalPosition) throws(PortError) -> JournalChain? {
        try read { try JournalTable.chain(at: position, in: $0) }
    }

    /// Checks the whole journal and calls back with every valid entry, in order.
    ///
    /// - Returns: the last valid position, and the damage that follows it, if there is any.
    /// - Throws: what the callback throws; ``PortError/Code/damaged`` if the file as a whole cannot be read.
    package func verify(_ body: (StoredEntry) throws -> Void = { _ in }) throws(PortError) -> JournalVerification {
        try read { database in
            do {
                return JournalVerification(lastGood: try JournalTable.verify(in: database, body).position, damage: nil)
            } catch let damage as JournalDamage {
                let lastGood = JournalPosition(damage.position.rawValue - 1)
                return JournalVerification(lastGood: lastGood, damage: damage)
            }
        }
    }

    private func read<Answer>(_ body: (Database) throws -> Answer) throws(PortError) -> Answer {
        do {
            return try file.read(body)
        } catch {
            throw PortError(error, in: .work, of: directory)
        }
    }
}

/// The result of checking a whole journal.
package struct JournalVerification: Hashable, Sendable {
    /// Every record up to here is what was written.
    package var lastGood: JournalPosition
    /// The first place that is not; `nil` if the whole journal is valid.
    package var damage: JournalDamage?

    package init(lastGood: JournalPosition, damage: JournalDamage?) {
        self.lastGood = lastGood
        self.damage = damage
    }
}

/// Salvages the valid prefix of a damaged journal.
package enum JournalRepair {
    /// Writes every record before the first damage to a new file: the stored bytes, one record a line, in order.
    ///
    /// - Returns: how far the journal is valid, and what is wrong after it.
    package static func exportGoodPrefix(
        from directory: StoreDirectory,
        to path: String
    ) throws(PortError) -> JournalVerification {
        let journal = try OfflineJournal(directory)
        let file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw StoreDirectory.systemError("cannot create \(path)") }
        let lines = LineWriter(owning: file, path: path)
        let found = try journal.verify { try lines.write($0.bytes) }
        try lines.synchronize()
        return found
    }
}
