@testable import AgentFile
import ConfigurationFile
import Domain
import Driver
import DriverFactory
import DumpDriver
import Foundation
import Host
import Ports
import PostgresEngine
import TestSupport
import Testing

@testable import PostgresDriver
@testable import PostgresFixtures

/// The dumps that Holdfast takes: their snapshot, and the fingerprints that prove their content.
@Suite(aFewAtOnce) struct TakenDumpTests {
    private let site: DumpSite

    init() throws {
        site = try DumpSite()
        try site.sql("CREATE TABLE a AS SELECT generate_series(1, 100) AS n; CREATE TABLE z AS TABLE a")
    }

    /// It queues behind the session that holds the snapshot, before `pg_dump` has asked for its locks.
    @Test(arguments: [true, false]) func migrationBeforeTheLocksStartsTheDumpAgain(isAwaited: Bool) async throws {
        let migration = "psql -qd shop -c 'TRUNCATE z; INSERT INTO z VALUES (7)'"
        try site.beforeDump(
            "mkdir once 2>/dev/null && { \(isAwaited ? migration : "\(migration) >/dev/null & \(Self.awaitQueue)"); }"
        )
        #expect(try await site.differences(from: site.dump()) == [])
        #expect(try site.sql("TABLE z", in: "copy") == "7")
    }

    @Test(arguments: [
        "TRUNCATE z; INSERT INTO z VALUES (7)", "DELETE FROM z WHERE n > 1; ALTER TABLE z DROP n, ADD n int DEFAULT 7",
    ])
    func migrationIsNoticedWithoutRoomForASecondLock(migration: String) async throws {
        let crowded = try DumpSite(settings: ["max_locks_per_transaction": "10", "max_connections": "6"])
        try crowded.sql("CREATE TABLE z AS SELECT generate_series(1, 100) AS n")
        try crowded.beforeDump("mkdir once 2>/dev/null && psql -qd shop -c '\(migration)'")
        #expect(try await crowded.differences(from: crowded.dump()) == [])
        #expect(try crowded.sql("TABLE z", in: "copy") == "7")
    }

    @Test func endlessMigrationsFailTheDump() async throws {
        try site.beforeDump("psql -qd shop -c 'TRUNCATE z'")
        await site.restore.expectRefusal("take the backup after the migration") { try await site.dump() }
    }

    @Test func migrationThatWaitsForTheDumpChangesNothing() async throws {
        try site.sql("INSERT INTO a SELECT generate_series(1, 100000)")
        // The dump cannot end before its reader has seen the migration queue up.
        let reader = "head -c 1; psql -qd shop -c 'TRUNCATE z' >/dev/null 2>&1 & \(Self.awaitQueue); cat; wait"
        #expect(try await site.differences(from: site.dump(through: reader)) == [])
        #expect(try site.sql("SELECT count(*) FROM z", in: "copy") == "100")
        #expect(try site.sql("SELECT count(*) FROM z") == "0")
    }

