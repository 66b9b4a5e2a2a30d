import AgentFile
import BackupStorage
import ConfigurationFile
import Domain
import Driver
import DumpDriver
import FileDriver
import Host
import Ports

/// The MariaDB or MySQL server on this host that a set of dumps belongs to. The defaults are Debian's.
package struct MySQLDefinition: DatabaseKind {
    /// Where queries run, and what a dump replaces unless it is of the whole server.
    var database: String?
    var socket: ConfiguredPath?
    /// An option file with an administrator's login; `nil` for root without a password.
    var defaultsFile: ConfiguredPath?
    var data: ConfiguredPath?
    var stop: ConfiguredCommand?
    var start: ConfiguredCommand?
    var user: String?
    var serverOptions: [String]?

    private enum CodingKeys: String, CodingKey {
        case database, socket, data, stop, start, user
        case defaultsFile = "defaults_file"
        case serverOptions = "server_options"
    }

    package static let key: String = MySQLServer.name
    package static let engine: any DumpEngine.Type = MySQLServer.self
    package static let usualNames: String = "*.sql*"
    package static let lockFiles: [String] = ["aria_log_control", "ibdata1"]
    package static let usualSocket: String = "/run/mysqld/mysqld.sock"

    /// These belong to the server, and cannot be replaced one by one.
    static let systemDatabases: Set<String> = ["mysql", "sys", "information_schema", "performance_schema"]

    package var address: String { socket?.path ?? Self.usualSocket }
    package var subject: String? { database }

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
        if let database, database.isEmpty || Self.systemDatabases.contains(database) {
            throw PortError(.rejected, "\(key).database: name the application's database, or remove it")
        }
    }

    package func server(at site: ServerSite) -> any DumpedServer { MySQLHost(self, at: site) }

    package static func details(of backup: ResticBackup) -> [String: String]? {
        backup[key].map { ["version": $0, "covers": MySQLHost.optionalKinds.joined(separator: " ")] }
    }

    package func discover() async throws(PortError) -> FoundServer {
        let server: MySQLServer = MySQLHost(self, at: .discovering(self)).production
        let query: String = """
            SELECT TRIM(TRAILING '/' FROM @@datadir); SELECT @@pid_file;
            SELECT schema_name FROM information_schema.schemata WHERE \(SQL.isOwn("schema_name")) ORDER BY 1
            """
        let values: [String] = try await server.values(query)
        guard values.count >= 2,
            let pid = TextFile.read(values[1].hasPrefix("/") ? values[1] : "\(values[0])/\(values[1])")?.trimmed,
            let process = ServerProcess(at: Directory(path: "/proc/\(pid)")),
            process.directory == Directory(resolving: values[0]).path
        else { throw ServerProcess.absence(serving: values.first ?? address) }
        let admin: [String] = [server.flavor.isMariaDB ? "mariadb-admin" : "mysqladmin"] + server.login
        let stop: [String] = ["sh", "-c", #"! "$0" "$@" ping || "$0" "$@" shutdown"#] + admin
        let owner: String = Directory(resolving: values[0]).ownerName ?? control.owner
        return FoundServer(
            databases: Array(values.dropFirst(2)),
            settings: ["data": values[0], "user": owner],
            commands: await process.control(stop: stop, options: ["--user=\(owner)"])
        )
    }
}
