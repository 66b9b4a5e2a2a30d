import Domain
import OperatorAPI
import Ports

/// An agent process's connections to all controllers, each re-established after a pause when it breaks.
final class AgentWire: ControllerLink, @unchecked Sendable {
    let events: AsyncStream<ControllerLinkEvent>
    var hello: AgentHello {
        didSet { if hello != oldValue { send(.hello(hello), to: nil) } }
    }
    let host: AgentHost
    let process: SimulatedProcess
    private let input: AsyncStream<ControllerLinkEvent>.Continuation
    private unowned let world: World
    private var connections: [ControllerID: Connection] = [:]
    private var checkLog = CheckLog()

    init(of host: AgentHost, hello: AgentHello, process: SimulatedProcess, world: World) {
        self.host = host
        self.hello = hello
        self.process = process
        self.world = world
        (events, input) = AsyncStream.makeStream()
    }

    private var site: Site { .region(host.region) }

    func connectToAll() {
        for controller in world.controllers { connect(to: controller) }
    }

    private func connect(to controller: ControllerHost) {
        world.scheduler.after(world.reconnectPause()) {
            guard self.process.isAlive else { return }
            guard self.process.isRunning, self.world.network.canTalk(self.site, controller.site),
                let gateway = controller.gateway
            else { return self.connect(to: controller) }
            if self.world.infrastructure?.has(.certificateRevoked(self.host.id)) == true {
                gateway.refuseCertificate(of: self.host)
                return self.connect(to: controller)
            }
            self.establish(Connection(self.world.nextConnection(), agent: self, gateway: gateway, world: self.world))
        }
    }

    private func establish(_ connection: Connection) {
        let controller = connection.gateway.host.id
        connections[controller] = connection
        connection.gateway.accept(connection)
        input.yield(.connected(controller))
    }

    /// The connection has broken; another is tried.
    func lost(_ connection: Connection, reason: String) {
        let controller = connection.gateway.host
        guard process.isAlive, connections[controller.id] === connection else { return }
        connections[controller.id] = nil
        input.yield(.disconnected(controller.id, reason: reason))
        connect(to: controller)
    }

    /// Closes every connection; the agent tries again.
    func disconnect() {
        for controller in connections.keys.sorted() { connections[controller]?.agentGone() }
    }

    /// The process is gone, and the other ends notice.
    func drop() {
        disconnect()
        connections = [:]
        input.finish()
    }

    func receive(_ message: ControllerMessage, on connection: Connection) {
        let controller = connection.gateway.host.id
        guard process.isAlive, connections[controller] === connection, !host.isDeaf else { return }
        input.yield(.received(controller, world.setting.hidesProposals ? message.withoutProposals : message))
    }

    private func note(_ report: AgentReport) {
        for (check, good) in checkLog.take(report, at: world.scheduler.now) {
            world.happen(.cameUp(check.check, of: check.subject, by: host.id, after: good))
        }
    }

    func send(_ message: AgentMessage, to controller: ControllerID?) {
        guard process.isAlive else { return }
        if case .report(let report) = message { note(report) }
        for id in controller.map({ [$0] }) ?? connections.keys.sorted() {
            connections[id]?.carry(message)
        }
    }
}

extension ControllerMessage {
    fileprivate var withoutProposals: ControllerMessage {
        guard case .ack(var ack) = self else { return self }
        for index in ack.leases.indices { ack.leases[index].openProposal = nil }
        return .ack(ack)
    }
}

/// One connection between an agent and a controller. What is sent while a path is cut is lost; when that lasts, both ends give up.
final class Connection {
    let id: ConnectionID
    let agent: AgentWire
    let gateway: SimulatedGateway
    private unowned let world: World
    private var isBroken = false
    /// The gateway drops reports older than the newest it has seen (handbook, 4.1).
    private var newestReport: ReportNumber = 0
    private var lastHeard: Instant

    init(_ id: ConnectionID, agent: AgentWire, gateway: SimulatedGateway, world: World) {
        self.id = id
        self.agent = agent
        self.gateway = gateway
        self.world = world
        lastHeard = world.scheduler.now
        watch()
    }

    var identity: PeerIdentity { .agent(region: agent.host.region, id: agent.host.id) }
    private var agentSite: Site { .region(agent.host.region) }

    // MARK: Messages

    func carry(_ message: AgentMessage) {
        world.network.carry(from: agentSite, to: gateway.host.site) {
            guard !self.isBroken else { return }
            // If the receiving process is gone, its host tells the sender.
            guard self.gateway.isOpen else { return self.controllerGone() }
            guard self.isFresh(message) else { return }
            self.lastHeard = self.world.scheduler.now
            self.gateway.receive(message, on: self)
        }
    }

    private func isFresh(_ message: AgentMessage) -> Bool {
        guard case .report(let report) = message else { return true }
        guard report.number > newestReport else { return false }
        newestReport = report.number
        return true
    }

    func carry(_ message: ControllerMessage) {
        world.network.carry(from: gateway.host.site, to: agentSite) {
            guard !self.isBroken else { return }
            self.agent.receive(message, on: self)
        }
    }

