import Domain
import Runbook

/// What a leader remembers of the failovers that are wanted.
struct WantedMoves: Sendable {
    /// Since when each application could be moved if no places were kept for others.
    fileprivate var since: [ApplicationID: Instant] = [:]
    /// Why each application was held when this controller last looked.
    fileprivate var denials: [ApplicationID: [Denial]] = [:]

    /// Whether a failover is wanted.
    func isWanted(of application: ApplicationID) -> Bool { since[application] != nil }

    /// Why the failover is held. The journal keeps the reasons from when the hold began; these have the newest figures.
    func denials(of state: ApplicationState) -> [Denial] {
        guard !state.heldBy.isEmpty else { return [] }
        // Under another verdict no gate is looked at any more, and what held it may be long over.
        if let verdict = state.verdicts[state.assignment.region],
            !state.plan.scenarios.contains(where: { $0.when.verdicts.contains(verdict) })
        {
            return verdict == .healthy ? [] : [Denial(.plan, state.adviceWithoutScenario(on: verdict))]
        }
        guard let latest = denials[state.plan.application] else { return state.heldBy }
        // Then people have been asked.
        return latest.map(\.gate) == [.mode] ? [] : latest
    }
}

// Failover: from a verdict or an order to a proposal, from votes to a commit (safety contract, 3.1 rules 0 and 4).
extension ControllerTurn {
    /// Looks at all applications, those that go first by their priority first.
    mutating func reviewFailovers() {
        for application in machine.applicationsByPriority { reviewFailover(of: application) }
    }

    /// Looks at one application and does the next thing that its state asks for.
    private mutating func reviewFailover(of application: ApplicationID) {
        guard let state = machine.cluster.applications[application], state.assignment.epoch > 0 else { return }
        if let proposal = state.openProposal {
            machine.moves.since[application] = nil
            review(proposal)
        } else if state.isHeld {
            ask(whereActive: state)
        } else {
            reviewPreparation(of: state)
            // The first that is triggered is the one that counts: two would deny and page in turns.
            for scenario in state.plan.scenarios where reviewTrigger(of: scenario, for: application) { return }
            machine.moves.since[application] = nil
        }
    }

    // MARK: Triggers

    private mutating func reviewTrigger(of scenario: Scenario, for application: ApplicationID) -> Bool {
        guard let state = machine.cluster.applications[application], state.openProposal == nil,
            !state.attempted.contains(scenario.id), let verdict = triggeringVerdict(of: scenario, state),
            !(verdict == .unreachable && state.askedToFence.contains(scenario.id))
        else { return false }
        if let hook = missingHook(for: scenario, state) {
            notifyOfNoRepair(scenario, state, without: hook)
            return false
        }
        isRecoveryWanted = true
        if scenario.movesRegion {
            let intent = Intent(application: application, cause: .scenario(scenario.id, verdict: verdict))
            machine.moves.since[application] = machine.moves.since[application] ?? now.instant
            makeWay(for: intent)
            propose(intent)
        } else {
            startInPlace(scenario, for: state)
        }
        return true
    }

    /// A hook that the runbook needs in the active region and no agent there has: it would stop halfway and leave the region worse.
    private func missingHook(for scenario: Scenario, _ state: ApplicationState) -> HookName? {
        let agents = hookAgents(for: state.plan.application)
        return scenario.requiredHooks.first { hook in
            !agents.contains { $0.has(hook, in: state.assignment.region) != false }
        }
    }

    private mutating func notifyOfNoRepair(_ scenario: Scenario, _ state: ApplicationState, without hook: HookName) {
        let (region, application) = (state.assignment.region, state.plan.application)
        let what = "\(scenario.id) cannot repair \(region): no agent there has the hook \(hook)"
        guard !machine.cluster.hasTold("\(application): \(what)", about: .region(region, application)) else { return }
        raise(about: region, of: application, what, details: [])
    }

