import ConfigurationFile
import Domain
import Foundation
import TestSupport
import Testing

@testable import Fences
@testable import Host
@testable import HostFixtures

struct CommandFenceTests {
    private let clock = SystemTime()
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    /// The timeout for a command that is meant to hang.
    private static let short = Duration.milliseconds(300)

    /// A fence around the file `door`: writes are possible while it is there.
    private func fence(
        close: String = "rm -f DOOR",
        open: String = "echo $HOLDFAST_LEASE_DEADLINE_MS >DOOR",
        extend: String? = "echo $HOLDFAST_LEASE_DEADLINE_MS >DOOR",
        hardStop: HardStopDefinition? = nil,
        limit: Duration = .seconds(60)
    ) throws -> CommandFence {
        let shell = { (script: String) -> ConfiguredCommand in
            ["sh", "-c", script.replacingOccurrences(of: "DOOR", with: scratch.file("door"))]
        }
        let usualStop = shell("echo hard >>\(scratch.file("stops")); rm -f DOOR")
        var definition = FenceDefinition(
            kind: .command,
            fenceTimeout: ConfiguredDuration(.seconds(600)),
            close: shell(close),
            open: shell(open),
            extend: extend.map(shell),
            limit: ConfiguredDuration(limit),
            hardStop: hardStop ?? HardStopDefinition(command: usualStop)
        )
        definition.hardStop?.limit = ConfiguredDuration(.seconds(20))
        return try CommandFence(
            definition,
            for: "printapp",
            supervision: .success(Supervision(watchdog: .seconds(3))),
            // A busy machine must not be taken for a fence that hangs.
            starting: .seconds(120),
            log: testLog
        )
    }

    private func soon(_ duration: Duration = .seconds(300)) -> Instant { clock.instant.advanced(by: duration) }
    private var isOpen: Bool { scratch.text("door") != nil }
    private var hardStops: Int { scratch.text("stops")?.split(separator: "\n").count ?? 0 }

    private var reportedMilliseconds: Int { scratch.text("door").flatMap { Int($0.trimmed) } ?? -1 }

    @Test func openingReportsTheDeadlineAndClosingEndsIt() async throws {
        let fence = try fence()
        #expect(await fence.open(until: soon(.seconds(300))))
        #expect((1...300_000).contains(reportedMilliseconds))
        #expect(await fence.extend(until: soon(.seconds(600))) == .inTime)
        #expect(reportedMilliseconds > 300_000)
        await fence.close()
        #expect(!isOpen)
        #expect(hardStops == 0)
    }

    @Test(arguments: ["exit 1", "sleep 600", "trap '' TERM; sleep 600", "kill -9 $$"])
    func whenTheClosingCommandFailsOrHangsTheHardStopComesWithinTheBound(close: String) async throws {
        let fence = try fence(close: close, limit: Self.short)
        #expect(FileManager.default.createFile(atPath: scratch.file("door"), contents: nil))
        let before = clock.instant
        await fence.close()
        #expect(!isOpen)
        #expect(hardStops == 1)
        #expect(clock.instant - before < fence.description.bound)
    }

    @Test func closingAgainRunsTheClosingCommand() async throws {
        let fence = try fence()
        await fence.close()
        #expect(FileManager.default.createFile(atPath: scratch.file("door"), contents: nil))
        #expect(await fence.closeAgain() == .wasClosed, "a command cannot tell")
        #expect(!isOpen)
        #expect(hardStops == 0)
    }

    @Test func whenTheClosingCommandFailsTheSecondTimeTheHardStopComes() async throws {
        let fence = try fence(close: "exit 1")
        await fence.close()
        #expect(FileManager.default.createFile(atPath: scratch.file("door"), contents: nil))
        _ = await fence.closeAgain()
        #expect(!isOpen)
        #expect(hardStops == 2)
    }

