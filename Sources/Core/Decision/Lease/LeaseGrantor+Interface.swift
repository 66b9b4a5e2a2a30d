import Domain

// The events and effects of a grantor.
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
        case snapshotChanged(ApplicationSnapshot)
        /// Whether this controller wants the epoch to end, for the open proposal with this number.
        case agreed(ProposalNumber, Bool)
        case guardingChanged(Guarding?)
        /// The drained agents, whose epoch claims are ignored.
        case drainsChanged(Set<AgentID>)
        /// Nothing is granted up to this epoch: an operator must first declare where the application is active (rule
        /// 8).
        case holdChanged(Epoch)
        /// The result of `raiseTerms`: the terms that are now known to be stored, if any.
        case raiseEnded(LeaseTerms?)
        case voteEnded(Vote, StoreResult)
        case withdrawalEnded(WithdrawalResult)
        case woken
    }

    package enum StoreResult: Hashable, Sendable {
        case stored
        /// Definitely not stored by this attempt; an earlier attempt may have been.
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
        /// With the terms of regular grants, and of the hand-over grants issued at graceful shutdown.
        case leases(LeaseTerms, handOver: LeaseTerms)
        /// Nothing is granted, so there is nothing to wait for: operators are responsible for fencing.
        case nothing
    }
}

/// The result of a controller's first transaction, as far as leases are concerned.
package struct LeaseRegistration: Hashable, Sendable {
    package var controller: ControllerID
    package var process: ProcessNumber
    package var controllerSet: ControllerSetDescription
    package var longestTerms: LeaseTerms
    /// The hand-over grants that earlier processes of the controller issued.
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

/// A lease holder that sent a report just now.
package struct ReportingLeaseHolder: Hashable, Sendable {
    package var process: AgentProcess
    package var region: RegionID
    package var report: ReportNumber
    package var lease: LeaseReport
    /// Its fence closes within the timeout that the plan requires.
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

extension AwaitedGrant {
    init(_ entry: HandOver.Entry) {
        self.init(application: entry.application, agent: entry.guardian.agent, ttl: entry.terms.ttl)
    }
}

extension LeaseGrantor {
    var answerWithoutGrant: LeaseAnswer {
        LeaseAnswer(
            application: application,
            assignment: snapshot.assignment,
            openProposal: snapshot.openProposal?.number
        )
    }
}
