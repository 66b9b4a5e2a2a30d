import AgentState
import Domain
import DriverFactory
import Host
import TestSupport
import Testing

@testable import Driver

/// Backups that Holdfast takes, with the real restic (safety contract, 3.16).
struct TakeTests {
    let host: RestoreHost
    var home: String { host.scratch.path }

    init() async throws {
        host = try RestoreHost()
        try await host.sh("mkdir bin data; echo secret >password; echo 1 >data/value")
    }

    func repository(_ name: String) -> String {
        let environment = "{RESTIC_CACHE_DIR: \(home)/cache, PATH: '\(home)/bin:/usr/bin:/bin'}"
        return "{repository: \(home)/\(name), password_file: password, environment: \(environment)}"
    }

    func configure(_ take: String, in name: String = "east") throws {
        try host.configure("{files: {path: data, restic: \(repository(name))}, take: {\(take)}}")
    }

    /// For a shell.
    static let agent = #""$(dirname "$(readlink /proc/$PPID/exe)")/holdfast-agent""#

    func restic(_ name: String) -> String { "restic --no-cache -r \(name) -p password" }

    func take(_ options: String = "") async throws -> String {
        try #require(try await host.succeed("take \(options)")["backup"])
    }

    func judge() async throws -> BackupJudgement {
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

    @Test func backupFromAFastClockIsNotTheLatest() async throws {
        try configure("")
        let first = try await take("--init")
        try await host.sh("faketime -f +200 \(Self.agent) backup take main --config agent.yaml")
        let last = try await take()
        #expect(try await judge().points.map(\.backup) == [first, last])
    }

    /// The lock outlasts an immediate retry, as that of a slower set in the same repository does.
    @Test func postponedRetentionWaitsForALock() async throws {
        try configure("every: 1h, retention: {daily: 1}")
        _ = try await take("--init")
        _ = try host.scratch.script(
            "bin/restic",
            """
            [ "$1" = check ] && [ "$(echo >>\(home)/tries; wc -l <\(home)/tries)" -le 3 ] || exec /usr/bin/restic "$@"
            echo 'repository is already locked' >&2; exit 1
            """
        )
        let records = BackupRecords(of: "main", in: host.directories)
        for expected in [2, 1] {
            var record = records.take
            (record.takenAt, record.maintainedAt) = (nil, Timestamp(milliseconds: 0))
            try records.store(record)
            try await host.sh("rm -f tries")
            _ = try await take("--if-due")
            #expect(try await judge().points.count == expected)
        }
    }

    @Test func refilledRepositoryHasNoMisdatedBackup() async throws {
        try configure("copies: [\(repository("west"))]")
        var names = [try await take("--init"), try await take()]
        try await host.sh("rm -r east")
        names += [try await take("--init"), try await take()]
        #expect(try await judge().points.map(\.backup) == names)
    }

    @Test func anotherPlansCopyIsLeftAlone() async throws {
        let settings = "retention: {daily: 1}, copies: [\(repository("shared"))]"
        try configure(settings)
        let theirs = try await take("--init")
        try await host.sh("rm -r state")
        try configure("", in: "west")
        _ = try await take("--init")

        try configure(settings, in: "west")
        await host.fail("take --take-over", with: "name a separate repository")
        try await host.succeed("expire")

        #expect(try await !judge().points.map(\.backup).contains(theirs))
        try configure("", in: "shared")
        #expect(try await judge().skipped.map(\.reason) == ["it is of other data than this host has backed up"])
        try await host.sh("rm -r state")
        #expect(try await judge().points.map(\.backup) == [theirs])
    }

    @Test func newHostRefillsALostRepositoryFromItsCopy() async throws {
        try configure("copies: [\(repository("west"))]")
        let first = try await take("--init")
        try await host.sh("rm -r state east")
        let second = try await take("--init --take-over")
        #expect(try await judge().points.map(\.backup) == [first, second])
    }

    @Test func resticSettingsOfTheShellAreIgnored() async throws {
        try configure("")
        try await host.sh(
            "RESTIC_PASSWORD_COMMAND=false RESTIC_REPOSITORY_FILE=other RESTIC_HOST=other RESTIC_COMPRESSION=wrong \(Self.agent) backup take main --init --config agent.yaml"
        )
        #expect(try await judge().points.count == 1)
    }

    @Test func copyInS3ExpiresAndRestoresAfterTheHostIsLost() async throws {
        // `LocalAWS` refuses the streaming signatures that restic uses over plain HTTP.
        let port: UInt16 = freePort()
        let moto = BackupTool(Command([venvPython, "-m", "moto.server", "-H", "127.0.0.1", "-p", "\(port)"]))
        let server: Task<Void, Never> = Task { _ = try? await moto.output(atMost: 0) }
        defer { server.cancel() }
        try await host.sh("until curl -s --noproxy '*' http://127.0.0.1:\(port); do sleep 0.2; done")
        let keys = "AWS_ACCESS_KEY_ID: test, AWS_SECRET_ACCESS_KEY: test"
        let environment = "{RESTIC_CACHE_DIR: \(home)/cache, \(keys)}"
        let bucket =
            "{repository: 's3:http://127.0.0.1:\(port)/acme/shop', password_file: password, environment: \(environment)}"
        try configure("retention: {daily: 1}, copies: [\(bucket)]")
        _ = try await take("--init")
        try await host.sh("echo 2 >data/value")
        let newest = try await take()
        try await host.succeed("expire")

        try await host.sh("rm -r east state cache")
        try host.configure("{files: {path: data, restic: \(bucket)}, take: {}}")
        #expect(try await judge().points.map(\.backup) == [newest])
        let copy = try #require(try await host.succeed("restore")["connection"])
        #expect(try await host.sh("cat \(copy)/value") == "2")
    }

    @Test func backupAfterASwitchDoesNotWaitForARetry() async throws {
        try configure("every: 1d")
        _ = try await take("--init")
        try await host.succeed("restore")
        try await host.sh("mv east lost")
        for _ in 1...7 { await host.fail("take", with: "--init") }
        try await host.sh("mv lost east")
        #expect(try await host.succeed("take --if-due")["backup"] == nil)
        try await host.succeed("switch")
        _ = try await take("--if-due")
    }

    @Test func incompleteSwitchFailsTheCheckWithItsRemedy() async throws {
        try configure("every: 1d, allow_local: true")
        _ = try await take("--init")
        try await host.succeed("restore --copy a")
        #expect(try await host.crash("switch --copy a"))
        let remedy = "finish it with holdfast-agent backup switch main"
        #expect(try await judge().problems.joined().contains(remedy))
        await host.fail("take", with: remedy)
        try await host.succeed("switch --copy a")
        #expect(try await judge().problems == [])
    }

    @Test func pgBackRestCopiesWithoutTakeAreRefused() async throws {
        try host.configure("{pgbackrest: {stanza: main, copies: [2]}}")
        await host.fail("take", with: "pgbackrest.copies works only with take")
    }
}
