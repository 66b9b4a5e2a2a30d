import ArgumentParser
import Client
import Domain
import OperatorAPI
import Reports

/// `holdfast map`.
struct MapCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "map",
        abstract: "Shows everything that an application depends on, and the root cause of any fault.",
        discussion: """
            Each node is healthy (✓), degraded (!), failed (✗) or unknown (?). Root causes come last, with their evidence, \
            effects and fix. To save the console's drawing:

            holdfast map shop --svg > shop.svg
            """
    )

    @Argument(help: "The application, as in its plan.") var application: ApplicationID
    @Flag(help: "Write a self-contained SVG image.") var svg: Bool = false
    @Flag(help: "The same as --output json.") var json: Bool = false
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    mutating func validate() throws {
        if json { output.output = .json }
        if svg, output.output == .json {
            throw ValidationError("--svg and \(json ? "--json" : "--output json") are different formats; remove one")
        }
    }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let (map, failure) = try await connection.cluster(in: environment).answerAndFailure(to: .map(application))
        if svg {
            environment.terminal.write(MapDrawing(map).file)
        } else {
            let text = MapText(map)
            let place: String = " · active in \(map.active) · at \(TimeText(now: map.at).clock(map.at))"
            let heading: StyledText = StyledText(map.application.rawValue, .strong) + StyledText(place, .faint)
            try output.show(map, in: environment, as: [heading, ""] + text.tree + text.explanations)
        }
        if let failure { throw failure }
    }
}
