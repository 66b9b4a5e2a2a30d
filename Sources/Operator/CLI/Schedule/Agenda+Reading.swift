import ArgumentParser
import Client
import Domain
import OperatorAPI
import Runbook
import Synchronization

extension Agenda {
    /// Marks the schedule's own executions in the journal.
    private static let reason: String = "started by the schedule"

    /// Like `holdfast status`, it works on a copy of the journal. It runs no checks.
    static func read(
        _ paths: StandalonePaths,
        opening open: @escaping StandaloneEngine.Open,
        in environment: CommandEnvironment
    )
        async throws(CommandFailure) -> Agenda
    {
        let status: StatusCommand
        do { status = try StatusCommand.parse(paths.stateOptions) } catch { throw CommandFailure(.usage, "\(error)") }
        var session: StandaloneSession = try StandaloneSession(status, paths.plan, open, environment)
        session.isInBackground = true
        let result: Mutex<Agenda> = Mutex(Agenda(of: session.plan))
        try await session.run { [session] () async throws(CommandFailure) in
            let agenda: Agenda = try await Agenda.read(in: session)
            result.withLock { $0 = agenda }
        }
        return result.withLock { $0 }
    }

    static func read(in session: StandaloneSession) async throws(CommandFailure) -> Agenda {
        let plan: Plan = session.plan
        var agenda: Agenda = Agenda(of: plan)
        do throws(CommandFailure) {
            try await session.applyPlan()
            let views: [DrillView] = try await session.cluster.ask(.drills)
            agenda.drills = views.filter { plan.drill($0.drill).map(plan.runsUnattended) == true }
        } catch {
            agenda.defect = error.message
        }
        let state: StandaloneState? = try await session.journalledState()
        let open: ExecutionHeader? = state?.openExecution?.state.header
        if open?.isMove != true, state?.unfinishedMove == nil { agenda.active = state?.active ?? plan.home }
        agenda.isRecovering = agenda.active == nil || open.map { $0.kind != .drill } == true
        guard agenda.defect == nil, !session.engine.isUsedElsewhere else { return agenda }
        let options: [String] = session.paths.stateOptions + ["--reason"]
        if let open, open.kind == .drill, open.order?.reason == reason {
            // If it were resumed, the pause would count towards its RTO.
            let abort: [String] = ["executions", "abort", open.id.rawValue, "--plan", session.file]
            agenda.drillCommand = abort + options + ["the scheduled drill was interrupted"]
        } else if let due = agenda.dueDrill(at: session.environment.now) {
            let run: [String] = ["drill", "run", session.file, due.rawValue]
            agenda.drillCommand = run + options + [reason]
        }
        return agenda
    }

    private func dueDrill(at now: Timestamp) -> DrillID? {
        for view in drills.sorted(by: { $0.dueAt < $1.dueAt }) where view.obstacles.isEmpty {
            // A first run counts from when the plan was applied, which on a copy may always be just now.
            guard view.last == nil || view.dueAt <= now,
                let opening = plan.drill(view.drill)?.opening(from: now, taking: .zero), opening.lowerBound <= now
            else { continue }
            return view.drill
        }
        return nil
    }
}

extension Plan {
    /// Whether the drill needs no operator, and is known to leave production as it is (safety contract, 3.8).
    func runsUnattended(_ drill: Drill) -> Bool {
        guard drill.approval != true, drill.rehearses == nil, let drilled = scenario(drill.scenario),
            !drilled.movesRegion
        else { return false }
        let actions: [Action] = drilled.runbook.map(\.action) + drilled.runbook.compactMap(\.compensation)
        return actions.allSatisfy { $0.sparesProduction && $0.uses.kind != .approval }
    }
}
