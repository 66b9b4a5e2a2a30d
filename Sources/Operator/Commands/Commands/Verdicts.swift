import ArgumentParser
import Domain
import OperatorAPI

/// `holdfast explain`: the evidence behind a verdict.
struct ExplainCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "explain",
        abstract: "Shows the evidence for a region's verdict, and what the next verdict needs.",
        discussion: """
            Use it when a region is not healthy, or when a failover that you expect does not start.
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

/// Why a region is judged as it is, as lines.
private enum ExplanationText {
    static func lines(_ view: ExplanationView) -> [StyledText] {
        Array(view.judgements.map { lines($0, view.region) }.joined(separator: [StyledText()]))
    }

    private static func lines(_ judgement: ExplanationView.Judgement, _ region: RegionID) -> [StyledText] {
        let state = judgement.state
        let title =
            StyledText("\(region)", .strong) + StyledText(" for \(judgement.application): ", .faint) + state.judgement
        let role =
            judgement.isActive ? "active now" : state.role == .active ? "at home, not active now" : state.role.rawValue
        let counts =
            StyledText("  \(role) · agents ", .faint) + state.agentCount + StyledText(" · guardians ", .faint)
            + state.guardians(isActive: judgement.isActive)
        return [title, counts] + judgement.evidence.map { StyledText("  - ", .faint) + StyledText($0) }
            + judgement.missing.map { StyledText("  missing: ", .warning) + StyledText($0) }
    }
}

extension Verdict {
    var ink: Ink {
        switch self {
        case .healthy: .good
        case .degraded, .isolated, .unknown: .warning
        case .unreachable, .failed: .bad
        }
    }

    var text: StyledText { StyledText(rawValue, ink) }
}

extension RegionView {
    /// The verdict in effect, and the one that is on its way with its countdown.
    var judgement: StyledText {
        guard let verdict else {
            // What is suspected before the first verdict is only what was not heard yet.
            return StyledText(suspectedIn.map { "first verdict in \(TimeText.short($0))" } ?? "not judged yet", .faint)
        }
        guard let suspected else { return verdict.text }
        let wait = suspectedIn.map { StyledText(" in \(TimeText.short($0))", .faint) } ?? ""
        return verdict.text + StyledText(", maybe ", .faint) + suspected.text + wait
    }

    /// How many of the expected agents are heard.
    var agentCount: StyledText {
        let ink: Ink = agentsHeard >= agentsExpected ? .plain : agentsHeard == 0 ? .bad : .warning
        let drained = agentsDrained.map { $0 > 0 ? ", \($0) drained" : "" } ?? ""
        return StyledText("\(agentsHeard)/\(agentsExpected)", ink) + StyledText(drained, .warning)
    }

    /// Guardians by whether writes are possible.
    func guardians(isActive: Bool) -> StyledText {
        let open = guardiansOpen == 0 ? [] : [StyledText("\(guardiansOpen) open", isActive ? .good : .bad)]
        let fenced = guardiansFenced == 0 ? [] : [StyledText("\(guardiansFenced) fenced", isActive ? .warning : .faint)]
        let all = open + fenced
        return all.isEmpty ? StyledText("–", .faint) : all.joined(", ")
    }
}
