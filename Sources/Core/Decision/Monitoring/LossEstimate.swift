import Domain
import OperatorAPI
import Runbook

extension LossEstimate {
    /// The worst value that the agents of a standby's region report; `nil` if any value is unknown that the plan
    /// measures or that they have reported before.
    ///
    /// The source's WAL positions take precedence over a standby's own figures: a standby knows only what its source
    /// has sent, and a saturated link sends late. A frozen gauge cannot hide a growing lag, because the age of its
    /// sample is added (failure F8).
    init?(
        of application: ApplicationID,
        by gauges: [CheckID],
        andReported includesReported: Bool = true,
        from source: RegionID,
        in target: RegionID,
        agents: [AgentView],
        besides bystanders: Bystanders = Bystanders(),
        silence: Duration,
        mayWriteFor: Duration,
        writesEnded: Instant?,
        at now: Instant
    ) {
        // Reports of an agent that has been removed no longer count.
        let standbys = agents.filter { $0.region == target && $0.isExpected(at: now) }
        // The worst of each database.
        var shortfalls: [Shortfall] = []
        let reported = includesReported ? standbys.flatMap { $0.replication.gauges(of: application) } : []
        let all = Set(gauges.map { ReplicationView.Gauge(application: application, check: $0) } + reported)
        for gauge in all.sorted(by: { $0.check < $1.check }) {
            let sources: [ReplicationView] = agents.filter { $0.region == source }.currentSources(of: gauge)
            let standbys = standbys.filter {
                $0.replication.hasReportedStandby(of: gauge) && !bystanders.contains($0.id, for: gauge.check)
            }
            guard !standbys.isEmpty else { return nil }
            // The last report of a lost agent counts only if no other agent reports.
            let heard = standbys.filter { $0.isHeard(within: silence, at: now) }
            var seen: [Shortfall] = []
            for standby in heard.isEmpty ? standbys : heard {
                let view = standby.replication
                let shortfall = Shortfall(
                    of: view,
                    by: gauge,
                    sources: sources,
                    mayWriteFor: mayWriteFor,
                    writesEnded: writesEnded,
                    at: now
                )
                guard let shortfall else { return nil }
                seen.append(shortfall.limited(byHaltOf: sources, gauge, view.received[gauge], at: now))
            }
            if let worst = seen.max(by: { $0.missing < $1.missing }) { shortfalls.append(worst) }
        }
        guard let worst = shortfalls.max(by: { $0.missing < $1.missing }) else { return nil }
        let (gaps, counts) = (shortfalls.compactMap(\.gapBytes), shortfalls.compactMap(\.transactions))
        self.init(
            loss: worst.missing,
            gapBytes: gaps.isEmpty ? nil : gaps.reduce(0, +),
            sampleAge: worst.sampleAge,
            origin: worst.origin,
            transactions: worst.transactions == nil ? nil : counts.reduce(0, +)
        )
    }
}

/// An upper bound on the writes that a standby lacks.
private struct Shortfall {
    /// From the last time at which the standby was complete, to the source's last write.
    var missing: Duration
    var gapBytes: Double?
    var sampleAge: Duration
    var origin: LossEstimate.Origin?
    var transactions: Int?
    /// The last time at which the standby is known to have had every write.
    private var completeAt: Instant

    /// Uses the known end of the source's WAL, or else the standby's own figures; `nil` if neither is known, if the
    /// standby is behind every known sample of its source, or if it follows a server that was replaced.
    ///
    /// - Parameters:
    ///   - standby: the report of the standby's agent.
    ///   - gauge: the database and its check.
    ///   - sources: the reports of the agents in the source's region.
    ///   - mayWriteFor: how long the source may write from now on.
    ///   - writesEnded: the latest possible time of its last write, if certain. It counts only if WAL positions are
    ///     known: the standby's own figures do not tell when it was still complete.
    ///   - now: the current time.
    init?(
        of standby: ReplicationView,
        by gauge: ReplicationView.Gauge,
        sources: [ReplicationView],
        mayWriteFor: Duration,
        writesEnded: Instant?,
        at now: Instant
    ) {
        if let own = standby.received[gauge]?.timeline, sources.haveLeft(own, gauge) { return nil }
        if let received = standby.received[gauge], let source = received.source(among: sources, gauge),
            let newest = source.newest,
            // A standby sample from before the source's first one may lack what was written in between, yet is still
            // valid.
            source.complete(with: received.position) != nil
                || sources.wereHeard(by: received.takenAt, gauge, on: source.timeline)
        {
            guard let complete = source.complete(with: received.position) else { return nil }
            // If the source was seen taking writes after that, its writes do not depend on a lease.
            let lastWrite = writesEnded.flatMap { $0 < newest.at ? nil : $0 } ?? now + mayWriteFor
            completeAt = min(complete, received.takenAt)
            missing = max(lastWrite - completeAt, .zero)
            gapBytes = Double(received.position.gap(to: newest.end))
            sampleAge = now - newest.at
            // A partitioned source keeps writing unobserved: counting only the smaller, observed part would understate
            // the loss.
            guard lastWrite - newest.at <= newest.at - complete else { return }
            // Each agent that probes the source makes its own test writes, which are not customer data.
            let sourceSamples = sources.compactMap { $0.sources[gauge] }.filter { $0.timeline == source.timeline }
            let tests = sourceSamples.reduce(0) { $0 + ($1.counts(after: received.position)?.testWrites ?? 0) }
            transactions = source.counts(after: received.position).map { max($0.all - tests, 0) }
        } else if let own = standby.lags[gauge] ?? standby.restorable[gauge] {
            origin = standby.lags[gauge] == nil ? .backup : nil
            sampleAge = now - own.takenAt
            completeAt = own.takenAt - own.lag
            missing = own.lag + sampleAge + mayWriteFor
            gapBytes = own.gapBytes
        } else {
            return nil
        }
    }
}

