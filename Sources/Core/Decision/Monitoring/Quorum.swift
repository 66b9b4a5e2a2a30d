import Domain
import OperatorAPI

/// Whether anything can be decided, as one controller sees it (safety contract, 3.5).
struct QuorumWatch: Sendable {
    /// When the store last answered this process; `nil` before the first time.
    private(set) var storeAnsweredAt: Instant?
    /// Since when the snapshot has shown no leader; `nil` while it shows one.
    fileprivate(set) var leaderlessSince: Instant?
    /// The loss of quorum that was paged; `nil` while decisions are possible.
    fileprivate(set) var problem: UndecidedView?

    /// The store's error message, if it has failed since its last response.
    fileprivate var failure: String?

    mutating func noteAnswer(at instant: Instant) { (storeAnsweredAt, failure) = (instant, nil) }

    mutating func noteFailure(_ reason: String) { failure = reason }

    /// A restart of the store or a change of the leader is over by then; after that operators are paged.
    static let gracePeriod = Duration.seconds(20)
    /// Operators' queries show the problem sooner. Longer than a leader's silence followed by that of one store member.
    static let doubt = Duration.seconds(5)
    /// From then on the status shows the silence, so that a console can switch controllers in time. No decision depends
    /// on it.
    static let notice = Duration.seconds(2)

    /// For how long the store has not answered this process.
    func silence(at now: Instant, startedAt: Instant) -> Duration { now - (storeAnsweredAt ?? startedAt) }
}

// The leader, as far as this process can know it (safety contract, 3.5).
extension Monitoring {
    /// A non-voting controller sends the store no requests, so it cannot tell.
    var watchesQuorum: Bool { snapshot.controllerSet.includes(settings.id) && !isPlanted(.nobodyIsToldWithoutQuorum) }

    mutating func watchQuorum() -> [Finding] {
        quorumWatch.leaderlessSince = snapshot.leader == nil ? quorumWatch.leaderlessSince ?? now.instant : nil
        if !watchesQuorum { quorumWatch.problem = nil }
        switch (quorumWatch.problem, persistentFault) {
        case (nil, let reason?) where watchesQuorum && !isInQuietMaintenance:
            quorumWatch.problem = UndecidedView(since: now.wall + (.zero - QuorumWatch.gracePeriod), reason: reason)
            return [.quorumLost(reason)]
        case (let problem?, nil) where snapshot.leader != nil:
            quorumWatch.problem = nil
            return [.quorumIsBack(after: problem)]
        case (nil, _), (_?, _): return []
        }
    }

    /// Why nothing can be decided at the moment; `nil` while something can, or it is too early to say.
    private var persistentFault: String? {
        if silence(at: now) >= QuorumWatch.gracePeriod { return whyStoreIsSilent(at: now) }
        guard let since = quorumWatch.leaderlessSince, now.instant - since >= QuorumWatch.gracePeriod else {
            return nil
        }
        return "no controller leads"
    }

    /// The members that are missing say more than the errors of the last request.
    private func whyStoreIsSilent(at now: Moment) -> String {
        if let damage = health.probe?.damage { return damage }
        let members = storeMembers(at: now)
        let faults = members.faults.map(\.summary).joined(separator: "; ")
        let cause = members.all.isEmpty || members.hasQuorum ? quorumWatch.failure : "etcd has no quorum (\(faults))"
        return "the coordination store does not answer" + (cause.map { ": \($0)" } ?? "")
    }

    var quorumDues: [Instant] {
        [quorumWatch.storeAnsweredAt ?? context.startedAt, quorumWatch.leaderlessSince].compactMap { $0 }
            .map { $0 + QuorumWatch.gracePeriod }
    }

    /// The leader. If the store has not confirmed the snapshot for a while, its leader is out of date and does not
    /// count.
    func knownLeader(at now: Moment) -> ControllerID? { isStoreSilent(at: now) ? nil : snapshot.leader }

    /// The reason why no decision is possible, for operators who ask: earlier than the page about it.
    func undecided(at now: Moment) -> UndecidedView? {
        guard isStoreSilent(at: now) else { return quorumWatch.problem }
        let answered = now.wall + (.zero - silence(at: now))
        return UndecidedView(
            since: answered,
            reason: whyStoreIsSilent(at: now),
            lastLeader: snapshot.leader,
            lastLeaderHeardAt: snapshot.leader.map { _ in answered }
        )
    }

    func storeSilentSince(at now: Moment) -> Timestamp? {
        let silence = silence(at: now)
        guard snapshot.controllerSet.includes(settings.id), silence >= QuorumWatch.notice else { return nil }
        return now.wall + (.zero - silence)
    }

