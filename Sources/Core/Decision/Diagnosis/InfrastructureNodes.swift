import Domain
import OperatorAPI

// Regions, and Holdfast's own parts: etcd, controllers, agents and their hosts, certificates and fences.
extension GraphBuilder {
    func node(of region: RegionID) -> Node {
        let planned: PlannedRegion? = state.plan.region(region)
        var node = Node(.region, region, in: region)
        node.label =
            region == active
            ? "active"
            : state.isDormant(region) ? "cold" : planned?.role ?? .witness == .witness ? "witness" : "standby"
        node.leaveUnchecked(because: "no agent reports from there")
        return node
    }

    mutating func addRegion(_ region: RegionID) {
        let (own, planned): (Agents, PlannedRegion?) = (agents(in: region), state.plan.region(region))
        var node: Node = node(of: region)
        if let agent = own.heard.first {
            node.confirm(by: "a report of agent \(agent.id)", at: time(of: agent.heardAt))
        } else if let vote = votes(on: region).first(where: { $0.vote == .up }) {
            node.confirm(by: "the checks from \(vote.region)", at: now.wall)
        } else if hasLiveControlPlane(in: region) {
            node.confirm(by: "its controller or etcd member", at: now.wall)
        }
        node.evidence = own.count == 0 ? [] : ["\(own.heard.count) of \(own.count) agents report"]
        let check: String = planned == nil ? "holdfast controllers" : "holdfast explain \(region)"
        let remedy: Remedy = .manual(
            "restore the \(votes(on: region).contains { $0.vote == .down } ? "" : "agents, the ")hosts or the network of \(region); for details",
            check: check
        )
        let against: [String] = votes(on: region).filter { $0.vote == .down }.map(\.text)
        if own.count == 0 {
            let evidence: [String] = monitoring.assessment(of: region, for: application)?.ownFaults ?? []
            if planned?.isCold == false, !evidence.isEmpty {
                node.mark(
                    .unknown,
                    "\(region) has no agents",
                    evidence: evidence,
                    remedy: .manual("start or undrain an agent there; to list them", check: "holdfast agents")
                )
            }
        } else if isLost(region), isBlind {
            let home: RegionID = diagnosis.settings.region
            let doubt: String =
                "controller \(diagnosis.settings.id) gets no reports from other regions, so the fault may be the network of \(home)"
            node.mark(
                .unknown,
                "\(region) is down\(region == home ? "" : ", or cut off from \(home)")",
                evidence: [doubt],
                remedy: remedy
            )
        } else if isLost(region) {
            node.mark(.failed, "\(region) is down or cut off", evidence: against, remedy: remedy)
        }
        add(node, impact(in: region))
    }

    /// Whether all of its agents are silent, and nothing else shows that it is up.
    private func isLost(_ region: RegionID) -> Bool {
        let (own, votes): (Agents, [VantageVote]) = (agents(in: region), votes(on: region).map(\.vote))
        guard own.silent.count == own.count, !votes.contains(.up),
            !own.silent.contains(where: { diagnosis.isRefused($0.id) || isHeardElsewhere($0) })
        else { return false }
        return votes.contains(.down) && hasJustFallenSilent(region) || !hasLiveControlPlane(in: region)
    }

    /// A lost controller or etcd member is noticed later than lost agents.
    func hasJustFallenSilent(_ region: RegionID) -> Bool {
        let own: Agents = agents(in: region)
        return own.silent.count == own.count
            && !own.silent.allSatisfy { $0.isUnheard(for: .seconds(30), at: now.instant) }
    }

    private func hasLiveControlPlane(in region: RegionID) -> Bool {
        members.all.contains { $0.region == region && $0.probed.state != .unreachable && $0.probed.state != .unlisted }
            || snapshot.controllerSet.everyone.contains {
                snapshot.places[$0]?.region == region && isOnline($0) == true
            }
    }

    /// Other controllers are known only through the store.
    func isOnline(_ controller: ControllerID) -> Bool? {
        controller != diagnosis.settings.id && monitoring.isStoreSilent(at: now)
            ? nil : diagnosis.context.isOnline(controller)
    }

    // MARK: The control plane

