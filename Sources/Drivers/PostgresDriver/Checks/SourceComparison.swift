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
        /// How the source authenticates it, and its login here; `nil` unless its address moves with the primary.
        var admission: (method: String, login: ClientLogin)?
    }

    private let database: ConfiguredDatabase
    /// The recent clients of the source. An application without a pool is not in every sample.
    private let clients: Mutex<[ClientLogin: Client]> = Mutex([:])
    private let settings: Mutex<ServerSettings?> = Mutex(nil)
    /// The digests of the source's custom settings.
    private let customSettings: Mutex<[String: String]?> = Mutex(nil)

    init(_ database: ConfiguredDatabase) { self.database = database }

    /// The next source may be another server.
    func forgetSettings() {
        settings.withLock { $0 = nil }
        customSettings.withLock { $0 = nil }
    }

    /// The evidence of each continues "database NAME in REGION".
    func findings(at place: String, _ configuration: ServerConfiguration, comparesFiles: Bool) throws(PostgresFailure)
        -> [RecoveryFinding]
    {
        var found: [RecoveryFinding] = []
        if let sender = try configuration.sender() { found += try sample(source(sending: sender, to: place)) }
        if comparesFiles { found += try refusedClients(by: configuration) + differentCustomSettings(in: configuration) }
        guard let source = settings.withLock({ $0 }) else { return found }
        let own = try ServerSettings(at: place, within: Self.timeLimit)
        return found
            + own.differences(from: source).map { name in
                let evidence: String =
                    "has \(name) = '\(own.values[name] ?? "")', but its primary has '\(source.values[name] ?? "")'"
                return RecoveryFinding(.settingDiffers, name, evidence, remedy: "set the same value on both")
            } + source.failoverSlots.subtracting(own.synchronizedSlots).sorted().map(Self.missingSlot)
    }

    private func differentCustomSettings(in configuration: ServerConfiguration) throws(PostgresFailure)
        -> [RecoveryFinding]
    {
        guard let source = customSettings.withLock({ $0 }) else { return [] }
        let own: [String: String] = try configuration.customSettings()
        return Set(source.keys).union(own.keys).filter { own[$0] != source[$0] }.sorted().map { name in
            let evidence: String =
                own[name] == nil ? "lacks its primary's setting \(name)" : "sets \(name) differently from its primary"
            return RecoveryFinding(.settingDiffers, name, evidence, remedy: "set the same value on both")
        }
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
            let code: RecoveryFinding.Code = writers[login]?.writes == true ? .clientRefused : .notChecked
            if try configuration.mayAdmit(login) {
                guard let (method, exact) = writers[login]?.admission, let own = try configuration.method(for: exact),
                    !Self.accepts(own, clientsOf: method)
                else { continue }
                let evidence: String = "would authenticate role \(login.role) by \(own), but its primary uses \(method)"
                found.append(RecoveryFinding(code, login.role, evidence, remedy: "use the same method in pg_hba.conf"))
                continue
            }
            let origin: String =
                (login.address.map { " from \($0)" } ?? "")
                + (login.usesTLS.map { $0 ? ", with TLS," : ", without TLS," } ?? "")
            found.append(
                RecoveryFinding(
                    code,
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

    private static func accepts(_ method: String, clientsOf other: String) -> Bool {
        let byPassword: Set<String> = ["password", "md5", "scram-sha-256"]
        return method == other || method == "trust" || byPassword.isSuperset(of: [method, other])
    }

    /// The primary among the servers that it may follow. Roles are replicated, so without such a list the agent's own
    /// login is tried.
    private func source(sending sender: (host: String, port: Int?), to place: String) throws(PostgresFailure) -> String
    {
        // Each Patroni member follows a leader, which is compared with its own source in turn.
        if let login = try? database.definition.patroni.map(PatroniSettings.init)?.login(
            .rewind,
            at: sender.host,
            port: 5432
        ) {
            return login.leading(to: sender.host, port: sender.port).text
        }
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
        // By login here: the address at the source, if the client is on that host and so moves with the primary.
        var logins: [ClientLogin: String?] = [:]
        for session in sessions where !session.isAdministration {
            var login: ClientLogin = session.login
            let address: String? = session.endpoint?.address.description
            if login.route == .network, address == server.serverAddress { login.address = server.clientAddress }
            logins.updateValue(login.route == .loopback || login.address != nil ? address : nil, forKey: login)
        }
        for login in logins.keys {
            known[login]?.seenAt = now
            guard known[login].map({ now - $0.judgedAt > Self.clientRetention }) ?? (known.count < Self.maxClients)
            else { continue }
            // Monitoring and reporting roles often have rules on one server only.
            let writes: Bool? = try? probe.mayWrite(login.role, in: login.database, within: Self.timeLimit)
            known[login] = Client(writes: writes, judgedAt: now, seenAt: now)
            if SystemTime().instant - now > Self.timeLimit { break }
        }
        let rules: ServerConfiguration? = try? ServerConfiguration(of: source, within: Self.timeLimit)
        guard let rules, (try? rules.mayReadFiles()) == true else { return true }
        if let digests = try? rules.customSettings() { customSettings.withLock { $0 = digests } }
        for (login, address) in logins where known[login]?.writes != false {
            var (there, here): (ClientLogin, ClientLogin) = (login, login)
            (there.address, here.address) = (address, login.address ?? address)
            known[login]?.admission = (try? rules.method(for: there)).map { ($0, here) }
        }
        return true
    }

    private static let timeLimit: Duration = .seconds(2)
    private static let clientRetention: Duration = .seconds(600)
    private static let maxClients: Int = 1000
}
