import Domain

/// The most recent grant to one lease holder process.
struct LedgerEntry: Hashable, Sendable {
    /// When this process last issued a grant; ``Instant/boot`` if never.
    var grantedAt: Instant
    /// The highest report number that was answered with a grant, by any process of this controller.
    var report: ReportNumber
    /// The longest terms that this process has ever granted to the holder.
    var terms: LeaseTerms
    /// The highest `fencedSince` that the holder has reported.
    var fencedSince: ReportNumber
    var heardAt: Instant
    /// The hand-over grant that an earlier process issued to the holder.
    var left: Left?

    /// A grant that has outlived the controller process that issued it.
    struct Left: Hashable, Sendable {
        var entry: HandOver.Entry
        /// Until then the holder may write under it, including the fence timeout.
        var until: Instant
        /// The holder has reported a newer grant, so this one expires within seconds.
        var isReplaced: Bool = false
    }

    /// When the most recent grant has expired on any clock, including the fence timeout.
    var expiresAt: Instant { max(grantedAt + terms.maxHold, left?.until ?? .boot) }
    /// All of the holder's grants have expired, and it no longer reports.
    func isOver(at now: Instant) -> Bool { expiresAt <= now && !isHeard(at: now) }
    /// The holder has reported within the lifetime of a possibly valid grant, including the fence timeout. An expired
    /// hand-over grant delays nothing.
    func isHeard(at now: Instant) -> Bool {
        let left: Duration? = left.flatMap { $0.until > now ? $0.entry.terms.maxHold : nil }
        return heardAt + max(terms.maxHold, left ?? .zero) > now
    }
    /// The holder fenced after the last report that was answered with a grant.
    var isConfirmedFenced: Bool { fencedSince > report }
}

extension LedgerEntry {
    /// The hand-over grant of an earlier process, which issued it before `now`.
    init(inheriting entry: HandOver.Entry, at now: Instant) {
        self.init(
            grantedAt: .boot,
            report: entry.report,
            terms: LeaseTerms(ttl: .zero, fenceTimeout: .zero),
            fencedSince: 0,
            heardAt: now,
            left: Left(entry: entry, until: now + entry.terms.maxHold)
        )
    }

    /// Whether a grant of this process is valid and its holder has not fenced since.
    func holdsGrant(at now: Instant) -> Bool {
        grantedAt + terms.ttl > now && fencedSince <= report
    }

    /// Shortens a hand-over grant once its holder reports a newer grant.
    ///
    /// A holder accepts no grant for an older report than its current grant from the same controller, and a hand-over
    /// grant answers no report after the one stored with it. Deadlines already passed to the fence expire within
    /// ``LeaseTerms/maxPromise``.
    mutating func noteHeldGrant(for report: ReportNumber, at now: Instant) {
        guard let old = left, report > old.entry.report else { return }
        let promise = LeaseTerms(ttl: LeaseTerms.maxPromise, fenceTimeout: old.entry.terms.fenceTimeout)
        left = Left(entry: old.entry, until: min(old.until, now + promise.maxHold), isReplaced: true)
    }
}
