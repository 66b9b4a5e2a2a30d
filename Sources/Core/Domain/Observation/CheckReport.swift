/// One result of one check: what an agent saw, once.
package struct Observation: Hashable, Codable, Sendable {
    package enum Outcome: String, Hashable, Codable, Sendable, CaseIterable {
        case passed
        case failed
        /// The check itself could not be run; this proves nothing about its target.
        case notRun
    }

    /// The result of this run of the check.
    package var outcome: Outcome
    /// A one-line message: what was seen.
    package var summary: String
    /// How long it took.
    package var took: Duration
    /// Measured numbers by name, for example `connect_ms` or `certificate_days_left`.
    package var figures: [String: Double]
    /// What a check of backups has found.
    package var recoveryPoints: RecoveryPointList?
    /// Advice that `holdfast ready` shows, one line each. It affects no verdict and pages no one.
    package var notes: [String]?
    /// What the check has found that would spoil a recovery; `nil` for nothing.
    package var findings: [RecoveryFinding]?

    package init(outcome: Outcome, summary: String, took: Duration, figures: [String: Double] = [:]) {
        self.outcome = outcome
        self.summary = summary
        self.took = took
        self.figures = figures
    }
}

extension Observation {
    private static let warning = "warning"
    private static let mark = "warning: "
    private static let lookback: String = "lookback_seconds"
    private static let maxLookback: Double = 86_400

    /// The check passes, but operators should read the summary before it starts failing. It does not count for the
    /// verdict.
    package var isWarning: Bool { figures[Self.warning] != nil }

    /// The warning in the summary. Unlike ``isWarning``, it does not always lead to a page.
    package var warningText: String? { summary.hasPrefix(Self.mark) ? String(summary.dropFirst(Self.mark.count)) : nil }

    /// How far back the data reach that it was judged by, as with a metric or a log; `nil` if the check does not say.
    package var lookback: Duration? {
        get { figures[Self.lookback].flatMap { $0 >= 0 ? .seconds(min($0, Self.maxLookback)) : nil } }
        set { figures[Self.lookback] = newValue.map { $0 / .seconds(1) } }
    }

    /// The same result, as a pass with a warning.
    package func warning(_ reason: String) -> Observation {
        var observation = self
        observation.outcome = .passed
        observation.summary = Self.mark + reason
        observation.figures[Self.warning] = 1
        return observation
    }
}

/// An agent's judgement of one check after several results in a row.
package enum CheckStatus: String, Hashable, Codable, Sendable, CaseIterable {
    case up
    case down
    /// Not enough results yet, or the check could not be run.
    case unknown
}

/// The state of one check in a report.
package struct CheckReport: Hashable, Codable, Sendable {
    package var application: ApplicationID
    package var check: CheckID
    /// The region that the check probes.
    package var subject: RegionID
    package var status: CheckStatus
    /// The latest result.
    package var latest: Observation
    /// The age of the latest result when the report was sent.
    package var age: Duration
    /// The age, when the report was sent, of the first of the current consecutive failures; `nil` if the latest result
    /// was good.
    package var badFor: Duration?
    /// Whether it has been up since the plan was applied. A check that was never up proves nothing by being down.
    package var hasBeenUp: Bool

    package init(
        application: ApplicationID,
        check: CheckID,
        subject: RegionID,
        status: CheckStatus,
        latest: Observation,
        age: Duration,
        badFor: Duration?,
        hasBeenUp: Bool
    ) {
        self.application = application
        self.check = check
        self.subject = subject
        self.status = status
        self.latest = latest
        self.age = age
        self.badFor = badFor
        self.hasBeenUp = hasBeenUp
    }
}
