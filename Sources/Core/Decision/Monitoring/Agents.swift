import Domain
import Runbook

/// The agents that this controller knows, as it last heard them.
struct KnownAgents: Sendable {
    private var views: SortedDictionary<AgentID, AgentView> = [:]
    /// The indices of each region's agents in `values`, ascending.
    private var places: [RegionID: [Int]] = [:]
    private var observers = Observers()
    private var owners = HookOwners()
    private var withGaps: Set<AgentID> = []
    private(set) var symptomIndex = SymptomIndex()

    /// In the order of their names.
    var values: [AgentView] { views.values }
    subscript(agent: AgentID) -> AgentView? { views[agent] }
    /// The matching agents. Reviews scan thousands, so the others are not copied.
    func all(where fits: (AgentView) -> Bool) -> [AgentView] {
        let all = values
        return all.indices.filter { fits(all[$0]) }.map { all[$0] }
    }

    /// The agents of these regions, sorted by name. Per-application work must not scan the agents of other regions.
    func all(in regions: [RegionID]) -> [AgentView] {
        let (all, own) = (values, regions.unique.compactMap { places[$0] })
        guard own.count < places.count else { return all }
        return (own.count == 1 ? own[0] : own.joined().sorted()).map { all[$0] }
    }

    func all(in region: RegionID, where fits: (AgentView) -> Bool) -> [AgentView] {
        let all = values
        return places[region, default: []].filter { fits(all[$0]) }.map { all[$0] }
    }

    /// The agents, in any region, that report that clients can bypass one of their fences, or that it is stateless.
    var allWithGaps: [AgentView] { withGaps.sorted().compactMap { views[$0] } }

    /// The first matching agent by name outside these regions.
    func first(outside regions: [RegionID], where fits: (AgentLiveness) -> Bool) -> AgentView? {
        let all = values
        let firsts = places.filter { !regions.contains($0.key) }.compactMap {
            $0.value.first { fits(all[$0].liveness) }
        }
        return firsts.min().map { all[$0] }
    }

    mutating func add(_ view: AgentView) {
        let older = views[view.id]
        if let older {
            owners.remove(older)
            symptomIndex.remove(older)
        }
        var view = view
        observers.admit(&view)
        views[view.id] = view
        guard let place = views.index(of: view.id) else { return }
        if let older {
            places[older.region]?.removeAll { $0 == place }
        } else {
            places = places.mapValues { $0.map { $0 < place ? $0 : $0 + 1 } }
        }
        let before = places[view.region]?.count { $0 < place } ?? 0
        places[view.region, default: []].insert(place, at: before)
    }

    mutating func disconnect(_ agent: AgentID) { changeConnection(agent) { $0.isConnected = false } }

    /// Whether a connected agent of the region has the hook.
    func has(_ hook: HookName, in region: RegionID) -> Bool { owners.have(hook, in: region) }

    /// Applies the journal's enrolments and drains.
    mutating func note(_ enrolled: [AgentID: EnrolledAgent]) {
        views.changeAll { agent, view in
            let known = enrolled[agent]
            view.isEnrolled = known?.region == view.region
            if let known { view.isDrained = known.isDrained }
        }
    }

    /// The next liveness changes of the agents that may stop counting as reporting before `end`.
    func dues(after silences: Set<Duration>, from now: Instant, until end: Instant) -> [Instant] {
        let (known, shortest, silences) = (values, silences.min() ?? .zero, Array(silences))
        return known.indices.compactMap { index in
            let liveness = known[index].liveness
            return liveness.isKnownHealthy(until: end, silence: shortest)
                ? nil : liveness.nextChange(after: silences, from: now)
        } + [observers.dueAt]
    }

    /// Results under plans before this one prove nothing. Agents of other regions have none, unless an earlier plan had their region.
    mutating func forgetChecks(of plan: Plan, before assignment: UInt64) {
        views.changeAll { _, view in
            guard plan.region(view.region) != nil || view.hasRunChecks(of: plan.application) else { return }
            view.forgetChecks(of: plan.application, before: assignment)
        }
    }

