import Domain
import OperatorAPI

// The joint change of the controller set (safety contract, 3.1 rule 7). An operator begins it and the leader completes
// it (`Monitoring.completeSetChange`); until then an operator may cancel it.
extension AdminRequests {
    mutating func change(
        _ change: ControllerChange,
        reason: String,
        for request: RequestNumber,
        by name: OperatorName
    ) {
        let set = snapshot.controllerSet
        guard context.journalledSetVersion <= set.version else {
            return answer(request, .refused, "another change has just been requested: see holdfast controllers")
        }
        if case .cancel = change { return giveUpChange(reason: reason, for: request, by: name) }
        let members = change.members(after: set.members)
        if let refusal = refusal(of: change, members) { return answer(request, .refused, refusal) }
        let joint = ControllerSetDescription(
            version: set.version.next,
            members: members,
            outgoing: set.members
        )
        record(.controllers(.setChanged(joint, by: name, reason: reason)))
        answer(
            request,
            .done,
            "changing the controllers to \(members.map(\.rawValue).joined(separator: ", ")); holdfast controllers shows the progress"
        )
    }

    private mutating func giveUpChange(reason: String, for request: RequestNumber, by name: OperatorName) {
        let set = snapshot.controllerSet
        guard let outgoing = set.outgoing else {
            return answer(request, .refused, "no change of the controllers is under way: there is nothing to cancel")
        }
        let old = ControllerSetDescription(version: set.version.next, members: outgoing)
        record(.controllers(.setChanged(old, by: name, reason: reason)))
        answer(request, .done, "the change is cancelled; controllers are \(old.summary)")
    }

    /// The reason why the change may not begin. It is refused if it would fence a lease holder.
    private func refusal(of change: ControllerChange, _ members: [ControllerID]) -> String? {
        let set = snapshot.controllerSet
        if set.outgoing != nil {
            return "controllers are \(set.summary): wait for the end of that change, or run holdfast controllers cancel"
        }
        if let open = snapshot.applications.filter({ $0.value.openProposal != nil }).keys.min() {
            return "a move of \(open) is proposed: change the controllers when that has ended"
        }
        if let mistake = change.mistake(in: set.members) { return mistake }
        guard Self.validSizes.contains(members.count) else {
            return "that would make \(members.count) controllers: only 1, 3 or 5 are allowed; add or remove two at once"
        }
        let absent = members.filter { !set.includes($0) && snapshot.publications[$0] == nil }
        if let absent = absent.first {
            return "\(absent) is not running: start it with the same store and check that holdfast controllers shows it"
        }
        if members.count > 1, let crowded = regionWithMajority(of: members) {
            return "a majority of the controllers would be in \(crowded), whose loss would stop them all: choose others"
        }
        return leaseHoldersThatWouldFence(under: members).first
    }

    /// An even number needs one more vote and survives no more failures.
    private static var validSizes: [Int] { [1, 3, 5] }
}

extension ControllerChange {
    func members(after present: [ControllerID]) -> [ControllerID] {
        switch self {
        case .add(let ids): Set(present + ids).sorted()
        case .remove(let ids): present.filter { !ids.contains($0) }
        case .replace(let old, let new): Set(present.filter { $0 != old } + [new]).sorted()
        case .cancel: present
        }
    }

    /// The mistake in the names of the command, if any.
    fileprivate func mistake(in present: [ControllerID]) -> String? {
        switch self {
        case .add(let ids): ids.first(where: present.contains).map { "\($0) is a controller already" }
        case .remove(let ids): Self.nonMember(among: ids, present)
        case .replace(let old, let new):
            Self.nonMember(among: [old], present) ?? (present.contains(new) ? "\(new) is a controller already" : nil)
        case .cancel: nil
        }
    }

    private static func nonMember(among ids: [ControllerID], _ present: [ControllerID]) -> String? {
        ids.first { !present.contains($0) }.map {
            "\($0) is not one of the controllers (\(present.map(\.rawValue).joined(separator: ", ")))"
        }
    }
}

extension AdminRequests {
    /// The region that holds a majority of these controllers, by what they say of themselves (safety contract, 3.3).
    fileprivate func regionWithMajority(of members: [ControllerID]) -> RegionID? {
        let regions = members.compactMap { snapshot.places[$0]?.region }
        return regions.first { region in
            regions.count { $0 == region } >= ControllerSetDescription.majority(of: members)
        }
    }

    /// One line for each lease holder that holds a lease now and would not hold one by these controllers alone.
    fileprivate func leaseHoldersThatWouldFence(under members: [ControllerID]) -> [String] {
        let needed = ControllerSetDescription.majority(of: members)
        return monitoring.agents.values.flatMap { agent -> [String] in
            guard agent.isConnected else { return [] }
            return (agent.report?.leases ?? []).compactMap { lease in
                guard lease.remaining != nil, members.count(where: { lease.held[$0] != nil }) < needed else {
                    return nil
                }
                let absent = members.filter { lease.held[$0] == nil }.map(\.rawValue).joined(separator: ", ")
                return "\(agent.id) would fence \(lease.application): it has no grant of \(absent); "
                    + "add them to its agent.yaml first"
            }
        }
    }
}
