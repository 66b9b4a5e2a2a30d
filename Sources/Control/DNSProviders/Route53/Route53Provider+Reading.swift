import AWS
import Domain
import HTTP
import Ports

extension Route53Provider {
    func read(_ records: [DNSRecordKey]) async throws(PortError) -> [DNSRecordSnapshot] {
        var ids: [DNSRecordSetID] = []
        for record in records { ids.append(try DNSRecordSetID(record, in: settings.zone)) }
        let standing = try await self.records(at: ids)
        var snapshots: [DNSRecordSnapshot] = []
        for (record, id) in zip(records, ids) {
            if let obstacle = standing.obstacle(to: record.type, at: id) { throw PortError(.rejected, obstacle) }
            snapshots.append(standing.snapshot(of: record, at: id))
        }
        let values = Dictionary(snapshots.map { ($0.key, $0.values) }) { first, _ in first }
        memory.withLock { $0.seen = SeenValues(values: values, time: time.now.instant) }
        return snapshots
    }

    func neighbours(of records: [DNSRecordKey]) async throws(PortError) -> [DNSNeighbour] {
        var ids: [DNSRecordSetID] = []
        for record in records { ids.append(try DNSRecordSetID(record, in: settings.zone)) }
        return try await self.records(at: ids).neighbours(of: ids)
    }

    /// Route 53 accepts records at or below an NS record, but answers for them with a referral.
    func findDelegations(over changes: [DNSChange], into findings: inout PreflightFindings) async {
        let names: [DNSName] = changes.compactMap { DNSName($0.expected.key.name) }.unique
        let ancestors: [DNSName] = names.flatMap { name in
            name.labels.indices.dropLast(settings.zone.labels.count).compactMap {
                DNSName(labels: Array(name.labels[$0...]))
            }
        }
        do throws(PortError) {
            let found: Route53Records = try await records(named: Set(ancestors))
            for cut in ancestors.unique where !found.sets(at: cut, "NS").isEmpty {
                let hidden: String = names.filter { $0.isWithin(cut) }.map(\.description).joined(separator: ", ")
                findings.obstacles.append(
                    "\(cut) is delegated, so resolvers do not see the records of \(hidden) in zone \(settings.zone): "
                        + "use a DNS group of the delegated zone, or delete the NS record"
                )
            }
        } catch {
            findings.warnings.append("delegations in zone \(settings.zone) could not be read: \(error.message)")
        }
    }

    // MARK: Propagation

    /// Route 53 reports when a change has reached all its name servers. For a change made by another controller, only
    /// its acceptance is known.
    func answers(for record: DNSRecordKey) async -> [DNSServerAnswer] {
        let result: Result<[String], PortError>
        do throws(PortError) {
            try await requireArrival()
            result = .success(try await recentValues(of: record))
        } catch {
            result = .failure(error)
        }
        return [DNSServerAnswer(server: "Route 53", result: result)]
    }

    private func requireArrival() async throws(PortError) {
        guard let change = memory.withLock({ $0.change }) else { return }
        let (now, onItsWay) = (
            time.now.instant, "Route 53 has not yet propagated the change to all of its name servers"
        )
        guard change.asked.map({ now - $0 >= Self.pollInterval }) ?? true else {
            throw PortError(.conditionFailed, onItsWay)
        }
        // After a failure of us-east-1 Route 53 may have forgotten a change. It is sent again, on the same conditions.
        let response = try await ask(service.change(change.id), unless: "NoSuchChange")
        if response.isEmpty, !change.changes.isEmpty, (try? await replace(change.changes)) != nil {
            throw PortError(.conditionFailed, onItsWay)
        }
        let isOver = response.isEmpty || Route53.change(in: response)?.isInSync == true
        memory.withLock { memory in
            // Another change may have been made meanwhile.
            guard memory.change?.id == change.id else { return }
            memory.change = isOver ? nil : SentChange(id: change.id, changes: change.changes, asked: now)
        }
        guard isOver else { throw PortError(.conditionFailed, onItsWay) }
    }

    /// All records are read together, since the service limits the number of requests.
    private func recentValues(of record: DNSRecordKey) async throws(PortError) -> [String] {
        let seen = memory.withLock { $0.seen }
        if let seen, time.now.instant - seen.time < Self.pollInterval, let values = seen.values[record] {
            return values
        }
        let others = (seen?.values.keys).map { $0.filter { $0 != record } } ?? []
        return try await read([record] + others).first?.values ?? []
    }

