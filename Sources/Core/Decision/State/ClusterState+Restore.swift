import Domain

// After a restore, all counters continue above any value that was seen externally (safety contract, 3.1 rule 8).
extension ClusterState {
    mutating func begin(after restoration: Restoration, at time: Timestamp) {
        self.restoration = restoration
        controllerSet = restoration.controllers
        // An answer must not reach a new question that has the ID of an old one.
        questions = [:]
        questionCount = Int(restoration.floor)
        access.removeAllTokens()
        for id in applications.keys { applications[id]?.hold(by: restoration, at: time) }
        for id in removed.keys { removed[id]?.hold(by: restoration, at: time) }
    }

    mutating func begin(_ application: ApplicationID, _ assignment: Assignment) {
        let before = ProposalNumber.before(assignment.epoch)
        applications[application]?.assignment = assignment
        applications[application]?.lastProposal = before
        applications[application]?.executionCount = Int(before.rawValue)
        if assignment.epoch == restoration?.heldEpoch { applications[application]?.heldEpoch = assignment.epoch }
    }

    /// The first epoch of an application whose plan is applied for the first time. One that agents know but the backup
    /// lacks is held as well.
    func firstEpoch(isKnownToAgents: Bool) -> Epoch {
        guard let restoration else { return 1 }
        return isKnownToAgents ? restoration.heldEpoch : restoration.heldEpoch.next
    }
}

extension ApplicationState {
    fileprivate mutating func hold(by restoration: Restoration, at time: Timestamp) {
        guard assignment.epoch > 0 else { return }
        assignmentOfBackup = assignment
        assignment.epoch = restoration.heldEpoch
        lastProposal = ProposalNumber(restoration.floor)
        executionCount = Int(restoration.floor)
        heldEpoch = assignment.epoch
        openProposal = nil
        heldBy = []
        // The time of the last failover is unknown, so the cool-down may just have begun.
        attempts = AutomaticAttempts(last: time)
        attempted = []
        askedToFence = []
        approved = nil
        endTrip(.aborted, at: time)
    }
}
