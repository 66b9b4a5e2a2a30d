import Domain

extension AgentMachine {
    /// The events of an agent.
    package enum Event: Sendable {
        case started
        case connected(ControllerID)
        case received(ControllerID, ControllerMessage)
        case guarantorAnswered(PromiseOutcome)
        case checkEnded(CheckKey, Observation)
        case leaseHolderEvent(ApplicationID, LeaseHolder.Event)
        case hookPrinted(HookOutput)
        case hookEnded(HookStatus)
        /// How late the agent's own timers ran, and how far the wall clock moved against `CLOCK_BOOTTIME`.
        case hostMeasured(HostReport)
        /// The host was suspended and has resumed.
        case hostResumed
        /// A fence was added to agent.yaml after startup.
        case fenceAdded(FenceDescription, closedAgainEvery: Duration)
        /// For each application, the promotion hooks that need none of its fenced ports. The fence stays closed until
        /// they have run.
        case promotionsChanged([ApplicationID: Set<HookName>])
        /// The result of re-closing a fence that was already closed.
        case fenceClosedAgain(ApplicationID, ClosedAgain)
        /// An operator has run `holdfast-agent fence open`.
        case forcedOpen(ApplicationID)
        /// A timer tick; arrives several times per report interval.
        case ticked
    }

    /// The effects of an agent. Those on one application's fence and saved state run serially, except that closing and
    /// extending do not wait for the disk.
    package enum Effect: Sendable {
        case run(CheckKey, AssignedCheck)
        /// Send the request to its guarantor; answered by ``Event/guarantorAnswered(_:)``.
        case ask(PromiseOutcome)
        /// To one controller, or to all.
        case send(AgentMessage, to: ControllerID?)
        /// Persist before any later effect.
        case remember(HighestSeen)
        /// Persist for a successor of this process, before any later effect.
        case saveLeaseForSuccessor(InheritedLease?, of: ApplicationID)
        case close(ApplicationID)
        /// Re-close a closed fence; answered by ``Event/fenceClosedAgain(_:_:)``.
        case closeAgain(ApplicationID)
        case open(ApplicationID, until: Instant)
        case extend(ApplicationID, until: Instant)
        case release(ApplicationID, Permit)
        /// Send when all earlier effects for that application are done.
        case sendAfterFence(ApplicationID, AgentMessage, to: ControllerID?)
        case carryOut(HookRequest)
        case stopHook(HookKey)
    }

    /// Identifies one check on this agent.
    package struct CheckKey: Hashable, Comparable, Sendable {
        package var application: ApplicationID
        package var check: CheckID
        package var subject: RegionID

        init(_ assigned: AssignedCheck) {
            application = assigned.application
            check = assigned.check
            subject = assigned.subject
        }

        package static func < (left: CheckKey, right: CheckKey) -> Bool {
            (left.application, left.check, left.subject) < (right.application, right.check, right.subject)
        }
    }
}

/// The settings of an agent, from its configuration and its saved state.
package struct AgentSettings: Sendable {
    package var id: AgentID
    package var region: RegionID
    package var fences: [FenceDescription]
    package var savedState: SavedLeaseState
    /// The interval at which closed fences are re-closed. Fences without an entry are never re-closed.
    package var closingsAgain: [ApplicationID: Duration]
    /// Whether the first runs of checks are spread over time.
    package var staggersChecks: Bool = true

    package init(
        id: AgentID,
        region: RegionID,
        fences: [FenceDescription],
        savedState: SavedLeaseState,
        closingsAgain: [ApplicationID: Duration] = [:]
    ) {
        self.id = id
        self.region = region
        self.fences = fences
        self.savedState = savedState
        self.closingsAgain = closingsAgain
    }
}
