import Domain
import OperatorAPI
import Runbook

/// Builds the ``DependencyGraph`` of one application from what a controller knows, whether it leads or not.
///
/// Each kind of node has one function, which looks only at that node's own evidence and names its dependencies. No verdict, lease or gate
/// depends on the result.
struct GraphBuilder {
    /// The expected agents of one region.
    struct Agents {
        var heard: [AgentView] = []
        var silent: [AgentView] = []
        /// They have announced their absence, or are still connecting to a controller that has just started.
        var awaited: [AgentView] = []

        var count: Int { heard.count + silent.count + awaited.count }
    }

    let diagnosis: Diagnosis
    let state: ApplicationState
    let members: StoreMembers
    let isBlind: Bool
    let move: (source: RegionID, target: RegionID)?
    var graph = DependencyGraph()
    private var agents: [RegionID: Agents] = [:]
    private var symptoms: [RegionID: [ObservedSymptom]] = [:]

    var monitoring: Monitoring { _read { yield diagnosis.monitoring } }
    var cluster: ClusterState { _read { yield diagnosis.cluster } }
    var snapshot: CoordinationSnapshot { _read { yield diagnosis.snapshot } }
    var now: Moment { diagnosis.now }
    var application: ApplicationID { state.plan.application }
    var active: RegionID { state.assignment.region }

    init(of state: ApplicationState, by diagnosis: Diagnosis) {
        (self.diagnosis, self.state) = (diagnosis, state)
        members = diagnosis.monitoring.storeMembers(at: diagnosis.now)
        isBlind = diagnosis.monitoring.isBlind(at: diagnosis.now.instant)
        let header: ExecutionHeader? =
            diagnosis.cluster.openRecovery(of: state.plan.application)?.state.header
            ?? diagnosis.cluster.unfinishedMove(of: state)
        move =
            state.openProposal.map { (state.assignment.region, $0.target) }
            ?? header.flatMap { $0.isMove ? ($0.source, $0.target) : nil }
        for region in state.plan.regions {
            symptoms[region.id] = diagnosis.monitoring.symptoms(of: state, in: region.id).distinct
        }
        if diagnosis.settings.isStandalone { buildStandalone() } else { build() }
    }

    private var sites: [RegionID] { ([active] + state.plan.targets(from: active)).filter { !state.isDormant($0) } }

    /// A standalone run has no infrastructure of its own, and its embedded agents prove nothing about their regions.
    private mutating func buildStandalone() {
        for region in state.plan.regions {
            agents[region.id] = sortedAgents(in: region.id)
            add(node(of: region.id), impact(in: region.id))
        }
        for region in sites { addDatabases(in: region) }
        for region in sites { addService(in: region) }
        for region in sites where region != active { addReplication(to: region) }
        for region in state.plan.regions { addBackups(in: region.id) }
    }

    private mutating func build() {
        let planned: [RegionID] = state.plan.regions.map(\.id)
        for region in (planned + snapshot.controllerSet.everyone.compactMap { snapshot.places[$0]?.region }).unique {
            agents[region] = sortedAgents(in: region)
            addRegion(region)
        }
        addCutLinks(to: sites)
        addControlPlane()
        for region in planned { addHosts(in: region) }
        for region in sites { addDatabases(in: region) }
        for region in sites { addService(in: region) }
        for region in sites { addPaths(to: region) }
        for region in sites where region != active { addReplication(to: region) }
        for region in planned { addBackups(in: region) }
        for group in state.plan.dns { addDNS(group.id) }
        for channel in state.plan.communications.channels { addChannel(channel) }
    }

    private func sortedAgents(in region: RegionID) -> Agents {
        var sorted = Agents()
        let (silence, now): (Duration, Instant) = (state.plan.detection.silenceAfter, now.instant)
        for agent in monitoring.agents.all(in: region, where: { $0.isExpected(at: now) }) {
            let isOverdue: Bool =
                agent.isUnheard(for: silence, at: now) && (agent.hasReported || now >= agent.returnsBy)
            if isOverdue || !agent.isConnected && diagnosis.isRefused(agent.id) {
                sorted.silent.append(agent)
            } else if agent.isHeard(within: silence, at: now) {
                sorted.heard.append(agent)
            } else {
                sorted.awaited.append(agent)
            }
        }
        return sorted
    }

