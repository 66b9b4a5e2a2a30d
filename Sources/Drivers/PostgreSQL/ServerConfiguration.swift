/// A role that connects to a database.
package struct ClientLogin: Hashable, Sendable {
    package enum Route: String, Hashable, Sendable {
        case socket, loopback, network
    }

    package var role: String
    package var database: String
    package var route: Route
    package var isIPv6: Bool = false
    /// The address from which it would connect, where that is known.
    package var address: String?
    /// `nil` where that is unknown.
    package var usesTLS: Bool?
}

extension ClientSession {
    package var login: ClientLogin {
        let route: ClientLogin.Route =
            switch endpoint?.address.description {
            case nil: .socket
            case let address?: address == "::1" || address.hasPrefix("127.") ? .loopback : .network
            }
        let isIPv6: Bool = endpoint?.address.description.contains(":") == true
        return ClientLogin(
            role: role,
            database: database,
            route: route,
            isIPv6: isIPv6,
            usesTLS: route == .socket ? nil : usesTLS
        )
    }
}

/// A server's configuration files as they are on disk, parsed by the server itself.
package struct ServerConfiguration {
    /// A standby, or a program such as `pg_receivewal`.
    package struct Replica: Hashable, Sendable {
        /// Its `application_name`.
        package let name: String
        package let address: String
        package let role: String
    }

    /// What the connecting role must be allowed to execute.
    package static let functions: [String] = ["pg_hba_file_rules()", "pg_show_all_file_settings()"]

    private let connection: PostgresConnection

    /// The limit covers all later queries too.
    package init(of place: String, within limit: Duration) throws(PostgresFailure) {
        connection = try PostgresConnection(place, until: .now + limit)
    }

    /// Whether the role may execute ``functions``, which ``firstError()`` and ``mayAdmit(_:)`` need.
    package func mayReadFiles() throws(PostgresFailure) -> Bool {
        let rights: [String] = Self.functions.map { "has_function_privilege('\($0)', 'EXECUTE')" }
        let query: String = "SELECT \(rights.joined(separator: " AND ")) AS allowed"
        return try connection.simpleQuery(query).first?.flag("allowed") == true
    }

    /// Whether the server is a standby that a move may promote.
    package func isUnfencedStandby() throws(PostgresFailure) -> Bool {
        let query: String = "SELECT \(SystemSettings.query) WHERE pg_is_in_recovery()"
        return try connection.simpleQuery(query).contains { $0.text("fence") == nil }
    }

    /// The server that it streams from; `nil` unless it is a standby that is connected to its source.
    package func sender() throws(PostgresFailure) -> (host: String, port: Int?)? {
        let query: String = "SELECT sender_host, sender_port FROM pg_stat_wal_receiver WHERE status = 'streaming'"
        let row: PostgresRow? = try connection.simpleQuery(query).first
        return row?.text("sender_host").map { ($0, row?.integer("sender_port")) }
    }

    /// Those that stream its WAL, without base backups and logical decoding. One that has reconnected counts once.
    package func replicas() throws(PostgresFailure) -> [Replica] {
        let query: String = """
            SELECT DISTINCT r.application_name AS name, coalesce(host(r.client_addr), 'local') AS address, r.usename AS role
            FROM pg_stat_replication r JOIN pg_stat_activity a USING (pid)
            WHERE r.state IN ('streaming', 'catchup') AND a.datid IS NULL AND r.application_name <> 'pg_basebackup' ORDER BY 1, 2
            """
        return try connection.simpleQuery(query).map {
            Replica(name: $0.text("name") ?? "", address: $0.text("address") ?? "", role: $0.text("role") ?? "")
        }
    }

    /// Whether all transactions are read-only by default, which a promotion does not change.
    package func isReadOnly() throws(PostgresFailure) -> Bool {
        let query: String =
            "SELECT source FROM pg_settings WHERE name = 'default_transaction_read_only' AND setting = 'on'"
        guard let source = try connection.simpleQuery(query).first?.text("source") else { return false }
        return !ServerState.sourcesOfOneSession.contains(source)
    }

    /// A digest of each setting in the files that no session shows: those that PostgreSQL does not know, in which
    /// applications keep secrets, and the encoding that a connection overrides.
    package func customSettings() throws(PostgresFailure) -> [String: String] {
        let query: String = """
            SELECT lower(name) AS name, encode(sha256(convert_to(setting, getdatabaseencoding())), 'hex') AS digest
            FROM pg_show_all_file_settings() WHERE lower(name) = 'client_encoding' OR name LIKE '%.%' AND name NOT LIKE 'holdfast.%'
                AND lower(name) NOT IN (SELECT lower(s.name) FROM pg_settings s) ORDER BY seqno
            """
        let pairs: [(String, String)] = try connection.simpleQuery(query).map {
            ($0.text("name") ?? "", $0.text("digest") ?? "")
        }
        return Dictionary(pairs) { _, last in last }
    }

    /// The first error that would keep the server from starting, with its file and line.
    package func firstError() throws(PostgresFailure) -> String? {
        // A valid value that needs a restart is listed as an error too. Reading the files marks it as pending in this session.
        let query: String = """
            SELECT count(*) FROM pg_show_all_file_settings();
            SELECT concat_ws(': ', f.sourcefile || ':' || f.sourceline, f.name, f.error) AS error FROM pg_show_all_file_settings() f
            WHERE f.error IS NOT NULL AND f.sourcefile IS NOT NULL
                AND NOT EXISTS (SELECT FROM pg_settings s WHERE lower(s.name) = lower(f.name) AND s.pending_restart)
            ORDER BY f.seqno LIMIT 1;
            SELECT format('%s:%s: invalid rule, see pg_hba_file_rules', coalesce(to_json(h) ->> 'file_name', 'pg_hba.conf'), h.line_number) AS error
            FROM pg_hba_file_rules() h WHERE h.error IS NOT NULL AND h.type IS NULL LIMIT 1
            """
        return try connection.simpleQuery(query).compactMap { $0.text("error") }.first
    }

    /// Whether `pg_hba.conf` has a rule that could admit the login, and that no earlier `reject` rule covers.
    ///
    /// Clients have other addresses in each region, so only one that is known is compared. But rules for everyone on the server's
    /// own host, as distributions ship them, admit no client from the network.
    package func mayAdmit(_ login: ClientLogin) throws(PostgresFailure) -> Bool {
        let query: String = """
            \(Self.rules(for: login))
            SELECT EXISTS (SELECT FROM rules h WHERE h.auth_method <> 'reject'
                AND (route = 'socket' OR h.auth_method <> 'peer')
                AND (route <> 'network' OR h.address !~ '^(127[.].*|::1|localhost)$' OR h.database <> '{all}' OR h.user_name <> '{all}')
                AND NOT EXISTS (SELECT FROM rules x WHERE x.auth_method = 'reject' AND x.ordinality < h.ordinality AND CASE
                    WHEN x.type = 'local' THEN h.type = 'local' OR route = 'socket'
                    WHEN x.type NOT IN ('host', h.type, own_type) THEN false
                    WHEN x.address = 'all' OR x.netmask = any_mask THEN h.type <> 'local' OR route <> 'socket'
                    WHEN x.netmask IS NULL OR h.netmask IS NULL THEN x.address = h.address
                    WHEN family(x.address::inet) <> family(h.address::inet) THEN false
                    ELSE x.netmask::inet <= h.netmask::inet AND h.address::inet & x.netmask::inet = x.address::inet & x.netmask::inet END)
            ) AS admitted FROM login
            """
        return try connection.simpleQuery(query).first?.flag("admitted") ?? true
    }

    /// The authentication method of the first rule that matches a login on the socket, or from a known address; `nil` if
    /// that is uncertain, as with a rule for a host name.
    package func method(for login: ClientLogin) throws(PostgresFailure) -> String? {
        guard login.route == .socket || login.address != nil else { return nil }
        let query: String = """
            \(Self.rules(for: login))
            SELECT CASE WHEN h.type = 'local' OR h.netmask IS NOT NULL OR h.address = 'all' THEN h.auth_method END AS method
            FROM rules h, login WHERE (h.type = 'local') = (route = 'socket') AND h.type <> 'hostgssenc'
            ORDER BY h.ordinality LIMIT 1
            """
        return try connection.simpleQuery(query).first?.text("method")
    }

    /// The start of a query, which defines the `login` and the `rules` that may match it.
    private static func rules(for login: ClientLogin) -> String {
        """
        SET LOCAL standard_conforming_strings = on;
        WITH login AS (
            SELECT oid, rolname, rolsuper, \(login.database.sqlLiteral)::text AS db,
                '\(login.route.rawValue)'::text AS route, '\(login.isIPv6 ? "::" : "0.0.0.0")'::text AS any_mask,
                \(login.address?.sqlLiteral ?? "NULL")::inet AS origin,
                '\(login.usesTLS.map { $0 ? "hostssl" : "hostnossl" } ?? "host")'::text AS own_type
            FROM pg_roles WHERE rolname = \(login.role.sqlLiteral)
        ), rules AS (
            SELECT h.* FROM login r, pg_hba_file_rules() WITH ORDINALITY h WHERE h.error IS NULL
            AND (h.type NOT IN ('hostssl', 'hostnossl') OR own_type IN ('host', h.type))
            AND CASE WHEN origin IS NULL OR h.netmask IS NULL THEN origin IS NULL OR h.type <> 'local'
                WHEN family(origin) <> family(h.address::inet) THEN false
                ELSE origin & h.netmask::inet = h.address::inet & h.netmask::inet END
            AND EXISTS (SELECT FROM unnest(h.database) n WHERE CASE WHEN n LIKE '/%' THEN db ~ substr(n, 2)
                WHEN n IN ('samerole', 'samegroup') THEN h.auth_method <> 'reject'
                ELSE n IN ('all', db) OR n = 'sameuser' AND db = r.rolname END)
            AND EXISTS (SELECT FROM unnest(h.user_name) n WHERE CASE WHEN n LIKE '/%' THEN r.rolname ~ substr(n, 2)
                WHEN n LIKE '+%' AND r.rolsuper THEN h.auth_method <> 'reject'
                WHEN n LIKE '+%' THEN pg_has_role(r.oid, to_regrole(quote_ident(substr(n, 2))), 'MEMBER')
                ELSE n IN ('all', r.rolname::text) END)
        )
        """
    }
}
