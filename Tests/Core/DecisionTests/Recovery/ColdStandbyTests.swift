import Domain
import OperatorAPI
import Runbook
import Testing

@testable import Decision

/// Regions that are provisioned during the failover (safety contract, 3.6).
@Suite struct ColdStandbyTests {
    /// Region b is cold; its address is the output of `deploy`.
    private static func plan(rehearsed: Bool = false) -> Plan {
        var plan: Plan = .example()
        let address: String = "{{steps.deploy.outputs.address}}"
        plan.regions[1].standby = .cold
        plan.regions[1].endpoints = ["web": "http://\(address)"]
        plan.scenarios[0].runbook[0].outputs = ["address"]
        let record = DNSRecordPlan(
            name: "app.example.com",
            type: .a,
            ttl: .seconds(5),
            values: ["a": ["192.0.2.1"], "b": [address]]
        )
        plan.dns = [DNSGroup(id: "public", uses: "rfc2136", with: [:], records: [record])]
        guard rehearsed else { return plan.withColdDefaults() }
        var teardown = Step(id: "teardown", action: Action(uses: "notify"))
        teardown.isTeardown = true
        let steps: [Step] = [teardown, plan.scenarios[0].runbook[0]]
        plan.scenarios.append(
            Scenario(id: "rehearse", when: Trigger(verdicts: []), mode: .approval, movesRegion: false, runbook: steps)
        )
        plan.drills = [Drill(id: "rehearsal", scenario: "rehearse", every: .day)]
        plan.drills[0].rehearses = "b"
        return plan.withColdDefaults()
    }

    /// One agent a region; b has one only with `pilot`, its hooks.
    private static func cluster(_ plan: Plan = plan(), pilot: [HookName]? = [], witness: [HookName] = []) -> Cluster {
        let cluster = Cluster()
        cluster.serving = ["a"]
        cluster.addAgent("a1", in: "a")
        if let pilot { cluster.addAgent("b1", in: "b", hooks: pilot) }
        cluster.addAgent("c1", in: "c", guarding: nil, hooks: ["deploy"] + witness)
        cluster.agents["c1"]?.hookEnding = .succeeded(outputs: ["address": "192.0.2.2"])
        cluster.changeSnapshot { $0.places["c1"] = ControllerPlace(region: "c") }
        cluster.apply(plan)
        cluster.run(for: .seconds(10))
        cluster.adoptDNS("public")
        return cluster
    }

    private func obstacles(_ cluster: Cluster) -> String {
        guard case .readiness(let views)? = cluster.ask(.ready)?.body else { return "no answer" }
        return views.flatMap(\.obstacles).map(\.summary).joined(separator: "\n")
    }

    private func rehearse(_ cluster: Cluster) {
        #expect(cluster.ask(.drill("rehearsal", application: "app", reason: "test"))?.outcome == .done)
        cluster.run(for: .seconds(2))
    }

    @Test(arguments: [true, false]) func moveSucceedsOnlyIfTheBuiltRegionServes(serves: Bool) {
        let cluster: Cluster = Self.cluster()
        #expect(obstacles(cluster) == "" && cluster.pages.isEmpty)
        cluster.kill("a")
        if serves { cluster.serving = ["b"] }
        cluster.run(for: .seconds(serves ? 15 : 75))
        #expect(cluster.deeds.contains("run hook deploy on c1 epoch 2"))
        #expect(cluster.controller.cluster.executions["app-1"]?.ending == (serves ? .succeeded : .failed))
    }

    @Test(arguments: ["", "lb.example.com", "192.0.2.2 x", "{{target}}"]) func invalidOutputFailsItsStepBeforeDNS(
        address: String
    ) {
        let cluster: Cluster = Self.cluster()
        cluster.agents["c1"]?.hookEnding = .succeeded(outputs: ["address": address])
        cluster.kill("a")
        cluster.run(for: .seconds(12))
        #expect(cluster.epoch == 2 && cluster.dnsRegion == nil)
        #expect(cluster.pages.contains { $0.title.contains("deploy needs an operator") })
    }

