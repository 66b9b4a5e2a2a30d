import AgentFile
import Cryptography
import Domain
import FoundationEssentials
import Glibc
import Host
import Ports
import PostgreSQL
import TLS
import YAML

/// What the configuration of this host's Patroni says (Patroni 4.1, "YAML Configuration Settings"). Reading it blocks.
struct PatroniSettings: Sendable {
    private let path: String
    /// The files, of which an earlier one overrides a later one.
    private let layers: [Tree]
    private let localLayerCount: Int
    let owner: String
    let data: String

    /// - Throws: ``PortError/Code/rejected`` naming the file and what to correct.
    init(_ definition: PatroniDefinition) throws(PortError) {
        (path, owner) = (definition.config.path, definition.owner)
        let names: [String]? = try? FileManager.default.contentsOfDirectory(atPath: path)
        let files: [String] =
            names?.filter { $0.hasSuffix(".yml") || $0.hasSuffix(".yaml") }.sorted(by: >).map { [path] in
                "\(path)/\($0)"
            }
            ?? [path]
        let own: [Tree] = try files.map(Self.parse).compactMap(\.self)
        guard let data = own.firstNonNil({ $0.node(["postgresql", "data_dir"])?.text }), data.hasPrefix("/") else {
            throw PortError(.rejected, "\(path): set postgresql.data_dir there, as an absolute path")
        }
        // Its owner can edit the file, and must not gain the agent's rights by that.
        var status = stat()
        guard let account = Account(name: owner), stat(data, &status) != 0 || status.st_uid == account.id else {
            throw PortError(.rejected, "\(data) does not belong to \(owner): correct patroni.user in agent.yaml")
        }
        (self.data, localLayerCount) = (data, own.count)
        layers = own + [try? Self.parse("\(data)/patroni.dynamic.json")].compactMap(\.self)
    }

    private static func parse(_ file: String) throws(PortError) -> Tree? {
        guard let text = TextFile.read(file) else {
            throw PortError(.rejected, "Patroni's configuration \(file) cannot be read: \(errorText(errno))")
        }
        do { return try Tree(yaml: text, rules: .lenient) } catch {
            throw PortError(.rejected, "\(file):\(error.place): \(error.message)")
        }
    }

    private func node(_ keys: [String]) -> Tree? { layers.firstNonNil { $0.node(keys) } }
    private func text(_ keys: String...) -> String? { node(keys)?.text }

    private func isOn(_ keys: String...) -> Bool {
        ["true", "on", "yes", "1"].contains(node(keys)?.text?.lowercased())
    }

    var name: String { text("name") ?? ProcessInfo.processInfo.hostName }

    /// Whether the host's own files set it, so that the dynamic configuration cannot.
    func overrides(_ keys: String...) -> Bool { layers.prefix(localLayerCount).contains { $0.node(keys) != nil } }

    /// Citus and multisite clusters coordinate their own promotions.
    var unsupportedFeature: String? { ["citus", "multisite"].first { node([$0]) != nil } }

    // MARK: The server

    /// Without `bin_dir`, Patroni finds them in its `PATH`, and the server records the result.
    var programs: String {
        if let directory = text("postgresql", "bin_dir"), !directory.isEmpty { return directory }
        let command: Substring? = TextFile.read("\(data)/postmaster.opts")?.prefix { $0 != " " && !$0.isNewline }
        return command.map { URL(filePath: String($0)).deletingLastPathComponent().path } ?? "/usr/bin"
    }

    /// `listen` is `host,host:port`.
    private var listener: (hosts: [String], port: UInt16) {
        let parts: [String] = (text("postgresql", "listen") ?? "localhost").fields(separatedBy: ",")
        let last: HostAndPort? = parts.last.flatMap { HostAndPort($0.trimmed.replacing("*", with: "0.0.0.0")) }
        return (parts.dropLast().map(\.trimmed) + [last?.host ?? "localhost"], last?.port ?? 5432)
    }

    var port: UInt16 { listener.port }

    /// Where this host's processes reach the server by TCP.
    var localAddress: String {
        let hosts: [String] = listener.hosts
        return hosts.contains(where: ["*", "0.0.0.0", "::", "localhost"].contains)
            ? "localhost" : hosts.first(where: ["127.0.0.1", "::1"].contains) ?? hosts[0]
    }

