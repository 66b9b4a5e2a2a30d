import Domain
import OperatorAPI
import Runbook

// Operators' commands. Everything that changes something is written into the journal with who and why.
extension ControllerTurn {
    mutating func carryOut(_ command: OperatorCommand, for request: RequestNumber, by name: OperatorName) {
        if let view = machine.view(for: command, at: now) { return show(view, for: request) }
        guard machine.isLeader else { return pointToLeader(request) }
        switch command {
        case .status, .explain, .agents, .ready, .objectives, .objectivesHistory, .showPlan, .incidents, .incident,
            .executions, .execution, .drills, .testChannel, .journal, .controllers, .backup, .followUps:
            answer(request, .usage, "not found; run the command without a name to list what exists")
        case .applyPlan: answer(request, .failed, "the plan was not read")
        case .promise(let text, let owner, let due, let incident, let application):
            promise(text, owner, due, incident, application, for: request, by: name)
        case .finishAction(let id, let reason): finish(id, reason, for: request, by: name)
        case .reviewPlan(let application, let reason): review(application, reason, for: request, by: name)
        case .acknowledge, .note, .resolve, .handOver: changeIncident(command, for: request, by: name)
        case .abort, .retry, .skip: steer(command, for: request, by: name)
        case .answer(let question, let isApproved, let reason):
            settle(question, isApproved: isApproved, reason: reason, for: request, by: name)
        case .drill(let drill, let application, let reason):
            self.drill(drill, of: application, reason: reason, for: request, by: name)
        case .move(let order): move(order, for: request, by: name)
        case .freeze(let application, let reason, let duration):
            freeze(application, reason: reason, duration: duration, for: request, by: name)
        case .unfreeze(let application, let reason):
            unfreeze(application, reason: reason, for: request, by: name)
        case .drain(let agent, let reason): drain(agent, isDrained: true, reason: reason, for: request, by: name)
        case .undrain(let agent, let hasRejoined, let reason):
            if !hasRejoined, let danger = danger(ofUndraining: agent) { return answer(request, .refused, danger) }
            drain(agent, isDrained: false, reason: reason, for: request, by: name)
        case .declare(let application, let region, let reason):
            declare(application, activeIn: region, reason: reason, for: request, by: name)
        case .adoptDNS(let application, let group, let override, let reason):
            adoptDNS(application, group, override: override, reason: reason, for: request, by: name)
        case .changeControllers(let order, let reason): change(order, reason: reason, for: request, by: name)
        }
    }

    /// An answer is sent after its records are committed.
    mutating func answer(
        _ request: RequestNumber,
        _ outcome: OperatorAnswer.Outcome,
        _ message: String,
        body: OperatorView? = nil
    ) {
        order(.answer(request, OperatorAnswer(outcome, message, body: body)))
    }

    /// Only the leader accepts changes; the answer of another controller names it.
    private mutating func pointToLeader(_ request: RequestNumber) {
        let leader = machine.knownLeader(at: now)
        let advice = leader.map { "ask \($0), which leads" } ?? machine.adviceWithoutLeader(at: now)
        let answer = OperatorAnswer(
            .noQuorumOrLeader,
            "\(machine.settings.id) does not lead; \(advice)",
            leader: leader.flatMap { machine.board.places[$0]?.address }
        )
        order(.answer(request, answer))
    }

    private mutating func show(_ view: OperatorView, for request: RequestNumber) {
        orderNow(.answer(request, OperatorAnswer(outcome(of: view), message(with: view), body: view)))
    }

    /// These two views name the leader. Without one, the operator's program asks the next controller.
    private func tellsOfNoLeader(_ view: OperatorView) -> Bool {
        switch view {
        case .status(let view): view.leader == nil
        case .controllers(let view): view.leader == nil
        case .explanation, .agents, .plan, .planChange, .incidents, .incident, .executions, .execution, .move, .journal,
            .objectives, .objectivesHistory, .drills, .readiness, .backup, .followUps:
            false
        }
    }

    private func outcome(of view: OperatorView) -> OperatorAnswer.Outcome {
        tellsOfNoLeader(view) ? .noQuorumOrLeader : .done
    }

    private func message(with view: OperatorView) -> String {
        tellsOfNoLeader(view) ? "\(machine.settings.id) knows no leader: \(machine.adviceWithoutLeader(at: now))" : ""
    }

    // MARK: Plans

