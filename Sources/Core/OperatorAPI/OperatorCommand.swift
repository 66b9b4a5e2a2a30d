import Domain

// Operators' queries and commands. A new query is a case of `OperatorCommand` with its lines in `traits` and `needs`, a
// member of `OperatorQuestion`, and a case of `OperatorView` with its line in `content`. All three are in this file.

/// An operator's command to a controller. The certificate identifies the operator.
///
/// On the wire it is one JSON document, carried by `chunk` frames (handbook, 4.1). The names of the cases are its
/// keys, which controllers of the previous release must understand.
package indirect enum OperatorCommand: Hashable, Codable, Sendable {
    case status
    case explain(region: RegionID)
    case someAgents(AgentFilter)
    /// How many agents of each region are healthy, and which checks are down.
    case census
    /// Whether a failover of each application would succeed now.
    case ready
    /// The possible data loss of the active regions.
    case objectives
    /// The same for the last days, with the durations of recoveries.
    case objectivesHistory(ApplicationID)
    /// What an application depends on, and the state of each part.
    case map(ApplicationID)
    case showPlan(application: ApplicationID, version: PlanVersion?)
    /// Who has applied each version of a plan, when and why.
    case planHistory(ApplicationID)
    /// Any version that was ever applied.
    case pastPlan(ApplicationID, version: PlanVersion)
    /// Applies the text of a plan, or only shows the changes.
    /// - Parameter overrides: what the operator accepts; `nil` for nothing.
    case applyPlan(source: String, fileName: String, reason: String, dryRun: Bool, overrides: [PlanOverride]? = nil)
    /// Ends the monitoring of an application, and keeps its history.
    case removePlan(ApplicationID, reason: String)
    case incidents(includeResolved: Bool)
    case incident(IncidentID)
    case acknowledge(IncidentID)
    case note(IncidentID, text: String)
    case resolve(IncidentID, reason: String)
    /// Makes another operator the incident commander.
    case handOver(IncidentID, to: OperatorName)
    /// Action items and plan reviews.
    case followUps(includeDone: Bool)
    /// Records an action item for an incident or an application.
    case promise(text: String, owner: String, due: Timestamp, incident: IncidentID?, application: ApplicationID?)
    case finishAction(ActionID, reason: String)
    /// Records that the applied plan was reviewed.
    case reviewPlan(ApplicationID, reason: String)
    case executions
    /// Includes hook output from the given line on.
    case execution(ExecutionID, outputFrom: Int)
    case abort(ExecutionID, reason: String)
    case retry(ExecutionID, step: StepID, reason: String, acceptedLoss: Duration? = nil)
    case skip(ExecutionID, step: StepID, reason: String, acceptedLoss: Duration? = nil)
    /// The status of every plan's drills.
    case drills
    /// Begins a drill now, whether or not it is due.
    /// - Parameter accepting: the findings that do not fail this run; `nil` for none.
    case drill(DrillID, application: ApplicationID, reason: String, accepting: [FindingPattern]? = nil)
    /// Runs a scenario that moves nothing, or only shows what it would do.
    case runWithOptions(RunRequest)
    /// Takes or expires an application's backups, or discards its restored copies.
    case upkeep(BackupUpkeep, application: ApplicationID, reason: String)
    /// Reverses the switch to restored data that an execution has made.
    case undo(ExecutionID, reason: String, dryRun: Bool, acceptedLoss: Duration? = nil)
    /// What can be restored, in each region.
    case recoveryPoints(ApplicationID?)
    case answer(QuestionID, isApproved: Bool, reason: String, inputs: [String: String]? = nil)
    case move(MoveRequest)
    case freeze(application: ApplicationID?, reason: String, duration: Duration?)
    case unfreeze(application: ApplicationID?, reason: String)
    /// Keeps fences open without leases, and moves nothing. After `duration`, alerts are unmuted and reminders begin.
    case pause(application: ApplicationID?, reason: String, duration: Duration?)
    case resume(application: ApplicationID?, reason: String)
    /// States that a host with a fail-open fence is stopped.
    case confirmStopped(agent: AgentID, reason: String)
    case drain(agent: AgentID, reason: String)
    /// Lets an agent receive leases again.
    /// - Parameter hasRejoined: no server there that was replaced without being fenced still accepts writes.
    case undrain(agent: AgentID, hasRejoined: Bool, reason: String)
    /// Declares where a restored application is active.
    case declare(application: ApplicationID, active: RegionID, reason: String)
    case adoptDNS(application: ApplicationID, group: DNSGroupID, override: String?, reason: String)
    /// Replaces steered records with plain ones for the active region.
    case fallBackDNS(application: ApplicationID, group: DNSGroupID, override: String?, reason: String)
    /// Sends a test over a channel: of that application's plan, or of any that has it.
    case testChannel(ChannelID, application: ApplicationID?)
    /// - Parameter kinds: the record kinds that the reader knows (``JournalKinds``).
    case journal(after: JournalPosition, limit: Int, kinds: Int = JournalKinds.newest)
    /// The records after a position as they are stored, and the current state.
    case backup(after: JournalPosition)
    case controllers
    case changeControllers(ControllerChange, reason: String)
    case tokens
    /// - Parameter digest: SHA-256 of the token, in hexadecimal.
    case addToken(TokenName, digest: String, may: OperatorRole, lasts: Duration, reason: String)
    case removeToken(TokenName, reason: String)

    /// Whether it is read-only, and so may be retried at another controller.
    package var isQuestion: Bool { !traits.changes }

    /// The names in it that must exist, outermost first.
    package var names: [CommandName] { traits.names.compactMap { $0 } }

    /// The least role that allows it.
    package var needs: OperatorRole {
        switch self {
        case .status, .explain, .someAgents, .census, .ready, .objectives, .objectivesHistory, .map, .showPlan,
            .planHistory, .pastPlan, .incidents, .incident, .followUps, .executions, .execution, .drills, .journal,
            .backup, .controllers, .tokens, .recoveryPoints:
            .look
        case .move, .runWithOptions, .undo: isQuestion ? .look : .act
        case .answer, .acknowledge, .note, .resolve, .handOver, .promise, .finishAction, .reviewPlan: .answer
        // Even the dry run of a plan has the controller open the files and addresses that it names.
        case .applyPlan, .abort, .retry, .skip, .drill, .upkeep, .freeze, .unfreeze, .pause, .resume, .confirmStopped,
            .drain,
            .undrain, .declare, .adoptDNS, .fallBackDNS, .removePlan,
            .testChannel, .changeControllers, .addToken, .removeToken:
            .act
        }
    }

    private var traits: (changes: Bool, names: [CommandName?]) {
        switch self {
        case .status, .ready, .objectives, .incidents, .followUps, .executions, .drills, .journal, .backup,
            .controllers, .someAgents, .census, .tokens:
            (changes: false, names: [])
        case .explain(let region): (changes: false, names: [.region(region, of: nil)])
        case .objectivesHistory(let application), .map(let application), .planHistory(let application),
            .pastPlan(let application, _):
            (changes: false, names: [.application(application)])
        case .showPlan(let application, let version):
            (changes: false, names: [.application(application), version.map { .version($0, of: application) }])
        case .incident(let id): (changes: false, names: [.incident(id)])
        case .execution(let id, _): (changes: false, names: [.execution(id)])
        case .recoveryPoints(let application): (changes: false, names: [application.map(CommandName.application)])

        case .runWithOptions(let request):
            (
                changes: !request.dryRun,
                names: [.application(request.application), .scenario(request.scenario, of: request.application)]
            )
        case .undo(let id, _, let dryRun, _): (changes: !dryRun, names: [.execution(id)])
        case .applyPlan(_, _, _, let dryRun, _): (changes: !dryRun, names: [])
        case .move(let request): (changes: !request.dryRun, names: request.names)

        case .finishAction, .changeControllers, .addToken: (changes: true, names: [])
        case .acknowledge(let id), .note(let id, _), .resolve(let id, _), .handOver(let id, _):
            (changes: true, names: [.incident(id)])
        case .promise(_, _, _, let incident, let application):
            (changes: true, names: [incident.map(CommandName.incident), application.map(CommandName.application)])
        case .removeToken(let name, _): (changes: true, names: [.token(name)])
        case .reviewPlan(let application, _), .removePlan(let application, _), .upkeep(_, let application, _):
            (changes: true, names: [.application(application)])
        case .abort(let id, _): (changes: true, names: [.execution(id)])
        case .retry(let id, let step, _, _), .skip(let id, let step, _, _):
            (changes: true, names: [.execution(id), .step(step, of: id)])
        case .drill(let drill, let application, _, _):
            (changes: true, names: [.application(application), .drill(drill, of: application)])
        case .answer(let question, _, _, _): (changes: true, names: [.question(question)])
        case .freeze(let application, _, _), .unfreeze(let application, _), .pause(let application, _, _),
            .resume(let application, _), .testChannel(_, let application):
            (changes: true, names: [application.map(CommandName.application)])
        case .drain(let agent, _), .confirmStopped(let agent, _), .undrain(let agent, _, _):
            (changes: true, names: [.agent(agent)])
        case .declare(let application, let region, _):
            (changes: true, names: [.application(application), .region(region, of: application)])
        case .adoptDNS(let application, let group, _, _), .fallBackDNS(let application, let group, _, _):
            (changes: true, names: [.application(application), .group(group, of: application)])
        }
    }
}

