import TestSupport
import Testing

@testable import ConfigurationFile

@Suite struct SetupFindingTests {
    @Test func aFullDiskIsFoundBeforeTheStart() throws {
        let scratch = try Scratch()
        func found() -> SetupFinding { .directory("state_dir", scratch.path, heldBy: nil) }
        #expect(found().verdict == .ok)
        let small = try SmallDisk(at: scratch.path, size: "256k")
        defer { small.remove() }
        #expect(found().verdict == .ok)
        try small.fill()
        #expect(found().verdict == .error && found().message.contains("its disk is full"))
    }
}
