import ConfigurationFile
import Domain
import TestSupport
import Testing

@testable import AgentFile
@testable import Checks
@testable import PostgresDriver
@testable import PostgresFixtures

/// What the checks of databases make of real servers.
@Suite(aFewAtOnce) struct DatabaseCheckTests {
    private func run(_ uses: String, _ parameters: Parameters, on runner: LocalCheckRunner) async -> Observation {
        await runner.run(.sample(uses, parameters, id: "db", timeout: .seconds(20)))
    }

    private func runner(_ places: [DatabaseName: String]) -> LocalCheckRunner {
        let environment = Dictionary(uniqueKeysWithValues: places.map { ("DSN_\($0.key)", $0.value) })
        let databases = places.map { ($0.key, DatabaseDefinition(dsnVariable: "DSN_\($0.key)")) }
        return LocalCheckRunner(databases: Dictionary(uniqueKeysWithValues: databases), environment: environment)
    }

    @Test func aPrimaryIsJudgedByItsWriteAndItsLimits() async throws {
        let server = try PostgresServer(settings: ["max_connections": "10"])
        let runner = runner(["main": server.place()])
        // Until those who asked whether it has started are gone.
        let isAlone = await eventually {
            let good = await run("postgres", ["database": "main", "latency_above": "20s"], on: runner)
            return good.outcome == .passed && good.summary == "primary, takes writes, 1 of 7 connections"
        }
        #expect(isAlone)
        let good = await run("postgres", ["database": "main", "latency_above": "20s"], on: runner)
        #expect(good.figures["writable"] == 1 && good.figures["connections_limit"] == 7)
        let tight = await run("postgres", ["database": "main", "connections_above": 10], on: runner)
        #expect(tight.outcome == .passed, "it does its work")
        #expect(tight.summary.hasPrefix("warning: ") && tight.summary.hasSuffix(" of 7 connections are in use"))
        let slow = await run(
            "postgres",
            ["database": "main", "latency_above": "1ms", "writes": .flag(false)],
            on: runner
        )
        #expect(slow.outcome == .failed && slow.summary.hasPrefix("a connection took"))
        try server.execute("ALTER SYSTEM SET default_transaction_read_only = on", "SELECT pg_reload_conf()")
        #expect(await eventually { await run("postgres", ["database": "main"], on: runner).outcome == .failed })
        #expect(
            await run("postgres", ["database": "main"], on: runner).summary
                == "the server takes no writes: it is read-only"
        )
    }

    @Test func limitsAreNotCheckedWithoutTheRights() async throws {
        let server = try PostgresServer()
        try server.execute("CREATE ROLE plain LOGIN")
        let runner = runner(["main": server.place(user: "plain")])
        let seen = await run("postgres", ["database": "main", "transaction_above": "1h"], on: runner)
        #expect(seen.outcome == .notRun && seen.summary.contains("GRANT pg_monitor"))
        #expect(await run("postgres", ["database": "main"], on: runner).outcome == .passed)
        try server.execute("ALTER SYSTEM SET default_transaction_read_only = on", "SELECT pg_reload_conf()")
        #expect(await eventually { await run("postgres", ["database": "main"], on: runner).outcome == .failed })
        let readOnly = await run("postgres", ["database": "main", "transaction_above": "1h"], on: runner)
        #expect(readOnly.outcome == .failed, "what is seen counts, even if the rest cannot be seen")
    }

    /// The loss that a failover would cost: it must not shrink while the source is gone (failure F8).
    @Test func standbyReportsItsLagAlsoWithoutItsSource() async throws {
        let source = try PostgresServer()
        let server = try PostgresServer(following: source)
        let runner = runner(["main": source.place(), "copy": server.place()])
        func lag() async -> Observation { await run("postgres.replication", ["database": "copy"], on: runner) }
        let isOver = await eventually {
            _ = await run("postgres", ["database": "main"], on: runner)
            return await lag().figures["replication_lag_seconds"].map { $0 < 5 } ?? false
        }
        #expect(isOver)
        let near = await lag()
        #expect(
            near.outcome == .passed && near.summary.contains("streaming from 127.0.0.1:\(source.port) on timeline 1")
        )
        let hasNoGap = await eventually { await lag().figures["replication_gap_bytes"] == 0 }
        #expect(hasNoGap)
        let ahead = await run("postgres.replication", ["database": "main"], on: runner)
        let end = try #require(ahead.figures["log_end_bytes"])
        #expect(end > 0x1000000, "the first segment of the log is never used")
        let hasAll = await eventually { await lag().figures["log_received_bytes"] ?? 0 >= end }
        #expect(hasAll)
        #expect(ahead.figures["log_timeline"] == 1)
        #expect(await lag().figures["log_timeline"] == 1)
        source.remove()
        #expect(await eventually { await lag().summary.hasPrefix("warning: standby, receives nothing") })
        let first = try #require(await lag().figures["replication_lag_seconds"])
        #expect(await eventually { (await lag().figures["replication_lag_seconds"] ?? 0) > first + 0.5 })
        let gone = await lag()
        #expect(gone.outcome == .passed, "a standby is not unfit because its source is gone")
        #expect(gone.figures["replication_gap_bytes"] == 0)
        #expect(gone.figures["log_received_bytes"] ?? 0 >= end && gone.figures["log_timeline"] == 1)
        let strict: Parameters = ["database": "copy", "fail_above": "100ms"]
        #expect(await run("postgres.replication", strict, on: runner).outcome == .failed)
    }

    @Test func standbyNamesTheSlotThatItsSourceMayLack() async throws {
        let source = try PostgresServer()
        let server = try PostgresServer(following: source)
        let runner = runner(["copy": server.place()])
        func summary() async -> String { await run("postgres.replication", ["database": "copy"], on: runner).summary }
        #expect(await eventually { await summary().contains("streaming from") })
        try server.execute("ALTER SYSTEM SET primary_slot_name = 'west'", "SELECT pg_reload_conf()")
        let remedy = "run SELECT pg_create_physical_replication_slot('west') there"
        #expect(await eventually { await summary().contains(remedy) })
        try source.execute("SELECT pg_create_physical_replication_slot('west')")
        #expect(await eventually { await summary().contains("streaming from") })
        #expect(await !summary().contains(remedy))
    }

    @Test func standbyFindsOutWhyItGetsNothing() async throws {
        let source = try PostgresServer()
        let server = try PostgresServer(following: source)
        let runner = runner(["copy": server.place()])
        func cause() async -> String? {
            await runner.diagnoseReplication()
            let seen = await run("postgres.replication", ["database": "copy"], on: runner)
            return seen.figure(.stopped) == 1 ? seen.summary : nil
        }
        func set(_ name: String, _ value: String) throws {
            try server.execute("ALTER SYSTEM SET \(name) = '\(value)'", "SELECT pg_reload_conf()")
        }
        try set("primary_slot_name", "west")
        #expect(await eventually { await cause()?.contains("its source lacks replication slot west") == true })
        try set("primary_slot_name", "")
        #expect(await eventually { await cause() == nil })
        try set("primary_conninfo", "host=127.0.0.1 port=\(source.port) user=gone password=hush")
        #expect(await eventually { await cause()?.contains("its source 127.0.0.1 cannot be used") == true })
        #expect(await cause().map { $0.contains("\"gone\"") && !$0.contains("hush") } == true)
        try set("primary_conninfo", "")
        #expect(await eventually { await cause() == nil }, "it may take its log from an archive")
    }

    @Test func primaryCountsItsTransactionsAndTheTestsAmongThem() async throws {
        let server = try PostgresServer(settings: ["autovacuum": "off"])
        let runner = runner(["main": server.place()])
        func counts() async throws -> SourceSamples.Counts {
            try #require(SourceSamples.Counts(await run("postgres.replication", ["database": "main"], on: runner)))
        }
        let before = try await counts()
        try server.execute("CREATE TABLE orders (id int)")
        _ = await run("postgres", ["database": "main"], on: runner)
        _ = await runner.describe("main", of: nil)
        let after = try await counts()
        #expect(after.all - before.all == 3 && after.testWrites - before.testWrites == 2)
    }

    @Test func primaryReportsMissingStandbys() async throws {
        let source = try PostgresServer()
        try source.execute("SELECT pg_create_physical_replication_slot('west', true)")
        let seen = await run("postgres.replication", ["database": "main"], on: runner(["main": source.place()]))
        #expect(seen.outcome == .passed)
        #expect(seen.summary.contains("0 standbys stream") && seen.summary.contains("slot west is idle"))
        #expect(seen.figures["replication_lag_seconds"] == nil)
    }

    /// A move to it would not end, and its region takes no writes meanwhile.
    @Test func standbyThatCannotTakeOverFailsTheCheck() async throws {
        let host = try ServerHost()
        let source = try PostgresServer()
        let (server, reader) = try await host.heldUpStandby(of: source)
        let runner = runner(["copy": server.place()])
        func isDown(with message: String) async -> Bool {
            let seen = await run("postgres.replication", ["database": "copy"], on: runner)
            return seen.outcome == .failed && seen.summary.contains(message)
                && seen.figures["log_received_bytes"] != nil
        }
        func isWell() async -> Bool {
            await run("postgres.replication", ["database": "copy"], on: runner).outcome == .passed
        }
        #expect(await eventually { await isDown(with: "a session there reads what its source has removed") })
        try server.execute(
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE query LIKE '%pg_sleep(60)' AND state = 'active'"
        )
        reader.waitUntilExit()
        #expect(await eventually { await isWell() })
        try server.execute("SELECT pg_wal_replay_pause()")
        #expect(await isDown(with: "its replay is paused"))
        try server.execute("SELECT pg_wal_replay_resume()")
        #expect(await eventually { await isWell() })
        try source.execute("ALTER SYSTEM SET max_connections = 200")
        try host.control(source, "restart").expectSuccess()
        #expect(await eventually { await isDown(with: "raise max_connections") })
        // The agent of its host would raise them in a promotion.
        let database = DatabaseDefinition(dsnVariable: "DSN", server: try host.operation(on: server).definition)
        let own = LocalCheckRunner(databases: ["copy": database], environment: ["DSN": server.place()])
        let seen = await run("postgres.replication", ["database": "copy"], on: own)
        #expect(seen.outcome == .passed && seen.summary.hasPrefix("warning: "), "\(seen.summary)")
        #expect(seen.summary.contains("raise max_connections"), "\(seen.summary)")
    }

    @Test func standbyThatWouldWaitForAStandbyIsNoted() async throws {
        let source = try PostgresServer()
        let server = try PostgresServer(following: source, settings: ["synchronous_standby_names": "other"])
        let runner = LocalCheckRunner(
            databases: ["copy": DatabaseDefinition(dsnVariable: "DSN")],
            environment: ["DSN": server.place()]
        )
        let seen = await run("postgres.replication", ["database": "copy"], on: runner)
        #expect(seen.findings?.first?.remedy.contains("clear synchronous_standby_names") == true)
    }

    /// A change data capture client is not a standby, but its slot still retains WAL.
    @Test func slotsThatRetainWALAreNamedOnBothSides() async throws {
        let source = try PostgresServer(settings: ["wal_level": "logical"])
        try source.execute("SELECT pg_create_logical_replication_slot('changes', 'pgoutput')")
        let server = try PostgresServer(following: source)
        try server.execute("SELECT pg_create_physical_replication_slot('left', true)")
        let runner = runner(["main": source.place(), "copy": server.place()])
        let seen = await run("postgres.replication", ["database": "main"], on: runner)
        #expect(seen.outcome == .passed && seen.summary.hasPrefix("warning: "))
        #expect(seen.summary.contains("logical slot changes is idle and keeps "), "\(seen.summary)")
        #expect(seen.findings?.map(\.id.rawValue) == ["replication-stops:changes"])
        let isSeen = await eventually {
            let seen = await run("postgres.replication", ["database": "copy"], on: runner)
            return seen.outcome == .passed && seen.summary.contains("pg_drop_replication_slot('left')")
        }
        #expect(isSeen)
    }

    /// Others are served, or find no free connection on another server either.
    @Test func aServerWithoutAConnectionLeftPassesWithAWarning() async throws {
        let server = try PostgresServer()
        try server.execute("CREATE ROLE plain LOGIN CONNECTION LIMIT 0")
        let seen = await run("postgres", ["database": "main"], on: runner(["main": server.place(user: "plain")]))
        #expect(seen.outcome == .passed && seen.isWarning, "\(seen)")
        #expect(seen.summary.contains("no connection is left"), "\(seen.summary)")
    }

    @Test func onlyDefinedDatabasesAreAsked() async throws {
        let missing = DatabaseDefinition(dsnFile: ConfiguredPath("/nonexistent/dsn"))
        let runner = LocalCheckRunner(databases: ["main": missing])
        for (parameters, reason) in [
            ([:], "names no database"), (["database": "other"], "defines no database other"),
            (["database": "main"], "/nonexistent/dsn cannot be read"),
        ] as [(Parameters, String)] {
            let seen = await run("postgres", parameters, on: runner)
            #expect(seen.outcome == .notRun && seen.summary.contains(reason), "\(seen)")
        }
    }

    @Test func connectionStringFileIsReadForEachCheck() async throws {
        let server = try PostgresServer()
        let files = try Scratch()
        try files.write("dsn", "host=127.0.0.1 port=1\n")
        let database = DatabaseDefinition(dsnFile: ConfiguredPath(files.file("dsn")))
        let runner = LocalCheckRunner(databases: ["main": database])
        #expect(await run("postgres", ["database": "main"], on: runner).outcome == .failed)
        try files.write("dsn", server.place() + "\n")
        #expect(await run("postgres", ["database": "main"], on: runner).outcome == .passed)
    }
}
