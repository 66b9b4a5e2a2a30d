import Domain
import DriverFixtures
import Foundation
import HTTP
import Ports
import PostgreSQL
import TestSupport
import Testing

@testable import AgentFile
@testable import ConfigurationFile
@testable import Driver
@testable import PostgresDriver
@testable import PostgresFixtures

/// The promotion of a real standby, behind a Patroni API that misbehaves (safety contract, 3.21). `deploy/dev/suite patroni`
/// tests every step with the real one.
@Suite(aFewAtOnce) struct PatroniTests {
    private let scratch: Scratch
    private let source: PostgresServer
    private let server: PostgresServer

    init() throws {
        (scratch, source) = (try Scratch(), try PostgresServer())
        server = try PostgresServer(following: source)
    }

    /// It has no leader at first, refuses two patches, and acts on the third one late.
    private static let standIn = """
        import http.server, json, subprocess, sys, threading
        file, place, configuration = sys.argv[1], sys.argv[2], json.loads(sys.argv[3])
        status, others = configuration.pop("status", {}), configuration.pop("others", [])
        refusals, leaders = [409, 503], ["replica", "standby_leader"]
        class Patroni(http.server.BaseHTTPRequestHandler):
            def answer(self, status, body):
                self.send_response(status); self.send_header("content-length", len(body)); self.end_headers()
                self.wfile.write(body.encode())
            def do_GET(self):
                if self.path == "/config": return self.answer(200, json.dumps(configuration))
                if self.path == "/patroni": return self.answer(200, json.dumps(status))
                role = leaders.pop(0) if leaders[1:] else leaders[0]
                self.answer(200, json.dumps({"members": [{"name": "one", "role": role, "api_url": url + "/patroni"}] + others}))
            def do_PATCH(self):
                change = json.loads(self.rfile.read(int(self.headers["content-length"])))
                if self.headers["authorization"] != "Basic YTpi": return self.answer(401, "no auth header received")
                if refusals: return self.answer(refusals.pop(0), "")
                configuration.update(change)
                if configuration["standby_cluster"] is None: del configuration["standby_cluster"]
                with open(file, "a") as log: print(json.dumps(change), file=log)
                threading.Timer(0.3, subprocess.run, [["psql", place, "-c", "SELECT pg_promote()"]]).start()
                self.answer(200, json.dumps(configuration))
            def log_message(self, *_): pass
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Patroni)
        url = f"http://127.0.0.1:{server.server_port}"
        print("listening", server.server_port, flush=True)
        server.serve_forever()
        """

    private func withPromotion(
        configuration more: String = "",
        after end: LogPosition? = nil,
        _ body: ((StepContext) async throws -> Void) async throws -> Void
    ) async throws {
        try await withDriver(configuration: more) { driver in
            try await body { try await driver.work(.promote(after: end), for: $0).run() }
        }
    }

    /// The keys `status` and `others` are the stand-in's answer to /patroni, and its further members.
    private func withDriver(configuration more: String, _ body: (PatroniPostgres) async throws -> Void) async throws {
        let configuration = #"{"standby_cluster": {"host": "east", "restore_command": "fetch"}\#(more)}"#
        let arguments = ["-c", Self.standIn, scratch.file("patches"), server.place(), configuration]
        let api = try ServerProcess(python, arguments, log: URL(filePath: scratch.file("log")))
        defer { api.stop() }
        try #require(await eventually { scratch.text("log")?.hasSuffix("\n") == true })
        let port = try #require(scratch.text("log")?.split(whereSeparator: \.isWhitespace).last)
        let file =
            "{name: one, postgresql: {data_dir: \(server.directory), listen: '127.0.0.1:\(server.port)', authentication: {superuser: {username: postgres}}}, restapi: {listen: '127.0.0.1:\(port)', auth: 'a:b'}}"
        try scratch.write("patroni.yml", file)
        var patroni = PatroniDefinition(
            config: ConfiguredPath(scratch.file("patroni.yml")),
            source: .init(hosts: ["east"], port: nil),
            user: "postgres"
        )
        patroni.source.slot = "other"
        let database = ConfiguredDatabase(
            DatabaseDefinition(dsnVariable: "DSN"),
            named: "main",
            environment: ["DSN": server.place()]
        )
        try await body(PatroniPostgres(database, on: patroni, over: WebClient()))
    }

    private var patches: @Sendable () -> String? { { [scratch] in scratch.text("patches") } }

