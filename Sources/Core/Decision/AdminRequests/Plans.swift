import Domain
import OperatorAPI

/// A plan that an operator wants to apply.
package struct PlanOffer: Hashable, Sendable {
    /// `nil` if it has errors.
    package var plan: Plan?
    /// One line each, with file, line and fix.
    package var findings: [String]
    /// The notes among them that the plan in force has too.
    package var knownNotes: [String] = []
    /// How many of them would stop a step now.
    package var blockers: Int = 0
    package var overrides: [PlanOverride] = []
    package var source: String
    package var reason: String
    package var dryRun: Bool

    package init(plan: Plan?, findings: [String], source: String, reason: String, dryRun: Bool) {
        self.plan = plan
        self.findings = findings
        self.source = source
        self.reason = reason
        self.dryRun = dryRun
    }
}

// Applying a plan, and the warnings that precede it.
extension AdminRequests {
    mutating func consider(_ offer: PlanOffer, for request: RequestNumber, by name: OperatorName) {
        guard let plan = offer.plan else {
            return answer(request, .refused, "the plan has errors:\n" + offer.findings.joined(separator: "\n"))
        }
        guard isLeader else { return pointToLeader(request) }
        // As a later leader, that member would ignore what it does not know, such as that an input is secret.
        if let refusal = context.refusalOfOutdatedMember { return answer(request, .refused, refusal) }
        let state = cluster.applications[plan.application]
        if plan.isWatchOnly, let refusal = state.flatMap(unfinishedWork) {
            return answer(request, .refused, refusal)
        }
        let removed: ApplicationState? = cluster.removed[plan.application]
        if let removed, let refusal = refusal(of: plan, reviving: removed) { return answer(request, .refused, refusal) }
        if let state, let refusal = refusal(of: plan, replacing: state) { return answer(request, .refused, refusal) }
        if let state, !offer.overrides.contains(.duringOutage), let refusal = refusal(of: plan, duringOutageOf: state) {
            return answer(request, .refused, refusal)
        }
        let version = (state ?? removed)?.planVersion.next ?? 1
        let view = PlanChangeView(
            application: plan.application,
            version: version,
            isApplied: !offer.dryRun,
            findings: offer.findings,
            knownNotes: offer.knownNotes,
            blockers: offer.blockers
        )
        let warnings = state.map { [$0.changes(by: plan), $0.removals(by: plan), lossOfEvidence(by: $0)] } ?? []
        let notes: [String?] = [
            removed.map { "it is active in \($0.assignment.region), as when its plan was removed" },
            plan.isWatchOnly ? "it is watch-only, so nothing is recovered" : nil,
        ]
        let load: [String?] = monitoring.loadWarnings(for: plan)
        let warning = (notes + load + warnings).compactMap { $0.map { "; \($0)" } }.joined()
        guard !offer.dryRun else {
            return answer(request, .done, "would become version \(version)\(warning)", body: .planChange(view))
        }
        apply(plan, version, offer, by: name)
        let next =
            (cluster.applications[plan.application].map { $0.unadoptedDNS.map($0.command(toAdopt:)) } ?? [])
            + channelTests(in: plan, after: state)
        let steps = next.map { "; next: \($0)" }.joined()
        let message = "plan of \(plan.application) is applied, version \(version)\(steps)\(warning)"
        answer(request, .done, message, body: .planChange(view))
    }

    /// Only a test message shows whether a channel reaches anyone.
    private func channelTests(in plan: Plan, after state: ApplicationState?) -> [String] {
        let (new, old) = (plan.communications, state?.plan.communications.channels ?? [])
        let untried = new.channels.filter { !old.contains($0) && !new.isForCustomers($0) && $0.uses.kind != .log }
        return untried.map { "holdfast notify test \($0.id) --application \(plan.application)" }
    }

