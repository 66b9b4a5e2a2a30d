import Domain
import Runbook

/// A candidate move and its cause.
struct Intent {
    var application: ApplicationID
    var cause: FailoverCause
    /// The only target to consider; `nil` for any.
    var target: RegionID?
    /// An open proposal is its own last attempt and passes the cool-down.
    var isProposed = false
    /// Only checks whether a failover slot should be reserved, without considering reservations itself, which would
    /// recurse.
    var isSlotQuery = false
    /// The execution that prepared this move, and so does not block it.
    var preparation: ExecutionID?
    /// `false` for callers that report fence gaps themselves.
    var weighsFenceGaps = true
    /// `false` where no move is wanted: an override must not be offered in place of a repair.
    var offersOverrides: Bool = true
}

// Gathers the gates' inputs, and chooses a target.
extension GateEvaluator {
    /// The most advanced target that no gate denies, or else the most advanced of those with the fewest denials.
    func bestTarget(for intent: Intent) -> (target: RegionID?, denials: [Denial]) {
        guard let state = cluster.applications[intent.application] else {
            return (nil, [Denial(.plan, "there is no plan for \(intent.application)", code: .noPlan)])
        }
        let targets = intent.target.map { [$0] } ?? state.plan.targets(from: state.assignment.region)
        let judged = targets.map {
            (target: $0, denials: Gates.denials(inputs(intent, state, to: $0)) + restoreDenials(intent, state, to: $0))
        }
        let fewest = judged.map(\.denials.count).min()
        let best = mostAdvanced(
            of: judged.filter { $0.denials.count == fewest }.map(\.target),
            for: intent.cause,
            state
        )
        return judged.first { $0.target == best }.map { ($0.target, $0.denials) }
            ?? (nil, [Denial(.plan, "the plan has no other region", code: .noTarget)])
    }

    /// The target of a requested move, and all its denials.
    func judge(_ intent: Intent, _ state: ApplicationState) -> (target: RegionID?, denials: [Denial]) {
        let (target, denials) = bestTarget(for: intent)
        let findings: [Denial] = target.map { findingDenials(of: intent.cause, to: $0, state) } ?? []
        return (
            target,
            denials + runbookDenials(intent.cause, state, to: target) + findings + drillDenial(to: intent.cause, state)
        )
    }

    /// Before a planned move, operators can first fix whatever would cause an outage halfway through. A failover goes
    /// as far as it can.
    private func runbookDenials(
        _ cause: FailoverCause,
        _ state: ApplicationState,
        to target: RegionID?
    ) -> [Denial] {
        // No operator is present to override a denial of a drill's failback.
        if case .failback(let request) = cause, request.drill != nil { return [] }
        guard cause.isPlanned, state.assignment.isActivated,
            cause.operatorRequest?.overrides.contains(.readiness) != true,
            let scenario = state.plan.movingScenario(for: cause)
        else { return [] }
        return obstacles(inRunbookOf: scenario, state, to: target).map {
            Denial(.readiness, $0.view.summary, code: $0.view.code)
        }
            + finalPassDenials(of: scenario, state, to: target)
    }

    private func inputs(_ intent: Intent, _ state: ApplicationState, to target: RegionID) -> GateInputs {
        let source = state.assignment.region
        let scenario = state.plan.movingScenario(for: intent.cause)
        let maxMoves = settings.mostSimultaneousFailovers
        // Counting visits every application, and reserving evaluates their gates. A slot query ignores the result.
        let countsSlots: Bool = !intent.isSlotQuery && cluster.applications.count > maxMoves
        let moves: Int = countsSlots ? otherMoves(than: intent.application) : 0
        let isCold: Bool = state.plan.region(target)?.isCold == true
        let coldGauges: [CheckDefinition]? = isCold ? scenario.map { state.plan.coldGauges(for: $0) } : nil
        return GateInputs(
            hold: state.hold,
            freeze: cluster.freeze(of: intent.application, at: now.wall),
            planDefect: planDefect(state, scenario: scenario, target: target),
            mode: scenario.map { mode(of: $0, state) } ?? .approval,
            isApproved: isApproved(scenario, state, to: target) || intent.isProposed,
            attempts: intent.isProposed ? AutomaticAttempts() : state.attempts,
            detection: state.plan.detection,
            otherExecution: otherExecution(blocking: intent, state),
            simultaneousFailovers: moves,
            reservedSlots: countsSlots && moves < maxMoves ? reservedSlots(from: intent, state) : [],
            mostSimultaneousFailovers: maxMoves,
            application: intent.application,
            source: source,
            sourceVerdict: monitoring.standingVerdict(on: source, of: intent.application),
            unfenceableDatabases: intent.cause.isPlanned
                ? scenario.map { databases(notFencedBy: $0, in: source, state) } ?? [] : [],
            finishingMove: cluster.unfinishedMove(of: state).map { _ in state.finishingMove },
            target: asCold(targetState(target, from: source, state), for: intent, state),
            loss: loss(in: target, state, by: scenario),
            gauges: (coldGauges ?? state.plan.gauges(of: .replicationLag)).map(\.id),
            recoveryPoint: state.plan.objectives(of: scenario).rpo,
            cause: intent.cause,
            now: now.wall,
            otherStandby: otherStandbys(than: target, for: intent.cause, state).first(where: \.isSynchronous),
            rollback: rollback(to: target, state),
            isSourceLost: isActiveRegionLost(state),
            fenceGap: fenceGap(inSourceOf: intent, state),
            isSourceUnfenced: leavesUnfencedRegion(intent, state),
            lacksVerdicts: settings.isStandalone
                || intent.cause.operatorRequest?.stoppedRegion != nil && isSoleSurvivor(target, state),
            missingProof: fencingDenial(of: intent.cause, state),
            reservesLastAttempt: !intent.isProposed && monitoring.reservesLastAttempt(of: state),
            offersOverrides: intent.offersOverrides,
            deposedBackups: monitoring.deposedReach(in: target, by: scenario, state)?.name
        )
    }

