import AgentFile
import CloudNativePGDriver
import CommandDriver
import Domain
import Driver
import FileDriver
import FoundationEssentials
import HTTP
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
        if let rds { return RDSPostgres(self, on: rds, named: name, environment: environment, over: web()) }
        if let aurora { return AuroraPostgres(self, on: aurora, named: name, environment: environment, over: web()) }
        if let cnpg { return CloudNativePG(self, on: cnpg, named: name, environment: environment) }
        return SelfHostedPostgres(self, named: name, environment: environment)
    }
}

extension BackupDefinition {
    /// The driver for these backups, which have `name` in agent.yaml. Restores and profiles need its `databases`,
    /// and switches the `paths` that they must not replace.
    package func makeDriver(
        named name: BackupName,
        databases: [DatabaseName: DatabaseDefinition] = [:],
        protecting paths: [ProtectedPath] = [],
        over web: WebClient = WebClient()
    ) -> any BackupDriver {
        let environment: [String: String] = ProcessInfo.processInfo.environment
        if let driver = FileBackups(self, named: name, protecting: paths, environment: environment) { return driver }
        if let command { return CommandBackups(command, named: name, environment: environment) }
        if let rds { return RDSBackups(rds, named: name, over: web) }
        let replaced: (name: DatabaseName, definition: DatabaseDefinition)? = restore?.replaces.flatMap { name in
            databases[name].map { (name, $0) }
        }
        if let pgbackrest {
            return PostgresBackups(
                pgbackrest,
                restore: restore,
                named: name,
                replacing: replaced,
                environment: environment
            )
        }
        return PostgresBackups(self, named: name, over: web, replacing: replaced, environment: environment)
    }
}
