import Domain
import OperatorAPI
import Runbook

/// A request for a planned move that is answered when its ``CatchUpProbe`` has ended.
struct DeferredMove: Sendable {
    fileprivate let move: MoveRequest
    fileprivate let drill: DrillID?
    fileprivate let request: RequestNumber
    fileprivate let name: OperatorName
}

// Moves that operators request, and their dry runs. They pass the same gates as those that a scenario starts.
extension Recovery {
    /// Moves an application at an operator's request. With `drill`, the move starts that drill.
    mutating func move(
        _ moveRequest: MoveRequest,
        of drill: DrillID? = nil,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        guard let state = cluster.applications[moveRequest.application] else {
            return answer(request, .usage, "there is no plan for \(moveRequest.application)")
        }
        if let open = state.openProposal, let wait = monitoring.wait(of: state) {
            let text: String =
                "\(open.application) is already moving to \(open.target), and waits for \(wait.text(at: now.wall))"
            return answer(request, .refused, text)
        }
        if let refusal = standaloneRefusal(of: moveRequest, state) {
            return answer(request, .refused, refusal)
        }
        if moveRequest.target == state.assignment.region, let unfinished = cluster.unfinishedMove(of: state) {
            return finish(unfinished, state, moveRequest, for: request, by: name)
        }
        let target = moveRequest.target ?? (moveRequest.kind == .failback ? state.plan.home : nil)
        let scenario: Scenario? = state.plan.movingScenario(for: moveRequest.cause(by: name, for: drill))
        var recorded: MoveRequest = moveRequest
        recorded.inputs = moveRequest.inputs.map((scenario?.inputs ?? []).withoutSecrets)
        let intent = Intent(
            application: moveRequest.application,
            cause: recorded.cause(by: name, for: drill),
            target: target
        )
        guard accepts(moveRequest.inputs, as: scenario?.inputs, isDryRun: moveRequest.dryRun, for: request) else {
            return
        }
        if !moveRequest.dryRun { preempt(for: intent) }
        var (best, denials) = gates.judge(intent, state)
        for index in denials.indices where denials[index].gate == .targetHealth {
            denials[index].reason += remark(onHealing: best ?? target, state)
        }
        if denials.isEmpty, let best {
            guard let found = probeCatchUp(of: best, for: intent, owner: .request(request)) else {
                guard deferredMoves.count < Self.maxDeferredMoves else {
                    return answer(request, .refused, "too many planned moves are being checked: try again in a moment")
                }
                return deferredMoves.append(DeferredMove(move: moveRequest, drill: drill, request: request, name: name))
            }
            denials = found
        }
        var view = moveView(moveRequest, intent.cause, state, best, denials)
        guard denials.isEmpty, let chosen = best else {
            let reasons = denials.map(\.description).joined(separator: "; ")
            return answer(request, .refused, "denied: \(reasons)", body: .move(view))
        }
        let warnings =
            warnings(ofNeedless: moveRequest, state) + warnings(ofObstaclesTo: intent.cause, state, to: chosen)
        view.warnings = warnings.isEmpty ? nil : warnings
        let findings: [RecoveryFinding] = gates.findings(ofMoveTo: chosen, state, overrides: moveRequest.overrides)
        view.findings = findings.isEmpty ? nil : findings
        let needless = (warnings + findings.map(\.text)).map { "; \($0)" }.joined()
        if moveRequest.dryRun {
            return answer(
                request,
                .done,
                "would move \(moveRequest.application) to \(chosen)\(needless)",
                body: .move(view)
            )
        }
        if let scenario {
            holdSecrets(among: moveRequest.inputs, as: scenario.inputs, of: scenario.id, intent.application)
        }
        (view.preparation, view.proposal) = begin(intent, moveTo: chosen)
        if view.preparation != nil {
            let source = state.assignment.region
            let message =
                "preparing to move \(moveRequest.application) to \(chosen); it stays active in \(source) meanwhile"
            return answer(request, .done, message, body: .move(view))
        }
        answer(request, .done, "moving \(moveRequest.application) to \(chosen)\(needless)", body: .move(view))
    }

    /// Each is judged again, so that no gate can have closed during the wait.
    mutating func reviewDeferredMoves() {
        for deferred in exchange(&deferredMoves, with: []) {
            if let refusal = refusalWhileWatching(.move(deferred.move)) {
                answer(deferred.request, .refused, refusal)
            } else {
                move(deferred.move, of: deferred.drill, for: deferred.request, by: deferred.name)
            }
        }
    }

    /// Every review evaluates their gates.
    private static var maxDeferredMoves: Int { 256 }

    /// Says when a recovering target may count as healthy; empty if it is not recovering.
    private func remark(onHealing target: RegionID?, _ state: ApplicationState) -> String {
        guard let target, let suspected = monitoring.suspected(target, of: state), suspected.verdict == .healthy else {
            return ""
        }
        let wait = Duration.seconds((suspected.at - now.instant).components.seconds + 1)
        return ", and may be healthy in \(wait.roundedText): try again then"
    }

    /// A failover may lose data; from a healthy region there is a better way.
    private func warnings(ofNeedless moveRequest: MoveRequest, _ state: ApplicationState) -> [String] {
        let source = state.assignment.region
        guard moveRequest.kind == .failover,
            monitoring.standingVerdict(on: source, of: moveRequest.application) == .healthy,
            monitoring.suspected(source, of: state) == nil
        else { return [] }
        return ["\(source) is healthy: holdfast switchover \(moveRequest.application) would wait for its last writes"]
    }

