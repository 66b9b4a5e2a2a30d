import Domain
import Runbook

// Taking over: the loss of a region goes before a lesser runbook that repairs something in it, and before a planned
// move to it (safety contract, 3.2).
extension Recovery {
    /// The reason why an open execution prevents the move; `nil` if none is open, or if the open one gives way.
    func otherExecution(inTheWayOf intent: Intent, _ state: ApplicationState) -> String? {
        guard let open = cluster.openRecovery(of: intent.application), open.id != intent.preparation else {
            return nil
        }
        guard givesWay(open, to: intent, state) else {
            return "execution \(open.id) has not ended; finish or abort it first"
        }
        // An operator is not sent away to ask again: the commit waits instead.
        guard !isTakenOverByOrder(open, intent.cause, state) else { return nil }
        let awaited = awaitedTries(of: open, state)
        guard !awaited.isEmpty, !isPlanted(.takeOverWaitsForNobody) else { return nil }
        return "execution \(open.id) gives way, and \(awaited.joined(separator: ", ")) is being stopped"
    }

    /// Whether the open execution gives way to the move.
    func isGivenWay(to intent: Intent, _ state: ApplicationState) -> Bool {
        cluster.openRecovery(of: intent.application).map { givesWay($0, to: intent, state) } ?? false
    }

    /// Stops other executions as soon as nothing else prevents the move: a failover that is held must not stop a repair.
    mutating func makeWay(for intent: Intent) {
        guard let open = cluster.openRecovery(of: intent.application), !open.state.isAborting,
            let state = cluster.applications[intent.application], givesWay(open, to: intent, state),
            !isTakenOverByOrder(open, intent.cause, state),
            bestTarget(for: intent).denials.allSatisfy({ $0.gate == .otherExecution })
        else { return }
        // A failover by order is wanted too: the end of a preparation then advises no other move.
        moves.want(intent.application, at: now.instant)
        advance(open.id, .abortRequested(by: nil, reason: "\(intent.cause.summary) takes over"))
    }

    /// Stops the move that an operator's proposal takes over.
    ///
    /// - Returns: whether hooks of it still run that the commit has to wait for.
    mutating func stopMove(givingWayTo proposal: Proposal, _ state: ApplicationState) -> Bool {
        guard let open = cluster.openRecovery(of: proposal.application),
            isTakenOverByOrder(open, proposal.cause, state)
        else { return false }
        if !open.state.isAborting {
            advance(open.id, .abortRequested(by: nil, reason: "\(proposal.cause.summary) takes over"))
        }
        return cluster.openRecovery(of: proposal.application).map { !awaitedTries(of: $0, state).isEmpty } ?? false
    }

    /// An operator's failover takes over from any move whose target is lost, and a rollback from any move.
    private func isTakenOverByOrder(_ execution: Execution, _ cause: FailoverCause, _ state: ApplicationState) -> Bool {
        guard case .failover = cause, execution.state.header.isMove else { return false }
        let targets = state.plan.targets(from: state.assignment.region)
        return isActiveRegionLost(state) || cause.permitsRollback && targets.contains { rollback(to: $0, state) != nil }
    }

    /// The epoch has moved: the execution that gave way ends in the same transaction, and names the steps that it
    /// leaves in doubt (rule S4).
    mutating func endWhatGivesWay(in application: ApplicationID, to epoch: Epoch) {
        guard let open = cluster.openExecution(of: application) else { return }
        advance(open.id, .superseded(by: epoch))
        hooks.forget(open.id)
    }

    /// True for a runbook that moves nothing, and for a planned move to the region that has failed since. A failover's
    /// own execution does not give way: the cool-down decides there, or the person who ordered it (rule S5). What only prepares a
    /// move gives way to every failover, also to one that a person orders.
    private func givesWay(_ execution: Execution, to intent: Intent, _ state: ApplicationState) -> Bool {
        let header = execution.state.header
        if header.preparing != nil { return !intent.cause.isPlanned }
        guard intent.cause.order == nil else { return isTakenOverByOrder(execution, intent.cause, state) }
        if header.source == header.target { return true }
        return header.kind == .manual && header.epoch == state.assignment.epoch && state.movedBy?.isPlanned == true
    }

