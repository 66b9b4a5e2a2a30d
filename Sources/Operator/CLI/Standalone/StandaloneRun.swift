import Client
import Domain
import OperatorAPI
import Reports
import Runbook

/// Starts a runbook standalone, or resumes the one that the same command has started (safety contract, 3.8).
struct StandaloneRun {
    /// What a command runs. An execution is resumed only by a command for the same.
    enum Job: Equatable {
        case scenario(ScenarioID, restoreOnly: Bool)
        case drill(DrillID)
        case undo(ExecutionID)
    }

    let session: StandaloneSession
    let job: Job
    let options: RunOptions
    let reason: String
    var inputs: [String: String] = [:]
    var acceptedLoss: Duration?
    var overrides: [GateOverride] = []
    var target: RegionID?
    var stoppedRegion: RegionID?
    var isDryRun: Bool = false

    func run(follow: Bool) async throws(CommandFailure) {
        guard follow else {
            throw CommandFailure(.usage, "a standalone run ends with this process; remove --no-follow")
        }
        let state: StandaloneState = try await session.applyPlan()
        let result: RunResult = RunResult(session: session, options: options)
        if !isDryRun, let last = state.lastExecution, result.isPending(last), job.matches(last.state.header, state.plan)
        {
            session.environment.warn(
                "\(last.id) ended while the last run was interrupted, and this is its result; to start over, run the command again"
            )
            return try await result.report(last, resumedBy: job.command(in: session))
        }
        let (id, answers): (ExecutionID, GivenAnswers)
        if let open = state.openExecution, !preempts(open) {
            (id, answers) = (open.id, try await resume(open, state))
        } else {
            (id, answers) = (state.nextExecution, try await start(state, result))
            guard !isDryRun else { return }
        }
        var attended: AttendedExecution = AttendedExecution(id, in: session, answers: answers)
        let execution: Execution
        do throws(CommandFailure) { execution = try await attended.follow() } catch {
            let cause: String = Task.isCancelled ? CommandFailure.stoppedByOperator.message : error.message
            throw CommandFailure(.failed, "\(cause); to resume \(id): \(job.command(in: session))")
        }
        try await result.report(execution, resumedBy: job.command(in: session))
    }

    /// A real recovery does not wait for an unfinished drill.
    private func preempts(_ open: Execution) -> Bool {
        if case .drill = job { false } else { open.state.header.kind == .drill }
    }

    private func announce() {
        session.environment.complain("standalone", "this run holds no lease, and fences nothing", .faint)
    }

    // MARK: Resuming

    private func resume(_ open: Execution, _ state: StandaloneState) async throws(CommandFailure) -> GivenAnswers {
        let header: ExecutionHeader = open.state.header
        let choices: String = """
            to resume it: \(Job(of: header, state.plan).command(in: session))
            to abandon it: \(session.command("executions", "abort", open.id.rawValue)) --reason …
            """
        guard job.matches(header, state.plan), !isDryRun else {
            throw CommandFailure(.refused, "\(open.id) is not finished\n\(choices)")
        }
        let answers: GivenAnswers = try GivenAnswers(
            options,
            inputs: inputs,
            declared: Array((header.inputs ?? [:]).keys),
            runbook: header.runbook,
            resumed: open
        )
        let declared: [ScenarioInput] = state.plan.scenario(header.scenario)?.inputs ?? []
        let isSame: Bool = answers.scenarioInputs.allSatisfy { name, value in
            declared.contains { $0.id.rawValue == name && $0.normalised(value) == header.inputs?[name] }
        }
        guard isSame, target ?? header.target == header.target else {
            throw CommandFailure(
                .refused,
                "\(open.id) is not finished, and began with other inputs or another target\n\(choices)"
            )
        }
        announce()
        try await requireOwnership(for: header.runbook, isInPlace: header.source == header.target, state)
        let began: String = open.state.startedAt.map { ", which began \(session.environment.times.relative($0))" } ?? ""
        session.print([StyledText("resuming \(open.id)\(began)")])
        // The old side may have come back since.
        if header.isMove { try await confirmStopped(header.source, before: header.target) }
        await session.engine.startAgents()
        await session.engine.resume(open.id)
        return answers
    }

    // MARK: Starting

