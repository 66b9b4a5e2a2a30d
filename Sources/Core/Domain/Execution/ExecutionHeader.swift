/// The header of an execution: all that is fixed from its start.
package struct ExecutionHeader: Hashable, Codable, Sendable {
    /// What started an execution.
    package enum Kind: String, Hashable, Codable, Sendable, CaseIterable {
        case automatic
        case manual
        /// Exercises the runbook, and is pre-empted by any real work.
        case drill
    }

    package var id: ExecutionID
    package var application: ApplicationID
    package var scenario: ScenarioID
    package var planVersion: PlanVersion
    package var kind: Kind
    /// Which drill of the plan it is, or is part of; otherwise `nil`. A move of a drill is `manual`, because it is a
    /// real one.
    package var drill: DrillID?
    /// The operator who started the drill manually, or reran a runbook, and the reason.
    package var order: Attribution?
    /// The epoch under which its steps act on external systems.
    package var epoch: Epoch
    /// The region it recovers from.
    package var source: RegionID
    /// The region it recovers to; the same as the source if nothing moves.
    package var target: RegionID
    package var incident: IncidentID?
    /// The steps, as the plan had them at the start.
    package var runbook: [Step]
    /// The endpoints of source and target as the plan had them at the start: a plan applied later changes nothing here.
    package var endpoints: [RegionID: [String: String]]
    /// The request for the planned move that it prepares while the application stays in place; otherwise `nil`.
    package var preparing: FailoverCause?
    /// The steps that were done before the source was fenced; `nil` where there are none.
    package var prepared: [PreparedStep]?
    /// The values of the scenario's inputs; `nil` if it has none.
    package var inputs: [String: String]?
    /// The inputs whose values are not recorded; `nil` if there are none.
    package var secretInputs: [ScenarioInput]?
    /// For a move, the most that it loses, as estimated at its commit; `nil` if that is unknown.
    package var lossBound: Duration?
    /// For a move that no verdict preceded, when its source was last known to serve, if that was well before the
    /// request; otherwise `nil`.
    package var lastHealthy: Timestamp?
    /// For a move, what was known against it at its commit; `nil` for nothing.
    package var findings: [RecoveryFinding]?

    package init(
        id: ExecutionID,
        application: ApplicationID,
        scenario: ScenarioID,
        planVersion: PlanVersion,
        kind: Kind,
        drill: DrillID? = nil,
        order: Attribution? = nil,
        epoch: Epoch,
        source: RegionID,
        target: RegionID,
        incident: IncidentID?,
        runbook: [Step],
        endpoints: [RegionID: [String: String]] = [:],
        preparing: FailoverCause? = nil,
        prepared: [PreparedStep]? = nil
    ) {
        self.id = id
        self.application = application
        self.scenario = scenario
        self.planVersion = planVersion
        self.kind = kind
        self.drill = drill
        self.order = order
        self.epoch = epoch
        self.source = source
        self.target = target
        self.incident = incident
        self.runbook = runbook
        self.endpoints = endpoints
        self.preparing = preparing
        self.prepared = prepared
    }

    /// Whether it moves the application to another region.
    package var isMove: Bool { source != target && preparing == nil && kind != .drill }

    /// Whether it builds a cold region beside production.
    package var isRehearsal: Bool { source != target && kind == .drill }
    /// The drill whose move it makes or prepares; otherwise `nil`.
    package var movingDrill: DrillID? { kind == .drill ? nil : drill }
}

/// A step of a planned move that ran before the source region was fenced.
package struct PreparedStep: Hashable, Codable, Sendable {
    /// How it ended; each case lets dependent steps proceed.
    package enum Ending: Hashable, Codable, Sendable {
        /// It succeeded.
        /// - Parameter outputs: its values for later steps.
        /// - Parameter summary: what it did.
        case succeeded(outputs: [String: String], summary: String)
        /// The plan lets the runbook continue without it.
        case failed(reason: String)
        /// It did not have to run.
        case passedOver(reason: String)
        /// It was skipped.
        case skipped(by: OperatorName?, reason: String)
    }

    package var step: StepID
    package var ending: Ending
    /// When it ended.
    package var endedAt: Timestamp?

    package init(step: StepID, ending: Ending, endedAt time: Timestamp?) {
        self.step = step
        self.ending = ending
        endedAt = time
    }
}

/// How one attempt of a step, or of its compensation, ended.
package enum StepResult: Hashable, Codable, Sendable {
    /// It succeeded.
    /// - Parameter outputs: its values for later steps.
    /// - Parameter summary: what it did.
    case succeeded(outputs: [String: String], summary: String)
    /// It failed, and may be retried.
    case failed(reason: String)
    /// It failed, and a retry cannot help: a missing value, a stale epoch, a rejected approval.
    case refused(reason: String)
    /// It was interrupted from outside (a crash, a leader change, an obsolete question), and either did not take effect
    /// or is safe to repeat. It does not count against the step's retry budget, which is for the step's own failures.
    case interrupted(reason: String)
    /// It may or may not have taken effect, and inspection was inconclusive.
    case inDoubt(reason: String)

    /// How it ended, in a few words.
    package var summary: String {
        switch self {
        case .succeeded(_, let summary): summary.isEmpty ? "succeeded" : "succeeded: \(summary)"
        case .failed(let reason): "failed: \(reason)"
        case .refused(let reason): "refused: \(reason)"
        case .inDoubt(let reason): "is in doubt: \(reason)"
        case .interrupted: "interrupted"
        }
    }
}

/// How a whole execution ended.
package enum ExecutionOutcome: String, Hashable, Codable, Sendable, CaseIterable {
    case succeeded
    /// Every step is done, but some failed with `on_failure: continue`, or were skipped.
    case succeededWithFailures
    case failed
    case compensated
    case aborted

    /// Whether the runbook ran to its end. That alone does not prove a recovery.
    package var isComplete: Bool { self == .succeeded || self == .succeededWithFailures }
}
