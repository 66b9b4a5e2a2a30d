/// The control plane continues from a backup (safety contract, 3.1 rule 8).
///
/// Records after the backup are lost, but their effects are not: agents, fences and name servers remember numbers that
/// the backup does not know, and reject lower ones. So every number that they compare restarts above ``floor``. Each
/// application is held under a new epoch until an operator declares where it is active.
package struct Restoration: Hashable, Codable, Sendable {
    /// The operators who restored it: one, or two if the quorum was lost permanently (safety contract, 3.5).
    package var by: [OperatorName]
    package var reason: String
    /// An upper bound on every number issued before the restore.
    package var floor: UInt64
    /// The voting members from now on.
    package var controllers: ControllerSetDescription

    /// - Parameters:
    ///   - names: the operators who restore it.
    ///   - reason: the reason that they give.
    ///   - floor: a number that is at least as high as all earlier ones.
    ///   - controllers: the voting members from now on.
    package init(by names: [OperatorName], reason: String, floor: UInt64, controllers: [ControllerID]) {
        by = names
        self.reason = reason
        self.floor = floor
        let members = Set(controllers).sorted()
        self.controllers = ControllerSetDescription(version: ControllerSetVersion(floor), members: members)
    }

    /// The epoch under which every application is held: no leases are granted for it.
    package var heldEpoch: Epoch { Epoch(floor) }

    /// The floor for a restore at this time: the seconds since 1970. Terms, epochs and the numbers of processes,
    /// proposals and executions grow by less than one per second, each time from the previous floor, so no earlier
    /// number can reach it.
    package static func floor(at time: Timestamp) -> UInt64 { UInt64(max(1, time.milliseconds / 1000)) }
}

// Rebuilding the state from a journal, and resuming after a restore (safety contract, 3.1 rule 8).
extension CoordinationState {
    /// Applies a stored record. Its conditions held when it was written; the votes are not in the journal.
    package mutating func replay(_ record: JournalRecord) {
        snapshot.position = record.position
        snapshot.term = max(snapshot.term, record.term)
        switch record.event {
        case .controllers(.setChanged(let set, _, _)): snapshot.controllerSet = set
        case .controllers(.restored(let restoration)): apply(restoration)
        case .plan(.applied(let version, let plan, _, _, _)):
            planVersions[plan.application] = version
            raiseLeaseTerms(to: plan.detection.lease)
        case .plan(.removed), .plan(.watched): break
        case .freeze(let event): apply(event)
        case .failover(let event): replay(event)
        case .controllers(.leaderElected), .agent, .execution, .question, .incident, .notification, .dns, .exposure,
            .followUp, .access:
            break
        }
    }

    private mutating func replay(_ event: FailoverEvent) {
        let id = event.application
        switch event {
        case .epochCreated(_, let epoch, let region):
            snapshot.applications[id] = .first(epoch: epoch, region: region, sequences: processes.mapValues { _ in 1 })
        case .proposalOpened(let proposal):
            snapshot.applications[id]?.openProposal = proposal
            snapshot.applications[id]?.lastProposal = proposal.number
        case .proposalClosed: snapshot.applications[id]?.openProposal = nil
        case .epochCommitted(let proposal, _, _):
            snapshot.applications[id]?.openProposal = nil
            snapshot.applications[id]?.assignment.epoch = proposal.epoch.next
            snapshot.applications[id]?.assignment.region = proposal.target
        case .epochActivated(_, let epoch): snapshot.applications[id]?.assignment.activatedEpoch = epoch
        case .verdictTaken, .held: break
        }
    }

    /// Continues from this state, which may be an old one.
    ///
    /// - Parameters:
    ///   - restoration: the operators, the reason, and the floor of all numbers.
    ///   - time: the present time.
    ///   - controller: the controller on whose machine it runs.
    /// - Returns: the record for the end of the journal.
    /// - Throws: an error if the floor is not above every number of this state.
    package mutating func restore(
        _ restoration: Restoration,
        at time: Timestamp,
        on controller: ControllerID
    ) throws(StoreRefusal) -> JournalRecord {
        guard restoration.floor > highestNumber else {
            throw StoreRefusal(
                "the backup has the number \(highestNumber), but new numbers would begin with \(restoration.floor): set "
                    + "the clock of this machine"
            )
        }
        guard !restoration.controllers.members.isEmpty else { throw StoreRefusal("name at least one controller") }
        apply(restoration)
        snapshot.position = snapshot.position.next
        return JournalRecord(
            position: snapshot.position,
            term: snapshot.term,
            controller: controller,
            at: time,
            event: .controllers(.restored(restoration))
        )
    }

    private var highestNumber: UInt64 {
        let applications = snapshot.applications.values.flatMap {
            [$0.assignment.epoch.rawValue, $0.lastProposal.rawValue] + $0.sequences.values.map(\.rawValue)
        }
        let processes = processes.values.map(\.rawValue)
        let numbers = [snapshot.term.rawValue, snapshot.controllerSet.version.rawValue]
        return (applications + processes + numbers).max() ?? 0
    }

    /// There is no leader, no vote and nothing open, and every number continues above the floor.
    private mutating func apply(_ restoration: Restoration) {
        let (floor, members) = (restoration.floor, restoration.controllers.members)
        endLeadership()
        snapshot.controllerSet = restoration.controllers
        snapshot.oldGrantsEnded = []
        snapshot.publications = [:]
        snapshot.places = snapshot.places.filter { members.contains($0.key) }
        snapshot.term = Term(floor)
        processes = Dictionary(members.map { ($0, ProcessNumber(floor)) }, uniquingKeysWith: max)
        for id in snapshot.applications.keys {
            snapshot.applications[id]?.openProposal = nil
            snapshot.applications[id]?.votes = [:]
            snapshot.applications[id]?.assignment.epoch = restoration.heldEpoch
            snapshot.applications[id]?.lastProposal = ProposalNumber(floor)
            snapshot.applications[id]?.sequences = processes.mapValues { _ in VoteSequence(floor) }
        }
    }
}

extension ApplicationSnapshot {
    /// The snapshot of a new application. It starts activated, because no runbook leads to its first epoch. After a
    /// restore of the control plane that epoch is not 1, and its proposal numbers start above the same floor.
    static func first(
        epoch: Epoch,
        region: RegionID,
        sequences: [ControllerID: VoteSequence]
    ) -> ApplicationSnapshot {
        ApplicationSnapshot(
            assignment: Assignment(epoch: epoch, region: region, activatedEpoch: epoch),
            lastProposal: .before(epoch),
            sequences: sequences
        )
    }
}

extension ProposalNumber {
    /// The number that precedes the first proposal of an application created with this epoch.
    package static func before(_ epoch: Epoch) -> ProposalNumber { ProposalNumber(epoch.rawValue - 1) }
}