    @Test func aPromotionOutlastsRefusalsAndEndsWithItsEpoch() async throws {
        try await withPromotion { try await StepContract.verify("postgres.promote", state: patches, step: $0) }
        let patch = try JSONDecoder().decode(JSON.self, from: Data(try #require(patches()).utf8))
        #expect(patch["slots"] == ["other": ["type": "physical"]])
        #expect(patch["holdfast"]?["standby_cluster"] == ["restore_command": "fetch"])
        #expect(try ServerState(of: server.place(), writes: true, within: .seconds(30)).writing != nil)
    }

    @Test(arguments: [false, true]) func aSuccessorThatWasPromotedWithLessWALFailsTheStep(isRestarted: Bool)
        async throws
    {
        try await withPromotion { promote in
            let variables = [
                "HOLDFAST_EXECUTION": "app-7", "HOLDFAST_APPLICATION": "app", "HOLDFAST_EPOCH": "2",
                "HOLDFAST_STEP": "promote",
            ]
            try await promote(StepContext("main", environment: variables) { _ in })
            if isRestarted { try ServerHost().control(server, "restart").expectSuccess() }
            let failure = await #expect(throws: PortError.self) {
                try await promote(
                    StepContext("main", settings: [DatabaseMember.judgedPosition: "FF/0"], environment: variables) {
                        _ in
                    }
                )
            }
            #expect(failure?.message.contains("more is lost than announced") == true)
        }
    }

    @Test func aLeaderThatHasLostItsSourceIsPromotedThoughItReportsAnOlderTimeline() async throws {
        let successor = try PostgresServer(following: source)
        try server.execute("ALTER SYSTEM SET primary_conninfo = '\(successor.place())'", "SELECT pg_reload_conf()")
        try #require(try await eventually { try successor.execute("SELECT count(*) FROM pg_stat_replication") == "1" })
        try successor.execute("SELECT pg_promote()", "CREATE TABLE orders ()")
        try #require(try await eventually { try server.execute("SELECT to_regclass('orders')") == "orders" })
        try server.execute("ALTER SYSTEM SET primary_conninfo = ''", "SELECT pg_reload_conf()")
        try #require(
            try await eventually { try ReplicationState(of: server.place(), within: .seconds(30)).timeline == 1 }
        )
        try await withPromotion { promote in
            try await promote(StepContext("main", settings: [DatabaseMember.judgedTimeline: "2"]) { _ in })
        }
        #expect(patches() != nil)
    }

    @Test func aPlannedPromotionWaitsForALaggingReplicaButNotForEver() async throws {
        let replica = try PostgresServer(following: source)
        try replica.execute("ALTER SYSTEM SET primary_conninfo = ''", "SELECT pg_reload_conf()")
        try #require(try await eventually { try replica.execute("SELECT count(*) FROM pg_stat_wal_receiver") == "0" })
        try source.execute("CREATE TABLE orders ()")
        let end = try #require(LogPosition(try source.execute("SELECT pg_current_wal_flush_lsn()")))
        let entry =
            #"{"name": "two", "api_url": "", "state": "running", "host": "127.0.0.1", "port": \#(replica.port)}"#
        try await withPromotion(configuration: #", "others": [\#(entry)]"#, after: end) { promote in
            let waited = try await ContinuousClock().measure { try await promote(StepContext("main") { _ in }) }
            #expect(waited >= .seconds(3) && patches() != nil)
        }
    }

    @Test(arguments: [
        ("", true), (#", "pause": true"#, false), (#", "state": "starting""#, false),
        (#", "failsafe_mode_is_active": true"#, false),
    ])
    func aClusterThatElectsNoLeaderIsLost(status: String, isLost: Bool) async throws {
        let more =
            #", "ttl": 0, "loop_wait": 0, "others": [{"name": "two", "api_url": ""}], "status": {"cluster_unlocked": true\#(status)}"#
        try await withDriver(configuration: more) { driver in
            let check = AssignedCheck.sample(
                "postgres",
                ["database": "main", "supervise": true],
                id: "db",
                timeout: .seconds(20)
            )
            #expect(await driver.observeServer(for: check).serverFault == nil)
            // The peers show that the cluster's timings have been read.
            try #require(await eventually { await driver.describe(for: nil).member?.peers == ["two"] })
            _ = await driver.describe(for: nil)
            #expect((await driver.observeServer(for: check).serverFault == .lost) == isLost)
        }
    }

    @Test(
        arguments: [
            (#", "pause": true"#, [:], "Patroni is paused"),
            (#", "holdfast": {"epoch": 3, "at": 9000000000000}"#, [:], "epoch 3 has changed"),
            ("", [DatabaseMember.judgedPosition: "FF/0"], "more would be lost than announced"),
            ("", [DatabaseMember.judgedTimeline: "7"], "the move was judged on timeline 7"),
        ] as [(String, [String: String], String)]
    )
    func anUnsafePromotionIsRefused(configuration: String, settings: [String: String], reason: String) async throws {
        try await withPromotion(configuration: configuration) { promote in
            let failure = await #expect(throws: PortError.self) {
                let variables = [
                    "HOLDFAST_EXECUTION": "app-7", "HOLDFAST_APPLICATION": "app", "HOLDFAST_EPOCH": "2",
                    "HOLDFAST_STEP": "promote",
                ]
                try await promote(StepContext("main", settings: settings, environment: variables) { _ in })
            }
            #expect(failure?.message.contains(reason) == true, "\(String(describing: failure))")
        }
        #expect(patches() == nil)
    }
}
