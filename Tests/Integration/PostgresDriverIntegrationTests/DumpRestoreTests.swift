import Domain
import Driver
import Foundation
import TestSupport
import Testing

@testable import PostgresDriver
@testable import PostgresFixtures

/// Files of `pg_dump` and `pg_dumpall`, whatever their names.
@Suite(aFewAtOnce) struct DumpRestoreTests {
    private static let name: String = "the \"shop's\""
    private let site: RestoreSite

    /// A second database, whose 7 orders belong to a role of their own.
    init() throws {
        site = try RestoreSite()
        try site.server.execute(
            #"CREATE ROLE "Shop App" LOGIN PASSWORD 'secret' IN ROLE pg_monitor"#,
            #"CREATE DATABASE \#(Self.name.sqlIdentifier) OWNER "Shop App""#,
            "ALTER DATABASE \(Self.name.sqlIdentifier) SET search_path = public, other"
        )
        try shop(
            "CREATE TABLE orders AS SELECT md5(n::text) FROM generate_series(1, 7) n; GRANT SELECT ON orders TO rejoin"
        )
    }

    @discardableResult
    private func shop(_ statement: String) throws -> String {
        try site.shell(#"psql -XqAt -U 'Shop App' -d "$1" -c "$2""#, Self.name, statement)
    }

    private func dump(_ script: String) throws {
        try site.backUp("export PGDATABASE=\(ShellText.word(Self.name)); \(script)")
    }

    @Test func omittedExtensionRowsAreReportedButInitialOnesAreNot() async throws {
        let table = "CREATE TABLE queue AS SELECT 1 AS id; ALTER EXTENSION citext ADD TABLE queue"
        _ = try site.query("CREATE EXTENSION citext; \(table)", at: "postgres")
        try site.backUp("pg_dump -Fc -f one postgres")
        let backups = try site.backups(database: "postgres")
        let finding = "rows-omitted:postgres.public.queue"
        #expect(try await site.findings(ofRestoring: backups) == [finding])

        // The restore now creates the table with its row, as an extension's script would.
        let script: String = ShellText.word("SET search_path = public; \(table);")
        try site.backUp("rm one; pg_dump postgres | sed '/^CREATE EXTENSION/a '\(script) >two")
        #expect(try await site.findings(ofRestoring: backups, as: "b") == [])
        try site.server.execute("INSERT INTO queue VALUES (2)")
        #expect(try await site.findings(ofRestoring: backups, as: "c") == [finding])
    }

    @Test(arguments: ["pg_dump --clean | gzip >one", "pg_dump -Fd -f one", "pg_dump -Ft | xz >one"])
    func everyFormatPassesARestoreTest(job: String) async throws {
        // Only large objects refer to these roles. Since PostgreSQL 17, objects 2 and 3 share an entry in the dump.
        let objects = """
            CREATE ROLE author; CREATE ROLE editor; CREATE ROLE reader;
            SELECT lo_from_bytea(n, 'text') FROM generate_series(1, 3) n; ALTER LARGE OBJECT 1 OWNER TO author;
            GRANT UPDATE ON LARGE OBJECT 1 TO editor; GRANT SELECT ON LARGE OBJECT 2, 3 TO reader
            """
        try dump("psql -Xq -c \(ShellText.word(objects)); \(job)")
        // A plain dump lacks the database's own settings.
        let accepted = job.contains("-F") ? nil : "setting-differs:*"
        try await site.drill(site.backups(database: Self.name), "SELECT count(*) = 7 FROM orders", accepting: accepted)
        #expect(site.host.printed.output("comparison") == "matches production")
    }

    @Test func checkFindsTruncatedDumpsAndNewerVersions() async throws {
        try dump(
            "pg_dump >a; pg_dump -Fc >b; pg_dump -Fd -f c; pg_dumpall >d; gzip <a >e; lz4 <a >f; bzip2 <b >g; echo text | gzip >h"
        )
        for name in "abcdefgh".map(String.init) {
            #expect(try await site.points(of: site.backups(names: name)).map(\.backup) == (name == "h" ? [] : [name]))
        }
        try dump(
            "sed 's/pg_dump version [0-9]*/pg_dump version 99/' a >i; truncate -s -150 a b e; truncate -s -30 d; rm c/[0-9]*"
        )
        for name in ["a", "b", "c", "d", "e"] {
            let problems = try await site.problems(of: site.backups(names: name)).joined()
            #expect(problems.contains("\(name) cannot be restored") && problems.contains("truncated"), "\(problems)")
        }
        let problem = try await site.problems(of: site.backups(names: "i")).joined()
        #expect(problem.contains("i was made by PostgreSQL 99") && problem.contains("make the dumps with pg_dump"))
    }

    @Test func sequenceOfAnExtensionContinuesAfterTheSwitch() async throws {
        let shared = try site.server.execute("SELECT setting FROM pg_config WHERE name = 'SHAREDIR'")
        let name = "holdfast_test_\(getpid())"
        let files = [
            "\(shared)/extension/\(name).control": "default_version = '1'\nsuperuser = false",
            "\(shared)/extension/\(name)--1.sql":
                "CREATE TABLE log (id serial); GRANT ALL ON log, log_id_seq TO PUBLIC; SELECT pg_extension_config_dump('log', '');",
        ]
        defer { for path in files.keys { unlink(path) } }
        for (path, text) in files { try text.write(toFile: path, atomically: true, encoding: .utf8) }
        try shop("CREATE EXTENSION \(name); INSERT INTO log SELECT FROM orders")
        try dump("pg_dump -Fc >one")
        let backups = try site.backups()
        _ = try await backups.switchOver(to: site.restore(backups), site.context())
        #expect(try shop("INSERT INTO log DEFAULT VALUES RETURNING id") == "8")
    }

    @Test func switchReplacesOnlyTheDatabaseOfTheDump() async throws {
        let backups = try site.backups()
        try dump("pg_dump -Fc >one")
        try shop("DELETE FROM orders")
        let copy = try await site.restore(backups)
        for _ in 1...2 {
            #expect(try await backups.switchOver(to: copy, site.context())["kept"]?.contains("_before_") == true)
        }
        #expect(try shop("SELECT count(*), current_setting('search_path') FROM orders") == "7|public, other")
        let kept = try #require(try await backups.switchOver(to: copy, site.context())["kept"]).sqlIdentifier
        try site.server.execute("ALTER DATABASE \(kept) RENAME TO elsewhere")
        await #expect(throws: (any Error).self) { try await backups.undoSwitch(to: copy, site.context()) }
        #expect(try shop("SELECT count(*) FROM orders") == "7")
        try site.server.execute("ALTER DATABASE elsewhere RENAME TO \(kept)")
        // As after a kill just before the renames.
        try site.server.execute("ALTER DATABASE \(Self.name.sqlIdentifier) ALLOW_CONNECTIONS false")
        for _ in 1...2 { _ = try await backups.undoSwitch(to: copy, site.context()) }
        try await backups.discard(copy, site.context())
        #expect(try shop("SELECT count(*) FROM orders") == "0")
        #expect(try site.orders() == "100")
        #expect(try site.server.execute("SELECT count(*) FROM pg_database") == "4")
    }

    @Test func clusterDumpBringsBackDroppedDatabasesAndRoles() async throws {
        let backups = try site.backups()
        let password = "SELECT rolpassword FROM pg_authid WHERE rolname = 'Shop App'"
        let before = try site.server.execute(password)
        try site.backUp("pg_dumpall --clean >one")
        try site.server.execute(
            "DROP DATABASE \(Self.name.sqlIdentifier)",
            #"DROP ROLE "Shop App""#,
            "DROP TABLE orders"
        )
        _ = try await backups.switchOver(to: try await site.restore(backups), site.context())
        #expect(try shop("SELECT count(*), pg_has_role('pg_monitor', 'USAGE') FROM orders") == "7|t")
        #expect(try site.server.execute(password) == before)
        #expect(site.host.printed.text.contains("passwords that they have in the backup: Shop App"))
        #expect(try site.orders() == "100")
    }

    @Test func dumpBecomesTheServerOfAnEmptyHost() async throws {
        try site.backUp("pg_dumpall >one")
        // Only the configuration is left.
        try site.shell(#"pg_ctl -m immediate stop; cd "$PGDATA"; ls | grep -v '\.conf$' | xargs rm -r"#)
        let backups = try site.backups()
        _ = try await backups.switchOver(to: try await site.restore(backups), site.context())
        #expect(try shop("SELECT count(*) FROM orders") == "7")
    }
}
