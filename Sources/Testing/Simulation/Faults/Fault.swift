import Domain
import OperatorAPI

/// An injected fault, or an ill-timed operator action.
package enum Fault: Hashable, Sendable {
    /// Everything in the region is without power: hosts, controllers, services.
    case powerLoss(RegionID)
    /// Nothing gets from one site to the other; the other direction is not touched.
    case cut(from: Site, to: Site)
    /// Everything between the two sites takes this much longer.
    case slowPath(Site, Site, by: Duration)
    case serviceDown(ApplicationID, RegionID)
    case notReady(ApplicationID, RegionID)
    case replicationStalled(ApplicationID, RegionID)
    /// The region's checks pass, but no longer report its replication lag.
    case gaugeStopped(ApplicationID, RegionID)

    case agentKilled(AgentID)
    case agentFrozen(AgentID)
    case agentDiskFull(AgentID)
    /// It dies during its next state write, if any: afterwards either the old record or the new one is on disk.
    case agentTearsRecord(AgentID)
    /// Its files cannot be read any more, until an operator repairs them: it must notice, and does not start.
    case agentRecordDamaged(AgentID)
    /// Its host is set up again with fences that need longer than plans allow, and its agent reports that.
    case agentFenceUnsound(AgentID)
    /// Its host dies, and comes back with an empty disk.
    case agentDiskLost(AgentID)
    /// The hypervisor stops the host: its `CLOCK_BOOTTIME` is paused. The safety contract, 3.1 assumes that this does
    /// not happen.
    case hostStopped(AgentID)
    case hostClockStepped(AgentID, by: Duration)
    case controllerKilled(ControllerID)
    /// An operator restarts it, as for an upgrade; it is away for this long.
    case controllerStopped(ControllerID, away: Duration)
    case controllerFrozen(ControllerID)
    /// Its work waits for longer than a lease lasts, again and again. Only its gateway keeps running.
    case controllerOverloaded(ControllerID)
    case controllerClockStepped(ControllerID, by: Duration)

    case storeDown
    case storeSlow(by: Duration)
    case storeDiskFull
    /// The leader loses its leadership, and does not know yet.
    case leadershipTaken

    /// The controllers lose everything, and in the end it is restored from a backup of this age.
    case controlPlaneLost(backupAge: Duration)
    /// Two operators break the glass: one controller continues alone, from its own copy of the journal. If `declaring`,
    /// they soon declare where each application is active; otherwise a page has to ask for it.
    case glassBroken(at: ControllerID, declaring: Bool)
    case nameServerDown
    /// It rejects requests at once as throttled.
    case nameServerThrottles
    /// A third party changes an application's record.
    case recordChanged(ApplicationID)
    /// Another program writes another text beside an application's record, or removes it.
    case tokenReplaced(ApplicationID, by: String?)

    case ordered(OperatorActionKind, ApplicationID)
    case controllersOrdered(ControllerSetChange)
}

/// An operator's request to change the controller set.
package enum ControllerSetChange: Hashable, Sendable {
    case exactly(ControllerChange)
    /// A change to a set of this size that is valid when it is requested; `choice` selects one of them.
    case toSize(Int, choice: Int)
}

/// An operator's command that may come at any time.
package enum OperatorActionKind: Hashable, Sendable {
    case failover(RegionID?)
    case switchover(RegionID?)
    case failback
    case freeze(Duration)
    case unfreeze
    case pause
    case resume
    case setFencing(Fencing)
    /// Cuts the power of the active region, and fails over with that statement.
    case stopAndFailOver
    case approve
    case reject
    case abort
    case retry
    case skip
    case applyPlan
}

/// A fault, when it begins and how long it lasts.
package struct TimedFault: Hashable, Sendable {
    /// Since the beginning of the safety phase.
    package var at: Duration
    /// `nil` for instantaneous faults, such as a kill.
    package var lasting: Duration?
    package var fault: Fault

    package init(at time: Duration, lasting: Duration? = nil, _ fault: Fault) {
        at = time
        self.lasting = lasting
        self.fault = fault
    }
}

extension Fault: CustomStringConvertible {
    package var description: String {
        switch self {
        case .powerLoss(let region): "\(region) has no power"
        case .cut(let from, let to): "nothing gets from \(from) to \(to)"
        case .slowPath(let left, let right, let delay): "\(left) and \(right) are \(delay.text) slower apart"
        case .serviceDown(let application, let region): "\(application) is down in \(region)"
        case .notReady(let application, let region): "\(application) is not ready in \(region)"
        case .replicationStalled(let application, let region): "\(application) is not copied to \(region)"
        case .gaugeStopped(let application, let region):
            "nothing measures how far \(region) is behind for \(application)"
        case .agentKilled(let agent): "agent \(agent) is killed"
        case .agentFrozen(let agent): "agent \(agent) is frozen"
        case .agentDiskFull(let agent): "the disk of \(agent) is full"
        case .agentTearsRecord(let agent): "agent \(agent) dies in the middle of its next record"
        case .agentRecordDamaged(let agent): "the record of \(agent) is damaged"
        case .agentFenceUnsound(let agent): "the host of \(agent) is set up with a slow fence"
        case .agentDiskLost(let agent): "the host of \(agent) dies and loses its disk"
        case .hostStopped(let agent): "the host of \(agent) is stopped by its hypervisor"
        case .hostClockStepped(let agent, let step): "the wall clock of \(agent) jumps by \(step.text)"
        case .controllerKilled(let controller): "controller \(controller) is killed"
        case .controllerStopped(let controller, let away):
            "controller \(controller) is stopped by plan for \(away.text)"
        case .controllerFrozen(let controller): "controller \(controller) is frozen"
        case .controllerOverloaded(let controller): "controller \(controller) is overloaded"
        case .controllerClockStepped(let controller, let step): "the wall clock of \(controller) jumps by \(step.text)"
        case .storeDown: "the store is down"
        case .storeSlow(let delay): "the store is slower by \(delay.text)"
        case .storeDiskFull: "the store's disk is full"
        case .leadershipTaken: "the leader loses its leadership"
        case .controlPlaneLost(let age): "the control plane is lost; there is a backup, \(age.text) old in the end"
        case .glassBroken(let controller, _): "two persons break the glass at \(controller)"
        case .nameServerDown: "the name server is down"
        case .nameServerThrottles: "the name server throttles"
        case .recordChanged(let application): "another program changes the record of \(application)"
        case .tokenReplaced(let application, let text):
            "another program writes \(text ?? "nothing") beside the record of \(application)"
        case .controllersOrdered(let request): "a person orders other controllers: \(request)"
        case .ordered(let kind, let application): "a person orders for \(application): \(kind)"
        }
    }
}
