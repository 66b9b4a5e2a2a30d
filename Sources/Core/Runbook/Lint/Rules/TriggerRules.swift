import Domain

extension FindingCode {
    package static let badTrigger: FindingCode = "bad-trigger"
    package static let forTooShort: FindingCode = "for-too-short"
    package static let noRestartGrace: FindingCode = "no-restart-grace"
    package static let needsApproval: FindingCode = "needs-approval"
    package static let noVantageCheck: FindingCode = "no-vantage-check"
    package static let tooFewAgents: FindingCode = "too-few-agents"
    package static let degradedMoves: FindingCode = "degraded-moves"
    package static let notCovered: FindingCode = "not-covered"
    package static let overlap: FindingCode = "overlapping-scenarios"
}

/// A scenario must trigger on a suitable verdict, and only once that has persisted long enough (safety contract, 3.2,
/// 3.3).
struct TriggerRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.runbooks.flatMap {
            verdicts(of: $0) + standing(of: $0, context) + grace(of: $0, context) + checks(of: $0, context)
        }
    }

    private func verdicts(of runbook: LintRunbook) -> [Finding] {
        let path = runbook.path["when"]["verdict"]
        return runbook.scenario.when.verdicts.enumerated().compactMap { index, verdict in
            switch verdict {
            case .failed, .unreachable, .degraded: return nil
            case .healthy:
                return Finding(
                    .error,
                    .badTrigger,
                    at: path[index],
                    "healthy cannot start a scenario; remove it"
                )
            case .isolated, .unknown:
                guard runbook.scenario.mode == .automatic else { return nil }
                let message =
                    "\(verdict.rawValue) never starts an automatic failover; remove it, or use mode: approval"
                return Finding(.error, .badTrigger, at: path[index], message)
            }
        }
    }

    private func standing(of runbook: LintRunbook, _ context: LintContext) -> [Finding] {
        let (trigger, confirm) = (runbook.scenario.when, context.plan.detection.confirm)
        if let standing = trigger.standing, standing < .zero {
            return [Finding(.error, .notPositive, at: runbook.path["when"]["for"], "must not be negative")]
        }
        guard trigger.verdicts.contains(.degraded), trigger.standing ?? .zero < confirm else { return [] }
        let message =
            "a scenario for degraded must wait at least as long as detection.confirm; write for: \(confirm.text) or more"
        return [Finding(.error, .forTooShort, at: runbook.path["when"]["for"], message)]
    }

    private func grace(of runbook: LintRunbook, _ context: LintContext) -> [Finding] {
        let (scenario, path) = (runbook.scenario, runbook.path["when"])
        if let grace = scenario.when.restartGrace {
            guard grace < .zero else { return [] }
            return [Finding(.error, .notPositive, at: path["restart_grace"], "must not be negative")]
        }
        guard scenario.movesRegion, scenario.mode == .automatic, scenario.when.verdicts.contains(.failed),
            scenario.when.standing == nil, let check = context.checkOfActiveApplication
        else { return [] }
        let message =
            "a restart of the application or its database fails check \(check.id), and starts a failover; write restart_grace: 2m"
        return [Finding(.warning, .noRestartGrace, at: path, message)]
    }

    private func checks(of runbook: LintRunbook, _ context: LintContext) -> [Finding] {
        let trigger = runbook.scenario.when
        let path = runbook.path["when"]["checks"]
        guard !trigger.checks.isEmpty else { return [] }
        guard trigger.verdicts.contains(.degraded) else {
            let message = "checks only count for the verdict degraded; add that verdict, or remove the checks"
            return [Finding(.warning, .badTrigger, at: path, message)]
        }
        return trigger.checks.enumerated().compactMap { index, check in
            guard context.plan.check(check)?.isCritical == false else { return nil }
            let message =
                "check \(check) is not critical, so it never makes a region degraded; write critical: true"
            return Finding(.warning, .badTrigger, at: path[index], message)
        }
    }
}

