import Domain
import OperatorAPI
import Runbook

/// Makes the ``Briefing`` of one application from what a controller knows, whether it leads or not.
///
/// This file has the situations in their order. `Availability.swift` says whether customers can use the application,
/// `Causes.swift` what the ``DependencyGraph`` finds wrong, and `Choices.swift` what operators can do.
struct BriefingBuilder {
    let recovery: Recovery
    let state: ApplicationState
    let availability: Availability
    let graph: DependencyGraph
    /// Those that concern the application, or all applications.
    let openIncidents: [Incident]

    init(of state: ApplicationState, by recovery: Recovery) {
        (self.recovery, self.state) = (recovery, state)
        availability = recovery.availability(of: state)
        graph = recovery.alerting.diagnosis.graph(of: state)
        openIncidents = recovery.cluster.openIncidents(concerning: state.plan.application)
    }

    var service: Briefing.Condition { availability.condition }
    var monitoring: Monitoring { recovery.monitoring }
    var cluster: ClusterState { recovery.cluster }
    var now: Moment { recovery.now }
    var application: ApplicationID { state.plan.application }
    var active: RegionID { state.assignment.region }

    /// The first situation that fits.
    var briefing: Briefing {
        let situations = [
            withoutQuorum, afterRestore, behindAgents, asked, proposed, watching,
            { (executing() ?? unfinished()).map(withAlternatives) }, restarting, notServing,
        ]
        let unchecked: UncheckedParts? = service.isCalm ? UncheckedParts(of: state, in: monitoring) : nil
        var found = situations.firstNonNil { $0() } ?? serving(unchecked: unchecked?.summary)
        if let unchecked, !unchecked.lines.isEmpty {
            (found.unchecked, found.missingCheck) = (unchecked.lines, unchecked.edit)
        }
        found.wrong.insert(contentsOf: recovery.alerting.rebootHints(for: state), at: 0)
        found.since = service.isCalm ? nil : faultSince
        found.wrong = ((found.causes ?? []).flatMap(\.lines) + found.wrong.unique.atMost(Self.maxLines)).unique
        found.headline += leadingIncident.map(cluster.flapping) ?? ""
        found.did = actionsTaken
        return withReasons(found)
    }

    /// A base briefing that only says what is wrong.
    func make(_ need: Briefing.Need, _ summary: String, next: Briefing.Next, availability: Availability? = nil)
        -> Briefing
    {
        let availability: Availability = availability ?? self.availability
        let condition: Briefing.Condition = availability.condition
        var briefing = Briefing(
            condition.service,
            need,
            headline: "\(condition.sentence(about: application.rawValue)): \(summary)",
            next: next
        )
        (briefing.availability, briefing.isUnchecked) = (availability.claim, condition == .notChecked ? true : nil)
        (briefing.causes, briefing.wrong) = (causes(graph.rootCauses), unexplained)
        return briefing
    }

    func explanation(of region: RegionID) -> Briefing.Next {
        Briefing.Next("for details on \(region)", "holdfast explain \(region)")
    }

    // MARK: The controllers cannot act

    private func withoutQuorum() -> Briefing? {
        guard monitoring.undecided(at: now) != nil else { return nil }
        let causes: [Node] = graph.causesOfOutage.filter { $0.kind != .store }
        var briefing = make(
            .action,
            causes.leading("no decisions are possible"),
            next: causes.repair ?? causes.first { $0.kind == .etcdMember }?.remedy?.next ?? .controllers
        )
        briefing.waitsFor = "a leader, and a majority of the coordination store: nothing moves until then"
        return briefing
    }

