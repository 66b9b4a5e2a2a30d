import Domain

extension FindingCode {
    package static let noSteps: FindingCode = "no-steps"
    package static let badRetry: FindingCode = "bad-retry"
    package static let tooLong: FindingCode = "too-long"
    package static let cycle: FindingCode = "cycle"
    package static let unlikeUndo: FindingCode = "unlike-undo"
    package static let dependsOnSource: FindingCode = "depends-on-source"
}

/// A runbook must have steps, and each must end.
struct StepRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.runbooks.flatMap { empty($0) + $0.steps.flatMap { retry(of: $0, at: $1) + timeout(of: $0, at: $1) } }
    }

    private func empty(_ runbook: LintRunbook) -> [Finding] {
        guard runbook.scenario.runbook.isEmpty else { return [] }
        return [Finding(.error, .noSteps, at: runbook.path["runbook"], "the runbook has no steps; add one")]
    }

    private func retry(of step: Step, at path: PlanPath) -> [Finding] {
        let path = path["retry"]
        var findings: [Finding] = []
        if !Self.attempts.contains(step.retry.attempts) {
            let message = "must be a number of tries from \(Self.attempts.lowerBound) to \(Self.attempts.upperBound)"
            findings.append(Finding(.error, .badRetry, at: path["attempts"], message))
        }
        if step.retry.longestBackoff < step.retry.backoff {
            let message = "is shorter than backoff; write at least \(step.retry.backoff.text)"
            findings.append(Finding(.error, .badRetry, at: path["longest_backoff"], message))
        }
        return findings
    }

    private func timeout(of step: Step, at path: PlanPath) -> [Finding] {
        if step.action.uses.kind == .manual {
            guard step.timeout > WaitCondition.longest else { return [] }
            return [Finding(.error, .tooLong, at: path["timeout"], "write at most \(WaitCondition.longest.text)")]
        }
        guard step.timeout > Self.maxTimeout else { return [] }
        return [Finding(.error, .tooLong, at: path["timeout"], "no step may take longer than a day; split it")]
    }

    private static let attempts = 1...100
    private static let maxTimeout = Duration.seconds(86_400)
}

/// Steps that wait for each other never start.
struct CycleRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.runbooks.compactMap { runbook in
            guard let cycle = runbook.graph.cycle, let first = cycle.first else { return nil }
            let names = (cycle + [first]).map(\.rawValue).joined(separator: " → ")
            let path = runbook.steps.first { $0.step.id == first }?.path ?? runbook.path
            return Finding(.error, .cycle, at: path["needs"], "dependency cycle: \(names); remove one of the `needs`")
        }
    }
}

/// A step that runs on every agent of a region becomes one step per agent, named after it, and is undone by the same
/// agent.
struct EachAgentRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.runbooks.flatMap(\.steps).flatMap { step, path in
            let own = step.action.isForEachAgent ? name(of: step, at: path) + outputs(of: step, at: path) : []
            return own + undoing(step, at: path)
        }
    }

    private func name(of step: Step, at path: PlanPath) -> [Finding] {
        guard step.id.rawValue.utf8.count > Self.maxNameLength else { return [] }
        let message = "too long, because the agent's name is appended; write at most \(Self.maxNameLength) letters"
        return [Finding(.error, .badName, at: path["id"], message)]
    }

    /// Leaves room for a dot and a number.
    private static let maxNameLength = 56

    private func outputs(of step: Step, at path: PlanPath) -> [Finding] {
        guard !step.outputs.isEmpty, step.action.uses.kind?.entry.outputs != CatalogEntry.Outputs.none
        else { return [] }
        let message = "every agent would give its own outputs; remove outputs, or everywhere"
        return [Finding(.error, .noOutputs, at: path["outputs"], message)]
    }

    private func undoing(_ step: Step, at path: PlanPath) -> [Finding] {
        guard let undo = step.compensation, step.action.isForEachAgent || undo.isForEachAgent else { return [] }
        let isAlike = step.action.isForEachAgent && undo.isForEachAgent
        guard !isAlike || step.action.with["region"] != undo.with["region"] else { return [] }
        let message =
            "a step that runs on every agent of a region must be undone on every agent there, and the reverse"
        return [Finding(.error, .unlikeUndo, at: path["compensate"], message)]
    }
}

/// A recovery must not need the region it recovers from (failure F11).
struct SourceDependencyRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        let runbooks = context.runbooks.filter { $0.scenario.movesRegion && !context.isPlannedMove($0.scenario) }
        return runbooks.flatMap { runbook in
            runbook.steps.filter { $0.step.onFailure != .continue }.flatMap { step, path in
                place(of: step, at: path, context) + endpoints(of: step, at: path)
            }
        }
    }

    private func place(of step: Step, at path: PlanPath, _ context: LintContext) -> [Finding] {
        guard step.action.hook != nil, let region = step.action.with.text("region"),
            step.action.with.path("region") == .region(.source) || region == context.plan.home?.rawValue
        else { return [] }
        let message = """
            runs in the region that has failed, and the recovery stops if it fails; \
            run it in {{target}}, or write on_failure: continue
            """
        return [Finding(.warning, .dependsOnSource, at: path["with"]["region"], message)]
    }

    private func endpoints(of step: Step, at path: PlanPath) -> [Finding] {
        let use = LintUse(step.action.uses, step.action.with, at: path, templates: .none)
        return use.texts.compactMap { text, path in
            guard let template = try? Template(text), template.paths.contains(where: \.isSourceEndpoint) else {
                return nil
            }
            let message = """
                asks the region that has failed, and stops the recovery if it does not answer; \
                use target.endpoints, or write on_failure: continue
                """
            return Finding(.warning, .dependsOnSource, at: path, message)
        }
    }
}

extension TemplatePath {
    fileprivate var isSourceEndpoint: Bool {
        if case .endpoint(.source, _) = self { true } else { false }
    }
}

/// A `wait` step must be able to end.
struct WaitRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.runbooks.flatMap { $0.steps(StepKind.wait) }.compactMap { step, path in
            switch WaitCondition(step.action) {
            case .check(let check) where context.plan.check(check) == nil:
                let names = context.plan.checks.map(\.id.rawValue)
                return .unknown(.unknownCheck, "check", check.rawValue, among: names, at: path["with"]["check"])
            case .duration(let duration) where duration > WaitCondition.longest:
                return Finding(.error, .tooLong, at: path["with"]["for"], "write at most \(WaitCondition.longest.text)")
            case .check, .duration, .time, nil: return nil
            }
        }
    }
}
