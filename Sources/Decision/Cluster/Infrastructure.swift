import Domain

/// What an application stands on, as its plan and its agents tell it. When it changes, the plan may no longer fit.
struct Infrastructure: Hashable, Sendable {
    var regions: [PlannedRegion]
    var dns: [DNSGroup]
    /// The databases, backups, parameters and services of its hosts, each with its region; `nil` until all agents have told.
    var equipment: [String]?

    /// The differences, one a line; none where it is not known what there was.
    func changes(since old: Infrastructure) -> [String] {
        let equipment = zip([old.equipment].compactMap { $0 }, [equipment].compactMap { $0 })
        return Self.changes(from: old.regionsByName, to: regionsByName)
            + Self.changes(from: old.recordsByName, to: recordsByName)
            + equipment.flatMap { Self.changes(from: Self.named($0), to: Self.named($1)) }
    }

    private static func changes<Part: Equatable>(from old: [String: Part], to new: [String: Part]) -> [String] {
        Set(old.keys).union(new.keys).sorted().compactMap { name in
            guard let before = old[name] else { return "\(name) is new" }
            guard let after = new[name] else { return "\(name) is gone" }
            return before == after ? nil : "\(name) has changed"
        }
    }

    private static func named(_ equipment: [String]) -> [String: Bool] {
        Dictionary(equipment.map { ($0, true) }, uniquingKeysWith: { first, _ in first })
    }

    private var regionsByName: [String: PlannedRegion] {
        Dictionary(regions.map { ("region \($0.id)", $0) }, uniquingKeysWith: { first, _ in first })
    }

    /// Each with its server and its values. How long it is cached is no matter of infrastructure.
    private var recordsByName: [String: DNSGroup] {
        let records = dns.flatMap { group in
            group.records.map { record in
                var (own, lasting) = (group, record)
                lasting.ttl = .zero
                (own.id, own.records) = ("", [lasting])
                return ("DNS record \(record.name) \(record.type.rawValue)", own)
            }
        }
        return Dictionary(records, uniquingKeysWith: { first, _ in first })
    }
}

extension ApplicationState {
    var infrastructure: Infrastructure {
        Infrastructure(regions: plan.regions, dns: plan.dns, equipment: equipment)
    }
}

// What agents have on their hosts is recorded when it changes, so that every later leader can compare.
extension ControllerTurn {
    /// Looks now and then: a host that is set up has told all by then.
    mutating func watchInfrastructure() {
        guard now.instant >= machine.infrastructureDueAt else { return }
        machine.infrastructureSeenAt = now.instant
        let (found, silent) = equipment
        for (application, state) in machine.cluster.applications where state.plan.reviews != nil {
            let told = found[application, default: []].sorted()
            guard told != state.equipment, state.plan.regions.allSatisfy({ !silent.contains($0.id) }) else { continue }
            record(.followUp(.equipped(application: application, with: told)))
        }
    }

    /// The equipment of hosts that serve one application only: of others it is not certain whose it is. And the regions with an agent
    /// that this controller has not heard yet.
    private var equipment: (found: [ApplicationID: Set<String>], silent: Set<RegionID>) {
        let everyone = Set(machine.cluster.applications.keys)
        var found: [ApplicationID: Set<String>] = [:]
        var silent: Set<RegionID> = []
        for agent in machine.agents.values where agent.isDrained || agent.isExpected(at: now.instant) {
            guard let hello = agent.hello else {
                if !agent.isDrained { silent.insert(agent.region) }
                continue
            }
            let guarded = Set(hello.fences.map(\.application))
            let served = guarded.isEmpty ? everyone : guarded
            guard served.count == 1, let application = served.first else { continue }
            found[application, default: []].formUnion(hello.equipment.map { "\($0) in \(agent.region)" })
        }
        return (found, silent)
    }
}

extension ControllerMachine {
    /// The first look is late, because older versions cannot read its record: by then an upgrade of all controllers is done.
    var infrastructureDueAt: Instant {
        infrastructureSeenAt.map { $0 + .seconds(600) } ?? (leadsSince ?? startedAt) + .seconds(3600)
    }
}

extension AgentHello {
    fileprivate var equipment: [String] {
        [AgentNoun.database, .backup, .parameter, .service].flatMap { noun in
            noun.names(in: hooks).map { "\(noun.rawValue) \($0)" }
        }
    }
}
