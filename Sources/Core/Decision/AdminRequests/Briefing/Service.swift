import Domain
import OperatorAPI
import Runbook

// Whether customers can use an application. Yes and no both need evidence: all else is `unknown`.
extension Recovery {
    func serviceNow(of state: ApplicationState) -> Briefing.Service {
        let service = serviceAsKnown(of: state)
        // A controller that is cut off does not hear that the others have moved the application.
        return service == .notServed && monitoring.undecided(at: now) != nil ? .unknown : service
    }

    private func serviceAsKnown(of state: ApplicationState) -> Briefing.Service {
        let region = state.assignment.region
        let writes = serviceOfWrites(to: state)
        if state.isHeld { return writes == .notServed ? .notServed : .unknown }
        guard state.assignment.isActivated else { return .notServed }
        let parts = [
            writes, serviceByVerdict(on: region, of: state), serviceAfterMove(of: state), serviceInPause(of: state),
        ]
        if parts.contains(.notServed) { return .notServed }
        let hasDrifted = state.plan.dns.contains { self.hasDrifted($0.id, of: state.plan.application) }
        return parts.contains(.unknown) || hasDrifted || state.openProposal != nil ? .unknown : .served
    }

    /// The agents of the active region that have a fence for it.
    func activeLeaseHolders(of state: ApplicationState) -> [AgentView] {
        guard state.plan.fencing != .none else { return [] }
        let (region, application, now) = (state.assignment.region, state.plan.application, now.instant)
        return monitoring.agents.all(in: region) { $0.isExpected(at: now) && $0.lease(of: application) != nil }
    }

    private func serviceByVerdict(on region: RegionID, of state: ApplicationState) -> Briefing.Service {
        let suspected = monitoring.suspected(region, of: state)?.verdict
        let assessment = monitoring.assessment(of: region, for: state.plan.application)
        guard !monitoring.isBlind(at: now.instant), suspected != .healthy else { return .unknown }
        switch monitoring.presentVerdict(on: region, of: state) {
        // The journal follows this controller's own verdict by a moment.
        case .healthy:
            return suspected == nil
                && monitoring.standingVerdict(on: region, of: state.plan.application) ?? .healthy == .healthy
                ? .served : .unknown
        case .failed, .unreachable: return .notServed
        // Without grants the region fences itself.
        case .isolated: return state.failsClosed && !state.plan.isWatchOnly ? .notServed : .unknown
        case .degraded: return assessment?.failingChecks.isEmpty == false ? .notServed : .unknown
        case .unknown, nil: return .unknown
        }
    }

    /// One closed fence among open ones may be that of the database. A silent agent may get its grants from other controllers.
    private func serviceOfWrites(to state: ApplicationState) -> Briefing.Service {
        let (application, silence) = (state.plan.application, state.plan.detection.silenceAfter)
        guard monitoring.refusalOfDatabases(to: application, in: state.assignment.region) == nil else {
            return .notServed
        }
        let leaseHolders = activeLeaseHolders(of: state)
        if leaseHolders.allSatisfy({ $0.isOpen(for: application, at: now.instant) && !alerting.isRefused($0.id) }) {
            return .served
        }
        let isClosed = leaseHolders.allSatisfy {
            $0.isFenced(for: application) && $0.isHeard(within: silence, at: now.instant)
        }
        return isClosed ? .notServed : .unknown
    }

    /// The last report of a stopped guardian says nothing about its fence: the host may have rebooted since.
    private func serviceInPause(of state: ApplicationState) -> Briefing.Service {
        switch monitoring.outageInPause(of: state) {
        case .checkDown, .writesRefused: .notServed
        case .fenceClosed, .unreachable, .mayHaveRebooted: .unknown
        case nil: state.failOpen.pause == nil || monitoring.silentGuardians(of: state).isEmpty ? .served : .unknown
        }
    }

    /// A healthy region serves no one while DNS points to the old one.
    private func serviceAfterMove(of state: ApplicationState) -> Briefing.Service {
        guard let move = cluster.presentMove(of: state)?.state else { return .served }
        let missing = move.steps.filter { progress in
            switch progress.forward.stage {
            case .succeeded, .passedOver: false
            case .waiting, .running, .betweenTries, .failed, .inDoubt, .skipped: true
            }
        }
        let names = missing.filter { $0.step.action.controllerStep == .dnsFailover }
        if let end = move.endedAt {
            // After the move has ended, the records are repaired, or operators are paged about why not.
            let hasDNSIncident = state.plan.dns.contains {
                cluster.openIncident(about: .dns($0.id, state.plan.application)) != nil
            }
            return !names.isEmpty && (hasDNSIncident || now.wall - end < Self.maxRepair) ? .unknown : .served
        }
        if names.contains(where: { !$0.isDone }) { return .notServed }
        let isUntried = missing.contains { $0.step.action.controllerStep == .httpVerify && !$0.isDone }
        return names.isEmpty && !isUntried ? .served : .unknown
    }

    private static var maxRepair: Duration { .seconds(30) }
}
