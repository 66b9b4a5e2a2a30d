import Cryptography
import Domain
import FoundationEssentials
import JournalFormat

/// The keys of one cluster of controllers: everything below `/holdfast/CLUSTER/`.
struct KeySpace: Sendable {
    let cluster: String
    let prefix: String

    init(cluster: String) {
        self.cluster = cluster
        prefix = "/holdfast/\(cluster)/"
    }

    func key(_ part: Part) -> Data { Data((prefix + part.key).utf8) }

    /// Positions have twenty digits, so that the order of keys is that of records.
    func key(_ position: JournalPosition) -> Data {
        let digits = String(position.rawValue)
        return Data((prefix + Self.journal + String(repeating: "0", count: max(0, 20 - digits.count)) + digits).utf8)
    }

    /// The meaning of a key below the prefix.
    enum Place: Hashable, Sendable {
        case part(Part)
        case record(JournalPosition)
        /// A key of a newer version.
        case unknown
    }

    func place(of key: Data) -> Place {
        let text = String(decoding: key, as: UTF8.self)
        guard text.hasPrefix(prefix) else { return .unknown }
        let rest = text.dropFirst(prefix.count)
        if rest.hasPrefix(Self.journal) {
            return UInt64(rest.dropFirst(Self.journal.count)).map { .record(JournalPosition($0)) } ?? .unknown
        }
        return Part(key: rest).map { .part($0) } ?? .unknown
    }

    // MARK: Ranges

    /// Everything, records too.
    var all: (key: Data, end: Data) { range(of: "") }

    var opinions: (key: Data, end: Data) { range(of: Part.opinions) }

    var applications: (key: Data, end: Data) { range(of: Part.applications) }

    /// Everything but the records: the ranges before and after them.
    var state: [(key: Data, end: Data)] {
        let journal = range(of: Self.journal)
        return [(all.key, journal.key), (journal.end, all.end)]
    }

    /// Records of the half-open range.
    func records(_ positions: Range<UInt64>) -> (key: Data, end: Data) {
        (key(JournalPosition(positions.lowerBound)), key(JournalPosition(positions.upperBound)))
    }

    /// Every record from a position on.
    func records(from position: JournalPosition) -> (key: Data, end: Data) {
        (key(position), range(of: Self.journal).end)
    }

    /// The last character of what is passed is `/`, and `0` is the one after it.
    private func range(of name: String) -> (key: Data, end: Data) {
        (Data((prefix + name).utf8), Data((prefix + name).utf8.dropLast() + "0".utf8))
    }

    private static let journal = "journal/"
}

/// One part of the state, kept under one key: what a transaction names in its conditions.
package enum Part: Hashable, Sendable, CustomStringConvertible {
    /// The leader, its process and its term.
    case leadership
    /// Renewed by the leader all the time; it only shows that the leader is alive.
    case beat
    /// Position and hash of the last record.
    case journalEnd
    /// The controller set, the newest process and the location of every controller, the longest lease terms, what was
    /// handed over.
    case controllers
    /// The applied version of every plan, and what is frozen.
    case plans
    case application(ApplicationID)
    /// Attached to its controller's session, and deleted with it.
    case opinion(ControllerID)
    /// How far a controller's own copy of the journal goes.
    case copy(ControllerID)

    /// The key, below that of the cluster.
    package var key: String {
        switch self {
        case .leadership: "leadership"
        case .beat: "beat"
        case .journalEnd: "journal-end"
        case .controllers: "controllers"
        case .plans: "plans"
        case .application(let id): Self.applications + id.rawValue
        case .opinion(let id): Self.opinions + id.rawValue
        case .copy(let id): Self.copies + id.rawValue
        }
    }

    /// - Returns: `nil` for a record of the journal and for what a newer version keeps there.
    package init?(key: some StringProtocol) {
        switch String(key) {
        case "leadership": self = .leadership
        case "beat": self = .beat
        case "journal-end": self = .journalEnd
        case "controllers": self = .controllers
        case "plans": self = .plans
        case let key where key.hasPrefix(Self.applications):
            self = .application(ApplicationID(key.dropFirst(Self.applications.count)))
        case let key where key.hasPrefix(Self.opinions):
            self = .opinion(ControllerID(key.dropFirst(Self.opinions.count)))
        case let key where key.hasPrefix(Self.copies):
            self = .copy(ControllerID(key.dropFirst(Self.copies.count)))
        case _: return nil
        }
    }

    package var description: String { key }

    static let applications = "application/"
    static let opinions = "opinion/"
    static let copies = "copy/"

    /// Whether the key may be deleted; the others never are.
    var mayVanish: Bool {
        switch self {
        case .opinion: true
        case .leadership, .beat, .journalEnd, .controllers, .plans, .application, .copy: false
        }
    }
}

