import ConfigurationFile
import Domain
import Foundation
import Host
import Ports
import Synchronization
import TestSupport
import Testing

@testable import Hooks
@testable import HostFixtures

struct LocalHookRunnerTests {
    private let scratch: Scratch
    private let key = HookKey(execution: "printapp-7", step: "promote", attempt: 1)

    init() throws { scratch = try Scratch() }

    /// Runs on the ledger in `ledger`, as every agent process of this test does.
    private func runner(
        _ script: String,
        inspect: String? = nil,
        timeout: Duration = .seconds(60),
        stopGrace: Duration = .milliseconds(100)
    ) async throws -> LocalHookRunner {
        let hook = HookDefinition(
            command: ["sh", "-c", script],
            timeout: ConfiguredDuration(timeout),
            inspect: inspect.map { ["sh", "-c", $0] },
            stopGrace: ConfiguredDuration(stopGrace)
        )
        return try await LocalHookRunner(definitions: ["promote": hook], ledger: scratch.file("ledger"), log: testLog)
    }

    private func makeRequest(
        _ purpose: HookRequest.Purpose = .run,
        key: HookKey? = nil,
        hook: HookName = "promote",
        parameters: [String: String] = [:],
        timeout: Duration = .seconds(60),
        ledger: HookLedgerID? = nil
    ) -> HookRequest {
        HookRequest(
            key: key ?? self.key,
            purpose: purpose,
            term: 4,
            application: "printapp",
            epoch: 9,
            hook: hook,
            parameters: parameters,
            timeout: timeout,
            ledger: ledger
        )
    }

    private var runs: Int { scratch.text("runs")?.split(separator: "\n").count ?? 0 }
    private var countRun: String { "echo x >>\(scratch.file("runs"));" }

    /// A failover must not depend on a log that somebody else has let grow.
    @Test func hooksRunOnceOnAFullDiskToo() async throws {
        let small = try SmallDisk(at: scratch.path, size: "1m")
        defer { small.remove() }
        let outside = try Scratch()
        let script = "echo x >>\(outside.file("runs"))"
        let first = try await runner(script)
        try small.fill()
        let keys = (1...10).map { HookKey(execution: "printapp-7", step: StepID("step-\($0)"), attempt: 1) }
        for key in keys {
            #expect(await first.carryOut(makeRequest(key: key)) { _ in }.state == .succeeded(outputs: [:]))
        }
        // The next process of the agent knows them.
        let second = try await runner(script)
        for key in keys {
            #expect(await second.carryOut(makeRequest(key: key)) { _ in }.state == .succeeded(outputs: [:]))
        }
        #expect(outside.text("runs")?.split(separator: "\n").count == keys.count)
    }

