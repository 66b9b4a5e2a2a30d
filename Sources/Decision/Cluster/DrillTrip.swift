import Domain

/// A drill that moves an application away from home and back, until it is over.
///
/// Its moves are ordered, voted on and recorded like those of people. The stage only follows from these records, so that every leader
/// knows it.
package struct DrillTrip: Hashable, Sendable {
    package enum Stage: Hashable, Sendable {
        /// The move to the other region has begun. Goes to `away` when it has ended; if it is given up before the epoch moves, the
        /// drill is over.
        case leaving
        /// The other region serves until then, or for less time if it is not well. Goes to `returning`.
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
}

extension ApplicationState {
    // MARK: Moves

    /// Takes in an event before the rest of the state does.
    mutating func followTrip(_ event: FailoverEvent, at time: Timestamp) {
        switch event {
        case .proposalOpened(let proposal): beginTripMove(proposal.cause)
        case .proposalClosed: if openProposal?.cause.drill != nil { giveUpTripMove(at: time) }
        case .epochCommitted(let proposal, _, _):
            guard let trip, proposal.cause.drill != trip.drill else { return }
            // A person sends it home earlier; everything else goes before the drill.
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
            drills[trip.drill]?.putOff(at: time)
            endTrip(.aborted, at: time)
        case .returning:
            self.trip?.stage = .away(until: time)
            self.trip?.pausesUntil = time + plan.detection.coolDown
        case .away: break
        }
    }

    // MARK: Executions

    mutating func followTrip(endOf execution: ExecutionHeader, _ outcome: ExecutionOutcome, at time: Timestamp) {
        guard let trip else { return }
        let hasSucceeded = outcome == .succeeded || outcome == .succeededWithFailures
        if execution.preparing != nil {
            if !hasSucceeded, execution.drill == trip.drill { giveUpTripMove(at: time) }
            return
        }
        guard execution.isMove, execution.epoch == assignment.epoch else { return }
        if !hasSucceeded { self.trip?.hasFailed = true }
        guard assignment.region != plan.home else {
            return endTrip(trip.hasFailed || !hasSucceeded ? .failed : .succeeded, at: time)
        }
        let stay = plan.drill(trip.drill)?.stay ?? Drill.usualStay
        self.trip?.stage = .away(until: hasSucceeded ? time + stay : time)
    }

    // MARK: The end

    /// A new plan may make the region where the application is its home.
    mutating func endTripAtNewHome(at time: Timestamp) {
        if case .away = trip?.stage, assignment.region == plan.home { endTrip(.aborted, at: time) }
    }

    mutating func endTrip(_ outcome: ExecutionOutcome, at time: Timestamp) {
        guard let trip else { return }
        drills[trip.drill]?.end(outcome, at: time)
        self.trip = nil
    }
}
