import AgentProtocol
import Domain
import Glibc
import Logging
import NIOCore
import NIOPosix
import Ports
import Synchronization
import TLS

/// Listens for agents and operators, over TLS with certificates on both sides.
package final class AgentServer: AgentGateway {
    package let events: AsyncStream<[GatewayEvent]>
    /// The port it listens on.
    package let port: Int
    private let parts: ServerParts
    private let listener: any NIOCore.Channel
    private let loops: [ConnectionLoop]

    private init(_ parts: ServerParts, _ listener: any NIOCore.Channel, _ loops: [ConnectionLoop]) {
        self.parts = parts
        self.listener = listener
        self.loops = loops
        port = listener.localAddress?.port ?? parts.configuration.port
        events = AsyncStream(unfolding: { [hub = parts.hub] in await hub.nextEvents() })
    }

    /// Separate from the process's shared loops: behind thousands of reports, its requests to DNS, the store and pagers
    /// would time out. They renew leases, so they get a higher priority than its other threads where that is permitted.
    package static let ownLoops: MultiThreadedEventLoopGroup = {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: System.coreCount)
        for loop in group.makeIterator() { loop.execute { _ = nice(-10) } }
        return group
    }()

    /// Starts to listen.
    ///
    /// - Throws: ``PortError/Code/unavailable`` when it cannot listen on the address.
    package static func listen(
        _ configuration: Configuration,
        tls: ReloadableTLS,
        clock: any TimeSource,
        logger: Logger,
        on group: any EventLoopGroup = ownLoops
    ) async throws(PortError) -> AgentServer {
        let hub = GatewayHub(configuration)
        let parts = ServerParts(
            configuration: configuration,
            tls: tls,
            clock: clock,
            logger: logger,
            hub: hub,
            handshakeQueue: HandshakeQueue(configuration),
            rejectedConnections: RejectedConnections(logger)
        )
        let loops = group.makeIterator().map { ConnectionLoop(eventLoop: $0, logger: logger) }
        let address = NetworkAddress(host: configuration.host, port: configuration.port)
        do {
            let listener = try await ServerAcceptor(parts: parts, loops: loops).bootstrap(group)
                .bind(to: address.listening()).get()
            return AgentServer(parts, listener, loops)
        } catch {
            throw PortError(.unavailable, "cannot listen on \(address): \(NetworkFailure(error))")
        }
    }

    /// Renews the certificates of agents.
    package var issuer: RenewalIssuer { parts.issuer }

    package func send(_ message: ControllerMessage, to agent: AgentID) {
        guard let peer = parts.hub.peer(agent) else { return }
        peer.loop.post(.send(message, peer.connection))
    }

    package func answer(_ request: OperatorRequest.ID, with body: [UInt8]) {
        let chunks = ChunkSequence(of: body, request: request.number)
        parts.hub.loop(ofOperator: request.connection)?.post(.answer(request, chunks))
    }

    package func setResponder(_ responder: @escaping ReportResponder) { parts.hub.setResponder(responder) }

    /// Reloads certificates and revocation lists. New connections use them. Open ones go on, except those whose
    /// certificate is now revoked.
    ///
    /// - Returns: what was loaded, with its warnings.
    /// - Throws: `TLSError` that names the file; nothing has changed then.
    @discardableResult
    package func reloadTLS() throws(TLSError) -> TLSContext {
        let context = try parts.tls.reload()
        for loop in loops { loop.post(.closeRevoked(context)) }
        return context
    }

    /// Stops listening and closes all connections. The reader gets pending events, and then the end.
    package func close() async {
        // It fails only when it is already closed.
        try? await listener.close()
        for loop in loops { loop.close(with: Refusal(.unavailable, "this controller is stopping; use another")) }
        parts.hub.inbox.finish()
    }

    /// The address to listen on, and the limits for peers.
    package struct Configuration: Sendable {
        /// The cluster to which the peers' certificates must belong.
        package var cluster: String
        package var host: String
        /// With 0, the system chooses one.
        package var port: Int
        /// Connections of authenticated peers. The operating system must allow that many open files, plus
        /// ``maxHandshakes``.
        package var maxConnections = 20_000
        /// Sockets whose TLS handshake is not finished. Anyone can open them, so they are counted separately.
        package var maxHandshakes = 2048
        /// Each may hold several requests and answers of 16 MiB.
        package var maxOperators = 16
        package var handshakeTimeout = Duration.seconds(10)
        /// From the end of the handshake to the hello.
        package var helloTimeout = Duration.seconds(10)
        /// An agent that sends nothing for this long is disconnected.
        package var agentSilence = Duration.seconds(30)
        /// An operator that neither sends nor reads for this long is disconnected.
        package var operatorSilence = Duration.seconds(120)
        /// Bytes that may wait for a peer that does not read; the kernel holds about as many again. Two of the longest lines must fit.
        package var maxUnsentBytes = 8 << 20
        /// Events that may wait for the reader, in total.
        package var maxWaitingEvents = 65_536
        /// Events of one connection that may wait for the reader, not counting hooks' output and statuses. Beyond
        /// that, its reports are not read either.
        package var maxWaitingEventsPerPeer = 64

        package init(cluster: String, host: String, port: Int = NetworkAddress.defaultPort) {
            self.cluster = cluster
            self.host = host
            self.port = port
        }
    }
}

/// What all connections of a server share.
struct ServerParts: Sendable {
    let configuration: AgentServer.Configuration
    let tls: ReloadableTLS
    let clock: any TimeSource
    let logger: Logger
    let hub: GatewayHub
    let handshakeQueue: HandshakeQueue
    let rejectedConnections: RejectedConnections
    let issuer = RenewalIssuer()
}
