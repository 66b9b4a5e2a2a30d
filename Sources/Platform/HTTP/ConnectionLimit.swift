import NIOCore
import Synchronization

/// Bounds the connections of a server, without letting idle ones lock other clients out.
///
/// At the limit, a new connection replaces the one that has been idle longest. It is refused only if all are busy.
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
            let idle: [Int: NIODeadline] = connections.compactMapValues { eligible($0) ? $0.idleSince : nil }
            return idle.min { $0.value < $1.value }.flatMap { connections.removeValue(forKey: $0.key) }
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
