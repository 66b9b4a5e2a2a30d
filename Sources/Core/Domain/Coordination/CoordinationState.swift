/// The state that a coordination store keeps beside the text of the journal, and the effect of every write on it
/// (safety contract, 3.1).
///
/// Pure and shared by all stores: a store calls one method inside its transaction and keeps the result. Each method checks
/// all its conditions and changes nothing when one of them does not hold.
package struct CoordinationState: Hashable, Sendable {
    package var snapshot: CoordinationSnapshot
    /// The process of ``CoordinationSnapshot/leader`` that leads.
    package var leadingProcess: ProcessNumber?
    /// The newest process of every controller that ever registered.
    package var processes: [ControllerID: ProcessNumber]
    /// The applied version of every plan.
    package var planVersions: [ApplicationID: PlanVersion]
    /// The freezes; `nil` means every application.
    package var freezes: [ApplicationID?: Freeze]
    /// The longest lease terms ever stored.
    package var longestTerms: LeaseTerms

    /// An operator's block on failovers and switchovers.
    package struct Freeze: Hashable, Sendable {
        /// When it expires, in wall-clock time, if ever.
        package var until: Timestamp?

        package init(until: Timestamp?) { self.until = until }
    }

    /// The state of a new store. There are no grants yet, so the longest terms are zero.
    package init(
        snapshot: CoordinationSnapshot,
        leadingProcess: ProcessNumber? = nil,
        processes: [ControllerID: ProcessNumber] = [:],
        planVersions: [ApplicationID: PlanVersion] = [:],
        freezes: [ApplicationID?: Freeze] = [:],
        longestTerms: LeaseTerms = LeaseTerms(ttl: .zero, fenceTimeout: .zero)
    ) {
        self.snapshot = snapshot
        self.leadingProcess = leadingProcess
        self.processes = processes
        self.planVersions = planVersions
        self.freezes = freezes
        self.longestTerms = longestTerms
    }
}

// MARK: - Processes and votes

extension CoordinationState {
    /// Registers a new process of a controller (rule 6). Its predecessor loses its leadership and its publication, and
    /// its votes are withdrawn. Advancing the sequences rejects votes that are still in flight.
    package mutating func register(_ controller: ControllerID, at place: ControllerPlace) -> ControllerProcess {
        let process = (processes[controller] ?? 0).next
        processes[controller] = process
        snapshot.places[controller] = place
        if snapshot.leader == controller { endLeadership() }
        snapshot.publications[controller] = nil
        for application in snapshot.applications.keys {
            snapshot.applications[application]?.withdrawVote(of: controller)
        }
        return ControllerProcess(controller: controller, process: process)
    }

    /// Writes a vote (rule 3). Idempotent.
    package mutating func cast(_ vote: Vote) throws(StoreRefusal) {
        try requireCurrent(ControllerProcess(controller: vote.controller, process: vote.process))
        try requireMember(vote.controller)
        var application = try applicationSnapshot(vote.application)
        guard let sequence = application.sequences[vote.controller],
            sequence == vote.sequence || isPlanted(.lateVotesCount)
        else {
            let current = application.sequences[vote.controller].map(String.init(describing:)) ?? "none"
            throw StoreRefusal(
                "the vote of \(vote.controller) for \(vote.application) carries sequence \(vote.sequence), "
                    + "but \(current) is current: it was withdrawn meanwhile"
            )
        }
        try application.requireEpoch(vote.epoch, of: vote.application)
        try application.requireOpen(vote.proposal, of: vote.application)
        application.votes[vote.controller] = vote
        snapshot.applications[vote.application] = application
    }

    /// Withdraws the current vote, if any (rule 5).
    ///
    /// - Returns: the sequence that the next vote has to carry. A vote with an older one is refused, even if there was none.
    package mutating func withdraw(
        _ process: ControllerProcess,
        application id: ApplicationID,
        epoch: Epoch
    ) throws(StoreRefusal) -> VoteSequence {
        try requireCurrent(process)
        var application = try applicationSnapshot(id)
        try application.requireEpoch(epoch, of: id)
        let sequence = application.withdrawVote(of: process.controller)
        snapshot.applications[id] = application
        return sequence
    }

