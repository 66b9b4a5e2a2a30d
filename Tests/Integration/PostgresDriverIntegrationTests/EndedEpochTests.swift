import Domain
import DriverFixtures
import Foundation
import Ports
import PostgreSQL
import TestSupport
import Testing

@testable import AgentFile
@testable import Driver
@testable import PostgresDriver
@testable import PostgresFixtures

/// Rule S3 on real servers: a step changes nothing once its epoch has ended, and never stops in an unusable state.
@Suite(aFewAtOnce) struct EndedEpochTests {
    private let host: ServerHost

    init() throws { host = try ServerHost() }

    private func step(_ operation: DatabaseOperation, on server: PostgresServer, source: PostgresServer? = nil) throws
        -> (StepContext) async throws -> Void
    {
        let definition = try host.operation(on: server, source: source).definition
        let driver = SelfHostedPostgres(
            ConfiguredDatabase(
                DatabaseDefinition(dsnVariable: "DSN", server: definition),
                named: "main",
                environment: ["DSN": server.place(), "SOURCE": source?.place(user: "rejoin") ?? ""]
            )
        )
        return { try await driver.work(operation, for: $0).run() }
    }

    /// Its directory, its settings, its process, and the promotions that it has logged.
    private func state(of server: PostgresServer) -> @Sendable () throws -> String {
        let script = """
            stat -c %i "$0"; cat "$0/postgresql.auto.conf"; head -1 "$0/postmaster.pid"
            cat "$0"*.log | grep -c 'pg_promote(wait'
            """
        return { [data = server.directory] in try Program("sh", "-c", script, data).output }
    }

    /// The epoch ends whenever the shell condition holds, so the work succeeds only if it never asks at such a moment.
    private func finish(through condition: String, on server: PostgresServer, _ work: () async throws -> Void)
        async throws
    {
        let command = ["env", "data=\(server.directory)", "dsn=\(server.place())", "sh", "-c", condition]
        let epochGuard = EpochGuard { (try? Program(command).status) == 1 ? nil : "the epoch has ended halfway" }
        try await epochGuard.apply(to: work)
        #expect(epochGuard.pastRefusal == nil)
    }

    @Test func promotionEndsWithItsEpoch() async throws {
        let server = try PostgresServer(following: try PostgresServer(), settings: ["log_statement": "all"])
        let promote = try step(.promote(after: nil), on: server)
        let state = state(of: server)
        try await StepContract.verify("postgres.promote", directories: host.directories, state: state, step: promote)
    }

    @Test func promotionStopsWaitingForAnUnreachableServer() async throws {
        let promotion = Promotion(at: "host=\(host.scratch.path)", note: {}, report: host.printed.add)
        let epochGuard = EpochGuard { [printed = host.printed] in printed.text.isEmpty ? nil : "ended" }
        await #expect(throws: PostgresFailure(.unusable, "ended")) {
            try await epochGuard.apply { _ = try await promotion.run(wasRequested: false) }
        }
    }

    @Test func fenceAndUnfenceEndWithTheirEpoch() async throws {
        let server = try PostgresServer(settings: ["log_statement": "all"])
        let fence = try step(.fence(stops: false), on: server)
        try await StepContract.verify("postgres.fence", state: state(of: server), step: fence)
        let unfence = try step(.unfence(isAlone: true), on: server)
        try await StepContract.verify("postgres.unfence", state: state(of: server), step: unfence)
        try server.execute("CREATE TABLE writable ()")
    }

    @Test func followEndsWithItsEpoch() async throws {
        let (old, new) = try await host.diverged()
        let server = try PostgresServer(following: new)
        try server.execute("ALTER SYSTEM SET primary_conninfo = ''", "SELECT pg_reload_conf()")
        try #require(try await eventually { try server.execute("SELECT count(*) FROM pg_stat_wal_receiver") == "0" })
        old.remove()
        let follow = try step(.follow, on: server, source: new)
        try await StepContract.verify("postgres.follow", state: state(of: server), step: follow)
        try await host.requireEqual(server, new)
    }

    @Test func rejoinEndsWithItsEpoch() async throws {
        let (old, new) = try await host.diverged()
        let rejoin = try step(.rejoin(keeping: "7"), on: old, source: new)
        try await StepContract.verify("postgres.rejoin", state: state(of: old), step: rejoin)
        try await host.requireEqual(old, new)
        let rows = try Program("sh", "-c", "cat \(old.directory).rejoin/before-*.sql").output
        #expect(rows.ranges(of: "\nINSERT").count == 7, "\(rows)")
    }

    @Test func switchAndUndoEndWithTheirEpoch() async throws {
        let site = try RestoreSite()
        let backups = try site.backups()
        try site.backUp()
        let copy = try await site.restore(backups)
        try await site.order()
        try await StepContract.verify("backup.switch", copy: "a", state: state(of: site.server)) {
            _ = try await backups.switchOver(to: copy, $0)
        }
        #expect(try site.orders() == "100")
        try await StepContract.verify("backup.undo", copy: "a", state: state(of: site.server)) {
            _ = try await backups.undoSwitch(to: copy, $0)
        }
        #expect(try site.orders() == "101")
    }

    @Test func fenceNeverLeavesAMarkedServerWritable() async throws {
        let server = try PostgresServer()
        let halfway = "grep -q fenced $data/postgresql.auto.conf && grep -qs ^ready $data/postmaster.pid || exit 1"
        try await finish(through: halfway, on: server) {
            try await step(.fence(stops: true), on: server)(host.context())
        }
    }

    @Test(arguments: ["on", "off"]) func rejoinNeverLeavesHalfOfTheData(hints: String) async throws {
        let settings = ServerHost.hints.merging(["wal_log_hints": hints]) { $1 }
        let (old, new) = try await host.diverged(settings: settings, alone: 0)
        try await finish(through: "[ -e $data.rejoin/rewinding ] || [ ! -e $data ]", on: old) {
            try await step(.rejoin(keeping: nil), on: old, source: new)(host.context())
        }
    }

    @Test(arguments: [false, true]) func switchNeverLeavesProductionMissingOrClosed(isDump: Bool) async throws {
        let site = try RestoreSite()
        let backups = try site.backups()
        if isDump { try site.backUp("pg_dump -Fc -f one.dump") } else { try site.backUp() }
        let copy = try await site.restore(backups)
        let halfway = isDump ? #"! psql -Xd "$dsn" -c ''"# : "[ ! -e $data ]"
        let complete =
            isDump ? #"psql -Xld "$dsn" | grep -q _before_"# : "[ -e $data.restore/*/original -a -e $data/*.pid ]"
        try await finish(through: "\(halfway) || \(complete)", on: site.server) {
            _ = try await backups.switchOver(to: copy, site.context())
        }
        try await finish(through: halfway, on: site.server) {
            _ = try await backups.undoSwitch(to: copy, site.context())
        }
    }

    @Test func restoreThatOutlastsItsEpochRemovesItsCopy() async throws {
        let site = try RestoreSite()
        try site.backUp()
        let copy = "\(site.path("restore"))/main+a"
        let epochGuard = EpochGuard { FileManager.default.fileExists(atPath: "\(copy)/data") ? "ended" : nil }
        let failure = await #expect(throws: PortError.self) {
            try await epochGuard.apply { _ = try await site.restore(try site.backups()) }
        }
        #expect(failure?.code == .rejected && failure?.isWorthless == false, "the backup is not to blame")
        #expect(!FileManager.default.fileExists(atPath: copy))
    }
}
