import Domain
import Runbook

/// The checks of the active region that a move is expected to make fail. Meanwhile they count neither for nor against
/// it (safety contract, 3.3).
///
/// The runbook's timeouts limit the allowance: it ends when a step fails or is in doubt.
package enum MoveAllowance: Comparable, Sendable {
    case none
    /// Those with `only_active`: the application has been fenced for a planned move, or is not started yet.
    case onlyActiveChecks
    /// All of them, while most agents of the region report: the runbook may restart the application, and waits for it.
    case allChecks

    init(for state: ApplicationState, in cluster: ClusterState) {
        if let proposal = state.openProposal {
            self = proposal.cause.isPlanned ? .onlyActiveChecks : .none
            return
        }
        guard let move = cluster.openRecovery(of: state.plan.application)?.state, move.header.isMove,
            move.header.epoch == state.assignment.epoch, move.isOnCourse
        else {
            self = .none
            return
        }
        let needed = Set(move.steps.map(\.step).untilServed.map(\.id))
        let remaining = move.steps.filter { !$0.isDone && needed.contains($0.step.id) }.map(\.step)
        let isAwaited = remaining.contains { $0.action.controllerStep == .httpVerify && $0.retry.attempts > 1 }
        self = remaining.isEmpty ? .none : isAwaited ? .allChecks : .onlyActiveChecks
    }

    func covers(_ check: CheckDefinition) -> Bool {
        switch self {
        case .none: false
        case .onlyActiveChecks: check.isOnlyForActive == true
        case .allChecks: true
        }
    }
}

/// An allowance that outlasts its move until every check has run again: the results before that are from the move.
struct LingeringAllowance: Sendable {
    private(set) var value = MoveAllowance.none
    /// When it shrinks to what the move needs now; `nil` while it is no more than that.
    private(set) var endsAt: Instant?

    mutating func follow(_ needed: MoveAllowance, of plan: Plan, at now: Instant) {
        guard needed < value, endsAt.map({ now < $0 }) ?? true else { return (value, endsAt) = (needed, nil) }
        let slowest = plan.checks.filter { $0.isCritical && value.covers($0) }.map { $0.every + $0.timeout }.max()
        endsAt = endsAt ?? now + min(slowest ?? .zero, Self.maxDuration) + plan.detection.reportEvery
    }

    /// A check that runs once an hour must not hide the others for that long.
    private static let maxDuration = Duration.seconds(60)
}

extension ExecutionState {
    /// No step waits for an operator, and nothing is being undone or stopped.
    fileprivate var isOnCourse: Bool {
        phase == .forward
            && steps.allSatisfy { progress in
                switch progress.forward.stage {
                case .failed: progress.isDone
                case .inDoubt: false
                case .waiting, .running, .betweenTries, .succeeded, .passedOver, .skipped: true
                }
            }
    }
}

extension EvidenceSummary {
    init(of state: ApplicationState, in cluster: ClusterState, agents: [AgentView], at now: Instant) {
        self.init(
            of: state.plan.application,
            planVersion: state.planVersion,
            activeRegion: state.assignment.region,
            hasOpenProposal: state.openProposal != nil || state.isHeld,
            allowance: MoveAllowance(for: state, in: cluster),
            detection: state.plan.detection,
            agents: agents,
            at: now
        )
    }
}

extension JudgedRegion {
    init(_ region: RegionID, of state: ApplicationState, controllerRegion: RegionID) {
        self.init(
            region: region,
            plan: state.plan,
            isActive: state.assignment.region == region,
            hasOpenProposal: state.openProposal != nil || state.isHeld,
            controllerRegion: controllerRegion
        )
    }
}