    mutating func handle(_ offer: PlanOffer, for request: RequestNumber, by name: OperatorName) {
        guard let plan = offer.plan else {
            return answer(request, .refused, "the plan has errors:\n" + offer.findings.joined(separator: "\n"))
        }
        guard machine.isLeader else { return pointToLeader(request) }
        let state = machine.cluster.applications[plan.application]
        if let state, let obstacle = obstacle(to: plan, replacing: state) { return answer(request, .refused, obstacle) }
        let version = state?.planVersion.next ?? 1
        let view = PlanChangeView(
            application: plan.application,
            version: version,
            isApplied: !offer.dryRun,
            findings: offer.findings
        )
        let warnings = state.map { [$0.removals(by: plan), lossOfEvidence(by: $0)] } ?? []
        let warning = warnings.compactMap { $0.map { "; \($0)" } }.joined()
        guard !offer.dryRun else {
            return answer(request, .done, "would become version \(version)\(warning)", body: .planChange(view))
        }
        apply(plan, version, offer, by: name)
        let next =
            (machine.cluster.applications[plan.application]?.commandsToAdopt ?? []) + trials(in: plan, after: state)
        let steps = next.map { "; next: \($0)" }.joined()
        let message = "plan of \(plan.application) is applied, version \(version)\(steps)\(warning)"
        answer(request, .done, message, body: .planChange(view))
    }

    /// Whether a channel reaches people shows only when something is sent there.
    private func trials(in plan: Plan, after state: ApplicationState?) -> [String] {
        let (new, old) = (plan.communications, state?.plan.communications.channels ?? [])
        let untried = new.channels.filter { !old.contains($0) && !new.isForCustomers($0) && $0.uses.kind != .log }
        return untried.map { "holdfast notify test \($0.id) --application \(plan.application)" }
    }

    /// What was seen under the old plan proves nothing (safety contract, 3.3). During an outage people must know that.
    private func lossOfEvidence(by state: ApplicationState) -> String? {
        let (application, region) = (state.plan.application, state.assignment.region)
        guard let verdict = machine.assessment(of: region, for: application)?.verdict, verdict != .healthy else {
            return nil
        }
        return """
            \(region) is \(verdict) now, and its failure counts only after others have seen it up under the new plan: if it stays so, \
            move the application yourself: holdfast failover \(application) --reason …
            """
    }

    /// A plan is not pulled from under a move, and never forgets the region that is active.
    private func obstacle(to plan: Plan, replacing state: ApplicationState) -> String? {
        if let open = machine.cluster.openRecovery(of: plan.application) {
            let remedy = "if the old plan holds it up, abort it first: holdfast executions abort \(open.id) --reason …"
            return "\(plan.application) is being moved or recovered; apply the plan when that has ended, or \(remedy)"
        }
        if state.openProposal != nil {
            return "\(plan.application) is being moved; apply the plan when that has ended"
        }
        let announced = plan.communications.announcements.map(\.channel)
        if let channel = state.standingAnnouncements.first(where: { !announced.contains($0) }) {
            return
                "customers read on \(channel) that they are without \(plan.application); keep announcements.\(channel) until they have read that it is over"
        }
        let active = state.assignment.region
        guard let region = plan.region(active), region.role != .witness else {
            return
                "\(active) is active now (epoch \(state.assignment.epoch)), which the new plan does not allow; switch over first"
        }
        return nil
    }

    private mutating func apply(_ plan: Plan, _ version: PlanVersion, _ offer: PlanOffer, by name: OperatorName) {
        let before = machine.cluster.applications[plan.application]
        let oldChannels = channels(for: nil).map(\.id)
        record(.plan(.applied(version: version, plan: plan, source: offer.source, by: name, reason: offer.reason)))
        if before == nil, let home = plan.home {
            let isKnown = machine.agents.values.contains { ($0.lease(of: plan.application)?.highestEpoch ?? 0) > 0 }
            let epoch = machine.cluster.firstEpoch(isKnownToAgents: isKnown)
            record(.failover(.epochCreated(application: plan.application, epoch: epoch, region: home)))
        }
        takeUp(plan)
        machine.notifications.tryNow(at: now.instant)
        pageChannels(besides: oldChannels)
        guard let before else { return }
        tellOfEndedTrip(of: before, because: "\(before.assignment.region) is its home from now on")
        forgetDrills(of: before.plan, replacedBy: plan)
        forgetDNS(of: before.plan, replacedBy: plan)
    }

    // MARK: Moves

