import Domain
import OperatorAPI

// What the loss of a region would cost, and what a region that was replaced has of its own.
extension Watch {
    /// The data loss of a failover to each possible target.
    func losses(of state: ApplicationState, at now: Instant) -> [ObjectivesView.Target] {
        state.plan.targets(from: state.assignment.region).map { target in
            // A region that dies now writes nothing more.
            let loss = loss(in: target, of: state, mayWriteFor: .zero, at: now)
            return ObjectivesView.Target(region: target, loss: loss)
        }
    }

    /// The data loss of a move to a region, if the source can still write for the given time.
    func loss(
        in target: RegionID,
        of state: ApplicationState,
        mayWriteFor: Duration,
        at now: Instant
    ) -> LossEstimate? {
        LossEstimate(
            of: state.plan.application,
            by: state.plan.gauges(of: .replicationLag).map(\.id),
            from: state.assignment.region,
            in: target,
            agents: agents.values,
            silence: state.plan.detection.silenceAfter,
            mayWriteFor: mayWriteFor,
            writesEnded: writesEnded(of: state.plan.application),
            at: now
        )
    }

    /// Databases of regions that were replaced, and that came back with a history the active database does not have
    /// (failure F13).
    func divergences(of state: ApplicationState, at now: Instant) -> [DivergenceView] {
        let silence = state.plan.detection.silenceAfter
        let heard = agents.values.filter { $0.isHeard(within: silence, at: now) }
        return state.plan.gauges(of: .replicationLag).flatMap { check in
            let gauge = ReplicationView.Gauge(application: state.plan.application, check: check.id)
            let primaries = heard.compactMap { agent in agent.replication.primaries[gauge].map { (agent, $0) } }
            let inCharge = primaries.first { $0.0.region == state.assignment.region && !$0.1.isFenced }
            guard let active = inCharge?.1 else { return [DivergenceView]() }
            let database = check.with["database"]?.scalarText
            let others = Dictionary(grouping: primaries) { $0.0.region }.filter { $0.key != state.assignment.region }
            return others.sorted { $0.key < $1.key }.compactMap { _, seen in
                // Several agents may look at one server; people are sent to the host that can repair it.
                let rejoin = database.map { DatabaseAction.rejoin.hook(for: DatabaseName($0)) }
                let own = seen.first { agent, _ in rejoin.map { agent.hello?.hooks.contains($0) == true } ?? false }
                let promotion = database.map { DatabaseAction.promote.hook(for: DatabaseName($0)) }
                let region = seen.first?.0.region
                // The agent that could repair it may be away with its host.
                let absent = agents.values.first { agent in
                    agent.region == region && agent.isExpected(at: now) && !agent.isHeard(within: silence, at: now)
                        && rejoin.map { agent.hello?.hooks.contains($0) != false } ?? false
                }
                let isManaged =
                    own == nil && absent == nil
                    && seen.contains { agent, _ in promotion.map { agent.hello?.hooks.contains($0) == true } ?? false }
                return (own ?? seen.first).flatMap { agent, log in
                    DivergenceView(
                        of: log,
                        beside: active,
                        on: own == nil ? absent ?? agent : agent,
                        database: database,
                        isManaged: isManaged ? true : nil
                    )
                }
            }
        }
    }
}

extension DivergenceView {
    /// `nil` where the active one has not left that history.
    fileprivate init?(
        of log: PrimaryLog,
        beside active: PrimaryLog,
        on agent: AgentView,
        database: String?,
        isManaged: Bool?
    ) {
        guard let timeline = log.timeline, let activeTimeline = active.timeline, timeline < activeTimeline else {
            return nil
        }
        // Where others came in between, the histories parted earlier than at the last fork.
        let fork = activeTimeline == timeline + 1 ? active.fork : nil
        self.init(
            region: agent.region,
            agent: agent.id,
            database: database,
            end: log.end.description,
            activeEnd: active.end.description,
            timeline: timeline,
            activeTimeline: activeTimeline,
            fork: fork?.description,
            loneBytes: fork?.gap(to: log.end),
            isManaged: isManaged
        )
    }
}
