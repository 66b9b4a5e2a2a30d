import AWS
import DNS
import Domain
import Ports

/// Route 53 records that follow the agents, so that a failover does not depend on us-east-1, which hosts Route 53's
/// control plane.
///
/// Each name has two failover records, one for each serving region. Each has a health check, which follows the alarm of
/// ``RegionActivity`` in that region. Route 53 returns the secondary only while it alone is healthy. So the active
/// region is made the primary whenever Route 53 accepts changes: then neither missing data nor the next move's fence
/// sends customers away before the other region reports that it is active.
struct Route53Steering: DNSSteering {
    struct Memory {
        /// The result of the last refresh, and when it expires.
        var refreshed: (group: DNSGroup, token: DNSToken, state: DNSSteeringState, until: Instant)?
        var misrouting = Misrouting()
        var isRefreshing: Bool = false
        /// Whether a fallback has overtaken the running refresh.
        var isRefreshStale: Bool = false
        /// When an adoption first found the active region's alarm without data.
        var awaitsDataSince: Instant?
    }

    /// Identifies a group's memory within its zone.
    struct Key: Hashable {
        let application: ApplicationID
        let group: DNSGroupID
    }

    private typealias Checks = [String: AlarmHealthCheck]

    private let records: SteeredRecords
    private let signals: SteeringSignals
    private let provider: Route53Provider
    private let resolvers: DNSClient

    /// - Throws: ``PortError`` `.rejected` for a group that cannot be steered.
    init(
        of group: DNSGroup,
        for application: ApplicationID,
        in cluster: String,
        by provider: Route53Provider,
        asking resolvers: DNSClient
    ) throws(PortError) {
        records = try SteeredRecords(of: group, for: application, in: provider.settings.zone)
        signals = SteeringSignals(application: application, cluster: cluster, provider: provider)
        (self.provider, self.resolvers) = (provider, resolvers)
    }

    // MARK: Adoption

    func adopt(under token: DNSToken, override: DNSFingerprint?) async throws(PortError) {
        let standing: Route53Records = try await provider.records(at: records.ids)
        try records.requirePlace(in: standing, under: token, override)
        var checks: Checks = try await signals.healthChecks()
        let present: FailoverPair? = records.pair(in: standing)
        let isSteered: Bool = present?.sides.allSatisfy { signals.followsAlarm($0, among: checks) } ?? false
        var alarms: SteeringAlarms = try await alarms(for: token, repairing: true)
        if !isSteered {
            // Health checks are created now, so that they and the alarms get their data during one wait.
            _ = try await strictPair(for: token, &checks)
            alarms = try await provenAlarms(given: alarms, for: token)
        }
        let pair: FailoverPair = try await bestPair(by: alarms, for: token, &checks)
        try await requireStatus(of: pair, replacing: isSteered ? present : nil, alarms)
        try await write(pair, over: standing, under: token)
        remember { $0.misrouting = Misrouting() }
    }

    /// The alarms that the active region's agents are seen to reach.
    private func provenAlarms(given own: SteeringAlarms, for token: DNSToken) async throws(PortError) -> SteeringAlarms
    {
        if own.showAssignment { return own }
        let now: Instant = provider.time.now.instant
        let since: Instant? = remember { memory in
            memory.awaitsDataSince = own.active == .silent ? memory.awaitsDataSince ?? now : nil
            return memory.awaitsDataSince
        }
        let account: String =
            "Route 53 follows only alarms in the AWS account of the zone, so the check steering needs credentials for that account"
        guard own.active == .missing || since.map({ now - $0 >= Self.firstDataDelay }) == true else {
            let region: RegionID = own.active == .active ? records.other(than: token.region) : token.region
            throw PortError(
                .unavailable,
                "the alarm in \(region) does not show yet what the agents there say, and no record was changed: "
                    + "try again in two minutes, or see their check steering in holdfast agents"
                    + (own.active == .silent ? "; \(account)" : "")
            )
        }
        throw PortError(
            .unavailable,
            "the alarm in \(token.region) gets no data, and no record was changed: see the check steering in holdfast agents. "
                + "If it passes, the agents probably report to another account: \(account) (credentials_file)"
        )
    }

    /// A new health check may count as healthy until it has read its alarm, which would route customers to the standby.
    private func requireStatus(of pair: FailoverPair, replacing present: FailoverPair?, _ alarms: SteeringAlarms)
        async throws(PortError)
    {
        // With a health check that the standby already has, it gets no customers that it does not get now.
        if present?.sides.contains(where: { $0.healthCheck == pair.secondary.healthCheck }) == true { return }
        for side in pair.sides where !side.isPrimary || alarms.active == .active {
            let isHealthy: Bool? = try await signals.isHealthy(side.healthCheck)
            guard isHealthy.map({ $0 == side.isPrimary }) ?? alarms.showAssignment else {
                let check: String = "the health check \(side.healthCheck) of \(side.name) does not follow its alarm yet"
                throw PortError(.unavailable, "\(check), and no record was changed: try again in a minute")
            }
        }
    }

