import Domain

extension FindingCode {
    package static let unknownHook: FindingCode = "unknown-hook"
    package static let unknownDatabase: FindingCode = "unknown-database"
    package static let failingHook: FindingCode = "failing-hook"
    package static let reservedName: FindingCode = "reserved-name"
}

/// The resources that steps and checks name must be in agent.yaml wherever they may have to run.
struct HookRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        guard let agents = context.facts.agents else { return [] }
        return steps(context, agents + context.delegates) + hooks(ofChecksIn: context, agents)
            + subjects(ofChecksIn: context, agents)
    }

    /// One agent of the region suffices for a step.
    private func steps(_ context: LintContext, _ agents: [LintFacts.Agent]) -> [Finding] {
        context.runbooks.flatMap { runbook -> [Finding] in
            let required: Set<HookName> = Set(runbook.scenario.requiredHooks)
            return runbook.uses.flatMap { use -> [Finding] in
                guard case .agent(let step)? = use.kind as? StepKind, let hook = step.hook(use.parameters) else {
                    return []
                }
                func lacks(_ region: RegionID) -> Bool {
                    !agents.has(hook, in: region) && !context.regionsWithoutAgents.contains(region)
                }
                // Regions in which the application may be active later, when this scenario must repair them.
                let isRepair: Bool = context.plan.regions(rehearsedBy: runbook.scenario.id).isEmpty
                let later = isRepair && required.contains(hook) ? standbys(context) : []
                let regions = regions(of: use, in: runbook, context)
                let missing = regions.filter(lacks).map { region in
                    let remedy = remedy(for: step.subject, use, agents, in: region, context)
                    return absence(of: step, in: region, use, .error, "; \(remedy)")
                }
                let failing = regions.compactMap { failure(of: hook, in: $0, use, agents) }
                let consequence = ": while the application is active there, this scenario fails"
                return missing + failing
                    + later.filter(lacks).map { absence(of: step, in: $0, use, .warning, consequence) }
            }
        }
    }

    /// Reports a hook that every agent with it expects to fail.
    private func failure(
        of hook: HookName,
        in region: RegionID,
        _ use: LintUse,
        _ agents: [LintFacts.Agent]
    ) -> Finding? {
        let able = agents.filter { $0.region == region && $0.hooks.contains(hook) }
        guard let first = able.first, able.allSatisfy({ $0.hookDefects[hook] != nil }) else { return nil }
        let message = "\(use.name) would fail now in \(region): \(first.hookDefects[hook] ?? "") (agent \(first.id))"
        return Finding(.warning, .failingHook, at: use.path["uses"], message)
    }

    private func absence(
        of step: AgentStep,
        in region: RegionID,
        _ use: LintUse,
        _ severity: Finding.Severity,
        _ consequence: String,
        code: FindingCode = .unknownHook
    ) -> Finding {
        let noun = step.subject.rawValue
        let name = "\(noun) \(use.parameters.text(noun) ?? "")\(step.entry.requirement.map { ", \($0)" } ?? "")"
        let message = "no agent in \(region) has the \(name)\(consequence)"
        return Finding(severity, code, at: use.path["with"][noun], message)
    }

    private func remedy(
        for noun: AgentNoun,
        _ use: LintUse,
        _ agents: [LintFacts.Agent],
        in region: RegionID,
        _ context: LintContext
    ) -> String {
        let known = noun.names(in: agents.filter { $0.region == region }.flatMap(\.hooks))
        let name = use.parameters.text(noun.rawValue) ?? ""
        // The agent may have it, but without the settings for this step.
        let suggestion = known.contains(name) ? nil : name.suggestion(among: known)
        return suggestion ?? "add it to \(context.agentFile("an agent.yaml there"))"
    }

    private func standbys(_ context: LintContext) -> [RegionID] {
        context.plan.regions.filter { $0.role == .standby }.map(\.id)
    }

    private func regions(of use: LintUse, in runbook: LintRunbook, _ context: LintContext) -> [RegionID] {
        let rehearsed: [RegionID] = context.plan.regions(rehearsedBy: runbook.scenario.id)
        return switch use.parameters.path("region") {
        case .region(.target) where !rehearsed.isEmpty: rehearsed
        case .region(.target) where runbook.scenario.movesRegion: standbys(context)
        case .region(.source), .region(.target): context.plan.regions.filter { $0.role == .active }.map(\.id)
        case .region(.region), .application, .epoch, .execution, .endpoint, .output, .ending, .input: []
        case nil: use.parameters.text("region").flatMap { context.plan.region(RegionID($0)) }.map { [$0.id] } ?? []
        }
    }

    /// Every agent that may run a check must have its hook.
    private func hooks(ofChecksIn context: LintContext, _ agents: [LintFacts.Agent]) -> [Finding] {
        context.plan.checks.filter { $0.uses.kind == .hook }.flatMap { check -> [Finding] in
            guard let hook = check.with.text("hook") else { return [] }
            let regions = check.from.contains(.vantage) ? context.plan.regions : context.servingRegions
            let path = LintContext.checks[check.id]["with"]["hook"]
            return agents.filter { agent in
                regions.contains { $0.id == agent.region } && !agent.hooks.contains(HookName(hook))
            }.map { agent in
                let remedy =
                    hook.suggestion(among: AgentNoun.hook.names(in: agent.hooks))
                    ?? "add it to \(context.agentFile("its agent.yaml"))"
                let message = "agent \(agent.id) in \(agent.region) has no hook \(hook); \(remedy)"
                return Finding(.error, .unknownHook, at: path, message)
            }
        }
    }

    /// For databases, services and parameters, one agent of the region suffices. A resource of another region may be
    /// missing here on purpose, or because its agents are offline. ``BackupRule`` covers backups.
    private func subjects(ofChecksIn context: LintContext, _ agents: [LintFacts.Agent]) -> [Finding] {
        context.plan.checks.flatMap { check -> [Finding] in
            guard let step = check.uses.kind?.ownersStep, step != .backup(.test), let hook = step.hook(check.with)
            else {
                return []
            }
            let use = LintUse(check.uses, check.with, at: LintContext.checks[check.id], templates: .check)
            let code = step.subject == .database ? FindingCode.unknownDatabase : .unknownHook
            let regions = context.servingRegions.map(\.id).filter {
                !(context.regionsWithoutAgents + context.emptyColdRegions).contains($0)
            }
            let missing = regions.filter { !agents.has(hook, in: $0) }
            let severity: Finding.Severity = step.subject == .database || missing == regions ? .error : .warning
            return missing.map { region in
                let remedy = remedy(for: step.subject, use, agents, in: region, context)
                return absence(of: step, in: region, use, severity, "; \(remedy)", code: code)
            }
        }
    }
}

extension [LintFacts.Agent] {
    fileprivate func has(_ hook: HookName, in region: RegionID) -> Bool {
        contains { $0.region == region && $0.hooks.contains(hook) }
    }
}

/// A hook's own parameters must not have the names of variables that every hook gets.
struct ReservedNameRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.runbooks.flatMap(\.uses).flatMap { use -> [Finding] in
            guard use.name == AgentStep.hook.name, case .table(let table) = use.parameters["parameters"] else {
                return []
            }
            return table.keys.sorted().filter { Self.reserved.contains($0.lowercased()) }.map { name in
                let message =
                    "HOLDFAST_\(name.uppercased()) is set for every hook; remove or rename this parameter"
                return Finding(.error, .reservedName, at: use.path["with"]["parameters"][name], message)
            }
        }
    }

    private static let reserved: Set<String> = [
        "application", "attempt", "epoch", "execution", "hook", "kind", "source", "step", "target", "term",
    ]
}
