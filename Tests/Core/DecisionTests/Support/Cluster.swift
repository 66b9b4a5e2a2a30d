import Decision
import Domain
import class Foundation.ProcessInfo
import OperatorAPI
import Runbook
import TestSupport
import Testing

/// A whole cluster on a virtual clock: real machines, the rules of the coordination store, and an environment that a test can break.
final class Cluster {
    private(set) var now = Instant(sinceBoot: .seconds(1000))
    /// Sorted by time; equal times in the order of scheduling.
    private var queue: [(at: Instant, body: () -> Void)] = []

    let controllerID: ControllerID = "c1"
    private(set) var store: CoordinationState
    private(set) var controller: ControllerMachine
    /// The same machine with idling disabled: it evaluates everything at every tick, and must reach the same result.
    /// That doubles the run time, so `deploy/test` compares only when it runs whole suites.
    private var sleepless: ControllerMachine
    private(set) var journal: [JournalRecord] = []
    private var process: ControllerProcess
    var isControllerUp = true
    /// The events that wait for a stalled controller; `nil` while it runs.
    private var backlog: [ControllerMachine.Event]?
    /// Whether the store confirms the leadership, and takes publications.
    var isStoreAnswering = true
    var peers: [ControllerID: Peer] = [:] { didSet { changeSnapshot { _ in } } }
    /// Grows with every start of the controller: what an earlier process still had under way is void.
    private var life = 0

    var agents: [AgentID: SimulatedAgent] = [:]
    /// Regions that serve; what is not in here cannot be reached by any check.
    var serving: Set<RegionID> = []
    /// Pairs of regions that cannot reach each other's endpoints.
    var blindTo: [RegionID: Set<RegionID>] = [:]
    /// Regions that serve, but are not ready to take over.
    var unready: Set<RegionID> = []
    /// What the gauge of each region says of how far it is behind, in seconds; nothing where it is silent.
    var gauges: [RegionID: Double] = [:]
    /// What the same check reports about each region's WAL.
    var logs: [RegionID: [ReplicationFigure: Double]] = [:]
    /// Why checks of kind `postgres` fail in a region, and where its agents are too old to say.
    var serverFaults: [RegionID: ServerFault] = [:]
    var unsupervised: Set<RegionID> = []
    /// Agents that check the database from another host.
    var databaseClients: Set<AgentID> = []
    /// Checks that no agent can run.
    var unrunnable: Set<CheckID> = []
    /// Checks that fail everywhere.
    var failing: Set<CheckID> = []
    /// A check that fails for one agent only.
    var failingOn: [AgentID: CheckID] = [:]
    var lookbacks: [CheckID: Duration] = [:]
    /// Checks that pass and warn.
    var warning: Set<CheckID> = []
    /// The notes of all checks about a region.
    var checkNotes: [RegionID: [String]] = [:]
    /// What the check `lag` of each region finds.
    var findings: [RegionID: [RecoveryFinding]] = [:]
    /// What checks of backups find.
    var backups = SimulatedBackups()
    /// How often each agent has probed other regions.
    var outsideProbes: [AgentID: Int] = [:]
    /// Regions whose agents cannot reach the controller.
    var cutOff: Set<RegionID> = []

    /// Regions whose agents the controller does not hear.
    var deaf: Set<RegionID> = []

    /// How long agents' messages take to reach the controller.
    var messageDelay = Duration.milliseconds(10)

    /// The external side effects, in order.
    var deeds: [String] = []
    private(set) var dnsRegion: RegionID?
    var dnsClockAhead = Duration.zero
    /// What stands in DNS beside the records of the plan.
    var dnsNeighbours: [DNSNeighbour] = []
    /// What is seen of the DNS records, regardless of changes to them.
    var dns = DNSObservation.asWanted
    /// The state after a repair, if the repair has any effect.
    var repairedDNS: DNSObservation?
    var rotaReads: [Instant] = []
    var dnsReads: [(application: ApplicationID, at: Instant)] = []
    var dnsKeyProbes: [(application: ApplicationID, at: Instant)] = []
    private(set) var pages: [Notification] = []
    /// The pages among them, as operators get them.
    private(set) var shown: [Notification] = []
    /// What has arrived, with its time and channel.
    private(set) var notified: [(at: Timestamp, channel: ChannelID, notification: Notification)] = []
    var pagedChannelIDs: Set<ChannelID> { Set(notified.map(\.channel)) }
    /// Whose turn the rota says it is.
    var turn: Turn? = Turn([], until: nil)
    var rotaFailure: DeliveryFailure?
    /// What the controller finds when it tries its key for DNS.
    var dnsKey: DNSClockReading?
    /// Why the controller could not use any channel, if so.
    var channelFailure: String?
    /// Why notifications cannot be delivered, if so.
    var deliveryFailure: DeliveryFailure?
    /// A channel whose settings are wrong.
    var misconfigured: Channel?
    /// The acknowledgements that channels report, and how often they were asked.
    var acknowledgements: [Acknowledgement] = []
    var acknowledgementFailure: DeliveryFailure?
    private(set) var questionsForAcknowledgements = 0
    private(set) var answers: [OperatorAnswer] = []
    /// Steps whose next result is this instead of success.
    var stepResults: [StepID: Execution.TryResult] = [:]
    /// The controller dies just before it carries out the effects that follow its n-th commit.
    var crashAfterCommit: Int?
    /// Selects the snapshots that do not reach the controller, as when its watch lags.
    var isWithheld: (CoordinationSnapshot) -> Bool = { _ in false }
    private(set) var commits = 0

