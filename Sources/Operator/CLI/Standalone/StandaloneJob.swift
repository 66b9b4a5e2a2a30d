import Domain
import Runbook

/// What a command runs. An execution is resumed only by a command for the same.
enum StandaloneJob: Equatable {
    case scenario(ScenarioID, restoreOnly: Bool)
    /// Without the name of the backups, the scenario must restore only one set.
    case part(RestorePart, of: BackupName?, ScenarioID, restoreOnly: Bool)
    case drill(DrillID)
    case undo(ExecutionID)

    init(of header: ExecutionHeader, _ plan: Plan) {
        if let drill = header.drill {
            self = .drill(drill)
        } else if let undone = header.order?.undoes {
            self = .undo(undone)
        } else if let part = header.restoredPart {
            let backup: BackupName? = header.runbook.firstNonNil(\.action.backup)
            self = .part(part, of: backup, header.scenario, restoreOnly: header.isRestoreOnly)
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
                && header.restoredPart == nil
    }

    var isRestoreOnly: Bool {
        switch self {
        case .scenario(_, let restoreOnly), .part(_, _, _, let restoreOnly): restoreOnly
        case .drill, .undo: false
        }
    }

    /// The command that resumes an execution.
    static func command(resuming header: ExecutionHeader, _ plan: Plan, in session: StandaloneSession) -> String {
        let target: String? = header.runbook.firstNonNil { $0.action.text(BackupAction.target, in: header.scope) }
        return Self(of: header, plan).command(restoringTo: target, in: session)
    }

    /// Only the restore of a part has to repeat its `target`.
    func command(restoringTo target: String?, in session: StandaloneSession) -> String {
        switch self {
        case .scenario(let id, let restoreOnly):
            session.command("run", session.file, id.rawValue) + (restoreOnly ? " --restore-only" : "")
        case .part(let part, let backup, _, let restoreOnly):
            session.command("restore", session.file, "--to", target ?? "latest", "--\(part.kind)", part.name)
                + (backup.map { " --from \($0)" } ?? "") + (restoreOnly ? " --restore-only" : "")
        case .drill(let id): session.command("drill", "run", session.file, id.rawValue)
        case .undo(let id): session.command("executions", "undo", id.rawValue) + " --reason …"
        }
    }
}
