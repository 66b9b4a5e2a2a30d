import Domain

extension FindingCode {
    package static let cannotSteer: FindingCode = "cannot-steer"
    package static let noRecords: FindingCode = "no-records"
    package static let noValue: FindingCode = "no-value"
    package static let wrongValue: FindingCode = "wrong-value"
    package static let unusedValue: FindingCode = "unused-value"
    package static let sameValues: FindingCode = "same-values"
    package static let badTTL: FindingCode = "bad-ttl"
    package static let badRecordName: FindingCode = "bad-record-name"
    package static let duplicateRecord: FindingCode = "duplicate-record"
    package static let zoneSplit: FindingCode = "zone-split"
    package static let primaryInRegion: FindingCode = "primary-in-region"
}

/// A record must have a value for every serving region, and a short TTL.
struct DNSRecordRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.plan.dns.flatMap { group -> [Finding] in
            let path = LintContext.dns[group.id]["records"]
            guard !group.records.isEmpty else {
                return [Finding(.error, .noRecords, at: path, "the group has no record; add one")]
            }
            return group.records.enumerated().flatMap { index, record in
                values(of: record, in: group, at: path[index]["values"], context)
                    + same(record, at: path[index]["values"], context)
                    + timeToLive(of: record, at: path[index]["ttl"])
            }
        }
    }

    private func values(
        of record: DNSRecordPlan,
        in group: DNSGroup,
        at path: PlanPath,
        _ context: LintContext
    ) -> [Finding] {
        context.plan.regions.flatMap { region -> [Finding] in
            let values = record.values[region.id] ?? []
            let path = path[region.id]
            guard region.role != .witness else {
                let message = "a witness never serves, so this value is never used; remove it"
                return values.isEmpty ? [] : [Finding(.warning, .unusedValue, at: path, message)]
            }
            guard !values.isEmpty else {
                let message = "\(record.name) has no value while \(region.id) is active; add one"
                return [Finding(.error, .noValue, at: path, message)]
            }
            if values.contains(where: { DNSAlias($0) != nil || $0.hasPrefix("alias ") && $0.contains("{{") }) {
                return alias(values, of: record, in: group, at: path)
            }
            return values.enumerated().compactMap { index, value in
                record.accepts(value) || value.contains("{{") ? nil : wrong(value, of: record, at: path[index])
            } + single(values, of: record, at: path)
        }
    }

    private func alias(
        _ values: [String],
        of record: DNSRecordPlan,
        in group: DNSGroup,
        at path: PlanPath
    ) -> [Finding] {
        let error: String? =
            if group.uses.kind != .route53 {
                "only Route 53 has aliases; write the addresses, or a CNAME"
            } else if record.type == .cname {
                "an alias has the type A or AAAA; write type: A"
            } else if values.count > 1 {
                "an alias has no other values beside it; keep one"
            } else {
                nil
            }
        return error.map { [Finding(.error, .wrongValue, at: path, $0)] } ?? []
    }

    private func wrong(_ value: String, of record: DNSRecordPlan, at path: PlanPath) -> Finding {
        let wanted =
            switch record.type {
            case .a: "an IPv4 address"
            case .aaaa: "an IPv6 address"
            case .cname: "another host name"
            }
        return Finding(
            .error,
            .wrongValue,
            at: path,
            "\(value) is not a valid value for \(record.type.rawValue); write \(wanted)"
        )
    }

    private func single(_ values: [String], of record: DNSRecordPlan, at path: PlanPath) -> [Finding] {
        guard record.type == .cname, values.count > 1 else { return [] }
        return [Finding(.error, .wrongValue, at: path, "a CNAME has one value (RFC 2181, 10.1); keep one")]
    }

    private func same(_ record: DNSRecordPlan, at path: PlanPath, _ context: LintContext) -> [Finding] {
        let sets = context.servingRegions.compactMap { record.values[$0.id] }.map { Set($0.map(HostName.canonical)) }
        guard Set(sets).count < sets.count else { return [] }
        let message = "two regions have the same values, so a failover between them does not redirect clients"
        return [Finding(.warning, .sameValues, at: path, message)]
    }

    private func timeToLive(of record: DNSRecordPlan, at path: PlanPath) -> [Finding] {
        guard record.ttl >= .seconds(1), record.ttl.wholeMilliseconds % 1000 == 0, record.ttl <= Self.longestTTL else {
            let message = "must be whole seconds, from 1s to 1d; write for example 5s"
            return [Finding(.error, .badTTL, at: path, message)]
        }
        guard record.ttl > Self.slowTTL else { return [] }
        let message =
            "clients stay with the old region for up to \(record.ttl.text) after the change; write 60s or less"
        return [Finding(.warning, .badTTL, at: path, message)]
    }

    private static let slowTTL = Duration.seconds(60)
    private static let longestTTL = Duration.seconds(86_400)
}

