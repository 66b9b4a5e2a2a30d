import Domain

// What agents find out about their own fences: unplanned closings, gaps and breaches. The leader journals each of them once.
extension Alerting {
    mutating func reviewFences() {
        let reporting = monitoring.agents.all { $0.isConnected && $0.hello?.fences.isEmpty == false }
        var finder = GapFinder()
        for agent in reporting {
            for fence in agent.hello?.fences ?? [] where cluster.applications.index(of: fence.application) != nil {
                if let breach = fence.breach { page(about: breach, of: fence.application, by: agent) }
                recordGap(finder.gap(in: fence, monitoring), in: fence, of: agent.id)
                recordClosings(of: fence.application, by: agent)
            }
        }
        for incident in cluster.openIncidents {
            guard case .fenceClosings(let application) = incident.subject, fencesStableAt(of: application) <= now.wall
            else { continue }
            settle(incident.subject, "no fence has closed unplanned for \(Self.repeatWindow.text)")
        }
    }

    /// When the incidents about closings end, unless there is another one.
    var fenceDues: [Instant] {
        cluster.openIncidents.compactMap { incident in
            guard case .fenceClosings(let application) = incident.subject else { return nil }
            return now.instant + (fencesStableAt(of: application) - now.wall)
        }
    }

    private func fencesStableAt(of application: ApplicationID) -> Timestamp {
        cluster.applications[application]?.fences.lastClosingAt.map { $0 + Self.repeatWindow } ?? now.wall
    }

    private func history(of agent: AgentID, _ application: ApplicationID) -> FenceHistory.Entry? {
        cluster.applications.index(of: application).flatMap { cluster.applications.values[$0].fences.agents[agent] }
    }

    // MARK: Gaps and breaches

    /// A gap's text changes with the connected clients, so only its start and end are journalled.
    private mutating func recordGap(_ gap: String?, in fence: FenceDescription, of agent: AgentID) {
        guard (gap == nil) != (history(of: agent, fence.application)?.gap == nil) else { return }
        record(.agent(.fence(agent: agent, application: fence.application, .gapChanged(gap))))
    }

    private mutating func page(about breach: FenceBreach, of application: ApplicationID, by agent: AgentView) {
        guard history(of: agent.id, application)?.breach != breach else { return }
        record(.agent(.fence(agent: agent.id, application: application, .breached(breach))))
        let isDeposed = cluster.applications[application]?.assignment.region != agent.region
        let next =
            isDeposed
            ? "the active region lacks these transactions: on that host, holdfast-agent database rejoin \(breach.database) counts and saves them"
            : "no other region took writes, but one would have after a failover: holdfast ready names the clients that bypass the fence"
        raise(
            .fence(agent.id, application),
            "\(application): split brain\(isDeposed ? "" : " risk"): database \(breach.database) in \(agent.region) committed behind its closed fence",
            details: ["agent \(agent.id): \(breach.summary)", next]
        )
    }

    // MARK: Unplanned closings

    private mutating func recordClosings(of application: ApplicationID, by agent: AgentView) {
        guard let closings = agent.lease(of: application)?.closings, let process = agent.report?.process else { return }
        let before = history(of: agent.id, application)?.closed
        let known = before?.process == process ? before?.count ?? 0 : 0
        guard closings.count > known, let state = cluster.applications[application],
            // Controllers withhold these grants on purpose.
            state.assignment.epoch == closings.epoch, !state.isHeld, state.openProposal == nil, !agent.isDrained
        else { return }
        let closed = RecordedClosings(
            process: process,
            count: closings.count,
            times: closings.count - known,
            cause: closings.cause,
            at: now.wall + (agent.heardAt - closings.ago - now.instant),
            lasted: closings.lasted
        )
        record(.agent(.fence(agent: agent.id, application: application, .closed(closed))))
        let isRepeated = closed.times > 1 || before.map { closed.at - $0.at < Self.repeatWindow } ?? false
        guard isRepeated || closed.lasted.map({ $0 >= Self.maxQuietClosing }) ?? false,
            !isCovered(closed, in: state)
        else { return }
        raise(
            .fenceClosings(application),
            "\(application): the fence of agent \(agent.id) in the active region \(agent.region) "
                + (isRepeated ? "keeps closing" : "was closed for a while"),
            details: ["it \(closed.summary), and its host refused writes meanwhile", closed.cause.remedy]
        )
    }

    /// Whether the on-call knows already. A fence that stays closed makes its region `degraded`, which pages by itself.
    private func isCovered(_ closed: RecordedClosings, in state: ApplicationState) -> Bool {
        let application = state.plan.application
        return cluster.incidents.values.contains { incident in
            switch incident.subject {
            case .fenceClosings(application): incident.resolvedAt == nil
            case .region(state.assignment.region, application), .verdict(state.assignment.region, _),
                .guardians(state.assignment.region), .verdicts:
                incident.resolvedAt.map { $0 >= closed.at } ?? true
            case _:
                incident.facts.contains(.consequence(.guardians(state.assignment.region)))
                    && incident.resolvedAt.map { $0 >= closed.at } ?? true
            }
        }
    }

    /// Two closings of one fence within this time page.
    private static var repeatWindow: Duration { .seconds(15 * 60) }
    /// A single closing pages from this length on.
    private static var maxQuietClosing: Duration { .seconds(10) }
}

extension UnplannedClosings.Cause {
    fileprivate var remedy: String {
        switch self {
        case .leaseExpired:
            "check that host's load and its links to the controllers; a longer detection.lease.ttl rides out longer stalls"
        case .renewalFailed: "the agent's log on that host has the reason: journalctl -u holdfast-agent"
        case .clockJumped: "let that host's clock slew instead of step, and do not suspend it"
        case .agentDown: "find out why the agent stopped: journalctl -u holdfast-agent on that host"
        }
    }
}
