import Domain
import OperatorAPI

/// Whether the steps of an execution have shown that the recovery works (safety contract, 3.13).
struct Verification {
    private let state: ExecutionState
    private let graph: StepGraph
    /// The steps that verify, whatever their results.
    let checks: [StepProgress]
    /// Those that passed, and so vouch for the recovery.
    private let passed: [StepProgress]
    /// Other steps that failed or were skipped, with no passed verification after them. Any of them may have been a check.
    private let unexplained: [StepProgress]

    init(of state: ExecutionState) {
        let header: ExecutionHeader = state.header
        let graph: StepGraph = header.runbook.planGraph
        let work: [StepID] = header.runbook.filter(\.doesWork).map(\.nameInPlan)
        let beforeWork: Set<StepID> = graph.upstream(of: work)
        let beforeNewData: Set<StepID> = graph.upstream(of: header.runbook.filter(\.replacesData).map(\.nameInPlan))
        let preconditions: Set<StepID> = beforeWork.subtracting(graph.downstream(of: work)).union(beforeNewData)
        let keepsProduction: Bool = !header.isMove && !header.runbook.switchesData

        let checks: [StepProgress] = state.steps.filter { progress in
            let step: Step = progress.step
            if let verifies = step.verifies { return verifies }
            if step.isTeardown == true || step.prepares == true && header.isMove { return false }
            return step.testsBackup ? keepsProduction : step.probesService && !preconditions.contains(step.nameInPlan)
        }
        // A good backup says nothing about what later steps did to production.
        let passed: [StepProgress] = checks.filter {
            $0.forward.stage.view == .succeeded
                && ($0.step.verifiesService || header.kind == .drill || !beforeWork.contains($0.step.nameInPlan))
        }
        let explained: Set<StepID> = graph.upstream(of: passed.map(\.step.nameInPlan)).union(beforeNewData)
            .union(checks.map(\.step.nameInPlan))
        unexplained = state.steps.filter {
            !explained.contains($0.step.nameInPlan) && $0.mayBeFailedCheck(in: header)
        }
        (self.state, self.graph, self.checks, self.passed) = (state, graph, checks, passed)
    }

    var claim: Claim {
        guard let end = state.endedAt else { return .notChecked(because: "the execution has not ended") }
        let wasAborted: Bool = state.outcome == .aborted
        let failures: [String] = checks.compactMap(\.lapse)
        if !failures.isEmpty, !wasAborted { return .refuted(by: failures.joined(separator: "; "), at: end) }
        guard state.hasDoneItsWork else { return .notChecked(because: "the runbook did not complete") }
        if wereAllPassedOver {
            let reason: String = "\(checks.names) was skipped, because its condition did not hold"
            // A move's runbook serves both directions, and a rollback leaves steps out.
            return state.header.isMove ? .notChecked(because: reason) : .refuted(by: reason, at: end)
        }
        if !isServiceVerified, let doubt { return doubt }
        guard let time = passed.compactMap(\.forward.since).max() else {
            return .notChecked(
                because: "no step verifies the result; add an http.verify step to scenario \(state.header.scenario), "
                    + "or verifies: true to the step that checks it"
            )
        }
        let clients: String = state.clientsCommitted == true ? ", and clients have committed" : ""
        return .confirmed(by: "verified by \(passed.names)\(clients)", at: time)
    }

    /// Whether a check was due, or may have been, and none has shown the service to work. The RTO then has no end.
    var isMissing: Bool { wereAllPassedOver || !unexplained.isEmpty && !isServiceVerified }

    /// The steps that follow every passed verification of the service.
    var laterSteps: Set<StepID> {
        let names: [StepID] = passed.filter(\.step.verifiesService).map(\.step.nameInPlan)
        return graph.downstream(of: names).subtracting(graph.upstream(of: names)).subtracting(names)
    }

    private var isServiceVerified: Bool { passed.contains(where: \.step.verifiesService) }

    private var wereAllPassedOver: Bool {
        !checks.isEmpty && checks.allSatisfy { $0.forward.stage.view == .passedOver }
    }

    /// What the unexplained failures imply. A real recovery may tolerate failures by design, so they refute it only if nothing worked.
    var doubt: Claim? {
        guard !unexplained.isEmpty, let end = state.endedAt else { return nil }
        let reason: String =
            unexplained.compactMap(\.lapse).joined(separator: "; ")
            + "; if the result does not depend on it, add verifies: false to \(unexplained.names)"
        let hasAnySuccess: Bool = state.steps.contains {
            $0.step.doesWork && [.succeeded, .skipped].contains($0.forward.stage.view)
        }
        let isRefuted: Bool = !isServiceVerified && (state.header.drill != nil || !hasAnySuccess)
        return isRefuted ? .refuted(by: reason, at: end) : .notChecked(because: reason)
    }
}

extension Step {
    /// Whether it restores a backup and tests the copy.
    var testsBackup: Bool { [.test, .restore].contains(action.backupAction) }

    /// Whether customers never wait for it.
    var isAftercare: Bool {
        guard verifies != true else { return false }
        return isTeardown == true || makesStandby || action.controllerStep == .notify || action.backupAction == .discard
    }

    /// Whether it runs a command whose purpose only the plan's author knows.
    var runsScript: Bool { action.agentStep == .hook || action.agentStep == .service(.run) }

    fileprivate var probesService: Bool {
        action.controllerStep == .httpVerify || action.uses.kind == .wait && action.with["check"] != nil
    }

    fileprivate var verifiesService: Bool { verifies ?? probesService }

    fileprivate var replacesData: Bool {
        action.databaseAction == .promote || action.backupAction?.changesProduction == true
    }

    fileprivate var doesWork: Bool {
        !isAftercare && !probesService && action.uses.kind != .approval && action.uses.kind != .wait
    }
}

extension StepProgress {
    /// Its flaw, unless it is the part of an agent that was gone while the others ran theirs.
    fileprivate var lapse: String? { if case .skipped(nil, _) = forward.stage { nil } else { flaw } }

    fileprivate func mayBeFailedCheck(in header: ExecutionHeader) -> Bool {
        guard lapse != nil, step.verifies == nil, !step.isAftercare else { return false }
        if header.kind == .drill { return true }
        // In a real recovery, operators skip the steps whose work they have done manually.
        if header.drill == nil, forward.stage.view == .skipped { return false }
        if header.isMove, step.action.text("region", in: header.scope) == header.source.rawValue { return false }
        return step.runsScript || step.action.asksOperator || step.probesService
    }
}

extension [StepProgress] {
    fileprivate var names: String { map(\.step.nameInPlan).unique.text }
}
