import Domain
import OperatorAPI
import Runbook

/// What the leader remembers about planned moves that have exceeded their downtime budgets.
struct OverdueMoves: Sendable {
    /// The moves of which operators were paged that they cannot be rolled back.
    fileprivate var paged: [ApplicationID: ExecutionID] = [:]
    /// Those of which they were paged that DNS still leads to the source.
    fileprivate var pagedAboutDNS: [ApplicationID: ExecutionID] = [:]
    /// The rollbacks whose abandoned target was found unpromoted behind its closed fence.
    fileprivate var proven: [ApplicationID: ProposalNumber] = [:]
}

// A planned move whose target is not promoted in time is rolled back, if that provably loses nothing (safety contract, 3.12).
//
// The rollback is proposed and voted on like any move, which fences the target. The move runs on until the proof is in, so a
// promotion that wins the race closes the proposal, and the move completes.
extension Recovery {
    /// Whether the target of a move can have taken writes; the worst comes last.
    private enum PromotionState: Comparable { case notPromoted, unknown, promoted }

    /// How long a move from there may stop writes; `nil` if it is not planned, has no budget, or nothing could unfence its source.
    func downtimeBudget(for cause: FailoverCause, from source: RegionID, _ plan: Plan) -> Duration? {
        guard cause.isPlanned, !settings.isStandalone, !isPlanted(.downtimeIsUnlimited),
            let scenario = plan.movingScenario(for: cause),
            scenario.promotedDatabases.allSatisfy({
                monitoring.isSelfHosted($0, in: source) || monitoring.isManaged(DatabaseName($0), in: source, plan)
            })
        else { return nil }
        return plan.downtimeBudget(of: scenario)
    }

    /// The planned move under way, if it has a budget.
    private func budgetedMove(of state: ApplicationState) -> (move: ExecutionState, budget: Duration)? {
        guard !state.assignment.isActivated, let move = cluster.openRecovery(of: state.plan.application)?.state,
            move.header.isMove, move.header.order == nil, move.phase == .forward, let cause = state.movedBy,
            let budget = downtimeBudget(for: cause, from: move.header.source, state.plan)
        else { return nil }
        return (move, budget)
    }

    /// The budget after which the move under way may be rolled back; `nil` once operators were paged that it cannot be.
    func budgetBeforeRollback(of state: ApplicationState) -> Duration? {
        guard let (move, budget) = budgetedMove(of: state),
            overdueMoves.paged[state.plan.application] != move.header.id,
            promotionState(of: move, state, since: now.instant - state.plan.maxSampleAge) == .notPromoted
        else { return nil }
        return budget
    }

    mutating func reviewDowntime(of state: ApplicationState) {
        let application: ApplicationID = state.plan.application
        guard let (move, budget) = budgetedMove(of: state), let since = state.recoveries.requestedAt else { return }
        let promotion: PromotionState = promotionState(of: move, state, since: now.instant - state.plan.maxSampleAge)
        guard promotion != .promoted else { return }
        scheduleReview()
        guard now.wall >= since + budget, context.hasWaitedForReports(state.plan.detection) else { return }
        let reason: String =
            "\(move.header.target) was not promoted within \(budget.text) (max_downtime); \(delay(of: move))"
        var request = Attribution(by: Self.planner, reason: reason, overrides: [.oldPrimary])
        request.undoes = move.header.id
        let intent = Intent(
            application: application,
            cause: .failover(request),
            target: move.header.source,
            offersOverrides: false
        )
        let obstacles: [String] =
            (promotion == .unknown
                ? ["the database in \(move.header.target) does not report, and may have taken writes"] : [])
            + denials(ofUndoing: move, intent, state)
        if obstacles.isEmpty {
            open(intent, to: move.header.source)
        } else if overdueMoves.paged.updateValue(move.header.id, forKey: application) != move.header.id {
            let title: String = move.header.headline(
                "\(move.header.id) is overdue, and cannot be rolled back automatically"
            )
            raise(.execution(move.header.id, application), title, details: [reason] + obstacles)
        }
    }

    /// After its promotion a move can only go on, but customers reach the fenced source while its DNS step retries.
    mutating func reviewDNSDowntime(of state: ApplicationState) {
        let application: ApplicationID = state.plan.application
        guard let move = cluster.openRecovery(of: application)?.state, move.header.isMove, move.phase == .forward,
            overdueMoves.pagedAboutDNS[application] != move.header.id,
            let cause = state.movedBy, let budget = downtimeBudget(for: cause, from: move.header.source, state.plan),
            let since = state.recoveries.requestedAt, now.wall >= since + budget
        else { return }
        for progress in move.steps where progress.step.action.uses.kind == .controller(.dnsFailover) {
            guard case .betweenTries(let reason) = progress.forward.stage else { continue }
            overdueMoves.pagedAboutDNS[application] = move.header.id
            return raise(
                .execution(move.header.id, application),
                move.header.headline("\(move.header.id) is overdue: DNS may still point to \(move.header.source)"),
                details: ["\(progress.step.id) failed, and is being retried: \(reason)"]
            )
        }
    }

