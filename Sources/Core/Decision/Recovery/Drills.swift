import Domain
import OperatorAPI
import Runbook

// Drills exercise runbooks while all is well, and any real recovery preempts them (safety contract, 3.2; failure F14).
extension Recovery {
    mutating func reviewDrills() {
        for execution in cluster.openExecutions where execution.state.header.kind == .drill {
            let application = execution.state.header.application
            guard let state = cluster.applications[application],
                let problem = gates.problem(of: state, at: now)
            else { continue }
            endDrill(of: application, because: problem)
        }
        reviewTrips()
        let planned = plannedDrills
        for drill in planned where drill.overdueAt <= now.wall { pageAboutOverdue(drill) }
        reviewApprovals(of: planned)
        beginDue(among: planned)
    }

    // MARK: Beginning

    /// Starts at most one drill; the next one waits for `Drill.distance`.
    private mutating func beginDue(among planned: [Recovery.PlannedDrill]) {
        let last = planned.lastBeginning
        let due = planned.filter { $0.isDue(at: now.wall, after: last) }.sorted { $0.dueAt < $1.dueAt }
        for next in due {
            guard let state = cluster.applications[next.application],
                gates.denials(ofDrilling: state, with: next.drill, at: now).isEmpty
            else { continue }
            if state.plan.movingScenario(of: next.drill.id) == nil {
                begin(next.drill, of: state, order: nil)
            } else {
                guard beginTrip(for: next.drill, of: state) else { continue }
            }
            return
        }
    }

    @discardableResult
    private mutating func begin(_ drill: Drill, of state: ApplicationState, order: Attribution?) -> ExecutionID? {
        guard let scenario = state.plan.scenario(drill.scenario) else { return nil }
        return start(
            scenario,
            for: state.plan.application,
            from: state.assignment.region,
            to: drill.rehearses ?? state.assignment.region,
            epoch: state.assignment.epoch,
            kind: .drill,
            drill: drill.id,
            order: order
        )
    }

    /// Starts a drill at an operator's request, under the same preconditions as a scheduled one.
    mutating func drill(
        _ id: DrillID,
        of application: ApplicationID,
        reason: String,
        accepting accepted: [FindingPattern],
        for request: RequestNumber,
        by name: OperatorName
    ) {
        guard let state = cluster.applications[application] else {
            return answer(request, .usage, "there is no plan for \(application)")
        }
        guard let drill = state.plan.drill(id) else {
            let message = "the plan of \(application) has no drill \(id): see holdfast drill list"
            return answer(request, .usage, message)
        }
        let denials = gates.denials(ofDrilling: state, with: drill, isRequested: true, at: now)
        guard denials.isEmpty else {
            let reasons = denials.joined(separator: "; ")
            return answer(request, .refused, "a drill runs only while all is well with \(application): \(reasons)")
        }
        guard state.plan.movingScenario(of: id) == nil else {
            guard accepted.isEmpty else {
                return answer(request, .usage, "the drill \(id) moves \(application): accept its findings in the plan")
            }
            let operatorRequest = MoveRequest(kind: .switchover, application: application, target: nil, reason: reason)
            return move(operatorRequest, of: id, for: request, by: name)
        }
        let operatorRequest = Attribution(by: name, reason: reason, overrides: accepted.map(GateOverride.finding))
        guard let begun = begin(drill, of: state, order: operatorRequest), let execution = cluster.executions[begun]
        else {
            return answer(request, .refused, "the plan does not have the scenario \(drill.scenario)")
        }
        let view = OperatorView.execution(execution.view(at: now), output: [], nextOutput: 0)
        answer(request, .done, "drill \(id) of \(application) runs as \(begun)", body: view)
    }

    // MARK: Ending

    /// Aborts the open drill, if any, without waiting for its running steps.
    mutating func endDrill(of application: ApplicationID, because reason: String) {
        guard let drill = cluster.openDrill(of: application) else { return }
        advance(drill.id, .preempted(reason: reason))
        hooks.forget(drill.id)
    }

    /// An aborted drill proves nothing. Only the channels that already know of it are notified.
    mutating func conclude(_ drill: DrillID, _ ending: ExecutionOutcome, of execution: Execution) {
        if reportRehearsal(drill, ending, of: execution.state) { return }
        let application = execution.state.header.application
        switch ending {
        case .succeeded, .succeededWithFailures, .failed, .compensated:
            guard let verdict = cluster.executions[execution.id]?.judgement?.verdict else { return }
            report(verdict, on: drill, endedBy: execution.state.header)
        case .aborted:
            let reason = execution.state.endingReason
            notifyOfAbortedDrill(drill, of: application, because: reason, to: notifiedChannels(ofDrill: execution))
        }
    }