    private func start(_ state: StandaloneState, _ result: RunResult) async throws(CommandFailure) -> GivenAnswers {
        let scenario: Scenario = try await scenario(in: state.plan)
        let answers: GivenAnswers = try GivenAnswers(
            options,
            inputs: inputs,
            declared: (scenario.inputs ?? []).map(\.id.rawValue),
            runbook: scenario.runbook,
            resumed: nil
        )
        guard scenario.movesRegion || target == nil && stoppedRegion == nil else {
            throw CommandFailure(
                .usage,
                "\(scenario.id) does not move the application; remove --to and --source-stopped"
            )
        }
        announce()
        let isInPlace: Bool =
            !scenario.movesRegion && !state.plan.drills.contains { $0.scenario == scenario.id && $0.rehearses != nil }
        try await requireOwnership(for: scenario.runbook, isInPlace: isInPlace, state)
        // A site that is gone must not delay its recovery, so only the checks that gates read are awaited.
        try await session.startAgents(
            awaiting: state.plan.checks.filter { scenario.movesRegion || $0.isAboutBackups },
            in: isInPlace ? [state.active] : state.plan.regions.map(\.id).filter { $0 != state.active }
        )
        let command: OperatorCommand? = try await command(starting: scenario, answers, state)
        guard let command else { return answers }
        result.markPending(state.nextExecution)
        _ = try await session.cluster.send(command)
        while try await session.state().isMoveProposed { try await session.pause() }
        guard try await session.state().lastExecution?.id == state.nextExecution else {
            throw CommandFailure(
                .refused,
                "a gate has closed, and nothing was changed; run the command again to see which"
            )
        }
        return answers
    }

    private func scenario(in plan: Plan) async throws(CommandFailure) -> Scenario {
        let id: ScenarioID
        switch job {
        case .scenario(let named, _): id = named
        case .drill(let name):
            guard let drill = plan.drill(name) else {
                throw unknown("drill", name.rawValue, among: plan.drills.map(\.id.rawValue))
            }
            id = drill.scenario
        case .undo(let execution):
            let view: ExecutionView = try await session.cluster.ask(.execution(execution, outputFrom: 0)).view
            let past: PlanView = try await session.cluster.ask(
                .pastPlan(of: plan.application, version: view.planVersion)
            )
            if let scenario = past.plan.scenario(view.scenario) { return scenario }
            id = view.scenario
        }
        guard let scenario = plan.scenario(id) else {
            throw unknown("scenario", id.rawValue, among: plan.scenarios.map(\.id.rawValue))
        }
        return scenario
    }

    private func unknown(_ noun: String, _ name: String, among names: [String]) -> CommandFailure {
        CommandFailure(
            .usage,
            "\(session.file) has no \(noun) \(name); \(names.isEmpty ? "add it under \(noun)s" : name.remedy(among: names))"
        )
    }

    /// The command that has passed its dry run; `nil` if only the dry run was wanted.
    private func command(starting scenario: Scenario, _ answers: GivenAnswers, _ state: StandaloneState)
        async throws(CommandFailure) -> OperatorCommand?
    {
        let application: ApplicationID = state.plan.application
        switch job {
        case .drill(let drill):
            if let name = answers.scenarioInputs.keys.min() {
                throw CommandFailure(
                    .usage,
                    "--input: \(name) is no output of a manual step, and a drill takes the defaults of its inputs; remove it"
                )
            }
            return .drill(drill, application: application, reason: reason)
        case .undo(let execution):
            _ = try await preview { _ in .undo(execution, reason: reason, dryRun: true) }
            return isDryRun ? nil : .undo(execution, reason: reason, dryRun: false)
        case .scenario(_, let restoreOnly):
            let values: [String: String] =
                try await Prompts(session)?.values(of: scenario.inputs ?? [], given: answers.scenarioInputs)
                ?? answers.scenarioInputs
            if scenario.movesRegion {
                guard !restoreOnly else {
                    throw CommandFailure(.usage, "\(scenario.id) moves the application; remove --restore-only")
                }
                return try await move(by: scenario, values, state)
            }
            var run: RunRequest = RunRequest(scenario.id, application: application, reason: reason, dryRun: true)
            (run.inputs, run.restoreOnly, run.overrides) = (values, restoreOnly, overrides)
            _ = try await preview { loss in
                run.acceptedLoss = loss
                return run.command
            }
            run.dryRun = false
            return isDryRun ? nil : run.command
        }
    }

