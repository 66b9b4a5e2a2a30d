import Domain
import OperatorAPI

/// The leader's state for triggered failovers.
struct WantedMoves: Sendable {
    /// Since when each application could be moved if no slots were reserved for others.
    fileprivate(set) var since: [ApplicationID: Instant] = [:]
    /// Why each application was held at this controller's last review.
    fileprivate var denials: [ApplicationID: [Denial]] = [:]

    /// From now on a failover is wanted, unless it was already.
    mutating func want(_ application: ApplicationID, at now: Instant) { since[application] = since[application] ?? now }

    /// Whether a failover is wanted.
    func isWanted(of application: ApplicationID) -> Bool { since[application] != nil }

    /// Why the failover is held. The journal keeps the reasons from when the hold began; these have the newest figures.
    func denials(of state: ApplicationState) -> [Denial] {
        guard !state.heldBy.isEmpty else { return [] }
        // Under another verdict the gates are no longer evaluated, and the recorded denials may be stale.
        if let verdict = state.verdicts[state.assignment.region],
            !state.plan.scenarios.contains(where: { $0.when.verdicts.contains(verdict) })
        {
            return verdict == .healthy ? [] : [Denial(.plan, state.adviceWithoutScenario(on: verdict))]
        }
        guard let latest = denials[state.plan.application] else { return state.heldBy }
        // In that case operators have been asked for approval.
        return latest.map(\.gate) == [.mode] ? [] : latest
    }
}

// Triggers: from a verdict to the scenario that it starts, or to the reasons why that is held (safety contract, 3.2).
extension Recovery {
    /// Reviews all applications in priority order.
    mutating func reviewFailovers() {
        for application in cluster.applicationsByPriority { reviewFailover(of: application) }
    }

    /// Takes the next action that one application's state requires.
    private mutating func reviewFailover(of application: ApplicationID) {
        guard let state = cluster.applications[application], state.assignment.epoch > 0 else { return }
        if let proposal = state.openProposal {
            moves.since[application] = nil
            review(proposal)
        } else if state.isHeld {
            ask(whereActive: state)
        } else {
            reviewPreparation(of: state)
            reviewDowntime(of: state)
            reviewDNSDowntime(of: state)
            reviewRefusedLogins(of: state)
            // Only the first triggered scenario counts: two would take turns at being denied and paging.
            for scenario in state.plan.scenarios where reviewTrigger(of: scenario, for: application) { return }
            moves.since[application] = nil
        }
    }

    /// The scenario that a verdict on the active region is going to start, unless a gate holds it.
    func comingScenario(on verdict: Verdict, of state: ApplicationState) -> Scenario? {
        let failing =
            monitoring.assessment(of: state.assignment.region, for: state.plan.application)?.failingChecks ?? []
        return state.plan.scenarios.first {
            $0.when.isMet(by: verdict, failing: failing) && gates.mayStart($0, on: verdict, state)
        }
    }

    private mutating func reviewTrigger(of scenario: Scenario, for application: ApplicationID) -> Bool {
        guard let state = cluster.applications[application], state.openProposal == nil,
            let verdict = triggeringVerdict(of: scenario, state), state.mayTry(scenario.id, on: verdict)
        else { return false }
        if verdict == .degraded, state.approved?.scenario != scenario.id,
            gates.explanation(ofSymptomsOf: scenario, state)?.needsApproval == false
        {
            scheduleReview()
            return false
        }
        if state.plan.isWatchOnly { return watch(scenario, on: verdict, state) }
        if gates.wasJustRunManually(scenario, state) {
            scheduleReview()
            return false
        }
        if let hook = gates.missingHook(for: scenario, state) {
            notifyOfNoRepair(scenario, state, without: hook)
            return false
        }
        scheduleReview()
        if scenario.movesRegion {
            let intent = Intent(application: application, cause: .scenario(scenario.id, verdict: verdict))
            moves.want(application, at: now.instant)
            preempt(for: intent)
            propose(intent)
        } else {
            startInPlace(scenario, for: state)
        }
        return true
    }