    /// Pages about a drill that failed. A missing verification is no emergency, but resolves nothing either.
    mutating func report(_ verdict: Claim, on drill: DrillID, endedBy execution: ExecutionHeader) {
        let subject: IncidentSubject = .drill(drill, execution.application)
        switch verdict.status {
        case .confirmed: settle(subject, "\(execution.id) has passed")
        case .notChecked: break
        case .refuted:
            let title: String = "\(execution.application): drill \(drill) failed (\(execution.id))"
            raise(subject, title, details: [verdict.evidence] + rest(ofDrillAfter: execution))
        }
    }

    /// Reports a rehearsal that was too slow for the current plan, or that was aborted and so not torn down.
    ///
    /// - Returns: whether there was such a report; otherwise it ends like any drill.
    private mutating func reportRehearsal(_ drill: DrillID, _ ending: ExecutionOutcome, of execution: ExecutionState)
        -> Bool
    {
        let header: ExecutionHeader = execution.header
        guard header.isRehearsal else { return false }
        switch ending {
        case .failed, .compensated: return false
        case .aborted:
            let reason: String = "\(execution.endingReason); \(header.target) was not torn down"
            notifyOfAbortedDrill(
                drill,
                of: header.application,
                because: reason,
                to: alerting.channels(for: header.application)
            )
        case .succeeded, .succeededWithFailures:
            guard let miss = cluster.applications[header.application]?.missedRTO(in: header.target) else {
                return false
            }
            raise(
                .drill(drill, header.application),
                "\(header.application): drill \(drill) missed the RTO (\(header.id))",
                details: [miss]
            )
        }
        return true
    }

    /// The channels that were asked for approval, or that its steps notified.
    private func notifiedChannels(ofDrill execution: Execution) -> [Channel] {
        let header = execution.state.header
        guard let plan = cluster.applications[header.application]?.plan else { return [] }
        let wasAsked = header.order == nil && header.drill.flatMap(plan.drill)?.approval == true
        let steps = execution.state.steps.filter { $0.attempt > 0 && $0.step.action.controllerStep == .notify }
        let names = steps.compactMap { $0.step.action.with["channel"]?.scalarText }
        let readers = plan.communications.channels.filter {
            names.contains($0.id.rawValue) && !plan.communications.isForCustomers($0)
        }
        return ((wasAsked ? alerting.channels(for: header.application) : []) + readers).unique
    }

    mutating func notifyOfAbortedDrill(
        _ drill: DrillID,
        of application: ApplicationID,
        because reason: String,
        to channels: [Channel]
    ) {
        let title = "\(Notification.drillMark)\(application): drill \(drill) was cut short"
        notify(.note, .drill(drill, application), nil, title, [reason], to: channels)
    }

    // MARK: Overdue

    /// Paged once, and not at all if the drill has failed: operators know of that already.
    private mutating func pageAboutOverdue(_ planned: Recovery.PlannedDrill) {
        let subject = IncidentSubject.drill(planned.drill.id, planned.application)
        guard cluster.openIncident(about: subject) == nil,
            cluster.openDrill(of: planned.application)?.state.header.drill != planned.drill.id,
            let state = cluster.applications[planned.application], state.trip?.drill != planned.drill.id,
            planned.drill.rehearses != state.assignment.region
        else { return }
        let since =
            planned.history.succeededAt.map { "the last one succeeded at \($0.text)" } ?? "it has never succeeded"
        raise(
            subject,
            "\(planned.application): drill \(planned.drill.id) is overdue",
            details: ["\(since), and the plan asks for one every \(planned.drill.every.text)"]
                + gates.denials(ofDrilling: state, with: planned.drill, at: now).map { "it cannot start: \($0)" }
        )
    }

    /// Aborts the drills that the new plan removes, and resolves their incidents.
    mutating func forgetDrills(of older: Plan, replacedBy plan: Plan) {
        for drill in older.drills where plan.drill(drill.id) == nil {
            if cluster.openDrill(of: plan.application)?.state.header.drill == drill.id {
                endDrill(of: plan.application, because: "the plan has no such drill any more")
            }
            settle(.drill(drill.id, plan.application), "the plan has no such drill any more")
        }
    }
}

