/// The disaster recovery plan of one application, as the core understands it: names resolved, defaults filled in.
package struct Plan: Hashable, Codable, Sendable {
    package var application: ApplicationID
    /// Order among applications that one failure moves: a smaller number goes first.
    package var priority: Int
    package var objectives: Objectives
    /// Its regions and their roles.
    package var regions: [PlannedRegion]
    package var fencing: Fencing
    /// Stops a source whose agents cannot confirm their fences.
    package var fencingHook: HookName?
    /// How long the fencing hook may run.
    package var fencingHookTimeout: Duration?
    package var detection: Detection
    /// The checks that agents run.
    package var checks: [CheckDefinition]
    /// The DNS records that follow the active region.
    package var dns: [DNSGroup]
    /// The failures that it covers, each with a runbook.
    package var scenarios: [Scenario]
    /// The runbooks that are exercised regularly.
    package var drills: [Drill]
    package var communications: Communications
    /// How often the plan is due for review; `nil` if no reminder is sent.
    package var reviews: Duration?
    /// Who keeps it up to date.
    package var owner: String?
    /// Whether Holdfast only records what it would do; `nil` if unset, which means `false`.
    package var watchOnly: Bool?
    /// The findings that block nothing; `nil` for none.
    package var accepted: [FindingPattern]?

    /// Whether recoveries are only recorded, and never started (safety contract, 3.2).
    package var isWatchOnly: Bool { watchOnly == true }

    /// Whether some region is built only when the application moves there.
    package var hasColdStandby: Bool { regions.contains(where: \.isCold) }

    /// How long it may take after the last grant to stop a region's writes.
    package var maxHold: Duration { fencing == .none ? .zero : detection.lease.maxHold + maxFencingHookTime }

    package var maxFencingHookTime: Duration { fencingHook == nil ? .zero : fencingHookTimeout ?? .seconds(30) }

    package init(
        application: ApplicationID,
        priority: Int = 100,
        objectives: Objectives = Objectives(),
        regions: [PlannedRegion],
        fencing: Fencing = .lease,
        detection: Detection = Detection(),
        checks: [CheckDefinition] = [],
        dns: [DNSGroup] = [],
        scenarios: [Scenario] = [],
        drills: [Drill] = [],
        communications: Communications = Communications(),
        reviews: Duration? = nil
    ) {
        self.application = application
        self.priority = priority
        self.objectives = objectives
        self.regions = regions
        self.fencing = fencing
        self.detection = detection
        self.checks = checks
        self.dns = dns
        self.scenarios = scenarios
        self.drills = drills
        self.communications = communications
        self.reviews = reviews
    }

    /// The region that the plan calls `active`: the application's home region.
    package var home: RegionID? { regions.first { $0.role == .active }?.id }

    /// Whether no region can take over, so that every recovery happens in place.
    package var isSingleSite: Bool { !regions.contains { $0.role == .standby } }

    /// The scenario's own objectives, and the plan's where it has none.
    package func objectives(of scenario: Scenario?) -> Objectives {
        let own = scenario?.objectives
        return Objectives(
            rto: own?.rto ?? objectives.rto,
            rpo: own?.rpo ?? objectives.rpo,
            maxTolerableDowntime: own?.maxTolerableDowntime ?? objectives.maxTolerableDowntime
        )
    }

    /// The objectives for the loss of the active region.
    package var failoverObjectives: Objectives {
        objectives(
            of: scenarios.first { $0.movesRegion && !$0.when.verdicts.isEmpty } ?? scenarios.first(where: \.movesRegion)
        )
    }

    package func region(_ id: RegionID) -> PlannedRegion? { regions.first { $0.id == id } }
    package func scenario(_ id: ScenarioID) -> Scenario? { scenarios.first { $0.id == id } }
    package func drill(_ id: DrillID) -> Drill? { drills.first { $0.id == id } }
    package func check(_ id: CheckID) -> CheckDefinition? { checks.first { $0.id == id } }
    /// The checks that are there to measure something.
    package func gauges(of measure: CheckDefinition.Measure) -> [CheckDefinition] {
        checks.filter { $0.measures == measure }
    }
    package func dnsGroup(_ id: DNSGroupID) -> DNSGroup? { dns.first { $0.id == id } }
}

/// The objectives of the business: recovery time, recovery point and maximum tolerable downtime.
package struct Objectives: Hashable, Codable, Sendable {
    /// Recovery time objective.
    package var rto: Duration?
    /// Recovery point objective. Without one, nothing gates on loss of data.
    package var rpo: Duration?
    /// The longest outage that the business can tolerate.
    package var maxTolerableDowntime: Duration?

    package init(rto: Duration? = nil, rpo: Duration? = nil, maxTolerableDowntime: Duration? = nil) {
        self.rto = rto
        self.rpo = rpo
        self.maxTolerableDowntime = maxTolerableDowntime
    }
}

