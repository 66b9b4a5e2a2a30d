import Domain

/// How one vantage region sees another region, by a majority of its observers (safety contract, 3.3).
struct VantageView: Hashable, Sendable {
    var vote: VantageVote
    var reason: String
    /// For `down`: when the agent that completed the majority got its first bad result.
    var downSince: Instant?
    /// The same, including failures from before its agents became observers.
    var failingSince: Instant?
    /// A majority of its agents finds that it went down and is not up again, regardless of their latest results.
    var hasFault = false

    init(of subject: JudgedRegion, from region: RegionID, agents: [AgentView], at now: Instant) {
        let expected = agents.expected(in: region, at: now)
        guard !expected.isEmpty else {
            self.init(.abstains, "no agents")
            return
        }
        let silence = subject.plan.detection.silenceAfter
        let heard = expected.filter { agents[$0].liveness.isHeard(within: silence, at: now) }
        // A few observers do not represent a region that is mostly silent.
        guard heard.count > expected.count / 2 else {
            self.init(.abstains, "agents not reporting")
            return
        }
        let hasCrossRegionLink = subject.isHeardAcrossRegions(from: region, agents: agents, at: now)
        let votes = heard.filter { agents[$0].liveness.isObserver }.map { index in
            AgentVote(of: subject, by: agents[index], hasCrossRegionLink: hasCrossRegionLink)
        }
        let observers = expected.count { agents[$0].liveness.isObserver }
        let views = votes + Array(repeating: .unheard, count: observers - votes.count)
        let downSince = views.compactMap(\.downSince).sorted()
        let up = views.count { $0.isUp }
        let majority = observers / 2 + 1
        // A subset of the agents needs a two-thirds majority: a network fault may hide a healthy region from some
        // hosts.
        let needed = observers < expected.count ? max(majority, (up + downSince.count) * 2 / 3) : majority
        if downSince.count >= needed {
            self.init(
                .down,
                "\(downSince.count) of \(observers) agents see it down",
                downSince: downSince[needed - 1]
            )
            failingSince = views.compactMap(\.failingSince).sorted()[needed - 1]
        } else if up >= majority {
            self.init(.up, "\(up) of \(observers) agents see it up")
        } else {
            let reasons = Set(views.compactMap(\.abstention)).sorted().joined(separator: ", ")
            self.init(.abstains, reasons.isEmpty ? "\(up) up, \(downSince.count) down: a tie" : reasons)
        }
        hasFault = views.count { $0.hasFault } >= majority
    }

    private init(_ vote: VantageVote, _ reason: String, downSince: Instant? = nil) {
        self.vote = vote
        self.reason = reason
        self.downSince = downSince
    }
}

/// How one agent sees another region.
private struct AgentVote {
    private enum Perception {
        case up
        case down(since: Instant, observerSince: Instant)
        case abstains(String)
    }

    private let perception: Perception
    /// A check that the agent had seen up went down, and is not up again.
    let hasFault: Bool

    var isUp: Bool { if case .up = perception { true } else { false } }
    /// Failures from before the agent became an observer do not count towards the confirmation time.
    var downSince: Instant? { if case .down(let since, let start) = perception { max(since, start) } else { nil } }
    var failingSince: Instant? { if case .down(let since, _) = perception { since } else { nil } }
    var abstention: String? { if case .abstains(let reason) = perception { reason } else { nil } }

    static let unheard = AgentVote(perception: .abstains("agents not reporting"), hasFault: false)

    private init(perception: Perception, hasFault: Bool) { (self.perception, self.hasFault) = (perception, hasFault) }

    /// The vote of a reporting agent. `hasCrossRegionLink` says that reports from its region are known to cross
    /// regions.
    init(of subject: JudgedRegion, by agent: AgentView, hasCrossRegionLink: Bool) {
        let reports = agent.criticalVantageReports(of: subject)
        let down = reports.filter { $0.status == .down }
        hasFault = down.contains { agent.hasSeenUp($0) }
        perception = Self.perception(of: subject, by: agent, reports, down, hasCrossRegionLink: hasCrossRegionLink)
    }

    private static func perception(
        of subject: JudgedRegion,
        by agent: AgentView,
        _ reports: [CheckReport],
        _ down: [CheckReport],
        hasCrossRegionLink: Bool
    ) -> Perception {
        guard !reports.isEmpty else {
            return .abstains(subject.allowance == .none ? "runs no vantage check on it" : "a move is under way")
        }
        let bad = down.filter { agent.badSince($0) != nil }
        guard !bad.isEmpty else {
            return reports.allSatisfy { $0.status == .up } ? .up : .abstains("checks inconclusive")
        }
        if let doubt = agent.selfFault(about: subject, hasCrossRegionLink: hasCrossRegionLink) {
            return .abstains(doubt)
        }
        let known = bad.filter { agent.hasSeenUp($0) || isPlanted(.neverSeenUpCounts) }
        let since = known.compactMap { agent.badSince($0) }.min()
        return since.map { .down(since: $0, observerSince: agent.liveness.observerSince ?? .boot) }
            ?? .abstains(Assessment.unseen)
    }
}

extension AgentView {
    fileprivate func criticalVantageReports(of subject: JudgedRegion) -> [CheckReport] {
        reports(on: subject.plan.application, subject: subject.region).filter { report in
            guard let check = subject.plan.check(report.check), check.isVantageCritical, subject.isJudged(by: check)
            else { return false }
            return subject.plan.isFresh(report) && (report.status == .up || !subject.allowance.covers(check))
        }
    }

    /// Why this agent's failures may be its own fault; `nil` if there is no such reason.
    fileprivate func selfFault(about subject: JudgedRegion, hasCrossRegionLink: Bool) -> String? {
        if isStarved { return "agent gets too little CPU time" }
        let others =
            self.report?.checks.filter {
                $0.application == subject.plan.application && $0.subject != subject.region && $0.subject != region
            } ?? []
        if others.isEmpty {
            return hasCrossRegionLink ? nil : "sees no other region"
        }
        return others.contains { $0.status == .up } ? nil : "sees no other region up"
    }
}

extension JudgedRegion {
    /// An agent with no third region to probe is known to have connectivity when reports cross regions: the controller
    /// is in a third region, or it is in one of these two and hears a third.
    fileprivate func isHeardAcrossRegions(from home: RegionID, agents: [AgentView], at now: Instant) -> Bool {
        let known = [home, region]
        if !known.contains(controllerRegion) { return true }
        let silence = plan.detection.silenceAfter
        return agents.indices.contains {
            agents[$0].liveness.isHeard(within: silence, at: now) && !known.contains(agents[$0].region)
        }
    }
}

extension Plan {
    /// Whether a report's result is no older than allowed: by then the next one must have come.
    package func isFresh(_ report: CheckReport) -> Bool {
        checks.contains { $0.id == report.check && report.age <= $0.maxResultAge }
    }
}

extension CheckDefinition {
    var maxResultAge: Duration { every + every + timeout }

    /// Its view from other regions counts for the verdict.
    var isVantageCritical: Bool { isCritical && from.contains(.vantage) }
}
