/// A point-in-time view of the controllers' state in the coordination store.
package struct CoordinationSnapshot: Hashable, Sendable {
    package var controllerSet: ControllerSetDescription
    /// The outgoing controllers that have recorded, for the current set, that all their grants under earlier sets have
    /// expired.
    package var oldGrantsEnded: Set<ControllerID>
    package var applications: [ApplicationID: ApplicationSnapshot]
    /// The last publications of the controllers that are online.
    package var publications: [ControllerID: Publication]
    /// The location of every controller that ever registered.
    package var places: [ControllerID: ControllerPlace]
    package var leader: ControllerID?
    package var term: Term
    /// The last record of the journal.
    package var position: JournalPosition
    /// The extended grants that controllers issued at graceful shutdown, kept until their next processes know that they
    /// have expired.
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

    /// How long a vote may have to wait for the handover grants of a controller, if the wait begins now.
    package func maxWaitForHandOver(of application: ApplicationID) -> Duration {
        let epoch = applications[application]?.assignment.epoch
        let left = handOvers.filter { controllerSet.everyone.contains($0.key) }.values.flatMap(\.entries)
        return left.filter { $0.application == application && $0.epoch == epoch }.map(\.terms.maxHold).max()
            ?? .zero
    }
}

/// The part of the snapshot that is about one application.
package struct ApplicationSnapshot: Hashable, Codable, Sendable {
    package var assignment: Assignment
    package var openProposal: Proposal?
    /// The highest number that any proposal has had.
    package var lastProposal: ProposalNumber
    /// The valid votes for the open proposal.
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

    /// All proposals up to and including this one are closed or committed.
    package var proposalsOver: ProposalNumber {
        guard let open = openProposal else { return lastProposal }
        return ProposalNumber(open.number.rawValue - 1)
    }
}

/// Everything that a controller publishes in one write. The number starts at 1 in each process, so the store can detect
/// a stale publication.
package struct Publication: Hashable, Codable, Sendable {
    package var number: UInt64
    package var opinions: [VerdictOpinion]
    /// The applications for which no grant of this controller is valid on any clock; `nil` if unknown.
    package var withoutGrant: [ApplicationID]?
    /// Since when; `nil` if there are no such applications.
    package var grantExpiries: GrantExpiries?
    /// The services that this controller may need for a failover and that are failing; `nil` until it has probed them
    /// all.
    package var shortfalls: [Shortfall]?
    /// Pages acknowledged through links at this controller, to be picked up by the leader; `nil` if there are none.
    package var acknowledgements: [LinkAcknowledgement]?
    /// The journal record kinds that it can read (``JournalKinds``); `nil` counts as too few.
    package var journalKinds: Int?
    /// Whether it could take part in a failover; `nil` if unknown.
    package var health: ControllerHealth?
    /// Distinguishes its data directory on its running host from any copy of it; `nil` if unknown.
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
    /// For display: `DNS web` or `channel on-call`.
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
    /// The plan version that the verdict is based on. It does not count under another version, whose checks may differ.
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
