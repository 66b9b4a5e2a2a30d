import Domain
import Runbook

/// A failover to a database that is a primary already, or a fenced one, because the active region's database is lost.
///
/// It is the way out of a move whose target died before the old primary had rejoined. An operator requests it
/// with the override `old-primary`. It is proposed, voted on and committed like every failover, so rule S1 holds
/// whatever the lost region does.
struct Rollback: Hashable, Sendable {
    var application: ApplicationID
    /// The region that is given up.
    var source: RegionID
    var target: RegionID
    /// `nil` if it is unknown.
    var loss: LossEstimate?
    /// Clients can bypass the source's fence. The command does not override that: it is refused, and says what to
    /// verify.
    var hasFenceGap: Bool
    /// Its fences fail open. The command does not state that it is stopped either.
    var needsStatement: Bool = false

    /// With all options that its loss needs.
    var command: String {
        let overrides = ([.oldPrimary] + (loss == nil ? [GateOverride.unknownLoss] : [])).map(\.rawValue)
        let acceptance = loss.flatMap { $0.loss > .zero ? " \($0.loss.acceptLossOption)" : nil } ?? ""
        return
            "holdfast failover \(application) --to \(target) --override \(overrides.joined(separator: ","))\(acceptance) --reason …"
    }

    /// One clause for operators.
    var risk: String {
        lostWrites + (hasFenceGap ? "; the fence of \(source) has a gap, so it may still take writes" : "")
            + (needsStatement ? "; first make sure that \(source) is stopped, then add --source-stopped \(source)" : "")
    }

    private var lostWrites: String {
        guard let loss else { return "an unknown amount of writes stays behind in \(source)" }
        guard loss.loss > .zero else { return "nothing is lost, since \(source) cannot have taken writes" }
        return "at most \(loss.summary) stay behind in \(source), and are lost unless you recover them later"
    }

    var offer: String { "roll back to \(target) (\(risk)): \(command)" }
}

extension FailoverCause {
    /// Whether it is a rollback where there is one to its target.
    var permitsRollback: Bool {
        if case .failover(let request) = self { request.overrides.contains(.oldPrimary) } else { false }
    }
}

extension GateEvaluator {
    /// `nil` where the target has only standbys, or the active region's database takes writes: old primaries rejoin that.
    func rollback(to target: RegionID, _ state: ApplicationState) -> Rollback? {
        let source = state.assignment.region
        guard target != source, !databasesWithoutSource(in: target, state).isEmpty, !hasPrimaryToFollow(state) else {
            return nil
        }
        // A standby that was promoted by hand has what it had received until then.
        let losses = [writesSinceLeaving(target, state), replicationLoss(in: target, state)].compactMap(\.self)
        return Rollback(
            application: state.plan.application,
            source: source,
            target: target,
            loss: losses.min { $0.loss < $1.loss },
            hasFenceGap: fenceGaps(of: state).contains { $0.region == source },
            needsStatement: needsStatement(state)
        )
    }

    /// The rollback that loses least, of those that nothing but a freeze denies.
    func bestRollback(of state: ApplicationState) -> Rollback? {
        let possible = state.plan.targets(from: state.assignment.region).compactMap { rollback(to: $0, state) }
        let open = possible.filter { rollback in
            let cause = FailoverCause.failover(Attribution(by: "", reason: "", overrides: [.oldPrimary]))
            let intent = Intent(
                application: rollback.application,
                cause: cause,
                target: rollback.target,
                weighsFenceGaps: false
            )
            return bestTarget(for: intent).denials.allSatisfy { [.freeze, .dataLoss, .fencing].contains($0.gate) }
        }
        return open.filter { $0.loss != nil }.min { $0.loss?.loss ?? .zero < $1.loss?.loss ?? .zero } ?? open.first
    }

    /// Whether the active region is judged lost, or the host there that the open move waits for.
    func isActiveRegionLost(_ state: ApplicationState) -> Bool {
        guard !state.isActiveRegionJudgedLost else { return true }
        let gracePeriod = state.plan.detection.silenceAfter + state.plan.detection.confirm
        let steps = cluster.openRecovery(of: state.plan.application).flatMap {
            $0.state.header.isMove ? $0.state.steps : nil
        }
        return (steps ?? []).filter { !$0.isDone }.compactMap { $0.agent.flatMap { monitoring.agents[$0] } }.contains {
            $0.region == state.assignment.region && $0.isMissing(after: gracePeriod, at: now.instant)
        }
    }

