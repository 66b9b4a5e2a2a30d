import Decision
import Domain
import OperatorAPI
import Runbook
import Testing

/// The databases and hooks of a second application, `cms`, do not count for the first.
@Suite struct SecondApplicationTests {
    private static func database(_ name: DatabaseName, of owner: ApplicationID? = nil, writes: Bool)
        -> DatabaseDescription
    {
        DatabaseDescription(name: name, application: owner, takesWrites: writes)
    }

    private static func plan(of application: ApplicationID, promoting database: String) -> Plan {
        var plan = Plan.example().adding("db", "postgres", with: ["database": .text(database)])
        plan.application = application
        let action = Action(uses: "postgres.promote", with: ["region": "{{target}}", "database": .text(database)])
        plan.scenarios[0].runbook[0].needs = ["promote"]
        plan.scenarios[0].runbook.insert(Step(id: "promote", action: action), at: 0)
        return plan
    }

    /// `a1` and `b1` have the database `main` of app. `a0` and `b0` guard only cms, and have its database.
    private static func cluster(cms name: String, isNamed: Bool) -> Cluster {
        let own = ["postgres.promote.main"] as [HookName]
        let cluster = Cluster.healthy(plan(of: "app", promoting: "main"), more: ["a1": own, "b1": own])
        for region in ["a", "b"] as [RegionID] {
            let (first, second) = (AgentID("\(region)1"), AgentID("\(region)0"))
            cluster.introduce(first) { $0.databases = [database("main", of: "app", writes: region == "a")] }
            cluster.addAgent(
                second,
                in: region,
                guarding: "cms",
                hooks: ["deploy", HookName("postgres.promote.\(name)")]
            )
            cluster.introduce(second) {
                $0.databases = [database(DatabaseName(name), of: isNamed ? "cms" : nil, writes: region == "a")]
            }
        }
        return cluster
    }

    private static func switchOver(_ cluster: Cluster) throws -> ExecutionOutcome? {
        cluster.run(for: .seconds(15))
        let answer = cluster.ask(
            .move(MoveRequest(kind: .switchover, application: "app", target: "b", reason: "works"))
        )
        try #require(answer?.outcome == .done, "\(answer?.message ?? "")")
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.epoch == 2 })
        cluster.introduce("b1") { $0.databases[0].takesWrites = true }
        cluster.run(for: .seconds(90))
        return cluster.controller.cluster.executions["app-1"]?.ending
    }

    /// `holdfast init` gives the hosts that only check a fence for the first application.
    @Test(arguments: [(true, false), (false, true)])
    func aDatabaseBesideTheFirstFenceFailsNoMove(isNamed: Bool, hasPlan: Bool) throws {
        let cluster = Self.cluster(cms: "cms", isNamed: isNamed)
        if hasPlan { cluster.apply(Self.plan(of: "cms", promoting: "cms")) }
        try #require(cluster.controller.cluster.applications.count == (hasPlan ? 2 : 1))
        cluster.introduce("a2") { $0.databases = [Self.database("cms", writes: true)] }
        cluster.introduce("b2") { $0.databases = [Self.database("cms", writes: false)] }
        #expect(try Self.switchOver(cluster) == .succeeded)
        #expect(cluster.briefing?.service == .served && !cluster.pages.contains { $0.severity == .page })
    }

    @Test func aDatabaseThatNoOneElseClaimsBelongsToTheOnlyFence() {
        let cluster = Self.cluster(cms: "cms", isNamed: true)
        cluster.introduce("a2") { $0.databases = [Self.database("users", writes: true)] }
        cluster.introduce("a2") { $0.databases = [Self.database("users", writes: false)] }
        #expect(cluster.briefing?.service == .notServed)
    }

    @Test(arguments: [false, true])
    func databasesAndHooksOfTheSameNameStayWithTheirApplications(isNamed: Bool) throws {
        let cluster = Self.cluster(cms: "main", isNamed: isNamed)
        cluster.apply(Self.plan(of: "cms", promoting: "main"))
        try #require(cluster.controller.cluster.applications.count == 2)
        #expect(try Self.switchOver(cluster) == .succeeded)
        let hooks = cluster.deeds.filter { $0.hasPrefix("run hook") }
        #expect(hooks == ["run hook postgres.promote.main on b1 epoch 2", "run hook deploy on b1 epoch 2"])
        guard case .agents(let agents)? = cluster.ask(.someAgents(AgentFilter()))?.body else {
            throw CancellationError()
        }
        let checks = agents.filter { $0.region == "b" }.flatMap { agent in
            agent.checks.filter { $0.check == "db" }.map { "\($0.application) on \(agent.agent)" }
        }
        #expect(checks == ["cms on b0", "app on b1"])
    }
}