    private func afterRestore() -> Briefing? {
        guard state.isHeld else { return nil }
        let next = Briefing.Next("to see what the databases of each region are now", "holdfast agents")
        if let declared = state.openProposal?.target {
            var briefing = make(.patience, "it is declared active in \(declared)", next: next)
            briefing.waitsFor = "the leases from before the restore to end"
            return briefing
        }
        var briefing = make(.action, "the controllers were restored, and do not know where it is active", next: next)
        briefing.waitsFor = "your decision: nothing happens automatically"
        briefing.choices = state.plan.regions.filter { $0.role != .witness }.map {
            Briefing.Choice(
                "\($0.id) has the newest data",
                cost: "it takes writes from now on",
                command: "holdfast declare \(application) --active \($0.id) --reason …"
            )
        }
        return briefing
    }

    private func behindAgents() -> Briefing? {
        guard let claim = monitoring.unknownEpochs(of: application).first else { return nil }
        let next = Briefing.Next("to see which agents know which epoch", "holdfast agents")
        var briefing = make(.action, "no leases are granted", next: next)
        briefing.wrong.insert(
            "agent \(claim.agent) knows epoch \(claim.epoch), the store has \(state.assignment.epoch)",
            at: 0
        )
        briefing.waitsFor =
            "an operator: restore the controllers if their store was set back, or drain an agent that is wrong"
        return briefing
    }

    // MARK: It is being recovered

    private func asked() -> Briefing? {
        let questions = cluster.questions.values.map(\.question).filter { $0.application == application }
        let drill = cluster.openDrill(of: application)?.id
        for question in questions.sorted(by: { $0.id < $1.id }) {
            guard let (yes, no, loss) = sides(of: question, besides: drill) else { continue }
            let approval = question.approval
            var briefing = make(.action, "it is waiting for your approval", next: Briefing.Next("to approve", approval))
            briefing.waitsFor = "your answer: \(question.text)"
            briefing.choices = [
                Briefing.Choice("no", cost: no, command: "holdfast reject \(question.id) --reason …"),
                Briefing.Choice("yes", cost: yes, command: approval, loss: loss),
            ]
            return briefing
        }
        return nil
    }

    private func proposed() -> Briefing? {
        guard let proposal = state.openProposal else { return nil }
        var briefing = make(.patience, "it is moving to \(proposal.target)", next: explanation(of: active))
        let end = TimeText(now: now.wall).relative(proposal.deadline)
        briefing.waitsFor =
            "proof that \(active) takes no more writes. Then Holdfast moves it to \(proposal.target) automatically; it gives up \(end)"
        return briefing
    }

    private func executing() -> Briefing? {
        guard let execution = cluster.openRecovery(of: application) else { return nil }
        let (view, header) = (execution.view(at: now), execution.state.header)
        if view.state == .waitingForPerson, let halt = execution.halt { return halted(halt, in: header) }
        let summary =
            if view.state != .running {
                "\(view.id) is being stopped"
            } else if header.isMove {
                "it is moving to \(header.target)"
            } else {
                header.preparing == nil
                    ? "\(header.scenario) repairs \(active)" : "its move to \(header.target) is being prepared"
            }
        var briefing = make(
            .patience,
            summary,
            next: Briefing.Next("to follow its progress", "holdfast executions follow \(view.id)")
        )
        briefing.waitsFor = view.waitingFor.first
        return briefing
    }

    /// A failover would lose writes that the restart keeps, so none is offered.
    private func restarting() -> Briefing? {
        guard monitoring.assessment(of: active, for: application)?.serverFault == .recovering else { return nil }
        var briefing: Briefing = make(
            .patience,
            "its database in \(active) is restarting",
            next: explanation(of: active)
        )
        briefing.waitsFor = "the server to recover, which loses nothing; if it cannot, \(active) counts as failed"
        return briefing
    }