    /// Stores what may be granted from now on. Terms are never lowered.
    package mutating func raiseLeaseTerms(to terms: LeaseTerms) {
        longestTerms = longestTerms.union(terms)
    }

    /// Stores a process's handover grants, before they are sent to lease holders.
    package mutating func leave(_ handOver: HandOver, by process: ControllerProcess) throws(StoreRefusal) {
        try requireCurrent(process)
        snapshot.handOvers[process.controller] = handOver
    }

    /// Removes a controller's handover grants once all have expired. A late request does not remove a newer handover.
    package mutating func forget(_ handOver: HandOver, of owner: ControllerID, by process: ControllerProcess)
        throws(StoreRefusal)
    {
        try requireCurrent(process)
        if snapshot.handOvers[owner] == handOver { snapshot.handOvers[owner] = nil }
    }

    /// Records that all of a controller's grants under sets before this version have expired (rule 7). This stays true
    /// for its later processes: each reads the set in its first transaction, before it grants anything.
    package mutating func recordOldGrantsEnded(
        by process: ControllerProcess,
        before version: ControllerSetVersion
    ) throws(StoreRefusal) {
        try requireCurrent(process)
        let set = snapshot.controllerSet
        guard set.version == version else {
            throw StoreRefusal("version \(set.version) of the controller set is the present one, not \(version)")
        }
        guard let outgoing = set.outgoing, outgoing.contains(process.controller) else {
            throw StoreRefusal(
                "\(process.controller) is not being replaced by version \(version) of the controller set"
            )
        }
        snapshot.oldGrantsEnded.insert(process.controller)
    }

    /// Replaces a controller's publication, unless a newer one is stored. A publication is not binding (rule 0).
    package mutating func publish(_ publication: Publication, by process: ControllerProcess) throws(StoreRefusal) {
        try requireCurrent(process)
        let standing = snapshot.publications[process.controller]
        let isOvertaken = standing.map { $0.number > publication.number } ?? false
        if !isOvertaken { snapshot.publications[process.controller] = publication }
    }
}

// MARK: - Leadership

extension CoordinationState {
    /// Makes a process leader under a new term if there is no leader.
    ///
    /// - Returns: the term while this process leads, `nil` while another does.
    package mutating func campaign(_ process: ControllerProcess) throws(StoreRefusal) -> Term? {
        try requireCurrent(process)
        try requireMember(process.controller)
        if leads(process) { return snapshot.term }
        guard snapshot.leader == nil else { return nil }
        snapshot.term = snapshot.term.next
        snapshot.leader = process.controller
        leadingProcess = process.process
        return snapshot.term
    }

    /// Resigns the leadership; does nothing unless this process leads under this term.
    package mutating func resign(_ process: ControllerProcess, term: Term) {
        if leads(process), snapshot.term == term { endLeadership() }
    }

    /// Ends the leadership. The term stays: the next leadership takes the one after it.
    package mutating func endLeadership() {
        snapshot.leader = nil
        leadingProcess = nil
    }

    /// Whether this very process leads.
    package func leads(_ process: ControllerProcess) -> Bool {
        snapshot.leader == process.controller && leadingProcess == process.process
    }

    func requireLeadership(_ process: ControllerProcess, term: Term) throws(StoreRefusal) {
        guard leads(process) && snapshot.term == term || isPlanted(.anybodyWritesTheJournal) else {
            let leader = snapshot.leader.map { "\($0) leads under term \(snapshot.term)" } ?? "there is no leader"
            throw StoreRefusal("\(process.controller) does not lead under term \(term) any more: \(leader)")
        }
    }
}

// MARK: - Conditions

extension CoordinationState {
    /// Rejects a process that a newer process of the same controller has replaced.
    package func requireCurrent(_ process: ControllerProcess) throws(StoreRefusal) {
        let current = processes[process.controller]
        guard current == process.process else {
            let instead = current.map { "process \($0) has replaced it" } ?? "it has never registered"
            throw StoreRefusal("process \(process.process) of \(process.controller) is not the current one: \(instead)")
        }
    }

