import Domain

/// The parts of the world that only node failures need, and the effects of those failures on the rest of it.
final class Infrastructure {
    private unowned let world: World
    var servers = PostgresServers()
    /// `nil` where each region has one server.
    var members: ManagedMembers?
    /// Those that are not repaired yet.
    private(set) var faults: [NodeFault] = []
    /// Each controller's last probe of etcd.
    private(set) var probes: [ControllerID: StoreProbe] = [:]
    /// When an agent last ran a check that lets it restart its server.
    private(set) var supervisedAt: Instant = .boot
    private var storeCuts: [Fault] = []

    init(of world: World) {
        self.world = world
        members = world.setting.hasMembers ? ManagedMembers() : nil
    }

    func has(_ fault: NodeFault) -> Bool { faults.contains(fault) }

    func keepsStopped(_ agent: AgentID) -> Bool { has(.agentStopped(agent)) || has(.hostDown(agent)) }

    // MARK: Faults

    func inject(_ fault: NodeFault) {
        faults.append(fault)
        for effect in effects(of: fault) { world.strike(TimedFault(at: .zero, effect)) }
        if case .standbyPromoted(let region) = fault { servers.promote(in: region) }
    }

    /// - Returns: whether the fault was present.
    @discardableResult func repair(_ fault: NodeFault) -> Bool {
        guard has(fault) else { return false }
        faults.removeAll { $0 == fault }
        for effect in effects(of: fault) { world.end(effect) }
        return true
    }

    private func effects(of fault: NodeFault) -> [Fault] {
        let applications: [ApplicationID] = world.setting.applications
        switch fault {
        case .regionDown(let region): return [.powerLoss(region)]
        case .regionCutOff(let region):
            let others: [Site] = world.setting.regions.filter { $0.id != region }.map { .region($0.id) }
            return (others + [.nameServer, .customers]).flatMap { Self.cuts(between: .region(region), $0) }
        case .pathCut(let from, let to): return Self.cuts(between: .region(from), .region(to))
        case .diskFull(let agent): return [.agentDiskFull(agent)]
        case .hostDown(let agent): return world.agent(agent).map { effects(of: .databaseStopped($0.region)) } ?? []
        case .storeFull: return [.storeDiskFull]
        // The application's health endpoint queries its database.
        case .databaseStopped(let region), .serviceCrashed(let region):
            return applications.map { .serviceDown($0, region) }
        case .slotDropped(let region), .standbyPromoted(let region):
            return applications.map { .replicationStalled($0, region) }
        case .nameServerDown: return [.nameServerDown]
        case .certificateRevoked, .memberStopped, .controllerStopped, .peerPortClosed, .agentStopped, .fenceBypassed,
            .fenceStuck, .backupsStale, .secretMissing:
            return []
        }
    }

    private static func cuts(between one: Site, _ other: Site) -> [Fault] {
        [.cut(from: one, to: other), .cut(from: other, to: one)]
    }

    /// Brings processes, servers and the paths to the store in line with the faults. Call it after injections and repairs.
    func reconcile() {
        for agent in world.agents where world.services.hasPower(agent.region) {
            if has(.hostDown(agent.id)) { agent.losePower() } else { agent.boot() }
            if keepsStopped(agent.id) { agent.killAgent() } else { agent.startAgent() }
            if has(.certificateRevoked(agent.id)) { agent.link?.disconnect() }
            for device in agent.devices { device.isStuck = has(.fenceStuck(agent.id)) }
        }
        for controller in world.controllers {
            if has(.controllerStopped(controller.id)) {
                controller.stopController()
            } else {
                controller.startController()
            }
        }
        let hosts: [AgentHost] = world.agents.filter { isLeader($0.id) }
        servers.running = Set(hosts.filter { $0.isPowered && !has(.databaseStopped($0.region)) }.map(\.region))
            .subtracting(servers.outages.keys)
        servers.withoutSlot = Set(hosts.map(\.region).filter { has(.slotDropped($0)) })
        servers.areConnected = zip(hosts, hosts.dropFirst()).allSatisfy {
            world.network.canTalk(.region($0.region), .region($1.region))
        }
        let members = EtcdMembers(world: world, faults: faults)
        let cuts: [Fault] = world.controllers.filter { !members.serve($0) }.flatMap {
            Self.cuts(between: $0.site, .store)
        }
        for cut in cuts where !storeCuts.contains(cut) { world.strike(TimedFault(at: .zero, cut)) }
        for cut in storeCuts where !cuts.contains(cut) { world.end(cut) }
        storeCuts = cuts
        let found: [(ControllerID, StoreProbe)] = world.controllers.map { ($0.id, members.probe(from: $0)) }
        world.scheduler.after(Self.probeDelay) { self.probes = Dictionary(uniqueKeysWithValues: found) }
    }

