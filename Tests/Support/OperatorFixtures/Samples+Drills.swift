import Domain
import OperatorAPI

extension Samples {
    /// One that went well, one that failed and waits for peace, one that was never made, and one that has moved the application.
    static let drills = [
        drill("restore", last: run("printapp-9", .succeeded, ago: 3 * 86_400), dueIn: 4 * 86_400),
        drill(
            "rehearsal",
            last: run("printapp-5", .failed, ago: 9 * 86_400),
            dueIn: -2 * 86_400,
            isOverdue: true,
            obstacles: ["us-west-2 is degraded"]
        ),
        drill("warm-up", last: nil, dueIn: 40),
        drill("yearly", last: run("printapp-8", nil, ago: 723), dueIn: 300 * 86_400, away: "us-west-2"),
    ]

    private static func run(_ id: ExecutionID, _ outcome: ExecutionOutcome?, ago seconds: Int64) -> DrillView.Run {
        DrillView.Run(execution: id, beganAt: ago(seconds), outcome: outcome, took: .seconds(723))
    }

    private static func drill(
        _ id: DrillID,
        last: DrillView.Run?,
        dueIn seconds: Int64,
        isOverdue: Bool = false,
        obstacles: [String] = [],
        away: RegionID? = nil
    ) -> DrillView {
        DrillView(
            application: "printapp",
            drill: id,
            scenario: ScenarioID("\(id)-test"),
            every: .seconds(7 * 86_400),
            last: last,
            succeededAt: last?.outcome == .succeeded ? last?.beganAt : nil,
            dueAt: now + .seconds(seconds),
            isOverdue: isOverdue,
            obstacles: obstacles,
            away: away
        )
    }
}
