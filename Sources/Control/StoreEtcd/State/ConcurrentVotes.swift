import Domain
import FoundationEssentials
import Ports

/// Lets a vote succeed although another controller's vote reached etcd first.
///
/// Grants expire on all controllers at about the same time, and all votes on an application share one key. So the vote
/// that completes the majority usually loses a race, and a retry would add a WAN write to the outage. But the winner's
/// value is predictable. The loser's transaction compares the key with each prediction, byte for byte, and on a match
/// writes what a retry would. Any other change is a lost race as usual.
enum ConcurrentVotes {
    /// The operations for the failure branch of a vote's transaction. All its conditions on other keys still apply.
    ///
    /// - Throws: ``PortError`` `.rejected` if the application cannot be encoded.
    static func fallback(
        for vote: Vote,
        on state: CoordinationState,
        _ conditions: [CompareRequest],
        _ keys: KeySpace
    ) throws(PortError) -> [TransactionAct] {
        let key: Data = keys.key(Part.application(vote.application))
        var chain: [TransactionAct] = []
        for peer in state.snapshot.controllerSet.everyone where peer != vote.controller {
            guard let (before, after) = prediction(of: vote, following: peer, state) else { continue }
            let isPredicted = CompareRequest(
                key: key,
                target: .value,
                result: .equal,
                value: try StateImage.encode(before)
            )
            // Nested, because etcd rejects sibling transactions that write the same key.
            let alternative = TransactionRequest(
                compare: conditions.filter { $0.key != key } + [isPredicted],
                success: [TransactionAct(put: PutRequest(key: key, value: try StateImage.encode(after)))],
                failure: chain
            )
            chain = [TransactionAct(transaction: alternative)]
        }
        return chain
    }

    /// The application with the peer's vote, and with both; `nil` if the peer has voted or cannot vote.
    private static func prediction(
        of vote: Vote,
        following peer: ControllerID,
        _ known: CoordinationState
    ) -> (before: ApplicationSnapshot, after: ApplicationSnapshot)? {
        guard let application = known.snapshot.applications[vote.application], application.votes[peer] == nil,
            let process = known.processes[peer], let sequence = application.sequences[peer]
        else { return nil }
        let first = Vote(
            controller: peer,
            process: process,
            sequence: sequence,
            application: vote.application,
            epoch: vote.epoch,
            proposal: vote.proposal
        )
        var state: CoordinationState = known
        guard (try? state.cast(first)) != nil, let before = state.snapshot.applications[vote.application],
            (try? state.cast(vote)) != nil, let after = state.snapshot.applications[vote.application]
        else { return nil }
        return (before, after)
    }
}

extension TransactionResponse {
    /// Whether a transaction whose conditions failed has stored its vote all the same.
    var hasFallbackSucceeded: Bool {
        responses?.first?.transaction.map { $0.succeeded == true || $0.hasFallbackSucceeded } ?? false
    }
}
