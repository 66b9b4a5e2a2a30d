import Domain
import Driver
import DriverFactory
import TestSupport
import Testing

/// The contract between the agent and a backup command.
struct CommandTests {
    private let host: RestoreHost

    init() throws {
        host = try RestoreHost()
        try host.configure("{command: {run: [./store]}}")
    }

    /// The cases take precedence over those of a store that works.
    private func store(_ cases: String) throws {
        let script: String = """
            cd \(host.scratch.path)
            echo "$1|$HOLDFAST_BACKUP|$HOLDFAST_UNTIL|$HOLDFAST_COPY|$HOLDFAST_CONNECTION|$HOLDFAST_QUERY" >> calls
            point() { echo "::backup name=b$1 time=$(date -ud "@$((now - $1 * 3600))" +%FT%TZ) bytes=$2"; }
            now=$(date +%s)
            case $1 in
                \(cases);;
                list) echo ::backup name=one time=2020-01-01T00:00:00Z until=2020-01-03T00:00:00Z;;
                restore) echo ::progress 1 4; echo ::output connection=here;;
            esac
            """
        _ = try host.scratch.script("store", script)
    }

    @Test func verbsGetTheDocumentedVariablesInOrder() async throws {
        try store("switch) echo ::output kept=there")
        let restore: RestoreHost.Run = try await host.succeed(
            "restore --copy a --to 2020-01-02T00:00:00Z --query '$x; y'"
        )
        #expect(restore.text.contains("restoring: 25 %"))
        #expect(try await host.succeed("switch")["kept"] == "there")
        for command in ["undo", "discard --delete-kept"] { try await host.succeed(command) }
        let expected: String = """
            list|||||
            check|one||||
            discard|||a||
            restore|one|2020-01-02T00:00:00.000Z|a||
            verify|||a|here|
            verify|||a|here|$x; y
            switch|||a|here|
            undo|||a|here|
            discard|||a|here|
            """
        #expect(try await host.sh("cat calls") == expected)
    }

    @Test(arguments: [
        ("list) echo ::backup name=one time=noon", "write ::backup name=NAME"),
        ("list) point 1 -5", "write ::backup name=NAME"),
        ("list) point 1 5; point 1 5", "give each backup its own name"),
        ("check) echo ::output bytes=much", "print a whole number"),
        ("check) echo ::output bytes=18446744073709551615; echo ::output directory=$PWD", "are needed there"),
        ("restore) true", "print ::output connection="),
        ("restore) echo no licence; exit 4", "restore: exit code 4: no licence"),
    ])
    func violationIsRefusedWithItsFix(cases: String, message: String) async throws {
        try store(cases)
        await host.fail("restore", with: message)
        #expect(try host.phases != [.verified])
    }

    @Test(arguments: [("list) exit 1", true), ("check) exit 1", true), ("list) exit 65", false)])
    func onlyADataErrorCountsAgainstTheBackups(cases: String, isOurs: Bool) async throws {
        try store(cases)
        let fault: BackupFault? = await #expect(throws: BackupFault.self) { try await host.judge() }
        #expect(fault?.isOurs == isOurs)
    }

    @Test(arguments: [
        ("true", "there is no backup"), ("point 9 9", "a restore would lose 9h"),
        ("point 1 9", "restores reach back only"),
        ("point 9 9; point 1 9; point 0 4", "b0 is suspect: it has 4 bytes"),
        ("point 5 9; point 3 9; point 1 9", "just before the next backup"),
        ("point 9 9; point 1 9; point -1 9", "b-1 is suspect: it has a time in the future"),
    ])
    func checkReportsEachExceededLimit(list: String, problem: String) async throws {
        try store("list) \(list)")
        let problems: [String] = try await host.judge(by: BackupLimits(age: .seconds(7200), depth: .seconds(14_400)))
            .problems
        #expect(problems.map { $0.hasPrefix(problem) } == [true], "\(problems)")
    }

    @Test func commandWithoutSwitchIsNeverAskedToSwitch() async throws {
        try host.configure("{command: {run: [./store], switches: false}}")
        try store("switch) true")
        try await host.succeed("restore")
        await host.fail("switch", with: "allows no switch")
        #expect(try host.phases == [.verified])
    }

    @Test func slowVerificationRunsOnceAcrossChecks() async throws {
        try store("check) until [ -e go ]; do sleep 0.05; done; echo bad checksum; exit 65")
        let backups = BackupSet(try host.definition.makeDriver(named: "main"))
        func judge() async -> BackupJudgement? {
            try? await backups.judge(by: BackupLimits(), within: .seconds(1)).get()
        }
        #expect(await eventually { await judge()?.summary.hasSuffix("one is still being verified") == true })
        try host.scratch.write("go", "")
        #expect(await eventually { await judge()?.problems.first?.hasSuffix("bad checksum") == true })
        #expect(try await host.sh("grep -c ^check calls") == "1")
    }
}
