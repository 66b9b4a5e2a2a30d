import Domain
import Runbook

// The steps that build a cold region: who runs them, and which outputs are accepted (safety contract, 3.6).
extension Recovery {
    /// The agents of `run_from` regions as if they were in the cold region, with the hooks that it lacks.
    func delegates(among agents: [HookAgent], for plan: Plan) -> [HookAgent] {
        plan.regions.filter(\.isCold).flatMap { region -> [HookAgent] in
            let own: [[HookName]?] = monitoring.agentsInService(in: region.id).map {
                monitoring.hooks(of: $0, for: plan)
            }
            let taken: Set<HookName> = Set(own.compactMap(\.self).joined())
            // An agent that has not connected since this controller started may have any hook.
            let arrival: Instant? = agents.filter { $0.region == region.id && $0.hooks == nil }.compactMap(
                \.awaitedUntil
            ).max()
            return agents.filter { $0.region == region.runFrom }.map { agent in
                var delegate: HookAgent = agent
                delegate.region = region.id
                delegate.hooks?.subtract(taken)
                // Data must not be restored on the witness because the host that it is meant for is down.
                if own.contains(nil) { delegate.hooks = delegate.hooks?.filter { !$0.isBuiltin } }
                if let arrival, arrival > now.instant { delegate.awaitedUntil = delegate.awaitedUntil ?? arrival }
                return delegate
            }
        }
    }

    /// Turns the success of a step into a failure if its outputs cannot become the addresses of the region that it builds.
    func validatingOutputs(of event: Execution.Event, in execution: ExecutionState) -> Execution.Event {
        if case .ended(let key, .succeeded(let outputs, _)) = event,
            let defect = defect(in: outputs, of: key.step, execution)
        {
            return .ended(key, .failed(reason: defect))
        }
        if case .inspected(let key, .done(let outputs, _)) = event,
            let defect = defect(in: outputs, of: key.step, execution)
        {
            return .inspected(key, .failed(reason: defect))
        }
        return event
    }

    private func defect(in outputs: [String: String], of step: StepID, _ execution: ExecutionState) -> String? {
        let header: ExecutionHeader = execution.header
        guard header.source != header.target, let plan = cluster.applications[header.application]?.plan,
            plan.region(header.target)?.isCold == true, let progress = execution.progress(of: step),
            progress.forward.stage == .running
        else { return nil }
        var all: StepOutputs = execution.outputs
        all[step] = outputs.filter { progress.step.outputs.contains($0.key) }
        return plan.defect(in: all, of: progress.step, building: header.target)
    }
}
