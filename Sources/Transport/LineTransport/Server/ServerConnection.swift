import AgentProtocol
import Cryptography
import Domain
import Logging
import NIOCore
import Ports
import TLS

/// One peer's connection on the server: checks the peer's messages, and passes them on.
///
/// It belongs to one event loop.
final class ServerConnection: ChannelInboundHandler {
    typealias InboundIn = ProtocolFrame
    typealias OutboundOut = ProtocolFrame

    /// What is known about the peer.
    enum Phase {
        /// The TLS handshake is not finished; `TLSHandler` limits its time. → every other
        case unknown
        /// An agent's certificate, but no hello yet. → `agent`, `ended`
        case agentWithoutHello(AgentPeer)
        /// → `ended`
        case agent(AgentPeer, ProcessNumber)
        /// → `ended`
        case `operator`(OperatorName, OperatorRole)
        case ended
    }

    let id: ConnectionID
    let server: ServerParts
    let loop: ConnectionLoop
    let frames: FrameHandler
    var phase = Phase.unknown
    private var exchange = OperatorExchange()
    private var certificate: Certificate?
    var context: ChannelHandlerContext?
    /// Why the connection ends; the first reason counts.
    private var endReason: String?
    /// When the peer was last active.
    private var lastSign = NIODeadline.now()
    /// Whether the rest of a response waits for its next turn on the event loop.
    private var isSendingLater = false
    private var lastAssignment: (UInt64, Int) = (0, 0)
    private var silenceTimer: Scheduled<Void>?
    private var expiryTimer: Scheduled<Void>?

    init(id: ConnectionID, server: ServerParts, loop: ConnectionLoop, frames: FrameHandler) {
        self.id = id
        self.server = server
        self.loop = loop
        self.frames = frames
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        loop.add(self)
    }

    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if let report = event as? EncodedReport { return receive(report) }
        guard let completed = event as? TLSHandshakeCompleted else {
            return context.fireUserInboundEventTriggered(event)
        }
        do throws(Refusal) {
            try greet(completed)
        } catch {
            end(with: error)
        }
        watchForSilence()
        watchForExpiry()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let frame = unwrapInboundIn(data)
        lastSign = .now()
        do throws(Refusal) {
            switch phase {
            case .agentWithoutHello(let peer): try receiveFirst(frame, from: peer)
            case .agent(let peer, let process): try receive(frame, from: peer, process)
            case .operator(let name, let role): try receive(frame, from: name, role)
            case .unknown, .ended: return
            }
        } catch {
            refuse(error)
        }
    }

    /// Takes the peer's identity from its certificate only (handbook, 4.1).
    private func greet(_ completed: TLSHandshakeCompleted) throws(Refusal) {
        certificate = completed.peer
        guard server.handshakeQueue.admit(id) else {
            server.logger.error("a connection was refused: there are too many")
            throw Refusal(.unavailable, "this controller has reached its limit of connections")
        }
        guard !server.tls.current.isRevoked(completed.peer) else { throw .revoked }
        let identity = try PeerIdentity(uris: completed.peerURIs, cluster: server.configuration.cluster)
        switch identity {
        case .agent(let region, let agent):
            phase = .agentWithoutHello(AgentPeer(agent: agent, region: region, connection: id, loop: loop))
        case .operator(let name, let role):
            try server.hub.enter(name, id, on: loop)
            phase = .operator(name, role)
        case .controller(let controller):
            throw Refusal(
                .wrongIdentity,
                "\(controller) is a controller; only agents and operators connect to this port"
            )
        }
    }
}

/// Checks an agent's messages: first a hello, then messages of the process that sent it.
extension ServerConnection {
    private func receiveFirst(_ frame: ProtocolFrame, from peer: AgentPeer) throws(Refusal) {
        if case .renewal(let request) = frame { return renew(request) }
        guard case .hello(let hello)? = try message(in: frame) else {
            throw Refusal(.outOfOrder, "the first frame of an agent's connection must be hello")
        }
        do throws(Refusal) {
            try server.hub.enter(peer)
        } catch {
            end(with: error)
            return
        }
        phase = .agent(peer, hello.process)
        frames.defersReports = true
        watchForSilence()
        deliver(.hello(hello), from: peer)
        reportExpiringCertificates()
    }

