import Domain
import OperatorAPI

/// A cluster that has an answer to every question.
enum Day {
    static let readiness = [
        ReadinessView(application: "printapp", active: "us-east-1", target: "us-west-2", obstacles: []),
        unready("mail", since: Samples.ago(60)), unready("new", since: nil),
        unready("stock", since: Samples.ago(3 * 86_400)),
    ]

    private static func unready(_ name: ApplicationID, since: Timestamp?) -> ReadinessView {
        let obstacle = ReadinessView.Obstacle(
            "DNS is not adopted",
            remedy: .run("holdfast dns adopt \(name) public --reason WHY")
        )
        return ReadinessView(
            application: name,
            active: "us-east-1",
            target: "us-west-2",
            obstacles: [obstacle],
            since: since
        )
    }

    static func answer(_ command: OperatorCommand) -> OperatorAnswer {
        let view: OperatorView? =
            switch command {
            case .status: .status(PendingApproval.asking(loss: .seconds(41)))
            case .explain: .explanation(Samples.explanation)
            case .someAgents: .agents(Samples.agents)
            case .census: .census(CensusView(regions: [CensusView.Region("us-east-1")], checks: []))
            case .ready: .readiness(readiness)
            case .map: .map(.stoppedStandby)
            case .objectives: .objectives(Samples.objectives)
            case .objectivesHistory: .objectivesHistory(Samples.objectivesHistory)
            case .showPlan, .pastPlan: .plan(Samples.planWithContacts)
            case .planHistory:
                .planHistory([PlanRevision(version: 1, position: 2, at: Samples.ago(60), by: "ann", reason: "first")])
            case .incidents: .incidents([Samples.incident])
            case .incident: .incident(Samples.incident)
            case .followUps: .followUps(Samples.followUps)
            case .executions: .executions([Samples.moveOfDrill])
            case .execution: .execution(Samples.moveOfDrill, output: [], nextOutput: 0)
            case .recoveryPoints: .recoveryPoints([Samples.backups])
            case .drills: .drills(Samples.drills)
            case .controllers: .controllers(Samples.controllers)
            case .tokens:
                .tokens([
                    TokenView(name: "ci", may: .look, until: Samples.now, addedBy: "ann", addedAt: Samples.ago(60))
                ])
            case .journal: .journal([])
            case .move(let request): .move(Samples.move(isDryRun: request.dryRun))
            case _: nil
            }
        return OperatorAnswer(.done, command.isQuestion ? "" : "it is in the journal", body: view)
    }

    static func controller() -> FakeController { FakeController { answer($0) } }
}