/// The leader.
struct StoredLeadership: Codable {
    var term: Term
    var leader: ControllerID?
    var process: ProcessNumber?
}

/// A heartbeat of the leader.
struct StoredHeartbeat: Codable {
    var term: Term
}

struct StoredJournalEnd: Codable {
    var position: JournalPosition
    /// In hexadecimal digits.
    var hash: String

    init(_ chain: JournalChain) {
        position = chain.position
        hash = Hex.encode(chain.hash)
    }

    var chain: JournalChain? {
        guard let bytes = Hex.decode(hash), bytes.count == JournalChain.empty.hash.count else { return nil }
        return JournalChain(position: position, hash: bytes)
    }
}

/// The controllers and what they may have granted.
struct StoredControllers: Codable {
    var set: ControllerSetDescription
    /// The controllers whose grants under the outgoing set alone have ended; left out while there are none.
    var oldGrantsEnded: [ControllerID]?
    var processes: [ControllerID: ProcessNumber]
    var places: [ControllerID: ControllerPlace]
    var longestTTL: Int64
    var longestFence: Int64
    /// Left out while there is none.
    var handOvers: [ControllerID: HandOver]?

    private enum CodingKeys: String, CodingKey {
        case set, processes, places
        case oldGrantsEnded = "old_grants_ended"
        case longestTTL = "longest_ttl_ms"
        case longestFence = "longest_fence_ms"
        case handOvers = "hand_overs"
    }

    /// Rounds terms up to whole milliseconds: a stored term may be longer than what was granted, never shorter.
    init(_ state: CoordinationState) {
        set = state.snapshot.controllerSet
        oldGrantsEnded = state.snapshot.oldGrantsEnded.isEmpty ? nil : state.snapshot.oldGrantsEnded.sorted()
        processes = state.processes
        places = state.snapshot.places
        longestTTL = state.longestTerms.ttl.millisecondsRoundedUp
        longestFence = state.longestTerms.fenceTimeout.millisecondsRoundedUp
        handOvers = state.snapshot.handOvers.isEmpty ? nil : state.snapshot.handOvers
    }

    var longestTerms: LeaseTerms {
        LeaseTerms(ttl: .milliseconds(longestTTL), fenceTimeout: .milliseconds(longestFence))
    }
}

/// Plan versions and freezes.
struct StoredPlans: Codable {
    struct Freeze: Codable {
        /// Left out for every application.
        var application: ApplicationID?
        var until: Timestamp?
    }

    var versions: [ApplicationID: PlanVersion]
    var freezes: [Freeze]

    init(_ state: CoordinationState) {
        versions = state.planVersions
        freezes = state.freezes.map { Freeze(application: $0.key, until: $0.value.until) }
            .sorted { ($0.application?.rawValue ?? "") < ($1.application?.rawValue ?? "") }
    }

    var freezesByScope: [ApplicationID?: CoordinationState.Freeze] {
        Dictionary(
            freezes.map { ($0.application, CoordinationState.Freeze(until: $0.until)) },
            uniquingKeysWith: { _, last in last }
        )
    }
}

/// How far a controller's copy of the journal goes.
struct StoredCopy: Codable {
    var position: JournalPosition
}

extension Duration {
    fileprivate var millisecondsRoundedUp: Int64 {
        let whole = wholeMilliseconds
        return .milliseconds(whole) < self ? whole + 1 : whole
    }
}
