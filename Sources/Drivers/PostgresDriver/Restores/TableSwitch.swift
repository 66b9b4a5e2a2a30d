import Domain
import Driver
import Host
import Ports
import PostgreSQL

/// Replaces the rows of one table with those of a restored copy, in one transaction, while the application runs.
///
/// The table keeps its definition, and its triggers do not fire. One that was dropped is created again. The copy's
/// directory has the restored rows, and the replaced ones, as psql scripts.
struct TableSwitch: Sendable {
    struct Table: Hashable, Sendable {
        let database: String
        /// With its schema, quoted for SQL.
        let name: String
    }

    let table: Table
    let copy: CopyDirectory

    /// Finds the table in the running copy, and saves it.
    init(exporting name: String, from copy: CopyDirectory, isDump: Bool) async throws(PortError) {
        var found: [Table] = []
        for database in try await copy.session.openDatabases() {
            let query: String = """
                SELECT format('%I.%I', nspname, relname) FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace
                WHERE relkind IN ('r', 'p') AND pg_class.oid >= 16384 AND relpersistence <> 't' AND \(name.sqlLiteral)::text IN
                    (relname::text, nspname || '.' || relname, current_database() || '.' || relname,
                    current_database() || '.' || nspname || '.' || relname)
                """
            found += try await copy.session.using(database).texts(query).map { Table(database: database, name: $0) }
        }
        guard let table = found.first, found.count == 1 else {
            let names: String = found.map { "\($0.database).\($0.name)" }.joined(separator: ", ")
            throw .worthless(
                found.isEmpty
                    ? "the backup has no table \(name); check the name, or choose another time"
                    : "the backup has several tables \(name); name one of \(names)"
            )
        }
        self.init(table, in: copy)
        let session: SuperuserSession = copy.session.using(table.database)
        if !isDump,
            try await session.holds("EXISTS (SELECT FROM pg_class WHERE oid IN (\(tree)) AND relpersistence = 'u')")
        {
            throw .worthless("\(name) is unlogged, so a base backup has none of its rows")
        }
        // Production's fence covers a new table by itself.
        try await RestoredFence.remove(from: session)
        try await session.run("\(preamble)\n\(export(to: Self.restoredRows))")
        let tables: [String] = try await session.texts(
            "SELECT format('--table=%I.%I', nspname, relname) FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE c.oid IN (\(tree))"
        )
        for section in ["pre-data", "post-data"] {
            try await copy.owner.run(
                [copy.program("pg_dump"), "-w", "--section=\(section)", "--file=\(copy.path)/\(section).sql"] + tables
                    + ["--encoding=UTF8", "--dbname=\(session.connection(to: table.database))"]
            )
        }
    }

    init(_ table: Table, in copy: CopyDirectory) { (self.table, self.copy) = (table, copy) }

    /// The script with the restored rows.
    var rows: String { "\(copy.path)/\(Self.restoredRows)" }

    /// Returns the script with the replaced rows; `nil` if the table was missing.
    func run(on server: SuperuserSession) async throws(PortError) -> String? {
        let production: SuperuserSession = server.using(table.database)
        guard try await !hasCommitted(.undo, production) else {
            throw PortError(.rejected, "this switch has been undone; repeat the undo, and restore again")
        }
        if try await !hasCommitted(.switchOver, production) {
            let exists: Bool = try await production.holds("to_regclass(\(table.name.sqlLiteral)) IS NOT NULL")
            let marking: String = #"cd "$1"; rm -f "$2" "$3"; touch "$4"; [ "$5" = true ] || touch "$3""#
            try await copy.owner.shell(
                marking,
                copy.path,
                Self.replacedRows,
                Self.absenceMark,
                copy.switchMark,
                "\(exists)"
            )
            let creation: String = ["pre-data.sql", Self.restoredRows, "post-data.sql"].map { "\\i \($0)\n" }.joined()
            let script: String = exists ? replace(keeping: Self.replacedRows, with: Self.restoredRows) : creation
            try await commit(.switchOver, script, production)
        }
        return path(of: Self.replacedRows)
    }

