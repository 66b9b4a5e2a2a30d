import Domain
import OperatorAPI
import Runbook

/// What the leader remembers about planned moves whose clients are refused.
struct RefusedMoves: Sendable {
    /// Those whose rollback has begun. Each attempt stops the writes that work, so there is only one.
    fileprivate var attempted: [ApplicationID: ExecutionID] = [:]
    /// Those of which operators were paged that they cannot be rolled back.
    fileprivate var denied: [ApplicationID: ExecutionID] = [:]
}

// A planned move whose target refuses the application's logins is rolled back (safety contract, 3.20).
//
// The target is promoted by then, and other clients may have written to it. So the rollback is a second planned move,
// which passes every gate and loses nothing.
extension Recovery {
    /// How the clients fare after a move, with what Holdfast does about a refusal.
    func clients(after move: ExecutionHeader) -> Execution.Clients? {
        let clients: Execution.Clients? = monitoring.clients(after: move)
        guard case .refused(let reason)? = clients, let state = cluster.applications[move.application],
            rollbackCause(of: move, because: reason, state) != nil
        else { return clients }
        return .refused(
            reason: "\(reason); unless that ends, Holdfast moves \(move.application) back to \(move.source)"
        )
    }

    /// Whether the clients that a move has left behind are still refused, or have yet to commit.
    func awaitsClients(of move: ExecutionState) -> Bool {
        switch monitoring.clients(after: move.header) {
        case .awaited?, .refused?: true
        case .committed?: false
        // A restarted controller does not know the source's clients.
        case nil:
            move.clientsCommitted == false
                && cluster.applications[move.header.application].map(monitoring.refusesLogins) == true
        }
    }

    mutating func reviewRefusedLogins(of state: ApplicationState) {
        guard monitoring.refusesLogins(of: state), let move = cluster.presentMove(of: state)?.state else { return }
        let age: Duration = move.endedAt.map { now.wall - $0 } ?? .zero
        guard age < (move.clientsCommitted == false ? Self.maxRollbackDelay : Self.maxLateRefusal),
            refusedMoves.attempted[move.header.application] != move.header.id
        else { return }
        scheduleReview()
        guard case .refused(let reason)? = monitoring.clients(after: move.header),
            let cause = rollbackCause(of: move.header, because: reason, state)
        else { return }
        switch move.phase {
        case .forward: skipFailedVerifications(of: move, because: reason)
        case .ended(let outcome, _) where move.hasDoneEveryStep && outcome != .aborted:
            rollBack(move.header, for: cause, after: age, state)
        case .ended, .compensating, .aborting: break
        }
    }

    /// `nil` for a failover, and for a rollback: neither has a region to go back to.
    private func rollbackCause(of move: ExecutionHeader, because reason: String, _ state: ApplicationState)
        -> FailoverCause?
    {
        guard !settings.isStandalone, let cause = state.movedBy, cause.isPlanned, let original = cause.operatorRequest
        else { return nil }
        // Of Holdfast's own moves, only the first leg of a drill is no way back.
        if original.by == Self.planner {
            guard case .switchover = cause, original.drill != nil else { return nil }
        }
        let request = Attribution(
            by: Self.planner,
            reason: "rolling back \(move.id): \(reason)",
            drill: state.trip?.drill,
            overrides: original.overrides.acceptedFindings.map { .finding($0) },
            inputs: original.inputs
        )
        return state.trip == nil ? .switchover(request) : .failback(request)
    }

    /// A page that needs the database cannot pass, and the old primary rejoins only after it.
    private mutating func skipFailedVerifications(of move: ExecutionState, because reason: String) {
        for progress in move.steps where progress.step.action.controllerStep == .httpVerify && !progress.isDone {
            switch progress.forward.stage {
            case .betweenTries, .failed:
                advance(move.header.id, .skipRequested(progress.step.id, by: Self.planner, reason: reason))
            case .waiting, .running, .inDoubt, .succeeded, .passedOver, .skipped: break
            }
        }
    }

    private mutating func rollBack(
        _ move: ExecutionHeader,
        for cause: FailoverCause,
        after age: Duration,
        _ state: ApplicationState
    ) {
        guard cluster.openRecovery(of: move.application) == nil, state.trip?.pausesUntil ?? now.wall <= now.wall else {
            return
        }
        let intent = Intent(application: move.application, cause: cause, target: move.source, offersOverrides: false)
        guard let denials = denialsWithProbe(intent, state)?.denials else { return }
        if denials.isEmpty {
            refusedMoves.attempted[move.application] = move.id
            if cluster.openIncident(about: .execution(move.id, move.application)) == nil {
                let title: String = move.headline("\(move.id) is rolled back to \(move.source)")
                raise(.execution(move.id, move.application), title, details: [cause.operatorRequest?.reason ?? ""])
            }
            _ = begin(intent, moveTo: move.source)
        } else if age >= Self.rejoinTime, refusedMoves.denied.updateValue(move.id, forKey: move.application) != move.id
        {
            raise(
                .execution(move.id, move.application),
                move.headline("\(move.id) cannot be rolled back automatically"),
                details: denials.map(\.description)
            )
        }
    }

    /// A standby that has just rejoined needs a few reports to pass the gates.
    private static var rejoinTime: Duration { .seconds(30) }
    /// For a move that ended before the refusals of an idle application were seen.
    private static var maxLateRefusal: Duration { .seconds(90) }
    /// By then an operator is at work, whom a move would surprise.
    private static var maxRollbackDelay: Duration { .seconds(300) }
}
