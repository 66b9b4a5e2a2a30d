import Domain
import Ports
import Synchronization

/// A store whose reads a test can alter; all other calls go to the wrapped store.
final class ShapedStore: CoordinationStore {
    private let behind: any CoordinationStore
    /// Publishes no snapshot changes.
    private let isDeaf: Bool
    private let hidden = Mutex<JournalPosition?>(nil)
    private let refusal = Mutex<PortError?>(nil)
    private let appends = Mutex((most: Int.max, largest: 0))

    init(_ behind: any CoordinationStore, isDeaf: Bool = false) {
        self.behind = behind
        self.isDeaf = isDeaf
    }

    /// Only a read of the whole journal shows this record.
    func hide(_ position: JournalPosition) { hidden.withLock { $0 = position } }

    func refuseRegistrations(_ error: PortError) { refusal.withLock { $0 = error } }

    /// As etcd refuses what is too long for one transaction.
    func refuseAppends(beyond most: Int) { appends.withLock { $0.most = most } }

    /// The most events that were stored at once.
    var largestAppend: Int { appends.withLock { $0.largest } }

    func records(after position: JournalPosition, limit: Int) async throws(PortError) -> [JournalRecord] {
        let records = try await behind.records(after: position, limit: limit)
        let hidden = hidden.withLock { $0 }
        return position == 0 ? records : records.filter { $0.position != hidden }
    }

    func snapshots() -> AsyncStream<CoordinationSnapshot> { isDeaf ? AsyncStream { _ in } : behind.snapshots() }

    func register(
        _ controller: ControllerID,
        at place: ControllerPlace
    ) async throws(PortError) -> Registration {
        if let error = refusal.withLock({ $0 }) { throw error }
        return try await behind.register(controller, at: place)
    }

    func campaign(_ process: ControllerProcess) async throws(PortError) -> Term? { try await behind.campaign(process) }

    func resign(_ process: ControllerProcess, term: Term) async throws(PortError) {
        try await behind.resign(process, term: term)
    }

    func append(
        _ events: [DatedEvent],
        by process: ControllerProcess,
        term: Term
    ) async throws(PortError) -> [JournalRecord] {
        guard events.count <= appends.withLock({ $0.most }) else { throw PortError(.rejected, "too many records") }
        let records = try await behind.append(events, by: process, term: term)
        appends.withLock { $0.largest = max($0.largest, events.count) }
        return records
    }

    func cast(_ vote: Vote) async throws(PortError) { try await behind.cast(vote) }

    func withdraw(
        _ process: ControllerProcess,
        application: ApplicationID,
        epoch: Epoch
    ) async throws(PortError) -> VoteSequence {
        try await behind.withdraw(process, application: application, epoch: epoch)
    }

    func leave(_ handOver: HandOver, by process: ControllerProcess) async throws(PortError) {
        try await behind.leave(handOver, by: process)
    }

    func forget(_ handOver: HandOver, of owner: ControllerID, by process: ControllerProcess) async throws(PortError) {
        try await behind.forget(handOver, of: owner, by: process)
    }

    func recordOldGrantsEnded(
        by process: ControllerProcess,
        before version: ControllerSetVersion
    ) async throws(PortError) {
        try await behind.recordOldGrantsEnded(by: process, before: version)
    }

    func raiseLeaseTerms(to terms: LeaseTerms) async throws(PortError) { try await behind.raiseLeaseTerms(to: terms) }

    func publish(_ publication: Publication, by process: ControllerProcess) async throws(PortError) {
        try await behind.publish(publication, by: process)
    }
}
