import Domain

/// A follow-up action item and its reminder state.
package struct ActionState: Hashable, Sendable {
    var action: PromisedAction
    var author: OperatorName
    var remindedAt: Timestamp?

    /// Post-mortems are the only action items that Holdfast creates itself.
    var isPostMortem: Bool { author == Self.automaticAuthor }

    static let automaticAuthor: OperatorName = "holdfast"
}

/// The review status of one application's plan.
package struct ReviewState: Hashable, Sendable {
    /// The time of the last review, or of the first plan.
    var since: Timestamp
    var version: PlanVersion?
    var by: OperatorName?
    /// When the last outage ended. An outage brings the next review forward.
    var outageEndedAt: Timestamp?
    var remindedAt: Timestamp?
    /// The infrastructure at the last review.
    var seen: Infrastructure
    /// The infrastructure changes since then.
    private(set) var changes: [String] = []
    /// When the infrastructure changed; reset once operators have been reminded, which happens only once.
    var changedAt: Timestamp?

    /// After an outage or a change of the infrastructure the plan is reviewed soon.
    func due(every interval: Duration) -> Timestamp {
        let lastOutageEnd = outageEndedAt.flatMap { $0 > since ? $0 : nil }
        return [lastOutageEnd, changedAt].compactMap { $0.map { $0 + Self.soon } }.reduce(since + interval, min)
    }

    mutating func compare(_ present: Infrastructure, at time: Timestamp) {
        // Resources that are reported for the first time are the baseline, not a change.
        seen.capabilities = seen.capabilities ?? present.capabilities
        let newer = present.changes(since: seen)
        guard newer != changes else { return }
        changes = newer
        changedAt = newer.isEmpty ? nil : changedAt ?? time
    }

    /// What has changed, in one line; `nil` if nothing has.
    var changeSummary: String? {
        guard !changes.isEmpty else { return nil }
        let rest = changes.count - Self.maxNamed
        let more = rest > 0 ? ["and \(rest) more: holdfast actions"] : []
        let before = version.map { "version \($0) was reviewed" } ?? "the first plan"
        return "changed since \(before): " + (changes.prefix(Self.maxNamed) + more).joined(separator: "; ")
    }

    private static let soon = Duration.seconds(7 * 86_400)
    /// As many as a page can show.
    private static let maxNamed = 10
}

/// An application's infrastructure, according to its plan and agents. When it changes, the plan may be out of date.
struct Infrastructure: Hashable, Sendable {
    var regions: [PlannedRegion]
    var dns: [DNSGroup]
    /// The databases, backups, parameters and services of its hosts, each with its region; `nil` until all agents have
    /// reported.
    var capabilities: [String]?

    /// The differences, one per line; none where the earlier state is unknown.
    func changes(since old: Infrastructure) -> [String] {
        let capabilities = zip([old.capabilities].compactMap { $0 }, [capabilities].compactMap { $0 })
        return Self.changes(from: old.regionsByName, to: regionsByName)
            + Self.changes(from: old.recordsByName, to: recordsByName)
            + capabilities.flatMap { Self.changes(from: Self.named($0), to: Self.named($1)) }
    }

    private static func changes<Part: Equatable>(from old: [String: Part], to new: [String: Part]) -> [String] {
        Set(old.keys).union(new.keys).sorted().compactMap { name in
            guard let before = old[name] else { return "\(name) is new" }
            guard let after = new[name] else { return "\(name) is gone" }
            return before == after ? nil : "\(name) has changed"
        }
    }

    private static func named(_ capabilities: [String]) -> [String: Bool] {
        Dictionary(capabilities.map { ($0, true) }, uniquingKeysWith: { first, _ in first })
    }

    private var regionsByName: [String: PlannedRegion] {
        Dictionary(regions.map { ("region \($0.id)", $0) }, uniquingKeysWith: { first, _ in first })
    }

    /// Each record with its server and values. The TTL does not count as infrastructure.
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
        Infrastructure(regions: plan.regions, dns: plan.dns, capabilities: capabilities)
    }
}
