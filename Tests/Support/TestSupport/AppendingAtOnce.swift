import Domain
import Ports

extension CoordinationStore {
    /// Events of one moment.
    package func append(
        _ events: [JournalEvent],
        at time: Timestamp,
        by process: ControllerProcess,
        term: Term
    ) async throws(PortError) -> [JournalRecord] {
        try await append(events.map { DatedEvent($0, at: time) }, by: process, term: term)
    }
}

extension CoordinationState {
    /// Events of one moment.
    package mutating func append(
        _ events: [JournalEvent],
        at time: Timestamp,
        by process: ControllerProcess,
        term: Term
    ) throws(StoreRefusal) -> [JournalRecord] {
        try append(events.map { DatedEvent($0, at: time) }, by: process, term: term)
    }
}