    private mutating func notifyOfNoRepair(_ scenario: Scenario, _ state: ApplicationState, without hook: HookName) {
        let (region, application) = (state.assignment.region, state.plan.application)
        let what = "\(scenario.id) cannot repair \(region): no agent there has the hook \(hook)"
        let fact = IncidentFact.missingHook(application, scenario.id, region, hook)
        guard !cluster.hasReported(fact, about: .region(region, application)) else { return }
        raise(about: region, of: application, what, details: [], fact: fact)
    }

    /// The verdict on the active region that a majority of the controllers holds and that starts the scenario.
    private func triggeringVerdict(of scenario: Scenario, _ state: ApplicationState) -> Verdict? {
        let region = state.assignment.region
        guard case .agreed(let verdict)? = monitoring.commonVerdict(on: region, of: state),
            scenario.when.verdicts.contains(verdict),
            hasStood(scenario.when, on: region, of: state.plan.application, at: now.instant)
        else { return nil }
        let assessment = monitoring.assessment(of: region, for: state.plan.application)
        // The verdict stands until recovery is certain, but a delayed failover must not move a region that has since
        // recovered.
        let isOver = assessment.map { $0.hasHealed && $0.verdict != verdict } ?? false
        let hasHealed = isOver && !isAloneInSeeingHealthy(region, state, at: now.instant)
        if hasHealed, !isPlanted(.healedRegionsAreMoved) { return nil }
        if monitoring.isOutdatedBySupervision(verdict, state) { return nil }
        return scenario.when.isMet(by: verdict, failing: assessment?.failingChecks ?? []) ? verdict : nil
    }

    private mutating func propose(_ intent: Intent) {
        let (target, denials) = gates.bestTarget(for: intent)
        guard let target, denials.isEmpty else { return hold(intent, target: target, denials) }
        open(intent, to: target)
    }

    /// A recovery that moves nothing: the runbook repairs the region in place.
    private mutating func startInPlace(_ scenario: Scenario, for state: ApplicationState) {
        let application = state.plan.application
        let region = state.assignment.region
        let denials = gates.inPlaceDenials(scenario, state)
        guard denials.allSatisfy({ $0.gate == .mode }) else { return }
        let assessment = gates.assessRestores(of: scenario, state, order: nil)
        guard assessment.denials.isEmpty else { return notifyOfHeldRestore(scenario, state, assessment.denials) }
        guard denials.isEmpty else { return askToStart(scenario, state, restoring: assessment.restores) }
        if let preparation = cluster.openRecovery(of: application), !preparation.state.isAborting {
            advance(preparation.id, .abortRequested(by: nil, reason: "\(scenario.id) goes first"))
        }
        // The preparation's running steps must stop first.
        guard cluster.openRecovery(of: application) == nil else { return }
        start(
            scenario,
            for: application,
            from: region,
            to: region,
            epoch: state.assignment.epoch,
            kind: .automatic
        )
    }

    /// An approval accepts no loss beyond the RPO: that takes a command.
    private mutating func notifyOfHeldRestore(_ scenario: Scenario, _ state: ApplicationState, _ denials: [Denial]) {
        let (region, application) = (state.assignment.region, state.plan.application)
        let fact = IncidentFact.restoreHeld(application, scenario.id)
        guard !cluster.hasReported(fact, about: .region(region, application)) else { return }
        let preview = "to preview it: holdfast run \(application) \(scenario.id) --dry-run --reason …"
        raise(
            about: region,
            of: application,
            "\(scenario.id) is held",
            details: denials.map(\.description) + [preview],
            fact: fact
        )
    }

    private mutating func askToStart(
        _ scenario: Scenario,
        _ state: ApplicationState,
        restoring restores: [PlannedRestoreView]
    ) {
        let region = state.assignment.region
        put(
            .scenario(scenario.id, target: region),
            "\(region) \(state.verdicts[region]?.predicate ?? "is unhealthy"): run \(scenario.id)\(doubt(about: scenario.id, state))?",
            cost: restores.isEmpty ? nil : restores.map(\.announcement).joined(separator: "; "),
            for: state
        )
    }

