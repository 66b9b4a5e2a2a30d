import AWS
import DNS
import Domain
import Ports

/// Route 53 records that follow the agents, so that a failover does not depend on us-east-1, which hosts Route 53's
/// control plane.
///
/// Each name has two failover records, one for each serving region. Each has a health check, which follows the alarm of ``RegionActivity``
/// in that region. The region that is active at the adoption becomes the primary one, which Route 53 prefers:
///
/// | primary | secondary | customers go to |
/// | --- | --- | --- |
/// | says yes | anything | the primary |
/// | says no, or is silent | says yes, or is silent and last said yes | the secondary |
/// | says no, or is silent | says no, or is silent and last said no | the primary |
///
/// So missing data alone never routes traffic to a region that has not been active. The `_holdfast.NAME` tokens are
/// such a pair too, so any resolver shows which region Route 53 has chosen.
struct Route53Steering: DNSSteering {
    struct Memory {
        /// The group that was last verified as intact, and when that result expires.
        var whole: (group: DNSGroup, until: Instant)?
        /// Since when customers have been routed to a region other than `from`.
        var misrouted: (from: RegionID, since: Instant)?
    }

    private let group: DNSGroup
    private let application: ApplicationID
    private let provider: Route53Provider
    private let resolvers: DNSClient
    private let ids: [DNSRecordSetID]
    private let regions: [RegionID]

    /// - Throws: ``PortError`` `.rejected` for a group that cannot be steered.
    init(of group: DNSGroup, for application: ApplicationID, by provider: Route53Provider, asking resolvers: DNSClient)
        throws(PortError)
    {
        (self.group, self.application, self.provider, self.resolvers) = (group, application, provider, resolvers)
        var ids: [DNSRecordSetID] = []
        for record in group.records {
            ids.append(
                try DNSRecordSetID(DNSRecordKey(name: record.name, type: record.type), in: provider.settings.zone)
            )
        }
        self.ids = ids
        regions = group.records.first?.values.keys.sorted() ?? []
        guard regions.count == 2 else {
            throw PortError(.rejected, "dns.\(group.id): steered records need values for two regions")
        }
    }

    // MARK: Adopting

    func adopt(under token: DNSToken, override: DNSFingerprint?) async throws(PortError) {
        let standing = try await provider.records(at: ids)
        try requirePlace(in: standing, under: token, override)
        // Alarms and health checks are made first, so that both get their data during one wait.
        for region in regions { _ = try await requestCloudWatch(in: region, activity(in: region).makingAlarm) }
        let sides = try await sides(withPrimary: token.region)
        try await requireAlarms(showing: token.region)
        try await requireStatus(of: sides)
        let (old, new) = (sets(in: standing), sides.flatMap(sets(of:)))
        let change = provider.service.change(in: try await provider.zone(), deleting: old, creating: new)
        remember { $0 = Memory() }
        if let refusal = try await provider.send(change, of: []) {
            throw PortError(.rejected, "Route 53: \(refusal.failure.message)")
        }
    }

    private func requireAlarms(showing active: RegionID) async throws(PortError) {
        var waiting: [String] = []
        for region in regions {
            // An alarm without data would misroute customers.
            if try await alarmState(in: region) != (region == active ? .ok : .on) { waiting.append("\(region)") }
        }
        guard waiting.isEmpty else {
            let message =
                "the alarm in \(waiting.joined(separator: " and ")) does not show yet what the agents there say, and no record was changed"
            throw PortError(
                .unavailable,
                "\(message): try again in two minutes, or see their check steering in holdfast agents"
            )
        }
    }

    /// Until it has read its alarm, a new health check of the primary is unhealthy and one of the secondary is healthy.
    /// Records that followed them would route customers to the standby.
    private func requireStatus(of sides: [RecordSet.Failover]) async throws(PortError) {
        for side in sides {
            let response = try await provider.ask(provider.service.status(ofHealthCheck: side.healthCheck))
            guard Route53.isHealthy(in: response) == side.isPrimary else {
                let check = "the health check \(side.healthCheck) of \(side.name) does not follow its alarm yet"
                throw PortError(.unavailable, "\(check), and no record was changed: try again in a minute")
            }
        }
    }

