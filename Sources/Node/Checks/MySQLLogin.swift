import Domain
import HTTP
import NIOCore

/// Answers the greeting of a MySQL or MariaDB server with a login that the server refuses.
///
/// The server counts connections that end without a login (`max_connect_errors`, 100 by default), and then blocks the
/// whole host with the application on it. A refused login does not count.
enum MySQLLogin {
    static let port: UInt16 = 3306

    /// - Parameters:
    ///   - connection: an open one that does not read yet.
    ///   - limit: how long the server may take.
    /// - Returns: the server's last message, for display; `nil` if it does not speak MySQL's protocol.
    static func run(on connection: Dialer.Connection, within limit: Duration) async -> String? {
        let channel = connection.channel
        let answer = channel.eventLoop.flatSubmit { () -> EventLoopFuture<String?> in
            let promise = channel.eventLoop.makePromise(of: String?.self)
            do {
                try channel.pipeline.syncOperations.addHandler(MySQLLoginHandler(promise))
                try channel.syncOptions?.setOption(.autoRead, value: true)
                channel.eventLoop.scheduleTask(in: TimeAmount(limit)) { promise.succeed(nil) }
            } catch {
                promise.fail(error)
            }
            return promise.futureResult
        }
        return try? await answer.get()
    }
}

/// Packets begin with a length of three bytes and a sequence number of one byte
/// (https://dev.mysql.com/doc/dev/mysql-server/latest, "MySQL Packets").
private final class MySQLLoginHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let promise: EventLoopPromise<String?>
    private var received = ByteBuffer()
    private var hasLoggedIn = false

    /// A greeting has about a hundred bytes.
    private static let maxPacketSize = 4096

    init(_ promise: EventLoopPromise<String?>) { self.promise = promise }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var bytes = unwrapInboundIn(data)
        received.writeBuffer(&bytes)
        while let head = received.getInteger(at: received.readerIndex, endianness: .little, as: UInt32.self) {
            let length = Int(head & 0xFF_FFFF)
            guard length <= Self.maxPacketSize else { return promise.succeed(nil) }
            guard received.readableBytes >= 4 + length else { return }
            received.moveReaderIndex(forwardBy: 4)
            guard let packet = received.readSlice(length: length) else { return }
            take(packet, number: UInt8(head >> 24), context)
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        promise.succeed(nil)
        context.fireChannelInactive()
    }

    private func take(_ packet: ByteBuffer, number: UInt8, _ context: ChannelHandlerContext) {
        switch packet.getInteger(at: packet.readerIndex, as: UInt8.self) {
        case 0xFF:
            let code = packet.getInteger(at: packet.readerIndex + 1, endianness: .little, as: UInt16.self)
            promise.succeed(Self.text(of: code ?? 0))
        case 10 where !hasLoggedIn:
            hasLoggedIn = true
            send(Self.login, number: number &+ 1, context)
        case 0xFE:
            // The server wants another way of authentication. It gets no password there either.
            send([], number: number &+ 1, context)
        case _: promise.succeed(hasLoggedIn ? "MySQL answers" : nil)
        }
    }

    private static func text(of code: UInt16) -> String {
        switch code {
        case 1040: "MySQL answers, but has too many connections"
        case 1129: "MySQL answers, but blocks this host after many broken connections: run mysqladmin flush-hosts"
        case _: "MySQL answers"
        }
    }

    /// "Protocol::HandshakeResponse41": 4.1 protocol, secure connection, named plugin; no database, an empty password.
    private static var login: [UInt8] {
        let capabilities: UInt32 = 0x0000_0200 | 0x0000_8000 | 0x0008_0000
        let numbers = (0..<4).map { UInt8(truncatingIfNeeded: capabilities >> ($0 * 8)) } + [0, 0, 0, 1, 33]
        return numbers + [UInt8](repeating: 0, count: 23) + Array("holdfast".utf8) + [0, 0]
            + Array("mysql_native_password".utf8) + [0]
    }

    private func send(_ payload: [UInt8], number: UInt8, _ context: ChannelHandlerContext) {
        var packet = ByteBuffer()
        packet.writeInteger(UInt32(payload.count) | UInt32(number) << 24, endianness: .little)
        packet.writeBytes(payload)
        context.writeAndFlush(wrapOutboundOut(packet), promise: nil)
    }
}
