import Domain
import Foundation
import Host
import Ports
import TestSupport
import Testing

@testable import AgentState

struct LeaseStateFilesTests {
    private let scratch: Scratch
    private let directories: AgentDirectories
    private let clock = SystemTime()

    init() throws {
        scratch = try Scratch()
        directories = AgentDirectories(state: scratch.file("state/agent"), runtime: scratch.file("run"))
    }

    /// An agent process: it forgets its locks when it goes.
    private func memory() -> LeaseStateFiles { LeaseStateFiles(directories) }

    private func lease(_ application: ApplicationID, epoch: Epoch = 3) -> InheritedLease {
        InheritedLease(
            application: application,
            epoch: epoch,
            controllerSet: ControllerSetDescription(version: 1, members: ["a"]),
            deadlines: ["a": clock.instant.advanced(by: .seconds(30))]
        )
    }

    @Test func everyProcessTakesTheNextNumberAndRecallsTheHighestEverSeen() async throws {
        let first: ProcessNumber
        do {
            let memory = memory()
            let savedState = try await memory.recall()
            first = savedState.process
            #expect(savedState == SavedLeaseState(process: first))
            try await memory.remember(HighestSeen(application: "b", epoch: 7, term: 2))
            try await memory.remember(HighestSeen(application: "a", epoch: 1, term: 1))
            // Lower ones do not count, each number for itself.
            try await memory.remember(HighestSeen(application: "b", epoch: 6, term: 5))
        }
        let seen = [
            HighestSeen(application: "a", epoch: 1, term: 1), HighestSeen(application: "b", epoch: 7, term: 5),
        ]
        let second = try await memory().recall()
        #expect(second == SavedLeaseState(process: second.process, seen: seen))
        let third = try await memory().recall()
        #expect(third == SavedLeaseState(process: third.process, seen: seen))
        #expect(first < second.process && second.process < third.process)
    }

    /// The first process on an empty disk has a number that no process had before the disk was lost.
    @Test func numbersGoOnFromTheClockWhenTheDiskIsLost() async throws {
        for _ in 0..<2 {
            let now = SystemTime().wall
            #expect(try await memory().recall().process >= .first(at: now))
            for directory in [directories.state, directories.runtime] {
                try FileManager.default.removeItem(atPath: directory)
            }
        }
        #expect(ProcessNumber.first(at: Timestamp(milliseconds: 7000)) == 7)
    }

    @Test func leasesAreInheritedOnTheSameBootOnly() async throws {
        let leases = [lease("printapp"), lease("shop", epoch: 9)]
        do {
            let memory = memory()
            _ = try await memory.recall()
            try await memory.saveLeaseForSuccessor(nil, of: "printapp")
            for lease in leases { try await memory.saveLeaseForSuccessor(lease, of: lease.application) }
            try await memory.saveLeaseForSuccessor(nil, of: "blog")
        }
        let inherited = try await memory().recall().inherited
        // On disk a deadline is cut to whole milliseconds: earlier, never later.
        #expect(inherited.map(\.application) == ["printapp", "shop"])
        for (left, right) in zip(inherited, leases) {
            let lost = try #require(right.deadlines["a"]) - (try #require(left.deadlines["a"]))
            #expect((.zero..<Duration.milliseconds(1)).contains(lost))
        }
        var record = try #require(try LeaseRecord.read(directories.leaseFile("printapp")))
        record.boot = "another boot"
        try SealedFile.write(record, to: directories.leaseFile("printapp"))
        #expect(try await memory().recall().inherited.map(\.application) == ["shop"])
    }

    @Test func onlyOneAgentMayUseTheDirectories() async throws {
        let first = memory()
        _ = try await first.recall()
        let error = await #expect(throws: PortError.self) { try await memory().recall() }
        #expect(error?.code == .unavailable)
        withExtendedLifetime(first) {}
    }

    @Test func damageIsNoticedAndNeverTakenForLowNumbers() async throws {
        do {
            let memory = memory()
            _ = try await memory.recall()
            try await memory.remember(HighestSeen(application: "printapp", epoch: 7, term: 2))
        }
        let good = try Data(contentsOf: URL(fileURLWithPath: directories.seenFile))
        let epoch = try #require(String(decoding: good, as: UTF8.self).firstRange(of: "\"epoch\":7"))
        let digit =
            String(decoding: good, as: UTF8.self).utf8.distance(
                from: String(decoding: good, as: UTF8.self).startIndex,
                to: epoch.upperBound
            ) - 1
        var flipped = good
        flipped[digit] = UInt8(ascii: "1")
        for damaged in [flipped, Data(), good.prefix(20), good + good, Data("{}\n".utf8)] {
            try damaged.write(to: URL(fileURLWithPath: directories.seenFile))
            let error = await #expect(throws: PortError.self) { try await memory().recall() }
            #expect(error?.code == .damaged)
            #expect(error?.message.contains("guardian.json") == true)
        }
        try good.write(to: URL(fileURLWithPath: directories.seenFile))
        #expect(try await memory().recall().seen.first?.epoch == 7)
    }

