import Domain
import Logging
import Ports

/// The simulated environment of the real agents and controllers, single-threaded and driven by one seed: hosts,
/// network, store, DNS, services, customers and operators.
final class World: @unchecked Sendable {
    let setting: Setting
    let scheduler = Scheduler()
    let network: Network
    let store: StoreServer
    let names: NameServers
    let services = Services()
    let planCatalog = PlanCatalog()
    private(set) var outsideWatch: OutsideWatch?
    private(set) var infrastructure: Infrastructure?
    /// Whether the agents' and controllers' logs are reported; it costs time.
    private let isTraced: Bool
    private(set) var agents: [AgentHost] = []
    private(set) var controllers: [ControllerHost] = []
    private(set) var customers: [Customers] = []
    private var random: SeededRandom
    private var lastConnection: UInt64 = 0
    private var openFences: [ApplicationID: [RegionID: Int]] = [:]
    private(set) var fenceLog = FenceLog()
    var restartsAgents = true
    var restartsControllers = true
    /// How often everything was healed at once; this cancels the scheduled ends of earlier faults.
    var healings = 0
    /// How many losses of the control plane are open.
    var controlPlaneLosses = 0
    /// Where operators know each application to have been when the control plane was lost.
    var lastKnown: [ApplicationID: RegionID] = [:]
    /// Sees everything that happens.
    var observer: (WorldEvent) -> Void = { _ in }

    init(_ setting: Setting, isTraced: Bool) {
        self.setting = setting
        self.isTraced = isTraced
        random = SeededRandom(seed: setting.seed, stream: .programs)
        network = Network(
            scheduler,
            random: SeededRandom(seed: setting.seed, stream: .network),
            conditions: setting.network
        )
        store = StoreServer(
            scheduler,
            random: SeededRandom(seed: setting.seed, stream: .store),
            conditions: setting.store,
            controllers: setting.founders
        )
        names = NameServers(scheduler, random: SeededRandom(seed: setting.seed &+ 1, stream: .network))
        build()
    }

    func happen(_ event: WorldEvent) { observer(event) }

    func logger(of name: String) -> Logger {
        Logger(label: name) { name in
            guard isTraced else { return SwiftLogNoOpLogHandler() }
            return TracedLog(name: name) { [weak self] in self?.happen(.logged(name, $0)) }
        }
    }

    // MARK: Building

    private func build() {
        var random = SeededRandom(seed: setting.seed, stream: .hosts)
        controllers = setting.controllers.map {
            ControllerHost($0.id, in: $0.region, world: self, clock: clock(&random, forController: true))
        }
        agents = setting.agents.map { id, region in
            let clock = clock(&random, forController: false)
            let devices =
                isWitness(region) ? [] : setting.applications.map { device($0, of: id, in: region, clock, &random) }
            let disk = HostDisk(random: SeededRandom(seed: setting.seed, stream: .disks, of: id.rawValue))
            return AgentHost(id, in: region, world: self, clock: clock, disk: disk, devices: devices)
        }
        for application in setting.applications {
            let record = setting.record(of: application)
            let home = setting.regions.first { $0.role == .active }.map { setting.address(of: $0.id) } ?? ""
            names.publish(record, [home])
            if let cold = setting.coldStandby { services.unbuilt.insert(Place(application: application, region: cold)) }
            customers.append(Customers(of: application, record: record, world: self))
        }
        outsideWatch = setting.signsOfLifeEvery.map { OutsideWatch(every: $0, world: self) }
        infrastructure = setting.hasInfrastructure ? Infrastructure(of: self) : nil
        store.observer = { [unowned self] in report($0) }
    }

    private func isWitness(_ region: RegionID) -> Bool { !setting.databaseRegions.contains(region) }

    /// The worst for leases are slow lease holders and fast controllers, so that is what half of the clocks are.
    private func clock(_ random: inout SeededRandom, forController isController: Bool) -> SimulatedClock {
        let worst = isController ? setting.drift : -setting.drift
        let drift = random.pick([0, worst, worst, -worst])
        return SimulatedClock(
            scheduler,
            rate: ClockRate(millionths: 1_000_000 + drift),
            offset: random.duration(in: .zero...(.seconds(1000))),
            wallError: random.duration(in: .zero...(.milliseconds(50)))
        )
    }

