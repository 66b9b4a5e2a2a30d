import ArgumentParser
import Client
import Domain
import OperatorAPI
import Reports

/// `holdfast map`.
struct MapCommand: StandaloneCommand {
    static let configuration = CommandConfiguration(
        commandName: "map",
        abstract: "Shows everything that an application depends on, and the root cause of any fault.",
        discussion: """
            Each component is healthy (✓), degraded (!), failed (✗), or unknown or not checked (?). Root causes come \
            last, with their evidence, effects and fix. To save the map as an image:

            holdfast map shop --svg > shop.svg
            """
    )

    @Argument(help: "The application, or a plan file.") var application: ApplicationID?
    @Flag(help: "Write a self-contained SVG image.") var svg: Bool = false
    @Flag(help: "The same as --output json.") var json: Bool = false
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions
    @OptionGroup(title: "Standalone") var standalone: StandaloneOptions

    mutating func validate() throws {
        if json { output.output = .json }
        if svg, output.output == .json {
            throw ValidationError("--svg and \(json ? "--json" : "--output json") are different formats; remove one")
        }
    }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        guard let application else {
            throw CommandFailure(.usage, "name an application or a plan file: holdfast map APPLICATION")
        }
        let (map, failure) = try await connection.cluster(in: environment).answerAndFailure(to: .map(application))
        try show(map, in: environment)
        if let failure { throw failure }
    }

    var subject: ApplicationID? { application }
    var access: JournalAccess { .copy }

    func run(standalone session: StandaloneSession) async throws(CommandFailure) {
        try show(try await PlanViews(session).map(), in: session.environment)
    }

    private func show(_ map: SystemMap, in environment: CommandEnvironment) throws(CommandFailure) {
        if svg {
            environment.terminal.write(MapDrawing(map).file)
        } else {
            let text = MapText(map)
            let place: String = " · active in \(map.active) · at \(TimeText(now: map.at).clock(map.at))"
            let heading: StyledText = StyledText(map.application.rawValue, .strong) + StyledText(place, .faint)
            try output.show(map, in: environment, as: [heading, ""] + text.tree + text.explanations)
        }
    }
}
