import AgentCore
import Domain
import Runbook

/// The hosts: what happens to them, and the effects of their agents' state machines.
extension Cluster {
    func addAgent(
        _ id: AgentID,
        in region: RegionID,
        guarding application: ApplicationID? = "app",
        hooks: [HookName] = ["deploy"]
    ) {
        let agent = SimulatedAgent(id: id, region: region, guarding: application)
        agent.hooks = hooks
        agents[id] = agent
        start(agent)
    }

    private func start(_ agent: SimulatedAgent) {
        agent.start(at: now)
        deliver(agent, .started)
        connect(agent)
    }

    func connect(_ agent: SimulatedAgent) {
        guard isControllerUp, agent.isUp, !cutOff.contains(agent.region), !deaf.contains(agent.region),
            !agent.isConnected
        else { return }
        agent.isConnected = true
        handle(.agentConnected(agent.id, agent.region))
        handle(.agentMessageReceived(agent.id, agent.region, .hello(agent.hello)))
        deliver(agent, .connected("c1"))
    }

    /// The agent says again what its host has, after a change.
    func introduce(_ id: AgentID, _ change: (SimulatedAgent) -> Void) {
        guard let agent = agents[id] else { return }
        change(agent)
        handle(.agentMessageReceived(agent.id, agent.region, .hello(agent.hello)))
    }

    /// Returns when the first set of guarantors has settled.
    func enablePromises() {
        for id in agents.keys.sorted() { introduce(id) { $0.givesPromises = true } }
        run(for: .seconds(20))
    }

    /// Power loss: services and agents are gone at once.
    func kill(_ region: RegionID) {
        serving.remove(region)
        for agent in agents.values where agent.region == region {
            agent.kill()
            disconnect(agent)
        }
    }

    /// One host is gone; its region runs on.
    func kill(agent id: AgentID) {
        guard let agent = agents[id] else { return }
        agent.kill()
        disconnect(agent)
    }

    func revive(agent id: AgentID) {
        if let agent = agents[id] { start(agent) }
    }

    func revive(_ region: RegionID) {
        serving.insert(region)
        for agent in agents.values.sorted(by: { $0.id < $1.id }) where agent.region == region { start(agent) }
    }

    /// The controller hears no agent of the region. The region itself is healthy, and is seen up.
    func deafen(to region: RegionID) {
        deaf.insert(region)
        for agent in agents.values where agent.region == region { disconnect(agent) }
    }

    func hear(_ region: RegionID) {
        deaf.remove(region)
        for agent in agents.values.sorted(by: { $0.id < $1.id }) where agent.region == region { connect(agent) }
    }

    /// The region keeps running, but is unreachable.
    func isolate(_ region: RegionID) {
        cutOff.insert(region)
        serving.remove(region)
        for agent in agents.values where agent.region == region { disconnect(agent) }
    }

    func rejoin(_ region: RegionID) {
        cutOff.remove(region)
        serving.insert(region)
        for agent in agents.values.sorted(by: { $0.id < $1.id }) where agent.region == region { connect(agent) }
    }

    /// An agent finds its closed fence open: another program has opened it.
    func findFenceOpen(of id: AgentID) {
        if let agent = agents[id] { deliver(agent, .fenceClosedAgain("app", .wasOpen)) }
    }

    private func disconnect(_ agent: SimulatedAgent) {
        agent.isConnected = false
        handle(.agentDisconnected(agent.id))
    }

    func deliver(_ agent: SimulatedAgent, _ event: AgentMachine.Event) {
        guard agent.isUp else { return }
        for effect in agent.handle(event, at: now) { carryOut(effect, for: agent) }
    }

