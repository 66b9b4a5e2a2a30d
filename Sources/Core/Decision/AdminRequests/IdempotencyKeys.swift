import Domain
import OperatorAPI

// A command with an idempotency key is carried out once. The key is committed with the command's own records, so the
// next leader has both or neither.
extension AdminRequests {
    /// Whether the command should be processed. If not, it has already been answered.
    mutating func isNew(_ key: IdempotencyKey?, for request: RequestNumber) -> Bool {
        // Followers only redirect to the leader.
        guard let key, isLeader else { return true }
        guard let answer = answer(toRepetitionOf: key) else {
            keysInFlight[request] = key
            return true
        }
        emit(.answer(request, answer))
        return false
    }

    private func answer(toRepetitionOf key: IdempotencyKey) -> OperatorAnswer? {
        if let first = cluster.access.completedCommand(like: key) {
            guard first.key == key else {
                let message = "the key \(key.text) was used for another request; give each request its own key"
                return OperatorAnswer(refusal: .keyReused, message)
            }
            return (try? OperatorJSON.answer(from: Array(first.answer.utf8)))
                ?? OperatorAnswer(.done, "it was done before")
        }
        if keysInFlight.values.contains(where: { $0.text == key.text && $0.by == key.by }) {
            let message = "the first request with the key \(key.text) is still under way; send it again in a moment"
            return OperatorAnswer(refusal: .keyInUse, message)
        }
        return nil
    }

    /// Runs at the end of each event. A refused command may be retried with the same key.
    mutating func recordKeys() {
        guard !keysInFlight.isEmpty else { return }
        guard isLeader else { return keysInFlight = [:] }
        for case .answer(let request, var answer) in context.outcome.immediate + context.outcome.afterCommit {
            guard let key = keysInFlight.removeValue(forKey: request), answer.outcome == .done else { continue }
            if OperatorJSON.body(of: answer).count > Self.maxStoredResponseSize { answer.body = nil }
            record(
                .access(.orderTaken(key: key, answer: String(decoding: OperatorJSON.body(of: answer), as: UTF8.self)))
            )
        }
    }

    /// In bytes. Of a longer answer only its message is kept.
    private static var maxStoredResponseSize: Int { 16 * 1024 }
}
