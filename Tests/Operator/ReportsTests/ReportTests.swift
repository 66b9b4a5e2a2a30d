import Domain
import OperatorAPI
import TestSupport
import Testing

@testable import Client
@testable import OperatorFixtures

struct ReportTests {
    /// An incident with a failover that needed an operator's help.
    private static let controller = FakeController { command in
        switch command {
        case .incident: OperatorAnswer(.done, "", body: .incident(Samples.incident))
        case .executions: OperatorAnswer(.done, "", body: .executions([Samples.execution()]))
        case .execution:
            OperatorAnswer(.done, "", body: .execution(Samples.execution(), output: Self.printed, nextOutput: 4))
        case .objectivesHistory: OperatorAnswer(.done, "", body: .objectivesHistory(Samples.objectivesHistory))
        case .followUps: OperatorAnswer(.done, "", body: .followUps(Samples.followUps))
        case .showPlan: OperatorAnswer(.done, "", body: .plan(Samples.planWithContacts))
        case .status: OperatorAnswer(.done, "", body: .status(Samples.status([Samples.application()])))
        case _: OperatorAnswer(.usage, "unexpected")
        }
    }

    /// None of it is markup, or moves a terminal's cursor.
    private static let printed = [
        OutputLine(step: "redeploy", attempt: 1, text: "# **pulling** <b>shop:2.1</b> & more"),
        OutputLine(step: "redeploy", attempt: 1, text: "````"),
        OutputLine(step: "promote", attempt: 1, text: "\u{1B}[2J  waiting for db-2"),
        OutputLine(step: "redeploy", attempt: 2, text: "no space left"),
    ]

    @Test(
        arguments: [([], "report.md"), (["--html"], "report.html"), (["--invitation"], "report.ics")]
            as [([String], String)]
    )
    func anIncidentIsReportedForItsReview(options: [String], file: String) async throws {
        let run = try await (try Bench([Self.controller])).runAsOperator(["report", "inc-12"] + options)
        #expect(run.code == 0, "\(run.error)")
        try Golden(below: "Golden").check(run.output, against: file)
    }
}
