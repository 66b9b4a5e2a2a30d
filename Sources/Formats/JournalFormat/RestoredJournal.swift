import Domain
import Ports

/// A backup's journal with the record of its restore at the end, and the state that continues from there.
package struct RestoredJournal: Sendable {
    /// The backup.
    package let path: String
    /// `nil` for an export, which does not name its controller.
    package let header: BackupFile.Header?
    /// Where the backup ends.
    package let backupEnd: JournalChain
    /// After the restore.
    package private(set) var state: CoordinationState
    /// The record of the restore; `nil` before it.
    package private(set) var entry: StoredEntry?
    /// Those whose plans are not removed.
    package let applications: [ApplicationID]

    /// Reads all of it.
    ///
    /// - Throws: ``PortError/Code/damaged`` for a file that cannot be trusted, `.rejected` for one that is not a backup.
    package init(backup path: String) throws(PortError) {
        self.path = path
        var state = CoordinationState(snapshot: CoordinationSnapshot())
        var removed: Set<ApplicationID> = []
        let (header, end) = try BackupFile.read(path) { entry throws(PortError) in
            do {
                let record: JournalRecord = try JournalCodec.decode(entry)
                state.replay(record)
                if case .plan(.removed(let application, _, _)) = record.event { removed.insert(application) }
                if case .plan(.applied(_, let plan, _, _, _)) = record.event { removed.remove(plan.application) }
            } catch { throw PortError(.damaged, "\(path): \(error)") }
        }
        guard end.position > 0 else {
            throw PortError(.rejected, "\(path) has no records: nothing can be restored from it")
        }
        if let header { state.adopt(header.head) }
        self.header = header
        self.state = state
        backupEnd = end
        applications = Set(state.snapshot.applications.keys).subtracting(removed).sorted()
    }

    /// The members at the time of the backup; during a change, the old ones.
    package var controllers: [ControllerID] {
        let set = state.snapshot.controllerSet
        return set.outgoing ?? set.members
    }

    /// Continues from the backup.
    package mutating func restore(
        _ restoration: Restoration,
        at time: Timestamp,
        on controller: ControllerID
    ) throws(PortError) {
        do {
            let record = try state.restore(restoration, at: time, on: controller)
            try end(with: try JournalCodec.encode(record))
        } catch let refusal as StoreRefusal {
            throw PortError(.rejected, "\(path): \(refusal.message)")
        } catch {
            throw PortError(.rejected, "\(error)")
        }
    }

    /// Joins a restore that was done elsewhere, using its exact record.
    ///
    /// - Returns: whether the record is of a restore, and of this backup.
    package mutating func join(_ entry: StoredEntry) -> Bool {
        var chain = backupEnd
        guard (try? chain.check(entry)) != nil, let record = try? JournalCodec.decode(entry),
            case .controllers(.restored) = record.event
        else { return false }
        state.replay(record)
        self.entry = entry
        return true
    }

    private mutating func end(with bytes: [UInt8]) throws(PortError) {
        var chain = backupEnd
        entry = chain.append(bytes)
    }

    /// Calls back with every record after a position, that of the restore last.
    package func forEach(
        after position: JournalPosition = 0,
        _ body: (StoredEntry) throws(PortError) -> Void
    ) throws(PortError) {
        _ = try BackupFile.read(path) { entry throws(PortError) in
            if entry.position > position { try body(entry) }
        }
        if let entry { try body(entry) }
    }
}
