import AgentState
import Domain
import Driver
import DriverFactory
import Host
import TestSupport
import Testing

/// Backups that Holdfast takes, with the real restic (safety contract, 3.16).
struct TakeTests {
    private let host: RestoreHost
    private var home: String { host.scratch.path }

    init() async throws {
        host = try RestoreHost()
        try await host.sh("mkdir bin data; echo secret >password; echo 1 >data/value")
    }

    private func repository(_ name: String) -> String {
        let environment = "{RESTIC_CACHE_DIR: \(home)/cache, PATH: '\(home)/bin:/usr/bin:/bin'}"
        return "{repository: \(home)/\(name), password_file: password, environment: \(environment)}"
    }

    private func configure(_ take: String, in name: String = "east") throws {
        try host.configure("{files: {path: data, restic: \(repository(name))}, take: {\(take)}}")
    }

    private func restic(_ name: String) -> String { "restic --no-cache -r \(name) -p password" }

    private func take(_ options: String = "") async throws -> String {
        try #require(try await host.succeed("take \(options)")["backup"])
    }

    private func judge() async throws -> BackupJudgement {
        try await BackupSet(host.definition.makeDriver(named: "main"), in: host.directories)
            .judge(by: BackupLimits(), within: .seconds(120)).get()
    }

    @Test func onlyCompleteBackupsOfTheCurrentHostCount() async throws {
        try configure("every: 1h, allow_local: true")
        await host.fail("take", with: "--init")
        let first = try await take("--init")
        #expect(try await host.succeed("take --if-due")["backup"] == nil)

        _ = try host.scratch.script("bin/restic", #"/usr/bin/restic "$@" || exit; [ "$1" != backup ] || exit 3"#)
        await host.fail("take", with: "3")
        let judgement = try await judge()
        #expect(judgement.points.map(\.backup) == [first])
        #expect(judgement.problems.joined().contains("the last backup.take failed"))

        try await host.sh("rm bin/restic; mv state old")
        await host.fail("take", with: "--take-over")
        _ = try await take("--take-over")
        try await host.sh("rm -r state; mv old state")
        await host.fail("take", with: "is another host's")
    }

    @Test func retentionWaitsForCopiesAndKnowsOfRemoteDrills() async throws {
        let settings = "every: 1h, retention: {daily: 1}, copies: [\(repository("west"))]"
        try configure(settings)
        let verified = try await take("--init")
        try await host.sh("\(restic("east")) backup --tag mine $PWD/data")
        try configure("", in: "west")
        #expect(try await host.succeed("test")["backup"] == verified)

        try configure(settings)
        try await host.sh("mv west lost; echo 2 >data/value")
        for _ in 1...2 { await host.fail("take", with: "the backup is complete, but the copy") }
        #expect(try await !host.succeed("expire --dry-run").text.contains("delete"))
        try await host.sh("mv lost west; echo 3 >data/value")
        let newest = try await take()
        try await host.succeed("expire")

        #expect(try await judge().points.map(\.backup) == [verified, newest])
        #expect(try await judge().problems.joined().hasPrefix("every repository is on this host"))
        #expect(try await host.sh("\(restic("east")) dump --tag mine latest $PWD/data/value") == "1")
        #expect(
            try await host.sh("\(restic("west")) dump --tag holdfast-data,backup=\(newest) latest $PWD/data/value")
                == "3"
        )
        try configure("", in: "west")
        #expect(try await judge().points.map(\.backup) == [verified, newest])
    }

    @Test func backupOfACutOffPredecessorIsNoRecoveryPoint() async throws {
        let (east, west) = ("copies: [\(repository("west"))]", "copies: [\(repository("east"))]")
        try configure(east)
        let first = try await take("--init")
        try await host.sh("mv state old")
        try configure("", in: "west")
        let second = try await take("--take-over")
        try await host.sh("mv state new; mv old state")
        try configure("")
        _ = try await take()

        try configure(east)
        await host.fail("take", with: "is another host's")
        try await host.sh("rm -r state; mv new state")
        try configure(west, in: "west")
        let third = try await take()
        #expect(try await judge().points.map(\.backup) == [first, second, third])
    }