    /// Whether this controller hears only the target, which is all that the loss of one of two sites leaves.
    func isSoleSurvivor(_ target: RegionID, _ state: ApplicationState) -> Bool {
        state.plan.regions.count == 2 && target == settings.region && target != state.assignment.region
            && monitoring.isBlind(at: now.instant)
            && !monitoring.agents.all(in: target) {
                $0.isHeard(within: state.plan.detection.silenceAfter, at: now.instant)
            }.isEmpty
    }

    /// Databases that a planned move should fence but cannot. Where a region has died, the connections of its agents may look open for
    /// minutes.
    private func databases(notFencedBy scenario: Scenario, in source: RegionID, _ state: ApplicationState) -> [String] {
        let (plan, verdict) = (state.plan, monitoring.standingVerdict(on: source, of: state.plan.application))
        let isLost = verdict == .failed || verdict == .unreachable
        let agents = monitoring.agents.all(in: source) { agent in
            agent.isHeard(within: plan.detection.silenceAfter, at: now.instant) || !isLost && agent.isConnected
        }
        return scenario.fencedDatabases.filter { database in
            plan.measures(database) ? !agents.contains { $0.takesWrites(database, of: plan) } : isLost && agents.isEmpty
        }
    }

    private func planDefect(_ state: ApplicationState, scenario: Scenario?, target: RegionID) -> Denial? {
        guard scenario != nil else {
            return Denial(.plan, "the plan has no scenario whose runbook moves the application")
        }
        guard target != state.assignment.region else {
            let isActivated = state.assignment.isActivated
            return Denial(
                .plan,
                "\(state.plan.application) \(isActivated ? "is active in" : "is on its way to") \(target) already",
                code: .alreadyActive
            )
        }
        guard state.plan.targets(from: state.assignment.region).contains(target) else {
            return
                Denial(
                    .plan,
                    "\(target) is not a region that \(state.plan.application) can move to from \(state.assignment.region)",
                    code: .invalidTarget
                )
        }
        return nil
    }

    private func isApproved(_ scenario: Scenario?, _ state: ApplicationState, to target: RegionID) -> Bool {
        guard let scenario, let approved = state.approved else { return false }
        return approved.scenario == scenario.id && approved.target == target
    }

    private func targetState(_ target: RegionID, from source: RegionID, _ state: ApplicationState) -> TargetState {
        let application = state.plan.application
        let assessment = monitoring.assessment(of: target, for: application)
        let agents = monitoring.agents.all(in: target, where: \.isConnected)
        let reports = agents.flatMap { $0.reports(on: application, subject: target) }
        let ignored: Bystanders = monitoring.bystanders(in: target, state.plan)
        let failing: [CheckID] = agents.flatMap { agent in
            agent.failedAt.keys.filter { !ignored.contains(agent.id, for: $0.check) }
        }
        .filter { $0.application == application && state.plan.check($0.check)?.holdsMoves == true }.map(\.check)
        let down: [CheckReport] = reports.filter { $0.status == .down && failing.contains($0.check) }
        let gauges = state.plan.gauges(of: .replicationLag).map(\.id)
        let pages = down.filter { !$0.hasBeenUp && state.plan.check($0.check)?.uses.kind == .http }
        let oldPrimaries = target == source ? [] : databasesWithoutSource(in: target, state)
        return TargetState(
            region: target,
            verdict: monitoring.standingVerdict(on: target, of: application),
            votes: (assessment?.votes ?? []).filter { $0.region != source }.map(\.vote),
            failingChecks: Set(failing).sorted(),
            isRecovering: !down.isEmpty && down.allSatisfy { $0.latest.outcome == .passed },
            databasesWithoutSource: oldPrimaries,
            hasLeaseHolder: state.plan.fencing == .none || state.plan.isWatchOnly
                || agents.contains { $0.hasSoundFence(for: state.plan) },
            pagesNeverUp: state.plan.fencing != .none ? pages.map(\.check).sorted() : [],
            lagWarning: reports.lazy.filter { gauges.contains($0.check) }.firstNonNil(\.latest.warningText),
            areDatabaseHostsUp: oldPrimaries.allSatisfy { isHostUp(of: $0, in: target, state) },
            lineageDoubt: monitoring.lineageDoubt(in: target, by: gauges, state)
        )
    }

