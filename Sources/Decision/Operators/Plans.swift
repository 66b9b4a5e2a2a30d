import Domain
import OperatorAPI

/// A plan that an operator wants to apply.
package struct PlanOffer: Hashable, Sendable {
    /// `nil` if it has errors.
    package var plan: Plan?
    /// One line each, with file, line and fix.
    package var findings: [String]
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

// Applying a plan, and what people should know before.
extension Operators {
    mutating func consider(_ offer: PlanOffer, for request: RequestNumber, by name: OperatorName) {
        guard let plan = offer.plan else {
            return answer(request, .refused, "the plan has errors:\n" + offer.findings.joined(separator: "\n"))
        }
        guard isLeader else { return pointToLeader(request) }
        let state = cluster.applications[plan.application]
        if let state, let refusal = refusal(of: plan, replacing: state) { return answer(request, .refused, refusal) }
        let version = state?.planVersion.next ?? 1
        let view = PlanChangeView(
            application: plan.application,
            version: version,
            isApplied: !offer.dryRun,
            findings: offer.findings
        )
        let warnings = state.map { [$0.removals(by: plan), lossOfEvidence(by: $0)] } ?? []
        let warning = warnings.compactMap { $0.map { "; \($0)" } }.joined()
        guard !offer.dryRun else {
            return answer(request, .done, "would become version \(version)\(warning)", body: .planChange(view))
        }
        apply(plan, version, offer, by: name)
        let next =
            (cluster.applications[plan.application]?.commandsToAdopt ?? []) + trials(in: plan, after: state)
        let steps = next.map { "; next: \($0)" }.joined()
        let message = "plan of \(plan.application) is applied, version \(version)\(steps)\(warning)"
        answer(request, .done, message, body: .planChange(view))
    }

    /// Whether a channel reaches people shows only when something is sent there.
    private func trials(in plan: Plan, after state: ApplicationState?) -> [String] {
        let (new, old) = (plan.communications, state?.plan.communications.channels ?? [])
        let untried = new.channels.filter { !old.contains($0) && !new.isForCustomers($0) && $0.uses.kind != .log }
        return untried.map { "holdfast notify test \($0.id) --application \(plan.application)" }
    }

    /// What was seen under the old plan proves nothing (safety contract, 3.3). During an outage people must know that.
    private func lossOfEvidence(by state: ApplicationState) -> String? {
        let (application, region) = (state.plan.application, state.assignment.region)
        guard let verdict = watch.assessment(of: region, for: application)?.verdict, verdict != .healthy else {
            return nil
        }
        return """
            \(region) is \(verdict) now, and its failure counts only after others have seen it up under the new plan: if it stays so, \
            move the application yourself: holdfast failover \(application) --reason …
            """
    }

    /// A plan is not pulled from under a move, and never forgets the region that is active.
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
        return nil
    }

    private mutating func apply(_ plan: Plan, _ version: PlanVersion, _ offer: PlanOffer, by name: OperatorName) {
        let before = cluster.applications[plan.application]
        let oldChannels = people.channels(for: nil).map(\.id)
        record(.plan(.applied(version: version, plan: plan, source: offer.source, by: name, reason: offer.reason)))
        if before == nil, let home = plan.home {
            let isKnown = watch.agents.values.contains { ($0.lease(of: plan.application)?.highestEpoch ?? 0) > 0 }
            let epoch = cluster.firstEpoch(isKnownToAgents: isKnown)
            record(.failover(.epochCreated(application: plan.application, epoch: epoch, region: home)))
        }
        tell(watch: .planApplied(plan))
        tell(people: .planApplied(channelsBefore: oldChannels))
        if let before { tell(recovery: .planReplaced(before, by: plan)) }
    }
}

// Two people may have the plan's file, and one of them an older copy: the person who applies a plan hears what it takes away.
extension ApplicationState {
    /// What the plan in force has and the new one lacks, in words; `nil` if there is nothing.
    func removals(by new: Plan) -> String? {
        let kept = Set(new.parts(withStepsOf: new))
        let gone = plan.parts(withStepsOf: new).filter { !kept.contains($0) }
        guard !gone.isEmpty else { return nil }
        let more = gone.count > Self.mostNamed ? ", and \(gone.count - Self.mostNamed) more" : ""
        let names = gone.prefix(Self.mostNamed).joined(separator: ", ")
        return "it removes from version \(planVersion), which \(author) applied: \(names)\(more)"
    }

    private static let mostNamed = 20
}

extension Plan {
    /// All that has a name in it. Steps count only in scenarios that the other plan has too: one that is gone is said once.
    fileprivate func parts(withStepsOf other: Plan) -> [String] {
        let steps = scenarios.filter { other.scenario($0.id) != nil }.flatMap { scenario in
            scenario.runbook.map { "step \($0.id) of \(scenario.id)" }
        }
        let kinds: [[String]] = [
            objectives.rpo == nil ? [] : ["the rpo"],
            objectives.rto == nil ? [] : ["the rto"],
            regions.map { "region \($0.id)" },
            checks.map { "check \($0.id)" },
            dns.flatMap(\.records).map { "record \($0.name) \($0.type.rawValue)" },
            scenarios.map { "scenario \($0.id)" },
            steps,
            drills.map { "drill \($0.id)" },
            communications.channels.map { "channel \($0.id)" },
            communications.contacts.map { "contact \($0.id)" },
            communications.announcements.map { "announcement on \($0.channel)" },
            communications.onCall == nil ? [] : ["on_call"],
            communications.escalation.isEmpty ? [] : ["escalation"],
        ]
        return kinds.flatMap { $0 }
    }
}
