import Domain

/// The controllers' grants to one lease holder, and the lease that a majority of them makes (safety contract, 3.1 rule 1).
struct HeldGrants: Sendable {
    /// A grant with its expiry on the lease holder's own clock.
    private struct Held: Sendable {
        var epoch: Epoch
        var deadline: Instant
        /// The report that it answers; zero if inherited from the previous process.
        var report: ReportNumber
        var proposalsOver: ProposalNumber
    }

    private(set) var controllerSet: ControllerSetDescription?
    /// The newest proposal that the lease holder has seen open. Only grants that report it as closed count.
    private(set) var proposalHeard: ProposalNumber = 0
    private var grants: [ControllerID: Held] = [:]
    /// What the grants add up to, even if it has expired. It is read on every tick, but changes only with an answer.
    private var lease: (epoch: Epoch, end: Instant)?
    private var sentAt: [ReportNumber: Instant] = [:]
    /// Only answers to this report and later ones count: earlier reports predate the fencing.
    private var firstCountingReport: ReportNumber = 1

    /// An answer older than this many reports is too late to matter: a lease spans a handful of reports.
    private static let reportsRemembered: UInt64 = 256

    mutating func inherit(_ lease: InheritedLease) {
        controllerSet = lease.controllerSet
        grants = lease.deadlines.mapValues { Held(epoch: lease.epoch, deadline: $0, report: 0, proposalsOver: 0) }
        updateLease()
    }

    mutating func noteSent(_ report: ReportNumber, at now: Instant) {
        sentAt[report] = now
        guard report.next.rawValue > Self.reportsRemembered else { return }
        sentAt[ReportNumber(report.next.rawValue - Self.reportsRemembered)] = nil
    }

    mutating func noteOpen(_ proposal: ProposalNumber) {
        proposalHeard = max(proposalHeard, proposal)
        updateLease()
    }

    mutating func count(_ grant: Grant, from controller: ControllerID, report: ReportNumber, at now: Instant) {
        guard report >= firstCountingReport, let sent = sentAt[report] else { return }
        defer { updateLease() }
        let held = Held(
            epoch: grant.epoch,
            deadline: (isPlanted(.leaseFromReceipt) ? now : sent) + grant.terms.ttl,
            report: report,
            proposalsOver: grant.proposalsOver
        )
        if grant.controllerSet.version >= controllerSet?.version ?? 0 { controllerSet = grant.controllerSet }
        if let old = grants[controller], (old.epoch, old.report) > (held.epoch, held.report) { return }
        grants[controller] = held
    }

    func hasGrant(from controller: ControllerID) -> Bool { grants[controller] != nil }

    /// Drops all grants, including those that are still in flight.
    mutating func forget(before report: ReportNumber) {
        firstCountingReport = report
        grants = [:]
        updateLease()
    }

    func leaseEnd(in epoch: Epoch, at now: Instant) -> Instant? {
        lease.flatMap { $0.epoch == epoch && $0.end > now ? $0.end : nil }
    }

    /// Each controller has one grant, so at most one epoch has a majority.
    private mutating func updateLease() {
        lease = nil
        for grant in grants.values where lease == nil { lease = majorityEnd(in: grant.epoch).map { (grant.epoch, $0) } }
    }

    /// With grants sorted by expiry, latest first, the one that completes the majority decides. During a change of the
    /// controller set, a majority of both sets is required.
    private func majorityEnd(in epoch: Epoch) -> Instant? {
        guard let controllerSet, let end = majorityEnd(of: controllerSet.members, in: epoch) else { return nil }
        guard let outgoing = controllerSet.outgoing else { return end }
        return majorityEnd(of: outgoing, in: epoch).map { min(end, $0) }
    }

    private func majorityEnd(of set: [ControllerID], in epoch: Epoch) -> Instant? {
        var ends: [Instant] = []
        ends.reserveCapacity(set.count)
        for (controller, grant) in grants where isCounted(grant, in: epoch) && set.contains(controller) {
            ends.append(grant.deadline)
        }
        ends.sort(by: >)
        let needed: Int = ControllerSetDescription.majority(of: set)
        return ends.count >= needed ? ends[needed - 1] : nil
    }

    func margin(in epoch: Epoch, at now: Instant) -> Int {
        controllerSet?.margin { grants[$0].map { isLive($0, in: epoch, at: now) } ?? false } ?? -1
    }

    /// The report that each live grant answers.
    func answeredReports(in epoch: Epoch, at now: Instant) -> [ControllerID: ReportNumber] {
        grants.filter { isLive($0.value, in: epoch, at: now) }.mapValues(\.report)
    }

    /// The deadlines of the grants that count, none later than `limit`.
    func deadlines(in epoch: Epoch, cappedAt limit: Instant) -> [ControllerID: Instant] {
        grants.filter { isCounted($0.value, in: epoch) }.mapValues { min($0.deadline, limit) }
    }

    private func isLive(_ grant: Held, in epoch: Epoch, at now: Instant) -> Bool {
        isCounted(grant, in: epoch) && grant.deadline > now
    }

    /// Whether the grant is for that epoch and was issued after the newest known proposal had closed.
    private func isCounted(_ grant: Held, in epoch: Epoch) -> Bool {
        grant.epoch == epoch && grant.proposalsOver >= proposalHeard
    }
}
