import BackupStorage
import Domain
import Driver
import DumpDriver
import FileDriver
import Host
import Ports

/// The two versions of one database in a running server. Each call can be repeated after a crash.
///
/// Each side keeps its tables in the database `PREFIX_SIDE` while it is not in production. One `RENAME TABLE` exchanges
/// them, and moves a marker table to the side that is now in production. Views, triggers, routines and events cannot be
/// renamed: `KEPT/SIDE.sql` has them, and exists unless all of them are in production.
struct StagedTables: Sendable {
    enum Side: String { case original, copy }

    let host: MySQLHost
    /// Production or, in a drill, the copy's own server.
    let target: MySQLServer
    let database: String
    let prefix: String

    private var kept: Directory { host.site.places.kept }
    private var place: Place { host.site.place.patient }
    private var marker: String { "\(prefix)_in_production" }
    private var name: String { SQL.name(database) }
    private var own: String { SQL.exactly(database) }

    func home(of side: Side) -> String { "\(prefix)_\(side)" }

    /// Loads the copy's tables beside the original.
    func stage() async throws(PortError) {
        guard !kept.appending("staged").exists else { return }
        let used: String = "SELECT 1 FROM information_schema.schemata WHERE schema_name = '\(home(of: .original))'"
        if !kept.isDirectory, try await !target.rows(used).isEmpty {
            throw place.refusal("\(kept) is missing, although this switch has begun; put it back")
        }
        try await requireIndependence()
        let copy: MySQLServer = try await host.reach(.copy)
        let (dump, collation): (DatabaseDump, String) = (
            try await DatabaseDump(of: database, on: copy), try await collation(on: copy)
        )
        try await BackupTool.run("mkdir", "-p", "-m", "700", "--", kept.path)
        try await save("copy.sql", dump.objects)
        try await target.rows("CREATE DATABASE IF NOT EXISTS \(home(of: .original))")
        // A column's default names its sequence with the database, and production may have lost that sequence.
        let placeholders: [String] = try await sequences(on: copy, "true").map {
            "CREATE SEQUENCE IF NOT EXISTS \($0) COMMENT '\(prefix)';"
        }
        try await change(
            """
            CREATE TABLE IF NOT EXISTS \(marker) (id int PRIMARY KEY); DROP DATABASE IF EXISTS \(home(of: .copy));
            CREATE DATABASE \(home(of: .copy)) COLLATE \(collation); CREATE DATABASE IF NOT EXISTS \(name) COLLATE \(collation);
            \(placeholders.joined(separator: "\n"))
            """
        )
        try await change(in: home(of: .copy), printedBy: "\(dump.tables) && echo 'FLUSH LOCAL ENGINE LOGS;'")
        try await change(
            try await sequences(on: target, "table_comment = '\(prefix)'").map { "DROP SEQUENCE \($0);" }.joined()
        )
        try await save("staged", "true")
    }

