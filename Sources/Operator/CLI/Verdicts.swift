import ArgumentParser
import Client
import Domain
import OperatorAPI
import Reports

/// `holdfast explain`: the evidence behind a verdict.
struct ExplainCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "explain",
        abstract: "Shows why a region is considered healthy or not, and what would change that.",
        discussion: """
            Use this command when a region is not healthy, or when a failover that you expect does not start. For each \
            application, it shows Holdfast's assessment of the region and the evidence for it.
            """
    )

    @Argument(help: "The region, as in the plans.") var region: RegionID
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let view = try await connection.cluster(in: environment).ask(.explain(region))
        try output.show(view, in: environment, as: ExplanationText.lines(view))
    }
}

/// Renders the evidence for a region's verdict.
private enum ExplanationText {
    static func lines(_ view: ExplanationView) -> [StyledText] {
        Array(view.judgements.map { lines($0, view.region) }.joined(separator: [StyledText()]))
    }

    private static func lines(_ judgement: ExplanationView.Judgement, _ region: RegionID) -> [StyledText] {
        let state = judgement.state
        let title =
            StyledText("\(region)", .strong) + StyledText(" for \(judgement.application): ", .faint) + state.judgement
        let role =
            judgement.isActive
            ? "active now" : state.role == .active ? "home region, not active now" : state.role.rawValue
        let counts =
            StyledText("  \(role) · agents ", .faint) + state.agentCount + StyledText(" · guardians ", .faint)
            + state.leaseHolders(isActive: judgement.isActive)
        return [title, counts] + judgement.evidence.map { StyledText("  - ", .faint) + StyledText($0) }
            + judgement.missing.map { StyledText("  missing: ", .warning) + StyledText($0) }
    }
}
