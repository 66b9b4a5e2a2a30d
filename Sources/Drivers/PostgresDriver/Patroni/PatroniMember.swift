import AgentFile
import AgentState
import ConfigurationFile
import Domain
import Driver
import HTTP
import Host
import Ports
import PostgreSQL

/// This host's member of a Patroni cluster, and the ways to the other members of both regions.
///
/// Other servers are reached with Patroni's own logins: they must admit those anyway, to be followed and rewound from.
struct PatroniMember: Sendable {
    let definition: PatroniDefinition
    let settings: PatroniSettings
    let api: PatroniAPI

    /// It blocks.
    ///
    /// - Throws: ``PortError/Code/rejected`` if Patroni's configuration cannot be used.
    init(_ definition: PatroniDefinition, over web: WebClient) throws(PortError) {
        self.definition = definition
        settings = try PatroniSettings(definition)
        if let feature = settings.unsupportedFeature {
            throw PortError(
                .rejected,
                "\(definition.config): Holdfast cannot move a Patroni cluster that uses \(feature)"
            )
        }
        api = PatroniAPI(endpoint: try settings.endpoint(), web: web)
    }

    var name: String { settings.name }

    func files(for context: StepContext) -> ServerFiles { ServerFiles(definition.server(settings), context: context) }

    func login(to member: PatroniAPI.Member) throws(PortError) -> ConnectionString {
        try settings.login(.rewind, at: member.host, port: member.port)
    }

    /// It names all members of the other region.
    func sourceLogin(as role: PatroniSettings.Role = .rewind) throws(PortError) -> ConnectionString {
        try settings.login(role, at: definition.source.hosts.joined(separator: ","), port: definition.source.serverPort)
    }

    /// Whether this host holds the write lease of the application.
    func holdsLease(in directories: AgentDirectories) throws(PortError) -> Bool {
        guard let application = definition.application else { return false }
        return try LeaseRecord.read(directories.leaseFile(application)).map { $0.end > SystemTime().instant } ?? false
    }

    /// Runs a script as the superuser of this host's server, and returns its rows.
    @discardableResult
    func administer(_ script: String) async throws(PortError) -> [String] {
        try await psql("SET search_path = pg_catalog, pg_temp;\n\(script)", at: try settings.localLogin(.superuser))
    }

    /// It runs as the server's owner, because the Unix socket may admit nobody else.
    private func psql(_ script: String, at login: ConnectionString, replicates: Bool = false) async throws(PortError)
        -> [String]
    {
        let programs = OwnerPrograms(user: settings.owner, limit: .seconds(60), variables: login.environment)
        let psql: [String] = [
            "env", "--chdir=/", "\(settings.programs)/psql", "-XqAtw", "-v", "ON_ERROR_STOP=1", "-v", "VERBOSITY=terse",
            "--dbname=\(login.asAgent.withoutPassword) replication=\(replicates)",
        ]
        return try await programs.lines(of: psql, input: script)
    }

    func primary(at login: ConnectionString, named name: String) throws(PortError) -> ReplicationSource {
        do throws(PostgresFailure) { return try ReplicationSource(at: login, within: Self.timeLimit) } catch {
            throw PortError(error, of: name)
        }
    }

    /// The history of a server that takes writes. Only a replication login may ask for it.
    func history(of primary: ReplicationSource) throws(PortError) -> TimelineHistory {
        var replicated: ReplicationSource = primary
        replicated.place = try settings.login(.replication, at: primary.place.host ?? "", port: primary.place.port)
        do throws(PostgresFailure) { return try replicated.history() } catch {
            throw PortError(error, of: primary.address)
        }
    }

    /// Without a WAL receiver, SQL shows a standby's timeline as of its last restartpoint. A replication login gets the
    /// current one.
    func replayedTimeline(of standby: PatroniAPI.Member) async throws(PortError) -> Int? {
        let login: ConnectionString =
            standby.name == name
            ? try settings.localLogin(.replication)
            : try settings.login(.replication, at: standby.host, port: standby.port)
        let row: String? = try? await psql("IDENTIFY_SYSTEM", at: login, replicates: true).first
        return row?.fields(separatedBy: "|").dropFirst().first.flatMap { Int($0) }
    }

    /// For one probe of a server.
    static let timeLimit: Duration = .seconds(3)
}

extension ConfiguredDatabase {
    /// Only the host that has restored a copy knows it. If Patroni has elected another leader since, that host's member
    /// takes over again before it switches to the copy, or undoes that.
    func takePatroniLead(in context: StepContext) async throws(PortError) {
        guard let patroni = definition.patroni else { return }
        let member = try PatroniMember(patroni, over: WebClient())
        try await context.wait(.server, within: .seconds(120)) { () async throws(PortError) -> String? in
            if try await member.api.configuration().isStandbyCluster { return nil }
            guard let leader = try await member.api.members().leader else {
                return "waiting for Patroni to elect a leader"
            }
            if leader.name != member.name {
                context.print(
                    "\(leader.name) leads now: asking Patroni to switch over to \(member.name), which has the copy"
                )
                try await member.api.switchOver(from: leader, to: member.name)
            }
            let state: ReplicationState? = try? ReplicationState(of: try place(), within: PatroniMember.timeLimit)
            return state?.hasNothingOfItsOwn == false ? nil : "waiting for Patroni to promote \(member.name)"
        }
    }
}

extension PortError {
    /// A failure that may pass stays one.
    init(_ failure: PostgresFailure, of server: String) {
        self.init(failure.isTransient ? .unavailable : .rejected, "\(server): \(failure.message)")
    }
}

extension PatroniDefinition {
    /// Only Patroni starts and stops it.
    fileprivate func server(_ settings: PatroniSettings) -> ServerDefinition {
        ServerDefinition(
            application: application ?? "patroni",
            data: ConfiguredPath(settings.data),
            programs: ConfiguredPath(settings.programs),
            owner: owner
        )
    }
}

extension DatabaseDefinition {
    /// The files and programs of its server on this host, whether the agent or Patroni runs that. It may block.
    package var localServer: ServerDefinition? {
        server ?? patroni.flatMap { patroni in (try? PatroniSettings(patroni)).map(patroni.server) }
    }

    /// How programs of the server's owner log in as the superuser; `nil` unless Patroni runs the server.
    package func superuserLogin() throws(PortError) -> ConnectionString? {
        guard let patroni else { return nil }
        return try PatroniSettings(patroni).localLogin(.superuser)
    }
}
