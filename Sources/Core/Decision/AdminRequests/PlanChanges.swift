import Domain

// An operator may apply an outdated copy of the plan file, so the response lists what the new plan removes.
extension ApplicationState {
    /// Describes which parts of the plan differ.
    func changes(by new: Plan) -> String {
        let isSame = [
            ("priority", plan.priority == new.priority), ("objectives", plan.objectives == new.objectives),
            ("regions", plan.regions == new.regions), ("fencing", plan.fencing == new.fencing),
            ("fencing_hook", (plan.fencingHook, plan.maxFencingHookTime) == (new.fencingHook, new.maxFencingHookTime)),
            ("detection", plan.detection == new.detection), ("checks", plan.checks == new.checks),
            ("dns", plan.dns == new.dns),
            ("scenarios", plan.scenarios == new.scenarios), ("drills", plan.drills == new.drills),
            ("communications", plan.communications == new.communications), ("reviews", plan.reviews == new.reviews),
            ("owner", plan.owner == new.owner), ("watch_only", plan.isWatchOnly == new.isWatchOnly),
            ("accept", plan.accepted == new.accepted),
        ]
        let changed = isSame.filter { !$0.1 }.map(\.0).joined(separator: ", ")
        return changed.isEmpty ? "it is the same as version \(planVersion)" : "it changes: \(changed)"
    }

    /// Describes what the current plan has and the new one lacks; `nil` if nothing.
    func removals(by new: Plan) -> String? {
        let kept = Set(new.parts(withStepsOf: new))
        let gone = plan.parts(withStepsOf: new).filter { !kept.contains($0) }
        guard !gone.isEmpty else { return nil }
        let more = gone.count > Self.maxNamed ? ", and \(gone.count - Self.maxNamed) more" : ""
        let names = gone.prefix(Self.maxNamed).joined(separator: ", ")
        return "it removes from version \(planVersion), which \(author) applied: \(names)\(more)"
    }

    private static let maxNamed = 20
}

extension Plan {
    /// How the new plan would make a recovery worse, each as the end of a sentence about that plan.
    func regressions(by new: Plan) -> [String] {
        guard !isWatchOnly else { return [] }
        guard !new.isWatchOnly else { return ["is watch-only"] }
        let kept = Set(new.safeguards)
        let isLooser =
            failoverObjectives.rpo.map { old in new.failoverObjectives.rpo.map { $0 > old } ?? true } ?? false
        return safeguards.unique.filter { !kept.contains($0) }.map { "no longer \($0)" }
            + (isLooser ? ["allows more loss than the rpo of \(failoverObjectives.rpo?.text ?? "")"] : [])
    }

    /// What a failover under this plan does for data and customers, regardless of step and scenario names.
    private var safeguards: [String] {
        let failovers = scenarios.filter { $0.movesRegion && !$0.when.verdicts.isEmpty }
        let actions = (failovers.isEmpty ? scenarios.filter(\.movesRegion) : failovers).flatMap(\.runbook).map(\.action)
        let steps = actions.compactMap { action -> String? in
            let database = action.with["database"]?.scalarText ?? ""
            if action.databaseAction == .promote { return "promotes the database \(database)" }
            if action.databaseAction == .fence { return "fences the database \(database)" }
            if action.controllerStep == .dnsFailover { return "changes DNS" }
            return action.hook.map { "runs \($0)" }
        }
        let kinds: [[String]] = [
            failovers.isEmpty ? [] : ["fails over when a region is lost"],
            fencing == .lease ? ["fences by leases"] : [],
            fencing != .none ? ["fences the old region"] : [],
            measuresLoss ? ["measures the loss"] : [],
            regions.filter { $0.role != .witness }.map { "can move to \($0.id)" },
            steps,
            dns.flatMap(\.records).map { "moves \($0.name) \($0.type.rawValue)" },
        ]
        return kinds.flatMap { $0 }
    }

    /// All named parts. Steps count only in scenarios that the other plan also has, so a removed scenario is listed
    /// once.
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
