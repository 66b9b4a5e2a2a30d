import Client
import Domain
import OperatorAPI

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
    package var judgement: StyledText {
        guard let verdict else {
            // What is suspected before the first verdict is only what was not heard yet.
            return StyledText(suspectedIn.map { "first verdict in \(TimeText.short($0))" } ?? "not judged yet", .faint)
        }
        guard let suspected else { return verdict.text }
        let wait = suspectedIn.map { StyledText(" in \(TimeText.short($0))", .faint) } ?? ""
        return verdict.text + StyledText(", maybe ", .faint) + suspected.text + wait
    }

    /// How many of the expected agents are heard.
    package var agentCount: StyledText {
        let ink: Ink = agentsHeard >= agentsExpected ? .plain : agentsHeard == 0 ? .bad : .warning
        let drained = agentsDrained.map { $0 > 0 ? ", \($0) drained" : "" } ?? ""
        return StyledText("\(agentsHeard)/\(agentsExpected)", ink) + StyledText(drained, .warning)
    }

    /// Guardians by whether writes are possible.
    package func guardians(isActive: Bool) -> StyledText {
        let open = guardiansOpen == 0 ? [] : [StyledText("\(guardiansOpen) open", isActive ? .good : .bad)]
        let fenced = guardiansFenced == 0 ? [] : [StyledText("\(guardiansFenced) fenced", isActive ? .warning : .faint)]
        let all = open + fenced
        return all.isEmpty ? StyledText("–", .faint) : all.joined(", ")
    }
}
