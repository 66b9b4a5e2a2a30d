import AgentProtocol
import Domain
import Ports
import Synchronization

/// Joins the connections of all event loops: it knows the current connection of each agent, and passes events to the
/// reader.
///
/// Everything that determines the order of events happens under one lock, so that a replaced connection sends nothing
/// after its end was announced.
final class GatewayHub: Sendable {
    /// The result for an agent's message.
    enum Delivery {
        case delivered(mayReadOn: Bool, answer: ReportAck?)
        case refused(Refusal)
        /// Another connection has replaced this one.
        case replaced
    }

    enum Queued: Sendable {
        case event(GatewayEvent)
        case report(EncodedReport, from: AgentPeer, at: Instant)
    }

    fileprivate struct State {
        var responder: ReportResponder?
        var agents = AgentRegistry()
        var operators: [ConnectionID: ConnectionLoop] = [:]
        var lastConnection: ConnectionID = 0
        /// The fault last reported for each peer's certificate, and when.
        var certificates: [PeerIdentity: (fault: CertificateFault, at: Instant)] = [:]
    }

    let inbox: Inbox<Queued>
    private let maxOperators: Int
    private let state = Mutex(State())

    init(_ configuration: AgentServer.Configuration) {
        maxOperators = configuration.maxOperators
        inbox = Inbox(
            capacity: configuration.maxWaitingEvents,
            capacityPerSource: configuration.maxWaitingEventsPerPeer
        )
    }

    func setResponder(_ responder: @escaping ReportResponder) { state.withLock { $0.responder = responder } }

    /// The pending events, with long reports decoded on the reader's thread.
    func nextEvents() async -> [GatewayEvent]? {
        await inbox.next()?.compactMap { queued in
            switch queued {
            case .event(let event): return event
            case .report(let report, let peer, let time):
                do throws(FrameFault) { return peer.received(.report(try report.decode()), at: time) } catch {
                    peer.loop.post(.refuse(peer.connection, error))
                    return nil
                }
            }
        }
    }

    func nextConnection() -> ConnectionID {
        state.withLock { state in
            state.lastConnection = state.lastConnection.next
            return state.lastConnection
        }
    }

    /// The agent's current connection.
    func peer(_ agent: AgentID) -> AgentPeer? { state.withLock { $0.agents.peer(agent) } }

    func loop(ofOperator connection: ConnectionID) -> ConnectionLoop? {
        state.withLock { $0.operators[connection] }
    }
}

// MARK: - Agents

extension GatewayHub {
    /// Announces an agent that has said hello. An older connection of it is notified and closed.
    func enter(_ peer: AgentPeer) throws(Refusal) {
        let result = state.withLock { state in
            Result { () throws(Refusal) in
                let older = try state.agents.enter(peer)
                if let older { pushEnd(of: older, reason: "replaced by a newer connection of the same agent") }
                push(.connected(peer.connection, peer.identity), from: peer)
                state.certificates[peer.identity] = nil
                return older
            }
        }
        guard let older = try result.get() else { return }
        let refusal = Refusal(.replaced, "a newer connection of this agent has replaced this one")
        older.loop.post(.close(older.connection, refusal))
    }

    /// Announces the end of an agent's connection, unless another has replaced it.
    func leave(_ peer: AgentPeer, reason: String) {
        state.withLock { state in
            if state.agents.leave(peer) { pushEnd(of: peer, reason: reason) }
        }
    }

    func deliver(_ message: AgentMessage, from peer: AgentPeer, at time: Instant) -> Delivery {
        let event: Queued = .event(peer.received(message, at: time))
        switch message {
        case .hookOutput(let output): return offer(event, bytes: output.text.utf8.count, from: peer)
        case .hookStatus(let status): return deliver(event, as: .hookStatus(bytes: status.textBytes), from: peer)
        case .hello, .bye: return deliver(event, as: .other, from: peer)
        case .report(let report):
            let arrival = ReportArrival(agent: peer.agent, process: report.process, number: report.number, at: time)
            return deliver(event, arrival, from: peer)
        }
    }

    func deliver(_ report: EncodedReport, from peer: AgentPeer, at time: Instant) -> Delivery {
        let arrival = ReportArrival(agent: peer.agent, process: report.process, number: report.number, at: time)
        return deliver(.report(report, from: peer, at: time), arrival, from: peer)
    }

    private func deliver(_ event: Queued, _ report: ReportArrival, from peer: AgentPeer) -> Delivery {
        state.withLock { state in
            guard state.agents.isCurrent(peer) else { return .replaced }
            do throws(Refusal) { try state.agents.accept(report) } catch { return .refused(error) }
            let answer: ReportAck? = state.responder?(report)
            let mayReadOn: Bool = inbox.push(event, from: peer.connection, as: .report, for: peer.loop)
            return .delivered(mayReadOn: mayReadOn, answer: answer)
        }
    }

    private func deliver(_ event: Queued, as kind: InboxEventKind, from peer: AgentPeer) -> Delivery {
        state.withLock { state in
            guard state.agents.isCurrent(peer) else { return .replaced }
            let mayReadOn: Bool = inbox.push(event, from: peer.connection, as: kind, for: peer.loop)
            return .delivered(mayReadOn: mayReadOn, answer: nil)
        }
    }

    /// Live output must not hold up the reports behind it. A hook's final status repeats the last lines.
    private func offer(_ event: Queued, bytes: Int, from peer: AgentPeer) -> Delivery {
        state.withLock { state in
            guard state.agents.isCurrent(peer) else { return .replaced }
            inbox.offer(event, bytes: bytes, from: peer.connection, for: peer.loop)
            return .delivered(mayReadOn: true, answer: nil)
        }
    }

