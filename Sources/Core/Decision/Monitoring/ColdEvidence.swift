import Domain
import Runbook

// What agents report about a cold region: its loss before it is built, and its health afterwards (safety contract, 3.6).
extension Monitoring {
    /// The region's agents that are not drained, however long they have been silent.
    func agentsInService(in region: RegionID) -> [AgentView] { agents.all(in: region) { !$0.isDrained } }

    /// The worst loss of all that the scenario restores or promotes; `nil` if any of it is unknown.
    func loss(
        building region: PlannedRegion,
        by scenario: Scenario,
        _ state: ApplicationState,
        mayWriteFor: Duration,
        at now: Instant
    ) -> LossEstimate? {
        let plan: Plan = state.plan
        guard plan.unmeasuredRestores(in: scenario).isEmpty else { return nil }
        var losses: [LossEstimate] = []
        for check in plan.coldGauges(for: scenario) {
            let site: RegionID = site(of: check, for: region)
            let loss: LossEstimate? = LossEstimate(
                of: plan.application,
                by: [check.id],
                andReported: false,
                from: state.assignment.region,
                in: site,
                agents: agents.all(in: [state.assignment.region, site]),
                silence: plan.detection.silenceAfter,
                mayWriteFor: mayWriteFor,
                writesEnded: writesEnded(of: plan.application),
                at: now
            )
            guard let loss, !hasNothingToRestore(by: check, in: site, plan),
                lineageDoubt(in: site, by: [check.id], state) == nil
            else { return nil }
            losses.append(loss)
        }
        losses.sort { $0.loss < $1.loss }
        return isPlanted(.newestBackupCounts) ? losses.first : losses.last
    }

    /// The region whose agents would restore what the check measures.
    func site(of check: CheckDefinition, for region: PlannedRegion) -> RegionID {
        guard let witness = region.runFrom else { return region.id }
        let isOwn: Bool = agentsInService(in: region.id).contains { agent in
            check.requiredHook.flatMap { agent.hello?.hooks.contains($0) } ?? true
        }
        return isOwn ? region.id : witness
    }

    /// Unlike a replica's position, an earlier sample of backups proves nothing once they are gone or unreadable.
    private func hasNothingToRestore(by check: CheckDefinition, in site: RegionID, _ plan: Plan) -> Bool {
        let gauge = ReplicationView.Gauge(application: plan.application, check: check.id)
        let reports: [CheckReport] = agentsInService(in: site).filter(\.isConnected).compactMap { $0.report(of: gauge) }
        return check.isAboutBackups && reports.contains { $0.status == .down && $0.latest.figure(.restorable) == nil }
    }

    /// The first critical check that agents can run against the cold target of a move, and that has not passed.
    func pendingHealth(after move: ExecutionHeader) -> Execution.PendingHealth? {
        guard move.isMove, let state = cluster.applications[move.application],
            state.plan.region(move.target)?.isCold == true,
            !isPlanted(.builtRegionIsNotChecked)
        else { return nil }
        let plan: Plan = state.builtPlan
        let checks: [AssignedCheck] = plan.regions.filter { !agentsInService(in: $0.id).isEmpty }
            .flatMap { plan.assignedChecks(for: $0.id, version: state.planVersion) }
            .filter {
                $0.subject == move.target
                    && plan.check($0.check).map { $0.isCritical && !$0.isAboutPrecautions } == true
            }
        let reports: [CheckReport] = agents(of: plan).filter {
            $0.isHeard(within: plan.detection.silenceAfter, at: now.instant)
        }
        .flatMap { $0.reports(on: plan.application, subject: move.target) }
        let passed: Set<CheckID> = Set(reports.filter { $0.latest.outcome == .passed }.map(\.check))
        guard let pending = checks.first(where: { !passed.contains($0.check) }) else { return nil }
        let result: String = reports.first { $0.check == pending.check }?.latest.summary ?? "no agent reports it"
        let slowest: Duration = checks.map { $0.every + $0.timeout }.max() ?? .zero
        return Execution.PendingHealth(
            reason: "the check \(pending.check) does not pass in \(move.target): \(result)",
            timeout: slowest + Self.maxWarmUp
        )
    }

    /// How long a new application may fail its checks after the last step.
    private static let maxWarmUp: Duration = .seconds(60)
}

extension JudgedRegion {
    /// Whether the region is cold and has no agent in service. Silence never makes a region empty.
    func isEmpty(_ region: RegionID, among agents: [AgentView]) -> Bool {
        plan.region(region)?.isCold == true
            && !agents.indices.contains { agents[$0].region == region && !agents[$0].isDrained }
    }

    /// The regions that vote on this one. Empty ones are left out, unless a single region could then start a failover.
    func vantageRegions(among agents: [AgentView]) -> [RegionID] {
        guard plan.checks.contains(where: \.isVantageCritical) else { return [] }
        let others: [RegionID] = plan.regions.map(\.id).filter { $0 != region }
        let staffed: [RegionID] = others.filter { !isEmpty($0, among: agents) }
        return staffed.count < (plan.movesAutomatically ? 2 : 1) ? others : staffed
    }
}