    mutating func chooseObservers(silentFor gracePeriod: Duration, at now: Instant) {
        for agent in observers.choose(among: values, silentFor: gracePeriod, at: now) {
            views.change(agent) { $0.liveness.observerSince = $0.liveness.isObserver ? nil : now }
        }
    }

    /// The agent probes other regions once in this many intervals.
    func outsideTurns(of agent: AgentView) -> Int { agent.liveness.isObserver ? 1 : observers.turns(in: agent.region) }

    mutating func noteUnreadReport(of agent: AgentID, at time: Instant) {
        views.change(agent) { $0.liveness.unreadAt = time }
    }

    /// Attributes the silence of all agents to this controller's own isolation.
    mutating func excuseSilence(at now: Instant) { views.changeAll { _, view in view.blindUntil = now } }

    @discardableResult
    fileprivate mutating func change<Result>(_ agent: AgentID, _ change: (inout AgentView) -> Result) -> Result? {
        views.change(agent, change)
    }

    /// Changes an agent's connection state or hello, and updates the indexes.
    fileprivate mutating func changeConnection(_ agent: AgentID, _ change: (inout AgentView) -> Void) {
        if let view = views[agent] { owners.remove(view) }
        views.change(agent, change)
        guard let view = views[agent] else { return }
        owners.add(view)
        symptomIndex.remove(view)
        symptomIndex.add(view)
        if view.hello?.fences.contains(where: { $0.gap != nil || $0.isStateless }) == true {
            withGaps.insert(agent)
        } else {
            withGaps.remove(agent)
        }
    }
}

/// How many connected agents of a region have each hook, so that a lookup need not scan thousands of agents.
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

// Agent connections, reports and acks.
extension Monitoring {
    mutating func connect(_ agent: AgentID, of region: RegionID) {
        if agents[agent]?.region != region {
            agents.add(newView(of: agent, in: region, waitingSince: now.instant))
        }
        agents.changeConnection(agent) { ($0.isConnected, $0.awaitsHello) = (true, true) }
    }

    /// Enrols in batches: thousands may connect at once, and other transactions must not queue behind one for each.
    mutating func enrolNewAgents() {
        // Other decisions get their transaction to themselves.
        guard context.outcome.records.isEmpty else { return }
        for agent in agents.all(where: \.awaitsEnrolment).prefix(Self.maxEnrolledAtOnce) {
            record(.agent(.enrolled(agent: agent.id, region: agent.region)))
            agents.change(agent.id) { $0.isEnrolled = true }
        }
    }

    /// Small enough that other decisions are not delayed for long.
    private static var maxEnrolledAtOnce: Int { 50 }

    mutating func hear(_ message: AgentMessage, from agent: AgentID, of region: RegionID) -> [Finding] {
        switch message {
        case .report(let report): return take(report, from: agent, of: region)
        case _ where agents[agent]?.region != region: return []
        // These are frequent during an incident, and must not make a running step ask about its hook again.
        case .hello(let hello) where agents[agent]?.changesOnlyWorkload(hello) == true:
            let changesClients: Bool = agents[agent]?.hello?.databases != hello.databases
            agents.changeConnection(agent) { _ = $0.take(hello, at: context.now.instant) }
            guard changesClients else { return [] }
            noteClients(of: agent)
            return noteWrittenDatabases(of: agent)
        case .hello(let hello):
            _ = noteWrittenDatabases(of: agent)
            var isDuplicate = false
            agents.changeConnection(agent) { isDuplicate = $0.take(hello, at: context.now.instant) }
            noteClients(of: agent)
            return (isDuplicate ? [.twoHosts(agent)] : []) + noteWrittenDatabases(of: agent) + [.agentGreeted(agent)]
        case .hookOutput(let output): return [.hookPrinted(output)]
        case .hookStatus(let status): return [.hookAnswered(status, from: agent)]
        case .bye(let farewell):
            let end = now.instant + min(farewell.backWithin, Self.maxAbsence)
            agents.change(agent) { $0.awayUntil = end }
            return []
        }
    }