    @Test func activeRegionKeepsItsAddressAndIsNotRehearsed() {
        var plan: Plan = Self.plan(rehearsed: true)
        let cluster: Cluster = Self.cluster(plan)
        cluster.kill("a")
        cluster.serving = ["b"]
        cluster.run(for: .seconds(20))
        cluster.apply(plan)
        #expect(
            cluster.controller.cluster.applications["app"]?.builtPlan.region("b")?.endpoints == [
                "web": "http://192.0.2.2"
            ]
        )
        #expect(
            cluster.ask(.drill("rehearsal", application: "app", reason: "test"))?.message.contains("b is active")
                == true
        )
        plan.regions[1].endpoints = ["web": "http://{{steps.other.outputs.address}}"]
        cluster.apply(plan)
        #expect(cluster.answers.last?.message.contains("gave no output") == true)
    }

    @Test func operatorStartsTheFirstRehearsalAfterAFailback() {
        let cluster: Cluster = Self.cluster(Self.plan(rehearsed: true))
        cluster.serving = ["a", "b"]
        for kind in [MoveRequest.Kind.switchover, .failback] {
            _ = cluster.ask(.move(MoveRequest(kind: kind, application: "app", target: nil, reason: "test")))
            cluster.run(for: .seconds(kind == .failback ? 55 : 10))
        }
        #expect(cluster.epoch == 3 && cluster.controller.cluster.executions.count == 2)
        rehearse(cluster)
        #expect(cluster.controller.cluster.applications["app"]?.cold.vacated.contains("b") == false)
    }

    @Test func hookWithADefectHoldsTheFailover() {
        let cluster: Cluster = Self.cluster()
        cluster.introduce("c1") { $0.hookDefects = ["deploy": "access denied"] }
        cluster.kill("a")
        cluster.run(for: .seconds(15))
        #expect(cluster.controller.cluster.applications["app"]?.heldBy.map(\.gate) == [.readiness])
    }

    @Test func witnessNeverRestoresForAHostThatIsDown() {
        let hook: HookName = BackupAction.restore.hook(for: "main")
        let cluster: Cluster = Self.cluster(pilot: [hook], witness: [hook])
        func runners(_ hook: HookName) -> [AgentID] {
            cluster.controller.layers.monitoring.hookAgents(for: "app").filter { $0.has(hook, in: "b") == true }.map(
                \.id
            )
        }
        cluster.kill("b")
        #expect(runners(hook) == ["b1"])
        cluster.restartController()
        cluster.run(for: .seconds(10))
        #expect(runners(hook).isEmpty && runners("deploy") == ["c1"])
    }

    @Test(arguments: [true, false]) func lossIsKnownOnlyIfEverySetIsMeasured(hasFiles: Bool) {
        var plan: Plan = Self.plan()
        var hooks: [HookName] = []
        for name in ["main", "files"] {
            plan = plan.adding(CheckID(name), "backup", with: ["backup": .text(name)])
            let restore = Action(uses: "backup.restore", with: ["region": "{{target}}", "backup": .text(name)])
            plan.scenarios[0].runbook.append(Step(id: StepID(name), action: restore))
            hooks += BackupAction.allCases.map { $0.hook(for: BackupName(name)) }
        }
        let cluster: Cluster = Self.cluster(
            plan,
            witness: hooks.filter { hasFiles || $0 != BackupAction.test.hook(for: "files") }
        )
        #expect(hasFiles ? obstacles(cluster) == "" : obstacles(cluster).contains("the loss is unknown"))
        #expect(cluster.controller.layers.monitoring.result(of: "main", in: "b", plan)?.agent == "c1")
    }

    @Test func controllerThatWouldHearNoOtherRegionAbstains() {
        var plan: Plan = Self.plan()
        plan.scenarios[0].mode = .approval
        let cluster: Cluster = Self.cluster(plan, pilot: nil)
        #expect(obstacles(cluster).contains("would hear no other region"))
        cluster.kill("a")
        cluster.run(for: .seconds(15))
        #expect(cluster.verdict("a") != .failed)
        _ = cluster.ask(.move(MoveRequest(kind: .failover, application: "app", target: nil, reason: "test")))
        #expect(cluster.run(atMost: .seconds(10)) { cluster.dnsRegion == "b" } != nil)
    }

    @Test(arguments: Scenario.Mode.allCases) func oneWitnessIsAQuorumOnlyWithApproval(mode: Scenario.Mode) {
        var plan: Plan = Self.plan()
        plan.scenarios[0].mode = mode
        let cluster: Cluster = Self.cluster(plan, pilot: nil)
        cluster.addAgent("x1", in: "x", guarding: nil)
        cluster.kill("a")
        cluster.run(for: .seconds(15))
        #expect(cluster.verdict("a") == (mode == .approval ? .failed : .unknown))
    }

    @Test func readinessFollowsTheLastRehearsalButNotItsTeardown() {
        let cluster: Cluster = Self.cluster(Self.plan(rehearsed: true))
        #expect(obstacles(cluster).contains("no rehearsal of b has passed yet"))
        cluster.stepResults["teardown"] = .failed(reason: "in use")
        rehearse(cluster)
        #expect(obstacles(cluster) == "" && cluster.pages.contains { $0.title.contains("drill rehearsal failed") })
        #expect(cluster.controller.cluster.applications["app"]?.builtPlan.region("b")?.endpoints == [:])
        cluster.agents["c1"]?.hookEnding = .failed(exitCode: 1, summary: "quota")
        rehearse(cluster)
        #expect(cluster.deeds.suffix(2) == ["run hook deploy on c1 epoch 1", "notify teardown epoch 1"])
        cluster.restartController()
        cluster.run(for: .seconds(10))
        #expect(obstacles(cluster).contains("the last rehearsal of b failed"))
    }

    @Test func slowRehearsalPagesButHoldsNoFailover() {
        var plan: Plan = Self.plan(rehearsed: true)
        plan.objectives.rto = .milliseconds(100)
        let cluster: Cluster = Self.cluster(plan)
        rehearse(cluster)
        #expect(
            obstacles(cluster).contains("longer than the RTO")
                && cluster.pages.contains { $0.title.contains("missed the RTO") }
        )
        cluster.kill("a")
        #expect(cluster.run(atMost: .seconds(15)) { cluster.epoch == 2 } != nil)
    }

    @Test func rehearsalCannotBeRunInTheActiveRegion() {
        let cluster: Cluster = Self.cluster(Self.plan(rehearsed: true))
        let answer: OperatorAnswer? = cluster.ask(
            RunRequest("rehearse", application: "app", reason: "test", dryRun: false).command
        )
        #expect(answer?.outcome == .refused && answer?.message.contains("is a rehearsal") == true)
    }
}
