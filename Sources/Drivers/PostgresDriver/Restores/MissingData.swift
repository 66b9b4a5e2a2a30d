import Host
import Ports
import PostgreSQL

/// What a restored server lacks although its restore has succeeded.
enum MissingData {
    /// Advances the sequences that a dump has left behind their tables, and returns the warnings.
    static func review(in session: SuperuserSession, isDump: Bool) async throws(PortError) -> [String] {
        var warnings: [String] = try await UnfinishedDrop.victims(in: session).map {
            "\($0) is unusable, because it was being dropped: if you need it, restore to an earlier time"
        }
        var empty: [String] = []
        for database in try await session.openDatabases() {
            do throws(PortError) {
                empty += try await session.using(database).texts(isDump ? unpopulatedViews : unloggedTables)
                guard isDump else { continue }
                let advanced: [String] = try await session.using(database).run(sequenceRepair)
                guard !advanced.isEmpty else { continue }
                let names: String = advanced.prefix(maxNames).joined(separator: ", ")
                warnings.append("the dump of \(database) has no value for \(names): advanced past the restored rows")
            } catch {
                warnings.append("the database \(database) cannot be checked: \(error.message)")
            }
        }
        guard !empty.isEmpty else { return warnings }
        let problem: String =
            isDump
            ? "these views need REFRESH MATERIALIZED VIEW before they can be read"
            : "unlogged tables are empty, because a base backup lacks their rows"
        let rest: String = empty.count > maxNames ? ", and \(empty.count - maxNames) more" : ""
        return warnings + ["\(problem): \(empty.prefix(maxNames).joined(separator: ", "))\(rest)"]
    }

    private static let unloggedTables: String = relations(where: "relkind = 'r' AND relpersistence = 'u'")
    private static let unpopulatedViews: String = relations(where: "NOT relispopulated")

    private static func relations(where condition: String) -> String {
        """
        SELECT concat_ws('.', current_database(), nspname, relname) FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace
        WHERE nspname <> 'holdfast' AND \(condition) LIMIT 10000
        """
    }

    /// `pg_dump --exclude-table-data` also matches sequences, which then repeat the keys of restored rows.
    private static let sequenceRepair: String = #"""
        SET search_path = pg_catalog, pg_temp; SET default_transaction_read_only = off;
        SELECT format('SELECT %1$L FROM %1$s, (SELECT max(%2$I) FROM %3$s) m (top)
                WHERE CASE WHEN last_value = %4$s AND top BETWEEN %4$s AND %5$s THEN setval(%1$L, top) = top END',
            seqrelid::regclass, attname, attrelid::regclass, seqstart, seqmax - 1)
        FROM pg_sequence JOIN pg_depend ON (classid, objid, refclassid) = ('pg_class'::regclass, seqrelid, 'pg_class'::regclass)
            JOIN pg_attribute ON (attrelid, attnum) = (refobjid, refobjsubid) JOIN pg_class c ON c.oid = attrelid
        WHERE relkind IN ('r', 'p') AND atttypid = ANY ('{int2,int4,int8}'::regtype[]) AND seqincrement = 1 AND NOT seqcycle
            AND pg_sequence_last_value(seqrelid) IS NULL \gexec
        """#

    /// A warning is one line.
    private static let maxNames: Int = 20
}

extension ProductionServer {
    /// One of them; `nil` if there is none, or if the agent's role cannot find out.
    var unloggedTable: String? {
        get async { await DedicatedThread.run { try? UnloggedTables(at: place, within: files.programs.limit).first } }
    }

    /// Which roles could no longer log in after a switch to the copy of that backup.
    func loginWarning(for backup: Backup, in copy: SuperuserSession) async throws(PortError) -> String? {
        if let dump = backup.dump {
            guard dump.format != .cluster, try !hasData else { return nil }
            let roles: [String] = try await copy.texts("SELECT rolname FROM pg_roles WHERE oid >= 16384")
            let names: String = roles.isEmpty ? "" : " (\(roles.joined(separator: ", ")))"
            let remedy: String = "after the switch, run ALTER ROLE … LOGIN PASSWORD, and check pg_hba.conf"
            return "the server is lost, and the dump has no logins for the application's roles\(names): \(remedy)"
        }
        // Each begins with 64 hexadecimal digits.
        let logins: String = """
            SELECT encode(sha256(convert_to(coalesce(rolpassword, ''), 'UTF8')), 'hex') || rolname FROM pg_authid WHERE rolcanlogin
            """
        guard let live = try await workingSession?.texts(logins) else { return nil }
        let changed: [String] = Set(live).subtracting(try await copy.texts(logins)).map { String($0.dropFirst(64)) }
        guard !changed.isEmpty else { return nil }
        let names: String = changed.sorted().joined(separator: ", ")
        return "the copy lacks the current login or password of \(names): set them again after a switch"
    }
}
