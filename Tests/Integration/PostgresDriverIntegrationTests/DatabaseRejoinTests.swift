import Domain
import Foundation
import Ports
import PostgreSQL
import TestSupport
import Testing

@testable import Driver
@testable import Host
@testable import PostgresDriver
@testable import PostgresFixtures

/// A primary that lost its place becomes a standby of the server that has taken it, with real servers.
@Suite(aFewAtOnce) struct DatabaseRejoinTests {
    private let host: ServerHost
    private var printed: ServerHost.Printed { host.printed }

    init() throws { host = try ServerHost() }

    private func rejoin(
        _ server: PostgresServer,
        to source: PostgresServer,
        keeping answer: String? = "7",
        by execution: String? = nil,
        stop: [String]? = nil,
        start: [String]? = nil,
        programs: String? = nil
    ) throws -> DatabaseRejoin {
        try DatabaseRejoin(
            try host.operation(on: server, source: source, by: execution, stop: stop, start: start, programs: programs),
            keeping: answer
        )
    }

    @Test func oldPrimaryIsRewound() async throws {
        let (old, new) = try await host.diverged(settings: ServerHost.hints.merging(["wal_level": "logical"]) { $1 })
        try old.execute("SELECT pg_create_logical_replication_slot('changes', 'pgoutput')")
        #expect(try await rejoin(old, to: new).isDone() == false)
        #expect(printed.text.contains("not done: it takes writes"), "\(printed.text)")
        try await rejoin(old, to: new, by: "app-7").mustRun()
        #expect(printed.output("method") == "rewind" && printed.output("timeline") == "2", "\(printed.text)")
        #expect(printed.output("lone_commits") == "7", "its probes are not counted: \(printed.text)")
        #expect(printed.output("summary")?.contains("no logical slot changes") == true, "\(printed.text)")
        try await host.requireEqual(old, new)
        #expect(try await rejoin(old, to: new).isDone() == true)
        try await rejoin(old, to: new).mustRun()
        #expect(printed.text.hasSuffix("follows the source on timeline 2"))
    }

    @Test(arguments: [("ANY 1 (barman, WalReceiver)", true, "sync"), ("*", false, "async"), ("barman", true, "async")])
    func synchronousReplicationMovesToTheNewPrimary(names: String, isAllowed: Bool, state: String) async throws {
        let (old, new) = try await host.diverged()
        try old.execute("ALTER SYSTEM SET synchronous_standby_names = '\(names)'")
        if isAllowed {
            try new.execute(
                "GRANT ALTER SYSTEM ON PARAMETER synchronous_standby_names TO rejoin",
                "GRANT EXECUTE ON FUNCTION pg_reload_conf() TO rejoin; GRANT pg_read_all_stats TO rejoin"
            )
        }
        try await rejoin(old, to: new).mustRun()
        #expect(try await eventually { try new.execute("SELECT sync_state FROM pg_stat_replication") == state })
        #expect(printed.text.contains("GRANT ALTER SYSTEM") != isAllowed, "\(printed.text)")
        #expect(try old.execute("SHOW synchronous_standby_names") == "", "its commits would hang after a failback")
        try await host.requireEqual(old, new)
    }

    @Test func serverThatNeedsNoRewindGetsHigherLimitsAndLosesItsStandbysSlot() async throws {
        let old = try PostgresServer(settings: ServerHost.hints)
        try old.execute(ServerHost.role, ServerHost.grant, "CREATE TABLE orders (number int)")
        for slot in ["west", "other"] { try old.execute("SELECT pg_create_physical_replication_slot('\(slot)', true)") }
        let new = try PostgresServer(following: old, settings: ["max_connections": "150", "primary_slot_name": "west"])
        #expect(try await eventually { (try? new.execute("SELECT count(*) FROM orders")) == "0" })
        try host.control(old, "stop").expectSuccess()
        try new.execute("SELECT pg_promote()")
        try await rejoin(old, to: new, keeping: nil).mustRun()
        try await host.requireEqual(old, new)
        #expect(try old.execute("SELECT string_agg(slot_name, ' ') FROM pg_replication_slots") == "other")
    }

