import Domain
import OperatorAPI
import Runbook

extension ClusterState {
    /// Applies one event. The same events in the same order give the same state.
    package mutating func apply(_ event: JournalEvent, at time: Timestamp) {
        position = position.next
        switch event {
        case .controllers(let event): apply(event, at: time)
        case .agent(let event): apply(event, at: time)
        case .plan(let event): apply(event, at: time)
        case .freeze(let event): apply(event, at: time)
        case .failover(let event): apply(event, at: time)
        case .execution(let event): apply(event, at: time)
        case .question(let event): apply(event, at: time)
        case .incident(let event): apply(event, at: time)
        case .notification(let event): apply(event, at: time)
        case .dns(let event): apply(event)
        case .exposure(let event): apply(event)
        case .followUp(let event): apply(event, at: time)
        case .access(let event): access.apply(event, at: time)
        }
        noteInTimeline(event, at: time)
    }

    private mutating func apply(_ event: ControllersEvent, at time: Timestamp) {
        switch event {
        case .leaderElected: leaderElectedAt = time
        case .setChanged(let set, _, _): controllerSet = set
        case .restored(let restoration): begin(after: restoration, at: time)
        }
    }

    private mutating func apply(_ event: AgentEvent, at time: Timestamp) {
        switch event {
        case .fence(let agent, let application, let event):
            applications[application]?.fences.apply(event, of: agent, at: time)
        case .failOpen(let application, let event):
            let position: JournalPosition = position
            let wasPaused: Bool = applications[application]?.failOpen.pause != nil
            applications[application]?.apply(event, at: time, position)
            if wasPaused != (applications[application]?.failOpen.pause != nil) { reassignSupervisingChecks() }
        case .guarantors(let application, let event):
            apply(event, of: application)
            hasNewestKinds = true
        case .lineage(let application, let region, let check, let lineage):
            applications[application]?.lineages[region, default: [:]][check] = lineage
            hasNewestKinds = true
        case .enrolled(let agent, let region): agents[agent] = EnrolledAgent(region: region)
        case .drained(let agent, let isDrained, _, _):
            agents[agent]?.isDrained = isDrained
            if !isDrained { agents[agent]?.mayHaveUnfencedServer = false }
        }
    }

    private mutating func apply(_ event: FreezeEvent, at time: Timestamp) {
        switch event {
        case .frozen(let application, let by, let reason, let until):
            set(Freeze(by: by, reason: reason, since: time, until: until), of: application)
        case .unfrozen(let application, _, _): set(nil, of: application)
        }
    }

    private mutating func set(_ freeze: Freeze?, of application: ApplicationID?) {
        if let application { applications[application]?.freeze = freeze } else { self.freeze = freeze }
        reassignSupervisingChecks()
    }

    private mutating func apply(_ event: NotificationEvent, at time: Timestamp) {
        switch event {
        case .delivered(let key, let channel, let title, let severity, _):
            noteDelivery(of: key, on: channel)
            (failedDeliveries[channel], lastDeliveries[channel]) = (nil, time)
            switch severity ?? UnkeyedRecords.severity(ofTitle: title, isIncidentOpen: isOpen(key)) {
            case .page:
                standingPages[key, default: []].insert(channel)
                for id in incidents.keys where incidents[id]?.subject.deduplicationKey == key {
                    incidents[id]?.pagedChannels.insert(channel)
                }
            case .resolved:
                standingPages[key]?.remove(channel)
                if standingPages[key]?.isEmpty == true { standingPages[key] = nil }
            case .note, .acknowledged: break
            }
        case .failed(_, let channel, _, let reason, _): failedDeliveries[channel] = reason
        }
    }

    private mutating func apply(_ event: FollowUpEvent, at time: Timestamp) {
        switch event {
        case .promised(let action, let by): actions[action.id] = ActionState(action: action, author: by)
        case .done(let id, let by, _): actions[id]?.action.doneBy = by
        case .reviewed(let application, let version, let by, _):
            guard let seen = applications[application]?.infrastructure else { return }
            applications[application]?.review = ReviewState(since: time, version: version, by: by, seen: seen)
        case .reminded(.action(let id)): actions[id]?.remindedAt = time
        case .reminded(.review(let application)):
            applications[application]?.review?.remindedAt = time
            applications[application]?.review?.changedAt = nil
        case .equipped(let application, let capabilities):
            applications[application]?.capabilities = capabilities
            compareInfrastructure(of: application, at: time)
        }
    }

