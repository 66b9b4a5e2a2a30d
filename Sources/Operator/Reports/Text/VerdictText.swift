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
    /// The current verdict, and the pending one with its countdown.
    package var judgement: StyledText {
        if isIdleColdRegion { return StyledText("cold, not built", .faint) }
        guard let verdict else {
            // Before the first verdict, a suspicion only means that reports have not arrived yet.
            return StyledText(suspectedIn.map { "first verdict in \(TimeText.short($0))" } ?? "not judged yet", .faint)
        }
        // Without a check, the verdict is only about the agents.
        let current: StyledText =
            if verdict != .healthy { verdict.text } else if !failingChecks.isEmpty {
                StyledText(verdict.rawValue, .warning)
            } else { isUnchecked == true ? StyledText("not checked", .faint) : verdict.text }
        guard let suspected else { return current }
        let wait = suspectedIn.map { StyledText(" in \(TimeText.short($0))", .faint) } ?? ""
        return current + StyledText(", maybe ", .faint) + suspected.text + wait
    }

    /// Whether it is not built, and nothing is wrong with any agents that it has.
    package var isIdleColdRegion: Bool {
        isDormant == true && (agentsExpected == 0 || verdict == .healthy && suspected == nil)
    }

    /// How many of the expected agents are reporting.
    package var agentCount: StyledText {
        let ink: Ink = agentsHeard >= agentsExpected ? .plain : agentsHeard == 0 ? .bad : .warning
        let drained = agentsDrained > 0 ? ", \(agentsDrained) drained" : ""
        return StyledText("\(agentsHeard)/\(agentsExpected)", ink) + StyledText(drained, .warning)
    }

    /// The servers of its databases, if those have several.
    package var memberList: StyledText? {
        guard let members else { return nil }
        let hasSeveralDatabases: Bool = Set(members.map(\.database)).count > 1
        return members.map {
            StyledText((hasSeveralDatabases ? "\($0.database)/" : "") + $0.summary, $0.isWorking ? .plain : .warning)
        }.joined(", ")
    }

    /// The number of open and of fenced lease holders.
    package func leaseHolders(isActive: Bool) -> StyledText {
        let open = guardiansOpen == 0 ? [] : [StyledText("\(guardiansOpen) open", isActive ? .good : .bad)]
        let fenced = guardiansFenced == 0 ? [] : [StyledText("\(guardiansFenced) fenced", isActive ? .warning : .faint)]
        let all = open + fenced
        return all.isEmpty ? StyledText("–", .faint) : all.joined(", ")
    }
}
