import Domain

/// Why a failing check does not start its scenario: another fault may have caused it (safety contract, 3.2).
struct ExplainedSymptom {
    var symptom: CheckID
    /// The check of an earlier scenario; `nil` for an interruption of the whole region.
    var cause: CheckID?
    /// The cause persists or recurs, and no scenario will end it. Waiting would not tell the two apart, so an operator decides.
    var needsApproval: Bool = false

    var summary: String {
        cause == symptom
            ? "an earlier scenario is meant for \(symptom)"
            : "the failure of \(symptom) may only follow from \(cause.map { "a failure of \($0)" } ?? "a recent outage")"
    }
}

// The order of a plan's scenarios is the order of causes: a database outage causes errors, and must not roll a good release back.
extension GateEvaluator {
    /// `nil` if a check that triggers the scenario fails for no known reason, or if none fails.
    func explanation(ofSymptomsOf scenario: Scenario, _ state: ApplicationState) -> ExplainedSymptom? {
        guard scenario.when.verdicts.contains(.degraded), state.verdicts[state.assignment.region] == .degraded else {
            return nil
        }
        let failing: [CheckID] =
            monitoring.assessment(of: state.assignment.region, for: state.plan.application)?.failingChecks ?? []
        let symptoms: [CheckID] = failing.filter { scenario.when.isMet(by: .degraded, failing: [$0]) }
        let explained: [ExplainedSymptom] = symptoms.compactMap {
            explanation(of: $0, for: scenario, state)
        }
        guard explained.count == symptoms.count else { return nil }
        return explained.first(where: \.needsApproval) ?? explained.first
    }

    /// The plan's mode, unless the scenario's symptoms are explained.
    func mode(of scenario: Scenario, _ state: ApplicationState) -> Scenario.Mode {
        explanation(ofSymptomsOf: scenario, state)?.needsApproval == true ? .approval : scenario.mode
    }

    /// A symptom counts once it fails on data from after every possible cause, and has outlasted those of earlier scenarios by `for`.
    private func explanation(of symptom: CheckID, for scenario: Scenario, _ state: ApplicationState)
        -> ExplainedSymptom?
    {
        guard let check = state.plan.check(symptom), let faults = monitoring.verdicts.faults[state.plan.application]
        else { return nil }
        func results(of id: CheckID) -> [CheckResult] {
            monitoring.results(about: state.assignment.region, of: state.plan) { $0.id == id }.filter(\.isLocal)
        }
        let failures: [CheckResult] = results(of: symptom).filter { $0.report.latest.outcome == .failed }
        guard let dataSince = failures.map({ $0.beganAt - check.lookback(of: $0.report.latest) }).max() else {
            return nil
        }
        let failingFor: Duration = failures.compactMap(\.report.badFor).max() ?? .zero
        let lookback: Duration = failures.map { check.lookback(of: $0.report.latest) }.max() ?? .zero
        let delay: Duration = scenario.when.standing ?? .zero
        let earlier: [Scenario] = state.plan.scenarios(explaining: symptom, before: scenario)

        let explained: [ExplainedSymptom] = earlier.flatMap(\.when.checks).unique.compactMap { cause in
            let seen: [CheckResult] = results(of: cause)
            if seen.contains(where: { $0.report.latest.outcome == .failed }) {
                let isExhausted: Bool = !earlier.contains {
                    $0.when.checks.contains(cause) && mayStart($0, on: .degraded, state)
                }
                return ExplainedSymptom(symptom: symptom, cause: cause, needsApproval: isExhausted)
            }
            if let failedAt = faults.failedAt[cause], dataSince < failedAt + delay {
                let waited: Duration = min(failingFor, faults.downAt[cause].map { now.instant - $0 } ?? failingFor)
                return ExplainedSymptom(
                    symptom: symptom,
                    cause: cause,
                    needsApproval: waited > lookback + delay + check.every + Self.maxWait
                )
            }
            let isAwaited: Bool =
                failingFor < Self.maxWait && seen.map(\.beganAt).max().map { now.instant - $0 > failingFor } == true
            return isAwaited ? ExplainedSymptom(symptom: symptom, cause: cause) : nil
        }
        if let first = explained.first(where: { !$0.needsApproval }) ?? explained.first { return first }
        guard lookback > .zero, let end = faults.interruptedAt, dataSince < end + min(delay, Self.maxWait) else {
            return nil
        }
        return ExplainedSymptom(symptom: symptom)
    }

    /// Neither a check that runs once an hour nor one that fails now and then may hold the others for good.
    private static var maxWait: Duration { .seconds(120) }
}

extension Plan {
    /// A scenario that names the same check as an earlier one is its fallback, and so is a move on any check.
    fileprivate func scenarios(explaining symptom: CheckID, before scenario: Scenario) -> [Scenario] {
        let earlier: [Scenario] = scenarios.prefix { $0.id != scenario.id }.filter {
            $0.when.verdicts.contains(.degraded)
        }
        let mayBeFallback: Bool = scenario.movesRegion || !scenario.when.checks.isEmpty
        return mayBeFallback ? earlier.prefix { !$0.when.checks.contains(symptom) } : earlier
    }
}

extension CheckDefinition {
    /// Alarms do not report it. An alarm over five-minute periods may take three of them to clear.
    fileprivate func lookback(of result: Observation) -> Duration {
        result.lookback
            ?? ([.cloudWatchAlarm, .cloudWatchMetric, .cloudWatchLogs].contains(uses.kind) ? .seconds(900) : .zero)
    }
}
