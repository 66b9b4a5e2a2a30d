import Domain

/// The result of a move, or of its dry run.
package struct MoveView: Hashable, Codable, Sendable {
    package var application: ApplicationID
    package var source: RegionID
    package var target: RegionID?
    package var epoch: Epoch
    /// Whether it was only evaluated.
    package var isDryRun: Bool
    /// Why it may not begin; empty if it may.
    package var denials: [Denial]
    /// The steps that run, in a valid execution order.
    package var steps: [StepID]
    /// Those of them that run before the source is fenced; `nil` if none does.
    package var stepsBeforeFence: [StepID]?
    /// How far the target is behind, which is what it loses unless `waitsForLastWrite`; `nil` if no check measures it.
    package var loss: LossEstimate?
    /// Whether the target takes over only when it has the source's last write; `nil` from a controller that does not
    /// report it.
    package var waitsForLastWrite: Bool?
    /// How long it may have to wait for the handover grants of a gracefully stopped controller to expire, if the
    /// source's lease holders are unreachable.
    package var longestWait: Duration?
    /// The proposal that was opened for it, if one was.
    package var proposal: ProposalNumber?
    /// The execution that runs the steps before the fence; the proposal follows when it has succeeded.
    package var preparation: ExecutionID?
    /// Concerns that do not block the move; `nil` if there are none.
    package var warnings: [String]?
    /// The findings that do not block the move, because it is a failover or they are accepted; `nil` for none.
    package var findings: [RecoveryFinding]?

    package init(
        application: ApplicationID,
        source: RegionID,
        target: RegionID?,
        epoch: Epoch,
        isDryRun: Bool,
        denials: [Denial],
        steps: [StepID],
        stepsBeforeFence: [StepID]? = nil,
        loss: LossEstimate?,
        waitsForLastWrite: Bool? = nil,
        longestWait: Duration?,
        proposal: ProposalNumber?,
        preparation: ExecutionID? = nil
    ) {
        self.application = application
        self.source = source
        self.target = target
        self.epoch = epoch
        self.isDryRun = isDryRun
        self.denials = denials
        self.steps = steps
        self.stepsBeforeFence = stepsBeforeFence
        self.loss = loss
        self.waitsForLastWrite = waitsForLastWrite
        self.longestWait = longestWait
        self.proposal = proposal
        self.preparation = preparation
    }
}

/// Whether a failover of an application's active region would succeed now.
package struct ReadinessView: Hashable, Codable, Sendable {
    /// One thing that would block or impair it.
    package struct Obstacle: Hashable, Codable, Sendable {
        /// The reason as a stable code.
        package var code: ReasonCode?
        /// What is wrong, for operators.
        package var reason: String
        /// `fix` in one line; `nil` where the reason says what to do.
        package private(set) var remedy: String?
        /// How to repair or inspect it; `nil` where `remedy` is.
        package private(set) var fix: Remedy?
        /// The DNS group that has to be adopted, if that is the obstacle.
        package var unadopted: DNSGroupID?
        /// The finding, if that is the obstacle.
        package var finding: RecoveryFinding?

        package init(_ finding: RecoveryFinding) {
            let remedy: Remedy = .manual("\(finding.remedy), or add \(finding.id) to the plan's accept list")
            self.init(finding.evidence, code: finding.reasonCode, remedy: remedy)
            self.finding = finding
        }

        package init(_ reason: String, code: ReasonCode? = nil, remedy: Remedy? = nil, unadopted: DNSGroupID? = nil) {
            self.code = code
            self.reason = reason
            self.remedy = remedy?.text
            fix = remedy
            self.unadopted = unadopted
        }

        /// Both in one line.
        package var summary: String { remedy.map { "\(reason): \($0)" } ?? reason }
    }

    package var application: ApplicationID
    package var active: RegionID
    /// Where it would go; `nil` if there is no such region.
    package var target: RegionID?
    /// Whether there is neither an obstacle nor a doubt.
    package var isReady: Bool
    /// What would block or impair the failover.
    package var obstacles: [Obstacle]
    /// Why readiness cannot be determined yet; `nil` if it can.
    package var doubt: String?
    /// What does not stop a failover but is worth knowing: why none begins by itself, and what would stop a planned
    /// move.
    package var notes: [String]
    /// Since when there has been at least one obstacle; `nil` if there is none, or it has only just been found.
    package var since: Timestamp?
    /// `true` if the plan has no standby, so that this is about recovering in place; otherwise `nil`.
    package var isSingleSite: Bool?
    /// `true` if the plan is watch-only, which is then the first obstacle; otherwise `nil`.
    package var isWatchOnly: Bool?
    /// The kinds of failure, and what covers each.
    package var coverage: [CoverageView]?
    /// The edit that would cover one more; `nil` if all are covered.
    package var nextEdit: SuggestedEdit?

    /// From where to where it would recover.
    package var route: String {
        isSingleSite == true ? "recovery within \(active)" : "\(active) → \(target?.rawValue ?? "no region")"
    }

    package init(
        application: ApplicationID,
        active: RegionID,
        target: RegionID?,
        obstacles: [Obstacle],
        doubt: String? = nil,
        notes: [String] = [],
        since: Timestamp? = nil
    ) {
        self.application = application
        self.active = active
        self.target = target
        self.obstacles = obstacles
        self.doubt = doubt
        self.notes = notes
        self.since = since
        isReady = obstacles.isEmpty && doubt == nil
    }

    package mutating func add(_ found: [Obstacle]) {
        obstacles += found
        isReady = isReady && found.isEmpty
    }
}

