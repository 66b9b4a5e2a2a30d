import Domain
import OperatorAPI
import Runbook

// Judgements are not journalled: they derive from the records, so those of earlier releases get them too.
extension ClusterState {
    /// Fixes the objectives of an execution, and the time from which its recovery counts.
    mutating func fixBasis(of header: ExecutionHeader) {
        guard let state = applications[header.application] else { return }
        let move: RecoveryTimes.Move? = state.recoveries.move.flatMap { $0.epoch == header.epoch ? $0 : nil }
        executions[header.id]?.basis = JudgementBasis(
            header,
            plan: state.plan,
            outage: header.isMove ? move?.outage : state.recoveries.outage,
            requestedAt: header.isMove ? move?.requestedAt : nil
        )
    }

    /// Adds an execution that has ended to the histories of its scenario and its drill.
    mutating func noteEnd(of header: ExecutionHeader, _ outcome: ExecutionOutcome, at time: Timestamp) {
        let judgement: Judgement? = executions[header.id]?.judgement
        if let judgement, outcome != .aborted {
            applications[header.application]?.noteProof(judgement.verdict, by: header)
        }
        guard header.kind == .drill, let drill = header.drill else {
            applications[header.application]?.followTrip(endOf: header, outcome, judgement, at: time)
            return
        }
        guard applications[header.application]?.drills[drill]?.last?.execution == header.id else { return }
        applications[header.application]?.drills[drill]?.end(outcome, judgement.map { [$0] } ?? [], at: time)
    }
}

/// When one application's current outage and its last move began.
struct RecoveryTimes: Hashable, Sendable {
    struct Move: Hashable, Sendable {
        let epoch: Epoch
        let outage: OutageStart?
        let requestedAt: Timestamp?
    }

    /// Since when the active region has not been healthy.
    private(set) var outage: OutageStart?
    /// When the application last became healthy, or moved.
    private(set) var lastOutageEndedAt: Timestamp?
    /// When the last move was proposed.
    private(set) var requestedAt: Timestamp?
    /// The last committed move. An execution that finishes it counts from the same time as the first one.
    private(set) var move: Move?
    /// The last execution that repairs the active region in place; earlier ones have not succeeded.
    private(set) var recovering: ExecutionID?

    mutating func note(_ start: OutageStart) { outage = start.continuing(outage) }

    mutating func endOutage(at time: Timestamp) { (outage, recovering, lastOutageEndedAt) = (nil, nil, time) }

    mutating func noteRequest(at time: Timestamp) { requestedAt = time }

    /// Once the application has moved, faults in its former region no longer matter.
    mutating func noteCommit(of proposal: Proposal, at time: Timestamp) {
        guard proposal.source != proposal.target else { return }
        move = Move(epoch: proposal.epoch.next, outage: outage, requestedAt: requestedAt)
        endOutage(at: time)
    }

    mutating func beginInPlace(_ execution: ExecutionID) { recovering = execution }
}
