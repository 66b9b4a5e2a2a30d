/// An agent whose promises let guardians keep their leases without the controllers (safety contract, 3.18).
package struct Guarantor: Hashable, Codable, Sendable {
    package var agent: AgentID
    /// Only this process's promises count: a later one does not know what it has attested.
    package var process: ProcessNumber
    /// `host:port`.
    package var address: String

    package init(agent: AgentID, process: ProcessNumber, address: String) {
        self.agent = agent
        self.process = process
        self.address = address
    }
}

/// Orders the sets of guarantors of one application.
package struct GuarantorSetVersion: Hashable, Comparable, Codable, Sendable {
    /// The only epoch in which the set may be used.
    package var epoch: Epoch
    /// Counts the sets of that epoch, from 1.
    package var number: UInt64

    package init(epoch: Epoch, number: UInt64) {
        self.epoch = epoch
        self.number = number
    }

    package static func < (left: GuarantorSetVersion, right: GuarantorSetVersion) -> Bool {
        (left.epoch, left.number) < (right.epoch, right.number)
    }
}

/// The second quorum of an application: a guardian holds its lease while it has promises from all of these guarantors.
package struct GuarantorSet: Hashable, Codable, Sendable {
    package var version: GuarantorSetVersion
    /// The processes that may use it, sorted; empty if it is withdrawn.
    package var guardians: [AgentProcess]
    /// Sorted by name, and never empty.
    package var members: [Guarantor]
    /// A promise lasts as long as a grant with these terms.
    package var terms: LeaseTerms

    package init(version: GuarantorSetVersion, guardians: [AgentProcess], members: [Guarantor], terms: LeaseTerms) {
        self.version = version
        self.guardians = guardians
        self.members = members
        self.terms = terms
    }

    package func serves(_ agent: AgentID) -> Bool { guardians.contains { $0.agent == agent } }

    package static let maxGuardians: Int = 32
    /// All of them must answer, so more make the lease less available. A change may add one for a while.
    package static let usualMaxMembers: Int = 3
}

/// What a controller tells the guardians and guarantors of an application, when they lack some of it.
package struct GuaranteeOrder: Hashable, Sendable {
    package var application: ApplicationID
    /// The current epoch, which ends the sets of earlier ones.
    package var epoch: Epoch
    /// The newest proposal, open or not.
    package var lastProposal: ProposalNumber
    /// The proposals up to this one are closed or committed.
    package var proposalsOver: ProposalNumber
    /// `nil` if the agent has the newest one, or the epoch has none.
    package var set: GuarantorSet?

    package init(
        application: ApplicationID,
        epoch: Epoch,
        lastProposal: ProposalNumber,
        proposalsOver: ProposalNumber,
        set: GuarantorSet? = nil
    ) {
        self.application = application
        self.epoch = epoch
        self.lastProposal = lastProposal
        self.proposalsOver = proposalsOver
        self.set = set
    }
}

/// An agent's part in the second quorum of one application, as a guardian or as a guarantor.
package struct GuaranteeReport: Hashable, Sendable {
    package var application: ApplicationID
    /// The newest set that it has received; its number is 0 if that epoch has had none.
    package var version: GuarantorSetVersion
    /// No promise under an earlier set is valid, and it will neither give nor take another.
    package var isSettled: Bool
    /// It neither gives nor takes promises until it learns that this proposal has ended.
    package var stoppedFor: ProposalNumber?
    /// How long before the report this process last gave a promise; `nil` if it never has.
    package var lastPromise: Duration?
    /// The guarantors that did not answer this guardian's last request, sorted.
    package var unreachable: [AgentID]

    package init(
        application: ApplicationID,
        version: GuarantorSetVersion,
        isSettled: Bool = false,
        stoppedFor: ProposalNumber? = nil,
        lastPromise: Duration? = nil,
        unreachable: [AgentID] = []
    ) {
        self.application = application
        self.version = version
        self.isSettled = isSettled
        self.stoppedFor = stoppedFor
        self.lastPromise = lastPromise
        self.unreachable = unreachable
    }
}

/// A guardian's request to a guarantor. Without applications, it only tests the connection.
package struct PromiseRequest: Hashable, Sendable {
    /// The epoch in which it wants to keep writing, for each application.
    package var epochs: [ApplicationID: Epoch]

    package init(epochs: [ApplicationID: Epoch]) { self.epochs = epochs }
}

/// A guarantor's answer.
package struct PromiseAnswer: Hashable, Sendable {
    package var process: ProcessNumber
    /// The requested applications for which it gives a promise, sorted.
    package var promised: [ApplicationID]

    package init(process: ProcessNumber, promised: [ApplicationID]) {
        self.process = process
        self.promised = promised
    }
}
