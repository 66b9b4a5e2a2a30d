import AgentProtocol
import DNS
import Domain
import Logging
import NIOCore
import NIOPosix
import Ports
import Synchronization
import TLS

/// Keeps a connection to one controller's address, and reconnects after a wait.
final class ControllerConnector: ReadResuming {
    private enum Phase {
        /// → `connecting`, `stopped`
        case idle
        /// → `open`, `waiting`, `stopped`
        case connecting
        /// → `waiting`, `stopped`
        case open(ControllerConnection)
        /// For the next try. → `connecting`, `stopped`
        case waiting
        case stopped
    }

    /// State that only the event loop uses.
    private struct State {
        var backoff: Backoff
        var phase = Phase.idle

        var connection: ControllerConnection? {
            if case .open(let connection) = phase { connection } else { nil }
        }
    }

    let index: Int
    let address: NetworkAddress
    let parts: ClientParts
    private let sharedRandom: SharedRandom
    private let eventLoop: any EventLoop
    private let state: NIOLoopBoundBox<State>
    private let outbox = Mutex(AgentOutbox())

    init(
        index: Int,
        address: NetworkAddress,
        parts: ClientParts,
        sharedRandom: SharedRandom,
        on eventLoop: any EventLoop
    ) {
        self.index = index
        self.address = address
        self.parts = parts
        self.sharedRandom = sharedRandom
        self.eventLoop = eventLoop
        let backoff = Backoff(
            shortest: parts.configuration.minBackoff,
            longest: parts.configuration.longestBackoff
        )
        state = .makeBoxSendingValue(State(backoff: backoff), eventLoop: eventLoop)
    }

    /// Distinguishes the connections of all connectors in the inbox.
    var source: ConnectionID { ConnectionID(UInt64(index)) }

    func start() { eventLoop.execute { self.connect() } }

    func send(_ message: AgentMessage) {
        guard outbox.withLock({ $0.add(message) }) else { return }
        eventLoop.execute { self.state.value.connection?.sendWaiting() }
    }

    func closeIfRevoked(by context: TLSContext) {
        eventLoop.execute { self.state.value.connection?.closeIfRevoked(by: context) }
    }

    func isOutdated() async -> Bool {
        (try? await eventLoop.submit { self.state.value.connection?.isOutdated }.get()) ?? false
    }

    func reconnect() { eventLoop.execute { self.state.value.connection?.closeToReconnect() } }

    func soon(_ deliver: @escaping @Sendable () -> Void) { deliver() }

    func resumeReading() {
        eventLoop.execute { self.state.value.connection?.resumeReading() }
    }

    func stop() async {
        let closed = eventLoop.flatSubmit {
            let connection = self.state.value.connection
            self.state.value.phase = .stopped
            return connection?.finish() ?? self.eventLoop.makeSucceededVoidFuture()
        }
        // The result of closing does not matter: there is nothing left to do.
        try? await closed.get()
    }
}

// MARK: - On the event loop

extension ControllerConnector {
    private func connect() {
        switch state.value.phase {
        case .idle, .waiting: state.value.phase = .connecting
        case .connecting, .open, .stopped: return
        }
        let configuration = parts.configuration
        let highest = configuration.maxUnsentBytes
        configuration.resolver.connect(
            to: address.host,
            port: address.port,
            lookingUpWithin: configuration.lookUpTimeout,
            on: eventLoop
        ) { [eventLoop] in
            ClientBootstrap(group: eventLoop)
                .connectTimeout(TimeAmount(configuration.connectTimeout))
                .channelOption(.tcpOption(.tcp_nodelay), value: 1)
                .channelOption(.writeBufferWaterMark, value: .init(low: highest / 2, high: highest))
                .channelInitializer { channel in channel.eventLoop.makeCompletedFuture { try self.prepare(channel) } }
        }
        .assumeIsolated()
        .whenFailure { error in self.failed(error) }
    }

    private func prepare(_ channel: any NIOCore.Channel) throws {
        let context: TLSContext = parts.tls.current
        let tls = try TLSHandler(
            context: context,
            role: .client(expecting: nil),
            handshakeTimeout: TimeAmount(parts.configuration.handshakeTimeout)
        )
        let frames = FrameHandler()
        let connection = ControllerConnection(
            connector: self,
            parts: parts,
            frames: frames,
            presenting: context.certificate
        )
        try channel.pipeline.syncOperations.addHandlers([tls, frames, connection])
    }

    /// Returns whether the connection is needed: a name with several addresses may lead to more than one.
    func opened(_ connection: ControllerConnection) -> Bool {
        guard case .connecting = state.value.phase else { return false }
        state.value.phase = .open(connection)
        return true
    }

    /// The connection has said hello: messages may follow.
    func acceptMessages() { outbox.withLock { $0.open() } }

    func nextMessage() -> AgentMessage? { outbox.withLock { $0.next() } }

    /// The connection works: the controller has sent something.
    func proven() { state.value.backoff.reset() }

    /// Reconnecting quickly would replace another process with the same certificate, which would then do the same,
    /// forever.
    func replaced() { state.value.backoff.exhaust() }

    func ended(_ connection: ControllerConnection, _ reason: String) {
        guard state.value.connection === connection else { return }
        outbox.withLock { $0.close() }
        retry(reason)
    }

    private func failed(_ error: any Error) {
        guard case .connecting = state.value.phase else { return }
        retry("cannot connect: \(NetworkFailure(error))")
    }

    private func retry(_ reason: String) {
        state.value.phase = .waiting
        let wait = sharedRandom.wait(of: &state.value.backoff)
        parts.logger.notice(
            "not connected to a controller",
            metadata: ["address": "\(address)", "reason": "\(reason)", "retry_in": "\(wait.text)"]
        )
        eventLoop.scheduleTask(in: TimeAmount(wait)) { self.connect() }
    }
}

/// The wait before the next attempt to connect. It doubles after each failure, with jitter, so that agents that lost a
/// controller together do not all come back at once (failure F10).
struct Backoff {
    let shortest: Duration
    let longest: Duration
    private var failures = 0

    init(shortest: Duration, longest: Duration) {
        self.shortest = shortest
        self.longest = longest
    }

    /// Called once the connection is known to work.
    mutating func reset() { failures = 0 }

    /// Called when reconnecting quickly would do harm.
    mutating func exhaust() { failures = Self.maxDoublings }

    /// The next wait: between half of the full one and all of it.
    mutating func next(using random: inout some RandomNumberGenerator) -> Duration {
        let full = min(longest, shortest * (1 << failures))
        failures = min(failures + 1, Self.maxDoublings)
        let milliseconds = full.wholeMilliseconds
        return .milliseconds(Int64.random(in: milliseconds / 2...max(1, milliseconds), using: &random))
    }

    /// A thousand times the shortest wait is longer than any useful maximum.
    private static let maxDoublings = 10
}

/// A source of random numbers that several event loops share.
final class SharedRandom: Sendable {
    private let draw: @Sendable () -> UInt64

    init(_ generator: some RandomNumberGenerator & Sendable) {
        let state = Mutex(generator)
        draw = { state.withLock { $0.next() } }
    }

    func wait(of backoff: inout Backoff) -> Duration {
        var random = Draw(draw: draw)
        return backoff.next(using: &random)
    }

    private struct Draw: RandomNumberGenerator {
        let draw: @Sendable () -> UInt64
        func next() -> UInt64 { draw() }
    }
}