    mutating func addControlPlane() {
        for controller in snapshot.controllerSet.everyone { addController(controller) }
        for member in members.all {
            var node = Node(
                .etcdMember,
                member.probed.name,
                in: member.region,
                on: member.region.map {
                    [.of(.region, $0)] + (member.probed.state == .unreachable ? cutLinks(hiding: $0) : [])
                } ?? []
            )
            if member.works { node.confirm(by: "the last probe of etcd", at: now.wall) }
            // They share a host, which is probably what is down.
            let controller: NodeID = .of(.controller, member.probed.name)
            if member.probed.state == .unreachable, graph.hasFailed(controller) { node.dependsOn.append(controller) }
            if let fault = members.fault(of: member) {
                node.mark(
                    member.probed.state == .almostFull ? .degraded : .failed,
                    fault.summary,
                    evidence: [fault.detail].compactMap(\.self),
                    remedy: fault.remedy.command == nil
                        ? .manual("\(fault.remedy.text); then", check: "holdfast controllers") : fault.remedy
                )
            }
            add(node, .failover)
        }

        var store = Node(.store, in: nil, on: graph.ids(of: .etcdMember))
        if let undecided = monitoring.undecided(at: now) {
            let lacksQuorum: Bool = !members.all.isEmpty && !members.hasQuorum
            if !lacksQuorum, !members.faults.contains(where: \.stopsWrites) { store.dependsOn = [] }
            store.mark(
                .failed,
                lacksQuorum ? "etcd has no quorum, so nothing can fail over" : undecided.reason,
                remedy: .inspect("holdfast controllers")
            )
        } else if let link = members.brokenLinks.first {
            store.dependsOn = members.brokenLinks.count <= graph.cutLinks().count ? graph.cutLinks() : []
            store.mark(
                .degraded,
                link.summary,
                evidence: members.brokenLinks.dropFirst().map(\.summary),
                remedy: link.remedy
            )
        } else if monitoring.isStoreSilent(at: now) {
            store.leaveUnchecked(because: "its response is overdue")
        } else {
            store.confirm(by: "its responses to controller \(diagnosis.settings.id)", at: now.wall)
        }
        add(store, store.state == .failed ? .service : .failover)
    }

    private mutating func addController(_ id: ControllerID) {
        let (region, title): (RegionID?, String) = (snapshot.places[id]?.region, "controller \(snapshot.title(of: id))")
        var node = Node(.controller, id, in: region, on: region.map { [.of(.region, $0)] } ?? [])
        switch isOnline(id) {
        case nil: node.leaveUnchecked(because: "the coordination store does not respond")
        case false? where monitoring.health.lastSeenBusy.contains(id):
            node.mark(
                .failed,
                "\(title) is overloaded, down or cut off",
                evidence: ["it was busy when it last reported"],
                remedy: .run(
                    "systemctl status holdfast-controller",
                    explanation: "add CPU if it is running, and otherwise start it; on the host of \(id)"
                )
            )
        case false?:
            node.mark(
                .failed,
                "\(title) is down or cut off",
                remedy: .run(
                    "systemctl start holdfast-controller",
                    explanation: "restart no other controller; on the host of \(id)"
                )
            )
        case true?:
            node.confirm(by: id == diagnosis.settings.id ? "this response" : "its session in the store", at: now.wall)
            node.label = monitoring.knownLeader(at: now) == id ? "leader" : "follower"
            if let defects = monitoring.health(of: id)?.defects, let first = defects.first {
                node.dependsOn = []
                node.mark(
                    .degraded,
                    "\(title) has a problem with \(first.part)",
                    evidence: defects.map(\.displayText),
                    remedy: .manual("repair that; to check the result", check: "holdfast ready")
                )
            }
        }
        add(node, .failover)
    }

    // MARK: Hosts

    /// Adds the first few agents: those with a problem, then those that guard the application.
    mutating func addHosts(in region: RegionID) {
        let own: Agents = agents(in: region)
        let most: Int = DependencyGraph.maxSimilar
        let guarding: [AgentView] = own.heard.filter { $0.lease(of: application) != nil }
        let groups: [[AgentView]] = [
            own.silent.filter { $0.lease(of: application) != nil },
            own.silent.filter { diagnosis.isRefused($0.id) },
            guarding.filter {
                mustBeOpen(in: region) && !$0.isOpen(for: application, at: now.instant)
                    || fence(of: $0).flatMap { $0.defect ?? $0.gap } != nil
            },
            own.heard.filter { $0.hello?.shortages.isEmpty == false }, own.silent, guarding, own.heard, own.awaited,
        ]
        for id in groups.flatMap({ $0.prefix(most).map(\.id) }).unique.prefix(most).sorted() {
            guard let agent = monitoring.agents[id] else { continue }
            let liveness: SystemMap.State =
                own.silent.contains { $0.id == id }
                ? .failed : own.awaited.contains { $0.id == id } ? .unknown : .healthy
            addHost(of: agent, isHeard: liveness == .healthy)
            addAgent(agent, liveness)
            if state.plan.fencing != .none, let lease = agent.lease(of: application) { addFence(of: agent, lease) }
        }
    }

    private mutating func addHost(of agent: AgentView, isHeard: Bool) {
        var host = Node(.host, agent.id, in: agent.region, on: [.of(.region, agent.region)])
        host.leaveUnchecked(because: "its agent does not report")
        if isHeard { host.confirm(by: "a report of its agent", at: time(of: agent.heardAt)) }
        if isHeard, let shortages = agent.hello?.shortages, let first = shortages.first {
            host.mark(
                .degraded,
                "\(first.subject) on the host of agent \(agent.id) runs out",
                evidence: shortages.map { "\($0.subject): \($0.text)" }
                    + databaseContext(in: agent.region).filter { $0.agent == agent.id }.flatMap(\.lines),
                remedy: .manual(
                    "add capacity on the host of \(agent.id); to check the result",
                    check: "holdfast ready \(application)"
                )
            )
        }
        let hasHalted: Bool = agent.region == move?.target && cluster.openRecovery(of: application)?.halt != nil
        add(host, hasHalted ? .recovery : .precaution)
        guard !isHeard, let fault = diagnosis.refused[agent.id] else { return }
        var certificate = Node(.certificate, agent.id, in: agent.region)
        certificate.mark(
            .failed,
            "the certificate of agent \(agent.id) \(fault.summary)",
            remedy: fault.remedy(for: .agent(region: agent.region, id: agent.id))
        )
        add(certificate, .failover)
    }