    private func receive(_ frame: ProtocolFrame, from peer: AgentPeer, _ process: ProcessNumber) throws(Refusal) {
        guard let message = try message(in: frame) else { return }
        if let named = message.process, named != process { throw .otherProcess(named, than: process) }
        deliver(message, from: peer)
    }

    private func receive(_ report: EncodedReport) {
        guard case .agent(let peer, let process) = phase else { return }
        lastSign = .now()
        guard report.process == process else { return refuse(.otherProcess(report.process, than: process)) }
        follow(server.hub.deliver(report, from: peer, at: server.clock.now.instant))
    }

    /// One signature for each handshake: the connection ends either way.
    private func renew(_ request: String) {
        guard let certificate else { return }
        do throws(Refusal) {
            let chain: String = try server.issuer.renew(certificate, request: request, at: server.clock.now.wall)
            leave(reason: "a renewal of certificate \(certificate.original.serial) was issued")
            context?.writeAndFlush(wrapOutboundOut(.renewal(chain)), promise: nil)
            context?.close(promise: nil)
        } catch {
            end(with: error)
        }
    }

    /// `nil` for an error, which is never answered.
    private func message(in frame: ProtocolFrame) throws(Refusal) -> AgentMessage? {
        switch frame {
        case .agent(let message): return message
        case .controller(.refusal(let refusal)):
            logPeersRefusal(refusal)
            return nil
        case .controller: throw Refusal(.wrongIdentity, "only controllers may send this frame, but an agent sent it")
        case .chunk: throw Refusal(.wrongIdentity, "only operators may send chunks, but an agent sent one")
        case .renewal: throw Refusal(.outOfOrder, "a renewal needs a connection of its own, without hello")
        }
    }

    private func deliver(_ message: AgentMessage, from peer: AgentPeer) {
        follow(server.hub.deliver(message, from: peer, at: server.clock.now.instant))
    }

    private func follow(_ delivery: GatewayHub.Delivery) {
        switch delivery {
        case .delivered(let mayReadOn, let answer):
            if !mayReadOn { frames.pause() }
            guard let answer else { return }
            write(.ack(answer))
            flush()
        case .refused(let refusal): refuse(refusal)
        case .replaced: return
        }
    }

    private func logPeersRefusal(_ refusal: Refusal) {
        server.logger.warning(
            "a peer refused what it was sent",
            metadata: metadata(["code": "\(refusal.code.rawValue)", "message": "\(refusal.message)"])
        )
    }
}

/// Checks an operator's messages: requests in chunks. Answers are sent as fast as the operator reads them.
extension ServerConnection {
    private func receive(_ frame: ProtocolFrame, from name: OperatorName, _ role: OperatorRole) throws(Refusal) {
        switch frame {
        case .chunk(let chunk): receive(chunk, from: name, role)
        case .controller(.refusal(let refusal)): logPeersRefusal(refusal)
        case .agent, .controller, .renewal: throw Refusal(.wrongIdentity, "an operator may send chunks only")
        }
    }

    private func receive(_ chunk: Chunk, from name: OperatorName, _ role: OperatorRole) {
        do throws(Refusal) {
            guard let body = try exchange.receive(chunk) else { return }
            let request = OperatorRequest(
                id: OperatorRequest.ID(connection: id, number: chunk.request),
                from: name,
                may: role,
                body: body,
                at: server.clock.now.instant
            )
            if !server.hub.deliver(request, on: loop) { frames.pause() }
        } catch {
            end(with: error)
        }
    }

    func answer(_ request: UInt64, with chunks: ChunkSequence) {
        exchange.answer(request, with: chunks)
        sendAnswers()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable { sendAnswers() }
        context.fireChannelWritabilityChanged()
    }

    /// Sends a few chunks at a time, so that acks to agents on the same event loop do not wait for a long response.
    private func sendAnswers() {
        guard let context else { return }
        var rest = Self.maxConcurrentChunks
        while context.channel.isWritable, exchange.isAnswering {
            guard rest > 0 else { return sendMoreAnswersLater(context) }
            rest -= 1
            guard let chunk = exchange.nextChunk() else { return }
            lastSign = .now()
            // Data that are not flushed count as unsent too.
            context.writeAndFlush(wrapOutboundOut(.chunk(chunk)), promise: nil)
        }
    }

