import Cryptography
import Domain
import Ports
import PostgreSQL

/// Runs psql as the owner of a server on this host, which `peer` authentication admits as the superuser.
/// For a ``HostedServer``, it logs in as the most privileged role there is: that of the connection string.
struct SuperuserSession: Sendable {
    let host: String
    let port: Int
    let owner: OwnerPrograms
    let superuser: String
    /// The directory of PostgreSQL's programs.
    let programs: String
    /// Statements that must succeed on each connection before it runs anything else.
    var precondition: String?
    /// By default the one database that a switch never renames.
    var database: String = "template1"
    /// It takes the place of the host, port and superuser. The password is in the environment of ``owner``.
    var login: ConnectionString?
    /// Whether the server admits this process too, as a copy does. A query then takes a fifth of the time of a psql.
    var isTrusting: Bool = false

    var isHosted: Bool { login != nil }

    static let options: String =
        "-c client_min_messages=error -c statement_timeout=0 -c standard_conforming_strings=on -c role=none -c array_nulls=on \(exemption)"
    /// A restored database may have a closed fence, which would refuse changes of its schema.
    private static let exemption: String = "-c holdfast.maintenance=on"

    func using(_ database: String) -> SuperuserSession {
        var session: SuperuserSession = self
        session.database = database
        return session
    }

    /// Unchanged if none of them accepts a connection.
    func usingFirstOpen(of databases: [String]) async -> SuperuserSession {
        for database in databases where await using(database).acceptsConnection { return using(database) }
        return self
    }

    func connection(to database: String, adding more: String = "") -> String {
        if let login { return login.using(database: database).withoutPassword }
        let options: String = Self.options + more
        return [("host", host), ("port", "\(port)"), ("user", superuser), ("dbname", database), ("options", options)]
            .map { "\($0)=\(ConnectionString.quoted($1))" }.joined(separator: " ")
    }

    /// For an operator, on a server of this host.
    var plainConnection: String {
        "host=\(ConnectionString.quoted(host)) port=\(port) dbname=\(ConnectionString.quoted(database)) user=\(ConnectionString.quoted(superuser))"
    }

    var client: [String] {
        [
            "env", "--chdir=/", "PGOPTIONS=\(Self.exemption)", "\(programs)/psql", "-XqAtw", "-v", "ON_ERROR_STOP=1",
            "-v", "VERBOSITY=terse",
            "--dbname=\(connection(to: database)) client_encoding=UTF8",
        ] + (precondition.map { ["-c", $0, "-f", "-"] } ?? [])
    }

    /// Runs a script, and returns the lines that it prints.
    @discardableResult
    func run(_ script: String) async throws(PortError) -> [String] { try await owner.lines(of: client, input: script) }

    /// Runs the statements that a query prints on another server, without holding them in memory.
    func run(generatedBy query: String, on other: SuperuserSession) async throws(PortError) {
        try await run(outputOf: other.client, input: query)
    }

    /// Runs the statements that a program prints.
    func run(outputOf program: [String], input: String = "") async throws(PortError) {
        let commands: [String] = [program, client].map { $0.map(ShellText.word).joined(separator: " ") }
        try await owner.run(["bash", "-o", "pipefail", "-c", commands.joined(separator: " | ")], input: input)
    }

    /// The values of a query with one column, sorted. They may contain any character.
    func texts(_ query: String) async throws(PortError) -> [String] {
        try await values("SELECT encode(convert_to(text, 'UTF8'), 'hex') FROM (\(query)) q (text) ORDER BY 1")
            .compactMap { Hex.decode($0) }.map { String(decoding: $0, as: UTF8.self) }
    }

    func holds(_ condition: String) async throws(PortError) -> Bool {
        try await values("SELECT \(condition)").last == "t"
    }

    var acceptsConnection: Bool { get async { (try? await holds("true")) == true } }

    /// The rows of a query with one column, except empty ones. No value may have a line break.
    private func values(_ query: String) async throws(PortError) -> [String] {
        guard isTrusting else { return try await run(query) }
        let bounded: String = "SELECT * FROM (\(query)) q LIMIT \(OwnerPrograms.maxLines + 1)"
        let rows: [String] = try await rejecting {
            try await DedicatedThread.run { () throws(PostgresFailure) in
                try RestoredServer.values(of: bounded, at: connection(to: database), within: owner.limit)
            }
        }
        guard rows.count > OwnerPrograms.maxLines else { return rows.filter { !$0.isEmpty } }
        throw PortError(.rejected, "a query of the copy has more than \(OwnerPrograms.maxLines) rows")
    }

    /// Whether the database has more than provisioning creates: extensions and Holdfast's fence.
    var hasTables: Bool {
        get async throws(PortError) { try await holds("EXISTS (\(TableFenceSetup.tables))") }
    }

    /// All but the two templates.
    func databases() async throws(PortError) -> [String] { try await texts(Self.databaseNames) }

    /// Those that clients can connect to.
    func openDatabases() async throws(PortError) -> [String] {
        try await texts("\(Self.databaseNames) AND datallowconn AND datconnlimit NOT IN (0, -2)")
    }

    /// Those that a dump has put into a new cluster, which has an empty `postgres` anyway.
    func restoredDatabases() async throws(PortError) -> [String] {
        let isUsed: Bool = try await using("postgres").holds("EXISTS (SELECT FROM pg_class WHERE oid >= 16384)")
        return try await databases().filter { isUsed || $0 != "postgres" }
    }

    /// Its subscriptions would prevent that. Their slots stay on the publishers, where production may use them.
    func drop(_ database: String) async throws(PortError) {
        let subscriptions: String =
            "pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE datname = \(database.sqlLiteral)"
        if !isHosted, try await holds("EXISTS (SELECT FROM \(subscriptions))") {
            // Their workers must not start, and consume changes that production needs.
            try await run(
                """
                UPDATE pg_subscription SET subenabled = false, subslotname = NULL WHERE subdbid IN (SELECT d.oid FROM \(subscriptions));
                ALTER DATABASE \(database.sqlIdentifier) ALLOW_CONNECTIONS true
                """
            )
            try await using(database).run(
                #"SET default_transaction_read_only = off; SELECT format('DROP SUBSCRIPTION %I', subname) FROM \#(subscriptions) \gexec"#
            )
        }
        // Without a superuser, FORCE fails on an autovacuum worker.
        if isHosted { try await run(Self.termination(in: [database])) }
        try await run(
            #"""
            SELECT format('ALTER DATABASE %I IS_TEMPLATE false', datname) FROM pg_database WHERE datname = \#(database.sqlLiteral) AND datistemplate \gexec
            DROP DATABASE IF EXISTS \#(database.sqlIdentifier) \#(isHosted ? "" : "WITH (FORCE)")
            """#
        )
    }

    /// Ends the sessions that this role may end. `RENAME` and `DROP` wait five seconds for the others.
    static func termination(in databases: [String]) -> String {
        "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE datname = ANY (\(databases.sqlArray)) AND \(isTerminable);"
    }

    /// A condition on `pg_stat_activity`.
    static let isTerminable: String = """
        (current_setting('is_superuser')::boolean OR usesysid IN (SELECT oid FROM pg_roles
            WHERE NOT rolsuper AND (pg_has_role(oid, 'USAGE') OR pg_has_role('pg_signal_backend', 'USAGE'))))
        """

    private static let databaseNames: String = "SELECT datname FROM pg_database WHERE datname !~ '^template[01]$'"
}

extension [String] {
    var sqlArray: String { "ARRAY[\(map(\.sqlLiteral).joined(separator: ", "))]::text[]" }
}
