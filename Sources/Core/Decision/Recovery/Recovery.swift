import Domain
import Runbook

/// The layer that acts, on the leader only: triggers, proposals, executions, hooks, DNS and drills.
struct Recovery: Layer {
    enum Event {
        case electionWon
        case leadershipLost
        /// With the state of the application until then.
        indirect case planReplaced(ApplicationState, by: Plan)
        /// It is about to be removed, and its channels can still be notified.
        indirect case planEnding(Plan)
        case found(Monitoring.Finding)
        case resumeRequested(ExecutionID)
        case secretsGiven(SecretValues, ScenarioID, ApplicationID)
        case stepEnded(HookKey, Execution.TryResult)
        case stepInspected(HookKey, Execution.Inspection)
        case dnsSeen(DNSTask, DNSObservation, isAfterRepair: Bool)
        case dnsAdopted(RequestNumber, by: OperatorName, DNSAdoption, failure: String?)
        /// The journal has the current verdicts, so failovers and drills can be reviewed.
        case verdictsRecorded
        case leaderTicked
    }

    @Shared private(set) var alerting: Alerting
    var moves = WantedMoves()
    var executions = ExecutionWakes()
    var hooks = HookDispatcher()
    var fencingHooks = FencingHooks()
    var printed = PrintedLines()
    var dnsWatch = DNSWatch()
    var obstacleWatch = ObstacleWatch()
    var overdueMoves = OverdueMoves()
    var refusedMoves = RefusedMoves()
    var catchUps: [CatchUpProbe.Owner: CatchUpProbe] = [:]
    var deferredMoves: [DeferredMove] = []
    /// Since when each open proposal has had its votes and its proof: its source has taken no writes since.
    var votedAt: [ApplicationID: Instant] = [:]
    /// The losses accepted with a retry or a skip. A new leader asks again.
    var acceptedLosses: [ExecutionID: Duration] = [:]
    var heldSecrets: [ApplicationID: [ScenarioID: SecretValues]] = [:]

    var monitoring: Monitoring { _read { yield alerting.monitoring } }
    var context: ControllerContext {
        _read { yield alerting.context }
        _modify { yield &alerting.context }
    }

    /// Never store it: see ``ContextReader``.
    var gates: GateEvaluator {
        GateEvaluator(
            shared: alerting.sharedMonitoring,
            wantedSince: moves.since,
            votedAt: votedAt,
            acceptedLosses: acceptedLosses
        )
    }

    init(_ context: ControllerContext) { alerting = Alerting(context) }

    mutating func dispatch(monitoring event: Monitoring.Event) -> [Monitoring.Finding] {
        alerting.dispatch(monitoring: event)
    }
    mutating func dispatch(alerting event: Alerting.Event) { alerting.handle(event) }

    mutating func promiseRepairs(after move: ExecutionHeader) -> [String] { alerting.promiseRepairs(after: move) }

    mutating func promisePostMortem(after recovery: ExecutionHeader) -> [String] {
        alerting.promisePostMortem(after: recovery)
    }

    mutating func handle(_ event: Event) {
        switch event {
        case .electionWon where settings.isStandalone: suspendEarlierWork()
        case .electionWon:
            endExecutionsFromBeforeRestore()
            for open in cluster.openExecutions where !isPlanted(.executionsAreNotResumed) { advance(open.id, .resumed) }
        // The next leader begins with what the journal has.
        case .leadershipLost:
            (moves, executions, hooks) = (WantedMoves(), ExecutionWakes(), HookDispatcher())
            (printed, dnsWatch, obstacleWatch) = (PrintedLines(), DNSWatch(), ObstacleWatch())
            (votedAt, acceptedLosses, fencingHooks) = ([:], [:], FencingHooks())
            (overdueMoves, catchUps, deferredMoves, heldSecrets) = (OverdueMoves(), [:], [], [:])
            refusedMoves = RefusedMoves()
        case .planReplaced(let before, let plan):
            notifyOfEndedTrip(of: before, because: "\(before.assignment.region) is its home region from now on")
            forgetDrills(of: before.plan, replacedBy: plan)
            forgetDNS(of: before.plan, replacedBy: plan)
            if plan.isWatchOnly { standDown(before.plan, because: "the plan is watch-only now") }
        case .planEnding(let plan): retire(plan)
        case .found(let finding): act(on: finding)
        case .resumeRequested(let execution): advance(execution, .resumed)
        case .secretsGiven(let values, let scenario, let application): heldSecrets[application] = [scenario: values]
        case .stepEnded(let key, let result): advance(key.execution, .ended(key, result))
        case .stepInspected(let key, let inspection): advance(key.execution, .inspected(key, inspection))
        case .dnsSeen(let task, let observation, let isAfterRepair):
            note(observation, of: task, isAfterRepair: isAfterRepair)
        case .dnsAdopted(let request, let name, let adoption, let failure):
            finish(adoption, for: request, by: name, failure: failure)
        case .verdictsRecorded:
            reviewFailovers()
            reviewDeferredMoves()
            driveFencingHooks()
            if !settings.isStandalone { reviewDrills() }
        case .leaderTicked: review()
        }
    }

