import Domain

// Two people may have the plan's file, and one of them an older copy: whoever applies a plan hears what it takes away.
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
