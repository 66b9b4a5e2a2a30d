import Client
import Cryptography
import Domain

/// A PostgreSQL server on the first host of each region that serves, and what the bundles do for it.
struct PostgresSetUp: Hashable, Sendable {
    let version: Int
    /// Debian's name of the cluster.
    let name: String
    let port: UInt16
    /// See ``ApplicationOutline/prefix``.
    private let prefix: String
    private let passwords: [String]
    /// The name that plans have for it already.
    var knownAs: String?

    /// Parses `15/main` or `15`.
    init(_ text: String, port: UInt16, prefix: String) throws(CommandFailure) {
        guard
            let (_, number, name) = text.wholeMatch(of: /([0-9]{1,3})(?:\/([A-Za-z0-9][A-Za-z0-9_.-]{0,62}))?/)?.output,
            let version = Int(number)
        else { throw CommandFailure(.usage, "write VERSION/CLUSTER as pg_lsclusters shows them, such as 15/main") }
        guard version >= 15 else { throw CommandFailure(.usage, "Holdfast needs PostgreSQL 15 or newer") }
        self.version = version
        self.name = String(name ?? "main")
        self.port = port
        self.prefix = prefix
        // The system's generator is the secure one.
        passwords = (0..<2).map { _ in Self.newPassword() }
    }

    static func newPassword() -> String { Hex.encode((0..<16).map { _ in UInt8.random(in: 0...255) }) }

    /// The file that a host has once its server is prepared.
    static let mark = "/etc/holdfast/\(markName)"
    static let markName = "postgres-prepared"
    static let loginFile = "database.dsn"

    static let sourceLoginFile: String = "database-source.dsn"

    /// Its name in plans. Added applications use their own, because every host can have a cluster `main`.
    var database: String { knownAs ?? (prefix.isEmpty ? name : String(prefix.dropLast())) }

    /// Its entry in agent.yaml on a host that only monitors the server.
    var monitoring: YAMLEntry { YAMLEntry("databases", database, " {dsn_file: \(prefix)\(Self.loginFile)}") }

    /// The connection string by which agents reach a server.
    func login(to host: String) -> String { login("holdfast", passwords[0], host) }

    private func login(_ role: String, _ password: String, _ host: String) -> String {
        "host=\(host) port=\(port) dbname=postgres user=\(role) password=\(password)\n"
    }

    /// A word that the server's own host fills in.
    static func placeholder(_ name: String, prefix: String) -> String { "@\(prefix)POSTGRES_\(name)@" }

    func placeholder(_ name: String) -> String { Self.placeholder(name, prefix: prefix) }

    /// Its entry in agent.yaml on a server's own host.
    func serving(_ application: ApplicationID, on host: HostAddress) -> YAMLEntry {
        let value: String = """

              dsn_file: \(prefix)\(Self.loginFile)
              address: "\(host)"
              server:
                application: \(application)
                data: "\(placeholder("DATA"))"
                programs: \(placeholder("PROGRAMS"))
                stop: [systemctl, stop, \(placeholder("UNIT"))]
                start: [systemctl, start, \(placeholder("UNIT"))]
                source_dsn_file: \(prefix)\(Self.sourceLoginFile)
            """
        return YAMLEntry("databases", database, value)
    }

    /// The connection strings on a server's own host.
    func logins(following other: HostAddress) -> [HostFile] {
        [
            HostFile(prefix + Self.loginFile, login(to: placeholder("SOCKET"))),
            HostFile(prefix + Self.sourceLoginFile, login("rejoin", passwords[1], other.description)),
        ]
    }

    /// For the first host of a region.
    func server(in region: RegionHosts, of outline: ApplicationOutline, isPrimary: Bool) -> ServerSetUp {
        let other: HostAddress = (region == outline.active ? outline.standby : outline.active).first
        let variables: [String: String] = [
            "application": outline.application.rawValue, "version": "\(version)", "name": name, "port": "\(port)",
            "role": isPrimary ? "primary" : "standby", "here": region.first.description, "other": other.description,
            "agent_hosts": region.hosts.dropFirst().map(\.description).joined(separator: " "),
            "agent_password": passwords[0], "rejoin_password": passwords[1], "prefix": prefix,
        ]
        return ServerSetUp(kind: .postgres, variables: variables)
    }
}
