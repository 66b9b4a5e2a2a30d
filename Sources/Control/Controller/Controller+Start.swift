import Decision
import Domain
import OperatorAPI
import Ports

// Registration (safety contract, 3.1 rule 6) and the start-up phase before it. Without the store a controller has no
// state and grants nothing, but it keeps running, reports what it is waiting for, and continues when the store
// responds.
extension Controller {
    func register() async throws {
        let registration = try await untilItAnswers { () async throws(PortError) in
            try await self.ports.store.register(self.settings.id, at: self.settings.place)
        }
        let cluster = try await untilItAnswers(foldJournal)
        process = registration.process
        machine = ControllerMachine(
            settings: settings,
            registration: LeaseRegistration(
                controller: settings.id,
                process: registration.process.process,
                controllerSet: registration.snapshot.controllerSet,
                longestTerms: registration.longestTerms,
                handOver: registration.handOver
            ),
            snapshot: registration.snapshot,
            cluster: cluster,
            startedAt: ports.time.now.instant
        )
        logger.info(
            "registered",
            metadata: ["process": "\(registration.process.process)", "position": "\(cluster.position)"]
        )
        for arrival in start.takeArrivals() {
            handle(.agentConnected(arrival.agent, arrival.region))
            if let hello = arrival.hello { handle(.agentMessageReceived(arrival.agent, arrival.region, .hello(hello))) }
        }
    }

    /// Retries until the store responds. A registration whose response is lost has consumed a process number; the retry
    /// takes another and counts as the newer process.
    private func untilItAnswers<Answer: Sendable>(
        _ ask: () async throws(PortError) -> Answer
    ) async throws -> Answer {
        while true {
            do throws(PortError) {
                return try await ask()
            } catch {
                guard error.code == .unavailable || error.code == .outcomeUnknown else { throw error }
                if start.obstacle == nil {
                    logger.warning(
                        "waiting for the coordination store; nothing is granted until it answers",
                        metadata: ["reason": "\(error)"]
                    )
                }
                start.note(error, at: ports.time.now.wall)
            }
            ports.supervisor.loopRan()
            ports.supervisor.starting()
            try await ports.time.sleep(until: ports.time.now.instant + Self.startPause)
        }
    }

    /// Rapid retries do not help a store that has just lost its quorum.
    private static var startPause: Duration { .milliseconds(500) }

    // MARK: Connections during start-up

    func hearEarly(_ event: GatewayEvent) {
        switch event {
        case .connected(_, .agent(let region, let id)): start.note(id, of: region)
        case .disconnected(_, .agent(_, let id), _): start.forget(id)
        // A certificate fault is reported again later.
        case .connected, .disconnected, .certificateShown: break
        case .received(let received):
            if case .hello(let hello) = received.message { start.note(hello, of: received.agent) }
        case .requested(let request): answerEarly(request)
        }
    }

    private func answerEarly(_ request: OperatorRequest) {
        let number = requests.enter(request.id)
        let now = ports.time.now.wall
        var answer = OperatorAnswer(.noQuorumOrLeader, "\(settings.id) has just started: try again")
        if let obstacle = start.obstacle {
            let since = "since \(obstacle.since): \(obstacle.reason)"
            answer.message = "\(settings.id) waits for the coordination store, \(since)"
        }
        // No token is known yet.
        let command = (try? OperatorJSON.call(from: request.body)).flatMap { $0.token == nil ? $0.command : nil }
        if command == .status {
            answer.body = .status(.beforeTheStart(of: settings.id, obstacle: start.obstacle, at: now))
        } else if command == .someAgents(AgentFilter()) {
            answer.body = .agents(start.connected.map(AgentStateView.init))
        }
        reply(answer, to: number)
    }
}

extension StatusView {
    /// A minimal status that only shows that the controller is up.
    fileprivate static func beforeTheStart(
        of controller: ControllerID,
        obstacle: UndecidedView?,
        at now: Timestamp
    ) -> StatusView {
        StatusView(
            controller: controller,
            leader: nil,
            term: 0,
            undecided: obstacle,
            at: now,
            freeze: nil,
            applications: [],
            openIncidents: [],
            openExecutions: [],
            questions: []
        )
    }
}

extension AgentStateView {
    /// Built from the agent's hello alone: no report has been processed yet.
    fileprivate init(_ arrival: StartState.Arrival) {
        self.init(
            agent: arrival.agent,
            region: arrival.region,
            isConnected: true,
            isDrained: false,
            version: arrival.hello?.version,
            heardAgo: nil,
            loopLag: nil,
            fences: arrival.hello?.fences ?? [],
            leases: [],
            hooks: arrival.hello?.hooks ?? [],
            checks: []
        )
    }
}

/// The state of a controller process until its start is complete.
struct StartState {
    /// An agent that is connected.
    struct Arrival {
        var agent: AgentID
        var region: RegionID
        /// Its first message. Reports are not kept, since new ones will follow.
        var hello: AgentHello?
    }

    /// What blocks start-up; `nil` while nothing is wrong.
    private(set) var obstacle: UndecidedView?
    /// Where this process may have paged about the obstacle.
    var pagedChannels: Set<Channel> = []
    private var arrivals: [AgentID: Arrival] = [:]

    mutating func note(_ error: PortError, at now: Timestamp) {
        obstacle = UndecidedView(since: obstacle?.since ?? now, reason: error.message)
    }

    mutating func note(_ agent: AgentID, of region: RegionID) {
        arrivals[agent] = Arrival(agent: agent, region: region, hello: nil)
    }

    mutating func note(_ hello: AgentHello, of agent: AgentID) { arrivals[agent]?.hello = hello }

    mutating func forget(_ agent: AgentID) { arrivals[agent] = nil }

    /// Sorted by name.
    var connected: [Arrival] { arrivals.values.sorted { $0.agent < $1.agent } }

    mutating func takeArrivals() -> [Arrival] {
        defer { arrivals = [:] }
        return connected
    }
}
