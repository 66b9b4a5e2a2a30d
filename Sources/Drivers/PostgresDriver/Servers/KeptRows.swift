import Domain
import Host
import Ports
import PostgreSQL

/// Writes the rows that only the old data has into a file beside it, which operators can review and apply. Only the
/// owner of the data can read it.
struct KeptRows {
    let kept: ServerFiles.Kept
    let files: ServerFiles

    /// - Returns: a sentence about each database whose rows the file lacks.
    /// - Throws: why they cannot be read. The old data are there all the same.
    func write() async throws(PortError) -> [String] {
        var omissions: [String] = []
        let old: ServerFiles = files.files(of: kept)
        try await files.makeReadable(kept)
        let words = (TextFile.read(kept.note) ?? "").split(separator: " ")
        let control = try await old.control()
        if let fork = words.first.flatMap({ LogPosition(String($0)) }),
            let commits = try await old.divergedCommits(after: fork, control)
        {
            files.report("writing the rows that only the old data have to \(kept.rows)")
            let none = DivergedChanges(of: commits)
            omissions = try await write(commits, try await old.fold(none, from: fork, control) ?? none)
        } else {
            files.report("it is not known which rows only the old data have: compare both servers")
        }
        try await files.programs.run(["rm", "-f", kept.note])
        return omissions
    }

