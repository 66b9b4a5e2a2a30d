import Domain

extension FindingCode {
    package static let watchOnly: FindingCode = "watch-only"
}

/// A watch-only plan protects nothing, and does not switch off the fences that agents have.
struct WatchOnlyRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        guard context.plan.isWatchOnly else { return [] }
        let guardian: LintFacts.Agent? = context.facts.agents?.first { $0.fence != nil }
        let fences: String = guardian.map { "; fences, such as that of agent \($0.id), keep working" } ?? ""
        let message: String = "Holdfast only records what it would do, and recovers nothing\(fences)"
        let path: PlanPath = PlanPath.root["watch_only"]
        guard let guardian, context.plan.fencing == .none else {
            return [Finding(.warning, .watchOnly, at: path, message)]
        }
        let error: String =
            "the fence of agent \(guardian.id) closes without leases; keep the plan's fencing in place of none"
        return [Finding(.error, .watchOnly, at: path, error)]
    }
}

extension Finding {
    /// Fences and the hooks of runbooks are needed only for guarding.
    var whileWatching: Finding {
        guard severity == .error, code == .noFence || code == .unknownHook && path.parts.first == .name("scenarios")
        else { return self }
        return Finding(.note, code, at: path, "needed only for guarding: \(message)")
    }
}