    private mutating func compareInfrastructure(of application: ApplicationID, at time: Timestamp) {
        guard let present = applications[application]?.infrastructure else { return }
        if applications[application]?.review == nil {
            applications[application]?.review = ReviewState(since: time, seen: present)
        }
        applications[application]?.review?.compare(present, at: time)
    }

    // MARK: Applications

    private mutating func apply(_ event: PlanEvent, at time: Timestamp) {
        switch event {
        case .applied(let version, let plan, let source, let author, let reason):
            plansPosition = position
            // The new plan may have fixed the failing channels.
            failedDeliveries = [:]
            if let earlier = removed.removeValue(forKey: plan.application) { applications[plan.application] = earlier }
            // A drill without a history is never due.
            let drills = plan.isWatchOnly ? [:] : plan.drillHistories(after: applications[plan.application], from: time)
            let proofs: [ScenarioID: ScenarioProof] = plan.proofs(
                after: applications[plan.application],
                version: version
            )
            adopt(plan, version, source, by: author)
            applications[plan.application]?.proofs = proofs
            applications[plan.application]?.drills = drills
            let revision = PlanRevision(version: version, position: position, at: time, by: author, reason: reason)
            applications[plan.application]?.revisions.append(revision)
            compareInfrastructure(of: plan.application, at: time)
            applications[plan.application]?.endTripAtNewHome(at: time)
            if plan.isWatchOnly { resetRecoveryAttempts(of: plan.application) }
        case .removed(let application, _, _):
            resetRecoveryAttempts(of: application)
            remove(application)
        case .watched(let application, let decision): applications[application]?.watched.add(decision, at: time)
        }
    }

    private mutating func apply(_ event: FailoverEvent, at time: Timestamp) {
        applications[event.application]?.followTrip(event, at: time)
        followColdRegions(event, at: time)
        followPermits(event)
        switch event {
        case .epochCreated(let application, let epoch, let region):
            begin(application, Assignment(epoch: epoch, region: region, activatedEpoch: epoch))
        case .verdictTaken(let application, let region, let verdict, _, let since, let lastHealthy):
            applications[application]?.verdicts[region] = verdict
            let confirm = applications[application]?.plan.detection.confirm ?? .zero
            // Records of earlier versions lack the time of the first symptom, which preceded the verdict's
            // confirmation.
            let began = since ?? time + (.zero - confirm)
            let start = OutageStart(firstSymptom: began, lastHealthy: lastHealthy)
            noteRegionHealth(of: application, in: region, verdict, start, at: time)
            retitleIncident(about: region, of: application, verdict)
            noteService(of: application, since: began)
        case .proposalOpened(let proposal): open(proposal, at: time)
        case .proposalClosed(let application, _, _): close(application, at: time)
        case .epochCommitted(let proposal, _, _):
            move(proposal, at: time)
            noteService(of: proposal.application, since: time)
        case .epochActivated(let application, let epoch):
            applications[application]?.assignment.activatedEpoch = epoch
            noteService(of: application, since: time)
        case .held(let application, _, let denials): applications[application]?.heldBy = denials
        }
    }

    private mutating func noteRegionHealth(
        of application: ApplicationID,
        in region: RegionID,
        _ verdict: Verdict,
        _ start: OutageStart,
        at time: Timestamp
    ) {
        guard let state = applications[application], state.assignment.region == region else { return }
        if verdict == .healthy {
            // The region counts as healthy from the first good result, `recover` before the verdict.
            let healthy = time + (.zero - state.plan.detection.recover)
            if let repair = state.recoveries.recovering { executions[repair]?.basis?.healthyAt = healthy }
            applications[application]?.recoveries.endOutage(at: healthy)
            applications[application]?.watched.endOutage()
        } else {
            if let recorded = state.recoveries.outage, start.firstSymptom < recorded.firstSymptom {
                applications[application]?.lossSince = state.lossSince.map { min($0, start.firstSymptom) }
            }
            applications[application]?.recoveries.note(start)
        }
    }

