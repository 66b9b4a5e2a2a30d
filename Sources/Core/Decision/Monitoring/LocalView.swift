import Domain

/// The evidence of a region's own agents.
struct LocalView: Hashable, Sendable {
    /// When the last expected agent fell silent; `nil` while any is heard.
    var silentSince: Instant?
    /// Until then, an agent that has not reported yet may still be connecting.
    var returnsBy: Instant
    /// When a majority of the expected agents was missing or saw a critical check down.
    var criticalSince: Instant?
    /// A majority of the expected agents is missing or has a critical check that went down and is not up again,
    /// regardless of its latest result.
    var hasFault: Bool
    /// A lease holder is fenced without a proposal, or all of them are silent so that their leases expire.
    var fencedSeen: Bool
    /// A majority of the expected agents is heard.
    var hasReported: Bool
    /// A majority of the expected agents reports no failure, not even behind a closed fence; or the rest are definitely
    /// missing, but too few to affect the verdict.
    var hasHealthEvidence: Bool
    var expected: Int
    var missing: [AgentID]
    var failingChecks: [CheckID]
    var evidence: [LocalEvidence]
    var serverFault: ServerFault?

    init(of subject: JudgedRegion, agents: [AgentView], at now: Instant) {
        let detection = subject.plan.detection
        let silence = detection.silenceAfter
        // Indices rather than copies, since there may be thousands.
        let own = agents.expected(in: subject.region, at: now)
        let missing = own.filter { agents[$0].liveness.isMissing(after: silence, at: now) }
        let heard = own.filter { agents[$0].liveness.isHeard(within: silence, at: now) }
        let faulty = heard.filter { agents[$0].hasFault }.map { agents[$0] }
        let down = faulty.compactMap { CriticalAgent(of: subject, $0) }
        let missingSince = missing.map { agents[$0].liveness.missingSince(every: detection.reportEvery) }
        // A silent agent's first missed report counts as its first failure.
        let bad = (missingSince + down.map(\.since)).sorted()
        let majority = own.count / 2 + 1
        expected = own.count
        self.missing = missing.map { agents[$0].id }
        returnsBy = own.filter { !agents[$0].liveness.hasReported }.map { agents[$0].returnsBy }.max() ?? .boot
        silentSince = missing.count == own.count ? missingSince.max() : nil
        criticalSince = !own.isEmpty && bad.count >= majority ? bad[majority - 1] : nil
        hasFault = !own.isEmpty && missing.count + faulty.count { $0.hasCriticalFault(in: subject) } >= majority
        fencedSeen =
            subject.isActive && !subject.hasOpenProposal
            && Self.isFencedSeen(subject.plan.application, own, heard, subject.isOnPromises ? [] : missing, agents)
        hasReported = heard.count >= majority
        let good = heard.count - faulty.count { $0.isExcused(in: subject) }
        hasHealthEvidence =
            good >= majority || good > 0 && missing.count < majority && good + missing.count == own.count
        failingChecks = Set(down.flatMap(\.checks)).sorted()
        let unheard = own.filter { agents[$0].liveness.isUnheard(for: silence, at: now) }
            .map { LocalEvidence.notHeard(agents[$0].id, since: agents[$0].heardAt) }
        let drained = agents.indices.count { agents[$0].liveness.isDrained && agents[$0].region == subject.region }
        evidence =
            own.isEmpty
            ? [drained > 0 ? .allDrained(drained) : .noAgents]
            : [.reporting(own.count - unheard.count, of: own.count)] + unheard + down.flatMap(\.evidence)
        let affected: [AgentView] = heard.filter { agents[$0].hasServerFault }.map { agents[$0] }
        guard let fault = SupervisedFault(of: subject, faulty: affected, heard: heard.map { agents[$0] }) else {
            return
        }
        // Locks silence no agents, but the sessions of dead hosts keep their locks.
        guard fault.kind != .blocked || missing.count * 2 < own.count else { return }
        serverFault = fault.kind
        if !evidence.contains(fault.evidence) { evidence.append(fault.evidence) }
    }

    /// Whether a reporting lease holder is fenced, or all holders are missing. If no agent reports at all, the silence
    /// is the fault.
    private static func isFencedSeen(
        _ application: ApplicationID,
        _ own: [Int],
        _ heard: [Int],
        _ missing: [Int],
        _ agents: [AgentView]
    ) -> Bool {
        let leases = heard.compactMap { agents[$0].lease(of: application) }
        if leases.contains(where: \.isClosed) { return true }
        guard !heard.isEmpty, leases.isEmpty else { return false }
        let isMissing = Set(missing)
        let leaseHolders = own.filter { agents[$0].lease(of: application) != nil }
        return !leaseHolders.isEmpty && leaseHolders.allSatisfy(isMissing.contains)
    }
}

/// An agent that sees a critical check of its own region down.
private struct CriticalAgent {
    var since: Instant
    var checks: [CheckID]
    var evidence: [LocalEvidence]

    /// In the active region, failures caused by a fenced lease holder do not count. A standby is always fenced; there a
    /// failing check counts, since a target has to be proven ready.
    init?(of subject: JudgedRegion, _ agent: AgentView) {
        // A check that has passed again is recovering, and is no reason for a repair.
        let down = agent.criticalDown(in: subject).filter { $0.badFor != nil }
        guard let first = down.compactMap({ agent.badSince($0) }).min() else { return nil }
        since = first
        checks = down.map(\.check)
        evidence = down.map { .down($0.check, by: agent.id, summary: $0.latest.summary) }
    }
}

extension AgentView {
    /// The critical checks of its own region that went down and are not up again, as far as they count.
    fileprivate func criticalDown(in subject: JudgedRegion) -> [CheckReport] {
        guard !isBehindFence(in: subject) else { return [] }
        return allCriticalDown(in: subject).filter {
            subject.plan.check($0.check).map(subject.allowance.covers) != true
        }
    }

    fileprivate func hasCriticalFault(in subject: JudgedRegion) -> Bool { !criticalDown(in: subject).isEmpty }

    /// Its failures are excused by a closed fence or a move: they count neither for nor against the region.
    fileprivate func isExcused(in subject: JudgedRegion) -> Bool {
        !hasCriticalFault(in: subject) && !allCriticalDown(in: subject).isEmpty
    }

    private func isBehindFence(in subject: JudgedRegion) -> Bool {
        subject.isActive && !subject.isLeftAsDegraded && isFenced(for: subject.plan.application)
    }

    private func allCriticalDown(in subject: JudgedRegion) -> [CheckReport] {
        reports(on: subject.plan.application, subject: subject.region).filter { report in
            guard report.status == .down, let check = subject.plan.check(report.check) else { return false }
            return check.isLocalCritical && subject.isJudged(by: check)
        }
    }
}

extension CheckDefinition {
    var isLocalCritical: Bool { isCritical && from.contains(.local) }
}
