import NIOCore
import Synchronization

/// Bounds the connections of a server, without letting idle ones lock other clients out.
///
/// At the limit, a new connection replaces the longest idle one of the peer that has the most. It is refused only if all
/// are busy.
package final class ConnectionLimit: Sendable {
    /// An admitted connection. It starts idle, and is released when it closes.
    package struct Slot: Sendable {
        fileprivate let limit: ConnectionLimit
        fileprivate let id: Int

        package func markBusy() { limit.state.withLock { $0.connections[id]?.idleSince = nil } }

        func markIdle() { limit.state.withLock { $0.connections[id]?.idleSince = .now() } }
    }

    private struct Connection {
        let channel: any Channel
        let peer: String?
        var idleSince: NIODeadline? = .now()
    }

    private struct State {
        var connections: [Int: Connection] = [:]
        var nextID: Int = 0

        /// Among the connections that are `eligible`; `nil` if all of those are busy.
        mutating func evict(where eligible: (Connection) -> Bool) -> Connection? {
            let counts: [String?: Int] = connections.values.reduce(into: [:]) { $0[$1.peer, default: 0] += 1 }
            let idle: [(id: Int, rank: (Int, NIODeadline))] = connections.compactMap { id, connection in
                guard let since = connection.idleSince, eligible(connection) else { return nil }
                return (id, (-counts[connection.peer, default: 0], since))
            }
            return idle.min { $0.rank < $1.rank }.flatMap { connections.removeValue(forKey: $0.id) }
        }
    }

    private let total: Int
    private let perAddress: Int
    private let state = Mutex(State())

    package init(total: Int, perAddress: Int = .max) { (self.total, self.perAddress) = (total, perAddress) }

    /// - Throws: `ChannelError` if there is no room for it.
    package func admit(_ channel: any Channel) throws -> Slot {
        let new = Connection(channel: channel, peer: channel.remoteAddress?.ipAddress)
        let (id, evicted): (Int, Connection?) = try state.withLock { state in
            let isPeerFull: Bool = state.connections.values.count { $0.peer == new.peer } >= perAddress
            var evicted: Connection?
            if isPeerFull || state.connections.count >= total {
                evicted = state.evict { !isPeerFull || $0.peer == new.peer }
                guard evicted != nil else { throw ChannelError.operationUnsupported }
            }
            state.nextID += 1
            state.connections[state.nextID] = new
            return (state.nextID, evicted)
        }
        evicted?.channel.close(promise: nil)
        channel.closeFuture.whenComplete { _ in self.state.withLock { $0.connections[id] = nil } }
        return Slot(limit: self, id: id)
    }
}
