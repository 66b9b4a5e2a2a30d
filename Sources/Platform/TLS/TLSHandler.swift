import Cryptography
import Domain
import NIOCore

/// Adds TLS between the network and the next handlers, on either side of a connection.
///
/// It must be the first handler of the pipeline. It fires ``TLSHandshakeCompleted`` once, where peers show certificates, and every
/// failure as a ``TLSError`` through `errorCaught`, after which it closes the channel itself. `close` first sends close_notify and
/// waits for the peer's answer, `closeTimeout` at most. Data that are written before the end of the handshake are kept,
/// ``largestPending`` bytes at most. Decrypted bytes are passed on as soon as they arrive, so the buffers are limited
/// by what one read of the channel takes, and back-pressure works as without TLS.
package final class TLSHandler: ChannelDuplexHandler {
    package typealias InboundIn = ByteBuffer
    package typealias InboundOut = ByteBuffer
    package typealias OutboundIn = ByteBuffer
    package typealias OutboundOut = ByteBuffer

    /// The most that is kept until the end of the handshake: one chunked request body fits.
    package static let largestPending = 256 << 10
    /// The most that libssl may send by itself, for requests for new keys, while the peer does not read.
    static let largestUnreadAnswers = 64 << 10

    /// The state of the connection.
    enum Phase {
        /// Not connected yet. → `handshaking`, `ended`
        case waiting
        /// → `open`, `ending`, `ended`
        case handshaking
        /// → `ending`, `ended`
        case open
        /// close_notify or an alert is being sent, and the peer has a short time to close. → `ended`
        case ending(isFailed: Bool)
        case ended
    }

    private let session: TLSSession
    private let handshakeTimeout: TimeAmount
    private let closeTimeout: TimeAmount
    private var phase = Phase.waiting
    private var timer: Scheduled<Void>?
    /// Completes when the channel has closed.
    private var closing: EventLoopPromise<Void>?
    private var pending: [(bytes: ByteBuffer, promise: EventLoopPromise<Void>?)] = []
    private var pendingBytes = 0
    private var isFlushWanted = false
    /// Whether the next handlers asked for bytes and have got none since.
    private var isReadOwed = false
    private var unreadAnswers = 0

    /// Prepares one connection.
    ///
    /// - Throws: ``TLSError`` with the code `configuration` when the context does not suit the role.
    package init(
        context: TLSContext,
        role: TLSRole,
        handshakeTimeout: TimeAmount = .seconds(10),
        closeTimeout: TimeAmount = .seconds(1)
    ) throws(TLSError) {
        session = try TLSSession(context: context, role: role)
        self.handshakeTimeout = handshakeTimeout
        self.closeTimeout = closeTimeout
    }
}

// MARK: - From the network

extension TLSHandler {
    package func handlerAdded(context: ChannelHandlerContext) {
        if context.channel.isActive { start(context) }
    }

    package func handlerRemoved(context: ChannelHandlerContext) {
        timer?.cancel()
        failPending(with: ChannelError.ioOnClosedChannel)
        closing?.fail(ChannelError.alreadyClosed)
        closing = nil
    }

    package func channelActive(context: ChannelHandlerContext) {
        start(context)
        context.fireChannelActive()
    }

    private func start(_ context: ChannelHandlerContext) {
        guard case .waiting = phase else { return }
        phase = .handshaking
        schedule(handshakeTimeout, context) { [unowned self] context in
            end(context, with: TLSError(.timedOut, "the TLS handshake was not done within \(handshakeTimeout.text)"))
        }
        shakeHands(context)
        // The next handlers may not read before the end of the handshake.
        context.read()
    }

