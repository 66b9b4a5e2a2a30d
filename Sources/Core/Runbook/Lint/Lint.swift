import Domain

/// Finds mistakes and risks in a plan.
package enum Lint {
    /// Everything that the rules find, errors first. The same plan and facts give the same findings in the same order.
    package static func findings(in plan: Plan, facts: LintFacts = LintFacts()) -> [Finding] {
        let context = LintContext(plan: plan, facts: facts)
        let findings = withoutFollowOnErrors(rules.flatMap { $0.findings(in: context) }).filter {
            !facts.isStandalone || !clusterOnly.contains($0.code)
        }.map { plan.isWatchOnly ? $0.whileWatching : $0 }
        return Finding.Severity.allCases.flatMap { severity in findings.filter { $0.severity == severity } }
    }

    /// Findings about verdicts, leases, controllers, pages and schedules, which a standalone run does not have.
    private static let clusterOnly: Set<FindingCode> = [
        .controllerPlacement, .couldPrepare, .degradedMoves, .failoverBound, .fencingCost, .needsApproval, .neverStarts,
        .noRestartGrace, .noVantageCheck, .notCovered, .notFenced, .overlap, .rpoHoldsFailovers, .tooFewAgents,
        .drillWindow, .nobodyNotified, .pagerFailsToo, .silentChannel, .unreachableContact,
    ]

    /// The problems that would block or impair the runbooks now, according to the agents' reports.
    package static func obstacles(to plan: Plan, facts: LintFacts) -> [Finding] {
        var facts = facts
        // A database that cannot be queried may well accept writes.
        for index in facts.agents?.indices ?? 0..<0 {
            facts.agents?[index].databases.removeAll { $0.takesWrites == nil }
        }
        let context = LintContext(plan: plan, facts: facts)
        return HookRule().findings(in: context).filter { $0.severity == .error || $0.code == .failingHook }
            + PromotionRule().findings(in: context).filter { $0.severity == .warning && $0.code == .notPromoted }
    }

    /// Findings about a step's needs are dropped while one of the names is wrong, which may be their only cause.
    private static func withoutFollowOnErrors(_ findings: [Finding]) -> [Finding] {
        let misnamed = Set(findings.filter { $0.code == .unknownStep }.compactMap(\.path.parent))
        return findings.filter { !misnamed.contains($0.path) }
    }

    static let rules: [any LintRule] = [
        // Whether names, kinds and parameters are valid.
        NameRule(), DuplicateRule(), RoleRule(), KindRule(), ParameterRule(), ReferenceRule(), CycleRule(),
        TemplateRule(), EndpointRule(), ConditionRule(), OutputRule(), InputRule(), WaitRule(), InertParameterRule(),
        // Whether verdicts on regions are reliable.
        PositiveTimeRule(), LeaseTimingRule(), DetectionTimingRule(), CheckRule(), DatabaseCheckRule(),
        KubernetesCheckRule(), TriggerRule(),
        AutomaticRule(), RegionWithoutAgentsRule(), FencingRule(), FencedPortRule(), ControllerRule(),
        // Whether the recovery works.
        StepRule(), EachAgentRule(), HookRule(), ReservedNameRule(), MoveRule(), PromotionRule(), FenceRule(),
        RejoinRule(), SourceDependencyRule(), PreparationRule(), DowntimeBudgetRule(), ColdRegionRule(),
        BuiltAddressRule(), RehearsalRule(),
        RestoreRule(), FileReplicationRule(), StandaloneRule(), InvalidationRule(),
        DNSRecordRule(), DNSNameRule(), DNSProviderRule(), CloudflareRule(), ReplicatedBucketRule(), VerificationRule(),
        NotFencedRule(),
        // Whether the plan is sufficient.
        ObjectiveRule(), GaugeRule(), BackupRule(), CoverageRule(), DrillRule(), CommunicationRule(), AlertingRule(),
        FileNameRule(), SecretRule(), WatchOnlyRule(),
    ]
}

/// One thing, or one family of things, that can be wrong with a plan.
///
/// To add one: the rule and its codes in the file of their subject in `Rules/`, an entry in ``Lint/rules`` and a line
/// in the tests' table.
protocol LintRule: Sendable {
    func findings(in context: LintContext) -> [Finding]
}

/// Facts about the cluster that a plan is for. All are optional, so that a plan can be checked without a controller.
package struct LintFacts: Sendable {
    /// An agent that has connected.
    package struct Agent: Hashable, Sendable {
        package var id: AgentID
        package var region: RegionID
        package var hooks: [HookName]
        /// Its fence for the plan's application, if it has one.
        package var fence: FenceDescription?
        /// Applications without a plan that it can fence.
        package var fencesWithoutPlan: [ApplicationID]
        /// Why hooks would fail if they were run now.
        package var hookDefects: [HookName: String]
        /// The application's databases on its host.
        package var databases: [DatabaseDescription]

        package init(
            id: AgentID,
            region: RegionID,
            hooks: [HookName],
            fence: FenceDescription?,
            fencesWithoutPlan: [ApplicationID] = [],
            hookDefects: [HookName: String] = [:],
            databases: [DatabaseDescription] = []
        ) {
            self.id = id
            self.region = region
            self.hooks = hooks
            self.fence = fence
            self.fencesWithoutPlan = fencesWithoutPlan
            self.hookDefects = hookDefects
            self.databases = databases
        }
    }

    package var agents: [Agent]?
    /// How many agents of each region have not connected since the controller started.
    package var silentAgents: [RegionID: Int] = [:]
    /// The region of each controller.
    package var controllers: [ControllerID: RegionID]?
    /// The checks that an agent of each region runs for other plans.
    package var checksOfOthers: [RegionID: Int] = [:]
    /// Between any two of the hosts, and to the store and back.
    package var roundTrip: Duration
    package var isStandalone: Bool

    package init(
        agents: [Agent]? = nil,
        controllers: [ControllerID: RegionID]? = nil,
        roundTrip: Duration = .milliseconds(100),
        isStandalone: Bool = false
    ) {
        self.agents = agents
        self.controllers = controllers
        self.roundTrip = roundTrip
        self.isStandalone = isStandalone
    }
}