    @Test func damagedLeasesAreIgnored() async throws {
        do {
            let memory = memory()
            _ = try await memory.recall()
            try await memory.saveLeaseForSuccessor(lease("printapp"), of: "printapp")
        }
        try "{".write(toFile: directories.leaseFile("printapp"), atomically: true, encoding: .utf8)
        #expect(try await memory().recall().inherited.isEmpty)
    }

    @Test func aStateDirectoryFromABackupDoesNotTurnTheProcessNumberBack() async throws {
        for _ in 0..<3 {
            let memory = memory()
            _ = try await memory.recall()
            try await memory.saveLeaseForSuccessor(nil, of: "printapp")
        }
        let last = try LeaseRecord.read(directories.leaseFile("printapp"))?.process
        try FileManager.default.removeItem(atPath: directories.seenFile)
        #expect(try await memory().recall().process > (try #require(last)))
    }

    @Test func nothingIsStoredBeforeTheStateIsLoaded() async throws {
        let memory = memory()
        await #expect(throws: PortError.self) { try await memory.remember(HighestSeen(application: "a")) }
        await #expect(throws: PortError.self) { try await memory.saveLeaseForSuccessor(nil, of: "printapp") }
        #expect(!FileManager.default.fileExists(atPath: directories.state))
    }

    /// Somebody's log fills the disk. Leases are renewed all the time, and an epoch begins just then.
    @Test func agentKeepsWorkingOnAFullDisk() async throws {
        for directory in [directories.state, directories.runtime] {
            try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
        }
        let small = try SmallDisk(at: scratch.path, size: "256k")
        defer { small.remove() }
        do {
            let memory = memory()
            _ = try await memory.recall()
            try await memory.saveLeaseForSuccessor(nil, of: "printapp")
            try small.fill()
            for epoch: Epoch in [3, 4, 5] {
                try await memory.remember(HighestSeen(application: "printapp", epoch: epoch))
                try await memory.saveLeaseForSuccessor(lease("printapp", epoch: epoch), of: "printapp")
            }
        }
        let savedState = try await memory().recall()
        #expect(savedState.seen.map(\.epoch) == [5] && savedState.inherited.map(\.epoch) == [5])
    }

    /// Without a record a successor finds no lease, which is as good.
    @Test func aLeaseCanBeTakenAwayWhereNothingCanBeWritten() async throws {
        let path = directories.leaseFile("printapp")
        do {
            let memory = memory()
            _ = try await memory.recall()
            try await memory.saveLeaseForSuccessor(lease("printapp"), of: "printapp")
            try block(path)
            await #expect(throws: PortError.self) {
                try await memory.saveLeaseForSuccessor(lease("printapp", epoch: 4), of: "printapp")
            }
            try await memory.saveLeaseForSuccessor(nil, of: "printapp")
        }
        #expect(try await memory().recall().inherited.isEmpty)
    }

    @Test func filesOfOlderAgentsAreRead() async throws {
        do {
            let memory = memory()
            _ = try await memory.recall()
            try await memory.remember(HighestSeen(application: "printapp", epoch: 7))
        }
        let text = try String(contentsOfFile: directories.seenFile, encoding: .utf8)
        let older = try #require(text.split(separator: "\n").first).trimmingCharacters(in: .whitespaces)
        let seal = try Program("sh", "-c", "printf %s \"$0\" | sha256sum | cut -c1-64", older).output
        try "\(older)\n\(seal)".write(toFile: directories.seenFile, atomically: true, encoding: .utf8)
        #expect(try await memory().recall().seen.map(\.epoch) == [7])
    }

    /// Directories at the paths of new files simulate an unwritable disk.
    private func block(_ path: String) throws {
        try FileManager.default.removeItem(atPath: path + ".spare")
        for name in [".new", ".spare"] {
            try FileManager.default.createDirectory(atPath: path + name, withIntermediateDirectories: false)
        }
    }

    @Test func concurrentEpochsAreAllStored() async throws {
        let (memory, directories) = (memory(), directories)
        _ = try await memory.recall()
        try await withThrowingDiscardingTaskGroup { group in
            for number in 1...30 {
                group.addTask {
                    try await memory.remember(HighestSeen(application: ApplicationID("app-\(number)"), epoch: 7))
                }
            }
        }
        for number in 1...30 { #expect(try directories.highestEpoch(of: ApplicationID("app-\(number)")) == 7) }
    }

    @Test func unwritableDiskIsReportedAndChangesNothing() async throws {
        let memory = memory()
        _ = try await memory.recall()
        try await memory.remember(HighestSeen(application: "printapp", epoch: 7))
        try block(directories.seenFile)
        let error = await #expect(throws: PortError.self) {
            try await memory.remember(HighestSeen(application: "printapp", epoch: 8))
        }
        #expect(error?.code == .unavailable)
        try FileManager.default.removeItem(atPath: directories.seenFile + ".new")
        // A failed write is not treated as stored.
        try await memory.remember(HighestSeen(application: "printapp", epoch: 8))
        #expect(try String(contentsOfFile: directories.seenFile, encoding: .utf8).contains("\"epoch\":8"))
    }
}
