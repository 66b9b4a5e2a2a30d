import Cryptography
import NIOCore
import NIOHTTP1
import TLS

/// One connection to a web server, from connect to close. It carries one exchange at a time.
///
/// Its owner sends a request with ``send(_:_:within:)``, waits for the response's ``head()``, and reads the body with
/// ``next()`` until that returns `nil`. Then the connection can carry another request if ``isReusable``. When the
/// connection ends, the calls that are waiting fail.
///
/// Nothing is read before there is a request, because some servers answer as soon as a client connects.
final class WebConnection: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart
    typealias OutboundOut = HTTPClientRequestPart

    struct Head: Sendable {
        let status: Int
        let headers: HTTPHeaders
        /// From sending the request to the first byte of the response.
        let firstByte: Duration
    }

    /// How far the exchange has come.
    struct Progress: Sendable {
        /// How long the TLS handshake took.
        var handshake: Duration?
        var peer: Certificate?
        /// The request was sent, so the server may have acted on it.
        var isSent = false
    }

    private typealias Request = (head: HTTPRequestHead, body: [UInt8])

    private let loop: any EventLoop
    private let tls: TLSHandler?
    private var context: ChannelHandlerContext?
    private(set) var progress = Progress()
    private var handshakeStart = ContinuousClock.now
    /// The request to send after the TLS handshake.
    private var pending: Request?
    private var sentAt = ContinuousClock.now
    private var arrived: Head?
    /// Received parts of the body that the owner has not read yet.
    private var body = ByteBuffer()
    private var isAnswered = true
    private var keepsAlive = false
    private var failure: (any Error)?
    private var timer: Scheduled<Void>?

    // The waiting calls; at most one of each.
    private var answering: EventLoopPromise<Head>?
    private var reading: EventLoopPromise<ByteBuffer?>?

    /// No more than this is read before the owner has taken it.
    private static let maxKept = 1 << 20

    /// - Parameters:
    ///   - loop: the channel's.
    ///   - tls: for `https`; not in the pipeline yet.
    init(on loop: any EventLoop, _ tls: TLSHandler?) {
        self.loop = loop
        self.tls = tls
    }

    /// The last response is complete, and the server accepts another request.
    var isReusable: Bool { isAnswered && keepsAlive && failure == nil && body.readableBytes == 0 }

    /// Sends a request, and ends the connection when the response takes longer than the limit.
    func send(_ request: HTTPRequestHead, _ bytes: [UInt8], within limit: Duration) {
        guard let context, failure == nil else { return }
        isAnswered = false
        arrived = nil
        progress.isSent = false
        self.limit(limit)
        if let tls, progress.peer == nil {
            pending = (request, bytes)
            handshakeStart = .now
            do { try context.pipeline.syncOperations.addHandler(tls, position: .first) } catch { end(with: error) }
        } else {
            write((request, bytes), context)
        }
        read(true)
    }

    /// The head of the response, as soon as it has arrived.
    func head() -> EventLoopFuture<Head> {
        if let arrived { return loop.makeSucceededFuture(arrived) }
        if let failure { return loop.makeFailedFuture(failure) }
        return wait(in: \.answering)
    }

    private func write(_ request: Request, _ context: ChannelHandlerContext) {
        progress.isSent = true
        sentAt = .now
        context.write(wrapOutboundOut(.head(request.head)), promise: nil)
        if !request.body.isEmpty {
            context.write(wrapOutboundOut(.body(.byteBuffer(ByteBuffer(bytes: request.body)))), promise: nil)
        }
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
    }

    /// The next bytes of the body; `nil` at its end.
    func next() -> EventLoopFuture<ByteBuffer?> {
        if body.readableBytes > 0 {
            defer {
                body = ByteBuffer()
                read(true)
            }
            return loop.makeSucceededFuture(body)
        }
        if isAnswered { return loop.makeSucceededFuture(nil) }
        if let failure { return loop.makeFailedFuture(failure) }
        return wait(in: \.reading)
    }

    /// Ends the connection after that time, replacing an earlier limit; `nil` removes the limit.
    func limit(_ rest: Duration?) {
        timer?.cancel()
        guard let rest, failure == nil else { return }
        timer = loop.assumeIsolated().scheduleTask(in: .nanoseconds(max(rest, .zero).nanoseconds)) {
            [unowned self] in end(with: TimedOut())
        }
    }

    private func wait<Value>(
        in place: ReferenceWritableKeyPath<WebConnection, EventLoopPromise<Value>?>
    ) -> EventLoopFuture<Value> {
        let promise = loop.makePromise(of: Value.self)
        self[keyPath: place] = promise
        return promise.futureResult
    }

    private func read(_ isWanted: Bool) {
        try? context?.channel.syncOptions?.setOption(.autoRead, value: isWanted)
    }

    /// Only the first reason counts.
    private func end(with error: any Error) {
        guard failure == nil else { return }
        failure = error
        timer?.cancel()
        answering?.fail(error)
        reading?.fail(error)
        (answering, reading) = (nil, nil)
        context?.close(promise: nil)
    }
}