/// What must exist before an application may be moved automatically (safety contract, 3.3).
struct AutomaticRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        let moving = context.runbooks.filter { $0.scenario.movesRegion }
        let automatic = moving.filter { $0.scenario.mode == .automatic }
        return automatic.flatMap { mode(of: $0, context) + verdicts(of: $0) }
            + (moving.isEmpty ? [] : vantageChecks(context)) + (automatic.isEmpty ? [] : agents(context))
    }

    private func mode(of runbook: LintRunbook, _ context: LintContext) -> [Finding] {
        let path = runbook.path["mode"]
        var findings: [Finding] = []
        let vantage = max(0, context.plan.regions.count - 1 - context.emptyColdRegions.count)
        if vantage < Self.minVantageRegions {
            let message = """
                \(vantage) region watches the active one, but it may have failed itself: automatic failover needs two; \
                add a region with role: witness, or write mode: approval
                """
            findings.append(Finding(.error, .needsApproval, at: path, message))
        }
        if context.plan.fencing == .none, !context.plan.isSingleSite {
            let message = "without fencing both regions may write at once; use mode: approval or fencing: lease"
            findings.append(Finding(.error, .needsApproval, at: path, message))
        }
        return findings
    }

    private func verdicts(of runbook: LintRunbook) -> [Finding] {
        guard runbook.scenario.when.verdicts.contains(.degraded) else { return [] }
        let message = "a degraded region still serves customers, and a failover may do more harm; use mode: approval"
        return [Finding(.warning, .degradedMoves, at: runbook.path["when"]["verdict"], message)]
    }

    private func vantageChecks(_ context: LintContext) -> [Finding] {
        guard context.vantageChecks.isEmpty else { return [] }
        let message = """
            no region can become failed or unreachable, because no check runs from outside; \
            add a check with critical: true and from: [local, vantage]
            """
        return [Finding(.error, .noVantageCheck, at: LintContext.checks, message)]
    }

    private func agents(_ context: LintContext) -> [Finding] {
        let path = PlanPath.root["regions"]
        guard let agents = context.facts.agents else {
            let message =
                "automatic mode needs \(Self.minAgents) agents in every region; to have this checked, apply the plan again "
                + "when agents are connected"
            return [Finding(.note, .tooFewAgents, at: path, message)]
        }
        return context.plan.regions.compactMap { region in
            let number = agents.count { $0.region == region.id }
            guard number > 0, number < Self.minAgents else { return nil }
            let message = """
                automatic mode needs \(Self.minAgents) agents, and \(region.id) has \(number); \
                start more there, or use mode: approval
                """
            return Finding(.error, .tooFewAgents, at: path[region.id], message)
        }
    }

    private static let minVantageRegions = 2
    static let minAgents = 2
}

/// Reports verdicts that have no scenario, and those that have two, where the second waits for the first.
struct CoverageRule: LintRule {
    func findings(in context: LintContext) -> [Finding] { gaps(context) + overlaps(context) }

    private func gaps(_ context: LintContext) -> [Finding] {
        guard !context.isOnlyRunbooks else { return [] }
        let covered = Set(context.plan.scenarios.flatMap(\.when.verdicts))
        let path = PlanPath.root["scenarios"]
        return [Verdict.failed, .unreachable, .degraded].filter { !covered.contains($0) }.map { verdict in
            let severity: Finding.Severity = verdict == .failed ? .warning : .note
            let message = "no scenario handles \(verdict.rawValue): on-call is paged and nothing else happens"
            return Finding(severity, .notCovered, at: path, message)
        }
    }

    private func overlaps(_ context: LintContext) -> [Finding] {
        context.runbooks.enumerated().compactMap { index, runbook in
            let earlier = context.runbooks[..<index].first { Self.overlap($0.scenario.when, runbook.scenario.when) }
            guard let earlier else { return nil }
            let message = "starts only when \(earlier.scenario.id), which has the same trigger, has not helped"
            return Finding(.note, .overlap, at: runbook.path["when"], message)
        }
    }

    private static func overlap(_ first: Trigger, _ second: Trigger) -> Bool {
        Set(first.verdicts).intersection(second.verdicts).contains { verdict in
            guard verdict == .degraded, !first.checks.isEmpty, !second.checks.isEmpty else { return true }
            return !Set(first.checks).isDisjoint(with: second.checks)
        }
    }
}
