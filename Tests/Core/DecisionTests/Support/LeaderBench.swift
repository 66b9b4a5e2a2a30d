import Domain
import OperatorAPI
import Runbook

@testable import Decision

/// A leader among three controllers, without agents: the test says what the controllers publish.
struct LeaderBench {
    private var machine: ControllerMachine
    private var snapshot = CoordinationSnapshot(
        controllerSet: ControllerSetDescription(version: 1, members: ["c1", "c2", "c3"])
    )
    private var now = Instant(sinceBoot: .seconds(1000))
    private(set) var records: [JournalEvent] = []
    private(set) var pages: [Notification] = []
    /// The notifications sent without the store.
    private(set) var cries: [Notification] = []
    /// The versions of the controller set before which nothing is granted any more, as reported to the store.
    private(set) var reportedEnds: [ControllerSetVersion] = []
    private(set) var published: Publication?
    private(set) var hasVoted = false
    private var answers: [OperatorAnswer] = []
    private var reports: UInt64 = 1

    /// `confirm` is 4 s.
    init(longestTerms: LeaseTerms = LeaseTerms(ttl: .zero, fenceTimeout: .zero)) {
        var plan = Plan.example()
        plan.detection.confirm = .seconds(4)
        machine = ControllerMachine(
            settings: ControllerSettings(id: "c1", region: "c"),
            registration: LeaseRegistration(
                controller: "c1",
                process: 1,
                controllerSet: snapshot.controllerSet,
                longestTerms: longestTerms
            ),
            snapshot: snapshot,
            cluster: ClusterState(),
            startedAt: now
        )
        handle(.electionWon(1))
        handle(
            .planOffered(1, by: "ada", PlanOffer(plan: plan, findings: [], source: "", reason: "test", dryRun: false))
        )
        snapshot.applications["app"] = ApplicationSnapshot(
            assignment: Assignment(epoch: 1, region: "a", activatedEpoch: 1)
        )
        handle(.snapshotChanged(snapshot))
    }

    private var moment: Moment {
        Moment(instant: now, wall: Timestamp(milliseconds: now.sinceBoot.wholeMilliseconds))
    }

    mutating func handle(_ event: ControllerMachine.Event) {
        let outcome = machine.handle(event, at: moment)
        records += outcome.records
        for effect in outcome.immediate + outcome.afterCommit {
            if case .notifyWithoutQuorum(let pending) = effect { cries.append(pending.notification) }
            if case .notify(let pending) = effect { pages.append(pending.notification) }
            if case .recordOldGrantsEnded(let version) = effect { reportedEnds.append(version) }
            if case .publish(let publication) = effect { published = publication }
            if case .lease(_, .cast) = effect { hasVoted = true }
            if case .answer(_, let answer) = effect { answers.append(answer) }
            if case .tryChannel(let application, let channel) = effect {
                handle(.channelTried(application, channel, failure: nil))
            }
            if case .notify(let pending) = effect { handle(.notificationEnded(pending, failure: nil)) }
        }
    }

    /// From now on these controllers publish that they cannot do this; with nothing, they have not tried everything.
    mutating func lack(_ shortfalls: [ControllerID: [Shortfall]?]) {
        snapshot.publications = shortfalls.mapValues { Publication(number: 1, opinions: [], shortfalls: $0) }
        handle(.snapshotChanged(snapshot))
        run(for: .milliseconds(200))
    }

    /// This controller runs a version that reads these kinds of records, and lacks this.
    mutating func join(_ controller: ControllerID, reading kinds: Int?, lacking shortfalls: [Shortfall]) {
        snapshot.publications[controller] = Publication(
            number: 1,
            opinions: [],
            shortfalls: shortfalls,
            journalKinds: kinds
        )
        handle(.snapshotChanged(snapshot))
        run(for: .milliseconds(200))
    }

    mutating func show(_ publication: Publication, of controller: ControllerID) {
        snapshot.publications[controller] = publication
        handle(.snapshotChanged(snapshot))
    }

    /// Someone has acknowledged an incident by a link at this controller.
    mutating func publish(_ acknowledgement: LinkAcknowledgement, by controller: ControllerID) {
        snapshot.publications[controller] = Publication(number: 2, opinions: [], acknowledgements: [acknowledgement])
        handle(.snapshotChanged(snapshot))
        run(for: .milliseconds(200))
    }

    /// From now on the controllers publish this of the active region, and others nothing.
    mutating func say(_ verdicts: [ControllerID: Verdict], under version: PlanVersion = 1) {
        snapshot.publications = verdicts.mapValues {
            let opinion = VerdictOpinion(application: "app", planVersion: version, region: "a", verdict: $0)
            return Publication(number: 1, opinions: [opinion])
        }
        handle(.snapshotChanged(snapshot))
    }

    mutating func ask(_ command: OperatorCommand) -> OperatorAnswer? {
        answers = []
        handle(.asked(2, by: "ada", command))
        return answers.last
    }