    /// An upgrade takes less time. For longer maintenance, drain the agent.
    private static var maxAbsence: Duration { .seconds(300) }

    private mutating func take(_ report: AgentReport, from agent: AgentID, of region: RegionID) -> [Finding] {
        let freshness: Freshness = freshness
        let (silence, now) = (verdicts.minSilence, now)
        let result = agents.change(agent) { view -> (view: AgentView, older: AgentReport?, hasChanged: Bool)? in
            guard view.region == region else { return nil }
            let (older, wasMissed) = (view.report, view.isMissed(after: silence, at: now.instant))
            let hasChanged = view.take(
                report,
                as: context.settings.id,
                at: context.arrivedAt,
                isFresh: freshness.isFresh
            )
            return (view, older, hasChanged || wasMissed || !report.hasSameLeaseState(as: older))
        }
        guard case let result?? = result else { return [] }
        let view: AgentView = result.view
        if result.hasChanged { scheduleReview() }
        if result.older == nil { noteClosedFences(of: view) }
        reviewPermits(of: view, by: report)
        let leases: [LeaseAnswer] = view.leased.compactMap { answer(report, of: view, for: $0) }
        let ack = ReportAck(
            process: report.process,
            number: report.number,
            reportEvery: reportEvery,
            leases: leases,
            guarantees: guaranteeOrders(for: view),
            outsideTurns: agents.outsideTurns(of: view)
        )
        emitNow(.send(.ack(ack), to: agent))
        let isOld = report.assignmentVersion != assignmentVersion
        if isOld, !mayGetChecksOfOthers(view, at: now.instant) { assignChecks(to: view) }
        return (report.host.fencesFoundOpen.isEmpty ? [] : [.fencesFoundOpen(agent, before: result.older)])
            + (result.older == nil ? [.firstReport(agent)] : [])
    }

    /// The leader knows plans whose commit is under way. If the commit fails, results of the new checks would count for the old plan.
    /// So only checks of stored plans are assigned.
    private mutating func assignChecks(to agent: AgentView) {
        let effect = ControllerEffect.send(.assignment(assignment(for: agent)), to: agent.id)
        if isLeader { emit(effect) } else { emitNow(effect) }
    }
}

extension AgentView {
    /// Whether the agent was missing or away, so that any report from it is a change. Call before recording the report.
    fileprivate func isMissed(after silence: Duration, at now: Instant) -> Bool {
        !hasReported || awayUntil != nil || heardAt + silence <= now
    }

    fileprivate func changesOnlyWorkload(_ newer: AgentHello) -> Bool {
        guard !awaitsHello, var older = hello, older != newer else { return false }
        older.symptoms = newer.symptoms
        for (index, database) in zip(older.databases.indices, newer.databases) {
            older.databases[index].clients = database.clients
        }
        return older == newer
    }

    /// Whether its fence closes within the timeout that the plan requires.
    func hasSoundFence(for plan: Plan) -> Bool {
        guard let fence = fence(of: plan.application) else { return false }
        if fence.isStateless, plan.objectionToStatelessFence(among: []) != nil { return false }
        return fence.defect == nil && fence.bound <= plan.detection.lease.fenceTimeout
    }
}

extension Monitoring {
    /// The agents in the plan's regions; no others run its checks and steps.
    func agents(of plan: Plan) -> [AgentView] { agents.all(in: plan.regions.map(\.id)) }

    /// Whether agents of the region are connected that are not enrolled yet.
    func hasUnenrolledAgents(in region: RegionID) -> Bool { !agents.all(in: region, where: \.awaitsEnrolment).isEmpty }