    private func sendMoreAnswersLater(_ context: ChannelHandlerContext) {
        guard !isSendingLater else { return }
        isSendingLater = true
        context.eventLoop.assumeIsolated().execute { [weak self] in
            self?.isSendingLater = false
            self?.sendAnswers()
        }
    }

    private static let maxConcurrentChunks = 4
}

/// Reports certificate problems that operators must fix: only the server that rejected a peer knows who it was.
extension ServerConnection {
    func reportCertificate(_ fault: CertificateFault, of uris: [String]) {
        guard let peer = try? PeerIdentity(uris: uris, cluster: server.configuration.cluster) else { return }
        server.hub.reportCertificate(of: peer, fault, from: id, on: loop, at: server.clock.now.instant)
    }

    func reportCertificate(_ fault: CertificateFault) {
        if let certificate { reportCertificate(fault, of: certificate.uris) }
    }

    /// Call this once the peer is announced: a new certificate clears the fault of the old one.
    private func reportExpiringCertificates() {
        guard let certificate else { return }
        let isRenewing: Bool = if case .agent = phase { server.issuer.authority != nil } else { false }
        let end: Timestamp? = server.tls.current.upcomingExpiry(
            of: certificate,
            isRenewing: isRenewing,
            at: server.clock.now.wall
        )
        if let end { reportCertificate(.endsSoon(end)) }
    }
}

/// Disconnects a peer whose certificate expires while the connection is open: a new connection would be refused too.
extension ServerConnection {
    func watchForExpiry() {
        expiryTimer?.cancel()
        if case .ended = phase { return }
        guard let context, let certificate else { return }
        let rest = certificate.notAfter - server.clock.now.wall
        guard rest >= .zero else {
            end(with: .expired(certificate))
            return reportCertificate(.expired(certificate.notAfter))
        }
        switch phase {
        case .agent, .operator: reportExpiringCertificates()
        case .unknown, .agentWithoutHello, .ended: break
        }
        let wait = CertificateWatch.wait(for: rest)
        expiryTimer = context.eventLoop.assumeIsolated().scheduleTask(in: wait) { [weak self] in
            self?.watchForExpiry()
        }
    }
}

/// Disconnects peers that are silent for too long.
extension ServerConnection {
    /// Checks again at the earliest time at which the limit could be reached.
    private func watchForSilence() {
        silenceTimer?.cancel()
        guard let context, let limit = silenceLimit else { return }
        silenceTimer = context.eventLoop.assumeIsolated().scheduleTask(deadline: lastSign + limit) { [weak self] in
            self?.judgeSilence()
        }
    }

    private func judgeSilence() {
        guard let limit = silenceLimit else { return }
        // An operator that waits for a response sends nothing.
        if exchange.isWaiting { lastSign = .now() }
        guard lastSign + limit <= .now() else { return watchForSilence() }
        cutOff("\(silenceText) for \(limit.nanoseconds / 1_000_000) ms")
    }

    private var silenceLimit: TimeAmount? {
        switch phase {
        case .unknown, .ended: nil
        case .agentWithoutHello: TimeAmount(server.configuration.helloTimeout)
        case .agent: TimeAmount(server.configuration.agentSilence)
        case .operator: TimeAmount(server.configuration.operatorSilence)
        }
    }

    private var silenceText: String {
        switch phase {
        case .unknown, .ended, .agent: "the peer sent nothing"
        case .agentWithoutHello: "the agent did not say hello"
        case .operator: exchange.isAnswering ? "the operator did not read the answer" : "the operator asked nothing"
        }
    }
}

/// Writing, refusing, and everything that ends a connection.
extension ServerConnection {
    func write(_ message: ControllerMessage) {
        guard case .agent = phase else { return }
        // Each waiting report with an old version asks for the assignment again, but the connection is reliable.
        if case .assignment(let assignment) = message, assignment.checks.count > Self.maxRepeatedChecks {
            let identity: (UInt64, Int) = (assignment.version, assignment.checks.count)
            guard Swift.exchange(&lastAssignment, with: identity) != identity else { return }
        }
        context?.write(wrapOutboundOut(.controller(message)), promise: nil)
        // A large batch must not accumulate unchecked.
        if context?.channel.isWritable == false { flush() }
    }

