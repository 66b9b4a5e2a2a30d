import Domain

/// Runs one check once.
package protocol CheckRunner: Sendable {
    /// Never throws: what cannot be run is an observation too. Returns within the check's time-out.
    func run(_ check: AssignedCheck) async -> Observation
}

/// Makes writes impossible, and possible again, for one application on one host (safety contract, 3.1 rule 2).
package protocol Fence: Sendable {
    /// Which application, of what kind, how fast, and why not if it cannot.
    var description: FenceDescription { get }

    /// Ends writing. When it returns, writes are impossible. A fence that cannot do it kills what it guards.
    func close() async

    /// Allows writing until the deadline. Returns whether writing is possible now.
    func open(until deadline: Instant) async -> Bool

    /// Moves the deadline of an open fence.
    func extend(until deadline: Instant) async -> Renewal

    /// Whether closing may have to wait for the deadline, because what it closes is not on this host.
    var closesByDeadline: Bool { get }

    /// How often a closed fence is closed again, in case it was opened without the agent.
    var closesAgainEvery: Duration { get }

    /// Tries once to close again what is closed, without harm to what is as it should be.
    func closeAgain() async -> ClosedAgain
}

extension Fence {
    package var closesByDeadline: Bool { false }
}

/// Runs hooks that the agent's own file defines.
package protocol HookRunner: Sendable {
    var hooks: [HookName] { get }
    /// Where it remembers its runs.
    var ledger: HookLedgerID { get }

    /// Runs the order's hook, or inspects what became of it, and reports its output as it comes.
    ///
    /// The same key never runs a command twice: a repeated order gets the status of the first.
    func carryOut(_ order: HookRequest, output: @escaping @Sendable (HookOutput) -> Void) async -> HookStatus

    /// Ends the hook's processes. The answer to the order reports that.
    func stop(_ key: HookKey) async
}

/// The state that an agent must keep on its host.
package protocol LeaseStateStore: Sendable {
    /// The stored state, at start.
    func recall() async throws(PortError) -> SavedLeaseState

    /// Remembers across reboots, before it returns: the highest epoch and term ever seen.
    func remember(_ seen: HighestSeen) async throws(PortError)

    /// Stores the application's lease, or its absence, for a successor of this process, until the next boot, before it returns.
    /// Applications do not disturb each other.
    func saveLeaseForSuccessor(_ lease: InheritedLease?, of application: ApplicationID) async throws(PortError)
}

/// The connections to all controllers. Each reconnects automatically.
package protocol ControllerLink: Sendable {
    var events: AsyncStream<ControllerLinkEvent> { get }

    /// Sends to one controller, or to every one that is connected. Never waits; what cannot be sent is dropped, and of
    /// reports that wait only the newest is kept.
    func send(_ message: AgentMessage, to controller: ControllerID?)
}

package enum ControllerLinkEvent: Sendable {
    case connected(ControllerID)
    case received(ControllerID, ControllerMessage)
    case disconnected(ControllerID, reason: String)
}

/// The status that an agent shows on its host: whether each guarded application may write here (handbook, 4.4, `/active` and
/// `/lease`).
package struct AgentStatus: Hashable, Sendable {
    package var agent: AgentID
    package var region: RegionID
    package var guardians: [LeaseHolderStatus]

    package init(agent: AgentID, region: RegionID, guardians: [LeaseHolderStatus]) {
        self.agent = agent
        self.region = region
        self.guardians = guardians
    }
}

/// One application's guardian.
package struct LeaseHolderStatus: Hashable, Sendable {
    package var application: ApplicationID
    /// The highest epoch it has ever seen.
    package var epoch: Epoch
    /// Whether writes are refused: the fence is closed, or has not confirmed the present lease.
    package var isFenced: Bool
    /// Is the same for as long as the fence stays closed without a break; `nil` while writes may be possible.
    package var fencedSince: ReportNumber?
    /// Another region is known to be active.
    package var isDeposed = false
    package var leaseEnd: Instant?
    /// Until this time the region is active, holds the lease, and its fence is known to be open; `nil` otherwise. It is compared with the clock at each
    /// request, so that an agent that hangs does not continue to answer yes.
    package var activeUntil: Instant?
    /// Live grants beyond a majority.
    package var margin: Int
    /// How often this process found its closed fence open.
    package var timesFoundOpen: Int
    /// How often its fence closed in this process although no move called for it.
    package var unplannedClosings = 0

    package init(
        application: ApplicationID,
        epoch: Epoch,
        isFenced: Bool,
        leaseEnd: Instant?,
        activeUntil: Instant?,
        margin: Int,
        timesFoundOpen: Int = 0
    ) {
        self.application = application
        self.epoch = epoch
        self.isFenced = isFenced
        self.leaseEnd = leaseEnd
        self.activeUntil = activeUntil
        self.margin = margin
        self.timesFoundOpen = timesFoundOpen
    }
}

/// Where an agent shows its status.
package protocol StatusBoard: Sendable {
    func show(_ status: AgentStatus)
}