extension Shortfall {
    /// Without the time in which the source was provably halted.
    func limited(
        byHaltOf sources: [ReplicationView],
        _ gauge: ReplicationView.Gauge,
        _ received: ReceivedLog?,
        at now: Instant
    ) -> Shortfall {
        guard let received, let halt = sources.compactMap({ $0.halts[gauge] }).max(by: { $0.seenAt < $1.seenAt }),
            // A sign of life from after the halt is that of another server, which has replaced this one.
            completeAt <= halt.since + Self.maxReportDelay,
            sources.allSatisfy({ $0.sources[gauge]?.newest?.at ?? .boot <= halt.since })
        else { return self }
        let hasAll: Bool = halt.isFullyReceived(by: received) && gapBytes ?? 0 == 0
        let before: Duration = hasAll ? .zero : max(halt.since - completeAt, Self.maxReportDelay)
        let after: Duration = halt.isCurrent(at: now) ? .zero : max(completeAt + missing - halt.seenAt, .zero)
        var limited: Shortfall = self
        limited.missing = min(missing, before + after)
        limited.sampleAge = min(sampleAge, now - halt.seenAt)
        return limited
    }

    private static var maxReportDelay: Duration { .seconds(1) }
}

extension [AgentView] {
    /// Without the former leaders of a cluster. One that had diverged may have been on a later timeline than its successor.
    fileprivate func currentSources(of gauge: ReplicationView.Gauge) -> [ReplicationView] {
        let latestStart: Instant = compactMap { $0.replication.sourcesSince[gauge] }.max() ?? .boot
        return filter { agent in
            agent.hello?.databases.contains { $0.member?.isManaged == true } != true
                || agent.replication.sourcesSince[gauge] == latestStart
                || agent.replication.sources[gauge]?.newest?.at ?? .never >= latestStart
        }.map(\.replication)
    }
}

extension [ReplicationView] {
    /// Whether every agent with WAL samples of that timeline had reported one by then.
    fileprivate func wereHeard(by moment: Instant, _ gauge: ReplicationView.Gauge, on timeline: Int?) -> Bool {
        allSatisfy { $0.sources[gauge]?.timeline != timeline || $0.sourcesSince[gauge] ?? .boot <= moment }
    }

    /// Whether another server has taken over: a current or former primary is on a later timeline, or was fenced on this
    /// one before it was seen taking writes.
    fileprivate func haveLeft(_ timeline: Int, _ gauge: ReplicationView.Gauge) -> Bool {
        let latest = compactMap { $0.sources[gauge]?.timeline }.max() ?? 0
        guard latest < timeline else { return latest > timeline }
        return contains { $0.primaries[gauge].map { $0.isFenced && $0.timeline == timeline } ?? false }
    }
}

extension ReceivedLog {
    /// The samples of the WAL that the standby replicates.
    fileprivate func source(among sources: [ReplicationView], _ gauge: ReplicationView.Gauge) -> SourceSamples? {
        guard let timeline else { return nil }
        return sources.compactMap { $0.sources[gauge] }.filter { $0.timeline == timeline }
            .max { ($0.newest?.at ?? .boot) < ($1.newest?.at ?? .boot) }
    }
}

// The data loss of a region failure, and the diverged transactions of a replaced region.
extension Monitoring {
    /// The data loss of a failover to each possible target; with a single site, that of restoring its backups.
    func losses(of state: ApplicationState, at now: Instant) -> [ObjectivesView.Target] {
        let active = state.assignment.region
        return (state.plan.isSingleSite ? [active] : state.plan.targets(from: active)).map { target in
            // A region that dies now writes nothing more.
            let loss = loss(in: target, of: state, mayWriteFor: .zero, at: now)
            return ObjectivesView.Target(region: target, loss: loss)
        }
    }

    /// The data loss of a move to a region, if the source can still write for the given time.
    func loss(
        in target: RegionID,
        of state: ApplicationState,
        by scenario: Scenario? = nil,
        mayWriteFor: Duration,
        at now: Instant
    ) -> LossEstimate? {
        let scenario: Scenario? = scenario ?? state.plan.scenarios(movingTo: target).first
        let loss: LossEstimate? = reportedLoss(in: target, of: state, by: scenario, mayWriteFor: mayWriteFor, at: now)
        guard let loss, let reach = deposedReach(in: target, by: scenario, state) else { return loss }
        let missing: Duration = self.now.wall - reach.time + mayWriteFor
        guard missing > loss.loss else { return loss }
        return LossEstimate(loss: missing, gapBytes: nil, sampleAge: loss.sampleAge, origin: .backup)
    }

