import Domain

/// An agent that runs hooks, as the controller currently knows it.
package struct HookAgent: Hashable, Sendable {
    package var id: AgentID
    package var region: RegionID
    /// `nil` if it has not reported its hooks yet.
    package var hooks: Set<HookName>?
    package var ledger: HookLedgerID?
    /// Until when a disconnected agent is expected back; `nil` if it can run hooks now.
    package var awaitedUntil: Instant?

    package init(
        id: AgentID,
        region: RegionID,
        hooks: Set<HookName>?,
        ledger: HookLedgerID?,
        awaitedUntil: Instant? = nil
    ) {
        self.id = id
        self.region = region
        self.hooks = hooks
        self.ledger = ledger
        self.awaitedUntil = awaitedUntil
    }

    /// Whether it has the hook and is in the region; `nil` where it has not reported its hooks.
    package func has(_ hook: HookName, in region: RegionID) -> Bool? {
        self.region == region ? hooks?.contains(hook) : false
    }

    fileprivate func canRun(_ action: Action) -> Bool? {
        guard let hook = action.hook, let region = action.hookRegion else { return false }
        return has(hook, in: region)
    }
}

extension [HookAgent] {
    /// The agent that carries the action out: any, or `only` this one. Other agents may check a database too, but the one that
    /// guards its server knows more about it.
    func agent(for action: Action, only: AgentID? = nil) -> HookAgent? {
        let able = filter { $0.awaitedUntil == nil && $0.canRun(action) == true && (only == nil || $0.id == only) }
        guard let database = action.with["database"]?.scalarText else { return able.first }
        let hosting: [HookName] = DatabaseAction.unfence.hooks(for: DatabaseName(database))
        let hosts: [AgentID] = filter { $0.canRun(action) == true && $0.hooks?.isDisjoint(with: hosting) == false }.map(
            \.id
        )
        // Without its own agent, the server would stay fenced, and its promotion would rule out a rollback (safety contract, 3.12).
        if action.databaseAction == .promote, action.with["at_least"] != nil, !hosts.isEmpty {
            return able.first { hosts.contains($0.id) }
        }
        let guarding = DatabaseAction.fence.hooks(for: DatabaseName(database))
        return able.first { $0.hooks.map { guarding.contains(where: $0.contains) } == true } ?? able.first
    }

    /// Until when an agent that can carry the action out may be about to return; `nil` if there is none.
    func awaitedUntil(for action: Action) -> Instant? {
        filter { $0.canRun(action) != false }.compactMap(\.awaitedUntil).max()
    }
}

extension Scenario {
    /// The hooks without which a scenario that stays in its region would end half-way: those of the steps there that always run and must
    /// succeed.
    package var requiredHooks: [HookName] {
        guard !movesRegion else { return [] }
        return runbook.filter { $0.onFailure != .continue && $0.condition == nil }.map(\.action).compactMap { action in
            switch action.with.path("region") {
            case .region(.source), .region(.target): action.hook
            default: nil
            }
        }
    }
}

extension Action {
    /// The agent hook that implements it.
    package var hook: HookName? { agentStep?.hook(with) }

    /// The additional parameters that the plan passes to that hook.
    package var hookParameters: [String: String] { agentStep?.hookParameters(with) ?? [:] }

    /// Whether it changes per-host state, so that every agent that has the hook carries it out.
    var isForEachAgent: Bool { agentStep?.isForEachAgent(with) ?? false }

    /// Where the hook is to run.
    package var hookRegion: RegionID? { with["region"]?.scalarText.map { RegionID($0) } }
}

extension [Step] {
    /// Expands each step that must run on every agent into one step per agent, so a failure is reported, retried or
    /// skipped individually. Dependents of the step depend on all its parts (``ExecutionState/parts(of:)``). All known
    /// agents are included, even disconnected ones.
    func spread(over agents: [HookAgent], in scope: TemplateScope) -> [Step] {
        flatMap { step in
            guard step.agent == nil, step.action.isForEachAgent, let hook = step.action.hook,
                let region = try? step.action.with["region"]?.rendered(in: scope).scalarText
            else { return [step] }
            return step.parts(for: agents.filter { $0.has(hook, in: RegionID(region)) != false }.map(\.id))
        }
    }
}

extension Step {
    /// With a single agent, the step keeps its name from the plan.
    fileprivate func parts(for agents: [AgentID]) -> [Step] {
        guard !agents.isEmpty else { return [self] }
        var names = agents.count == 1 ? [id] : agents.map { StepID("\(id).\($0)") }
        if !names.allSatisfy(\.isWellFormed) { names = agents.indices.map { StepID("\(id).\($0 + 1)") } }
        return zip(names, agents).map { name, agent in
            var part = self
            (part.id, part.agent) = (name, agent)
            return part
        }
    }

    /// What the plan calls it. No name in a plan has a dot.
    var nameInPlan: StepID { agent == nil ? id : StepID(id.rawValue.prefix { $0 != "." }) }
}

// Which disconnected agents are waited for.
extension ExecutionPass {
    /// Until when the attempt waits for an agent that may be about to return; `nil` if one that can do it is connected.
    func awaitedUntil(_ next: UpcomingTry, of progress: StepProgress) -> Instant? {
        let (step, agents) = (progress.step, execution.hookAgents)
        let required: AgentID? = state.requiredAgent(for: step)
        guard let action = next.isCompensation ? step.compensation : step.action, action.hook != nil,
            let rendered = try? action.rendered(in: scope), agents.agent(for: rendered, only: required) == nil
        else { return nil }
        guard let own = required else { return agents.awaitedUntil(for: rendered) }
        // The first agent that returns is enough.
        let parts = state.parts(of: step.nameInPlan).compactMap(\.step.agent)
        let awaited = isDoneByOthers(progress, rendered) ? [own] : parts + [own]
        return agents.filter { awaited.contains($0.id) }.awaitedUntil(for: rendered)
    }

    /// Whether other agents do their parts of the step, or have done them: then a host that is down must not block a
    /// recovery.
    func isDoneByOthers(_ progress: StepProgress, _ action: Action) -> Bool {
        state.parts(of: progress.step.nameInPlan).contains { other in
            guard other.step.id != progress.step.id else { return false }
            if case .succeeded = other.forward.stage { return true }
            return execution.hookAgents.agent(for: action, only: other.step.agent) != nil
        }
    }
}
