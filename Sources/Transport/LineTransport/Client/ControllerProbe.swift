import AgentProtocol
import Cryptography
import DNS
import Domain
import NIOCore
import NIOPosix
import Ports
import TLS

/// Checks whether a controller is reachable and accepts this agent.
///
/// It ends the connection before a hello: that would replace the connection of an agent that runs with the same certificate.
package struct ControllerProbe: Sendable {
    /// The controller that responded.
    package struct Response: Hashable, Sendable {
        package var controller: ControllerID
        /// How far its wall clock is ahead of this host's, give or take the time of the handshake; negative where it is behind.
        package var clockLead: Duration
    }

    private let cluster: String
    private let tls: TLSContext
    private let clock: any TimeSource
    private let group: any EventLoopGroup

    package init(
        cluster: String,
        tls: TLSContext,
        clock: any TimeSource,
        on group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    ) {
        self.cluster = cluster
        self.tls = tls
        self.clock = clock
        self.group = group
    }

    /// - Throws: ``PortError/Code/unavailable`` if nothing answers, ``PortError/Code/rejected`` if one side refuses the
    ///   other.
    package func query(at address: NetworkAddress) async throws(PortError) -> Response {
        try await exchange(with: address) { [ProbeConnection(cluster: cluster, clock: clock, promise: $0)] }
    }

    /// Opens a connection, whose handlers behind TLS complete the promise.
    func exchange<Value: Sendable>(
        with address: NetworkAddress,
        through rest: @escaping @Sendable (EventLoopPromise<Value>) -> [any ChannelHandler]
    ) async throws(PortError) -> Value {
        let timeout = TimeAmount(Self.timeLimit)
        let loop = group.next()
        let promise = loop.makePromise(of: Value.self)
        HostResolver.shared.connect(
            to: address.host,
            port: address.port,
            lookingUpWithin: Self.maxLookupTime,
            on: loop
        ) { [tls] in
            ClientBootstrap(group: loop).connectTimeout(timeout).channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let handlers: [any ChannelHandler] = [
                        try TLSHandler(
                            context: tls,
                            role: .client(expecting: nil),
                            handshakeTimeout: timeout,
                            closeTimeout: timeout
                        )
                    ]
                    try channel.pipeline.syncOperations.addHandlers(handlers + rest(promise))
                }
            }
        }
        .whenFailure { promise.fail($0) }
        do {
            // A stopping agent must not wait for an unreachable controller.
            return try await withTaskCancellationHandler {
                try await promise.futureResult.get()
            } onCancel: {
                promise.fail(CancellationError())
            }
        } catch let error as TLSError {
            throw PortError(.rejected, error.message)
        } catch let refusal as Refusal {
            throw PortError(.rejected, refusal.message)
        } catch {
            throw PortError(.unavailable, "cannot connect: \(NetworkFailure(error))")
        }
    }

    static let timeLimit = Duration.seconds(5)
    /// The system queries its second name server after five seconds.
    private static let maxLookupTime = Duration.seconds(15)
}

/// Completes the handshake and sends close_notify. A controller answers that only if it accepts the certificate.
private final class ProbeConnection: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let cluster: String
    private let clock: any TimeSource
    private let promise: EventLoopPromise<ControllerProbe.Response>
    /// None if NIO itself gives the connection up: a name with several addresses may lead to more than one.
    private var result: Result<ControllerProbe.Response, any Error>?

    init(cluster: String, clock: any TimeSource, promise: EventLoopPromise<ControllerProbe.Response>) {
        self.cluster = cluster
        self.clock = clock
        self.promise = promise
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard let completed = event as? TLSHandshakeCompleted else {
            return context.fireUserInboundEventTriggered(event)
        }
        result = Result {
            ControllerProbe.Response(
                controller: try ControllerID(of: completed, cluster: cluster),
                clockLead: completed.serverTime - clock.now.wall
            )
        }
        context.close(promise: nil)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        result = .failure(error)
        if !(error is TLSError) { context.close(promise: nil) }
    }

    func channelInactive(context: ChannelHandlerContext) {
        if let result { promise.completeWith(result) }
        context.fireChannelInactive()
    }
}
