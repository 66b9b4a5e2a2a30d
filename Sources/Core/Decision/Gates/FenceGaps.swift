import Domain
import OperatorAPI
import Runbook

/// A way for clients to write while an agent's fence is closed.
struct FenceGap: Hashable, Sendable {
    var agent: AgentID
    var region: RegionID
    /// The agent's description: the client, and the fix.
    var text: String

    var summary: String { "agent \(agent) in \(region): \(text)" }
}

extension GateEvaluator {
    /// Gaps in the active region survive agent disconnects and controller restarts: they matter most when it is cut
    /// off.
    func fenceGaps(of state: ApplicationState) -> [FenceGap] {
        guard state.plan.fencing != .none else { return [] }
        var finder = GapFinder()
        let reported = monitoring.agents.allWithGaps.map { agent in
            (
                agent,
                agent.fence(of: state.plan.application).flatMap {
                    finder.gap(in: $0, monitoring)
                }
            )
        }
        let journalled = state.fences.agents.sorted { $0.key < $1.key }.compactMap { id, entry in
            monitoring.agents[id].flatMap { $0.hello == nil ? ($0, entry.gap) : nil }
        }
        return (reported + journalled).compactMap { agent, text in
            guard let text, !agent.isDrained, agent.isConnected || agent.region == state.assignment.region else {
                return nil
            }
            return FenceGap(agent: agent.id, region: agent.region, text: text)
        }
    }

    /// A gap through which the source could go on taking writes after the move. A planned move that fences the server itself leaves none.
    func fenceGap(inSourceOf intent: Intent, _ state: ApplicationState) -> FenceGap? {
        let fencesServer = state.plan.movingScenario(for: intent.cause)?.fencedDatabases.isEmpty == false
        guard intent.weighsFenceGaps, !(intent.cause.isPlanned && fencesServer) else { return nil }
        return fenceGaps(of: state).first { $0.region == state.assignment.region }
    }

    /// Where clients get around a closed fence, both sides may take writes.
    func gapsInFences(_ state: ApplicationState) -> [FoundObstacle] {
        fenceGaps(of: state).map {
            FoundObstacle(.fence, ReadinessView.Obstacle($0.summary, code: .fenceGap), regions: [$0.region])
        }
    }

    /// One note for each thing that weakens the application's fences, however many hosts it affects.
    func fenceWarnings(of state: ApplicationState) -> [String] {
        guard state.plan.fencing != .none else { return [] }
        var agents: [String: [AgentID]] = [:]
        for agent in monitoring.agents.all(where: { $0.hello?.fences.contains { $0.warning != nil } == true })
        where agent.isConnected && !agent.isDrained {
            let fence: FenceDescription? = agent.fence(of: state.plan.application)
            if let warning = fence?.warning { agents[warning, default: []].append(agent.id) }
        }
        return agents.compactMap { warning, ids in
            ids.min().map { "agent \($0)\(ids.count > 1 ? " and \(ids.count - 1) more" : ""): \(warning)" }
        }.sorted()
    }
}