    init(settings: ControllerSettings = ControllerSettings(id: "c1", region: "c")) {
        store = CoordinationState(
            snapshot: CoordinationSnapshot(controllerSet: ControllerSetDescription(version: 1, members: ["c1"]))
        )
        process = store.register("c1", at: .somewhere)
        controller = Self.machine(
            settings,
            store: store,
            process: process,
            journal: [],
            at: Instant(sinceBoot: .seconds(1000))
        )
        sleepless = controller
        after(.zero) { self.beat() }
        startController()
    }

    /// An idle controller would notice the step up to a second later than the sleepless one.
    var clockAhead = Duration.zero { didSet { _ = controller.handle(.agentDisconnected("nobody"), at: moment) } }
    var wall: Timestamp { Timestamp(milliseconds: 1_700_000_000_000) + (now.sinceBoot + clockAhead) }
    var moment: Moment { Moment(instant: now, wall: wall) }

    // MARK: Time

    func after(_ delay: Duration, _ body: @escaping () -> Void) {
        let at = now + delay
        let index = queue.lastIndex { $0.at <= at }.map { $0 + 1 } ?? 0
        queue.insert((at, body), at: index)
    }

    /// The middle of a long run, in which ticks come only as often as reports.
    private var longWait: Range<Instant>?

    func run(for duration: Duration) {
        longWait = duration > .seconds(60) ? now + .seconds(20)..<now + (duration - .seconds(2)) : nil
        run(until: now + duration)
    }

    /// Runs until something holds.
    ///
    /// - Returns: how long it took; `nil` if it did not come in time.
    func run(atMost limit: Duration, until condition: () -> Bool) -> Duration? {
        let start = now
        while now < start + limit {
            if condition() { return now - start }
            run(until: now + .milliseconds(20))
        }
        return condition() ? now - start : nil
    }

    private func run(until end: Instant) {
        while let next = queue.first, next.at <= end {
            queue.removeFirst()
            now = max(now, next.at)
            next.body()
        }
        now = end
    }

    private func beat() {
        for agent in agents.values.sorted(by: { $0.id < $1.id }) where agent.isUp { deliver(agent, .ticked) }
        if isControllerUp {
            if isStoreAnswering { handle(.storeAnswered(ago: .zero)) }
            handle(.ticked)
        }
        after(.milliseconds(longWait?.contains(now) == true ? 500 : 100)) { self.beat() }
    }

    // MARK: The controller

    private static func machine(
        _ settings: ControllerSettings,
        store: CoordinationState,
        process: ControllerProcess,
        journal: [JournalRecord],
        at now: Instant
    ) -> ControllerMachine {
        var cluster = ClusterState()
        for record in journal { cluster.apply(record.event, at: record.at) }
        return ControllerMachine(
            settings: settings,
            registration: LeaseRegistration(
                controller: "c1",
                process: process.process,
                controllerSet: store.snapshot.controllerSet,
                longestTerms: store.longestTerms,
                handOver: store.snapshot.handOvers["c1"] ?? HandOver()
            ),
            snapshot: store.snapshot,
            cluster: cluster,
            startedAt: now
        )
    }

    private func startController() {
        handle(.snapshotChanged(store.snapshot))
        guard let term = try? store.campaign(process) else { return }
        handle(.electionWon(term))
    }

    /// Makes them controllers with a vote.
    func addPeers(_ places: [ControllerID: ControllerPlace], beside region: RegionID) {
        store.snapshot.controllerSet = ControllerSetDescription(version: 2, members: (places.keys + ["c1"]).sorted())
        store.snapshot.places = places.merging(["c1": ControllerPlace(region: region)]) { $1 }
        peers = places.mapValues { _ in Peer() }
    }

