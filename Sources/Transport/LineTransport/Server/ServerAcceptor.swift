import Domain
import Logging
import NIOCore
import NIOPosix
import Ports
import Synchronization
import TLS

/// Accepts connections and sets up their pipelines.
final class ServerAcceptor: Sendable {
    private let parts: ServerParts
    private let loops: [ConnectionLoop]

    init(parts: ServerParts, loops: [ConnectionLoop]) {
        self.parts = parts
        self.loops = loops
    }

    func bootstrap(_ group: any EventLoopGroup) -> ServerBootstrap {
        let highest = parts.configuration.maxUnsentBytes
        return ServerBootstrap(group: group)
            .serverChannelOption(.backlog, value: 1024)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            // Otherwise the kernel buffers megabytes for a peer that does not read, regardless of the limit here.
            .childChannelOption(.socketOption(.so_sndbuf), value: highest)
            // Likewise for a peer that floods: autotuning lets the buffer grow to 32 MB.
            .childChannelOption(.socketOption(.so_rcvbuf), value: 256 << 10)
            .childChannelOption(.writeBufferWaterMark, value: .init(low: highest / 2, high: highest))
            .childChannelInitializer { channel in self.accept(channel) }
    }

    private func accept(_ channel: any NIOCore.Channel) -> EventLoopFuture<Void> {
        let id = parts.hub.nextConnection()
        if let oldest = parts.handshakeQueue.enter(id, channel) {
            parts.rejectedConnections.note(
                address: Self.everyone,
                reason: "too many sockets wait for their TLS handshake"
            )
            oldest.close(promise: nil)
        }
        channel.closeFuture.whenComplete { _ in self.parts.handshakeQueue.leave(id) }
        return channel.eventLoop.makeCompletedFuture { try self.prepare(channel, id) }
    }

    private static let everyone = "many"

    private func prepare(_ channel: any NIOCore.Channel, _ id: ConnectionID) throws {
        let tls = try TLSHandler(
            context: parts.tls.current,
            role: .server,
            handshakeTimeout: TimeAmount(parts.configuration.handshakeTimeout)
        )
        guard let loop = loops.first(where: { $0.eventLoop === channel.eventLoop }) else {
            throw ChannelError.inappropriateOperationForState
        }
        let frames = FrameHandler()
        let connection = ServerConnection(id: id, server: parts, loop: loop, frames: frames)
        try channel.pipeline.syncOperations.addHandlers([tls, frames, connection])
    }
}

/// Sockets that are not authenticated yet, and the number of those that are.
///
/// Anyone can open a socket, so these do not count towards the limit of connections: otherwise unauthenticated peers
/// could lock agents out. When there are too many, the one that has waited longest is closed: an honest peer needs only
/// a few round trips.
final class HandshakeQueue: Sendable {
    private struct State {
        var waiting: [ConnectionID: any NIOCore.Channel] = [:]
        var admitted: Set<ConnectionID> = []
    }

    private let maxWaiting: Int
    private let maxAdmitted: Int
    private let state = Mutex(State())

    init(_ configuration: AgentServer.Configuration) {
        maxWaiting = configuration.maxHandshakes
        maxAdmitted = configuration.maxConnections
    }

    /// Adds a socket. Returns the one that must be closed in return.
    func enter(_ id: ConnectionID, _ channel: any NIOCore.Channel) -> (any NIOCore.Channel)? {
        state.withLock { state in
            state.waiting[id] = channel
            guard state.waiting.count > maxWaiting, let oldest = state.waiting.keys.min() else { return nil }
            return state.waiting.removeValue(forKey: oldest)
        }
    }

    /// The peer has shown a valid certificate. Returns whether there is space for it.
    func admit(_ id: ConnectionID) -> Bool {
        state.withLock { state in
            state.waiting[id] = nil
            guard state.admitted.count < maxAdmitted else { return false }
            state.admitted.insert(id)
            return true
        }
    }

    func leave(_ id: ConnectionID) {
        state.withLock { state in
            state.waiting[id] = nil
            state.admitted.remove(id)
        }
    }
}

/// Logs refused peers, but each peer and reason only once in a while: a host with a wrong certificate tries again every
/// few seconds, and a scanner as often as it likes.
final class RejectedConnections: Sendable {
    private struct Rejection: Hashable {
        let address: String
        let peer: String?
        let reason: String
    }

    private struct Count {
        var since: NIODeadline
        var unlogged = 0
    }

    private let logger: Logger
    private let counts = Mutex<[Rejection: Count]>([:])

    init(_ logger: Logger) { self.logger = logger }

    /// Registers a refused peer. Its identity comes from its certificate, if that is valid.
    func note(address: String, peer: String? = nil, reason: String, at now: NIODeadline = .now()) {
        let rejection = Rejection(address: address, peer: peer, reason: reason)
        let unlogged: Int? = counts.withLock { counts in
            if let known = counts[rejection], now < known.since + Self.pause {
                counts[rejection]?.unlogged += 1
                return nil
            }
            if counts.count >= Self.maxRejections { counts = counts.filter { now < $0.value.since + Self.pause } }
            // With many addresses, there are more peers than can be remembered. Then nothing more is logged for a
            // while.
            guard counts.count < Self.maxRejections else { return nil }
            defer { counts[rejection] = Count(since: now) }
            return counts[rejection]?.unlogged ?? 0
        }
        guard let unlogged else { return }
        var metadata: Logger.Metadata = ["address": "\(address)", "reason": "\(reason)"]
        if let peer { metadata["peer"] = "\(peer)" }
        if unlogged > 0 { metadata["times_unsaid"] = "\(unlogged)" }
        logger.warning("a peer was rejected", metadata: metadata)
    }

    private static let pause = TimeAmount.minutes(10)
    private static let maxRejections = 1024
}
