import Domain
import OperatorAPI

extension AdminRequests {
    mutating func removePlan(
        of application: ApplicationID,
        _ reason: String,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        let history: String = "holdfast plan history \(application) still lists its versions"
        guard cluster.removed[application] == nil else {
            return answer(request, .done, "plan of \(application) is removed already; \(history)")
        }
        guard let state = cluster.applications[application] else {
            return answer(request, .usage, "there is no plan for \(application)")
        }
        if let refusal = unfinishedWork(of: state) {
            return answer(request, .refused, refusal)
        }
        // Even a fence that fails open needs a lease after the next boot.
        if state.plan.fencing != .none,
            let guardian = recovery.possibleGuardian(of: state.plan, in: [state.assignment.region])
        {
            return answer(
                request,
                .refused,
                "without its plan, a fence of \(application) would close for good: \(guardian)"
            )
        }
        dispatch(recovery: .planEnding(state.plan))
        if state.freeze != nil {
            record(.freeze(.unfrozen(application: application, by: name, reason: "its plan is removed")))
        }
        if state.failOpen.pause != nil {
            record(.agent(.failOpen(application: application, .resumed(by: name, reason: "its plan is removed"))))
        }
        record(.plan(.removed(application: application, by: name, reason: reason)))
        dispatch(monitoring: .planRemoved(application))
        answer(request, .done, "plan of \(application) is removed; \(history)")
    }

    /// What Holdfast has to finish before it stops acting for the application; `nil` if nothing.
    func unfinishedWork(of state: ApplicationState) -> String? {
        let application: ApplicationID = state.plan.application
        if let open = cluster.openExecution(of: application) {
            return
                "execution \(open.id) of \(application) is open; wait for its end: holdfast executions follow \(open.id)"
        }
        if state.openProposal != nil { return "\(application) is being moved; try again when that has ended" }
        if let trip = state.trip {
            return "the drill \(trip.drill) has not moved \(application) back yet; try again when it has ended"
        }
        return state.standingAnnouncements.first.map {
            "an outage of \(application) is announced on \($0); try again when its end is announced"
        }
    }
}
