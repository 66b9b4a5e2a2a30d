import Domain
import OperatorAPI
import Runbook

// What operators see. Views are made of the state as it is and change nothing.
extension AdminRequests {
    /// The view that a command asks for; `nil` if it asks for a change, or names something unknown.
    func view(for command: OperatorCommand, at now: Moment) -> OperatorView? {
        switch command {
        case .status: .status(status(at: now))
        case .explain(let region): explanation(of: region, at: now).map { .explanation($0) }
        case .someAgents(let filter): .agents(views(of: monitoring.agents(chosenBy: filter), at: now))
        case .census: .census(monitoring.census)
        case .tokens: .tokens(cluster.access.allTokens)
        case .planHistory(let application): cluster.lastState(of: application).map { .planHistory($0.revisions) }
        case .showPlan(let application, let version):
            cluster.applications[application].flatMap { state in
                guard version == nil || version == state.planVersion else { return nil }
                return .plan(PlanView(version: state.planVersion, source: state.source, plan: state.plan))
            }
        case .incidents(let includeResolved): .incidents(incidents(includeResolved: includeResolved))
        case .incident(let id): cluster.incidents[id].map { .incident($0.view(withTimeline: true)) }
        case .executions: .executions(executions(openOnly: false, at: now))
        case .execution(let id, let from):
            cluster.executions[id].map { execution in
                let (lines, next) = recovery.printed.lines(of: id, from: from, orKept: cluster.printed[id, default: []])
                return .execution(execution.view(at: now), output: lines, nextOutput: next)
            }
        case .applyPlan, .acknowledge, .note, .resolve, .handOver, .promise, .finishAction, .reviewPlan, .abort, .retry,
            .skip, .drill, .runWithOptions, .upkeep, .undo, .answer, .move, .freeze, .unfreeze, .pause, .resume,
            .confirmStopped, .drain, .undrain,
            .adoptDNS, .fallBackDNS, .declare,
            .testChannel, .removePlan,
            .journal, .backup, .pastPlan, .changeControllers, .addToken, .removeToken:
            nil
        case .controllers: .controllers(controllersView(at: now))
        case .recoveryPoints(let application):
            .recoveryPoints(
                applications.filter { application ?? $0.plan.application == $0.plan.application }.flatMap {
                    monitoring.backupSets(of: $0.plan, at: now)
                }
            )
        case .drills: .drills(recovery.drillViews(at: now))
        case .followUps(let includeDone): .followUps(alerting.followUps(includeDone: includeDone))
        case .ready:
            // Only the leader knows all that counts.
            isLeader ? .readiness(applications.map(readiness)) : nil
        case .objectives: .objectives(alerting.objectives(at: now.instant))
        case .map(let application): cluster.applications[application].map { .map(alerting.diagnosis.map(of: $0)) }
        case .objectivesHistory(let application):
            alerting.objectivesHistory(of: application).map { .objectivesHistory($0) }
        }
    }

    private func readiness(of state: ApplicationState) -> ReadinessView {
        var view: ReadinessView = recovery.explainedReadiness(of: state)
        let coverage = Coverage(of: state, by: recovery)
        let rows: [CoverageView] = coverage.rows
        (view.coverage, view.nextEdit) = (rows, coverage.nextEdit(after: rows))
        return view
    }

    private func controllersView(at now: Moment) -> ControllersView {
        let set = snapshot.controllerSet
        let leader = monitoring.knownLeader(at: now)
        let names = Set(set.everyone).union(snapshot.publications.keys).sorted()
        return ControllersView(
            asked: settings.id,
            process: context.registration.process,
            leader: leader,
            leaderSince: leader == nil ? nil : cluster.leaderElectedAt,
            term: snapshot.term,
            position: snapshot.position,
            setVersion: set.version,
            controllers: names.map { id in
                ControllersView.Entry(
                    id: id,
                    role: set.role(of: id),
                    isThere: id == settings.id
                        || !monitoring.isStoreSilent(at: now) && snapshot.publications[id] != nil,
                    votes: snapshot.applications.filter { $0.value.votes[id] != nil }.keys.sorted(),
                    hasEndedOldGrants: set.outgoing.map { $0.contains(id) ? snapshot.oldGrantsEnded.contains(id) : nil }
                        ?? nil
                )
            },
            storeMembers: storeMembers(at: now)
        )
    }

