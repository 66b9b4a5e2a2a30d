import Domain
import Runbook

/// Finds the gaps in fences during one review. An agent.yaml can change after lint has passed, so a stateless fence is judged here too.
struct GapFinder {
    /// Each takes a pass over the application's agents.
    private var objections: [ApplicationID: String?] = [:]

    mutating func gap(in fence: FenceDescription, _ monitoring: Monitoring) -> String? {
        guard fence.isStateless else { return fence.gap }
        if let known = objections[fence.application] { return known }
        guard let plan = monitoring.cluster.applications[fence.application]?.plan else { return nil }
        let regions: [RegionID] = plan.regions.map(\.id) + plan.regions.compactMap(\.runFrom)
        let suspects: [AgentView] = monitoring.agents.all(in: regions).filter {
            $0.hello?.databases.isEmpty == false || $0.fence(of: fence.application)?.isStateless == false
        }
        let facts: [LintFacts.Agent] = monitoring.facts(of: suspects, for: fence.application) ?? []
        let objection: String? = plan.objectionToStatelessFence(among: facts)
        objections[fence.application] = .some(objection)
        return objection
    }
}
