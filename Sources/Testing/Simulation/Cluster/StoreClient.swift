import Domain
import Ports

/// One controller process's client for the coordination store.
final class StoreClient: CoordinationStore, StoreSession, @unchecked Sendable {
    private let server: StoreServer
    private let scheduler: Scheduler
    private let network: Network
    private let site: Site
    private let process: SimulatedProcess
    /// It reports another region than its own, as with an outdated file: lint refuses what it can see.
    private let hidesItsPlace: Bool
    private let lastProbe: () -> StoreProbe?
    private let feed: SnapshotFeed
    private var newestSent: UInt64 = 0
    private var newestDelivered: UInt64 = 0

    init(
        _ server: StoreServer,
        _ scheduler: Scheduler,
        _ network: Network,
        from site: Site,
        process: SimulatedProcess,
        hidesItsPlace: Bool,
        lastProbe: @escaping () -> StoreProbe?
    ) {
        self.server = server
        self.scheduler = scheduler
        self.network = network
        self.site = site
        self.process = process
        self.hidesItsPlace = hidesItsPlace
        self.lastProbe = lastProbe
        feed = SnapshotFeed(server.state.snapshot)
        network.whenHealed { [weak self] in
            guard let self, self.process.isAlive else { return }
            self.deliver(self.server.state.snapshot)
        }
    }

    // MARK: StoreSession

    var beats: Bool { process.isRunning && server.outages == 0 && network.canTalk(site, .store) }

    func deliver(_ snapshot: CoordinationSnapshot) {
        newestSent += 1
        let number = newestSent
        guard network.reaches(.store, site) else { return }
        scheduler.after(server.delay() + server.conditions.watch) {
            guard self.process.isAlive, number > self.newestDelivered, self.network.reaches(.store, self.site) else {
                return
            }
            self.newestDelivered = number
            self.feed.broadcast(snapshot)
        }
    }

    // MARK: Requests

    /// One request: it may be lost in flight, or its answer may be.
    private func ask<Answer: Sendable>(
        isWrite: Bool = true,
        claimant: ControllerProcess? = nil,
        _ body: @escaping (inout CoordinationState, inout [JournalRecord]) throws(StoreRefusal) -> Answer
    ) async throws(PortError) -> Answer {
        let gone = Result<Answer, PortError>.failure(PortError(.unavailable, "the process is gone"))
        let result = await process.wait(orWhenGone: gone) { answer in
            guard network.canTalk(site, .store) else {
                let refused = PortError(.unavailable, "the store cannot be reached")
                return scheduler.after(Self.timeout) { answer(.failure(refused)) }
            }
            let lost = Result<Answer, PortError>.failure(PortError(.outcomeUnknown, "the store did not answer"))
            scheduler.after(Self.timeout) { answer(lost) }
            guard !server.loses() else { return }
            scheduler.after(server.delay()) {
                guard self.network.reaches(self.site, .store) else { return }
                let result = self.server.serve(isWrite: isWrite, claimant: claimant, body)
                guard !self.server.loses() else { return }
                self.scheduler.after(self.server.delay()) {
                    if self.network.reaches(.store, self.site) { answer(result) }
                }
            }
        }
        return try result.get()
    }

    /// How long a client waits for an answer.
    private static var timeout: Duration { .seconds(2) }

    // MARK: CoordinationStore

    var probe: StoreProbe? { lastProbe() }

    func register(_ controller: ControllerID, at place: ControllerPlace) async throws(PortError) -> Registration {
        let reported = hidesItsPlace ? ControllerPlace(region: RegionID("beside-\(controller)")) : place
        return try await ask { state, _ throws(StoreRefusal) in
            let process = state.register(controller, at: reported)
            return Registration(
                process: process,
                snapshot: state.snapshot,
                longestTerms: state.longestTerms
            )
        }
    }

    func campaign(_ process: ControllerProcess) async throws(PortError) -> Term? {
        try await ask(claimant: process) { state, _ throws(StoreRefusal) in try state.campaign(process) }
    }

    func resign(_ process: ControllerProcess, term: Term) async throws(PortError) {
        try await ask { state, _ throws(StoreRefusal) in state.resign(process, term: term) }
    }

    func append(
        _ events: [DatedEvent],
        by process: ControllerProcess,
        term: Term
    ) async throws(PortError) -> [JournalRecord] {
        try await ask(claimant: process) { state, journal throws(StoreRefusal) in
            let records = try state.append(events, by: process, term: term)
            journal += isPlanted(.acknowledgedRecordsAreLost) ? records.dropLast() : records
            return records
        }
    }

    func cast(_ vote: Vote) async throws(PortError) {
        try await ask { state, _ throws(StoreRefusal) in try state.cast(vote) }
    }

    func withdraw(
        _ process: ControllerProcess,
        application: ApplicationID,
        epoch: Epoch
    ) async throws(PortError) -> VoteSequence {
        try await ask { state, _ throws(StoreRefusal) in
            try state.withdraw(process, application: application, epoch: epoch)
        }
    }

    func raiseLeaseTerms(to terms: LeaseTerms) async throws(PortError) {
        try await ask { state, _ throws(StoreRefusal) in state.raiseLeaseTerms(to: terms) }
    }

    func leave(_ handOver: HandOver, by process: ControllerProcess) async throws(PortError) {
        try await ask { state, _ throws(StoreRefusal) in try state.leave(handOver, by: process) }
    }

    func forget(_ handOver: HandOver, of owner: ControllerID, by process: ControllerProcess) async throws(PortError) {
        try await ask { state, _ throws(StoreRefusal) in try state.forget(handOver, of: owner, by: process) }
    }

    func recordOldGrantsEnded(
        by process: ControllerProcess,
        before version: ControllerSetVersion
    ) async throws(PortError) {
        try await ask { state, _ throws(StoreRefusal) in
            try state.recordOldGrantsEnded(by: process, before: version)
        }
    }

    func publish(_ publication: Publication, by process: ControllerProcess) async throws(PortError) {
        try await ask { state, _ throws(StoreRefusal) in try state.publish(publication, by: process) }
    }

    func snapshots() -> AsyncStream<CoordinationSnapshot> { feed.snapshots() }

    func records(after position: JournalPosition, limit: Int) async throws(PortError) -> [JournalRecord] {
        try await ask(isWrite: false) { _, journal throws(StoreRefusal) in
            Array(journal.dropFirst(Int(position.rawValue)).prefix(max(0, limit)))
        }
    }
}
