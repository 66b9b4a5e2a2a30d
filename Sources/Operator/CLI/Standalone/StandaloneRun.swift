import Client
import Domain
import OperatorAPI
import PlanFile
import Reports
import Runbook

/// Starts a runbook standalone, or resumes the one that the same command has started (safety contract, 3.8).
struct StandaloneRun {
    let session: StandaloneSession
    let job: StandaloneJob
    let options: RunOptions
    let reason: String
    var inputs: [String: String] = [:]
    var acceptedLoss: Duration?
    var overrides: [GateOverride] = []
    /// There, it replaces nothing, and has nothing to undo.
    var isOnBlankServer: Bool = false
    var target: RegionID?
    var stoppedRegion: RegionID?
    var isDryRun: Bool = false
    var isVerbose: Bool = false
    /// What an operator at a terminal is asked after the preview.
    var question: String?

    static let noReason: String = "no reason given"

    func run(follow: Bool) async throws(CommandFailure) {
        guard follow else {
            throw CommandFailure(.usage, "a standalone run ends with this process; remove --no-follow")
        }
        let state: StandaloneState = try await session.applyPlan()
        for finding in session.lintWarnings where [.ambiguousYAML, .badCondition, .badTemplate].contains(finding.code) {
            session.environment.warn(finding.message)
        }
        let result = RunResult(session: session, options: options)
        if !isDryRun, let last = state.lastExecution, result.isPending(last), job.matches(last.state.header, state.plan)
        {
            return try await showUnseen(last, state.plan, result)
        }
        let id: ExecutionID
        var attended: AttendedExecution
        if let open = state.openExecution, !preempts(open) {
            id = open.id
            attended = AttendedExecution(
                id,
                in: session,
                answers: try await resume(open, state),
                acceptedLoss: acceptedLoss
            )
            await attended.resume(open)
        } else {
            id = state.nextExecution
            attended = AttendedExecution(
                id,
                in: session,
                answers: try await start(state, result),
                acceptedLoss: acceptedLoss
            )
        }
        guard !isDryRun else {
            if options.junit ?? options.report != nil { session.environment.warn("a dry run writes no report") }
            return
        }
        let execution: Execution
        do throws(CommandFailure) { execution = try await attended.follow(isVerbose: isVerbose) } catch {
            let cause: String = Task.isCancelled ? CommandFailure.stoppedByOperator.message : error.message
            throw CommandFailure(.failed, "\(cause); to resume \(id): \(resumeCommand)")
        }
        try await result.report(execution, resumedBy: resumeCommand)
    }

    /// It names the reports again, which would otherwise keep showing an unfinished run.
    private var resumeCommand: String {
        let junit: String = options.junit.map { " --junit \(ShellText.word($0))" } ?? ""
        let report: String = options.report.map { " --report \(ShellText.word($0))" } ?? ""
        return job.command(restoringTo: inputs.values.first, in: session) + junit + report
    }

    /// Succeeds only if this command is a retry of the one that has run it.
    private func showUnseen(_ last: Execution, _ plan: Plan, _ result: RunResult) async throws(CommandFailure) {
        let header: ExecutionHeader = last.state.header
        let declared: [String] = (plan.scenario(header.scenario)?.inputs ?? []).map(\.id.rawValue)
        let outputs = try GivenOutputs(inputs, declared: declared, runbook: header.runbook)
        let isSame: Bool =
            changedOptions(since: header, plan).isEmpty
            && outputs.conflict(with: last.state, approving: Set(options.approve.flatMap(\.names))) == nil
        let objection: String? =
            !isSame ? "had other inputs or regions" : result.isRecent(last) ? nil : "ended over an hour ago"
        // Output that stays broken must not block the next recovery.
        if objection != nil { result.forgetPending() }
        session.environment.warn(
            "\(last.id) has ended unseen, because the last run was interrupted or its output was lost, and this is its result; to start over, run the command again"
        )
        try await result.report(last, resumedBy: resumeCommand)
        guard let objection else { return }
        throw CommandFailure(.refused, "\(last.id) \(objection), and nothing has run now").alreadyShown
    }

    /// A real recovery does not wait for an unfinished drill.
    private func preempts(_ open: Execution) -> Bool {
        if case .drill = job { false } else { open.state.header.kind == .drill }
    }

    /// The given inputs and regions that differ from those that the execution began with.
    private func changedOptions(since header: ExecutionHeader, _ plan: Plan) -> [String] {
        var changed: [String] = (plan.scenario(header.scenario)?.inputs ?? []).filter { input in
            inputs[input.id.rawValue].map { TypedInputs(session: session).matches($0, input, in: header) } == false
        }.map { "--input \($0.id)" }
        if target ?? header.target != header.target { changed.append("--to") }
        if stoppedRegion ?? header.source != header.source { changed.append("--source-stopped") }
        return changed
    }

