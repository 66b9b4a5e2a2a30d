import Domain
import Runbook

/// The agents that this controller knows, as it last heard them.
struct KnownAgents: Sendable {
    private var views: SortedDictionary<AgentID, AgentView> = [:]
    private var observers = Observers()
    private var owners = HookOwners()

    /// In the order of their names.
    var values: [AgentView] { views.values }
    subscript(agent: AgentID) -> AgentView? { views[agent] }
    /// Those that fit. Looks go through thousands: the others are not copied.
    func all(where fits: (AgentView) -> Bool) -> [AgentView] {
        let all = values
        return all.indices.filter { fits(all[$0]) }.map { all[$0] }
    }

    mutating func add(_ view: AgentView) {
        if let older = views[view.id] { owners.remove(older) }
        var view = view
        observers.admit(&view)
        views[view.id] = view
    }
    mutating func disconnect(_ agent: AgentID) { changeConnection(agent) { $0.isConnected = false } }

    /// Whether a connected agent of the region has the hook.
    func has(_ hook: HookName, in region: RegionID) -> Bool { owners.have(hook, in: region) }

    /// What the journal says of them.
    mutating func note(_ enrolled: [AgentID: EnrolledAgent]) {
        views.changeAll { agent, view in
            let known = enrolled[agent]
            view.isEnrolled = known?.region == view.region
            if let known { view.isDrained = known.isDrained }
        }
    }

    /// Results under plans before this one prove nothing.
    mutating func forgetChecks(of application: ApplicationID, before assignment: UInt64) {
        views.changeAll { _, view in view.forgetChecks(of: application, before: assignment) }
    }

    mutating func chooseObservers(silentFor patience: Duration, at now: Instant) {
        for agent in observers.choose(among: values, silentFor: patience, at: now) {
            views.change(agent) { $0.pulse.observerSince = $0.pulse.isObserver ? nil : now }
        }
    }

    var observersDueAt: Instant { observers.dueAt }

    /// How often the agent has to look at other regions: every so many times.
    func outsideTurns(of agent: AgentView) -> Int { agent.pulse.isObserver ? 1 : observers.turns(in: agent.region) }

    /// The silence of all agents was this controller's own trouble.
    mutating func excuseSilence(at now: Instant) { views.changeAll { _, view in view.deafUntil = now } }

    @discardableResult
    fileprivate mutating func change<Result>(_ agent: AgentID, _ change: (inout AgentView) -> Result) -> Result? {
        views.change(agent, change)
    }

    /// Changes whether it is connected, or what it has.
    fileprivate mutating func changeConnection(_ agent: AgentID, _ change: (inout AgentView) -> Void) {
        if let view = views[agent] { owners.remove(view) }
        views.change(agent, change)
        if let view = views[agent] { owners.add(view) }
    }
}

/// How many connected agents of a region have each hook. With thousands of agents, a question must not go through all of them.
private struct HookOwners: Sendable {
    private struct Place: Hashable {
        var hook: HookName
        var region: RegionID
    }

    private var counts: [Place: Int] = [:]

    func have(_ hook: HookName, in region: RegionID) -> Bool {
        counts[Place(hook: hook, region: region), default: 0] > 0
    }
    mutating func add(_ view: AgentView) { count(view, by: 1) }
    mutating func remove(_ view: AgentView) { count(view, by: -1) }

    private mutating func count(_ view: AgentView, by difference: Int) {
        guard view.isConnected else { return }
        for hook in view.hello?.hooks ?? [] { counts[Place(hook: hook, region: view.region), default: 0] += difference }
    }
}

// Their connections, their reports and the answers to them.
extension ControllerTurn {
    mutating func connect(_ agent: AgentID, of region: RegionID) {
        if machine.agents[agent]?.region != region {
            machine.agents.add(machine.newView(of: agent, in: region, waitingSince: now.instant))
        }
        machine.agents.changeConnection(agent) { $0.isConnected = true }
    }

    /// Thousands may come at once: the transactions of other decisions must not wait behind one for each of them.
    mutating func enrolNewcomers() {
        // What else is decided has the transaction for itself.
        guard outcome.records.isEmpty else { return }
        for agent in machine.agents.all(where: \.isNewcomer).prefix(Self.mostEnrolledAtOnce) {
            record(.agent(.enrolled(agent: agent.id, region: agent.region)))
            machine.agents.change(agent.id) { $0.isEnrolled = true }
        }
    }

    /// So that what else is decided soon has its turn.
    private static var mostEnrolledAtOnce: Int { 50 }

