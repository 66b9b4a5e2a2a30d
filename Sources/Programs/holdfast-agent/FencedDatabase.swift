import AgentCommands
import PostgresDriver
import AgentFile
import ArgumentParser
import ConfigurationFile
import Domain
import FoundationEssentials
import Glibc
import Host
import Ports
import PostgreSQL

/// Which database, and by which role.
struct FencedDatabase: ParsableArguments {
    @Argument(help: "The application, as named under fences in the configuration file.")
    var application: ApplicationID

    @Option(
        name: .customLong("database"),
        help: ArgumentHelp(
            "With an nftables fence: the database to work on. May be repeated.",
            valueName: "name"
        )
    )
    var names: [String] = []

    @Option(
        help: """
            A file with the connection string of the tables' owner (default: the agent's login) or, with an nftables \
            fence, of a superuser (default: the server's owner).
            """
    )
    var ownerDsnFile: String?

    @Option(
        help: ArgumentHelp(
            "With an nftables fence: the entry under databases to use, if the application has several.",
            valueName: "name"
        )
    )
    var server: String?

    @Option(help: "The configuration file.")
    var config = AgentConfiguration.defaultPath

    /// Those that have the fence, or are named.
    func setups() throws -> [TableFenceSetup] {
        // The owner's file alone is enough where agent.yaml no longer has the fence.
        guard ownerDsnFile == nil || !names.isEmpty, let server = try serverBehindPorts() else {
            return [TableFenceSetup(at: try ownerPlace())]
        }
        let chosen: [String] = names.isEmpty ? try server.fenced() : names
        guard !chosen.isEmpty else {
            throw PortError(
                .rejected,
                "no database of this host has the fence of \(application) beside that of the ports"
            )
        }
        return chosen.map(server.setup)
    }

    /// The server of this host whose ports the application's fence closes; `nil` for a fence of another kind.
    func serverBehindPorts() throws -> PortFencedServer? {
        let (fence, databases) = try AgentConfiguration.read(config) { file throws(PortError) in
            (file.fencing.fences?[application], try file.databaseDefinitions)
        }
        guard let fence, fence.closesPorts else {
            guard names.isEmpty else {
                throw PortError(.rejected, "--database is for an application whose fence has ports; \(config) has none")
            }
            return nil
        }
        let environment = ProcessInfo.processInfo.environment
        let behind = databases.sorted { $0.key < $1.key }.filter {
            $1.isBehind(fence, of: application, named: $0, in: environment)
        }
        let chosen = behind.filter { server == nil || $0.key.rawValue == server }
        guard chosen.count == 1, let (name, database) = chosen.first else {
            let remedy =
                behind.isEmpty
                ? "add it under databases"
                : "name one of \(behind.map(\.key.rawValue).joined(separator: ", ")) with --server"
            throw PortError(.rejected, "\(config) has no single server of \(application) on this host: \(remedy)")
        }
        let agents = try ConnectionString(try database.place.connectionString(of: name, in: environment))
        let superuser = try ownerDsnFile.map { _ in try ConnectionString(try ownerPlace()) }
        return try PortFencedServer(
            of: application,
            agents: agents,
            superuser: superuser,
            server: database.server
        )
    }

    func agentsPlace() throws -> String {
        let definition = try AgentConfiguration.read(config) { $0.fencing.fences?[application] }
        if let place = try definition?.connectionString(for: application) { return place }
        let remedy = "add one, or name the owner's file with --owner-dsn-file"
        throw PortError(.rejected, "\(config) has no fence for \(application) with kind: postgres; \(remedy)")
    }

    /// Of the tables' owner. It may be known where agent.yaml no longer has the fence.
    func ownerPlace() throws -> String {
        guard let ownerDsnFile else { return try agentsPlace() }
        guard let text = TextFile.value(ownerDsnFile) else {
            throw PortError(.rejected, "\(ownerDsnFile) cannot be read")
        }
        return text
    }
}

extension ApplicationID: ExpressibleByArgument {}

/// A server of this host behind an nftables fence, as its superuser reaches it.
struct PortFencedServer {
    let superuser: ConnectionString
    let agentRole: String
    let isStandby: Bool
    /// Whether agent.yaml has its `server` section, so that the agent maintains the triggers.
    let isManaged: Bool
    private let application: ApplicationID
    private let databases: [String]
    private let marks: [String: ApplicationID]

    /// Without a superuser's connection string, this process becomes the server's user, whom `peer` lets in by the Unix socket.
    init(
        of application: ApplicationID,
        agents: ConnectionString,
        superuser given: ConnectionString?,
        server: ServerDefinition?
    )
        throws
    {
        let owner: String = server?.owner ?? "postgres"
        (self.application, isManaged) = (application, server != nil)
        agentRole = try TableFenceSetup.login(of: agents.text).role
        let place = given ?? agents.using(role: owner)
        superuser = place
        if given == nil, let account = Account(name: owner) { _ = seteuid(account.id) }
        let probe = ActivityProbe { place.text }
        do throws(PostgresFailure) {
            let survey: ServerSurvey = try probe.survey(within: .seconds(10))
            (isStandby, databases) = (survey.isStandby, survey.databases.map(\.name))
            marks = try probe.sample(within: .seconds(10)).tableFences
        } catch {
            throw PortError(
                .rejected,
                "\(error.message): name a superuser's connection string with --owner-dsn-file FILE"
            )
        }
    }

    /// The databases that have the application's fence.
    func fenced() throws -> [String] { try databases { _ in false } }

    /// Those, and the ones with tables that have no fence and are not excluded.
    func wanted() throws -> [String] { try databases { !$0.isInstalled && $0.tableCount > 0 } }

    private func databases(or isMeant: (TableFenceSetup.Inspection) -> Bool) throws -> [String] {
        try databases.filter { name in
            if let mark = marks[name] { return mark == application }
            let found: TableFenceSetup.Inspection = try setup(in: name).inspect()
            return found.followsFile || isMeant(found)
        }
    }

    func setup(in database: String) -> TableFenceSetup { TableFenceSetup(at: superuser.using(database: database).text) }
}
