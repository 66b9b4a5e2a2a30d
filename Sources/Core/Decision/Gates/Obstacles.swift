import Domain
import OperatorAPI
import Runbook

/// One thing that would stop or spoil a failover.
struct FoundObstacle: Hashable {
    enum Kind: Hashable {
        case adoption
        case unfinishedMove
        case gate(Denial.Gate)
        case store
        case votes
        case runbook
        case fence
        case controllers
        case lastGrant
        case shortfall
        case finding(Consequence)

        /// It stays until an operator changes something, and nothing else pages about it.
        var isLasting: Bool {
            switch self {
            // The exposure, the store and shortfalls have pages of their own. A hand-over grant expires.
            case .gate(.dataLoss), .store, .shortfall, .lastGrant: false
            case .gate(.restored), .gate(.freeze), .gate(.otherExecution): false
            // With the others, a failover would still bring the application back.
            case .finding(let consequence): consequence == .failedRecovery
            case .gate(.plan), .gate(.mode), .gate(.coolDown), .gate(.simultaneousFailovers), .gate(.targetHealth),
                .gate(.targetHealthier), .gate(.readiness), .gate(.fencing), .adoption, .unfinishedMove, .votes,
                .runbook, .fence,
                .controllers:
                true
            }
        }

        /// It may be found only because agents have not reported yet.
        var restsOnReports: Bool {
            switch self {
            case .gate(.targetHealth), .gate(.targetHealthier), .gate(.dataLoss), .gate(.readiness), .gate(.fencing),
                .votes, .runbook,
                .fence, .lastGrant, .finding:
                true
            case .gate(.restored), .gate(.freeze), .gate(.plan), .gate(.mode), .gate(.coolDown), .gate(.otherExecution),
                .gate(.simultaneousFailovers), .adoption, .unfinishedMove, .store, .controllers, .shortfall:
                false
            }
        }
    }

    var kind: Kind
    var view: ReadinessView.Obstacle
    /// The regions whose faults may be its cause.
    var regions: [RegionID]

    init(_ kind: Kind, _ view: ReadinessView.Obstacle, regions: [RegionID] = []) {
        self.kind = kind
        self.view = view
        self.regions = regions
    }
}

// Whether a failover of the active region would succeed now, for operators who ask and for ``ObstacleWatch``.
extension GateEvaluator {
    /// The first region that a failover could go to, and its obstacles; if the gates deny all, the denials for each.
    func obstacles(toFailoverOf state: ApplicationState) -> (target: RegionID?, found: [FoundObstacle]) {
        if state.plan.isSingleSite { return (nil, silentStore() + obstacles(toRecoveryInPlaceOf: state)) }
        let cause = FailoverCause.failover(Attribution(by: "", reason: ""))
        let targets = state.plan.targets(from: state.assignment.region)
        let choices = (targets.isEmpty ? [nil] : targets.map(Optional.some)).map { target in
            bestTarget(
                for: Intent(
                    application: state.plan.application,
                    cause: cause,
                    target: target,
                    weighsFenceGaps: false,
                    offersOverrides: false
                )
            )
        }
        let open = choices.first(where: \.denials.isEmpty)
        let target = (open ?? choices.first)?.target
        if let unfinished = unfinished(state) { return (target, [FoundObstacle(.unfinishedMove, unfinished)]) }
        if let open = cluster.openRecovery(of: state.plan.application), open.state.header.isMove {
            let remedy = Remedy.inspect("holdfast executions show \(open.id)")
            return (
                target,
                [
                    FoundObstacle(
                        .gate(.otherExecution),
                        .init("\(open.id) is not finished", code: .executionOpen, remedy: remedy)
                    )
                ]
            )
        }
        let denied = choices.flatMap { choice in choice.denials.flatMap { obstacles(by: $0, state, choice.target) } }
        let scenario = state.plan.scenarios.first(where: \.movesRegion)
        let blocks = scenario.map { obstacles(inRunbookOf: $0, state, to: target) }
        let hooks = target.flatMap { scenario?.hooks(neededIn: $0) } ?? []
        var found =
            (open == nil ? denied : []) + silentStore() + unseen(state) + (blocks ?? []) + gapsInFences(state)
            + RegionLossAnalysis(of: state, in: monitoring).obstacles(to: target, needing: hooks) + laterEpoch(state)
            + shortfalls(of: state) { $0.dns == nil }
        found += coldObstacles(state, to: target) + fencingObstacles(state) + unmeasuredRPO(state.plan)
        found += knownFailures(state) + outdatedMember()
        return (target, found.enumerated().filter { found.firstIndex(of: $1) == $0 }.map(\.element))
    }

