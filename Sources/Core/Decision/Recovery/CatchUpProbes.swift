import Domain
import Runbook

/// Watches whether a write that the source makes from now on reaches the target of a planned move, and whether its name servers
/// would take the update (safety contract, 3.12).
///
/// Agents make a test write every two seconds, so an idle database passes too.
struct CatchUpProbe: Sendable {
    /// Who waits for the result.
    enum Owner: Hashable, Sendable {
        case request(RequestNumber)
        /// Its drill, or its prepared move.
        case application(ApplicationID)
    }

    fileprivate let target: RegionID
    fileprivate let beganAt: Instant
    fileprivate var polledAt: Instant
    /// The replication checks that have yet to show the write.
    fileprivate var awaited: [CheckDefinition]
    /// The DNS groups whose preflight has yet to pass, and when it was last started.
    fileprivate var groups: [DNSGroup]
    fileprivate var askedAt: Instant?
    /// Where the source's WAL ended in each check's first sample since the beginning.
    fileprivate var baselines: [CheckID: LogPosition] = [:]

    /// Two samples, a test write and their reports, with a margin for busy hosts.
    fileprivate var timeout: Duration { (awaited.map(\.every).max() ?? .zero) * 2 + .seconds(10) }

    /// One lost answer refuses no move, and a failing provider is not flooded.
    fileprivate static let dnsRetryInterval: Duration = .seconds(4)
    /// With a slower check, a request would outlast the timeout of the HTTP API.
    fileprivate static let maxInterval: Duration = .seconds(5)
    /// A probe that is not polled for this long was abandoned, and its samples are stale.
    fileprivate static let maxPollGap: Duration = .seconds(3)
}

extension Recovery {
    /// Begins or continues the probe for a move that no gate denies.
    ///
    /// - Returns: `nil` while the write is awaited: poll again at the next review. Otherwise the denials, if any.
    mutating func probeCatchUp(of target: RegionID, for intent: Intent, owner: CatchUpProbe.Owner) -> [Denial]? {
        let instant: Instant = now.instant
        catchUps = catchUps.filter { instant - $1.polledAt <= CatchUpProbe.maxPollGap }
        guard let state = cluster.applications[intent.application] else { return [] }
        var probe: CatchUpProbe =
            catchUps.removeValue(forKey: owner).flatMap { $0.target == target ? $0 : nil }
            ?? beginProbe(of: target, for: intent.cause, state)
        probe.polledAt = instant
        var denials: [Denial] = []
        let isOverdue: Bool = instant >= probe.beganAt + probe.timeout
        for check in probe.awaited {
            let source: Observation? = sample(
                of: check,
                with: .testWrites,
                in: state.assignment.region,
                state,
                since: probe.beganAt
            )
            let standby: Observation? = sample(of: check, with: .received, in: target, state, since: probe.beganAt)
            probe.baselines[check.id] = probe.baselines[check.id] ?? source?.logPosition(.end)
            if let baseline = probe.baselines[check.id], let source, let standby,
                standby.hasReceived(beyond: baseline, from: source, acceptingNoWrites: isOverdue)
            {
                // A promotion first replays all WAL, while clients wait.
                let backlog: UInt64 = standby.logPosition(.replayed)?.gap(to: baseline) ?? 0
                if backlog == 0 {
                    probe.awaited.removeAll { $0.id == check.id }
                } else if isOverdue {
                    let reason: String = """
                        \(check.databaseText) in \(target) has yet to replay \(backlog) bytes of older WAL; \
                        nothing was fenced: let it catch up, then try again
                        """
                    denials.append(Denial(.readiness, reason, code: .targetNotCatchingUp))
                }
            } else if isOverdue {
                let evidence: String =
                    source == nil
                    ? "the primary or its agent does not report"
                    : standby.map { $0.warningText ?? $0.summary } ?? "the standby or its agent does not report"
                let reason: String = """
                    a test write did not reach \(check.databaseText) in \(target) within \(probe.timeout.text) (\(evidence)); \
                    nothing was fenced: repair replication or let it catch up, then try again
                    """
                denials.append(Denial(.readiness, reason, code: .targetNotCatchingUp))
            }
        }
        denials += pollDNS(for: &probe, state, isOverdue: isOverdue)
        if probe.awaited.isEmpty && probe.groups.isEmpty || isOverdue { return denials }
        catchUps[owner] = probe
        scheduleReview()
        return nil
    }

    /// The target and all denials of a move that no operator waits for; `nil` while its probe runs.
    mutating func denialsWithProbe(_ intent: Intent, _ state: ApplicationState) -> (
        target: RegionID?, denials: [Denial]
    )? {
        let (target, denials): (RegionID?, [Denial]) = gates.judge(intent, state)
        guard let target, denials.isEmpty else { return (target, denials) }
        return probeCatchUp(of: target, for: intent, owner: .application(intent.application)).map { (target, $0) }
    }

    /// What `holdfast ready` notes about checks that are too slow for the probe.
    func catchUpNotes(of state: ApplicationState) -> [String] {
        let limit: Duration = CatchUpProbe.maxInterval
        return state.plan.scenarios.filter(\.waitsForLastWrite).flatMap { checksWithTestWrites(of: $0, state) }.unique
            .filter { $0.every > limit }
            .map { "a planned move cannot test replication first: set checks.\($0.id).every to \(limit.text) or less" }
    }

