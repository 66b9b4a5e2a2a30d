import ConfigurationFile
import Domain
import Driver
import Foundation
import TestSupport
import Testing

@testable import AgentFile
@testable import PostgresDriver
@testable import PostgresFixtures

/// Backups as jobs really write them: nested, packed, encrypted, or through a terminal.
@Suite(aFewAtOnce) struct BackupFormatTests {
    private static let cipher = "openssl enc -aes-256-cbc -iter 1 -pass pass:secret"
    private let site: RestoreSite

    init() throws { site = try RestoreSite() }

    private func backups(decrypts: Bool = true, member: String? = nil, database: String? = nil) -> PostgresBackups {
        BackupDefinition(
            directory: ConfiguredPath(site.path("backups")),
            log: ConfiguredPath(site.path("archive")),
            decrypt: decrypts ? ["sh", "-c", "\(Self.cipher) -d"] : nil,
            member: member,
            restore: site.restoreDefinition(database: database)
        ).postgres()
    }

    private func conditions(_ backups: PostgresBackups) async throws -> [String: String] {
        var found: [String: String] = [:]
        for listed in try await backups.list(ListingRequest()).backups {
            let facts = try await backups.inspect(listed, checksRepository: false)
            found[facts.name] = "\(facts.condition) \(facts.origin)"
        }
        return found
    }

    @Test func contentDecidesWhatEachFileIs() async throws {
        try site.backUp(
            #"""
            pg_dump >a.sql; pg_dump -Fc >b.dump; mkdir -p 2026/01/02; cp b.dump 2026/01/02/; sha256sum a.sql >a.sql.sha256
            pg_dumpall -g >globals.sql; : >empty.sql; : | gzip >empty.gz; : >marker; sed 's/$/\r/' b.dump >tty
            { echo warning; cat b.dump; } >mixed; tar -czf two a.sql b.dump; head -c 500 two >half; \#(Self.cipher) <a.sql >sealed
            """#
        )
        try site.shell("cp a.sql young; head -c 400 a.sql >growing")
        let expected = [
            "a.sql": "intact unknown", "b.dump": "is a dump of postgres", "2026/01/02/b.dump": "intact",
            "globals.sql": "only roles", "empty.sql": "damaged", "empty.gz": "damaged", "marker": "unrecognized",
            "tty": "remove -t", "mixed": "remove 2>&1", "two": "backups.main.member", "half": "truncated",
            "sealed": "backups.main.decrypt", "young": "intact", "growing": "unfinished",
        ]
        let found = try await conditions(backups(decrypts: false, database: "shop"))
        #expect(found.keys.sorted() == expected.keys.sorted())
        for (name, text) in expected { #expect(found[name]?.contains(text) == true, "\(name): \(found[name] ?? "")") }
        let configured = try await conditions(backups(member: "*.sql"))
        #expect(configured["two"] == "intact unknown" && configured["sealed"] == "intact unknown")
    }

    @Test func unreadFilesOfOtherJobsAreNoBackups() async throws {
        try site.backUp(
            """
            pg_dump >.a; pg_dumpall -g >.b; head -c 2000000 /dev/zero >.c; tar -cf .d .c
            for day in $(seq 10 28); do ln .a db-202501$day.sql; ln .b roles-202501$day.sql; ln .d files-202501$day.tar; done
            """
        )
        #expect(
            try await site.points(of: backups(decrypts: false)).map { $0.backup.prefix(3) }
                == Array(repeating: "db-", count: 19)
        )
    }

    @Test(arguments: [
        #"pg_dump -v --rows-per-insert=2 -n public -f .a 2>.b; cat .b .a | sed 's/$/\r/' | iconv -t UTF-16 >x.sql; zip -qm - x.sql | \#(cipher) >one"#,
        "pg_dump -Fd -n public -f 'a dump'; tar --remove-files -czf one 'a dump'",
    ])
    func packedDumpOfOneFencedSchemaIsRestored(job: String) async throws {
        try site.server.execute("CREATE DATABASE shop")
        let note = #"E'it''s "\n\\connect other\nSET default_tablespace = x;\r\nCOPY x FROM stdin;\n'"#
        let schema = """
            CREATE TABLE orders AS SELECT \(note) AS note; ALTER SCHEMA public OWNER TO rejoin; CREATE SCHEMA holdfast;
            CREATE FUNCTION holdfast.watch() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
            CREATE TRIGGER holdfast_lease BEFORE INSERT ON orders EXECUTE FUNCTION holdfast.watch();
            ALTER TABLE orders ENABLE ALWAYS TRIGGER holdfast_lease
            """
        _ = try site.query(schema, at: "shop")
        try site.shell("export PGDATABASE=shop; \(job)")
        let owner = "SELECT nspowner = 'rejoin'::regrole FROM pg_namespace WHERE nspname = 'public'"
        try await site.drill(backups(database: "shop"), "SELECT note = \(note) FROM orders", owner)
    }

    @Test(arguments: [0, 1]) func truncatedFileOfADirectoryDumpFailsTheRestore(level: Int) async throws {
        try site.server.execute("ALTER TABLE orders ALTER number TYPE text USING md5(number::text)")
        try site.backUp("pg_dump -Fd -Z\(level) -f one; truncate -s 1000 one/[0-9]*")
        await site.expectRefusal(level == 0 ? "is truncated" : "end of file") { try await site.restore(backups()) }
    }

    @Test func undecryptableSegmentFailsOnlyRestoresThatNeedIt() async throws {
        try site.backUp()
        for _ in 1...3 {
            try await site.order()
            try await site.archive(after: .zero)
        }
        try site.shell(#"cd "$PGDATA.archive"; set -- $(ls -r); rm $2; echo Salted__ >$2.enc"#)
        await site.expectRefusal("can be read only up to") { try await site.restore(backups()) }
        _ = try await site.restore(backups(), to: .backup("one"))
    }

    @Test func walMayChangeItsFormatButIsNeverIgnored() async throws {
        try site.backUp("pg_basebackup -c fast -Ft -Z lz4 -D one; \(Self.cipher) <one/base.tar.lz4 >one/base.tar.enc")
        try site.backUp("mv one/base.tar.lz4 .base")
        for _ in 1...3 {
            try await site.order()
            try await site.archive(after: .zero)
        }
        func change(_ script: String) throws {
            try site.shell(
                #"cd "$PGDATA.archive"; set -- $(ls -r | grep -v backup); \#(script); touch -d '5 seconds ago' *"#
            )
        }
        func limitation() async throws -> String { try await backups().list(ListingRequest()).limitation ?? "" }
        try change("cp $1 .last; zstd <$1 | \(Self.cipher) >$1.zst.enc; rm $1; zstd -q --rm $2; lz4 <$3 >x; mv x $3")
        try await site.drill(backups(), "SELECT count(*) = 103 FROM orders")
        #expect(try await conditions(backups(decrypts: false))["one"]?.contains("backups.main.decrypt") == true)
        try site.backUp("rm one/base.tar.enc; mv .base one/base.tar.lz4")
        #expect(try await site.problems(of: backups(decrypts: false)).joined().contains("backups.main.decrypt"))
        await site.expectRefusal("backups.main.decrypt") { try await site.restore(backups(decrypts: false)) }
        try change("printf other | dd of=.last bs=1 seek=24 conv=notrunc; zstd <.last >$1")
        #expect(try await limitation().contains("is of another cluster"))
        try change("truncate -s -9 $1")
        #expect(try await limitation().contains("is incomplete"))
        try change("mv $1 wal-$1")
        #expect(try await site.problems(of: backups()).joined().contains("is not named like a segment"))
    }
}
