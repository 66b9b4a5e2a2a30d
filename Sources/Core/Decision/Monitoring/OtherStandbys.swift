import Domain

/// The standby of one database in another region, compared with that of a move's target.
///
/// With several synchronous standbys a commit may be confirmed by any of them. Only one that has as much WAL as all others is sure
/// to have every confirmed write (safety contract, 3.2).
struct OtherStandby: Hashable, Sendable {
    enum Lead: Hashable, Sendable {
        /// It has WAL that the target lacks; the bytes are `nil` if it is on a later timeline.
        case ahead(bytes: UInt64?)
        /// It does not report, and may have anything.
        case unknown
        /// The next samples will tell.
        case pending
    }

    var region: RegionID
    var lead: Lead
    /// Whether the source's commits waited for standbys, or may have.
    var isSynchronous: Bool

    var isAhead: Bool { if case .ahead = lead { true } else { false } }
}

extension Monitoring {
    /// The standbys that have, or may have, WAL which the target lacks.
    ///
    /// - Parameters:
    ///   - target: the region that is to take over.
    ///   - state: the application.
    ///   - writesEnded: when the source's last write was possible. With it, a standby is pending until samples from after that
    ///     show that the target has as much.
    /// - Returns: one for each database and region, in the order of the plan.
    func otherStandbys(than target: RegionID, of state: ApplicationState, writesEnded: Instant? = nil) -> [OtherStandby]
    {
        let others = state.plan.targets(from: state.assignment.region).filter { $0 != target }
        guard !others.isEmpty else { return [] }
        let agents = agents(of: state.plan)
        return state.plan.gauges(of: .replicationLag).flatMap { check -> [OtherStandby] in
            guard let comparison = Comparison(by: check, to: target, state, agents, at: now.instant) else { return [] }
            return others.compactMap { region in
                let own = agents.filter { $0.region == region && $0.isExpected(at: now.instant) }
                return comparison.lead(of: own, writesEnded: writesEnded).map {
                    OtherStandby(region: region, lead: $0, isSynchronous: comparison.isSynchronous)
                }
            }
        }
    }
}

extension Plan {
    /// How old a sample of a standby can be while all is well.
    var maxSampleAge: Duration {
        (gauges(of: .replicationLag).map { $0.every + $0.timeout }.max() ?? .zero) + detection.silenceAfter
    }
}

/// The target's standby of one database, to compare others with.
private struct Comparison {
    let isSynchronous: Bool
    private let gauge: ReplicationView.Gauge
    private let target: ReceivedLog
    private let source: SourceSamples?
    private let plan: Plan
    private let now: Instant

    /// `nil` where the target's position is unknown.
    init?(
        by check: CheckDefinition,
        to region: RegionID,
        _ state: ApplicationState,
        _ agents: [AgentView],
        at now: Instant
    ) {
        let gauge = ReplicationView.Gauge(application: state.plan.application, check: check.id)
        guard let target = agents.filter({ $0.region == region && $0.isExpected(at: now) }).newestLog(of: gauge) else {
            return nil
        }
        (self.gauge, self.target, plan, self.now) = (gauge, target, state.plan, now)
        source = agents.filter { $0.region == state.assignment.region }.compactMap { $0.replication.sources[gauge] }
            .max { ($0.newest?.at ?? .boot) < ($1.newest?.at ?? .boot) }
        // A controller that has started since the source was lost cannot know.
        let writer = agents.compactMap { $0.replication.writers[gauge] }.max { $0.seenAt < $1.seenAt }
        isSynchronous = writer?.isSynchronous ?? (check.uses.kind?.readsReplication == true)
    }

    /// The lead of the server that these agents report; `nil` if it has none.
    func lead(of agents: [AgentView], writesEnded: Instant?) -> OtherStandby.Lead? {
        let log = agents.newestLog(of: gauge)
        if let primary = agents.firstNonNil({ $0.replication.primaries[gauge] }),
            !agents.contains(where: { $0.report(of: gauge)?.latest.figure(.received) != nil })
        {
            // The source of a planned move that was not finished.
            let isAhead = primary.isFenced && primary.timeline == target.timeline && primary.end > target.position
            return isAhead ? .ahead(bytes: target.position.gap(to: primary.end)) : nil
        }
        guard let log else {
            let hasNone = agents.allSatisfy { $0.hasReported && $0.report(of: gauge)?.latest.outcome != .failed }
            return hasNone || hasLongBeenDown(agents) ? nil : .unknown
        }
        if let own = target.timeline, let other = log.timeline, own != other {
            // One on a later timeline than the source's follows another server.
            return other > own && other <= source?.timeline ?? other ? .ahead(bytes: nil) : nil
        }
        // A target that has stopped reporting is not waited for.
        let sampledAt = max(target.takenAt, now - plan.maxSampleAge)
        if let earlier = log.reached(by: sampledAt - Self.skew), earlier > target.position {
            return .ahead(bytes: target.position.gap(to: log.position))
        }
        guard now - log.takenAt <= plan.maxSampleAge else { return hasLongBeenDown(agents) ? nil : .unknown }
        guard let writesEnded else { return nil }
        return log.most(at: writesEnded + Self.skew).map { $0 <= target.position } == true ? nil : .pending
    }

    /// Whether its agents have found the server down ever since a moment up to which the target has every write.
    private func hasLongBeenDown(_ agents: [AgentView]) -> Bool {
        guard let complete = source?.complete(with: target.position) else { return false }
        return agents.contains { agent in
            agent.isHeard(within: plan.detection.silenceAfter, at: now)
                && agent.report(of: gauge).flatMap(agent.badSince).map { $0 + Self.skew <= complete } == true
        }
    }

    /// WAL reaches standbys, and their reports reach controllers, with different delays.
    private static let skew = Duration.seconds(1)
}

extension [AgentView] {
    fileprivate func newestLog(of gauge: ReplicationView.Gauge) -> ReceivedLog? {
        compactMap { $0.replication.received[gauge] }.max { $0.takenAt < $1.takenAt }
    }
}
