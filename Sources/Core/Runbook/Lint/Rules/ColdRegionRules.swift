import Domain

extension FindingCode {
    package static let badColdRegion: FindingCode = "bad-cold-region"
    package static let buildNotVerified: FindingCode = "build-not-verified"
}

/// Some agents must be able to build a cold region, and its loss must be known beforehand (safety contract, 3.6).
struct ColdRegionRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        let moves: [LintRunbook] = context.runbooks.filter { runbook in
            runbook.scenario.movesRegion && !context.coldTargets(of: runbook).isEmpty
        }
        return context.plan.regions.compactMap { placement(of: $0, context.plan) }
            + moves.flatMap { loss(by: $0, context.plan) + verification(in: $0) }
            + (moves + context.rehearsals).flatMap { earlyWaits(in: $0, context.plan) }
    }

    private func placement(of region: PlannedRegion, _ plan: Plan) -> Finding? {
        let path: PlanPath = PlanPath.root["regions"][region.id]
        if region.role == .witness, region.standby != nil {
            return Finding(.error, .badColdRegion, at: path["standby"], "a witness never takes over; remove standby")
        }
        guard let runner = region.runFrom else { return nil }
        guard region.isCold else {
            let message: String = "a warm region runs its own steps; write standby: cold, or remove run_from"
            return Finding(.error, .badColdRegion, at: path["run_from"], message)
        }
        guard plan.region(runner)?.role != .witness else { return nil }
        let message: String =
            "\(runner) is not a witness, and only a witness survives every active region; name a region with role: witness"
        return Finding(.error, .badColdRegion, at: path["run_from"], message)
    }

    private func loss(by runbook: LintRunbook, _ plan: Plan) -> [Finding] {
        let unmeasured: [Step] = plan.unmeasuredRestores(in: runbook.scenario)
        return runbook.steps.filter { unmeasured.contains($0.step) }.map { step, path in
            let name: String = step.action.with.text("backup") ?? "NAME"
            let message: String =
                "the loss of this restore is unknown; restore the latest point, and have a check {uses: backup, with: {backup: \(name)}}"
            return Finding(
                plan.failoverObjectives.rpo == nil ? .warning : .error,
                .lossNotMeasured,
                at: path["with"],
                message
            )
        }
    }

    private func earlyWaits(in runbook: LintRunbook, _ plan: Plan) -> [Finding] {
        let activated: Set<StepID> = runbook.graph.downstream(of: runbook.steps(.activate).map(\.step.id))
        return runbook.steps.compactMap { step, path in
            guard case .check(let id)? = WaitCondition(step.action), !activated.contains(step.id),
                let check = plan.check(id),
                !check.needsNoApplication, !plan.coldGauges.contains(check)
            else { return nil }
            let message: String =
                "the check \(id) does not run in a cold region before it is activated; use http.verify with retry"
            return Finding(.error, .badColdRegion, at: path["with"], message)
        }
    }

    private func verification(in runbook: LintRunbook) -> [Finding] {
        let verifications: [StepID] = runbook.steps(.httpVerify).map(\.step.id)
        return runbook.steps(.dnsFailover).compactMap { step, path in
            guard runbook.graph.upstream(of: step.id).isDisjoint(with: verifications) else { return nil }
            let message: String =
                "sends clients to a region that was just built and is untested; add an http.verify step to its needs"
            return Finding(.warning, .buildNotVerified, at: path["needs"], message)
        }
    }
}

