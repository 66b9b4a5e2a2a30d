import Decision
import Domain
import OperatorAPI
import Runbook
import Testing

/// A move has succeeded when customers can write in the region to which it led.
@Suite struct MoveProofTests {
    private static let title = "app-1 ended: failed"

    private static func main(_ takesWrites: Bool?, _ name: DatabaseName = "main") -> DatabaseDescription {
        let reason = takesWrites == false ? "it is a standby" : nil
        return DatabaseDescription(name: name, application: "app", takesWrites: takesWrites, reason: reason)
    }

    /// With a database in both regions, which no step promotes; perhaps the hook does.
    private static func cluster(source: Bool? = true, target: Bool? = false) -> Cluster {
        let cluster = Cluster.healthy()
        cluster.introduce("a1") { $0.databases = [main(source), main(false, "spare")] }
        cluster.introduce("b1") { $0.databases = [main(target), main(false, "spare")] }
        return cluster
    }

    private static func move(_ cluster: Cluster) throws -> ExecutionID {
        let request = MoveRequest(kind: .switchover, application: "app", target: "b", reason: "works", dryRun: false)
        #expect(cluster.ask(.move(request))?.outcome == .done)
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.deeds.contains { $0.hasPrefix("http.verify") } })
        cluster.run(for: .seconds(5))
        return "app-1"
    }

    private static func ending(_ cluster: Cluster) -> ExecutionOutcome? {
        cluster.controller.cluster.executions["app-1"]?.ending
    }

    /// A server that takes writes refuses a second promotion.
    @Test func finishingAnAbortedMovePromotesNothingTwice() {
        var plan = Plan.example()
        let promotion = Action(uses: "postgres.promote", with: ["region": "{{target}}", "database": "main"])
        plan.scenarios[0].runbook[0].needs = ["promote"]
        plan.scenarios[0].runbook.insert(Step(id: "promote", action: promotion), at: 0)
        let hook = DatabaseEngine.postgres.hook(.promote, for: "main")
        let cluster = Cluster.healthy(plan, more: ["b1": [hook]])
        cluster.introduce("b1") { $0.hooks = [hook] }
        cluster.agents["b2"]?.hookEnding = .failed(exitCode: 2, summary: "no file")
        cluster.kill("a")
        cluster.run(for: .seconds(30))
        _ = cluster.ask(.abort("app-1", reason: "a slip"))
        cluster.agents["b2"]?.hookEnding = .succeeded(outputs: [:])
        cluster.run(for: .seconds(5))
        _ = cluster.ask(.move(MoveRequest(kind: .failover, application: "app", target: "b", reason: "finish")))
        cluster.run(for: .seconds(30))
        #expect(cluster.controller.cluster.executions["app-2"]?.ending == .succeeded)
        #expect(cluster.deeds.count { $0.hasPrefix("run hook \(hook)") } == 1, "\(cluster.deeds)")
    }

    @Test func aMoveEndsWhenTheTargetsDatabaseTakesWrites() throws {
        let cluster = Self.cluster()
        let id = try Self.move(cluster)
        #expect(Self.ending(cluster) == nil)
        let view = cluster.controller.cluster.executions[id]?.view(at: cluster.moment)
        #expect(
            view?.waitingFor == ["writes to work in b: the database main of agent b1 takes no writes: it is a standby"]
        )
        cluster.introduce("b1") { $0.databases = [Self.main(true), Self.main(false, "spare")] }
        cluster.run(for: .milliseconds(100))
        #expect(Self.ending(cluster) == .succeeded)
        #expect(!cluster.pages.map(\.title).contains(Self.title))
    }

    @Test func aMoveAfterWhichNoWriteWorksHasFailedUntilOneDoes() throws {
        let cluster = Self.cluster()
        _ = try Self.move(cluster)
        cluster.restartController()
        cluster.run(for: .seconds(15))
        #expect(Self.ending(cluster) == nil, "the next leader waits too")
        cluster.run(for: .seconds(60))
        #expect(Self.ending(cluster) == .failed)
        #expect(cluster.briefing?.choices.isEmpty == true, "no way back is offered")
        let pages = cluster.pages.filter { $0.title == Self.title }
        #expect(
            pages.count == 1 && pages.first?.details.first?.contains("no write works in b") == true,
            "\(cluster.pages)"
        )
        cluster.introduce("b1") { $0.databases = [Self.main(true)] }
        cluster.run(for: .seconds(10))
        #expect(cluster.pages.last?.title == "resolved: \(Self.title)", "\(cluster.pages.map(\.title))")
    }

    @Test func aSpareThatHasTakenOverServesUnderBothNamesAndTheRegionCanBeLeft() throws {
        let cluster = Self.cluster(target: true)
        func service(_ first: DatabaseDescription, _ second: DatabaseDescription) -> Briefing.Service? {
            cluster.introduce("a1") { $0.databases = [first] }
            cluster.introduce("a2") { $0.databases = [second] }
            return cluster.briefing?.service
        }
        #expect(service(Self.main(true), Self.main(false, "spare")) == .served)
        #expect(service(Self.main(false), Self.main(false, "spare")) == .notServed)
        #expect(service(Self.main(false), Self.main(true, "spare")) == .served)
        #expect(service(Self.main(false, "spare"), Self.main(true)) == .served)
        _ = try Self.move(cluster)
        #expect(Self.ending(cluster) == .succeeded)
    }

    @Test func oneOfTwoDatabasesDoesNotStandInForTheOther() {
        let cluster = Self.cluster()
        cluster.introduce("a2") { $0.databases = [Self.main(true, "users")] }
        cluster.introduce("a1") { $0.databases = [Self.main(false)] }
        #expect(cluster.briefing?.service == .notServed)
    }

    @Test func aSpareSaysNothingAboutAPrimaryWhoseAgentIsAway() {
        let cluster = Self.cluster()
        cluster.introduce("a1") { $0.databases = [Self.main(true)] }
        cluster.introduce("a2") { $0.databases = [Self.main(false, "spare")] }
        cluster.kill(agent: "a1")
        cluster.run(for: .seconds(20))
        #expect(cluster.briefing?.service == .unknown)
    }

    @Test(arguments: [true, nil])
    func aDatabaseThatTakesWritesOrCannotBeAskedHoldsNothingUp(takesWrites: Bool?) throws {
        let cluster = Self.cluster(target: takesWrites)
        _ = try Self.move(cluster)
        #expect(Self.ending(cluster) == .succeeded)
    }
}
