import Domain
import Runbook

/// The writes that a step takes out of production.
enum DiscardedWrites {
    case nothing
    case since(Timestamp)
    /// With the reason.
    case unknown(String)

    var start: Timestamp? { if case .since(let time) = self { time } else { nil } }
}

extension Plan {
    /// `nil` without an RPO.
    func lossLimit(of id: ScenarioID, accepting accepted: Duration?) -> LossLimit? {
        objectives(of: scenario(id)).rpo.map { LossLimit(rpo: $0, accepted: accepted) }
    }
}

// One data-loss gate for switches, undos and promotions within the active region (safety contract, 3.7).
extension GateEvaluator {
    func lossDenials(_ discarded: [DiscardedWrites], _ occasion: RestoreOccasion, until end: Timestamp) -> [Denial] {
        guard let limit = occasion.limit else { return [] }
        var denials: [Denial] = []
        for case .unknown(let cause) in discarded where denials.isEmpty && !occasion.overrides.contains(.unknownLoss) {
            let reason: String =
                "the loss is unknown: \(cause) (accept it with --override \(GateOverride.unknownLoss.rawValue))"
            denials.append(Denial(.dataLoss, reason, code: .lossUnknown, override: .unknownLoss))
        }
        if let oldest = discarded.compactMap(\.start).min(),
            let denial = limit.denial(ofLosing: oldest, until: end)
        {
            denials.append(denial)
        }
        return denials
    }

    /// What its `backup.undo` steps would discard, except those that undo its own switches.
    func writes(discardedBy occasion: RestoreOccasion, _ state: ApplicationState) -> [DiscardedWrites] {
        let switched: [BackupName?] = occasion.runbook.switchedBackups
        return occasion.runbook.map(\.action).filter { !switched.contains($0.backup) }.map {
            writes(undoneBy: $0, in: occasion.scope, state)
        }
    }

    /// What a `backup.undo` of an earlier execution's switch discards.
    func writes(undoneBy action: Action, in scope: TemplateScope, _ state: ApplicationState) -> DiscardedWrites {
        guard action.backupAction == .undo, let name = action.backup, action.with[BackupAction.copy] != nil else {
            return .nothing
        }
        let copy: String? = action.text(BackupAction.copy, in: scope)
        for number in stride(from: state.executionCount, to: 0, by: -1) {
            guard let execution = cluster.executions[state.executionID(number)]?.state else { continue }
            let steps: [StepProgress] = execution.steps.filter {
                $0.step.action.backup == name && execution.header.copy(of: $0.step.action).scalarText == copy
            }
            if steps.contains(where: { $0.step.action.backupAction == .undo && execution.hasSucceeded($0.step.id) }) {
                return .nothing
            }
            if let change = steps.first(where: \.hasBegunSwitch) {
                return execution.servingSince(after: change).map(DiscardedWrites.since) ?? .nothing
            }
        }
        return .unknown("no execution has switched to this copy of \(name)")
    }

    // MARK: While the runbook runs

    /// Why the attempt may not begin. These losses are unknown at the start: that of undoing the execution's own switch,
    /// and that of a promotion.
    func lossDenial(of request: StepRequest) -> Denial? {
        guard let (execution, limit) = lossLimit(of: request) else { return nil }
        if request.action.backupAction == .undo {
            let own: StepProgress? = execution.steps.first {
                $0.hasBegunSwitch && $0.step.action.backup == request.action.backup
            }
            return own.flatMap(execution.servingSince).flatMap { limit.denial(ofLosing: $0, until: now.wall) }
        }
        // With the end of the WAL, the agent knows better.
        guard let promotion = promotionLimit(of: request), promotion.sourceEnd == nil,
            let sample = standbySample(for: request)
        else { return nil }
        return limit.denial(ofLosing: sample.complete, until: min(promotion.writesEnded, sample.at))
    }

    /// For a promotion within the region that does not wait for the last write, unless a check has shown it to be safe.
    func promotionLimit(of request: StepRequest) -> PromotionLimit? {
        guard request.action.databaseAction == .promote,
            !Step(id: request.key.step, action: request.action).waitsForLastWrite,
            let (execution, limit) = lossLimit(of: request),
            execution.header.order?.overrides.contains(.unknownLoss) != true,
            let promotion = execution.promotionLimit(of: request.key.step, allowing: limit.allowed)
        else { return nil }
        // A check remembers the keepalives of an idle source, which the standby itself forgets with the connection.
        let loss: Duration? = standbySample(for: request).map { promotion.writesEnded - $0.complete }
        return loss.map { $0 <= limit.allowed } == true ? nil : promotion
    }

    /// When a check last measured the standby that the step promotes, and up to when that had every write.
    private func standbySample(for request: StepRequest) -> (at: Timestamp, complete: Timestamp)? {
        guard let plan = cluster.applications[request.application]?.plan else { return nil }
        let results: [CheckResult] = monitoring.results(about: request.source, of: plan) {
            $0.measures == .replicationLag && $0.with["database"] == request.action.with["database"]
        }
        guard let result = results.first(where: { $0.agent == request.agent }),
            let lag = result.report.latest.figure(.lag)
        else { return nil }
        let time: Timestamp = now.wall + (result.beganAt - now.instant)
        return (time, time + Duration.seconds(-lag))
    }

    private func lossLimit(of request: StepRequest) -> (ExecutionState, LossLimit)? {
        guard request.source == request.target, let execution = cluster.executions[request.key.execution]?.state,
            let plan = cluster.applications[request.application]?.plan
        else { return nil }
        let header: ExecutionHeader = execution.header
        let accepted: Duration? = [header.order?.acceptedLoss, acceptedLosses[header.id]].compactMap(\.self).max()
        return plan.lossLimit(of: header.scenario, accepting: accepted).map { (execution, $0) }
    }
}
