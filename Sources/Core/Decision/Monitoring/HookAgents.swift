import Domain
import Runbook

extension Monitoring {
    /// The agents that run hooks for the application's runbooks. An absent agent is awaited until it would count as lost.
    func hookAgents(for application: ApplicationID) -> [HookAgent] {
        guard let plan = cluster.applications[application]?.plan else { return [] }
        let gracePeriod = plan.detection.silenceAfter + plan.detection.confirm
        let agents = self.agents(of: plan).filter {
            !$0.isDrained && ($0.isConnected || $0.isExpected(at: now.instant))
        }
        // The first agent that has a hook runs it, and another application's hosts may have a hook of the same name.
        let isForOthers = { (agent: AgentView) in !agent.guarded.isEmpty && !agent.guarded.contains(application) }
        // Steps on a database or its backups belong on the member that leads.
        let ignored: [Bystanders] = plan.regions.map { bystanders(in: $0.id, plan) }
        let rank = { (agent: AgentView) -> Int in
            isForOthers(agent) ? 2 : ignored.contains { $0.contains(agent.id) } ? 1 : 0
        }
        let own: [HookAgent] = agents.sorted { rank($0) < rank($1) }.map { agent in
            HookAgent(
                id: agent.id,
                region: agent.region,
                hooks: hooks(of: agent, for: plan).map(Set.init),
                ledger: agent.hello?.ledger,
                // An embedded agent is silent only while the whole process is suspended.
                awaitedUntil: settings.isStandalone ? nil : agent.awaitedUntil(gracePeriod, at: now.instant)
            )
        }
        return own + delegates(among: own, for: plan)
    }

    /// The agents of `run_from` regions as if they were in the cold region, with the hooks that it lacks (safety contract, 3.6).
    private func delegates(among agents: [HookAgent], for plan: Plan) -> [HookAgent] {
        plan.regions.filter(\.isCold).flatMap { region -> [HookAgent] in
            let own: [[HookName]?] = agentsInService(in: region.id).map { hooks(of: $0, for: plan) }
            let taken: Set<HookName> = Set(own.compactMap(\.self).joined())
            // An agent that has not connected since this controller started may have any hook.
            let arrival: Instant? = agents.filter { $0.region == region.id && $0.hooks == nil }.compactMap(
                \.awaitedUntil
            ).max()
            return agents.filter { $0.region == region.runFrom }.map { agent in
                var delegate: HookAgent = agent
                delegate.region = region.id
                delegate.hooks?.subtract(taken)
                // Data must not be restored on the witness because the host that it is meant for is down.
                if own.contains(nil) { delegate.hooks = delegate.hooks?.filter { !$0.isBuiltin } }
                if let arrival, arrival > now.instant { delegate.awaitedUntil = delegate.awaitedUntil ?? arrival }
                return delegate
            }
        }
    }
}