// When drills are due.
extension Recovery {
    /// A drill of one application, with its history from the journal.
    struct PlannedDrill {
        var application: ApplicationID
        var drill: Drill
        var history: DrillHistory
        /// How long it takes at most; 0 where it can end at any time, because it moves nothing or has no calendar.
        var length: Duration
        /// Whether operators are asked before it begins.
        var requiresApproval: Bool

        var dueAt: Timestamp { history.dueAt(drill) }
        /// One that waits for its window is not late.
        var overdueAt: Timestamp {
            let late = history.overdueAt(drill)
            guard drill.hasCalendar, let opening = drill.opening(from: dueAt, taking: length) else { return late }
            return max(late, opening.upperBound)
        }

        /// Not right after the last one of any application.
        func mayBeginAt(after last: Timestamp?) -> Timestamp { max(dueAt, last.map { $0 + drill.distance } ?? dueAt) }

        /// The next span of time in which it may begin.
        func opening(at now: Timestamp, after last: Timestamp? = nil) -> ClosedRange<Timestamp>? {
            drill.opening(from: max(mayBeginAt(after: last), now), taking: length)
        }

        func isDue(at now: Timestamp, after last: Timestamp?) -> Bool {
            guard mayBeginAt(after: last) <= now, !requiresApproval || isApproved(at: now) else { return false }
            return opening(at: now, after: last).map { $0.lowerBound <= now } ?? false
        }

        /// An approval is valid only for the window that follows it.
        func isApproved(at now: Timestamp) -> Bool {
            guard let approvedAt = history.approvedAt, let opening = opening(at: approvedAt) else { return false }
            return now <= opening.upperBound
        }
    }

    /// All drills, by application and in plan order.
    var plannedDrills: [PlannedDrill] {
        cluster.applications.values.flatMap { state in
            state.plan.drills.compactMap { drill in
                state.drills[drill.id].map { history in
                    let moves: Bool = state.plan.movingScenario(of: drill.id) != nil
                    let bound: DrillBound? = drill.hasCalendar ? DrillBound(drill, of: state.plan) : nil
                    return PlannedDrill(
                        application: state.plan.application,
                        drill: drill,
                        history: history.corrected(for: drill, at: now.wall),
                        length: bound?.longest ?? .zero,
                        requiresApproval: drill.approval ?? moves
                    )
                }
            }
        }
    }

    /// When time alone lets a drill begin, or makes it overdue.
    func drillDues(at now: Moment) -> [Instant] {
        let planned = plannedDrills
        let last = planned.lastBeginning
        let dues = planned.flatMap { drill in
            [drill.mayBeginAt(after: last), drill.overdueAt] + drill.calendarDues(at: now.wall, after: last)
        }
        // A trip that must end at once has the minimum timestamp, on which subtraction would overflow.
        return (dues + tripDues).filter { $0 > now.wall }.map { now.instant + ($0 - now.wall) }
    }

    // MARK: Views

    func drillViews(at now: Moment) -> [DrillView] {
        plannedDrills.compactMap { planned in
            cluster.applications[planned.application].map { state in
                var view = DrillView(
                    application: planned.application,
                    drill: planned.drill.id,
                    scenario: planned.drill.scenario,
                    every: planned.drill.every,
                    last: planned.history.last?.view(at: now.wall),
                    succeededAt: planned.history.succeededAt,
                    dueAt: planned.shownDueAt(at: now.wall),
                    isOverdue: planned.overdueAt <= now.wall,
                    obstacles: denials(of: planned, state, at: now),
                    away: state.trip.flatMap { trip in
                        trip.drill == planned.drill.id && state.assignment.region != state.plan.home
                            ? state.assignment.region : nil
                    }
                )
                let changes = state.plan.changes(of: planned.drill).map(\.text)
                view.changes = changes.isEmpty ? nil : changes
                let earlier: [DrillView.Run] = planned.history.earlier.map { $0.view(at: now.wall) }
                (view.earlier, view.passedAt) = (earlier.isEmpty ? nil : earlier, planned.history.passedAt)
                view.blocked = planned.drill.blocked
                return view
            }
        }
    }
}

extension [Recovery.PlannedDrill] {
    var lastBeginning: Timestamp? { compactMap(\.history.last?.beganAt).max() }
}

extension DrillHistory.Run {
    fileprivate func view(at now: Timestamp) -> DrillView.Run {
        DrillView.Run(
            execution: execution,
            beganAt: beganAt,
            outcome: end?.outcome,
            took: max((end?.at ?? now) - beganAt, .zero),
            verdict: end?.verdict,
            rto: end?.rto,
            rpo: end?.rpo
        )
    }
}