    /// What would stop the runbook or cause an outage during it. Shared by readiness queries, dry runs and moves.
    func obstacles(inRunbookOf scenario: Scenario, _ state: ApplicationState, to target: RegionID?) -> [FoundObstacle] {
        adoptions(state) + runbookObstacles(scenario, state, in: target) + dnsIncidentObstacles(state)
            + shortfalls(of: state) { $0.dns != nil }
    }

    private func outdatedMember() -> [FoundObstacle] {
        context.refusalOfOutdatedMember.map { [FoundObstacle(.shortfall, .init($0, code: .controllerFaulty))] } ?? []
    }

    /// What would stop a planned move by another scenario, but not a failover. In an outage, only a failover matters.
    func plannedMoveObstacles(of state: ApplicationState, to target: RegionID?) -> [FoundObstacle] {
        guard let target, monitoring.isKnownHealthy(state) else { return [] }
        return state.plan.scenarios.filter(\.movesRegion).dropFirst().flatMap { scenario in
            runbookFindings(for: scenario, state, in: target).map {
                FoundObstacle(.runbook, .init("\(scenario.id): \($0.message)", code: .runbookWouldFail))
            }
        }
    }

    /// The last DNS observation may be newer than the last probe of the key.
    private func dnsIncidentObstacles(_ state: ApplicationState) -> [FoundObstacle] {
        // Before activation, the records are expected to point elsewhere.
        guard state.assignment.isActivated else { return [] }
        return state.plan.dns.filter { !cluster.isOnlyUnsteered($0.id, of: state.plan.application) }
            .compactMap { cluster.openIncident(about: .dns($0.id, state.plan.application)) }
            .map { incident in
                let reason = incident.headline + (incident.cause.map { ": \($0)" } ?? "")
                return FoundObstacle(
                    .shortfall,
                    .init(reason, code: .dnsIncident, remedy: .inspect("holdfast incidents show \(incident.id)"))
                )
            }
    }

    private func adoptions(_ state: ApplicationState) -> [FoundObstacle] {
        settings.isStandalone ? [] : state.adoptionsToDo.map { FoundObstacle(.adoption, $0) }
    }

    private func obstacles(by denial: Denial, _ state: ApplicationState, _ target: RegionID?) -> [FoundObstacle] {
        let regions = [target].compactMap { $0 }
        func found(_ view: ReadinessView.Obstacle, in regions: [RegionID] = []) -> [FoundObstacle] {
            [FoundObstacle(.gate(denial.gate), view, regions: regions)]
        }
        switch denial.gate {
        case .readiness:
            let alone = monitoring.divergences(of: state, at: now.instant).filter { $0.region == target }
            guard !alone.isEmpty else { return found(.init(denial.reason, code: denial.code), in: regions) }
            return alone.flatMap { found($0.obstacle, in: regions) }
        case .targetHealth:
            return found(
                .init(denial.reason, code: denial.code, remedy: target.map { .inspect("holdfast explain \($0)") }),
                in: regions
            )
        case .freeze:
            return found(.init(denial.reason, code: denial.code, remedy: .run(state.unfreezing(at: now.wall))))
        case .fencing:
            let reason: String =
                "a move would need --source-stopped: \(missingConfirmation(of: state) ?? denial.reason)"
            return found(.init(reason, code: denial.code, remedy: .inspect("holdfast agents")))
        case .otherExecution:
            let open = cluster.openRecovery(of: state.plan.application)
            return found(
                .init(
                    denial.reason,
                    code: denial.code,
                    remedy: open.map { .inspect("holdfast executions show \($0.id)") }
                )
            )
        case .restored, .dataLoss, .plan, .mode, .coolDown, .simultaneousFailovers, .targetHealthier:
            return found(.init(denial.reason, code: denial.code))
        }
    }