    /// As the running server has recorded it, which may be relative to its data.
    var socketDirectory: String? {
        let lines: [String] = TextFile.read("\(data)/postmaster.pid")?.fields(separatedBy: "\n") ?? []
        return lines.dropFirst(4).first.flatMap { $0.isEmpty ? nil : $0 }
    }

    private func usesSocket(_ key: String) -> Bool {
        isOn("postgresql", key) && socketDirectory?.hasPrefix("/") == true
    }

    /// Whether one of Patroni's own connections passes the packet filter.
    var usesTCP: Bool { !usesSocket("use_unix_socket") || !usesSocket("use_unix_socket_repl") }

    // MARK: Logins

    /// A section of `postgresql.authentication`.
    enum Role: String {
        case superuser
        case replication
        /// The superuser, unless it has a section of its own.
        case rewind
    }

    /// As Patroni logs in to its own server. The Unix socket may admit only the server's owner.
    func localLogin(_ role: Role) throws(PortError) -> ConnectionString {
        let isSocket: Bool = usesSocket(role == .replication ? "use_unix_socket_repl" : "use_unix_socket")
        return try login(role, at: isSocket ? socketDirectory ?? localAddress : localAddress, port: port)
    }

    /// `hosts` are separated by commas.
    func login(_ role: Role, at hosts: String, port: UInt16) throws(PortError) -> ConnectionString {
        let sections: [Role] = role == .rewind ? [.rewind, .superuser] : [role]
        let entries: [Tree.Entry] =
            sections.firstNonNil { node(["postgresql", "authentication", $0.rawValue]) }?.entries ?? []
        let given: [(String, String)] = entries.compactMap { entry in
            entry.value.text.map { (entry.key == "username" ? "user" : entry.key, $0) }
        }
        let place: [(String, String)] = [
            ("user", owner), ("host", hosts), ("port", "\(port)"),
            ("dbname", text("postgresql", "database") ?? "postgres"),
        ]
        do throws(PostgresFailure) {
            return try ConnectionString(
                (place + given).map { "\($0)=\(ConnectionString.quoted($1))" }.joined(separator: " ")
            )
        } catch {
            throw PortError(.rejected, "\(path): postgresql.authentication.\(role): \(error.message)")
        }
    }

    // MARK: The REST API

    /// As patronictl would call it.
    func endpoint() throws(PortError) -> PatroniAPI.Endpoint {
        guard let address = text("restapi", "connect_address") ?? text("restapi", "listen") else {
            throw PortError(.rejected, "\(path): set restapi.connect_address there")
        }
        let login: String? =
            ["ctl", "restapi"].firstNonNil { section in
                text(section, "authentication", "username").map {
                    "\($0):\(text(section, "authentication", "password") ?? "")"
                }
            } ?? text("restapi", "auth")
        let own: String? = text("restapi", "certfile")
        return PatroniAPI.Endpoint(
            url: "\(own == nil ? "http" : "https")://\(address)",
            authorization: login.map { Secret("Basic \(Base64.encode(Array($0.utf8)))") },
            tls: try own.map(tls)
        )
    }

    private func tls(serverCertificate: String) throws(PortError) -> TLSContext {
        let section: String = text("ctl", "certfile") == nil ? "restapi" : "ctl"
        let certificate: String = text(section, "certfile") ?? serverCertificate
        let identity = TLSConfiguration.Identity(
            certificateFile: certificate,
            keyFile: text(section, "keyfile") ?? certificate
        )
        let authority: String = text("ctl", "cacert") ?? text("restapi", "cafile") ?? serverCertificate
        do { return try TLSContext(.web(trust: .file(authority), identity: identity)) } catch {
            throw PortError(.rejected, "\(path): the certificates of the REST API: \(error)")
        }
    }
}

extension Tree {
    /// `nil` for a key without a value.
    fileprivate func node(_ keys: [String]) -> Tree? {
        let found: Tree? = keys.reduce(self) { (tree: Tree?, key: String) in
            tree?.entries?.last { $0.key == key }?.value
        }
        return found?.isNothing == true ? nil : found
    }
}