    /// An agent that has not reported yet, and whose results count from the current plans on.
    func newView(of agent: AgentID, in region: RegionID, waitingSince now: Instant) -> AgentView {
        var view = AgentView(id: agent, region: region, waitingSince: now)
        view.returnsBy = context.startedAt + AgentHello.maxReconnectTime
        view.isEnrolled = cluster.agents[agent]?.region == region
        view.isDrained = view.isEnrolled && cluster.agents[agent]?.isDrained == true
        // Thousands may come at once: the states are not copied.
        let (names, states) = (cluster.applications.keys, cluster.applications.values)
        for index in states.indices where states[index].plan.regions.contains(where: { $0.id == region }) {
            view.forgetChecks(of: names[index], before: cluster.assignmentVersion(at: states[index].planPosition))
        }
        return view
    }
}

extension AgentReport {
    /// A lease holder that knows a later epoch may block grants; one without a spare grant, or whose fence has closed,
    /// may trigger a page. A commit waits for a guarantor that stops.
    fileprivate func hasSameLeaseState(as older: AgentReport?) -> Bool {
        guard let older, leases.count == older.leases.count,
            guarantees.elementsEqual(older.guarantees, by: { $0.stoppedFor == $1.stoppedFor })
        else { return false }
        return zip(leases, older.leases).allSatisfy {
            $0.highestEpoch == $1.highestEpoch && $0.margin == $1.margin && $0.closings?.count == $1.closings?.count
        }
    }
}

extension Monitoring {
    /// The capabilities that the agents in a plan's regions offer to its runbooks.
    func capabilities(for plan: Plan) -> LintFacts {
        let regions: [RegionID] = plan.regions.map(\.id) + plan.regions.compactMap(\.runFrom)
        let own = facts(of: agents.all(in: regions), for: plan.application)
        // Once any agent has said hello, an empty result means that there are none, rather than unknown.
        return LintFacts(
            agents: own ?? (agents.values.contains { $0.hello != nil && !$0.isDrained } ? [] : nil),
            isStandalone: settings.isStandalone
        )
    }

    func facts(of agents: [AgentView], for application: ApplicationID?) -> [LintFacts.Agent]? {
        let plan = application.flatMap { cluster.applications[$0]?.plan }
        let known = agents.filter { $0.hello != nil && !$0.isDrained }.map { agent in
            // Fences without a plan only serve to point out a misspelt name.
            let isGuarded: Bool = application.flatMap(agent.fence) != nil
            return LintFacts.Agent(
                id: agent.id,
                region: agent.region,
                hooks: plan.flatMap { hooks(of: agent, for: $0) } ?? agent.hello?.hooks ?? [],
                fence: application.flatMap(agent.fence),
                fencesWithoutPlan: isGuarded
                    ? []
                    : (agent.hello?.fences ?? []).map(\.application).filter {
                        cluster.applications.index(of: $0) == nil
                    },
                hookDefects: agent.hello?.hookDefects ?? [:],
                databases: application.map { databases(of: $0, on: agent) } ?? []
            )
        }
        return known.isEmpty ? nil : known
    }

    /// The facts that this controller knows for the lint of a plan.
    func lintFacts(for application: ApplicationID?) -> LintFacts {
        var facts = LintFacts(
            agents: facts(of: agents.values, for: application),
            controllers: knownControllers,
            isStandalone: settings.isStandalone
        )
        for agent in agents.values where agent.isEnrolled && !agent.isDrained && agent.hello == nil {
            facts.silentAgents[agent.region, default: 0] += 1
        }
        for (name, state) in cluster.applications where name != application {
            for region in state.plan.regions {
                facts.checksOfOthers[region.id, default: 0] += state.plan.checksRun(in: region.id)
            }
        }
        return facts
    }

    /// The region of each controller; `nil` while one of them has never registered.
    private var knownControllers: [ControllerID: RegionID]? {
        let members = snapshot.controllerSet.members
        let known = members.compactMap { id in snapshot.places[id].map { (id, $0.region) } }
        return known.count == members.count ? Dictionary(uniqueKeysWithValues: known) : nil
    }
}
