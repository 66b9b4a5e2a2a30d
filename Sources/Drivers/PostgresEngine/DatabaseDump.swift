import Domain
import DumpDriver
import Host
import Ports

/// One run of `pg_dump`, on a snapshot that is known to show every table, and the fingerprints of that snapshot.
///
/// By itself, `pg_dump` takes its snapshot before it locks the tables. A table that is rewritten, truncated or replaced in
/// between is dumped empty, without an error (PostgreSQL manual, "Concurrency Control: Caveats"). So is a replaced column.
/// Here, a session locks the tables first, and only then takes the snapshot, which `pg_dump` adopts.
///
/// A migration may queue behind that session, and `pg_dump` behind the migration. The server cannot see that the session
/// waits for `pg_dump` in turn. So if the session alone holds anybody up, it gives way, and the dump starts again.
/// `pg_dump` prints nothing before it has its own locks. From its first byte, the session no longer waits for it.
///
/// The server's lock table may have no room for every lock twice. The session then takes none beforehand, and reads the
/// tables while `pg_dump` stands still with its own.
struct DatabaseDump: Sendable {
    let place: Place
    let connection: String
    /// Those of `pg_dump`.
    let options: [String]

    /// Returns `nil` for a server that is too old to have fingerprints.
    func print(to output: DumpOutput) async throws(PortError) -> Fingerprints? {
        var obstacle: String = ""
        for _ in 1...Self.maxAttempts {
            var isPrinting: Bool = false
            do throws(PortError) {
                let found: Fingerprints? = try await ClientSession.open(to: connection, at: place) {
                    session async throws(PortError) in try await attempt(in: session, output, &isPrinting)
                }
                if isPrinting { return found }
            } catch {
                guard !isPrinting, error.has(sqlStates: Self.signsOfMigration) else { throw error }
                obstacle = " (\(error.message))"
            }
        }
        throw place.refusal(
            "tables were altered or truncated each time that pg_dump started; take the backup after the migration\(obstacle)"
        )
    }

    /// Unless it sets `isPrinting`, it has printed nothing.
    private func attempt(in session: ClientSession, _ output: DumpOutput, _ isPrinting: inout Bool)
        async throws(PortError) -> Fingerprints?
    {
        let survey = try await ContentSurvey(in: session)
        let before: [Fingerprints.Entry] = try await survey?.sequencesNow() ?? []
        guard let snapshot = try await session.rows(Self.locking).first, snapshot.count == 3 else { return nil }
        let isCrowded: Bool = snapshot[2] == "t"
        // By default, it converts text to the `client_encoding` of the database or role, which may lose characters.
        let program: Command = place.command(
            ["pg_dump", "--no-password", "--lock-wait-timeout=\(Self.lockWait)", "--snapshot=\(snapshot[0])"]
                + ["--encoding=\(snapshot[1])", "--dbname=\(connection)"] + options
        )
        let hasBegun: Bool = try await output.begin(program) { () async throws(PortError) in
            if try await session.rows(Self.givingWay).isEmpty { return true }
            try await session.rows("ROLLBACK;")
            return false
        }
        guard hasBegun else { return nil }
        var (found, isUnchanged): (Fingerprints, Bool) = (Fingerprints(), false)
        do throws(PortError) {
            // `pg_dump` has read the schema and the sequences by now. It stands still, so nothing may wait for it.
            try await session.rows("SET LOCAL lock_timeout = '1s';")
            found.entries = try await survey?.schema() ?? []
            found.entries += ContentSurvey.sequences(between: before, and: try await survey?.sequences() ?? [])
            if isCrowded { found.entries += try await survey?.rows() ?? [] }
            isUnchanged = try await session.rows(Self.changes).isEmpty
        } catch {
            try await output.discard()
            if error.has(sqlStates: ["55P03"]) { return nil }
            throw error
        }
        guard isUnchanged else {
            try await output.discard()
            return nil
        }
        isPrinting = true
        found.entries += try await output.release { () async throws(PortError) in
            try await session.rows("SET LOCAL lock_timeout = 0;")
            let rows: [Fingerprints.Entry] = isCrowded ? [] : try await survey?.rows() ?? []
            try await session.rows("COMMIT;")
            return rows
        }
        return survey == nil ? nil : found
    }

    private static let maxAttempts: Int = 10
    /// In milliseconds.
    private static let lockWait: Int = 300_000
    /// The SQLSTATEs of a missing table or schema, an object of another kind, a deadlock, and a failed lookup in the catalog.
    private static let signsOfMigration: [String] = ["42P01", "3F000", "42809", "40P01", "XX000"]

    /// Prints the snapshot, the encoding, and whether the lock table is crowded. `LOCK` takes no snapshot. A table that has
    /// been created since the list was made is locked afterwards.
    private static let locking: String = #"""
        \#(ContentSurvey.begin)
        SELECT count(*) > current_setting('max_locks_per_transaction')::int * current_setting('max_connections')::int AS crowded
            FROM pg_class WHERE relkind IN ('r', 'p', 'S') \gset
        \#(lock(where: "true"))
        COMMIT; \#(ContentSurvey.begin) SET LOCAL lock_timeout = \#(lockWait); :locking;
        SELECT pg_export_snapshot() AS snapshot \gset
        \#(ContentSurvey.newerSettings)
        SELECT ARRAY(SELECT oid FROM (\#(ContentSurvey.tables)) t
            EXCEPT SELECT relation FROM pg_locks WHERE pid = pg_backend_pid()) AS late \gset
        \#(lock(where: "oid IN (SELECT unnest(:'late'::oid[]))"))
        :locking;
        SELECT '=', :'snapshot', getdatabaseencoding(), :'crowded';
        """#

    /// A table that was not locked before the snapshot, and is no longer as that shows it. The functions see the present.
    private static let changes: String = """
        SELECT '=', oid FROM pg_class c WHERE oid IN (SELECT unnest(:'late'::oid[])) AND (
            to_regclass(format('%s.%I', relnamespace::regnamespace, relname)) IS DISTINCT FROM oid OR pg_relation_filenode(oid) <> relfilenode
            OR EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped
                AND attname::text IS DISTINCT FROM (pg_identify_object_as_address(c.tableoid, c.oid, attnum)).object_names[3])) LIMIT 1;
        """

    private static func lock(where condition: String) -> String {
        #"SELECT coalesce('LOCK ' || string_agg('ONLY ' || path, ', ' ORDER BY oid) || ' IN ACCESS SHARE MODE', '') AS locking FROM (\#(ContentSurvey.tables)) t WHERE NOT :'crowded'::bool AND \#(condition) \gset"#
    }

    private static let givingWay: String = """
        SELECT '=', pid FROM pg_locks WHERE CASE WHEN NOT granted AND locktype = 'relation'
            THEN pg_blocking_pids(pid) = ARRAY[pg_backend_pid()] END;
        """
}

extension PortError {
    /// Whether a ``ClientSession`` has ended with one of these errors of the server.
    fileprivate func has(sqlStates: [String]) -> Bool { sqlStates.contains { message.contains(":  \($0): ") } }
}
