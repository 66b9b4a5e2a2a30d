import Decision
import Domain
import OperatorAPI
import Runbook
import Testing

/// A region verdict takes over from a planned move to the region instead of being denied by it (safety contract, 3.2;
/// failure F14).
@Suite struct TakeOverTests {
    /// A switchover to `b` is requested, and an agent there has just been given the hook.
    private static func switchingOver() throws -> Cluster {
        var plan = Plan.example()
        plan.dns = [DNSGroup(id: "public", uses: "rfc2136", with: [:], records: [])]
        let cluster = Cluster.healthy(plan)
        cluster.adoptDNS("public")
        for id in ["b1", "b2"] as [AgentID] { cluster.agents[id]?.openHook = .running }
        _ = cluster.ask(.move(MoveRequest(kind: .switchover, application: "app", target: "b", reason: "works")))
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.deeds.contains { $0.hasPrefix("run hook") } })
        return cluster
    }

    private static func ending(_ cluster: Cluster, _ id: ExecutionID) -> ExecutionOutcome? {
        cluster.controller.cluster.executions[id]?.ending
    }

    @Test func aRegionThatDiesUnderAPlannedMoveIsFailedOverAsFastAsAnyOther() throws {
        let cluster = try Self.switchingOver()
        cluster.kill("b")
        let took = try #require(cluster.run(atMost: .seconds(20)) { cluster.dnsRegion == "a" })
        #expect(took < .seconds(7))
        #expect(cluster.epoch == 3)
        #expect(Self.ending(cluster, "app-1") == .aborted)
        let end = cluster.journal.first { record in
            if case .execution(.ended("app-1", _, _, _)) = record.event { true } else { false }
        }
        #expect(end?.event.summary.contains("in doubt: deploy") == true)
        #expect(cluster.pages.contains { $0.title == "app-1 ended: aborted" })
        #expect(!cluster.pages.contains { $0.title.contains("held") })
    }

    @Test func anAgentThatCanBeHeardOfIsWaitedFor() throws {
        let cluster = try Self.switchingOver()
        cluster.serving.remove("b")
        cluster.run(for: .seconds(9))
        #expect(cluster.verdict("b") == .failed)
        #expect(cluster.epoch == 2, "the hook still runs")
        #expect(!cluster.pages.contains { $0.title.contains("held") })
        for id in ["b1", "b2"] as [AgentID] { cluster.agents[id]?.openHook = nil }
        _ = try #require(cluster.run(atMost: .seconds(60)) { cluster.dnsRegion == "a" })
    }

    @Test func aFailoverThatIsHeldStopsNoPlannedMove() throws {
        let cluster = try Self.switchingOver()
        cluster.unready = ["a"]
        cluster.run(for: .seconds(2))
        cluster.kill("b")
        cluster.run(for: .seconds(15))
        #expect(cluster.verdict("b") == .failed)
        #expect(!cluster.happened { if case .execution(.aborted) = $0 { true } else { false } })
        #expect(cluster.pages.contains { $0.title.contains("held") })
    }

    @Test func aFailoverThatAnOperatorRequestedIsTheirs() throws {
        let cluster = Cluster.healthy()
        for id in ["b1", "b2"] as [AgentID] { cluster.agents[id]?.openHook = .running }
        _ = cluster.ask(.move(MoveRequest(kind: .failover, application: "app", target: "b", reason: "fire")))
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.deeds.contains { $0.hasPrefix("run hook") } })
        cluster.kill("b")
        cluster.run(for: .seconds(20))
        #expect(cluster.epoch == 2)
        #expect(cluster.controller.cluster.applications["app"]?.heldBy.map(\.gate) == [.otherExecution])
        #expect(cluster.pages.contains { $0.title.contains("held") })
    }

    @Test func aMoveThatEndsBeforeItsActivationSaysHowToGoOn() throws {
        let cluster = try Self.switchingOver()
        for id in ["b1", "b2"] as [AgentID] { cluster.agents[id]?.openHook = nil }
        #expect(cluster.ask(.abort("app-1", reason: "enough"))?.outcome == .done)
        _ = try #require(cluster.run(atMost: .seconds(60)) { Self.ending(cluster, "app-1") == .aborted })
        cluster.run(for: .seconds(1))
        let page = try #require(cluster.pages.first { $0.title == "app-1 ended: aborted" })
        #expect(page.details.contains { $0.contains("holdfast switchover app --to a") })
        _ = cluster.ask(.move(MoveRequest(kind: .switchover, application: "app", target: nil, reason: "as it says")))
        _ = try #require(cluster.run(atMost: .seconds(30)) { cluster.dnsRegion == "a" })
    }

    /// The other region may be gone for good.
    @Test func aMoveThatWasAbortedCanBeFinished() throws {
        let cluster = try Self.switchingOver()
        for id in ["b1", "b2"] as [AgentID] { cluster.agents[id]?.openHook = nil }
        _ = cluster.ask(.abort("app-1", reason: "enough"))
        _ = try #require(cluster.run(atMost: .seconds(60)) { Self.ending(cluster, "app-1") == .aborted })
        cluster.kill("a")
        cluster.run(for: .seconds(1))
        let request = MoveRequest(kind: .failover, application: "app", target: "b", reason: "as the page says")
        let answer = cluster.ask(.move(request))
        #expect(answer?.outcome == .done, "\(answer?.message ?? "")")
        guard case .move(let move)? = answer?.body else { throw CancellationError() }
        let steps = cluster.controller.cluster.executions["app-1"]?.state.header.runbook.map(\.id)
        #expect(move.steps == steps && move.loss == nil, "what was begun is run again")
        _ = try #require(cluster.run(atMost: .seconds(30)) { cluster.dnsRegion == "b" })
        cluster.run(for: .seconds(5))
        #expect(cluster.epoch == 2, "the epoch had moved already")
        #expect(cluster.controller.cluster.applications["app"]?.assignment.isActivated == true)
        guard case .status(let status)? = cluster.ask(.status)?.body else { throw CancellationError() }
        let last = try #require(status.applications.first?.lastMove)
        #expect(last.source == "a" && last.execution == "app-2" && last.kind == .manual && last.outcome == .succeeded)
        #expect(cluster.ask(.move(request))?.outcome == .refused, "it is active there")
    }

    /// No server takes writes that the fenced database could follow: a rejoin would wait for ever.
    @Test func anUnfinishedMoveNamesOneCommandEverywhere() throws {
        var plan = Plan.measured()
        plan.checks[plan.checks.count - 1].with = ["database": "main"]
        let promotion = Action(uses: "postgres.promote", with: ["region": "{{target}}", "database": "main"])
        plan.scenarios[0].runbook.append(Step(id: "promote", action: promotion, needs: ["deploy"]))
        let hooks: [HookName] = ["postgres.promote.main"]
        let cluster = Cluster.healthy(plan, more: ["a1": hooks, "b1": hooks])
        cluster.logs = ["a": [.end: 5000, .timeline: 1], "b": [.received: 5000, .timeline: 1]]
        cluster.gauges = ["b": 0]
        cluster.run(for: .seconds(5))
        for id in ["b1", "b2"] as [AgentID] { cluster.agents[id]?.openHook = .running }
        let switchover = MoveRequest(kind: .switchover, application: "app", target: "b", reason: "works")
        #expect(cluster.ask(.move(switchover))?.outcome == .done)
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.deeds.contains { $0.hasPrefix("run hook") } })
        cluster.logs["a"] = [.end: 5000, .timeline: 1, .fenced: 1]
        for id in ["b1", "b2"] as [AgentID] { cluster.agents[id]?.openHook = nil }
        _ = cluster.ask(.abort("app-1", reason: "enough"))
        _ = try #require(cluster.run(atMost: .seconds(60)) { Self.ending(cluster, "app-1") == .aborted })
        cluster.run(for: .seconds(40))

        let command = "holdfast failover app --to b --reason …"
        let page = try #require(cluster.pages.first { $0.title == "app-1 ended: aborted" })
        #expect(page.details.contains { $0.contains(command) } && !page.details.contains { $0.contains("switchover") })
        guard case .status(let status)? = cluster.ask(.status)?.body,
            case .readiness(let readiness)? = cluster.ask(.ready)?.body
        else { throw CancellationError() }
        #expect(status.applications.first?.toDo == ["the move to b is not finished: \(command)"])
        #expect(readiness.first?.obstacles.map(\.remedy) == [command])
        let back = MoveRequest(kind: .switchover, application: "app", target: "a", reason: "back", dryRun: true)
        let refused = try #require(cluster.ask(.move(back)))
        #expect(refused.outcome == .refused && refused.message.contains(command), "\(refused.message)")
        #expect(!refused.message.contains("rejoin"), "\(refused.message)")
        let finish = MoveRequest(kind: .failover, application: "app", target: "b", reason: "as it says")
        #expect(cluster.ask(.move(finish))?.outcome == .done)
    }

    /// Adoption points the records at the committed region: not before anybody knows that customers can be served there.
    @Test func noRecordsAreAdoptedForARegionThatWasNeverActivated() throws {
        let cluster = try Self.switchingOver()
        for id in ["b1", "b2"] as [AgentID] { cluster.agents[id]?.openHook = nil }
        _ = cluster.ask(.abort("app-1", reason: "enough"))
        _ = try #require(cluster.run(atMost: .seconds(60)) { Self.ending(cluster, "app-1") == .aborted })
        let adoption = OperatorCommand.adoptDNS(application: "app", group: "public", override: nil, reason: "ours")
        let refused = cluster.ask(adoption)
        #expect(refused?.outcome == .refused)
        #expect(refused?.message.contains("never activated") == true && refused?.message.contains("switchover") == true)
        _ = cluster.ask(.move(MoveRequest(kind: .switchover, application: "app", target: nil, reason: "as it says")))
        _ = try #require(cluster.run(atMost: .seconds(30)) { cluster.dnsRegion == "a" })
        cluster.run(for: .seconds(5))
        _ = cluster.ask(adoption)
        cluster.run(for: .seconds(1))
        #expect(cluster.happened { if case .dns(.adopted) = $0 { true } else { false } })
    }
}