    private mutating func act(on finding: Monitoring.Finding) {
        switch finding {
        case .agentGreeted(let agent):
            askAgainAboutHooks(of: agent)
            // It may be the one that a step waits for.
            for execution in cluster.openExecutions where execution.isLive || !settings.isStandalone {
                advance(execution.id, .woke)
            }
        case .writesWork(let application, let region):
            settleMovesWithoutWrites(of: application, to: region)
            if let open = cluster.openRecovery(of: application), open.isLive, open.state.hasDoneEveryStep {
                advance(open.id, .woke)
            }
        // A fencing hook belongs to no execution.
        case .hookPrinted(let output) where cluster.executions[output.key.execution] == nil: break
        case .hookAnswered(let status, let agent) where cluster.executions[status.key.execution] == nil:
            hear(ofFencingHook: status, from: agent)
        case .hookPrinted(let output): printed.add(output, after: cluster.printed[output.key.execution, default: []])
        case .hookAnswered(let status, let agent): hear(status, from: agent)
        case .twoHosts, .firstReport, .fencesFoundOpen, .verdictTaken, .regionIsHealthy, .recordsStay, .quorumLost,
            .quorumIsBack:
            break
        }
    }

    private mutating func review() {
        if !settings.isStandalone { watchObstacles() }
        wakeExecutions()
        watchHooks()
        forgetUnusedSecrets()
        watchDNS()
        expireFreezes()
    }

    /// When the next review is due without any event; now, while waiting for wall clocks, votes or operators.
    var nextDue: Instant {
        guard isLeader else { return latestDue }
        let waits = cluster.applications.values.contains { state in
            state.openProposal != nil || state.freeze != nil || state.isHeld
                || state.plan.scenarios.contains { $0.when.standing != nil }
                || state.plan.scenarios.contains { $0.when.restartGrace != nil }
                    && state.verdicts[state.assignment.region] != .healthy
        }
        guard !waits, cluster.freeze == nil else { return now.instant }
        let steps = executions.wakes.values + hooks.inspections.values.map(\.deadline)
        let probes: [Instant] = batchesProbes ? [] : dnsWatch.dues + [obstacleWatch.dueAt]
        return first(of: steps + probes + drillDues(at: now))
    }

    /// Lifts expired freezes.
    private mutating func expireFreezes() {
        let scopes = [nil] + cluster.applications.keys.map(Optional.some)
        for scope in scopes {
            guard let freeze = cluster.storedFreeze(of: scope), !freeze.isInForce(at: now.wall) else {
                continue
            }
            record(.freeze(.unfrozen(application: scope, by: nil, reason: "it has expired")))
        }
    }
}

// The calls that this layer may make into ``Alerting``.
extension Recovery {
    mutating func raise(_ subject: IncidentSubject, _ title: String, details: [String], facts: [IncidentFact] = []) {
        alerting.raise(subject, title, details: details, facts: facts)
    }

    mutating func raiseOnce(_ fact: IncidentFact, about subject: IncidentSubject, _ title: String, details: [String]) {
        alerting.raiseOnce(fact, about: subject, title, details: details)
    }

    mutating func raise(
        about region: RegionID,
        of application: ApplicationID,
        _ what: String,
        details: [String],
        fact: IncidentFact? = nil
    ) {
        alerting.raise(about: region, of: application, what, details: details, fact: fact)
    }

    mutating func noteRepairedCauses(of state: ApplicationState) { alerting.noteRepairedCauses(of: state) }

    mutating func settle(_ subject: IncidentSubject, _ reason: String) { alerting.settle(subject, reason) }

    mutating func put(_ subject: Question.Subject, _ title: String, cost: String? = nil, for state: ApplicationState) {
        alerting.put(subject, title, cost: cost, for: state)
    }

    mutating func notifyAbout(_ header: ExecutionHeader, _ title: String, details: [String]) {
        alerting.notifyAbout(header, title, details: details)
    }

    mutating func notify(
        _ severity: Notification.Severity,
        _ subject: IncidentSubject,
        _ incident: IncidentID?,
        _ title: String,
        _ details: [String],
        application: ApplicationID? = nil,
        to channels: [Channel]
    ) {
        alerting.notify(severity, subject, incident, title, details, application: application, to: channels)
    }
}
