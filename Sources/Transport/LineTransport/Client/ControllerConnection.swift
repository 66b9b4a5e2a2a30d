import AgentProtocol
import Cryptography
import Domain
import NIOCore
import Ports
import TLS

/// One connection to a controller: says hello, passes on received messages, and sends pending ones.
///
/// It belongs to one event loop.
final class ControllerConnection: ChannelInboundHandler {
    typealias InboundIn = ProtocolFrame
    typealias OutboundOut = ProtocolFrame

    private let connector: ControllerConnector
    let parts: ClientParts
    private let frames: FrameHandler
    /// The certificate that this side presents.
    private let own: Certificate?
    private let openedAt: Timestamp
    private(set) var context: ChannelHandlerContext?
    private(set) var certificate: Certificate?
    /// Set while the connection is announced.
    private var controller: ControllerID?
    /// Why the connection ends; the first reason counts.
    private var endReason: String?
    private var isProven = false
    private var isWanted = false
    private var lastSign = NIODeadline.now()
    private var silenceTimer: Scheduled<Void>?
    private var expiryTimer: Scheduled<Void>?

    init(connector: ControllerConnector, parts: ClientParts, frames: FrameHandler, presenting own: Certificate?) {
        self.own = own
        openedAt = parts.clock.now.wall
        self.connector = connector
        self.parts = parts
        self.frames = frames
    }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }
    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    func channelActive(context: ChannelHandlerContext) {
        isWanted = connector.opened(self)
        if isWanted { context.fireChannelActive() } else { context.close(promise: nil) }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard isWanted, let completed = event as? TLSHandshakeCompleted else {
            return context.fireUserInboundEventTriggered(event)
        }
        do throws(Refusal) {
            try greet(completed)
        } catch {
            leave(error)
        }
    }

    /// Trusts only the certificate, because the address may lead anywhere.
    private func greet(_ completed: TLSHandshakeCompleted) throws(Refusal) {
        certificate = completed.peer
        let found = try ControllerID(of: completed, cluster: parts.configuration.cluster)
        guard parts.directory.enter(found, by: connector.index) else {
            throw Refusal(
                .wrongIdentity,
                "two addresses lead to the controller \(found); correct the list of controllers"
            )
        }
        controller = found
        // This ordering ensures that a concurrently changed hello is sent either way. Messages are sent on a later
        // event loop tick.
        connector.acceptMessages()
        context?.writeAndFlush(wrapOutboundOut(frame(of: .hello(parts.introduction.hello))), promise: nil)
        lastSign = .now()
        watchForSilence()
        push(.connected(found))
        watchForExpiry()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard let controller else { return }
        lastSign = .now()
        switch unwrapInboundIn(data) {
        case .controller(let message):
            note(message)
            push(.received(controller, message))
        case .agent, .chunk, .renewal:
            leave(Refusal(.wrongIdentity, "a controller may not send this frame to an agent"))
        }
    }

    private func note(_ message: ControllerMessage) {
        switch message {
        case .ack, .assignment, .hookOrder, .hookStop:
            // An earlier refusal did not end the connection.
            endReason = nil
            guard !isProven else { return }
            isProven = true
            connector.proven()
        case .refusal(let refusal):
            endReason = "\(refusal.message) (\(refusal.code.rawValue))"
            if refusal.code == .replaced { connector.replaced() }
        }
    }

    private func push(_ event: ControllerLinkEvent) {
        guard !parts.inbox.push(event, from: connector.source, for: connector) else { return }
        frames.pause()
    }
}

// MARK: - Sending

extension ControllerConnection {
    func sendWaiting() {
        guard let context, controller != nil else { return }
        while context.channel.isWritable, let message = connector.nextMessage() {
            context.writeAndFlush(wrapOutboundOut(frame(of: message)), promise: nil)
        }
    }

    /// An agent that listens on all addresses advertises the one by which it reaches the controller.
    private func frame(of message: AgentMessage) -> ProtocolFrame {
        guard case .hello(var hello) = message, let address = hello.guarantorAddress.flatMap({ NetworkAddress($0) }),
            address.reachable == nil, let own = context?.localAddress?.ipAddress
        else { return .agent(message) }
        hello.guarantorAddress = NetworkAddress(host: own, port: address.port).description
        return .agent(.hello(hello))
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable { sendWaiting() }
        context.fireChannelWritabilityChanged()
    }

    func resumeReading() { frames.resume() }
}

// MARK: - Ending

extension ControllerConnection {
    /// Sends pending messages and closes. The future completes when the connection has ended.
    func finish() -> EventLoopFuture<Void>? {
        sendWaiting()
        endReason = endReason ?? "this agent closes its connections"
        return context?.close()
    }

