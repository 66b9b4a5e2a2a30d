import AWS
import DNS
import Domain
import Ports

/// The routing settings that all record sets of a steered group share.
struct FailoverPair: Hashable {
    var primary: RecordSet.Failover
    var secondary: RecordSet.Failover

    var sides: [RecordSet.Failover] { [primary, secondary] }
}

/// The record sets of a steered group, and who may replace them (safety contract, 3.4).
///
/// `_holdfast.NAME` is a failover pair too. Each side has two values: a marker with its own region, so that any
/// resolver shows Route 53's choice, and the fencing token. Records that earlier releases wrote have only the marker.
struct SteeredRecords {
    let group: DNSGroup
    let application: ApplicationID
    let ids: [DNSRecordSetID]
    private let regions: [RegionID]

    /// - Throws: ``PortError`` `.rejected` for a group that cannot be steered.
    init(of group: DNSGroup, for application: ApplicationID, in zone: DNSName) throws(PortError) {
        (self.group, self.application) = (group, application)
        ids = try group.records.map { record throws(PortError) in
            try DNSRecordSetID(DNSRecordKey(name: record.name, type: record.type), in: zone)
        }
        regions = group.records.first?.values.keys.sorted() ?? []
        guard regions.count == 2 else {
            throw PortError(.rejected, "dns.\(group.id): steered records need values for two regions")
        }
    }

    func other(than region: RegionID) -> RegionID { regions[regions[0] == region ? 1 : 0] }

    /// Epoch 0 is below every real epoch, and a change of plain records rejects several tokens at one name.
    func marker(of region: RegionID) -> DNSToken { DNSToken(application: application, epoch: 0, region: region) }

    // MARK: What the zone has

    func sets(in standing: Route53Records) -> [RecordSet] {
        zip(group.records, ids).flatMap { standing.sets(at: $1.name, $0.type.rawValue) }
            + ids.map(\.tokenName).unique.flatMap { standing.sets(at: $0, "TXT") }
    }

    /// `nil` unless the failover records form one pair of the plan's regions.
    func pair(in standing: Route53Records) -> FailoverPair? {
        let sides: [RecordSet.Failover] = sets(in: standing).compactMap(\.failover).unique
        guard sides.map(\.name).sorted() == regions.map(\.rawValue), let primary = sides.first(where: \.isPrimary),
            let secondary = sides.first(where: { !$0.isPrimary })
        else { return nil }
        return FailoverPair(primary: primary, secondary: secondary)
    }

    /// What the records alone show; `.due` if they are the plan's.
    func state(of standing: Route53Records, under token: DNSToken) -> DNSSteeringState {
        let found: [RecordSet] = sets(in: standing)
        guard found.contains(where: { $0.failover != nil }) else { return .plain }
        guard let pair = pair(in: standing),
            Set(found.map(Content.init)) == Set(sets(of: pair, under: fence(in: standing)).map(Content.init))
        else { return .damaged(["the records in Route 53 are not the failover records of the plan"]) }
        let conflicts: [String] = conflicts(in: standing, under: token)
        return conflicts.isEmpty ? .due : .damaged(conflicts)
    }

    /// Whether they were written for an earlier epoch. A missing fencing token alone is no reason to rewrite them.
    func isOutdated(_ pair: FailoverPair, in standing: Route53Records, under token: DNSToken) -> Bool {
        pair.primary.name != token.region.rawValue || fence(in: standing) ?? token != token
    }

    private func fence(in standing: Route53Records) -> DNSToken? {
        ids.flatMap { texts(at: $0, in: standing) }.compactMap { DNSToken($0) }.first { $0.epoch > 0 }
    }

    private func texts(at id: DNSRecordSetID, in standing: Route53Records) -> [String] {
        standing.sets(at: id.tokenName, "TXT").flatMap(\.values).map { String($0.dropFirst().dropLast()) }.unique
    }

    private func snapshots(of standing: Route53Records) -> [DNSRecordSnapshot] {
        zip(group.records, ids).map { standing.snapshot(of: DNSRecordKey(name: $0.name, type: $0.type), at: $1) }
    }

    // MARK: Fencing

    /// Only an operator override replaces foreign routing rules and tokens, or a token newer than ours.
    func requirePlace(in standing: Route53Records, under token: DNSToken, _ override: DNSFingerprint?)
        throws(PortError)
    {
        try requireThatTheyCanChange(standing, to: token.region)
        let conflicts: [String] = conflicts(in: standing, under: token)
        let fingerprint = DNSFingerprint(of: snapshots(of: standing))
        guard !conflicts.isEmpty, override != fingerprint else { return }
        let remedy: String = "to take over exactly the present records: --override \(fingerprint)"
        throw PortError(.rejected, (conflicts + [remedy]).joined(separator: "; "))
    }

    /// Without an operator, every name must also have been adopted.
    func requireOwnership(of standing: Route53Records, under token: DNSToken) throws(PortError) {
        try requireThatTheyCanChange(standing, to: token.region)
        let reasons: [String] =
            conflicts(in: standing, under: token)
            + snapshots(of: standing).filter { $0.token == nil }.map { "\($0.key) has no token: adopt it first" }
        guard reasons.isEmpty else { throw PortError(.rejected, reasons.joined(separator: "; ")) }
    }

    private func requireThatTheyCanChange(_ standing: Route53Records, to region: RegionID) throws(PortError) {
        for (record, id) in zip(group.records, ids) {
            if let obstacle = standing.obstacle(to: record.type, at: id) { throw PortError(.rejected, obstacle) }
            guard record.values[region]?.isEmpty == false else {
                throw PortError(.rejected, "\(id) has no values for \(region): add them to the plan")
            }
        }
    }

    private func conflicts(in standing: Route53Records, under token: DNSToken) -> [String] {
        zip(snapshots(of: standing), ids).compactMap { snapshot, id -> String? in
            let texts: [String] = texts(at: id, in: standing)
            let own: [DNSToken] = texts.compactMap { DNSToken($0) }.filter {
                $0 == token || $0.application == application && $0.epoch < token.epoch
            }
            guard own.count == texts.count else {
                return "\(snapshot.key) already carries a token: \(texts.joined(separator: ", "))"
            }
            guard !snapshot.routing.isEmpty, !own.contains(where: { $0.epoch == 0 }) else { return nil }
            return "\(snapshot.key) has rules of its own: \(snapshot.routing.joined(separator: "; "))"
        }
    }

    // MARK: What to write

    func sets(of pair: FailoverPair, under token: DNSToken?) -> [RecordSet] {
        pair.sides.flatMap { side -> [RecordSet] in
            let region = RegionID(side.name)
            let records: [RecordSet] = zip(group.records, ids).map { record, id in
                RecordSet(at: id.name, record.type, ttl: record.ttl, values: record.values[region] ?? [])
            }
            let ttl: Int64 = group.records.map(\.ttl.components.seconds).min() ?? 1
            let texts: [String] = [marker(of: region), token].compactMap(\.self).map { "\"\($0)\"" }
            let tokens: [RecordSet] = ids.map(\.tokenName).unique.map {
                RecordSet(name: "\($0)", type: "TXT", ttl: ttl, values: texts)
            }
            return (records + tokens).map { set in
                var set: RecordSet = set
                set.failover = side
                return set
            }
        }
    }

    func plainChanges(of standing: Route53Records, under token: DNSToken) -> [DNSChange] {
        zip(snapshots(of: standing), group.wantedRecords(whileActive: token.region)).map {
            DNSChange(expected: $0, values: $1.values, ttl: $1.ttl, token: token)
        }
    }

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
}