    private func storeMembers(at now: Moment) -> [ControllersView.StoreMemberEntry]? {
        let members = monitoring.storeMembers(at: now)
        guard !members.all.isEmpty else { return nil }
        return members.all.map { member in
            ControllersView.StoreMemberEntry(
                member.probed,
                region: member.region,
                unreachedBy: member.unreachedBy,
                disconnectedFrom: members.all.filter { !members.areConnected(member, $0) }.map(\.probed.name),
                problem: members.fault(of: member)?.displayText
            )
        }
    }

    private func status(at now: Moment) -> StatusView {
        let leader = monitoring.knownLeader(at: now)
        let drills: [ApplicationID: [DrillView]] = Dictionary(grouping: recovery.drillViews(at: now), by: \.application)
        let views: [ApplicationView] = applications.map { state in
            var view: ApplicationView = applicationView(state, at: now)
            (view.backups, view.drills) = (newestBackups(of: state.plan, at: now), drills[view.application] ?? [])
            return view
        }
        return StatusView(
            controller: settings.id,
            leader: leader,
            term: snapshot.term,
            leaderSince: leader.flatMap { _ in cluster.leaderElectedAt },
            controllers: snapshot.controllerSet.everyone.map { controllerView($0, leader: leader, at: now) },
            undecided: monitoring.undecided(at: now),
            storeSilentSince: monitoring.storeSilentSince(at: now),
            waitsFor: monitoring.missingToBeReady(at: now),
            at: now.wall,
            freeze: cluster.freeze?.view(at: now.wall),
            applications: withMaps(views),
            openIncidents: incidents(includeResolved: false),
            openExecutions: executions(openOnly: true, at: now),
            questions: cluster.questions.values.sorted { $0.question.id < $1.question.id }.map {
                QuestionView($0.question, askedAt: $0.askedAt)
            },
            channelTrouble: channelTrouble
        )
    }

    private func newestBackups(of plan: Plan, at now: Moment) -> [NewestBackupView] {
        plan.regions.filter { $0.role != .witness }.flatMap { region in
            plan.checkedBackups.map { name in
                let result: CheckResult? = monitoring.result(of: name, in: region.id, plan)
                return NewestBackupView(
                    name: name,
                    region: region.id,
                    takenAt: result?.report.latest.recoveryPoints?.points.last?.time,
                    claim: result?.claim(in: plan, at: now) ?? .notChecked(because: "no agent reports on them")
                )
            }
        }
    }

    /// Only the most urgent applications get their map: hundreds would make the status too large to poll.
    private func withMaps(_ views: [ApplicationView]) -> [ApplicationView] {
        var views: [ApplicationView] = views
        let ranks: [Int] = views.map { $0.briefing?.rank ?? 0 }
        for index in views.indices.sorted(by: { (ranks[$0], $0) < (ranks[$1], $1) }).prefix(10) {
            views[index].map = cluster.applications[views[index].application].map(alerting.diagnosis.map)
        }
        return views
    }

    private var channelTrouble: [String] {
        let plans = cluster.applications.values.map(\.plan.communications)
        return cluster.failedDeliveries.sorted { $0.key < $1.key }.filter { failed in
            plans.contains { $0.channel(to: failed.key.rawValue) != nil }
        }.map { "\($0.key): \($0.value)" }
    }