    /// Whether this side has a newer certificate, or the controller should have one by now.
    var isOutdated: Bool {
        guard let certificate else { return false }
        return own != parts.tls.current.certificate
            || certificate.isOverdueForRenewal(at: parts.clock.now.wall)
                && !certificate.isOverdueForRenewal(at: openedAt)
    }

    func closeToReconnect() {
        endReason = "reconnecting with current certificates"
        _ = finish()
    }

    func closeIfRevoked(by tls: TLSContext) {
        guard let certificate, tls.isRevoked(certificate) else { return }
        leave(.revoked)
    }

    func leave(_ refusal: Refusal) {
        endReason = endReason ?? refusal.message
        context?.writeAndFlush(wrapOutboundOut(.controller(.refusal(refusal))), promise: nil)
        context?.close(promise: nil)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        switch error {
        case let fault as FrameFault where !fault.endsConnection: log(fault.refusal)
        case let fault as FrameFault: endReason = endReason ?? fault.refusal.message
        case let refusal as Refusal: log(refusal)
        case let error as TLSError: endReason = endReason ?? error.message
        case let error:
            endReason = endReason ?? "\(NetworkFailure(error))"
            context.close(promise: nil)
        }
    }

    private func log(_ refusal: Refusal) {
        parts.logger.warning(
            "a frame was refused",
            metadata: ["address": "\(connector.address)", "message": "\(refusal.message)"]
        )
    }

    func channelInactive(context: ChannelHandlerContext) {
        silenceTimer?.cancel()
        expiryTimer?.cancel()
        let reason = endReason ?? "the controller closed the connection"
        if let controller {
            parts.directory.leave(controller, by: connector.index)
            push(.disconnected(controller, reason: reason))
            self.controller = nil
        }
        connector.ended(self, reason)
        context.fireChannelInactive()
    }

    private func watchForSilence() {
        let limit = TimeAmount(parts.configuration.controllerSilence)
        silenceTimer = context?.eventLoop.assumeIsolated().scheduleTask(deadline: lastSign + limit) { [weak self] in
            self?.judgeSilence(limit)
        }
    }

    private func judgeSilence(_ limit: TimeAmount) {
        guard lastSign + limit <= .now() else { return watchForSilence() }
        leave(Refusal(.tooSlow, "the controller sent nothing for \(parts.configuration.controllerSilence.text)"))
    }
}

/// Disconnects from a controller whose certificate expires while the connection is open: a new connection would be
/// refused too.
extension ControllerConnection {
    func watchForExpiry() {
        guard let context, let certificate else { return }
        let rest = certificate.notAfter - parts.clock.now.wall
        guard rest >= .zero else { return leave(.expired(certificate)) }
        let wait = CertificateWatch.wait(for: rest)
        expiryTimer = context.eventLoop.assumeIsolated().scheduleTask(in: wait) { [weak self] in
            self?.watchForExpiry()
        }
    }
}

extension ControllerID {
    /// Reads the controller's id from the peer's certificate.
    init(of completed: TLSHandshakeCompleted, cluster: String) throws(Refusal) {
        let identity = try PeerIdentity(uris: completed.peerURIs, cluster: cluster)
        guard case .controller(let id) = identity else {
            throw Refusal(.wrongIdentity, "the peer is \(identity.uri(cluster: cluster)), not a controller")
        }
        self = id
    }
}

/// Pending messages to one controller. Only the newest report and hello are kept, and a hook's output is dropped first.
struct AgentOutbox {
    private var messages: [AgentMessage] = []
    private var report: AgentReport?
    /// Closed while there is no connection: nothing waits for a controller that is not connected.
    private(set) var isOpen = false

    /// Returns whether it was taken.
    mutating func add(_ message: AgentMessage) -> Bool {
        guard isOpen else { return false }
        switch message {
        case .report(let newer): report = newer
        case .hello:
            // On a slow link, a backlog of them would hold up the reports that renew leases.
            guard let older = messages.firstIndex(where: { if case .hello = $0 { true } else { false } }) else {
                fallthrough
            }
            messages[older] = message
        case .hookOutput, .hookStatus, .bye:
            if messages.count >= Self.maxMessages { evict() }
            messages.append(message)
        }
        return true
    }

    mutating func open() { isOpen = true }

    mutating func close() { self = AgentOutbox() }

    /// The next message: results of hooks go before the report that follows them.
    mutating func next() -> AgentMessage? {
        if !messages.isEmpty { return messages.removeFirst() }
        defer { report = nil }
        return report.map { .report($0) }
    }

    private mutating func evict() {
        let output = messages.firstIndex { if case .hookOutput = $0 { true } else { false } }
        messages.remove(at: output ?? 0)
    }

    /// Some seconds of a hook that prints much.
    private static let maxMessages = 256
}
