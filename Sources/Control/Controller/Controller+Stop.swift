import Decision
import Domain
import Ports

// Graceful shutdown (safety contract, 3.1 "Availability of leases"). The process first hands leadership to another
// controller, then waits a bounded time until lease holders no longer need its grants. Finally it stores and issues its
// last grants, and may exit.
extension Controller {
    /// Shuts down in bounded time without closing any fence. ``run()`` must keep running meanwhile, and be cancelled
    /// afterwards.
    package func leave() async {
        guard machine != nil, !isStopping else { return }
        isStopping = true
        logger.notice("shutting down gracefully")
        await giveUpLeadership()
        await wait(atMost: Self.maxDrain) { $0.needed.isEmpty }
        handle(.stopRequested)
        await wait(atMost: Self.maxHandOver) { $0.isHandedOver }
    }

    /// If the store is unreachable the other controllers cannot be notified, but nothing more is committed under this
    /// term.
    private func giveUpLeadership() async {
        guard term != nil else { return }
        let (time, end) = (ports.time, ports.time.now.instant + Self.maxResignation)
        await withTaskGroup(of: Void.self) { group in
            group.addTask {
                await self.stepDown(after: PortError(.conditionFailed, "the controller is shutting down gracefully"))
            }
            group.addTask { try? await time.sleep(until: end) }
            await group.next()
            group.cancelAll()
        }
    }

    private func wait(atMost limit: Duration, until isSo: (ControllerMachine) -> Bool) async {
        let end = ports.time.now.instant + limit
        while let machine, !isSo(machine), ports.time.now.instant < end {
            guard (try? await ports.time.sleep(until: ports.time.now.instant + Self.pollInterval)) != nil else {
                return
            }
        }
    }

    private static var maxResignation: Duration { .seconds(5) }
    private static var pollInterval: Duration { .milliseconds(50) }
    /// Ample time for a controller that was just restarted to grant leases again. Half of the unit's `TimeoutStopSec`.
    private static var maxDrain: Duration { .seconds(60) }
    /// Enough for a slow store to respond, and for one more report from every agent.
    private static var maxHandOver: Duration { .seconds(5) }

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

    /// The state machine re-emits this effect until it succeeds.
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
