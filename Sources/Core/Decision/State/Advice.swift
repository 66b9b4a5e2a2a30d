import Domain
import OperatorAPI

// Text and commands shared by pages, refusals and views.
extension ApplicationState {
    var manualFailoverCommand: String { "holdfast failover \(plan.application) --reason …" }

    /// For a verdict on the active region that starts no scenario.
    func adviceWithoutScenario(on verdict: Verdict) -> String {
        let wait =
            "nothing happens automatically while \(assignment.region) \(verdict.predicate), since no scenario is for that"
        return plan.scenarios.contains(where: \.movesRegion)
            ? "\(wait): repair it, or move the application: \(manualFailoverCommand)" : wait
    }

    /// What others saw under the old plan does not count (safety contract, 3.3).
    var adviceToMove: String {
        "other regions have not seen it up since the plan was applied, so nothing moves automatically: if it stays down, run \(manualFailoverCommand)"
    }

    /// Whether the verdict on the active region says that nothing can be done there.
    var isActiveRegionJudgedLost: Bool { [.failed, .unreachable, .isolated].contains(verdicts[assignment.region]) }

    /// The command that reruns the last move's runbook; if its target is lost, the command that shows the alternatives.
    var finishingMove: String {
        isActiveRegionJudgedLost
            ? "holdfast status" : "holdfast failover \(plan.application) --to \(assignment.region) --reason …"
    }

    var finishingRemedy: Remedy { isActiveRegionJudgedLost ? .inspect(finishingMove) : .run(finishingMove) }

    /// The command that lifts the freeze in force: its pause, its own freeze, or the global one.
    func unfreezing(at time: Timestamp) -> String {
        if failOpen.pause != nil { return "holdfast resume \(plan.application) --reason …" }
        return "holdfast unfreeze\(freeze?.isInForce(at: time) == true ? " \(plan.application)" : "") --reason …"
    }

    /// The groups of records that Holdfast does not manage yet.
    var unadoptedDNS: [DNSGroupID] { plan.isWatchOnly ? [] : plan.dns.map(\.id).filter { !adoptedDNS.contains($0) } }

    func command(toAdopt group: DNSGroupID) -> String { "holdfast dns adopt \(plan.application) \(group) --reason …" }

    /// Why the application is on hold after a restore.
    var hold: String? {
        guard isHeld else { return nil }
        if case .declaration? = openProposal?.cause {
            return
                "the control plane was restored: the active region is declared, but the leases from before have to end first"
        }
        return
            "the control plane was restored: say where it is active (holdfast declare \(plan.application) --active REGION --reason …)"
    }
}

extension ExecutionHeader {
    /// The first line of a message about it.
    func headline(_ text: String) -> String { movingDrill == nil ? text : "\(Notification.drillMark)\(text)" }
}

extension [ApplicationID] {
    /// A line about these applications.
    func headline(_ what: String) -> String { "\(names): \(what)" }
}

extension ApplicationState {
    /// The clause that follows "the move begins"; empty if the plan has no fencing.
    var fenceClause: String { plan.fencing == .none ? "" : ", and \(assignment.region) is fenced" }
}