    /// Judged by the agents that can fence the database, which run on its host; if none can, by all agents of the
    /// region.
    private func isHostUp(of database: String, in region: RegionID, _ state: ApplicationState) -> Bool {
        let agents = monitoring.agents.all(in: [region])
        let own = agents.filter { $0.hello?.hooks.contains(.fence, for: database) == true }
        return (own.isEmpty ? agents : own).contains {
            $0.isConnected && $0.isHeard(within: state.plan.detection.silenceAfter, at: now.instant)
        }
    }

    /// What a move to the target loses.
    func loss(in target: RegionID, _ state: ApplicationState, by scenario: Scenario? = nil) -> LossEstimate? {
        rollback(to: target, state)?.loss ?? replicationLoss(in: target, state, by: scenario)
    }

    /// The source may write until its last possible lease has expired and its fence has closed.
    func replicationLoss(in target: RegionID, _ state: ApplicationState, by scenario: Scenario? = nil) -> LossEstimate?
    {
        let isHealthy = monitoring.standingVerdict(on: state.assignment.region, of: state.plan.application) == .healthy
        return monitoring.loss(
            in: target,
            of: state,
            by: scenario,
            // Once a fencing hook runs, that time is being spent. If it counted twice, the move could be denied after its source was stopped.
            mayWriteFor: isHealthy || state.failOpen.stopping != nil ? .zero : state.plan.maxHold,
            at: now.instant
        )
    }
}

extension Plan {
    /// Whether there is anything that a move may lose.
    var mayLoseWrites: Bool { measuresLoss || !promotedDatabases.isEmpty }

    /// Whether a check measures from which server the database replicates.
    fileprivate func measures(_ database: String) -> Bool { !gauges(of: database).isEmpty }

    func gauges(of database: String) -> [ReplicationView.Gauge] {
        gauges(of: .replicationLag).filter { $0.with["database"]?.scalarText == database }
            .map { ReplicationView.Gauge(application: application, check: $0.id) }
    }

    /// The databases that its runbooks promote.
    var promotedDatabases: [String] { Set(scenarios.filter(\.movesRegion).flatMap(\.promotedDatabases)).sorted() }
}

extension Scenario {
    /// The databases that its runbook fences.
    var fencedDatabases: [String] {
        let fences = runbook.map(\.action).filter { $0.databaseAction == .fence }
        return Set(fences.compactMap { $0.with["database"]?.scalarText }).sorted()
    }
}

extension AgentView {
    /// Whether the agent's database takes writes, as a measuring check has found.
    fileprivate func takesWrites(_ database: String, of plan: Plan) -> Bool {
        plan.gauges(of: database).contains { replication.primaries[$0]?.isFenced == false }
    }

    /// Whether the agent's database is not a standby, according to a replication check.
    fileprivate func isPrimary(_ database: String, of plan: Plan) -> Bool {
        plan.gauges(of: database).contains { replication.primaries[$0] != nil }
    }
}

extension GateEvaluator {
    /// Databases that the application's runbooks would promote there, or that its checks measure, but that are not
    /// standbys.
    func databasesWithoutSource(in region: RegionID, _ state: ApplicationState) -> [String] {
        let seen = monitoring.agents.all(in: region, where: \.isConnected)
        let (plan, promoted): (Plan, [String]) = (state.plan, state.plan.promotedDatabases)
        return (promoted + plan.gauges(of: .replicationLag).compactMap(\.database?.rawValue)).unique.filter {
            database in
            seen.contains {
                $0.isPrimary(database, of: plan) && !monitoring.isFormerLeader($0, of: DatabaseName(database), plan)
            } || promoted.contains(database) && isLeftAsPrimary(database, in: region, state)
        }
    }

    /// How many other applications are being moved. A drill does not take a failover slot.
    fileprivate func otherMoves(than application: ApplicationID) -> Int {
        // Hundreds of applications each scan all the others, so states are not copied.
        let (names, states) = (cluster.applications.keys, cluster.applications.values)
        return names.indices.count { index in
            guard names[index] != application else { return false }
            if let proposal = states[index].openProposal { return proposal.cause.drill == nil }
            let execution = cluster.openExecution(of: names[index])?.state.header
            return execution.map { $0.isMove && $0.movingDrill == nil } ?? false
        }
    }
}

extension CheckDefinition {
    /// Whether its failure in a target blocks a move. Backups go stale because their source is gone, which must not
    /// block the resulting failover (failure F11).
    fileprivate var holdsMoves: Bool { !isAboutPrecautions && isOnlyForActive != true }
}