/// A query to the controllers, with the type of its answer.
package struct OperatorQuestion<Answer: Sendable>: Sendable {
    package let command: OperatorCommand

    private init(_ command: OperatorCommand) { self.command = command }

    /// The view that was asked for; `nil` if the answer has none, or another one, as from another version.
    package func view(in answer: OperatorAnswer) -> Answer? { answer.body?.content as? Answer }

    package static var status: OperatorQuestion<StatusView> { .init(.status) }
    package static var controllers: OperatorQuestion<ControllersView> { .init(.controllers) }
    package static var agents: OperatorQuestion<[AgentStateView]> { agents(AgentFilter()) }
    package static var objectives: OperatorQuestion<[ObjectivesView]> { .init(.objectives) }
    package static var ready: OperatorQuestion<[ReadinessView]> { .init(.ready) }
    package static var executions: OperatorQuestion<[ExecutionView]> { .init(.executions) }
    package static var drills: OperatorQuestion<[DrillView]> { .init(.drills) }
    package static var census: OperatorQuestion<CensusView> { .init(.census) }
    package static var tokens: OperatorQuestion<[TokenView]> { .init(.tokens) }

    package static func agents(_ filter: AgentFilter) -> OperatorQuestion<[AgentStateView]> {
        .init(.someAgents(filter))
    }

    package static func recoveryPoints(_ application: ApplicationID?) -> OperatorQuestion<[BackupSetView]> {
        .init(.recoveryPoints(application))
    }

    package static func planHistory(_ application: ApplicationID) -> OperatorQuestion<[PlanRevision]> {
        .init(.planHistory(application))
    }

    package static func pastPlan(of application: ApplicationID, version: PlanVersion) -> OperatorQuestion<PlanView> {
        .init(.pastPlan(application, version: version))
    }

    package static func explain(_ region: RegionID) -> OperatorQuestion<ExplanationView> {
        .init(.explain(region: region))
    }

    package static func map(_ application: ApplicationID) -> OperatorQuestion<SystemMap> { .init(.map(application)) }
    package static func objectivesHistory(_ application: ApplicationID) -> OperatorQuestion<ObjectivesHistoryView> {
        .init(.objectivesHistory(application))
    }

    package static func plan(of application: ApplicationID, version: PlanVersion? = nil) -> OperatorQuestion<PlanView> {
        .init(.showPlan(application: application, version: version))
    }

    package static func incidents(includeResolved: Bool) -> OperatorQuestion<[IncidentView]> {
        .init(.incidents(includeResolved: includeResolved))
    }

    package static func followUps(includeDone: Bool) -> OperatorQuestion<FollowUpsView> {
        .init(.followUps(includeDone: includeDone))
    }

    package static func incident(_ id: IncidentID) -> OperatorQuestion<IncidentView> { .init(.incident(id)) }

    package static func execution(_ id: ExecutionID, outputFrom: Int) -> OperatorQuestion<ExecutionProgress> {
        .init(.execution(id, outputFrom: outputFrom))
    }

    package static func journal(after position: JournalPosition, limit: Int) -> OperatorQuestion<[JournalRecord]> {
        .init(.journal(after: position, limit: limit))
    }

    package static func backup(after position: JournalPosition) -> OperatorQuestion<BackupPage> {
        .init(.backup(after: position))
    }
}

