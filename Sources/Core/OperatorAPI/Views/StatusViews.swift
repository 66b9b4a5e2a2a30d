import Domain

/// The state of the whole cluster on one screen.
package struct StatusView: Hashable, Codable, Sendable {
    /// The controller that answered.
    package var controller: ControllerID
    /// The leader; `nil` if there is none or it is unknown.
    package var leader: ControllerID?
    package var term: Term
    /// Since when it leads; `nil` if there is no leader.
    package var leaderSince: Timestamp?
    /// The configured controllers.
    package var controllers: [ControllerView]
    /// Why nothing can be decided, as the controller that answers sees it; `nil` while something can.
    package var undecided: UndecidedView?
    /// When the coordination store last answered that controller, if that is 2 s ago or more. An election can take that long.
    package var storeSilentSince: Timestamp?
    /// The reasons why the answering controller is not ready for a restart of the next one; empty when it is ready.
    package var waitsFor: [String]
    /// When the controller answered.
    package var at: Timestamp
    /// The freeze of all applications; `nil` if there is none.
    package var freeze: FreezeView?
    /// The applications that have a plan.
    package var applications: [ApplicationView]
    /// The unresolved incidents, without their timelines.
    package var openIncidents: [IncidentView]
    /// The executions that have not ended.
    package var openExecutions: [ExecutionView]
    /// The questions that wait for an operator.
    package var questions: [QuestionView]
    /// The channels to which notifications cannot be delivered, each with the reason.
    package var channelTrouble: [String]

    package init(
        controller: ControllerID,
        leader: ControllerID?,
        term: Term,
        leaderSince: Timestamp? = nil,
        controllers: [ControllerView] = [],
        undecided: UndecidedView? = nil,
        storeSilentSince: Timestamp? = nil,
        waitsFor: [String] = [],
        at time: Timestamp,
        freeze: FreezeView?,
        applications: [ApplicationView],
        openIncidents: [IncidentView],
        openExecutions: [ExecutionView],
        questions: [QuestionView],
        channelTrouble: [String] = []
    ) {
        self.controller = controller
        self.leader = leader
        self.term = term
        self.leaderSince = leaderSince
        self.controllers = controllers
        self.undecided = undecided
        self.storeSilentSince = storeSilentSince
        self.waitsFor = waitsFor
        at = time
        self.freeze = freeze
        self.applications = applications
        self.openIncidents = openIncidents
        self.openExecutions = openExecutions
        self.questions = questions
        self.channelTrouble = channelTrouble
    }
}

/// One controller of the configured set, as another sees it through the coordination store.
package struct ControllerView: Hashable, Codable, Sendable {
    package var id: ControllerID
    /// Its reported place; `nil` if it has never registered.
    package var place: ControllerPlace?
    /// Whether it is the leader.
    package var isLeader: Bool
    /// How many regions it has published a verdict on, all applications together; `nil` while it publishes nothing: it
    /// has too few reports, or is offline.
    package var verdicts: Int?
    /// The applications for whose open proposal its vote is valid.
    package var votes: [ApplicationID]

    package init(
        id: ControllerID,
        place: ControllerPlace?,
        isLeader: Bool,
        verdicts: Int?,
        votes: [ApplicationID]
    ) {
        self.id = id
        self.place = place
        self.isLeader = isLeader
        self.verdicts = verdicts
        self.votes = votes
    }
}