    /// The hooks under way that still may act, and can be heard of. Agents of the lost region that are silent are not waited
    /// for: they are fenced before the epoch moves, and every later order of the old epoch is refused.
    private func awaitedTries(of execution: Execution, _ state: ApplicationState) -> [String] {
        execution.state.steps.filter(\.isRunning).compactMap { progress in
            guard let agent = progress.agent, let view = monitoring.agents[agent] else { return nil }
            let isLost =
                view.region == state.assignment.region
                && view.isMissing(after: state.plan.detection.silenceAfter, at: now.instant)
            return isLost ? nil : "\(progress.step.id) on \(agent)"
        }
    }
}

// Priority: the verdict on one region does not reach all applications in the same instant. The first ones to have it
// must not take the places of applications with a higher priority (safety contract, 3.2; failure F10).
extension Recovery {
    /// The applications that go before this one, are active in the same region, and will be moved in a moment if nothing
    /// changes; no more than could matter. After that time their places are free for others.
    func placesKept(from intent: Intent, _ state: ApplicationState) -> [ApplicationID] {
        guard intent.cause.order == nil, !intent.isProposed, !intent.isAboutPlaces, !isPlanted(.placesAreNotKept),
            let until = moves.since[intent.application].map({ $0 + longestSpread(in: state.assignment.region) }
            ),
            now.instant < until
        else { return [] }
        var kept: [ApplicationID] = []
        for application in cluster.applicationsByPriority {
            guard application != intent.application, kept.count < settings.mostSimultaneousFailovers else {
                break
            }
            if isAboutToMove(application, from: state.assignment.region, by: until) { kept.append(application) }
        }
        return kept
    }

    /// Verdicts on one failure of the region lie no farther apart. With checks that are seldom run, the others do not wait that long.
    private func longestSpread(in region: RegionID) -> Duration {
        let states = cluster.applications.values
        let own = states.indices.lazy.filter { states[$0].assignment.region == region }
        return min(own.map { states[$0].plan.longestSpread }.max() ?? .zero, .seconds(10))
    }

    /// Whether only its verdict is missing: from the majority, or from this controller, which may reach its own a moment later
    /// than the others. If another gate holds it, no place is reserved.
    private func isAboutToMove(_ application: ApplicationID, from region: RegionID, by deadline: Instant) -> Bool {
        guard let state = cluster.applications[application], state.assignment.region == region,
            state.openProposal == nil, let (scenario, verdict) = suspicion(of: state, by: deadline)
        else { return false }
        let cause = FailoverCause.scenario(scenario.id, verdict: verdict)
        let intent = Intent(application: application, cause: cause, isAboutPlaces: true)
        return bestTarget(for: intent).denials.allSatisfy { denial in
            switch denial.gate {
            case .simultaneousFailovers, .targetHealthier: true
            case .restored, .freeze, .plan, .mode, .coolDown, .otherExecution, .targetHealth, .dataLoss, .readiness:
                false
            }
        }
    }

    /// The scenario that would move the application, on the verdict that the active region is suspected of.
    private func suspicion(of state: ApplicationState, by deadline: Instant) -> (Scenario, Verdict)? {
        let pair = JudgedPair(application: state.plan.application, region: state.assignment.region)
        guard let judge = monitoring.verdicts.judges[pair] else { return nil }
        let suspected = judge.suspected(by: state.plan.detection).flatMap { $0.at <= deadline ? $0.verdict : nil }
        guard let verdict = suspected ?? judge.proven else { return nil }
        let scenario = state.plan.scenarios.first {
            $0.movesRegion && $0.when.verdicts.contains(verdict) && !state.attempted.contains($0.id)
                && $0.when.standing == nil
        }
        return scenario.map { ($0, verdict) }
    }
}

extension Plan {
    /// Agents look at different moments, a look at what is gone takes as long as it may, and then the next report tells.
    fileprivate var longestSpread: Duration {
        (checks.filter(\.isVantageCritical).map { $0.every + $0.timeout }.max() ?? .zero) + detection.reportEvery
    }
}
