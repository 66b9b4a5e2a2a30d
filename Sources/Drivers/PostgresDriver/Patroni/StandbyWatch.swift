import Domain
import Host
import Ports
import PostgreSQL

/// Waits for several standbys side by side, so that one whose host is down delays the answer of no other.
struct StandbyWatch {
    /// Their connection strings.
    let places: [String]
    let limit: Duration

    /// For each of them, the fastest first: whether it has met the condition within the limit.
    func outcomes(of condition: @escaping @Sendable (ReplicationState.Standby) -> Bool)
        -> AsyncPrefixSequence<AsyncStream<Bool>>
    {
        let (outcomes, sink): (AsyncStream<Bool>, AsyncStream<Bool>.Continuation) = AsyncStream.makeStream()
        let deadline: ContinuousClock.Instant = .now + limit
        for place in places {
            DedicatedThread.start {
                var isMet: Bool = false
                while !isMet, .now < deadline,
                    case .standby(let standby)? = try? ReplicationState(of: place, within: deadline - .now)
                {
                    isMet = condition(standby)
                }
                sink.yield(isMet)
            }
        }
        return outcomes.prefix(places.count)
    }
}

extension ReplicationState.Standby {
    func hasReceived(_ position: LogPosition) -> Bool { received.map { $0 >= position } == true }
}