    private func controllerView(_ id: ControllerID, leader: ControllerID?, at now: Moment) -> ControllerView {
        // The opinions of other controllers are known only through the store.
        let opinions = monitoring.isStoreSilent(at: now) && id != settings.id ? [] : snapshot.opinions(of: id) ?? []
        return ControllerView(
            id: id,
            place: snapshot.places[id],
            isLeader: leader == id,
            verdicts: opinions.isEmpty ? nil : opinions.count,
            votes: snapshot.applications.keys.filter { snapshot.applications[$0]?.votes[id] != nil }.sorted()
        )
    }

    private func incidents(includeResolved: Bool) -> [IncidentView] {
        cluster.incidents.values
            .filter { includeResolved || $0.resolvedAt == nil }
            .sorted { ($0.openedAt, $0.id) < ($1.openedAt, $1.id) }
            .map { $0.view(withTimeline: false) }
    }

    private func executions(openOnly: Bool, at now: Moment) -> [ExecutionView] {
        guard !openOnly else { return cluster.openExecutions.map { $0.view(at: now) } }
        // Sorted by name, the tenth would come before the second.
        return cluster.executions.values
            .sorted { ($0.state.startedAt?.milliseconds ?? 0, $0.id) < ($1.state.startedAt?.milliseconds ?? 0, $1.id) }
            .map { $0.view(at: now) }
    }

    private func applicationView(_ state: ApplicationState, at now: Moment) -> ApplicationView {
        let coolDownEnd = state.attempts.nextMayBegin(state.plan.detection)
        return ApplicationView(
            application: state.plan.application,
            planVersion: state.planVersion,
            activeRegion: state.assignment.region,
            epoch: state.assignment.epoch,
            isActivated: state.assignment.isActivated,
            openProposal: state.openProposal,
            freeze: state.freeze?.view(at: now.wall),
            coolDownUntil: coolDownEnd.flatMap { $0 > now.wall ? $0 : nil },
            heldBy: state.hold.map { [Denial(.restored, $0)] } ?? recovery.moves.denials(of: state),
            regions: state.plan.regions.map { regionView($0, state, at: now) },
            toDo: toDo(for: state, at: now),
            lastMove: lastMove(of: state),
            onCall: shownOnCall(state),
            acknowledgementsUnknown: alerting.acknowledgements.failures(on: state.plan.communications.channels),
            fencedBy: latestFence(of: state),
            wait: monitoring.wait(of: state),
            failOpen: failOpenView(of: state),
            watched: state.plan.isWatchOnly ? state.watched.latest : nil,
            briefing: BriefingBuilder(of: state, by: recovery).briefing
        )
    }

    /// A controller that was restarted has left the old region a long lease.
    private func latestFence(of state: ApplicationState) -> Timestamp? {
        guard let proposal = state.openProposal, snapshot.maxWaitForHandOver(of: state.plan.application) > .zero
        else {
            return nil
        }
        return proposal.deadline + (.zero - state.plan.detection.proposalDeadline)
    }

    /// The on-call contacts, for colleagues who need to reach them.
    private func shownOnCall(_ state: ApplicationState) -> String? {
        let contacts = alerting.onCallContacts(for: state.plan.application)
        return contacts.isEmpty ? nil : contacts.map(\.card).joined(separator: "; ")
    }

    private func lastMove(of state: ApplicationState) -> LastMoveView? {
        guard state.assignment.isActivated, let move = cluster.presentMove(of: state)?.state,
            case .ended(let outcome, _) = move.phase, let end = move.endedAt
        else { return nil }
        let header = move.header
        return LastMoveView(
            execution: header.id,
            source: header.source,
            kind: header.kind,
            outcome: outcome,
            endedAt: end
        )
    }

    private var applications: [ApplicationState] {
        cluster.applicationsByPriority.compactMap { cluster.applications[$0] }
    }

