import Domain

// A database fails on a healthy host, at rest or in a planned move (safety contract, 3.11 and 3.12).
extension FaultSchedule {
    /// By then every check has run, and both regions are judged.
    private static var settlingTime: Duration { .seconds(15) }

    /// - Returns: when to do it again.
    func disturbDatabase(for bug: PlantedBug) -> Duration {
        let (source, target): (RegionID, RegionID) = (source, target)
        switch bug {
        case .everyServerFaultIsALoss:
            change { $0.servers.outages[source] = .recovering }
            change(after: Self.settlingTime + .seconds(30)) { $0.servers.outages[source] = .stopped }
        case .lostServersAreIgnored: change { $0.servers.outages[source] = .lost }
        case .freezesAllowRestarts: strike(.ordered(.freeze(.seconds(30)), application))
        case .haltsNeverEnd:
            change { $0.servers.outages[source] = .stopped }
            change(after: Self.settlingTime + .seconds(8)) {
                $0.inject(.regionCutOff(source))
                $0.servers.outages[source] = nil
            }
        case .anyLineageCounts:
            change { $0.servers.diverged = [target] }
            after(Self.settlingTime + .seconds(12)) { self.strike(.powerLoss(source), for: .seconds(60)) }
        case .worstMemberDecides:
            change { $0.members?.stopped = ["b2"] }
            after(Self.settlingTime + .seconds(12)) { self.strike(.powerLoss(source), for: .seconds(90)) }
        case .localRepairIsNotAwaited, .localRepairNeverEnds:
            change {
                $0.members?.isStuck = bug == .localRepairNeverEnds
                if !$0.has(.hostDown("a1")) { $0.inject(.hostDown("a1")) }
            }
        case .sampledLagIsProof:
            change { $0.inject(.slotDropped(target)) }
            move(in: Self.settlingTime + .milliseconds(100))
        default: move(in: Self.settlingTime)
        }
        return .seconds(200)
    }

    /// The target's server dies just before its promotion, or its agent just after it.
    func disturbPromotion(for bug: PlantedBug, on event: WorldEvent) {
        switch (bug, event) {
        case (.downtimeIsUnlimited, .hookSucceeded(let request, _)) where request.hook == PostgresServers.hook(.fence):
            change(after: .zero) { $0.inject(.databaseStopped("b")) }
        case (.silentTargetsAreRolledBack, .hookStarted(let request, "b1"))
        where request.hook == PostgresServers.hook(.promote):
            change(after: .zero) {
                $0.servers.promote(in: "b")
                $0.inject(.agentStopped("b1"))
            }
        default: break
        }
    }

    private func change(after delay: Duration = FaultSchedule.settlingTime, _ body: @escaping (Infrastructure) -> Void)
    {
        after(delay) {
            self.world.infrastructure.map(body)
            self.world.infrastructure?.reconcile()
        }
    }
}

extension Setting {
    static let maxDowntime: Duration = .seconds(20)

    /// The plan with a supervised database, and a planned move that waits for the last write.
    func supervising(_ base: Plan) -> Plan {
        var plan: Plan = base
        for index in plan.checks.indices where plan.checks[index].uses.kind == .postgres {
            plan.checks[index].with[CheckKind.superviseParameter] = true
        }
        let source: Parameters = ["region": "{{source}}", "database": .text(PostgresServers.name.rawValue)]
        var runbook: [Step] = plan.scenarios[0].runbook
        runbook[0].needs = ["fence"]
        runbook[0].action.with["at_least"] = "{{steps.fence.outputs.lsn}}"
        runbook.insert(Step(id: "fence", action: Action(uses: "postgres.fence", with: source), outputs: ["lsn"]), at: 0)
        var switchover = Scenario(
            id: "switchover",
            when: Trigger(verdicts: []),
            mode: .approval,
            movesRegion: true,
            runbook: runbook
        )
        switchover.maxDowntime = Self.maxDowntime
        plan.scenarios.append(switchover)
        return plan
    }
}