/// An address that comes from a step's output must be known before anything uses it.
struct BuiltAddressRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        let declared: [Finding] = context.plan.regions.flatMap { region in
            addresses(of: region, context.plan).flatMap { origin(of: $0.text, at: $0.path, in: region, context) }
                + unchecked(region, context.plan)
        }
        guard !declared.contains(where: { $0.severity == .error }) else { return declared }
        let used: [Finding] = context.runbooks.flatMap { runbook in
            context.coldTargets(of: runbook).filter(\.isColdStandby).flatMap { region in
                runbook.uses.flatMap { order(of: $0, in: region, context) }
            }
        }
        return declared + used + context.plan.dns.compactMap(steering)
    }

    private func addresses(of region: PlannedRegion, _ plan: Plan) -> [(text: String, path: PlanPath)] {
        var found: [(text: String, path: PlanPath)] = region.endpoints.sorted { $0.key < $1.key }.map {
            ($0.value, PlanPath.root["regions"][region.id]["endpoints"][$0.key])
        }
        for group in plan.dns {
            for (index, record) in group.records.enumerated() {
                let path: PlanPath = LintContext.dns[group.id]["records"][index]["values"][region.id]
                for value in record.values[region.id] ?? [] { found.append((value, path)) }
            }
        }
        return found.filter { $0.text.contains("{{") }
    }

    private func origin(of text: String, at path: PlanPath, in region: PlannedRegion, _ context: LintContext)
        -> [Finding]
    {
        let values: [TemplatePath] = text.templatePaths
        let areOutputs: Bool = values.allSatisfy { if case .output = $0 { true } else { false } }
        guard region.isColdStandby, !values.isEmpty, areOutputs else {
            let message: String =
                "only {{steps.ID.outputs.NAME}} can be used here, and only for a standby with standby: cold; write the value"
            return [Finding(.error, .badTemplate, at: path, message)]
        }
        return context.plan.scenarios(movingTo: region.id).flatMap { scenario in
            values.compactMap { value -> Finding? in
                guard case .output(let id, let name) = value,
                    !scenario.runbook.contains(where: { $0.id == id && $0.outputs.contains(name) })
                else { return nil }
                let message: String =
                    "\(scenario.id) can move to \(region.id), but has no step \(id) with outputs: [\(name)]; add it"
                return Finding(.error, .unknownOutput, at: path, message)
            }
        }
    }

    private func unchecked(_ region: PlannedRegion, _ plan: Plan) -> [Finding] {
        let missing: [String] = plan.checks.flatMap(\.endpointNames).unique.filter { region.endpoints[$0] == nil }
        guard region.isColdStandby, !missing.isEmpty else { return [] }
        let message: String =
            "\(region.id) is cold and has no endpoint \(missing.joined(separator: ", ")), so checks cannot monitor it once it is built; add endpoints, which may use step outputs"
        return [Finding(.warning, .buildNotVerified, at: PlanPath.root["regions"][region.id], message)]
    }

    private func order(of use: LintUse, in region: PlannedRegion, _ context: LintContext) -> [Finding] {
        var needed: [String] = []
        for (text, path) in use.texts {
            for case .endpoint(.target, let name) in text.templatePaths {
                guard let endpoint = region.endpoints[name] else {
                    return [
                        Finding(
                            .error,
                            .unknownEndpoint,
                            at: path,
                            "no endpoint \(name) in \(region.id); add it under regions"
                        )
                    ]
                }
                needed.append(endpoint)
            }
        }
        if case .step(let runbook, _) = use.templates, runbook.scenario.movesRegion,
            use.name == ControllerStep.dnsFailover.rawValue, let name = use.parameters.text("record")
        {
            needed += (context.plan.dnsGroup(DNSGroupID(name))?.records ?? []).flatMap { $0.values[region.id] ?? [] }
        }
        return needed.flatMap(\.templatePaths).unique.compactMap {
            $0.finding(in: use.templates, at: use.path["with"], context)
        }
    }

    private func steering(of group: DNSGroup) -> Finding? {
        let values: [String] = group.records.flatMap { $0.values.values.joined() }
        guard group.isSteered, values.contains(where: { $0.contains("{{") }) else { return nil }
        let message: String =
            "steered records are written beforehand, so they cannot use step outputs; write fixed values, or remove steered"
        return Finding(.error, .cannotSteer, at: LintContext.dns[group.id]["with"]["steered"], message)
    }
}

extension PlannedRegion {
    /// Whether it may not exist yet. A cold home region does.
    var isColdStandby: Bool { isCold && role == .standby }
}

extension LintContext {
    /// The cold standbys that are known to have no agents.
    var emptyColdRegions: [RegionID] {
        guard let agents = facts.agents else { return [] }
        return plan.regions.filter(\.isColdStandby).map(\.id).filter { region in
            facts.silentAgents[region] == nil && !agents.contains { $0.region == region }
        }
    }

    /// The agents of `run_from` regions as if they were in the cold region, with the hooks that it lacks.
    var delegates: [LintFacts.Agent] {
        let agents: [LintFacts.Agent] = facts.agents ?? []
        return plan.regions.filter(\.isCold).flatMap { region -> [LintFacts.Agent] in
            let own: Set<HookName> = Set(agents.filter { $0.region == region.id }.flatMap(\.hooks))
            return agents.filter { $0.region == region.runFrom }.map { agent in
                var delegate: LintFacts.Agent = agent
                delegate.region = region.id
                delegate.hooks.removeAll(where: own.contains)
                return delegate
            }
        }
    }

    /// The cold regions that the runbook builds, in a move or a rehearsal.
    fileprivate func coldTargets(of runbook: LintRunbook) -> [PlannedRegion] {
        plan.regions.filter(\.isCold).filter { region in
            plan.regions(rehearsedBy: runbook.scenario.id).contains(region.id)
                || plan.scenarios(movingTo: region.id).contains { $0.id == runbook.scenario.id }
        }
    }
}