    /// The move that the proposal rolls back for its downtime, if it does.
    func overdueMove(undoneBy proposal: Proposal) -> ExecutionState? {
        proposal.cause.operatorRequest?.undoes.flatMap { cluster.executions[$0]?.state }
    }

    /// Once the move is aborted, only a freeze stops its rollback: neither region would serve.
    func denials(ofUndoing move: ExecutionState, _ intent: Intent, _ state: ApplicationState) -> [String] {
        let denials: [Denial] = gates.bestTarget(for: intent).denials.filter { $0.gate != .dataLoss }
        if let open = state.openProposal, overdueMoves.proven[intent.application] == open.number {
            return denials.filter { $0.gate == .freeze }.map(\.description)
        }
        guard promotionState(of: move, state, since: now.instant) != .promoted else {
            return ["\(move.header.target) was promoted meanwhile"]
        }
        guard gates.rollback(to: move.header.source, state) != nil else {
            return ["the database in \(move.header.source) cannot take over again"]
        }
        return denials.map(\.description)
    }

    /// Advances a rollback that has its votes: proves that the target took no write, and aborts the move.
    ///
    /// - Returns: whether the rollback may be committed.
    mutating func abandon(_ move: ExecutionState, for proposal: Proposal, _ state: ApplicationState) -> Bool {
        if overdueMoves.proven[proposal.application] != proposal.number {
            let fencedAt: Instant = votedAt[proposal.application] ?? now.instant
            // A report that was delayed for longer predates the fence, and shows that.
            let leases: [LeaseReport] = move.steps.filter { $0.step.action.databaseAction == .promote }.compactMap {
                $0.agent.flatMap { monitoring.agents[$0]?.lease(of: proposal.application) }
            }
            guard promotionState(of: move, state, since: fencedAt + Self.maxReportDelay) == .notPromoted,
                leases.allSatisfy({ $0.fencedSince != nil }) || isPlanted(.silentTargetsAreRolledBack)
            else {
                return false
            }
            overdueMoves.proven[proposal.application] = proposal.number
            let reason: String =
                "rolling back to \(proposal.target) without loss (see holdfast status): \(proposal.cause.operatorRequest?.reason ?? "")"
            advance(move.header.id, .abortRequested(by: nil, reason: reason))
        }
        // Steps on the hung target are not awaited: it is fenced. One in the source could fence that again.
        let steps: [StepProgress] = cluster.executions[move.header.id]?.state.steps ?? []
        return !steps.contains { $0.isRunning && $0.agent.flatMap { monitoring.agents[$0] }?.region == proposal.target }
    }

    /// A promotion that was requested has not happened only if a probe since then has found a standby on that host.
    private func promotionState(of move: ExecutionState, _ state: ApplicationState, since: Instant) -> PromotionState {
        let states: [PromotionState] = move.steps.filter { $0.step.action.databaseAction == .promote }.map { progress in
            let checks: [CheckID] = state.plan.gauges(of: progress.step.action.with["database"]?.scalarText ?? "").map(
                \.check
            )
            let results: [CheckResult] = monitoring.results(about: move.header.target, of: state.plan) {
                checks.contains($0.id)
            }
            if progress.isDone || results.contains(where: { $0.report.latest.figure(.end) != nil }) { return .promoted }
            guard progress.agent != nil || progress.attempt > 1, !isPlanted(.silentTargetsAreRolledBack) else {
                return .notPromoted
            }
            // A replica stays a standby when its leader is promoted, and an earlier attempt may have had another leader.
            let database = DatabaseName(progress.step.action.with["database"]?.scalarText ?? "")
            let own: DatabaseMember? = progress.agent.flatMap {
                monitoring.agents[$0]?.hosted(database, of: state.plan.application)?.member
            }
            if own?.isManaged == true, own?.role != .leader || progress.attempt > 1 { return .unknown }
            let fresh: [Observation] = results.filter { $0.agent == progress.agent && $0.beganAt >= since }.map(
                \.report.latest
            )
            return fresh.contains { $0.figure(.received) != nil || $0.figure(.standby) == 1 } ? .notPromoted : .unknown
        }
        return states.max() ?? .unknown
    }

    /// The steps that hold the move up, each with its failure or its last line of output.
    private func delay(of move: ExecutionState) -> String {
        let id: ExecutionID = move.header.id
        let lines: [OutputLine] = printed.lines(of: id, from: 0, orKept: cluster.printed[id, default: []]).lines
        let delays: [String] = move.steps.filter { !$0.isDone && $0.attempt > 0 }.map { progress in
            if case .failed(let reason) = progress.forward.stage { return "\(progress.step.id) failed: \(reason)" }
            let last: String? = lines.last { $0.step == progress.step.id }?.text
            return "\(progress.step.id): \(last ?? "no result yet")"
        }
        return delays.isEmpty ? "the next step waits for its agent" : delays.joined(separator: "; ")
    }

    /// A probe's start is dated by the arrival of its report.
    private static var maxReportDelay: Duration { .seconds(1) }
}