    private func reportedLoss(
        in target: RegionID,
        of state: ApplicationState,
        by scenario: Scenario?,
        mayWriteFor: Duration,
        at now: Instant
    ) -> LossEstimate? {
        guard let region = state.plan.region(target), let scenario, region.isCold || !scenario.restoredBackups.isEmpty
        else {
            return gaugedLoss(in: target, of: state, mayWriteFor: mayWriteFor, at: now)
        }
        guard let restored = loss(building: region, by: scenario, state, mayWriteFor: mayWriteFor, at: now) else {
            return nil
        }
        guard !region.isCold else { return restored }
        // A warm standby may restore files beside its replica. The older of the two counts.
        return gaugedLoss(in: target, of: state, mayWriteFor: mayWriteFor, at: now).map {
            $0.loss > restored.loss ? $0 : restored
        }
    }

    private func gaugedLoss(in target: RegionID, of state: ApplicationState, mayWriteFor: Duration, at now: Instant)
        -> LossEstimate?
    {
        let gauges: [CheckID] = state.plan.gauges(of: .replicationLag).map(\.id)
        guard lineageDoubt(in: target, by: gauges, state) == nil else { return nil }
        return LossEstimate(
            of: state.plan.application,
            by: gauges,
            from: state.assignment.region,
            in: target,
            agents: agents.all(in: [state.assignment.region, target]),
            besides: bystanders(in: target, state.plan),
            silence: state.plan.detection.silenceAfter,
            mayWriteFor: mayWriteFor,
            writesEnded: writesEnded(of: state.plan.application),
            at: now
        )
    }

    /// Databases of other regions with a history that the active database does not have: old primaries, and standbys that were
    /// promoted by hand or by a move that was rolled back (failure F13).
    func divergences(of state: ApplicationState, at now: Instant) -> [DivergenceView] {
        let silence = state.plan.detection.silenceAfter
        let agents = agents(of: state.plan)
        let heard = agents.filter { $0.isHeard(within: silence, at: now) }
        return state.plan.gauges(of: .replicationLag).flatMap { check in
            let gauge = ReplicationView.Gauge(application: state.plan.application, check: check.id)
            let primaries = heard.compactMap { agent in agent.replication.primaries[gauge].map { (agent, $0) } }
                .filter { !isFormerLeader($0.0, of: check.database, state.plan) }
            let inCharge = primaries.first { $0.0.region == state.assignment.region && !$0.1.isFenced }
            guard let active = inCharge?.1 else { return [DivergenceView]() }
            let database = check.with["database"]?.scalarText
            let others = Dictionary(grouping: primaries) { $0.0.region }.filter { $0.key != state.assignment.region }
            return others.sorted { $0.key < $1.key }.compactMap { _, seen in
                // Several agents may probe one server; operators are pointed to the host that can repair it.
                func can(_ action: DatabaseAction, _ agent: AgentView) -> Bool {
                    database.map { agent.hello?.hooks.contains(action, for: $0) == true } ?? false
                }
                let own = seen.first { agent, _ in can(.rejoin, agent) }
                let region = seen.first?.0.region
                // The agent that could repair it may be away with its host.
                let absent = agents.first { agent in
                    agent.region == region && agent.isExpected(at: now) && !agent.isHeard(within: silence, at: now)
                        && database != nil && (agent.hello == nil || can(.rejoin, agent))
                }
                let isManaged =
                    own == nil && absent == nil
                    && seen.contains { agent, _ in can(.promote, agent) }
                return (own ?? seen.first).flatMap { agent, log in
                    DivergenceView(
                        of: log,
                        beside: active,
                        on: own == nil ? absent ?? agent : agent,
                        database: database,
                        isManaged: isManaged ? true : nil,
                        isAgentSilent: own == nil && absent != nil ? true : nil
                    )
                }
            }
        }
    }
}

extension DivergenceView {
    /// `nil` if nothing shows that the histories have diverged.
    fileprivate init?(
        of log: PrimaryLog,
        beside active: PrimaryLog,
        on agent: AgentView,
        database: String?,
        isManaged: Bool?,
        isAgentSilent: Bool?
    ) {
        // Every promotion begins a later timeline than the first.
        guard let timeline = log.timeline, let activeTimeline = active.timeline, max(timeline, activeTimeline) > 1
        else { return nil }
        // With other timelines in between, the histories diverged before the last fork.
        let fork: LogPosition? =
            switch activeTimeline - timeline {
            case 1: active.fork
            case -1: log.fork
            case 0: active.fork.flatMap { other in log.fork.map { min($0, other) } }
            case _: nil
            }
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
            isManaged: isManaged,
            isAgentSilent: isAgentSilent
        )
        agentFile = agent.hello?.configurationFile
    }
}