    /// Returns the script with the rows that the table had until now.
    func undo(on server: SuperuserSession) async throws(PortError) -> String? {
        let production: SuperuserSession = server.using(table.database)
        guard try await hasCommitted(.switchOver, production) else { return rows }
        if try await !hasCommitted(.undo, production) {
            let removal: String = "\(lock)\n\(export(to: Self.undoneRows))\nDROP TABLE \(table.name);"
            let hasOriginal: Bool = try !ServerFiles.pathExists("\(copy.path)/\(Self.absenceMark)")
            let script: String = hasOriginal ? replace(keeping: Self.undoneRows, with: Self.replacedRows) : removal
            try await commit(.undo, script, production)
        }
        return path(of: Self.undoneRows)
    }

    /// Whether its transaction may have been committed.
    func mayHaveDone(_ action: BackupAction) -> Bool {
        (try? ServerFiles.pathExists("\(copy.path)/\(action.rawValue).xid")) != false
    }

    private func path(of file: String) -> String? {
        (try? ServerFiles.pathExists("\(copy.path)/\(file)")) == true ? "\(copy.path)/\(file)" : nil
    }

    // MARK: The transaction

    /// Its ID is on the disk before it commits. Repeating a committed one would overwrite the rows that it has kept.
    /// Its WAL is flushed first, or the server could use the ID again after a crash.
    private func commit(_ action: BackupAction, _ script: String, _ production: SuperuserSession)
        async throws(PortError)
    {
        let transaction: String = #"""
            \#(preamble)
            BEGIN ISOLATION LEVEL READ COMMITTED READ WRITE;
            SET LOCAL session_replication_role = replica;
            \#(script)
            SELECT set_config('synchronous_commit', 'local', true) WHERE current_setting('synchronous_commit') = 'off';
            SELECT txid_current(), pg_switch_wal();
            SELECT txid_current() \g \#(action.rawValue).xid
            \copy (SELECT WHERE false) TO PROGRAM 'sync --file-system .'
            COMMIT;
            """#
        do throws(PortError) { try await production.run(transaction) } catch {
            guard try await hasCommitted(action, production) else {
                throw PortError(.rejected, "\(table.name) is unchanged: \(error.message)")
            }
        }
        // The server forgets old transactions.
        _ = await copy.owner.end(
            ofScript: #"touch "$1"; sync --file-system "$1""#,
            "\(copy.path)/\(action.rawValue).done"
        )
    }

    private func hasCommitted(_ action: BackupAction, _ production: SuperuserSession) async throws(PortError) -> Bool {
        let stem: String = "\(copy.path)/\(action.rawValue)"
        if try ServerFiles.pathExists("\(stem).done") { return true }
        guard let id = TextFile.read("\(stem).xid").flatMap({ UInt64($0.filter(\.isNumber)) }) else { return false }
        let status: String? = try? await production.run("SELECT txid_status(\(id))").last
        guard status == "committed" || status == "aborted" else {
            throw PortError(
                .outcomeUnknown,
                "it is unknown whether \(table.name) was changed; check the server, and try again"
            )
        }
        return status == "committed"
    }

    // MARK: Scripts

    /// Values are written in forms that any session reads back exactly.
    private var preamble: String {
        #"""
        \cd '\#(copy.path.backslashing("'\\"))'
        SET search_path = pg_catalog, pg_temp; SET row_security = off; SET idle_in_transaction_session_timeout = 0;
        SET datestyle = iso; SET intervalstyle = postgres; SET extra_float_digits = 3; SET xmloption = content;
        """#
    }

    private var oid: String { "\(table.name.sqlLiteral)::regclass" }

    /// A query for the table and its partitions.
    private var tree: String { "SELECT \(oid) UNION SELECT relid FROM pg_partition_tree(\(oid))" }

    /// An expression for the table in a statement. Tables that inherit from it keep their rows.
    private var target: String {
        "(SELECT CASE relkind WHEN 'r' THEN 'ONLY ' ELSE '' END || oid::regclass::text FROM pg_class WHERE oid = \(oid))"
    }

    /// Readers go on.
    private var lock: String { "SET LOCAL lock_timeout = '30s'; LOCK TABLE \(table.name) IN EXCLUSIVE MODE;" }

    private func replace(keeping kept: String, with loaded: String) -> String {
        #"""
        \#(lock)
        \#(export(to: kept))
        SELECT 'DELETE FROM ' || \#(target) \gexec
        \i \#(loaded)
        DO \#(foreignKeyCheck.sqlLiteral);
        """#
    }

    /// A sequence only ever advances, because later values may be in use elsewhere.
    private func export(to file: String) -> String {
        #"""
        SELECT string_agg(quote_ident(attname), ', ' ORDER BY attnum) AS columns FROM pg_attribute
            WHERE attrelid = \#(oid) AND attnum > 0 AND NOT attisdropped AND attgenerated = '' \gset
        \o \#(file)
        SELECT format('COPY %s (%s) FROM stdin;', \#(oid), :'columns');
        SELECT format('COPY (SELECT %s FROM %s) TO STDOUT', :'columns', \#(target)) \gexec
        SELECT E'\\.';
        SELECT format('SELECT setval(%1$L, %2$s) FROM %1$s WHERE last_value <= %2$s;', seqrelid::regclass, value)
            FROM pg_sequence JOIN pg_depend ON (classid, objid) = ('pg_class'::regclass, seqrelid), pg_sequence_last_value(seqrelid) AS value
            WHERE (refclassid, refobjid) = ('pg_class'::regclass, \#(oid)) AND seqincrement > 0 AND value IS NOT NULL;
        \o
        """#
    }

    /// The server checks none while triggers are off.
    private var foreignKeyCheck: String {
        """
        DECLARE key record; is_violated boolean;
        BEGIN FOR key IN
            SELECT conname, conrelid::regclass AS child, confrelid::regclass AS parent,
                (SELECT CASE relkind WHEN 'r' THEN 'ONLY' END FROM pg_class WHERE oid = conrelid) AS child_scope,
                (SELECT CASE relkind WHEN 'r' THEN 'ONLY' END FROM pg_class WHERE oid = confrelid) AS parent_scope,
                (SELECT string_agg('c.' || quote_ident(attname), ', ' ORDER BY n) FROM unnest(conkey) WITH ORDINALITY k (a, n)
                    JOIN pg_attribute ON (attrelid, attnum) = (conrelid, a)) AS own,
                (SELECT string_agg('p.' || quote_ident(attname), ', ' ORDER BY n) FROM unnest(confkey) WITH ORDINALITY k (a, n)
                    JOIN pg_attribute ON (attrelid, attnum) = (confrelid, a)) AS referenced
            FROM pg_constraint WHERE contype = 'f' AND convalidated AND conparentid = 0
                AND ARRAY[conrelid, confrelid]::regclass[] && ARRAY(\(tree) UNION SELECT pg_partition_ancestors(\(oid)))
        LOOP
            EXECUTE format('SELECT EXISTS (SELECT FROM %s %s c WHERE (%s) IS NOT NULL AND NOT EXISTS (SELECT FROM %s %s p WHERE (%s) = (%3$s)))',
                key.child_scope, key.child, key.own, key.parent_scope, key.parent, key.referenced) INTO is_violated;
            IF is_violated THEN
                RAISE 'rows of % would refer to missing rows of % (%); restore a copy with --restore-only, and take the rows from there',
                    key.child, key.parent, key.conname;
            END IF;
        END LOOP; END
        """
    }

    private static let restoredRows: String = "restored.sql"
    private static let replacedRows: String = "replaced.sql"
    /// It exists if the switch has created the table.
    private static let absenceMark: String = "absent"
    private static let undoneRows: String = "undone.sql"
}
