import Domain
import Ports
import Synchronization

/// Tells from successive statuses of a lease whether its jobs and containers may run (safety contract, 3.10).
package final class LeaseWatch: Sendable {
    package enum State: Hashable, Sendable {
        /// The agent is starting, opens the fence, or has never had a lease. What runs goes on, and nothing starts.
        case pending
        /// The fence is open, under a lease or a permit.
        case held(Epoch, isActivated: Bool)
        case ended(End)
    }

    package struct End: Hashable, Sendable {
        /// Whether the agent gave the lease up for a move. Otherwise another region may take over at any moment.
        package let isPlanned: Bool
        /// Another region is known to be active.
        package let isDeposed: Bool

        package init(isPlanned: Bool, isDeposed: Bool) { (self.isPlanned, self.isDeposed) = (isPlanned, isDeposed) }

        /// How long workers may take to stop; `nil` for their usual timeout.
        var grace: Duration? { isPlanned ? nil : .zero }
    }

    private struct History {
        /// Whether the host knew no epoch at first: its application may be running from before the set-up.
        let isNew: Bool
        /// The count of unplanned closings when the fence was last seen open.
        var closings: Int?
    }

    private let history: Mutex<History?> = Mutex(nil)

    package init() {}

    package func state(of holder: LeaseHolderStatus?) -> State {
        guard let holder else { return .pending }
        let seen: History = history.withLock { history in
            var seen: History = history ?? History(isNew: holder.epoch == 0)
            if holder.isOpen { seen.closings = holder.unplannedClosings }
            history = seen
            return seen
        }
        if holder.isOpen { return .held(holder.epoch, isActivated: holder.activeUntil != nil) }
        let isClosed: Bool = holder.fencedSince != nil
        // Closing may take long. A starting agent looks the same until it has taken over its predecessor's permit.
        let hasEnded: Bool =
            seen.closings == nil ? isClosed && (!seen.isNew || holder.isDeposed) : isClosed || holder.leaseEnd == nil
        guard hasEnded else { return .pending }
        return .ended(
            End(isPlanned: seen.closings == holder.unplannedClosings, isDeposed: isClosed && holder.isDeposed)
        )
    }
}
