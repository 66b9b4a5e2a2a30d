import Client
import Domain
import OperatorAPI
import Runbook

/// The briefing of a plan file. Nothing happens automatically, so it only says what is wrong and what to type.
struct PlanBriefing {
    let session: StandaloneSession
    let state: StandaloneState
    /// The open execution.
    let run: ExecutionView?
    let readiness: ReadinessView
    let map: SystemMap
    let drills: [DrillView]

    /// Keeps the controller's claim about availability.
    func briefing(from observed: Briefing) -> Briefing {
        var briefing: Briefing = observed
        let causes: [Briefing.Cause] = map.rootCauses.compactMap { map[$0] }.map {
            Briefing.Cause($0, consequences: map.consequences(of: $0.id).compactMap(\.problem))
        }
        let obstacles: [ReadinessView.Obstacle] = readiness.obstacles.filter { $0.code != .executionOpen }
        let hasBackupCause: Bool = causes.contains { map[$0.node]?.kind == .backup }
        let others: [ReadinessView.Obstacle] = obstacles.filter { $0.code != .backupUnusable || !hasBackupCause }
        (briefing.since, briefing.did, briefing.waitsFor, briefing.choices) = (nil, [], nil, [])
        briefing.causes = causes
        briefing.wrong = causes.flatMap(\.lines) + others.map { "not ready for a recovery: \($0.summary)" }
        if let doubt = readiness.doubt { briefing.unchecked = (briefing.unchecked ?? []) + [doubt] }
        briefing.next = Briefing.Next(
            "to see whether a recovery would succeed now",
            session.command("ready", session.file)
        )
        let summary: String
        if let run, let execution = state.openExecution {
            summary = describe(run, execution, in: &briefing)
        } else if !observed.condition.isCalm {
            briefing.need = .action
            let cause: Briefing.Cause? = causes.first {
                map[$0.node]?.region == map.active && map[$0.node]?.kind != .backup
            }
            summary = cause?.problem ?? observed.availability?.evidence ?? "something needs attention"
        } else if let problem = causes.first?.problem ?? (obstacles.isEmpty ? nil : "it is not ready to recover") {
            (briefing.need, summary) = (.repair, problem)
        } else if let overdue = drills.first(where: { $0.isOverdue && $0.obstacles.isEmpty })?.drill {
            (briefing.need, summary) = (.repair, "the drill \(overdue) is overdue")
            briefing.next = Briefing.Next("to run it", session.command("drill", "run", session.file, overdue.rawValue))
        } else {
            briefing.need = .nothing
            summary = briefing.isAllWell ? "all is well" : "no known problems"
        }
        briefing.headline = "\(observed.condition.sentence(about: map.application.rawValue)): \(summary)"
        return briefing
    }

    private func describe(_ run: ExecutionView, _ execution: Execution, in briefing: inout Briefing) -> String {
        let name: String = "\(run.id) (\(run.drill.map { "drill \($0)" } ?? run.scenario.rawValue))"
        briefing.waitsFor = run.waitingFor.first
        briefing.next = Briefing.Next("to see its steps", session.command("executions", "show", run.id.rawValue))
        guard !session.engine.isUsedElsewhere else {
            briefing.need = run.state == .waitingForPerson ? .action : .patience
            return briefing.need == .action
                ? "\(name) is waiting for an answer in its terminal" : "\(name) is in progress"
        }
        let resume: String = StandaloneJob.command(resuming: execution.state.header, state.plan, in: session)
        // A step in doubt may have taken effect, so its retry is not suggested.
        let retries: [String] = execution.halts.filter { $0.mayTryAgain && !$0.isInDoubt }.map {
            " --retry \($0.step.id)"
        }
        briefing.need = .action
        briefing.choices = [
            Briefing.Choice(
                retries.isEmpty ? "resume it" : "retry, once the cause is fixed",
                cost: "finished steps are not repeated",
                command: PlanCommands.withReason(resume) + retries.joined()
            ),
            Briefing.Choice(
                "abort it",
                cost: "finished steps are not undone",
                command: session.commands.equivalent(of: ["executions", "abort", run.id.rawValue])
            ),
        ]
        return "\(name) is not finished"
    }
}
