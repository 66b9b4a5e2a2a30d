import Domain

/// Puts the fence into a database, and takes it out again.
package struct TableFenceSetup: Sendable {
    let place: String

    /// - Parameter place: the connection string of a role that owns the tables.
    package init(at place: String) { self.place = place }

    /// The role by which a connection string logs in, and where.
    package static func login(of place: String) throws(PostgresFailure) -> (role: String, database: String) {
        let connection = try PostgresConnection(place, until: .now + timeLimit)
        let row = try connection.ask("SELECT current_user AS role, current_database() AS database").first
        return (row?.text("role") ?? "", row?.text("database") ?? "")
    }

    /// Installs it, completes it, or brings one of an earlier release up to date. Writes continue until an agent has
    /// given its first permission.
    ///
    /// - Parameters:
    ///   - application: whose lease permits writes.
    ///   - role: the agents' role, which may give and end the permission.
    ///   - followsFile: whether the agent of the server's host gives the permission by a file. That needs a superuser.
    ///   - isUnattended: whether it gives up on a busy table almost at once.
    ///   - report: receives a line for each thing that the operator should know.
    /// - Throws: why nothing was installed.
    package func install(
        for application: ApplicationID,
        operatedBy role: String,
        followsFile: Bool = false,
        isUnattended: Bool = false,
        report: (String) -> Void
    ) throws(PostgresFailure) {
        let wait: String = isUnattended ? TableFenceScript.briefWait : TableFenceScript.longWait
        let start: String = TableFenceScript.start(waiting: wait)
        let connection = try PostgresConnection(place, until: .now + Self.maxInstallation)
        let present = try connection.ask(Self.obstacles).first
        if let other = present?.text("application"), other != application.rawValue {
            throw PostgresFailure(
                .unfit,
                "the database has the fence of \(other): each application needs its own database"
            )
        }
        if !followsFile, let prepared = present?.text("prepared") {
            throw PostgresFailure(
                .unfit,
                "the fence refuses PREPARE TRANSACTION after a write, and somebody uses it here: end \(prepared) first, "
                    + "with COMMIT PREPARED or ROLLBACK PREPARED, and set max_prepared_transactions to 0"
            )
        }
        if let publications = present?.text("publications") {
            report(
                "each subscriber of \(publications) that misses the table holdfast.closed gets no changes until you run there: "
                    + TableFenceScript.forSubscribers
            )
        }
        do throws(PostgresFailure) {
            _ = try connection.ask(
                TableFenceScript.installation(
                    for: application,
                    operatedBy: role,
                    permission: followsFile ? .file : .sequences,
                    waiting: wait
                )
            )
        } catch {
            switch error.kind {
            case .refused(state: "42501"):
                let needs = "the role needs the right CREATE on the database, and to own the tables"
                throw PostgresFailure(error.kind, "\(error.message): \(needs)")
            case .refused(state: "55P03"):
                let reason = "a transaction that has written, or a dump, has been open for a while"
                throw PostgresFailure(
                    error.kind,
                    "nothing was changed, because \(reason): run this command again later"
                )
            case _: throw error
            }
        }
        do throws(PostgresFailure) { _ = try connection.ask("\(start); \(TableFenceScript.eventTriggers)") } catch {
            guard error.kind == .refused(state: "42501") else { throw error }
            // A role with more rights may have created it before. It calls the new function.
            let present = "SELECT FROM pg_event_trigger WHERE evtname = 'holdfast_new_tables'"
            if try connection.ask(present).isEmpty {
                report(
                    "new tables are not covered automatically, nor are changes of the schema, because this role may not create event triggers: "
                        + "run this command again after each change of the schema"
                )
            }
        }
        for table in try connection.ask(Self.tables) where !table.flag("always") {
            let name = table.text("name") ?? ""
            do throws(PostgresFailure) {
                // A table that a long transaction uses must not hold up the application meanwhile.
                let statement = "SELECT holdfast.guard(\(name.sqlLiteral))"
                _ = try connection.ask("\(start); \(statement)")
            } catch {
                report("\(name) is not covered: \(error.message); run this command again")
            }
        }
    }

    /// Removes it with everything that belongs to it. Writes are possible from then on.
    package func remove() throws(PostgresFailure) {
        let connection = try PostgresConnection(place, until: .now + Self.maxInstallation)
        _ = try connection.ask(
            "\(TableFenceScript.start()); SET LOCAL lock_timeout = '10s'; DROP SCHEMA IF EXISTS holdfast CASCADE"
        )
        // Last: agents that no longer find the mark open the fence no more.
        let row = try connection.ask("SELECT nullif(current_setting('\(TableFenceScript.marker)', true), '') AS mark")
            .first
        guard let mark = row?.text("mark"), mark != TableFenceScript.excluded else { return }
        try Self.run("'ALTER DATABASE %I RESET \(TableFenceScript.marker)', current_database()", on: connection)
    }

    /// Marks the database, so that the agents on its server's host operate its fence beside that of the ports. Only a superuser may.
    ///
    /// - Parameters:
    ///   - application: whose fence it has.
    ///   - role: the agents' role, which has to connect to it.
    /// - Throws: why it is not marked.
    package func mark(for application: ApplicationID, operatedBy role: String) throws(PostgresFailure) {
        let connection = try PostgresConnection(place, until: .now + Self.timeLimit)
        let (name, role) = (application.rawValue.sqlLiteral, role.sqlLiteral)
        try Self.run("'GRANT CONNECT ON DATABASE %I TO %I', current_database(), \(role)", on: connection)
        try Self.run(
            "'ALTER DATABASE %I SET \(TableFenceScript.marker) = %L', current_database(), \(name)",
            on: connection
        )
    }

    /// Keeps agents from installing the fence in the database. Only a superuser may.
    package func exclude() throws(PostgresFailure) {
        let connection = try PostgresConnection(place, until: .now + Self.timeLimit)
        let statement: String = "ALTER DATABASE %I SET \(TableFenceScript.marker) = \(TableFenceScript.excluded)"
        try Self.run("'\(statement)', current_database()", on: connection)
    }

    /// Runs the statement that `format` makes of these arguments.
    private static func run(_ arguments: String, on connection: PostgresConnection) throws(PostgresFailure) {
        let statement = try connection.ask("SELECT format(\(arguments)) AS statement").first?.text("statement") ?? ""
        _ = try connection.ask("\(TableFenceScript.start()); \(statement)")
    }

    /// What a dump of a part of the database needs before it is restored: its tables have triggers that call this function.
    package static let beforeRestoring: String =
        "CREATE SCHEMA holdfast; CREATE FUNCTION holdfast.watch() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'"

    /// Another application's fence, and what stops working with this one. The first release had a table that publications of all tables have.
    static let obstacles = """
        SELECT obj_description(to_regnamespace('holdfast')::oid, 'pg_namespace') AS application,
            (SELECT string_agg(quote_literal(gid), ', ') FROM pg_prepared_xacts WHERE database = current_database()) AS prepared,
            (SELECT string_agg(quote_ident(pubname), ', ') FROM pg_publication WHERE puballtables
                AND EXISTS (SELECT FROM pg_class WHERE oid = to_regclass('holdfast.closed') AND relpersistence = 'p')) AS publications
        """

    static let timeLimit = Duration.seconds(10)
    private static let maxInstallation = Duration.seconds(600)

    /// What stands in the database.
    package struct Inspection: Hashable, Sendable {
        package var database: String
        /// Whose lease permits writes; `nil` if the fence is not installed.
        package var application: String?
        /// Whether it is as this release installs it.
        package var isCurrent = true
        /// Whether the agent of the server's host gives its permission by a file.
        package var followsFile: Bool = false
        /// Tables whose writes it does not refuse.
        package var tablesWithout: [String]
        /// Tables whose writes it does not refuse to sessions that turn triggers off.
        package var tablesWithGaps: [String] = []
        package var tableCount: Int
        /// Whether it covers changes of the schema, and new tables get it by themselves.
        package var coversNewTables = false
        /// How long writes are permitted from now on; `nil` if they are refused.
        package var permission: Duration?
        /// Whether the server prepares transactions, except those that the fence refuses.
        package var refusesPreparing = false
        /// The size of its own table, in bytes.
        package var size = 0.0

        package var isInstalled: Bool { application != nil }

        /// Descriptions of ordinary writes that it does not refuse, each with the command that fixes it.
        package var uncoveredWrites: [String] {
            guard isInstalled else { return [] }
            return (isCurrent ? [] : ["an earlier release has installed it, and some commits get around it: \(again)"])
                + (tablesWithout.isEmpty ? [] : ["writes are not refused in \(Self.some(of: tablesWithout)): \(again)"])
        }

        private var again: String { "run holdfast-agent fence install \(application ?? "")" }

        /// The same, and all else that its operators should know.
        package var gaps: [String] {
            guard isInstalled else { return [] }
            var gaps = uncoveredWrites
            if !coversNewTables, isCurrent {
                gaps.append(
                    "new tables are not covered until the fence is installed again, and changes of the schema pass it"
                )
            }
            guard isCurrent else { return gaps }
            if !tablesWithGaps.isEmpty {
                let tables = Self.some(of: tablesWithGaps)
                gaps.append("writes with session_replication_role = replica are not refused in \(tables): \(again)")
            }
            if refusesPreparing {
                gaps.append(
                    "PREPARE TRANSACTION fails after a write, because its commit could come after the lease: "
                        + "if nothing needs it, set max_prepared_transactions to 0"
                )
            }
            let megabytes = Int(size / 1_048_576)
            if megabytes >= Self.maxMegabytes {
                gaps.append(
                    "holdfast.writing has \(megabytes) MB, because an old transaction is open: end it, then run VACUUM holdfast.writing"
                )
            }
            return gaps
        }

        private static func some(of tables: [String]) -> String {
            tables.prefix(5).joined(separator: ", ") + (tables.count > 5 ? " and \(tables.count - 5) more" : "")
        }

        /// Above what agents leave there.
        private static let maxMegabytes = 512
    }

    package func inspect() throws(PostgresFailure) -> Inspection {
        let connection = try PostgresConnection(place, until: .now + Self.timeLimit)
        let query = """
            SELECT current_database() AS database, CASE WHEN to_regclass('holdfast.lease_end') IS NOT NULL
                THEN coalesce(obj_description(to_regnamespace('holdfast')::oid, 'pg_namespace'), '') END AS application,
                \(Self.followsFile) AS follows
            """
        let answer = try connection.ask(query).first
        let tables = try connection.ask(Self.tables)
        func names(where isMeant: (PostgresRow) -> Bool) -> [String] {
            tables.filter(isMeant).compactMap { $0.text("name") }
        }
        var status = Inspection(
            database: answer?.text("database") ?? "",
            application: answer?.text("application"),
            tablesWithout: names { !$0.flag("guarded") },
            tableCount: tables.count
        )
        guard status.isInstalled else { return status }
        status.tablesWithGaps = names { $0.flag("guarded") && !$0.flag("always") }
        status.followsFile = answer?.flag("follows") == true
        let state = try connection.ask(Self.state(followsFile: status.followsFile)).first
        status.isCurrent = state?.flag("current") == true
        status.coversNewTables = state?.flag("covers_new") == true
        status.permission = state?.duration("rest")
        status.refusesPreparing = !status.followsFile && state?.flag("prepares") == true
        status.size = state?.number("size") ?? 0
        return status
    }

    /// Of the application: no temporary ones, none of extensions, none of the server.
    package static let tables = """
        SELECT c.oid::regclass::text AS name, coalesce(t.tgenabled IN ('O', 'A'), false) AS guarded,
            coalesce(t.tgenabled = 'A', false) AS always
        FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
            LEFT JOIN pg_trigger t ON t.tgrelid = c.oid AND t.tgname = 'holdfast_lease'
        WHERE c.relkind IN ('r', 'p') AND c.relpersistence <> 't' AND n.nspname NOT IN ('pg_catalog', 'information_schema', 'holdfast')
            AND NOT EXISTS (SELECT FROM pg_depend d WHERE d.classid = 'pg_class'::regclass AND d.objid = c.oid AND d.deptype = 'e')
        ORDER BY 1
        """

    static let followsFile: String = "to_regproc('holdfast.rest') IS NOT NULL"

    static let coversSchema: String = """
        (SELECT count(*) = 3 FROM pg_event_trigger
            WHERE evtname IN ('holdfast_new_tables', 'holdfast_schema', 'holdfast_drops') AND evtenabled IN ('O', 'A'))
        """

    /// A role that may not create event triggers cannot finish the upgrade of a fence that has one.
    static let isCurrent: String = """
        \(TableFenceScript.installedVersion) >= \(TableFenceScript.version)
            AND (\(coversSchema) OR NOT EXISTS (SELECT FROM pg_event_trigger WHERE evtname = 'holdfast_new_tables'))
        """

    private static func state(followsFile: Bool) -> String {
        let rest: String =
            followsFile
            ? "holdfast.rest() / 1000"
            : "pg_sequence_last_value('holdfast.lease_end') / 1000.0 - date_part('epoch', clock_timestamp())"
        return """
            SELECT \(coversSchema) AS covers_new, current_setting('max_prepared_transactions') <> '0' AS prepares,
                \(isCurrent) AS current, pg_total_relation_size('holdfast.writing') AS size,
                CASE WHEN holdfast.is_permitted() THEN least(\(rest), 1e8) END AS rest
            """
    }
}
