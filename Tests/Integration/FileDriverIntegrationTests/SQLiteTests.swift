import Domain
import Glibc
import Host
import Ports
import TestSupport
import Testing

@testable import FileDriver

/// Copies and checks of databases that the real SQLite writes, in other processes.
struct SQLiteTests {
    private let scratch: Scratch

    init() async throws {
        scratch = try Scratch()
        // The application cannot traverse the parent, as with a Docker volume.
        try await sh("chmod 700 .; mkdir copy; install -d -o daemon -g daemon data")
        try scratch.write("application.py", Self.application)
    }

    /// Each transaction changes the first and the last row. It reports its start through the file `ready`.
    private static let application: String = """
        import os, sqlite3, sys, time
        ready = os.open("ready", os.O_WRONLY)
        os.chdir("data"); os.chroot("."); os.setgid(1); os.setuid(1)
        db = sqlite3.connect("/app.db", isolation_level=None, timeout=600)
        db.executescript(f'''PRAGMA synchronous = off; PRAGMA temp_store = memory; {sys.argv[1]};
            CREATE TABLE t AS WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 5000)
            SELECT 0 AS day, randomblob(1000) AS history FROM n; {sys.argv[2]}''')
        os.write(ready, b"\\n")
        while sys.argv[3] == "write":
            db.execute("UPDATE t SET day = day + 1 WHERE rowid IN (1, 5000)")
        time.sleep(600)
        """

    @discardableResult
    private func sh(_ script: String) async throws -> String {
        let command = Command(["sh", "-ec", "cd \(scratch.path); \(script)"])
        let limits = CommandLimits(timeout: .seconds(300), starting: .seconds(60))
        let output = OutputTail(size: 4096)
        let end: CommandEnd = await CommandRun(command, limits: limits).run(output: { output.append($0) })
        try #require(end == .exited(0), "\(script): \(output.text)")
        return output.written.trimmed
    }

    private func running(_ settings: String, then sql: String = "", writing: Bool, _ body: () async throws -> Void)
        async throws
    {
        try await sh("mkfifo ready")
        let script: String = #"cd "$0"; exec python3 application.py "$@""#
        let command = Command(["sh", "-c", script, scratch.path, settings, sql, writing ? "write" : "rest"])
        let process = CommandRun(command, limits: CommandLimits(timeout: .seconds(600), starting: .seconds(60)))
        async let end: (end: CommandEnd, lastOutput: String) = process.runQuietly()
        defer { process.stop() }
        try await sh("read -r line <ready")
        try await body()
        process.stop()
        let result: (end: CommandEnd, lastOutput: String) = await end
        #expect(result.end == .stopped, "\(result.lastOutput)")
    }

    private func copy() async throws {
        try await sh("rm -f copy/*")
        try await FileWork.run(failing: "no copy") { [path = scratch.path] (work: FileWork) in
            let files: [SQLiteFile] = try ["data", "copy"].map {
                SQLiteFile(RawName("app.db"), in: try OpenEntry(Directory(path: "\(path)/\($0)")))
            }
            try LiveDatabase(files[0], to: files[1], work).copy()
        }
        #expect(try await sh("ls copy") == "app.db")
    }

    private func query(_ sql: String) async throws -> String {
        try await sh("sqlite3 copy/app.db 'PRAGMA integrity_check; \(sql)' | xargs")
    }

    private func findings() async throws -> [String] {
        let before: String = try await sh("cksum data/*")
        let found: [RecoveryFinding] = try await SQLiteFiles(in: Directory(path: scratch.file("data"))).verify(
            labelled: "main",
            using: Directory(path: scratch.file("check")),
            ignoring: { $0 == "ignored.db" }
        )
        #expect(try await sh("cksum data/*") == before)
        return found.map(\.id.rawValue).sorted()
    }

    @Test(arguments: [
        "delete", "memory", "wal", "wal; PRAGMA locking_mode = exclusive; PRAGMA wal_autocheckpoint = 20000",
    ])
    func copyUnderConstantWritesHasWholeTransactions(mode: String) async throws {
        try await running("PRAGMA journal_mode = \(mode)", writing: true) {
            for _ in 1...3 {
                try await copy()
                #expect(try await query("SELECT count(DISTINCT day) FROM t WHERE rowid IN (1, 5000)") == "ok 1")
            }
        }
        #expect(try await sh("find data ! -user daemon") == "")
    }

