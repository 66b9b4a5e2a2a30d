import Domain

// When production has taken writes, as far as the steps show. The data-loss gate counts from and to these times.
extension ExecutionState {
    /// Since when the copy that this step has switched to may have taken writes; `nil` if it has taken none.
    package func servingSince(after change: StepProgress) -> Timestamp? {
        if case .succeeded = change.compensation.stage, change.step.compensation?.backupAction == .undo { return nil }
        switch change.forward.stage {
        case .waiting, .running, .betweenTries, .failed, .passedOver: return nil
        case .succeeded, .skipped, .inDoubt: break
        }
        let graph: StepGraph = header.runbook.planGraph
        let others: [StepProgress] = steps.filter {
            $0.step.action.backupAction == nil && !$0.step.action.sparesProduction
        }
        let before: Set<StepID> = graph.upstream(of: change.step.nameInPlan)
        let after: Set<StepID> = graph.downstream(of: [change.step.nameInPlan])
        let starts: [StepProgress] = others.filter { after.contains($0.step.nameInPlan) }
        let isLeftStopped: Bool =
            others.contains { before.contains($0.step.nameInPlan) } && !starts.isEmpty
            && starts.allSatisfy { $0.attempt == 0 }
        // Once the execution has ended, an operator may start the application by hand.
        return isLeftStopped ? endedAt : change.forward.since
    }

    /// The limit for a promotion within the region. A fence that was skipped counts from its attempt: the time that an
    /// operator takes to confirm that the server is lost costs no writes.
    package func promotionLimit(of step: StepID, allowing allowed: Duration) -> PromotionLimit? {
        let earlier: Set<StepID> = header.runbook.planGraph.upstream(of: step)
        let before: [StepProgress] = steps.filter { earlier.contains($0.step.nameInPlan) }
        let fences: [StepProgress] = before.filter { $0.step.action.databaseAction == .fence }
        let ends: [Timestamp] =
            fences.isEmpty ? before.compactMap(\.forward.since) : fences.compactMap(\.forward.began)
        // With several fences it is unknown which server the standby follows.
        let end: LogPosition? = fences.count == 1 ? fences[0].outputs["lsn"].flatMap { LogPosition($0) } : nil
        return (ends.max() ?? startedAt).map { PromotionLimit(writesEnded: $0, allowed: allowed, sourceEnd: end) }
    }
}
