import Domain

// Records at managed names that are not in the plan. After a failover they still send clients to the old region. They
// do not block a failover: serving most customers is better than serving none.
extension Monitoring {
    mutating func noteNeighbours(_ neighbours: [DNSNeighbour], of task: DNSTask) -> [Finding] {
        guard let state = cluster.applications[task.application],
            state.builtPlan.dnsGroup(task.group.id) == task.group
        else { return [] }
        let staying: [DNSNeighbour] = state.plan.unmoved(of: neighbours)
        needs.note(staying, of: .dns(task.application, task.group.id), at: now.instant)
        return [.recordsStay(staying, of: task)]
    }

    /// One text for each group with such records: what they are, and the edit of the plan that lets them move.
    func recordsThatStay(of state: ApplicationState) -> [String] {
        state.plan.dns.filter { state.adoptedDNS.contains($0.id) }.compactMap { group in
            let staying = needs.neighbours(of: group.id, state.plan.application)
            return staying.isEmpty ? nil : group.advice(on: staying, state)
        }
    }
}

extension Plan {
    /// Those that no other group manages either.
    func unmoved(of neighbours: [DNSNeighbour]) -> [DNSNeighbour] { neighbours.filter { !moves($0) } }

    private func moves(_ neighbour: DNSNeighbour) -> Bool {
        dns.contains { group in
            group.records.contains { $0.type.rawValue == neighbour.type && $0.isAt(neighbour.name) }
        }
    }
}

extension DNSRecordPlan {
    fileprivate func isAt(_ name: String) -> Bool { DNSName(self.name) == DNSName(name) }

    /// As a line of a plan.
    fileprivate func line(for regions: [RegionID]) -> String {
        let values = regions.compactMap { region in
            self.values[region].map { values in "\(region): \(Self.text(of: values))" }
        }.joined(separator: ", ")
        return
            "      - {name: \(Self.quoted(name)), type: \(type.rawValue), ttl: \(ttl.components.seconds), values: {\(values)}}"
    }

    private static func text(of values: [String]) -> String {
        guard let alias = values.first.flatMap({ DNSAlias($0) }) else {
            return "[\(values.map(quoted).joined(separator: ", "))]"
        }
        return "{alias: {name: \(alias.name), zone: \(alias.zone)}}"
    }

    /// IPv6 addresses and wildcards have characters with a meaning in YAML.
    private static func quoted(_ text: String) -> String {
        text.contains { $0 == ":" || $0 == "*" } ? "\"\(text)\"" : text
    }
}

extension DNSGroup {
    func advice(on staying: [DNSNeighbour], _ state: ApplicationState) -> String {
        // They have not moved with the application, so they are the active region's only while that is its home.
        let home = state.assignment.region == state.plan.home ? state.plan.home : nil
        let regions = state.plan.regions.map(\.id)
        let missing = staying.compactMap { neighbour -> DNSRecordPlan? in
            guard let type = DNSRecordType(rawValue: neighbour.type),
                var record = records.first(where: { $0.isAt(neighbour.name) })
            else { return nil }
            record.type = type
            // Only operators know the addresses in other regions. Lint rejects the placeholder until it is replaced.
            for region in record.values.keys {
                record.values[region] = region == home ? neighbour.values : ["ADDRESS-IN-\(region)"]
            }
            return record
        }
        let what = staying.map(\.description).joined(separator: "; ")
        var lines = [
            "DNS \(id): after a failover, these records still lead clients to the region that was left: \(what)"
        ]
        if !missing.isEmpty {
            // A group of one record may be written without a list.
            let isWhole = records.count == 1
            let edit = isWhole ? "replace the group's record in the plan by" : "add to the group's records in the plan"
            lines.append("    delete them from DNS, or \(edit)")
            lines +=
                (isWhole ? ["    records:"] : []) + ((isWhole ? records : []) + missing).map { $0.line(for: regions) }
        }
        if missing.count < staying.count {
            let remedy = "delete their host and hints from DNS, and clients ask for the addresses"
            lines.append("    no plan can move HTTPS and SVCB: \(remedy)")
        }
        return lines.joined(separator: "\n")
    }
}
