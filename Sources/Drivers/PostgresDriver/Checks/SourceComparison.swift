import AgentFile
import Domain
import Host
import PostgreSQL
import Synchronization

/// Compares a standby with its source: would it admit the same clients, and treat them the same? It remembers what it
/// has seen of the source, because a lost primary is what a failover must match.
final class SourceComparison: Sendable {
    private struct Client {
        /// `nil` if its privileges could not be read.
        var writes: Bool?
        var judgedAt: Instant
        var seenAt: Instant
    }

    private let database: ConfiguredDatabase
    /// The recent clients of the source. An application without a pool is not in every sample.
    private let clients: Mutex<[ClientLogin: Client]> = Mutex([:])
    private let settings: Mutex<ServerSettings?> = Mutex(nil)

    init(_ database: ConfiguredDatabase) { self.database = database }

    /// The next source may be another server.
    func forgetSettings() { settings.withLock { $0 = nil } }

    /// The evidence of each continues "database NAME in REGION".
    func findings(at place: String, _ configuration: ServerConfiguration, comparesLogins: Bool) throws(PostgresFailure)
        -> [RecoveryFinding]
    {
        var found: [RecoveryFinding] = []
        if let sender = try configuration.sender() { found += try sample(source(sending: sender, to: place)) }
        if comparesLogins { found += try refusedClients(by: configuration) }
        guard let source = settings.withLock({ $0 }) else { return found }
        let own = try ServerSettings(at: place, within: Self.timeLimit)
        return found
            + own.differences(from: source).map { name in
                let evidence: String =
                    "has \(name) = '\(own.values[name] ?? "")', but its primary has '\(source.values[name] ?? "")'"
                return RecoveryFinding(.settingDiffers, name, evidence, remedy: "set the same value on both")
            } + source.failoverSlots.subtracting(own.synchronizedSlots).sorted().map(Self.missingSlot)
    }

    private static func missingSlot(_ name: String) -> RecoveryFinding {
        RecoveryFinding(
            .replicationStops,
            name,
            "has no synchronised copy of the failover slot \(name), so after a move its reader receives nothing",
            remedy: "set sync_replication_slots, hot_standby_feedback and primary_slot_name there, and see its log"
        )
    }

    private func refusedClients(by configuration: ServerConfiguration) throws(PostgresFailure) -> [RecoveryFinding] {
        let writers: [ClientLogin: Client] = clients.withLock { $0.filter { $0.value.writes != false } }
        var found: [RecoveryFinding] = []
        for login in writers.keys.sorted(by: { ($0.role, $0.database) < ($1.role, $1.database) }) {
            if try configuration.mayAdmit(login) { continue }
            let origin: String =
                (login.address.map { " from \($0)" } ?? "")
                + (login.usesTLS.map { $0 ? ", with TLS," : ", without TLS," } ?? "")
            found.append(
                RecoveryFinding(
                    writers[login]?.writes == true ? .clientRefused : .notChecked,
                    login.role,
                    "would refuse a client that the primary has had in the last \(Self.clientRetention.text)",
                    remedy:
                        "add a rule for user \(login.role) and database \(login.database)\(origin) to pg_hba.conf there, "
                        + "above any that rejects it, and reload"
                )
            )
        }
        return found.unique
    }

    /// The primary among the servers that it may follow. Roles are replicated, so without such a list the agent's own
    /// login is tried.
    private func source(sending sender: (host: String, port: Int?), to place: String) throws(PostgresFailure) -> String
    {
        guard let servers = database.source else {
            return try ConnectionString(place).leading(to: sender.host, port: sender.port).text
        }
        return try ConnectionString(servers).text + " target_session_attrs=primary"
    }

    /// - Returns: a finding if the source could not be sampled.
    private func sample(_ source: String) -> [RecoveryFinding] {
        let problem: (evidence: String, remedy: String)
        do throws(PostgresFailure) {
            let seen = try ServerSettings(at: source, within: Self.timeLimit)
            settings.withLock { $0 = seen }
            if try sampleClients(at: source, seen) { return [] }
            problem = (
                "its clients are hidden", "on the primary, GRANT pg_read_all_stats TO the role of source_dsn_file"
            )
        } catch {
            problem = ("the primary cannot be queried: \(error.message)", "check server.source_dsn_file")
        }
        let evidence: String = "is not compared with its primary: \(problem.evidence)"
        return [RecoveryFinding(.notChecked, database.name.rawValue, evidence, remedy: problem.remedy)]
    }

    /// - Returns: whether its role may see the sessions.
    private func sampleClients(at source: String, _ server: ServerSettings) throws(PostgresFailure) -> Bool {
        let now: Instant = SystemTime().instant
        var known: [ClientLogin: Client] = clients.withLock { $0.filter { now - $1.seenAt < Self.clientRetention } }
        defer { clients.withLock { [known] in $0 = known } }
        let probe = ActivityProbe { source }
        guard let sessions = try probe.sample(within: Self.timeLimit).sessions else { return false }
        let logins: [ClientLogin] = sessions.filter { !$0.isAdministration }.map { session in
            var login: ClientLogin = session.login
            // A client on the primary's own host moves with it.
            if login.route == .network, session.endpoint?.address.description == server.serverAddress {
                login.address = server.clientAddress
            }
            return login
        }
        for login in Set(logins) {
            known[login]?.seenAt = now
            guard known[login].map({ now - $0.judgedAt > Self.clientRetention }) ?? (known.count < Self.maxClients)
            else { continue }
            // Monitoring and reporting roles often have rules on one server only.
            let writes: Bool? = try? probe.mayWrite(login.role, in: login.database, within: Self.timeLimit)
            known[login] = Client(writes: writes, judgedAt: now, seenAt: now)
            if SystemTime().instant - now > Self.timeLimit { break }
        }
        return true
    }

    private static let timeLimit: Duration = .seconds(2)
    private static let clientRetention: Duration = .seconds(600)
    private static let maxClients: Int = 1000
}