    mutating func offer(_ plan: Plan) -> OperatorAnswer? {
        handle(.planOffered(2, by: "ada", PlanOffer(plan: plan, findings: [], source: "", reason: "", dryRun: true)))
        return answers.last
    }

    /// The store shows this set, and who has recorded that its grants under the outgoing one have ended.
    mutating func change(to set: ControllerSetDescription, ended: Set<ControllerID>) {
        snapshot.controllerSet = set
        snapshot.oldGrantsEnded = ended
        handle(.snapshotChanged(snapshot))
    }

    /// The store has records up to here.
    mutating func showJournal(upTo position: JournalPosition) {
        snapshot.position = position
        handle(.snapshotChanged(snapshot))
    }

    /// Where each controller has said that it stands.
    mutating func stand(_ regions: [ControllerID: RegionID]) {
        snapshot.places = regions.mapValues { ControllerPlace(region: $0) }
        handle(.snapshotChanged(snapshot))
    }

    /// The store answers for a while, as often as the shell asks it, and shows this leader.
    mutating func answer(for duration: Duration, leader: ControllerID?) {
        snapshot.leader = leader
        handle(.snapshotChanged(snapshot))
        let end = now + duration
        while now < end {
            handle(.storeAnswered(ago: .zero))
            run(for: .milliseconds(500))
        }
    }

    /// As the store of a follower does, from what it knows.
    mutating func answer(ago age: Duration) { handle(.storeAnswered(ago: age)) }

    mutating func refuse(because reason: String) { handle(.storeFailed(reason)) }

    mutating func loseLeadership() { handle(.leadershipLost(machine.cluster)) }

    mutating func open(
        proposal number: ProposalNumber,
        cause: FailoverCause = .scenario("region-failure", verdict: .failed)
    ) {
        snapshot.applications["app"]?.openProposal = Proposal(
            number: number,
            application: "app",
            epoch: 1,
            source: "a",
            target: "b",
            cause: cause,
            proof: .confirmationOrWait,
            deadline: Timestamp(milliseconds: 2_000_000)
        )
        snapshot.applications["app"]?.lastProposal = number
        handle(.snapshotChanged(snapshot))
    }

    mutating func show(votesOf voters: [ControllerID]) {
        let votes = voters.map {
            Vote(controller: $0, process: 1, sequence: 0, application: "app", epoch: 1, proposal: 1)
        }
        snapshot.applications["app"]?.votes = Dictionary(uniqueKeysWithValues: zip(voters, votes))
        handle(.snapshotChanged(snapshot))
    }

    /// A guardian in the active region reports once.
    mutating func grantLease(to agent: AgentID) {
        reportLease(by: agent, holding: [], fences: [FenceDescription(application: "app", kind: "test", bound: .zero)])
    }

    /// An agent of the active region is there and holds a lease by grants of these controllers.
    mutating func reportLease(by agent: AgentID, holding granting: [ControllerID], fences: [FenceDescription] = []) {
        let held = Dictionary(uniqueKeysWithValues: granting.map { ($0, ReportNumber(1)) })
        let lease = LeaseReport(
            application: "app",
            highestEpoch: 1,
            fencedSince: nil,
            remaining: .seconds(4),
            margin: granting.count - 2,
            held: held
        )
        handle(.agentConnected(agent, "a"))
        handle(
            .agentMessageReceived(
                agent,
                "a",
                .hello(AgentHello(process: 1, version: "test", hooks: [], fences: fences))
            )
        )
        reports += 1
        handle(
            .agentMessageReceived(
                agent,
                "a",
                .report(AgentReport(process: 1, number: ReportNumber(reports), leases: [lease]))
            )
        )
    }

    /// Of the open ones.
    mutating func incidentTitles() -> [String] {
        guard case .status(let view)? = ask(.status)?.body else { return [] }
        return view.openIncidents.map(\.title)
    }

    /// What the controller waits for before another may be restarted.
    var waitsFor: [String] { machine.missingToBeReady(at: moment) }
    /// Who would lose its lease with it.
    var needed: [String] { machine.needed }

    var writesEnded: Instant? { machine.layers.monitoring.writesEnded(of: "app") }

    func timeToVote(within limit: Duration) -> Duration? { machine.lastVoteDue(before: now + limit).map { $0 - now } }

    mutating func run(for duration: Duration) {
        let end = now + duration
        while now < end {
            now = now + .milliseconds(100)
            handle(.ticked)
        }
    }

    /// The verdicts on the active region that the journal got.
    var verdicts: [Verdict] {
        records.compactMap { record in
            guard case .failover(.verdictTaken(_, "a", let verdict, _, _, _)) = record else { return nil }
            return verdict
        }
    }

    var hasProposed: Bool {
        records.contains { if case .failover(.proposalOpened) = $0 { true } else { false } }
    }
}
