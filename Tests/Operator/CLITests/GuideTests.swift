import TestSupport
import Testing

@testable import CLI
@testable import Client

/// Operators follow the guide literally.
struct GuideTests {
    private let guide: Guide

    init() throws { guide = try Guide() }

    @Test func everyCommandLineParses() throws {
        // `holdfast agent` has the agent's parser. deploy/dev/suite commands checks those lines.
        let commands = guide.commands(of: "holdfast").filter { $0.first != "agent" }
        #expect(commands.count > 20)
        for arguments in commands {
            #expect(throws: Never.self, "holdfast \(arguments)") { try HoldfastCommand.parseAsRoot(arguments) }
        }
    }
}
