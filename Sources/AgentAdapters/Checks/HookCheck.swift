import Domain
import Host

extension LocalCheckRunner {
    /// Runs a command of agent.yaml as a check, by the rules of monitoring plugins: exit code 0 is good, 1 good with a
    /// warning, 2 bad, and any other means that the check did not run
    /// (https://www.monitoring-plugins.org/doc/guidelines.html).
    func runHook(_ check: AssignedCheck) async -> Observation {
        guard let name = check.with["hook"]?.scalarText, let hook = definition(of: HookName(name)) else {
            return .notRun("agent.yaml on this host defines no hook \(check.with["hook"]?.scalarText ?? "")")
        }
        let variables: [String: String]
        switch self.variables(for: check, of: HookName(name)) {
        case .success(let all): variables = all
        case .failure(let refusal): return .notRun(refusal.message)
        }
        let command = Command(hook.command.words, environment: variables, user: hook.user)
        let start = ContinuousClock.now
        let output = PluginOutput()
        let limits = CommandLimits(
            timeout: min(check.timeout, hook.longestRun),
            starting: CommandLimits.patientStart
        )
        let end = await CommandRun(command, limits: limits).run(output: { output.append($0) })
        let took = ContinuousClock.now - start
        let (text, figures) = output.parsed
        let said = text.isEmpty ? "" : ": \(text)"
        let (outcome, summary): (Observation.Outcome, String) =
            switch end {
            case .exited(0): (.passed, text.isEmpty ? "exit code 0" : text)
            case .exited(1): (.passed, "warning\(said)")
            case .exited(2): (.failed, "critical\(said)")
            case .timedOut: (.failed, "the command timed out and was killed\(said)")
            case .exited, .signalled, .stopped, .notStarted, .leftBehind: (.notRun, "\(end.summary)\(said)")
            }
        return Observation(outcome: outcome, summary: summary, took: took, figures: figures)
    }

    private func variables(for check: AssignedCheck, of hook: HookName) -> Result<[String: String], Refusal> {
        let own = [
            "HOLDFAST_APPLICATION": "\(check.application)", "HOLDFAST_CHECK": "\(check.check)",
            "HOLDFAST_REGION": "\(check.subject)",
        ]
        guard case .table(let parameters) = check.with["parameters"] ?? .table([:]) else {
            return .failure(Refusal(.malformed, "the parameters of hook \(hook) are not a table"))
        }
        return HookEnvironment.merge(parameters.mapValues { $0.scalarText ?? "" }, into: own, of: hook)
    }
}
