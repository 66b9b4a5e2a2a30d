import Domain

/// An operator's command to a controller. The certificate tells who the operator is.
///
/// On the wire it is one JSON document, carried by `chunk` frames (handbook, 4.1).
package enum OperatorCommand: Hashable, Codable, Sendable {
    case status
    case explain(region: RegionID)
    case agents
    /// Whether a failover of each application would succeed now.
    case ready
    /// The possible data loss of the active regions.
    case objectives
    /// The same for the last days, with the durations of recoveries.
    case objectivesHistory(ApplicationID)
    case showPlan(application: ApplicationID, version: PlanVersion?)
    /// Applies the text of a plan, or only shows the changes.
    case applyPlan(source: String, fileName: String, reason: String, dryRun: Bool)
    case incidents(includeResolved: Bool)
    case incident(IncidentID)
    case acknowledge(IncidentID)
    case note(IncidentID, text: String)
    case resolve(IncidentID, reason: String)
    /// Has another person lead the work on an incident.
    case handOver(IncidentID, to: OperatorName)
    /// What was promised, and the reviews of the plans.
    case followUps(includeDone: Bool)
    /// Notes what a person has promised: for an incident, or an application.
    case promise(text: String, owner: String, due: Timestamp, incident: IncidentID?, application: ApplicationID?)
    case finishAction(ActionID, reason: String)
    /// Says that the applied plan was reviewed.
    case reviewPlan(ApplicationID, reason: String)
    case executions
    /// With what hooks printed from the given line on.
    case execution(ExecutionID, outputFrom: Int)
    case abort(ExecutionID, reason: String)
    case retry(ExecutionID, step: StepID, reason: String)
    case skip(ExecutionID, step: StepID, reason: String)
    /// How the drills of every plan stand.
    case drills
    /// Begins a drill now, whether or not it is due.
    case drill(DrillID, application: ApplicationID, reason: String)
    case answer(QuestionID, isApproved: Bool, reason: String)
    case move(MoveOrder)
    case freeze(application: ApplicationID?, reason: String, duration: Duration?)
    case unfreeze(application: ApplicationID?, reason: String)
    case drain(agent: AgentID, reason: String)
    /// Has an agent get leases again.
    /// - Parameter hasRejoined: no server that another one has replaced without fencing it takes writes there any more.
    case undrain(agent: AgentID, hasRejoined: Bool, reason: String)
    /// Says where a restored application is active.
    case declare(application: ApplicationID, active: RegionID, reason: String)
    case adoptDNS(application: ApplicationID, group: DNSGroupID, override: String?, reason: String)
    /// Sends a test over a channel: of that application's plan, or of any that has it.
    case testChannel(ChannelID, application: ApplicationID?)
    /// - Parameter kinds: the records that the reader knows (``JournalKinds``); `nil` from programs before this key.
    case journal(after: JournalPosition, limit: Int, kinds: Int? = nil)
    /// The records after a position as they are stored, and how the state stands.
    case backup(after: JournalPosition)
    case controllers
    case changeControllers(ControllerChange, reason: String)
}

/// The views for operators. Every view is also the output of `--output json`.
package enum OperatorView: Hashable, Codable, Sendable {
    case status(StatusView)
    case explanation(ExplanationView)
    case agents([AgentStateView])
    case plan(PlanView)
    case planChange(PlanChangeView)
    case incidents([IncidentView])
    case incident(IncidentView)
    case executions([ExecutionView])
    case execution(ExecutionView, output: [OutputLine], nextOutput: Int)
    case move(MoveView)
    case journal([JournalRecord])
    case controllers(ControllersView)
    case objectives([ObjectivesView])
    case objectivesHistory(ObjectivesHistoryView)
    case drills([DrillView])
    case readiness([ReadinessView])
    case backup(BackupPage)
    case followUps(FollowUpsView)
}

/// A change of the controller set (safety contract, 3.1 rule 7).
package enum ControllerChange: Hashable, Codable, Sendable {
    case add([ControllerID])
    case remove([ControllerID])
    case replace(ControllerID, with: ControllerID)
    /// Gives up the change that is under way.
    case cancel
}

/// An order to move an application to another region.
package struct MoveOrder: Hashable, Codable, Sendable {
    package enum Kind: String, Hashable, Codable, Sendable {
        case failover
        case switchover
        case failback
    }

    package var kind: Kind
    package var application: ApplicationID
    /// Where to; by default the first standby that may be, or the home region for a failback.
    package var target: RegionID?
    package var reason: String
    package var acceptedLoss: Duration?
    package var overrides: [GateOverride]
    package var dryRun: Bool

    package init(
        kind: Kind,
        application: ApplicationID,
        target: RegionID?,
        reason: String,
        acceptedLoss: Duration? = nil,
        overrides: [GateOverride] = [],
        dryRun: Bool = false
    ) {
        self.kind = kind
        self.application = application
        self.target = target
        self.reason = reason
        self.acceptedLoss = acceptedLoss
        self.overrides = overrides
        self.dryRun = dryRun
    }

    package func cause(by name: OperatorName, for drill: DrillID? = nil) -> FailoverCause {
        let order = OperatorOrder(
            by: name,
            reason: reason,
            drill: drill,
            acceptedLoss: acceptedLoss,
            overrides: overrides
        )
        return switch kind {
        case .failover: .failover(order)
        case .switchover: .switchover(order)
        case .failback: .failback(order)
        }
    }
}
