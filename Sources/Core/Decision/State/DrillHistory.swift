import Domain
import OperatorAPI
import Runbook

/// The runs of one drill of a plan, from the journal, and the time when the next one is due.
package struct DrillHistory: Hashable, Sendable {
    /// One drill that began.
    package struct Run: Hashable, Sendable {
        package var execution: ExecutionID
        package var beganAt: Timestamp
        /// How it ended, and when; `nil` while it runs.
        package var end: End?
    }

    package struct End: Hashable, Sendable {
        package var outcome: ExecutionOutcome
        package var at: Timestamp
        package var verdict: Claim
        /// The worst measurements of its executions; `nil` unless each has one.
        package var rto: Duration?
        package var rpo: Duration?
    }

    /// When the drill's current interval took effect.
    package var plannedAt: Timestamp
    package var last: Run?
    /// The runs before the last one, the oldest first.
    package private(set) var earlier: [Run] = []
    /// The last run that has a result. One that was aborted before anything failed has none.
    package private(set) var lastJudged: Run?
    package private(set) var passedAt: Timestamp?
    /// When it last completed without failing, verified or not.
    package var succeededAt: Timestamp?
    /// When an operator last approved the run that was due; `nil` once it has begun.
    private(set) var approvedAt: Timestamp?
    /// When a run was last postponed before it began: an operator rejected it, or its move was abandoned.
    private var postponedAt: Timestamp?

    /// Enough for a trend, and few enough to send with every list of drills.
    private static let maxEarlierRuns: Int = 20

    init(plannedAt time: Timestamp) { plannedAt = time }

    mutating func begin(_ execution: ExecutionID, at time: Timestamp) {
        approvedAt = nil
        if let last { earlier = earlier.suffix(Self.maxEarlierRuns - 1) + [last] }
        last = Run(execution: execution, beganAt: time)
    }

    /// A drill that moves the application has several executions, and is identified by the latest.
    mutating func goOn(with execution: ExecutionID, at time: Timestamp) {
        guard let last, last.end == nil else { return begin(execution, at: time) }
        self.last?.execution = execution
    }

    /// A run is as good as the worst of its executions.
    mutating func end(_ outcome: ExecutionOutcome, _ judgements: [Judgement], at time: Timestamp) {
        guard last != nil, last?.end == nil else { return }
        func worst(_ figures: [ObjectiveFigure]) -> Duration? {
            figures.contains { $0.measured == nil } ? nil : figures.compactMap(\.measured).max()
        }
        let aborted: Claim = .notChecked(because: "the drill was aborted")
        var verdict: Claim = Claim.all(of: judgements.map(\.verdict)) ?? aborted
        if !outcome.isComplete, verdict.status != .refuted {
            verdict = outcome == .aborted ? aborted : .refuted(by: "one of its moves was aborted", at: time)
        }
        last?.end = End(
            outcome: outcome,
            at: time,
            verdict: verdict,
            rto: worst(judgements.map(\.rto)),
            rpo: worst(judgements.map(\.rpo))
        )
        if outcome != .aborted || verdict.status == .refuted { lastJudged = last }
        if outcome.isComplete, verdict.status != .refuted { succeededAt = time }
        if verdict.isConfirmed { passedAt = time }
    }

    mutating func answer(isApproved: Bool, at time: Timestamp) {
        if isApproved { approvedAt = time } else { postpone(at: time) }
    }

    mutating func postpone(at time: Timestamp) {
        approvedAt = nil
        postponedAt = time
    }

    /// Times that are more than one interval ahead come from a wrong clock, and count as long past.
    func corrected(for drill: Drill, at now: Timestamp) -> DrillHistory {
        func correct(_ time: Timestamp) -> Timestamp { time - now > drill.every ? now + drill.every * -2 : time }
        var history: DrillHistory = self
        history.plannedAt = correct(plannedAt)
        (history.succeededAt, history.postponedAt) = (succeededAt.map(correct), postponedAt.map(correct))
        if let last { history.last?.beganAt = correct(last.beganAt) }
        return history
    }

    /// When the next run may begin. An aborted run proves nothing and is repeated early, but not at once, because the
    /// drill itself may have caused the fault that aborted it.
    func dueAt(_ drill: Drill) -> Timestamp {
        let turn =
            last.map { $0.beganAt + ($0.end?.outcome == .aborted ? drill.every / 8 : drill.every) }
            ?? plannedAt + drill.distance
        return max(turn, postponedAt.map { $0 + drill.every / 8 } ?? turn)
    }

    /// When operators are paged if no run has succeeded.
    func overdueAt(_ drill: Drill) -> Timestamp {
        max(plannedAt, succeededAt ?? plannedAt) + drill.every + drill.every / 4
    }
}

extension Drill {
    /// The minimum delay before the first run, and between the starts of any two drills, so that simultaneous or
    /// overdue drills do not hit all applications at once.
    var distance: Duration { min(.seconds(60), every / 8) }
}

