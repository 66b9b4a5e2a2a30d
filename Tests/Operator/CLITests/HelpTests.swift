import ArgumentParser
import Testing

@testable import CLI
@testable import Client
@testable import OperatorFixtures

struct HelpTests {
    private let commands = Set(HoldfastCommand.configuration.subcommands.map { $0._commandName })

    @Test(arguments: [[], ["--help"], ["help"]])
    func helpFitsTwoScreensAndNamesEveryCommand(arguments: [String]) async throws {
        let text = await (try Bench()).run(arguments).output
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        let words = text.split { $0.isWhitespace || $0 == "," }.map(String.init)
        let fits = lines.count <= 52 && lines.allSatisfy { $0.count <= 80 }
        #expect(fits, "\(text)")
        #expect(commands.isSubset(of: words))
        #expect(commands.isSuperset(of: HoldfastCommand.summaries.keys))
    }

    @Test func completionKnowsRareCommandsAndRejectsUnknownShells() async throws {
        let bench = try Bench()
        let fish = await bench.run(["completion", "fish"])
        let unknown = await bench.run(["completion", "csh"])
        #expect([fish.code, unknown.code] == [0, 2])
        #expect(fish.output.contains("break-glass"))
    }
}