/// The views for operators. Every view is also the output of `--output json`.
package indirect enum OperatorView: Hashable, Codable, Sendable {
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
    case run(RunView)
    case journal([JournalRecord])
    case controllers(ControllersView)
    case objectives([ObjectivesView])
    case objectivesHistory(ObjectivesHistoryView)
    case map(SystemMap)
    case drills([DrillView])
    case readiness([ReadinessView])
    case backup(BackupPage)
    case followUps(FollowUpsView)
    case census(CensusView)
    case planHistory([PlanRevision])
    case tokens([TokenView])
    case recoveryPoints([BackupSetView])

    /// The value in it.
    var content: any Encodable & Sendable {
        switch self {
        case .status(let view): view
        case .explanation(let view): view
        case .agents(let views): views
        case .plan(let view): view
        case .planChange(let view): view
        case .incidents(let views): views
        case .incident(let view): view
        case .executions(let views): views
        case .execution(let view, let output, let next):
            ExecutionProgress(view: view, output: output, nextOutput: next)
        case .move(let view): view
        case .run(let view): view
        case .journal(let records): records
        case .controllers(let view): view
        case .objectives(let views): views
        case .objectivesHistory(let view): view
        case .map(let view): view
        case .drills(let views): views
        case .readiness(let views): views
        case .backup(let page): page
        case .followUps(let view): view
        case .census(let view): view
        case .planHistory(let revisions): revisions
        case .tokens(let views): views
        case .recoveryPoints(let views): views
        }
    }
}

