import Domain
import Runbook

/// The checks that agents have to run, rendered once for each region and state of the plans: thousands of agents ask at once.
struct Assignments: Sendable {
    fileprivate struct Part {
        var check: AssignedCheck
        /// The hook that identifies the agents that have the checked resource, if not all do.
        var hook: HookName?
        /// Whether agents without the hook never get it, because it may be meant for another region.
        var isOnlyForOwners: Bool = false
    }

    private var version: UInt64?
    private var parts: [RegionID: [Part]] = [:]
    /// The shortest interval of any plan.
    private(set) var reportEvery = Detection().reportEvery
    fileprivate private(set) var freshness = Freshness([:])

    /// Clears the cache: the same version may be reused after a plan's commit has failed.
    mutating func forget() { version = nil }

    fileprivate mutating func follow(_ cluster: ClusterState) {
        let newest = cluster.assignmentVersion(at: cluster.plansPosition)
        guard newest != version else { return }
        (version, parts) = (newest, [:])
        freshness = Freshness(cluster.applications)
        let periods = cluster.applications.values.map(\.plan.detection.reportEvery)
        reportEvery = periods.min() ?? Detection().reportEvery
    }

    fileprivate mutating func parts(for region: RegionID, _ render: () -> [Part]) -> [Part] {
        if let known = parts[region] { return known }
        let rendered = render()
        parts[region] = rendered
        return rendered
    }
}

/// The age limits of all plans' check results. Every report needs them, and plans are expensive to copy.
struct Freshness: Sendable {
    private var limits: SortedDictionary<ApplicationID, [(check: CheckID, maxAge: Duration)]> = [:]

    fileprivate init(_ applications: SortedDictionary<ApplicationID, ApplicationState>) {
        for (name, state) in applications { limits[name] = state.plan.checks.map { ($0.id, $0.maxResultAge) } }
    }

    func isFresh(_ report: CheckReport) -> Bool {
        limits[report.application]?.contains { $0.check == report.check && report.age <= $0.maxAge } ?? false
    }
}

extension Monitoring {
    var freshness: Freshness {
        mutating get {
            assignments.follow(cluster)
            return assignments.freshness
        }
    }

    var assignmentVersion: UInt64 { cluster.assignmentVersion(at: cluster.plansPosition) }

    /// An observer that is silent for longer is replaced.
    var observerSilenceTimeout: Duration { Observers.gracePeriod(reportEvery: assignments.reportEvery) }

    /// How often agents are to report.
    var reportEvery: Duration {
        mutating get {
            assignments.follow(cluster)
            return assignments.reportEvery
        }
    }

    private mutating func parts(for region: RegionID) -> [Assignments.Part] {
        assignments.follow(cluster)
        let cluster: ClusterState = cluster
        return assignments.parts(for: region) {
            cluster.applications.values.flatMap {
                $0.parts(for: region, allowsRestarts: cluster.allowsRestarts(for: $0))
            }
        }
    }

    /// Whether the agent would now get a check that another one of its region is to run. Just after this controller's start, the one that
    /// has the database may not have connected yet.
    mutating func mayGetChecksOfOthers(_ agent: AgentView, at now: Instant) -> Bool {
        guard !settings.isStandalone, now < context.startedAt + AgentHello.maxReconnectTime else { return false }
        return parts(for: agent.region).filter { !$0.isOnlyForOwners }.contains { part in
            part.hook.map { agent.hello?.hooks.contains($0) != true && !agents.has($0, in: agent.region) } ?? false
        }
    }

    /// The checks that an agent has to run: local ones of its own region, vantage ones of all others.
    mutating func assignment(for agent: AgentView) -> CheckAssignment {
        let parts = parts(for: agent.region)
        let own = parts.filter { part in
            guard let hook = part.hook else { return true }
            if part.isOnlyForOwners, agent.hello?.hooks.contains(hook) != true { return false }
            return !isForOthers(hook, of: part.check.application, than: agent)
        }
        return CheckAssignment(
            version: assignmentVersion,
            reportEvery: reportEvery,
            checks: own.prefix(AgentReport.mostChecks).map(\.check)
        )
    }

    /// Whether the check targets a resource that this agent lacks but another one in its region has. If no agent has
    /// it, all get the check, so that operators learn that it cannot run.
    func isForOthers(_ check: CheckDefinition, of application: ApplicationID, than agent: AgentView) -> Bool {
        check.uses.kind?.ownersHook(check.with).map { isForOthers($0, of: application, than: agent) } ?? false
    }

    private func isForOthers(_ hook: HookName, of application: ApplicationID, than agent: AgentView) -> Bool {
        guard agents.has(hook, in: agent.region), let plan = cluster.applications[application]?.plan else {
            return false
        }
        return hooks(of: agent, for: plan)?.contains(hook) != true
    }
}

extension ApplicationState {
    /// The checks of a region's agents. The application is not probed in a dormant region, and the witness that runs a cold
    /// region's steps measures its loss (safety contract, 3.6).
    fileprivate func parts(for region: RegionID, allowsRestarts: Bool) -> [Assignments.Part] {
        let gauges: [CheckDefinition] = plan.hasColdStandby ? plan.coldGauges : []
        var checks: [AssignedCheck] = builtPlan.assignedChecks(for: region, version: planVersion)
        let isRunner: Bool = plan.regions.contains { $0.runFrom == region }
        if isRunner, let witness = plan.region(region) {
            checks += gauges.compactMap { $0.assigned(about: witness, of: plan.application, version: planVersion) }
        }
        for index in checks.indices where !allowsRestarts { checks[index].with[CheckKind.superviseParameter] = nil }
        return checks.compactMap { assigned in
            guard let check = plan.check(assigned.check) else { return nil }
            let isLocal: Bool = assigned.subject == region
            if isLocal, gauges.contains(check), check.isAboutBackups || isRunner || isDormant(region) {
                return Assignments.Part(check: assigned, hook: check.requiredHook, isOnlyForOwners: true)
            }
            let needsApplication: Bool = !isLocal || !check.needsNoApplication
            guard !needsApplication || !isDormant(assigned.subject) else { return nil }
            return Assignments.Part(
                check: assigned,
                hook: assigned.uses.kind?.ownersHook(assigned.with),
                isOnlyForOwners: isDormant(assigned.subject)
            )
        }
    }
}

extension Plan {
    /// A check whose parameters name an endpoint that a region does not have is not run against that region.
    func assignedChecks(for region: RegionID, version: PlanVersion) -> [AssignedCheck] {
        guard self.region(region) != nil else { return [] }
        return regions.flatMap { subject -> [AssignedCheck] in
            let isOwn = subject.id == region
            // The application does not run in a witness region, so there are no local checks.
            guard !isOwn || subject.role != .witness else { return [] }
            return checks.filter { $0.from.contains(isOwn ? .local : .vantage) }
                .compactMap { $0.assigned(about: subject, of: application, version: version) }
        }
    }
}

extension CheckDefinition {
    fileprivate func assigned(
        about subject: PlannedRegion,
        of application: ApplicationID,
        version: PlanVersion
    ) -> AssignedCheck? {
        let scope = TemplateScope(application: application, checkOf: subject)
        guard var parameters = try? with.rendered(in: scope) else { return nil }
        if isLagMetric { parameters[CheckKind.isLagParameter] = true }
        return AssignedCheck(
            application: application,
            check: id,
            subject: subject.id,
            planVersion: version,
            uses: uses,
            with: parameters,
            every: every,
            timeout: timeout,
            downAfter: downAfter,
            upAfter: upAfter
        )
    }
}