    private func pushEnd(of peer: AgentPeer, reason: String) {
        push(.disconnected(peer.connection, peer.identity, reason: reason), from: peer)
    }

    private func push(_ event: GatewayEvent, from peer: AgentPeer) {
        push(event, from: peer.connection, on: peer.loop)
    }
}

extension HookStatus {
    /// The size of its printed lines and outputs. Its other fields are short.
    fileprivate var textBytes: Int {
        let lines: Int = printed.reduce(0) { $0 + $1.utf8.count }
        guard case .succeeded(let outputs) = state else { return lines }
        return outputs.reduce(lines) { $0 + $1.key.utf8.count + $1.value.utf8.count }
    }
}

// MARK: - Certificates

extension GatewayHub {
    /// Reports a fault in a peer's certificate. A rejected peer reconnects every few seconds.
    func reportCertificate(
        of peer: PeerIdentity,
        _ fault: CertificateFault,
        from connection: ConnectionID,
        on loop: ConnectionLoop,
        at now: Instant
    ) {
        state.withLock { state in
            if let reported = state.certificates[peer], reported.fault == fault, now < reported.at + Self.pause {
                return
            }
            if state.certificates.count >= Self.maxReported {
                state.certificates = state.certificates.filter { now < $0.value.at + Self.pause }
            }
            // Anyone may show certificates with invented names.
            guard state.certificates.count < Self.maxReported else { return }
            state.certificates[peer] = (fault, now)
            push(.certificateShown(peer, fault), from: connection, on: loop)
        }
    }

    private static let pause = Duration.seconds(60)
    private static let maxReported = 16_384
}

// MARK: - Operators

extension GatewayHub {
    func enter(_ name: OperatorName, _ connection: ConnectionID, on loop: ConnectionLoop) throws(Refusal) {
        let hasCapacity = state.withLock { state in
            guard state.operators.count < maxOperators else { return false }
            state.operators[connection] = loop
            push(.connected(connection, .operator(name)), from: connection, on: loop)
            return true
        }
        guard hasCapacity else {
            throw Refusal(
                .unavailable,
                "\(maxOperators) operators are connected already; try again, or try another controller"
            )
        }
    }

    func leave(_ name: OperatorName, _ connection: ConnectionID, on loop: ConnectionLoop, reason: String) {
        state.withLock { state in
            guard state.operators.removeValue(forKey: connection) != nil else { return }
            push(.disconnected(connection, .operator(name), reason: reason), from: connection, on: loop)
        }
    }

    /// Returns whether the connection may read on.
    func deliver(_ request: OperatorRequest, on loop: ConnectionLoop) -> Bool {
        push(.requested(request), from: request.id.connection, on: loop)
    }

    @discardableResult
    private func push(_ event: GatewayEvent, from connection: ConnectionID, on loop: ConnectionLoop) -> Bool {
        inbox.push(.event(event), from: connection, for: loop)
    }
}

/// The current connection of each agent, and the number of its last report.
struct AgentRegistry {
    private var peers: [AgentID: AgentPeer] = [:]
    /// The last report of each process of an agent. It is kept after a disconnect, and a new connection goes on from
    /// there.
    private var lastReports: [AgentID: [ProcessNumber: ReportNumber]] = [:]

    func peer(_ agent: AgentID) -> AgentPeer? { peers[agent] }

    func isCurrent(_ peer: AgentPeer) -> Bool { peers[peer.agent]?.connection == peer.connection }

    /// Registers an agent's connection. Returns the one that it replaces.
    ///
    /// - Throws: a refusal when an agent of another region has the same id: the two would take over each other's
    ///   leases.
    mutating func enter(_ peer: AgentPeer) throws(Refusal) -> AgentPeer? {
        let present = peers[peer.agent]
        if let present, present.region != peer.region {
            throw Refusal(
                .wrongIdentity,
                "an agent of \(present.region) already has the id \(peer.agent); issue a certificate with another id"
            )
        }
        peers[peer.agent] = peer
        return present
    }

    /// Returns whether this was the agent's current connection.
    mutating func leave(_ peer: AgentPeer) -> Bool {
        guard isCurrent(peer) else { return false }
        peers[peer.agent] = nil
        return true
    }

    /// Registers a report.
    ///
    /// - Throws: a refusal when it is not newer than the last one of its process.
    mutating func accept(_ report: ReportArrival) throws(Refusal) {
        try Self.accept(report, after: &lastReports[report.agent, default: [:]])
        if lastReports.count > Self.maxAgents { lastReports = lastReports.filter { peers[$0.key] != nil } }
    }

    private static func accept(_ report: ReportArrival, after last: inout [ProcessNumber: ReportNumber]) throws(Refusal)
    {
        if let number = last[report.process], report.number <= number {
            throw Refusal(
                .outOfOrder,
                "report \(report.number) is not newer than report \(number), which came before"
            )
        }
        last[report.process] = report.number
        if last.count > Self.maxProcesses, let oldest = last.keys.min() {
            last[oldest] = nil
        }
    }

    /// Copies of an agent on several hosts are a mistake. No more than this many are distinguished.
    private static let maxProcesses = 4
    /// Above this limit, agents that are not connected are forgotten.
    private static let maxAgents = 65_536
}

/// An agent's connection, as the whole server knows it.
struct AgentPeer: Sendable {
    let agent: AgentID
    let region: RegionID
    let connection: ConnectionID
    let loop: ConnectionLoop

    var identity: PeerIdentity { .agent(region: region, id: agent) }

    fileprivate func received(_ message: AgentMessage, at time: Instant) -> GatewayEvent {
        .received(ReceivedMessage(agent: agent, region: region, connection: connection, message: message, at: time))
    }
}
