import Domain

extension FindingCode {
    package static let failoverBound: FindingCode = "failover-bound"
    package static let rtoUnreachable: FindingCode = "rto-unreachable"
    package static let rtoAtRisk: FindingCode = "rto-at-risk"
    package static let rpoHoldsFailovers: FindingCode = "rpo-holds-failovers"
    package static let noObjective: FindingCode = "no-objective"
    package static let lossNotMeasured: FindingCode = "loss-not-measured"
    package static let cannotMeasure: FindingCode = "cannot-measure"
    package static let ownBackupsOnly: FindingCode = "own-backups-only"
    package static let unknownBackup: FindingCode = "unknown-backup"
    package static let backupInOneRegion: FindingCode = "backup-in-one-region"
    package static let backupAllowsLoss: FindingCode = "backup-allows-loss"
    package static let backupNeverTested: FindingCode = "backup-never-tested"
}

/// Compares the times that the plan can reach with its objectives.
struct ObjectiveRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        let failovers = context.runbooks.filter { $0.scenario.movesRegion && !context.isPlannedMove($0.scenario) }
        let general: [Finding] =
            objectives(of: context.plan) + rpo(failovers, context) + failovers.flatMap { bound(of: $0, context) }
        return general + context.runbooks.compactMap { repair(by: $0, context.plan.objectives(of: $0.scenario)) }
            + context.runbooks.compactMap { runbook in
                runbook.scenario.objectives == nil
                    ? nil
                    : contradiction(in: context.plan.objectives(of: runbook.scenario), at: runbook.path["objectives"])
            }
    }

    private func repair(by runbook: LintRunbook, _ objectives: Objectives) -> Finding? {
        let scenario = runbook.scenario
        guard !scenario.movesRegion, !scenario.when.verdicts.isEmpty, let limit = objectives.maxTolerableDowntime else {
            return nil
        }
        let longest = (scenario.when.standing ?? .zero) + RunbookBound(scenario.runbook.untilServed).longest
        guard longest > limit else { return nil }
        let message = """
            in the worst case the repair takes \(longest.rounded), longer than the maximum tolerable downtime of \(limit.text); \
            shorten the steps' time-outs and tries, so that operators are paged in time
            """
        return Finding(.warning, .rtoAtRisk, at: runbook.path, message)
    }

    /// What a region wrote after its last report counts as lost, up to the end of the last lease that it may hold
    /// (safety contract, 3.2). So the gate may deny what the standby's own lag would allow.
    private func rpo(_ failovers: [LintRunbook], _ context: LintContext) -> [Finding] {
        let (plan, roundTrip) = (context.plan, context.facts.roundTrip)
        let commits = failovers.compactMap { FailoverBound(plan: plan, scenario: $0.scenario, roundTrip: roundTrip) }
            .map(\.commitWhenSilent)
        let gauges = plan.gauges(of: .replicationLag).filter { !$0.isAboutBackups }
        guard let rpo = plan.failoverObjectives.rpo, let commit = commits.max(), let every = gauges.map(\.every).max()
        else {
            return []
        }
        let counted = every + plan.detection.reportEvery * 2 + roundTrip + commit + plan.maxHold
        guard counted > rpo else { return [] }
        let message = """
            the rpo of \(rpo.text) may hold failovers even if the standby is up to date: up to \(counted.rounded) of a failed \
            region's writes count as lost, because it may write until its last lease ends; increase the rpo, or shorten the \
            times of detection
            """
        return [Finding(.warning, .rpoHoldsFailovers, at: PlanPath.root["objectives"]["rpo"], message)]
    }

    private func contradiction(in objectives: Objectives, at path: PlanPath) -> Finding? {
        guard let rto = objectives.rto, let longest = objectives.maxTolerableDowntime, rto > longest else { return nil }
        let message =
            "an RTO of \(rto.text) is longer than the maximum tolerable downtime of \(longest.text); shorten it"
        return Finding(.error, .rtoUnreachable, at: path["rto"], message)
    }

    private func objectives(of plan: Plan) -> [Finding] {
        let (objectives, path) = (plan.failoverObjectives, PlanPath.root["objectives"])
        var findings: [Finding] = [contradiction(in: plan.objectives, at: path)].compactMap(\.self)
        if objectives.rto == nil {
            findings.append(Finding(.note, .noObjective, at: path, "there is no rto, so no recovery counts as late"))
        }
        if objectives.rpo == nil {
            let message = "there is no rpo, so no failover is held because of data loss"
            findings.append(Finding(.note, .noObjective, at: path, message))
        }
        return findings
    }

    private func bound(of runbook: LintRunbook, _ context: LintContext) -> [Finding] {
        let (plan, scenario) = (context.plan, runbook.scenario)
        guard let bound = RecoveryBound(plan: plan, scenario: scenario, roundTrip: context.facts.roundTrip) else {
            let message = "there is no upper bound for the time until this scenario moves the application"
            return [Finding(.note, .failoverBound, at: runbook.path, message)]
        }
        let objectives = plan.objectives(of: scenario)
        let slow =
            rto(bound, runbook, objectives) ?? rtoAfterPlannedStop(bound, runbook, objectives)
            ?? shortApprovalTime(bound, runbook, objectives)
        let rest =
            bound.timeForOperators(by: objectives).map { "; that leaves operators \($0.text) of the RTO" } ?? ""
        return [Finding(.note, .failoverBound, at: runbook.path, text(bound) + rest)] + [slow].compactMap { $0 }
    }

    /// At night an operator needs time to wake up, read and think.
    private func shortApprovalTime(_ bound: RecoveryBound, _ runbook: LintRunbook, _ objectives: Objectives) -> Finding?
    {
        guard let rto = objectives.rto, let rest = bound.timeForOperators(by: objectives),
            rest < min(.seconds(600), rto / 4)
        else { return nil }
        let message = """
            in the worst case operators have only \(rest.text) to answer within the RTO of \(rto.text); shorten the steps' time-outs and \
            tries, or write mode: automatic
            """
        return Finding(.warning, .rtoAtRisk, at: runbook.path, message)
    }

    private func text(_ bound: RecoveryBound) -> String {
        let approvalNote = bound.waitsForPeople ? " plus operator response time" : ""
        let failover = bound.failover
        let resolvers = bound.cached > .zero ? ", and resolvers use the old address for up to \(bound.cached.text)" : ""
        return """
            if the active region fails and the target is ready, the application moves within \(failover.commit.rounded) \
            (\(failover.commitWhenSilent.rounded) if the agents there are silent\(plannedStop(failover))); the runbook then \
            takes at most \(bound.runbook.longest.rounded)\(approvalNote)\(resolvers)
            """
    }

    private func plannedStop(_ bound: FailoverBound) -> String {
        guard bound.commitAfterPlannedStop > bound.commit else { return "" }
        return ", \(bound.commitAfterPlannedStop.rounded) while a controller restarts"
    }

    private func rtoAfterPlannedStop(
        _ bound: RecoveryBound,
        _ runbook: LintRunbook,
        _ objectives: Objectives
    ) -> Finding? {
        guard let rto = objectives.rto, bound.maxAfterPlannedStop > rto else { return nil }
        let message = """
            a region that fails during a planned restart of a controller may take \(bound.maxAfterPlannedStop.rounded), longer than \
            the RTO of \(rto.text); shorten lease.handover, and end a restart of controllers within it
            """
        return Finding(.warning, .rtoAtRisk, at: runbook.path, message)
    }

    private func rto(_ bound: RecoveryBound, _ runbook: LintRunbook, _ objectives: Objectives) -> Finding? {
        guard let rto = objectives.rto, bound.longest > rto else { return nil }
        if bound.failover.commit > rto {
            let message = """
                the RTO of \(rto.text) cannot be met: the failover alone may take \(bound.failover.commit.rounded); \
                shorten the times of detection, or lengthen the RTO
                """
            return Finding(.error, .rtoUnreachable, at: runbook.path, message)
        }
        let message = """
            in the worst case recovery takes \(bound.longest.rounded), longer than the RTO of \(rto.text); \
            shorten the steps' time-outs and tries, or lengthen the RTO
            """
        return Finding(.warning, .rtoAtRisk, at: runbook.path, message)
    }
}