    mutating func handle(_ message: AgentMessage, from agent: AgentID, of region: RegionID) {
        guard machine.agents[agent]?.region == region else { return }
        switch message {
        case .hello(let hello):
            var isDouble = false
            machine.agents.changeConnection(agent) { isDouble = $0.take(hello, at: now.instant) }
            if isDouble { pageAboutDouble(of: agent) }
            noteWrittenDatabases(of: agent)
            askAgainAboutHooks(of: agent)
            // It may be the one that a step waits for.
            for execution in machine.cluster.openExecutions { advance(execution.id, .woke) }
        case .report(let report): handle(report, from: agent)
        case .hookOutput(let output):
            machine.printed.add(output, after: machine.cluster.printed[output.key.execution, default: []])
        case .hookStatus(let status): handle(status, from: agent)
        case .bye(let farewell):
            let end = now.instant + min(farewell.backWithin, Self.longestAbsence)
            machine.agents.change(agent) { $0.awayUntil = end }
        }
    }

    /// A stop for an upgrade takes less; for more, the agent is drained.
    private static var longestAbsence: Duration { .seconds(300) }

    private mutating func handle(_ report: AgentReport, from agent: AgentID) {
        let applications = machine.cluster.applications
        let silence = machine.rest?.shortestSilence ?? .zero
        let told = machine.agents.change(agent) { view in
            let (older, wasMissed) = (view.report, view.isMissed(after: silence, at: now.instant))
            let isNews = view.take(report, as: machine.settings.id, at: now.instant) { check in
                applications.index(of: check.application).map { applications.values[$0].plan.isFresh(check) } ?? false
            }
            return (older: older, endsRest: isNews || wasMissed || !report.claimsTheSame(as: older))
        }
        guard let told, let view = machine.agents[agent] else { return }
        if told.endsRest { machine.endRest() }
        pageAboutOpenFences(of: view, before: told.older)
        if told.older == nil { noteFirstReport(of: view) }
        let leases = Set(report.leases.map(\.application)).sorted().compactMap { answer(report, of: view, for: $0) }
        let ack = ReportAck(
            process: report.process,
            number: report.number,
            reportEvery: machine.reportEvery,
            leases: leases,
            outsideTurns: machine.agents.outsideTurns(of: view)
        )
        orderNow(.send(.ack(ack), to: agent))
        let isNews = told.older?.assignmentVersion != report.assignmentVersion
        let isCut = isNews && view.mayHaveMoreChecks(than: report)
        let isOld = report.assignmentVersion != machine.assignmentVersion
        if isCut || isOld && !machine.mayGetChecksOfOthers(view, at: now.instant) { assignChecks(to: view) }
    }

    /// The leader knows plans whose commit is under way. If the commit fails, results of the new checks would count for the old plan.
    /// So only checks of stored plans are assigned.
    private mutating func assignChecks(to agent: AgentView) {
        let effect = ControllerMachine.Effect.send(.assignment(machine.assignment(for: agent)), to: agent.id)
        if machine.isLeader { order(effect) } else { orderNow(effect) }
    }

}

extension AgentView {
    /// Whether an older controller may have assigned only as many checks as it knows.
    fileprivate func mayHaveMoreChecks(than report: AgentReport) -> Bool {
        report.checks.count == AgentReport.guaranteedChecks && (hello?.mostChecks ?? 0) > report.checks.count
    }

    /// Whether it can keep the bound that the plan asks for.
    func hasSoundFence(for plan: Plan) -> Bool {
        guard let fence = hello?.fences.first(where: { $0.application == plan.application }) else { return false }
        return fence.defect == nil && fence.bound <= plan.detection.lease.fenceTimeout
    }
}

extension ControllerMachine {
    /// Whether agents of the region are connected that are not enrolled yet.
    func hasNewcomers(in region: RegionID) -> Bool { !agents.all { $0.isNewcomer && $0.region == region }.isEmpty }

    /// An agent of which nothing has been heard, and whose results count from the present plans on.
    func newView(of agent: AgentID, in region: RegionID, waitingSince now: Instant) -> AgentView {
        var view = AgentView(id: agent, region: region, waitingSince: now)
        view.returnsBy = startedAt + AgentHello.longestReturn
        view.isEnrolled = cluster.agents[agent]?.region == region
        view.isDrained = view.isEnrolled && cluster.agents[agent]?.isDrained == true
        for (application, state) in cluster.applications {
            view.forgetChecks(of: application, before: cluster.assignmentVersion(at: state.planPosition))
        }
        return view
    }
}