    private func halted(_ halt: Execution.Halt, in header: ExecutionHeader) -> Briefing {
        let (id, step) = (header.id, halt.step.id)
        let retry = "holdfast executions retry \(id) \(step) --reason …"
        let then = header.preparing == nil ? "" : "; then the move begins\(state.fenceClause)"
        // An attempt that may have taken effect is not repeated before an operator has checked. Database steps check that themselves.
        let next =
            halt.mayTryAgain && (!halt.isInDoubt || halt.step.action.databaseAction != nil)
            ? Briefing.Next("to retry it once the cause is fixed\(then)", retry)
            : Briefing.Next("to see what the step has done", "holdfast executions show \(id)")
        let what = halt.isInDoubt ? "may or may not have run" : "has failed"
        var briefing = make(.action, "the step \(step) of \(id) \(what)", next: next)
        briefing.wrong.insert("\(step) \(halt.isInDoubt ? "is in doubt" : "failed"): \(halt.reason)", at: 0)
        briefing.waitsFor =
            recovery.budgetBeforeRollback(of: state).map {
                "your decision, or an automatic rollback without loss \($0.text) into the move (max_downtime)"
            } ?? "your decision: nothing happens automatically"
        briefing.choices =
            (halt.mayTryAgain
                ? [
                    Briefing.Choice(
                        "retry",
                        cost: "the step runs again, then the remaining steps\(then)",
                        command: retry
                    )
                ]
                : [])
            + [
                Briefing.Choice(
                    "skip",
                    cost: "\(cost(ofSkipping: halt.step, in: header))\(then)",
                    command: "holdfast executions skip \(id) \(step) --reason …"
                ),
                Briefing.Choice(
                    "abort",
                    cost: cost(ofAborting: header),
                    command: "holdfast executions abort \(id) --reason …"
                ),
            ]
        return briefing
    }

    private func unfinished() -> Briefing? {
        guard let move = cluster.unfinishedMove(of: state) else { return nil }
        let freeze = cluster.freeze(of: application, at: now.wall)
        let next =
            freeze == nil
            ? Briefing.Next("to run its runbook again once the cause is fixed", state.finishingMove)
            : unfreezing("which blocks the move")
        var briefing = make(.action, "its move to \(active) is not finished", next: next)
        let view = cluster.executions[move.id]?.view(at: now)
        let failed = (view?.steps ?? []).filter { $0.state == .failed }.map { "\($0.id) failed: \($0.reason ?? "")" }
        briefing.wrong +=
            ["\(move.id) has ended early, \(view?.outcome?.rawValue ?? ""), for this reason: \(view?.reason ?? "")"]
            + failed
        briefing.waitsFor = "an operator to finish the move: nothing happens automatically"
        return briefing
    }

    // MARK: Nothing is under way

    /// Offers no command that a watch-only plan would refuse.
    private func watching() -> Briefing? {
        guard state.plan.isWatchOnly else { return nil }
        guard !service.isCalm else {
            let ready = Briefing.Next(
                "to see what guarding it would need",
                "holdfast ready \(application)"
            )

            var briefing: Briefing = make(
                graph.rootCauses.isEmpty && otherFaults.isEmpty ? .nothing : .repair,
                graph.causesOfOutage.leading("it is watch-only, and would not be recovered"),
                next: graph.rootCauses.repair ?? firstIncident ?? ready
            )
            briefing.wrong += otherFaults
            return briefing
        }
        let isPending: Bool = state.lossSince == nil && service != .notServed
        var briefing: Briefing = make(
            isPending ? .patience : .action,
            graph.causesOfOutage.leading("it is watch-only, so Holdfast does not recover it"),
            next: explanation(of: active)
        )
        briefing.wrong += state.watched.ofOutage.suffix(1).map { "Holdfast \($0.summary)" }
        briefing.waitsFor =
            isPending ? "the verdict on \(active)" : "your own recovery procedure: nothing happens automatically"
        return briefing
    }