/// One application: its active region and the state of its regions.
package struct ApplicationView: Hashable, Codable, Sendable {
    package var application: ApplicationID
    package var planVersion: PlanVersion
    /// The region of the current epoch.
    package var activeRegion: RegionID
    package var epoch: Epoch
    /// Whether the current epoch has been activated; `false` in the middle of a move.
    package var isActivated: Bool
    package var openProposal: Proposal?
    package var freeze: FreezeView?
    /// Until when no automatic failover starts, after the last one.
    package var coolDownUntil: Timestamp?
    /// Why a triggered failover is blocked.
    package var heldBy: [Denial]
    /// The state of each region of its plan.
    package var regions: [RegionView]
    /// What an operator should do so that the next failover succeeds, each with its command; `nil` without a cluster.
    package var toDo: [String]?
    /// `nil` before the first move, and while one is not finished.
    package var lastMove: LastMoveView?
    /// Who is on call and how to reach them; `nil` where the plan does not specify it.
    package var onCall: String?
    /// Why it is not known who has acknowledged pages, one line for each channel that does not report it; `nil` where
    /// all do.
    package var acknowledgementsUnknown: [String]?
    /// When the open move proceeds even if the old region stays silent; `nil` where that takes no longer than usual.
    package var fencedBy: Timestamp?
    /// What the open proposal waits for.
    package var wait: MoveWaitView?
    /// `nil` while all its fences are on leases, and it is not paused.
    package var failOpen: FailOpenView?
    /// What has happened, and what to do next.
    package var briefing: Briefing?
    /// What it depends on. Only the most urgent applications have it; request the map of any other separately.
    package var map: SystemMap?
    /// What a watch-only plan would have done lately, the oldest first; `nil` unless the plan is watch-only.
    package var watched: [WatchedDecisionView]?
    /// The newest backup of each checked set, in each region.
    package var backups: [NewestBackupView]?
    /// The drills of its plan.
    package var drills: [DrillView]?

    package init(
        application: ApplicationID,
        planVersion: PlanVersion,
        activeRegion: RegionID,
        epoch: Epoch,
        isActivated: Bool,
        openProposal: Proposal?,
        freeze: FreezeView?,
        coolDownUntil: Timestamp?,
        heldBy: [Denial],
        regions: [RegionView],
        toDo: [String]? = nil,
        lastMove: LastMoveView? = nil,
        onCall: String? = nil,
        acknowledgementsUnknown: [String]? = nil,
        fencedBy: Timestamp? = nil,
        wait: MoveWaitView? = nil,
        failOpen: FailOpenView? = nil,
        watched: [WatchedDecisionView]? = nil,
        briefing: Briefing? = nil
    ) {
        self.application = application
        self.planVersion = planVersion
        self.activeRegion = activeRegion
        self.epoch = epoch
        self.isActivated = isActivated
        self.openProposal = openProposal
        self.freeze = freeze
        self.coolDownUntil = coolDownUntil
        self.heldBy = heldBy
        self.regions = regions
        self.toDo = toDo
        self.lastMove = lastMove
        self.onCall = onCall
        self.acknowledgementsUnknown = acknowledgementsUnknown
        self.fencedBy = fencedBy
        self.wait = wait
        self.failOpen = failOpen
        self.watched = watched
        self.briefing = briefing
    }
}

/// The newest backup of one set in one region.
package struct NewestBackupView: Hashable, Codable, Sendable {
    /// The name of the set in agent.yaml.
    package var name: BackupName
    package var region: RegionID
    /// The time of its data; `nil` if no backup is listed.
    package var takenAt: Timestamp?
    /// Whether the set passes its check.
    package var claim: Claim

    package init(name: BackupName, region: RegionID, takenAt: Timestamp?, claim: Claim) {
        (self.name, self.region, self.takenAt, self.claim) = (name, region, takenAt, claim)
    }
}

/// A decision of a watch-only plan, and when it was made.
package struct WatchedDecisionView: Hashable, Codable, Sendable {
    /// When it was made.
    package var at: Timestamp
    package var decision: WatchedDecision

    package init(_ decision: WatchedDecision, at time: Timestamp) { (self.decision, at) = (decision, time) }
}

/// One region of one application.
package struct RegionView: Hashable, Codable, Sendable {
    package var region: RegionID
    package var role: PlannedRegion.Role
    /// The verdict in effect; `nil` until there was evidence for one.
    package var verdict: Verdict?
    /// A verdict that will take effect if nothing changes.
    package var suspected: Verdict?
    /// The time until the suspected verdict takes effect.
    package var suspectedIn: Duration?
    /// How many agents should report.
    package var agentsExpected: Int
    /// How many agents report.
    package var agentsHeard: Int
    /// How many agents are drained.
    package var agentsDrained: Int
    /// Lease holders that may write.
    package var guardiansOpen: Int
    /// Lease holders whose fence is closed.
    package var guardiansFenced: Int
    /// Its own checks that are down, whether they count for its verdict or not.
    package var failingChecks: [CheckID]
    /// `true` for a cold region that is not built; its verdict is only about its agents.
    package var isDormant: Bool?
    /// `true` if it can serve, but no check has a current result on the application there, so that its verdict is only
    /// about its agents; otherwise `nil`.
    package var isUnchecked: Bool?
    /// The servers of its databases that have several, or a cluster manager; `nil` for none.
    package var members: [MemberView]?

    package init(
        region: RegionID,
        role: PlannedRegion.Role,
        verdict: Verdict?,
        suspected: Verdict?,
        suspectedIn: Duration?,
        agentsExpected: Int,
        agentsHeard: Int,
        agentsDrained: Int = 0,
        guardiansOpen: Int,
        guardiansFenced: Int,
        failingChecks: [CheckID] = []
    ) {
        self.region = region
        self.role = role
        self.verdict = verdict
        self.suspected = suspected
        self.suspectedIn = suspectedIn
        self.agentsExpected = agentsExpected
        self.agentsHeard = agentsHeard
        self.agentsDrained = agentsDrained
        self.guardiansOpen = guardiansOpen
        self.guardiansFenced = guardiansFenced
        self.failingChecks = failingChecks
    }
}

