import Agent
import Domain
import Logging
import Ports

/// A machine with an agent on it: its clocks, its disk, its fences, and the supervisor that restarts the agent.
final class AgentHost: @unchecked Sendable {
    let id: AgentID
    let region: RegionID
    let clock: SimulatedClock
    let disk: HostDisk
    let devices: [FenceDevice]
    private unowned let world: World
    private(set) var process: SimulatedProcess?
    private(set) var link: AgentWire?
    /// `nil` while no process runs.
    private(set) var agent: Agent?
    /// Its agent gets nothing from the controllers.
    var isDeaf: Bool = false
    /// The status on the agent's loopback port.
    fileprivate(set) var status: AgentStatus?
    fileprivate var lastKeepAlive = Instant.boot
    private(set) var isPowered = false
    private var stoppedAt: Instant?
    private var hasUnsoundFences = false

    init(
        _ id: AgentID,
        in region: RegionID,
        world: World,
        clock: SimulatedClock,
        disk: HostDisk,
        devices: [FenceDevice]
    ) {
        self.id = id
        self.region = region
        self.world = world
        self.clock = clock
        self.disk = disk
        self.devices = devices
    }

    var isUp: Bool { process?.isAlive ?? false }

    // MARK: Power

    func boot() {
        guard !isPowered else { return }
        isPowered = true
        disk.boot()
        startAgent()
    }

    /// Everything on the host is gone at once.
    func losePower() {
        guard isPowered else { return }
        isPowered = false
        stoppedAt = nil
        endProcess()
        for device in devices { device.cutPower() }
    }

    /// The machine is gone permanently, with all that it had written.
    func loseDisk() {
        losePower()
        disk.lose()
    }

    /// It is set up again, with fences that need longer than any plan allows.
    func makeFencesUnsound() {
        losePower()
        if !hasUnsoundFences { devices.forEach { $0.slowDown(times: Self.slowness) } }
        hasUnsoundFences = true
        if world.services.hasPower(region) { boot() }
    }

    /// It is set up again, as it was.
    func makeFencesSound() {
        guard hasUnsoundFences else { return }
        losePower()
        devices.forEach { $0.speedUp(times: Self.slowness) }
        hasUnsoundFences = false
        if world.services.hasPower(region) { boot() }
    }

    private static var slowness: Int { 8 }

    /// The hypervisor stops the machine: nothing runs, nothing is written, and `CLOCK_BOOTTIME` does not count.
    func stopHost() {
        guard isPowered, stoppedAt == nil else { return }
        stoppedAt = world.scheduler.now
        process?.freeze()
        for device in devices { device.stopHost() }
    }

    /// It continues as if nothing had happened.
    func resumeHost() {
        guard let since = stoppedAt else { return }
        stoppedAt = nil
        clock.suspend(for: world.scheduler.now - since)
        for device in devices { device.resumeHost() }
        process?.thaw()
    }

    // MARK: The agent

    func startAgent() {
        guard isPowered, !isUp, world.infrastructure?.keepsStopped(id) != true else { return }
        // It reports the damage, and its supervisor tries again.
        guard let savedState = disk.loadSavedState(at: clock.now.wall) else { return supervise() }
        let process = SimulatedProcess(world.scheduler)
        let wire = AgentWire(of: self, hello: hello(savedState.process), process: process, world: world)
        self.process = process
        link = wire
        lastKeepAlive = clock.now.instant
        let agent = Agent(
            id: id,
            region: region,
            savedState: savedState,
            ports: ports(process, wire, savedState),
            logger: world.logger(of: id.rawValue)
        )
        self.agent = agent
        process.start(
            { try? await agent.run() },
            ended: {
                self.world.happen(.agentEnded(self.id))
                self.agent = nil
                self.link?.drop()
                self.supervise()
            }
        )
        world.happen(.agentStarted(id))
        wire.connectToAll()
        watch(process)
    }

    var hooks: [HookName] { world.infrastructure?.hooks(of: id) ?? world.setting.hooks(in: region) }

    /// Tells the controllers what has changed on the host.
    func refreshHello() {
        if let link { link.hello = hello(link.hello.process) }
    }

    private func hello(_ process: ProcessNumber) -> AgentHello {
        var hello = AgentHello(
            process: process,
            version: "simulated",
            hooks: hooks,
            fences: devices.map(\.description),
            ledger: disk.ledger
        )
        hello.guarantorAddress = world.setting.hasGuarantors ? "\(id):7428" : nil
        world.infrastructure?.describe(self, in: &hello)
        return hello
    }

