import Domain
import Runbook

/// What the clients of each application's primaries do, or did last, by region and database.
struct ClientHistory: Sendable {
    fileprivate struct Entry: Sendable {
        var activity: ClientActivity
        /// False once no agent reports it, as after a fence or a crash.
        var isCurrent: Bool = true
        /// Since when each role has been refused.
        var refusedSince: [String: Instant]
    }

    fileprivate var entries: [ApplicationID: [RegionID: [DatabaseName: Entry]]] = [:]
}

// A move is verified by its source's clients (safety contract, 3.20).
extension Monitoring {
    /// Call it after recording each hello.
    mutating func noteClients(of agent: AgentID) {
        guard let view = agents[agent], view.hello?.databases.isEmpty == false else { return }
        let instant: Instant = now.instant
        for application in cluster.applications.keys where !databases(of: application, on: view).isEmpty {
            let reported: [(DatabaseName, ClientActivity)] = agents.all(in: view.region) { $0.isConnected }
                .flatMap { databases(of: application, on: $0) }
                .compactMap { database in database.clients.map { (database.name, $0) } }
            var known: [DatabaseName: ClientHistory.Entry] = clientHistory.entries[application]?[view.region] ?? [:]
            let current: [DatabaseName: ClientActivity] = Dictionary(reported) { $0.merging($1) }
            for name in known.keys where current[name] == nil {
                known[name]?.isCurrent = false
                known[name]?.refusedSince = [:]
            }
            for (name, activity) in current {
                let since: [(String, Instant)] = activity.refused.map { ($0, known[name]?.refusedSince[$0] ?? instant) }
                known[name] = ClientHistory.Entry(activity: activity, refusedSince: Dictionary(since) { min($0, $1) })
            }
            clientHistory.entries[application, default: [:]][view.region] = known
        }
        if isLeader, view.hello?.databases.contains(where: { $0.clients?.refused.isEmpty == false }) == true {
            scheduleReview()
        }
    }

    /// Whether any primary of the active region refuses any role.
    func refusesLogins(of state: ApplicationState) -> Bool {
        clientHistory.entries[state.plan.application]?[state.assignment.region]?.values
            .contains { !$0.refusedSince.isEmpty } == true
    }

    /// How the clients of the move's source fare in its target; `nil` if none was busy, and none is refused.
    func clients(after move: ExecutionHeader) -> Execution.Clients? {
        guard move.isMove, move.preparing == nil, let state = cluster.applications[move.application],
            let history = clientHistory.entries[move.application]
        else { return nil }
        let accepted: [FindingPattern] =
            (state.plan.accepted ?? []) + (state.movedBy?.operatorRequest?.overrides.acceptedFindings ?? [])
        var (wasBusy, awaited): (Bool, [String]) = (false, [])
        let watched: [DatabaseName] = agents.all(in: [move.target]).flatMap { databases(of: move.application, on: $0) }
            .map(\.name)
        for (name, source) in history[move.source, default: [:]].sorted(by: { $0.key < $1.key })
        where watched.contains(name) {
            let target: ClientHistory.Entry? = history[move.target]?[name].flatMap { $0.isCurrent ? $0 : nil }
            let missing: [String] = source.activity.databases(missingOn: target?.activity)
            let refusals: [(finding: RecoveryFinding, since: Instant)] = (target?.refusedSince ?? [:])
                .filter { source.activity.isApplication($0.key, isMissed: !missing.isEmpty) }
                .sorted { $0.key < $1.key }
                .map { (Self.refusal(of: $0.key, by: name, in: move.target), $0.value) }
                .filter { finding, _ in !accepted.contains { $0.matches(finding) } }
            if let lasting = refusals.first(where: { now.instant - $0.since >= Self.maxRefusalTime }) {
                return .refused(reason: lasting.finding.text)
            }
            wasBusy = wasBusy || !source.activity.steady.isEmpty
            awaited += missing.map { "the clients that were writing to \($0) have not committed in \(move.target)" }
            awaited += refusals.map(\.finding.evidence)
        }
        guard let reason = awaited.first else { return wasBusy ? .committed : nil }
        let caching: Duration = state.plan.dns.flatMap(\.records).map(\.ttl).max() ?? .zero
        return .awaited(reason: reason, timeout: Self.maxReconnectTime + min(caching, Self.maxCaching))
    }

    private static func refusal(of role: String, by database: DatabaseName, in region: RegionID) -> RecoveryFinding {
        RecoveryFinding(
            .clientRefused,
            role,
            "database \(database) in \(region) refuses the logins of role \(role)",
            remedy: "see that server's log, and its pg_hba.conf"
        )
    }

    /// Longer than an agent reports a single refusal.
    private static var maxRefusalTime: Duration { .seconds(25) }
    private static var maxReconnectTime: Duration { .seconds(30) }
    /// An open move holds up other operations, so a longer TTL is not waited for.
    private static var maxCaching: Duration { .seconds(300) }
}

extension ClientActivity {
    /// Whether a role that the target refuses is that of these clients. `isMissed` says that their commit is awaited.
    fileprivate func isApplication(_ role: String, isMissed: Bool) -> Bool {
        // Scanners try the one name that every server has, and administrators write with it.
        let common: String = "postgres"
        guard !suspect.contains(role) else { return false }
        if writers.contains(role) { return role != common || isMissed }
        // The role of short sessions may never have been sampled.
        return isMissed && role != common && writers.allSatisfy { $0 == common }
    }
}
