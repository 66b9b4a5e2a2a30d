import Domain

// What a keeper is told, and what it orders.
extension LeaseGrantor {
    /// The state of this controller's vote.
    package enum VoteState: Hashable, Sendable {
        /// No vote is stored, and none can still arrive. Grants may continue.
        case none
        /// Sent; whether it is stored is not known. Goes to `standing` or `withdrawing`.
        case casting(Vote)
        /// Stored. Goes to `withdrawing`, or to `none` when the proposal is over.
        case standing(Vote)
        /// The withdrawal is sent; whether it is stored is not known. Goes to `none`.
        case withdrawing
    }

    package enum Event: Hashable, Sendable {
        /// The coordination store has a new state.
        case boardChanged(ApplicationSnapshot)
        /// Whether this controller wants the epoch to end, for the open proposal with this number.
        case agreed(ProposalNumber, Bool)
        case guardingChanged(Guarding?)
        /// The agents that people have drained: what these say about epochs does not count.
        case drainsChanged(Set<AgentID>)
        /// Nothing is granted up to this epoch: a person has to say first where the application is active (rule 8).
        case holdChanged(Epoch)
        /// The store answered an order to raise the terms: the terms that are now known to be stored, if any.
        case raiseEnded(LeaseTerms?)
        case voteEnded(Vote, StoreResult)
        case withdrawalEnded(WithdrawalResult)
        case woken
    }

    package enum StoreResult: Hashable, Sendable {
        case stored
        /// Certainly not stored by this try; an earlier try may have been.
        case refused
        /// It may have been stored, or may still be.
        case unknown
    }

    package enum WithdrawalResult: Hashable, Sendable {
        case stored(VoteSequence)
        case refused
        case unknown
    }

    package enum Effect: Hashable, Sendable {
        case cast(Vote)
        case withdraw(epoch: Epoch)
        /// Store these terms before anything is granted under them.
        case raiseTerms(LeaseTerms)
        case wake(at: Instant)
    }

    /// How the plan keeps two regions from writing at once.
    package enum Guarding: Hashable, Sendable {
        /// With the terms of grants, and of the last ones before a planned stop.
        case leases(LeaseTerms, handOver: LeaseTerms)
        /// Nothing is granted, so there is nothing to wait for: people answer for the fence.
        case nothing
    }
}

/// The result of a controller's first transaction, as far as leases are concerned.
package struct LeaseRegistration: Hashable, Sendable {
    package var controller: ControllerID
    package var process: ProcessNumber
    package var controllerSet: ControllerSetDescription
    package var longestTerms: LeaseTerms
    /// The last grants that earlier processes of the controller left to guardians.
    package var handOver: HandOver

    package init(
        controller: ControllerID,
        process: ProcessNumber,
        controllerSet: ControllerSetDescription,
        longestTerms: LeaseTerms,
        handOver: HandOver = HandOver()
    ) {
        self.controller = controller
        self.process = process
        self.controllerSet = controllerSet
        self.longestTerms = longestTerms
        self.handOver = handOver
    }
}

/// A guardian that sent a report just now.
package struct ReportingLeaseHolder: Hashable, Sendable {
    package var process: AgentProcess
    package var region: RegionID
    package var report: ReportNumber
    package var lease: LeaseReport
    /// Its fence keeps the bound that the plan asks for.
    package var hasSoundFence: Bool

    package init(
        process: AgentProcess,
        region: RegionID,
        report: ReportNumber,
        lease: LeaseReport,
        hasSoundFence: Bool
    ) {
        self.process = process
        self.region = region
        self.report = report
        self.lease = lease
        self.hasSoundFence = hasSoundFence
    }
}

/// The highest epoch that an agent has ever seen, by its own report.
package struct EpochClaim: Hashable, Sendable {
    package var agent: AgentID
    package var epoch: Epoch

    package init(agent: AgentID, epoch: Epoch) {
        self.agent = agent
        self.epoch = epoch
    }
}

/// The last grant to one guardian process.
struct LedgerEntry: Hashable, Sendable {
    /// When this process granted last; ``Instant/boot`` if it has granted nothing yet.
    var grantedAt: Instant
    /// The highest report number that was answered with a grant, by any process of this controller.
    var report: ReportNumber
    /// The longest terms that it was ever granted under by this process.
    var terms: LeaseTerms
    /// The highest `fencedSince` that it has reported.
    var fencedSince: ReportNumber
    var heardAt: Instant
    /// The last grant that an earlier process left to it.
    var left: Left?

    /// A grant that has outlasted its process.
    struct Left: Hashable, Sendable {
        var entry: HandOver.Entry
        /// Until then a guardian may write under it, its fence included.
        var until: Instant
        /// The guardian has reported a newer grant, so that only seconds are left of this one.
        var isReplaced = false
    }

    /// When the last grant is dead on any clock, its fence included.
    var deadAt: Instant { max(grantedAt + terms.longestHold, left?.until ?? .boot) }
    /// No grant of it is alive, and it is not heard any more.
    func isOver(at now: Instant) -> Bool { deadAt <= now && !isHeard(at: now) }
    /// It was heard within the time that a possibly valid grant lasts, its fence included. An expired last grant delays nothing.
    func isHeard(at now: Instant) -> Bool {
        let left = left.flatMap { $0.until > now ? $0.entry.terms.longestHold : nil }
        return heardAt + max(terms.longestHold, left ?? .zero) > now
    }
    /// It has fenced after the last report that was granted a lease.
    var isConfirmedFenced: Bool { fencedSince > report }
}

extension AwaitedGrant {
    init(_ entry: HandOver.Entry) {
        self.init(application: entry.application, agent: entry.guardian.agent, ttl: entry.terms.ttl)
    }
}
