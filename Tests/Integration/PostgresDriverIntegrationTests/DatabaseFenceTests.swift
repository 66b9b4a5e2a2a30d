import Domain
import Foundation
import Ports
import PostgreSQL
import TestSupport
import Testing

@testable import AgentFile
@testable import Checks
@testable import PostgresDriver
@testable import PostgresFixtures

/// A fenced primary takes no writes, not even after a crash or a restart.
@Suite(aFewAtOnce) struct DatabaseFenceTests {
    private let host: ServerHost
    private var printed: ServerHost.Printed { host.printed }

    init() throws { host = try ServerHost() }

    private func fence(_ server: PostgresServer, by execution: String? = nil, stops: Bool = false) throws
        -> DatabaseFence
    {
        DatabaseFence(try host.operation(on: server, by: execution), stops: stops)
    }

    /// WAL replay after a crash may take longer than any caller waits.
    @Test func aFencedServerMayStillBeRecovering() async throws {
        let server = try primary()
        let recovering = #""$real" "$@" | sed 's/in archive recovery/in crash recovery/'"#
        let programs = try host.programs(with: "pg_controldata", being: recovering)
        let fence = DatabaseFence(try host.operation(on: server, programs: programs), stops: false)
        try await fence.run()
        #expect(await fence.isDone() == false, "a repeated order restarts it")
        try await expectReadOnly(server)
    }

    private func primary() throws -> PostgresServer {
        let server = try PostgresServer(settings: ServerHost.hints)
        try server.execute("CREATE TABLE orders (number int)", "INSERT INTO orders SELECT generate_series(1, 100)")
        return server
    }

    private func expectReadOnly(_ server: PostgresServer, orders: Int = 100) async throws {
        let answers = await eventually { (try? server.execute("SELECT pg_is_in_recovery()")) == "t" }
        #expect(answers, "\(printed.text)")
        #expect(try server.execute("SELECT count(*) FROM orders") == "\(orders)")
        #expect(throws: (any Error).self) { try server.execute("INSERT INTO orders VALUES (0)") }
    }

