import AgentProtocol
import DNS
import Domain
import NIOCore
import NIOPosix
import Ports
import Synchronization
import TLS

/// Sends a request to a controller on behalf of an operator: one connection, one request, one response.
package struct OperatorClient: Sendable {
    /// A response, and the controller that gave it.
    package struct Reply: Hashable, Sendable {
        package let controller: ControllerID
        package let body: [UInt8]
    }

    /// The cluster to which the controllers' certificates must belong.
    package let cluster: String
    /// The limit for the connection, and again for the handshake; a name is looked up before. After that the next
    /// controller is tried, and the first may be in the dead region. It is long enough for a handshake over 300 ms, and
    /// short enough for interactive use.
    package let connectTimeout: Duration
    /// From the established connection to the end of the response.
    package let answerTimeout: Duration
    private let tls: TLSContext
    private let resolver: HostResolver
    private let group: any EventLoopGroup

    /// A new process remembers no address. If the first name server is lost, the system needs five seconds for each that is silent.
    private static let maxLookupTime = Duration.seconds(30)

    package init(
        cluster: String,
        tls: TLSContext,
        resolver: HostResolver = .shared,
        connectTimeout: Duration = .seconds(2),
        answerTimeout: Duration = .seconds(60),
        on group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton
    ) {
        self.cluster = cluster
        self.tls = tls
        self.connectTimeout = connectTimeout
        self.answerTimeout = answerTimeout
        self.resolver = resolver
        self.group = group
    }

    /// Whether the address of a controller is known within that time. The lookup goes on after it.
    package func finds(_ address: NetworkAddress, within limit: Duration) async -> Bool {
        let found = resolver.resolve(
            address.host,
            port: address.port,
            on: group.next(),
            timeLimit: limit,
            within: limit
        )
        return await (try? found.get()) != nil
    }

    /// Sends the request to one controller.
    ///
    /// - Parameters:
    ///   - body: the request.
    ///   - address: the address of the controller.
    ///   - timeLimit: replaces ``answerTimeout`` if it is shorter.
    /// - Returns: its response.
    /// - Throws: `unavailable` when the request was certainly not sent; `rejected` when it refused, or is not the
    ///   expected peer; `outcomeUnknown` when the request was sent and no response came.
    package func ask(
        _ body: [UInt8],
        at address: NetworkAddress,
        timeLimit: Duration? = nil
    ) async throws(PortError) -> Reply {
        guard body.count <= ProtocolLimits.maxBodySize else {
            throw PortError(.rejected, "a request may have \(ProtocolLimits.maxBodySize) bytes, this has \(body.count)")
        }
        let promise = group.next().makePromise(of: Reply.self)
        let question = PendingRequest(
            address: address,
            cluster: cluster,
            body: body,
            timeout: min(timeLimit ?? answerTimeout, answerTimeout),
            promise: promise
        )
        connect(question)
        return try await reply(to: question)
    }

    private func reply(to question: PendingRequest) async throws(PortError) -> Reply {
        do {
            return try await withTaskCancellationHandler {
                try await question.promise.futureResult.get()
            } onCancel: {
                question.cancel()
            }
        } catch {
            throw error as? PortError ?? PortError(.unavailable, "\(question.address): \(error)")
        }
    }

    private func connect(_ question: PendingRequest) {
        let timeout = TimeAmount(connectTimeout)
        let (loop, address) = (question.promise.futureResult.eventLoop, question.address)
        resolver.connect(to: address.host, port: address.port, lookingUpWithin: Self.maxLookupTime, on: loop) { [tls] in
            ClientBootstrap(group: loop)
                .connectTimeout(timeout)
                .channelOption(.tcpOption(.tcp_nodelay), value: 1)
                .channelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        let handlers: [any ChannelHandler] = [
                            try TLSHandler(context: tls, role: .client(expecting: nil), handshakeTimeout: timeout),
                            FrameHandler(), OperatorConnection(question),
                        ]
                        try channel.pipeline.syncOperations.addHandlers(handlers)
                    }
                }
        }
        .whenFailure { error in
            question.promise.fail(PortError(.unavailable, "cannot connect to \(address): \(NetworkFailure(error))"))
        }
    }
}

/// A request, and the promise of its response.
final class PendingRequest: Sendable {
    let address: NetworkAddress
    let cluster: String
    let body: [UInt8]
    let timeout: Duration
    let promise: EventLoopPromise<OperatorClient.Reply>
    private let state = Mutex(State())

    private struct State {
        var channel: (any NIOCore.Channel)?
        var isCancelled = false
    }