    private func device(
        _ application: ApplicationID,
        of agent: AgentID,
        in region: RegionID,
        _ clock: SimulatedClock,
        _ random: inout SeededRandom
    ) -> FenceDevice {
        let device = FenceDevice(
            application,
            kind: setting.fence,
            bound: setting.detection.lease.fenceTimeout,
            scheduler: scheduler,
            clock: clock,
            random: SeededRandom(seed: random.next(), stream: .hosts)
        )
        device.usesWholeBound = setting.exposedBug == .waitsWithoutDrift
        device.observer = { [unowned self] isOpen in
            openFences[application, default: [:]][region, default: 0] += isOpen ? 1 : -1
            fenceLog.note(
                Place(application: application, region: region),
                isOpen: self.isOpen(application, in: region),
                at: scheduler.now
            )
            happen(isOpen ? .fenceOpened(application, region, agent) : .fenceClosed(application, region, agent))
        }
        return device
    }

    private func report(_ change: StoreChange) {
        let (former, latter) = (change.before.publications, change.after.publications)
        for controller in Set(former.keys).union(latter.keys).sorted() where former[controller] != latter[controller] {
            happen(.published(latter[controller]?.opinions ?? [], by: controller))
        }
        for record in change.records {
            if case .failover(.proposalOpened(let proposal)) = record.event {
                fenceLog.note(opened: proposal, by: setting.detection, at: scheduler.now)
            }
            happen(.journalled(record))
        }
        for (application, snapshot) in change.after.applications.sorted(by: { $0.key < $1.key }) {
            let before = change.before.applications[application]?.votes ?? [:]
            for (controller, vote) in snapshot.votes.sorted(by: { $0.key < $1.key }) where before[controller] != vote {
                happen(.voted(vote))
            }
            for controller in before.keys.sorted() where snapshot.votes[controller] == nil {
                happen(.votesVoid(application, controller))
            }
        }
    }

    // MARK: Lifecycle

    func begin() {
        for controller in controllers { controller.boot() }
        for agent in agents { agent.boot() }
        for customer in customers { customer.begin() }
        infrastructure?.begin()
    }

    /// Shuts the simulation down: the processes' tasks unwind, and nothing more happens.
    func end() {
        restartsAgents = false
        restartsControllers = false
        observer = { _ in }
        for agent in agents { agent.losePower() }
        for controller in controllers { controller.losePower() }
        scheduler.forgetEverything()
        scheduler.run(until: scheduler.now)
        store.observer = { _ in }
    }

    func agent(_ id: AgentID) -> AgentHost? { agents.first { $0.id == id } }
    func controller(_ id: ControllerID) -> ControllerHost? { controllers.first { $0.id == id } }
    func customers(of application: ApplicationID) -> Customers? { customers.first { $0.application == application } }

    /// The controller that can act now, if there is one.
    var leader: ControllerHost? { store.state.snapshot.leader.flatMap { controller($0) } }

    // MARK: Services for simulated processes

    func nextConnection() -> ConnectionID {
        lastConnection += 1
        return ConnectionID(lastConnection)
    }

    func restartPause() -> Duration { random.pick([.milliseconds(50), .seconds(1), .seconds(4)]) }
    func reconnectPause() -> Duration { random.duration(in: .milliseconds(50)...(.milliseconds(900))) }

    func isOpen(_ application: ApplicationID, in region: RegionID) -> Bool {
        (openFences[application]?[region] ?? 0) > 0 || services.unfencedRegions(of: application).contains(region)
    }

    func regionsWithOpenFences(of application: ApplicationID) -> [RegionID] {
        (openFences[application] ?? [:]).filter { $0.value > 0 }.keys.sorted()
            + services.unfencedRegions(of: application)
    }

    func hookOutcome() -> (Duration, HookStatus.State) {
        let took = setting.hookTakes ?? random.pick([Duration.milliseconds(20), .milliseconds(300), .seconds(2)])
        guard random.chance(setting.hookFailures) else { return (took, .succeeded(outputs: [:])) }
        return (took, .failed(exitCode: 1, summary: "the deployment failed"))
    }
}

