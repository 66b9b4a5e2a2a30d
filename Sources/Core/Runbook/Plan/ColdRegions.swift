import Domain

// What a plan says about its cold regions (safety contract, 3.6).
extension Plan {
    /// The plan with the defaults of `standby` and `run_from`.
    package func withColdDefaults() -> Plan {
        let needsEndpoints: Bool = checks.contains { !$0.endpointNames.isEmpty }
        let witness: RegionID? = regions.first { $0.role == .witness }?.id
        var plan: Plan = self
        for (index, region) in regions.enumerated() {
            if region.role == .standby, region.standby == nil, region.endpoints.isEmpty, needsEndpoints {
                plan.regions[index].standby = .cold
            }
            if plan.regions[index].isCold { plan.regions[index].runFrom = region.runFrom ?? witness }
        }
        return plan
    }

    /// Whether some scenario moves the application without asking.
    package var movesAutomatically: Bool { scenarios.contains { $0.movesRegion && $0.mode == .automatic } }

    /// The scenarios that are meant to move the application to the region.
    package func scenarios(movingTo region: RegionID) -> [Scenario] {
        guard region != home else { return [failback].compactMap(\.self) }
        return scenarios.filter { $0.movesRegion && $0.id != "failback" }
    }

    /// The cold regions that drills build with this scenario.
    package func regions(rehearsedBy scenario: ScenarioID) -> [RegionID] {
        drills.filter { $0.scenario == scenario }.compactMap(\.rehearses).unique
    }

    /// The checks that measure what the scenario loses in a cold target: those of the backups that it restores, and of the
    /// replicas that it may promote.
    package func coldGauges(for scenario: Scenario) -> [CheckDefinition] {
        let restored: [String] = scenario.restoredBackups
        guard !restored.isEmpty else { return gauges(of: .replicationLag) }
        let promoted: [String] = scenario.promotions.compactMap { $0.action.with.text("database") }
        return checks.filter { check in
            if check.isAboutBackups { return check.with.text("backup").map(restored.contains) ?? false }
            return check.measures == .replicationLag && (check.with.text("database").map(promoted.contains) ?? true)
        }
    }

    /// The steps that restore something whose age no check reports: unchecked backups, or a point before the latest.
    package func unmeasuredRestores(in scenario: Scenario) -> [Step] {
        scenario.runbook.filter { step in
            guard step.action.backupAction == .restore else { return false }
            let target: String = step.action.with[BackupAction.target]?.scalarText ?? "latest"
            return target != "latest"
                || !checks.contains { $0.isAboutBackups && $0.with["backup"] == step.action.with["backup"] }
        }
    }

    /// The checks that measure the loss of any move to a cold region.
    package var coldGauges: [CheckDefinition] { scenarios.filter(\.movesRegion).flatMap { coldGauges(for: $0) }.unique }
}

extension Scenario {
    /// The names of the backups that its runbook restores, by built-in steps or by hooks.
    package var restoredBackups: [String] {
        runbook.filter { $0.action.backupAction == .restore }.compactMap { $0.action.with.text("backup") }
            + (restores ?? []).map(\.rawValue)
    }
}

extension CheckDefinition {
    /// The endpoints of a region that it uses.
    var endpointNames: [String] {
        LintUse(uses, with, at: .root, templates: .check).texts.flatMap(\.text.templatePaths).compactMap { path in
            if case .endpoint(.region, let name) = path { name } else { nil }
        }
    }

    /// Whether it says something about a region in which the application is not running.
    package var needsNoApplication: Bool { isAboutPrecautions || uses.kind == .steering }

    /// The hook without which an agent cannot run it; `nil` if any agent can.
    package var requiredHook: HookName? {
        uses.kind == .hook ? with.text("hook").map { HookName($0) } : uses.kind?.ownersHook(with)
    }
}