    /// The failover pair with its health checks, which are created if missing.
    private func sides(withPrimary primary: RegionID) async throws(PortError) -> [RecordSet.Failover] {
        let known = try await healthChecks()
        var sides: [RecordSet.Failover] = []
        for region in regions {
            let wanted = healthCheck(of: region, isPrimary: region == primary)
            var id = known.filter { $0.value == wanted }.keys.min()
            if id == nil { id = try await create(wanted) }
            sides.append(
                RecordSet.Failover(named: "\(region)", isPrimary: region == primary, healthCheck: id ?? "")
            )
        }
        return sides
    }

    /// Only an operator override replaces foreign routing rules and tokens, or a token newer than ours.
    private func requirePlace(in standing: Route53Records, under token: DNSToken, _ override: DNSFingerprint?)
        throws(PortError)
    {
        var (snapshots, foreign) = ([DNSRecordSnapshot](), [String]())
        for (record, id) in zip(group.records, ids) {
            if let obstacle = standing.obstacle(to: record.type, at: id) { throw PortError(.rejected, obstacle) }
            let snapshot = standing.snapshot(of: DNSRecordKey(name: record.name, type: record.type), at: id)
            snapshots.append(snapshot)
            let texts = standing.sets(at: id.tokenName, "TXT").flatMap(\.values)
            let tokens = texts.map { DNSToken($0.dropFirst().dropLast()) }
            if !tokens.allSatisfy({ $0?.application == application && $0?.epoch ?? 0 <= token.epoch }) {
                foreign.append("\(snapshot.key) already carries a token: \(texts.joined(separator: ", "))")
            } else if !snapshot.routing.isEmpty, !tokens.contains(where: { $0?.epoch == 0 }) {
                foreign.append("\(snapshot.key) has rules of its own: \(snapshot.routing.joined(separator: "; "))")
            }
        }
        let fingerprint = DNSFingerprint(of: snapshots)
        guard !foreign.isEmpty, override != fingerprint else { return }
        let remedy = "to take over exactly the present records: --override \(fingerprint)"
        throw PortError(.rejected, (foreign + [remedy]).joined(separator: "; "))
    }

    private func create(_ check: AlarmHealthCheck) async throws(PortError) -> String {
        let reference = "holdfast-\(check.region)-\(provider.time.now.wall.milliseconds)"
        let response = try await provider.ask(provider.service.creating(check, reference: reference))
        guard let id = Route53.healthChecks(in: response)?.found.keys.first else {
            throw PortError(.unavailable, "Route 53 does not answer with a health check")
        }
        return id
    }

    // MARK: Drift detection

    func defects() async throws(PortError) -> [String] {
        let now = provider.time.now.instant
        if let whole = remember({ $0.whole }), whole.group == group, now < whole.until { return [] }
        let standing = sets(in: try await provider.records(at: ids))
        let sides = standing.compactMap(\.failover).unique
        guard sides.map(\.name).sorted() == regions.map(\.rawValue),
            Set(standing.map(Content.init)) == Set(sides.flatMap(sets(of:)).map(Content.init))
        else { return ["the records in Route 53 are not the failover records of the plan"] }
        let known = try await healthChecks()
        var defects: [String] = []
        for side in sides {
            let region = RegionID(side.name)
            if known[side.healthCheck] != healthCheck(of: region, isPrimary: side.isPrimary) {
                defects.append("the health check \(side.healthCheck) of \(region) was deleted or changed")
            }
            if try await alarmState(in: region) == nil {
                defects.append("the alarm \(activity(in: region).alarm.name) in \(region) was deleted")
            }
        }
        if defects.isEmpty { remember { $0.whole = (group, now + Self.checkInterval) } }
        return defects
    }

    func answeredRegion() async throws(PortError) -> RegionID? {
        guard let name = ids.first?.tokenName else { return nil }
        let tokens = try await resolvers.texts(at: name, by: provider.settings.resolver).compactMap { DNSToken($0) }
        return tokens.first { $0 == token(of: $0.region) }?.region
    }

    func deviation(from active: RegionID) async throws(PortError) -> String? {
        let answered = try await answeredRegion()
        let now = provider.time.now.instant
        let since = remember { memory -> Instant? in
            if answered == active || memory.misrouted?.from != active {
                memory.misrouted = answered == active ? nil : (active, now)
            }
            return memory.misrouted?.since
        }
        guard let since, now - since >= Self.maxDelay else { return nil }
        guard let answered else {
            return "the controller's resolver does not get the answers of Route 53: name another with resolver"
        }
        return
            "Route 53 leads customers to \(answered), and \(active) is active: see the check steering in holdfast agents"
    }