    private func silentStore() -> [FoundObstacle] {
        guard let problem = monitoring.undecided(at: now) else { return [] }
        let reason = "nothing can be decided: \(problem.reason), since \(problem.since)"
        return [FoundObstacle(.store, .init(reason, code: .noQuorum, remedy: .inspect("holdfast status")))]
    }

    /// A region that too few others can see is never judged failed, and then no failover begins by itself.
    private func unseen(_ state: ApplicationState) -> [FoundObstacle] {
        guard state.plan.failsOverByVerdict else { return [] }
        let region = state.assignment.region
        let votes = monitoring.assessment(of: region, for: state.plan.application)?.votes ?? []
        let found = unseen(region, by: votes)
        guard found.isEmpty else { return found }
        // An agent's up vote always counts; its down vote only while it sees a third region up.
        let whenDown = votes.map { vote in
            guard vote.vote == .up, !seesThirdRegion(from: vote.region, state) else { return vote }
            return Assessment.VantageRegion(
                region: vote.region,
                vote: .abstains,
                reason: "sees no third region up, so it would abstain"
            )
        }
        return unseen(region, by: whenDown)
    }

    private func seesThirdRegion(from vantage: RegionID, _ state: ApplicationState) -> Bool {
        let thirds = state.plan.regions.map(\.id).filter { $0 != vantage && $0 != state.assignment.region }
        let observers = monitoring.agents.all(in: vantage) { $0.liveness.isObserver && $0.isExpected(at: now.instant) }
        let sure = observers.count { agent in
            let reports = thirds.flatMap { agent.reports(on: state.plan.application, subject: $0) }
            return reports.isEmpty || reports.contains { $0.status == .up }
        }
        return sure > observers.count / 2
    }

    private func unseen(_ region: RegionID, by votes: [Assessment.VantageRegion]) -> [FoundObstacle] {
        let (abstaining, needed) = (votes.filter { $0.vote == .abstains }, votes.count / 2 + 1)
        let seeing = votes.count - abstaining.count
        guard !votes.isEmpty, seeing < needed else { return [] }
        let reasons = abstaining.map { "\($0.region): \($0.reason)" }.joined(separator: "; ")
        let reason =
            "only \(seeing) of \(votes.count) other regions can tell whether \(region) is up; needed: \(needed) (\(reasons))"
        let obstacle = ReadinessView.Obstacle(
            reason,
            code: .tooFewObservers,
            remedy: .inspect("holdfast explain \(region)")
        )
        return [FoundObstacle(.votes, obstacle, regions: abstaining.map(\.region))]
    }

    private func runbookObstacles(
        _ scenario: Scenario,
        _ state: ApplicationState,
        in target: RegionID?
    ) -> [FoundObstacle] {
        guard let target else { return [] }
        let missing = runbookFindings(for: scenario, state, in: target).map {
            ReadinessView.Obstacle($0.message, code: .runbookWouldFail)
        }
        return (missing.isEmpty ? hooksOfLostAgents(scenario, state, in: target) : missing).map {
            FoundObstacle(.runbook, $0, regions: [target])
        }
    }