    func changeSnapshot(_ change: (inout CoordinationSnapshot) -> Void) {
        change(&store.snapshot)
        publishForPeers()
        handle(.snapshotChanged(store.snapshot))
    }

    private func publishForPeers() {
        for (id, peer) in peers {
            var publication = peer.isOnline ? store.snapshot.publications["c1"] : nil
            if var health = publication?.health {
                peer.change(&health)
                publication?.health = health
            }
            if let opinions = peer.opinions { publication?.opinions = opinions }
            if !peer.publishesExpiries { publication?.grantExpiries = nil }
            store.snapshot.publications[id] = publication
        }
    }

    func killController() {
        isControllerUp = false
        life += 1
        for id in agents.keys { agents[id]?.isConnected = false }
    }

    /// SIGTERM: it leaves its last grants and ends.
    func stopController() {
        handle(.stopRequested)
        run(for: .milliseconds(200))
        killController()
    }

    func restartController() {
        killController()
        crashAfterCommit = nil
        isControllerUp = true
        process = store.register("c1", at: store.snapshot.places["c1"] ?? .somewhere)
        controller = Self.machine(controller.settings, store: store, process: process, journal: journal, at: now)
        sleepless = controller
        startController()
        for agent in agents.values.sorted(by: { $0.id < $1.id }) { connect(agent) }
    }

    /// SIGSTOP, and SIGCONT after `meanwhile`: messages wait, and are then read as if they had just arrived.
    func stallController(_ meanwhile: () -> Void) {
        backlog = []
        meanwhile()
        let waiting = backlog ?? []
        backlog = nil
        for event in waiting { handle(event) }
    }

    func handle(_ event: ControllerMachine.Event) {
        guard isControllerUp else { return }
        if backlog != nil {
            if case .ticked = event { return }
            backlog?.append(event)
            return
        }
        if case .snapshotChanged(let snapshot) = event, isWithheld(snapshot) { return }
        let outcome = controller.handle(event, at: moment)
        if Self.checksIdling { expectTheSameOfTheSleepless(event, outcome) }
        for effect in outcome.immediate { carryOut(effect) }
        if !outcome.records.isEmpty {
            guard commit(outcome.records) else { return }
        }
        for effect in outcome.afterCommit { carryOut(effect) }
    }

    /// The comparison with a controller that never idles more than doubles the time, so only `deploy/test --long` makes it.
    private static let checksIdling = ProcessInfo.processInfo.environment["HOLDFAST_LONG_TESTS"] == "1"

    private func expectTheSameOfTheSleepless(_ event: ControllerMachine.Event, _ outcome: ControllerMachine.Outcome) {
        // A no-op that wakes an idle controller.
        _ = sleepless.handle(.agentDisconnected("nobody"), at: moment)
        let whole = sleepless.handle(event, at: moment)
        #expect(outcome.records == whole.records)
        #expect(outcome.immediate.count == whole.immediate.count)
        #expect(outcome.afterCommit.count == whole.afterCommit.count)
    }

    private func commit(_ records: [JournalEvent]) -> Bool {
        guard let term = controller.term, let stored = try? store.append(records, at: wall, by: process, term: term)
        else {
            deeds.append("commit refused: \(records.map(\.summary))")
            return false
        }
        journal += stored
        commits += 1
        if commits == crashAfterCommit {
            killController()
            return false
        }
        later { self.handle(.snapshotChanged(self.store.snapshot)) }
        return true
    }

    /// Soon, unless the controller dies before.
    private func later(_ delay: Duration = .milliseconds(5), _ body: @escaping () -> Void) {
        let life = life
        after(delay) { if life == self.life { body() } }
    }

