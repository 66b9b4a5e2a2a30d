import Domain

extension Scenario {
    /// The place of the `activate` step that a runbook gets by default, and the runbook with it; `nil` if it needs none.
    ///
    /// After a failover `/active` answers 200 only from the runbook's `activate` step on (safety contract, 3.1). A
    /// runbook that moves the application and has no such step gets one just before its first DNS step, so that clients
    /// who are routed to the target find it active. Without a DNS step it is `/active` itself that routes clients
    /// there, so the step comes after all that they need.
    package func withDefaultActivation() -> (scenario: Scenario, index: Int)? {
        guard movesRegion, !runbook.contains(where: { $0.action.uses.kind == .activate }) else {
            return nil
        }
        let graph = StepGraph(runbook)
        let dnsSteps = runbook.filter { $0.action.controllerStep == .dnsFailover }.map(\.id)
        let later = graph.downstream(of: dnsSteps)
        let first = runbook.firstIndex { dnsSteps.contains($0.id) && !later.contains($0.id) }
        let step = Step(
            id: freeName,
            action: Action(uses: Use(.activate)),
            needs: first.map { runbook[$0].needs } ?? StepGraph(stepsForClients).last,
            timeout: StepKind.activate.entry.defaultTimeout
        )
        var scenario = self
        // Nothing that it needs is a DNS step, so that every DNS step can need it without a cycle.
        for index in runbook.indices where dnsSteps.contains(runbook[index].id) {
            scenario.runbook[index].needs.append(step.id)
        }
        let index = first ?? runbook.count
        scenario.runbook.insert(step, at: index)
        return (scenario, index)
    }

    /// All steps except those that create standbys, which may take hours, restart a fenced server or send
    /// notifications, unless another step needs them.
    private var stepsForClients: [Step] {
        let own = runbook.filter { !$0.action.isIrrelevantToClients && !repeatsFence($0) }.map(\.id)
        let needed = StepGraph(runbook).upstream(of: own).union(own)
        return runbook.filter { needed.contains($0.id) }
    }

    /// Whether it is optional, and fences a server whose writes an earlier step has certainly ended.
    private func repeatsFence(_ step: Step) -> Bool {
        step.action.databaseAction == .fence && step.onFailure == .continue
            && runbook.contains { earlier in
                step.needs.contains(earlier.id) && earlier.action.databaseAction == .fence
                    && earlier.action.server == step.action.server && earlier.onFailure != .continue
                    && earlier.condition == nil
            }
    }

    /// A required input for each one that the runbook reads, typed by the parameter that it fills; `nil` if it reads none.
    package var implicitInputs: [ScenarioInput]? {
        var types: [String: ScenarioInput.ValueType] = [:]
        let uses = LintRunbook(self).uses
        let conditions: [TemplatePath] = runbook.compactMap(\.condition).flatMap { (try? Condition($0))?.paths ?? [] }
        let templates: [TemplatePath] = uses.flatMap(\.texts).flatMap { (try? Template($0.text))?.paths ?? [] }
        for case .input(let name) in conditions + templates { types[name] = .text }
        for use in uses {
            for parameter in use.entry?.parameters ?? [] where parameter.type == .time || parameter.type == .duration {
                guard case .input(let name)? = use.parameters.path(parameter.name) else { continue }
                types[name] = parameter.type == .time ? .time : .duration
            }
        }
        return types.isEmpty ? nil : types.sorted { $0.key < $1.key }.map { ScenarioInput(id: InputID($0), type: $1) }
    }

    private var freeName: StepID {
        let taken = Set(runbook.map(\.id))
        let names = ["activate"] + (2...(runbook.count + 2)).map { "activate-\($0)" }
        return names.map { StepID($0) }.first { !taken.contains($0) } ?? "activate"
    }
}

extension Action {
    fileprivate var isIrrelevantToClients: Bool {
        [.rejoin, .follow].contains(databaseAction) || controllerStep == .notify
    }
}

extension Plan {
    /// The plan with the defaults of its checks of backups.
    ///
    /// The RPO is the default limit on what a restore may lose. If nothing replicates the data to another region, a
    /// failover can only restore a backup, so the backup checks measure its loss.
    package func withBackupDefaults() -> Plan {
        let isMeasured = !gauges(of: .replicationLag).isEmpty
        var plan = self
        for index in checks.indices where checks[index].isAboutBackups {
            if let rpo = objectives.rpo ?? scenarios.compactMap(\.objectives?.rpo).min(),
                checks[index].with["age_above"] == nil
            {
                plan.checks[index].with["age_above"] = .text(rpo.text)
            }
            if !isMeasured { plan.checks[index].measures = .replicationLag }
        }
        return plan
    }
}

extension Plan {
    /// The plan with the check by which agents steer its records, unless it has one of its own.
    package func withSteering() -> Plan {
        guard let group = dns.first(where: \.isSteered), !checks.contains(where: { $0.uses.kind == .steering }) else {
            return self
        }
        var check = CheckKind.steering.defaults
        check.id = "steering"
        check.with["endpoint"] = group.with["endpoint"]
        var plan = self
        plan.checks.append(check)
        return plan
    }
}

extension CheckDefinition {
    /// Whether it checks backups, whose problems do not make a region unfit to serve.
    package var isAboutBackups: Bool { uses.kind == .backup }

    /// Whether it reads the replication lag from a CloudWatch metric.
    package var isLagMetric: Bool { uses.kind == .cloudWatchMetric && measures == .replicationLag }

    /// Whether it checks prerequisites of later recoveries, rather than whether a region could take over now.
    package var isAboutPrecautions: Bool {
        isAboutBackups || uses.kind == .bucket || uses.kind == .cloudFormation
    }
}

extension Plan {
    /// The plan as a standalone run applies it: without leases, and with checks that decide by one local result.
    package var forStandalone: Plan {
        var plan: Plan = self
        plan.fencing = .none
        plan.detection.reportEvery = min(detection.reportEvery, Detection().reportEvery)
        // Without a lease, this check would tell the name servers that no region is active.
        plan.checks.removeAll { $0.uses.kind == .steering }
        for index in plan.checks.indices {
            plan.checks[index].from = [.local]
            (plan.checks[index].downAfter, plan.checks[index].upAfter) = (1, 1)
        }
        for index in scenarios.indices { plan.scenarios[index].mode = .approval }
        return plan
    }
}
