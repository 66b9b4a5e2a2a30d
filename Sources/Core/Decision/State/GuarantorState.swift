import Domain

/// What the journal says of an application's guarantors in one epoch (safety contract, 3.18).
struct GuarantorState: Hashable, Sendable {
    private(set) var set: GuarantorSet
    /// The record that named it.
    private(set) var position: JournalPosition
    /// The members of every set that a guardian may still use, with their processes in those sets. One of them can attest
    /// that no lease rests on promises.
    private(set) var attesters: [AgentID: ClosedRange<ProcessNumber>] = [:]
    /// The guardians that may use one of those sets.
    private(set) var holders: Set<AgentID> = []
    /// The longest terms of this epoch's sets.
    private(set) var terms: LeaseTerms

    init(_ set: GuarantorSet, at position: JournalPosition) {
        (self.set, self.position, terms) = (set, position, set.terms)
        settle()
    }

    mutating func replace(by newer: GuarantorSet, at position: JournalPosition) {
        (set, self.position, terms) = (newer, position, terms.union(newer.terms))
        guard !holders.isEmpty, !isPlanted(.newGuarantorsAttestAtOnce) else { return settle() }
        holders.formUnion(newer.guardians.map(\.agent))
        attesters = Dictionary(
            uniqueKeysWithValues: newer.members.compactMap { member in
                attesters[member.agent].map {
                    (member.agent, min($0.lowerBound, member.process)...max($0.upperBound, member.process))
                }
            }
        )
    }

    /// No guardian can use an earlier set any more.
    mutating func settle() {
        attesters = Dictionary(set.members.map { ($0.agent, $0.process...$0.process) }) { first, _ in first }
        holders = Set(set.guardians.map(\.agent))
    }

    /// Whether settling would add no attester and drop no holder.
    var isSettled: Bool { attesters.count == set.members.count && holders.count == set.guardians.count }
}

extension ApplicationState {
    /// The guarantors of the current epoch; `nil` if no guardian can hold its lease on promises.
    var guarantors: GuarantorState? {
        lastGuarantors.flatMap { $0.set.version.epoch == assignment.epoch && !$0.holders.isEmpty ? $0 : nil }
    }
}

extension ClusterState {
    mutating func apply(_ event: GuarantorEvent, of application: ApplicationID) {
        var known: GuarantorState? = lastState(of: application)?.lastGuarantors
        switch event {
        case .named(let set):
            if known?.set.version.epoch == set.version.epoch {
                known?.replace(by: set, at: position)
            } else {
                known = GuarantorState(set, at: position)
            }
            for agent in set.guardians.map(\.agent) + set.members.map(\.agent) {
                guaranteed[agent, default: []].insert(application)
            }
        case .settled: known?.settle()
        }
        applications[application]?.lastGuarantors = known
        removed[application]?.lastGuarantors = known
    }
}