    func agents(in region: RegionID) -> Agents { agents[region] ?? Agents() }

    func impact(in region: RegionID) -> DependencyGraph.Impact {
        if region == active || region == move?.source { return .service }
        return cluster.openIncident(about: .region(region, application)) == nil ? .failover : .known
    }

    func votes(on region: RegionID) -> [Assessment.VantageRegion] {
        monitoring.assessment(of: region, for: application)?.votes ?? []
    }

    /// Whether a move is stopping and starting things there, so that failures are expected.
    func isInTransition(_ region: RegionID) -> Bool {
        move != nil && monitoring.presentVerdict(on: region, of: state) ?? .healthy == .healthy
    }

    /// Adds a node. If it has a problem, these symptoms and those of its failing checks explain that.
    mutating func add(
        _ node: Node,
        _ impact: DependencyGraph.Impact,
        failing checks: [CheckID] = [],
        symptoms own: [ObservedSymptom] = [],
        slowedBy: [NodeID] = []
    ) {
        let ofChecks: [ObservedSymptom] = (node.region.map(symptoms(in:)) ?? []).filter { seen in
            checks.contains { seen.symptom.subject == .check($0, of: application) }
        }
        let reported: [ObservedSymptom] = own.filter { !$0.isFromTestWrite }
        // A database's symptoms include what is known about its host.
        let all: [ObservedSymptom] = node.kind == .service || reported.isEmpty ? ofChecks + reported : reported
        graph.add(node, impact, failing: checks, symptoms: all, slowedBy: slowedBy, at: now.wall)
    }

    /// The worst first.
    func symptoms(in region: RegionID) -> [ObservedSymptom] { symptoms[region] ?? [] }

    /// The symptoms of a region's databases that are no fault by themselves, but may explain that of another node.
    func databaseContext(in region: RegionID) -> [ObservedSymptom] {
        symptoms(in: region).filter { $0.database != nil && $0.alert(of: state) == nil }
    }

    func time(of instant: Instant) -> Timestamp { now.wall + (instant - now.instant) }

    // MARK: Checks

    /// Confirms a node by the first result that is current. A check that can no longer be run keeps its status, but proves nothing.
    func confirm(_ node: inout Node, by results: [Result]) {
        let current: Result? = results.first {
            $0.report.latest.outcome != .notRun && $0.report.age <= $0.check.maxResultAge
        }
        guard let current, let agent = monitoring.agents[current.agent] else { return }
        node.confirm(by: "the check \(current.check.id)", at: time(of: agent.heardAt - current.report.age))
    }

    /// One agent's report of a check of its own region.
    struct Result {
        var agent: AgentID
        var check: CheckDefinition
        var report: CheckReport

        /// One that passes again still holds a move, until it counts as up.
        var isDown: Bool { report.status == .down }
        var isRecovering: Bool { report.latest.outcome == .passed }
        var text: String {
            let status: String = isDown && isRecovering ? "passes again" : report.status.rawValue
            return "agent \(agent): \(check.id) \(status), \(report.latest.summary)"
        }
    }

    /// The first few results of each check that counts in the region, failures first.
    func results(in region: RegionID, where fits: (CheckDefinition) -> Bool) -> [Result] {
        let heard: [AgentView] = agents(in: region).heard
        let ignored: Bystanders = monitoring.bystanders(in: region, state.plan)
        let counted: [CheckDefinition] = state.plan.checks.filter {
            fits($0) && (region == active || $0.isOnlyForActive != true)
        }
        return counted.flatMap { check -> [Result] in
            func first(where isWanted: (CheckReport) -> Bool) -> [Result] {
                var found: [Result] = []
                for agent in heard
                where found.count < DependencyGraph.maxSimilar && !ignored.contains(agent.id, for: check.id) {
                    let report: CheckReport? = agent.report(
                        of: ReplicationView.Gauge(application: application, check: check.id)
                    )
                    if let report, isWanted(report) {
                        found.append(Result(agent: agent.id, check: check, report: report))
                    }
                }
                return found
            }
            let down: [Result] = heard.contains(where: \.hasFault) ? first { $0.status == .down } : []
            return down + first { $0.status == .up }
        }
    }
}
