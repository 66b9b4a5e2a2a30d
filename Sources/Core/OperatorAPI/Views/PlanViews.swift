import Domain

/// An applied plan, as it was written and as it is understood.
package struct PlanView: Hashable, Codable, Sendable {
    package var version: PlanVersion
    /// The text of the plan file.
    package var source: String
    package var plan: Plan

    package init(version: PlanVersion, source: String, plan: Plan) {
        self.version = version
        self.source = source
        self.plan = plan
    }
}

/// One version of a plan that was applied.
package struct PlanRevision: Hashable, Codable, Sendable {
    package var version: PlanVersion
    /// The position of its journal record.
    package var position: JournalPosition
    /// When it was applied.
    package var at: Timestamp
    package var by: OperatorName
    package var reason: String

    package init(version: PlanVersion, position: JournalPosition, at: Timestamp, by: OperatorName, reason: String) {
        (self.version, self.position, self.at, self.by, self.reason) = (version, position, at, by, reason)
    }
}

/// The result of applying a plan, or of its dry run.
package struct PlanChangeView: Hashable, Codable, Sendable {
    package var application: ApplicationID
    package var version: PlanVersion
    /// Whether the plan was applied; `false` for a dry run.
    package var isApplied: Bool
    /// The linter's findings, one line each.
    package var findings: [String]
    /// The notes among them that the plan in force has too; `nil` if there are none.
    package var knownNotes: [String]?
    /// How many of them would stop a step now.
    package var blockers: Int

    package init(
        application: ApplicationID,
        version: PlanVersion,
        isApplied: Bool,
        findings: [String],
        knownNotes: [String] = [],
        blockers: Int = 0
    ) {
        self.application = application
        self.version = version
        self.isApplied = isApplied
        self.findings = findings
        self.blockers = blockers
        self.knownNotes = knownNotes.isEmpty ? nil : knownNotes
    }
}

/// One drill of a plan: how the last one went, and when the next one is due.
package struct DrillView: Hashable, Codable, Sendable {
    /// One run, scheduled or manual.
    package struct Run: Hashable, Codable, Sendable {
        package var execution: ExecutionID
        /// When it began.
        package var beganAt: Timestamp
        /// How it ended; `nil` while it runs.
        package var outcome: ExecutionOutcome?
        /// From its beginning to its end, or to now.
        package var took: Duration
        /// Whether it has passed; `nil` while it runs.
        package var verdict: Claim?
        /// The measured recovery time, of the slower move if it has two; `nil` if it was not measured.
        package var rto: Duration?
        /// The measured data loss; `nil` if it was not measured.
        package var rpo: Duration?

        package init(
            execution: ExecutionID,
            beganAt: Timestamp,
            outcome: ExecutionOutcome?,
            took: Duration,
            verdict: Claim? = nil,
            rto: Duration? = nil,
            rpo: Duration? = nil
        ) {
            (self.verdict, self.rto, self.rpo) = (verdict, rto, rpo)
            self.execution = execution
            self.beganAt = beganAt
            self.outcome = outcome
            self.took = took
        }
    }

    package var application: ApplicationID
    package var drill: DrillID
    /// What it changes, and how that is undone; `nil` where nothing lasts.
    package var changes: [String]?
    package var scenario: ScenarioID
    /// The interval between runs.
    package var every: Duration
    /// `nil` if there was none yet.
    package var last: Run?
    /// The runs before the last one, the oldest first, 20 at most; `nil` if there were none.
    package var earlier: [Run]?
    /// When the last one that passed ended; `nil` if there was none.
    package var passedAt: Timestamp?
    /// When the last one ended that completed without failing, verified or not; `nil` if there was none.
    package var succeededAt: Timestamp?
    /// The time from which the next one starts, as soon as nothing blocks it.
    package var dueAt: Timestamp
    /// None has succeeded for longer than the plan allows.
    package var isOverdue: Bool
    /// The reasons why none can begin now, one line each.
    package var obstacles: [String]
    /// The region to which it has moved the application, and from which it will move it back; otherwise `nil`.
    package var away: RegionID?
    /// The days on which it does not run; `nil` for none.
    package var blocked: [DayRange]?

    package init(
        application: ApplicationID,
        drill: DrillID,
        scenario: ScenarioID,
        every: Duration,
        last: Run?,
        succeededAt: Timestamp?,
        dueAt: Timestamp,
        isOverdue: Bool,
        obstacles: [String],
        away: RegionID? = nil
    ) {
        self.application = application
        self.drill = drill
        self.scenario = scenario
        self.every = every
        self.last = last
        self.succeededAt = succeededAt
        self.dueAt = dueAt
        self.isOverdue = isOverdue
        self.obstacles = obstacles
        self.away = away
    }
}
