import Domain
import OperatorAPI
import Runbook

/// The cluster's durable state: the fold of the journal (handbook, 2).
package struct ClusterState: Sendable {
    package internal(set) var position: JournalPosition = 0
    package internal(set) var agents: [AgentID: EnrolledAgent] = [:]
    package internal(set) var applications: SortedDictionary<ApplicationID, ApplicationState> = [:]
    /// Applications whose plans were removed. Agents and name servers remember their epochs, so a later plan continues from here.
    var removed: [ApplicationID: ApplicationState] = [:]
    /// The applications whose sets of guarantors have ever named each agent.
    var guaranteed: [AgentID: Set<ApplicationID>] = [:]
    /// Whether the journal has a kind of record beyond ``JournalKinds/required``.
    var hasNewestKinds: Bool = false
    package internal(set) var incidents: [IncidentID: Incident] = [:]
    /// Open incidents by subject. In a large outage, hundreds of applications each search hundreds of incidents.
    var unresolved: [IncidentSubject: Set<IncidentID>] = [:]
    package internal(set) var executions: [ExecutionID: Execution] = [:]
    /// An index of open executions, so that lookups need not scan the whole history.
    var unended: [ApplicationID: Set<ExecutionID>] = [:]
    /// The output tail of each hook attempt, in the order in which the attempts ended.
    var printed: [ExecutionID: [OutputLine]] = [:]
    package internal(set) var questions: [QuestionID: AskedQuestion] = [:]
    /// By deduplication key, the channels that received a page but not its resolution.
    var standingPages: [String: Set<ChannelID>] = [:]
    /// The channels whose last delivery failed, with the reason.
    var failedDeliveries: [ChannelID: String] = [:]
    /// When each channel last accepted a notification.
    var lastDeliveries: [ChannelID: Timestamp] = [:]
    package internal(set) var actions: [ActionID: ActionState] = [:]
    package internal(set) var access = Access()
    /// How many questions there have been.
    var questionCount = 0
    /// When the current leader, or the last one, was elected.
    package internal(set) var leaderElectedAt: Timestamp?
    /// The global freeze.
    package internal(set) var freeze: Freeze?

    /// The controller set as the journal has it; `nil` while it has never changed.
    package internal(set) var controllerSet: ControllerSetDescription?
    /// The journal's position when a plan was last applied, or a cold region's checks last changed.
    package internal(set) var plansPosition: JournalPosition = 0
    /// The start of the last hour whose data-loss exposure is recorded.
    var exposedHour = Timestamp(milliseconds: .min)
    /// The last restore; `nil` if the control plane was never restored.
    package internal(set) var restoration: Restoration?

    package init() {}

    /// The version of the check assignment for the plan at this journal position. A restore reuses the positions of
    /// records lost after the backup, and agents accept only higher versions, so the version includes the restore's
    /// floor.
    func assignmentVersion(at position: JournalPosition) -> UInt64 {
        guard let restoration else { return position.rawValue }
        return restoration.floor << Self.positionBits + position.rawValue
    }

    /// Between two restores, which are a second apart at least, fewer records are written than these bits can count.
    private static let positionBits: UInt64 = 24

    /// A regional incident that an application has joined takes precedence over its own earlier one.
    package func openIncident(about subject: IncidentSubject) -> Incident? {
        let own: Incident? = ownIncident(about: subject)
        guard case .region(let region, let application) = subject else { return own }
        let ofRegion = Verdict.allCases.flatMap { unresolved[.verdict(region, $0), default: []] }
        return ofRegion.sorted().compactMap { incidents[$0] }.first { $0.members.contains(application) } ?? own
    }

    /// The open incident with exactly this subject.
    func ownIncident(about subject: IncidentSubject) -> Incident? {
        unresolved[subject]?.min().flatMap { incidents[$0] }
    }

    /// Whether its application has since joined a regional incident, which pages and escalates in its place.
    func isSuperseded(_ incident: Incident) -> Bool {
        guard case .region = incident.subject, case .verdict? = openIncident(about: incident.subject)?.subject else {
            return false
        }
        return true
    }

    /// The ID for the next incident.
    var nextIncident: IncidentID { IncidentID("INC-\(incidents.count + 1)") }

    var openIncidents: [Incident] { unresolved.values.joined().sorted().compactMap { incidents[$0] } }

    /// Includes incidents that concern all applications.
    func openIncidents(concerning application: ApplicationID) -> [Incident] {
        let possible = unresolved.filter { $0.key.application.map { $0 == application } ?? true }.values.joined()
        return possible.sorted().compactMap { incidents[$0] }.filter {
            $0.applications.isEmpty || $0.members.contains(application) && !isSuperseded($0)
        }
    }

    /// Whether some open incident has this deduplication key.
    func isOpen(_ key: String) -> Bool {
        unresolved.keys.contains { $0.deduplicationKey == key }
    }

    /// Incidents that are resolved, but whose page is still open on some channel.
    var undeliveredResolutions: [Incident] {
        standingPages.keys.sorted().compactMap { key in
            guard !isOpen(key) else { return nil }
            return incidents.values.filter { $0.subject.deduplicationKey == key }
                .max { ($0.openedAt, $0.id) < ($1.openedAt, $1.id) }
        }
    }

    /// Whether the open incident about the subject has reported it, also under an earlier leader.
    func hasReported(_ fact: IncidentFact, about subject: IncidentSubject) -> Bool {
        openIncident(about: subject)?.facts.contains(fact) ?? false
    }

    /// The same of any incident about the subject, open or resolved.
    func hasEverReported(_ fact: IncidentFact, about subject: IncidentSubject) -> Bool {
        incidents.values.contains { $0.subject == subject && $0.facts.contains(fact) }
    }

    /// Whether the group's incident reports a fallback and nothing else. Plain records still move.
    func isOnlyUnsteered(_ group: DNSGroupID, of application: ApplicationID) -> Bool {
        IncidentFact.DNSFault.allCases.filter { hasReported(.dns($0), about: .dns(group, application)) }
            == [.unsteered]
    }

    /// The order in which one failure moves applications.
    var applicationsByPriority: [ApplicationID] {
        let (names, states): ([ApplicationID], [ApplicationState]) = (applications.keys, applications.values)
        return names.indices.map { (priority: states[$0].plan.priority, application: names[$0]) }.sorted(by: <)
            .map(\.application)
    }

    /// The agents that are drained.
    var drained: Set<AgentID> { Set(agents.filter { $0.value.isDrained }.keys) }

    package var openExecutions: [Execution] {
        unended.values.joined().sorted().compactMap { executions[$0] }.filter { $0.ending == nil }
    }

    package func openExecution(of application: ApplicationID) -> Execution? {
        unended[application]?.sorted().compactMap { executions[$0] }.first { $0.ending == nil }
    }

    /// The open execution, unless it is a drill: drills block nothing.
    package func openRecovery(of application: ApplicationID) -> Execution? {
        openExecution(of: application).flatMap { $0.state.header.kind == .drill ? nil : $0 }
    }

    /// Whether an execution is moving or repairing the application. Preparing a move does not count.
    package func isBeingRecovered(_ application: ApplicationID) -> Bool {
        openRecovery(of: application).map { $0.state.header.preparing == nil } ?? false
    }

    package func openDrill(of application: ApplicationID) -> Execution? {
        openExecution(of: application).flatMap { $0.state.header.kind == .drill ? $0 : nil }
    }

    /// The freeze that was set for an application, or for everything, whether in force or not.
    func storedFreeze(of application: ApplicationID?) -> Freeze? {
        guard let application else { return freeze }
        return applications[application]?.freeze
    }

    package func freeze(of application: ApplicationID, at now: Timestamp) -> Freeze? {
        [freeze, applications[application]?.freeze, applications[application]?.failOpen.pause].compactMap { $0 }.first {
            $0.isInForce(at: now)
        }
    }
}