    /// CloudWatch charges per request.
    private static let checkInterval = Duration.seconds(300)
    /// A period of the alarm, one to evaluate it, and as much again for Route 53 and resolvers.
    private static let maxDelay = Duration.seconds(240)

    @discardableResult
    private func remember<Value: Sendable>(_ change: (inout Memory) -> Value) -> Value {
        provider.memory.withLock { change(&$0.steered[application, default: Memory()]) }
    }

    // MARK: Desired state

    /// A record set, normalised for comparison.
    private struct Content: Hashable {
        let name: DNSName?
        let type: String
        let ttl: Int64?
        let values: Set<String>
        let failover: RecordSet.Failover?

        init(_ set: RecordSet) {
            (name, type, ttl, failover) = (DNSName(set.name), set.type, set.ttl, set.failover)
            values = Set(DNSRecordType(rawValue: set.type).map { Route53Records.values(of: set, $0) } ?? set.values)
        }
    }

    /// Epoch 0 is below every real epoch, and a change of plain records rejects two tokens at one name.
    private func token(of region: RegionID) -> DNSToken { DNSToken(application: application, epoch: 0, region: region) }

    private func sets(of side: RecordSet.Failover) -> [RecordSet] {
        let region = RegionID(side.name)
        let records = zip(group.records, ids).map { record, id in
            RecordSet(at: id.name, record.type, ttl: record.ttl, values: record.values[region] ?? [])
        }
        let ttl = group.records.map(\.ttl.components.seconds).min() ?? 1
        let tokens = ids.map(\.tokenName).unique.map {
            RecordSet(name: "\($0)", type: "TXT", ttl: ttl, values: ["\"\(token(of: region))\""])
        }
        return (records + tokens).map { set in
            var set = set
            set.failover = side
            return set
        }
    }

    private func sets(in standing: Route53Records) -> [RecordSet] {
        zip(group.records, ids).flatMap { standing.sets(at: $1.name, $0.type.rawValue) }
            + ids.map(\.tokenName).unique.flatMap { standing.sets(at: $0, "TXT") }
    }

    private func activity(in region: RegionID) -> RegionActivity {
        RegionActivity(of: application, in: region.rawValue, endpoint: provider.settings.endpoint)
    }

    private func healthCheck(of region: RegionID, isPrimary: Bool) -> AlarmHealthCheck {
        AlarmHealthCheck(following: activity(in: region).alarm, silence: isPrimary ? .unhealthy : .asBefore)
    }

    // MARK: Requests

    private func healthChecks() async throws(PortError) -> [String: AlarmHealthCheck] {
        var (all, marker) = ([String: AlarmHealthCheck](), String?.none)
        repeat {
            guard
                let page = Route53.healthChecks(in: try await provider.ask(provider.service.healthChecks(from: marker)))
            else {
                throw PortError(.unavailable, "Route 53 does not answer with health checks")
            }
            all.merge(page.found) { first, _ in first }
            marker = page.next
        } while marker != nil
        return all
    }

    /// `nil` if there is no such alarm.
    private func alarmState(in region: RegionID) async throws(PortError) -> CloudWatchAlarm.State? {
        let alarm = activity(in: region).alarm
        let response = try await requestCloudWatch(in: region, alarm.reading)
        return (try? alarm.state(in: response))?.state
    }

    private func requestCloudWatch(in region: RegionID, _ request: AWSRequest) async throws(PortError) -> [UInt8] {
        let (settings, activity) = (provider.settings, activity(in: region))
        let client = AWSClient(
            "monitoring",
            in: region.rawValue,
            settings.credentials,
            trustFile: nil,
            over: provider.web
        )
        do throws(AWSFailure) {
            let end = provider.time.now.instant + settings.timeout * 3
            return try await client.ask(request, longest: 1 << 20, within: settings.timeout, until: end) {
                activity.refusal(status: $0.status ?? 0, $0.body)
            }
        } catch {
            throw PortError(error.isPassing ? .unavailable : .rejected, "CloudWatch in \(region): \(error.message)")
        }
    }
}