// The results of checks and probes.
extension World {
    func probe(at check: AssignedCheck, from region: RegionID) -> Observation {
        if check.uses.kind == .backup { return probe(backups: check) }
        let subject = check.subject
        guard region == subject || network.canTalk(.region(region), .region(subject)) else {
            return Observation(outcome: .failed, summary: "no answer", took: check.timeout)
        }
        let took =
            region == subject
            ? Duration.milliseconds(2) : min(network.roundTrip(.region(region), .region(subject)), check.timeout)
        let isGood: Bool
        switch check.check {
        case "ready": isGood = services.isReady(check.application, in: subject)
        default: isGood = services.serves(check.application, in: subject)
        }
        return Observation(
            outcome: isGood && took < check.timeout ? .passed : .failed,
            summary: isGood ? "200" : "503",
            took: took,
            figures: figures(of: check, in: subject)
        )
    }

    /// The readiness check of a standby measures how far it is behind.
    private func figures(of check: AssignedCheck, in region: RegionID) -> [String: Double] {
        guard check.check == "ready", services.isMeasured(check.application, in: region),
            let lag = customers(of: check.application)?.lag(in: region)
        else { return [:] }
        return [ReplicationFigure.lag.rawValue: Double(lag.microseconds) / 1_000_000]
    }

    func probe(at request: WebRequest, from site: Site, pinnedAddress: String?) -> Observation {
        let application = setting.applications.first { request.url.hasPrefix("http://\($0).") }
        let address =
            pinnedAddress ?? application.flatMap { names.secondary.values(of: setting.record(of: $0)).first } ?? ""
        guard let application, let region = setting.region(at: address), network.canTalk(site, .region(region)),
            services.serves(application, in: region)
        else { return Observation(outcome: .failed, summary: "no answer", took: request.timeout) }
        return Observation(outcome: .passed, summary: "200", took: .milliseconds(5))
    }
}

// The true health of the simulated cluster.
extension World {
    var isWell: Bool {
        setting.applications.allSatisfy { problem(with: $0) == nil } && store.state.snapshot.leader != nil
            && store.outages == 0 && store.state.snapshot.controllerSet.outgoing == nil && agents.allSatisfy(\.isUp)
    }

    /// Why the cluster is not healthy.
    var problemSummary: String {
        let all = setting.applications.compactMap { problem(with: $0) }
        let gone = agents.filter { !$0.isUp }.map { "\($0.id) is gone" }
        let leader = store.state.snapshot.leader == nil ? ["there is no leader"] : []
        let change = store.state.snapshot.controllerSet.outgoing == nil ? [] : ["a change of controllers has not ended"]
        let outage = store.outages == 0 ? [] : ["the store does not answer"]
        return (all + gone + leader + outage + change).joined(separator: "; ")
    }

    /// Whether the only remaining controller is in the region, since the glass was broken: if that region dies, no decisions are
    /// possible.
    func isDecidedAlone(in region: RegionID) -> Bool {
        controllers.contains(where: \.isGone)
            && store.state.snapshot.controllerSet.members.allSatisfy { controller($0)?.region == region }
    }

    func activeRegion(of application: ApplicationID) -> RegionID? {
        store.state.snapshot.applications[application]?.assignment.region
    }

    /// Why the application is not healthy; `nil` when it is.
    func problem(with application: ApplicationID) -> String? {
        guard let snapshot = store.state.snapshot.applications[application] else {
            return "\(application) has no epoch"
        }
        let region = snapshot.assignment.region
        if isHeld(application) { return "\(application) was not declared active anywhere" }
        if snapshot.openProposal != nil { return "\(application) has an open proposal" }
        if !isOpen(application, in: region) { return "\(application) cannot be written in \(region)" }
        let record = setting.record(of: application)
        if names.secondary.values(of: record) != [setting.address(of: region)] {
            return "DNS of \(application) says \(names.secondary.values(of: record)), not \(region)"
        }
        guard let token = names.primary.token(beside: record.name) else { return "\(application) has no DNS token" }
        guard DNSToken(token)?.application == application else { return "DNS of \(application) has the token \(token)" }
        let open = openExecutions(of: application).filter { $0.kind != .drill }.map(\.id)
        return open.isEmpty ? nil : "\(open) of \(application) is open"
    }
}