/// An agent that has said hello once, with a certificate of this cluster.
package struct EnrolledAgent: Hashable, Sendable {
    package var region: RegionID
    package var isDrained = false
    /// While it was drained, an operator skipped the fence of a server in its region that another server was to replace
    /// (rule S1).
    var mayHaveUnfencedServer = false
}

/// An operator's block on all automatic actions.
package struct Freeze: Hashable, Sendable {
    package var by: OperatorName
    package var reason: String
    package var since: Timestamp
    package var until: Timestamp?
    /// It is part of a pause, and ends with that.
    var isPause: Bool = false

    var adjective: String { isPause ? "paused" : "frozen" }
    var summary: String { "\(adjective) by \(by): \(reason)" }

    func isInForce(at now: Timestamp) -> Bool { until.map { $0 > now } ?? true }
}

/// The state of one application.
package struct ApplicationState: Hashable, Sendable {
    @Shared package var plan: Plan
    package var planVersion: PlanVersion
    /// The journal's position when the plan was applied.
    package var planPosition: JournalPosition
    package var source: String
    /// Who has applied the plan.
    package var author: OperatorName
    /// All versions, the oldest first.
    package var revisions: [PlanRevision] = []
    package var assignment: Assignment
    /// The epoch under which nothing may be done since a restore, until an operator has declared where the application
    /// is active. 0 if there was no restore.
    package var heldEpoch: Epoch = 0
    /// The assignment in the backup.
    package var assignmentOfBackup: Assignment?
    /// The cause of the last epoch change; `nil` in the first epoch.
    package var movedBy: FailoverCause?
    @Shared package var openProposal: Proposal?
    package var lastProposal: ProposalNumber = 0
    @Shared package var attempts = AutomaticAttempts()
    package var freeze: Freeze?
    /// The verdicts that took effect last.
    package var verdicts: [RegionID: Verdict] = [:]
    /// The gate denials that block a triggered failover; empty if none is triggered.
    package var heldBy: [Denial] = []
    /// The scenarios tried for the open incident of the active region, so that none is repeated automatically.
    package var attempted: Set<ScenarioID> = []
    /// The scenarios for which the then unreachable region did not confirm its fence. They may still start if it fails
    /// completely.
    package var askedToFence: Set<ScenarioID> = []
    /// How many executions there have been.
    package var executionCount = 0

    /// The name of its execution with this number, counted from 1.
    package func executionID(_ number: Int) -> ExecutionID { ExecutionID("\(plan.application)-\(number)") }

    /// An operator's approval for a scenario, good for one start.
    package var approved: ApprovedScenario?
    package var adoptedDNS: Set<DNSGroupID> = []
    /// The history of each drill in the plan.
    package var drills: [DrillID: DrillHistory] = [:]
    var proofs: [ScenarioID: ScenarioProof] = [:]
    /// When the current outage may have begun; `nil` while customers are served.
    package internal(set) var lossSince: Timestamp?
    /// The current customer announcement on each channel.
    package var announcements: [ChannelID: AnnouncementState] = [:]
    /// The last approval or rejection of each channel's announcement.
    package var announcementAnswers: [ChannelID: AnnouncementAnswer] = [:]
    @Shared package var review: ReviewState?
    /// The databases and other resources on its hosts, as journalled; `nil` while unknown.
    var capabilities: [String]?
    /// The drill that is moving it, or has moved it and will move it back; `nil` if there is none.
    @Shared package var trip: DrillTrip?

    /// The data loss that a failure of its active region would have caused in recent days.
    package internal(set) var exposure = ExposureHistory()
    @Shared var recoveries = RecoveryTimes()
    @Shared var watched = WatchHistory()
    var fences = FenceHistory()
    @Shared package internal(set) var failOpen = FailOpenState()
    /// The newest set of guarantors, which may be of an earlier epoch.
    @Shared var lastGuarantors: GuarantorState? = nil
    /// The lineage that each check last saw on a primary, while its region was active.
    var lineages: [RegionID: [CheckID: WALLineage]] = [:]
    var cold = ColdState()

    /// Whether it waits for an operator to declare where it is active (safety contract, 3.1 rule 8).
    package var isHeld: Bool { heldEpoch > 0 && heldEpoch == assignment.epoch }
}