    package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        switch phase {
        case .waiting, .handshaking:
            session.wire.receive(&bytes)
            shakeHands(context)
        case .open:
            session.wire.receive(&bytes)
            decrypt(context)
        case .ending(isFailed: false):
            session.wire.receive(&bytes)
            awaitCloseNotify(context)
        case .ending(isFailed: true), .ended:
            return
        }
    }

    private func shakeHands(_ context: ChannelHandlerContext) {
        do throws(TLSError) {
            let isDone = try session.handshake()
            let isPeerKnown = session.context.configuration.trust != .everyone
            let completed = isDone && isPeerKnown ? try session.completed() : nil
            sendWire(context)
            guard isDone else { return }
            timer?.cancel()
            phase = .open
            // Kept data go first: the event may make the next handlers write more.
            sendPending(context)
            if let completed { context.fireUserInboundEventTriggered(completed) }
            decrypt(context)
        } catch {
            end(context, with: error)
        }
    }

    private func decrypt(_ context: ChannelHandlerContext) {
        guard case .open = phase else { return }
        // Space for all of it, and for libssl to find that there is no more.
        let capacity = session.wire.inbound.readableBytes + 512
        var plaintext = context.channel.allocator.buffer(capacity: capacity)
        let readEnd = session.read(into: &plaintext)
        if readEnd == .wantsMore { sendAnswers(context) }
        if plaintext.readableBytes > 0 {
            isReadOwed = false
            context.fireChannelRead(wrapInboundOut(plaintext))
        }
        // The next handlers may have closed the channel by now.
        guard case .open = phase else { return }
        switch readEnd {
        case .wantsMore: return
        case .closed: answerCloseNotify(context)
        case .failed(let error): end(context, with: error)
        }
    }

    package func channelReadComplete(context: ChannelHandlerContext) {
        context.fireChannelReadComplete()
        switch phase {
        case .waiting, .ended: return
        // No other handler reads on behalf of this one.
        case .handshaking, .ending: context.read()
        case .open: if isReadOwed { context.read() }
        }
    }

    package func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable { unreadAnswers = 0 }
        context.fireChannelWritabilityChanged()
    }

    package func channelInactive(context: ChannelHandlerContext) {
        switch phase {
        case .waiting, .handshaking:
            end(context, with: TLSError(.closed, "the peer closed the connection before the TLS handshake was done"))
        case .open:
            let text = "the connection ended without close_notify: the received data may be incomplete"
            end(context, with: TLSError(.truncated, text))
        case .ending, .ended:
            break
        }
        hasEnded()
        context.fireChannelInactive()
    }

    package func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        // With half closure the channel stays open, but TLS ends even without close_notify.
        if let event = event as? ChannelEvent, event == .inputClosed { inputClosed(context) }
        context.fireUserInboundEventTriggered(event)
    }

    package func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // The failure of the network says more than the truncation that follows from it.
        switch phase {
        case .waiting, .handshaking, .open: phase = .ending(isFailed: true)
        case .ending, .ended: break
        }
        timer?.cancel()
        failPending(with: error)
        context.fireErrorCaught(error)
        finish(context)
    }

    /// Data that libssl sends by itself while it reads: new keys that the peer requested.
    private func sendAnswers(_ context: ChannelHandlerContext) {
        guard let answer = session.wire.takeOutbound() else { return }
        unreadAnswers += context.channel.isWritable ? 0 : answer.readableBytes
        context.writeAndFlush(wrapOutboundOut(answer), promise: nil)
        guard unreadAnswers > Self.largestUnreadAnswers else { return }
        end(context, with: TLSError(.protocolViolation, "the peer asks for new keys and does not read the answers"))
    }
}

// MARK: - To the network

extension TLSHandler {
    package func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        let bytes = unwrapOutboundIn(data)
        switch phase {
        case .waiting, .handshaking: keep(bytes, promise)
        case .open: encrypt(bytes, promise, context)
        case .ending, .ended: promise?.fail(ChannelError.ioOnClosedChannel)
        }
    }

    package func flush(context: ChannelHandlerContext) {
        isFlushWanted = !pending.isEmpty
        context.flush()
    }

    package func read(context: ChannelHandlerContext) {
        isReadOwed = true
        context.read()
    }

    private func keep(_ bytes: ByteBuffer, _ promise: EventLoopPromise<Void>?) {
        guard pendingBytes + bytes.readableBytes <= Self.largestPending else {
            let limit = Self.largestPending
            promise?.fail(TLSError(.overflow, "more than \(limit) bytes to send before the TLS handshake was done"))
            return
        }
        pendingBytes += bytes.readableBytes
        pending.append((bytes, promise))
    }

    private func sendPending(_ context: ChannelHandlerContext) {
        let kept = pending
        pending = []
        pendingBytes = 0
        for (bytes, promise) in kept { write(context: context, data: wrapOutboundOut(bytes), promise: promise) }
        if isFlushWanted { context.flush() }
    }

    /// Bytes are encrypted at once and not at the flush, so that the channel counts them for back-pressure.
    private func encrypt(_ bytes: ByteBuffer, _ promise: EventLoopPromise<Void>?, _ context: ChannelHandlerContext) {
        do throws(TLSError) {
            try session.write(bytes)
            context.write(wrapOutboundOut(session.wire.takeOutbound() ?? ByteBuffer()), promise: promise)
        } catch {
            promise?.fail(error)
            end(context, with: error)
        }
    }

    private func sendWire(_ context: ChannelHandlerContext) {
        guard let bytes = session.wire.takeOutbound() else { return }
        context.writeAndFlush(wrapOutboundOut(bytes), promise: nil)
    }

    private func failPending(with error: any Error) {
        let kept = pending
        pending = []
        pendingBytes = 0
        for (_, promise) in kept { promise?.fail(error) }
    }
}