/// A question that waits for an operator, and the command that answers it.
package struct QuestionView: Hashable, Codable, Sendable {
    package var id: QuestionID
    package var application: ApplicationID
    /// What the operator is asked.
    package var text: String
    /// The text without the loss at the time it was asked; `nil` unless it is about a scenario.
    package var title: String?
    /// When it was asked.
    package var askedAt: Timestamp
    /// What an approval confirms; `nil` except for a manual step.
    package var checklist: [String]?
    /// The values that an approval must supply; `nil` for none.
    package var inputs: [ScenarioInput]?

    package init(_ question: Question, askedAt time: Timestamp) {
        self.init(
            id: question.id,
            application: question.application,
            text: question.text,
            title: question.title,
            askedAt: time
        )
        (checklist, inputs) = (question.checklist, question.inputs)
    }

    package init(id: QuestionID, application: ApplicationID, text: String, title: String? = nil, askedAt: Timestamp) {
        self.title = title
        self.id = id
        self.application = application
        self.text = text
        self.askedAt = askedAt
    }
}

/// Whether an application's fences stay open without Holdfast.
package struct FailOpenView: Hashable, Codable, Sendable {
    /// They should: it is paused, or has `fencing: confirmed`.
    package var isWanted: Bool
    /// Its `until` is when alerts are unmuted. Only `holdfast resume` ends it.
    package var pause: FreezeView?
    /// The agents that have not confirmed the wanted mode.
    package var pending: [AgentID]

    package init(isWanted: Bool, pause: FreezeView?, pending: [AgentID]) {
        self.isWanted = isWanted
        self.pause = pause
        self.pending = pending
    }
}

/// A freeze of all automation.
package struct FreezeView: Hashable, Codable, Sendable {
    package var by: OperatorName
    package var reason: String
    /// When it expires; `nil` if only an operator ends it.
    package var until: Timestamp?

    package init(by name: OperatorName, reason: String, until: Timestamp?) {
        by = name
        self.reason = reason
        self.until = until
    }
}

/// How an application came to the region in which it is active.
package struct LastMoveView: Hashable, Codable, Sendable {
    package var execution: ExecutionID
    package var source: RegionID
    /// Whether a failure started it, or an operator.
    package var kind: ExecutionHeader.Kind
    package var outcome: ExecutionOutcome
    /// When the move ended.
    package var endedAt: Timestamp

    package init(
        execution: ExecutionID,
        source: RegionID,
        kind: ExecutionHeader.Kind,
        outcome: ExecutionOutcome,
        endedAt time: Timestamp
    ) {
        self.execution = execution
        self.source = source
        self.kind = kind
        self.outcome = outcome
        endedAt = time
    }
}

/// A period in which nothing can be decided (safety contract, 3.5), as one controller sees it.
package struct UndecidedView: Hashable, Codable, Sendable {
    /// When the period began.
    package var since: Timestamp
    package var reason: String
    /// The leader when the coordination store answered last; `nil` if there was none, or nothing is known yet.
    package var lastLeader: ControllerID?
    /// When it was last known to lead.
    package var lastLeaderHeardAt: Timestamp?

    package init(
        since: Timestamp,
        reason: String,
        lastLeader: ControllerID? = nil,
        lastLeaderHeardAt: Timestamp? = nil
    ) {
        self.since = since
        self.reason = reason
        self.lastLeader = lastLeader
        self.lastLeaderHeardAt = lastLeaderHeardAt
    }
}