    /// Puts that side into production.
    func activate(_ side: Side) async throws(PortError) {
        let found: Side? = try? await activeSide()
        guard kept.appending("staged").exists else {
            if found == .copy {
                throw place.refusal("\(kept) is missing, with the original's views and routines; put it back")
            }
            return
        }
        guard var active = found else {
            throw place.refusal(
                "the server at \(host.address) has no table \(marker), so it is not the one on which this switch began"
            )
        }
        try await requireAdministrator()
        if active != side {
            try await requireIndependence()
            try await change("CREATE DATABASE IF NOT EXISTS \(name)")
            if !objects(of: active).exists { try await saveObjects(of: active) }
            let renames: [String] =
                try await moves(from: database, to: home(of: active)) + moves(from: home(of: side), to: database)
            try await clearObjects(of: active)
            let last: String = "\(home(of: active)).\(marker) TO \(home(of: side)).\(marker)"
            // The marker shows whether it has worked.
            _ = try? await change("RENAME TABLE \((renames + [last]).joined(separator: ",\n"))")
            guard let now = try await activeSide() else { throw place.refusal("the table \(marker) has gone") }
            active = now
        }
        if objects(of: active).exists {
            try await clearObjects(of: active)
            try await loadObjects(of: active)
            try await place.script(#"rm "$1" && sync "$2""#, objects(of: active).path, kept.path)
        }
        guard active == side else {
            throw place.refusal("the tables of \(database) could not be exchanged; stop its clients, and try again")
        }
    }

    /// Fails while the kept directory has views or stored programs that production may lack.
    func requireSettled() async throws(PortError) {
        guard let active = try await target.values(sideQuery).first.flatMap({ Side(rawValue: $0) }),
            objects(of: active).exists
        else { return }
        throw place.refusal(
            "\(database) may lack views or stored programs that only \(objects(of: active)) has; switch again or undo first"
        )
    }

    func drop() async throws(PortError) {
        try await requireSettled()
        let statements: [String] = [Side.copy, .original].map { "DROP DATABASE IF EXISTS \(home(of: $0));" }
        try await target.rows(statements.joined())
    }

    /// A foreign key would follow the table that it refers to.
    func requireIndependence() async throws(PortError) {
        let query: String = """
            SELECT CONCAT(constraint_schema, '.', table_name) FROM information_schema.referential_constraints
            WHERE unique_constraint_schema = \(own) AND constraint_schema <> \(own) AND \(SQL.isOwn("constraint_schema")) LIMIT 1
            """
        guard let other = try await target.values(query).first else { return }
        throw place.refusal(
            "\(other) has a foreign key into \(database); drop it, or restore a dump of the whole server"
        )
    }

    func requireAdministrator() async throws(PortError) {
        let privileges: [String] = [
            "SELECT", "INSERT", "CREATE", "DROP", "ALTER", "RELOAD", "SUPER", "EVENT", "TRIGGER", "CREATE VIEW",
            "SHOW VIEW",
            "CREATE ROUTINE", "ALTER ROUTINE",
        ]
        try await target.require(
            privileges: privileges + (host.flavor.isMariaDB ? ["SET USER"] : []),
            remedy: host.otherLogin
        )
    }

    // MARK: Views and stored programs

    private func objects(of side: Side) -> Directory { kept.appending("\(side).sql") }

    private func saveObjects(of side: Side) async throws(PortError) {
        let dump: DatabaseDump = try await DatabaseDump(of: database, on: target)
        let views: String = "--execute=SELECT * FROM information_schema.views WHERE table_schema = \(own)"
        try await save("\(side)-views.txt", target.line(target.session([views])))
        // Dropping a routine revokes its grants, and loading one may change the database's collation.
        let opening: String = ShellText.word(
            "ALTER DATABASE \(name) COLLATE \(try await collation(on: target)); USE mysql;"
        )
        try await save("settings.sql", "echo \(opening) && \(dump.grants) && echo 'FLUSH PRIVILEGES;'")
        try await save("\(side).sql", dump.objects)
    }

    /// If a lock prevents a drop, this recreates the objects that are already gone.
    private func clearObjects(of side: Side) async throws(PortError) {
        let query: String = """
            SELECT 'EVENT', event_name FROM information_schema.events WHERE event_schema = \(own);
            SELECT 'VIEW', table_name FROM information_schema.views WHERE table_schema = \(own);
            SELECT 'TRIGGER', trigger_name FROM information_schema.triggers WHERE trigger_schema = \(own);
            SELECT routine_type, routine_name FROM information_schema.routines WHERE routine_schema = \(own)
            """
        do throws(PortError) {
            let drops: [String] = try await change(query).filter { $0.count == 2 }.map {
                "\($0[0].hasPrefix("PACKAGE") ? "SET sql_mode = ORACLE; " : "")DROP \($0[0]) IF EXISTS \(SQL.name($0[1]));"
            }
            try await change("USE \(name);\n" + drops.joined(separator: "\n"))
        } catch {
            let impatient: String = "--init-command=SET sql_mode = '', autocommit = 1, lock_wait_timeout = 1"
            try? await loadObjects(of: side, options: ["--force", impatient])
            throw place.refusal(
                "the views and stored programs of \(database) could not be replaced, and some may be missing (\(error.message)); stop its clients, then switch again or undo"
            )
        }
    }

    private func loadObjects(of side: Side, options: [String] = []) async throws(PortError) {
        let files: String = ShellText.line(["cat", objects(of: side).path, kept.appending("settings.sql").path])
        try await change(in: database, printedBy: files, options: options)
    }

    // MARK: Statements

    /// A killed attempt's last statement may still be running. Only the right server has the database.
    private var lock: String { "DO GET_LOCK('\(prefix)', 86400); USE \(home(of: .original));\n" }

    @discardableResult
    private func change(_ sql: String) async throws(PortError) -> [[String]] {
        try await target.rows(lock + sql)
    }

    private func change(in database: String, printedBy source: String, options: [String] = []) async throws(PortError) {
        let script = BackupStream(printedBy: "echo \(ShellText.word("\(lock)USE \(SQL.name(database));")) && \(source)")
        try await script.run(
            "\(MySQLCopy.errors(of: target.line(target.session(options)))) >/dev/null",
            named: place.name
        )
    }

    /// Stores what a Bash command prints, completely or not at all.
    private func save(_ file: String, _ source: String) async throws(PortError) {
        let new: String = kept.appending("new").path
        try await BackupStream(printedBy: source).run("umask 077; cat >\(ShellText.word(new))", named: place.name)
        try await place.script(#"sync "$1" && mv "$1" "$2/$3" && sync "$2" "$2/..""#, new, kept.path, file)
    }

    private var sideQuery: String {
        "SELECT SUBSTRING_INDEX(table_schema, '_', -1) FROM information_schema.tables WHERE table_name = '\(marker)'"
    }

    private func activeSide() async throws(PortError) -> Side? {
        try await change(sideQuery).first.flatMap { Side(rawValue: $0[0]) }
    }

    private func collation(on server: MySQLServer) async throws(PortError) -> String {
        try await server.values(
            "SELECT default_collation_name FROM information_schema.schemata WHERE schema_name = \(own)"
        ).joined()
    }

    private func sequences(on server: MySQLServer, _ condition: String) async throws(PortError) -> [String] {
        let query: String =
            "SELECT table_name FROM information_schema.tables WHERE table_schema = \(own) AND table_type = 'SEQUENCE'"
        return try await server.values("\(query) AND \(condition)").map { "\(name).\(SQL.name($0))" }
    }

    /// The clauses that rename all tables of a database.
    private func moves(from old: String, to new: String) async throws(PortError) -> [String] {
        let query: String =
            "SELECT table_name FROM information_schema.tables WHERE table_schema = \(SQL.exactly(old)) AND table_type <> 'VIEW'"
        return try await change(query).map {
            "\(SQL.name(old)).\(SQL.name($0[0])) TO \(SQL.name(new)).\(SQL.name($0[0]))"
        }
    }
}