    private func notServing() -> Briefing? {
        guard !service.isCalm else { return nil }
        let suspected = monitoring.suspected(active, of: state)
        let wait = suspected.map { TimeText.short($0.at - now.instant) } ?? ""
        let holds = recovery.moves.denials(of: state)
        if let suspected,
            suspected.verdict == .healthy || holds.isEmpty && (verdict == .healthy || startsScenario(suspected.verdict))
        {
            let isBack = suspected.verdict == .healthy
            var briefing = make(
                .patience,
                observedOutage ?? "\(active) \(isBack ? "seems to be healthy again" : "may be unhealthy")",
                next: explanation(of: active)
            )
            briefing.waitsFor =
                "the verdict: \(active) counts as \(suspected.verdict.rawValue) in \(wait) if nothing changes"
            return briefing
        }
        if let own = monitoring.standingVerdict(on: active, of: application), startsScenario(own),
            verdict != .unknown || isOwnVerdictNew
        {
            var briefing: Briefing = make(
                .patience,
                observedOutage ?? "\(active) may be unhealthy",
                next: repair ?? explanation(of: active)
            )
            briefing.waitsFor = "a majority of the controllers to agree that \(active) \(own.predicate)"
            return briefing
        }
        guard let verdict, verdict != .healthy, !monitoring.isBlind(at: now.instant) else { return withoutVerdict() }
        let summary: String = graph.causesOfOutage.headline ?? verdict.plainDescription(active)
        if !holds.isEmpty, holds.allSatisfy({ $0.gate == .simultaneousFailovers }) {
            var briefing = make(.patience, "its failover is queued", next: explanation(of: active))
            briefing.waitsFor = "other applications: \(holds.map(\.reason).joined(separator: "; "))"
            return briefing
        }
        let scenario = recovery.comingScenario(on: verdict, of: state)
        // No hold is recorded for a repair in place.
        if let scenario, !scenario.movesRegion, cluster.freeze(of: application, at: now.wall) != nil {
            var briefing = make(
                .action,
                "its repair is held by a freeze",
                next: unfreezing("and let \(scenario.id) continue")
            )
            briefing.waitsFor = "the freeze to end"
            return briefing
        }
        if holds.isEmpty, let scenario {
            var briefing = make(.patience, summary, next: explanation(of: active))
            let delay = recovery.delay(of: scenario.when, on: active, of: application)
            let lasting = delay.map { " when this has lasted \($0.text)" } ?? ""
            briefing.waitsFor =
                recovery.gates.explanation(ofSymptomsOf: scenario, state).map {
                    "newer results before \(scenario.id) starts: \($0.summary)"
                }
                ?? "the scenario \(scenario.id), which \(scenario.mode == .automatic ? "starts automatically" : "asks for approval")\(lasting)"
            return briefing
        }
        // A failover would lose writes to end an outage that is ending anyway.
        if graph.isOutageEnding {
            let next = Briefing.Next("to see whether it has recovered, and your options if not", "holdfast status")
            let ending = Availability(inDoubt: "its checks are recovering")
            var briefing: Briefing = make(.patience, summary, next: next, availability: ending)
            briefing.waitsFor = "the checks of \(active) to keep passing, which loses nothing"
            return briefing
        }
        let isHeld = scenario != nil
        var briefing = make(
            .action,
            isHeld ? "\(summary); its failover is held" : summary,
            next: explanation(of: active)
        )
        briefing.wrong += isHeld ? holds.map { "held: \($0)" } : []
        briefing.waitsFor =
            isHeld
            ? "the hold to end, or your decision"
            : "your decision: \(whyNothingStarts(on: verdict))"
        offerFailover(in: &briefing, isHeld: isHeld)
        return briefing
    }

    private var observedOutage: String? { monitoring.outages(of: state).first?.headline }

    /// Controllers that still disagree after this long will not agree by themselves.
    private var isOwnVerdictNew: Bool {
        let since: Instant? = monitoring.verdicts.judges[JudgedPair(application: application, region: active)]?
            .standingSince
        return since.map { now.instant - $0 < Detection.gracePeriod } ?? false
    }

    /// Whether a verdict that is about to take effect starts a scenario, which the present one does not.
    private func startsScenario(_ next: Verdict) -> Bool {
        recovery.comingScenario(on: next, of: state) != nil
            && verdict.flatMap { recovery.comingScenario(on: $0, of: state) } == nil
    }