    /// The response to an operator's command while no leader is known.
    func adviceWithoutLeader(at now: Moment) -> String {
        guard let undecided = undecided(at: now) else { return "there is no leader; try again" }
        let last = undecided.lastLeader.map { "; last leader: \($0)" } ?? ""
        return "\(undecided.reason), since \(undecided.since)\(last)"
    }

    /// A non-voting controller sends the store no requests, so it cannot tell.
    func isStoreSilent(at now: Moment) -> Bool {
        snapshot.controllerSet.includes(settings.id) && silence(at: now) >= QuorumWatch.doubt
    }

    private func silence(at now: Moment) -> Duration {
        quorumWatch.silence(at: now.instant, startedAt: context.startedAt)
    }
}

/// The controllers' collective verdict on a region (rule S2).
package enum CommonVerdict: Hashable, Sendable {
    /// A majority of the configured controllers holds it.
    case agreed(Verdict)
    /// A majority publishes, but no verdict has a majority, so the region is in doubt. One line for each controller.
    case split([String])
}

extension CoordinationSnapshot {
    /// A controller with its region, for operators.
    func title(of controller: ControllerID) -> String {
        "\(controller)\(places[controller].map { " in \($0.region)" } ?? "")"
    }

    /// What to do where agents have no connection to a controller that is online.
    func connecting(to controller: ControllerID) -> String {
        "check that controllers in their agent.yaml names \(places[controller]?.address ?? controller.rawValue), and that their hosts reach it"
    }

    /// Whether a majority of the configured controllers now holds one of the verdicts on a region.
    package func isAgreed(
        _ verdicts: [Verdict],
        on region: RegionID,
        of application: ApplicationID,
        under plan: PlanVersion
    ) -> Bool {
        let held = verdictsHeld(on: region, of: application, under: plan)
        return controllerSet.isMajority { member in held[member].map(verdicts.contains) ?? false }
    }

    /// The common verdict of the configured controllers on a region; `nil` while a majority publishes nothing.
    package func commonVerdict(
        on region: RegionID,
        of application: ApplicationID,
        under plan: PlanVersion
    ) -> CommonVerdict? {
        let held = verdictsHeld(on: region, of: application, under: plan)
        let sets = controllerSet.sets.map { set in
            (majority: ControllerSetDescription.majority(of: set), held: set.compactMap { held[$0] })
        }
        func isHeld(where isMeant: (Verdict) -> Bool) -> Bool {
            sets.allSatisfy { $0.held.count(where: isMeant) >= $0.majority }
        }
        guard isHeld(where: { _ in true }), let first = sets.first else { return nil }
        if let verdict = first.held.first(where: { verdict in isHeld { $0 == verdict } }) { return .agreed(verdict) }
        // Both mean that no other region reaches it. Only some controllers also say that its agents cannot report, so that does not
        // count: the weaker verdict moves an epoch on confirmations alone.
        if isHeld(where: { $0 == .failed || $0 == .unreachable }) { return .agreed(.unreachable) }
        return .split(
            controllerSet.everyone.map { "controller \($0) says \(held[$0]?.rawValue ?? "nothing")" }
        )
    }

    /// Controllers learn of a new plan at slightly different times: an opinion under another version does not count.
    private func verdictsHeld(
        on region: RegionID,
        of application: ApplicationID,
        under plan: PlanVersion
    ) -> [ControllerID: Verdict] {
        publications.compactMapValues { publication in
            guard let opinion = publication.opinions.about(region, of: application), opinion.planVersion == plan else {
                return nil
            }
            return opinion.verdict
        }
    }

    /// The configured controllers whose votes stand for the open proposal.
    package func voters(for proposal: Proposal) -> [ControllerID] {
        guard let application = applications[proposal.application], application.openProposal?.number == proposal.number
        else { return [] }
        return controllerSet.everyone.filter { member in
            guard let vote = application.votes[member] else { return false }
            return vote.proposal == proposal.number && vote.epoch == proposal.epoch
        }
    }
}

extension [VerdictOpinion] {
    /// A binary search: each controller publishes one opinion per application and region, sorted. Falls back to a
    /// linear scan.
    fileprivate func about(_ region: RegionID, of application: ApplicationID) -> VerdictOpinion? {
        var (low, high) = (startIndex, endIndex)
        while low < high {
            let middle = (low + high) / 2
            if (self[middle].application, self[middle].region) < (application, region) {
                low = middle + 1
            } else {
                high = middle
            }
        }
        func fits(_ opinion: VerdictOpinion) -> Bool { opinion.region == region && opinion.application == application }
        return low < endIndex && fits(self[low]) ? self[low] : first(where: fits)
    }
}