    func requireMember(_ controller: ControllerID) throws(StoreRefusal) {
        guard snapshot.controllerSet.includes(controller) else {
            throw StoreRefusal(
                "\(controller) is not one of the configured controllers (\(snapshot.controllerSet.summary))"
            )
        }
    }

    func applicationSnapshot(_ id: ApplicationID) throws(StoreRefusal) -> ApplicationSnapshot {
        guard let application = snapshot.applications[id] else {
            throw StoreRefusal("the application \(id) has no epoch yet: apply its plan first")
        }
        return application
    }
}

// The joint change of the controller set (safety contract, 3.1 rule 7): which set may follow which.
extension CoordinationState {
    /// - A stable set becomes a joint one, while no proposal is open.
    /// - A joint set becomes the new one alone when a majority of the outgoing one has recorded that all grants under
    ///   it alone have expired. It may revert to the outgoing one at any time: every lease holder has a lease by the
    ///   outgoing set too.
    ///
    /// A leader that is no longer in the set loses its leadership.
    mutating func change(to set: ControllerSetDescription) throws(StoreRefusal) {
        let present = snapshot.controllerSet
        guard set.version == present.version.next else {
            throw StoreRefusal("the next version of the controller set is \(present.version.next), not \(set.version)")
        }
        for members in set.sets {
            guard !members.isEmpty, members == Set(members).sorted() else {
                throw StoreRefusal("the controllers of a set are listed in order, each once, and there is at least one")
            }
        }
        if let outgoing = present.outgoing {
            try requireEnd(of: outgoing, in: set)
        } else {
            try requireBeginning(of: set)
        }
        snapshot.controllerSet = set
        snapshot.oldGrantsEnded = []
        if let leader = snapshot.leader, !set.includes(leader) { endLeadership() }
    }

    private func requireBeginning(of set: ControllerSetDescription) throws(StoreRefusal) {
        let present = snapshot.controllerSet
        guard set.outgoing == present.members, set.members != present.members else {
            throw StoreRefusal(
                "a controller set changes in two steps, the first with both \(present.summary) and the new controllers"
            )
        }
        let open = snapshot.applications.filter { $0.value.openProposal != nil }.keys.min()
        if let open {
            throw StoreRefusal("a proposal of \(open) is open: the controller set can change when it is over")
        }
    }

    private func requireEnd(of outgoing: [ControllerID], in set: ControllerSetDescription) throws(StoreRefusal) {
        guard set.outgoing == nil, set.members == snapshot.controllerSet.members || set.members == outgoing else {
            throw StoreRefusal(
                "a change to \(snapshot.controllerSet.members.map(\.rawValue)) is under way: end it first"
            )
        }
        guard set.members != outgoing else { return }
        let ended = outgoing.count(where: snapshot.oldGrantsEnded.contains)
        let needed = ControllerSetDescription.majority(of: outgoing)
        guard ended >= needed else {
            throw StoreRefusal(
                "\(needed) of \(outgoing.count) outgoing controllers must record that all grants of the old set "
                    + "alone have ended; \(ended) have done so"
            )
        }
    }
}

extension ApplicationSnapshot {
    @discardableResult
    mutating func withdrawVote(of controller: ControllerID) -> VoteSequence {
        let sequence = (sequences[controller] ?? 0).next
        votes[controller] = nil
        sequences[controller] = sequence
        return sequence
    }

    func requireEpoch(_ epoch: Epoch, of application: ApplicationID) throws(StoreRefusal) {
        guard assignment.epoch == epoch else {
            throw StoreRefusal("the epoch of \(application) is \(assignment.epoch), not \(epoch)")
        }
    }

    func requireOpen(_ number: ProposalNumber, of application: ApplicationID) throws(StoreRefusal) {
        guard openProposal?.number == number else {
            let open = openProposal.map { "proposal \($0.number) is" } ?? "none is"
            throw StoreRefusal("proposal \(number) of \(application) is not open: \(open)")
        }
    }
}

/// Why a write to the coordination store is refused: a condition that does not hold. Nothing was changed.
package struct StoreRefusal: Error, Hashable, Sendable, CustomStringConvertible {
    /// A one-line message: the failed condition and the actual state.
    package let message: String

    package init(_ message: String) { self.message = message }

    package var description: String { message }
}