    /// Something is wrong in a region that is not judged bad, or this controller cannot tell.
    private func withoutVerdict() -> Briefing {
        guard !monitoring.isBlind(at: now.instant), verdict != nil else {
            var briefing = make(.patience, "too little is known about \(active)", next: repair ?? .agents)
            briefing.waitsFor = "reports of agents to controller \(recovery.settings.id): nothing moves without them"
            if state.plan.fencing == .confirmed, recovery.gates.isSoleSurvivor(recovery.settings.region, state) {
                briefing = make(.action, "\(active) is down or cut off", next: explanation(of: active))
                briefing.waitsFor = "your decision: two sites cannot tell which, so nothing happens automatically"
                offerFailover(in: &briefing, isHeld: false)
            }
            return briefing
        }
        if availability.isSettling {
            var briefing: Briefing = make(.patience, availability.claim.evidence, next: explanation(of: active))
            briefing.wrong += otherFaults
            briefing.waitsFor = "its next results"
            return briefing
        }
        let isDatabase = graph.causesOfOutage.first?.kind == .database
        let summary = graph.causesOfOutage.headline ?? availability.claim.evidence
        let next = repair ?? graph.causesOfOutage.first?.remedy?.next ?? firstIncident ?? .agents
        var briefing = make(.action, summary, next: next)
        briefing.wrong += otherFaults
        briefing.waitsFor = "a repair: nothing moves while \(active) counts as healthy"
        // No failover is offered back from a move that promoted nothing. And the database may just be starting: it must
        // be fenced, and operators should check first.
        if isDatabase, monitoring.writesStopped(of: state) != nil, state.plan.fencing != .none {
            offerFailover(in: &briefing, isHeld: false)
            briefing.next = next
        }
        return briefing
    }

    // MARK: Finishing

    /// What needs a repair, and is no node of the graph.
    var otherFaults: [String] {
        monitoring.archivingLapses(of: state).map(\.evidence)
            + otherIncidents.map {
                "\($0.id): \($0.headline)\($0.subject.isLossOfService ? "" : $0.cause.map { ": \($0)" } ?? "")"
            }
    }

    var firstIncident: Briefing.Next? {
        openIncidents.first.map { Briefing.Next("to see the status of \($0.id)", $0.subject.command(of: $0.id)) }
    }

    var outage: IncidentID? { openIncidents.first(where: \.subject.isLossOfService)?.id }

    private func withReasons(_ briefing: Briefing) -> Briefing {
        var briefing = briefing
        briefing.next.command = briefing.next.command.withReason(outage)
        briefing.wrong = briefing.wrong.map { $0.withReason(outage) }
        briefing.causes = briefing.causes?.map { cause in
            var filled: Briefing.Cause = cause
            filled.remedy?.command = cause.remedy?.command?.withReason(outage)
            filled.evidence = cause.evidence.map { $0.withReason(outage) }
            filled.consequences = cause.consequences.map { $0.withReason(outage) }
            return filled
        }
        for index in briefing.choices.indices {
            briefing.choices[index].command = briefing.choices[index].command?.withReason(outage)
        }
        return briefing
    }

    /// The journal takes a region that is activated as serving, though the move may have more to do.
    private var faultSince: Timestamp? {
        let run = cluster.openRecovery(of: application)?.state
        return state.lossSince ?? run?.header.incident.flatMap { cluster.incidents[$0]?.openedAt } ?? run?.startedAt
            ?? monitoring.writesStopped(of: state)
    }

    /// As many as fit on a phone screen.
    static let maxLines = 12
}

extension String {
    /// Fills in the incident as a command's `--reason`, so that it can be pasted as is.
    func withReason(_ incident: IncidentID?) -> String {
        replacing("--reason …", with: "--reason \(incident?.rawValue ?? "'as advised'")")
    }
}
