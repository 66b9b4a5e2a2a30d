import Glibc
import NIOCore
import NIOHTTP1
import NIOPosix
import Ports
import TLS

/// Answers requests of HTTP/1.1. Connections, bodies and waits are bounded.
package final class WebServer: Sendable {
    package struct Request: Sendable {
        /// Such as `GET`.
        package var method: String
        /// Path and query.
        package var target: String
        /// By their names in lower case; the values of one name have a comma between them.
        package var headers: [String: String] = [:]
        package var body: [UInt8] = []
        /// The IP address that it has come from.
        package var peer = ""
    }

    package struct Reply: Sendable {
        package var status: Int
        package var contentType: String
        package var headers: [String: String]
        package var body: String
        /// Streams the body until this returns `nil`. The next chunk is requested once the last was sent, so a slow
        /// reader costs no memory.
        package var more: (@Sendable () async -> String?)?

        package init(
            status: Int,
            contentType: String = "text/plain; charset=utf-8",
            headers: [String: String] = [:],
            body: String
        ) {
            self.status = status
            self.contentType = contentType
            self.headers = headers
            self.body = body
        }

        /// In plain text.
        package init(refusing fault: RequestFault) {
            let status =
                switch fault {
                case .bodyTooLarge: 413
                case .headTooLarge: 431
                case .malformed: 400
                }
            self.init(status: status, body: "\(fault)\n")
        }
    }

    /// Runs on the event loop, which it must not hold up. The reply belongs to the same loop.
    package typealias Answer = @Sendable (Request, any EventLoop) -> EventLoopFuture<Reply>

    package typealias Refusal = @Sendable (RequestFault) -> Reply

    private let listener: any Channel

    private init(_ listener: any Channel) { self.listener = listener }

    /// - Parameters:
    ///   - host: an IP address of this host.
    ///   - port: 0 for any free one.
    ///   - maxConnections: beyond these, a new one replaces an idle one (``ConnectionLimit``).
    ///   - maxFromOneAddress: the same for those of one peer.
    ///   - maxBodySize: a connection that sends more gets an error, and is closed.
    ///   - tls: what encrypts new connections; `nil` for plain HTTP.
    ///   - group: where it runs.
    ///   - refusal: answers a request that is too large or malformed.
    ///   - answer: answers each request.
    /// - Returns: the server, which runs until it is closed.
    /// - Throws: ``ListeningFailure`` when the port cannot be used.
    package static func listen(
        host: String,
        port: Int,
        maxConnections: Int,
        maxFromOneAddress: Int = .max,
        maxBodySize: Int,
        tls: ReloadableTLS? = nil,
        group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton,
        refusal: @escaping Refusal = { Reply(refusing: $0) },
        answer: @escaping Answer
    ) async throws(ListeningFailure) -> WebServer {
        let limit = ConnectionLimit(total: maxConnections, perAddress: maxFromOneAddress)
        let bootstrap = ServerBootstrap(group: group)
            .serverChannelOption(.backlog, value: 64)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let slot: ConnectionLimit.Slot = try limit.admit(channel)
                    let pipeline = channel.pipeline.syncOperations
                    if let tls { try pipeline.addHandler(TLSHandler(context: tls.newest, role: .server)) }
                    var limits = NIOHTTPDecoderLimitConfiguration()
                    limits.maxHeaderListSize = maxHeadSize
                    try pipeline.configureHTTPServerPipeline(
                        withErrorHandling: false,
                        withEncoderConfiguration: .init(),
                        withDecoderLimitConfiguration: limits
                    )
                    try pipeline.addHandler(
                        RequestHandler(slot: slot, maxBodySize: maxBodySize, refusal: refusal, answer: answer)
                    )
                }
            }
        // The system's resolver refuses `::` if no interface has IPv6.
        let address = try? SocketAddress(ipAddress: host, port: port)
        do {
            return WebServer(
                try await (address.map { bootstrap.bind(to: $0) } ?? bootstrap.bind(host: host, port: port)).get()
            )
        } catch {
            throw ListeningFailure(error)
        }
    }

    /// Space for the cookies of other programs and proxies on the same host.
    fileprivate static let maxHeadSize = 64 * 1024

    package var port: Int { listener.localAddress?.port ?? 0 }

    /// Serves until the task is cancelled.
    package func run() async {
        await withTaskCancellationHandler {
            _ = try? await listener.closeFuture.get()
        } onCancel: {
            listener.close(promise: nil)
        }
    }

    package func close() async { try? await listener.close() }
}

/// Why a program cannot listen: what happened, and what to do about it.
package struct ListeningFailure: Error, CustomStringConvertible {
    package let description: String

    init(_ error: any Error) {
        description =
            switch (error as? IOError)?.errnoCode {
            case EADDRINUSE: "another program listens there already: stop it, or choose another port"
            case EADDRNOTAVAIL: "this host has no such address: write one that it has"
            case EACCES: "this user may not: ports below 1024 need CAP_NET_BIND_SERVICE"
            case _: "\(error)"
            }
    }
}

