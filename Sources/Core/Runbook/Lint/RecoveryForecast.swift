import Domain

/// How long a recovery is expected to take, from the loss of a region until its clients are redirected: the detection at its
/// bound, and the steps as long as they really took. Waiting for people is left out.
package struct RecoveryForecast: Hashable, Sendable {
    package struct StepForecast: Hashable, Sendable {
        package let step: StepID
        package let takes: Duration
        /// Whether it took so long when it last succeeded; else it never has, and this is its bound.
        package let isMeasured: Bool
    }

    package let detection: Duration
    /// The longest way through the runbook, in the order in which it is gone.
    package let steps: [StepForecast]
    package let cached: Duration

    package var total: Duration { steps.reduce(detection + cached) { $0 + $1.takes } }

    /// The bound is that of the same runbook.
    package init(of runbook: [Step], _ bound: RecoveryBound, by times: StepTimes) {
        let forecasts = runbook.map { step in
            // What people took to answer says nothing about the next time.
            let measured = step.asksPeople ? .zero : times[step]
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
