import AgentProtocol
import Domain
import NIOCore
import Ports
import TLS

extension ControllerProbe {
    /// Asks a controller to renew this agent's certificate. The agent's own connection is not affected.
    ///
    /// - Returns: the renewed chain in PEM form, not yet verified.
    /// - Throws: as ``query(at:)`` does.
    package func renew(_ request: String, at address: NetworkAddress) async throws(PortError) -> String {
        try await exchange(with: address) { [FrameHandler(), RenewalExchange(request, promise: $0)] }
    }
}

/// Sends one renewal request, and waits for its response.
private final class RenewalExchange: ChannelInboundHandler {
    typealias InboundIn = ProtocolFrame
    typealias OutboundOut = ProtocolFrame

    private let request: String
    private let promise: EventLoopPromise<String>
    /// None if NIO itself gives the connection up: a name with several addresses may lead to more than one.
    private var result: Result<String, any Error>?
    private var timer: Scheduled<Void>?

    init(_ request: String, promise: EventLoopPromise<String>) {
        self.request = request
        self.promise = promise
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard event is TLSHandshakeCompleted else { return context.fireUserInboundEventTriggered(event) }
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(ControllerProbe.timeLimit)) {
            context.close(promise: nil)
        }
        context.writeAndFlush(wrapOutboundOut(.renewal(request)), promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .renewal(let chain): result = result ?? .success(chain)
        case .controller(.refusal(let refusal)): result = result ?? .failure(refusal)
        case .agent, .controller, .chunk: break
        }
        context.close(promise: nil)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        result = result ?? .failure(error)
        if !(error is TLSError) { context.close(promise: nil) }
    }

    func channelInactive(context: ChannelHandlerContext) {
        if let timer {
            timer.cancel()
            result = result ?? .failure(Refusal(.unavailable, "the controller did not respond"))
        }
        if let result { promise.completeWith(result) }
        context.fireChannelInactive()
    }
}
