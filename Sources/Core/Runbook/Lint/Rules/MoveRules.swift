import Domain

extension FindingCode {
    package static let nobodyLed: FindingCode = "clients-not-led"
    package static let fixedTarget: FindingCode = "fixed-target"
    package static let dnsBeforeActivate: FindingCode = "dns-before-activate"
    package static let dnsBesideHook: FindingCode = "dns-beside-hook"
    package static let movesNothing: FindingCode = "moves-nothing"
    package static let recordNotMoved: FindingCode = "record-not-moved"
    package static let cannotPrepare: FindingCode = "cannot-prepare"
    package static let preparesNothing: FindingCode = "prepares-nothing"
    package static let couldPrepare: FindingCode = "could-prepare"
}

/// A runbook that moves an application must redirect its clients, and no other runbook may.
struct MoveRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.runbooks.flatMap { runbook -> [Finding] in
            guard runbook.scenario.movesRegion else { return misplaced(in: runbook) }
            let groups: [[Finding]] = [
                missingRedirect(in: runbook, context), target(of: runbook, context), order(of: runbook),
                hooks(beside: runbook),
                unmoved(by: runbook, context),
            ]
            return Array(groups.joined())
        }
    }

    private func missingRedirect(in runbook: LintRunbook, _ context: LintContext) -> [Finding] {
        if context.facts.isStandalone, !runbook.steps(StepKind.manual).isEmpty { return [] }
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
            case .region(.region), .application, .epoch, .execution, .endpoint, .output, .ending, .input, nil:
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

/// A planned move's steps before the source region is fenced must not need the fence. Steps that could run there
/// should, so their failure interrupts nothing.
struct PreparationRule: LintRule {
    func findings(in context: LintContext) -> [Finding] {
        context.runbooks.flatMap { runbook in
            context.isRunByPlannedMoves(runbook.scenario)
                ? kinds(in: runbook) + needs(in: runbook) + candidates(in: runbook, context) : unused(in: runbook)
        }
    }

    private func kinds(in runbook: LintRunbook) -> [Finding] {
        runbook.preparing.flatMap { step, path in
            [step.action, step.compensation].compactMap { $0 }.filter(\.needsFence).map { action in
                let message = """
                    \(action.uses) decides where customers write, and must wait until the old region is fenced; \
                    remove prepares: true
                    """
                return Finding(.error, .cannotPrepare, at: path["prepares"], message)
            }
        }
    }

    private func needs(in runbook: LintRunbook) -> [Finding] {
        runbook.preparing.filter { !$0.step.action.needsFence }.flatMap { step, path in
            step.needs.enumerated().compactMap { index, id in
                guard let need = runbook.step(id), need.prepares != true else { return nil }
                let remedy = need.action.needsFence ? "" : "write prepares: true in \(id) too, or "
                let message = """
                    \(id) runs after the old region is fenced, so \(step.id) cannot run before that; \
                    \(remedy)remove prepares: true from \(step.id)
                    """
                return Finding(.error, .cannotPrepare, at: path["needs"][index], message)
            }
        }
    }

    private func unused(in runbook: LintRunbook) -> [Finding] {
        runbook.preparing.map { step, path in
            let message =
                "has no effect: no planned move runs \(runbook.scenario.id); remove it, or write it in switchover"
            return Finding(.warning, .preparesNothing, at: path["prepares"], message)
        }
    }

    /// Steps that delay opening the target and do not depend, even indirectly, on the fence.
    private func candidates(in runbook: LintRunbook, _ context: LintContext) -> [Finding] {
        let (steps, graph) = (runbook.scenario.runbook, runbook.graph)
        let mayPromote = context.mayPromoteByHook(in: runbook)
        let able = Set(steps.filter { $0.prepares == true || $0.couldPrepare(mayPromote: mayPromote) }.map(\.id))
        let awaited = graph.upstream(of: steps.filter(\.action.needsFence).map(\.id))
        let held = graph.downstream(of: steps.map(\.id).filter { !able.contains($0) })
        let names = steps.filter { step in
            step.prepares != true && able.contains(step.id) && awaited.contains(step.id) && !held.contains(step.id)
        }.map(\.id.rawValue)
        guard !names.isEmpty else { return [] }
        let message = """
            if \(names.joined(separator: ", ")) neither stops nor promotes anything, write prepares: true: a planned move then runs \
            it before the old region is fenced, and its failure interrupts nothing
            """
        return [Finding(.note, .couldPrepare, at: runbook.path["runbook"], message)]
    }
}

extension LintRunbook {
    fileprivate var preparing: [(step: Step, path: PlanPath)] { steps.filter { $0.step.prepares == true } }
}

extension LintContext {
    /// Whether `holdfast switchover`, `holdfast failback` or a drill moves by it.
    fileprivate func isRunByPlannedMoves(_ scenario: Scenario) -> Bool {
        ["switchover", "failback"].contains(scenario.id) || isPlannedMove(scenario)
            || plan.scenario("switchover") == nil && plan.scenarios.first(where: \.movesRegion)?.id == scenario.id
    }

    /// Whether the plan has a database that only a hook can promote.
    fileprivate func mayPromoteByHook(in runbook: LintRunbook) -> Bool {
        runbook.steps(.promote).isEmpty && !plan.gauges(of: .replicationLag).isEmpty
    }
}

extension Action {
    fileprivate var needsFence: Bool { uses.kind?.entry.needsFence ?? false }
}

extension Step {
    /// Whether it leaves the old region as it is, as far as a plan shows.
    fileprivate func couldPrepare(mayPromote: Bool) -> Bool {
        switch action.uses.kind?.entry.preparation {
        case .inTarget: isInTarget && !(mayPromote && action.agentStep == .hook)
        case .anywhere: true
        case .never, nil: false
        }
    }

    private var isInTarget: Bool { action.with.path("region") == .region(.target) }
}
