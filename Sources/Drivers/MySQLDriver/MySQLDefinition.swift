import AgentFile
import BackupStorage
import ConfigurationFile
import Domain
import Driver
import DumpDriver
import Ports

/// The MariaDB or MySQL server on this host that a set of backups belongs to. The defaults are Debian's.
package struct MySQLDefinition: DatabaseKind {
    /// Where queries run, and what a dump replaces unless it is of the whole server.
    var database: String?
    /// How Holdfast takes backups: `dump`, or `physical`.
    var method: String?
    var socket: ConfiguredPath?
    /// An option file with an administrator's login; `nil` for root without a password.
    var defaultsFile: ConfiguredPath?
    var data: ConfiguredPath?
    var stop: ConfiguredCommand?
    var start: ConfiguredCommand?
    var user: String?
    var serverOptions: [String]?

    private enum CodingKeys: String, CodingKey {
        case database, method, socket, data, stop, start, user
        case defaultsFile = "defaults_file"
        case serverOptions = "server_options"
    }

    package static let key: String = MySQLServer.name
    package static let engine: any DumpEngine.Type = MySQLServer.self
    package static let usualNames: String = "*.sql*"
    /// A clone closes the files that it has copied, which releases MySQL's locks on them.
    package static let lockFiles: [String] = ["aria_log_control", "ibdata1", "ibtmp1", "#ib_16384_0.dblwr"]
    package static let usualSocket: String = "/run/mysqld/mysqld.sock"

    /// These belong to the server, and cannot be replaced one by one.
    static let systemDatabases: Set<String> = ["mysql", "sys", "information_schema", "performance_schema"]

    package var address: String { socket?.path ?? Self.usualSocket }
    package var subject: String? { database }
    package var supportsLog: Bool { true }
    package var takesPhysicalBackups: Bool { method == "physical" }

    package var control: ServerControl {
        let path: String = data?.path ?? "/var/lib/mysql"
        return ServerControl(
            data: path,
            stop: stop,
            start: start,
            unit: "mariadb",
            owner: user ?? "mysql",
            options: serverOptions
        )
    }

    package func validate(at key: String) throws(PortError) {
        try control.validate(at: key)
        guard ["dump", "physical"].contains(method ?? "dump") else {
            throw PortError(.rejected, "\(key).method: write physical or dump")
        }
        if let database, database.isEmpty || Self.systemDatabases.contains(database) {
            throw PortError(.rejected, "\(key).database: name the application's database, or remove it")
        }
    }

    package func server(at site: ServerSite) -> any DumpedServer { MySQLHost(self, at: site) }

    package static func details(of backup: ResticBackup) -> [String: String]? {
        backup[key].map { ["version": $0, "covers": MySQLHost.optionalKinds.joined(separator: " ")] }
    }
}
