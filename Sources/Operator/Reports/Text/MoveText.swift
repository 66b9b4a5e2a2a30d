import Client
import Domain
import OperatorAPI

/// Renders a move or its dry run.
package enum MoveText {
    package static func lines(_ move: MoveView) -> [StyledText] {
        let target = move.target?.rawValue ?? "nowhere"
        let title =
            StyledText(move.application.rawValue, .strong)
            + StyledText(": \(move.source) → \(target)")
        let steps = move.steps.isEmpty ? "no steps" : names(move.steps)
        return [title + StyledText(move.isDryRun ? " (nothing is changed)" : "", .faint)]
            + [StyledText("  steps: ", .faint) + StyledText(steps)]
            + (move.stepsBeforeFence.map { [StyledText("  before the fence: ", .faint) + StyledText(names($0))] } ?? [])
            + (loss(move).map { [StyledText("  loses: ", .faint) + StyledText($0)] } ?? [])
            + (move.longestWait.map { [StyledText("  waits: ", .faint) + StyledText(Self.wait($0, for: move))] } ?? [])
            + (move.findings ?? []).map { StyledText("  finding: ", .warning) + StyledText($0.text) }
            + move.denials.map { StyledText("  denied: ", .bad) + StyledText($0.description) }
    }

    private static func names(_ steps: [StepID]) -> String { steps.map(\.rawValue).joined(separator: ", ") }

    private static func loss(_ move: MoveView) -> String? {
        guard !move.denials.contains(where: { $0.gate == .dataLoss || $0.code == .finding }) else { return nil }
        guard move.waitsForLastWrite == true else { return move.loss.map { "at most \($0.summary)" } }
        let target = move.target?.rawValue ?? "the target"
        let isWhole: Bool = !(move.findings ?? []).contains { $0.consequence == .dataLoss }
        return
            "\(isWhole ? "nothing" : "only what the findings name"): \(target) takes over when it has the last write of \(move.source)"
    }

    private static func wait(_ wait: Duration, for move: MoveView) -> String {
        "at most \(wait.roundedText) if \(move.source) is silent, because a restarted controller has left it a long lease"
    }
}
