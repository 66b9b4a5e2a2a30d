import Domain
import Runbook
import Testing

@testable import Decision

/// What happens at every report and tick changes the table of agents in its place, however many there are.
@Suite struct CrowdTests {
    @Test func aReportCopiesNoOtherAgent() {
        var crowd = Crowd(of: 999, in: ["a", "b", "c"])
        let places = (0..<10).map { index in
            crowd.report(of: index)
            return crowd.placeOfTable
        }
        #expect(Set(places).count == 1)
    }

    /// It hears agents of its own region only, as when the others have died or its uplink has.
    @Test func blindControllerIdlesAndExcusesSilenceInPlace() {
        var crowd = Crowd(of: 999, in: ["c"])
        let places = (0..<50).map { _ in
            crowd.tick()
            return crowd.placeOfTable
        }
        #expect(Set(places).count == 1)
        #expect(crowd.isIdle)
    }

    /// A transaction for each would hold up other decisions, and the store takes no thousands in one.
    @Test func newcomersAreEnrolledTogether() {
        var crowd = Crowd(of: 120, in: ["a", "b", "c"])
        let enrolled = (0..<10).map { _ in crowd.tick().records.filter(\.isEnrolment).count }
        #expect(enrolled.filter { $0 > 0 } == [50, 50, 20])
    }

    @Test func newcomersAreEnrolledAgainIfTheJournalHasNotTakenThem() {
        var crowd = Crowd(of: 20, in: ["a", "b", "c"])
        let first = (0..<3).flatMap { _ in crowd.tick().records.filter(\.isEnrolment) }
        crowd.loseWhatWasDecided()
        let second = (0..<3).flatMap { _ in crowd.tick().records.filter(\.isEnrolment) }
        #expect(first.count == 20 && second == first)
    }
}

extension JournalEvent {
    fileprivate var isEnrolment: Bool { if case .agent(.enrolled) = self { true } else { false } }
}

/// A leader and its agents, each of which guards the application and sees it up.
private struct Crowd {
    private var machine: ControllerMachine
    private var now = Instant(sinceBoot: .seconds(1000))
    private let agents: [(id: AgentID, region: RegionID)]
    private var reports: UInt64 = 0

    init(of size: Int, in regions: [RegionID]) {
        let set = ControllerSetDescription(version: 1, members: ["c1"])
        var snapshot = CoordinationSnapshot(controllerSet: set)
        machine = ControllerMachine(
            settings: ControllerSettings(id: "c1", region: "c"),
            registration: LeaseRegistration(
                controller: "c1",
                process: 1,
                controllerSet: set,
                longestTerms: LeaseTerms(ttl: .seconds(3), fenceTimeout: .seconds(1))
            ),
            snapshot: snapshot,
            cluster: ClusterState(),
            startedAt: now
        )
        agents = (0..<size).map { (AgentID("agent-\($0)"), regions[$0 % regions.count]) }
        handle(.electionWon(1))
        let offer = PlanOffer(plan: .example(), findings: [], source: "", reason: "test", dryRun: false)
        handle(.planOffered(1, by: "ada", offer))
        snapshot.applications["app"] = ApplicationSnapshot(
            assignment: Assignment(epoch: 1, region: "a", activatedEpoch: 1)
        )
        handle(.snapshotChanged(snapshot))
        for index in agents.indices {
            handle(.agentConnected(agents[index].id, agents[index].region))
            report(of: index)
        }
    }

    @discardableResult
    private mutating func handle(_ event: ControllerMachine.Event) -> ControllerMachine.Outcome {
        let wall = Timestamp(milliseconds: now.sinceBoot.wholeMilliseconds)
        return machine.handle(event, at: Moment(instant: now, wall: wall))
    }

    mutating func report(of index: Int) {
        reports += 1
        let check = CheckReport(
            application: "app",
            check: "web",
            subject: "a",
            status: .up,
            latest: Observation(outcome: .passed, summary: "200", took: .milliseconds(12)),
            age: .zero,
            badFor: nil,
            hasBeenUp: true
        )
        let lease = LeaseReport(
            application: "app",
            highestEpoch: 1,
            fencedSince: nil,
            remaining: .seconds(2),
            margin: 0,
            held: ["c1": 1]
        )
        let report = AgentReport(process: 1, number: ReportNumber(reports), checks: [check], leases: [lease])
        let agent = agents[index]
        handle(.agentMessageReceived(agent.id, agent.region, .report(report)))
    }

    @discardableResult
    mutating func tick() -> ControllerMachine.Outcome {
        now = now + .milliseconds(100)
        handle(.storeAnswered(ago: .zero))
        return handle(.ticked)
    }

    /// The commit has failed, and this controller is elected again.
    mutating func loseWhatWasDecided() {
        handle(.leadershipLost(ClusterState()))
        handle(.electionWon(2))
    }

    var isIdle: Bool { machine.idle != nil }

    /// A copy of the table would have another address. Their number is odd, so that a copy for each agent does not end where it began.
    var placeOfTable: UnsafePointer<AgentView>? {
        machine.layers.monitoring.agents.values.withUnsafeBufferPointer { $0.baseAddress }
    }
}
