import Decision
import Domain
import Runbook
import Testing

/// A hook is run by one agent, and only that agent can tell what became of it (rule S4).
@Suite struct HookTests {
    /// The controller dies when an agent has just been given the hook of a failover to `b`.
    private static func crashDuringHook(_ cluster: Cluster) throws {
        cluster.kill("a")
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.deeds.contains { $0.hasPrefix("run hook") } })
        #expect(cluster.deeds.last == "run hook deploy on b1 epoch 2")
        cluster.killController()
    }

    @Test func onlyTheAgentThatWasGivenAHookIsAskedAboutIt() throws {
        let cluster = Cluster.healthy()
        try Self.crashDuringHook(cluster)
        cluster.run(for: .seconds(1))
        cluster.kill(agent: "b2")
        cluster.restartController()
        let execution = { cluster.controller.cluster.executions["app-1"] }
        // The controller waits to learn whether the missing agent's database accepts writes.
        _ = try #require(cluster.run(atMost: .seconds(10)) { execution()?.ending == .succeeded })
        #expect(
            cluster.deeds.filter { $0.contains("hook") }.map { String($0.prefix(26)) } == [
                "run hook deploy on b1 epoc", "inspect hook deploy on b1 ",
            ]
        )
    }

    /// The output lines shown for the first execution.
    private static func output(_ cluster: Cluster) -> [String]? {
        guard case .execution(_, let output, _)? = cluster.ask(.execution("app-1", outputFrom: 0))?.body else {
            return nil
        }
        return output.map { "\($0.step) \($0.attempt): \($0.text)" }
    }

    @Test func whatAHookPrintedLastOutlivesTheControllerThatFollowedIt() throws {
        let cluster = Cluster.healthy()
        let agent = try #require(cluster.agents["b1"])
        agent.printed = ["two", "three"]
        try Self.crashDuringHook(cluster)
        cluster.restartController()
        let execution = { cluster.controller.cluster.executions["app-1"] }
        // The controller waits to learn whether the missing agent's database accepts writes.
        _ = try #require(cluster.run(atMost: .seconds(10)) { execution()?.ending == .succeeded })
        #expect(Self.output(cluster) == ["deploy 1: two", "deploy 1: three"], "the agent that ran it has told again")
        cluster.restartController()
        cluster.run(for: .seconds(1))
        #expect(Self.output(cluster) == ["deploy 1: two", "deploy 1: three"], "it is in the journal")
    }

    @Test func withoutPrintedLinesTheJournalHasTheLinesThatCameWhileTheHookRan() throws {
        let cluster = Cluster.healthy()
        let agent = try #require(cluster.agents["b1"])
        cluster.kill("a")
        _ = try #require(cluster.run(atMost: .seconds(20)) { !agent.hookParameters.isEmpty })
        let key = HookKey(execution: "app-1", step: "deploy", attempt: 1)
        cluster.handle(.agentMessageReceived("b1", "b", .hookOutput(HookOutput(key: key, text: "one\ntwo\n"))))
        _ = try #require(cluster.run(atMost: .seconds(5)) { cluster.dnsRegion == "b" })
        let kept = cluster.journal.compactMap { record -> [String]? in
            guard case .execution(.stepEnded(_, _, _, _, _, let lines)) = record.event else { return nil }
            return lines
        }
        #expect(kept == [["one", "two"]])
    }

    @Test func aParameterTakesThePlaceOfAVariableThatOldPlansDoNotKnow() throws {
        let cases: [(own: [String: Parameter], names: [String])] = [
            ([:], ["started_at"]), (["Started_At": "noon"], ["Started_At"]),
        ]
        for (own, names) in cases {
            var plan = Plan.example()
            plan.scenarios[0].runbook[0].action.with["parameters"] = .table(own)
            let cluster = Cluster.healthy(plan)
            cluster.kill("a")
            let agent = try #require(cluster.agents["b1"])
            _ = try #require(cluster.run(atMost: .seconds(20)) { !agent.hookParameters.isEmpty })
            let known = agent.hookParameters.keys.sorted()
            #expect(known == (["kind", "source", "target"] + names).sorted())
        }
    }

    @Test func parameterTooLongForTheProtocolFailsItsStep() throws {
        var plan = Plan.example()
        plan.scenarios[0].runbook[0].action.with["parameters"] = .table([
            "ids": .text(String(repeating: "\"", count: 33_000))
        ])
        let cluster = Cluster.healthy(plan)
        cluster.kill("a")
        let isPaged = { cluster.pages.contains { $0.details.joined().contains("parameter ids is too long") } }
        _ = try #require(cluster.run(atMost: .seconds(30)) { isPaged() })
        #expect(!cluster.deeds.contains { $0.hasPrefix("run hook") })
    }

    @Test func theJournalNamesTheAgentOfAHook() throws {
        let cluster = Cluster.healthy()
        _ = cluster.ask(.drain(agent: "b1", reason: "test"))
        cluster.kill("a")
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.dnsRegion == "b" })
        let agents = cluster.journal.compactMap { record -> [AgentID?]? in
            guard case .execution(.stepStarted(_, _, _, _, let agent, _)) = record.event else { return nil }
            return [agent]
        }
        #expect(agents.prefix(3) == [["b2"], [nil], [nil]])
    }

    @Test func aHookWhoseAgentIsGoneStaysInDoubtAndAnOperatorIsAskedSoon() throws {
        let cluster = Cluster.healthy()
        try Self.crashDuringHook(cluster)
        cluster.kill(agent: "b1")
        cluster.restartController()
        let page = { cluster.pages.first { $0.details.joined().contains("agent b1, which received the hook") } }
        let took = try #require(cluster.run(atMost: .seconds(55)) { page() != nil }, "\(cluster.pages.map(\.title))")
        #expect(took > .seconds(30), "a restart of the agent is waited for")
        #expect(page()?.details.joined().contains("is not connected") == true)
        #expect(page()?.severity == .page)
        cluster.run(for: .seconds(60))
        #expect(cluster.deeds.count { $0.hasPrefix("run hook") } == 1, "never on another agent by itself")
        #expect(cluster.controller.cluster.executions["app-1"]?.ending == nil)
    }

    @Test func aHookThatOutlivesItsAgentIsAskedAboutUntilItEnds() throws {
        let cluster = Cluster.healthy()
        let agent = try #require(cluster.agents["b1"])
        agent.openHook = .running
        cluster.kill("a")
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.deeds.contains { $0.hasPrefix("run hook") } })
        cluster.kill(agent: "b1")
        cluster.revive(agent: "b1")
        cluster.run(for: .seconds(5))
        let execution = { cluster.controller.cluster.executions["app-1"] }
        #expect(execution()?.ending == nil)
        agent.openHook = nil
        // The controller waits to learn whether the missing agent's database accepts writes.
        _ = try #require(cluster.run(atMost: .seconds(10)) { execution()?.ending == .succeeded })
        #expect(cluster.deeds.count { $0.hasPrefix("run hook") } == 1)
    }

    @Test func hookWithUnknownOutcomeSoonGoesToAnOperator() throws {
        let cluster = Cluster.healthy()
        let agent = try #require(cluster.agents["b1"])
        agent.openHook = .interrupted
        cluster.kill("a")
        _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.deeds.contains { $0.hasPrefix("run hook") } })
        cluster.kill(agent: "b1")
        cluster.revive(agent: "b1")
        let page = { cluster.pages.first { $0.title.contains("deploy needs an operator") } }
        _ = try #require(cluster.run(atMost: .seconds(40)) { page() != nil }, "\(cluster.pages.map(\.title))")
        #expect(page()?.details.joined().contains("interrupted on b1") == true)
        #expect(cluster.deeds.count { $0.hasPrefix("run hook") } == 1, "never again by itself")
    }

    @Test func aHookThatIsHeardOfAgainHasItsWholeTime() throws {
        let cluster = Cluster.healthy()
        let agent = try #require(cluster.agents["b1"])
        try Self.crashDuringHook(cluster)
        agent.openHook = .running
        cluster.kill(agent: "b1")
        cluster.restartController()
        cluster.run(for: .seconds(20))
        cluster.revive(agent: "b1")
        cluster.run(for: .seconds(20))
        #expect(!cluster.pages.contains { $0.title.contains("needs an operator") })
        agent.openHook = nil
        let execution = { cluster.controller.cluster.executions["app-1"] }
        // The controller waits to learn whether the missing agent's database accepts writes.
        _ = try #require(cluster.run(atMost: .seconds(10)) { execution()?.ending == .succeeded })
    }

    @Test func anAgentThatComesBackInTimeIsAskedAgain() throws {
        let cluster = Cluster.healthy()
        try Self.crashDuringHook(cluster)
        cluster.kill(agent: "b1")
        cluster.restartController()
        cluster.run(for: .seconds(20))
        cluster.revive(agent: "b1")
        let execution = { cluster.controller.cluster.executions["app-1"] }
        _ = try #require(cluster.run(atMost: .seconds(10)) { execution()?.ending == .succeeded })
    }

    /// The agent is back in time with a new disk: it has never heard of the hook, and that does not mean that it has not run.
    @Test(arguments: [false, true])
    func hookRecordedOnlyOnALostDiskGoesToAnOperator(byAnotherController: Bool) throws {
        let cluster = Cluster.healthy()
        let agent = try #require(cluster.agents["b1"])
        if byAnotherController {
            try Self.crashDuringHook(cluster)
        } else {
            cluster.kill("a")
            _ = try #require(cluster.run(atMost: .seconds(20)) { cluster.deeds.contains { $0.hasPrefix("run hook") } })
        }
        cluster.kill(agent: "b1")
        agent.loseDisk()
        cluster.revive(agent: "b1")
        if byAnotherController { cluster.restartController() }
        let page = { cluster.pages.first { $0.title.contains("deploy needs an operator") } }
        _ = try #require(cluster.run(atMost: .seconds(60)) { page() != nil }, "\(cluster.pages.map(\.title))")
        #expect(page()?.details.joined().contains("b1 has lost its record") == true)
        #expect(cluster.deeds.count { $0.hasPrefix("run hook") } == 1, "never again by itself")
    }
}
