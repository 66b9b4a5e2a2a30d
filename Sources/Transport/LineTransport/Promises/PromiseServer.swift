import AgentProtocol
import Domain
import HTTP
import Logging
import NIOCore
import NIOPosix
import Ports
import TLS

/// Takes the requests for promises that agents of the same cluster send to this one (safety contract, 3.18).
package struct PromiseServer: Sendable {
    package static let defaultPort: Int = 7428

    package let address: NetworkAddress
    private let listener: any NIOCore.Channel
    private let requests: AsyncStream<ReceivedRequest>

    /// Listens on the address, or else on the default port. If that port is taken, as by another agent of this host, it takes any.
    ///
    /// Handshakes run on the shared threads, so that strangers cannot keep the agent from its leases.
    ///
    /// - Throws: ``PortError/Code/unavailable`` if it cannot listen.
    package init(at wanted: NetworkAddress?, cluster: String, tls: ReloadableTLS, log: Logger) async throws(PortError) {
        let (requests, input) = AsyncStream.makeStream(
            of: ReceivedRequest.self,
            bufferingPolicy: .bufferingNewest(Self.maxConnections)
        )
        let limit = ConnectionLimit(total: Self.maxConnections)
        func listen(at address: NetworkAddress) async throws -> (any NIOCore.Channel, NetworkAddress) {
            let channel: any NIOCore.Channel = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
                .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
                .childChannelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        try channel.pipeline.syncOperations.addHandlers(
                            TLSHandler(context: tls.current, role: .server),
                            RequestReader(cluster: cluster, slot: try limit.admit(channel), requests: input)
                        )
                    }
                }
                .bind(to: address.listening()).get()
            return (channel, NetworkAddress(host: address.host, port: channel.localAddress?.port ?? address.port))
        }
        let first: NetworkAddress = wanted ?? .everywhere(port: Self.defaultPort)
        self.requests = requests
        do {
            (listener, address) = try await listen(at: first)
        } catch {
            let reason: String = "cannot listen on \(first) (guarantor_listen): \(NetworkFailure(error))"
            guard let other = try? await listen(at: NetworkAddress(host: first.host, port: 0)) else {
                throw PortError(.unavailable, reason)
            }
            (listener, address) = other
            log.notice(
                "taking requests for promises on another port",
                metadata: ["port": "\(address.port)", "reason": "\(reason)"]
            )
        }
    }

    /// Answers requests, one at a time, until the task is cancelled.
    package func run(_ answer: @Sendable (PromiseRequest, AgentID) async -> PromiseAnswer) async {
        for await received in requests {
            // Its guardian has given up, and a needless promise would delay a failover.
            guard received.channel.isActive, let line = try? await answer(received.request, received.guardian).line()
            else { continue }
            received.channel.writeAndFlush(ByteBuffer(line: line), promise: nil)
        }
        try? await listener.close().get()
    }

    /// Each guardian has one or two at a time.
    private static let maxConnections: Int = 256
}

private struct ReceivedRequest: Sendable {
    let request: PromiseRequest
    let guardian: AgentID
    let channel: any NIOCore.Channel
}

/// Reads the one request of a connection. It closes the connection on anything else, and after a while in any case.
private final class RequestReader: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let cluster: String
    private let slot: ConnectionLimit.Slot
    private let requests: AsyncStream<ReceivedRequest>.Continuation
    private var lines = LineBuffer()
    /// Set from the handshake until the request is read.
    private var guardian: AgentID?
    private var timer: Scheduled<Void>?

    init(cluster: String, slot: ConnectionLimit.Slot, requests: AsyncStream<ReceivedRequest>.Continuation) {
        (self.cluster, self.slot, self.requests) = (cluster, slot, requests)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard let completed = event as? TLSHandshakeCompleted else {
            return context.fireUserInboundEventTriggered(event)
        }
        guard case .agent(_, let agent)? = try? PeerIdentity(uris: completed.peerURIs, cluster: cluster) else {
            return context.close(promise: nil)
        }
        guardian = agent
        slot.markBusy()
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(ControllerProbe.timeLimit)) {
            context.close(promise: nil)
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes: ByteBuffer = unwrapInboundIn(data)
        guard let agent = guardian else { return }
        lines.append(&bytes)
        guard let line = lines.next() else { return }
        guardian = nil
        guard case .complete(let text) = line, let request = try? PromiseRequest(line: text) else {
            return context.close(promise: nil)
        }
        requests.yield(ReceivedRequest(request: request, guardian: agent, channel: context.channel))
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if !(error is TLSError) { context.close(promise: nil) }
    }

    func channelInactive(context: ChannelHandlerContext) {
        timer?.cancel()
        context.fireChannelInactive()
    }
}
