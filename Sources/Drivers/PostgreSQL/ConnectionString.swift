import CLibPQ
import DNS
import Domain

/// A parsed connection string (PostgreSQL 15, 34.1.1), so that its password need not be among a program's arguments,
/// where every user of the host can read it.
package struct ConnectionString: Hashable, Sendable {
    package var password: String?
    /// All but the password.
    private var settings: [String: String] = [:]

    /// - Throws: ``PostgresFailure/Kind/unusable`` when it is invalid. The message shows no part of it.
    package init(_ text: String) throws(PostgresFailure) {
        // A message of libpq would show parts of the string.
        guard let options = PQconninfoParse(text, nil) else {
            let message =
                "the connection string cannot be read: write it as host=… dbname=… or postgresql://… (libpq, 34.1.1)"
            throw PostgresFailure(.unusable, message)
        }
        defer { PQconninfoFree(options) }
        var option = options
        while let keyword = option.pointee.keyword {
            if let value = option.pointee.val { settings[String(cString: keyword)] = String(cString: value) }
            option += 1
        }
        password = settings.removeValue(forKey: "password")
        guard !hasStrayPassword else {
            let remedy = "in a URL, write @ in the password as %40 and / as %2F"
            throw PostgresFailure(.unusable, "the connection string has an invalid host or port: \(remedy)")
        }
    }

    /// libpq takes a part of a password with a bare `@` or `/` for the host or the port, and its errors show those. Only the path of
    /// a socket can have an `@`.
    private var hasStrayPassword: Bool {
        let hosts = settings["host", default: ""].fields(separatedBy: ",")
        return hosts.contains { !$0.hasPrefix("/") && $0.dropFirstScalars(1).contains(anyOf: "@") }
            || !settings["port", default: ""].utf8.allSatisfy { $0.isDigit || ", ".utf8.contains($0) }
    }

    package var withoutPassword: String {
        settings.sorted { $0.key < $1.key }.map { "\($0.key)=\(Self.quoted($0.value))" }.joined(separator: " ")
    }

    /// Only where to connect, and as whom. Other settings, such as `sslpassword`, can be secrets too.
    package var withoutSecrets: String {
        var shown: ConnectionString = self
        shown.settings = settings.filter { ["host", "port", "dbname", "user", "sslmode"].contains($0.key) }
        return shown.withoutPassword
    }

    /// Removes a parameter, and returns its value.
    package mutating func remove(_ name: String) -> String? { settings.removeValue(forKey: name) }

    /// The whole string.
    package var text: String { withoutPassword + (password.map { " password=\(Self.quoted($0))" } ?? "") }

    /// Whether the server can be reached without a DNS lookup, which may take very long.
    package var hasAddress: Bool {
        guard let host = settings["host"], settings["hostaddr"] == nil else { return true }
        return host == "localhost" || host.hasPrefix("/") || host.contains(":")
            || host.allSatisfy { $0.isNumber || $0 == "." }
    }

    /// That of the first server which it names.
    package var port: UInt16 { servers.first?.settings["port"].flatMap { UInt16($0) } ?? 5432 }

    /// The certificates and keys that it names, by parameter.
    package var files: [String: String] {
        get { settings.filter { Self.files.contains($0.key) } }
        set { settings.merge(newValue) { _, new in new } }
    }

    private static let files = ["sslrootcert", "sslcrl", "sslcert", "sslkey"]

    package var host: String? { settings["hostaddr"] ?? settings["host"] }

    package var user: String? { settings["user"] }

    /// Whether it leads to a server of this host.
    package var isLocal: Bool { usesSocket || ["localhost", "127.0.0.1", "::1"].contains(host) }

    package var usesSocket: Bool { host.map { $0.hasPrefix("/") || $0.hasPrefix("@") } ?? true }

    /// One for each server that it names (34.1.1.3), whether that accepts writes or not.
    package var servers: [ConnectionString] {
        let lists = ["host", "hostaddr", "port"].compactMap { name in
            settings[name].map { (name, $0.split(separator: ",", omittingEmptySubsequences: false)) }
        }
        return (0..<(lists.map(\.1.count).max() ?? 1)).map { index in
            var server = self
            server.settings["target_session_attrs"] = nil
            // A single port applies to all.
            for (name, values) in lists {
                let value = String(values[min(index, values.count - 1)])
                server.settings[name] = value.isEmpty ? nil : value
            }
            return server
        }
    }

    /// The same login at another server.
    package func leading(to host: String, port: Int?) -> ConnectionString {
        var other = self
        for name in ["hostaddr", "target_session_attrs"] { other.settings[name] = nil }
        other.settings["host"] = host
        if let port { other.settings["port"] = "\(port)" }
        return other
    }

    /// The same login for another database of the server.
    package func using(database: String) -> ConnectionString {
        var other = self
        other.settings["dbname"] = database
        return other
    }

    /// The same server, for a role that needs no password there.
    package func using(role: String) -> ConnectionString {
        var other = self
        (other.settings["user"], other.settings["passfile"], other.password) = (role, nil, nil)
        return other
    }

    /// For a program that the agent runs: by this `application_name`, agents tell their own sessions from clients'.
    package var asAgent: ConnectionString {
        var other: ConnectionString = self
        other.settings["application_name"] = Self.agentName
        return other
    }

    static let agentName: String = "holdfast"

    /// A value as connection strings have it.
    package static func quoted(_ value: String) -> String {
        "'" + value.backslashing("'\\") + "'"
    }

    /// The parameters that keep libpq from resolving names: its lookups have no timeout, and it has no cache for when a
    /// name server is down.
    ///
    /// - Parameters:
    ///   - limit: the timeout of each lookup.
    ///   - resolver: resolves the names.
    /// - Returns: parameters that replace those of the string; none where it has addresses.
    /// - Throws: ``PostgresFailure/Kind/notAsked`` where no server has an address because the resolver does not answer.
    package func addresses(
        within limit: Duration,
        by resolver: HostResolver = .shared
    ) throws(PostgresFailure) -> [(name: String, value: String)] {
        let servers = servers
        guard !servers.allSatisfy(\.hasAddress) else { return [] }
        var places: [(host: String, address: String, port: UInt16)] = []
        var silence: HostResolver.Failure?
        for server in servers {
            let (host, port) = (server.host ?? "", server.port)
            do {
                let found = server.hasAddress ? [""] : try resolver.addresses(of: host, within: limit)
                places += found.map { (host, $0, port) }
            } catch let failure as HostResolver.Failure where failure.isOurs {
                silence = failure
            } catch {
                // libpq reports a nonexistent name with its own message.
                places.append((host, "", port))
            }
        }
        if let silence, places.isEmpty { throw PostgresFailure(.notAsked, silence.message) }
        return [
            ("host", places.map(\.host).joined(separator: ",")),
            ("hostaddr", places.map(\.address).joined(separator: ",")),
            ("port", places.map { "\($0.port)" }.joined(separator: ",")),
        ]
    }
}
