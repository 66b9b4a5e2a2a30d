import Decision
import Domain

/// S4: a step is journalled before it starts, and a successful step is not repeated unless an operator requests it.
struct NothingTwice: Checker {
    let rule = "S4"
    private var begun: Set<HookKey> = []
    private var done: Set<Work> = []
    private var ran: Set<HookKey> = []
    /// Hooks that were running when their agent ended: their outcome is unknown.
    private var doubtful: Set<Work> = []
    private var inProgress: [HookKey: (request: HookRequest, agent: AgentID)] = [:]

    private struct Work: Hashable {
        var execution: ExecutionID
        var step: StepID
        /// A compensation may run the same hook as the step.
        var hook: HookName

        init(_ request: HookRequest) {
            execution = request.key.execution
            step = request.key.step
            hook = request.hook
        }
    }

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        switch event {
        case .journalled(let record):
            if case .execution(let event) = record.event { note(event) }
            return nil
        case .hookStarted(let request, let agent) where request.hook != SimulatedHooks.powerOff:
            return judge(request, on: agent)
        case .hookSucceeded(let request, _): done.insert(Work(request))
        case .agentEnded(let agent): doubt(agent, world)
        default: break
        }
        return nil
    }

    private mutating func doubt(_ agent: AgentID, _ world: World) {
        for (key, work) in inProgress where work.agent == agent {
            inProgress[key] = nil
            if world.agent(agent)?.disk.hooks[key] == .running { doubtful.insert(Work(work.request)) }
        }
    }

    private mutating func note(_ event: ExecutionEvent) {
        switch event {
        case .stepStarted(let execution, let step, let attempt, _, _, _):
            begun.insert(HookKey(execution: execution, step: step, attempt: attempt))
        case .stepRetried(let execution, let step, _, _):
            done = done.filter { $0.execution != execution || $0.step != step }
            doubtful = doubtful.filter { $0.execution != execution || $0.step != step }
        case .started, .stepEnded, .stepPassedOver, .stepSkipped, .aborted, .ended: break
        }
    }

    private mutating func judge(_ request: HookRequest, on agent: AgentID) -> String? {
        let key = request.key
        guard begun.contains(key) else {
            return "\(agent) runs \(key.execution) \(key.step), try \(key.attempt), which no record announced"
        }
        guard ran.insert(key).inserted else {
            return "\(agent) runs \(key.execution) \(key.step), try \(key.attempt), for the second time"
        }
        inProgress[key] = (request, agent)
        guard !done.contains(Work(request)) else {
            return "\(agent) repeats \(key.execution) \(key.step), which had succeeded"
        }
        guard !doubtful.contains(Work(request)) else {
            return "\(agent) repeats \(key.execution) \(key.step), although its outcome is unknown"
        }
        return nil
    }
}

/// S4: an application has one execution at a time, and a step that is stopped gets time to report its end; except for drills, which
/// delay nothing.
struct OneExecution: Checker {
    let rule = "S4"
    private var open: [ApplicationID: ExecutionID] = [:]
    private var aborted: [ExecutionID: Instant] = [:]
    private var drills: Set<ExecutionID> = []
    private var hooks: [HookKey: AgentID] = [:]
    /// When a fault that may keep an agent from responding last began or ended.
    private var lastFault: Instant?
    private var activeFaults: Set<Fault> = []

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        let now = world.scheduler.now
        switch event {
        case .faultBegan(let fault): note(fault, hasBegun: true, at: now)
        case .faultEnded(let fault): note(fault, hasBegun: false, at: now)
        case .hookStarted(let request, let agent): hooks[request.key] = agent
        case .agentEnded(let agent): hooks = hooks.filter { $0.value != agent }
        case .journalled(let record):
            // Executions that began after the backup are lost.
            if case .controllers(.restored) = record.event { open = [:] }
            if case .execution(let event) = record.event { return judge(event, world) }
        default: break
        }
        return nil
    }

    private mutating func note(_ fault: Fault, hasBegun: Bool, at now: Instant) {
        if case .serviceDown = fault { return }
        if case .ordered = fault { return }
        lastFault = now
        if hasBegun { activeFaults.insert(fault) } else { activeFaults.remove(fault) }
    }

    private mutating func judge(_ event: ExecutionEvent, _ world: World) -> String? {
        switch event {
        case .started(let header):
            if header.kind == .drill { drills.insert(header.id) }
            defer { open[header.application] = header.id }
            return open[header.application].map { "\(header.id) began while \($0) was open" }
        case .aborted(let id, _, _): aborted[id] = world.scheduler.now
        case .ended(let id, _, _, _):
            open = open.filter { $0.value != id }
            defer { hooks = hooks.filter { $0.key.execution != id } }
            return judgeEnd(of: id, world)
        case .stepStarted, .stepEnded, .stepPassedOver, .stepSkipped, .stepRetried: break
        }
        return nil
    }

    private func judgeEnd(of id: ExecutionID, _ world: World) -> String? {
        let now = world.scheduler.now
        guard !drills.contains(id), let since = aborted[id], now - since < Self.abortTimeout, activeFaults.isEmpty,
            lastFault.map({ now - $0 > Self.memory }) ?? true, world.setting.network.loss == 0,
            world.setting.network.longDelays == 0
        else { return nil }
        let running = hooks.filter { $0.key.execution == id && world.agent($0.value)?.disk.hooks[$0.key] == .running }
        guard let (key, agent) = running.min(by: { $0.key.step < $1.key.step }) else { return nil }
        return "\(id) ended while \(key.step) still ran on \(agent), which could be asked"
    }

    /// An aborted step has 10 s to answer.
    private static var abortTimeout: Duration { .seconds(9) }
    /// An agent that has not reported may count as gone for this long.
    private static var memory: Duration { .seconds(45) }
}

/// S4: no acknowledged record is lost, and the journal agrees with the store's state.
struct JournalTellsAll: Checker {
    let rule = "S4"
    private var replayed = ClusterState()

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        if case .storeWentBack = event {
            begin(with: world.store.journal, before: world.store.state.snapshot.position.next)
        }
        guard case .journalled(let record) = event else { return nil }
        if case .controllers(.restored) = record.event { begin(with: world.store.journal, before: record.position) }
        guard record.position == replayed.position.next else {
            return "after record \(replayed.position) comes \(record.position)"
        }
        replayed.apply(record.event, at: record.at)
        // When the first record of a transaction is reported, the store has all of it.
        guard record.position == world.store.journal.last?.position, let application = record.event.application else {
            return nil
        }
        return compare(application, world)
    }

    /// The records after the backup are lost.
    private mutating func begin(with journal: [JournalRecord], before position: JournalPosition) {
        replayed = ClusterState()
        for record in journal where record.position < position { replayed.apply(record.event, at: record.at) }
    }

    private func compare(_ application: ApplicationID, _ world: World) -> String? {
        guard let state = replayed.applications[application],
            let snapshot = world.store.state.snapshot.applications[application]
        else { return nil }
        if state.assignment.epoch != snapshot.assignment.epoch || state.assignment.region != snapshot.assignment.region
        {
            return "the journal has \(application) in \(state.assignment), the store in \(snapshot.assignment)"
        }
        guard state.openProposal?.number != snapshot.openProposal?.number else { return nil }
        return "the journal and the store differ about the open proposal of \(application)"
    }
}