    /// A preflight that has not ended by the timeout denies nothing: it waits for a secondary, which holds no move.
    private mutating func pollDNS(for probe: inout CatchUpProbe, _ state: ApplicationState, isOverdue: Bool) -> [Denial]
    {
        guard let askedAt = probe.askedAt else {
            guard probe.awaited.isEmpty else { return [] }
            probe.askedAt = now.instant
            for group in probe.groups { startPreflight(of: group, state) }
            return []
        }
        let isRetryDue: Bool = now.instant >= askedAt + CatchUpProbe.dnsRetryInterval
        var denials: [Denial] = []
        for group in probe.groups {
            guard let problems = monitoring.needs.problems(of: group.id, state.plan.application, since: probe.beganAt)
            else { continue }
            if problems.isEmpty {
                probe.groups.removeAll { $0.id == group.id }
            } else if isOverdue {
                let reason: String =
                    "DNS \(group.id) could not be changed, so nothing was fenced: \(problems.joined(separator: "; "))"
                denials.append(Denial(.readiness, reason, code: .dependencyUnavailable))
            } else if isRetryDue {
                probe.askedAt = now.instant
                startPreflight(of: group, state)
            }
        }
        return denials
    }

    private mutating func startPreflight(of group: DNSGroup, _ state: ApplicationState) {
        var task: DNSTask = state.dnsTask(for: group)
        task.isBeforeMove = true
        emitNow(.measureDNSClock(task))
    }

    private mutating func beginProbe(of target: RegionID, for cause: FailoverCause, _ state: ApplicationState)
        -> CatchUpProbe
    {
        let awaited: [CheckDefinition] = awaitedChecks(for: cause, state, to: target)
        let steps: [Step] = awaited.isEmpty ? [] : state.plan.movingScenario(for: cause)?.runbook ?? []
        let groups: [DNSGroup] = state.plan.dns.filter { group in
            !group.isSteered && steps.contains { $0.action.changes(group.id) }
        }
        // A denied drill probes again and again, so it writes to the zone only once its databases have passed.
        let isDeferred: Bool = cause.drill != nil
        for group in groups where !isDeferred { startPreflight(of: group, state) }
        return CatchUpProbe(
            target: target,
            beganAt: now.instant,
            polledAt: now.instant,
            awaited: awaited,
            groups: groups,
            askedAt: isDeferred ? nil : now.instant
        )
    }

    private func awaitedChecks(for cause: FailoverCause, _ state: ApplicationState, to target: RegionID)
        -> [CheckDefinition]
    {
        guard cause.isPlanned, state.assignment.isActivated, !settings.isStandalone, !isPlanted(.sampledLagIsProof),
            cause.operatorRequest?.overrides.contains(where: { $0 == .readiness || $0 == .oldPrimary }) != true,
            state.plan.region(target)?.isCold == false, let scenario = state.plan.movingScenario(for: cause)
        else { return [] }
        return checksWithTestWrites(of: scenario, state).filter { $0.every <= CatchUpProbe.maxInterval }
    }

    /// The replication checks of the databases that it promotes, where the source has shown WAL positions and test writes.
    private func checksWithTestWrites(of scenario: Scenario, _ state: ApplicationState) -> [CheckDefinition] {
        let agents: [AgentView] = monitoring.agents.all(in: [state.assignment.region])
        return scenario.promotedDatabases.flatMap { state.plan.gauges(of: $0) }
            .filter { gauge in agents.contains { $0.replication.writers[gauge]?.takesTestWrites == true } }
            .compactMap { state.plan.check($0.check) }
    }

    /// The newest result that has the figure, if its probe began since then. If the server has an agent on its host, only that
    /// one counts: the move needs it.
    private func sample(
        of check: CheckDefinition,
        with figure: ReplicationFigure,
        in region: RegionID,
        _ state: ApplicationState,
        since: Instant
    ) -> Observation? {
        let database: String = check.with["database"]?.scalarText ?? ""
        let hosts: [AgentID] = monitoring.agents.all(in: region) {
            !$0.isDrained && $0.isExpected(at: now.instant) && $0.hello?.hooks.contains(.unfence, for: database) == true
        }.map(\.id)
        let ignored: Set<AgentID> = monitoring.bystanders(of: check.database, in: region, state.plan)
        return monitoring.results(about: region, of: state.plan) { $0.id == check.id }
            .filter { (hosts.isEmpty || hosts.contains($0.agent)) && !ignored.contains($0.agent) }
            .filter { $0.beganAt >= since && $0.report.latest.figure(figure) != nil }
            .max { $0.beganAt < $1.beganAt }?.report.latest
    }
}

extension Observation {
    /// A source that was made read-only takes no test write. Then a connected standby that has all of its WAL passes.
    fileprivate func hasReceived(beyond baseline: LogPosition, from source: Observation, acceptingNoWrites: Bool)
        -> Bool
    {
        guard let received = logPosition(.received),
            figure(.timeline).map({ $0 == source.figure(.timeline) }) ?? true
        else { return false }
        return received > baseline || acceptingNoWrites && received == source.logPosition(.end) && figure(.stopped) != 1
    }
}
