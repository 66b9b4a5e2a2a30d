import DNS
import Domain
import Logging
import NIOCore
import NIOPosix
import Ports
import Synchronization
import TLS

/// An agent's connections to all controllers. Each connects and reconnects independently.
package final class AgentClient: ControllerLink {
    package let events: AsyncStream<ControllerLinkEvent>
    private let parts: ClientParts
    private let connectors: [ControllerConnector]

    /// Prepares the connections; nothing is sent before ``connect()``.
    ///
    /// - Parameters:
    ///   - configuration: the controllers, and the limits.
    ///   - tls: the agent's certificate, and the CAs that it trusts.
    ///   - clock: its wall clock shows when a controller's certificate has expired.
    ///   - random: for the jitter between attempts.
    ///   - logger: for the reasons why connections end.
    ///   - group: the event loops to use.
    ///   - hello: the agent's first message on each connection.
    package init(
        _ configuration: Configuration,
        tls: ReloadableTLS,
        clock: any TimeSource,
        random: some RandomNumberGenerator & Sendable,
        logger: Logger,
        on group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton,
        hello: AgentHello
    ) {
        let inbox = Inbox<ControllerLinkEvent>(
            capacity: configuration.maxWaitingEvents,
            capacityPerSource: configuration.maxWaitingEvents
        )
        let parts = ClientParts(
            configuration: configuration,
            tls: tls,
            clock: clock,
            logger: logger,
            introduction: Introduction(hello),
            inbox: inbox,
            directory: ControllerDirectory()
        )
        self.parts = parts
        let sharedRandom = SharedRandom(random)
        connectors = configuration.controllers.enumerated().map { index, address in
            ControllerConnector(
                index: index,
                address: address,
                parts: parts,
                sharedRandom: sharedRandom,
                on: group.next()
            )
        }
        events = inbox.elements()
    }

    /// Starts to connect to every controller.
    package func connect() {
        for connector in connectors { connector.start() }
    }

    package func send(_ message: AgentMessage, to controller: ControllerID?) {
        guard let controller else {
            for connector in connectors { connector.send(message) }
            return
        }
        guard let index = parts.directory.connector(of: controller) else { return }
        connectors[index].send(message)
    }

    /// Resends the hello, since the agent has other hooks or fences now. Open connections go on, and with them the
    /// leases.
    package func introduce(_ hello: AgentHello) {
        parts.introduction.change(to: hello)
        send(.hello(hello), to: nil)
    }

    /// Reloads certificates and revocation lists. New connections use them. Open ones go on, except those to a
    /// controller whose certificate is now revoked.
    ///
    /// - Parameter configuration: where they are, if not in the same files as before.
    /// - Returns: what was loaded, with its warnings.
    /// - Throws: `TLSError` that names the file; nothing has changed then.
    @discardableResult
    package func reloadTLS(_ configuration: TLSConfiguration? = nil) throws(TLSError) -> TLSContext {
        let context = try parts.tls.reload(configuration ?? parts.tls.current.configuration)
        for connector in connectors { connector.closeIfRevoked(by: context) }
        return context
    }

    package var configuration: Configuration { parts.configuration }

    /// The controllers whose connections were opened with a certificate that has since been replaced, on either side.
    package func outdatedConnections() async -> [NetworkAddress] {
        var addresses: [NetworkAddress] = []
        for connector in connectors where await connector.isOutdated() { addresses.append(connector.address) }
        return addresses
    }

    /// Closes the connection to a controller, and opens a new one after the shortest backoff.
    package func reconnect(to address: NetworkAddress) {
        for connector in connectors where connector.address == address { connector.reconnect() }
    }

    /// Sends pending messages, and closes all connections permanently. The reader gets pending events, and then the
    /// end.
    package func close() async {
        await withTaskGroup { group in
            for connector in connectors { group.addTask { await connector.stop() } }
        }
        parts.inbox.finish()
    }

    /// The addresses of the controllers, and the limits of the connections to them.
    package struct Configuration: Sendable {
        /// The cluster to which the controllers' certificates must belong.
        package var cluster: String
        /// One address of each controller.
        package var controllers: [NetworkAddress]
        /// Looks up the names of the controllers.
        package var resolver = HostResolver.shared
        /// Far beyond the five seconds after which the system asks the next name server. The connection has its own time after that.
        package var lookUpTimeout = Duration.seconds(30)
        package var connectTimeout = Duration.seconds(5)
        package var handshakeTimeout = Duration.seconds(10)
        /// A controller answers every report. If one sends nothing for this long, the agent disconnects and connects
        /// again.
        package var controllerSilence = Duration.seconds(15)
        package var minBackoff = Duration.milliseconds(200)
        package var longestBackoff = AgentHello.maxReconnectTime
        /// Bytes that may wait for a controller that does not read. Beyond that, messages wait instead.
        package var maxUnsentBytes = 256 << 10
        /// Events that may wait for the reader, in total and from one controller.
        package var maxWaitingEvents = 1024

        package init(cluster: String, controllers: [NetworkAddress]) {
            self.cluster = cluster
            self.controllers = controllers
        }
    }
}

/// What the connections to all controllers share.
struct ClientParts: Sendable {
    let configuration: AgentClient.Configuration
    let tls: ReloadableTLS
    let clock: any TimeSource
    let logger: Logger
    let introduction: Introduction
    let inbox: Inbox<ControllerLinkEvent>
    let directory: ControllerDirectory
}

/// The agent's first message on each connection.
final class Introduction: Sendable {
    private let state: Mutex<AgentHello>

    init(_ hello: AgentHello) { state = Mutex(hello) }

    var hello: AgentHello { state.withLock { $0 } }
    func change(to newer: AgentHello) { state.withLock { $0 = newer } }
}

/// The connector of each connected controller.
final class ControllerDirectory: Sendable {
    private let connectors = Mutex<[ControllerID: Int]>([:])

    /// Registers a connection. Returns whether it is the only one to that controller: two addresses of the same
    /// controller would replace each other forever.
    func enter(_ controller: ControllerID, by connector: Int) -> Bool {
        connectors.withLock { connectors in
            guard connectors[controller] == nil else { return false }
            connectors[controller] = connector
            return true
        }
    }

    func leave(_ controller: ControllerID, by connector: Int) {
        connectors.withLock { connectors in
            if connectors[controller] == connector { connectors[controller] = nil }
        }
    }

    func connector(of controller: ControllerID) -> Int? { connectors.withLock { $0[controller] } }
}