// MARK: - From the network

extension WebConnection {
    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) {
        end(with: ConnectionEnded())
        self.context = nil
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if let completed = event as? TLSHandshakeCompleted {
            progress.handshake = .now - handshakeStart
            progress.peer = completed.peer
            if let pending { write(pending, context) }
            pending = nil
        }
        context.fireUserInboundEventTriggered(event)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head):
            keepsAlive = head.isKeepAlive
            let head = Head(status: Int(head.status.code), headers: head.headers, firstByte: .now - sentAt)
            arrived = head
            answering?.succeed(head)
            answering = nil
        case .body(var bytes):
            if let reading {
                self.reading = nil
                return reading.succeed(bytes)
            }
            body.writeBuffer(&bytes)
            if body.readableBytes > Self.maxKept { read(false) }
        case .end:
            isAnswered = true
            reading?.succeed(nil)
            reading = nil
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // Many servers close without close_notify. The parser, which learns of the end next, knows whether the response
        // is complete.
        if let error = error as? TLSError, error.code == .truncated, !isAnswered { return }
        end(with: error)
    }

    func channelInactive(context: ChannelHandlerContext) {
        end(with: ConnectionEnded())
        context.fireChannelInactive()
    }
}

/// The other side closed the connection.
struct ConnectionEnded: Error {}

/// Completes the line ends in the head of a response where a server writes only line feeds, as scripts do.
///
/// Browsers and curl take such answers (RFC 9112, 2.2); the parser behind this handler does not.
final class BareLineFeeds: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = NIOAny

    private var isInHead = true
    private var isLineEmpty = true
    private var isAfterReturn = false

    /// The next that comes is the head of the response to this.
    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        isInHead = true
        context.write(data, promise: promise)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard isInHead else { return context.fireChannelRead(data) }
        var rest = unwrapInboundIn(data)
        var whole = context.channel.allocator.buffer(capacity: rest.readableBytes)
        while isInHead, let end = rest.readableBytesView.firstIndex(of: Self.lineFeed),
            let line = rest.readSlice(length: end - rest.readerIndex)
        {
            rest.moveReaderIndex(forwardBy: 1)
            note(line)
            whole.writeImmutableBuffer(line)
            whole.writeString(isAfterReturn ? "\n" : "\r\n")
            (isInHead, isLineEmpty, isAfterReturn) = (!isLineEmpty, true, false)
        }
        if isInHead { note(rest) }
        whole.writeImmutableBuffer(rest)
        context.fireChannelRead(wrapInboundOut(whole))
    }

    /// A line may come in several parts.
    private func note(_ part: ByteBuffer) {
        guard let last = part.readableBytesView.last else { return }
        isAfterReturn = last == Self.carriageReturn
        isLineEmpty = isLineEmpty && isAfterReturn && part.readableBytes == 1
    }

    private static let (carriageReturn, lineFeed) = (UInt8(ascii: "\r"), UInt8(ascii: "\n"))
}