    /// Whether the move under way has left the database a primary or a fenced one. The journal knows that also where no agent does:
    /// the server may be stopped, or no check measures it.
    func isLeftAsPrimary(_ database: String, in region: RegionID, _ state: ApplicationState) -> Bool {
        let isInProgress = !state.assignment.isActivated || cluster.isBeingRecovered(state.plan.application)
        guard isInProgress || state.openProposal?.cause.permitsRollback == true,
            let move = cluster.presentMove(of: state)?.state, move.header.source == region, !move.hasDoneEveryStep,
            wasActivated(before: move.header)
        else { return false }
        let rejoin = DatabaseAction.rejoin.hooks(for: DatabaseName(database))
        // A cluster manager fences by demoting. Until the target is promoted, that standby has no source.
        let isDemoted: Bool =
            monitoring.isManaged(DatabaseName(database), in: region, state.plan)
            && (!move.steps.contains { $0.step.action.databaseAction == .promote && $0.isDone }
                || state.openProposal?.cause.operatorRequest?.undoes != nil)
        let isStandby = !isDemoted && samples(of: database, in: region, state).contains { $0.figure(.received) != nil }
        return !isStandby
            && !move.steps.contains {
                $0.step.action.hook.map(rejoin.contains) == true && move.hasSucceeded($0.step.id)
            }
    }

    private func hasPrimaryToFollow(_ state: ApplicationState) -> Bool {
        let (region, application) = (state.assignment.region, state.plan.application)
        guard state.verdicts[region] != .unreachable else { return false }
        let described = heardAgents(in: region, state).flatMap { monitoring.databases(of: application, on: $0) }
        return state.plan.promotedDatabases.allSatisfy { database in
            samples(of: database, in: region, state).contains { $0.figure(.end) != nil && $0.figure(.fenced) != 1 }
                || described.contains { $0.name.rawValue == database && $0.takesWrites == true }
        }
    }

    private func samples(of database: String, in region: RegionID, _ state: ApplicationState) -> [Observation] {
        heardAgents(in: region, state).flatMap { agent in
            state.plan.gauges(of: database).compactMap { agent.report(of: $0)?.latest }
        }
    }

    private func heardAgents(in region: RegionID, _ state: ApplicationState) -> [AgentView] {
        monitoring.agents.all(in: region) { $0.isHeard(within: state.plan.detection.silenceAfter, at: now.instant) }
    }

    // MARK: Data loss

    /// All that can have been written since the application last left the region; `nil` if it has not served there.
    private func writesSinceLeaving(_ region: RegionID, _ state: ApplicationState) -> LossEstimate? {
        let moves = moveExecutions(of: state.plan.application)
        guard let departure = moves.map(\.header).filter({ $0.source == region }).max(by: { $0.epoch < $1.epoch }),
            wasActivated(before: departure)
        else { return nil }
        let later = moves.filter { $0.header.epoch >= departure.epoch }
        guard let since = later.compactMap(\.startedAt).min() else { return nil }
        let ended = state.plan.fencing != .none ? monitoring.writesEnded(of: state.plan.application) : nil
        let lastWrite = ended ?? now.instant + state.plan.maxHold
        guard later.contains(where: { $0.mayHaveLetWritesIn(before: now.wall + (lastWrite - now.instant)) }) else {
            return LossEstimate(loss: .zero, gapBytes: nil, sampleAge: .zero, since: since)
        }
        // The leader that recorded the beginning may have had another clock: this never says that nothing is lost.
        let loss = max(now.wall - since + (lastWrite - now.instant), .seconds(1))
        return LossEstimate(loss: loss, gapBytes: nil, sampleAge: .zero, since: since)
    }

    /// Whether the source of the move had served: otherwise its database may never have been promoted.
    private func wasActivated(before move: ExecutionHeader) -> Bool {
        let arrivals = moveExecutions(of: move.application).filter { $0.header.epoch.next == move.epoch }
        return arrivals.isEmpty
            || arrivals.contains { arrival in
                arrival.steps.contains { $0.step.action.uses.kind == .activate && $0.isDone }
            }
    }

    private func moveExecutions(of application: ApplicationID) -> [ExecutionState] {
        cluster.executions.values.map(\.state).filter { $0.header.application == application && $0.header.isMove }
    }
}

extension ExecutionState {
    /// Whether a promotion has begun. In a runbook without one, any step may have opened the target. After the move's end, an operator
    /// may have promoted it by hand.
    fileprivate func mayHaveLetWritesIn(before lastWrite: Timestamp) -> Bool {
        if let endedAt, endedAt < lastWrite { return true }
        let promotions = steps.filter { $0.step.action.databaseAction == .promote }
        return promotions.isEmpty || promotions.contains { $0.attempt > 0 || $0.isDone }
    }
}
