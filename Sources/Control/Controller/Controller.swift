import Decision
import Domain
import Logging
import OperatorAPI
import Ports
import Runbook

/// One controller process. It feeds external events to its state machine, commits the resulting records and executes
/// the effects. It makes no decisions itself.
package actor Controller {
    package let settings: ControllerSettings
    let ports: ControllerPorts
    let logger: Logger
    var machine: ControllerMachine?
    var process: ControllerProcess?
    /// The term under which decisions are committed; `nil` if this controller does not lead.
    var term: Term?
    /// The instant just before the last successful leader-only request to the store.
    var confirmedAt: Instant?
    /// The store's maintenance status, as last reported under this term.
    var reportedUpkeep: StoreUpkeep?
    /// Incremented whenever uncommitted decisions are discarded; a commit from an earlier generation is void.
    var foldings = 0
    var isRefolding = false
    /// Journal corruption that was detected where no error can be thrown. It terminates the process.
    var damage: PortError?
    /// Whether it is shutting down gracefully, and no longer leads.
    var isStopping = false
    private var isReady = false
    private var expiringCertificates: [ExpiringCertificate] = []
    /// Whether there was a gap in the followed records.
    var isJournalMissed = false
    var requests = PendingRequests()
    var tally = Tally()
    /// Stands in for the state machine until the cluster state is known: the connected agents, and what blocks
    /// start-up.
    var start = StartState()
    /// Uncommitted decisions in order, with a wake-up signal for each.
    private var decided: [Commit] = []
    private var isCommitting: Bool = false
    private let decisions = WorkQueue<Void>()
    /// Signals snapshots that may indicate new records.
    let news = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    let jobs = WorkQueue<Job>()
    /// Each publication replaces the last. Verdicts can change faster than the store writes, so only the newest waits.
    let publications: (stream: AsyncStream<Publication>, continuation: AsyncStream<Publication>.Continuation) =
        AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    let asked = WorkQueue<OperatorRequest>()
    let views = WorkQueue<ViewRequest>()
    nonisolated let renewer = LeaseRenewer()
    private(set) var meter = LoadMeter()
    private var renewedAt: Instant = .boot
    /// From then on, the next tick is waiting for CPU time; `nil` while it runs.
    private var tickOverdueAt: Instant?
    private let timerSlack: Duration
    /// How many scrapes are being computed.
    var scrapes: Int = 0

    /// Records that must be in the journal before their effects are carried out.
    private struct Commit: Sendable {
        var term: Term
        var folding: Int
        var records: [DatedEvent]
        var effects: [ControllerMachine.Effect]
    }

    /// `timerSlack` is how late the timers of `ports.time` are by design, which is no sign of load.
    package init(settings: ControllerSettings, ports: ControllerPorts, logger: Logger, timerSlack: Duration = .zero) {
        self.timerSlack = timerSlack
        self.settings = settings
        self.ports = ports
        self.logger = logger
    }

    /// Runs until it is cancelled.
    ///
    /// - Throws: ``PortError`` with code `damaged` when the journal cannot be trusted, or any start-up error that
    ///   retrying cannot fix.
    package func run() async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await self.receiveAgentEvents() }
            group.addTask { try await self.work() }
            _ = try await group.next()
            group.cancelAll()
        }
    }

    private func work() async throws {
        try await registerOrPage()
        ports.gateway.setResponder { [renewer] in renewer.answer($0) }
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await self.watchSnapshots() }
            group.addTask { try await self.followJournal() }
            group.addTask { try await self.campaign() }
            group.addTask { try await self.runTicks() }
            group.addTask { try await self.commitInOrder() }
            group.addTask { await self.publishOpinions() }
            group.addTask { await self.answerRequests() }
            group.addTask { await self.runJobs() }
            group.addTask { await self.answerViews() }
            if let deadMan = settings.deadMan { group.addTask { try await self.sendHeartbeats(to: deadMan) } }
            _ = try await group.next()
            group.cancelAll()
        }
    }

    // MARK: Feeding the machine

    /// The only entry point into the state machine.
    func handle(_ event: ControllerMachine.Event, received message: ReceivedMessage? = nil) {
        let renewals: [LeaseRenewal] = renewer.takeRenewals(before: event)
        let now = ports.time.now
        for renewal in renewals { _ = machine?.handle(.leasesRenewed(renewal), at: now) }
        for (agent, time) in renewer.takeWaiting() { _ = machine?.handle(.reportWaits(agent, since: time), at: now) }
        renewedAt = renewals.last?.time ?? renewedAt
        tally.renewals += renewals.count
        guard let outcome = machine?.handle(event, at: now, arrivedAt: message?.time) else { return }
        let due: Instant = message.map { min($0.time + Self.batchingDelay, now.instant) } ?? now.instant
        meter.noteBusy(from: min(due, tickOverdueAt ?? due), to: ports.time.now.instant)
        for effect in outcome.immediate {
            if let message, case .send(.ack(let ack), to: message.agent) = effect {
                renewer.adopt(ack, to: message, at: now.instant)
            } else if case .snapshotChanged = event, case .send(.ack(let ack), let agent) = effect {
                renewer.amend(with: ack, for: agent)
            }
            dispatch(effect)
        }
        guard !outcome.records.isEmpty || !outcome.afterCommit.isEmpty else { return }
        guard let term else { return outcome.afterCommit.forEach(dispatchUncommitted) }
        if isPlanted(.effectsBeforeRecords) { outcome.afterCommit.forEach(dispatch) }
        let records = outcome.records.map { DatedEvent($0, at: now.wall) }
        decided.append(Commit(term: term, folding: foldings, records: records, effects: outcome.afterCommit))
        decisions.add(())
    }

    /// An idle gateway too holds messages back for a moment.
    private static var batchingDelay: Duration { .milliseconds(20) }

    private func receiveAgentEvents() async {
        var resumedAt: Instant = .boot
        for await batch in ports.gateway.events {
            // Once per batch: the comparison can copy the whole state machine.
            let hasStarted: Bool = machine != nil
            for event in batch { if hasStarted { receive(event) } else { hearEarly(event) } }
            guard isBehind, case .received(let oldest)? = batch.first else { continue }
            let now: Instant = ports.time.now.instant
            resumedAt = await pauseReading(from: now, for: backoff(after: now - max(resumedAt, oldest.time)))
        }
    }

    /// Ends early for a guardian that has restarted.
    ///
    /// - Returns: when the pause ended.
    func pauseReading(from start: Instant, for duration: Duration) async -> Instant {
        var end: Instant = start
        while end < start + duration, !renewer.takeRestart() {
            end = min(start + duration, end + Self.restartPollInterval)
            meter.notePause(from: start, to: end)
            try? await ports.time.sleep(until: end)
        }
        return end
    }

    private static var restartPollInterval: Duration { .milliseconds(250) }

    /// Whether it is so short of CPU time that its own requests may time out. Renewals show that sooner than the
    /// average load does.
    private var isStarved: Bool {
        meter.load == .overloaded || meter.utilization > 0.15 && ports.time.now.instant < renewedAt + .seconds(10)
    }

    var isBehind: Bool { meter.load != .normal || isStarved }

    /// Under a CPU quota, any work stalls all threads. So slow work is followed by a pause, in which renewals and
    /// requests to the store get through.
    private func backoff(after work: Duration) -> Duration {
        isBehind && work > .milliseconds(500) ? min(work * 3, .seconds(5)) : .zero
    }

    private func receive(_ event: GatewayEvent) {
        switch event {
        case .connected(_, .agent(let region, let id)): handle(.agentConnected(id, region))
        case .disconnected(_, .agent(_, let id), let reason):
            logger.info("agent disconnected", metadata: ["agent": "\(id)", "reason": "\(reason)"])
            handle(.agentDisconnected(id))
        case .connected, .disconnected: break
        case .received(let received):
            handle(.agentMessageReceived(received.agent, received.region, received.message), received: received)
        case .requested(let request): asked.add(request)
        case .certificateShown(let peer, let fault): handle(.certificateShown(peer, fault))
        }
    }

    /// Publishes which of its own certificates need an operator. Call it regularly: it has no effect until the controller has started.
    package func report(expiring certificates: [ExpiringCertificate]) {
        guard machine != nil, certificates != expiringCertificates else { return }
        expiringCertificates = certificates
        handle(.ownCertificatesChecked(certificates))
    }

    private func runTicks() async throws {
        var known: StoreProbe?
        var wasStarved: Bool = false
        while true {
            if let probe = ports.store.probe, probe != known {
                known = probe
                handle(.storeProbed(probe))
            }
            let began: Instant = ports.time.now.instant
            if meter.sample(at: began) {
                logger.notice("load changed", metadata: ["load": "\(meter.load.rawValue)"])
                handle(.loadChanged(meter.load))
            }
            if isStarved != wasStarved {
                wasStarved.toggle()
                ports.store.setStarved(wasStarved)
                handle(.starvationChanged(wasStarved))
            }
            handle(.ticked)
            ports.supervisor.loopRan()
            reportReadiness()
            let ended: Instant = ports.time.now.instant
            let next: Instant =
                ended + max(Self.tick * (meter.load == .overloaded ? 10 : 1), backoff(after: ended - began))
            tickOverdueAt = next + timerSlack + LoadMeter.tickTolerance
            // One extra tick at most, however many applications are moving.
            if let due = machine?.lastVoteDue(before: next) {
                try await ports.time.sleep(until: due)
                handle(.ticked)
            }
            try await ports.time.sleep(until: next)
            tickOverdueAt = nil
            meter.noteTick(due: next + timerSlack, at: ports.time.now.instant)
            // After a freeze, everything seems silent until the reports and the store's answers have been read.
            if ports.time.now.instant > next + .seconds(10) {
                ports.supervisor.loopRan()
                try await ports.time.sleep(until: ports.time.now.instant + .seconds(1))
            }
        }
    }

    package var readinessObstacle: String? {
        if isStopping { return "the controller is stopping" }
        guard let machine else { return "the controller waits for the coordination store" }
        return isReady ? nil : machine.missingToBeReady(at: ports.time.now).first ?? "the controller is starting"
    }

    private func reportReadiness() {
        guard !isReady, let missing = machine?.missingToBeReady(at: ports.time.now) else { return }
        guard missing.isEmpty else { return ports.supervisor.starting() }
        isReady = true
        logger.notice("ready")
        ports.supervisor.ready()
    }

    /// A verdict, a vote or a step is late by at most this much.
    private static var tick: Duration { .milliseconds(100) }

    // MARK: Commits

    /// Whether the state machine is ahead of the journal.
    var hasUncommittedDecisions: Bool { isCommitting || !decided.isEmpty }

    /// Commits decisions in order, each atomically, batching those made while the store was busy: many applications may
    /// fail at once. If a commit fails, later decisions and leadership are dropped, and the state is rebuilt from the
    /// journal.
    private func commitInOrder() async throws {
        for await _ in decisions.items {
            isCommitting = true
            defer { isCommitting = false }
            guard let failure = await store(takeDecided()) else { continue }
            guard failure.code != .damaged else { throw failure }
            await stepDown(after: failure)
        }
    }

    private func store(_ commits: [Commit]) async -> PortError? {
        let failure = await write(commits)
        guard failure?.code == .rejected || failure?.code == .conditionFailed, commits.count > 1 else { return failure }
        // Nothing was written. The batch may exceed the store's limits, or only one decision may be stale, so commit
        // them one by one.
        for commit in commits where commit.folding == foldings {
            if let failure = await write([commit]) { return failure }
        }
        return nil
    }

    /// The next batch of decisions for one transaction.
    private func takeDecided() -> [Commit] {
        decided.removeAll { $0.folding != foldings }
        var records = 0
        let rest = decided.dropFirst().firstIndex { commit in
            records += commit.records.count
            return records > Self.maxRecordsAdded
        }
        let taken = decided.prefix(upTo: rest ?? decided.endIndex)
        decided.removeFirst(taken.count)
        return Array(taken)
    }

    /// The maximum number of records batched with a decision: stores limit the size of a transaction.
    private static var maxRecordsAdded: Int { 100 }

    private func write(_ commits: [Commit]) async -> PortError? {
        guard let process, let term = commits.first?.term else { return nil }
        let requestedAt = ports.time.now.instant
        let records = commits.flatMap(\.records)
        if !records.isEmpty {
            do throws(PortError) {
                _ = try await ports.store.append(records, by: process, term: term)
            } catch {
                return error
            }
            confirmedAt = max(confirmedAt ?? requestedAt, requestedAt)
            tally.commits.note(ports.time.now.instant - requestedAt)
        }
        for record in records { logger.info("\(record.event.summary)") }
        for effect in commits.flatMap(\.effects) { dispatch(effect) }
        return nil
    }

    // MARK: Effects

    /// A follower has no external effects, but it responds to operators. A response prepared by a former leader is
    /// void, because its records were never written.
    private func dispatchUncommitted(_ effect: ControllerMachine.Effect) {
        if case .answer(let number, let answer) = effect {
            reply(answer.outcome == .done ? Self.notWritten : answer, to: number)
        }
        if case .adoptDNS(let number, _, _) = effect { reply(Self.notWritten, to: number) }
    }

    private static let notWritten = OperatorAnswer(
        .noQuorumOrLeader,
        "leadership was lost and the journal cannot be written: this attempt has done nothing; see holdfast status, and try again"
    )

    private func publishOpinions() async {
        for await publication in publications.stream {
            guard let process else { return }
            do throws(PortError) {
                try await ports.store.publish(publication, by: process)
            } catch {
                logger.warning("verdicts and health not published", metadata: ["reason": "\(error)"])
            }
        }
    }
}

