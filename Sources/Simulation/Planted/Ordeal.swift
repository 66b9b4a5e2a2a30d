import Domain
import OperatorAPI

/// The faults for a cluster with a planted bug: repeatedly the situation that the clause is there for, each time a little
/// different. Chance alone would take thousands of seeds, as it would have taken the protocol's model.
final class Ordeal {
    let bug: PlantedBug
    let world: World
    var random: SeededRandom
    var application: ApplicationID { world.setting.applications.first ?? "" }
    private var restsUntil = Instant.boot
    private var isOver = false

    init(_ bug: PlantedBug, in world: World) {
        self.bug = bug
        self.world = world
        random = SeededRandom(seed: world.setting.seed, stream: .faults)
    }

    func begin() {
        // Events of the start must not count as the cause.
        after(bug.rest) { self.strike() }
    }

    func end() { isOver = true }

    private func strike() {
        guard !isOver else { return }
        after(strikeOnce()) { self.strike() }
    }

    func see(_ event: WorldEvent) {
        guard !isOver, world.scheduler.now >= restsUntil else { return }
        react(to: event)
    }

    /// Prevents a repetition of the last action for a while.
    func rest(for duration: Duration) { restsUntil = world.scheduler.now + duration }

    // MARK: What an ordeal is made of

    func after(_ delay: Duration, _ body: @escaping () -> Void) { world.scheduler.after(delay, body) }

    func some(_ range: ClosedRange<Int>) -> Duration { .milliseconds(random.number(in: range)) }

    /// Where the application is active now.
    var source: RegionID { world.store.state.board.applications[application]?.assignment.region ?? "a" }
    var target: RegionID { world.setting.databaseRegions.first { $0 != source } ?? "b" }
    var guardians: [AgentHost] { world.agents.filter { $0.region == source } }
    var otherRegions: [RegionID] { world.setting.regions.map(\.id).filter { $0 != source } }
    var everywhere: [Site] {
        world.setting.regions.map { .region($0.id) } + controllerSites + [.store, .nameServer, .customers]
    }
    var controllerSites: [Site] { world.controllers.map(\.site) }

    /// A person asks for a move, and asks again while there is no leader.
    func move(in delay: Duration = .zero, tries: Int = 1) {
        after(delay) {
            guard self.world.store.state.board.applications[self.application]?.openProposal == nil else { return }
            let order = MoveOrder(kind: .switchover, application: self.application, target: nil, reason: "an ordeal")
            self.world.leader?.ask(.move(order), by: "ada")
            if tries > 1 { self.move(in: .seconds(1), tries: tries - 1) }
        }
    }

    /// Nothing gets from the sites to the region for a while.
    func deafen(_ region: RegionID, to sites: [Site], for duration: Duration) {
        for site in sites where site != .region(region) {
            strike(.cut(from: site, to: .region(region)), for: duration)
        }
    }

    /// Nothing gets from the region to the sites for a while.
    func silence(_ region: RegionID, to sites: [Site], for duration: Duration) {
        for site in sites where site != .region(region) {
            strike(.cut(from: .region(region), to: site), for: duration)
        }
    }

    func slow(_ from: Site, _ to: Site, by delay: Duration, for duration: Duration) {
        world.network.slow(from: from, to: to, by: delay)
        after(duration) { self.world.network.slow(from: from, to: to, by: nil) }
    }

    /// Messages of the controllers reach the region late.
    func slowDown(_ region: RegionID, by delay: Duration, for duration: Duration) {
        for site in controllerSites { slow(site, .region(region), by: delay, for: duration) }
    }

    /// Nothing gets between the two regions for a while.
    func part(_ region: RegionID, from other: RegionID) {
        silence(region, to: [.region(other)], for: .seconds(18))
        deafen(region, to: [.region(other)], for: .seconds(18))
    }

    func breakDown(_ region: RegionID, for duration: Duration) {
        strike(.serviceDown(application, region), for: duration)
    }

    func strike(_ fault: Fault, for duration: Duration? = nil) {
        world.strike(TimedFault(at: .zero, lasting: duration, fault))
    }

    /// A wall clock that jumps makes the guardian fence, and lift on fresh grants.
    func makeFence(_ agents: [AgentHost]) {
        for agent in agents { strike(.hostClockStepped(agent.id, by: .seconds(1))) }
    }

    func killControllers() {
        for controller in world.controllers { strike(.controllerKilled(controller.id)) }
    }

    /// It continues with its last action long after another leader was elected.
    func freezeLeader(for duration: Duration) {
        if let leader = world.leader { strike(.controllerFrozen(leader.id), for: duration) }
    }
}
