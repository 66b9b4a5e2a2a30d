import Controller
import Decision
import Domain
import Logging
import OperatorAPI
import Ports

/// A machine with a controller on it, and the supervisor that restarts the controller.
final class ControllerHost: @unchecked Sendable {
    let id: ControllerID
    let region: RegionID
    let clock: SimulatedClock
    private unowned let world: World
    private(set) var process: SimulatedProcess?
    private(set) var gateway: SimulatedGateway?
    private var instance: Controller?
    private var isPowered = false
    private(set) var overloadedSince: Instant?
    /// An operator has turned it off permanently.
    private(set) var isGone = false

    init(_ id: ControllerID, in region: RegionID, world: World, clock: SimulatedClock) {
        self.id = id
        self.region = region
        self.world = world
        self.clock = clock
    }

    var site: Site { .region(region) }
    var isUp: Bool { process?.isAlive ?? false }

    func boot() {
        guard !isPowered else { return }
        isPowered = true
        startController()
    }

    func losePower() {
        guard isPowered else { return }
        isPowered = false
        endProcess()
    }

    /// `kill -9`; its supervisor starts the next one.
    func killController() {
        guard isUp else { return }
        endProcess()
        restart()
    }

    func overload() {
        overloadedSince = world.scheduler.now
        stall(inOverloadSince: world.scheduler.now)
    }

    private func stall(inOverloadSince start: Instant) {
        guard overloadedSince == start else { return }
        process?.freeze()
        let length: Duration = min(world.setting.detection.lease.maxHold * 2, LeaseRenewal.maxAge / 2)
        world.scheduler.after(length) {
            guard self.overloadedSince == start else { return }
            self.process?.thaw()
            self.world.scheduler.after(self.world.setting.detection.reportEvery * 1.5) {
                self.stall(inOverloadSince: start)
            }
        }
    }

    func relieve() {
        overloadedSince = nil
        process?.thaw()
    }

    /// An operator stops it, and it is not restarted automatically.
    func stopController() { endProcess() }

    /// It was given up, when others went on without it.
    func decommission() {
        isGone = true
        endProcess()
    }

    private func endProcess() {
        guard isUp else { return }
        world.happen(.controllerEnded(id))
        process?.kill()
        gateway?.drop()
        gateway = nil
    }

    /// SIGTERM: it shuts down gracefully, and is started again later; killed if it does not exit.
    func stopController(away: Duration) {
        guard isUp, let process, let instance else { return }
        process.begin {
            await instance.leave()
            guard process.isAlive else { return }
            self.endProcess()
            self.restart(after: away)
        }
    }

    private func restart(after pause: Duration? = nil) {
        world.scheduler.after(pause ?? world.restartPause()) {
            if self.world.restartsControllers { self.startController() }
        }
    }

    /// An operator asks the controller for something; the answer, if there is one, is reported too.
    func ask(
        _ command: OperatorCommand,
        by name: OperatorName,
        then answered: @escaping (OperatorAnswer?) -> Void = { _ in }
    ) {
        world.happen(.asked(name, command))
        gateway?.ask(command, by: name) { answer in
            self.world.happen(.answered(name, answer))
            answered(answer)
        }
    }

    private var deadMan: DeadMan? {
        world.setting.signsOfLifeEvery.map { DeadMan(url: OutsideWatch.url, every: $0) }
    }

    func startController() {
        guard isPowered, !isUp, !isGone, world.controlPlaneLosses == 0,
            world.infrastructure?.has(.controllerStopped(id)) != true
        else { return }
        let process = SimulatedProcess(world.scheduler)
        let gateway = SimulatedGateway(of: self, process: process, scheduler: world.scheduler)
        let store = StoreClient(
            world.store,
            world.scheduler,
            world.network,
            from: site,
            process: process,
            hidesItsPlace: world.setting.isMisplaced,
            lastProbe: { [weak world, id] in world?.infrastructure?.probes[id] }
        )
        self.process = process
        self.gateway = gateway
        world.store.open(store, of: id)
        world.happen(.controllerStarted(id))
        let controller = Controller(
            settings: ControllerSettings(id: id, region: region, deadMan: deadMan),
            ports: ControllerPorts(
                time: ProcessTime(clock: clock, process: process, shortestSleep: world.setting.shortestControllerSleep),
                store: store,
                gateway: gateway,
                plans: world.planCatalog,
                dns: SimulatedDNS(world: world, controller: id, site: site, process: process),
                notifiers: SimulatedNotifiers(world: world, controller: id, site: site, process: process),
                web: SimulatedWeb(world: world, controller: id, site: site, process: process)
            ),
            logger: world.logger(of: id.rawValue),
            timerSlack: world.setting.shortestControllerSleep
        )
        instance = controller
        process.start(
            { try? await controller.run() },
            ended: {
                self.world.happen(.controllerEnded(self.id))
                self.gateway?.drop()
                self.gateway = nil
                self.restart()
            }
        )
    }
}