    private func carryOut(_ effect: AgentMachine.Effect, for agent: SimulatedAgent) {
        let life = agent.life
        func later(_ delay: Duration, _ event: @escaping () -> AgentMachine.Event) {
            after(delay) { if agent.life == life { self.deliver(agent, event()) } }
        }
        switch effect {
        case .run(let key, let check):
            later(.milliseconds(20)) { .checkEnded(key, self.observe(check, by: agent)) }
        case .send(let message, _):
            guard agent.isConnected, !cutOff.contains(agent.region) else { return }
            after(messageDelay) { self.handle(.agentMessageReceived(agent.id, agent.region, message)) }
        case .ask(var outcome):
            if let peer = agents[outcome.guarantor.agent], peer.isUp,
                cutOff.isDisjoint(with: [agent.region, peer.region])
            {
                outcome.answer = peer.answer(outcome.request, of: agent.id, at: now)
            }
            later(.milliseconds(20)) { [outcome] in .guarantorAnswered(outcome) }
        case .remember(let seen): agent.remember(seen)
        case .saveLeaseForSuccessor: break
        case .close(let application):
            later(agent.fenceTakes) {
                agent.mayWrite = false
                return .leaseHolderEvent(application, .fenceClosed)
            }
        case .closeAgain(let application):
            later(agent.fenceTakes) { .fenceClosedAgain(application, .wasClosed) }
        case .open(let application, let deadline), .extend(let application, let deadline):
            agent.mayWrite = true
            later(.milliseconds(10)) { .leaseHolderEvent(application, .fenceOpened(until: deadline)) }
        case .sendAfterFence(_, let message, _):
            guard agent.isConnected, !cutOff.contains(agent.region) else { return }
            after(.milliseconds(20)) { self.handle(.agentMessageReceived(agent.id, agent.region, message)) }
        case .carryOut(let request):
            deeds.append("\(request.purpose.rawValue) hook \(request.hook) on \(agent.id) epoch \(request.epoch)")
            agent.begin(request)
            if request.purpose == .run, agent.openHook != nil { return }
            later(.milliseconds(200)) {
                .hookEnded(HookStatus(key: request.key, state: agent.state(of: request), printed: agent.printed))
            }
        case .release(let application, let permit):
            later(.milliseconds(10)) {
                .leaseHolderEvent(application, .releaseEnded(permit, isConfirmed: agent.reachesDatabase))
            }
        case .stopHook: break
        }
    }

    private func observe(_ check: AssignedCheck, by agent: SimulatedAgent) -> Observation {
        if check.subject != agent.region { outsideProbes[agent.id, default: 0] += 1 }
        let needed = check.uses.kind?.ownersHook(check.with)
        guard !unrunnable.contains(check.check), needed.map(agent.hooks.contains) ?? true else {
            return Observation(outcome: .notRun, summary: "no such hook", took: .zero)
        }
        let region = agent.region
        if check.uses == "backup" { return backups.observation(of: check.with["backup"]?.scalarText ?? "", in: region) }
        let isSeen =
            serving.contains(check.subject) && !(blindTo[region]?.contains(check.subject) ?? false)
            && !(cutOff.contains(region) && check.subject != region)
            && failingOn[agent.id] != check.check
            && !failing.contains(check.check) && !(check.check == "ready" && unready.contains(check.subject))
        var observation = Observation(
            outcome: isSeen ? .passed : .failed,
            summary: isSeen ? "200" : "refused",
            took: .milliseconds(20),
            figures: check.check == "lag" ? figures(of: check.subject, by: agent) : [:]
        )
        if check.uses == "postgres", !unsupervised.contains(region), !databaseClients.contains(agent.id) {
            (observation.isSupervised, observation.serverFault) = (true, serverFaults[region])
            if let fault = observation.serverFault { observation.outcome = fault == .blocked ? .passed : .failed }
        }
        observation.lookback = lookbacks[check.check]
        observation.notes = checkNotes[check.subject]
        if check.check == "lag" { observation.findings = findings[check.subject] }
        return isSeen && warning.contains(check.check) ? observation.warning("it ends soon") : observation
    }

    private func figures(of region: RegionID, by agent: SimulatedAgent) -> [String: Double] {
        var figures = logs[region, default: [:]]
        figures[.lag] = gauges[region]
        figures = agent.log ?? figures
        return Dictionary(uniqueKeysWithValues: figures.map { ($0.key.rawValue, $0.value) })
    }
}
