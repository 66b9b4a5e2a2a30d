import Client
import Domain
import OperatorAPI
import Reports

/// Follows a move from its preparation and its proposal through the commit to the end of its runbook.
struct MoveFollower {
    private let cluster: Cluster
    private let isSilent: Bool
    private let isVerbose: Bool
    private let environment: CommandEnvironment

    init(_ cluster: Cluster, isSilent: Bool, isVerbose: Bool, in environment: CommandEnvironment) {
        self.cluster = cluster
        self.isSilent = isSilent
        self.isVerbose = isVerbose
        self.environment = environment
    }

    /// - Returns: the execution as it ended; `nil` if the epoch has moved and no runbook runs.
    /// - Throws: when the move does not happen, with the reason.
    func follow(_ move: MoveView, repeatedBy retry: String) async throws(CommandFailure) -> ExecutionView? {
        if let preparation = move.preparation { try await finish(preparation, of: move, retry) }
        var tolerance = OutageTolerance(environment)
        var lastPrinted: StyledText?
        var lastReason: String?
        var committedAt: Instant?
        let began: Instant = environment.time.now.instant
        while true {
            do throws(CommandFailure) {
                let status: StatusView = try await cluster.answerAndFailure(to: .status).view
                let stage = MoveStage(of: move, in: status)
                tolerance.reset()
                if let line = stage.line(isVerbose: isVerbose), line != lastPrinted { report(line, &lastPrinted) }
                switch stage {
                case .running(let id): return try await follow(id)
                case .closed: throw await refusal(of: move)
                case .committed(let epoch):
                    if let id = try await execution(of: move, epoch) { return try await follow(id) }
                    let now = environment.time.now.instant
                    committedAt = committedAt ?? now
                    if let start = committedAt, now - start > Self.maxStartTime { return nil }
                case .proposed:
                    // A wait that is over at once needs no explanation.
                    guard environment.time.now.instant - began >= Self.explainedAfter, !isSilent,
                        let wait = status.applications.first(where: { $0.application == move.application })?.wait,
                        exchange(&lastReason, with: wait.reason) != wait.reason
                    else { break }
                    environment.print(StyledText("  waiting for \(wait.text(at: status.at))"))
                case .unknown: break
                }
            } catch {
                try tolerance.tolerate(error, isSilent: isSilent)
            }
            try await pause(move)
        }
    }

    /// Until this succeeds nothing is fenced.
    private func finish(
        _ preparation: ExecutionID,
        of move: MoveView,
        _ retry: String
    ) async throws(CommandFailure) {
        let execution = try await follow(preparation)
        guard !execution.isGood else { return }
        // Only a denied gate aborts a preparation whose steps have all succeeded.
        let isDenied = execution.outcome == .aborted && execution.steps.allSatisfy(\.state.isGood)
        throw CommandFailure(
            isDenied ? .refused : .failed,
            """
            \(move.application) was left active in \(move.source), nothing was fenced: \
            \(execution.reason ?? "see holdfast status"); to try again: \(retry)
            """,
            view: .execution(execution, output: [], nextOutput: 0)
        )
    }

    private func report(_ line: StyledText, _ lastPrinted: inout StyledText?) {
        lastPrinted = line
        if !isSilent { environment.print(line) }
    }

    private func follow(_ id: ExecutionID) async throws(CommandFailure) -> ExecutionView {
        try await ExecutionFollower(cluster, isSilent: isSilent, isVerbose: isVerbose, in: environment).follow(id)
    }

    /// The runbook may have ended between two polls.
    private func execution(of move: MoveView, _ epoch: Epoch) async throws(CommandFailure) -> ExecutionID? {
        try await cluster.ask(.executions).last { $0.application == move.application && $0.epoch == epoch }?.id
    }

    /// The journal records why the proposal was closed.
    private func refusal(of move: MoveView) async -> CommandFailure {
        let records = (try? await cluster.lastRecords(Self.recordsToSearch)) ?? []
        let opened = records.reversed().firstNonNil { record -> ProposalNumber? in
            guard case .failover(.proposalOpened(let proposal)) = record.event, proposal.isOf(move) else { return nil }
            return proposal.number
        }
        let reason = records.reversed().firstNonNil { record -> String? in
            guard case .failover(.proposalClosed(move.application, let number, let reason)) = record.event else {
                return nil
            }
            return number == move.proposal ?? opened ? reason : nil
        }
        let text = reason ?? "see holdfast status and holdfast journal tail"
        return CommandFailure(.refused, "\(move.application) stays in \(move.source), the proposal has ended: \(text)")
    }

    private func pause(_ move: MoveView) async throws(CommandFailure) {
        do throws(CommandFailure) {
            try await environment.wait(Self.pause)
        } catch {
            let text = "stopped watching, the move of \(move.application) goes on; see holdfast status --watch"
            throw CommandFailure(.failed, text)
        }
    }

    private static let pause = Duration.milliseconds(250)
    private static let explainedAfter: Duration = .seconds(2)
    /// The leader starts the runbook together with the commit. If none has appeared after the duration of an election,
    /// none will.
    private static let maxStartTime = Duration.seconds(10)
    private static let recordsToSearch = 100
}

/// The progress of a requested move, derived from the cluster's status.
private enum MoveStage: Hashable, Sendable {
    /// The proposal is open. Controllers vote as soon as no lease holder can write any more.
    case proposed(Proposal)
    /// The epoch has moved; its runbook is not open, either not yet or not any more.
    case committed(Epoch)
    case running(ExecutionID)
    /// The proposal was closed and the epoch has not moved.
    case closed
    /// This controller knows nothing of the application.
    case unknown

    init(of move: MoveView, in status: StatusView) {
        guard let application = status.applications.first(where: { $0.application == move.application }) else {
            self = .unknown
            return
        }
        if application.epoch > move.epoch {
            let execution = status.openExecutions.first { $0.application == move.application && $0.epoch > move.epoch }
            self = execution.map { .running($0.id) } ?? .committed(application.epoch)
        } else if let proposal = application.openProposal, proposal.isOf(move) {
            self = .proposed(proposal)
        } else {
            self = .closed
        }
    }

    /// The line to print when the stage is reached.
    func line(isVerbose: Bool) -> StyledText? {
        switch self {
        case .proposed(let proposal):
            StyledText(
                (isVerbose ? "proposal \(proposal.number) is open: " : "")
                    + "waiting until \(proposal.source) is fenced",
                .accent
            )
        case .committed(let epoch): StyledText("\(isVerbose ? "epoch \(epoch)" : "the move") is committed", .good)
        case .running, .closed, .unknown: nil
        }
    }
}

extension Proposal {
    /// Whether this is the move's proposal. A proposal that follows a preparation had no number yet when the move was
    /// requested.
    fileprivate func isOf(_ move: MoveView) -> Bool {
        number == move.proposal || preparation != nil && preparation == move.preparation
    }
}
