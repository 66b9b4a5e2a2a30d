import Domain
import NIOCore
import NIOHTTP1
import Synchronization
import TLS

/// A ``WebConnection`` for use outside its event loop. Cancelling a waiting task closes it.
struct WebConnectionHandle: Sendable {
    let channel: any NIOCore.Channel
    let place: ConnectionPool.Place
    private let connection: NIOLoopBound<WebConnection>

    /// Sends the first request over an open channel that does not read yet.
    ///
    /// - Parameters:
    ///   - channel: owned by the connection from now on.
    ///   - call: the request.
    ///   - context: for TLS; `nil` without.
    ///   - place: what later requests must have in common with this one.
    ///   - connectLimit: for the tunnel of a proxy, and for TLS.
    ///   - limit: for the whole response.
    /// - Returns: the connection.
    /// - Throws: why there is none.
    static func start(
        on channel: any NIOCore.Channel,
        _ call: Call,
        _ context: TLSContext?,
        _ place: ConnectionPool.Place,
        connectLimit: Duration,
        within limit: Duration
    ) async throws -> WebConnectionHandle {
        do {
            if let proxy = call.proxy, call.url.isEncrypted {
                try await tunnel(through: proxy, to: call.url.place, on: channel, within: connectLimit)
            }
            return try await channel.eventLoop.submit {
                let pipeline = channel.pipeline.syncOperations
                try pipeline.addHandler(BareLineFeeds())
                try pipeline.addHTTPClientHandlers()
                let timeout = TimeAmount.nanoseconds(max(connectLimit, .zero).nanoseconds)
                let role = TLSRole.client(expecting: call.name)
                let tls = try context.map { try TLSHandler(context: $0, role: role, handshakeTimeout: timeout) }
                let connection = WebConnection(on: channel.eventLoop, tls)
                try pipeline.addHandler(connection)
                connection.send(call.head, call.request.body, within: limit)
                return WebConnectionHandle(
                    channel: channel,
                    place: place,
                    connection: NIOLoopBound(connection, eventLoop: channel.eventLoop)
                )
            }.get()
        } catch {
            channel.close(promise: nil)
            throw error
        }
    }

    private static func tunnel(
        through proxy: Proxy,
        to authority: String,
        on channel: any NIOCore.Channel,
        within limit: Duration
    ) async throws {
        try await channel.eventLoop.flatSubmit {
            let promise = channel.eventLoop.makePromise(of: Void.self)
            do {
                try channel.pipeline.syncOperations.addHandler(TunnelHandler(to: authority, over: proxy, promise))
                try channel.syncOptions?.setOption(.autoRead, value: true)
            } catch {
                promise.fail(error)
            }
            return promise.futureResult.within(limit, on: channel.eventLoop)
        }.get()
        try await channel.setOption(.autoRead, value: false).get()
    }

    /// Sends another request.
    func send(_ call: Call, within limit: Duration) {
        channel.eventLoop.execute { connection.value.send(call.head, call.request.body, within: limit) }
    }

    func head() async throws -> WebConnection.Head { try await perform { $0.head() } }

    func next() async throws -> ByteBuffer? { try await perform { $0.next() } }

    /// Ends the connection after that time; `nil` removes the limit.
    func limit(_ rest: Duration?) async {
        _ = try? await channel.eventLoop.submit { connection.value.limit(rest) }.get()
    }

    func progress() async -> WebConnection.Progress {
        await (try? channel.eventLoop.submit { connection.value.progress }.get()) ?? WebConnection.Progress()
    }

    /// Whether it accepts another request.
    func isReusable() async -> Bool {
        await (try? channel.eventLoop.submit { connection.value.isReusable }.get()) ?? false
    }

    func close() { channel.close(promise: nil) }

    private func perform<Value: Sendable>(
        _ body: @escaping @Sendable (WebConnection) -> EventLoopFuture<Value>
    ) async throws -> Value {
        try await withTaskCancellationHandler {
            try await channel.eventLoop.flatSubmit { body(connection.value) }.get()
        } onCancel: {
            close()
        }
    }
}

/// A response that arrives in parts.
package struct WebStream: Sendable {
    package let status: Int
    let link: WebConnectionHandle

    /// The next bytes; `nil` at the end.
    ///
    /// - Throws: why the body is incomplete.
    package func next() async throws(WebFailure) -> ByteBuffer? {
        do { return try await link.next() } catch { throw WebFailure(error, mayHaveArrived: true) }
    }

    package func close() { link.close() }
}

/// Idle connections that wait for another request to the same server.
final class ConnectionPool: Sendable {
    /// What two requests must have in common to share a connection.
    struct Place: Hashable {
        private let host: String
        private let port: UInt16
        private let pinnedAddress: String?
        private let proxy: Proxy?
        /// Renewed files make another context, so that connections with the old one end.
        private let context: ObjectIdentifier?
        fileprivate let isKept: Bool

        init(_ call: Call, _ context: TLSContext?) {
            host = call.url.host
            port = call.url.port
            pinnedAddress = call.request.pinnedAddress
            proxy = call.proxy
            self.context = context.map(ObjectIdentifier.init)
            isKept = call.request.keepsConnection
        }
    }

    private let links = Mutex<[Place: [WebConnectionHandle]]>([:])

    /// The most recently used connection, so that the others can expire.
    func link(to place: Place) -> WebConnectionHandle? {
        links.withLock { links in
            while let link = links[place]?.popLast() {
                if links[place]?.isEmpty == true { links[place] = nil }
                if link.channel.isActive { return link }
            }
            return nil
        }
    }

    /// Keeps a connection whose answer is complete, or closes it.
    func take(back link: WebConnectionHandle) async {
        guard link.place.isKept, await link.isReusable() else { return link.close() }
        await link.limit(Self.maxIdleTime)
        let hasCapacity = links.withLock { links in
            let others = links[link.place, default: []].filter(\.channel.isActive)
            guard others.count < Self.maxIdlePerServer else { return false }
            links[link.place] = others + [link]
            return true
        }
        if !hasCapacity { link.close() }
    }

    func close() {
        let all = links.withLock { links in
            defer { links = [:] }
            return links.values.joined()
        }
        for link in all { link.close() }
    }

    /// Shorter than the time after which most servers and firewalls drop an idle connection.
    private static let maxIdleTime = Duration.seconds(30)
    /// Per server: the number of concurrent requests when a bucket's objects are restored.
    private static let maxIdlePerServer = 64
}