extension DNSRecordPlan {
    func accepts(_ value: String) -> Bool {
        switch type {
        case .a, .aaaa: type.canonical(value) != nil
        case .cname: HostName.isHostName(value) && HostName.canonical(value) != HostName.canonical(name)
        }
    }
}

/// Every record set has one owner, lies in its zone and can carry the token beside it (safety contract, 3.4).
struct DNSNameRule: LintRule {
    private struct Placed {
        let group: DNSGroup
        let record: DNSRecordPlan
        let path: PlanPath
        var name: String { HostName.canonical(record.name) }
    }

    func findings(in context: LintContext) -> [Finding] {
        let records = context.plan.dns.flatMap { group in
            group.records.enumerated().map { index, record in
                Placed(group: group, record: record, path: LintContext.dns[group.id]["records"][index]["name"])
            }
        }
        return records.compactMap(name) + records.indices.compactMap { conflict(of: records[$0], with: records[..<$0]) }
            + zones(context.plan.dns)
    }

    private func name(of placed: Placed) -> Finding? {
        // A missing zone is reported on the group.
        let zone = placed.group.with.text("zone")
        let flattensApex: Bool = placed.group.uses.kind == .cloudflare
        let error: String? =
            if !HostName.isHostName(placed.name) || placed.name.utf8.count > Self.maxNameLength {
                "is not a valid name for a record with a _holdfast token; write a host name"
            } else if let zone, !HostName.isName(placed.name, inZone: zone) {
                "is not in the zone \(zone) of its group; write the full name, or fix the zone"
            } else if placed.record.type == .cname, placed.name == zone.map(HostName.canonical), !flattensApex {
                "the zone's own name cannot be a CNAME (RFC 1034, 3.6.2); use A and AAAA records, in Route 53 with an alias"
            } else {
                nil
            }
        return error.map { Finding(.error, .badRecordName, at: placed.path, "\(placed.record.name) \($0)") }
    }

    private func conflict(of placed: Placed, with earlier: ArraySlice<Placed>) -> Finding? {
        let same = earlier.filter { $0.name == placed.name }
        let error: String? =
            if same.contains(where: { $0.record.type == placed.record.type }) {
                "is listed twice with the same type; keep one"
            } else if same.contains(where: { $0.group.id != placed.group.id }) {
                "is in two groups, which would share one token; move both records into one group"
            } else if same.contains(where: { $0.record.type == .cname })
                || (!same.isEmpty && placed.record.type == .cname)
            {
                "has a CNAME and other records (RFC 1034, 3.6.2); keep one"
            } else {
                nil
            }
        return error.map { Finding(.error, .duplicateRecord, at: placed.path, "\(placed.record.name) \($0)") }
    }

    private func zones(_ groups: [DNSGroup]) -> [Finding] {
        groups.indices.compactMap { index in
            let (group, earlier) = (groups[index], groups[..<index])
            guard let zone = group.with.text("zone").map(HostName.canonical),
                let other = earlier.first(where: { $0.with.text("zone").map(HostName.canonical) == zone })
            else { return nil }
            let message = "the group \(other.id) has the same zone and does not move at the same time; merge them"
            return Finding(.warning, .zoneSplit, at: LintContext.dns[group.id]["with"]["zone"], message)
        }
    }

    /// Leaves room for `_holdfast.` within RFC 1035's limit.
    private static let maxNameLength = 253 - 10
}