    /// What was seen under the old plan proves nothing (safety contract, 3.3). During an outage operators must know
    /// that.
    private func lossOfEvidence(by state: ApplicationState) -> String? {
        let (application, region) = (state.plan.application, state.assignment.region)
        guard let verdict = monitoring.assessment(of: region, for: application)?.verdict, verdict != .healthy else {
            return nil
        }
        return """
            \(region) \(verdict.predicate) now, and its failure counts only after others have seen it up under the new plan: if it stays so, \
            move the application yourself: holdfast failover \(application) --reason …
            """
    }

    /// A plan cannot be replaced during a move, and must keep the active region.
    private func refusal(of plan: Plan, replacing state: ApplicationState) -> String? {
        if let open = cluster.openRecovery(of: plan.application) {
            let remedy = "if the old plan holds it up, abort it first: holdfast executions abort \(open.id) --reason …"
            return "\(plan.application) is being moved or recovered; apply the plan when that has ended, or \(remedy)"
        }
        if state.openProposal != nil {
            return "\(plan.application) is being moved; apply the plan when that has ended"
        }
        let announced = plan.communications.announcements.map(\.channel)
        if let channel = state.standingAnnouncements.first(where: { !announced.contains($0) }) {
            return
                "customers read on \(channel) that they are without \(plan.application); keep announcements.\(channel) until they have read that it is over"
        }
        let active = state.assignment.region
        guard let region = plan.region(active), region.role != .witness else {
            return
                "\(active) is active now (epoch \(state.assignment.epoch)), which the new plan does not allow; switch over first"
        }
        return state.lostAddress(under: plan)
    }

    /// Another region may hold an old primary, so only a move or a declaration changes the active one.
    private func refusal(of plan: Plan, reviving state: ApplicationState) -> String? {
        let active: RegionID = state.assignment.region
        guard let region = plan.region(active), region.role != .witness else {
            return
                "\(plan.application) was active in \(active) when its plan was removed, and would continue there; keep that region in the plan, or give the application another name"
        }
        // Operators may have moved it since, and then expect the plan's home region to get the lease.
        guard plan.home == active || plan.isWatchOnly else {
            return
                "\(plan.application) was active in \(active) when its plan was removed; if it still is, make that the plan's active region; if you have moved it, apply the plan with watch_only: true and no fences, then say where it is with holdfast declare"
        }
        return state.lostAddress(under: plan)
    }

    /// During an outage, an old copy of the file is easily mistaken for the current one.
    private func refusal(of plan: Plan, duringOutageOf state: ApplicationState) -> String? {
        let verdict = monitoring.assessment(of: state.assignment.region, for: plan.application)?.verdict
        let isOutage = state.lossSince != nil || verdict.map { $0 != .healthy } ?? false
        let regressions = state.plan.regressions(by: plan)
        guard isOutage, !regressions.isEmpty else { return nil }
        return """
            \(plan.application) is unhealthy, and this plan makes its recovery worse: it \(regressions.joined(separator: ", ")). \
            holdfast plan show \(plan.application) prints the plan in force; to apply this one all the same, add --override \(PlanOverride.duringOutage.rawValue)
            """
    }

    private mutating func apply(_ plan: Plan, _ version: PlanVersion, _ offer: PlanOffer, by name: OperatorName) {
        let before = cluster.applications[plan.application]
        let oldChannels = alerting.channels(for: nil).map(\.id)
        record(.plan(.applied(version: version, plan: plan, source: offer.source, by: name, reason: offer.reason)))
        if version == 1, let home = plan.home {
            let isKnown = monitoring.agents.values.contains { ($0.lease(of: plan.application)?.highestEpoch ?? 0) > 0 }
            let epoch = cluster.firstEpoch(isKnownToAgents: isKnown)
            record(.failover(.epochCreated(application: plan.application, epoch: epoch, region: home)))
        }
        dispatch(monitoring: .planApplied(plan))
        dispatch(alerting: .planApplied(channelsBefore: oldChannels))
        if let before { dispatch(recovery: .planReplaced(before, by: plan)) }
    }
}