    private func doubt(about scenario: ScenarioID, _ state: ApplicationState) -> String {
        state.plan.scenario(scenario).flatMap { gates.explanation(ofSymptomsOf: $0, state) }.map {
            ", although \($0.summary)"
        } ?? ""
    }

    // MARK: Held

    /// A denied failover is reported once, and again only when other gates deny it.
    private mutating func hold(_ intent: Intent, target: RegionID?, _ denials: [Denial]) {
        guard let state = cluster.applications[intent.application] else { return }
        moves.denials[intent.application] = denials
        if denials.map(\.gate) == [.mode], let target { return ask(intent, to: target, state) }
        // The pause between two attempts closes the same gate, but causes no page.
        let isNewlyReserved: Bool =
            monitoring.reservesLastAttempt(of: state)
            && denials.contains { $0.gate == .coolDown && !state.heldBy.contains($0) }
        guard isNewlyReserved || state.heldBy.map(\.gate) != denials.map(\.gate) else { return }
        record(.failover(.held(application: intent.application, target: target, denials: denials)))
        guard !waitsForItsTurn(denials, intent, state) else { return }
        raise(
            about: state.assignment.region,
            of: intent.application,
            "failover held",
            details: denials.map(\.description)
        )
    }

    /// If a hold ends by itself in a moment, it causes no page: `explain` and `status` show it.
    func waitsForItsTurn(_ denials: [Denial], _ intent: Intent, _ state: ApplicationState) -> Bool {
        denials.allSatisfy { denial in
            switch denial.gate {
            case .simultaneousFailovers: true
            case .otherExecution: gates.isPreempting(to: intent, state)
            // The others have reached their verdict a moment before this one.
            case .targetHealthier: monitoring.suspected(state.assignment.region, of: state) != nil
            case .coolDown: state.attempts.isPausing && !monitoring.reservesLastAttempt(of: state)
            case .restored, .freeze, .plan, .mode, .targetHealth, .dataLoss, .readiness, .fencing: false
            }
        }
    }

    private mutating func ask(_ intent: Intent, to target: RegionID, _ state: ApplicationState) {
        guard case .scenario(let scenario, let verdict) = intent.cause else { return }
        let cost = gates.loss(in: target, state, by: state.plan.scenario(scenario)).map {
            "at most \($0.summary) would be lost"
        }
        put(
            .scenario(scenario, target: target),
            "\(state.assignment.region) \(verdict.predicate): move to \(target) by \(scenario)\(doubt(about: scenario, state))?",
            cost: cost,
            for: state
        )
    }

    /// Whether this controller alone has judged the region healthy for so long that the others will not follow. A gate
    /// then reports why nothing is moved.
    fileprivate func isAloneInSeeingHealthy(_ region: RegionID, _ state: ApplicationState, at now: Instant) -> Bool {
        let pair = JudgedPair(application: state.plan.application, region: region)
        guard let judge = monitoring.verdicts.judges[pair], judge.proven == .healthy, let since = judge.standingSince
        else {
            return false
        }
        return now - since >= state.plan.detection.confirm
    }

    /// How long the verdict on the region has to stand before the trigger starts its scenario; `nil` if it starts at once.
    func delay(of trigger: Trigger, on region: RegionID, of application: ApplicationID) -> Duration? {
        let mayBeRestarting: Bool =
            monitoring.assessment(of: region, for: application).map {
                $0.isFullyHeard && $0.serverFault != .lost && !$0.isFencedOut
            }
            == true
        return [trigger.standing, mayBeRestarting ? trigger.restartGrace : nil].compactMap(\.self).max()
    }

    /// Whether the verdict has stood as long as the trigger asks for.
    fileprivate func hasStood(
        _ trigger: Trigger,
        on region: RegionID,
        of application: ApplicationID,
        at now: Instant
    ) -> Bool {
        guard let delay = delay(of: trigger, on: region, of: application) else { return true }
        guard let judge = monitoring.verdicts.judges[JudgedPair(application: application, region: region)],
            let since = judge.standingSince,
            // The others may have reached their verdict a moment before this controller.
            judge.standing != .healthy || judge.assessment?.verdict == .healthy
        else { return false }
        return now - since >= delay
    }
}
