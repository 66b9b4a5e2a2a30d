import AgentFile
import AgentState
import CloudNativePGDriver
import CommandDriver
import ComposeDriver
import Domain
import Driver
import DumpDriver
import FileDriver
import FoundationEssentials
import HTTP
import Ports
import PostgresDriver
import RDSDriver

// The only place that chooses a driver for a database or for its backups.

extension DatabaseDefinition {
    /// - Parameters:
    ///   - name: the database's name in agent.yaml.
    ///   - environment: the variables that may contain connection strings.
    ///   - web: the HTTP client, created only if the driver calls an API.
    /// - Returns: the driver for this database.
    package func makeDriver(
        named name: DatabaseName,
        environment: [String: String],
        over web: @autoclosure () -> WebClient = WebClient()
    ) -> any DatabaseDriver {
        let database = ConfiguredDatabase(self, named: name, environment: environment)
        if let rds { return RDSPostgres(database, on: rds, over: web()) }
        if let aurora { return AuroraPostgres(database, on: aurora, over: web()) }
        if let cnpg { return CloudNativePG(database, on: cnpg) }
        if let patroni { return PatroniPostgres(database, on: patroni, over: web()) }
        return SelfHostedPostgres(database)
    }

    /// `nil` unless its server runs on this host. `fenced` are the applications whose fences hold whether or not it runs.
    package func makeSupervisor(named name: DatabaseName, environment: [String: String], fenced: Set<ApplicationID>)
        -> (any DatabaseSupervisor)?
    {
        let database = ConfiguredDatabase(self, named: name, environment: environment)
        return ServerSupervisor(database, fenced: fenced) ?? PatroniSupervisor(database)
    }

    /// What this host lacks for it, such as a program.
    package func defects(named name: DatabaseName, environment: [String: String]) -> [String] {
        ConfiguredDatabase(self, named: name, environment: environment).defects
    }

    /// It blocks. What the server does not answer now stays as in the `last` sample.
    package func resources(named name: DatabaseName, environment: [String: String], after last: ServerResources)
        -> ServerResources
    {
        var resources: ServerResources = last
        resources.sample(at: name, self, in: environment)
        return resources
    }
}

extension DatabaseDefinition {
    /// Closes the fence inside its server on this host, for a process that has no running fence.
    package func makeReadOnly(in directories: AgentDirectories) async throws(PortError) {
        if let localServer { try await ServerFence.close(localServer, in: directories) }
    }
}

extension PatroniSurvey {
    /// The Patroni that runs on this host; of several, the one whose server has that port.
    package static func ofThisHost(preferring port: UInt16) async throws(PortError) -> PatroniSurvey? {
        try await PatroniAdoption.survey(preferring: port)
    }
}

extension PatroniDefinition {
    /// Prepares this host's member for an agent, and returns the agent's connection string.
    package func prepare(password: String) async throws(PortError) -> String {
        try await PatroniAdoption(self).prepare(password: password)
    }
}

extension BackupDefinition {
    /// `nil` unless Holdfast takes these backups of one database of a server.
    package func subject(
        named name: BackupName,
        among databases: [DatabaseName: DatabaseDefinition],
        environment: [String: String]
    )
        -> (any BackupSubject)?
    {
        ProtectedDatabase(of: self, named: name, among: databases, environment: environment)
    }

    /// The driver for these backups, which have `name` in agent.yaml. Restores and profiles need its `databases`,
    /// and switches the `paths` that they must not replace.
    package func makeDriver(
        named name: BackupName,
        databases: [DatabaseName: DatabaseDefinition] = [:],
        protecting paths: [ProtectedPath] = [],
        over web: WebClient = WebClient()
    ) -> any BackupDriver {
        let environment: [String: String] = ProcessInfo.processInfo.environment
        if let driver = FileBackups(self, named: name, protecting: paths, environment: environment, over: web) {
            return driver
        }
        if let driver = DumpBackups(self, named: name, protecting: paths, environment: environment, over: web) {
            return driver
        }
        if let driver = ComposeBackups(self, named: name, protecting: paths, environment: environment) { return driver }
        if let command { return CommandBackups(command, named: name, environment: environment) }
        if let rds { return RDSBackups(rds, named: name, over: web) }
        let replaced: ConfiguredDatabase? = restore?.replaces.flatMap { name in
            databases[name].map { ConfiguredDatabase($0, named: name, environment: environment) }
        }
        return PostgresBackups(self, named: name, over: web, replacing: replaced, environment: environment)
    }
}