extension Duration {
    /// Rounded up to whole seconds, since a bound must not be rounded down.
    fileprivate var rounded: String { Duration.seconds((wholeMilliseconds + 999) / 1000).text }
}

/// An RPO is enforced only if a check measures replication lag.
struct GaugeRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        let gauges = context.plan.gauges(of: .replicationLag)
        return gauges.flatMap(defects) + (gauges.isEmpty ? unkept(context.plan) : [])
    }

    private func unkept(_ plan: Plan) -> [Finding] {
        guard let rpo = plan.failoverObjectives.rpo, rpo > .zero else { return [] }
        guard !plan.isSingleSite else {
            let message =
                "no check watches the backups, so the loss of a restore is unknown; add a check that uses backup"
            return [Finding(.warning, .lossNotMeasured, at: PlanPath.root["objectives"]["rpo"], message)]
        }
        let message = """
            no check measures how far a standby is behind, so a failover may start although its loss is unknown; \
            add a check postgres.replication, add measures: \(Self.lag) to another check that measures it, or remove the \
            rpo if there is no data
            """
        return [Finding(.warning, .lossNotMeasured, at: PlanPath.root["objectives"]["rpo"], message)]
    }

    private func defects(_ check: CheckDefinition) -> [Finding] {
        let path = LintContext.checks[check.id]
        var findings: [Finding] = []
        if check.uses.kind?.canMeasureLoss != true {
            let message = """
                \(check.uses) cannot measure that; use postgres.replication, backup, cloudwatch.metric, or a hook that prints \
                | \(ReplicationFigure.lag.rawValue)=NUMBER
                """
            findings.append(Finding(.error, .cannotMeasure, at: path["measures"], message))
        }
        if check.isLagMetric, check.with.text("statistic") != "Maximum" {
            let message = "only the worst lag of a period bounds the loss; write statistic: Maximum"
            findings.append(Finding(.error, .cannotMeasure, at: path["with"], message))
        }
        if !check.from.contains(.local) {
            let message = "only the standby's own region can measure this; write from: [local]"
            findings.append(Finding(.error, .cannotMeasure, at: path["from"], message))
        }
        return findings
    }

    private static let lag = CheckDefinition.Measure.replicationLag.rawValue
}