    /// What would stop or spoil the next failover although nothing is wrong now, each with its fix.
    private func toDo(for state: ApplicationState, at now: Moment) -> [String] {
        if let unfinished = recovery.gates.unfinished(state) { return [unfinished.summary] }
        // A move that is under way makes the old primary a standby at its end.
        let isMoving = cluster.openRecovery(of: state.plan.application)?.state.header.isMove ?? false
        let alone = isMoving ? [] : monitoring.divergences(of: state, at: now.instant)
        let current = (state.adoptionsToDo + alone.map(\.obstacle)).map(\.summary)
        let found = monitoring.isKnownHealthy(state) ? recovery.obstacleWatch.obstacles(of: state.plan.application) : []
        return current + found.map(\.summary).filter { !current.contains($0) }
    }

    private func regionView(_ region: PlannedRegion, _ state: ApplicationState, at now: Moment) -> RegionView {
        let application = state.plan.application
        let judge = monitoring.verdicts.judges[JudgedPair(application: application, region: region.id)]
        let suspected = judge?.suspected(by: state.plan.detection)
        let expected = monitoring.agents.all(in: region.id) { $0.isExpected(at: now.instant) }
        let heard = agentsHeard(in: region.id, by: state.plan.detection, at: now.instant)
        let leaseHolders = heard.filter { $0.lease(of: application) != nil }
        let failing = heard.flatMap { $0.reports(on: application, subject: region.id) }.filter { $0.status == .down }
        var view = RegionView(
            region: region.id,
            role: region.role,
            verdict: judge?.standing,
            suspected: suspected?.verdict,
            suspectedIn: suspected.map { max(.zero, $0.at - now.instant) },
            agentsExpected: expected.count,
            agentsHeard: heard.count,
            agentsDrained: monitoring.agents.all(in: region.id, where: \.isDrained).count,
            guardiansOpen: leaseHolders.count { $0.isOpen(for: application, at: now.instant) },
            guardiansFenced: leaseHolders.count { !$0.isOpen(for: application, at: now.instant) },
            failingChecks: Set(failing.map(\.check)).sorted()
        )
        view.isDormant = state.isDormant(region.id) ? true : nil
        view.isUnchecked = monitoring.isUnchecked(region, state) ? true : nil
        let members: [MemberView] = monitoring.memberViews(in: region.id, state.plan)
        view.members = members.isEmpty ? nil : members
        return view
    }

    private func agentsHeard(in region: RegionID, by detection: Detection, at now: Instant) -> [AgentView] {
        monitoring.agents.all(in: region) {
            $0.isExpected(at: now) && $0.hasReported && !alerting.diagnosis.isRefused($0.id)
                && !$0.isUnheard(for: detection.silenceAfter, at: now)
        }
    }

    private func explanation(of region: RegionID, at now: Moment) -> ExplanationView? {
        let judgements = cluster.applicationsByPriority.compactMap { application -> ExplanationView.Judgement? in
            guard let state = cluster.applications[application], let planned = state.plan.region(region) else {
                return nil
            }
            let view = regionView(planned, state, at: now)
            let assessment = monitoring.assessment(of: region, for: application)
            let blindness =
                monitoring.isBlind(at: now.instant)
                ? ["\(settings.id) gets no reports from agents of other regions: \(Self.blind)"] : []
            let leading: [String] = monitoring.symptomLines(of: state, in: region) + blindness
            return ExplanationView.Judgement(
                application: application,
                state: view,
                isActive: state.assignment.region == region,
                evidence: leading
                    + (assessment?.evidence(at: monitoring.verdicts.judgedAt) ?? ["no agent has reported yet"])
                    + uncounted(state, in: region, at: now.instant),
                missing: (assessment.map { $0.missing(for: view) } ?? []) + held(state, in: region)
                    + (state.assignment.region == region && assessment?.needsOperator == true
                        ? [state.adviceToMove] : [])
            )
        }
        return judgements.isEmpty ? nil : ExplanationView(region: region, judgements: judgements)
    }

