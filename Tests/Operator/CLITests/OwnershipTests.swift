import Domain
import OperatorAPI
import Ports
import Testing

@testable import CLI
@testable import Client

struct OwnershipTests {
    @Test(arguments: [(true, "DNS public needs a cluster"), (false, "a cluster guards shop")])
    func steeredRecordsAreRefusedWithoutClaimingACluster(isSteered: Bool, reason: String) async {
        let group = DNSGroup(id: "public", uses: "route53", with: ["steered": .flag(isSteered)], records: [])
        let state = StandaloneState(
            plan: Plan(application: "shop", regions: [], dns: [group]),
            source: "",
            active: "a",
            lastExecution: nil,
            nextExecution: "shop-1",
            isMoveProposed: false,
            unfinishedMove: nil,
            vacated: []
        )
        let ownership = await Ownership(state, GuardedEngine())
        let failure = #expect(throws: CommandFailure.self) {
            try ownership.requireOwn(isInPlace: false, isOverridden: true)
        }
        #expect(failure?.message.hasPrefix(reason) == true)
    }
}

private struct GuardedEngine: StandaloneEngine {
    let address = "test"
    let isUsedElsewhere = false
    let isOutdated = false
    let isGuardedOnThisHost: Bool? = false

    func ownership(of group: DNSGroup) async -> DNSOwnership { .guarded(evidence: "evidence") }
    func scheduleStatus(in region: RegionID) async -> ScheduleStatus { ScheduleStatus(backups: [], lastRun: nil) }
    func isFound(within limit: Duration) async -> Bool { true }
    func ask(_ body: [UInt8], timeLimit: Duration) async throws(PortError) -> [UInt8] { [] }
    func run() async throws {}
    func state() async throws(PortError) -> StandaloneState? { nil }
    func connectAgents(for plan: Plan) async throws(PortError) {}
    func startAgents() async {}
    func hasResults(of checks: [CheckID], in regions: [RegionID]) async -> Bool { true }
    func resume(_ execution: ExecutionID) async {}
    func hold(secrets: [String: String], of scenario: ScenarioID, _ application: ApplicationID) async {}
}
