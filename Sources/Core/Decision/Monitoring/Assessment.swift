import Domain

/// The verdict table's result for a region at one moment, with the evidence (safety contract, 3.3).
package struct Assessment: Hashable, Sendable {
    package var verdict: Verdict
    /// The start of the failure streak that leads to the verdict; `nil` for `healthy`.
    package var since: Instant?
    /// The evidence of the region's own agents.
    var local: [LocalEvidence]
    /// How each vantage region votes.
    package var votes: [VantageRegion]

    /// Why a region abstains: the check may be misconfigured and fail everywhere.
    static let unseen = "has not seen it up since the plan was applied"

    /// Whether so many other regions have seen it only down since the plan was applied that it will not count as failed.
    var needsOperator: Bool {
        let unseeing = votes.count { $0.vote == .abstains && $0.reason.contains(Self.unseen) }
        guard unseeing > 0, verdict == .degraded || verdict == .unknown else { return false }
        return votes.count - unseeing < votes.count / 2 + 1
    }

    /// The critical checks of the region that at least one of its agents sees down.
    package var failingChecks: [CheckID]
    /// There is positive evidence of health: a majority of its agents reports and, if a failure is excused only by
    /// their closed fence, another region sees it up.
    package var hasHealthEvidence: Bool
    /// The only fault is that its lease holders are fenced, as they briefly are after every proposal.
    package var isOnlyFenced: Bool
    /// A lease holder is fenced without a proposal, whatever else is wrong.
    var isFenced: Bool
    /// Why its supervised primary is down.
    var serverFault: ServerFault?
    /// It is unhealthy, or has not yet recovered by the thresholds of its checks.
    package var hasFault: Bool

    /// The fault has cleared, though perhaps too recently for the verdict `healthy`.
    package var hasHealed: Bool { hasHealthEvidence && (verdict == .healthy || isOnlyFenced) }

    /// One line each: which agents, which checks and since when, as of the last evaluation.
    package func evidence(at now: Instant) -> [String] {
        local.map { $0.text(at: now) } + votes.map(\.text)
    }

    /// Its own agents' evidence against the region, in text that does not change over time.
    var ownFaults: [String] { local.filter(\.isFault).map { $0.text(at: .boot) } }

    /// Every expected agent of the region is heard: its hosts are up.
    var isFullyHeard: Bool { local.contains(where: \.isAllHeard) }

    /// It has failed only because its own fences stay closed.
    var isFencedOut: Bool { local.contains { if case .fenced = $0 { true } else { false } } }

    /// HTTP errors also make a region `failed`, which would send operators looking for dead hosts.
    func hints(by plan: Plan) -> [String] {
        guard verdict == .failed, isFullyHeard, !failingChecks.isEmpty,
            failingChecks.allSatisfy({ plan.check($0)?.uses.kind == .http })
        else { return [] }
        return ["its hosts are up, and only its web checks fail: was something deployed there?"]
    }

    package struct VantageRegion: Hashable, Sendable {
        package var region: RegionID
        package var vote: VantageVote
        package var reason: String

        var text: String {
            switch vote {
            case .up: "\(region) votes up: \(reason)"
            case .down: "\(region) votes down: \(reason)"
            case .abstains: "\(region) abstains: \(reason)"
            }
        }
    }
}

/// One piece of evidence from a region's own agents, or from their silence.
enum LocalEvidence: Hashable, Sendable {
    case noAgents
    case allDrained(Int)
    case reporting(Int, of: Int)
    case notHeard(AgentID, since: Instant)
    case down(CheckID, by: AgentID, summary: String)
    case blocked(CheckID, by: AgentID, summary: String)
    case fenced([AgentID])
    case repairing(DatabaseName, until: Instant)

    fileprivate var isAllHeard: Bool { if case .reporting(let count, let all) = self { count == all } else { false } }

    fileprivate var isFault: Bool {
        switch self {
        case .noAgents, .allDrained, .down, .blocked, .fenced: true
        case .reporting(let count, let expected): count < expected
        case .notHeard, .repairing: false
        }
    }

    func text(at now: Instant) -> String {
        switch self {
        case .noAgents: "no agent of this region has reported in the last 24 hours"
        case .allDrained(let count): "all agents of this region are drained: \(count)"
        case .reporting(let count, let expected): "\(count) of \(expected) agents report"
        case .notHeard(let agent, let since): "agent \(agent) silent for \((now - since).roundedText)"
        case .down(let check, let agent, let summary): "agent \(agent): \(check) down, \(summary)"
        case .blocked(let check, let agent, let summary): "agent \(agent): \(check) blocked, \(summary)"
        case .fenced(let agents): "Holdfast itself blocks its writes: the fence of \(agents.names) stays closed"
        case .repairing(let database, let end):
            "database \(database) is being repaired within the region, which gets \(max(end - now, .zero).roundedText) more"
        }
    }
}

/// The input of a judgement: the plan's settings and the region's role for the application.
package struct JudgedRegion: Hashable, Sendable {
    package var region: RegionID
    package var plan: Plan
    /// Whether the application is active there. Only then is a fenced lease holder a fault, and only then are check
    /// failures behind a closed fence ignored.
    package var isActive: Bool
    /// A proposal is open, so lease holders are expected to be fenced.
    package var hasOpenProposal: Bool
    /// Whether the application is moving away because the region is degraded. Checks behind its fence were failing
    /// before it closed for the move, so they count; and other regions saw it up throughout, so their votes prove no
    /// recovery.
    private(set) var isLeftAsDegraded = false
    /// The checks that are currently expected to fail there because of a move.
    var allowance = MoveAllowance.none
    /// Its fences have been closed for too long.
    var fencedPrimary: FencedPrimary?
    var localRepair: LocalRepair?
    /// Its guardians get promises, so their silence does not mean that they are fenced.
    var isOnPromises: Bool = false
    /// The region of the judging controller.
    package var controllerRegion: RegionID

    package init(
        region: RegionID,
        plan: Plan,
        isActive: Bool,
        hasOpenProposal: Bool,
        controllerRegion: RegionID
    ) {
        self.region = region
        self.plan = plan
        self.isActive = isActive
        self.hasOpenProposal = hasOpenProposal
        self.controllerRegion = controllerRegion
    }

    /// The same subject, given the verdict that stands on it.
    func considering(_ standing: Verdict?) -> JudgedRegion {
        var subject: JudgedRegion = self
        subject.isLeftAsDegraded = hasOpenProposal && standing == .degraded
        return subject
    }

    /// Whether the check says anything about a region in this role.
    func isJudged(by check: CheckDefinition) -> Bool { isActive || check.isOnlyForActive != true }
}
