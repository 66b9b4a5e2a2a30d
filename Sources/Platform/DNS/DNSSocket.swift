import Domain
import Glibc
import NIOCore
import NIOPosix
import Ports

/// Carries one request over one socket of its own, and its answer back.
struct DNSSocket {
    enum Transport {
        case datagram
        case stream
    }

    let loop: any EventLoop
    let time: any TimeSource
    let transport: Transport
    /// The deadline of the whole exchange, including the name lookup and the connection.
    let deadline: NIODeadline
    /// Counts the attempts from 0: each goes to the next address of the server's name.
    var attempt = 0

    func exchange(_ request: DNSRequest, at server: DNSServerAddress) async throws(DNSExchangeFailure) -> DNSReply {
        let answered = loop.makePromise(of: DNSReply.self)
        let timer = loop.scheduleTask(deadline: deadline) {
            answered.fail(DNSExchangeFailure.noAnswer("no answer in time"))
        }
        defer { timer.cancel() }
        let channel: any NIOCore.Channel
        do {
            channel = try await connect(to: resolve(server), of: server, request, answered).get()
        } catch {
            answered.fail(error)
            throw .notSent(DNSExchangeFailure.reason(error))
        }
        defer { channel.close(promise: nil) }
        do {
            return try await withTaskCancellationHandler {
                channel.writeAndFlush(request.bytes).whenFailure { error in
                    // A datagram that cannot be sent has not left this host; a stream may have taken a part.
                    let reason = DNSExchangeFailure.reason(error)
                    answered.fail(transport == .datagram ? DNSExchangeFailure.notSent(reason) : .noAnswer(reason))
                }
                return try await answered.futureResult.get()
            } onCancel: {
                answered.fail(CancellationError())
            }
        } catch let failure as DNSExchangeFailure {
            throw failure
        } catch {
            throw .noAnswer(DNSExchangeFailure.reason(error))
        }
    }

    /// The addresses of the server, in the order in which they should be tried; never empty.
    private func resolve(_ server: DNSServerAddress) async throws -> [SocketAddress] {
        let limit = Duration(deadline - .now())
        return try await HostResolver.shared
            .resolve(server.host, port: Int(server.port), on: loop, timeLimit: limit / 4, within: limit).get()
    }

    private func connect(
        to addresses: [SocketAddress],
        of server: DNSServerAddress,
        _ request: DNSRequest,
        _ answered: EventLoopPromise<DNSReply>
    ) -> EventLoopFuture<any NIOCore.Channel> {
        switch transport {
        case .datagram:
            // Datagram delivery is not confirmed, so each attempt uses the next address.
            let address = addresses[attempt % addresses.count]
            return DatagramBootstrap(group: loop).channelInitializer { [time] channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandlers(
                        DNSDatagramFraming(server: address),
                        DNSExchange(request: request, time: time, answered: answered, passesOver: true)
                    )
                }
            }.connect(to: address)
        case .stream:
            return ClientBootstrap(group: loop).connectTimeout(deadline - .now()).channelInitializer { [time] channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandlers(
                        DNSStreamFraming(),
                        DNSExchange(request: request, time: time, answered: answered, passesOver: false)
                    )
                }
            }.connect(to: addresses, of: server.host, on: loop)
        }
    }
}

/// Waits on one socket for the answer to one request.
final class DNSExchange: ChannelInboundHandler {
    typealias InboundIn = [UInt8]

    private let request: DNSRequest
    private let time: any TimeSource
    private let answered: EventLoopPromise<DNSReply>
    /// Anyone can spoof a datagram, so a mismatched one is ignored: the real response may still come.
    private let passesOver: Bool

    init(request: DNSRequest, time: any TimeSource, answered: EventLoopPromise<DNSReply>, passesOver: Bool) {
        self.request = request
        self.time = time
        self.answered = answered
        self.passesOver = passesOver
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch request.judge(unwrapInboundIn(data), at: time.now.wall.wholeSeconds) {
        case .reply(let reply): answered.succeed(reply)
        case .other(let reason): if !passesOver { answered.fail(DNSExchangeFailure.noAnswer(reason)) }
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        answered.fail(DNSExchangeFailure.noAnswer(DNSExchangeFailure.reason(error)))
    }

    func channelInactive(context: ChannelHandlerContext) {
        answered.fail(DNSExchangeFailure.noAnswer("the server closed the connection without an answer"))
    }
}

/// Messages over TCP: each has its length before it (RFC 1035, 4.2.2).
final class DNSStreamFraming: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = [UInt8]
    typealias OutboundIn = [UInt8]
    typealias OutboundOut = ByteBuffer

    /// The received part of the next message; never more than the longest message and one read.
    private var received = ByteBuffer()

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        received.writeImmutableBuffer(unwrapInboundIn(data))
        while let message = received.readLengthPrefixedSlice(as: UInt16.self) {
            context.fireChannelRead(wrapInboundOut(Array(message.readableBytesView)))
        }
        received.discardReadBytes()
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        let bytes = unwrapOutboundIn(data)
        guard let length = UInt16(exactly: bytes.count) else {
            promise?.fail(DNSFormatError("a message of \(bytes.count) octets is too long"))
            return
        }
        var buffer = context.channel.allocator.buffer(capacity: bytes.count + 2)
        buffer.writeInteger(length)
        buffer.writeBytes(bytes)
        context.write(wrapOutboundOut(buffer), promise: promise)
    }
}

/// Messages over UDP: one in a datagram. The socket is connected, so the kernel drops what other addresses send.
final class DNSDatagramFraming: ChannelDuplexHandler {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>
    typealias InboundOut = [UInt8]
    typealias OutboundIn = [UInt8]
    typealias OutboundOut = AddressedEnvelope<ByteBuffer>

    private let server: SocketAddress

    init(server: SocketAddress) { self.server = server }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        context.fireChannelRead(wrapInboundOut(Array(unwrapInboundIn(data).data.readableBytesView)))
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        let buffer = context.channel.allocator.buffer(bytes: unwrapOutboundIn(data))
        context.write(wrapOutboundOut(AddressedEnvelope(remoteAddress: server, data: buffer)), promise: promise)
    }
}

/// The reason why a request has no answer.
package enum DNSExchangeFailure: Error {
    /// It never left this machine.
    case notSent(String)
    /// It was sent, and may have been carried out.
    case noAnswer(String)

    package var reason: String {
        switch self {
        case .notSent(let reason), .noAnswer(let reason): reason
        }
    }

    /// Describes a socket error.
    static func reason(_ error: any Error) -> String {
        switch error {
        case let error as DNSExchangeFailure: error.reason
        case let error as IOError: String(cString: strerror(error.errnoCode))
        case let error as NIOConnectionError:
            error.connectionErrors.map { "\($0.target.ipAddress ?? error.host): \(reason($0.error))" }
                .joined(separator: "; ")
        case ChannelError.connectTimeout: "no connection in time"
        case let error as HostResolver.Failure: error.message
        case is CancellationError: "it was cancelled"
        case _: "\(error)"
        }
    }
}