    @Test func concurrentWritesAreNoDifference() async throws {
        try site.sql(
            "CREATE TABLE log (id serial); CREATE SEQUENCE ring MAXVALUE 5 CYCLE; CREATE SEQUENCE down INCREMENT -1"
        )
        let writes =
            "INSERT INTO log DEFAULT VALUES; UPDATE a SET n = nextval('ring') + nextval('down'); SELECT lo_create(0)"
        try site.restore.shell(#"echo "$1" >writes"#, writes)
        try site.beforeDump("psql -qd shop -f writes >/dev/null")
        let fingerprints = try await site.dump(through: "head -c 1; psql -qd shop -f writes >/dev/null; cat")
        #expect(try await site.differences(from: fingerprints) == [])
    }

    @Test(arguments: [
        ("UPDATE a SET n = 0 WHERE n = 1", "values-altered:shop.public.a"),
        ("DELETE FROM a WHERE n = 1", "data-missing:shop.public.a"),
        ("DROP TABLE z", "data-missing:shop.public.z"),
        ("UPDATE coded SET n = 2 WHERE n = 1", "values-altered:shop.public.coded"),
        ("SELECT nextval('counter')", "values-altered:shop.public.counter"),
        ("SELECT lo_put(5, 1500000, 'y')", "values-altered:shop.%28large%20objects%29"),
        ("GRANT SELECT ON z TO PUBLIC", "values-altered:shop.public.z"),
        ("DROP INDEX twice", "values-altered:shop.public.coded"),
    ])
    func eachChangeOfTheCopyIsAFinding(change: String, finding: String) async throws {
        try site.sql(
            """
            CREATE SEQUENCE counter; SELECT lo_create(5); SELECT lo_put(5, 1500000, 'x'); CREATE TABLE coded AS TABLE a;
            CREATE FUNCTION double(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 * 2'; CREATE INDEX twice ON coded (double(n))
            """
        )
        #expect(try await site.differences(from: site.dump(), after: change) == [finding])
    }

    /// The server's own hash of each type takes most of these for equal.
    @Test(arguments: [
        ("int8", "0", "4294967297"), ("int4", "0", "NULL"), ("text", "''", "NULL"), ("bpchar", "'a'", "'a '"),
        ("numeric", "1.0", "1.00"), ("float8", "'0'", "'-0'"), ("interval", "'1 day'", "'24 hours'"),
        ("bool", "false", "NULL"), ("timestamptz", "'infinity'", "'-infinity'"),
    ])
    func valuesThatChangePlacesAreAFinding(type: String, one: String, other: String) async throws {
        try site.sql(
            """
            CREATE TABLE across (a \(type), b \(type)); INSERT INTO across VALUES (\(one), \(other));
            CREATE TABLE down (n int, a \(type)); INSERT INTO down VALUES (1, \(one)), (2, \(other))
            """
        )
        let found = try await site.differences(
            from: site.dump(),
            after: "UPDATE across SET a = b, b = a; UPDATE down SET n = 3 - n"
        )
        #expect(found.sorted() == ["values-altered:shop.public.across", "values-altered:shop.public.down"])
    }

    /// Backups store it, so another digest needs another dialect.
    @Test func digestOfARowStaysTheSame() async throws {
        try site.sql(
            """
            DROP TABLE a, z; CREATE TABLE t AS SELECT 1::int2 a, 2 b, 3::int8 c, 'd' d, 'e'::char(2) e, true f, bytea 'g' g,
                date '2026-01-01' h, timestamptz '2026-01-01Z' i, md5('j')::uuid j, 1.50 k, NULL::int l
            """
        )
        let rows = try await site.dump().entries.filter { $0.kind == .rows }.map { "\($0.digest) \($0.dialect)" }
        #expect(rows == ["3745640584375401129 -"])
    }

    @Test func lastColumnOfTheWidestTableCounts() async throws {
        let columns = (1000..<2600).map { "c\($0) int DEFAULT 1" }.joined(separator: ", ")
        try site.sql("CREATE TABLE wide (\(columns)); INSERT INTO wide DEFAULT VALUES; CREATE TABLE bare ()")
        let found = try await site.differences(from: site.dump(), after: "UPDATE wide SET c2599 = 2")
        #expect(found == ["values-altered:shop.public.wide"])
    }

    @Test(arguments: [0, 1]) func pipedDumpGetsTheOffsetsOfAWrittenOne(compression: Int) throws {
        try site.sql(
            """
            INSERT INTO a SELECT generate_series(1, 100000); CREATE TABLE empty (id serial PRIMARY KEY);
            CREATE TABLE long AS SELECT repeat('x', 600000); SELECT lo_from_bytea(0, 'y'), lo_create(0)
            """
        )
        let dump = "pg_dump --format=custom --compress=\(compression) shop"
        try site.restore.shell("\(dump) --file=written; \(dump) | cat >piped; head -c -3 piped >cut")
        // The time in the header may differ.
        func bytes(_ name: String) throws -> Data {
            try Data(contentsOf: URL(filePath: site.restore.path("backups/\(name)"))).dropFirst(51)
        }
        let (written, piped, cut) = (try bytes("written"), try bytes("piped"), try bytes("cut"))
        for name in ["piped", "cut"] {
            let file = try FileHandle(forUpdating: URL(filePath: site.restore.path("backups/\(name)")))
            CustomArchive.recordOffsets(in: file.fileDescriptor)
            try file.close()
        }
        #expect(piped != written)
        #expect(try bytes("piped") == written)
        #expect(try bytes("cut") == cut)
    }

    @Test func codeOfAnIndexDoesNotRunAsTheSuperuser() async throws {
        let function = "FUNCTION trap() RETURNS int IMMUTABLE LANGUAGE plpgsql AS"
        try site.sql("CREATE \(function) 'BEGIN RETURN 1; END'; CREATE INDEX ON a ((n + trap()))")
        try site.sql("CREATE OR REPLACE \(function) 'BEGIN RAISE division_by_zero; END'")
        _ = try await site.dump()
    }

    /// The locks of all their indexes would not fit into the server's lock table.
    @Test func thousandsOfTablesAreFingerprinted() async throws {
        try site.restore.shell(
            #"seq 1500 | sed 's/.*/CREATE TABLE t& (a serial UNIQUE, b int UNIQUE, c int UNIQUE, d int UNIQUE, e int UNIQUE, f int UNIQUE, g int UNIQUE, h int UNIQUE);/' | psql -qd shop"#
        )
        #expect(try await site.dump().entries.count { $0.kind == .rows } == 1502)
    }

    @Test(arguments: [true, false]) func drillFindsWhatADumpCannotBringBack(isHosted: Bool) async throws {
        let backups = try await site.taken(isHosted: isHosted)
        try await site.restore.drill(backups)
        try site.sql(
            """
            CREATE FUNCTION place() RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT coalesce(inet_server_port(), 0)';
            CREATE TABLE stamped (port int GENERATED ALWAYS AS (place()) STORED); INSERT INTO stamped DEFAULT VALUES
            """
        )
        try await site.take(backups)
        await site.restore.expectRefusal("values-altered:shop.public.stamped") { try await site.restore.drill(backups) }
        try await site.restore.drill(backups, ignoring: ["shop.public.stamped"])
    }

    @Test func rowsOfAnExtensionAreMissedWithoutProduction() async throws {
        try site.sql("CREATE EXTENSION citext; ALTER EXTENSION citext ADD TABLE z")
        let fingerprints = try await site.dump()
        try site.restore.server.execute("DROP DATABASE shop")
        #expect(try await site.differences(from: fingerprints) == ["rows-omitted:shop.public.z"])
    }

    @Test func textOfFingerprintsIsWholeOrRefused() async throws {
        let lines = try await site.dump().lines
        #expect(Fingerprints(lines: lines)?.lines == lines)
        #expect(Fingerprints(lines: lines.dropLast()) == nil && Fingerprints(lines: Array(lines.dropFirst())) == nil)
    }

    /// The dump may give way to the migration before this has seen it wait.
    private static let awaitQueue =
        #"until [ -n "$(psql -Atc 'SELECT 1 FROM pg_locks WHERE NOT granted')" ] || ! kill -0 $! 2>/dev/null; do sleep 0.02; done"#
}

/// A server with the database `shop`, which the engine dumps into a file, or the driver into restic.
struct DumpSite {
    let restore: RestoreSite
    private let engine: PostgresEngine
    private let prelude: String

