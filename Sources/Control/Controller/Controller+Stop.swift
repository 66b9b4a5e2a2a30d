import Decision
import Domain
import Ports

// A planned stop (safety contract, 3.1 "Availability of leases"). First another controller leads. Then the process
// waits, within a limit, until guardians no longer need its grants. Then its last grants are stored and given, and the
// process may end.
extension Controller {
    /// Stops without closing any fence, while ``run()`` continues; afterwards that is to be cancelled. The time is bounded.
    package func leave() async {
        guard machine != nil, !isStopping else { return }
        isStopping = true
        logger.notice("stopping by plan")
        await giveUpLeadership()
        await wait(atMost: Self.longestDrain) { $0.needed.isEmpty }
        handle(.stopOrdered)
        await wait(atMost: Self.longestHandOver) { $0.isHandedOver }
    }

    /// Without a store the others cannot be told; still, nothing is committed under this term any more.
    private func giveUpLeadership() async {
        guard term != nil else { return }
        let (time, end) = (ports.time, ports.time.now.instant + Self.longestResignation)
        await withTaskGroup(of: Void.self) { group in
            group.addTask { await self.stepDown(after: PortError(.conditionFailed, "the controller stops by plan")) }
            group.addTask { try? await time.sleep(until: end) }
            await group.next()
            group.cancelAll()
        }
    }

    private func wait(atMost limit: Duration, until isSo: (ControllerMachine) -> Bool) async {
        let end = ports.time.now.instant + limit
        while let machine, !isSo(machine), ports.time.now.instant < end {
            guard (try? await ports.time.sleep(until: ports.time.now.instant + Self.look)) != nil else { return }
        }
    }

    private static var longestResignation: Duration { .seconds(5) }
    private static var look: Duration { .milliseconds(50) }
    /// Another controller that was restarted just before is granted by again well within. Half of the unit's `TimeoutStopSec`.
    private static var longestDrain: Duration { .seconds(60) }
    /// A store that answers at all, and one more report of everybody.
    private static var longestHandOver: Duration { .seconds(5) }

    // MARK: The store

    func leave(_ handOver: HandOver) async -> Bool {
        guard let process else { return false }
        do throws(PortError) {
            try await ports.store.leave(handOver, by: process)
            return true
        } catch {
            logger.warning(
                "the last grants are not stored, so agents get none",
                metadata: ["reason": "\(error)"]
            )
            return false
        }
    }

    /// The machine orders it again until it is done.
    func forget(_ handOver: HandOver, of owner: ControllerID) async {
        guard let process else { return }
        do throws(PortError) {
            try await ports.store.forget(handOver, of: owner, by: process)
            if owner == settings.id { handle(.forgotten) }
        } catch {
            logger.warning(
                "the last grants of an earlier process are not removed from the store",
                metadata: ["reason": "\(error)"]
            )
        }
    }
}