/// Backups must outlive their region, be recent enough, and be known to work.
struct BackupRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.plan.checks.filter(\.isAboutBackups).flatMap { check -> [Finding] in
            let path = LintContext.checks[check.id]
            let groups: [[Finding]] = [
                places(of: check, at: path), absences(of: check, at: path, context),
                age(of: check, at: path, context.plan.objectives), tests(of: check, at: path, context),
            ]
            return Array(groups.joined())
        }
    }

    private func places(of check: CheckDefinition, at path: PlanPath) -> [Finding] {
        guard check.from.contains(.vantage) else { return [] }
        let message =
            "agents of other regions would check their own backups instead of this region's; write from: [local]"
        return [Finding(.error, .ownBackupsOnly, at: path["from"], message)]
    }

    /// An agent that can test a backup has it.
    private func absences(of check: CheckDefinition, at path: PlanPath, _ context: LintContext) -> [Finding] {
        guard let agents = context.facts.agents, let name = check.with.text("backup") else { return [] }
        let owners = Set(
            (agents + context.delegates).filter { $0.hooks.contains(BackupAction.test.hook(for: BackupName(name))) }
                .map(\.region)
        )
        let path = path["with"]["backup"]
        guard !owners.isDisjoint(with: context.servingRegions.map(\.id)) else {
            let remedy = name.suggestion(among: AgentNoun.backup.names(in: agents.flatMap(\.hooks)))
            let advice = remedy ?? "add them to \(context.agentFile("an agent.yaml in each serving region"))"
            let message = "no agent has the backups \(name); \(advice)"
            return [Finding(.error, .unknownBackup, at: path, message)]
        }
        return context.servingRegions.filter { !owners.contains($0.id) }.map { region in
            let message = """
                no agent in \(region.id) has the backups \(name), so they may be lost together with the data; copy them there, \
                and add them to an agent.yaml
                """
            return Finding(.warning, .backupInOneRegion, at: path, message)
        }
    }

    private func age(of check: CheckDefinition, at path: PlanPath, _ objectives: Objectives) -> [Finding] {
        let age = check.with.text("age_above").flatMap { Duration(text: $0) }
        guard let rpo = objectives.rpo, let age, age > rpo else { return [] }
        let message = """
            a restore may lose \(age.text) without a warning, but the rpo is \(rpo.text); archive the WAL, or \
            make backups more often and remove age_above
            """
        return [Finding(.warning, .backupAllowsLoss, at: path["with"]["age_above"], message)]
    }

    private func tests(of check: CheckDefinition, at path: PlanPath, _ context: LintContext) -> [Finding] {
        guard let name = check.with.text("backup") else { return [] }
        let tests =
            context.runbooks.flatMap { $0.steps(.backup(.test)) }
            + context.rehearsals.flatMap { $0.steps(.backup(.restore)) }
        guard !tests.contains(where: { $0.step.action.with.text("backup") == name }) else { return [] }
        let message =
            "no scenario tests whether the backups \(name) can be restored; add one with the step \(BackupAction.test.name)"
        return [Finding(.warning, .backupNeverTested, at: path["with"]["backup"], message)]
    }
}
