import Domain
import Testing

@testable import Simulation

/// A checker that notices nothing would pass for a rule that holds. Here are those that no planted bug proves (`deploy/dev/simulate`).
@Suite struct CheckerTests {
    private static let time = Timestamp(milliseconds: 1_700_000_000_000)
    private static let proposal = Proposal(
        number: 1,
        application: "app1",
        epoch: 1,
        source: "a",
        target: "b",
        cause: .scenario("region-failure", verdict: .failed),
        proof: .confirmationOrWait,
        deadline: time
    )

    private let world: World

    init() {
        let roles: [RegionID: PlannedRegion.Role] = ["a": .active, "b": .standby, "c": .witness]
        let setting = Setting(
            seed: 1,
            regions: roles.sorted { $0.key < $1.key }.map { Setting.Region(id: $0.key, role: $0.value) },
            controllerRegions: ["c"],
            agentsPerRegion: 1,
            applicationCount: 1,
            detection: Detection()
        )
        world = World(setting, isTraced: false)
    }

    private func complaints(of checker: some Checker, about events: [WorldEvent]) -> [String] {
        var checker = checker
        return events.compactMap { checker.see($0, in: world) }
    }

    private func journalled(_ events: JournalEvent...) -> [WorldEvent] {
        events.enumerated().map { index, event in
            let position = JournalPosition(UInt64(index + 1))
            let record = JournalRecord(
                position: position,
                term: 1,
                controller: "controller1",
                at: Self.time,
                event: event
            )
            return .journalled(record)
        }
    }

    private func commit() -> JournalEvent { .failover(.epochCommitted(Self.proposal, planVersion: 1, votes: [])) }

    @Test func aLossAboveTheObjectiveIsSeen() {
        let losses = [60, 61].map { WorldEvent.writesLost("app1", "b", count: 1, span: .seconds($0)) }
        #expect(complaints(of: StatedLoss(world.setting), about: losses).count == 1)
    }

    @Test func aMoveDuringAFreezeIsSeen() {
        let freeze = JournalEvent.freeze(.frozen(application: nil, by: "ada", reason: "audit", until: nil))
        #expect(complaints(of: NotFrozen(), about: journalled(commit(), freeze, commit())).count == 1)
    }

    @Test func aMoveWithoutApprovalIsSeen() {
        var setting = world.setting
        let opened = journalled(.failover(.proposalOpened(Self.proposal)))
        #expect(complaints(of: AskedFor(setting), about: opened).isEmpty)
        setting.mode = .approval
        #expect(complaints(of: AskedFor(setting), about: opened).count == 1)
    }

    @Test func aMoveFromARegionThatOthersReachIsSeen() {
        #expect(complaints(of: SeenFromOutside(world.setting), about: journalled(commit())).count == 1)
        world.services.losePower(in: "a")
        #expect(complaints(of: SeenFromOutside(world.setting), about: journalled(commit())).isEmpty)
    }

    @Test func aPageForEachApplicationOfALostRegionIsSeen() {
        let pages = (1...6).map { number in
            let page = Notification(
                deduplicationKey: "a",
                severity: .page,
                application: nil,
                incident: nil,
                title: "app\(number): active region a has failed",
                details: [],
                at: Self.time
            )
            return WorldEvent.notified(page, by: "controller1", since: world.scheduler.now)
        }
        #expect(complaints(of: OnePage(), about: pages).count == 1)
    }

    @Test func aCheckThatIsUpTooSoonIsSeen() {
        let ups = [1, 9].map { WorldEvent.cameUp("web", of: "a", by: "b1", after: .seconds($0)) }
        #expect(complaints(of: UpForLong(world.setting), about: ups).count == 1)
    }

    @Test func aDrillThatAFailoverWaitsForIsSeen() {
        let header = ExecutionHeader(
            id: "app1-1",
            application: "app1",
            scenario: "rehearsal",
            planVersion: 1,
            kind: .drill,
            epoch: 1,
            source: "a",
            target: "a",
            incident: nil,
            runbook: []
        )
        let held = JournalEvent.failover(
            .held(application: "app1", target: "b", denials: [Denial(.otherExecution, "app1-1 is open")])
        )
        #expect(complaints(of: DrillsGiveWay(), about: journalled(held, .execution(.started(header)), held)).count == 1)
    }

    @Test func aSignOfLifeWithoutLeadershipIsSeen() {
        let sign = WorldEvent.signOfLife(by: "controller1", since: world.scheduler.now)
        #expect(complaints(of: Heartbeats(), about: [sign]).count == 1)
    }

    @Test func aHookOfAHeldApplicationIsSeen() throws {
        #expect(world.store.goOn(with: "controller1", by: ["ada"], at: Self.time))
        let held = try #require(world.store.restoration?.heldEpoch)
        let hooks = [held, held.next].map { epoch in
            let request = HookRequest(
                key: HookKey(execution: "app1-1", step: "deploy", attempt: 1),
                purpose: .run,
                term: 1,
                application: "app1",
                epoch: epoch,
                hook: "deploy",
                parameters: [:],
                timeout: .seconds(1)
            )
            return WorldEvent.hookStarted(request, "a1")
        }
        #expect(complaints(of: HeldUntilDeclared(), about: hooks).count == 1)
    }
}
