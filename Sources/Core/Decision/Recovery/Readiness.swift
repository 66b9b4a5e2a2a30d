import Domain
import OperatorAPI
import Runbook

// The answer to `holdfast ready`: the gates' obstacles, with doubts and notes from all layers.
extension Recovery {
    func readiness(of state: ApplicationState) -> ReadinessView {
        guard !settings.isStandalone else { return standaloneReadiness(of: state) }
        let (target, ofFailover) = gates.obstacles(toFailoverOf: state)
        let found: [FoundObstacle] =
            ofFailover + (ofFailover.isEmpty ? gates.plannedMoveObstacles(of: state, to: target) : [])
        let doubt = found.contains(where: \.kind.restsOnReports) ? doubt(about: state, to: target) : nil
        var view = ReadinessView(
            application: state.plan.application,
            active: state.assignment.region,
            target: target,
            obstacles: found.filter { doubt == nil || !$0.kind.restsOnReports }.map(\.view),
            doubt: doubt ?? (found.isEmpty ? self.doubt(afterMoveOf: state) : nil),
            notes: notes(about: state, movingTo: target),
            since: found.isEmpty ? nil : obstructedSince(state)
        )
        view.isSingleSite = state.plan.isSingleSite ? true : nil
        return state.plan.isWatchOnly ? markedWatchOnly(view, state) : view
    }

    /// Why the agents' reports do not yet show whether a failover would succeed; `nil` if they do.
    private func doubt(about state: ApplicationState, to target: RegionID?) -> String? {
        let detection = state.plan.detection
        guard now.instant - (context.leadsSince ?? context.startedAt) >= detection.silenceAfter + detection.confirm
        else {
            return
                "\(settings.id) has just \(isLeader ? "begun to lead" : "started"), and some agents may not have reported yet"
        }
        let slowest = state.plan.checks.filter(\.isVantageCritical).map { $0.every + $0.timeout }.max() ?? .zero
        let plansSince = monitoring.verdicts.plansSince[state.plan.application] ?? .boot
        guard now.instant - plansSince >= detection.silenceAfter + detection.confirm + slowest else {
            return "the plan is new, and some of its checks may not have run yet"
        }
        let regions = [state.assignment.region] + [target].compactMap { $0 }
        return regions.first { monitoring.standingVerdict(on: $0, of: state.plan.application) == nil }
            .map { "\($0) is not judged yet" }
    }

    /// After a move, agents see the new source and the new standby at different times. The loss may be known after one
    /// sample and unknown again after the next, until each agent has sampled twice.
    private func doubt(afterMoveOf state: ApplicationState) -> String? {
        guard state.plan.failoverObjectives.rpo != nil,
            let slowest = state.plan.gauges(of: .replicationLag).map(\.every).max(),
            let end = cluster.presentMove(of: state)?.state.endedAt, end <= now.wall
        else { return nil }
        let rest = (slowest + state.plan.detection.reportEvery) * 2 - (now.wall - end)
        return rest > .zero ? "it has just moved, and its standby is measured for \(rest.roundedUp.text) more" : nil
    }

    private func notes(about state: ApplicationState, movingTo target: RegionID?) -> [String] {
        let skew: [String] = state.plan.isSingleSite ? [] : gates.skewObstacles(state).map(\.view.summary)
        let protection: [String] =
            monitoring.checkNotes(of: state) + monitoring.memberNotes(of: state.plan)
            + monitoring.backupLapses(of: state, movingTo: target) + gates.hookWarnings(of: state)
            + monitoring.supervisionNotes(of: state, movingTo: target) + catchUpNotes(of: state)
            + gates.fenceWarnings(of: state) + monitoring.guaranteeNotes(of: state) + skew
        let store: String? = cluster.openIncident(about: .store).flatMap {
            $0.facts.contains(.storeFillingUp) ? "\($0.headline): holdfast incidents show \($0.id)" : nil
        }
        let capacity: [String] = [store].compactMap(\.self) + monitoring.loadWarnings(for: state.plan)
        return delays(of: state) + steeringNotes(of: state) + gates.fencingNotes(state)
            + capacity + alerting.configurationProblems(of: state)
            + monitoring.dnsWarnings(of: state) + state.rehearsalNotes + gates.fileWarnings(of: state) + protection
    }

    /// When a failover would succeed, but not begin by itself.
    private func delays(of state: ApplicationState) -> [String] {
        guard !state.plan.isSingleSite else {
            return state.plan.checkedBackups.isEmpty ? ["no check watches its backups"] : []
        }
        let command = state.manualFailoverCommand
        guard let scenario = state.plan.scenarios.first(where: { $0.movesRegion && !$0.when.verdicts.isEmpty }) else {
            return ["no scenario starts one automatically: \(command)"]
        }
        guard scenario.mode == .automatic else { return ["\(scenario.id) asks an operator first (mode: approval)"] }
        guard let next = state.attempts.nextMayBegin(state.plan.detection), next > now.wall else { return [] }
        let region = state.assignment.region
        let verdict = monitoring.standingVerdict(on: region, of: state.plan.application)
        let advice =
            verdict == .failed || verdict == .unreachable
            ? "\(region) \(verdict?.predicate ?? "") now: run \(command)"
            : "if \(region) fails before then, run: \(command)"
        return ["no automatic failover before \(next), the end of the cool-down; \(advice)"]
    }
}