/// A region in one application's plan.
package struct PlannedRegion: Hashable, Codable, Sendable {
    /// The role that the plan gives a region.
    package enum Role: String, Hashable, Codable, Sendable, CaseIterable {
        /// Serves and may write: the home region.
        case active
        /// Can take over.
        case standby
        /// Votes and monitors only.
        case witness
    }

    /// What runs in a region while the application is active elsewhere.
    package enum Standby: String, Hashable, Codable, Sendable, CaseIterable {
        /// The application, behind its fence.
        case warm
        /// At most agents and replicas: the runbook builds the rest (safety contract, 3.6).
        case cold
    }

    package var id: RegionID
    package var role: Role
    /// The addresses for clients there, by name; checks and steps refer to `region.endpoints.NAME`.
    package var endpoints: [String: String]
    /// `nil` if unset, which means warm.
    package var standby: Standby?
    /// The witness whose agents run the steps of a cold region for which it has no agent of its own.
    package var runFrom: RegionID?

    package var isCold: Bool { standby == .cold }

    package init(id: RegionID, role: Role, endpoints: [String: String] = [:]) {
        self.id = id
        self.role = role
        self.endpoints = endpoints
    }
}

/// How a plan keeps two regions from writing at once.
package enum Fencing: String, Hashable, Codable, Sendable, CaseIterable {
    /// Write leases that expire by themselves: safe without an answer from the failed region.
    case lease
    /// Fences stay open without a lease, and a move needs proof that its source is stopped.
    case confirmed
    /// Nothing fences. Allows approval mode only.
    case none
}

/// The timings by which a region is judged.
package struct Detection: Hashable, Codable, Sendable {
    /// How often an agent reports.
    package var reportEvery: Duration
    /// An agent that has not reported for this long is missing.
    package var silenceAfter: Duration
    /// How long a bad verdict must persist before it takes effect.
    package var confirm: Duration
    /// How long a region must have been healthy again before its verdict is `healthy`.
    package var recover: Duration
    package var lease: LeaseTerms
    /// The TTL of the extended grants that a controller issues at graceful shutdown; `nil` for ``defaultHandOver``.
    package var leaseHandOver: Duration?
    /// No second automatic failover of the application within this time.
    package var coolDown: Duration
    /// How long a proposal may wait for its votes.
    package var proposalDeadline: Duration

    package init(
        reportEvery: Duration = .seconds(1),
        silenceAfter: Duration = .seconds(3),
        confirm: Duration = .seconds(4),
        recover: Duration? = nil,
        lease: LeaseTerms = LeaseTerms(),
        leaseHandOver: Duration? = nil,
        coolDown: Duration = .seconds(1800),
        proposalDeadline: Duration = .seconds(60)
    ) {
        self.reportEvery = reportEvery
        self.silenceAfter = silenceAfter
        self.confirm = confirm
        self.recover = recover ?? confirm * 5
        self.lease = lease
        self.leaseHandOver = leaseHandOver
        self.coolDown = coolDown
        self.proposalDeadline = proposalDeadline
    }

    /// Longer than a controller upgrade, including a restart of its host.
    package static let defaultHandOver = Duration.seconds(300)

    /// The terms of the grants that a controller issues at graceful shutdown.
    package var handOver: LeaseTerms {
        LeaseTerms(ttl: max(leaseHandOver ?? Self.defaultHandOver, lease.ttl), fenceTimeout: lease.fenceTimeout)
    }
}

/// The timing terms of a grant and of the fence that enforces it.
package struct LeaseTerms: Hashable, Codable, Sendable {
    /// A lease is passed on to the fence, and to the agent's next process, for at most this long at a time. So a
    /// controller that has replaced a long grant with a shorter one need not confirm that they know
    /// (``LeaseGrantor/left(_:after:at:)``).
    package static let maxPromise = Duration.seconds(15)

    /// How long a grant lasts, from the sending of the report it answers.
    package var ttl: Duration
    /// The bound from lease expiry to the instant writes are impossible, on every path.
    package var fenceTimeout: Duration

    package init(ttl: Duration = .seconds(5), fenceTimeout: Duration = .seconds(2)) {
        self.ttl = ttl
        self.fenceTimeout = fenceTimeout
    }

    /// The terms that cover both.
    package func union(_ other: LeaseTerms) -> LeaseTerms {
        LeaseTerms(ttl: max(ttl, other.ttl), fenceTimeout: max(fenceTimeout, other.fenceTimeout))
    }

    /// How long after a grant no lease holder can still write under it, measured by any clock: the lease holder's clock
    /// may be slow by `d` and this one fast by `d` (safety contract, 3.1 rule 3).
    package var maxHold: Duration {
        let bound = Int(Self.clockRateErrorPerMille)
        if isPlanted(.waitsWithoutDrift) { return ttl + fenceTimeout }
        return (ttl + fenceTimeout) * (1000 + bound) / (1000 - bound)
    }

    /// The least that any clock shows for a time that another has measured.
    package static func shortestOnAnyClock(_ measured: Duration) -> Duration {
        measured * (1000 - clockRateErrorPerMille) / (1000 + clockRateErrorPerMille)
    }

    /// The bound `d` on one clock's rate error: 1 %. Quartz is a hundred times better; virtual machines are not.
    private static let clockRateErrorPerMille = 10
}
