import Glibc

/// Finds the databases of a server that applications use by the Unix socket.
package struct SocketClients {
    private let place: String

    /// - Parameter place: the connection string of a superuser.
    package init(at place: String) { self.place = place }

    /// Those with a session on the socket within a few seconds. An application without a pool may be idle, so also those without any
    /// session whose owner could log in by the socket. Blocks for that time.
    package func databases() throws(PostgresFailure) -> [String] {
        let probe = ActivityProbe { [place] in place }
        var sessions: Set<ClientSession> = []
        for _ in 0..<Self.samples {
            sessions.formUnion(
                try probe.sample(within: TableFenceSetup.timeLimit).sessions?.filter { !$0.isAdministration } ?? []
            )
            usleep(Self.pauseInMicroseconds)
        }
        let used = Set(sessions.map(\.database))
        let seen: [ClientLogin] = sessions.filter { $0.endpoint == nil }.map(\.login)
        var found: Set<String> = []
        for login in Set(seen + (try owners()).filter { !used.contains($0.database) }) {
            if try probe.mayWrite(login.role, in: login.database, within: TableFenceSetup.timeLimit) {
                found.insert(login.database)
            }
        }
        return found.sorted()
    }

    /// By the first rule for the socket that names them. `peer` admits a role only where the host has a user of that name. A server
    /// that prepares transactions gets no fence on suspicion: it would refuse them.
    private func owners() throws(PostgresFailure) -> [ClientLogin] {
        let query = """
            SELECT DISTINCT ON (d.datname) d.datname AS database, r.rolname AS role, h.auth_method AS method
            FROM pg_database d JOIN pg_roles r ON r.oid = d.datdba, pg_hba_file_rules() WITH ORDINALITY h
            WHERE d.datallowconn AND r.rolcanlogin AND NOT r.rolsuper AND h.type = 'local'
                AND h.database && ARRAY['all', d.datname::text] AND h.user_name && ARRAY['all', r.rolname::text]
                AND current_setting('max_prepared_transactions') = '0'
            ORDER BY d.datname, h.ordinality
            """
        let rows = try PostgresConnection(place, until: .now + TableFenceSetup.timeLimit).simpleQuery(query)
        return rows.compactMap { row in
            guard let role = row.text("role"), let database = row.text("database"), row.text("method") != "reject",
                row.text("method") != "peer" || getpwnam(role) != nil
            else { return nil }
            return ClientLogin(role: role, database: database, route: .socket)
        }
    }

    private static let samples = 100
    private static let pauseInMicroseconds: UInt32 = 20_000
}
