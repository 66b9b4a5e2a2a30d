/// Where an application is active, and under which epoch.
package struct Assignment: Hashable, Codable, Sendable {
    package var epoch: Epoch
    package var region: RegionID
    /// The epoch whose runbook has reached its `activate` step: `/active` answers 200 only under an activated epoch.
    package var activatedEpoch: Epoch

    package init(epoch: Epoch, region: RegionID, activatedEpoch: Epoch) {
        self.epoch = epoch
        self.region = region
        self.activatedEpoch = activatedEpoch
    }

    package var isActivated: Bool { activatedEpoch == epoch }
}

/// Permission to write for a bounded time, from one controller to one lease holder process (safety contract, 3.1 rule
/// 1).
package struct Grant: Hashable, Codable, Sendable {
    package var epoch: Epoch
    /// Its duration, counted from when the lease holder sent the report that it answers.
    package var terms: LeaseTerms
    package var controllerSet: ControllerSetDescription
    /// The proposals up to this one are over, as far as this controller knows. A lease holder fenced by a later one
    /// does not count the grant.
    package var proposalsOver: ProposalNumber

    package init(
        epoch: Epoch,
        terms: LeaseTerms,
        controllerSet: ControllerSetDescription,
        proposalsOver: ProposalNumber
    ) {
        self.epoch = epoch
        self.terms = terms
        self.controllerSet = controllerSet
        self.proposalsOver = proposalsOver
    }
}

/// One process of one agent. Every process that is granted a lease is a separate lease holder (safety contract, 3.1).
package struct AgentProcess: Hashable, Comparable, Codable, Sendable {
    package var agent: AgentID
    package var process: ProcessNumber

    package init(agent: AgentID, process: ProcessNumber) {
        self.agent = agent
        self.process = process
    }

    package static func < (left: AgentProcess, right: AgentProcess) -> Bool {
        (left.agent, left.process) < (right.agent, right.process)
    }
}

/// The extended grants that a controller issues to lease holders at graceful shutdown, so that its restart fences no
/// region (safety contract, 3.1 "Availability of leases"). They are stored before they are sent. The controller's next
/// process counts as having granted them.
package struct HandOver: Hashable, Codable, Sendable {
    /// A grant that outlasts its controller's process.
    package struct Entry: Hashable, Codable, Sendable {
        package var application: ApplicationID
        package var guardian: AgentProcess
        package var epoch: Epoch
        /// The highest report of the lease holder that this controller answers with any grant.
        package var report: ReportNumber
        package var terms: LeaseTerms

        package init(
            application: ApplicationID,
            guardian: AgentProcess,
            epoch: Epoch,
            report: ReportNumber,
            terms: LeaseTerms
        ) {
            self.application = application
            self.guardian = guardian
            self.epoch = epoch
            self.report = report
            self.terms = terms
        }
    }

    /// Sorted by application and lease holder.
    package var entries: [Entry]

    package init(_ entries: [Entry] = []) {
        self.entries = entries.sorted { ($0.application, $0.guardian) < ($1.application, $1.guardian) }
    }
}