/// The zone's primary must outlive the region that the records move away from (safety contract, 3.4).
struct DNSProviderRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.plan.dns.compactMap { group in
            if group.isSteered { return steering(of: group, context) }
            if group.uses.kind == .route53 { return changesInRegion(of: group, context) }
            guard let server = group.with.text("server").flatMap({ HostAndPort($0) }) else { return nil }
            let host = HostName.canonical(server.host)
            return finding(host, of: group, at: LintContext.dns[group.id]["with"]["server"], context)
        } + context.plan.dns.filter(\.isSteered).compactMap { account(of: $0, context) }
    }

    /// A zone usually has credentials of its own because it is in another account than the hosts.
    private func account(of group: DNSGroup, _ context: LintContext) -> Finding? {
        guard group.with["credentials_file"] != nil,
            !context.plan.checks.contains(where: { $0.uses.kind == .steering && $0.with["credentials_file"] != nil })
        else { return nil }
        let message: String =
            "Route 53 follows only alarms in the zone's AWS account, and agents report to their own; "
            + "if the two differ, add a route53.steering check with a credentials_file for the zone's account"
        return Finding(.warning, .cannotSteer, at: LintContext.dns[group.id]["with"]["credentials_file"], message)
    }

    /// Route 53 answers from everywhere, but accepts changes in one region only.
    private func changesInRegion(of group: DNSGroup, _ context: LintContext) -> Finding? {
        guard context.servingRegions.contains(where: { $0.id == Self.route53Region }) else { return nil }
        let fix: String = context.plan.fencing == .none ? "fencing: lease and steered: true" : "steered: true"
        let message = "Route 53 takes changes in \(Self.route53Region) only; to survive its loss, write \(fix)"
        return Finding(.note, .primaryInRegion, at: LintContext.dns[group.id]["uses"], message)
    }

    private func steering(of group: DNSGroup, _ context: LintContext) -> Finding? {
        let regions = context.servingRegions.map(\.id)
        let error: String? =
            if regions.count != 2 || group.records.contains(where: { Set($0.values.keys) != Set(regions) }) {
                "Route 53 fails over between two regions; give the records values for one active and one standby region"
            } else if let name = regions.first(where: { $0.rawValue.wholeMatch(of: /[a-z]+(-[a-z]+)+-[0-9]+/) == nil })
            {
                "agents tell CloudWatch in the region of that name; call \(name) as AWS does, such as us-west-2"
            } else if context.plan.fencing == .none {
                "only agents that hold a lease know whether their region is active; write fencing: lease"
            } else {
                nil
            }
        let path = LintContext.dns[group.id]["with"]["steered"]
        if let error { return Finding(.error, .cannotSteer, at: path, error) }
        let steps = context.runbooks.flatMap { $0.steps(.dnsFailover) }.filter {
            $0.step.action.with.text("record") == group.id.rawValue
        }
        guard let tooShort = steps.first(where: { $0.step.longest < .seconds(240) }) else { return nil }
        return Finding(
            .warning,
            .cannotSteer,
            at: tooShort.path,
            "Route 53 needs minutes to follow the agents; write timeout: 5m"
        )
    }

    private static let route53Region: RegionID = "us-east-1"

    private func finding(_ host: String, of group: DNSGroup, at path: PlanPath, _ context: LintContext) -> Finding? {
        if group.records.contains(where: { HostName.canonical($0.name) == host }) {
            let message = "the name of the primary is a record that moves; use another name for it"
            return Finding(.error, .primaryInRegion, at: path, message)
        }
        for region in context.servingRegions where hosts(in: region, context).contains(host) {
            let message =
                "the primary is in \(region.id) and would fail with it; use one outside the serving regions"
            return Finding(.error, .primaryInRegion, at: path, message)
        }
        let regions = context.servingRegions.map(\.id.rawValue).joined(separator: " and ")
        return Finding(
            .note,
            .primaryInRegion,
            at: path,
            "\(host) must be outside \(regions); lint cannot check this"
        )
    }

    private func hosts(in region: PlannedRegion, _ context: LintContext) -> Set<String> {
        let endpoints = region.endpoints.values.compactMap { WebAddress($0)?.host ?? HostAndPort($0)?.host }
        let values = context.plan.dns.flatMap(\.records).flatMap { $0.places(in: region.id) }
        return Set((endpoints + values).map(HostName.canonical))
    }
}
