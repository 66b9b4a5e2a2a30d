import Domain

/// How long a recovery is expected to take, from the loss of a region until its clients are redirected: the detection
/// at its bound, and the steps as long as they really took. Time spent waiting for operators is excluded.
package struct RecoveryForecast: Hashable, Sendable {
    package struct StepForecast: Hashable, Sendable {
        package let step: StepID
        package let takes: Duration
        /// Whether this is the duration of its last success; otherwise it has never succeeded, and this is its upper
        /// bound.
        package let isMeasured: Bool
    }

    package let detection: Duration
    /// The runbook's critical path, in execution order.
    package let steps: [StepForecast]
    package let cached: Duration

    package var total: Duration { steps.reduce(detection + cached) { $0 + $1.takes } }

    /// The bound is that of the same runbook.
    package init(of runbook: [Step], _ bound: RecoveryBound, by times: StepTimes) {
        let forecasts = runbook.map { step in
            // The time that an approval took does not predict the next one.
            let measured = step.isApprovalStep ? .zero : times[step]
            return StepForecast(step: step.id, takes: measured ?? step.longest, isMeasured: measured != nil)
        }
        let known = Dictionary(forecasts.map { ($0.step, $0) }) { first, _ in first }
        let path = CriticalPath(through: runbook) { known[$0.id]?.takes ?? .zero }
        // The agents of a region that is lost fall silent.
        detection = bound.failover.commitWhenSilent
        steps = path.steps.compactMap { known[$0] }
        cached = bound.cached
    }
}

/// How long steps took when they last succeeded, by what they do, in any runbook.
package struct StepTimes: Hashable, Sendable {
    private var newest: [Action: Time] = [:]

    private struct Time: Hashable, Sendable {
        var took: Duration
        var endedAt: Timestamp
    }

    package init(of executions: some Sequence<ExecutionState>) {
        for step in executions.lazy.flatMap(\.steps) {
            guard let took = step.forward.tookToSucceed, let endedAt = step.forward.since else { continue }
            let action = step.step.action
            if let known = newest[action], known.endedAt >= endedAt { continue }
            newest[action] = Time(took: took, endedAt: endedAt)
        }
    }

    /// `nil` where it has never succeeded.
    package subscript(step: Step) -> Duration? { newest[step.action]?.took }
}
