extension CoordinationState {
    /// Applies events to the snapshot, in order and atomically, under a leader's term (rules 0 and 4).
    ///
    /// - Returns: the records to store.
    package mutating func append(
        _ events: [DatedEvent],
        by process: ControllerProcess,
        term: Term
    ) throws(StoreRefusal) -> [JournalRecord] {
        try requireLeadership(process, term: term)
        var next = self
        var records: [JournalRecord] = []
        for dated in events {
            try next.apply(dated.event, at: dated.at)
            next.snapshot.position = next.snapshot.position.next
            records.append(
                JournalRecord(
                    position: next.snapshot.position,
                    term: term,
                    controller: process.controller,
                    at: dated.at,
                    event: dated.event
                )
            )
        }
        self = next
        return records
    }

    private mutating func apply(_ event: JournalEvent, at time: Timestamp) throws(StoreRefusal) {
        switch event {
        case .controllers(let event): try apply(event)
        case .plan(let event): try apply(event)
        case .freeze(let event): apply(event)
        case .failover(let event): try apply(event, at: time)
        case .agent, .execution, .question, .incident, .notification, .dns, .exposure, .followUp, .access: break
        }
    }

    private mutating func apply(_ event: ControllersEvent) throws(StoreRefusal) {
        switch event {
        case .leaderElected: break
        case .setChanged(let set, _, _): try change(to: set)
        case .restored:
            throw StoreRefusal(
                "a running controller cannot return to a backup: stop all controllers and run holdfast control-plane restore"
            )
        }
    }

    private mutating func apply(_ event: PlanEvent) throws(StoreRefusal) {
        switch event {
        case .applied(let version, let plan, _, _, _): try apply(version, of: plan.application)
        case .removed, .watched: break
        }
    }

    mutating func apply(_ event: FreezeEvent) {
        switch event {
        case .frozen(let application, _, _, let until): freezes[application] = Freeze(until: until)
        case .unfrozen(let application, _, _): freezes[application] = nil
        }
    }

    private mutating func apply(_ event: FailoverEvent, at time: Timestamp) throws(StoreRefusal) {
        switch event {
        case .proposalOpened(let proposal): try open(proposal)
        case .proposalClosed(let application, let number, _): try close(number, of: application)
        case .epochCommitted(let proposal, let planVersion, let votes):
            try commit(proposal, planVersion: planVersion, votes: votes, at: time)
        case .epochCreated(let application, let epoch, let region):
            try create(application, epoch: epoch, region: region)
        case .epochActivated(let application, let epoch): try activate(epoch, of: application)
        case .verdictTaken, .held: break
        }
    }

    private mutating func open(_ proposal: Proposal) throws(StoreRefusal) {
        var application = try applicationSnapshot(proposal.application)
        try application.requireEpoch(proposal.epoch, of: proposal.application)
        if let open = application.openProposal {
            throw StoreRefusal("proposal \(open.number) of \(proposal.application) is open: close it first")
        }
        guard proposal.number == application.lastProposal.next else {
            throw StoreRefusal(
                "the next proposal of \(proposal.application) is number \(application.lastProposal.next), "
                    + "not \(proposal.number)"
            )
        }
        application.openProposal = proposal
        application.lastProposal = proposal.number
        snapshot.applications[proposal.application] = application
    }

    private mutating func close(_ number: ProposalNumber, of id: ApplicationID) throws(StoreRefusal) {
        var application = try applicationSnapshot(id)
        try application.requireOpen(number, of: id)
        application.endProposal()
        snapshot.applications[id] = application
    }

    /// The only way an epoch advances (rule 4).
    private mutating func commit(
        _ proposal: Proposal,
        planVersion: PlanVersion,
        votes: [ControllerID],
        at time: Timestamp
    ) throws(StoreRefusal) {
        let id = proposal.application
        var application = try applicationSnapshot(id)
        try application.requireEpoch(proposal.epoch, of: id)
        try application.requireOpen(proposal.number, of: id)
        guard application.openProposal == proposal else {
            throw StoreRefusal("proposal \(proposal.number) of \(id) is not the one that was opened under this number")
        }
        guard planVersions[id] == planVersion else {
            let applied = planVersions[id].map { "version \($0) is" } ?? "none is"
            throw StoreRefusal("version \(planVersion) of the plan of \(id) is not the applied one: \(applied)")
        }
        try requireNotFrozen(id, at: time)
        try requireMajority(votes, in: application, of: id)
        application.assignment.epoch = proposal.epoch.next
        application.assignment.region = proposal.target
        application.endProposal()
        snapshot.applications[id] = application
    }

    private func requireNotFrozen(_ application: ApplicationID, at time: Timestamp) throws(StoreRefusal) {
        for scope in [nil, application] {
            guard let freeze = freezes[scope] else { continue }
            if let until = freeze.until, until <= time { continue }
            let end = freeze.until.map { "until \($0)" } ?? "until it is unfrozen"
            throw StoreRefusal("\(scope.map { "the application \($0)" } ?? "every application") is frozen \(end)")
        }
    }

    /// Requires that every vote named in the record is still valid, and that they form a majority of the controller
    /// set.
    private func requireMajority(
        _ votes: [ControllerID],
        in application: ApplicationSnapshot,
        of id: ApplicationID
    ) throws(StoreRefusal) {
        let set = snapshot.controllerSet
        let voters = Set(votes)
        guard voters.count == votes.count, voters.isSubset(of: set.everyone), set.isMajority(where: voters.contains)
        else {
            let needed = set.sets.map { "\(ControllerSetDescription.majority(of: $0)) of \($0.count)" }
            throw StoreRefusal(
                "the votes of \(needed.joined(separator: " and of ")) controllers are needed to move the epoch of \(id); "
                    + "there are those of \(votes.map(\.rawValue).joined(separator: ", "))"
            )
        }
        if let absent = votes.first(where: { application.votes[$0] == nil }), !isPlanted(.commitsOnVotesItSaw) {
            throw StoreRefusal("the vote of \(absent) for \(id) is not valid: it was withdrawn, or never cast")
        }
    }

    private mutating func create(
        _ id: ApplicationID,
        epoch: Epoch,
        region: RegionID
    ) throws(StoreRefusal) {
        if let application = snapshot.applications[id] {
            throw StoreRefusal("the application \(id) has an epoch already: \(application.assignment.epoch)")
        }
        guard epoch >= 1 else { throw StoreRefusal("the first epoch of \(id) cannot be \(epoch): epochs begin with 1") }
        snapshot.applications[id] = .first(epoch: epoch, region: region, sequences: processes.mapValues { _ in 1 })
    }

    private mutating func activate(_ epoch: Epoch, of id: ApplicationID) throws(StoreRefusal) {
        var application = try applicationSnapshot(id)
        try application.requireEpoch(epoch, of: id)
        application.assignment.activatedEpoch = epoch
        snapshot.applications[id] = application
    }

    private mutating func apply(_ version: PlanVersion, of id: ApplicationID) throws(StoreRefusal) {
        let next = (planVersions[id] ?? 0).next
        guard version == next else {
            throw StoreRefusal("the next version of the plan of \(id) is \(next), not \(version)")
        }
        planVersions[id] = version
    }
}

extension ApplicationSnapshot {
    /// Ending a proposal voids its votes.
    fileprivate mutating func endProposal() {
        openProposal = nil
        votes = [:]
    }
}
