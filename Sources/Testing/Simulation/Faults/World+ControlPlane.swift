import Domain
import OperatorAPI

// Changes to the controller set, as a careful operator would make them.
extension World {
    func change(_ request: ControllerSetChange) {
        switch request {
        case .exactly(let change): ask(change)
        case .toSize(let size, let choice):
            if store.state.snapshot.controllerSet.outgoing != nil { return ask(.cancel) }
            let changes = soundChanges(to: size)
            if !changes.isEmpty { ask(changes[choice % changes.count]) }
        }
    }

    private func ask(_ change: ControllerChange) {
        leader?.ask(.changeControllers(change, reason: "other hosts"), by: "ada")
    }

    /// The changes that yield a set of this size in which no region holds a majority, and a single controller is not in
    /// a serving region (safety contract, 3.3).
    private func soundChanges(to size: Int) -> [ControllerChange] {
        let present = store.state.snapshot.controllerSet.members
        let outside = controllers.filter { !$0.isGone }.map(\.id).filter { !present.contains($0) }
        var changes: [(ControllerChange, [ControllerID])] = []
        if size > present.count {
            changes = pairs(of: outside).map { (.add($0), present + $0) }
        } else if size < present.count {
            changes = pairs(of: present).map { pair in (.remove(pair), present.filter { !pair.contains($0) }) }
        } else {
            changes = present.flatMap { old in
                outside.map { new in (.replace(old, with: new), present.filter { $0 != old } + [new]) }
            }
        }
        return changes.filter { isSound($0.1) }.map(\.0)
    }

    private func pairs(of ids: [ControllerID]) -> [[ControllerID]] {
        ids.indices.flatMap { first in ids[(first + 1)...].map { [ids[first], $0] } }
    }

    private func isSound(_ members: [ControllerID]) -> Bool {
        let regions = members.compactMap { controller($0)?.region }
        guard members.count > 1 else { return regions.allSatisfy { !setting.databaseRegions.contains($0) } }
        return regions.allSatisfy { region in regions.count { $0 == region } <= members.count / 2 }
    }
}

// The whole control plane is lost, and restored from a backup by operators who know where customers write (safety
// contract, 3.1 rule 8).
extension World {
    func loseControlPlane() {
        controlPlaneLosses += 1
        guard controlPlaneLosses == 1 else { return }
        rememberWhereWritesGo()
        store.outages += 1
        for controller in controllers { controller.stopController() }
    }

    func restoreControlPlane(fromBackup age: Duration) {
        controlPlaneLosses -= 1
        guard controlPlaneLosses == 0 else { return }
        store.outages -= 1
        let now = Timestamp(milliseconds: 1_700_000_000_000) + scheduler.now.sinceBoot
        store.restore(asOf: scheduler.now - age, at: now)
        for controller in controllers { controller.startController() }
        declareUntilAccepted()
    }

    /// Nothing can be decided any more. `holdfast break-glass` requires two operators (safety contract, 3.5), who vouch
    /// that every other controller is off and stays off. It cannot be used if there is only one controller, or its host
    /// is off.
    func breakGlass(at id: ControllerID, declaring: Bool) {
        guard store.outages > 0, controlPlaneLosses == 0, let survivor = controller(id), survivor.isUp,
            store.state.snapshot.controllerSet.everyone.contains(id), setting.founders.count > 1
        else { return }
        survivor.stopController()
        if declaring { rememberWhereWritesGo() }
        let now = Timestamp(milliseconds: 1_700_000_000_000) + scheduler.now.sinceBoot
        // Refused within the same second as a restore from backup: new numbers must be higher than all earlier ones.
        guard store.goOn(with: id, by: ["ada", "grace"], at: now) else {
            return survivor.startController()
        }
        for other in controllers where other.id != id { other.decommission() }
        store.outages = 0
        // Earlier backups belong to controllers that no longer exist.
        store.firstBackup = store.journal.count
        survivor.startController()
        if declaring { declareUntilAccepted() }
    }

    private func rememberWhereWritesGo() {
        for (application, snapshot) in store.state.snapshot.applications where !isHeld(application) {
            lastKnown[application] = snapshot.assignment.region
        }
    }

    /// The operator who restored it checks repeatedly which applications still need a declaration.
    private func declareUntilAccepted() {
        scheduler.after(Self.declarationDelay) {
            let held = self.setting.applications.filter { self.isHeld($0) }
            for application in held {
                guard let region = self.lastKnown[application] else { continue }
                let request = OperatorCommand.declare(
                    application: application,
                    active: region,
                    reason: "writes go there"
                )
                self.leader?.ask(request, by: "ada")
            }
            if !held.isEmpty || self.leader == nil { self.declareUntilAccepted() }
        }
    }

    /// Long enough to catch a controller that acts without waiting for the declaration.
    private static var declarationDelay: Duration { .seconds(6) }

    /// Whether a restored application still waits for the declaration of its active region.
    func isHeld(_ application: ApplicationID) -> Bool {
        guard let heldEpoch = store.restoration?.heldEpoch,
            let snapshot = store.state.snapshot.applications[application]
        else {
            return false
        }
        return snapshot.assignment.epoch == heldEpoch
    }
}

extension Fault {
    var isLossOfControlPlane: Bool {
        if case .controlPlaneLost = self { true } else { false }
    }
}