    /// Warnings that do not deny the move, for an operator who may have an alternative.
    private func warnings(ofObstaclesTo cause: FailoverCause, _ state: ApplicationState, to target: RegionID)
        -> [String]
    {
        guard let scenario = state.plan.movingScenario(for: cause) else { return [] }
        let found = gates.obstacles(inRunbookOf: scenario, state, to: target) + gates.gapsInFences(state)
        let ahead = gates.otherStandbys(than: target, for: cause, state).filter(\.isAhead).map {
            $0.summary(beside: target)
        }
        let risk =
            cause.permitsRollback ? gates.rollback(to: target, state).map { ["it is a rollback: \($0.risk)"] } : nil
        let skipped: [String] = gates.announceRestores(ofMove: cause, to: target, state).flatMap(\.view.warnings)
        let losses: [String] = (risk ?? []) + ahead + skipped
        return losses + found.map(\.view.summary) + monitoring.dnsWarnings(of: state)
    }

    /// Begins a move that nothing denies: with what can be prepared, or else with the proposal.
    mutating func begin(
        _ intent: Intent,
        moveTo target: RegionID
    ) -> (preparation: ExecutionID?, proposal: ProposalNumber?) {
        if let preparation = prepare(intent, moveTo: target) { return (preparation, nil) }
        return (nil, open(intent, to: target))
    }

    /// Reruns the runbook of a move that ended before it activated the application. The epoch has already moved.
    private mutating func finish(
        _ move: ExecutionHeader,
        _ state: ApplicationState,
        _ moveRequest: MoveRequest,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        let (application, region) = (moveRequest.application, state.assignment.region)
        if let freeze = cluster.freeze(of: application, at: now.wall) {
            return answer(request, .refused, "denied: \(freeze.summary)")
        }
        if state.isActiveRegionJudgedLost, !moveRequest.overrides.contains(.targetHealth) {
            let advice = gates.bestRollback(of: state)?.offer ?? "see holdfast status"
            let remedy = "to try it all the same, add --override \(GateOverride.targetHealth.rawValue)"
            return answer(request, .refused, "denied: \(region) is lost (\(remedy)); \(advice)")
        }
        guard var scenario = state.plan.scenario(move.scenario), scenario.movesRegion else {
            return answer(
                request,
                .refused,
                "the plan has no scenario \(move.scenario) that moves \(application) any more"
            )
        }
        let earlier = (move.inputs ?? [:]).filter { name, _ in
            scenario.inputs?.contains { $0.id.rawValue == name } == true
        }
        let inputs = earlier.merging(moveRequest.inputs ?? [:]) { $1 }
        guard accepts(inputs, as: scenario.inputs, isDryRun: moveRequest.dryRun, for: request) else { return }
        var view = moveView(moveRequest, moveRequest.cause(by: name), state, region, [])
        // Clients follow the execution that comes after this epoch.
        (view.source, view.epoch) = (move.source, Epoch(state.assignment.epoch.rawValue - 1))
        // The region is fenced, and what was lost is lost.
        (view.steps, view.stepsBeforeFence) = (scenario.runbook.map(\.id), nil)
        (view.loss, view.waitsForLastWrite) = (nil, nil)
        let what = "\(scenario.id) again, to finish the move to \(region)"
        guard !moveRequest.dryRun else { return answer(request, .done, "would run \(what)", body: .move(view)) }
        scenario.runbook = scenario.runbook.resumingRestores(
            of: move,
            keepsRecoveryPoints: !moveRequest.overrides.contains(.unknownLoss)
        )
        holdSecrets(among: inputs, as: scenario.inputs, of: scenario.id, application)
        var passedOver: [PreparedStep] = []
        if move.isRollback { (scenario, passedOver) = scenario.rollingBack(from: move.source, at: now.wall) }
        let prepared = passedOver + (cluster.executions[move.id]?.state.promotions(in: scenario.runbook) ?? [])
        start(
            scenario,
            for: application,
            from: move.source,
            to: region,
            epoch: state.assignment.epoch,
            kind: .manual,
            order: Attribution(by: name, reason: moveRequest.reason),
            prepared: prepared.isEmpty ? nil : prepared,
            inputs: inputs,
            overrides: moveRequest.overrides
        )
        answer(request, .done, "running \(what)", body: .move(view))
    }

    private func moveView(
        _ moveRequest: MoveRequest,
        _ cause: FailoverCause,
        _ state: ApplicationState,
        _ target: RegionID?,
        _ denials: [Denial]
    ) -> MoveView {
        let wait = snapshot.maxWaitForHandOver(of: moveRequest.application)
        let scenario = state.plan.movingScenario(for: cause)
        let early = state.stepsBeforeFence(for: cause).map(\.id)
        return MoveView(
            application: moveRequest.application,
            source: state.assignment.region,
            target: target,
            epoch: state.assignment.epoch,
            isDryRun: moveRequest.dryRun,
            denials: denials,
            steps: scenario?.runbook.map(\.id) ?? [],
            stepsBeforeFence: early.isEmpty ? nil : early,
            loss: target.flatMap { gates.loss(in: $0, state, by: scenario) },
            waitsForLastWrite: scenario.map { $0.waitsForLastWrite && state.plan.copiesLastFiles(in: $0) },
            longestWait: wait > .zero ? wait : nil,
            proposal: nil
        )
    }
}