    private func write(_ commits: DivergedCommits, _ changes: DivergedChanges) async throws(PortError) -> [String] {
        let new = "\(kept.rows).new"
        try await files.replace(new, with: Self.head(commits))
        let server = ScratchServer(command: files.programs.command([files.program("postgres"), "-D", kept.place]))
        let omissions: [String] = try await server.run { () async throws(PortError) -> [String] in
            for database in try await databases(where: "datallowconn") {
                let rows = changes.rows.filter { $0.key.database == database.number }
                try await write(database.name, rows, commits.ended, to: new)
            }
            let closed = try await databases(where: "NOT datallowconn")
            return closed.filter { database in changes.rows.keys.contains { $0.database == database.number } }.map {
                "NOT in \(kept.rows): the rows of database \($0.name.oneLine(atMost: 63)), which accepts no connections"
            }
        }
        let notes: String = omissions.map { "-- \($0)\n" }.joined()
        try await files.programs.run(["sh", "-c", #"cat >>"$1""#, "sh", new], input: notes)
        try await files.programs.run(["sync", new])
        try await files.programs.run(["mv", "-T", new, kept.rows])
        return omissions
    }

    private func databases(where condition: String) async throws(PortError) -> [(number: UInt32, name: String)] {
        let question = "SELECT oid, datname FROM pg_database WHERE \(condition) ORDER BY datname"
        let lines: [String] = try await files.programs.lines(
            of: psql + ["--dbname=template1", "--command=\(question)"]
        )
        return lines.compactMap { line in
            let parts = line.split(separator: "|", maxSplits: 1)
            return parts.count == 2 ? UInt32(parts[0]).map { ($0, String(parts[1])) } : nil
        }
    }

    private func write(
        _ database: String,
        _ rows: [DivergedChanges.Relation: DivergedChanges.Rows],
        _ transactions: RangeSet<Int>,
        to file: String
    ) async throws(PortError) {
        let changes = rows.sorted { $0.key.file < $1.key.file }
            .map { "\($0.key.file) \($0.value.inserted) \($0.value.changed) \($0.value.deleted)" }
        let ranges = transactions.ranges.map { "[\($0.lowerBound),\($0.upperBound))" }
        let variables = [
            "lone={\(ranges.joined(separator: ","))}", "changes=\(changes.joined(separator: ","))", "FETCH_COUNT=1000",
        ]
        let program =
            ["sh", "-c", #"file=$1; shift; exec "$@" >>"$file""#, "sh", file] + psql + variables.map { "--set=\($0)" }
            + ["--dbname=dbname=\(ConnectionString.quoted(database))", "--file=-"]
        try await files.programs.run(program, input: Self.script)
    }

    private var psql: [String] {
        [
            files.program("psql"), "--no-psqlrc", "--no-password", "--quiet", "--tuples-only", "--no-align",
            "--set=ON_ERROR_STOP=1", "--host=\(files.aside)",
        ]
    }

    private static func head(_ commits: DivergedCommits) -> String {
        """
        -- What only the old primary had. \(DivergedTransactions.summary(of: commits)).
        -- None of it has been applied anywhere. Look at it, then apply what you want at the server that takes writes now, with psql.
        -- Each row has its last values. Where the same key is there already, its INSERT is refused: compare the two rows.
        -- In a table without a key, a row that was only changed here would then be there twice.

        """
    }

    /// Prints the rows of one database for psql, which runs it there. What it writes can be run by psql too.
    ///
    /// It gets `lone`, the transactions as ranges of their numbers, and `changes`: for each table's file its number and how many rows
    /// were inserted, changed and deleted.
    static let script = #"""
        SET search_path = '';
        SET bytea_output = hex;
        SET datestyle = iso;
        SET intervalstyle = postgres;
        SET extra_float_digits = 3;
        SET row_security = off;
        SET statement_timeout = 0;
        SELECT format(E'\n\\connect %I', current_database());

        -- How many rows of which tables, by the numbers of their files.
        WITH change AS (
            SELECT split_part(one, ' ', 1)::oid AS file, split_part(one, ' ', 2) AS inserted, split_part(one, ' ', 3) AS changed,
                split_part(one, ' ', 4) AS deleted
            FROM unnest(string_to_array(:'changes', ',')) AS one
        )
        SELECT CASE relkind
            WHEN 'r' THEN format('-- %s: %s rows inserted, %s changed, %s deleted', oid::regclass, inserted, changed, deleted)
            WHEN 'S' THEN format('-- The sequence %s has come to %s', oid::regclass, pg_sequence_last_value(oid))
            ELSE format('-- A table that was dropped, emptied or rewritten afterwards: %s rows inserted, %s changed, %s deleted',
                inserted, changed, deleted) END
        FROM change LEFT JOIN pg_class ON pg_relation_filenode(oid) = file
        WHERE relkind IS NULL OR relkind IN ('r', 'S')
        ORDER BY relkind, oid::regclass::text;

        SELECT DISTINCT format('-- %s has triggers. What they wrote is here too; so that they do not run again: %s', tgrelid::regclass,
            'SET session_replication_role = replica;')
        FROM pg_trigger JOIN pg_proc ON pg_proc.oid = tgfoid
        WHERE NOT tgisinternal AND pronamespace::regnamespace::text <> 'holdfast'
            AND ',' || :'changes' LIKE '%,' || pg_relation_filenode(tgrelid) || ' %';

        -- What is no row of a table.
        SELECT format('-- Created or changed here: %s. Its definition is in the old data: pg_dump --schema-only', object)
        FROM (
            SELECT oid::regclass::text, xmin, relnamespace FROM pg_class WHERE relkind IN ('r', 'p', 'v', 'm', 'f')
            UNION ALL SELECT oid::regprocedure::text, xmin, pronamespace FROM pg_proc
        ) AS objects (object, number, namespace)
        WHERE number::text::int8 <@ :'lone'::int8multirange AND namespace::regnamespace::text !~ '^(pg_|information_schema)'
        ORDER BY object;
        SELECT DISTINCT format('-- The large object %s was written here. In the old data, SELECT lo_get(%s) reads it', loid, loid)
        FROM pg_largeobject WHERE xmin::text::int8 <@ :'lone'::int8multirange;

        -- The rows, those of a table after those that they refer to.
        WITH RECURSIVE own AS (
            SELECT oid FROM pg_class WHERE relkind = 'r' AND relpersistence = 'p'
                AND relnamespace::regnamespace::text !~ '^(pg_|information_schema$|holdfast$)'
        ), level (oid, level) AS (
            SELECT oid, 0 FROM own
            UNION
            SELECT conrelid, level + 1 FROM level JOIN pg_constraint ON contype = 'f' AND confrelid = level.oid
            WHERE conrelid <> confrelid AND level < 20
        ), form AS (
            SELECT attrelid AS oid, string_agg(quote_ident(attname), ', ' ORDER BY attnum) AS names,
                string_agg(format('quote_nullable(%I::text)', attname), ' || '', '' || ' ORDER BY attnum) AS texts,
                CASE WHEN bool_or(attidentity = 'a') THEN ' OVERRIDING SYSTEM VALUE' ELSE '' END AS override
            FROM pg_attribute WHERE attnum > 0 AND NOT attisdropped AND attgenerated = '' GROUP BY attrelid
        )
        SELECT format('SELECT %L || %s || '');'' FROM ONLY %s WHERE xmin::text::int8 <@ %L::int8multirange ORDER BY xmin::text::int8, ctid',
            format('INSERT INTO %s (%s)%s VALUES (', oid::regclass, names, override), texts, oid::regclass, :'lone')
        FROM own JOIN form USING (oid) JOIN level USING (oid)
        GROUP BY oid, names, override, texts ORDER BY max(level), oid::regclass::text
        \gexec
        """#
}
