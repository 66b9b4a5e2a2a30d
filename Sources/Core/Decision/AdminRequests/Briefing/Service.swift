import Domain
import OperatorAPI
import Runbook

// What verdicts, fences and moves say against an application's availability. Their silence confirms nothing.
extension Recovery {
    func signsOfOutage(of state: ApplicationState) -> [Availability] {
        let region: RegionID = state.assignment.region
        let writes: Availability? = signInWrites(to: state)
        if state.isHeld { return [writes, Availability(inDoubt: "its active region is unknown")].compactMap(\.self) }
        guard state.assignment.isActivated else { return [refuted("\(region) is not activated yet")] }
        let hasDrifted: Bool = state.plan.dns.contains { self.hasDrifted($0.id, of: state.plan.application) }
        let signs: [Availability?] = [
            writes, settings.isStandalone ? nil : signInVerdict(on: region, of: state), signAfterMove(of: state),
            signInPause(of: state), hasDrifted ? Availability(inDoubt: "its DNS records have drifted") : nil,
            state.openProposal.map { Availability(inDoubt: "it is moving to \($0.target)") },
        ]
        return signs.compactMap(\.self)
    }

    /// The agents of the active region that have a fence for it.
    func activeLeaseHolders(of state: ApplicationState) -> [AgentView] {
        guard state.plan.fencing != .none else { return [] }
        let (region, application, now) = (state.assignment.region, state.plan.application, now.instant)
        return monitoring.agents.all(in: region) { $0.isExpected(at: now) && $0.lease(of: application) != nil }
    }

    private func refuted(_ evidence: String) -> Availability { Availability(.refuted(by: evidence, at: now.wall)) }

    private func signInVerdict(on region: RegionID, of state: ApplicationState) -> Availability? {
        let suspected: Verdict? = monitoring.suspected(region, of: state)?.verdict
        let assessment: Assessment? = monitoring.assessment(of: region, for: state.plan.application)
        let verdict: Verdict =
            monitoring.isBlind(at: now.instant)
            ? .unknown : monitoring.presentVerdict(on: region, of: state) ?? .unknown
        guard suspected != .healthy else { return Availability(inDoubt: "\(region) does not count as healthy yet") }
        let isDown: Bool
        switch verdict {
        case .healthy:
            // The journal follows this controller's own verdict by a moment.
            let own: Verdict = monitoring.standingVerdict(on: region, of: state.plan.application) ?? .healthy
            return suspected == nil && own == .healthy ? nil : Availability(inDoubt: "\(region) may be unhealthy")
        case .failed, .unreachable: isDown = true
        // Without grants or promises the region fences itself.
        case .isolated: isDown = state.failsClosed && !state.plan.isWatchOnly && !monitoring.isOnPromises(state)
        case .degraded: isDown = assessment?.failingChecks.isEmpty == false
        case .unknown: isDown = false
        }
        let text: String = verdict.plainDescription(region)
        return isDown ? refuted(text) : Availability(inDoubt: text)
    }

    /// One closed fence among open ones may be that of the database. A silent agent may get its grants from other controllers.
    private func signInWrites(to state: ApplicationState) -> Availability? {
        let (application, silence) = (state.plan.application, state.plan.detection.silenceAfter)
        let region: RegionID = state.assignment.region
        if let refusal = monitoring.refusalOfDatabases(to: application, in: region) { return refuted(refusal) }
        let leaseHolders = activeLeaseHolders(of: state)
        if leaseHolders.allSatisfy({
            $0.isOpen(for: application, at: now.instant) && !alerting.diagnosis.isRefused($0.id)
        }) {
            return nil
        }
        let isClosed = leaseHolders.allSatisfy {
            $0.isFenced(for: application) && $0.isHeard(within: silence, at: now.instant)
        }
        return isClosed ? refuted("\(region) is fenced") : Availability(inDoubt: "a fence in \(region) may be closed")
    }

    /// The last report of a stopped guardian says nothing about its fence: the host may have rebooted since.
    private func signInPause(of state: ApplicationState) -> Availability? {
        switch monitoring.outageInPause(of: state) {
        case .checkDown: refuted("a critical check is down")
        case .writesRefused: refuted("writes are refused")
        case .fenceClosed, .mayHaveRebooted: Availability(inDoubt: "a fence may have closed during the pause")
        case .unreachable: Availability(inDoubt: "another region cannot reach it")
        case nil:
            state.failOpen.pause == nil || monitoring.silentGuardians(of: state).isEmpty
                ? nil : Availability(inDoubt: "an agent with a fence does not report")
        }
    }

    /// A healthy region serves no one while DNS points to the old one.
    private func signAfterMove(of state: ApplicationState) -> Availability? {
        guard let move = cluster.presentMove(of: state)?.state else { return nil }
        let missing = move.steps.filter { progress in
            switch progress.forward.stage {
            case .succeeded, .passedOver: false
            case .waiting, .running, .betweenTries, .failed, .inDoubt, .skipped: true
            }
        }
        let names = missing.filter { $0.step.action.controllerStep == .dnsFailover }
        if move.clientsCommitted == false,
            cluster.openIncident(about: .execution(move.header.id, state.plan.application)) != nil
        {
            return Availability(inDoubt: "its clients have not committed since \(move.header.id)")
        }
        if let end = move.endedAt {
            // After the move has ended, the records are repaired, or operators are paged about why not.
            let hasDNSIncident = state.plan.dns.contains {
                cluster.openIncident(about: .dns($0.id, state.plan.application)) != nil
            }
            return !names.isEmpty && (hasDNSIncident || now.wall - end < Self.maxRepair)
                ? Availability(inDoubt: "DNS may still point to \(move.header.source)") : nil
        }
        if names.contains(where: { !$0.isDone }) { return refuted("DNS still points to \(move.header.source)") }
        let isUntried = missing.contains { $0.step.action.controllerStep == .httpVerify && !$0.isDone }
        return names.isEmpty && !isUntried ? nil : Availability(inDoubt: "its move is not verified yet")
    }

    private static var maxRepair: Duration { .seconds(30) }
}