    /// Moves an application for a person. With a `drill`, that is what the person begins.
    mutating func move(
        _ order: MoveOrder,
        of drill: DrillID? = nil,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        guard let state = machine.cluster.applications[order.application] else {
            return answer(request, .usage, "there is no plan for \(order.application)")
        }
        guard state.openProposal == nil else {
            return answer(request, .refused, "proposal \(state.lastProposal) of \(order.application) is open already")
        }
        if order.target == state.assignment.region, let unfinished = machine.unfinishedMove(of: state) {
            return finish(unfinished, state, order, for: request, by: name)
        }
        let target = order.target ?? (order.kind == .failback ? state.plan.home : nil)
        let intent = Intent(application: order.application, cause: order.cause(by: name, for: drill), target: target)
        if !order.dryRun { makeWay(for: intent) }
        var (best, denials) = judge(intent, state)
        for index in denials.indices where denials[index].gate == .targetHealth {
            denials[index].reason += recovery(of: best ?? target, state)
        }
        var view = moveView(order, intent.cause, state, best, denials)
        guard denials.isEmpty, let chosen = best else {
            let reasons = denials.map(\.description).joined(separator: "; ")
            return answer(request, .refused, "denied: \(reasons)", body: .move(view))
        }
        let needless = remark(onNeedless: order, state) + remark(onStumbling: intent.cause, state, to: chosen)
        if order.dryRun {
            return answer(request, .done, "would move \(order.application) to \(chosen)\(needless)", body: .move(view))
        }
        (view.preparation, view.proposal) = begin(intent, moveTo: chosen)
        if view.preparation != nil {
            let source = state.assignment.region
            let message = "preparing to move \(order.application) to \(chosen); it stays active in \(source) meanwhile"
            return answer(request, .done, message, body: .move(view))
        }
        answer(request, .done, "moving \(order.application) to \(chosen)\(needless)", body: .move(view))
    }

    /// When a target that has healed may be healthy; nothing where that is not in sight.
    private func recovery(of target: RegionID?, _ state: ApplicationState) -> String {
        guard let target, let suspected = machine.suspected(target, of: state), suspected.verdict == .healthy else {
            return ""
        }
        let wait = Duration.seconds((suspected.at - now.instant).components.seconds + 1)
        return ", and may be healthy in \(wait.text): try again then"
    }

    /// A failover may lose data; from a healthy region there is a better way.
    private func remark(onNeedless order: MoveOrder, _ state: ApplicationState) -> String {
        let source = state.assignment.region
        guard order.kind == .failover, machine.standingVerdict(on: source, of: order.application) == .healthy,
            machine.suspected(source, of: state) == nil
        else { return "" }
        return "; \(source) is healthy: holdfast switchover \(order.application) would wait for its last writes"
    }

    /// What does not deny the move, for a person who may have another way.
    private func remark(onStumbling cause: FailoverCause, _ state: ApplicationState, to target: RegionID) -> String {
        guard let scenario = state.plan.movingScenario(for: cause) else { return "" }
        let found = stumblingBlocks(of: scenario, state, to: target) + gapsInFences(state)
        return found.map { "; \($0.view.summary)" }.joined()
    }

    /// The target of a move that is ordered, and all that keeps it from beginning.
    func judge(_ intent: Intent, _ state: ApplicationState) -> (target: RegionID?, denials: [Denial]) {
        let (target, denials) = bestTarget(for: intent)
        return (
            target, denials + stumblingDenials(intent.cause, state, to: target) + drillDenial(to: intent.cause, state)
        )
    }

    /// While all is well, people can first remove what would leave customers without the application in the middle of the move. A
    /// failover goes as far as it can.
    private func stumblingDenials(
        _ cause: FailoverCause,
        _ state: ApplicationState,
        to target: RegionID?
    ) -> [Denial] {
        // Nobody is there to override what denies a drill's way home.
        if case .failback(let order) = cause, order.drill != nil { return [] }
        guard cause.isPlanned, state.assignment.isActivated, cause.order?.overrides.contains(.readiness) != true,
            let scenario = state.plan.movingScenario(for: cause)
        else { return [] }
        return stumblingBlocks(of: scenario, state, to: target).map { Denial(.readiness, $0.view.summary) }
    }

    /// Begins a move that nothing denies: with what can be prepared, or else with the proposal.
    mutating func begin(
        _ intent: Intent,
        moveTo target: RegionID
    ) -> (preparation: ExecutionID?, proposal: ProposalNumber?) {
        if let preparation = prepare(intent, moveTo: target) { return (preparation, nil) }
        return (nil, open(intent, to: target))
    }

    /// Runs the runbook again of a move that ended before it activated the application. The epoch has moved already.
    private mutating func finish(
        _ move: ExecutionHeader,
        _ state: ApplicationState,
        _ order: MoveOrder,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        let (application, region) = (order.application, state.assignment.region)
        if let freeze = machine.cluster.freeze(of: application, at: now.wall) {
            return answer(request, .refused, "denied: frozen by \(freeze.by): \(freeze.reason)")
        }
        guard let scenario = state.plan.scenario(move.scenario), scenario.movesRegion else {
            return answer(
                request,
                .refused,
                "the plan has no scenario \(move.scenario) that moves \(application) any more"
            )
        }
        var view = moveView(order, order.cause(by: name), state, region, [])
        // Programs of operators follow the execution that comes after this epoch.
        (view.source, view.epoch) = (move.source, Epoch(state.assignment.epoch.rawValue - 1))
        // The region is fenced, and what was lost is lost.
        (view.steps, view.stepsBeforeFence) = (scenario.runbook.map(\.id), nil)
        (view.loss, view.waitsForLastWrite) = (nil, nil)
        let what = "\(scenario.id) again, to finish the move to \(region)"
        guard !order.dryRun else { return answer(request, .done, "would run \(what)", body: .move(view)) }
        start(
            scenario,
            for: application,
            from: move.source,
            to: region,
            epoch: state.assignment.epoch,
            kind: .manual,
            order: OperatorOrder(by: name, reason: order.reason)
        )
        answer(request, .done, "running \(what)", body: .move(view))
    }