/// A scenario that an operator has approved.
package struct ApprovedScenario: Hashable, Sendable {
    package var scenario: ScenarioID
    package var target: RegionID
    package var by: OperatorName
}

/// A question that waits for an answer.
package struct AskedQuestion: Hashable, Sendable {
    package var question: Question
    package var askedAt: Timestamp
}

/// An incident, with its timeline.
package struct Incident: Hashable, Sendable {
    package var id: IncidentID
    package var subject: IncidentSubject
    package var title: String
    package var openedAt: Timestamp
    package var acknowledgedBy: OperatorName?
    /// The incident commander.
    package var commander: OperatorName?
    /// The channels it was escalated to because no one had acknowledged it.
    package var escalatedTo: [ApplicationID: Set<ChannelID>] = [:]
    package var resolvedAt: Timestamp?
    var resolvedBy: OperatorName?
    package var timeline: [IncidentView.Entry]
    /// Holdfast's first note: the details of the first page.
    var cause: String?
    /// The applications that are still affected.
    package var members: [ApplicationID] = []
    /// All applications that are or were affected.
    package var applications: [ApplicationID] = []
    /// When each application first joined.
    var joinedAt: [ApplicationID: Timestamp] = [:]
    /// The channels that were paged.
    package var pagedChannels: Set<ChannelID> = []
    var facts = ReportedFacts()
    /// What its title reports.
    var titleFacts = ReportedFacts()
    /// The system of its first application when it was opened.
    var map: SystemMap?

    /// The title, prefixed with the affected applications unless it already names one.
    package var headline: String {
        switch subject {
        case .verdict, .obstacles: applications.headline(title)
        case _: title
        }
    }
}

extension FailoverCause {
    /// Whether the move is a switchover or a failback.
    var isPlanned: Bool {
        switch self {
        case .switchover, .failback: true
        case .scenario, .failover, .declaration: false
        }
    }
}
