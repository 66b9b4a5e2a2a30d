import Domain
import Ports
import Synchronization

/// Batches votes: when a region is lost, a controller may vote on hundreds of applications in the same instant.
///
/// A vote is sent at once unless too many transactions are in flight. Those that had to wait share the next one.
final class VoteQueue: Sendable {
    private struct Entry: Sendable {
        let vote: Vote
        let failure: OneShot<PortError?> = OneShot()
    }

    /// No vote waits under the default limit on simultaneous failovers. Each transaction that loses a race reads the
    /// whole state, so there should not be many more.
    private static let maxTransactions: Int = 6

    private let transactions = Semaphore(of: VoteQueue.maxTransactions)
    /// At most one for each application: its grantor waits for the response.
    private let waiting: Mutex<[Entry]> = Mutex([])

    /// - Parameters:
    ///   - vote: the caller's vote.
    ///   - store: writes a batch, and returns each vote's failure, in order.
    /// - Returns: the failure of this vote; `nil` if it is stored.
    func submit(_ vote: Vote, to store: ([Vote]) async -> [PortError?]) async -> PortError? {
        let own = Entry(vote: vote)
        waiting.withLock { $0.append(own) }
        await transactions.take()
        let batch: [Entry] = takeBatch(with: own)
        if !batch.isEmpty {
            for (entry, failure) in zip(batch, await store(batch.map(\.vote))) { entry.failure.fulfil(failure) }
        }
        transactions.giveBack()
        return await own.failure.value
    }

    /// Empty if the entry is part of an earlier batch.
    private func takeBatch(with own: Entry) -> [Entry] {
        waiting.withLock { waiting in
            guard let index = waiting.firstIndex(where: { $0.failure === own.failure }) else { return [] }
            waiting.remove(at: index)
            let others: [Entry] = Array(waiting.prefix(WriteScope.maxParts - 1))
            waiting.removeFirst(others.count)
            return [own] + others
        }
    }
}

extension EtcdCoordinationStore {
    package func cast(_ vote: Vote) async throws(PortError) {
        if let failure = await votes.submit(vote, to: failures(ofCasting:)) { throw failure }
    }

    /// Writes votes in one transaction. Its conditions cover the refused ones too, so no refusal rests on stale state.
    func failures(ofCasting batch: [Vote]) async -> [PortError?] {
        do throws(PortError) {
            if batch.count == 1 {
                _ = try await perform(.cast(batch[0]))
                return [nil]
            }
            let done: Performed<[StoreRefusal?]> = try await perform(.cast(each: batch))
            return done.answer.map { $0?.error(afterLostResponse: done.followsLostResponse) }
        } catch {
            return Array(repeating: error, count: batch.count)
        }
    }
}
