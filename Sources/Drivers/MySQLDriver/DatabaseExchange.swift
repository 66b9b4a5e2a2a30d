import BackupStorage
import Domain
import Driver
import DumpDriver
import FileDriver
import Host
import Ports

/// Replaces one database inside the running server, and leaves the others and the accounts alone.
struct DatabaseExchange: ServerSwitch {
    let host: MySQLHost
    let database: String

    private var site: ServerSite { host.site }

    /// For ``preflight()``, which also runs while the copy is stopped. The rehearsal reports a dump that fails.
    func recordNeeds() async throws(PortError) {
        let copy: MySQLServer = host.restored.client
        try await host.copy.write("unloggable", try await unloggableFunction(on: copy) ?? "")
        guard let tables = try? await DatabaseDump(of: database, on: copy).tables,
            let row = try? await BackupStream(printedBy: tables).filtered(by: [#"tr -c '\n' x"#])
                .tool(into: #"printf '=\t%s\n' "$(wc -L)""#, named: site.setting, rejection: .rejected).rows().first
        else { return }
        try await host.copy.write("longest-row", row[0])
    }

    /// What a rehearsal on the copy's server cannot show.
    func preflight() async throws(PortError) {
        guard database == host.definition.database else {
            let remedy: String = "to replace it, name it in \(site.setting).database"
            throw PortError(.rejected, "the dump is of the database \(database); \(remedy)")
        }
        let tables: StagedTables = try await staged(on: .production)
        try await tables.requireAdministrator()
        try await Catalog(of: host.production.patient, ids: false).requireWholeTables(at: site.place)
        try await host.requirePlainLogin()
        try await tables.requireIndependence()
        let query: String = "SELECT @@log_bin AND NOT @@log_bin_trust_function_creators, @@global.max_allowed_packet"
        let limits: [Int] = try await host.production.rows(query).first?.compactMap { Int($0) } ?? []
        guard limits.count == 2 else {
            throw PortError(.unavailable, "\(site.setting): production has not named its limits")
        }
        if limits[0] == 1 {
            let restored: String = try await host.copy.read("unloggable")
            // An undo recreates production's own functions.
            if let routine = restored.isEmpty ? try await unloggableFunction(on: host.production) : restored {
                throw site.place.refusal(
                    "with a binary log, production refuses to create the function \(database).\(routine); set log_bin_trust_function_creators = 1"
                )
            }
        }
        if site.work.appending("names-time-zones").exists,
            try await host.production.rows("SELECT 1 FROM mysql.time_zone_name LIMIT 1").isEmpty
        {
            let remedy: String = "run \(host.flavor.zoneConverter) /usr/share/zoneinfo | \(host.flavor.client) mysql"
            throw site.place.refusal("\(database) uses time zones, which production lacks; \(remedy)")
        }
        // The margin is for the rest of the INSERT statement.
        let needed: Int = Int(try await host.copy.read("longest-row")).map { ($0 / 1024 + 64) * 1024 } ?? 0
        guard needed > limits[1] else { return }
        throw site.place.refusal(
            "a row of \(database) is too large for production; raise max_allowed_packet from \(limits[1]) to \(needed)"
        )
    }

    func doubts(_ request: RestoreRequest) async throws(PortError) -> [String] {
        let accounts: [String: String] = try await host.accounts(of: .production)
        try await host.restored.start()
        return try await host.restored.definers(in: database).filter { accounts[$0] == nil && !request.ignores($0) }.map
        {
            "production lacks the account \($0), which defines views or stored programs; create it"
        }
    }

    /// The copy's own server stands in for production.
    func rehearse() async throws(PortError) {
        let tables: StagedTables = try await staged(on: .copy)
        try await stage(tables, in: site.places.restored)
        for side in [StagedTables.Side.copy, .original] { try await tables.activate(side) }
    }

    func switchOver(_ context: StepContext) async throws(PortError) -> String {
        try await preflight()
        try await host.requireNoReplica()
        let tables: StagedTables = try await staged(on: .production)
        try await stage(tables, in: site.places.production)
        try await host.copy.stop()
        try await context.mutate { () async throws(PortError) in try await tables.activate(.copy) }
        return "database \(tables.home(of: .original)) and \(site.places.kept)"
    }

    func undo(_ context: StepContext) async throws(PortError) -> String {
        let tables: StagedTables = try await staged(on: .production)
        try await context.mutate { () async throws(PortError) in try await tables.activate(.original) }
        let places: DirectorySwitch = site.places
        return places.kept.exists ? "database \(tables.home(of: .copy)) and \(places.kept)" : places.restored.path
    }

    func requireSettled() async throws(PortError) { try await staged(on: .production).requireSettled() }
    func dropKept() async throws(PortError) { try await staged(on: .production).drop() }

    private func staged(on side: ServerSide) async throws(PortError) -> StagedTables {
        let identity: String = (site.details["identity"] ?? "") + site.work.path
        return StagedTables(
            host: host,
            target: try await host.reach(side).patient,
            database: database,
            prefix: "holdfast_\(String(identity.fingerprint, radix: 16))"
        )
    }

    private func stage(_ tables: StagedTables, in directory: Directory) async throws(PortError) {
        try await FreeSpace(path: directory.path).bound { () async throws(PortError) in try await tables.stage() }
    }

    /// A server with a binary log refuses to create such a function (error 1418).
    private func unloggableFunction(on server: MySQLServer) async throws(PortError) -> String? {
        try await server.values(
            """
            SELECT routine_name FROM information_schema.routines WHERE routine_schema = \(SQL.exactly(database))
                AND routine_type = 'FUNCTION' AND is_deterministic = 'NO' AND sql_data_access IN ('CONTAINS SQL', 'MODIFIES SQL DATA') LIMIT 1
            """
        ).first
    }
}

/// Bash commands that print the parts of one database.
struct DatabaseDump {
    let tables: String
    /// Its routines, views, triggers and events, in the order in which they can be created.
    let objects: String
    /// The grants on its routines.
    let grants: String

    init(of database: String, on server: MySQLServer) async throws(PortError) {
        let own: String = SQL.exactly(database)
        let dumper: [String] = try await server.dumper(for: Catalog(of: server, ids: false))
        // The names may be too long for one argument, and so for this command.
        func dump(_ condition: String) -> String {
            let query: String =
                "SELECT table_name FROM information_schema.tables WHERE table_schema = \(own) AND \(condition)"
            let program: String = server.line(dumper + ["--skip-triggers", "--", database])
            return """
                list=$(\(server.line(server.session(["--raw", "--execute=\(query)"])))) && mapfile -t names <<<"$list" &&
                { [ -z "$list" ] || \(program) "${names[@]}" | \(MySQLCopy.withInvalidDates); }
                """
        }
        // A view whose table is gone has no columns, and can be neither dumped nor created.
        let views: String = """
            table_type = 'VIEW' AND CAST(table_name AS BINARY) IN
                (SELECT table_name FROM information_schema.columns WHERE table_schema = \(own))
            """
        func definitions(_ options: String...) -> String {
            server.line(dumper + ["--no-data", "--no-create-info"] + options + ["--", database])
        }
        tables = dump("table_type <> 'VIEW'")
        objects = [
            definitions("--skip-triggers", "--routines"), dump(views), definitions("--triggers", "--events"),
        ]
        .joined(separator: " && ")
        grants = server.line(
            dumper + [
                "--no-create-info", "--skip-triggers", "--insert-ignore", "--where=db = \(own)", "mysql", "procs_priv",
            ]
        )
    }
}
