import Domain
import Foundation
import TestSupport
import Testing

@testable import Checks
@testable import AgentState
@testable import Ports

/// A resource shortage is reported hours ahead, and not again with each byte.
@Suite struct HostResourceTests {
    private func supply(_ percent: Double, enough: Double = 10) -> HostResource {
        HostResource(subject: "the disk", percentLeft: percent, enough: enough, advice: "make room")
    }

    @Test func operatorsAreNotifiedAtFewThresholdsWithoutFlapping() {
        var watch = ResourceTracker()
        let polls: [(Double, String?)] = [
            (40, nil), (10.1, nil), (9.9, "less than 10 % is left"), (10.5, "less than 10 % is left"),
            (6, "less than 10 % is left"), (4.9, "less than 5 % is left"), (5.5, "less than 5 % is left"),
            (7, "less than 10 % is left"), (0.2, "less than 1 % is left"), (0, "nothing is left"), (13, nil),
        ]
        for (percent, text) in polls {
            let expected = text.map { [Shortage("the disk", "\($0): make room")] } ?? []
            #expect(watch.shortages(of: [supply(percent)]) == expected, "at \(percent)")
        }
        #expect(watch.shortages(of: [supply(40, enough: 50)]).count == 1, "the log for a slot is told of earlier")
    }

    @Test(arguments: [(50, 3, true), (2, 3, true), (5, 50, false), (50, 20, false)])
    func aLargeDiskRunsLowOnlyOnInodes(blocks: Int, inodes: Int, isLow: Bool) {
        var system = statvfs()
        (system.f_frsize, system.f_blocks, system.f_files) = (1 << 40, 100, 100)
        (system.f_bavail, system.f_favail) = (UInt(blocks), UInt(inodes))
        let space = DiskSpace(system, device: 0)
        #expect((space.percentLeft < space.threshold) == isLow)
    }

    @Test func fullDisksOfTheAgentAreNamedOnce() async throws {
        let scratch = try Scratch()
        let small = try SmallDisk(at: scratch.path, size: "1m")
        defer { small.remove() }
        try FileManager.default.createDirectory(atPath: scratch.file("state"), withIntermediateDirectories: false)
        try FileManager.default.createDirectory(atPath: scratch.file("run"), withIntermediateDirectories: false)
        let directories = AgentDirectories(state: scratch.file("state"), runtime: scratch.file("run"))
        let resources = ResourceMonitor(of: directories, databases: [:], environment: [:])
        var watch = ResourceTracker()
        let before = watch.shortages(of: await resources.sample())
        #expect(before.isEmpty)
        try small.fill()
        let found = watch.shortages(of: await resources.sample())
        #expect(found.map(\.subject) == ["the disk of \(directories.state)"])
        #expect(found.first?.text.hasPrefix("nothing is left: ") == true, "\(found)")
    }
}
