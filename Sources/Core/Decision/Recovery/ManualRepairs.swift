import Domain
import OperatorAPI
import Runbook

// In-place scenarios that an operator runs: customers may see a problem before any check does. They pass the same gates
// as those that a verdict starts, except for approval (safety contract, 3.2).
extension Recovery {
    mutating func run(_ run: RunRequest, for request: RequestNumber, by name: OperatorName) {
        let (id, application) = (run.scenario, run.application)
        guard let state = cluster.applications[application], var scenario = state.plan.scenario(id) else {
            return answer(request, .usage, "there is no scenario \(id) of \(application)")
        }
        guard !scenario.movesRegion else {
            let message = """
                \(id) moves \(application) to another region: while everything is healthy, run holdfast switchover \(application) --reason …; \
                in an outage, \(state.manualFailoverCommand)
                """
            return answer(request, .usage, message)
        }
        guard accepts(run.inputs, as: scenario.inputs, isDryRun: run.dryRun, for: request) else { return }
        if let part = run.part {
            guard let runbook = runbook(of: scenario, restoring: part, run, for: request) else { return }
            (scenario.runbook, scenario.restores) = (runbook, [])
        }
        if run.restoreOnly {
            (scenario.runbook, scenario.restores) = (scenario.runbook.untilRestored, [])
            guard !scenario.runbook.isEmpty else {
                return answer(request, .usage, "\(id) has no backup.restore step; remove --restore-only")
            }
            if let step = scenario.runbook.first(where: { !$0.action.sparesProduction }) {
                let remedy = "move it after the restore, or write a scenario without backup.switch"
                return answer(request, .refused, "the restore needs \(step.id), which may change production; \(remedy)")
            }
        }
        let recorded: [String: String] = (scenario.inputs ?? []).withoutSecrets(run.inputs)
        let order = Attribution(
            by: name,
            reason: run.reason,
            acceptedLoss: run.acceptedLoss,
            overrides: run.overrides,
            inputs: recorded.isEmpty ? nil : recorded
        )
        let assessment = gates.assessRestores(of: scenario, state, order: order, isRestoreOnly: run.restoreOnly)
        var view = preview(of: scenario, state)
        if run.part != nil { view.changes = [] }
        view.denials += assessment.denials
        view.restores = assessment.restores.isEmpty ? nil : assessment.restores
        // A step that is known to fail would leave the application stopped.
        if scenario.runbook.switchesData, !run.overrides.contains(.readiness) {
            view.denials += view.obstacles.map {
                Denial(
                    .readiness,
                    "\($0) (accept it with --override \(GateOverride.readiness.rawValue))",
                    override: .readiness
                )
            }
        }
        if view.denials.isEmpty, !run.dryRun {
            holdSecrets(among: run.inputs, as: scenario.inputs, of: id, application)
        }
        begin(scenario, state, view, order: order, isRestoreOnly: run.restoreOnly, dryRun: run.dryRun, for: request)
    }

    /// `nil` if the request is refused.
    private mutating func runbook(
        of scenario: Scenario,
        restoring part: RestorePart,
        _ run: RunRequest,
        for request: RequestNumber
    ) -> [Step]? {
        let sets: [BackupName] = scenario.runbook.switchedBackups.unique
        guard let backup = run.backup ?? (sets.count == 1 ? sets.first : nil), sets.contains(backup) else {
            let names: String = sets.map(\.rawValue).joined(separator: ", ")
            let message: String =
                sets.isEmpty
                ? "\(scenario.id) has no backup.switch step, so it cannot restore only \(part)"
                : "name the backups that have \(part) with --from: \(names)"
            answer(request, .usage, message)
            return nil
        }
        let runbook: [Step] = scenario.runbook.restoring(part, of: backup)
        guard let step = runbook.first(where: { $0.action.backupAction == nil && !$0.action.sparesProduction }) else {
            return runbook
        }
        answer(
            request,
            .refused,
            "the restore needs \(step.id), which may change production; move it after the restore"
        )
        return nil
    }

    /// It has a step for each set of backups that the plan names, in each region where an agent can do that.
    mutating func run(
        _ upkeep: BackupUpkeep,
        of application: ApplicationID,
        order: Attribution,
        for request: RequestNumber
    ) {
        guard let state = cluster.applications[application] else {
            return answer(request, .usage, "there is no application \(application)")
        }
        let active: RegionID = state.assignment.region
        let runbook: [Step] = state.plan.runbook(
            for: upkeep,
            in: upkeep.isForEachRegion ? state.plan.regions.map(\.id) : [active],
            among: monitoring.hookAgents(for: application)
        )
        guard !runbook.isEmpty else {
            let problem: String =
                upkeep.isForEachRegion ? "no agent restores" : "no agent in \(active) takes"
            let remedy: String = "see holdfast agents, and restore/cluster-backups.md in the guide"
            return answer(request, .usage, "\(problem) backups of \(application): \(remedy)")
        }
        let scenario = Scenario(
            id: upkeep.name,
            when: Trigger(verdicts: []),
            mode: .approval,
            movesRegion: false,
            runbook: runbook
        )
        begin(scenario, state, preview(of: scenario, state), order: order, dryRun: false, for: request)
    }