    /// For a move from the active region to the target, which may have other roles in the plan.
    private func runbookFindings(for scenario: Scenario, _ state: ApplicationState, in target: RegionID) -> [Finding] {
        var plan = state.plan
        plan.regions = plan.regions.compactMap { region in
            var region = region
            region.role = region.id == target ? .standby : .active
            return [target, state.assignment.region].contains(region.id) ? region : nil
        }
        (plan.scenarios, plan.checks) = ([scenario], [])
        return Lint.obstacles(to: plan, facts: monitoring.capabilities(for: plan))
    }

    /// Hooks whose agents are all gone. An agent that may be about to return is waited for.
    private func hooksOfLostAgents(
        _ scenario: Scenario,
        _ state: ApplicationState,
        in target: RegionID
    ) -> [ReadinessView.Obstacle] {
        let agents = monitoring.hookAgents(for: state.plan.application).filter {
            $0.awaitedUntil.map { $0 > now.instant } ?? true
        }
        return scenario.hooks(neededIn: target).filter { hook in !agents.contains { $0.has(hook, in: target) != false }
        }.map {
            .init(
                "all agents in \(target) with the hook \($0) are gone",
                code: .hookUnavailable,
                remedy: .inspect("holdfast agents")
            )
        }
    }

    /// The target would get no lease either (safety contract, 3.1 rule 8).
    private func laterEpoch(_ state: ApplicationState) -> [FoundObstacle] {
        guard let claim = monitoring.unknownEpochs(of: state.plan.application).first else { return [] }
        let reason =
            "no leases are granted: agent \(claim.agent) knows epoch \(claim.epoch), the store has \(state.assignment.epoch)"
        return [FoundObstacle(.store, .init(reason, code: .epochAhead, remedy: .inspect("holdfast agents")))]
    }

    /// The dependency probes that failed on controllers for the application; they are paged separately.
    private func shortfalls(of state: ApplicationState, where counts: (Shortfall) -> Bool) -> [FoundObstacle] {
        snapshot.controllerSet.everyone.flatMap { controller in
            // A controller publishes none while any probe is undecided, even one of another application.
            let unpublished: [Shortfall] = controller == settings.id ? monitoring.needs.shortfallsSoFar : []
            return (snapshot.publications[controller]?.shortfalls ?? unpublished)
                .filter { $0.application == state.plan.application && $0.channel == nil && counts($0) }
                .map {
                    FoundObstacle(
                        .shortfall,
                        .init("controller \(controller): \($0.part): \($0.reason)", code: .dependencyUnavailable)
                    )
                }
        }
    }
}

extension Scenario {
    /// The hooks in the target without which its runbook stops.
    func hooks(neededIn target: RegionID) -> [HookName] {
        runbook.filter { $0.onFailure != .continue }.map(\.action).filter { action in
            let place = action.with["region"]?.scalarText.flatMap { try? Template($0) }
            return place?.onlyPath == .region(.target) || action.hookRegion == target
        }.compactMap(\.hook)
    }
}

extension DivergenceView {
    var obstacle: ReadinessView.Obstacle {
        .init("the database in \(region) is not a standby", code: .targetNotStandby, remedy: remedy)
    }
}

extension GateEvaluator {
    /// An unfinished move takes precedence over all other obstacles: there may be no primary yet for standbys to
    /// follow.
    func unfinished(_ state: ApplicationState) -> ReadinessView.Obstacle? {
        cluster.unfinishedMove(of: state).map {
            let remedy: Remedy = settings.isStandalone ? .manual("run \($0.scenario) again") : state.finishingRemedy
            return .init("the move to \($0.target) is not finished", code: .moveUnfinished, remedy: remedy)
        }
    }
}

extension ApplicationState {
    var adoptionsToDo: [ReadinessView.Obstacle] {
        unadoptedDNS.map {
            .init(
                "no move can change DNS that is not adopted",
                code: .dnsNotAdopted,
                remedy: .run(command(toAdopt: $0)),
                unadopted: $0
            )
        }
    }
}
