/// The state of the controllers as the coordination store shows it, at one moment.
package struct CoordinationSnapshot: Hashable, Sendable {
    package var controllerSet: ControllerSetDescription
    /// The outgoing controllers that have recorded, for the present set, that no grant of theirs under an earlier one is alive.
    package var oldGrantsEnded: Set<ControllerID>
    package var applications: [ApplicationID: ApplicationSnapshot]
    /// The last publications of the controllers that are online.
    package var publications: [ControllerID: Publication]
    /// Where each controller that ever registered stands.
    package var places: [ControllerID: ControllerPlace]
    package var leader: ControllerID?
    package var term: Term
    /// The last record of the journal.
    package var position: JournalPosition
    /// The last grants that controllers left to guardians at a planned stop, until their next processes know that these have ended.
    package var handOvers: [ControllerID: HandOver]

    package init(
        controllerSet: ControllerSetDescription = ControllerSetDescription(version: 0, members: []),
        applications: [ApplicationID: ApplicationSnapshot] = [:],
        publications: [ControllerID: Publication] = [:],
        places: [ControllerID: ControllerPlace] = [:],
        leader: ControllerID? = nil,
        term: Term = 0,
        position: JournalPosition = 0,
        oldGrantsEnded: Set<ControllerID> = [],
        handOvers: [ControllerID: HandOver] = [:]
    ) {
        self.controllerSet = controllerSet
        self.applications = applications
        self.publications = publications
        self.places = places
        self.leader = leader
        self.term = term
        self.position = position
        self.oldGrantsEnded = oldGrantsEnded
        self.handOvers = handOvers
    }

    /// The verdicts of a controller on the regions; `nil` if it is offline.
    package func opinions(of controller: ControllerID) -> [VerdictOpinion]? { publications[controller]?.opinions }

    /// How long a vote may have to wait for the last grants of a controller, if the wait begins now.
    package func longestWaitForHandOver(of application: ApplicationID) -> Duration {
        let epoch = applications[application]?.assignment.epoch
        let left = handOvers.filter { controllerSet.everyone.contains($0.key) }.values.flatMap(\.entries)
        return left.filter { $0.application == application && $0.epoch == epoch }.map(\.terms.longestHold).max()
            ?? .zero
    }
}

/// The part of the board that is about one application.
package struct ApplicationSnapshot: Hashable, Codable, Sendable {
    package var assignment: Assignment
    package var openProposal: Proposal?
    /// The highest number that any proposal has had.
    package var lastProposal: ProposalNumber
    /// The votes that stand, for the open proposal.
    package var votes: [ControllerID: Vote]
    /// The sequence that each controller's next vote has to carry.
    package var sequences: [ControllerID: VoteSequence]

    package init(
        assignment: Assignment,
        openProposal: Proposal? = nil,
        lastProposal: ProposalNumber = 0,
        votes: [ControllerID: Vote] = [:],
        sequences: [ControllerID: VoteSequence] = [:]
    ) {
        self.assignment = assignment
        self.openProposal = openProposal
        self.lastProposal = lastProposal
        self.votes = votes
        self.sequences = sequences
    }

    /// The proposals up to this one are over.
    package var proposalsOver: ProposalNumber {
        guard let open = openProposal else { return lastProposal }
        return ProposalNumber(open.number.rawValue - 1)
    }
}

/// Everything that a controller publishes together. The number counts from one in each process, so that the store recognises a late one.
package struct Publication: Hashable, Codable, Sendable {
    package var number: UInt64
    package var opinions: [VerdictOpinion]
    /// The applications for which no grant of this controller is valid on any clock; `nil` if unknown.
    package var withoutGrant: [ApplicationID]?
    /// The services that a failover may need of this controller and that fail; `nil` while it has not tried them all.
    package var shortfalls: [Shortfall]?
    /// What people have acknowledged by links at this controller, for the leader; `nil` for nothing.
    package var acknowledgements: [LinkAcknowledgement]?
    /// The journal's records that it can read (``JournalKinds``); `nil` from controllers before this key.
    package var journalKinds: Int?
    /// Whether it could take part in a failover; `nil` from controllers before this key.
    package var health: ControllerHealth?
    /// Tells its data directory on its running host from every copy of it; `nil` where that is not known.
    package var instance: String?

    package init(
        number: UInt64,
        opinions: [VerdictOpinion],
        withoutGrant: [ApplicationID]? = nil,
        shortfalls: [Shortfall]? = nil,
        acknowledgements: [LinkAcknowledgement]? = nil,
        journalKinds: Int? = JournalKinds.newest,
        health: ControllerHealth? = nil,
        instance: String? = nil
    ) {
        self.number = number
        self.opinions = opinions
        self.withoutGrant = withoutGrant
        self.shortfalls = shortfalls
        self.acknowledgements = acknowledgements
        self.journalKinds = journalKinds
        self.health = health
        self.instance = instance
    }
}

/// A part of a plan that a controller could not use when it last tried.
package struct Shortfall: Hashable, Codable, Sendable {
    package var application: ApplicationID
    /// The channel, if the shortfall is about one.
    package var channel: ChannelID?
    /// The group of DNS records, if it is about one.
    package var dns: DNSGroupID?
    /// For people: `DNS web` or `channel on-call`.
    package var part: String
    package var reason: String

    package init(
        application: ApplicationID,
        channel: ChannelID? = nil,
        dns: DNSGroupID? = nil,
        part: String,
        reason: String
    ) {
        self.application = application
        self.channel = channel
        self.dns = dns
        self.part = part
        self.reason = reason
    }
}

/// The verdict of one controller on one region for one application. It binds no other controller
/// (safety contract, 3.1 rule 0).
package struct VerdictOpinion: Hashable, Codable, Sendable {
    package var application: ApplicationID
    package var region: RegionID
    package var verdict: Verdict
    /// The version of the plan that it was judged by. Under another plan it does not count: the checks may have differed.
    package var planVersion: PlanVersion

    package init(application: ApplicationID, planVersion: PlanVersion, region: RegionID, verdict: Verdict) {
        self.application = application
        self.planVersion = planVersion
        self.region = region
        self.verdict = verdict
    }
}

/// The region and the address of a controller, as it reported them at its start.
package struct ControllerPlace: Hashable, Codable, Sendable {
    package var region: RegionID
    /// `host:port` for operators; `nil` if it does not know its address.
    package var address: String?

    package init(region: RegionID, address: String? = nil) {
        self.region = region
        self.address = address
    }
}

/// One process of one controller.
package struct ControllerProcess: Hashable, Sendable {
    package var controller: ControllerID
    package var process: ProcessNumber

    package init(controller: ControllerID, process: ProcessNumber) {
        self.controller = controller
        self.process = process
    }
}