    /// Once a region is known to be lost, the incident's title says so instead of the initial symptom.
    private mutating func retitleIncident(about region: RegionID, of application: ApplicationID, _ verdict: Verdict) {
        guard [.failed, .unreachable].contains(verdict), applications[application]?.assignment.region == region,
            let open = openIncident(about: .region(region, application)),
            [Verdict.degraded, .isolated, .unknown].contains(where: { open.titleFacts.contains(.verdict(region, $0)) })
        else { return }
        let names = open.subject.application.map { "\($0): " } ?? ""
        incidents[open.id]?.title = names + verdict.displayText(onActive: region)
        incidents[open.id]?.titleFacts = ReportedFacts()
    }

    private mutating func apply(_ event: DNSEvent) {
        switch event {
        case .adopted(let application, let group, _, _, _): applications[application]?.adoptedDNS.insert(group)
        case .drifted, .repaired: break
        }
    }

    private mutating func adopt(_ plan: Plan, _ version: PlanVersion, _ source: String, by author: OperatorName) {
        guard var state = applications[plan.application] else {
            applications[plan.application] = ApplicationState(
                plan: plan,
                planVersion: version,
                planPosition: position,
                source: source,
                author: author,
                assignment: Assignment(epoch: 0, region: plan.home ?? "", activatedEpoch: 0)
            )
            return
        }
        state.plan = plan
        state.planVersion = version
        state.planPosition = position
        state.source = source
        state.author = author
        state.withdrawUnwantedPermits(at: position)
        applications[plan.application] = state
    }

    private mutating func open(_ proposal: Proposal, at time: Timestamp) {
        guard var state = applications[proposal.application] else { return }
        state.openProposal = proposal
        state.lastProposal = proposal.number
        state.recoveries.noteRequest(at: time)
        state.heldBy = []
        if case .scenario(let scenario, _) = proposal.cause {
            state.attempts.begin(at: time, state.plan.detection)
            state.attempted.insert(scenario)
            state.approved = nil
        }
        applications[proposal.application] = state
    }

    /// An attempt that was given up may be made again. But an unreachable region is asked to fence only once; after
    /// that an operator decides, unless the region fails altogether (safety contract, 3.3).
    private mutating func close(_ application: ApplicationID, at time: Timestamp) {
        if case .scenario(let scenario, let verdict) = applications[application]?.openProposal?.cause {
            applications[application]?.attempted.remove(scenario)
            applications[application]?.attempts.giveUp(at: time, on: verdict)
            if verdict == .unreachable { applications[application]?.askedToFence.insert(scenario) }
        }
        applications[application]?.openProposal = nil
    }

    private mutating func move(_ proposal: Proposal, at time: Timestamp) {
        guard var state = applications[proposal.application] else { return }
        state.assignment = Assignment(
            epoch: proposal.epoch.next,
            region: proposal.target,
            activatedEpoch: state.assignment.activatedEpoch
        )
        state.movedBy = proposal.cause
        state.recoveries.noteCommit(of: proposal, at: time)
        state.attempts.succeed()
        state.watched.endOutage()
        state.openProposal = nil
        state.attempted = []
        state.askedToFence = []
        state.heldBy = []
        state.approved = nil
        applications[proposal.application] = state
        forgetScenarioQuestions(of: proposal.application)
    }

    /// An answer about an earlier incident must not apply to the next one.
    mutating func forgetScenarioQuestions(of application: ApplicationID) {
        questions = questions.filter { _, asked in
            guard case .scenario = asked.question.subject else { return true }
            return asked.question.application != application
        }
    }

    // MARK: Executions

    private mutating func apply(_ event: ExecutionEvent, at time: Timestamp) {
        if case .started(let header) = event, executions[header.id] == nil { executions[header.id] = Execution(header) }
        // As on the leader, the execution sees its record first.
        executions[event.execution]?.apply(.execution(event), at: time)
        applyToCluster(event, at: time)
    }

