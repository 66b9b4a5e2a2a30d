import ArgumentParser
import Client
import Domain
import OperatorAPI

/// `holdfast run`.
struct RunCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Runs a scenario now that repairs the active region, such as a rollback.",
        discussion: """
            Use it when customers see a problem that no check has detected. Its steps really run, and it needs no \
            approval. Run it with --dry-run first: that shows what it changes, and how that is undone. For the plan's \
            cool_down afterwards, no check starts the same scenario again.

            To move the application, use holdfast failover or holdfast switchover.
            """
    )

    @Argument(help: "The application, as in its plan.") var application: ApplicationID
    @Argument(help: "The scenario, as in its plan.") var scenario: ScenarioID
    @OptionGroup var reason: ReasonOptions

    @Flag(help: "Show what would happen and what denies it, and change nothing.")
    var dryRun = false

    @Flag(inversion: .prefixedNo, help: "Show the progress until it ends.")
    var follow = true

    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let cluster = try connection.cluster(in: environment)
        let answer = try await cluster.send(
            .run(scenario, application: application, reason: reason.reason, dryRun: dryRun)
        )
        if case .run(let view) = answer.body, output.output == .text { environment.print(Self.lines(view)) }
        guard follow, case .execution(let begun, _, _) = answer.body else {
            return try output.confirm(answer, in: environment)
        }
        try await ExecutionFollower(cluster, isSilent: output.output == .json, in: environment).report(begun.id)
    }

    private static func lines(_ run: RunView) -> [StyledText] {
        let title = StyledText(run.application.rawValue, .strong) + StyledText(": \(run.scenario) in \(run.region)")
        let steps = StyledText("  steps: ", .faint) + StyledText(run.steps.map(\.rawValue).joined(separator: ", "))
        let changes: [StyledText] = run.changes.map { StyledText("  changes: ", .faint) + StyledText($0) }
        let obstacles: [StyledText] = run.obstacles.map { StyledText("  would stop: ", .warning) + StyledText($0) }
        return [title + StyledText(" (nothing is changed)", .faint), steps] + changes + obstacles
    }
}