    private func carryOut(_ effect: ControllerMachine.Effect) {
        switch effect {
        case .send(let message, let id):
            after(.milliseconds(10)) {
                guard let agent = self.agents[id], agent.isUp, agent.isConnected, !self.cutOff.contains(agent.region)
                else { return }
                self.deliver(agent, .received("c1", message))
                guard case .ack = message else { return }
                for peer in self.peers.filter(\.value.grants).keys.sorted() {
                    self.deliver(agent, .received(peer, message))
                }
            }
        case .answer(_, let answer): answers.append(answer)
        case .lease(let application, let operatorRequest): later { self.carryOut(operatorRequest, for: application) }
        case .publish(let publication):
            guard isStoreAnswering else { return }
            try? store.publish(publication, by: process)
            publishForPeers()
            later { self.handle(.snapshotChanged(self.store.snapshot)) }
        case .recordOldGrantsEnded(let version):
            try? store.recordOldGrantsEnded(by: process, before: version)
            later { self.handle(.snapshotChanged(self.store.snapshot)) }
        case .leave(let handOver):
            try? store.leave(handOver, by: process)
            later { self.handle(.left(isStored: true)) }
        case .forget(let handOver, let owner):
            try? store.forget(handOver, of: owner, by: process)
            if owner == controllerID { later { self.handle(.forgotten) } }
            later { self.handle(.snapshotChanged(self.store.snapshot)) }
        case .perform(let operatorRequest): later(.milliseconds(100)) { self.perform(operatorRequest) }
        case .inspect(let operatorRequest): later(.milliseconds(100)) { self.inspect(operatorRequest) }
        case .stop: break
        case .observeDNS(let task):
            dnsReads.append((task.application, now))
            later { self.handle(.dnsSeen(task, self.dns, isAfterRepair: false)) }
        case .repairDNS(let task):
            later {
                self.dns = self.repairedDNS ?? self.dns
                self.handle(.dnsSeen(task, self.dns, isAfterRepair: true))
            }
        case .adoptDNS(let request, let name, let adoption):
            later {
                self.handle(.dnsNeighboursSeen(adoption.task, self.dnsNeighbours))
                self.handle(.dnsAdopted(request, by: name, adoption, failure: nil))
            }
        case .refold: break
        case .measureDNSClock(let task):
            dnsKeyProbes.append((task.application, now))
            later {
                self.handle(.dnsClockMeasured(task, self.dnsKey ?? .ahead(self.dnsClockAhead)))
                if self.dnsKey == nil { self.handle(.dnsNeighboursSeen(task, self.dnsNeighbours)) }
            }
        case .tryChannel(let application, let channel):
            later { self.handle(.channelTried(application, channel, failure: self.channelFailure)) }
        case .readRota(let application, let rota, _):
            rotaReads.append(now)
            later { self.handle(.turnSeen(application, rota, self.turn, failure: self.rotaFailure)) }
        case .readAcknowledgements(let page):
            questionsForAcknowledgements += 1
            let (found, failure) = (acknowledgements, acknowledgementFailure)
            later { self.handle(.acknowledgementsSeen(page, failure == nil ? found : [], failure: failure)) }
        case .notifyWithoutQuorum(let pending):
            note(pending)
            later { self.handle(.notifiedWithoutQuorum(pending, failure: nil)) }
        case .notify(let pending):
            let isWrong = pending.channel == misconfigured
            let failure = isWrong ? DeliveryFailure(reason: "no answer", mayRetry: true) : deliveryFailure
            if failure == nil { note(pending) }
            later { self.handle(.notificationEnded(pending, failure: failure)) }
        }
    }

    private func note(_ pending: PendingNotification) {
        notified.append((wall, pending.channel.id, pending.notification))
        pages.append(pending.notification)
        if pending.notification.severity == .page { shown.append(controller.briefed(pending)) }
    }

    private func carryOut(_ request: LeaseGrantor.Effect, for application: ApplicationID) {
        switch request {
        case .cast(let vote):
            let isStored = (try? store.cast(vote)) != nil
            handle(.leaseStoreAnswered(application, .voteEnded(vote, isStored ? .stored : .refused)))
        case .withdraw(let epoch):
            let next = try? store.withdraw(process, application: application, epoch: epoch)
            handle(.leaseStoreAnswered(application, .withdrawalEnded(next.map { .stored($0) } ?? .refused)))
        case .raiseTerms(let terms):
            store.raiseLeaseTerms(to: terms)
            handle(.leaseStoreAnswered(application, .raiseEnded(terms)))
        case .wake: break
        }
        handle(.snapshotChanged(store.snapshot))
    }

    private func perform(_ request: StepRequest) {
        if let result = stepResults.removeValue(forKey: request.key.step) {
            return handle(.stepEnded(request.key, result))
        }
        deeds.append("\(request.action.uses) \(request.key.step) epoch \(request.epoch)")
        if request.action.uses == "dns.failover" { dnsRegion = request.target }
        handle(.stepEnded(request.key, .succeeded(outputs: [:], summary: "")))
    }

    private func inspect(_ request: StepRequest) {
        deeds.append("inspect \(request.key.step)")
        let isDone = request.action.uses == "dns.failover" && dnsRegion == request.target
        handle(.stepInspected(request.key, isDone ? .done(outputs: [:], summary: "") : .notDone))
    }
}