    /// The source's agent would take any other session from a standby for a client that bypasses its fence.
    @Test(arguments: ["", "east"]) func rewindConnectsAsTheAgentAndTheStandbyKeepsItsName(name: String) async throws {
        let (old, new) = try await host.diverged(settings: ServerHost.hints.merging(["log_connections": "on"]) { $1 })
        let place = new.place(user: "rejoin") + (name.isEmpty ? "" : " application_name=\(name)")
        try await DatabaseRejoin(try host.operation(on: old, source: new, place: place), keeping: "7").mustRun()
        #expect(printed.output("method") == "rewind", "\(printed.text)")
        let log = try String(contentsOfFile: "\(new.directory).log", encoding: .utf8)
        let logins = log.split(separator: "\n").filter { $0.contains(":  connection authorized: user=rejoin") }
        #expect(!logins.isEmpty && logins.allSatisfy { $0.contains("application_name=holdfast") }, "\(logins)")
        let standby = try new.execute("SELECT application_name FROM pg_stat_replication")
        #expect(standby == (name.isEmpty ? "walreceiver" : name))
    }

    /// The number makes sure that no more has come since an operator read it.
    @Test(arguments: [nil, "app-7"]) func divergedTransactionsAreNotOverwrittenWithoutConfirmation(execution: String?)
        async throws
    {
        let (old, new) = try await host.diverged()
        for answer in [nil, "6", "unknown"] {
            let refusal = try #require(try await rejoin(old, to: new, keeping: answer, by: execution).run())
            #expect(refusal.answer == "7")
            #expect(refusal.reason.hasPrefix("7 transactions exist only here, committed from "), "\(refusal.reason)")
            #expect(refusal.reason.contains(#/committed from 20\d\d-.* to 20\d\d-.* UTC/#), "\(refusal.reason)")
        }
        #expect(try old.execute("INSERT INTO orders VALUES (1007)", "SELECT count(*) FROM orders") == "108")
        #expect(try await rejoin(old, to: new, keeping: "7", by: execution).run()?.answer == "8")
        #expect(!FileManager.default.fileExists(atPath: "\(old.directory).rejoin"))
    }

    /// An isolated primary still runs its own maintenance.
    @Test func backgroundMaintenanceDoesNotCountAsDataLoss() async throws {
        let (old, new) = try await host.diverged(alone: 0)
        // As every 15 s: what runs at that moment.
        try old.execute("CHECKPOINT", "ANALYZE orders", "VACUUM orders")
        try await rejoin(old, to: new, keeping: nil, by: "app-7").mustRun()
        #expect(printed.output("lone_commits") == "0" && printed.output("method") == "rewind", "\(printed.text)")
        try await host.requireEqual(old, new)
    }

    @Test func serverThatCannotBeRewoundIsCopiedAndNothingIsDeleted() async throws {
        let (old, new) = try await host.diverged(settings: ["autovacuum": "off"])
        try await rejoin(old, to: new).mustRun()
        #expect(printed.output("method") == "copy" && printed.text.contains("pg_rewind: "), "\(printed.text)")
        try await host.requireEqual(old, new)
        let before = "\(old.directory).rejoin/before-1"
        #expect(FileManager.default.fileExists(atPath: "\(before)/global/pg_control"))
        #expect(printed.output("lone_commits") == "7", "\(printed.text)")
    }

    @Test func divergedTransactionsAreUnknownWithoutTheWAL() async throws {
        let (old, new) = try await host.diverged(settings: ["autovacuum": "off"])
        for _ in 0..<3 { try old.execute("SELECT pg_switch_wal()", "CHECKPOINT") }
        let refusal = try #require(try await rejoin(old, to: new).run())
        #expect(refusal.answer == "unknown" && refusal.reason.contains("is gone"), "\(refusal)")
        #expect(try old.execute("SELECT pg_is_in_recovery()") == "f" && printed.output("lone_commits") == nil)
        try await rejoin(old, to: new, keeping: refusal.answer).mustRun()
        try await host.requireEqual(old, new)
    }

    @Test func noWALIsKeptWithoutDivergedTransactions() async throws {
        let (old, new) = try await host.diverged(alone: 0)
        try await rejoin(old, to: new).mustRun()
        #expect(printed.output("lone_commits") == "0" && printed.output("kept") == nil, "\(printed.text)")
        try await host.requireEqual(old, new)
    }