    /// The effects of an execution's beginning and end on the rest of the state.
    private mutating func applyToCluster(_ event: ExecutionEvent, at time: Timestamp) {
        defer { followColdRegions(event) }
        switch event {
        case .started(let header):
            fixBasis(of: header)
            unended[header.application, default: []].insert(header.id)
            count(header, at: time)
        case .ended(let id, let outcome, _, _):
            guard let header = executions[id]?.state.header else { return }
            unended[header.application]?.remove(id)
            noteEnd(of: header, outcome, at: time)
        case .stepSkipped(let id, let step, _, _):
            guard let state = executions[id]?.state, state.hookThatFencesForSuccessor(step) != nil else { return }
            for agent in drained where agents[agent]?.region == state.header.source {
                agents[agent]?.mayHaveUnfencedServer = true
            }
        case .stepEnded(let id, let step, let attempt, _, _, let lines?):
            printed[id, default: []] += lines.map { OutputLine(step: step, attempt: attempt, text: $0) }
        case .stepStarted, .stepEnded, .stepPassedOver, .stepRetried, .aborted: break
        }
    }

    private mutating func count(_ header: ExecutionHeader, at time: Timestamp) {
        applications[header.application]?.executionCount += 1
        if let drill = header.movingDrill {
            if let cause = header.preparing { applications[header.application]?.beginTripMove(cause) }
            applications[header.application]?.drills[drill]?.goOn(with: header.id, at: time)
        } else if let drill = header.drill {
            // A drill does not use up its scenario, which must still start when needed.
            applications[header.application]?.drills[drill]?.begin(header.id, at: time)
            return
        }
        guard header.preparing == nil, !header.isMove, header.kind != .manual || !header.isPartial else { return }
        applications[header.application]?.recoveries.beginInPlace(header.id)
        // A scenario run manually outside an incident must still start automatically in the next one.
        guard header.kind != .manual || header.incident != nil else { return }
        applications[header.application]?.attempted.insert(header.scenario)
        applications[header.application]?.approved = nil
    }

    /// Stores an execution's updated state.
    mutating func adopt(_ execution: Execution) { executions[execution.id] = execution }

    /// Applies an event that an adopted execution has recorded and already applied to itself.
    mutating func note(_ event: JournalEvent, at time: Timestamp) {
        position = position.next
        switch event {
        case .execution(let event): applyToCluster(event, at: time)
        case .question(let event): applyToCluster(event, at: time)
        case .controllers, .agent, .plan, .freeze, .failover, .incident, .notification, .dns, .exposure, .followUp,
            .access:
            break
        }
        noteInTimeline(event, at: time)
    }

    // MARK: Questions

    private mutating func apply(_ event: QuestionEvent, at time: Timestamp) {
        applyToCluster(event, at: time)
        for id in executions.keys.sorted() where executions[id]?.ending == nil {
            executions[id]?.apply(.question(event), at: time)
        }
    }

    private mutating func applyToCluster(_ event: QuestionEvent, at time: Timestamp) {
        switch event {
        case .asked(let question):
            questionCount += 1
            questions[question.id] = AskedQuestion(question: question, askedAt: time)
        case .answered(let id, let isApproved, let by, _, _):
            applyAnswer(to: id, isApproved: isApproved, by: by, at: time)
        case .withdrawn(let id, _): questions[id] = nil
        }
    }

    private mutating func applyAnswer(
        to id: QuestionID,
        isApproved: Bool,
        by operatorName: OperatorName,
        at time: Timestamp
    ) {
        guard let asked = questions.removeValue(forKey: id)?.question else { return }
        switch asked.subject {
        case .scenario(let scenario, let target):
            applications[asked.application]?.approved =
                isApproved ? ApprovedScenario(scenario: scenario, target: target, by: operatorName) : nil
            if !isApproved { applications[asked.application]?.attempted.insert(scenario) }
        case .drill(let drill): applications[asked.application]?.drills[drill]?.answer(isApproved: isApproved, at: time)
        case .step: break
        case .announcement(let incident, let channel):
            applications[asked.application]?.announcementAnswers[channel] = AnnouncementAnswer(
                incident: incident,
                isApproved: isApproved
            )
        }
    }
}

extension Verdict {
    func displayText(onActive region: RegionID) -> String { "active region \(region) \(predicate)" }
}

extension ExecutionState {
    /// The step's hook, if it fences a server that another one in the same region replaces.
    func hookThatFencesForSuccessor(_ step: StepID) -> HookName? {
        guard header.source == header.target, let action = progress(of: step)?.step.action,
            action.databaseAction == .fence
        else { return nil }
        return action.hook
    }
}