    /// The missing fence matters only when another region takes over.
    private func announce(isMove: Bool) {
        guard isMove || isVerbose else { return }
        session.environment.complain("standalone", "this run holds no lease, and fences nothing", .faint)
    }

    // MARK: Resuming

    private func resume(_ open: Execution, _ state: StandaloneState) async throws(CommandFailure) -> GivenAnswers {
        let header: ExecutionHeader = open.state.header
        let choices: String = """
            to resume it: \(StandaloneJob.command(resuming: header, state.plan, in: session))
            to abandon it: \(session.command("executions", "abort", open.id.rawValue)) --reason …
            """
        guard job.matches(header, state.plan), !isDryRun else {
            throw CommandFailure(.refused, "\(open.id) is not finished\n\(choices)")
        }
        try await giveSecrets(among: header.secretInputs, of: header.scenario, header.application)
        var answers = try GivenAnswers(
            options,
            inputs: inputs,
            declared: Array((header.inputs ?? [:]).keys),
            runbook: header.runbook,
            resumed: open
        )
        let unknown: [String] = answers.scenarioInputs.keys.sorted().filter { header.inputs?[$0] == nil }
        let changed: [String] = (unknown.map { "--input \($0)" } + changedOptions(since: header, state.plan)).unique
        guard changed.isEmpty else {
            throw CommandFailure(
                .refused,
                "\(open.id) is not finished, and began with other inputs or regions (\(changed.joined(separator: ", ")))\n\(choices)"
            )
        }
        if let conflict = answers.conflict(with: open.state) ?? conflictOverLoss(with: header) {
            throw CommandFailure(
                .refused,
                "\(conflict); to change that, abandon \(open.id) and start again\n\(choices)"
            )
        }
        let isStrict: Bool = header.runbook.contains {
            $0.action.backupAction == .restore && $0.action.with[BackupAction.acceptSuspect] == nil
        }
        let earlier: [FindingPattern] = header.order?.overrides.acceptedFindings ?? []
        let acceptsMore: Bool = !header.isMove && !overrides.acceptedFindings.allSatisfy(earlier.contains)
        guard !acceptsMore, !isStrict || !overrides.contains(.suspectBackup) else {
            let remedy: String = "abandon it, and run this command again: the new run takes over its copy"
            throw CommandFailure(.refused, "\(open.id) began without that override; \(remedy)\n\(choices)")
        }
        announce(isMove: header.isMove)
        try await requireOwnership(for: header.runbook, isInPlace: header.source == header.target, state)
        let began: String = open.state.startedAt.map { ", which began \(session.environment.times.relative($0))" } ?? ""
        session.print([StyledText("resuming \(open.id)\(began)")])
        try await requireAcceptedLoss(of: open.state, state.plan)
        try await preview.confirm(question)
        // The old side may have come back since.
        if header.isMove { try await confirmStopped(header.source, before: header.target) }
        if reason != Self.noReason, reason != header.order?.reason {
            answers.reason = reason
            if answers.isEmpty { session.environment.warn("--reason: \(open.id) keeps the reason that it began with") }
        }
        return answers
    }

    /// The steps read these options from the journal.
    private func conflictOverLoss(with header: ExecutionHeader) -> String? {
        if let acceptedLoss, let first = header.order?.acceptedLoss, acceptedLoss < first {
            return "--accept-loss: \(header.id) began with \(first.text), which cannot be lowered"
        }
        guard overrides.contains(.unknownLoss), header.order?.overrides.contains(.unknownLoss) != true, !header.isMove,
            header.runbook.contains(where: { $0.action.databaseAction == .promote })
        else { return nil }
        return "--override: \(header.id) began without unknown-loss"
    }

    /// The journal does not have them, so every process reads them again.
    private func giveSecrets(among declared: [ScenarioInput]?, of scenario: ScenarioID, _ application: ApplicationID)
        async throws(CommandFailure)
    {
        let secrets: [String: String] = try await session.environment.secrets(
            for: declared ?? [],
            besides: inputs,
            isDryRun: isDryRun
        )
        if !secrets.isEmpty { await session.engine.hold(secrets: secrets, of: scenario, application) }
    }

    // MARK: Starting