    /// The verdict on the active region that a majority of the controllers holds and that starts the scenario.
    private func triggeringVerdict(of scenario: Scenario, _ state: ApplicationState) -> Verdict? {
        let region = state.assignment.region
        guard case .agreed(let verdict)? = machine.commonVerdict(on: region, of: state),
            scenario.when.verdicts.contains(verdict),
            machine.hasStood(scenario.when, on: region, of: state.plan.application, at: now.instant)
        else { return nil }
        let assessment = machine.assessment(of: region, for: state.plan.application)
        // The verdict stands until recovery is certain; but what was kept waiting must not move a region that has healed since.
        let isOver = assessment.map { $0.hasHealed && $0.verdict != verdict } ?? false
        let hasHealed = isOver && !machine.isAloneInSeeingHealthy(region, state, at: now.instant)
        if hasHealed, !isPlanted(.healedRegionsAreMoved) { return nil }
        return scenario.when.isMet(by: verdict, failing: assessment?.failingChecks ?? []) ? verdict : nil
    }

    // MARK: Proposals

    mutating func propose(_ intent: Intent) {
        let (target, denials) = bestTarget(for: intent)
        guard let target, denials.isEmpty else { return hold(intent, target: target, denials) }
        open(intent, to: target)
    }

    @discardableResult
    mutating func open(_ intent: Intent, to target: RegionID) -> ProposalNumber? {
        guard let state = machine.cluster.applications[intent.application], state.openProposal == nil else {
            return nil
        }
        let proposal = Proposal(
            number: state.lastProposal.next,
            application: intent.application,
            epoch: state.assignment.epoch,
            source: state.assignment.region,
            target: target,
            cause: intent.cause,
            proof: intent.cause.proof,
            deadline: now.wall + state.plan.detection.proposalDeadline
                + machine.board.longestWaitForHandOver(of: intent.application),
            preparation: intent.preparation
        )
        endDrill(of: intent.application, because: "\(intent.cause.summary) takes over")
        record(.failover(.proposalOpened(proposal)))
        return proposal.number
    }

    /// A proposal that may not be committed is closed, so that grants continue. A new leader that adopts one first waits for all
    /// reports: until then it neither commits nor closes for lack of evidence.
    private mutating func review(_ proposal: Proposal) {
        guard let state = machine.cluster.applications[proposal.application] else { return }
        if now.wall >= proposal.deadline {
            return close(proposal, "it was not committed by \(proposal.deadline)")
        }
        let obstacles = obstacles(to: proposal, state)
        if !obstacles.isEmpty {
            guard hasHeardEverybody(state.plan.detection) else { return }
            return close(proposal, obstacles.joined(separator: "; "))
        }
        let voters = machine.board.voters(for: proposal)
        guard machine.board.controllerSet.isMajority(where: voters.contains) else { return }
        commit(proposal, by: voters)
    }

    func hasHeardEverybody(_ detection: Detection) -> Bool {
        guard let since = machine.leadsSince else { return false }
        return now.instant - since >= detection.silenceAfter + detection.confirm
    }

    /// The gates are looked at again while a proposal is open, at the last just before the commit.
    private func obstacles(to proposal: Proposal, _ state: ApplicationState) -> [String] {
        let intent = Intent(
            application: proposal.application,
            cause: proposal.cause,
            target: proposal.target,
            isProposed: true
        )
        if isPlanted(.gatesAreNotSeenAgain) { return [] }
        if case .declaration = proposal.cause { return obstacles(toDeclaring: state) }
        let denials = bestTarget(for: intent).denials.map(\.description)
        guard case .scenario(let id, _) = proposal.cause else { return denials }
        let verdicts = state.plan.scenario(id)?.when.verdicts ?? []
        let isAgreed = machine.board.isAgreed(
            verdicts,
            on: proposal.source,
            of: proposal.application,
            under: state.planVersion
        )
        if isAgreed { return denials }
        return denials + ["a majority of the controllers no longer agrees on the verdict"]
    }

    private mutating func close(_ proposal: Proposal, _ reason: String) {
        if isPlanted(.proposalsAreNeverClosed) { return }
        record(.failover(.proposalClosed(application: proposal.application, number: proposal.number, reason: reason)))
        if case .declaration = proposal.cause { return noteGivenUp(declaration: proposal, reason) }
        let title = "move from \(proposal.source) to \(proposal.target) given up"
        guard let drill = proposal.cause.drill else {
            return raise(about: proposal.source, of: proposal.application, title, details: [reason])
        }
        raise(.drill(drill, proposal.application), "Drill: \(proposal.application): \(title)", details: [reason])
    }

