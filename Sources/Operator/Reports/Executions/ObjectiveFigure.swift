import Client
import Domain
import OperatorAPI

extension ExecutionReport {
    /// What it has proven so far.
    package var judgement: Judgement { execution.judgement ?? trail.judgement(of: header, under: plan) }

    var rto: ObjectiveFigure { judgement.rto }
    var rpo: ObjectiveFigure { judgement.rpo }
}

extension Claim {
    /// As the verdict on an execution or a drill.
    package var verdictText: StyledText {
        switch status {
        case .confirmed: StyledText("passed", .good)
        case .refuted: StyledText("failed", .bad)
        case .notChecked: StyledText("not verified", .warning)
        }
    }
}

extension Judgement {
    /// One line each for the RTO and the RPO.
    package var lines: [StyledText] {
        [StyledText("RTO ", .strong) + rto.line, StyledText("RPO ", .strong) + rpo.line]
    }
}

extension ObjectiveFigure {
    package var resultText: StyledText {
        switch result {
        case .met: claim.isConfirmed ? StyledText("met", .good) : StyledText("not verified", .warning)
        case .missed: StyledText("missed", .bad)
        case .notMeasured: StyledText(atLeast == nil ? "not measured" : "may have been missed", .warning)
        case .noObjective: StyledText("no objective", .faint)
        }
    }

    /// Such as `4m2s, objective 1h: met`.
    package var line: StyledText {
        let limit: String = objective.map { ", objective \($0.text)" } ?? ""
        guard let measuredText else { return resultText + StyledText("\(limit). ") + StyledText(covers, .faint) }
        return StyledText(measuredText + limit + (objective == nil ? ", " : ": ")) + resultText
    }
}