    private func move(by scenario: Scenario, _ values: [String: String], _ state: StandaloneState)
        async throws(CommandFailure) -> OperatorCommand?
    {
        let unfinished: RegionID? = state.unfinishedMove.flatMap { $0.scenario == scenario.id ? $0.target : nil }
        let home: RegionID? = scenario.id == "failback" ? state.plan.home : nil
        var move: MoveRequest = MoveRequest(
            kind: .failover,
            application: state.plan.application,
            target: target ?? unfinished ?? home,
            reason: reason,
            overrides: overrides,
            dryRun: true,
            inputs: values
        )
        move.standalone = StandaloneMove(scenario: scenario.id)
        let body: OperatorView? = try await preview { loss in
            move.acceptedLoss = loss
            return .move(move)
        }
        guard !isDryRun else { return nil }
        guard case .move(let view) = body, let chosen = view.target else { throw .otherVersion }
        try await confirmStopped(view.source, before: chosen)
        (move.target, move.dryRun) = (chosen, false)
        move.standalone?.stoppedRegion = view.source
        return .move(move)
    }

    /// Shows a dry run. At a terminal, the operator may accept a loss that is its only denial.
    private func preview(_ command: (_ acceptedLoss: Duration?) -> OperatorCommand) async throws(CommandFailure)
        -> OperatorView?
    {
        var loss: Duration? = acceptedLoss
        while true {
            do throws(CommandFailure) {
                let answer: OperatorAnswer = try await session.cluster.send(command(loss))
                if case .run(let view) = answer.body { session.print(RunText.lines(view, isDryRun: isDryRun)) }
                if case .move(var view) = answer.body {
                    view.isDryRun = isDryRun
                    session.print(MoveText.lines(view))
                    if !isDryRun { view.warnings?.forEach(session.environment.warn) }
                }
                if isDryRun { try session.output.confirm(answer, in: session.environment) }
                return answer.body
            } catch {
                var denials: [Denial] = []
                if case .run(let view) = error.view { denials = view.denials }
                if case .move(let view) = error.view { denials = view.denials }
                guard !isDryRun, denials.count == 1, let offer = denials[0].acceptLoss, let prompts = Prompts(session)
                else { throw error }
                session.print([StyledText(denials[0].reason, .warning)])
                guard try await prompts.confirms("Accept this loss?") else { throw error }
                loss = offer
            }
        }
    }

    // MARK: Safeguards

    private func requireOwnership(for runbook: [Step], isInPlace: Bool, _ state: StandaloneState)
        async throws(CommandFailure)
    {
        guard !isInPlace || !runbook.allSatisfy(\.action.sparesProduction) else { return }
        try await Ownership(state, session.engine).requireOwn(
            isInPlace: isInPlace,
            isOverridden: overrides.contains(.readiness)
        )
    }

    /// The operator names the region, so that a repeated command cannot move the application back.
    private func confirmStopped(_ source: RegionID, before target: RegionID) async throws(CommandFailure) {
        let risk: String =
            "nothing keeps \(source) from accepting writes beside \(target). Make sure that it is stopped and stays stopped, or that this runbook stops it first"
        var named: RegionID? = stoppedRegion
        if named == nil, let prompts = Prompts(session) {
            session.environment.warn(risk)
            named = RegionID(try await prompts.line("To confirm that, type \(source)"))
        }
        guard let named else { throw CommandFailure(.refused, "\(risk); then add --source-stopped \(source)") }
        guard named == source else {
            throw CommandFailure(
                .refused,
                "this would move the application from \(source) to \(target), but you have not confirmed that \(source) is stopped"
            )
        }
    }
}

extension StandaloneRun.Job {
    fileprivate init(of header: ExecutionHeader, _ plan: Plan) {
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

    fileprivate func matches(_ header: ExecutionHeader, _ plan: Plan) -> Bool {
        // For a scenario that only restores, the flag makes no difference.
        self == Self(of: header, plan)
            || self == .scenario(header.scenario, restoreOnly: true) && header.isRestoreOnly && header.drill == nil
    }

    fileprivate func command(in session: StandaloneSession) -> String {
        switch self {
        case .scenario(let id, let restoreOnly):
            session.command("run", session.file, id.rawValue) + (restoreOnly ? " --restore-only" : "")
        case .drill(let id): session.command("drill", "run", session.file, id.rawValue)
        case .undo(let id): session.command("executions", "undo", id.rawValue) + " --reason …"
        }
    }
}