    /// Failing checks that do not count for the verdict.
    private func uncounted(_ state: ApplicationState, in region: RegionID, at now: Instant) -> [String] {
        agentsHeard(in: region, by: state.plan.detection, at: now).flatMap { agent in
            agent.reports(on: state.plan.application, subject: region).filter { report in
                report.status == .down && state.plan.check(report.check)?.isCritical == false
            }.map { "agent \(agent.id): \($0.check) down, which is not critical; \($0.latest.summary)" }
        }
    }

    private static let blind = "the cause may be its own network, so it gives no verdicts"

    /// Why a failover that is wanted does not happen now.
    private func held(_ state: ApplicationState, in region: RegionID) -> [String] {
        guard state.assignment.region == region else { return [] }
        return recovery.moves.denials(of: state).map { "failover held: \($0)" }
    }

    private func views(of agents: [AgentView], at now: Moment) -> [AgentStateView] {
        let silence = monitoring.minSilence
        return agents.map { agent in
            var view = agentView(agent, at: now)
            view.state = monitoring.state(of: agent, silence)
            return view
        }
    }

    private func agentView(_ agent: AgentView, at now: Moment) -> AgentStateView {
        AgentStateView(
            agent: agent.id,
            region: agent.region,
            isConnected: agent.isConnected,
            isDrained: agent.isDrained,
            version: agent.hello?.version,
            heardAgo: agent.hasReported ? now.instant - agent.heardAt : nil,
            loopLag: agent.report?.host.loopLag,
            fences: agent.hello?.fences ?? [],
            leases: agent.report?.leases ?? [],
            hooks: agent.hello?.hooks ?? [],
            checks: agent.report?.checks ?? []
        )
    }
}

extension CheckResult {
    fileprivate func claim(in plan: Plan, at now: Moment) -> Claim {
        guard let check = plan.check(report.check), report.age <= check.maxResultAge else {
            return .notChecked(because: "check \(report.check) has no current result")
        }
        let time: Timestamp = now.wall + (beganAt - now.instant)
        return switch report.latest.outcome {
        case .passed: .confirmed(by: report.latest.summary, at: time)
        case .failed: .refuted(by: report.latest.summary, at: time)
        case .notRun: .notChecked(because: report.latest.summary)
        }
    }
}

extension ControllerSetDescription {
    fileprivate func role(of controller: ControllerID) -> ControllersView.Role {
        guard let outgoing else { return members.contains(controller) ? .member : .outside }
        switch (members.contains(controller), outgoing.contains(controller)) {
        case (true, true): return .member
        case (true, false): return .joining
        case (false, true): return .leaving
        case (false, false): return .outside
        }
    }
}

extension Freeze {
    fileprivate func view(at now: Timestamp) -> FreezeView? {
        isInForce(at: now) ? FreezeView(by: by, reason: reason, until: until) : nil
    }
}

extension Incident {
    fileprivate func view(withTimeline: Bool) -> IncidentView {
        IncidentView(
            id: id,
            application: subject.application ?? (applications.count == 1 ? applications.first : nil),
            applications: applications,
            title: headlineWithCause,
            openedAt: openedAt,
            acknowledgedBy: acknowledgedBy,
            commander: commander,
            resolvedAt: resolvedAt,
            timeline: withTimeline ? timeline : [],
            map: withTimeline ? map : nil
        )
    }
}

extension Assessment {
    /// The evidence that is missing for the next verdict.
    fileprivate func missing(for view: RegionView) -> [String] {
        var missing: [String] = []
        if let suspected = view.suspected, let wait = view.suspectedIn {
            missing.append("\(suspected.rawValue) takes effect in \(wait.roundedText) if nothing changes")
        }
        let down = votes.count { $0.vote == .down }
        let quorum = votes.count / 2 + 1
        if verdict != .healthy, verdict != .failed, down < quorum {
            missing.append("for failed: \(down) of \(votes.count) vantage regions see it down, \(quorum) are needed")
        }
        return missing
    }
}
