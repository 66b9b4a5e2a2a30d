import Domain

extension FindingCode {
    package static let nobodyLed: FindingCode = "clients-not-led"
    package static let fixedTarget: FindingCode = "fixed-target"
    package static let dnsBeforeActivate: FindingCode = "dns-before-activate"
    package static let dnsBesideHook: FindingCode = "dns-beside-hook"
    package static let movesNothing: FindingCode = "moves-nothing"
    package static let recordNotMoved: FindingCode = "record-not-moved"
}

/// A runbook that moves an application must redirect its clients, and no other runbook may.
struct MoveRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.runbooks.flatMap { runbook in
            runbook.scenario.movesRegion
                ? led(by: runbook) + target(of: runbook, context) + order(of: runbook) + hooks(beside: runbook)
                    + unmoved(by: runbook, context)
                : misplaced(in: runbook)
        }
    }

    private func led(by runbook: LintRunbook) -> [Finding] {
        guard runbook.steps(.dnsFailover).isEmpty, runbook.steps(.hook).isEmpty else { return [] }
        let message = """
            nothing redirects clients to the target; add a dns.failover step or a hook, unless a load balancer \
            checks /active
            """
        return [Finding(.warning, .nobodyLed, at: runbook.path["runbook"], message)]
    }

    private func target(of runbook: LintRunbook, _ context: LintContext) -> [Finding] {
        runbook.steps(.dnsFailover).compactMap { step, path in
            let path = path["with"]["to"]
            switch step.action.with.path("to") {
            case .region(.target): return nil
            case .region(.source):
                let message = "sends clients to the region that has failed; write \"{{target}}\""
                return Finding(.error, .fixedTarget, at: path, message)
            case .region(.region), .application, .epoch, .execution, .endpoint, .output, .ending, nil:
                // Another rule refuses what is not a region.
                guard let name = step.action.with.text("to"),
                    name.contains("{{") || context.plan.region(RegionID(name)) != nil
                else { return nil }
                let message = "always sends clients to the same region; write \"{{target}}\""
                return Finding(.warning, .fixedTarget, at: path, message)
            }
        }
    }

    private func order(of runbook: LintRunbook) -> [Finding] {
        let activations = runbook.steps(.activate).map(\.step.id)
        guard !activations.isEmpty else { return [] }
        return runbook.steps(.dnsFailover).compactMap { step, path in
            guard runbook.graph.upstream(of: step.id).isDisjoint(with: activations) else { return nil }
            let message = "clients may arrive before /active answers 200; add \(activations[0]) to its needs"
            return Finding(.warning, .dnsBeforeActivate, at: path["needs"], message)
        }
    }

    /// Where neither waits for the other, the order was probably forgotten.
    private func hooks(beside runbook: LintRunbook) -> [Finding] {
        let hooks = runbook.steps(.hook).map(\.step).filter { $0.action.with.path("region") == .region(.target) }
        return runbook.steps(.dnsFailover).compactMap { step, path in
            let ordered = runbook.graph.upstream(of: step.id).union(runbook.graph.downstream(of: [step.id]))
            let beside = hooks.map(\.id).filter { !ordered.contains($0) }
            guard !beside.isEmpty else { return nil }
            let names = beside.map(\.rawValue).joined(separator: ", ")
            let message = "clients may arrive before \(names) has ended; add \(names) to its needs"
            return Finding(.warning, .dnsBesideHook, at: path["needs"], message)
        }
    }

    private func unmoved(by runbook: LintRunbook, _ context: LintContext) -> [Finding] {
        let steps = runbook.steps(.dnsFailover)
        guard !steps.isEmpty else { return [] }
        let moved = Set(steps.compactMap { $0.step.action.with.text("record") })
        return context.plan.dns.filter { !moved.contains($0.id.rawValue) }.map { group in
            let message = "the records \(group.id) keep pointing at the old region; add a dns.failover step for them"
            return Finding(.warning, .recordNotMoved, at: runbook.path["runbook"], message)
        }
    }

    private func misplaced(in runbook: LintRunbook) -> [Finding] {
        (runbook.steps(.dnsFailover) + runbook.steps(.activate)).map { step, path in
            let message = """
                \(step.action.uses) has no effect, because this scenario does not move the application; \
                write failover: true, or remove the step
                """
            return Finding(.warning, .movesNothing, at: path, message)
        }
    }
}