    @Test func damagedRepositoryStopsRetentionAndKeepsFailing() async throws {
        try configure("")
        let sound = try await take("--init")
        try await host.sh("head -c 100000 /dev/urandom >data/large")
        _ = try await take()
        try await host.sh("rm $(ls -S east/data/*/* | head -n 1)")
        try configure("retention: {daily: 1}")
        await host.fail("take", with: "restic check")
        try configure("")
        await host.fail("take", with: "restic check")
        try await host.succeed("restore --to \(sound)")
    }

    @Test func killAfterAnyWriteLeavesARestorableBackup() async throws {
        try configure("retention: {daily: 1}")
        _ = try await take("--init")
        for (write, value) in [("holdfast-data", "1"), ("holdfast-manifest", "2"), ("forget", "2")] {
            _ = try host.scratch.script(
                "bin/restic",
                #"/usr/bin/restic "$@" || exit; case "$*" in *\#(write)*) kill -KILL $AGENT;; esac"#
            )
            try await host.sh("echo 2 >data/value")
            #expect(await host.attempt("take").end == .signalled(9))
            try await host.sh("rm bin/restic")
            let copy = try #require(try await host.succeed("restore --copy \(write)")["connection"])
            #expect(try await host.sh("cat \(copy)/value") == value)
        }
        #expect(try await host.sh("ls east/snapshots | wc -l") == "2")
    }

    @Test func dumpBringsItsRolesToANewServer() async throws {
        let disk = try SmallDisk(at: home, size: "1g")
        defer { disk.remove() }
        let bin = try await host.sh("ls -d /usr/lib/postgresql/*/bin | tail -1")
        let owner = "setpriv --reuid postgres --regid postgres --clear-groups"
        let options = "-c listen_addresses= -k \(home) -c fsync=off"
        let start = try host.scratch.script(
            "start",
            "\(owner) \(bin)/pg_ctl -D \(home)/pg -l \(home)/log -o '\(options)' start"
        )
        let stop = try host.scratch.script("stop", "\(owner) \(bin)/pg_ctl -D \(home)/pg stop")
        defer { _ = try? Program(stop) }
        let (create, psql) = ("\(owner) \(bin)/initdb -N pg; \(start)", "psql -XAt -h $PWD -U postgres")
        try await host.sh(
            """
            chown postgres .; echo secret >password; echo host=$PWD user=postgres >dsn; \(create)
            \(psql) -c "CREATE ROLE app LOGIN PASSWORD 'x'" -c 'CREATE DATABASE shop OWNER app'
            \(psql) -U app shop -c 'CREATE TABLE orders AS SELECT generate_series(1, 100)'
            """
        )
        try host.scratch.write(
            "agent.yaml",
            """
            controllers: []
            state_dir: state
            runtime_dir: run
            databases:
              main: {dsn_file: dsn, server: {application: shop, data: pg, programs: \(bin), start: [\(start)], stop: [\(stop)]}}
            backups:
              main:
                restic: \(repository("east"))
                restore: {replaces: main, database: shop, programs: \(bin), scratch: \(home)}
                take: {every: 10m}
            """
        )
        let name = try await take("--init")
        #expect(try await host.succeed("test")["comparison"] == "matches production")

        // pg_dump fails after it has written the schema.
        let file = try await host.sh("\(psql) shop -c \"SELECT pg_relation_filepath('orders')\"")
        try await host.sh("\(stop); rm pg/\(file); \(start)")
        await host.fail("take", with: "orders")

        try await host.sh("\(stop); rm -r pg state .holdfast-access-*; \(create)")
        #expect(try await host.succeed("restore")["backup"] == name)
        try await host.succeed("switch")
        #expect(try await host.sh("\(psql) -U app shop -c 'SELECT count(*) FROM orders'") == "100")
    }
}