    /// The interval of the real prober.
    private static let probeDelay: Duration = .seconds(5)

    // MARK: What agents see

    func begin() {
        reconcile()
        sampleRegularly()
    }

    private func sampleRegularly() {
        let interval: Duration = world.setting.detection.reportEvery
        elect()
        servers.advance(by: interval)
        for agent in world.agents { agent.refreshHello() }
        world.scheduler.after(interval) { self.sampleRegularly() }
    }

    /// The application is back once the lost leader's successor is.
    private func elect() {
        guard let before = members?.leaders,
            members?.elect(among: Set(world.agents.filter(\.isPowered).map(\.id)), at: world.scheduler.now) == true
        else { return }
        for (region, leader) in before.sorted(by: { $0.key < $1.key }) where !isLeader(leader) {
            servers.beginTimeline(in: region)
            for effect in effects(of: .hostDown(leader)) { world.end(effect) }
        }
        reconcile()
    }

    private func isLeader(_ agent: AgentID) -> Bool {
        (members?.leaders ?? PostgresServers.hosts).values.contains(agent)
    }

    private func hasDatabase(_ agent: AgentID) -> Bool {
        PostgresServers.hosts.values.contains(agent) || members != nil && ManagedMembers.replicas.values.contains(agent)
    }

    func hooks(of agent: AgentID) -> [HookName] { hasDatabase(agent) ? Self.hooks : [] }

    private static let hooks: [HookName] =
        DatabaseAction.allCases.map(PostgresServers.hook)
        + BackupAction.allCases.map { $0.hook(for: BackupName(Setting.backup)) }

    func describe(_ host: AgentHost, in hello: inout AgentHello) {
        if hasDatabase(host.id) {
            let leader: DatabaseDescription = servers.description(in: host.region)
            hello.databases = [members?.description(of: host.id, in: host.region, leader: leader) ?? leader]
        }
        if has(.diskFull(host.id)) { hello.shortages = [Shortage("the disk of /var/lib/holdfast", "nothing is left")] }
        for index in hello.fences.indices where has(.fenceBypassed(host.id)) {
            hello.fences[index].gap = "a client uses a port that the fence does not close"
        }
    }

    /// `nil` unless the check is about a database or backups.
    func observe(_ check: AssignedCheck, by agent: AgentID) -> Observation? {
        guard check.uses.kind == .backup || check.uses.kind?.probesDatabase == true else { return nil }
        guard hasDatabase(agent) else { return Observation(.notRun, "agent.yaml does not define it") }
        if check.with[CheckKind.superviseParameter] != nil { supervisedAt = world.scheduler.now }
        guard check.uses.kind == .backup else {
            return (isLeader(agent) ? nil : members?.observe(check, by: agent, behind: servers))
                ?? servers.observe(check)
        }
        return has(.backupsStale(check.subject))
            ? Observation(.failed, "the newest backup is 2d old", [.restorable: 172_800])
            : Observation(.passed, "restorable", [.restorable: 10])
    }
}