    init(settings: [String: String] = [:]) throws {
        restore = try RestoreSite(settings: settings.merging(["archive_mode": "off"]) { $1 })
        try restore.server.execute("CREATE DATABASE shop")
        let directory = restore.path("backups")
        prelude =
            "cd \(directory); export PATH=\(directory):\(restore.host.bin):$PATH PGHOST=127.0.0.1 PGPORT=\(restore.server.port) PGUSER=postgres"
        engine = PostgresEngine(at: Place.host(named: "shop").preparing(prelude))
    }

    @discardableResult
    func sql(_ script: String, in database: String = "shop") throws -> String {
        try restore.query(script, at: database)
    }

    /// Runs these commands each time that `pg_dump` is about to start.
    func beforeDump(_ commands: String) throws {
        try restore.shell(
            #"printf '%s\n' "$1" >pg_dump; chmod +x pg_dump"#,
            "\(commands)\nexec \(restore.host.bin)/pg_dump \"$@\""
        )
    }

    func dump(through reader: String = "cat") async throws -> Fingerprints {
        let found = try await engine.archive("shop") { program async throws(PortError) in
            let script = "\(prelude); \(ShellText.line(program.arguments)) | { \(reader); } >shop.dump"
            _ = try await BackupTool(Command(["bash", "-o", "pipefail", "-c", script]), within: .seconds(300)).output(
                atMost: 0
            )
        }
        return try #require(found)
    }

    /// Loads the file into the database `copy`.
    func differences(from fingerprints: Fingerprints, after change: String = "") async throws -> [String] {
        try restore.shell("dropdb --if-exists copy; createdb copy; pg_restore --exit-on-error -d copy shop.dump")
        return try await differencesOfCopy(from: fingerprints, after: change)
    }

    func differencesOfCopy(from fingerprints: Fingerprints, after change: String) async throws -> [String] {
        try sql(change, in: "copy")
        return try await engine.compare("copy", named: "shop", with: fingerprints) { _ in false }.map(\.id.rawValue)
    }

    /// Takes the first backup.
    func taken(isHosted: Bool = false, programs: String? = nil) async throws -> PostgresBackups {
        let directory = restore.path("backups")
        let text = """
            restic: {repository: \(directory)/restic, password_file: password, environment: {RESTIC_CACHE_DIR: \(directory)/cache}}
            restore: {replaces: main, database: shop, programs: \(restore.host.bin), scratch: \(restore.path("scratch"))}
            take: {}
            """
        try restore.shell(#"echo secret >password; echo "$1" >main.yaml"#, text)
        let definition = try ConfigurationFile.read(ConfiguredBackup.self, from: "\(directory)/main.yaml").definition
        let server = try restore.host.operation(on: restore.server, programs: programs).definition
        let database = DatabaseDefinition(dsnVariable: "DSN", server: isHosted ? nil : server)
        let backups = definition.postgres(replacing: database, at: restore.server.place())
        try await backups.taker?.createRepositories(restore.context())
        try await take(backups)
        return backups
    }

    func take(_ backups: PostgresBackups) async throws {
        _ = try await backups.taker?.take(as: BackupAuthor(id: "test", epoch: 0), restore.context()) {}
    }
}
