import Domain

/// The server for agents and operators on a controller.
///
/// Everything it delivers is checked: the peer's identity comes from its certificate, an agent has said hello first,
/// and the numbers of its reports grow within its process.
package protocol AgentGateway: Sendable {
    /// The events, in batches, in order of arrival. One reader only.
    ///
    /// The queue behind it is bounded: while the reader is slow, an agent's newer report replaces its older one, and when the queue is
    /// full the gateway stops reading from its peers.
    var events: AsyncStream<[GatewayEvent]> { get }

    /// Sends to the agent's present connection. Never waits; without a connection the message is dropped, and a connection
    /// that does not read is closed as too slow.
    func send(_ message: ControllerMessage, to agent: AgentID)

    /// Answers a request of an operator, once. Dropped when the connection has gone.
    func answer(_ request: OperatorRequest.ID, with body: [UInt8])

    /// Has the responder called for each report as it arrives, on any thread. Its answer is sent at once, and the report
    /// is queued as usual.
    func setResponder(_ responder: @escaping ReportResponder)
}

extension AgentGateway {
    /// For a gateway whose agents hold no leases.
    package func setResponder(_ responder: @escaping ReportResponder) {}
}

package typealias ReportResponder = @Sendable (ReportArrival) -> ReportAck?

/// What is known of a report before it is decoded.
package struct ReportArrival: Hashable, Sendable {
    package var agent: AgentID
    package var process: ProcessNumber
    package var number: ReportNumber
    package var time: Instant

    package init(agent: AgentID, process: ProcessNumber, number: ReportNumber, at time: Instant) {
        self.agent = agent
        self.process = process
        self.number = number
        self.time = time
    }
}

package enum GatewayEvent: Hashable, Sendable {
    /// An agent has said hello, or an operator has connected. The hello itself follows as `received`.
    case connected(ConnectionID, PeerIdentity)
    case received(ReceivedMessage)
    case requested(OperatorRequest)
    /// The end of a connection that was announced as connected. A replaced agent's comes before its successor's `connected`.
    case disconnected(ConnectionID, PeerIdentity, reason: String)
    /// A peer presented a certificate that needs an operator's attention, whether or not it was admitted. Repeated at
    /// most once a minute.
    case certificateShown(PeerIdentity, CertificateFault)
}

/// One connection, for as long as this process lives; never used again.
package struct ConnectionID: Counter {
    package let rawValue: UInt64
    package init(rawValue: UInt64) { self.rawValue = rawValue }
}

/// A message of an agent with what the gateway knows about its sender.
package struct ReceivedMessage: Hashable, Sendable {
    package var agent: AgentID
    package var region: RegionID
    package var connection: ConnectionID
    package var message: AgentMessage
    /// When it had arrived, on this machine's clock.
    package var time: Instant

    package init(
        agent: AgentID,
        region: RegionID,
        connection: ConnectionID,
        message: AgentMessage,
        at time: Instant
    ) {
        self.agent = agent
        self.region = region
        self.connection = connection
        self.message = message
        self.time = time
    }
}

/// A request of an operator: one JSON document, answered by one.
package struct OperatorRequest: Hashable, Sendable, Identifiable {
    /// Names a request: the operator's own number within a connection.
    package struct ID: Hashable, Sendable {
        package var connection: ConnectionID
        package var number: UInt64

        package init(connection: ConnectionID, number: UInt64) {
            self.connection = connection
            self.number = number
        }
    }

    package var id: ID
    package var from: OperatorName
    /// What the certificate allows.
    package var role: OperatorRole
    /// UTF-8, at most 16 MiB (handbook, 4.1).
    package var body: [UInt8]
    package var time: Instant

    package init(id: ID, from name: OperatorName, may role: OperatorRole, body: [UInt8], at time: Instant) {
        self.id = id
        from = name
        self.role = role
        self.body = body
        self.time = time
    }
}
