import Domain
import Driver
import Ports
import PostgreSQL

/// What a restored server lacks although its restore has succeeded.
enum MissingData {
    /// Advances the sequences that a dump has left behind their tables, and returns the warnings. They are about
    /// what production had too, or what has been repaired.
    static func review(in session: SuperuserSession, isDump: Bool, _ request: RestoreRequest, _ context: StepContext)
        async throws(PortError) -> [String]
    {
        var warnings: [String] = try await UnfinishedDrop.victims(in: session).map {
            "\($0) is unusable, because it was being dropped: if you need it, restore to an earlier time"
        }
        let prepared: [String] = try await session.texts("SELECT gid FROM pg_prepared_xacts")
        if !prepared.isEmpty {
            warnings.append(
                "these prepared transactions hold locks until you commit them or roll them back: \(list(prepared))"
            )
        }
        var empty: [String] = []
        for database in try await session.openDatabases() {
            do throws(PortError) {
                if isDump {
                    warnings += try await review(dump: session.using(database), of: database)
                } else {
                    empty += try await session.using(database).texts(unloggedTables)
                }
            } catch {
                guard !request.ignores("\(database).*") else { continue }
                let evidence: String = "the database \(database) cannot be checked: \(error.message)"
                context.report(RecoveryFinding(.notChecked, database, evidence, remedy: "correct that"))
            }
        }
        guard !empty.isEmpty else { return warnings }
        return warnings + ["unlogged tables are empty, because a base backup lacks their rows: \(list(empty))"]
    }

    /// The same for one loaded database, which may have a temporary name.
    static func review(dump loaded: SuperuserSession, of database: String) async throws(PortError) -> [String] {
        var warnings: [String] = []
        let advanced: [String] = try await loaded.run(sequenceRepair(where: "true"))
        if !advanced.isEmpty {
            let names: String = advanced.prefix(maxNames).joined(separator: ", ")
            warnings.append("the dump of \(database) has no value for \(names): advanced past the restored rows")
        }
        let views: [String] = try await loaded.texts(unpopulatedViews).map {
            database + $0.dropFirst(loaded.database.count)
        }
        guard !views.isEmpty else { return warnings }
        return warnings + ["these views need REFRESH MATERIALIZED VIEW before they can be read: \(list(views))"]
    }

    /// The unlogged tables of a restored base backup that have rows in production, and that `ignore` does not match.
    static func emptiedTables(in copy: SuperuserSession, of server: ProductionServer?, _ request: RestoreRequest) async
        -> [String]
    {
        guard let server, server.isPrimary else { return [] }
        var tables: [String] = []
        for database in (try? await copy.openDatabases()) ?? [] {
            guard let own = try? await copy.using(database).texts(unloggedTables), !own.isEmpty,
                let filled = try? await server.session().using(database).texts(filledUnloggedTables)
            else { continue }
            tables += Set(own).intersection(filled).filter { !request.ignores($0) }.sorted()
        }
        return tables
    }

    /// The databases of a restored base backup that refuse a connection, unless `ignore` matches them.
    static func unreadableDatabases(in copy: SuperuserSession, _ request: RestoreRequest) async -> String? {
        var refusing: [String] = []
        for database in (try? await copy.openDatabases()) ?? [] where !request.ignores("\(database).*") {
            if await !copy.using(database).acceptsConnection { refusing.append(database) }
        }
        guard !refusing.isEmpty else { return nil }
        let dropped: [String] = (try? await UnfinishedDrop.victims(in: copy)) ?? []
        refusing.removeAll { dropped.contains("the database \($0)") }
        return refusing.isEmpty
            ? nil : "the copy cannot open \(list(refusing)): check whether the backup excludes its files"
    }

    /// Why the text indexes of a restored base backup may miss rows on this host; `nil` if its locales are unchanged.
    static func collationChange(in copy: SuperuserSession) async -> String? {
        guard let databases = try? await copy.texts(StandbyGaps.databasesOfOtherCollation), !databases.isEmpty else {
            return nil
        }
        let remedy: String = "restore on the original operating system, or run REINDEX DATABASE before using them"
        return
            "the indexes of \(list(databases)) were built with another collation version, and may miss rows: \(remedy)"
    }

    static func list(_ names: [String]) -> String {
        names.prefix(maxNames).joined(separator: ", ")
            + (names.count > maxNames ? ", and \(names.count - maxNames) more" : "")
    }

    private static let isUnlogged: String = "relkind = 'r' AND relpersistence = 'u'"
    private static let unloggedTables: String = relations(where: isUnlogged)
    /// Without reading them. Statistics that have been reset show neither live nor dead rows.
    private static let filledUnloggedTables: String = relations(
        where: """
            CASE WHEN \(isUnlogged) THEN pg_relation_size(pg_class.oid) > 0 END
                AND (pg_stat_get_live_tuples(pg_class.oid) > 0 OR pg_stat_get_dead_tuples(pg_class.oid) = 0)
            """
    )
    private static let unpopulatedViews: String = relations(where: "NOT relispopulated")

    private static func relations(where condition: String) -> String {
        """
        SELECT concat_ws('.', current_database(), nspname, relname) FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace
        WHERE nspname <> 'holdfast' AND \(condition) LIMIT 10000
        """
    }

    /// `pg_dump --exclude-table-data` also matches sequences, which then repeat the keys of restored rows.
    private static func sequenceRepair(where condition: String) -> String {
        #"""
        SET search_path = pg_catalog, pg_temp; SET default_transaction_read_only = off;
        SELECT format('SELECT %1$L FROM %1$s, (SELECT max(%2$I) FROM %3$s) m (top)
                WHERE CASE WHEN last_value = %4$s AND top BETWEEN %4$s AND %5$s THEN setval(%1$L, top) = top END',
            seqrelid::regclass, attname, attrelid::regclass, seqstart, seqmax - 1)
        FROM pg_sequence JOIN pg_depend ON (classid, objid, refclassid) = ('pg_class'::regclass, seqrelid, 'pg_class'::regclass)
            JOIN pg_attribute ON (attrelid, attnum) = (refobjid, refobjsubid) JOIN pg_class c ON c.oid = attrelid
        WHERE relkind IN ('r', 'p') AND atttypid = ANY ('{int2,int4,int8}'::regtype[]) AND seqincrement = 1 AND NOT seqcycle
            AND CASE WHEN \#(condition) THEN pg_sequence_last_value(seqrelid) IS NULL END \gexec
        """#
    }

    /// Every dump omits the value of an extension's sequence, including the dump that a switch loads.
    static let extensionSequenceRepair: String = sequenceRepair(
        where: """
            ('pg_class'::regclass, seqrelid) IN (SELECT classid, objid FROM pg_depend WHERE deptype = 'e')
                AND has_sequence_privilege(seqrelid, 'SELECT') AND has_sequence_privilege(seqrelid, 'UPDATE')
                AND has_table_privilege(attrelid, 'SELECT') AND has_schema_privilege(relnamespace, 'USAGE')
            """
    )

    /// A warning is one line.
    private static let maxNames: Int = 20
}

extension ProductionServer {
    /// One of them; `nil` if there is none, or if the agent's role cannot find out.
    var unloggedTable: String? {
        get async {
            await DedicatedThread.run { try? StandbyGaps(at: place, within: files.programs.limit).unloggedTables.first }
        }
    }
}