    /// The epoch and the execution that follows from it are one transaction.
    private mutating func commit(_ proposal: Proposal, by voters: [ControllerID]) {
        if case .declaration = proposal.cause { return commit(declaration: proposal, by: voters) }
        guard let state = machine.cluster.applications[proposal.application],
            var scenario = state.plan.movingScenario(for: proposal.cause)
        else { return close(proposal, "the plan has no runbook for it any more") }
        let loss = loss(in: proposal.target, state)
        record(.failover(.epochCommitted(proposal, planVersion: state.planVersion, votes: voters)))
        if proposal.cause.order == nil, loss != nil || state.plan.mayLoseWrites { notifyOfLoss(loss, by: proposal) }
        tellOfEndedTrip(of: state, because: proposal.cause.summary)
        endWhatGivesWay(in: proposal.application, to: proposal.epoch.next)
        let preparation = proposal.preparation.flatMap { machine.cluster.executions[$0]?.state }
        if let preparation { scenario.runbook = scenario.runbook.takingOver(preparation) }
        start(
            scenario,
            for: proposal.application,
            from: proposal.source,
            to: proposal.target,
            epoch: proposal.epoch.next,
            kind: proposal.cause.order == nil ? .automatic : .manual,
            drill: proposal.cause.drill,
            prepared: preparation?.preparedSteps
        )
    }

    /// People who ordered a move were told before.
    private mutating func notifyOfLoss(_ loss: LossEstimate?, by proposal: Proposal) {
        let subject = IncidentSubject.region(proposal.source, proposal.application)
        guard let incident = machine.cluster.openIncident(about: subject) else { return }
        let cost = loss.map { "loses at most \($0.summary)" } ?? "how much it loses is unknown"
        let text = "\(proposal.application) moves to \(proposal.target), and \(cost)"
        record(.incident(.noted(id: incident.id, text: text, by: nil)))
        let (application, channels) = (proposal.application, channels(for: proposal.application))
        notify(.note, subject, incident.id, text, [], application: application, to: channels)
    }

    // MARK: Held

    /// A denied failover is reported once, and again only when other gates deny it.
    private mutating func hold(_ intent: Intent, target: RegionID?, _ denials: [Denial]) {
        guard let state = machine.cluster.applications[intent.application] else { return }
        machine.moves.denials[intent.application] = denials
        if denials.map(\.gate) == [.mode], let target { return ask(intent, to: target, state) }
        guard state.heldBy.map(\.gate) != denials.map(\.gate) else { return }
        record(.failover(.held(application: intent.application, target: target, denials: denials)))
        guard !waitsForItsTurn(denials, intent, state) else { return }
        raise(
            about: state.assignment.region,
            of: intent.application,
            "failover held",
            details: denials.map(\.description) + denials.flatMap { choice(at: $0.gate, state, to: target) }
        )
    }

    /// What a person can do about a gate, where its reason has no whole command.
    private func choice(at gate: Denial.Gate, _ state: ApplicationState, to target: RegionID?) -> [String] {
        switch gate {
        case .freeze: return ["to let it move: \(state.unfreezing(at: now.wall))"]
        case .dataLoss:
            guard let target, machine.databasesWithoutSource(in: target, state).isEmpty else { return [] }
            let accepting = loss(in: target, state).map { "--accept-loss \($0.loss.withRoom)" }
            let option = accepting ?? "--override \(GateOverride.unknownLoss.rawValue)"
            return [
                "if \(state.assignment.region) comes back, nothing is lost; to go on without its last writes: "
                    + "holdfast failover \(state.plan.application) \(option) --reason …"
            ]
        case .otherExecution:
            let open = machine.cluster.openRecovery(of: state.plan.application)
            return open.map { ["to see what is in the way: holdfast executions show \($0.id)"] } ?? []
        case .targetHealth, .readiness: return target.map { ["to see what it lacks: holdfast explain \($0)"] } ?? []
        case .restored, .plan, .mode, .coolDown, .simultaneousFailovers, .targetHealthier: return []
        }
    }

