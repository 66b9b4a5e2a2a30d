import Cryptography
import Domain
import Driver
import Ports

/// Finds the rows that `pg_dump` omits because their table belongs to an extension, in a dump without fingerprints.
///
/// `CREATE EXTENSION` has put the extension's initial rows into the copy, so only a surplus in production is lost.
enum ExtensionRows {
    /// Production is asked only if the restored dump has an extension.
    static func findings(about copy: SuperuserSession, of backups: PostgresBackups, _ request: RestoreRequest) async
        -> [RecoveryFinding]
    {
        var findings: [RecoveryFinding] = []
        for database in (try? await copy.openDatabases()) ?? [] {
            do throws(PortError) {
                guard try await copy.using(database).holds("EXISTS (SELECT FROM pg_extension WHERE oid >= 16384)"),
                    let production = await backups.workingSession(),
                    try await production.openDatabases().contains(database)
                else { continue }
                let live: [String: Int] = try await counts(in: production.using(database))
                let restored: [String: Int] = try await counts(in: copy.using(database))
                let tables: [String] = live.keys.sorted().filter { (name: String) -> Bool in
                    restored[name, default: 0] < live[name, default: 0] && !request.ignores(name)
                }
                let remedy: String = "use base backups, or list it in backups.\(backups.name).ignore"
                for table in tables {
                    let evidence: String = "pg_dump omits rows of the extension table \(table)"
                    findings.append(RecoveryFinding(.rowsOmitted, table, evidence, remedy: remedy))
                }
            } catch {
                let evidence: String = "the extension tables of \(database) cannot be compared: \(error.message)"
                findings.append(RecoveryFinding(.notChecked, database, evidence, remedy: "correct that"))
            }
        }
        return findings
    }

    private static func counts(in session: SuperuserSession) async throws(PortError) -> [String: Int] {
        var counts: [String: Int] = [:]
        for line in try await session.run(script) {
            let fields: [String] = line.fields(separatedBy: "|")
            guard fields.count == 2, let name = Hex.decode(fields[0]) else { continue }
            counts[String(decoding: name, as: UTF8.self)] = Int(fields[1])
        }
        return counts
    }

    /// The tables in `extconfig` are dumped.
    private static let script: String = #"""
        SET search_path = pg_catalog, pg_temp; SET default_transaction_read_only = on; SET constraint_exclusion = off;
        SET default_transaction_isolation = 'read committed'; SET lock_timeout = '1s'; SET statement_timeout = '10s';
        WITH members AS (SELECT classid, objid FROM pg_depend WHERE deptype = 'e')
        SELECT format('SELECT %L, count(*) FROM (SELECT FROM ONLY %s LIMIT \#(maxRows)) r',
            encode(convert_to(concat_ws('.', current_database(), nspname, relname), 'UTF8'), 'hex'), c.oid::regclass)
        FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
        WHERE relkind = 'r' AND relpersistence = 'p' AND (c.tableoid, c.oid) IN (TABLE members)
            AND NOT EXISTS (SELECT FROM pg_extension WHERE c.oid = ANY (extconfig))
            AND has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT')
            AND c.oid NOT IN (\#(DatabaseProfile.tablesWithCode)) LIMIT \#(maxTables) \gexec
        """#

    /// Both are far above what an extension installs.
    private static let maxRows: Int = 100_000
    private static let maxTables: Int = 1000
}
