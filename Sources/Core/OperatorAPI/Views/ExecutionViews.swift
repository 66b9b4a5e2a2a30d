import Domain

/// An execution's progress per step, and what it is waiting for.
package struct ExecutionView: Hashable, Codable, Sendable {
    /// The state of the whole execution.
    package enum State: String, Hashable, Codable, Sendable, CaseIterable {
        /// Steps run, or wait for the next attempt.
        case running
        /// Nothing happens until an operator decides: see ``ExecutionView/waitingFor``.
        case waitingForPerson
        /// The finished steps are being undone.
        case compensating
        /// Running steps are being stopped; no others start.
        case aborting
        case ended
    }

    package var id: ExecutionID
    package var application: ApplicationID
    package var scenario: ScenarioID
    package var planVersion: PlanVersion
    package var kind: ExecutionHeader.Kind
    /// The drill that it is, or is part of; otherwise `nil`.
    package var drill: DrillID?
    /// Whether it only prepares a planned move, while the source stays active; `nil` if not.
    package var isPreparation: Bool?
    package var epoch: Epoch
    package var source: RegionID
    package var target: RegionID
    package var incident: IncidentID?
    package var state: State
    /// How it ended; `nil` while it is open.
    package var outcome: ExecutionOutcome?
    /// Why it ended, is undone or is aborted; `nil` while it goes forward.
    package var reason: String?
    /// The things that it waits for, one line each. Never empty while the execution is open.
    package var waitingFor: [String]
    /// When it started.
    package var startedAt: Timestamp?
    /// When it ended; `nil` while it is open.
    package var endedAt: Timestamp?
    /// From the start to the end, or to now.
    package var took: Duration?
    /// Its steps, in the order of the runbook.
    package var steps: [StepView]
    /// What it has proven; `nil` while it is open, and for a preparation.
    package var judgement: Judgement?

    package init(
        header: ExecutionHeader,
        state: State,
        outcome: ExecutionOutcome?,
        reason: String?,
        waitingFor: [String],
        startedAt: Timestamp?,
        endedAt: Timestamp?,
        took: Duration?,
        steps: [StepView],
        judgement: Judgement? = nil
    ) {
        id = header.id
        application = header.application
        scenario = header.scenario
        planVersion = header.planVersion
        kind = header.kind
        drill = header.drill
        isPreparation = header.preparing == nil ? nil : true
        epoch = header.epoch
        source = header.source
        target = header.target
        incident = header.incident
        self.state = state
        self.outcome = outcome
        self.reason = reason
        self.waitingFor = waitingFor
        self.startedAt = startedAt
        self.endedAt = endedAt
        self.took = took
        self.steps = steps
        self.judgement = judgement
    }
}

/// The status of one step of an execution.
package struct StepView: Hashable, Codable, Sendable {
    /// The state of a step, or of its compensation.
    package enum State: String, Hashable, Codable, Sendable, CaseIterable {
        /// Not started: its dependencies are not done, or nothing new may start.
        case waiting
        /// An attempt is in progress.
        case running
        /// An attempt failed; another follows after a wait.
        case betweenTries
        case succeeded
        case failed
        /// It may or may not have taken effect: an operator has to check.
        case inDoubt
        /// Its condition did not hold.
        case passedOver
        /// An operator chose to continue without it.
        case skipped
    }

    package var id: StepID
    /// The kind of its action.
    package var uses: String
    /// The steps that it waits for.
    package var needs: [StepID]
    package var state: State
    /// The number of its last attempt, counted from 1, those of its compensation included; 0 before the first.
    package var attempt: Int
    /// When it entered its state.
    package var since: Timestamp?
    /// From its first attempt to its end, or to now.
    package var took: Duration?
    /// The reason for its waiting or failure, or its result.
    package var reason: String?
    /// The question that it waits for.
    package var question: QuestionID?
    /// The values that it passes to later steps, by name.
    package var outputs: [String: String]
    /// The state of its compensation; `nil` if it has none or nothing is undone.
    package var compensation: State?
    /// The reason for the state of the compensation.
    package var compensationReason: String?

    package init(
        id: StepID,
        uses: String,
        needs: [StepID],
        state: State,
        attempt: Int,
        since: Timestamp?,
        took: Duration?,
        reason: String?,
        question: QuestionID?,
        outputs: [String: String],
        compensation: State?,
        compensationReason: String?
    ) {
        self.id = id
        self.uses = uses
        self.needs = needs
        self.state = state
        self.attempt = attempt
        self.since = since
        self.took = took
        self.reason = reason
        self.question = question
        self.outputs = outputs
        self.compensation = compensation
        self.compensationReason = compensationReason
    }
}

/// One line that a hook printed.
package struct OutputLine: Hashable, Codable, Sendable {
    package var step: StepID
    package var attempt: Int
    /// The line as it was printed.
    package var text: String

    package init(step: StepID, attempt: Int, text: String) {
        self.step = step
        self.attempt = attempt
        self.text = text
    }
}

/// An execution with the latest output of its hooks, which programs find among its fields.
package struct ExecutionProgress: Encodable, Sendable {
    package let view: ExecutionView
    /// The latest lines that its hooks printed.
    package let output: [OutputLine]
    /// From which line on to ask for the next output.
    package let nextOutput: Int

    private enum Keys: CodingKey {
        case output
    }

    package func encode(to encoder: any Encoder) throws {
        try view.encode(to: encoder)
        var container = encoder.container(keyedBy: Keys.self)
        try container.encode(output, forKey: .output)
    }
}
