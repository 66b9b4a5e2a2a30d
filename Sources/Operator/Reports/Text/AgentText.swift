import Client
import Domain
import OperatorAPI

/// Renders agents as text.
package enum AgentText {
    /// The list, for a terminal of that width.
    package static func lines(_ agents: [AgentStateView], within columns: Int?) -> [StyledText] {
        var table = Table("AGENT", "REGION", "STATE", "HEARD", "CHECKS", "LEASES", "VERSION", "HOOKS")
        for agent in agents {
            table.add(lines: [
                [StyledText(agent.agent.rawValue)], [StyledText(agent.region.rawValue)], [state(of: agent)],
                [StyledText(agent.heardAgo.map { "\(TimeText.short($0)) ago" } ?? "never", .faint)],
                [checks(of: agent)], leases(of: agent), [StyledText(agent.version ?? "–", .faint)],
                [StyledText(agent.hooks.isEmpty ? "–" : agent.hooks.map(\.rawValue).joined(separator: ", "))],
            ])
        }
        return table.lines(within: columns) + agents.flatMap(notes)
    }

    package static func state(of agent: AgentStateView) -> StyledText {
        let connection = agent.isConnected ? StyledText("connected", .good) : StyledText("away", .bad)
        return agent.isDrained ? connection + StyledText(", drained", .warning) : connection
    }

    private static func checks(of agent: AgentStateView) -> StyledText {
        let down = agent.checks.count { $0.status == .down }
        let up = agent.checks.count { $0.status == .up }
        let unknown = agent.checks.count - up - down
        var parts: [StyledText] = []
        if up > 0 { parts.append(StyledText("\(up) up", .good)) }
        if down > 0 { parts.append(StyledText("\(down) down", .bad)) }
        if unknown > 0 { parts.append(StyledText("\(unknown) unknown", .faint)) }
        return parts.isEmpty ? "–" : parts.joined(", ")
    }

    /// One lease per line.
    private static func leases(of agent: AgentStateView) -> [StyledText] {
        guard !agent.leases.isEmpty else { return ["–"] }
        return agent.leases.map { lease in
            let name = StyledText("\(lease.application) ")
            guard lease.fencedSince == nil else { return name + StyledText("fenced", .faint) }
            switch lease.pending {
            case .fence?: return name + StyledText("not confirmed open", .bad)
            case .promotion?: return name + StyledText("closed until promotion", .faint)
            case nil: break
            }
            if lease.failsOpen { return name + StyledText("open", .good) + StyledText(", fails open") }
            let remaining = lease.remaining.map { $0 - (agent.heardAgo ?? .zero) }
            if let remaining, remaining <= .zero { return name + StyledText("unknown", .faint) }
            let rest = remaining.map { " \(TimeText.short($0)) left" } ?? ""
            let margin = lease.margin > 0 ? StyledText() : StyledText(", margin 0", .warning)
            let closings =
                lease.closings.map { StyledText(", closed \($0.count)× unplanned", .warning) } ?? StyledText()
            return name + StyledText("open", .good) + StyledText(rest) + margin + closings
        }
    }

    /// Problems of the agent: fences that cannot meet their time bound, and checks that are down, warn or cannot run.
    package static func notes(of agent: AgentStateView) -> [StyledText] {
        let defects = agent.fences.compactMap { fence in
            fence.defect.map {
                StyledText("\(agent.agent): ") + StyledText("no lease for \(fence.application): ", .bad)
                    + StyledText($0)
            }
        }
        let down = agent.checks.filter { $0.status == .down }.map { check in
            let duration = check.badFor.map { " for \(TimeText.short($0))" } ?? ""
            return place(of: check, on: agent) + StyledText("down\(duration)", .bad)
                + StyledText(": \(check.latest.summary)")
        }
        let idle = agent.checks.filter { $0.status == .unknown && $0.latest.outcome == .notRun }.map { check in
            place(of: check, on: agent) + StyledText("not run", .warning) + StyledText(": \(check.latest.summary)")
        }
        let warnings = agent.checks.filter { $0.status != .down }.compactMap { check in
            check.latest.warningText.map {
                place(of: check, on: agent) + StyledText("warning", .warning) + StyledText(": \($0)")
            }
        }
        return defects + down + idle + warnings
    }

    private static func place(of check: CheckReport, on agent: AgentStateView) -> StyledText {
        StyledText("\(agent.agent): \(check.application)/\(check.check) of \(check.subject) ")
    }
}

extension CensusView.Check {
    package var name: String { "\(application)/\(check)" }

    package var outageText: String {
        "of \(subject) is down at \(down) of \(reported)\(badFor.map { ", for \(TimeText.short($0))" } ?? ""): \(summary)"
    }
}