    /// If a hold ends by itself in a moment, it causes no page: `explain` and `status` show it.
    private func waitsForItsTurn(_ denials: [Denial], _ intent: Intent, _ state: ApplicationState) -> Bool {
        denials.allSatisfy { denial in
            switch denial.gate {
            case .simultaneousFailovers: true
            case .otherExecution: isGivenWay(to: intent, state)
            // The others have reached their verdict a moment before this one.
            case .targetHealthier: isSuspected(state.assignment.region, of: state)
            case .coolDown: state.attempts.isPausing
            case .restored, .freeze, .plan, .mode, .targetHealth, .dataLoss, .readiness: false
            }
        }
    }

    private func isSuspected(_ region: RegionID, of state: ApplicationState) -> Bool {
        let pair = JudgedPair(application: state.plan.application, region: region)
        return machine.verdicts.judges[pair]?.suspected(by: state.plan.detection) != nil
    }

    private mutating func ask(_ intent: Intent, to target: RegionID, _ state: ApplicationState) {
        guard case .scenario(let scenario, let verdict) = intent.cause else { return }
        let cost = loss(in: target, state).map { "; at most \($0.summary) would be lost" } ?? ""
        put(
            .scenario(scenario, target: target),
            "\(state.assignment.region) is \(verdict.rawValue): move to \(target) by \(scenario)?\(cost)",
            for: state
        )
    }
}

extension FailoverCause {
    /// A region whose agents are heard has to confirm its fence: waiting proves nothing that an answer could not.
    var proof: Proposal.Proof {
        if case .scenario(_, .unreachable) = self { return .confirmationOnly }
        return .confirmationOrWait
    }
}

extension ControllerMachine {
    /// Whether it has judged the region healthy for so long, alone, that the others will not follow: then a gate tells people why
    /// nothing is moved.
    fileprivate func isAloneInSeeingHealthy(_ region: RegionID, _ state: ApplicationState, at now: Instant) -> Bool {
        let pair = JudgedPair(application: state.plan.application, region: region)
        guard let judge = verdicts.judges[pair], judge.proven == .healthy, let since = judge.standingSince else {
            return false
        }
        return now - since >= state.plan.detection.confirm
    }

    /// Whether the verdict has stood as long as the trigger asks for.
    fileprivate func hasStood(
        _ trigger: Trigger,
        on region: RegionID,
        of application: ApplicationID,
        at now: Instant
    ) -> Bool {
        guard let standing = trigger.standing else { return true }
        guard let since = verdicts.judges[JudgedPair(application: application, region: region)]?.standingSince else {
            return false
        }
        return now - since >= standing
    }
}

// Taking over: the loss of a region goes before a lesser runbook that repairs something in it, and before a planned
// move to it (safety contract, 3.2).
extension ControllerTurn {
    /// The reason why an open execution prevents the move; `nil` if none is open, or if the open one gives way.
    func obstruction(to intent: Intent, _ state: ApplicationState) -> String? {
        guard let open = machine.cluster.openRecovery(of: intent.application), open.id != intent.preparation else {
            return nil
        }
        guard givesWay(open, to: intent, state) else {
            return "execution \(open.id) has not ended; finish or abort it first"
        }
        let awaited = awaitedTries(of: open, state)
        guard !awaited.isEmpty, !isPlanted(.takeOverWaitsForNobody) else { return nil }
        return "execution \(open.id) gives way, and \(awaited.joined(separator: ", ")) is being stopped"
    }

    /// Whether the open execution gives way to the move.
    func isGivenWay(to intent: Intent, _ state: ApplicationState) -> Bool {
        machine.cluster.openRecovery(of: intent.application).map { givesWay($0, to: intent, state) } ?? false
    }