    @Test func fencedPrimaryIsReadOnlyAfterAnyRestart() async throws {
        let server = try primary()
        // Left over from its time as a standby, with an archive that other servers still write to.
        try server.execute("ALTER SYSTEM SET primary_conninfo = 'host=127.0.0.1 port=1'")
        try server.execute("ALTER SYSTEM SET restore_command = 'cp /nowhere/%f %p'")
        #expect(try await fence(server).isDone() == false)
        try await fence(server, by: "app-7").run()
        try await expectReadOnly(server)
        #expect(try await fence(server).isDone() == true)
        #expect(printed.output("timeline") == "1")
        #expect(try server.execute("SELECT pg_last_wal_replay_lsn()") == printed.output("lsn"))

        for mode in ["fast", "immediate"] {
            try host.control(server, "-m", mode, "restart").expectSuccess()
            try await expectReadOnly(server)
        }
        let settings =
            "SELECT name || '=' || setting FROM pg_settings WHERE name IN ('primary_conninfo', 'restore_command')"
        #expect(
            try server.execute(settings + " ORDER BY 1") == "primary_conninfo=\nrestore_command=",
            "it follows no other server"
        )
    }

    /// The two steps of the switchover that `holdfast init` writes.
    @Test func aSecondFenceServesTheWALThatAStandbyMissed() async throws {
        let server = try primary()
        let standby = try PostgresServer(following: server)
        try host.control(standby, "stop").expectSuccess()
        try server.execute("INSERT INTO orders VALUES (101)")
        try await fence(server, stops: true).run()
        let end = try #require(printed.output("lsn"))
        try host.control(standby, "start").expectSuccess()

        try await fence(server).run()
        try await expectReadOnly(server, orders: 101)
        #expect(try await eventually { try standby.execute("SELECT pg_last_wal_replay_lsn()") == end })
    }

    /// The postmaster neither responds nor exits, and its sessions continue.
    @Test func hangingServerIsFenced() async throws {
        let server = try primary()
        try server.signal(SIGSTOP)
        try await fence(server, stops: true).run()
        #expect(ServerProcesses(data: server.directory).isEmpty)
        #expect(try await fence(server, stops: true).isDone() == true)
        #expect(try await fence(server).isDone() == true)
        try host.control(server, "start").expectSuccess()
        try await expectReadOnly(server)
    }

    /// A busy session does not notice the postmaster's death, and keeps writing.
    @Test func aSessionThatOutlivesItsServerIsEndedToo() async throws {
        let server = try primary()
        let session = try host.session(on: server, doing: "DO $$ BEGIN LOOP PERFORM 1; END LOOP; END $$")
        defer { session.terminate() }
        let busy = "SELECT count(*) FROM pg_stat_activity WHERE query LIKE 'DO %' AND state = 'active'"
        #expect(try await eventually { try server.execute(busy) == "1" })
        try server.signal(SIGKILL)
        try await fence(server, stops: true).run()
        #expect(ServerProcesses(data: server.directory).isEmpty)
    }

    /// In a container the same path is that of another application's data.
    @Test func containersServerWithTheSamePathIsLeftAlone() async throws {
        let (server, outsider) = (try primary(), try PostgresServer(isUnrelated: true))
        try host.control(outsider, "stop").expectSuccess()
        let container = Process()
        container.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        let inside = #"mount --bind "$1" "$2" && shift 2 && exec "$@""#
        container.arguments =
            ["unshare", "--mount", "--propagation", "private", "sh", "-c", inside, "sh"]
            + [outsider.directory, server.directory] + ServerHost.asPostgres
            + ["\(host.bin)/postgres", "-D", server.directory]
        (container.standardOutput, container.standardError) = (FileHandle.nullDevice, FileHandle.nullDevice)
        try container.run()
        defer { container.terminate() }
        let since = "SELECT pg_postmaster_start_time()"
        #expect(await eventually { (try? outsider.execute(since)) != nil })
        let start = try outsider.execute(since)
        try await fence(server, stops: true).run()
        #expect(ServerProcesses(data: server.directory).isEmpty)
        #expect(try outsider.execute(since) == start)
        #expect(!ServerProcesses(data: outsider.directory).isEmpty, "its data are found by any path")
    }

    /// After a crash, the postmaster's PID may belong to another server.
    @Test func processWithTheIDOfADeadServerIsLeftAlone() async throws {
        let (server, outsider) = (try primary(), try PostgresServer(isUnrelated: true))
        let own = "\(server.directory)/postmaster.pid"
        let number = try #require(ServerProcesses(data: outsider.directory).first)
        try server.signal(SIGKILL)
        #expect(await eventually { ServerProcesses(data: server.directory).isEmpty })
        try Program("sed", "-i", "1s/.*/\(number)/", own).expectSuccess()
        try await fence(server, stops: true).run()
        #expect(ServerProcesses(data: outsider.directory).first == number)
        try await fence(server).run()
        try await expectReadOnly(server)
    }

    /// A second run completes one that was interrupted, at any stage.
    @Test(arguments: ["marked", "ended", "started"])
    func interruptedRunIsFinished(stage: String) async throws {
        let server = try primary()
        try await host.operation(on: server).files().fence(because: "an earlier run")
        #expect(try await fence(server).isDone() == false, "it still takes writes")
        if stage != "marked" {
            try await ServerProcesses(data: server.directory).end()
            #expect(try await fence(server).isDone() == true, "it is read-only after any start")
        }
        if stage == "started" { try host.control(server, "start").expectSuccess() }
        try await fence(server).run()
        try await expectReadOnly(server)
    }

    /// As on a disk that has become read-only.
    @Test func serverThatCannotBeMarkedIsLeftStopped() async throws {
        let server = try primary()
        try Program("chmod", "a-w", server.directory, "\(server.directory)/postgresql.auto.conf").expectSuccess()
        let refusal = await #expect(throws: PortError.self) { try await fence(server).run() }
        #expect(refusal?.message.contains("would take writes again after a start") == true)
        #expect(ServerProcesses(data: server.directory).isEmpty)
    }

    @Test func standbyIsNotChanged() async throws {
        let source = try primary()
        let server = try PostgresServer(following: source)
        try await fence(server).run()
        try source.execute("INSERT INTO orders VALUES (101)")
        #expect(try await eventually { try server.execute("SELECT count(*) FROM orders") == "101" })
    }

    /// It would take writes as soon as it has applied what it has.
    @Test func aStandbyThatWasAskedToTakeWritesIsFencedToo() async throws {
        let (server, reader) = try await host.heldUpStandby(of: try primary())
        defer { reader.terminate() }
        try server.execute("SELECT pg_promote(wait => false)")
        #expect(try await fence(server).isDone() == false)
        try await fence(server).run()
        try await expectReadOnly(server)
        #expect(try await fence(server).isDone() == true)
        #expect(try host.operation(on: server).files().fence != nil, "for good")
    }

    @Test func requestOfAnOldEpochFencesNothing() async throws {
        let server = try primary()
        try host.see(epoch: 3)
        await #expect(throws: PortError.self) { try await fence(server, by: "app-7").run() }
        try server.execute("INSERT INTO orders VALUES (101)")
    }

    /// It looks like a standby, and lacks all that was written elsewhere since.
    @Test func fencedServerRefusesPromotionAndSaysWhy() async throws {
        let server = try primary()
        try await fence(server, by: "app-7").run()
        try await expectReadOnly(server)
        let promotion = Promotion(at: server.place(), note: {}, report: { _ in })
        let refusal = await #expect(throws: PostgresFailure.self) { try await promotion.run(wasRequested: false) }
        #expect(
            refusal?.message.contains("the server is fenced (") == true && refusal?.message.contains("app-7") == true
        )

        let database = DatabaseDefinition(dsnVariable: "DSN")
        let runner = LocalCheckRunner(databases: ["main": database], environment: ["DSN": server.place()])
        func probe(_ uses: String) async -> Observation {
            await runner.run(.sample(uses, ["database": "main"], id: "db", timeout: .seconds(20)))
        }
        let state = await probe("postgres")
        #expect(state.outcome == .failed && state.summary.contains("by app-7) and takes no writes"), "\(state.summary)")
        let replication = await probe("postgres.replication")
        #expect(replication.summary.hasPrefix("warning: fenced (") && replication.summary.contains("follows no server"))
        #expect(replication.figures["log_end_bytes"] != nil && replication.figures["log_received_bytes"] == nil)
    }

    /// As after an upgrade, when the agent's file still names the directory of before.
    @Test func fencingTheWrongDataDirectoryFails() async throws {
        let (server, other) = (try PostgresServer(), try PostgresServer())
        let operation = try host.operation(on: server, data: other.directory)
        let warning = #expect(throws: PortError.self) { try operation.requireOwnData() }
        #expect(warning?.message.contains("data are in \(server.directory)") == true, "\(warning?.message ?? "")")
        try host.operation(on: server, data: "\(server.directory)/.").requireOwnData()
        let fence = DatabaseFence(operation, stops: false)
        let refusal = await #expect(throws: PortError.self) { try await fence.run() }
        #expect(refusal?.message.contains("still takes writes") == true, "\(refusal?.message ?? "")")
        #expect(await fence.isDone() == false)
    }
}