    private func ports(
        _ process: SimulatedProcess,
        _ wire: AgentWire,
        _ savedState: SavedLeaseState
    ) -> AgentPorts {
        AgentPorts(
            time: ProcessTime(clock: clock, process: process),
            link: wire,
            guarantors: GuarantorWire(host: self, process: process, world: world),
            checks: SimulatedChecks(agent: id, region: region, world: world, process: process),
            fences: devices.map { SimulatedFence(device: $0, scheduler: world.scheduler, process: process) },
            hooks: SimulatedHooks(host: self, world: world, process: process),
            memory: SimulatedMemory(host: self, savedState: savedState, process: process),
            status: HostStatus(host: self, process: process),
            supervisor: HostSupervisor(host: self, process: process)
        )
    }

    /// `kill -9` of the agent; its supervisor acts as the unit defines and starts the next one.
    func killAgent() {
        guard isUp else { return }
        endProcess()
        supervise()
    }

    /// Kills the agent in the middle of its current operation, before anything else happens.
    func crashSoon() {
        let dying = process
        world.scheduler.after(.zero) {
            if self.process === dying { self.killAgent() }
        }
    }

    private func endProcess() {
        guard isUp else { return }
        world.happen(.agentEnded(id))
        process?.kill()
        link?.drop()
        disk.interruptHooks()
        (status, agent) = (nil, nil)
    }

    private func supervise() {
        for device in devices { device.agentGone() }
        world.scheduler.after(world.restartPause()) {
            if self.world.restartsAgents { self.startAgent() }
        }
    }

    /// The watchdog of the unit: an agent whose loop stalls is killed in time to fence within the bound.
    private func watch(_ watched: SimulatedProcess) {
        guard let limit = watchdog else { return }
        let check = clock.trueTime(of: lastKeepAlive + limit)
        world.scheduler.at(max(check, world.scheduler.now + .milliseconds(1))) {
            guard self.process === watched, watched.isAlive else { return }
            if self.clock.now.instant - self.lastKeepAlive >= limit { self.killAgent() } else { self.watch(watched) }
        }
    }

    /// Half of the shortest bound: the closing command has the other half.
    private var watchdog: Duration? { devices.map(\.bound).min().map { $0 / 2 } }
}

/// The status of an agent, while its process lives.
private struct HostStatus: StatusPublisher {
    let host: AgentHost
    let process: SimulatedProcess

    func show(_ status: AgentStatus) {
        if process.isAlive { host.status = status }
    }
}

private struct HostSupervisor: ServiceManager {
    let host: AgentHost
    let process: SimulatedProcess

    func loopRan() {
        if process.isAlive { host.lastKeepAlive = host.clock.now.instant }
    }

    func ready() { loopRan() }

    func starting() {}
}

/// Hooks of one host: each takes its time, may fail, and is reported as an event.
struct SimulatedHooks: HookRunner {
    let host: AgentHost
    let world: World
    let process: SimulatedProcess

    static let powerOff: HookName = "power-off"
    static let names: [HookName] = ["deploy", "drain", "ready", "rehearse", powerOff]
    var hooks: [HookName] { host.hooks }
    var ledger: HookLedgerID { host.disk.ledger }

    func carryOut(_ request: HookRequest, output: @escaping @Sendable (HookOutput) -> Void) async -> HookStatus {
        if let known = host.disk.hooks[request.key] { return HookStatus(key: request.key, state: known) }
        guard request.isRemembered(in: ledger) else { return HookStatus(key: request.key, state: .interrupted) }
        guard request.purpose == .run else { return HookStatus(key: request.key, state: .notStarted) }
        host.disk.hooks[request.key] = .running
        let state = await process.wait(orWhenGone: HookStatus.State.interrupted) { answer in
            world.happen(.hookStarted(request, host.id))
            let (took, drawn) = world.hookOutcome()
            // A restore takes a while, so faults can hit the drill.
            world.scheduler.after(request.hook == "rehearse" ? took + .seconds(8) : took) {
                let end: HookStatus.State = process.isAlive ? world.finish(request, on: host.id, as: drawn) : drawn
                if case .succeeded = end, process.isAlive {
                    if request.hook == Self.powerOff, let source = request.parameters["source"] {
                        world.powerOff(RegionID(source))
                    }
                    world.happen(.hookSucceeded(request, host.id))
                }
                answer(end)
            }
        }
        if process.isAlive { host.disk.hooks[request.key] = state }
        return HookStatus(key: request.key, state: state)
    }

    func stop(_ key: HookKey) async {}
}