    @Test func aRunningCommandIsNotStartedTwice() async throws {
        let (runs, end) = (scratch.file("runs"), scratch.file("end"))
        let fence = try fence(close: "echo x >>\(runs); until test -e \(end); do sleep 0.02; done")
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await fence.close() }
            #expect(await eventually { scratch.text("runs") != nil })
            _ = await fence.closeAgain()
            #expect(FileManager.default.createFile(atPath: end, contents: nil))
        }
        #expect(scratch.text("runs") == "x\n")
    }

    @Test func aHardStopThatFailsIsTriedUntilItSucceeds() async throws {
        let counter = scratch.file("tries")
        let hardStop = "echo x >>\(counter); test $(wc -l <\(counter)) -ge 3 && rm -f \(scratch.file("door"))"
        let fence = try fence(close: "exit 1", hardStop: HardStopDefinition(command: ["sh", "-c", hardStop]))
        #expect(await fence.open(until: soon()))
        await fence.close()
        #expect(!isOpen)
        #expect(scratch.text("tries") == "x\nx\nx\n")
    }

    @Test(arguments: ["exit 1", "touch DOOR; exit 1", "touch DOOR; sleep 600"])
    func anOpeningThatFailsLeavesTheFenceClosed(open: String) async throws {
        let fence = try fence(open: open, limit: Self.short)
        #expect(await !fence.open(until: soon()))
        #expect(!isOpen)
        #expect(await fence.extend(until: soon()) == .failed)
    }

    @Test func anOpeningThatOutlivesTheLeaseIsUndone() async throws {
        let fence = try fence(open: "touch DOOR; sleep 0.2")
        #expect(await !fence.open(until: soon(.milliseconds(100))))
        #expect(!isOpen)
    }

    @Test func nothingIsRunForALeaseThatIsOver() async throws {
        let fence = try fence()
        #expect(await !fence.open(until: clock.instant))
        #expect(!isOpen)
    }

    @Test func anExtensionThatFailsCloses() async throws {
        let fence = try fence(extend: "exit 1")
        #expect(await fence.open(until: soon()))
        #expect(await fence.extend(until: soon()) == .failed)
        #expect(!isOpen)
    }

    @Test func closingOverridesAnOpeningInProgress() async throws {
        let pids = ["opening", "helper"].map(scratch.file)
        let open = "touch DOOR; sleep 600 & echo $! >\(pids[1]); echo $$ >\(pids[0]); wait; touch DOOR"
        let fence = try fence(open: open)
        await withTaskGroup(of: Void.self) { group in
            group.addTask { #expect(await !fence.open(until: soon(.seconds(600)))) }
            #expect(await eventually { pids.allSatisfy(isAlive) })
            await fence.close()
            #expect(!isOpen)
            #expect(await eventually { !pids.contains(where: isAlive) }, "it could open the door again")
        }
        #expect(!isOpen)
    }

    @Test func closingWorksInACancelledTask() async throws {
        let fence = try fence()
        #expect(await fence.open(until: soon()))
        await withTaskGroup(of: Void.self) { group in
            group.cancelAll()
            group.addTask { await fence.close() }
        }
        #expect(!isOpen)
        #expect(hardStops == 0)
    }

    @Test func theHardStopKillsTheProcessOfThePIDFileWithAllItsDescendants() async throws {
        let pids = ["root", "child", "grandchild"].map(scratch.file)
        let server = try scratch.script(
            "server",
            """
            trap '' TERM
            setsid sh -c 'echo $$ >\(pids[1]); sleep 600 & echo $! >\(pids[2]); wait' &
            echo $$ >\(pids[0])
            wait
            """
        )
        let fence = try fence(close: "exit 1", hardStop: HardStopDefinition(killPIDFile: ConfiguredPath(pids[0])))
        try await Background.with([server]) { _ in
            #expect(await eventually { pids.allSatisfy(isAlive) })
            await fence.close()
            for file in pids { #expect(!isAlive(pidFile: file)) }
        }
        // A file that is not there means that nothing runs.
        try FileManager.default.removeItem(atPath: pids[0])
        await fence.close()
    }

    @Test func closingFinishesAnInterruptedHardStop() async throws {
        let file = scratch.file("pid")
        let server = try scratch.script("server", "echo $$ >\(file); exec sleep 600")
        let fence = try fence(hardStop: HardStopDefinition(killPIDFile: ConfiguredPath(file)))
        try await Background.with([server]) { _ in
            #expect(await eventually { isAlive(pidFile: file) })
            await fence.close()
            #expect(isAlive(pidFile: file))
            kill(try #require(scratch.text("pid").flatMap { pid_t($0.trimmed) }), SIGSTOP)
            #expect(await eventually { ProcessTree.isSuspended(pidFile: file) })
            await fence.close()
            #expect(!isAlive(pidFile: file))
        }
    }

    @Test(arguments: ["", "garbage", "1", "-5", "0"])
    func aPIDFileThatNamesNoProcessIsNoProof(text: String) throws {
        try text.write(toFile: scratch.file("pid"), atomically: true, encoding: .utf8)
        guard case .failure = ProcessTree.kill(pidFile: scratch.file("pid"), until: clock.instant) else {
            Issue.record("it was taken for a success")
            return
        }
    }
}