/// Answers the requests of one connection, and closes it after a while without one.
private final class RequestHandler: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    private let slot: ConnectionLimit.Slot
    private let maxBodySize: Int
    private let refusal: WebServer.Refusal
    private let answer: WebServer.Answer
    /// After a refusal, all further input is discarded.
    private var hasRefused = false
    private var head: HTTPRequestHead?
    private var body: [UInt8] = []
    private var timer: Scheduled<Void>?

    init(
        slot: ConnectionLimit.Slot,
        maxBodySize: Int,
        refusal: @escaping WebServer.Refusal,
        answer: @escaping WebServer.Answer
    ) {
        self.slot = slot
        self.maxBodySize = maxBodySize
        self.refusal = refusal
        self.answer = answer
    }

    func channelActive(context: ChannelHandlerContext) {
        restartTimer(context)
        context.fireChannelActive()
    }

    func channelInactive(context: ChannelHandlerContext) {
        timer?.cancel()
        context.fireChannelInactive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !hasRefused else { return }
        switch unwrapInboundIn(data) {
        case .head(let head): (self.head, body) = (head, [])
        case .body(let bytes):
            guard body.count + bytes.readableBytes <= maxBodySize else {
                return refuse(.bodyTooLarge(limit: maxBodySize), context)
            }
            body += bytes.readableBytesView
        case .end:
            guard let head else { return }
            let headers = Dictionary(head.headers.map { ($0.name.lowercased(), $0.value) }) { "\($0), \($1)" }
            let request = WebServer.Request(
                method: head.method.rawValue,
                target: head.uri,
                headers: headers,
                body: body,
                peer: context.remoteAddress?.ipAddress ?? ""
            )
            slot.markBusy()
            restartTimer(context)
            answer(request, context.eventLoop).assumeIsolated().whenComplete { [self] result in
                let reply = try? result.get()
                restartTimer(context)
                respond(to: head, with: reply ?? WebServer.Reply(status: 500, body: "no answer\n"), context)
            }
        }
    }

    /// NIO holds a parser's error back until the response to the request before it is complete.
    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard let error = error as? HTTPParserError else { return context.close(promise: nil) }
        refuse(error == .headerOverflow ? .headTooLarge(limit: WebServer.maxHeadSize) : .malformed, context)
    }

    /// The connection lingers: closing it while the client still sends would reset it, and the client would lose the
    /// response.
    private func refuse(_ fault: RequestFault, _ context: ChannelHandlerContext) {
        guard !hasRefused else { return }
        (hasRefused, body) = (true, [])
        let reply = refusal(fault)
        writeHead(of: reply, isStream: false, staysOpen: false, context)
        context.write(part(reply.body), promise: nil)
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
        restartTimer(context, in: Self.linger)
    }

    private func respond(to request: HTTPRequestHead, with reply: WebServer.Reply, _ context: ChannelHandlerContext) {
        let more = request.method == .HEAD ? nil : reply.more
        let staysOpen = request.isKeepAlive && more == nil
        writeHead(of: reply, isStream: more != nil, staysOpen: staysOpen, context)
        if let more { return send(reply.body, then: more, context) }
        if request.method != .HEAD { context.write(part(reply.body), promise: nil) }
        end(staysOpen: staysOpen, context)
    }

    private func writeHead(of reply: WebServer.Reply, isStream: Bool, staysOpen: Bool, _ context: ChannelHandlerContext)
    {
        var head = HTTPResponseHead(version: .http1_1, status: HTTPResponseStatus(statusCode: reply.status))
        head.headers = [
            "content-type": reply.contentType, "cache-control": "no-store",
            "connection": staysOpen ? "keep-alive" : "close",
        ]
        if !isStream { head.headers.add(name: "content-length", value: "\(reply.body.utf8.count)") }
        for (name, value) in reply.headers.sorted(by: <) { head.headers.add(name: name, value: value) }
        context.write(wrapOutboundOut(.head(head)), promise: nil)
    }

    private func send(
        _ piece: String,
        then more: @escaping @Sendable () async -> String?,
        _ context: ChannelHandlerContext
    ) {
        let loop = context.eventLoop
        let next = context.writeAndFlush(part(piece)).flatMap { loop.makeFutureWithTask { await more() } }
        next.assumeIsolated().whenSuccess { [self] piece in
            guard context.channel.isActive else { return }
            restartTimer(context)
            if let piece { send(piece, then: more, context) } else { end(staysOpen: false, context) }
        }
    }

    private func part(_ text: String) -> NIOAny { wrapOutboundOut(.body(.byteBuffer(ByteBuffer(string: text)))) }

    private func end(staysOpen: Bool, _ context: ChannelHandlerContext) {
        // Before the write, which releases the next pipelined request.
        slot.markIdle()
        let written = context.writeAndFlush(wrapOutboundOut(.end(nil)))
        guard !staysOpen else { return }
        let channel = context.channel
        written.whenComplete { _ in channel.close(promise: nil) }
    }

    /// One limit for idle connections, for requests that trickle in, and for responses.
    private func restartTimer(_ context: ChannelHandlerContext, in wait: TimeAmount = RequestHandler.longestWait) {
        timer?.cancel()
        let channel = context.channel
        timer = context.eventLoop.scheduleTask(in: wait) { channel.close(promise: nil) }
    }

    private static let longestWait = TimeAmount.seconds(30)
    private static let linger = TimeAmount.seconds(2)
}