    private mutating func addAgent(_ agent: AgentView, _ liveness: SystemMap.State) {
        var node = Node(
            .agent,
            agent.id,
            in: agent.region,
            on: [.of(.certificate, agent.id), .of(.host, agent.id)] + cutLinks(hiding: agent.region)
        )
        node.leaveUnchecked(because: "it is restarting or reconnecting")
        if liveness == .healthy { node.confirm(by: "its last report", at: time(of: agent.heardAt)) }
        if liveness == .failed, isHeardElsewhere(agent) {
            let controller: ControllerID = diagnosis.settings.id
            node.mark(
                .unknown,
                "agent \(agent.id) reports to other controllers, but not to \(controller)",
                remedy: .manual("\(snapshot.connecting(to: controller)); to list the agents", check: "holdfast agents")
            )
        } else if liveness == .failed {
            node.mark(
                .failed,
                "agent \(agent.id) is silent in \(agent.region)",
                remedy: .run(
                    "systemctl start holdfast-agent",
                    onHostOf: agent.id,
                    effect: "after starting the host if it is down"
                )
            )
        }
        add(node, agents(in: agent.region).heard.isEmpty ? impact(in: agent.region) : .precaution)
    }

    /// Controllers publish an agent's silence only after a while.
    func isHeardElsewhere(_ agent: AgentView) -> Bool {
        agent.isUnheard(for: monitoring.unheardAfter + state.plan.detection.reportEvery * 2, at: now.instant)
            && snapshot.controllerSet.everyone.contains {
                $0 != diagnosis.settings.id && isOnline($0) == true
                    && monitoring.health(of: $0)?.hears(agent.id, in: agent.region) == true
            }
    }

    private mutating func addFence(of agent: AgentView, _ lease: LeaseReport) {
        // It takes more than one cut link or lost controller to end a lease.
        let lost: [NodeID] =
            graph.cutLinks(at: [agent.region])
            + graph.ids(of: .controller).filter { graph[$0]?.state == .failed || graph[$0]?.state == .unknown }
        let grantors: [NodeID] =
            !diagnosis.context.isMajorityOnline || lost.count > snapshot.controllerSet.everyone.count / 2 ? lost : []
        var node = Node(
            .fence,
            agent.id,
            in: agent.region,
            on: [.of(.agent, agent.id), .of(.host, agent.id)] + grantors
        )
        let remedy: Remedy = .manual("to see why, on the host of \(agent.id)", check: "journalctl -u holdfast-agent")
        if graph[.of(.agent, agent.id)]?.state != .healthy {
            node.leaveUnchecked(because: "its agent does not report")
            if graph.hasFailed(.of(.agent, agent.id)), mustBeOpen(in: agent.region), !lease.failsOpen,
                !monitoring.isOnPromises(state)
            {
                node.mark(
                    .failed,
                    "the host of \(agent.id) probably refuses writes: its fence closes without a lease",
                    remedy: remedy
                )
            }
        } else {
            let isOpen: Bool = agent.isOpen(for: application, at: now.instant)
            node.label = isOpen ? "open" : "closed"
            node.confirm(by: "a report of its agent", at: time(of: agent.heardAt))
            if !isOpen, mustBeOpen(in: agent.region) {
                let cause: String? = lease.closings.flatMap {
                    $0.lasted == nil && $0.epoch == state.assignment.epoch ? " because \($0.cause.summary)" : nil
                }
                node.mark(
                    .failed,
                    "the fence of agent \(agent.id) is closed\(cause ?? ""), so its host refuses writes",
                    evidence: [fence(of: agent)?.defect].compactMap(\.self),
                    remedy: remedy
                )
            } else if let defect = fence(of: agent)?.defect {
                node.dependsOn = []
                node.mark(
                    .degraded,
                    "the fence of agent \(agent.id) is faulty, so its host gets no lease",
                    evidence: [defect],
                    remedy: remedy
                )
            } else if let gap = fence(of: agent)?.gap {
                node.dependsOn = []
                node.mark(
                    .degraded,
                    "clients can bypass the fence of agent \(agent.id)",
                    evidence: [gap],
                    remedy: .manual("close that gap; to check the result", check: "holdfast ready \(application)")
                )
            }
        }
        add(node, node.state == .failed ? .service : .failover)
    }

    private func fence(of agent: AgentView) -> FenceDescription? {
        agent.fence(of: application)
    }

    /// Whether controllers mean to grant leases there.
    private func mustBeOpen(in region: RegionID) -> Bool {
        region == active && move == nil && state.assignment.isActivated && !state.isHeld && !state.plan.isWatchOnly
            && monitoring.unknownEpochs(of: application).isEmpty
    }
}