    @Test(arguments: ["delete", "wal"])
    func crashedApplicationKeepsOnlyItsCommits(mode: String) async throws {
        let halfDone: String = "UPDATE t SET day = 1; PRAGMA cache_size = 10; BEGIN; UPDATE t SET day = 2"
        try await running(
            "PRAGMA journal_mode = \(mode); PRAGMA wal_autocheckpoint = 0",
            then: halfDone,
            writing: false
        ) {}
        #expect(try await findings() == [])
        let before: String = try await sh("cksum data/app.db")
        try await copy()
        #expect(try await query("SELECT min(day), max(day) FROM t") == "ok 1|1")
        #expect(try await sh("cksum data/app.db") == before)
    }

    @Test func journalsThatACopyCreatesBelongToTheApplication() async throws {
        try await running("PRAGMA journal_mode = wal", writing: false) {}
        try await sh("rm data/app.db-shm")
        try await copy()
        #expect(try await sh("stat -c %U:%G data/* | uniq -c | xargs") == "3 daemon:daemon")
    }

    @Test func idleDatabaseUnderAnExclusiveLockIsCopied() async throws {
        try await running(
            "PRAGMA locking_mode = exclusive; PRAGMA journal_mode = wal",
            then: "UPDATE t SET day = 1",
            writing: false
        ) {
            try await copy()
        }
        #expect(try await query("SELECT min(day) FROM t") == "ok 1")
    }

    @Test(arguments: ["delete", "wal"])
    func closedDatabaseIsCopiedByteForByte(mode: String) async throws {
        try await sh(
            "sqlite3 data/app.db 'PRAGMA journal_mode = \(mode); CREATE TABLE t (a)'; echo signature >>data/app.db"
        )
        try await copy()
        try await sh("diff -r data copy")
    }

    @Test func lockExpiresWhileItsHolderHangs() async throws {
        try await sh("sqlite3 data/app.db 'CREATE TABLE t (a)'")
        let file: OpenEntry = try OpenEntry(Directory(path: scratch.file("data"))).file(RawName("app.db"))
        let lock: SharedLock = try SharedLock(on: file, patience: .seconds(60), FileWork())
        try await sh("sqlite3 -cmd '.timeout 120000' data/app.db 'INSERT INTO t VALUES (1)'")
        #expect(!lock.isHeld)
    }

    @Test func onlyDamageIsAFindingWhateverTheSchemaNeeds() async throws {
        try scratch.write(
            "create.py",
            """
            import sqlite3
            def create(name, sql):
                db = sqlite3.connect(f"data/{name}.db")
                db.create_collation("backwards", lambda a, b: (a < b) - (a > b))
                db.create_function("own", 1, len, deterministic=True)
                db.executescript(sql)
                db.close()
            rows = "INSERT INTO t WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 999) SELECT 'row' || i FROM n;"
            edit = "PRAGMA writable_schema = on; INSERT INTO sqlite_master VALUES "
            create("index", "CREATE TABLE t (a COLLATE backwards UNIQUE);" + rows)
            create("key", "CREATE TABLE t (a COLLATE backwards PRIMARY KEY) WITHOUT ROWID;" + rows)
            create("descending", "CREATE TABLE t (a COLLATE backwards PRIMARY KEY DESC) WITHOUT ROWID;" + rows)
            create("function", "CREATE TABLE t (a CHECK (own(a))); CREATE INDEX i ON t (own(a));" + rows)
            create("module", edit + "('table', 'v', 'v', 0, 'CREATE VIRTUAL TABLE v USING vec0(a)')")
            create("newer", edit + "('view', 'v', 'v', 0, 'CREATE VIEW v AS SELECT some future syntax')")
            """
        )
        try await sh("python3 create.py; printf 'SQLite format 3\\0 is how it begins' >data/note.txt")
        #expect(try await findings() == [])
        try await sh(
            """
            echo damage | dd of=data/index.db bs=4096 seek=3 conv=notrunc; cp data/index.db data/ignored.db
            truncate -s 5000 data/function.db
            """
        )
        #expect(try await findings() == ["values-altered:main/function.db", "values-altered:main/index.db"])
    }
}
