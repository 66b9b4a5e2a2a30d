import TestSupport
import Testing

/// Operators follow the guide literally.
struct GuideTests {
    @Test func everyCommandLineOfTheAgentParses() throws {
        let commands = try Guide().commands(of: "holdfast-agent")
        #expect(commands.count > 5)
        let program = Testbed.binary("holdfast-agent")
        for command in commands {
            var arguments = command + ["--config", "/nonexistent"]
            if let own = command.firstIndex(of: "--config") { arguments.removeSubrange(own...own + 1) }
            // It ends because a file is missing, and not because of its arguments.
            let ended = try TestSupport.Program([program] + arguments)
            #expect(ended.output.contains(" cannot be read"), "\(command)")
        }
    }
}
