import Domain
import Runbook

/// What a command runs. An execution is resumed only by a command for the same.
enum StandaloneJob: Equatable {
    case scenario(ScenarioID, restoreOnly: Bool)
    case drill(DrillID)
    case undo(ExecutionID)

    init(of header: ExecutionHeader, _ plan: Plan) {
        if let drill = header.drill {
            self = .drill(drill)
        } else if let undone = header.order?.undoes {
            self = .undo(undone)
        } else {
            self = .scenario(
                header.scenario,
                restoreOnly: header.isRestoreOnly
                    && plan.scenario(header.scenario)?.runbook.count != header.runbook.count
            )
        }
    }

    func matches(_ header: ExecutionHeader, _ plan: Plan) -> Bool {
        // For a scenario that only restores, the flag makes no difference.
        self == Self(of: header, plan)
            || self == .scenario(header.scenario, restoreOnly: true) && header.isRestoreOnly && header.drill == nil
    }

    func command(in session: StandaloneSession) -> String {
        switch self {
        case .scenario(let id, let restoreOnly):
            session.command("run", session.file, id.rawValue) + (restoreOnly ? " --restore-only" : "")
        case .drill(let id): session.command("drill", "run", session.file, id.rawValue)
        case .undo(let id): session.command("executions", "undo", id.rawValue) + " --reason …"
        }
    }
}
