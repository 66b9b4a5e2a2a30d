import Domain
import Runbook

// A cold standby. The first witness builds it, and two sets of backups are restored there.
extension Setting {
    var coldStandby: RegionID? { regions.first { $0.isCold && $0.role == .standby }?.id }

    /// The region whose agents build the cold standby.
    var builder: RegionID? { regions.first { $0.role == .witness }?.id }

    func isCold(_ region: RegionID) -> Bool { regions.contains { $0.id == region && $0.isCold } }

    /// The hooks of a region's agents.
    func hooks(in region: RegionID) -> [HookName] {
        guard let coldStandby else { return SimulatedHooks.names }
        let restores: [HookName] = Self.backups.flatMap { name in
            BackupAction.allCases.map { $0.hook(for: BackupName(name)) }
        }
        return region == coldStandby ? restores : restores + SimulatedHooks.names + ["teardown"]
    }

    /// The plan with backups in place of replication, and with the standby's address from the step that builds it.
    func plan(_ warm: Plan, withCold standby: RegionID) -> Plan {
        var plan: Plan = warm
        let address: String = "{{steps.deploy.outputs.address}}"
        for (index, region) in regions.enumerated() where region.isCold {
            plan.regions[index].standby = .cold
            if region.id == standby { plan.regions[index].endpoints["web"] = "http://\(address)" }
        }
        plan.dns[0].records[0].values[standby] = [address]
        plan.checks.removeAll { $0.measures != nil }
        plan.checks += Self.backups.map { name in
            CheckDefinition(
                id: CheckID(name),
                uses: "backup",
                with: ["backup": .text(name)],
                every: .seconds(2),
                timeout: .seconds(1)
            )
        }
        let restores: [Step] = Self.backups.map { name in
            Step(
                id: StepID(name),
                action: Action(uses: "backup.restore", with: ["region": "{{target}}", "backup": .text(name)])
            )
        }
        let deploy = Step(
            id: "deploy",
            action: Self.inTarget("deploy"),
            needs: restores.map(\.id),
            outputs: ["address"]
        )
        plan.scenarios[0].runbook =
            restores + [deploy] + warm.scenarios[0].runbook.filter { ["activate", "dns"].contains($0.id) }
        if let index = plan.scenarios.firstIndex(where: { !$0.movesRegion }) {
            var teardown = Step(id: "teardown", action: Self.inTarget("teardown"))
            teardown.isTeardown = true
            plan.scenarios[index].runbook = restores + [deploy, teardown]
            plan.drills[0].rehearses = standby
        }
        return plan.withBackupDefaults().withColdDefaults()
    }

    private static func inTarget(_ hook: String) -> Action {
        Action(uses: "hook", with: ["region": "{{target}}", "hook": .text(hook)])
    }

    private static let backups: [String] = ["database", "files"]
}

extension World {
    /// Applies the effect of a hook that has run to its end. A region that is not ready cannot be built.
    func finish(_ request: HookRequest, on agent: AgentID, as state: HookStatus.State) -> HookStatus.State {
        if let infrastructure, request.hook == PostgresServers.hook(.promote), let host = self.agent(agent) {
            return infrastructure.servers.promote(in: host.region, isRollback: request.parameters["rollback"] != nil)
        }
        if request.hook == PostgresServers.hook(.fence) { return .succeeded(outputs: ["lsn": "0/0"]) }
        guard case .succeeded = state, let region = setting.coldStandby, request.parameters["target"] == region.rawValue
        else { return state }
        let place = Place(application: request.application, region: region)
        if request.hook == "teardown" { services.unbuilt.insert(place) }
        guard request.hook == "deploy" else { return state }
        guard services.isReady(request.application, in: region) else {
            return .failed(exitCode: 1, summary: "quota exceeded")
        }
        services.unbuilt.remove(place)
        if request.parameters["kind"] != ExecutionHeader.Kind.drill.rawValue,
            !agents.contains(where: { $0.region == region })
        {
            services.unfenced.insert(place)
            happen(.fenceOpened(request.application, region, agent))
        }
        return .succeeded(outputs: ["address": setting.address(of: region)])
    }

    /// A stall affects only the backups of files, so that the two sets differ. A witness sees those of the cold standby.
    func probe(backups check: AssignedCheck) -> Observation {
        let region: RegionID =
            setting.databaseRegions.contains(check.subject) ? check.subject : setting.coldStandby ?? check.subject
        let age: Duration = check.check == "files" ? customers(of: check.application)?.lag(in: region) ?? .zero : .zero
        return Observation(
            outcome: .passed,
            summary: "restorable",
            took: .milliseconds(2),
            figures: [ReplicationFigure.restorable.rawValue: age / .seconds(1)]
        )
    }
}
