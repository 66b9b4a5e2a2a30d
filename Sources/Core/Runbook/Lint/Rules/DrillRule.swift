import Domain

extension FindingCode {
    package static let unknownScenario: FindingCode = "unknown-scenario"
    package static let notForDrills: FindingCode = "not-for-drills"
    package static let drillWindow: FindingCode = "drill-window"
    package static let neverDrilled: FindingCode = "never-drilled"
    package static let neverStarts: FindingCode = "never-starts"
}

/// A drill runs while customers are served. One that moves the application interrupts them when the plan allows it, and loses nothing;
/// any other must not stop anything. A scenario without a drill is untested.
struct DrillRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.plan.drills.flatMap { findings(of: $0, context) } + untried(context)
    }

    private func findings(of drill: Drill, _ context: LintContext) -> [Finding] {
        let path = LintContext.drills[drill.id]["scenario"]
        guard let runbook = context.runbooks.first(where: { $0.scenario.id == drill.scenario }) else {
            let names = context.plan.scenarios.map(\.id.rawValue)
            return [.unknown(.unknownScenario, "scenario", drill.scenario.rawValue, among: names, at: path)]
        }
        let lasting = context.plan.changes(of: drill).filter(\.staysForCustomers).map { change in
            let message =
                "its step \(change.what), and nothing undoes that; roll forward again, or drill it in a staging application"
            return Finding(.warning, .notForDrills, at: path, message)
        }
        if let bound = DrillBound(drill, of: context.plan) {
            let losses = lossyPromotions(in: runbook.scenario, context.plan)
            return losses.map { Finding(.error, .notForDrills, at: path, $0) } + windowFindings(drill, bound) + lasting
        }
        return obstacles(to: runbook).map { Finding(.error, .notForDrills, at: path, $0) } + lasting
    }

    // MARK: Drills that move the application

    private func windowFindings(_ drill: Drill, _ bound: DrillBound) -> [Finding] {
        let path = LintContext.drills[drill.id]
        let parts = "\(bound.there.text) there, \(bound.stay.text) stay, \(bound.back.text) back"
        guard let window = drill.window else {
            let message = """
                \(drill.scenario) moves the application, and customers cannot write meanwhile; say when it may, in UTC, such as \
                window: "Sat 02:00-05:00" (it takes at most \(bound.longest.text): \(parts))
                """
            return [Finding(.error, .drillWindow, at: path["scenario"], message)]
        }
        guard window.length < bound.longest else { return [] }
        let message = """
            the window has \(window.length.text), and the drill can take \(bound.longest.text) (\(parts)); make the window longer, or \
            the stay or the steps' timeouts shorter
            """
        return [Finding(.error, .drillWindow, at: path["window"], message)]
    }

    /// Data loss that is acceptable in an emergency is not acceptable for a drill.
    private func lossyPromotions(in scenario: Scenario, _ plan: Plan) -> [String] {
        let scenarios = [scenario] + [plan.failback].compactMap { $0 }.filter { $0.id != scenario.id }
        return scenarios.flatMap { scenario in
            scenario.promotions.filter { !$0.waitsForLastWrite }.map { step in
                """
                the step \(step.id) of \(scenario.id) does not wait for the last write of the old region, which a drill must not lose; \
                use a scenario with postgres.fence, and at_least in its postgres.promote
                """
            }
        }
    }

    // MARK: Others

    /// Steps that interrupt a database.
    private func obstacles(to runbook: LintRunbook) -> [String] {
        runbook.steps.compactMap { step, _ in
            guard step.action.databaseAction != nil else { return nil }
            return "its step \(step.id) runs \(step.action.uses) on a server in use; use another scenario"
        }
    }

    private func untried(_ context: LintContext) -> [Finding] {
        guard !context.isOnlyRunbooks else { return [] }
        let drilled = Set(context.plan.drills.map(\.scenario))
        return context.runbooks.compactMap { runbook in
            guard !runbook.scenario.movesRegion, !drilled.contains(runbook.scenario.id) else { return nil }
            let isHarmless =
                obstacles(to: runbook).isEmpty && !runbook.scenario.changes.contains(where: \.staysForCustomers)
            guard !runbook.scenario.when.verdicts.isEmpty else {
                let message =
                    "only operators start this scenario, with holdfast run; for checks to start it, write when: {verdict: …}"
                return Finding(.note, .neverStarts, at: runbook.path, message)
            }
            guard isHarmless else { return nil }
            let message = "no drill tests this scenario; add it to drills"
            return Finding(.note, .neverDrilled, at: runbook.path, message)
        }
    }
}
