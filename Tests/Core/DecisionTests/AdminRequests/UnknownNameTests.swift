import Decision
import Domain
import OperatorAPI
import Testing

/// A refusal says which name is wrong, and which one was probably meant.
@Suite struct UnknownNameTests {
    private static let misspelt: [(OperatorCommand, String)] = [
        (move("apq", to: "x"), #"there is no application "apq"; did you mean "app"?"#),
        (move("app", to: "x"), #"app has no region "x"; write one of a, b, c"#),
        (.freeze(application: "blog", reason: "x", duration: nil), #"there is no application "blog"; write app"#),
        (.explain(region: "x"), #"there is no region "x"; write one of a, b, c"#),
        (.drain(agent: "aa1", reason: "x"), #"there is no agent "aa1"; did you mean "a1"?"#),
        (.acknowledge("INC-99"), #"there is no incident "INC-99"; holdfast incidents --all lists them"#),
        (.execution("apq-1", outputFrom: 0), #"there is no execution "apq-1"; did you mean "app-1"?"#),
        (.abort("app-8", reason: "x"), #"there is no execution "app-8"; holdfast executions lists them"#),
        (.retry("app-1", step: "deplyo", reason: "x"), #"app-1 has no step "deplyo"; did you mean "deploy"?"#),
        (
            .answer("Q-8", isApproved: true, reason: "x"),
            #"there is no open question "Q-8"; holdfast status lists them"#
        ),
        (.drill("restore", application: "app", reason: "x"), #"app has no drill "restore"; there is none"#),
        (
            .adoptDNS(application: "app", group: "public", override: nil, reason: "x"),
            #"app has no DNS group "public"; there is none"#
        ),
        (
            .showPlan(application: "app", version: 7),
            "version 7 of the plan of app is not the applied one: holdfast status shows which is"
        ),
    ]

    private static func move(_ application: ApplicationID, to target: RegionID) -> OperatorCommand {
        .move(MoveRequest(kind: .failover, application: application, target: target, reason: "x"))
    }

    @Test func theFirstWrongNameIsAnsweredWithItsRemedy() throws {
        let cluster = Cluster.healthy()
        #expect(cluster.ask(Self.move("app", to: "b"))?.outcome == .done)
        _ = try #require(cluster.run(atMost: .seconds(60)) { cluster.controller.cluster.executions["app-1"] != nil })
        for (command, problem) in Self.misspelt {
            #expect(cluster.controller.cluster.unknownName(in: command) == problem)
        }
    }

    @Test func withoutAnyPlanTheRefusalSaysSo() {
        let state = ClusterState()
        #expect(
            state.unknownName(in: .objectivesHistory("app"))
                == "app has no applied plan: holdfast plan apply FILE --reason WHY"
        )
        #expect(
            state.unknownName(in: .explain(region: "a")) == "no applied plan has a region a: holdfast status lists them"
        )
    }

    @Test func aRefusalForAnotherReasonGetsNoName() {
        let state = Cluster.healthy().controller.cluster
        #expect(state.unknownName(in: Self.move("app", to: "c"), .refused) == nil)
        #expect(state.unknownName(in: .showPlan(application: "app", version: 1)) == nil)
    }

    @Test(arguments: [OperatorAnswer.Outcome.done, .failed, .usage, .refused, .noQuorumOrLeader])
    func onlyRefusalsAreNotifiedOfWrongNames(outcome: OperatorAnswer.Outcome) {
        let hasDNSIncident = ClusterState().unknownName(in: .acknowledge("INC-1"), outcome) != nil
        #expect(hasDNSIncident == [.usage, .refused].contains(outcome))
    }

    @Test func aVeryLongNameIsComparedWithNoOther() {
        let agent = AgentID(String(repeating: "a", count: 1000))
        #expect(ClusterState().unknownName(in: .drain(agent: agent, reason: "x")) == nil)
    }
}

extension ClusterState {
    fileprivate func unknownName(in command: OperatorCommand, _ outcome: OperatorAnswer.Outcome = .usage) -> String? {
        var answer = OperatorAnswer(outcome, "no")
        pointOutUnknownName(among: command.names, in: &answer)
        #expect(answer.outcome == outcome && answer.message == "no")
        return answer.unknownName
    }
}