extension Plan {
    /// The histories of its drills: drills that the earlier plan had keep theirs.
    func drillHistories(after older: ApplicationState?, from time: Timestamp) -> [DrillID: DrillHistory] {
        let histories = drills.map { drill in
            let before = older?.plan.drill(drill.id)
            let known = before?.scenario == drill.scenario ? older?.drills[drill.id] : nil
            var history = known ?? DrillHistory(plannedAt: time)
            // A shorter interval does not make the drill overdue at once.
            if before?.every != drill.every { history.plannedAt = time }
            return (drill.id, history)
        }
        return Dictionary(histories, uniquingKeysWith: { first, _ in first })
    }
}

/// A drill that moves an application away from its home region and back, while it is in progress.
///
/// Its moves are requested, voted on and recorded like an operator's. The stage is derived from those records alone, so
/// every leader knows it.
package struct DrillTrip: Hashable, Sendable {
    package enum Stage: Hashable, Sendable {
        /// The move to the other region has begun. Goes to `away` when it has ended; if it is given up before the epoch moves, the
        /// drill is over.
        case leaving
        /// The other region serves until then, or for less time if it is unhealthy. Goes to `returning`.
        case away(until: Timestamp)
        /// The move home has begun. Goes to `away` if it is given up before the epoch moves; else the drill ends with it.
        case returning
    }

    package let drill: DrillID
    package fileprivate(set) var stage = Stage.leaving
    /// No move home before this time, because one was given up: every attempt interrupts customers.
    package fileprivate(set) var pausesUntil: Timestamp?
    /// Whether one of its moves did not succeed.
    fileprivate var hasFailed = false
    /// Those of its moves that have ended.
    fileprivate var judgements: [Judgement] = []
}

extension ApplicationState {
    // MARK: Moves

    /// Must be applied before the rest of the state sees the event.
    mutating func followTrip(_ event: FailoverEvent, at time: Timestamp) {
        switch event {
        case .proposalOpened(let proposal): beginTripMove(proposal.cause)
        case .proposalClosed: if openProposal?.cause.drill != nil { giveUpTripMove(at: time) }
        case .epochCommitted(let proposal, _, _):
            guard let trip, proposal.cause.drill != trip.drill else { return }
            // An operator's failback only shortens the drill; any other move aborts it.
            if case .failback = proposal.cause, proposal.target == plan.home {
                self.trip?.stage = .returning
            } else {
                endTrip(.aborted, at: time)
            }
        case .epochCreated, .verdictTaken, .epochActivated, .held: break
        }
    }

    mutating func beginTripMove(_ cause: FailoverCause) {
        guard let drill = cause.drill else { return }
        switch cause {
        case .switchover: trip = trip ?? DrillTrip(drill: drill)
        case .failback: trip?.stage = .returning
        case .scenario, .failover, .declaration: break
        }
    }

    /// The application has not moved.
    private mutating func giveUpTripMove(at time: Timestamp) {
        guard let trip else { return }
        switch trip.stage {
        case .leaving:
            drills[trip.drill]?.postpone(at: time)
            endTrip(.aborted, at: time)
        case .returning:
            self.trip?.stage = .away(until: time)
            let end: Timestamp = time + plan.detection.coolDown
            self.trip?.pausesUntil = end
        case .away: break
        }
    }

    // MARK: Executions

    mutating func followTrip(
        endOf execution: ExecutionHeader,
        _ outcome: ExecutionOutcome,
        _ judgement: Judgement?,
        at time: Timestamp
    ) {
        guard let trip else { return }
        let hasSucceeded: Bool = outcome.isComplete
        if execution.preparing != nil {
            if !hasSucceeded, execution.drill == trip.drill { giveUpTripMove(at: time) }
            return
        }
        guard execution.isMove, execution.epoch == assignment.epoch else { return }
        if let judgement { self.trip?.judgements.append(judgement) }
        if !hasSucceeded { self.trip?.hasFailed = true }
        guard assignment.region != plan.home else {
            return endTrip(trip.hasFailed || !hasSucceeded ? .failed : .succeeded, at: time)
        }
        let stay = plan.drill(trip.drill)?.stay ?? Drill.defaultStay
        self.trip?.stage = .away(until: hasSucceeded ? time + stay : time)
    }

    // MARK: The end

    /// A new plan may make the currently active region the home region.
    mutating func endTripAtNewHome(at time: Timestamp) {
        if case .away = trip?.stage, assignment.region == plan.home { endTrip(.aborted, at: time) }
    }

    mutating func endTrip(_ outcome: ExecutionOutcome, at time: Timestamp) {
        guard let trip else { return }
        drills[trip.drill]?.end(outcome, trip.judgements, at: time)
        // A good failback does not make up for a bad switchover.
        if outcome != .aborted, let verdict = drills[trip.drill]?.last?.end?.verdict,
            let scenario = plan.drill(trip.drill)?.scenario
        {
            proofs[scenario]?.qualify(by: verdict)
        }
        self.trip = nil
    }
}
