import Domain

/// The configuration of one simulated cluster: its topology and its background conditions.
package struct Setting: Hashable, Sendable {
    package struct Region: Hashable, Sendable {
        package var id: RegionID
        package var role: PlannedRegion.Role
        /// Whether the application runs there only after a runbook has built it.
        package var isCold: Bool = false
        package var hasAgents: Bool = true
    }

    package var seed: UInt64
    package var regions: [Region]
    /// The region of each controller, in order.
    package var controllerRegions: [RegionID]
    /// The region of each controller that runs from the start but gets a vote only when an operator adds it.
    package var spareRegions: [RegionID] = []
    package var agentsPerRegion: Int
    package var applicationCount: Int
    package var fence: FenceKind = .kernel
    /// The mode that the plans begin with.
    package var fencing: Fencing = .lease
    /// Whether plans with `fencing: confirmed` have a hook that cuts the source's power.
    package var hasFencingHook: Bool = false
    package var detection: Detection
    package var mode: Scenario.Mode = .automatic
    package var rpo: Duration = .seconds(60)
    package var network = NetworkConditions()
    package var store = StoreConditions()
    /// Agents of a version that does not know proposals: only the votes keep two regions apart.
    package var hidesProposals = false
    /// Whether agents give and take promises.
    package var hasGuarantors: Bool = true
    /// The maximum clock drift, in parts per million.
    package var drift = 0
    /// Whether the runbook begins with a step in the region that has failed, which lint warns of.
    package var needsSource = false
    /// Whether planned moves deploy in the target before the old region is fenced.
    package var preparesMoves = false
    /// How often a hook in the first standby is drilled; `nil` where the plans have no drills.
    package var drillsEvery: Duration?
    /// Whether the drills move the application and back instead.
    package var drillsMove = false
    /// How long every hook takes; `nil` for random times.
    package var hookTakes: Duration?
    /// With more than one, failing checks do not count against the target of a running move.
    package var smokeTestAttempts: Int = 3
    /// How often the leader sends a heartbeat to the dead-man's switch; `nil` if there is none.
    package var signsOfLifeEvery: Duration?
    /// Probability that a hook fails.
    package var hookFailures = 0.0
    /// Whether etcd's members, PostgreSQL servers and backups are simulated too (``Infrastructure``).
    var hasInfrastructure: Bool = false
    /// Whether the plan also has that database supervised, and a planned move for it.
    var supervisesDatabase: Bool = false
    /// Whether that database has ``ManagedMembers``.
    var hasMembers: Bool = false
    /// Controllers that wake less often are cheaper to simulate.
    var shortestControllerSleep: Duration = .zero
    /// The bug whose fault schedule runs, whether or not it is planted.
    var exposedBug: PlantedBug?

    package init(
        seed: UInt64,
        regions: [Region],
        controllerRegions: [RegionID],
        agentsPerRegion: Int,
        applicationCount: Int,
        detection: Detection
    ) {
        self.seed = seed
        self.regions = regions
        self.controllerRegions = controllerRegions
        self.agentsPerRegion = agentsPerRegion
        self.applicationCount = applicationCount
        self.detection = detection
    }

    /// Seeds above 1000 have pauses and `fencing: confirmed` in place of restores, so that lower ones keep their runs.
    var changesFencing: Bool { seed > 1000 }

    // MARK: Names

    /// All of them, those without a vote at the end.
    var controllers: [(id: ControllerID, region: RegionID)] {
        (controllerRegions + spareRegions).enumerated().map { (ControllerID("controller\($0 + 1)"), $1) }
    }

    /// The controllers that have a vote from the start.
    var founders: [ControllerID] { controllers.prefix(controllerRegions.count).map(\.id) }

    /// Lint refuses it: one region holds a majority of several controllers (failure F7).
    var isMisplaced: Bool {
        let regions = regions.map(\.id)
        return controllerRegions.count > 1
            && regions.contains { region in
                controllerRegions.count { $0 == region } > controllerRegions.count / 2
            }
    }

    var agents: [(id: AgentID, region: RegionID)] {
        regions.filter(\.hasAgents).flatMap { region in
            (1...agentsPerRegion).map { (AgentID("\(region.id)\($0)"), region.id) }
        }
    }

    var applications: [ApplicationID] { (1...applicationCount).map { ApplicationID("app\($0)") } }

    /// Where a database may be written.
    var databaseRegions: [RegionID] { regions.filter { $0.role != .witness }.map(\.id) }

    // MARK: Addresses

    func address(of region: RegionID) -> String {
        "192.0.2.\((regions.firstIndex { $0.id == region } ?? 0) + 1)"
    }

    func region(at address: String) -> RegionID? { regions.first { self.address(of: $0.id) == address }?.id }

    func record(of application: ApplicationID) -> DNSRecordKey {
        DNSRecordKey(name: "\(application).example.com", type: .a)
    }

    /// A cluster drawn from a seed: 1, 3 or 5 controllers, 2 to 5 regions, 1 to 8 agents a region, 1 to 20
    /// applications; mostly small, because bugs show in small ones too, and those run faster.
    package static func drawn(seed: UInt64) -> Setting {
        var random = SeededRandom(seed: seed, stream: .setting)
        let count = random.pick([2, 3, 3, 3, 3, 4, 5])
        let regions = zip("abcde", 0..<count).map { letter, index in
            Region(id: RegionID(String(letter)), role: role(index, of: count))
        }
        let controllers = count == 2 ? 1 : random.pick([1, 1, 3, 3, 3, 5])
        var setting = Setting(
            seed: seed,
            regions: regions,
            controllerRegions: placement(of: controllers, among: regions),
            agentsPerRegion: random.chance(0.02) ? 8 : random.pick([1, 2, 2, 2, 2, 3, 3]),
            applicationCount: random.chance(0.01) ? 20 : random.pick([1, 1, 1, 1, 2, 3]),
            detection: detection(controllers: controllers, &random)
        )
        if setting.applicationCount == 20 { setting.agentsPerRegion = min(2, setting.agentsPerRegion) }
        setting.mode = count == 2 || setting.agentsPerRegion == 1 || random.chance(0.1) ? .approval : .automatic
        setting.fence = random.pick(FenceKind.allCases)
        setting.drift = random.pick([0, 100, 10_000])
        setting.hookFailures = random.pick([0, 0, 0.2])
        setting.network = networkConditions(&random)
        setting.store = storeConditions(&random)
        // Two more controllers, each in a region of its own, so that no region gets a majority.
        if random.chance(0.4) { setting.spareRegions = ["spare1", "spare2"] }
        if random.chance(0.3) { setting.signsOfLifeEvery = .seconds(10) }
        if random.chance(0.5) { setting.drillsEvery = .seconds(random.pick([8, 40])) }
        setting.preparesMoves = random.chance(0.3)
        // Nobody handles a failed step until the fault phase is over.
        setting.drillsMove = random.chance(0.3) && setting.hookFailures == 0
        if setting.changesFencing {
            (setting.fencing, setting.hasFencingHook) = (random.pick([.lease, .confirmed]), random.chance(0.6))
        }
        return setting
    }

    private static func role(_ index: Int, of count: Int) -> PlannedRegion.Role {
        switch index {
        case 0: .active
        case 1: .standby
        case count - 1: .witness
        default: .standby
        }
    }

    /// No region holds a majority of the controllers (safety contract, 3.3); a single one runs outside the serving
    /// regions.
    private static func placement(of controllers: Int, among regions: [Region]) -> [RegionID] {
        guard controllers > 1 else {
            return [regions.last.flatMap { $0.role == .witness ? $0.id : nil } ?? "headquarters"]
        }
        return (0..<controllers).map { regions[$0 % regions.count].id }
    }

    private static func detection(controllers: Int, _ random: inout SeededRandom) -> Detection {
        var detection: Detection
        if random.chance(0.5) {
            detection = Detection(
                reportEvery: .milliseconds(500),
                silenceAfter: .seconds(2),
                confirm: .seconds(3),
                recover: .seconds(5),
                lease: LeaseTerms(ttl: .seconds(3), fenceTimeout: .seconds(1))
            )
        } else {
            detection = Detection(recover: .seconds(10))
            if controllers == 1 { detection.lease.ttl = .seconds(15) }
        }
        detection.coolDown = random.pick([.seconds(20), .seconds(30)])
        detection.proposalDeadline = .seconds(30)
        detection.leaseHandOver = .seconds(20)
        return detection
    }

    private static func networkConditions(_ random: inout SeededRandom) -> NetworkConditions {
        NetworkConditions(
            delay: random.pick([.milliseconds(1)...(.milliseconds(5)), .milliseconds(20)...(.milliseconds(80))]),
            loss: random.pick([0, 0, 0.02, 0.1]),
            duplicates: random.pick([0, 0, 0.1]),
            longDelays: random.pick([0, 0, 0.02, 0.1])
        )
    }

    private static func storeConditions(_ random: inout SeededRandom) -> StoreConditions {
        StoreConditions(
            delay: random.pick([.milliseconds(1)...(.milliseconds(3)), .milliseconds(10)...(.milliseconds(60))]),
            loss: random.pick([0, 0, 0.02, 0.1]),
            slow: random.pick([0, 0, 0.02, 0.1])
        )
    }
}
