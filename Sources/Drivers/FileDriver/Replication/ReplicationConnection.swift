import AgentFile
import Domain
import FoundationEssentials
import Glibc
import HTTP
import NIOCore
import NIOPosix
import Ports
import Synchronization
import TLS

/// What an agent shows to the agents of other regions, and by what it recognises them.
package struct ReplicationIdentity: Sendable {
    let cluster: String
    package let region: RegionID
    let tls: ReloadableTLS

    package init(cluster: String, region: RegionID, tls: ReloadableTLS) {
        (self.cluster, self.region, self.tls) = (cluster, region, tls)
    }
}

/// One pass between two agents, under mutual TLS: a line of JSON in each direction, and then rsync's own protocol.
struct ReplicationConnection {
    typealias Stream = NIOAsyncChannel<ByteBuffer, Never>

    /// A connection that has its handlers. It must be used once.
    struct Prepared: Sendable {
        private let stream: Stream
        private let peer: PeerHandler

        /// Call it on the channel's event loop.
        init(_ channel: any NIOCore.Channel, _ identity: ReplicationIdentity, as role: TLSRole) throws {
            peer = PeerHandler(cluster: identity.cluster)
            try channel.pipeline.syncOperations.addHandlers(
                TLSHandler(context: identity.tls.current, role: role),
                // Longer than rsync's own timeout, which explains itself.
                IdleStateHandler(allTimeout: .seconds(90)),
                peer
            )
            stream = try Stream(wrappingChannelSynchronously: channel)
        }

        func use(_ body: (inout ReplicationConnection) async throws -> Void) async throws {
            let channel: any NIOCore.Channel = stream.channel
            try await withTaskCancellationHandler {
                try await stream.executeThenClose { inbound, _ in
                    try await channel.setOption(.autoRead, value: true).get()
                    var connection = ReplicationConnection(
                        channel: channel,
                        peer: peer,
                        inbound: inbound.makeAsyncIterator()
                    )
                    try await body(&connection)
                }
            } onCancel: {
                channel.close(promise: nil)
            }
        }
    }

    private let channel: any NIOCore.Channel
    private let peer: PeerHandler
    private var inbound: NIOAsyncChannelInboundStream<ByteBuffer>.AsyncIterator

    static func dial(_ address: DirectoryDefinition.Address, as identity: ReplicationIdentity) async throws -> Prepared
    {
        switch await Dialer().connect(to: address.host, port: address.port, within: .seconds(5)) {
        case .failure(let failure): throw PortError(.unavailable, failure.message)
        case .success(let connection):
            let channel: any NIOCore.Channel = connection.channel
            let prepared: EventLoopFuture<Prepared> = channel.eventLoop.submit {
                try Prepared(channel, identity, as: .client(expecting: nil))
            }
            prepared.whenFailure { _ in channel.close(promise: nil) }
            return try await prepared.get()
        }
    }

    /// The region in the peer's certificate, once a message has arrived; `nil` unless it is an agent of this cluster.
    var peerRegion: RegionID? { peer.region.withLock { $0 } }

    func send(_ message: some Encodable) async throws {
        try await channel.writeAndFlush(ByteBuffer(bytes: try JSONEncoder().encode(message) + [Self.newline])).get()
    }

    /// Sends spaces while the next message is prepared, which JSON ignores. Cancels the work if the peer has left.
    func keepAlive<Value: Sendable>(during work: @escaping @Sendable () async throws -> Value) async throws -> Value {
        try await withThrowingTaskGroup(of: Value.self) { [channel] group in
            defer { group.cancelAll() }
            group.addTask { try await work() }
            group.addTask {
                for _ in 0..<Self.maxKeepAlives {
                    try await Task.sleep(for: .seconds(5))
                    try await channel.writeAndFlush(ByteBuffer(string: " ")).get()
                }
                throw PortError(
                    .unavailable,
                    "listing the directory timed out; check its disks, and those behind its links"
                )
            }
            guard let value = try await group.next() else { throw CancellationError() }
            return value
        }
    }

    /// The peer sends nothing after a message until it gets a reply.
    mutating func receive<Message: Decodable>(_ type: Message.Type) async throws -> Message {
        var line = Data()
        while line.last != Self.newline {
            guard line.count < Self.maxMessageSize, let bytes = try await next() else {
                throw PortError(.unavailable, "the connection ended without a valid message")
            }
            line.append(contentsOf: bytes.readableBytesView)
        }
        return try JSONDecoder().decode(type, from: line)
    }

    /// `nil` when the peer has closed the connection.
    mutating func next() async throws -> ByteBuffer? { try await inbound.next() }

    /// Connects the peer to a program, which gets a socket, until either ends. The program's result decides.
    mutating func relay<Value: Sendable>(
        startingWith first: ByteBuffer? = nil,
        to program: @escaping @Sendable (Int32) async throws -> Value
    ) async throws -> Value {
        var ends: [Int32] = [-1, -1]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw IOError(errnoCode: errno, reason: "socketpair")
        }
        let (socket, remote): (Int32, any NIOCore.Channel) = (ends[1], channel)
        defer { close(socket) }
        let local: Stream = try await ClientBootstrap(group: remote.eventLoop).withConnectedSocket(ends[0]) { channel in
            channel.eventLoop.makeCompletedFuture { try Stream(wrappingChannelSynchronously: channel) }
        }
        async let result: Value = {
            defer { shutdown(socket, Int32(SHUT_RDWR)) }
            return try await program(socket)
        }()
        async let _: Void = local.executeThenClose { output, _ in
            defer { remote.close(promise: nil) }
            for try await bytes in output { try await remote.writeAndFlush(bytes).get() }
        }
        if let first { local.channel.writeAndFlush(first, promise: nil) }
        while let bytes = try? await next() { try? await local.channel.writeAndFlush(bytes).get() }
        local.channel.close(promise: nil)
        return try await result
    }

    private static let newline: UInt8 = 10
    /// Half an hour, for millions of files that are not cached.
    private static let maxKeepAlives: Int = 360
    /// Offers and refusals name paths.
    private static let maxMessageSize: Int = 16_384
}

/// Records who the peer is, and closes an idle connection.
private final class PeerHandler: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer

    let region: Mutex<RegionID?> = Mutex(nil)
    private let cluster: String

    init(cluster: String) { self.cluster = cluster }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is IdleStateHandler.IdleStateEvent { context.close(promise: nil) }
        for uri in (event as? TLSHandshakeCompleted)?.peerURIs ?? [] {
            if case .agent(let own, _)? = PeerIdentity(uri: uri, cluster: cluster) { region.withLock { $0 = own } }
        }
        context.fireUserInboundEventTriggered(event)
    }
}
