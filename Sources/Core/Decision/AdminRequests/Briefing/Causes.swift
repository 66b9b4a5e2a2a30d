import Domain
import OperatorAPI
import Runbook

// What is wrong, and what was done about it.
extension BriefingBuilder {
    var verdict: Verdict? { monitoring.presentVerdict(on: active, of: state) }

    /// The first root causes, each with what it explains. `holdfast ready` has all of its obstacles.
    func causes(_ nodes: [Node], explaining obstacles: [(text: String, cause: NodeID?)] = []) -> [Briefing.Cause] {
        nodes.prefix(DependencyGraph.maxCausesShown).map { node in
            let effects: [String] =
                graph.consequences(of: node).atMost(DependencyGraph.maxSimilar)
                + obstacles.filter { $0.cause == node.id }.prefix(1).map(\.text)
            return Briefing.Cause(node, consequences: effects)
        }
    }

    /// Bad verdicts that outlast their evidence, and the causes that did not fit.
    var unexplained: [String] {
        let verdicts: [String] = ([active] + state.plan.targets(from: active)).compactMap { region in
            guard let verdict = monitoring.presentVerdict(on: region, of: state), verdict != .healthy,
                !state.isDormant(region),
                !graph.nodes.contains(where: { $0.region == region && $0.problem != nil && $0.kind != .dns })
            else { return nil }
            return monitoring.suspected(region, of: state)?.verdict == .healthy && verdict != .unknown
                ? "\(region) was \(verdict == .failed ? "down" : verdict.rawValue), and does not count as healthy yet"
                : verdict.plainDescription(region)
        }
        return verdicts + graph.rootCauses.dropFirst(DependencyGraph.maxCausesShown).compactMap(\.problem)
    }

    /// The incident of the first root cause, or else of the outage.
    var leadingIncident: Incident? {
        let cause: IncidentFact? = graph.rootCauses.first.map { .cause($0, of: application) }
        return openIncidents.first {
            cause.map($0.facts.contains) == true || !service.isCalm && $0.subject.isLossOfService
        }
    }

    /// The open incidents that neither a present root cause nor an obstacle stands for.
    var otherIncidents: [Incident] {
        let facts: [IncidentFact] = graph.rootCauses.map { .cause($0, of: application) }
        return openIncidents.filter { incident in
            // The store's incident outlasts its members' faults, in case they return.
            let isCovered: Bool =
                incident.subject == .obstacles
                || incident.subject == .store && !incident.facts.contains(.storeFillingUp)
            return !isCovered && !facts.contains(where: incident.facts.contains)
        }
    }

    /// Why no scenario starts.
    func whyNothingStarts(on verdict: Verdict) -> String {
        let nothing: String = "nothing happens automatically, since"
        if monitoring.assessment(of: active, for: application)?.needsOperator == true {
            return "\(nothing) other regions have not seen \(active) up under this plan"
        }
        // A silent region counts as failed as soon as the votes are in.
        if verdict == .unknown || verdict == .isolated, let next = recovery.comingScenario(on: .failed, of: state) {
            let fenced: String = state.failsClosed ? ", or it stays fenced" : ""
            return "\(next.id) starts only if the other regions and most controllers find \(active) down\(fenced)"
        }
        let tried: Scenario? = state.plan.scenarios.first {
            state.attempted.contains($0.id) || state.askedToFence.contains($0.id)
        }
        return tried.map { "\(nothing) \($0.id) was tried or rejected already" }
            ?? "\(nothing) no scenario of the plan starts while \(active) \(verdict.predicate)"
    }

    // MARK: What was done

    var actionsTaken: [Briefing.Deed] {
        let freeze = cluster.freeze(of: application, at: now.wall).map(deed)
        return (runbookActions + [freeze].compactMap(\.self)).sorted { $0.at < $1.at }
    }

    /// Includes contact details, so that operators can ask the colleague before lifting the freeze.
    private func deed(_ freeze: Freeze) -> Briefing.Deed {
        let count = freeze == cluster.freeze ? cluster.applications.count : 1
        let contact = state.plan.communications.contacts.first { $0.id.rawValue == freeze.by.rawValue }
        let reach = (contact?.phone ?? contact?.email).map { " (\($0))" } ?? ""
        return Briefing.Deed(
            at: freeze.since,
            "\(freeze.by)\(reach) has \(freeze.adjective) \(count > 1 ? "all \(count) applications" : "it"): \(freeze.reason)"
        )
    }

    /// Whether the last move is still the news: it is recent, and what is most wrong is what it has left behind.
    var hasJustMoved: Bool {
        guard let move = cluster.presentMove(of: state)?.state, let end = move.endedAt,
            now.wall - end < Self.recentWindow
        else { return false }
        let isOpen: Bool = openIncidents.contains { $0.id == move.header.incident }
        guard let cause = graph.rootCauses.first else { return isOpen || now.wall - end < Self.settlingTime }
        let hasOldPrimary: Bool = monitoring.divergences(of: state, at: now.instant).contains { !$0.isPromoted }
        return cause.region == move.header.source && (isOpen || hasOldPrimary)
    }

    /// The data loss of a move, as its incident reported it.
    func loss(of header: ExecutionHeader) -> String? {
        header.incident.flatMap { cluster.incidents[$0]?.facts.loss(ofMoving: application, to: header.target) }
    }

    private var runbookActions: [Briefing.Deed] {
        guard let run = (cluster.openRecovery(of: application) ?? cluster.presentMove(of: state))?.state,
            let start = run.startedAt, run.endedAt.map({ now.wall - $0 < Self.recentWindow }) ?? true
        else { return [] }
        let isWell: Bool = service.isCalm && graph.rootCauses.isEmpty
        guard run.endedAt == nil || isWell || hasJustMoved || !state.assignment.isActivated else { return [] }
        let header = run.header
        let cause = (header.isMove ? state.movedBy : header.preparing).map { " (\($0.summary))" } ?? ""
        let fence = state.plan.fencing == .none ? "" : "\(header.source) was fenced, and "
        let what = header.isMove ? "\(fence)the move to \(header.target)" : header.scenario.rawValue
        let loss = loss(of: header)
        let beginning = Briefing.Deed(at: start, "\(what) began\(cause)\(loss.map { ", and \($0)" } ?? "")")
        if case .ended(let outcome, _) = run.phase, let end = run.endedAt {
            return [
                beginning,
                Briefing.Deed(
                    at: end,
                    "\(header.id) has ended: \(outcome == .succeededWithFailures ? "some steps failed" : outcome.rawValue)"
                ),
            ]
        }
        let steps = run.succeeded.compactMap { step in
            run.progress(of: step)?.forward.since.map { Briefing.Deed(at: $0, "the step \(step) has succeeded") }
        }
        return [beginning] + steps.suffix(Self.maxSteps)
    }

    private static var recentWindow: Duration { .seconds(3600) }
    /// Agents have seen the new primary and its standbys by then.
    private static var settlingTime: Duration { .seconds(60) }
    private static var maxSteps: Int { 3 }
}

extension Verdict {
    /// The verdict in plain language.
    func plainDescription(_ region: RegionID) -> String {
        switch self {
        case .healthy: "\(region) is healthy"
        case .failed: "\(region) has failed"
        case .degraded: "\(region) is degraded"
        case .unreachable: "\(region) runs, but no other region reaches it"
        case .isolated: "the agents of \(region) are silent"
        case .unknown: "too little is known about \(region)"
        }
    }
}