    private func moveView(
        _ order: MoveOrder,
        _ cause: FailoverCause,
        _ state: ApplicationState,
        _ target: RegionID?,
        _ denials: [Denial]
    ) -> MoveView {
        let wait = machine.board.longestWaitForHandOver(of: order.application)
        let scenario = state.plan.movingScenario(for: cause)
        let early = state.stepsBeforeFence(for: cause).map(\.id)
        return MoveView(
            application: order.application,
            source: state.assignment.region,
            target: target,
            epoch: state.assignment.epoch,
            isDryRun: order.dryRun,
            denials: denials,
            steps: scenario?.runbook.map(\.id) ?? [],
            stepsBeforeFence: early.isEmpty ? nil : early,
            loss: target.flatMap { loss(in: $0, state) },
            waitsForLastWrite: scenario?.waitsForLastWrite,
            longestWait: wait > .zero ? wait : nil,
            proposal: nil
        )
    }

    // MARK: Freezes and agents

    private mutating func freeze(
        _ application: ApplicationID?,
        reason: String,
        duration: Duration?,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        if let application, machine.cluster.applications[application] == nil {
            return answer(request, .usage, "there is no plan for \(application)")
        }
        let until = duration.map { now.wall + $0 }
        record(.freeze(.frozen(application: application, by: name, reason: reason, until: until)))
        answer(
            request,
            .done,
            "\(application?.rawValue ?? "everything") is frozen\(until.map { " until \($0)" } ?? "")"
        )
    }

    private mutating func unfreeze(
        _ application: ApplicationID?,
        reason: String,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        guard machine.cluster.storedFreeze(of: application) != nil else {
            return answer(request, .usage, "\(application?.rawValue ?? "everything") is not frozen")
        }
        record(.freeze(.unfrozen(application: application, by: name, reason: reason)))
        answer(request, .done, "\(application?.rawValue ?? "everything") is no longer frozen")
    }

    private mutating func drain(
        _ agent: AgentID,
        isDrained: Bool,
        reason: String,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        guard machine.cluster.agents[agent] != nil else {
            return answer(request, .usage, "there is no agent \(agent)")
        }
        let consequence = isDrained ? consequence(ofDraining: agent).map { "; \($0)" } : nil
        record(.agent(.drained(agent: agent, isDrained: isDrained, by: name, reason: reason)))
        takeOverDrains()
        answer(request, .done, "agent \(agent) is \(isDrained ? "drained" : "back in use")\(consequence ?? "")")
    }

    /// Its fence closes, which turns customers away from its host; `nil` where no customers are.
    private func consequence(ofDraining agent: AgentID) -> String? {
        guard let view = machine.agents[agent], view.isConnected else { return nil }
        let served = machine.cluster.applications.filter { application, state in
            state.assignment.region == view.region && view.isOpen(for: application, at: now.instant)
        }.map(\.key)
        guard !served.isEmpty else { return nil }
        let others = machine.agents.values.filter {
            $0.region == view.region && $0.id != agent && $0.isConnected && !$0.isDrained
        }
        let lost = served.filter { application in !others.contains { $0.isOpen(for: application, at: now.instant) } }
        let remedy = "to undo: holdfast agents undrain \(agent) --reason …"
        return lost.isEmpty
            ? "when its lease ends, its fence closes, and customers of \(served.map(\.rawValue).joined(separator: ", ")) cannot use its host; \(remedy)"
            : "no other host in \(view.region) serves \(lost.map(\.rawValue).joined(separator: ", ")): customers are turned away when its lease ends; \(remedy)"
    }
}

extension ControllerMachine {
    /// The last move of an application, if it ended before it activated the application, and nothing else is under way.
    func unfinishedMove(of state: ApplicationState) -> ExecutionHeader? {
        let (application, assignment) = (state.plan.application, state.assignment)
        guard !assignment.isActivated, !state.isHeld, state.openProposal == nil,
            cluster.openRecovery(of: application) == nil
        else { return nil }
        return cluster.executions.values.map(\.state).filter {
            let header = $0.header
            return header.application == application && header.epoch == assignment.epoch
                && header.isMove
        }.max { ($0.startedAt?.milliseconds ?? 0) < ($1.startedAt?.milliseconds ?? 0) }?.header
    }
}
