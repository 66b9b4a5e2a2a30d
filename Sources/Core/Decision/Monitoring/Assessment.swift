import Domain

/// The result of the table of verdicts for a region at one moment, with the evidence (safety contract, 3.3).
package struct Assessment: Hashable, Sendable {
    package var verdict: Verdict
    /// When the first bad result of the unbroken run came that leads to the verdict; `nil` for `healthy`.
    package var since: Instant?
    /// The evidence of the region's own agents.
    var local: [LocalEvidence]
    /// How each vantage region votes.
    package var votes: [VantageRegion]

    /// Why a region abstains: the check may have a mistake, and fail everywhere.
    static let unseen = "has not seen it up since the plan was applied"

    /// Whether so many other regions have seen it only down since the plan was applied that it will not count as failed.
    var needsAPerson: Bool {
        let unseeing = votes.count { $0.vote == .abstains && $0.reason.contains(Self.unseen) }
        guard unseeing > 0, verdict == .degraded || verdict == .unknown else { return false }
        return votes.count - unseeing < votes.count / 2 + 1
    }

    /// The critical checks of the region that at least one of its agents sees down.
    package var failingChecks: [CheckID]
    /// Something speaks for its health: a majority of its agents is heard, and where something fails that only their closed
    /// fence excuses, another region sees it up.
    package var isVouchedFor: Bool
    /// All that is wrong is that its guardians are fenced, as for a moment whenever a proposal is over.
    package var isOnlyFenced: Bool
    /// It is not well, or it was not and is not up again by the rules of its checks.
    package var isTroubled: Bool

    /// The cause of the trouble has ended, though perhaps not long enough ago for the verdict `healthy`.
    package var hasHealed: Bool { isVouchedFor && (verdict == .healthy || isOnlyFenced) }

    /// One line each: which agents, which checks, since when, as of the last look.
    package func evidence(at now: Instant) -> [String] {
        local.map { $0.text(at: now) } + votes.map(\.text)
    }

    /// Those of them that speak against the region, and stay the same while time goes on.
    var faults: [String] { ownFaults + votes.filter { $0.vote == .down }.map(\.text) }
    /// The same of its own agents.
    var ownFaults: [String] { local.filter(\.isFault).map { $0.text(at: .boot) } }

    /// Those that speak for it.
    var reassurances: [String] {
        local.filter(\.isAllHeard).map { $0.text(at: .boot) } + votes.filter { $0.vote == .up }.map(\.text)
    }

    /// Every expected agent of the region is heard: its hosts are up.
    var isFullyHeard: Bool { local.contains(where: \.isAllHeard) }

    /// A region whose pages answer with errors has failed too, and people look for dead hosts.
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

        fileprivate var text: String {
            switch vote {
            case .up: "\(region) votes up: \(reason)"
            case .down: "\(region) votes down: \(reason)"
            case .abstains: "\(region) abstains: \(reason)"
            }
        }
    }
}

/// One thing that a region's own agents say about it, or by their silence.
enum LocalEvidence: Hashable, Sendable {
    case noAgents
    case allDrained(Int)
    case reporting(Int, of: Int)
    case notHeard(AgentID, since: Instant)
    case down(CheckID, by: AgentID, summary: String)

    fileprivate var isAllHeard: Bool { if case .reporting(let count, let all) = self { count == all } else { false } }

    fileprivate var isFault: Bool {
        switch self {
        case .noAgents, .allDrained, .down: true
        case .reporting(let count, let expected): count < expected
        case .notHeard: false
        }
    }

    func text(at now: Instant) -> String {
        switch self {
        case .noAgents: "no agent of this region has been heard in the last 24 hours"
        case .allDrained(let count): "all agents of this region are drained: \(count)"
        case .reporting(let count, let expected): "\(count) of \(expected) agents report"
        case .notHeard(let agent, let since): "agent \(agent) not heard for \((now - since).text)"
        case .down(let check, let agent, let summary): "agent \(agent): \(check) down, \(summary)"
        }
    }
}

/// The input of a judgement: the plan's settings and the place of the application.
package struct JudgedRegion: Hashable, Sendable {
    package var region: RegionID
    package var plan: Plan
    /// Whether the application is active there: only then is a fenced guardian trouble, and only then do failures of checks
    /// behind a closed fence not count.
    package var isActive: Bool
    /// A proposal is open, so that fenced guardians are as they should be.
    package var hasOpenProposal: Bool
    /// Whether it is being left as degraded. What fails behind its fence failed before that closed for the move, so it counts; and others
    /// saw the region up all the time, so their votes prove no recovery.
    var isLeftAsDegraded = false
    /// The checks that a move makes fail there now.
    var allowance = MoveAllowance.none
    /// Where the judging controller stands.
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

    /// Whether the check says anything about a region in this role.
    func isJudged(by check: CheckDefinition) -> Bool { isActive || check.isOnlyForActive != true }
}