/// A risk that an operator may accept when applying a plan.
package enum PlanOverride: String, Hashable, Codable, Sendable, CaseIterable {
    /// It makes the recovery worse while the application needs one.
    case duringOutage = "during-outage"
}

/// A change of the controller set (safety contract, 3.1 rule 7).
package enum ControllerChange: Hashable, Codable, Sendable {
    case add([ControllerID])
    case remove([ControllerID])
    case replace(ControllerID, with: ControllerID)
    /// Cancels the change that is in progress.
    case cancel
}

/// A request to move an application to another region.
package struct MoveRequest: Hashable, Codable, Sendable {
    package enum Kind: String, Hashable, Codable, Sendable, CaseIterable {
        case failover
        case switchover
        case failback
    }

    package var kind: Kind
    package var application: ApplicationID
    /// The target region; by default the first eligible standby, or the home region for a failback.
    package var target: RegionID?
    package var reason: String
    package var acceptedLoss: Duration?
    package var overrides: [GateOverride]
    package var dryRun: Bool
    /// For the scenario that moves it; `nil` for none.
    package var inputs: [String: String]?
    package var standalone: StandaloneMove?
    /// The active region, if the operator states that it is stopped.
    package var stoppedRegion: RegionID?

    package init(
        kind: Kind,
        application: ApplicationID,
        target: RegionID?,
        reason: String,
        acceptedLoss: Duration? = nil,
        overrides: [GateOverride] = [],
        dryRun: Bool = false,
        inputs: [String: String] = [:],
        stoppedRegion: RegionID? = nil
    ) {
        self.kind = kind
        self.application = application
        self.target = target
        self.reason = reason
        self.acceptedLoss = acceptedLoss
        self.overrides = overrides
        self.dryRun = dryRun
        self.stoppedRegion = stoppedRegion
        self.inputs = inputs.isEmpty ? nil : inputs
    }

    fileprivate var names: [CommandName?] { [.application(application), target.map { .region($0, of: application) }] }

    package func cause(by name: OperatorName, for drill: DrillID? = nil) -> FailoverCause {
        var request = Attribution(
            by: name,
            reason: reason,
            drill: drill,
            acceptedLoss: acceptedLoss,
            overrides: overrides,
            inputs: inputs
        )
        request.standalone = standalone
        request.stoppedRegion = stoppedRegion
        return switch kind {
        case .failover: .failover(request)
        case .switchover: .switchover(request)
        case .failback: .failback(request)
        }
    }
}