    // MARK: Teardown

    /// Closes the connection when the peer has been silent for too long.
    private func watch() {
        world.scheduler.at(lastHeard + Self.idleTimeout) {
            guard !self.isBroken else { return }
            guard self.world.scheduler.now - self.lastHeard >= Self.idleTimeout else { return self.watch() }
            self.end("not heard for \(Self.idleTimeout.text)")
        }
    }

    private static var idleTimeout: Duration { .seconds(10) }

    private func end(_ reason: String) {
        guard !isBroken else { return }
        isBroken = true
        agent.lost(self, reason: reason)
        gateway.lost(self, reason: reason)
    }

    /// The agent's host closes the connection, if it can still say so; else the controller finds out by the silence.
    func agentGone() {
        world.network.carry(from: agentSite, to: gateway.host.site) { self.end("closed by the agent") }
    }

    func controllerGone() {
        world.network.carry(from: gateway.host.site, to: agentSite) { self.end("closed by the controller") }
    }

    /// A newer connection of the same agent has come.
    func replaced() { end("replaced by a newer connection") }
}

/// Where agents and operators reach one controller process.
final class SimulatedGateway: AgentGateway, @unchecked Sendable {
    let events: AsyncStream<[GatewayEvent]>
    let host: ControllerHost
    private let input: AsyncStream<[GatewayEvent]>.Continuation
    private let process: SimulatedProcess
    private let scheduler: Scheduler
    private var connections: [AgentID: Connection] = [:]
    private var waiting: [OperatorRequest.ID: (OperatorAnswer?) -> Void] = [:]
    private var lastRequest: UInt64 = 0
    private var responder: ReportResponder?
    private var refusedAt: [AgentID: Instant] = [:]

    init(of host: ControllerHost, process: SimulatedProcess, scheduler: Scheduler) {
        self.host = host
        self.process = process
        self.scheduler = scheduler
        (events, input) = AsyncStream.makeStream()
    }

    var isOpen: Bool { process.isAlive }

    // MARK: Agents

    func accept(_ connection: Connection) {
        guard process.isAlive else { return connection.controllerGone() }
        connections[connection.agent.host.id]?.replaced()
        connections[connection.agent.host.id] = connection
        input.yield([.connected(connection.id, connection.identity)])
        receive(.hello(connection.agent.hello), on: connection)
    }

    /// Reports it once a minute, as the real gateway does.
    func refuseCertificate(of agent: AgentHost) {
        if let last = refusedAt[agent.id], scheduler.now - last < .seconds(60) { return }
        refusedAt[agent.id] = scheduler.now
        input.yield([.certificateShown(.agent(region: agent.region, id: agent.id), .revoked)])
    }

    func receive(_ message: AgentMessage, on connection: Connection) {
        let agent = connection.agent.host
        guard process.isAlive, connections[agent.id] === connection else { return }
        let received = ReceivedMessage(
            agent: agent.id,
            region: agent.region,
            connection: connection.id,
            message: message,
            at: host.clock.now.instant
        )
        if case .report(let report) = message, process.isRunning || host.overloadedSince != nil {
            let arrival = ReportArrival(
                agent: agent.id,
                process: report.process,
                number: report.number,
                at: received.time
            )
            if let ack = responder?(arrival) { connection.carry(.ack(ack)) }
            // The worst case of a backlog: no report that arrives during a stall is ever read.
            guard process.isRunning else { return }
        }
        input.yield([.received(received)])
    }

    func setResponder(_ responder: @escaping ReportResponder) { self.responder = responder }

    func lost(_ connection: Connection, reason: String) {
        let agent = connection.agent.host.id
        guard process.isAlive, connections[agent] === connection else { return }
        connections[agent] = nil
        input.yield([.disconnected(connection.id, connection.identity, reason: reason)])
    }

    func send(_ message: ControllerMessage, to agent: AgentID) {
        guard process.isAlive else { return }
        connections[agent]?.carry(message)
    }

    // MARK: Operators

    /// Asks on behalf of an operator; `nil` when the process ends before it has answered.
    func ask(_ command: OperatorCommand, by name: OperatorName, then answered: @escaping (OperatorAnswer?) -> Void) {
        guard process.isAlive else { return answered(nil) }
        lastRequest += 1
        let id = OperatorRequest.ID(connection: 0, number: lastRequest)
        guard let body = try? OperatorJSON.body(of: OperatorCall(command)) else { return answered(nil) }
        waiting[id] = answered
        input.yield([
            .requested(OperatorRequest(id: id, from: name, may: .act, body: body, at: host.clock.now.instant))
        ])
    }

    func answer(_ request: OperatorRequest.ID, with body: [UInt8]) {
        guard process.isAlive, let answered = waiting.removeValue(forKey: request) else { return }
        answered(try? OperatorJSON.answer(from: body))
    }

    // MARK: Teardown

    func drop() {
        for agent in connections.keys.sorted() { connections[agent]?.controllerGone() }
        connections = [:]
        input.finish()
        for request in waiting.keys.sorted(by: { $0.number < $1.number }) { waiting.removeValue(forKey: request)?(nil) }
    }
}
