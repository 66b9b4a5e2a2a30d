import AgentProtocol
import Domain
import NIOCore
import Ports
import TLS

/// Asks guarantors for promises. Each request has a connection of its own, so none waits behind a lost packet of another.
package struct PromiseClient: GuarantorLink {
    private let cluster: String
    private let tls: ReloadableTLS
    private let clock: any TimeSource
    private let group: any EventLoopGroup

    package init(cluster: String, tls: ReloadableTLS, clock: any TimeSource, on group: any EventLoopGroup) {
        (self.cluster, self.tls, self.clock, self.group) = (cluster, tls, clock, group)
    }

    package func ask(_ guarantor: Guarantor, _ request: PromiseRequest) async throws(PortError) -> PromiseAnswer {
        let address: NetworkAddress = try NetworkAddress(guarantor.address, of: "guarantor_advertise")
        let dialler = ControllerProbe(cluster: cluster, tls: tls.current, clock: clock, on: group)
        return try await dialler.exchange(with: address) { [cluster] in
            [PromiseExchange(request, to: guarantor.agent, of: cluster, promise: $0)]
        }
    }
}

/// Sends one request once the peer has proved to be the guarantor, and waits for its answer.
private final class PromiseExchange: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let request: PromiseRequest
    private let guarantor: AgentID
    private let cluster: String
    private let promise: EventLoopPromise<PromiseAnswer>
    private var lines = LineBuffer()
    private var timer: Scheduled<Void>?

    init(_ request: PromiseRequest, to guarantor: AgentID, of cluster: String, promise: EventLoopPromise<PromiseAnswer>)
    {
        (self.request, self.guarantor, self.cluster, self.promise) = (request, guarantor, cluster, promise)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard let completed = event as? TLSHandshakeCompleted else {
            return context.fireUserInboundEventTriggered(event)
        }
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(ControllerProbe.timeLimit)) {
            context.close(promise: nil)
        }
        do {
            guard case .agent(_, guarantor) = try PeerIdentity(uris: completed.peerURIs, cluster: cluster) else {
                throw Refusal(.wrongIdentity, "another program than agent \(guarantor) answers there")
            }
            context.writeAndFlush(wrapOutboundOut(ByteBuffer(line: try request.line())), promise: nil)
            isAsked = true
        } catch {
            errorCaught(context: context, error: error)
        }
    }

    private var isAsked: Bool = false

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes: ByteBuffer = unwrapInboundIn(data)
        guard isAsked else { return }
        lines.append(&bytes)
        guard let line = lines.next() else { return }
        isAsked = false
        if case .complete(let text) = line { promise.completeWith(Result { try PromiseAnswer(line: text) }) }
        context.close(promise: nil)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        promise.fail(error)
        if !(error is TLSError) { context.close(promise: nil) }
    }

    func channelInactive(context: ChannelHandlerContext) {
        // Without a timer NIO may have given the connection up itself: a name may lead to several.
        if let timer {
            timer.cancel()
            promise.fail(Refusal(.unavailable, "the agent did not answer"))
        }
        context.fireChannelInactive()
    }
}

extension ByteBuffer {
    init(line: [UInt8]) { self.init(bytes: line + [UInt8(ascii: "\n")]) }
}