/// The writes that only the database of a replaced region has, compared with the active region.
package struct DivergenceView: Hashable, Codable, Sendable {
    package var region: RegionID
    /// The agent that sees it.
    package var agent: AgentID
    /// The agents' name for the database; `nil` if only a hook knows it.
    package var database: String?
    /// Its WAL end position, in the database's notation.
    package var end: String
    /// The WAL end position of the active region.
    package var activeEnd: String
    /// Its WAL timeline.
    package var timeline: Int
    /// The WAL timeline of the active region.
    package var activeTimeline: Int
    /// Where their histories diverged; `nil` if that is no longer known.
    package var fork: String?
    /// An upper bound on the bytes written there after the fork, including agents' test writes.
    package var loneBytes: UInt64?
    /// Whether no agent can rebuild it, as with a managed database; `nil` if one can.
    package var isManaged: Bool?
    /// Whether the agent is silent, so that its host may be down; `nil` if it reports.
    package var isAgentSilent: Bool?
    /// The path of that agent's agent.yaml; `nil` if the agent does not report it.
    package var agentFile: String?

    package init(
        region: RegionID,
        agent: AgentID,
        database: String?,
        end: String,
        activeEnd: String,
        timeline: Int,
        activeTimeline: Int,
        fork: String?,
        loneBytes: UInt64?,
        isManaged: Bool? = nil,
        isAgentSilent: Bool? = nil
    ) {
        self.region = region
        self.agent = agent
        self.database = database
        self.end = end
        self.activeEnd = activeEnd
        self.timeline = timeline
        self.activeTimeline = activeTimeline
        self.fork = fork
        self.loneBytes = loneBytes
        self.isManaged = isManaged
        self.isAgentSilent = isAgentSilent
    }

    /// Whether it was promoted alongside the active database, rather than replaced by it.
    package var isPromoted: Bool { timeline >= activeTimeline }

    package var summary: String {
        let ends = "ends at \(end) on timeline \(timeline), the active one at \(activeEnd) on \(activeTimeline)"
        let place = "the database in \(region) \(isPromoted ? "was promoted, and " : "")\(ends)"
        guard let fork, let loneBytes else { return "\(place); it is no longer known where they parted" }
        let diverged = loneBytes == 0 ? "nothing was" : "at most \(ByteText.atMost(loneBytes)) were"
        return "\(place); they diverged at \(fork), and \(diverged) written only in \(region) since"
    }

    /// How it becomes a standby; free of figures that change.
    package var remedy: Remedy {
        if isManaged == true { return .manual("replace the database in \(region) by a new replica of the active one") }
        guard let database else { return .manual("make the database in \(region) a standby of the active one") }
        let file: String = ShellText.word(agentFile ?? "/etc/holdfast/agent.yaml")
        return .run(
            "holdfast-agent database rejoin \(database) --config \(file)",
            onHostOf: agent,
            explanation: isAgentSilent == true ? "first bring back the host of \(agent); then there" : nil,
            effect: "to make it a standby; writes that only it has are kept"
        )
    }

    /// Both in one line.
    package var note: String { "\(summary); \(remedy.text)" }
}

/// What a scenario that moves nothing would do now.
package struct RunView: Hashable, Codable, Sendable {
    package var application: ApplicationID
    package var scenario: ScenarioID
    package var region: RegionID
    /// The steps that would run.
    package var steps: [StepID]
    /// What it changes permanently, and how that is undone, one line each.
    package var changes: [String]
    /// Why it may not begin.
    package var denials: [Denial]
    /// The problems that would stop it, as far as agents can tell.
    package var obstacles: [String]
    /// What it would restore; `nil` if it restores nothing.
    package var restores: [PlannedRestoreView]?

    package init(
        application: ApplicationID,
        scenario: ScenarioID,
        region: RegionID,
        steps: [StepID],
        changes: [String],
        denials: [Denial],
        obstacles: [String]
    ) {
        self.application = application
        self.scenario = scenario
        self.region = region
        self.steps = steps
        self.changes = changes
        self.denials = denials
        self.obstacles = obstacles
    }
}

/// What a proposed move waits for before it is committed.
package struct MoveWaitView: Hashable, Codable, Sendable {
    /// A noun phrase.
    package var reason: String
    /// When that wait ends at the latest, by a commit or by giving up.
    package var until: Timestamp

    package init(reason: String, until: Timestamp) {
        self.reason = reason
        self.until = until
    }

    package func text(at now: Timestamp) -> String {
        "\(reason) (at most \(max(until - now, .zero).roundedUp.text) more)"
    }
}