    /// The rate limit is five requests per second for the whole account.
    private static let pollInterval = Duration.seconds(2)

    // MARK: The zone

    /// The request that gets the zone by ID, or lists zones by its name.
    var zoneRequest: AWSRequest {
        settings.zoneID.map { service.zone($0) } ?? service.zones(from: settings.zone.description)
    }

    /// The id of the zone. A private zone counts only if the plan has its id.
    func zone() async throws(PortError) -> String {
        if let known = memory.withLock({ $0.zone }) { return known }
        guard let zones = Route53.zones(in: try await ask(zoneRequest)) else {
            throw PortError(.unavailable, "Route 53 does not answer with hosted zones")
        }
        let found = zones.filter { DNSName($0.name) == settings.zone && (settings.zoneID != nil || !$0.isPrivate) }
        guard let zone = found.first, found.count == 1 else {
            throw PortError(.rejected, zoneMismatch(found, among: zones))
        }
        memory.withLock { $0.zone = zone.id }
        return zone.id
    }

    private func zoneMismatch(_ found: [Route53.Zone], among zones: [Route53.Zone]) -> String {
        if let id = settings.zoneID {
            return "hosted zone \(id) is \(zones.first?.name ?? "another"), not \(settings.zone): correct zone_id"
        }
        guard found.isEmpty else {
            let ids = found.map(\.id).joined(separator: " or ")
            return "there are \(found.count) public hosted zones \(settings.zone): write zone_id: \(ids)"
        }
        return "the account of these credentials has no public hosted zone \(settings.zone): use those of its account"
    }

    // MARK: Listing

    /// The record sets at these names and at those of their tokens. Listings are sorted by name, so one page often
    /// contains them all.
    func records(at ids: [DNSRecordSetID]) async throws(PortError) -> Route53Records {
        try await records(named: Set(ids.flatMap { [$0.name, $0.tokenName] }))
    }

    private func records(named names: Set<DNSName>) async throws(PortError) -> Route53Records {
        let zone = try await zone()
        var missing = names.sorted { $0.listPosition < $1.listPosition }
        var found: [DNSName: [RecordSet]] = [:]
        var start: RecordSetPage.Position?
        while let first = missing.first {
            let position = start ?? RecordSetPage.Position(name: first.description)
            guard let page = RecordSetPage(try await ask(service.recordSets(in: zone, from: position))) else {
                throw PortError(.unavailable, "Route 53 does not answer with record sets")
            }
            for set in page.sets {
                if let name = Route53Records.name(of: set.name), names.contains(name) {
                    found[name, default: []].append(set)
                }
            }
            guard let next = page.next else { break }
            let end = Route53Records.name(of: next.name)
            missing.removeAll { name in
                name != end && (name == first || end.map { name.listPosition < $0.listPosition } ?? false)
            }
            start = end == first ? next : nil
        }
        return Route53Records(found)
    }

    /// - Throws: ``PortError`` `.unavailable` for failures that can clear without a plan change, for example with new
    ///   credentials. Returns an empty body if the request is rejected with `code`.
    func ask(_ request: AWSRequest, unless code: String? = nil) async throws(PortError) -> [UInt8] {
        var pause: Duration?
        do throws(AWSFailure) {
            return try await client.ask(
                request,
                longest: Self.maxResponseSize,
                within: settings.timeout,
                until: time.now.instant + settings.timeout * 3
            ) { response in
                let refusal = Route53Refusal(status: response.status ?? 0, response.body)
                pause = refusal.kind == .busy ? Self.busyPause : nil
                return refusal.failure
            }
        } catch {
            if let code, error.code == code { return [] }
            let isTransient = error.isTransient || error.isOurs
            // The zone may have been deleted and made again, with another id.
            if !isTransient { memory.withLock { $0.zone = nil } }
            throw PortError(isTransient ? .unavailable : .rejected, "Route 53: \(error.message)", retryAfter: pause)
        }
    }
}

extension DNSName {
    /// Names are listed by their labels from the right, with a final dot (Amazon Route 53 API Reference, "ListResourceRecordSets").
    fileprivate var listPosition: String {
        labels.reversed().map { String(decoding: $0, as: UTF8.self) + "." }.joined()
    }
}