    private func start(_ state: StandaloneState, _ result: RunResult) async throws(CommandFailure) -> GivenAnswers {
        let scenario: Scenario = try await scenario(in: state.plan)
        let answers = try GivenAnswers(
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
        announce(isMove: scenario.movesRegion)
        let isInPlace: Bool =
            !scenario.movesRegion && !state.plan.drills.contains { $0.scenario == scenario.id && $0.rehearses != nil }
        let isPlanned: Bool =
            state.unfinishedMove == nil
            && (scenario.waitsForLastWrite || ["switchover", "failback"].contains(scenario.id.rawValue))
        if isPlanned, scenario.movesRegion { try refuseDowntimeLimit(of: scenario) }
        try await requireOwnership(
            for: job.isRestoreOnly ? scenario.runbook.untilRestored : scenario.runbook,
            isInPlace: isInPlace,
            isPlanned: isPlanned,
            state
        )
        // In a region that the application has left, only those backups count that the active one lists too.
        let comparesBackups: Bool =
            scenario.movesRegion && !state.plan.checkedBackups.isEmpty
            && (state.active != state.plan.home || !state.vacated.isEmpty)
        // A site that is gone must not delay its recovery, so only the checks that gates read are awaited. A planned move
        // needs the findings of its source.
        let awaitsSource: Bool = comparesBackups || scenario.waitsForLastWrite
        // A chosen time may be later than the archived log. `latest` must not gain the damage that it is to repair.
        let times: [Timestamp] = inputs.values.filter { $0 != RecoveryTarget.latest.description }.map {
            Timestamp(written: $0) ?? session.environment.now
        }
        if isInPlace, !isDryRun, let time = times.max() {
            await session.environment.host?.archiveLogs(
                upTo: time,
                isChosen: inputs.values.contains { Timestamp(written: $0) == time },
                of: state.plan,
                session.paths,
                in: state.active
            )
        }
        try await session.startAgents(
            awaiting: state.plan.checks.filter { scenario.movesRegion || $0.isAboutBackups },
            in: isInPlace
                ? [state.active] : state.plan.regions.map(\.id).filter { $0 != state.active || awaitsSource }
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
        case .scenario(let named, _), .part(_, _, let named, _): id = named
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
            // A scheduled job looks like an operator here (safety contract, 3.6).
            if let region = state.plan.drill(drill)?.rehearses, state.vacated.contains(region),
                !overrides.contains(.readiness)
            {
                throw CommandFailure(
                    .refused,
                    "\(region) may still hold production data; once that may be deleted, add --override readiness"
                )
            }
            let accepted: [FindingPattern] = overrides.acceptedFindings
            return .drill(drill, application: application, reason: reason, accepting: accepted.isEmpty ? nil : accepted)
        case .undo(let execution):
            try await giveSecrets(among: scenario.inputs, of: scenario.id, application)
            var accepted: Duration?
            _ = try await showDryRun { loss in
                accepted = loss
                return .undo(execution, reason: reason, dryRun: true, acceptedLoss: loss)
            }
            return isDryRun ? nil : .undo(execution, reason: reason, dryRun: false, acceptedLoss: accepted)
        case .scenario(_, let restoreOnly), .part(_, _, _, let restoreOnly):
            let typed: [String: String] =
                try await Prompts(session)?.values(of: scenario.inputs ?? [], given: answers.scenarioInputs)
                ?? answers.scenarioInputs
            try refuseIgnoredVariables(of: scenario.inputs ?? [], given: typed)
            let values: [String: String] = try await TypedInputs(session: session).resolve(
                typed,
                of: scenario,
                application,
                isDryRun: isDryRun
            )
            if scenario.movesRegion {
                guard !restoreOnly else {
                    throw CommandFailure(.usage, "\(scenario.id) moves the application; remove --restore-only")
                }
                return try await move(by: scenario, values, state)
            }
            var run = RunRequest(scenario.id, application: application, reason: reason, dryRun: true)
            (run.inputs, run.restoreOnly, run.overrides) = (values, restoreOnly, overrides)
            if case .part(let part, let backup, _, _) = job { (run.part, run.backup) = (part, backup) }
            _ = try await showDryRun { loss in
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
        var move = MoveRequest(
            kind: .failover,
            application: state.plan.application,
            target: target ?? unfinished ?? home,
            reason: reason,
            overrides: overrides,
            dryRun: true,
            inputs: values
        )
        move.standalone = StandaloneMove(scenario: scenario.id)
        let body: OperatorView? = try await showDryRun { loss in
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

    var preview: Preview { Preview(environment: session.environment, output: session.output, isDryRun: isDryRun) }

    private func showDryRun(_ command: (_ acceptedLoss: Duration?) -> OperatorCommand) async throws(CommandFailure)
        -> OperatorView?
    {
        let view: OperatorView? = try await preview.show(accepting: acceptedLoss) { loss async throws(CommandFailure) in
            var answer: OperatorAnswer = try await session.cluster.send(command(loss))
            if isOnBlankServer, case .run(var view) = answer.body {
                try view.reviewOnBlankServer(isLatest: inputs["to"] == "latest")
                answer.body = .run(view)
            }
            return answer
        }.view
        try await preview.confirm(question)
        return view
    }
}
