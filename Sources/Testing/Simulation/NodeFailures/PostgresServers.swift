import Domain

/// A primary and its standby, with the figures and descriptions that the PostgreSQL driver reports.
struct PostgresServers {
    private struct Server {
        var isPrimary: Bool
        var timeline: Double = 1
        var position: Double = 0
        var fork: Double?
        var lag: Duration = .zero
    }

    static let name: DatabaseName = "main"
    static let hosts: [RegionID: AgentID] = ["a": "a1", "b": "b1"]
    static let startCommand: String = "systemctl start postgresql"

    static func hook(_ action: DatabaseAction) -> HookName { DatabaseEngine.postgres.hook(action, for: name) }

    private var servers: [RegionID: Server] = ["a": Server(isPrimary: true), "b": Server(isPrimary: false)]
    var running: Set<RegionID> = ["a", "b"]
    var areConnected: Bool = true
    /// The standbys whose replication slot is missing.
    var withoutSlot: Set<RegionID> = []
    /// The standbys that follow a primary of another history, on the same timeline.
    var diverged: Set<RegionID> = []
    /// The primaries that are down while their applications' health checks pass.
    var outages: [RegionID: ServerFault] = [:]

    func isPrimary(_ region: RegionID) -> Bool { servers[region]?.isPrimary == true }

    func isAhead(_ region: RegionID, of other: RegionID) -> Bool {
        servers[region]?.position ?? 0 > servers[other]?.position ?? 0
    }

    /// The other server, if it is a primary that answers.
    private func source(of region: RegionID) -> Server? {
        servers.first { $0.key != region && $0.value.isPrimary && running.contains($0.key) && areConnected }?.value
    }

    /// Primaries write, if only the agents' test writes, and standbys follow.
    mutating func advance(by time: Duration) {
        for region in running where isPrimary(region) { servers[region]?.position += 4096 }
        for region in Self.hosts.keys where !isPrimary(region) {
            servers[region]?.lag += time
            if running.contains(region), !withoutSlot.contains(region) { follow(in: region) }
        }
    }

    /// Makes it a current standby of the other server.
    ///
    /// - Returns: whether that is a primary that answers.
    @discardableResult mutating func follow(in region: RegionID) -> Bool {
        guard let source = source(of: region) else { return false }
        servers[region] = Server(isPrimary: false, timeline: source.timeline, position: source.position)
        return true
    }

    @discardableResult mutating func promote(in region: RegionID, isRollback: Bool = false) -> HookStatus.State {
        if isRollback, running.contains(region), isPrimary(region) { return .succeeded(outputs: [:]) }
        guard running.contains(region), let standby = servers[region], !standby.isPrimary else {
            return .failed(exitCode: 1, summary: "the server is not a running standby")
        }
        servers[region] = Server(
            isPrimary: true,
            timeline: standby.timeline + 1,
            position: standby.position,
            fork: standby.position
        )
        return .succeeded(outputs: [:])
    }

    /// Those of another member that has all of its WAL.
    func figuresOfReplica(in region: RegionID) -> [ReplicationFigure: Double] {
        guard let server = servers[region] else { return [:] }
        return [
            .timeline: server.timeline, .history: diverged.contains(region) ? 2 : 1, .received: server.position,
            .lag: server.lag / .seconds(1),
        ]
    }

    /// Another member of the region takes over its writes.
    mutating func beginTimeline(in region: RegionID) {
        guard let server = servers[region], server.isPrimary else { return }
        servers[region] = Server(
            isPrimary: true,
            timeline: server.timeline + 1,
            position: server.position,
            fork: server.position
        )
    }

    func description(in region: RegionID) -> DatabaseDescription {
        var description = DatabaseDescription(name: Self.name, application: nil)
        if !running.contains(region) {
            (description.reason, description.startCommand) = ("connection refused", Self.startCommand)
        } else if !isPrimary(region) {
            description.reason = "it is a standby"
        }
        description.takesWrites = description.reason == nil
        return description
    }

    private func failure(of check: AssignedCheck) -> Observation {
        var figures: [ReplicationFigure: Double] = [:]
        if check.uses.kind == .postgresReplication, let server = servers[check.subject] {
            figures =
                server.isPrimary
                ? [.halted: server.position, .finalEnd: server.position, .timeline: server.timeline] : [.standby: 1]
        }
        var observation = Observation(.failed, "its server does not run; on its host: \(Self.startCommand)", figures)
        if check.with[CheckKind.superviseParameter] != nil { observation.serverFault = outages[check.subject] }
        return observation
    }

    /// The result of the check `postgres` or `postgres.replication`.
    func observe(_ check: AssignedCheck) -> Observation {
        let region: RegionID = check.subject
        guard running.contains(region), let server = servers[region] else {
            return failure(of: check)
        }
        guard check.uses.kind == .postgresReplication else {
            return Observation(.passed, server.isPrimary ? "primary, takes writes" : "standby")
        }
        var figures: [ReplicationFigure: Double] = [
            .timeline: server.timeline, .history: diverged.contains(region) ? 2 : 1,
        ]
        if server.isPrimary {
            (figures[.end], figures[.fork], figures[.testWrites]) = (server.position, server.fork, 0)
            return Observation(.passed, "primary", figures)
        }
        (figures[.received], figures[.lag]) = (server.position, server.lag / .seconds(1))
        guard server.lag > .zero else { return Observation(.passed, "standby, streaming", figures) }
        figures[.stopped] = 1
        let cause: String = source(of: region) == nil ? "does not answer" : "lacks its replication slot"
        return Observation(.passed, "warning: standby, receives nothing; its source \(cause)", figures)
    }
}

extension Observation {
    /// The result of a check on the agent's own host.
    init(_ outcome: Outcome, _ summary: String, _ figures: [ReplicationFigure: Double] = [:]) {
        let named: [String: Double] = Dictionary(uniqueKeysWithValues: figures.map { ($0.rawValue, $1) })
        self.init(outcome: outcome, summary: summary, took: .milliseconds(2), figures: named)
    }
}