    /// A larger assignment is sent only once.
    private static let maxRepeatedChecks: Int = 64

    /// Sends written data, and disconnects a peer that does not read.
    func flush() {
        context?.flush()
        guard let context, !context.channel.isWritable else { return }
        cutOff("more than \(server.configuration.maxUnsentBytes) bytes wait for the peer, which does not read")
    }

    func resumeReading() { frames.resume() }

    /// Answers an invalid frame. The connection goes on.
    func refuse(_ refusal: Refusal) {
        log("a frame was refused", refusal)
        context?.write(wrapOutboundOut(.controller(.refusal(refusal))), promise: nil)
        flush()
    }

    /// Sends the peer the reason, and closes.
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

    private func cutOff(_ reason: String) {
        end(with: Refusal(.tooSlow, reason))
    }

    func closeIfRevoked(by tls: TLSContext) {
        guard let certificate, tls.isRevoked(certificate) else { return }
        end(with: .revoked)
        reportCertificate(.revoked)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        switch error {
        case let fault as FrameFault: refused(fault)
        case let refusal as Refusal: log("a message cannot be sent", refusal)
        case let error as TLSError:
            endReason = endReason ?? error.message
            if let refused = error.refused { reportCertificate(refused.fault, of: refused.uris) }
        case let error:
            endReason = endReason ?? "\(NetworkFailure(error))"
            context.close(promise: nil)
        }
    }

    /// The response was sent and, where necessary, the connection is being closed.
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
            return logRejectedPeer(reason)
        case .agentWithoutHello: break
        case .agent(let peer, _): server.hub.leave(peer, reason: reason)
        case .operator(let name, _): server.hub.leave(name, id, on: loop, reason: reason)
        case .ended: return
        }
        server.logger.info("a connection ended", metadata: metadata(["reason": "\(reason)"]))
        phase = .ended
    }

    /// The address in its familiar form: a dual-stack server sees `192.0.2.10` as `::ffff:192.0.2.10`.
    private var peerHost: String? {
        guard let host = context?.remoteAddress?.ipAddress else { return nil }
        return host.utf8.contains(UInt8(ascii: ".")) ? String(host.trimmingPrefix("::ffff:")) : host
    }

    private func logRejectedPeer(_ reason: String) {
        let address = peerHost ?? "unknown"
        server.rejectedConnections.note(address: address, peer: certificate?.uris.first, reason: reason)
    }

    private func log(_ text: Logger.Message, _ refusal: Refusal) {
        let details: Logger.Metadata = ["code": "\(refusal.code.rawValue)", "message": "\(refusal.message)"]
        server.logger.warning(text, metadata: metadata(details))
    }

    private func metadata(_ details: Logger.Metadata) -> Logger.Metadata {
        var all = details
        all["connection"] = "\(id)"
        if let uri = certificate?.uris.first { all["peer"] = "\(uri)" }
        if let host = peerHost, let port = context?.remoteAddress?.port {
            all["address"] = "\(NetworkAddress(host: host, port: port))"
        }
        return all
    }
}

extension Refusal {
    static var revoked: Refusal { Refusal(.wrongIdentity, "the certificate is revoked; issue a new one") }

    fileprivate static func otherProcess(_ named: ProcessNumber, than process: ProcessNumber) -> Refusal {
        Refusal(.outOfOrder, "the message is of process \(named), but process \(process) has said hello; reconnect")
    }

    static func expired(_ certificate: Certificate) -> Refusal {
        Refusal(.wrongIdentity, "the certificate expired at \(certificate.notAfter); issue a new one")
    }
}

extension AgentMessage {
    /// The process that sent the message, as the message says.
    fileprivate var process: ProcessNumber? {
        switch self {
        case .hello(let hello): hello.process
        case .report(let report): report.process
        case .bye(let bye): bye.process
        case .hookOutput, .hookStatus: nil
        }
    }
}
