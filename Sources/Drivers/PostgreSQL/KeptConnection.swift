import Synchronization

/// A connection for requests that are repeated often. It is kept, because a server that is full accepts no other.
final class KeptConnection: Sendable {
    /// Gives the connection string, which is read again for each connection.
    let place: @Sendable () throws(PostgresFailure) -> String
    private let connection = Mutex<PostgresConnection?>(nil)

    init(at place: @escaping @Sendable () throws(PostgresFailure) -> String) { self.place = place }

    /// The work must be safe to repeat: it is done again on a new connection where the kept one has broken.
    func use<Value: Sendable>(
        within limit: Duration,
        _ work: (PostgresConnection) throws(PostgresFailure) -> Value
    ) throws(PostgresFailure) -> Value {
        let deadline = ContinuousClock.now + limit
        return try connection.withLock { kept throws(PostgresFailure) in
            if let present = kept {
                present.deadline = deadline
                do throws(PostgresFailure) { return try work(present) } catch {
                    guard error.kind == .unreachable || error.isShutdown else {
                        if error.kind == .late { kept = nil }
                        throw error
                    }
                }
            }
            kept = nil
            let fresh = try PostgresConnection(try place(), until: deadline)
            let value = try work(fresh)
            kept = fresh
            return value
        }
    }

    /// The next request connects again.
    func drop() { connection.withLock { $0 = nil } }
}

extension PostgresFailure {
    /// The server or an operator has ended the connection (class 57P).
    fileprivate var isShutdown: Bool {
        guard case .refused(let state) = kind else { return false }
        return state.hasPrefix("57P")
    }
}
