import AgentProtocol
import Domain
import Logging
import NIOCore
import TLS

/// Writing, refusing, and everything that ends a connection.
extension ServerConnection {
    func write(_ message: ControllerMessage) {
        guard case .agent = phase else { return }
        context?.write(wrapOutboundOut(.controller(message)), promise: nil)
        // A large batch must not accumulate unchecked.
        if context?.channel.isWritable == false { flush() }
    }

    /// Sends written data, and disconnects a peer that does not read.
    func flush() {
        context?.flush()
        guard let context, !context.channel.isWritable else { return }
        cutOff("more than \(server.configuration.mostUnsentBytes) bytes wait for the peer, which does not read")
    }

    func resumeReading() { frames.resume() }

    /// Answers an invalid frame. The connection goes on.
    func refuse(_ refusal: Refusal) {
        log("a frame was refused", refusal)
        context?.write(wrapOutboundOut(.controller(.refusal(refusal))), promise: nil)
        flush()
    }

    /// Tells the peer the reason, and closes.
    ///
    /// An operator with an open request gets no reason: a refusal would mean that nothing was done.
    func end(with refusal: Refusal) {
        if case .ended = phase { return }
        leave(reason: refusal.message)
        if !exchange.hasOpenRequests {
            context?.writeAndFlush(wrapOutboundOut(.controller(.refusal(refusal))), promise: nil)
        }
        context?.close(promise: nil)
    }

    func cutOff(_ reason: String) {
        end(with: Refusal(.tooSlow, reason))
    }

    func closeIfRevoked(by tls: TLSContext) {
        guard let certificate, tls.isRevoked(certificate) else { return }
        end(with: .revoked)
        tell(.revoked)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        switch error {
        case let fault as FrameFault: refused(fault)
        case let refusal as Refusal: log("a message cannot be sent", refusal)
        case let error as TLSError:
            endReason = endReason ?? error.message
            if let refused = error.refused { tell(refused.trouble, of: refused.uris) }
        case let error:
            endReason = endReason ?? "\(NetworkFailure(error))"
            context.close(promise: nil)
        }
    }

    /// The answer was sent and, where necessary, the connection is being closed.
    private func refused(_ fault: FrameFault) {
        log("a line was refused", fault.refusal)
        if fault.endsConnection { leave(reason: fault.refusal.message) } else { flush() }
    }

    func channelInactive(context: ChannelHandlerContext) {
        leave(reason: "the peer closed the connection")
        silenceTimer?.cancel()
        expiryTimer?.cancel()
        loop.remove(id)
        context.fireChannelInactive()
    }

    /// Announces the end once, with the first reason.
    private func leave(reason: String) {
        let reason = endReason ?? reason
        endReason = reason
        switch phase {
        case .unknown:
            phase = .ended
            return noteStranger(reason)
        case .agentWithoutHello: break
        case .agent(let peer, _): server.hub.leave(peer, reason: reason)
        case .operator(let name): server.hub.leave(name, id, on: loop, reason: reason)
        case .ended: return
        }
        server.logger.info("a connection ended", metadata: metadata(["reason": "\(reason)"]))
        phase = .ended
    }

    /// As people know it: a server that listens on IPv6 too sees `192.0.2.10` as `::ffff:192.0.2.10`.
    private var peerHost: String? {
        guard let host = context?.remoteAddress?.ipAddress else { return nil }
        return host.utf8.contains(UInt8(ascii: ".")) ? String(host.trimmingPrefix("::ffff:")) : host
    }

    private func noteStranger(_ reason: String) {
        let address = peerHost ?? "unknown"
        server.strangers.note(address: address, peer: certificate?.uris.first, reason: reason)
    }

    private func log(_ text: Logger.Message, _ refusal: Refusal) {
        let details: Logger.Metadata = ["code": "\(refusal.code.rawValue)", "message": "\(refusal.message)"]
        server.logger.warning(text, metadata: metadata(details))
    }

    func metadata(_ details: Logger.Metadata) -> Logger.Metadata {
        var all = details
        all["connection"] = "\(id)"
        if let uri = certificate?.uris.first { all["peer"] = "\(uri)" }
        if let host = peerHost, let port = context?.remoteAddress?.port {
            all["address"] = "\(NetworkAddress(host: host, port: port))"
        }
        return all
    }
}
