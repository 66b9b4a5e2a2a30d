import Domain
import Testing

@testable import PostgreSQL
@testable import PostgresDriver

private let incidents: [Story] = [
    Story("table lock", pages: "ShareLock on orders in database shop is held by pid 9 (migration") {
        $0.wait(on: "Lock:relation", behind: 9)
    },
    Story("lock queue", pages: "held by pid 9") {
        $0.wait(on: "Lock:relation", in: "ALTER TABLE orders", pid: 4, behind: 9);
        $0.wait(on: "Lock:relation", behind: 4)
    },
    Story("waiters time out", pages: "held by pid 9") { $0.wait(on: "Lock:tuple", pid: 100 + $0.second, behind: 9) },
    Story("prepared transaction", pages: "tx7") { $0.wait(on: "Lock:transactionid", behind: 0) },
    Story("writers' mutex", pages: "advisory") {
        $0.idle(); $0.wait(on: "Lock:advisory", in: "SELECT pg_advisory_xact_lock(1)", behind: 9)
    },
    Story("synchronous standby", pages: "synchronous_standby_names") { $0.wait(on: "IPC:SyncRep", in: "COMMIT") },
    Story("hung trigger", pages: "PgSleep") {
        $0.idle(); $0.wait(on: "Timeout:PgSleep")
    },
    Story("slow writes pile up", pages: "stalled") {
        $0.idle(); for pid in 3...5 { $0.wait(on: nil, pid: pid) }
    },
    Story("all writes fail", pages: "no room for ?") {
        $0.idle(); $0.fail("no room for s3cret")
    },
    Story("a read before each write fails", pages: "no way") {
        $0.idle(); $0.fail(statement: "SELECT gone")
    },
    Story("one table fails", pages: "INSERT on table orders") {
        $0.committed = ["visits"]; $0.fail()
    },
    Story("deadlocks leave a trickle", pages: "deadlock detected") {
        $0.fail("deadlock detected")
    } always: {
        if $0.log.isEmpty { $0.committed = Array(repeating: "orders", count: 50) }
    },
    Story("one role fails", pages: "by role shop") { $0.fail(pid: 1) },
    Story("sequence was reset", pages: "orders_pkey") {
        $0.idle(); $0.duplicate(50)
    } always: {
        $0.duplicate(1)
    },
    Story("remote writes fail", pages: "rolled back", hasLog: false) {
        $0.idle(); $0.rollBack()
    },
    Story("remote database is read-only", pages: "read_only = on for database shop", hasLog: false) {
        $0.idle()
        $0.sample.overrides = [.init(name: "default_transaction_read_only", value: "on", origin: "database shop")]
    } always: {
        $0.rollBack()
    },
    Story("refused role", pages: "logins are being refused") { $0.refuse() },
    Story("refused role without a pool", pages: "logins are being refused") {
        $0.idle(); $0.refuse()
    } always: {
        $0.sample.pools = []
    },
    Story("everyone is refused", pages: "no entry") {
        $0.refuse(); $0.failure = .init(.refused(state: "28000"), "")
    },
    Story("full server", pages: "held by web") {
        $0.failure = .init(.refused(state: "53300"), #"at "db": FATAL:  full"#)
    },
    Story("role limit", pages: "CONNECTION LIMIT of 1") {
        $0.sample.roles["shop"] = 1; $0.refuse(disconnects: false)
    },
    Story("remote role is disabled", pages: "allows no logins", hasLog: false) {
        $0.idle(); $0.refuse(); $0.sample.roles["shop"] = 0
    },
    Story("expired certificate", pages: "clients are failing\nserver log: LOG: could not accept SSL") {
        $0.idle(); $0.failHandshake()
    },
    Story("no common TLS version", pages: "unsupported protocol") {
        $0.idle(); $0.sample.pools = []; $0.failHandshake("unsupported protocol")
    } always: {
        $0.failHandshake("EOF detected")
    },
    Story("failed client", pages: "clients are failing\nshop.service was killed", hasLog: false) {
        $0.idle(); $0.failLocally()
    },
    Story("one write while clients fail", pages: "was killed") {
        if $0.second != 30 { $0.idle() }; $0.failLocally()
    },
    Story("clients recover and go idle", pages: "was killed") {
        $0.idle(); $0.failLocally()
    } always: {
        if $0.second > 60 { $0.idle() }
    },
    Story("the server sees why clients fail", pages: "rolled back", hasLog: false) {
        $0.idle(); $0.rollBack(); $0.failLocally()
    },
    Story("archiving fails", pages: "0A has failed") { $0.sample.archiver = .init(archived: 1, failedSegment: "0A") },
    Story("archiving hangs", pages: "files waiting: 2") { $0.sample.archiver = .init(archived: 1, pending: 2) },
    Story("paused replay", pages: "pg_wal_replay_resume") { $0.replay(.init(isPaused: true)) },
    Story("stuck replay", pages: "BufferPin") { $0.replay(.init(backlogBytes: 9, wait: "BufferPin")) },
]

private let controls: [Story] = [
    Story("idle application") { $0.idle() },
    Story("a client fails while writes go on") {
        $0.failLocally(); $0.failHandshake()
    },
    Story("clients fail briefly") {
        $0.idle(); if $0.second < 15 { $0.failLocally(); $0.failHandshake() }
    },
    Story("clients fail without earlier writes") {
        $0.failLocally(); $0.failHandshake()
    } always: {
        if $0.second > -60 { $0.idle() }
    },
    Story("clients fail late") { _ in
    } always: {
        if $0.second >= 0 { $0.idle() }; if $0.second >= 50 { $0.failLocally() }
    },
    Story("clients fail after a burst") {
        $0.idle(); $0.failLocally()
    } always: {
        if $0.second < -15 { $0.idle() }
    },
    Story("routine handshake failures") {
        $0.idle(); $0.sample.pools = []
    } always: {
        $0.failHandshake()
    },
    Story("TLS scanner") {
        $0.idle(); $0.failHandshake("wrong version number")
    },
    Story("logged connections") {
        $0.idle(); $0.sample.pools = []; $0.note("connection authorized: user=bi SSL enabled")
    },
    Story("clients of a fenced server") {
        $0.idle(); $0.failLocally(); $0.sample.isFenced = $0.second > 5
    },
    Story("clients of fenced tables") {
        $0.idle(); $0.failLocally(); $0.isTableFenced = $0.second > 5
    },
    Story("one crash") { if $0.second == 0 { $0.note("server process (PID 7) was terminated by signal 9: Killed") } },
    Story("workers exit") { $0.note(#"background worker "job 5" (PID 77) exited with exit code 1"#) },
    Story("short locks") { if $0.second % 30 < 10 { $0.wait(on: "Lock:relation", behind: 9) } },
    Story("leader election") {
        $0.idle(); $0.wait(on: "Lock:advisory", in: "SELECT pg_advisory_lock(1)", behind: 9)
    },
    Story("concurrent index") {
        $0.idle(); $0.wait(on: "Lock:virtualxid", in: "CREATE INDEX CONCURRENTLY", behind: 9)
    },
    Story("blocked report") { $0.wait(on: "Lock:relation", in: "SELECT 1", behind: 9) },
    Story("batch job") {
        $0.idle(); $0.wait(on: "IO:DataFileRead")
    },
    Story("pool rolls back") {
        $0.idle(); $0.rollBack()
    },
    Story("remote pool rolls back", hasLog: false) {
        $0.idle()
    } always: {
        $0.rollBack()
    },
    Story("remote reader rolls back", hasLog: false) {
        $0.idle(); $0.rollBack(as: .init(role: "bi", database: "shop"))
    },
    Story("some writes fail") { $0.fail() },
    Story("load drops beside routine errors") { _ in
    } always: {
        $0.fail()
        if $0.second < 0 { $0.committed = Array(repeating: "orders", count: 50) }
    },
    Story("routine duplicates") {
        $0.idle()
    } always: {
        $0.duplicate(5)
    },
    Story("lock row") {
        $0.idle(); $0.duplicate(5, sameKey: true)
    },
    Story("one bad row is retried at night") {
        $0.rollbacks += 1
        $0.log = [LogEntry(severity: .error, message: "no parent", detail: "Key (id)=(7)", statement: Round.insert)]
    } always: {
        if $0.second > -40 { $0.idle() }
    },
    Story("never written") {
        $0.fail()
    } always: {
        $0.idle()
    },
    Story("scanner") {
        $0.refuse("postgres", disconnects: false); $0.refuse(disconnects: false)
    },
    Story("typo") {
        $0.idle(); if $0.second == 0 { $0.refuse() }
    },
    Story("pool as large as its limit", hasLog: false) {
        $0.idle(); $0.sample.roles["shop"] = 1
    },
    Story("the agent's own limit") { $0.failure = .init(.refused(state: "53300"), #"FATAL:  role "holdfast""#) },
    Story("restart") {
        $0.refuse(); $0.failure = .init(.refused(state: "57P03"), "starting up")
    },
    Story("fenced server") {
        $0.idle(); $0.fail(); $0.sample.isFenced = true
    },
    Story("fenced tables", hasLog: false) {
        $0.idle(); $0.rollBack(); $0.isTableFenced = true
    },
    Story("writes to a standby") {
        $0.idle(); $0.fail(); $0.replay(.init())
    },
    Story("delayed standby") { $0.replay(.init(backlogBytes: 9, wait: "RecoveryApplyDelay")) },
    Story("busy standby") { $0.replay(.init(position: "\($0.second)", backlogBytes: 9, wait: "CPU")) },
    Story("busy archiver") { $0.sample.archiver = .init(archived: $0.second, pending: 5) },
]

struct WorkloadDetectorTests {
    @Test(arguments: incidents) fileprivate func incidentPagesWithItsCauseAndThenClears(_ story: Story) throws {
        let pages = story.run().filter { $0.symptom.impact != .context }
        let (second, symptom) = try #require(pages.first)
        let text = ([symptom.summary] + symptom.evidence).joined(separator: "\n")
        #expect(second == (symptom.impact == .risk ? 35 : text.contains("rolled back") ? 30 : 20))
        #expect(text.contains(story.page ?? "") && !text.contains("s3cret"), "\(text)")
        #expect((55...80).contains(pages.last?.second ?? 0))
        #expect(pages.allSatisfy { $0.symptom.summary == symptom.summary })
        let unquoted = story.run(quotesLogs: false).flatMap(\.symptom.evidence)
        #expect(!unquoted.contains { $0.contains("server log") || $0.contains("INTO") })
    }

    @Test(arguments: controls) fileprivate func healthyWorkloadPagesNoOne(_ story: Story) {
        #expect(story.run(checkIsFailing: true).map(\.symptom).filter { $0.impact != .context } == [])
    }

    @Test(arguments: [("shop", false, true), ("shop", true, false), ("postgres", false, false)])
    func aRoleThatWasRefusedFromTheStartPagesIfNoOneElseWorks(role: String, othersWrite: Bool, pages: Bool) {
        let story = Story("reboot") { _ in
        } always: {
            $0.refuse(role)
            if !othersWrite { $0.idle() }
        }
        #expect(story.run().contains { $0.symptom.impact == .outage } == pages)
    }

    @Test(arguments: [true, false]) func refusedReplicationRoleIsNoOutage(hadSession: Bool) {
        let story = Story("expired password") {
            $0.refuse("rejoin", disconnects: false)
        } always: {
            ($0.sample.roles["rejoin"], $0.sample.replicationRoles) = (0, ["rejoin"])
            $0.idle()
            $0.sample.pools[0].client = .init(role: "rejoin", database: "postgres")
            if !hadSession { $0.sample.pools = [] }
        }
        #expect(!story.run().contains { $0.symptom.impact == .outage })
    }

    @Test func refusedWriterPagesEvenIfItMayReplicate() {
        let story = Story("application with REPLICATION") {
            $0.idle()
            $0.refuse()
        } always: {
            $0.sample.replicationRoles = ["shop"]
        }
        #expect(story.run().contains { $0.symptom.impact == .outage })
    }

    @Test(arguments: [true, false]) func lockedRowIsAnOutageOnlyIfWritesStop(writesStop: Bool) {
        let story = Story("row") {
            if writesStop { $0.idle() }
            $0.wait(on: "Lock:transactionid", behind: 9)
        }
        #expect(Set(story.run().map(\.symptom.impact)) == [.context, writesStop ? .outage : .risk])
    }

    @Test(arguments: [
        "server process (PID 7) was terminated by signal 9: Killed", "client backend (PID 7) exited with exit code 2",
        "Serverprozess (PID 7) wurde von Signal 11 beendet: Speicherzugriffsfehler",
    ])
    func repeatedCrashesAreARiskWithTheLogLine(message: String) throws {
        let story = Story("crashes") {
            if $0.second % 10 == 0 { $0.note(message); $0.failure = .init(.refused(state: "57P03"), "recovery") }
        }
        let (second, symptom) = try #require(story.run().first { $0.symptom.impact != .context })
        #expect(second == 10 && symptom.impact == .risk && symptom.evidence.first?.contains(message) == true)
        var detector = CrashDetector()
        let log = [LogEntry(severity: .log, message: message)]
        #expect(
            [0, 60, 700].map { detector.problems(in: log, at: Instant(sinceBoot: .seconds($0))).count } == [0, 1, 0]
        )
    }

    @Test func argumentsOfACommandAreNeverShown() {
        let setting = WorkloadSample.Setting(name: "archive_command", value: "7z a -ps3cret /wal/%f %p", origin: "")
        #expect(setting.text == "archive_command = 7z ? ? /wal/%f %p")
    }

    @Test func contextIsReportedWithTheFirstSample() {
        #expect(incidents[0].run().first?.second == 0)
        let errors = Story("errors") { $0.fail() }
        #expect(errors.run().isEmpty)
        #expect(errors.run(checkIsFailing: true).first?.symptom.evidence == ["server log: ERROR: no way (10 times)"])
    }

    @Test func valuesOfCustomSettingsAreNeverShown() {
        let story = Story("key") {
            $0.sample.overrides = [.init(name: "app.jwt", value: "s3cret", origin: "role shop")]
        }
        #expect(story.run(checkIsFailing: true).first?.symptom.evidence == ["set app.jwt for role shop (1s ago)"])
        let logged = Story("reload") {
            $0.failure = .init(.unreachable, "down")
            $0.log = [#"parameter "app.salt" changed to "s3cret""#, #"statement: SELECT "x""#].map {
                LogEntry(severity: .log, message: $0)
            }
        }
        #expect(logged.run().first?.symptom.evidence == ["down"])
    }

    @Test func onlyANewCauseChangesEvidenceEarly() {
        func changes(_ symptom: (Int) -> (Symptom.Impact, String)) -> [Int] {
            var throttle = SymptomThrottle()
            return (0..<70).filter { second in
                let (before, (impact, line)) = (throttle.reported, symptom(second))
                let offered = Symptom(.database("main"), impact, summary: "", evidence: [line])
                throttle.offer([offered], checkIsFailing: false, at: Instant(sinceBoot: .seconds(100 + second)))
                return throttle.reported != before
            }
        }
        #expect(changes { ($0 < 20 ? .context : .outage, "for \($0)s") } == [0, 20, 50])
        #expect(changes { (.context, String(repeating: "x", count: $0)) } == [0, 1, 2, 3, 33, 63])
    }

    @Test func statementsAreClassifiedByTheirKeywords() {
        let kinds: [String: SQLStatement.Kind] = [
            #"/* update x */ INSERT INTO public."Orders"(id) VALUES (1)"#: .write(.init(.insert, "Orders")),
            "BEGIN; -- x\nUpdate ONLY Stock SET n = 1; COMMIT": .write(.init(.update, "stock")),
            "WITH j AS (SELECT 1 FOR UPDATE) DELETE FROM jobs": .write(.init(.delete, "jobs")),
            "SELECT '; delete from x": .other, "COPY t TO stdout": .other, "": .other, "update": .write(nil),
            "BEGIN; LOCK orders": .maintenance, "END;": .commit,
        ]
        for (text, kind) in kinds { #expect(SQLStatement(text).kind == kind, "\(text)") }
    }

    @Test func translatedLogWithACustomPrefixIsParsed() throws {
        let head = "2026-01-31 12:00:05.250 CET:[42]: user=shop,db=store "
        let lines = [
            "\trest of an earlier statement", head + "FEHLER:  42501: keine Berechtigung für »orders«",
            head + "ANWEISUNG:  INSERT INTO", "\torders VALUES ('FATAL:  x')", head + #"LOG:  statement: SELECT "x""#,
        ]
        let entries = LogFormat.stderr.entries(in: lines, prefix: "%m:[%p]: %quser=%u,db=%d ")
        #expect(entries.map(\.severity) == [.error, .log])
        let entry = try #require(entries.first)
        #expect(
            [entry.state, entry.role, entry.database, entry.failedWrite?.target?.table] == [
                "42501", "shop", "store", "orders",
            ]
        )
        #expect(entry.pid == 42 && entry.second == 5.25 && entry.quotedNames == ["orders"])
    }
}
