import Domain
import OperatorAPI
import Runbook

// What is wrong, and what was done about it.
extension BriefingBuilder {
    var verdict: Verdict? { recovery.presentVerdict(on: active, of: state) }

    /// Why customers may be without the application: in the active region, or in the one that it is leaving.
    var causes: [String] {
        guard service != .served else { return [] }
        if let move = cluster.openRecovery(of: application)?.state.header, move.isMove {
            return badVerdict(on: move.source) + badVerdict(on: move.target)
        }
        guard state.assignment.isActivated else { return badVerdict(on: active) }
        let refusal = monitoring.refusalOfDatabases(to: application, in: active).map { ["writes fail: \($0)"] } ?? []
        // A check that is down says the same.
        let isSeen = monitoring.assessment(of: active, for: application)?.failingChecks.isEmpty == false
        return badVerdict(on: active) + recovery.alerting.hostProblems(of: state) + faults(in: active)
            + (isSeen ? [] : refusal)
            + closedFences.atMost(Self.maxSimilar)
    }

    /// The evidence that does not speak against the active region.
    var healthyEvidence: [String] { monitoring.assessment(of: active, for: application)?.healthyEvidence ?? [] }

    private func badVerdict(on region: RegionID) -> [String] {
        guard let verdict = recovery.presentVerdict(on: region, of: state), verdict != .healthy else { return [] }
        return [verdict.plainDescription(region)]
    }

    private func faults(in region: RegionID) -> [String] {
        guard let assessment = monitoring.assessment(of: region, for: application) else { return [] }
        return assessment.faults.atMost(Self.maxSimilar) + assessment.hints(by: state.plan)
    }

    /// In a region that is lost, or is being left, they follow from that.
    private var closedFences: [String] {
        guard state.openProposal == nil, verdict != .failed else { return [] }
        let closed = recovery.activeLeaseHolders(of: state).filter { !$0.isOpen(for: application, at: now.instant) }
        return closed.map { agent in
            agent.isHeard(within: state.plan.detection.silenceAfter, at: now.instant)
                ? "the fence of agent \(agent.id) is closed\(cause(ofClosingAt: agent)), so its host refuses writes"
                : "agent \(agent.id) is silent, so its host probably refuses writes"
        }
    }

    private func cause(ofClosingAt agent: AgentView) -> String {
        guard let closings = agent.lease(of: application)?.closings, closings.lasted == nil,
            closings.epoch == state.assignment.epoch
        else { return "" }
        return " because \(closings.cause.summary)"
    }

    /// Faults of the standbys, or of the network paths to them.
    var faultsOfStandbys: [String] {
        let regions = state.plan.regions.map(\.id).filter { state.verdicts[$0] == .healthy }
        func isHidden(_ region: RegionID, from other: RegionID) -> Bool {
            monitoring.assessment(of: region, for: application)?.votes.contains {
                $0.region == other && $0.vote == .down
            }
                == true
        }
        let cuts = regions.flatMap { one in
            regions.filter { isHidden($0, from: one) }.compactMap { other -> String? in
                guard isHidden(one, from: other) else { return "\(one) cannot reach \(other), which is healthy" }
                return one < other ? "\(one) and \(other) are healthy, but cannot reach each other" : nil
            }
        }
        let stops = monitoring.stoppedStandbys(of: state, at: now.instant)
        let loss = stops.first.flatMap { recovery.loss(in: $0.region, state) }
        return cuts + stops.map { "\($0.region) gets no writes from \(active): \($0.cause)" }.atMost(Self.maxSimilar)
            + (stops.first.map { warnings(ofSource: $0.check) } ?? []).atMost(Self.maxSimilar)
            + [loss.map { "a failover would lose \($0.summary)" }].compactMap(\.self)
            + state.plan.targets(from: active).flatMap(problem(ofStandby:))
            + monitoring.divergences(of: state, at: now.instant).filter(\.isPromoted).map(\.note)
            + monitoring.archivingLapses(of: state)
    }

    /// Without the votes of other regions, which read as if those were down.
    private func problem(ofStandby region: RegionID) -> [String] {
        guard let verdict = badVerdict(on: region).first else { return [] }
        let assessment = monitoring.assessment(of: region, for: application)
        let own = (assessment?.ownFaults.atMost(Self.maxSimilar) ?? []) + (assessment?.hints(by: state.plan) ?? [])
        return ["the standby: \(verdict)"] + own.map { "in \(region): \($0)" }
    }

    /// Only the source knows that a slot has lost its WAL.
    private func warnings(ofSource check: CheckID) -> [String] {
        monitoring.agents.all(in: [active]).flatMap { agent in
            agent.reports(on: application, subject: active).filter { $0.check == check }
                .compactMap(\.latest.warningText).map { "agent \(agent.id): \($0)" }
        }
    }

    /// Why no scenario starts, as the end of a sentence.
    func whyNothingHappens(on verdict: Verdict) -> String {
        if monitoring.assessment(of: active, for: application)?.needsOperator == true {
            return "since other regions have not seen \(active) up under this plan"
        }
        let fitting = state.plan.scenarios.first {
            state.attempted.contains($0.id) || state.askedToFence.contains($0.id)
        }
        return fitting.map { "since \($0.id) was tried or rejected already" }
            ?? "since no scenario of the plan starts for this"
    }

    /// Thousands of agents may see the same.
    private static var maxSimilar: Int { 5 }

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

    /// Whether operators may not know yet where it runs.
    var hasJustMoved: Bool {
        cluster.presentMove(of: state)?.state.endedAt.map { now.wall - $0 < Self.recentWindow } ?? false
    }

    /// The data loss of a move, as its incident reported it.
    func loss(of header: ExecutionHeader) -> String? {
        header.incident.flatMap { cluster.incidents[$0]?.facts.loss(ofMoving: application, to: header.target) }
    }

    private var runbookActions: [Briefing.Deed] {
        guard let run = (cluster.openRecovery(of: application) ?? cluster.presentMove(of: state))?.state,
            let start = run.startedAt, run.endedAt.map({ now.wall - $0 < Self.recentWindow }) ?? true
        else { return [] }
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

extension [String] {
    /// The first lines, and one that counts the rest.
    func atMost(_ most: Int) -> [String] { count <= most ? self : prefix(most - 1) + ["and \(count - most + 1) more"] }
}
