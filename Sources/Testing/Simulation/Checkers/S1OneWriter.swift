import Domain

/// S1: at no instant are writes possible in two regions, from the instant a fence opens until it has closed.
struct OneWriter: Checker {
    let rule = "S1"

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        guard case .fenceOpened(let application, let region, let agent) = event else { return nil }
        let others = world.regionsWithOpenFences(of: application).filter { $0 != region }
        guard !others.isEmpty else { return nil }
        return "\(agent) in \(region) lets \(application) be written while \(others) does"
    }
}

/// 3.1, rule 8: after a restore no lease is granted and nothing is done for an application until an operator has
/// declared where it is active.
struct HeldUntilDeclared: Checker {
    let rule = "S1"
    /// Until then, writes may be possible under leases from before the restore.
    private var oldLeasesEnd: [ApplicationID: Instant] = [:]

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        switch event {
        case .journalled(let record):
            if let message = note(record, world) { return message }
        case .hookStarted(let request, let agent):
            // Earlier requests may still be in flight, under an old epoch.
            guard let held = world.store.restoration?.heldEpoch, request.epoch == held else { return nil }
            return "\(agent) runs \(request.hook) for \(request.application), which is held"
        default: break
        }
        for (application, end) in oldLeasesEnd where world.scheduler.now > end && world.setting.fencing == .lease {
            let open = world.regionsWithOpenFences(of: application)
            if let region = open.first {
                return "\(application) is written in \(region), which was not declared active"
            }
        }
        return nil
    }

    private mutating func note(_ record: JournalRecord, _ world: World) -> String? {
        switch record.event {
        case .controllers(.restored):
            let hold = world.setting.detection.handOver.maxHold + .seconds(5)
            for application in world.store.state.snapshot.applications.keys {
                oldLeasesEnd[application] = world.scheduler.now + hold
            }
        case .failover(.proposalOpened(let proposal)):
            guard oldLeasesEnd[proposal.application] != nil, !proposal.isDeclaration else { return nil }
            return "\(proposal.application) is to be moved, but was not declared active anywhere"
        case .failover(.epochCommitted(let proposal, _, _)): oldLeasesEnd[proposal.application] = nil
        default: break
        }
        return nil
    }
}

extension Proposal {
    var isDeclaration: Bool {
        if case .declaration = cause { true } else { false }
    }
}
