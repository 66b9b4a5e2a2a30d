import Domain
import OperatorAPI

// The active region loses the controllers, but not its guarantors (safety contract, 3.18).
extension FaultSchedule {
    /// - Returns: when to do it again.
    func testPromises(for bug: PlantedBug) -> Duration {
        switch bug {
        case .promisesAreNeverRequested:
            for host in world.controllers { strike(.controllerFrozen(host.id), for: .seconds(30)) }
        case .fencedPrimariesStay:
            for host in leaseHolders { strike(.agentFenceUnsound(host.id), for: .seconds(90)) }
        case .promisedLeasesAreFailed: cutFromControllers(source)
        case .onePromiseIsEnough:
            // The guarantor of the other standby region never learns of the proposal.
            cutFromControllers(source)
            cutFromControllers("c")
            move(in: .seconds(6), to: "b")
        case .newGuarantorsAttestAtOnce: replaceGuarantors()
        default:
            cutFromControllers(source)
            move(in: .seconds(6), to: "b")
        }
        return .seconds(200)
    }

    /// The guarantors are all in one standby region, and one guardian stops hearing the controllers. Then the other standby region
    /// joins the set, and is the only one to learn of a proposal.
    private func replaceGuarantors() {
        cutFromControllers("c", for: .seconds(52))
        after(.seconds(50)) { self.world.agent("a1")?.isDeaf = true }
        after(.seconds(60)) { self.cutFromControllers("b") }
        move(in: .seconds(66), to: "c")
    }

    private func cutFromControllers(_ region: RegionID, for duration: Duration = .seconds(60)) {
        cutOutbound(region, to: world.controllers.map(\.site), for: duration)
        cutInbound(region, from: world.controllers.map(\.site), for: duration)
    }

    private func move(in delay: Duration, to target: RegionID) {
        after(delay) {
            let request = MoveRequest(
                kind: .failover,
                application: self.application,
                target: target,
                reason: "an ordeal"
            )
            self.world.leader?.ask(.move(request), by: "ada")
        }
    }
}