    @Test func theRequestReachesTheCommandAsEnvironment() async throws {
        let runner = try await runner("env | grep ^HOLDFAST_ | grep -v ^HOLDFAST_LONG_TESTS= | sort")
        let lines = Mutex("")
        let status = await runner.carryOut(makeRequest(parameters: ["replica-lag": "5 m\n$(id)"])) { piece in
            lines.withLock { $0 += piece.text }
        }
        #expect(status.state == .succeeded(outputs: [:]))
        #expect(
            lines.withLock { $0 } == """
                HOLDFAST_APPLICATION=printapp
                HOLDFAST_ATTEMPT=1
                HOLDFAST_EPOCH=9
                HOLDFAST_EXECUTION=printapp-7
                HOLDFAST_HOOK=promote
                HOLDFAST_REPLICA_LAG=5 m
                HOLDFAST_STEP=promote
                HOLDFAST_TERM=4

                """
        )
    }

    @Test func outputsAndTheReasonOfAFailureAreRead() async throws {
        let good = try await runner("echo '::output lsn=0/16B3740'; echo '::output lsn = 1 '; echo '::output bad'")
        #expect(await good.carryOut(makeRequest()) { _ in }.state == .succeeded(outputs: ["lsn": "1"]))
        let bad = try await runner("echo one; echo 'no space left' >&2; echo; exit 3")
        let other = HookKey(execution: "printapp-7", step: "promote", attempt: 2)
        let state = await bad.carryOut(makeRequest(key: other)) { _ in }.state
        #expect(state == .failed(exitCode: 3, summary: "no space left"))
        let mute = try await runner("exit 4")
        let third = HookKey(execution: "printapp-7", step: "promote", attempt: 3)
        let silence = await mute.carryOut(makeRequest(key: third)) { _ in }.state
        #expect(silence == .failed(exitCode: 4, summary: "it printed nothing"))
    }

    @Test func theLastLinesAreKnownAlsoToALaterAgent() async throws {
        let runner = try await runner("seq 100000; echo; echo 'no space left'; exit 3")
        let printed = await runner.carryOut(makeRequest()) { _ in }.printed
        #expect(printed.suffix(2) == ["100000", "no space left"])
        #expect((500...4096).contains(printed.joined(separator: "\n").utf8.count))
        let successor = try await self.runner("exit 1")
        #expect(await successor.carryOut(makeRequest(.inspect)) { _ in }.printed == printed)
    }

    /// The agent's unit spares it when memory or time is short; a deploy that eats all of it must not be spared.
    @Test(.enabled(if: Self.maySpareItself, "it takes CAP_SYS_RESOURCE"))
    func hookDoesNotInheritTheAgentsPriority() async throws {
        let score = "/proc/\(getpid())/oom_score_adj"
        let own = await sh(["cat", score])
        await sh(["sh", "-c", "echo -500 >\(score)"])
        let runner = try await runner("echo ::output score=$(cat /proc/self/oom_score_adj)")
        let state = await runner.carryOut(makeRequest()) { _ in }.state
        await sh(["sh", "-c", "echo \(own) >\(score)"])
        #expect(state == .succeeded(outputs: ["score": "0"]))
    }

    private static var maySpareItself: Bool {
        let status = (try? String(contentsOfFile: "/proc/self/status", encoding: .utf8)) ?? ""
        let capabilities = status.firstMatch(of: /CapEff:\t([0-9a-f]+)/).flatMap { UInt64($0.1, radix: 16) } ?? 0
        return capabilities & 1 << 24 != 0
    }

    @Test func outputIsPassedOnWhileTheHookRuns() async throws {
        let runner = try await runner("echo first; while ! test -e \(scratch.file("go")); do sleep 0.02; done")
        let seen = OneShot<String>()
        async let status = runner.carryOut(makeRequest()) { seen.fulfil($0.text) }
        #expect(await seen.value == "first\n")
        #expect(await runner.carryOut(makeRequest(.inspect)) { _ in }.state == .running)
        #expect(FileManager.default.createFile(atPath: scratch.file("go"), contents: nil))
        #expect(await status.state == .succeeded(outputs: [:]))
    }

    @Test func excessiveOutputIsCut() async throws {
        let runner = try await runner(
            "head -c 3000000 /dev/zero | tr '\\0' x; echo; yes | head -n 300000; echo '::output end=1'"
        )
        let total = Mutex(0)
        let longest = Mutex(0)
        let status = await runner.carryOut(makeRequest()) { piece in
            total.withLock { $0 += piece.text.utf8.count }
            longest.withLock { $0 = max($0, piece.text.utf8.count) }
        }
        #expect(status.state == .succeeded(outputs: ["end": "1"]))
        #expect((200_000...270_000).contains(total.withLock { $0 }))
        #expect(longest.withLock { $0 } <= 8192)
    }

    @Test func theSameRequestNeverRunsTwice() async throws {
        let runner = try await runner("\(countRun) sleep 0.2; echo '::output n=1'")
        let expected = HookStatus.State.succeeded(outputs: ["n": "1"])
        await withTaskGroup { group in
            for _ in 0..<5 { group.addTask { await runner.carryOut(makeRequest()) { _ in }.state } }
            for await state in group { #expect(state == expected) }
        }
        #expect(await runner.carryOut(makeRequest()) { _ in }.state == expected)
        let successor = try await self.runner(countRun)
        #expect(await successor.carryOut(makeRequest()) { _ in }.state == expected)
        #expect(await successor.carryOut(makeRequest(.inspect)) { _ in }.state == expected)
        #expect(runs == 1)
    }

    @Test func inspectingAnUnknownRequestStartsNothing() async throws {
        let runner = try await runner(countRun, inspect: countRun)
        #expect(await runner.carryOut(makeRequest(.inspect)) { _ in }.state == .notStarted)
        #expect(runs == 0)
    }

    @Test func agentWithoutTheHookReportsThatItDidNotRun() async throws {
        let runner = try await runner(countRun)
        #expect(await runner.carryOut(makeRequest(.inspect, hook: "deploy")) { _ in }.state == .notStarted)
    }

    @Test(arguments: [
        (nil, HookStatus.State.interrupted), ("echo '::output lsn=7'", .succeeded(outputs: ["lsn": "7"])),
        ("exit 1", .notStarted), ("exit 2", .interrupted), ("sleep 600", .interrupted),
        ("/no/such/program", .interrupted),
    ])
    func aRequestWhoseAgentDiedIsInspectedAndNotRepeated(inspect: String?, expected: HookStatus.State) async throws {
        let predecessor = HookLedgerEntry(key: key, startedAt: Timestamp(milliseconds: 0))
        try HookLedger(directory: scratch.file("ledger")).store(predecessor)
        let hangs = inspect?.hasPrefix("sleep") == true
        let runner = try await runner(countRun, inspect: inspect, timeout: hangs ? .milliseconds(200) : .seconds(60))
        #expect(await runner.carryOut(makeRequest(.inspect)) { _ in }.state == expected)
        #expect(await runner.carryOut(makeRequest(.run)) { _ in }.state == expected)
        #expect(runs == 0)
    }

    @Test(arguments: [
        (nil, HookStatus.State.interrupted), ("echo '::output lsn=7'", .succeeded(outputs: ["lsn": "7"])),
        ("exit 1", .notStarted),
    ])
    func aRequestToALostLedgerIsInspectedAndNotRepeated(inspect: String?, expected: HookStatus.State) async throws {
        let ledger = try await runner(countRun).ledger
        #expect(try await runner(countRun).ledger == ledger, "it survives a restart")
        try FileManager.default.removeItem(atPath: scratch.file("ledger"))
        let runner = try await runner(countRun, inspect: inspect)
        #expect(runner.ledger != ledger)
        #expect(await runner.carryOut(makeRequest(.inspect, ledger: ledger)) { _ in }.state == expected)
        #expect(await runner.carryOut(makeRequest(.run, ledger: ledger)) { _ in }.state == expected)
        #expect(runs == 0)
        let new = makeRequest(key: HookKey(execution: "printapp-7", step: "promote", attempt: 2), ledger: runner.ledger)
        #expect(await runner.carryOut(new) { _ in }.state == .succeeded(outputs: [:]))
        #expect(runs == 1)
    }

    @Test func aRequestThatStillRunsUnderADeadAgentIsRunning() async throws {
        try await Background.with(["sh", "-c", "echo $$; exec sleep 600"]) { orphan in
            let line = await orphan.line("")
            let pid = try #require(line.flatMap { Int32($0) })
            var entry = HookLedgerEntry(key: key, startedAt: Timestamp(milliseconds: 0))
            entry.process = HookLedgerEntry.Process(pid: pid)
            try HookLedger(directory: scratch.file("ledger")).store(entry)
            let runner = try await runner(countRun)
            #expect(await runner.carryOut(makeRequest()) { _ in }.state == .running)
            await sh(["kill", "\(pid)"])
            #expect(await eventually { await runner.carryOut(makeRequest()) { _ in }.state == .interrupted })
            #expect(runs == 0)
        }
    }

    @Test func aRequestThatStillRunsUnderADeadAgentIsStopped() async throws {
        try await Background.with(["sh", "-c", "trap '' TERM; echo $$; sleep 600; sleep 600"]) {
            orphan in
            let pid = try #require(await orphan.line("").flatMap { Int32($0) })
            var entry = HookLedgerEntry(key: key, startedAt: Timestamp(milliseconds: 0))
            entry.process = HookLedgerEntry.Process(pid: pid)
            try HookLedger(directory: scratch.file("ledger")).store(entry)
            let runner = try await runner(countRun)
            await runner.stop(key)
            #expect(await eventually { await runner.carryOut(makeRequest()) { _ in }.state == .interrupted })
            #expect(runs == 0)
        }
    }

    @Test func damagedLedgerEntryMeansAnUnknownOutcome() async throws {
        let first = try await runner(countRun)
        #expect(await first.carryOut(makeRequest()) { _ in }.state == .succeeded(outputs: [:]))
        let names = try FileManager.default.contentsOfDirectory(atPath: scratch.file("ledger"))
        let name = try #require(names.first { $0.hasSuffix(".json") })
        try "{".write(toFile: scratch.file("ledger/\(name)"), atomically: true, encoding: .utf8)
        let second = try await runner(countRun)
        #expect(await second.carryOut(makeRequest()) { _ in }.state == .interrupted)
        #expect(runs == 1)
    }

    @Test func aHookThatTakesTooLongIsTimedOutByTheShorterOfTheTwoLimits() async throws {
        let strict = try await runner("sleep 600", timeout: .milliseconds(200))
        #expect(await strict.carryOut(makeRequest()) { _ in }.state == .timedOut)
        let other = HookKey(execution: "printapp-7", step: "promote", attempt: 2)
        let patient = try await runner("sleep 600")
        let state = await patient.carryOut(makeRequest(key: other, timeout: .milliseconds(200))) { _ in }.state
        #expect(state == .timedOut)
    }

    @Test func stoppedHookReportsThatItWasStopped() async throws {
        let runner = try await runner("\(countRun) sleep 600")
        async let status = runner.carryOut(makeRequest()) { _ in }
        #expect(await eventually { runs == 1 })
        await runner.stop(key)
        #expect(await status.state == .failed(exitCode: 143, summary: "was stopped"))
        #expect(await runner.carryOut(makeRequest()) { _ in }.state == .failed(exitCode: 143, summary: "was stopped"))
    }

    @Test func hookIsStoppedAndInDoubtWhenItsAgentStops() async throws {
        let runner = try await runner("\(countRun) sleep 600", inspect: "exit 0")
        let state = await withTaskGroup { group in
            group.addTask { await runner.carryOut(makeRequest()) { _ in }.state }
            _ = await eventually { runs == 1 }
            group.cancelAll()
            return await group.next()
        }
        #expect(state == .interrupted)
        let successor = try await self.runner(countRun, inspect: "exit 0")
        #expect(await successor.carryOut(makeRequest(.inspect)) { _ in }.state == .succeeded(outputs: [:]))
    }

    @Test func noHookRunsWithoutItsLedger() async throws {
        let runner = try await runner(countRun)
        try FileManager.default.removeItem(atPath: scratch.file("ledger"))
        guard case .refused(let refusal) = await runner.carryOut(makeRequest(), output: { _ in }).state else {
            Issue.record("it was not refused")
            return
        }
        #expect(refusal.code == .unavailable)
        #expect(runs == 0)
    }

    @Test func aRunGoesOnAndItsResultStandsWhenItsHookIsNoLongerDefined() async throws {
        let runner = try await runner("\(countRun) until test -e \(scratch.file("go")); do sleep 0.05; done")
        async let first = runner.carryOut(makeRequest()) { _ in }.state
        #expect(await eventually { runs == 1 })
        runner.adopt(["other": HookDefinition(command: ["sh", "-c", countRun])])
        #expect(runner.hooks == ["other"])
        #expect(await runner.carryOut(makeRequest(.inspect)) { _ in }.state == .running)
        try scratch.write("go", "")
        #expect(await first == .succeeded(outputs: [:]))
        #expect(await runner.carryOut(makeRequest()) { _ in }.state == .succeeded(outputs: [:]))
        let key = HookKey(execution: "printapp-8", step: "promote", attempt: 1)
        guard case .refused = await runner.carryOut(makeRequest(key: key), output: { _ in }).state else {
            Issue.record("it runs what agent.yaml no longer defines")
            return
        }
        #expect(await runner.carryOut(makeRequest(key: key, hook: "other")) { _ in }.state == .succeeded(outputs: [:]))
        #expect(runs == 2)
    }

    @Test func undefinedHookIsRefused() async throws {
        let runner = try await runner(countRun)
        #expect(runner.hooks == ["promote"])
        let requests = [
            makeRequest(hook: "rm"), makeRequest(key: HookKey(execution: "../../etc/x", step: "a", attempt: 1)),
            makeRequest(parameters: ["a b": ""]), makeRequest(parameters: ["epoch": "99"]),
            makeRequest(parameters: ["LD_PRELOAD=x": "y"]),
        ]
        for request in requests {
            guard case .refused = await runner.carryOut(request, output: { _ in }).state else {
                Issue.record("it was not refused: \(request)")
                return
            }
        }
        #expect(runs == 0)
    }
}
