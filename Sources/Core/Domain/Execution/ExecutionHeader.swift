/// The header of an execution: all that is fixed from its start.
package struct ExecutionHeader: Hashable, Codable, Sendable {
    package enum Kind: String, Hashable, Codable, Sendable, CaseIterable {
        case automatic
        case manual
        /// It tries the runbook, and gives way to everything that is wanted for real.
        case drill
    }

    package var id: ExecutionID
    package var application: ApplicationID
    package var scenario: ScenarioID
    package var planVersion: PlanVersion
    package var kind: Kind
    /// Which drill of the plan it is, or is part of; `nil` for all others. A move of a drill is `manual`, because it is a real one.
    package var drill: DrillID?
    /// The person who started the drill by hand, or a runbook once more, with the reason.
    package var order: Attribution?
    /// The epoch under which its steps act on the outside world.
    package var epoch: Epoch
    /// The region it recovers from.
    package var source: RegionID
    /// The region it recovers to; the same as the source if nothing moves.
    package var target: RegionID
    package var incident: IncidentID?
    package var runbook: [Step]
    /// The endpoints of source and target as the plan had them at the start: a plan applied later changes nothing here.
    package var endpoints: [RegionID: [String: String]]
    /// The order for the planned move that it prepares while the application stays where it is; `nil` for all others.
    package var preparing: FailoverCause?
    /// The steps that were done before the source was fenced; `nil` where there are none.
    package var prepared: [PreparedStep]?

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
    package var isMove: Bool { source != target && preparing == nil }
    /// The drill whose move it makes or prepares; `nil` for all others.
    package var movingDrill: DrillID? { kind == .drill ? nil : drill }
}

/// A step of a planned move that was done before the region that the application leaves was fenced.
package struct PreparedStep: Hashable, Codable, Sendable {
    /// How it ended, so that what needs it may go on.
    package enum Ending: Hashable, Codable, Sendable {
        case succeeded(outputs: [String: String], summary: String)
        /// The plan lets the runbook go on without it.
        case failed(reason: String)
        case passedOver(reason: String)
        case skipped(by: OperatorName?, reason: String)
    }

    package var step: StepID
    package var ending: Ending
    package var endedAt: Timestamp?

    package init(step: StepID, ending: Ending, endedAt time: Timestamp?) {
        self.step = step
        self.ending = ending
        endedAt = time
    }
}

/// How one try of a step, or of its compensation, ended.
package enum StepResult: Hashable, Codable, Sendable {
    case succeeded(outputs: [String: String], summary: String)
    case failed(reason: String)
    /// It failed, and another try cannot help: a missing value, a stale epoch, a person's no.
    case refused(reason: String)
    /// Something other than itself cut it short (a crash, a change of leader, a question that no longer matters), and it
    /// did not take effect, or repeating it is safe. It does not count against the step's tries: those are for failures of
    /// the step itself.
    case interrupted(reason: String)
    /// It may or may not have taken effect, and looking at the world did not tell.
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
}
