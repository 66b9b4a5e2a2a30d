import Domain
import OperatorAPI
import Runbook

// The decisions that differ when a controller is embedded in one run of `holdfast` (safety contract, 3.8).
extension Recovery {
    /// Opening the journal continues nothing: the operator may only want to read it.
    mutating func suspendEarlierWork() {
        for var execution in cluster.openExecutions {
            notePresent(of: &execution)
            context.record([], of: execution)
        }
        for proposal in cluster.applications.values.compactMap(\.openProposal) {
            record(
                .failover(
                    .proposalClosed(
                        application: proposal.application,
                        number: proposal.number,
                        reason: "the run was interrupted"
                    )
                )
            )
        }
    }

    /// Without leases, only the operator's confirmation keeps two regions from writing.
    func standaloneRefusal(of request: MoveRequest, _ state: ApplicationState) -> String? {
        guard settings.isStandalone else {
            return request.standalone.map { _ in "a cluster takes no standalone moves; use holdfast failover" }
        }
        let active: RegionID = state.assignment.region
        let unfinished: ExecutionHeader? = request.target == active ? cluster.unfinishedMove(of: state) : nil
        if let unfinished, unfinished.scenario != request.standalone?.scenario {
            return "only \(unfinished.scenario) can finish the move to \(active)"
        }
        let source: RegionID = unfinished?.source ?? active
        return request.dryRun || request.standalone?.stoppedRegion == source
            ? nil : "no operator has confirmed that \(source) is stopped"
    }

    /// Whether the repairs in place, and the failover if there is one, could run now.
    func standaloneReadiness(of state: ApplicationState) -> ReadinessView {
        let plan: Plan = state.plan
        let cause: FailoverCause = .failover(Attribution(by: "", reason: ""))
        var found: [ReadinessView.Obstacle] = gates.obstacles(toRecoveryInPlaceOf: state).map(\.view)
        var target: RegionID? = plan.targets(from: state.assignment.region).first
        if let open = cluster.openExecution(of: plan.application) {
            found.append(
                .init(
                    "\(open.id) is not finished",
                    code: .executionOpen,
                    remedy: .inspect("holdfast executions show \(open.id)")
                )
            )
        } else if let unfinished = gates.unfinished(state) {
            found.append(unfinished)
        } else if let scenario = plan.movingScenario(for: cause) {
            let choice: (target: RegionID?, denials: [Denial]) = gates.bestTarget(
                for: Intent(application: plan.application, cause: cause, offersOverrides: false)
            )
            target = choice.target
            found += choice.denials.map { ReadinessView.Obstacle($0.reason, code: $0.code) }
            found += gates.obstacles(inRunbookOf: scenario, state, to: target).map(\.view)
            if let target { found += gates.unprovenBuild(of: target, state).map(\.view) }
        }
        var view = ReadinessView(
            application: plan.application,
            active: state.assignment.region,
            target: target,
            obstacles: found.unique,
            doubt: nil,
            notes: failingChecks(state) + dueDrills + state.rehearsalNotes
                + monitoring.checkNotes(of: state) + gates.hookWarnings(of: state),
            since: nil
        )
        view.isSingleSite = plan.scenarios.contains(where: \.movesRegion) ? nil : true
        return view
    }

    /// An outage is no obstacle to recovering from it.
    private func failingChecks(_ state: ApplicationState) -> [String] {
        let region: RegionID = state.assignment.region
        let reports: [CheckReport] = monitoring.agentsInService(in: region).flatMap {
            $0.reports(on: state.plan.application, subject: region)
        }
        return reports.filter { $0.latest.outcome != .passed && state.plan.check($0.check)?.isAboutBackups == false }
            .map { "check \($0.check) does not pass in \(region): \($0.latest.summary)" }
    }

    private var dueDrills: [String] {
        plannedDrills.filter { $0.history.succeededAt == nil || $0.dueAt <= now.wall }.map { planned in
            let last: String? = planned.history.passedAt.map { "is due; it last passed at \($0.text)" }
            return "the drill \(planned.drill.id) \(last ?? "has never passed")"
        }
    }
}