    init(
        address: NetworkAddress,
        cluster: String,
        body: [UInt8],
        timeout: Duration,
        promise: EventLoopPromise<OperatorClient.Reply>
    ) {
        self.address = address
        self.cluster = cluster
        self.body = body
        self.timeout = timeout
        self.promise = promise
    }

    /// Returns whether to use the connection: the response is still needed, and there is no earlier connection, since a
    /// name with several addresses may lead to more than one.
    func claim(_ new: any NIOCore.Channel) -> Bool {
        state.withLock { state in
            guard !state.isCancelled, state.channel == nil else { return false }
            state.channel = new
            return true
        }
    }

    /// The response is no longer needed.
    func cancel() {
        let open = state.withLock { state in
            state.isCancelled = true
            return state.channel
        }
        guard let open else {
            return promise.fail(PortError(.unavailable, "\(address) was not asked: the request was cancelled"))
        }
        open.close(promise: nil)
    }
}

/// The connection for one request: sends it in chunks, and joins the response.
///
/// It belongs to one event loop.
final class OperatorConnection: ChannelInboundHandler {
    typealias InboundIn = ProtocolFrame
    typealias OutboundOut = ProtocolFrame

    private let question: PendingRequest
    private var chunks: ChunkSequence
    private var assembler = ChunkAssembler()
    private var controller: ControllerID?
    private var isSent = false
    private var isDone = false
    private var timer: Scheduled<Void>?

    init(_ question: PendingRequest) {
        self.question = question
        chunks = ChunkSequence(of: question.body, request: Self.request)
    }

    func channelActive(context: ChannelHandlerContext) {
        guard question.claim(context.channel) else {
            isDone = true
            return context.close(promise: nil)
        }
        let loopBound = NIOLoopBound(context, eventLoop: context.eventLoop)
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(question.timeout)) { [weak self] in
            self?.fail("no answer came within \(self?.question.timeout.text ?? "the limit")", loopBound.value)
        }
        context.fireChannelActive()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard !isDone, let completed = event as? TLSHandshakeCompleted else {
            return context.fireUserInboundEventTriggered(event)
        }
        do throws(Refusal) {
            controller = try ControllerID(of: completed, cluster: question.cluster)
            send(context)
        } catch {
            finish(.failure(PortError(.rejected, "\(question.address): \(error.message)")), context)
        }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        send(context)
        context.fireChannelWritabilityChanged()
    }

    private func send(_ context: ChannelHandlerContext) {
        guard controller != nil, !isDone else { return }
        while context.channel.isWritable, let chunk = chunks.next() {
            isSent = isSent || chunk.isLast
            context.writeAndFlush(wrapOutboundOut(.chunk(chunk)), promise: nil)
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .chunk(let chunk): receive(chunk, context)
        case .controller(.refusal(let refusal)): receive(refusal, context)
        case .controller, .agent, .renewal: fail("it sent a frame that operators may not get", context)
        }
    }

    private func receive(_ chunk: Chunk, _ context: ChannelHandlerContext) {
        guard let controller else { return }
        do throws(Refusal) {
            guard let body = try assembler.add(chunk) else { return }
            finish(.success(OperatorClient.Reply(controller: controller, body: body)), context)
        } catch {
            fail(error.message, context)
        }
    }

    /// A controller refuses a request only before passing it on. Later it closes the connection without a message.
    private func receive(_ refusal: Refusal, _ context: ChannelHandlerContext) {
        let text = "\(question.address) refuses: \(refusal.message)"
        finish(.failure(PortError(refusal.code == .unavailable ? .unavailable : .rejected, text)), context)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        switch error {
        case let error as TLSError where error.code == .peerRefused || error.code == .refusedByPeer:
            finish(.failure(PortError(.rejected, "\(question.address): \(error.message)")), context)
        case let error as TLSError: fail(error.message, context)
        case let fault as FrameFault: fail(fault.refusal.message, context)
        case let refusal as Refusal: fail(refusal.message, context)
        case let error: fail("\(NetworkFailure(error))", context)
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        fail("the connection ended without an answer", context)
        context.fireChannelInactive()
    }

    /// After the last chunk was sent, the result of the request is unknown.
    private func fail(_ reason: String, _ context: ChannelHandlerContext) {
        finish(.failure(PortError(isSent ? .outcomeUnknown : .unavailable, "\(question.address): \(reason)")), context)
    }

    private func finish(_ result: Result<OperatorClient.Reply, PortError>, _ context: ChannelHandlerContext) {
        guard !isDone else { return }
        isDone = true
        timer?.cancel()
        // Close first: the process may end as soon as it has its response.
        context.close(promise: nil)
        question.promise.completeWith(result.mapError { $0 })
    }

    /// There is one request for each connection.
    private static let request: UInt64 = 1
}