/// A controller's external dependencies.
package struct ControllerPorts: Sendable {
    package var time: any TimeSource
    package var store: any CoordinationStore
    package var gateway: any AgentGateway
    package var plans: any PlanParser
    package var dns: any DNSProviderFactory
    package var notifiers: any NotifierFactory
    package var web: any WebProbe
    /// The store, if it can be backed up.
    package var backups: (any BackupSource)?
    package var supervisor: any ServiceManager
    /// Who is on call; `nil` if no plan has a rota.
    package var rotas: (any RotaReader)?
    /// Makes the links in pages; `nil` if links are not configured.
    package var links: (any LinkMaker)?
    /// `nil` if no token is accepted.
    package var digest: TokenDigest?

    package init(
        time: any TimeSource,
        store: any CoordinationStore,
        gateway: any AgentGateway,
        plans: any PlanParser,
        dns: any DNSProviderFactory,
        notifiers: any NotifierFactory,
        web: any WebProbe,
        backups: (any BackupSource)? = nil,
        supervisor: any ServiceManager = NoServiceManager(),
        rotas: (any RotaReader)? = nil,
        links: (any LinkMaker)? = nil,
        digest: TokenDigest? = nil
    ) {
        self.time = time
        self.store = store
        self.gateway = gateway
        self.plans = plans
        self.dns = dns
        self.notifiers = notifiers
        self.web = web
        self.backups = backups
        self.supervisor = supervisor
        self.rotas = rotas
        self.links = links
        self.digest = digest
    }
}