    // MARK: Moves

    func prefer(under token: DNSToken) async throws(PortError) {
        let standing: Route53Records = try await provider.records(at: records.ids)
        try records.requireOwnership(of: standing, under: token)
        guard let present = records.pair(in: standing), records.isOutdated(present, in: standing, under: token) else {
            return
        }
        // CloudWatch is not asked: it may be down in either region.
        var checks: Checks = try await signals.healthChecks()
        guard present.sides.contains(where: { signals.followsAlarm($0, among: checks) }) else {
            throw PortError(.rejected, "both health checks were deleted or changed: adopt the records again")
        }
        try await write(try await strictPair(for: token, &checks), over: standing, under: token)
        remember { $0.misrouting = Misrouting() }
    }

    func fallBack(under token: DNSToken, _ authority: DNSAuthority) async throws(PortError) {
        let standing: Route53Records = try await provider.records(at: records.ids)
        switch authority {
        case .token: try records.requireOwnership(of: standing, under: token)
        case .command(let override): try records.requirePlace(in: standing, under: token, override)
        }
        defer { remember { ($0.refreshed, $0.isRefreshStale) = (nil, $0.isRefreshing) } }
        try await provider.replace(records.plainChanges(of: standing, under: token))
    }

    // MARK: Drift detection

    func state(under token: DNSToken) async throws(PortError) -> DNSSteeringState {
        if let last = remember({ $0.refreshed }), last.group == records.group, last.token == token,
            provider.time.now.instant < last.until
        {
            return last.state
        }
        do throws(PortError) {
            return records.state(of: try await provider.records(at: records.ids), under: token)
        } catch {
            // An outage of the API is harmless only if the records were written for this region.
            guard let written = try? await answeredTokens().first(where: { $0.epoch > 0 }),
                written.region != token.region
            else { throw error }
            throw PortError(.conditionFailed, "the records still prefer \(written.region): \(error.message)")
        }
    }

    func refresh(under token: DNSToken) async throws(PortError) -> Bool {
        // Requests to a lost region outlast the interval of the drift checks.
        let isRunning: Bool = remember { memory in
            defer { memory.isRefreshing = true }
            return memory.isRefreshing
        }
        guard !isRunning else { return false }
        defer { remember { ($0.isRefreshing, $0.isRefreshStale) = (false, false) } }
        let standing: Route53Records = try await provider.records(at: records.ids)
        guard records.state(of: standing, under: token) == .due, let present = records.pair(in: standing) else {
            return false
        }
        guard !records.isOutdated(present, in: standing, under: token) else {
            try await prefer(under: token)
            return true
        }
        var checks: Checks = try await signals.healthChecks()
        guard present.sides.allSatisfy({ signals.followsAlarm($0, among: checks) }) else {
            let names: [String] = present.sides.map { "\($0.healthCheck) of \($0.name)" }
            let fault: String = "was deleted or changed, or does not follow this cluster's alarm"
            keep(.damaged(["the health check \(names.joined(separator: " or ")) \(fault)"]), token)
            return false
        }
        let alarms: SteeringAlarms = try await alarms(for: token, repairing: false)
        let standby: RegionID = records.other(than: token.region)
        let deleted: [String] = [(token.region, alarms.active), (standby, alarms.standby)]
            .filter { $0.1 == .missing }.map {
                "the alarm \(signals.alarmName(in: $0.0)) in \($0.0) was deleted"
            }
        guard deleted.isEmpty else {
            keep(.damaged(deleted), token)
            return false
        }
        do throws(PortError) {
            let pair: FailoverPair = try await bestPair(by: alarms, for: token, &checks)
            if pair != present {
                try await requireStatus(of: pair, replacing: present, alarms)
                try await write(pair, over: standing, under: token)
            }
            let isSettled: Bool = checks[pair.secondary.healthCheck]?.silence == .asBefore
            keep(.intact(warnings: alarms.warnings(standby: standby)), token, isSettled: isSettled)
            return pair != present
        } catch {
            // The records still work as they are.
            let failure: String = "its health checks are not updated yet: \(error.message)"
            keep(.intact(warnings: alarms.warnings(standby: standby) + [failure]), token)
            return false
        }
    }