    /// Puts back the data that an execution has replaced with a restored copy.
    mutating func undo(_ id: ExecutionID, order: Attribution, dryRun: Bool, for request: RequestNumber) {
        guard let execution = cluster.executions[id]?.state,
            let state = cluster.applications[execution.header.application]
        else { return answer(request, .usage, "there is no such execution") }
        let header = execution.header
        guard header.source == header.target, let (runbook, done) = execution.reversal else {
            return answer(
                request,
                .usage,
                "\(id) has not switched to restored data in place, so there is nothing to undo"
            )
        }
        guard header.epoch == state.assignment.epoch else {
            return answer(request, .refused, "\(header.application) has moved since \(id); restore it again instead")
        }
        if let undoing = completeUndo(of: id) {
            let remedy: String = "to undo an earlier restore, name it: holdfast executions undo ID --reason …"
            return answer(request, .refused, "\(undoing) has undone \(id) already; \(remedy)")
        }
        if let later = laterSwitch(than: execution) {
            return answer(request, .refused, "\(later) has switched the data since; undo that first")
        }
        var scenario = Scenario(
            id: header.scenario,
            when: Trigger(verdicts: []),
            mode: .approval,
            movesRegion: false,
            runbook: runbook
        )
        scenario.inputs = header.inputs?.sorted(by: <).map { ScenarioInput(id: InputID($0), defaultValue: $1) }
        scenario.inputs? += header.secretInputs ?? []
        var view = preview(of: scenario, state)
        view.steps.removeAll { step in done.contains { $0.step == step } }
        view.changes = [
            "\(header.restoredPart?.description ?? "the data") from before \(id) returns to production; writes since then are kept only in the restored copy"
        ]
        let limit: LossLimit? = state.plan.lossLimit(of: header.scenario, accepting: order.acceptedLoss)
        let discarded: [DiscardedWrites] = runbook.map { gates.writes(undoneBy: $0.action, in: header.scope, state) }
        if let since = discarded.compactMap(\.start).min() {
            view.changes.append(
                "\(header.restoredPart == nil ? "production" : "it") loses every write since \(since.text)"
            )
            if let denial = limit?.denial(ofLosing: since, until: now.wall) { view.denials.append(denial) }
        }
        var order: Attribution = order
        order.undoes = id
        begin(scenario, state, view, order: order, prepared: done, dryRun: dryRun, for: request)
    }

    private func completeUndo(of id: ExecutionID) -> ExecutionID? {
        cluster.executions.values.map(\.state).filter { $0.header.order?.undoes == id && $0.hasDoneEveryStep }
            .map(\.header.id).max()
    }

    /// A later restore that is still in production, or a plan's own undo. The agent would refuse too, but only after the
    /// application has been stopped.
    private func laterSwitch(than execution: ExecutionState) -> ExecutionID? {
        guard let start = execution.startedAt else { return nil }
        let backups: [BackupName?] = execution.header.runbook.filter { $0.action.backupAction == .switchOver }.map(
            \.action.backup
        )
        let later = cluster.executions.values.map(\.state).filter { other in
            guard other.header.application == execution.header.application, other.startedAt ?? start > start,
                other.header.order?.undoes == nil, completeUndo(of: other.header.id) == nil
            else {
                return false
            }
            return other.header.runbook.contains { step in
                backups.contains(step.action.backup) && other.hasSucceeded(step.id)
                    && (step.action.backupAction == .switchOver
                        || step.action.backupAction == .undo && other.hasDoneEveryStep)
            }
        }
        return later.map(\.header.id).max()
    }

    private func preview(of scenario: Scenario, _ state: ApplicationState) -> RunView {
        RunView(
            application: state.plan.application,
            scenario: scenario.id,
            region: state.assignment.region,
            steps: scenario.runbook.map(\.id),
            changes: scenario.changes.map(\.text),
            denials: gates.denials(ofRunning: scenario, state),
            obstacles: gates.findings(inRunbookOf: scenario, state).map(\.message)
        )
    }

    private mutating func begin(
        _ scenario: Scenario,
        _ state: ApplicationState,
        _ view: RunView,
        order: Attribution,
        prepared: [PreparedStep]? = nil,
        isRestoreOnly: Bool = false,
        dryRun: Bool,
        for request: RequestNumber
    ) {
        let (id, application, region) = (scenario.id, view.application, view.region)
        let name: String = prepared == nil ? "\(id)" : "the undo of \(id)"
        guard view.denials.isEmpty else {
            let reasons = view.denials.map(\.description).joined(separator: "; ")
            return answer(request, .refused, "denied: \(reasons)", body: .run(view))
        }
        guard !dryRun else { return answer(request, .done, "would run \(name) in \(region)", body: .run(view)) }
        for asked in cluster.questions.values.map(\.question).sorted(by: { $0.id < $1.id })
        where asked.application == application && asked.subject == .scenario(id, target: region) {
            record(.question(.withdrawn(question: asked.id, reason: "\(order.by) has started it")))
        }
        let begun = start(
            scenario,
            for: application,
            from: region,
            to: region,
            epoch: state.assignment.epoch,
            kind: .manual,
            order: order,
            prepared: prepared,
            isRestoreOnly: isRestoreOnly
        )
        guard let execution = begun.flatMap({ cluster.executions[$0] }) else {
            return answer(request, .refused, "\(id) has not begun")
        }
        let body = OperatorView.execution(execution.view(at: now), output: [], nextOutput: 0)
        let restores = (view.restores ?? []).map { "; \($0.announcement)" }.joined()
        answer(request, .done, "\(name) runs in \(region) as \(execution.id)\(restores)", body: body)
    }
}
