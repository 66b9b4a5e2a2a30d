import Domain

/// What an execution has proven (safety contract, 3.13).
package struct Judgement: Hashable, Codable, Sendable {
    /// Confirmed if it has passed. Refuted if the runbook or its verification failed, or an objective was missed.
    package let verdict: Claim
    /// Whether a step has shown that the recovery works.
    package let verification: Claim
    /// The steps that count as its verification, whatever their results.
    package let verificationSteps: [StepID]
    /// The recovery time.
    package let rto: ObjectiveFigure
    /// The data loss.
    package let rpo: ObjectiveFigure

    package init(
        verdict: Claim,
        verification: Claim,
        verificationSteps: [StepID],
        rto: ObjectiveFigure,
        rpo: ObjectiveFigure
    ) {
        (self.verdict, self.verification, self.verificationSteps) = (verdict, verification, verificationSteps)
        (self.rto, self.rpo) = (rto, rpo)
    }
}

/// The recovery time or the data loss of one execution, against its objective.
package struct ObjectiveFigure: Hashable, Codable, Sendable {
    /// How the measurement compares with the objective.
    package enum Result: String, Hashable, Codable, Sendable, CaseIterable {
        case met, missed, notMeasured, noObjective
    }

    /// The measurement; `nil` if there is none. Of a range, the bound that decides the result, if one does.
    package let measured: Duration?
    /// The lower bound of a recovery time whose start was not observed; otherwise `nil`.
    package let atLeast: Duration?
    /// The limit in the plan version that ran; `nil` if it has none.
    package let objective: Duration?
    package let result: Result
    /// What the figure covers, or why there is none, in full sentences.
    package let covers: String
    /// Whether the objective is proven to be met. Without a passed verification it is not, even if the result is `met`.
    package let claim: Claim

    package init(
        measured: Duration?,
        atLeast: Duration?,
        objective: Duration?,
        result: Result,
        covers: String,
        claim: Claim
    ) {
        (self.measured, self.atLeast, self.objective, self.result) = (measured, atLeast, objective, result)
        (self.covers, self.claim) = (covers, claim)
    }

    /// Such as `17s`, `17s to 57s` or `at least 17s`; `nil` if nothing is known.
    package var measuredText: String? { (measured ?? atLeast).map { Self.text(of: $0, atLeast: atLeast) } }

    package static func text(of value: Duration, atLeast: Duration?) -> String {
        guard let atLeast else { return value.roundedText }
        if atLeast == value { return "at least \(value.roundedText)" }
        return [atLeast.roundedText, value.roundedText].unique.joined(separator: " to ")
    }
}

extension ExecutionView {
    /// Whether a command that has followed it exits with 0. A missed objective fails a drill, but not a real recovery,
    /// which a script might then repeat. A drill that verified nothing has not passed.
    package var isSuccessful: Bool {
        guard outcome?.isComplete == true else { return false }
        guard drill != nil else { return judgement?.verification.status != .refuted }
        return judgement?.verdict.status != .refuted
            && (source != target || judgement?.verification.status != .notChecked)
    }
}