    /// Files that were left in the middle are good for nothing.
    @Test func interruptedRewindEndsInACopy() async throws {
        let (old, new) = try await host.diverged()
        // The configuration was put aside, then the files were being rewound, and the power went.
        let aside = "\(old.directory).rejoin"
        try Program(ServerHost.asPostgres + ["mkdir", aside, "\(aside)/own"]).expectSuccess()
        try Program("cp", "-a", "\(old.directory)/postgresql.conf", "\(aside)/own/").expectSuccess()
        try Program("touch", "\(aside)/rewinding").expectSuccess()
        try Program("rm", "\(old.directory)/postgresql.conf").expectSuccess()
        try await rejoin(old, to: new).mustRun()
        #expect(printed.output("method") == "copy", "\(printed.text)")
        try await host.requireEqual(old, new)
    }

    @Test func standbyWhoseNextWALSegmentIsGoneIsCopied() async throws {
        let source = try await host.diverged().new
        let server = try PostgresServer(following: source)
        try host.dropLog(of: source, behind: server)
        try await rejoin(server, to: source).mustRun()
        #expect(printed.output("method") == "copy", "\(printed.text)")
        try await host.requireEqual(server, source)
    }

    /// A server that was rewound to before what the source still has never gets as far as taking connections.
    @Test func oldPrimaryIsCopiedIfItsSourceRemovedTheWAL() async throws {
        let (old, new) = try await host.diverged()
        try new.execute("ALTER SYSTEM SET wal_keep_size = 0", "SELECT pg_reload_conf()")
        for _ in 0..<3 { try new.execute("SELECT txid_current()", "SELECT pg_switch_wal()", "CHECKPOINT") }
        try await rejoin(old, to: new).mustRun()
        #expect(printed.output("method") == "copy", "\(printed.text)")
        #expect(
            printed.text.contains("pg_rewind: Done!\nthe source no longer has the WAL"),
            "started in vain: \(printed.text)"
        )
        try await host.requireEqual(old, new)
    }

    /// The settings of the new primary name a slot that only its own source had.
    @Test(arguments: [true, false])
    func missingReplicationSlotIsCreatedOrNotUsed(hasDiskSpace: Bool) async throws {
        let settings = ServerHost.hints.merging(["max_replication_slots": "1"]) { $1 }
        let (old, new) = try await host.diverged(settings: settings)
        try new.execute("ALTER SYSTEM SET primary_slot_name = 'west'")
        if !hasDiskSpace { try new.execute("SELECT pg_create_physical_replication_slot('other')") }
        try await rejoin(old, to: new).mustRun()
        #expect(printed.output("method") == "rewind", "\(printed.text)")
        try await host.requireEqual(old, new)
        let used = try new.execute("SELECT slot_name FROM pg_replication_slots WHERE active")
        #expect(used == (hasDiskSpace ? "west" : ""), "\(printed.text)")
    }

    /// It had nothing of its own, so nothing has to be copied.
    @Test func aStandbyThatWasFencedGoesOn() async throws {
        let source = try await host.diverged().new
        let server = try PostgresServer(following: source)
        try host.control(server, "stop").expectSuccess()
        try await DatabaseFence(try host.operation(on: server), stops: false).run()
        try await rejoin(server, to: source).mustRun()
        #expect(printed.output("method") == "none", "\(printed.text)")
        try await host.requireEqual(server, source)
    }

    /// Such as one that was restored from a snapshot, to which the standby would go on as soon as it has come as far.
    @Test func serverAheadOfTheSourceIsNotOverwritten() async throws {
        let source = try await host.diverged().new
        let leader = try ReplicationSource(at: ConnectionString(source.place()), within: .seconds(10))
        #expect(try leader.hasWAL(from: leader.end))
        #expect(try leader.hasWAL(from: #require(LogPosition("FF/0"))))
        #expect(try !leader.hasWAL(from: #require(LogPosition("0/28"))))

        let server = try PostgresServer(following: source)
        try host.control(source, "stop").expectSuccess()
        let snapshot = "\(source.directory).snapshot"
        try Program("cp", "-a", source.directory, snapshot).expectSuccess()
        try host.control(source, "start").expectSuccess()
        // More than the restored source writes by itself, in hint bits and checkpoints.
        try source.execute("INSERT INTO orders (number) SELECT generate_series(10001, 30000)")
        try await host.requireEqual(server, source)
        try host.control(source, "stop").expectSuccess()
        try Program("rm", "-r", source.directory).expectSuccess()
        try Program("mv", snapshot, source.directory).expectSuccess()
        try host.control(source, "start").expectSuccess()
        let refusal = try await rejoin(server, to: source).run()
        #expect(refusal?.reason.contains("the source lacks writes") == true, "\(refusal?.reason ?? "")")
        #expect(try server.execute("SELECT count(*) FROM orders WHERE number = 5000") == "1")
        try await rejoin(server, to: source, keeping: "unknown").mustRun()
        try await host.requireEqual(server, source)
    }

    /// Both were promoted in the same server's place, apart from each other, and have the same timeline.
    @Test func operatorMustChooseBetweenTwoPromotedServers() async throws {
        let (old, new) = try await host.diverged()
        let other = try PostgresServer(following: old)
        try other.execute("SELECT pg_promote()")
        let place = "host=127.0.0.1 port=\(new.port),\(other.port) user=rejoin dbname=postgres"
        let operation = try host.operation(on: old, place: place)
        try await expectRefusal("both take writes on timeline 2", of: old, try DatabaseRejoin(operation))

        let standby = try PostgresServer(following: other)
        #expect(try await rejoin(standby, to: new).isDone() == false)
        let refusal = await #expect(throws: PortError.self) {
            try await DatabaseFollow(try host.operation(on: standby, source: new)).run()
        }
        #expect(refusal?.message.contains("by another way than the source") == true, "\(refusal?.message ?? "")")
        #expect(try await rejoin(standby, to: new).run()?.answer == "unknown")
        try await rejoin(standby, to: new, keeping: "unknown").mustRun()
        #expect(printed.output("method") == "copy", "\(printed.text)")
        try await host.requireEqual(standby, new)
    }

    /// Their histories say the same.
    @Test func serversPromotedAtTheSamePositionAreDistinguished() async throws {
        let old = try PostgresServer(settings: ServerHost.hints)
        try old.execute(ServerHost.role, ServerHost.grant, "CREATE TABLE orders (number int)")
        let new = try PostgresServer(following: old)
        let (other, standby) = (try PostgresServer(following: old), try PostgresServer(following: old))
        try host.control(old, "stop").expectSuccess()
        let places = try [new, other].map { try $0.execute("SELECT pg_last_wal_replay_lsn()") }
        #expect(places[0] == places[1])
        for server in [new, other] { try server.execute("SELECT pg_promote()") }
        let operation = try host.operation(on: standby, source: other)
        try await DatabaseFollow(operation).run()
        try other.execute("CHECKPOINT")
        let hasSaved = try await eventually {
            try standby.execute("CHECKPOINT")
            return try await operation.files().control().timeline == 2
        }
        #expect(hasSaved)
        try new.execute("INSERT INTO orders SELECT generate_series(1, 1000)")
        #expect(try await rejoin(standby, to: new).run()?.answer == "unknown")
        try await rejoin(standby, to: new, keeping: "unknown").mustRun()
        #expect(printed.output("method") == "copy", "\(printed.text)")
        try await host.requireEqual(standby, new)
    }

    @Test func aCopyThatWasNeverStartedIsStarted() async throws {
        let (old, new) = try await host.diverged(settings: ["autovacuum": "off"])
        let broken = try rejoin(old, to: new, start: ["false"])
        await #expect(throws: PortError.self) { try await broken.run() }
        #expect(printed.text.contains("copying everything instead"), "\(printed.text)")
        try await rejoin(old, to: new).mustRun()
        #expect(printed.output("method") == "none", "\(printed.text)")
        try await host.requireEqual(old, new)
    }

    @Test func aServerWhoseDataAreGoneIsCopied() async throws {
        let (old, new) = try await host.diverged()
        let rejoin = try rejoin(old, to: new)
        try Program(ServerHost.asPostgres + ["\(host.bin)/pg_ctl", "-D", old.directory, "-m", "immediate", "stop"])
            .expectSuccess()
        try Program("rm", "-rf", old.directory).expectSuccess()
        // As where the configuration is not among the data: the copy brings the source's, with its port.
        try new.execute("ALTER SYSTEM SET port = \(old.port)")
        try await rejoin.mustRun()
        #expect(printed.output("method") == "copy", "\(printed.text)")
        try await host.requireEqual(old, new)
        #expect(!FileManager.default.fileExists(atPath: "\(old.directory).rejoin"), "nothing is kept there")
    }

    // MARK: Refusals

    private func expectRefusal(_ message: String, of old: PostgresServer, _ rejoin: DatabaseRejoin) async throws {
        let refusal = await #expect(throws: PortError.self) { try await rejoin.run() }
        #expect(refusal?.message.contains(message) == true, "\(refusal?.message ?? "")")
        #expect(try old.execute("SELECT count(*) FROM orders WHERE number >= 1000") == "7", "it is as it was")
    }

    @Test func serverUnderTheLeaseIsNotTouched() async throws {
        let (old, new) = try await host.diverged()
        try host.holdLease()
        try await expectRefusal("this host holds the write lease of app", of: old, try rejoin(old, to: new))
        new.remove()
        try await expectRefusal("this host holds the write lease of app", of: old, try rejoin(old, to: new))
    }

    /// Another server of its region has taken its place, under the same lease.
    @Test func fencedServerRejoinsAlsoUnderTheLease() async throws {
        let (old, new) = try await host.diverged()
        try host.holdLease()
        try await DatabaseFence(try host.operation(on: old), stops: false).run()
        try await rejoin(old, to: new).mustRun()
        #expect(printed.output("lone_commits") == "7", "\(printed.text)")
        try await host.requireEqual(old, new)
    }

    @Test func noRequestRunsUnderAStaleEpoch() async throws {
        let (old, new) = try await host.diverged()
        try host.see(epoch: 3)
        try await expectRefusal("epoch 3 has begun", of: old, try rejoin(old, to: new, by: "app-7"))
    }

    @Test func theNewerServerIsNotReplacedByTheOlderUnasked() async throws {
        let (old, new) = try await host.diverged()
        // Until then its files show the previous timeline.
        try new.execute("CHECKPOINT")
        let refusal = try await rejoin(new, to: old, keeping: nil).run()
        #expect(refusal?.reason.contains("this server was promoted") == true, "\(printed.text)")
        #expect(try new.execute("SELECT count(*) FROM orders") == "110")
    }

    @Test func onlyAServerPromotedInItsPlaceIsFollowed() async throws {
        let (old, new) = try await host.diverged()
        let outsider = try PostgresServer(isUnrelated: true)
        try outsider.execute(ServerHost.role)
        try await expectRefusal("another cluster", of: old, try rejoin(old, to: outsider))
        let standby = try PostgresServer(following: new)
        try await expectRefusal("it is a standby itself", of: old, try rejoin(old, to: standby))
        try await expectRefusal("both take writes on timeline 1", of: old, try rejoin(old, to: old))
    }

    @Test func aServerThatCannotBeAskedWhetherItRunsIsNotTouched() async throws {
        let (old, new) = try await host.diverged()
        let programs = try host.programs(with: "pg_ctl", being: "exit 127")
        try await expectRefusal("pg_ctl status", of: old, try rejoin(old, to: new, programs: programs))
    }

    @Test func serverThatDoesNotStopIsNotTouched() async throws {
        let (old, new) = try await host.diverged()
        try await expectRefusal("stop: the server still runs", of: old, try rejoin(old, to: new, stop: ["true"]))
        try await expectRefusal("stop: exit code 3", of: old, try rejoin(old, to: new, stop: ["sh", "-c", "exit 3"]))
    }

    @Test func twoRejoinsDoNotRunAtOnce() async throws {
        let (old, new) = try await host.diverged()
        let aside = "\(old.directory).rejoin"
        try Program(ServerHost.asPostgres + ["mkdir", aside]).expectSuccess()
        let lock = try #require(try FileLock.take("\(aside)/lock", .exclusive))
        try await expectRefusal("another process is working on", of: old, try rejoin(old, to: new))
        lock.release()
    }

    @Test func unreachableSourceIsReported() async throws {
        let (old, new) = try await host.diverged()
        let rejoin = try rejoin(old, to: new)
        new.remove()
        #expect(await rejoin.isDone() == nil)
    }
}
