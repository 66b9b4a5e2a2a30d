import Domain
import OperatorAPI

/// What the rest of the journal contributes to the judgement of an execution.
package struct JudgementBasis: Hashable, Sendable {
    let objectives: Objectives
    /// Since when the source had been unhealthy; `nil` if it was healthy.
    package let outage: OutageStart?
    /// When the move was proposed; `nil` if nothing moves.
    package let requestedAt: Timestamp?
    /// When a region that was repaired in place became healthy.
    package var healthyAt: Timestamp?

    /// `plan` is the version that the execution runs under.
    package init(_ header: ExecutionHeader, plan: Plan, outage: OutageStart?, requestedAt request: Timestamp?) {
        let scenario: Scenario? = plan.scenario(header.scenario)
        // A rehearsal stands in for the failover.
        let general: Objectives = header.isRehearsal ? plan.failoverObjectives : plan.objectives
        let own: Objectives? = scenario?.objectives
        objectives = Objectives(rto: own?.rto ?? general.rto, rpo: own?.rpo ?? general.rpo)
        self.outage = header.isTrial ? nil : outage
        requestedAt = request
    }
}

/// A recovery time or a data loss, before it is compared with its objective.
struct MeasuredSpan {
    var value: Duration?
    /// What it covers, or why there is no value.
    var sentences: [String]
    /// Whether a runbook of this kind is expected to yield a value.
    var isExpected: Bool = true
    /// The lower bound, if the exact value is unknown.
    var atLeast: Duration?
}

extension Execution {
    /// What it has proven; `nil` while it is open, and for a preparation or upkeep, which recover nothing.
    package var judgement: Judgement? {
        ending == nil || state.header.preparing != nil || state.header.isUpkeep ? nil : basis.map(state.judgement(on:))
    }
}

extension ExecutionState {
    /// The only place that decides whether an execution has passed (safety contract, 3.13).
    package func judgement(on basis: JudgementBasis) -> Judgement {
        let verification = Verification(of: self)
        let verified: Claim = upkeepClaim ?? verification.claim
        let loss: MeasuredSpan = dataLoss(allowing: basis.objectives.rpo)
        let rto: ObjectiveFigure = figure("RTO", recoveryTime(on: basis, verification), basis.objectives.rto, verified)
        let rpo: ObjectiveFigure = figure("RPO", loss, basis.objectives.rpo, verified)
        // Without a verification, an objective can add only a miss to what is already said.
        let objectives: [Claim] = (header.isUpkeep ? [] : loss.isExpected ? [rto, rpo] : [rto]).filter {
            $0.objective != nil
        }.map(\.claim)
            .filter { verified.isConfirmed || $0.status == .refuted }
        let doubts: [Claim] = verification.doubt.map { [$0] } ?? []
        return Judgement(
            verdict: incompletion ?? Claim.all(of: [verified] + doubts + objectives) ?? verified,
            verification: verified,
            verificationSteps: verification.checks.map(\.step.id),
            rto: rto,
            rpo: rpo
        )
    }

    /// Whether the runbook ran to its end, apart from the teardown of a rehearsal.
    package var hasDoneItsWork: Bool {
        guard header.isRehearsal, outcome != nil, outcome != .aborted else { return outcome?.isComplete == true }
        return steps.allSatisfy { $0.isDone || $0.step.isTeardown == true }
    }

    var outcome: ExecutionOutcome? { if case .ended(let outcome, _) = phase { outcome } else { nil } }

    /// The verdict of a report on upkeep that has run to its end.
    private var upkeepClaim: Claim? {
        guard header.isUpkeep, outcome?.isComplete == true, let endedAt else { return nil }
        let flaws: [String] = steps.compactMap(\.flaw)
        return flaws.isEmpty
            ? .confirmed(by: "every step succeeded; only a drill shows that a backup restores", at: endedAt)
            : .refuted(by: flaws.joined(separator: "; "), at: endedAt)
    }

    /// The verdict on a runbook that has not run to its end.
    private var incompletion: Claim? {
        guard case .ended(let outcome, let reason) = phase, let endedAt else {
            return .notChecked(because: "the execution has not ended")
        }
        return switch outcome {
        case .succeeded, .succeededWithFailures:
            header.preparing == nil ? nil : .notChecked(because: "the execution only prepared a move")
        case .failed, .compensated: .refuted(by: reason, at: endedAt)
        case .aborted: .notChecked(because: reason)
        }
    }

    private func figure(_ name: String, _ measurement: MeasuredSpan, _ objective: Duration?, _ verified: Claim)
        -> ObjectiveFigure
    {
        let covers: String = measurement.sentences.joined(separator: " ")
        func figure(_ result: ObjectiveFigure.Result, _ claim: Claim) -> ObjectiveFigure {
            ObjectiveFigure(
                measured: measurement.value,
                atLeast: measurement.atLeast,
                objective: objective,
                result: result,
                covers: covers,
                claim: claim
            )
        }
        guard let value = measurement.value, let time = endedAt ?? startedAt else {
            let reason: String =
                measurement.atLeast.map { "the \(name) was at least \($0.roundedText), and may have been missed" }
                ?? "the \(name) was not measured. \(covers.dropLast())"
            return figure(.notMeasured, .notChecked(because: reason))
        }
        guard let objective else { return figure(.noObjective, .notChecked(because: "the plan has no \(name)")) }
        let measured: String = ObjectiveFigure.text(of: value, atLeast: measurement.atLeast)
        let comparison: String = "the \(name) of \(objective.text) (measured: \(measured))"
        guard value <= objective else { return figure(.missed, .refuted(by: "missed \(comparison)", at: time)) }
        guard verified.isConfirmed else { return figure(.met, .notChecked(because: "the result was not verified")) }
        return figure(.met, .confirmed(by: "met \(comparison)", at: time))
    }
}

extension ExecutionHeader {
    /// Whether it works with backups and leaves production as it is.
    var onlyTestsBackups: Bool {
        runbook.contains { $0.action.backupAction != nil } && runbook.allSatisfy(\.action.sparesProduction)
    }

    /// Whether it ends no outage.
    var isTrial: Bool { kind == .drill || onlyTestsBackups }
}