/// Everything that ends a connection.
extension TLSHandler {
    package func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        guard mode == .all else {
            promise?.fail(ChannelError.operationUnsupported)
            return
        }
        switch phase {
        case .waiting, .handshaking:
            phase = .ended
            timer?.cancel()
            failPending(with: ChannelError.ioOnClosedChannel)
            context.close(promise: promise)
        case .open:
            closing = promise
            session.sendCloseNotify()
            awaitEnd(context, isFailed: false)
        case .ending:
            addToClosing(promise)
        case .ended:
            context.close(promise: promise)
        }
    }

    /// Reports a failure, sends the peer an alert about it, and closes.
    func end(_ context: ChannelHandlerContext, with error: TLSError) {
        timer?.cancel()
        phase = .ending(isFailed: true)
        failPending(with: error)
        let hasAlert = context.channel.isActive && sendAlert(context)
        context.fireErrorCaught(error)
        // The peer has closed, or neither side has anything to send.
        guard hasAlert else { return finish(context) }
        awaitEnd(context, isFailed: true)
        // The peer sees the end at once. This side stays open for a moment: closing a socket with unread bytes resets
        // the connection, and the peer would lose the alert with the reason.
        context.close(mode: .output, promise: nil)
    }

    private func sendAlert(_ context: ChannelHandlerContext) -> Bool {
        guard let alert = session.wire.takeOutbound() else { return false }
        context.writeAndFlush(wrapOutboundOut(alert), promise: nil)
        return true
    }

    /// Waits a short time for the peer to close.
    private func awaitEnd(_ context: ChannelHandlerContext, isFailed: Bool) {
        phase = .ending(isFailed: isFailed)
        sendWire(context)
        schedule(closeTimeout, context) { [unowned self] context in finish(context) }
        context.read()
    }

    /// Looks for the peer's close_notify after bytes that are no longer needed.
    private func awaitCloseNotify(_ context: ChannelHandlerContext) {
        guard case .ending(isFailed: false) = phase else { return }
        var unwanted = ByteBuffer()
        switch session.read(into: &unwanted) {
        case .wantsMore: return
        case .closed: finish(context)
        case .failed(let error):
            // A server may refuse the client's certificate only now (RFC 8446, 4.4).
            context.fireErrorCaught(error)
            finish(context)
        }
    }

    /// The peer sent close_notify first: answer it and close.
    private func answerCloseNotify(_ context: ChannelHandlerContext) {
        phase = .ending(isFailed: false)
        session.sendCloseNotify()
        sendWire(context)
        finish(context)
    }

    private func inputClosed(_ context: ChannelHandlerContext) {
        switch phase {
        case .waiting, .ended: return
        case .handshaking:
            end(context, with: TLSError(.closed, "the peer closed the connection before the TLS handshake was done"))
        case .open:
            let text = "the connection ended without close_notify: the received data may be incomplete"
            end(context, with: TLSError(.truncated, text))
        case .ending: finish(context)
        }
    }

    func finish(_ context: ChannelHandlerContext) {
        if case .ended = phase { return }
        phase = .ended
        timer?.cancel()
        let promise = closing
        closing = nil
        context.close(promise: promise)
    }

    private func hasEnded() {
        phase = .ended
        timer?.cancel()
        closing?.succeed()
        closing = nil
    }

    private func addToClosing(_ promise: EventLoopPromise<Void>?) {
        guard let promise else { return }
        if let closing { closing.futureResult.cascade(to: promise) } else { closing = promise }
    }

    private func schedule(
        _ delay: TimeAmount,
        _ context: ChannelHandlerContext,
        _ body: @escaping (ChannelHandlerContext) -> Void
    ) {
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: delay) { body(context) }
    }
}

extension TimeAmount {
    var text: String { "\(nanoseconds / 1_000_000) ms" }
}

/// The user event that a ``TLSHandler`` fires once, when the handshake is finished.
///
/// On a server, the client's identity is then verified. A client gets the event before the server has checked the
/// client's own certificate (RFC 8446, section 4.4): a refusal then comes as an error after this event.
package struct TLSHandshakeCompleted: Hashable, Sendable {
    /// The peer's verified certificate.
    package let peer: Certificate
    /// The version's name in libssl, for example `TLSv1.3`.
    package let version: String
    /// Problems that were accepted although they should be fixed.
    package let warnings: [TLSWarning]
    /// The server's wall clock at its first message, in whole seconds. Servers of other programs send random times.
    package let serverTime: Timestamp

    /// The peer's identities, for example `spiffe://prod/agent/us-east-1/a1`.
    package var peerURIs: [String] { peer.uris }
}