    func route(under token: DNSToken) async throws(PortError) -> DNSRoute {
        let tokens: [DNSToken] = try await answeredTokens()
        let marker: DNSToken? = tokens.first { $0 == records.marker(of: $0.region) }
        let region: RegionID? = (marker ?? tokens.first)?.region
        let now: Instant = provider.time.now.instant
        let duration: Duration = remember { $0.misrouting.note(region, under: token, at: now) }
        return DNSRoute(region: region, isPlain: marker == nil && region != nil, misroutedFor: duration)
    }

    private func answeredTokens() async throws(PortError) -> [DNSToken] {
        guard let name = records.ids.first?.tokenName else { return [] }
        return try await resolvers.texts(at: name, by: provider.settings.resolver).compactMap { DNSToken($0) }
            .filter { $0.application == records.application }
    }

    // MARK: Desired state

    /// The pair in which a region without data is unhealthy.
    private func strictPair(for token: DNSToken, _ checks: inout Checks) async throws(PortError)
        -> FailoverPair
    {
        let standby: RegionID = records.other(than: token.region)
        let first: String = try await signals.healthCheck(of: token.region, silence: .unhealthy, &checks)
        let second: String = try await signals.healthCheck(of: standby, silence: .unhealthy, &checks)
        return FailoverPair(
            primary: RecordSet.Failover(named: "\(token.region)", isPrimary: true, healthCheck: first),
            secondary: RecordSet.Failover(named: "\(standby)", isPrimary: false, healthCheck: second)
        )
    }

    /// A standby that is seen to report "inactive" keeps its last known status. If it takes over while Route 53 accepts
    /// no changes, a gap in its metric then does not send customers back to the lost primary. A silent standby must
    /// not: its last report may have been "active", and a health check without a known status is healthy.
    private func bestPair(by alarms: SteeringAlarms, for token: DNSToken, _ checks: inout Checks)
        async throws(PortError) -> FailoverPair
    {
        var pair: FailoverPair = try await strictPair(for: token, &checks)
        guard alarms.standby == .inactive else { return pair }
        let standby: RegionID = records.other(than: token.region)
        let id: String = try await signals.healthCheck(of: standby, silence: .asBefore, &checks)
        if try await signals.isHealthy(id) == false { pair.secondary.healthCheck = id }
        return pair
    }

    private func alarms(for token: DNSToken, repairing: Bool) async throws(PortError) -> SteeringAlarms {
        SteeringAlarms(
            active: try await signals.reading(in: token.region, repairing: repairing),
            standby: try await signals.reading(in: records.other(than: token.region), repairing: repairing)
        )
    }

    /// Route 53 rejects the batch unless the records are still exactly as they were read.
    private func write(_ pair: FailoverPair, over standing: Route53Records, under token: DNSToken)
        async throws(PortError)
    {
        let change: AWSRequest = provider.service.change(
            in: try await provider.zone(),
            deleting: records.sets(in: standing),
            creating: records.sets(of: pair, under: token)
        )
        defer { remember { ($0.refreshed, $0.awaitsDataSince) = (nil, nil) } }
        guard let refusal = try await provider.send(change, of: []) else { return }
        throw PortError(refusal.kind == .batch ? .conditionFailed : .rejected, "Route 53: \(refusal.failure.message)")
    }

    // MARK: Memory

    private func keep(_ state: DNSSteeringState, _ token: DNSToken, isSettled: Bool = false) {
        let until: Instant = provider.time.now.instant + (isSettled ? Self.refreshInterval : Self.retryInterval)
        remember { $0.refreshed = $0.isRefreshStale ? nil : (records.group, token, state, until) }
    }

    @discardableResult
    private func remember<Value: Sendable>(_ change: (inout Memory) -> Value) -> Value {
        let key = Key(application: records.application, group: records.group.id)
        return provider.memory.withLock { change(&$0.steered[key, default: Memory()]) }
    }

    /// CloudWatch charges per request.
    private static let refreshInterval: Duration = .seconds(300)
    private static let retryInterval: Duration = .seconds(30)
    /// A period of a new alarm, and one to evaluate it.
    private static let firstDataDelay: Duration = .seconds(120)
}

/// Times an unbroken run of the same wrong answer, since nothing else justifies a fallback.
struct Misrouting {
    private var run: (token: DNSToken, answer: RegionID?, since: Instant, last: Instant)?

    /// - Returns: how long the run has lasted; zero for the right answer.
    mutating func note(_ answer: RegionID?, under token: DNSToken, at now: Instant) -> Duration {
        var since: Instant = now
        if let run, answer != token.region, run.token == token, run.answer == answer, now - run.last <= Self.maxGap {
            since = run.since
        }
        run = (token, answer, since, now)
        return now - since
    }

    /// Longer than the requests to an API that is down, and than the usual pause between a step's attempts.
    private static let maxGap: Duration = .seconds(120)
}
