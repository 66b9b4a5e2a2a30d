import ConfigurationFile
import Ports

/// The MariaDB or MySQL server on this host that a set of dumps belongs to. The defaults are Debian's.
package struct MySQLDefinition: Sendable, Codable {
    /// Where queries run, and what a dump replaces unless it is of the whole server.
    package var database: String?
    var socket: ConfiguredPath?
    /// An option file with an administrator's login; `nil` for root without a password.
    package var defaultsFile: ConfiguredPath?
    var data: ConfiguredPath?
    var stop: ConfiguredCommand?
    var start: ConfiguredCommand?
    var user: String?
    /// Additional options for the server on a copy.
    package var serverOptions: [String]?

    private enum CodingKeys: String, CodingKey {
        case database, socket, data, stop, start, user
        case defaultsFile = "defaults_file"
        case serverOptions = "server_options"
    }

    package var socketPath: String { socket?.path ?? "/run/mysqld/mysqld.sock" }
    package var dataPath: String { data?.path ?? "/var/lib/mysql" }
    package var stopCommand: [String] { stop?.words ?? ["systemctl", "stop", "mariadb"] }
    package var startCommand: [String] { start?.words ?? ["systemctl", "start", "mariadb"] }
    /// The user that owns the data directory.
    package var owner: String { user ?? "mysql" }

    /// These belong to the server, and cannot be replaced one by one.
    package static let systemDatabases: Set<String> = ["mysql", "sys", "information_schema", "performance_schema"]

    func validate(at key: String) throws(PortError) {
        guard !dataPath.pathSegments.isEmpty, !dataPath.pathSegments.contains("..") else {
            throw PortError(.rejected, "\(key).data: write a directory below /, without ..")
        }
        guard (stop == nil) == (start == nil), !stopCommand.isEmpty, !startCommand.isEmpty else {
            throw PortError(.rejected, "\(key): write both stop and start, such as [systemctl, stop, mysql]")
        }
        if let database, database.isEmpty || Self.systemDatabases.contains(database) {
            throw PortError(.rejected, "\(key).database: name the application's database, or remove it")
        }
        for option in serverOptions ?? [] where !option.hasPrefix("--") || option.contains(where: \.isWhitespace) {
            throw PortError(.rejected, "\(key).server_options: write each as --name=value, without spaces")
        }
    }
}