    /// Stops other executions as soon as nothing else prevents the move: a failover that is held must not stop a repair.
    mutating func makeWay(for intent: Intent) {
        guard let open = machine.cluster.openRecovery(of: intent.application), !open.state.isAborting,
            let state = machine.cluster.applications[intent.application], givesWay(open, to: intent, state),
            bestTarget(for: intent).denials.allSatisfy({ $0.gate == .otherExecution })
        else { return }
        // A failover by order is wanted too: the end of a preparation then advises no other move.
        machine.moves.since[intent.application] = machine.moves.since[intent.application] ?? now.instant
        advance(open.id, .abortRequested(by: nil, reason: "\(intent.cause.summary) takes over"))
    }

    /// The epoch has moved: the execution that gave way ends in the same transaction, and names the steps that it
    /// leaves in doubt (rule S4).
    mutating func endWhatGivesWay(in application: ApplicationID, to epoch: Epoch) {
        guard let open = machine.cluster.openExecution(of: application) else { return }
        advance(open.id, .superseded(by: epoch))
        machine.hooks.forget(open.id)
    }

    /// True for a runbook that moves nothing, and for a planned move to the region that has failed since. A failover's
    /// own execution does not give way: the cool-down decides there, or the person who ordered it (rule S5). What only prepares a
    /// move gives way to every failover, also to one that a person orders.
    private func givesWay(_ execution: Execution, to intent: Intent, _ state: ApplicationState) -> Bool {
        let header = execution.state.header
        if header.preparing != nil { return !intent.cause.isPlanned }
        guard intent.cause.order == nil else { return false }
        if header.source == header.target { return true }
        return header.kind == .manual && header.epoch == state.assignment.epoch && state.movedBy?.isPlanned == true
    }

    /// The hooks under way that still may act, and can be heard of. Agents of the lost region that are silent are not waited
    /// for: they are fenced before the epoch moves, and every later order of the old epoch is refused.
    private func awaitedTries(of execution: Execution, _ state: ApplicationState) -> [String] {
        execution.state.steps.filter(\.isRunning).compactMap { progress in
            guard let agent = progress.agent, let view = machine.agents[agent] else { return nil }
            let isLost =
                view.region == state.assignment.region
                && view.isMissing(after: state.plan.detection.silenceAfter, at: now.instant)
            return isLost ? nil : "\(progress.step.id) on \(agent)"
        }
    }
}

extension FailoverCause {
    /// A person moved the application in peace.
    var isPlanned: Bool {
        switch self {
        case .switchover, .failback: true
        case .scenario, .failover, .declaration: false
        }
    }
}

// Priority: the verdict on one region does not reach all applications in the same instant. The first ones to have it
// must not take the places of applications with a higher priority (safety contract, 3.2; failure F10).
extension ControllerTurn {
    /// The applications that go before this one, are active in the same region, and will be moved in a moment if nothing
    /// changes; no more than could matter. After that time their places are free for others.
    func placesKept(from intent: Intent, _ state: ApplicationState) -> [ApplicationID] {
        guard intent.cause.order == nil, !intent.isProposed, !intent.isAboutPlaces, !isPlanted(.placesAreNotKept),
            let until = machine.moves.since[intent.application].map({ $0 + longestSpread(in: state.assignment.region) }
            ),
            now.instant < until
        else { return [] }
        var kept: [ApplicationID] = []
        for application in machine.applicationsByPriority {
            guard application != intent.application, kept.count < machine.settings.mostSimultaneousFailovers else {
                break
            }
            if isAboutToMove(application, from: state.assignment.region, by: until) { kept.append(application) }
        }
        return kept
    }

    /// Verdicts on one failure of the region lie no farther apart. With checks that are seldom run, the others do not wait that long.
    private func longestSpread(in region: RegionID) -> Duration {
        let states = machine.cluster.applications.values
        let own = states.indices.lazy.filter { states[$0].assignment.region == region }
        return min(own.map { states[$0].plan.longestSpread }.max() ?? .zero, .seconds(10))
    }

    /// Whether only its verdict is missing: from the majority, or from this controller, which may reach its own a moment later
    /// than the others. If another gate holds it, no place is reserved.
    private func isAboutToMove(_ application: ApplicationID, from region: RegionID, by deadline: Instant) -> Bool {
        guard let state = machine.cluster.applications[application], state.assignment.region == region,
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
        guard let judge = machine.verdicts.judges[pair] else { return nil }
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