/// The record sets at some names of a hosted zone.
struct Route53Records {
    private let sets: [DNSName: [RecordSet]]

    init(_ sets: [DNSName: [RecordSet]]) { self.sets = sets }

    func sets(at name: DNSName, _ type: String) -> [RecordSet] { (sets[name] ?? []).filter { $0.type == type } }

    /// Why Holdfast cannot replace the records at a name.
    func obstacle(to type: DNSRecordType, at id: DNSRecordSetID) -> String? {
        let own = sets(at: id.name, type.rawValue) + sets(at: id.tokenName, "TXT")
        if let other = own.first(where: { $0.routing.contains { $0.hasPrefix("TrafficPolicyInstanceId ") } }) {
            return "\(other.name) \(other.type) is of a traffic policy in Route 53: delete its policy record first"
        }
        if let (other, alias) = own.compactMap({ set in set.alias.map { (set, $0) } }).first(where: {
            Self.name(of: $0.1.name) == nil
        }) {
            return
                "\(other.name) \(other.type) is an alias of \(alias.name) in Route 53, which is no host: leave it out of the plan"
        }
        guard sets(at: id.tokenName, "CNAME").isEmpty else { return Self.cnameObstacle(at: id.tokenName) }
        guard type != .cname else {
            let other = sets[id.name]?.first { DNSNeighbour.types.contains($0.type) }
            return other.map { other in
                "\(id.name) has a record \(other.type) in Route 53, and a CNAME must stand alone: delete that record, then try again"
            }
        }
        return sets(at: id.name, "CNAME").isEmpty ? nil : Self.cnameObstacle(at: id.name)
    }

    private static func cnameObstacle(at name: DNSName) -> String {
        "\(name) is a CNAME in Route 53, and a CNAME must stand alone: delete that record, then try again"
    }

    /// Other record sets that route clients at the same names as these.
    func neighbours(of ids: [DNSRecordSetID]) -> [DNSNeighbour] {
        DNSNeighbour.all(beside: ids) { name, type in
            sets(at: name, type).flatMap { set in
                DNSRecordType(rawValue: type).map { Self.values(of: set, $0) } ?? set.values
            }
        }
    }

    func snapshot(of key: DNSRecordKey, at id: DNSRecordSetID) -> DNSRecordSnapshot {
        let sets = sets(at: id.name, key.type.rawValue)
        let tokens = self.sets(at: id.tokenName, "TXT")
        var snapshot = DNSRecordSnapshot(
            key: key,
            values: Set(sets.flatMap { Self.values(of: $0, key.type) }).sorted(),
            ttl: sets.compactMap(\.ttl).min().map { .seconds($0) },
            token: tokens.isEmpty ? nil : DNSTokenText.text(ofQuoted: tokens.flatMap(\.values))
        )
        snapshot.routing = sets.filter { !$0.routing.isEmpty }
            .map { "\(Self.values(of: $0, key.type).joined(separator: ", ")) (\($0.routing.joined(separator: ", ")))" }
            .sorted()
        return snapshot
    }

    static func values(of set: RecordSet, _ type: DNSRecordType) -> [String] {
        let alias = set.alias.flatMap { alias in name(of: alias.name).map { DNSAlias(name: $0, zone: alias.zone) } }
        return alias.map { [$0.description] } ?? set.values.map { type.canonical($0) ?? $0 }
    }

    /// Whether exactly the expected values and token exist, and no record that conflicts with the type.
    func are(_ expected: DNSRecordSnapshot, at id: DNSRecordSetID) -> Bool {
        let type = expected.key.type
        let isAlone = type != .cname || (sets[id.name] ?? []).allSatisfy { $0.type == type.rawValue }
        let found = snapshot(of: expected.key, at: id)
        return obstacle(to: type, at: id) == nil && isAlone && found.token == expected.token
            && found.routing == expected.routing
            && found.values == Set(expected.values.map { type.canonical($0) ?? $0 }).sorted()
    }

    /// `nil` for a name with other characters than those of host names and tokens, which Route 53 writes in octal.
    static func name(of text: String) -> DNSName? { text.contains("\\") ? nil : DNSName(text) }
}
