import Domain

// A stateless fence stops nothing, so any sign of a data store rules it out (safety contract, 3.1 "Assumptions").
extension Plan {
    /// Why the application must not have a stateless fence, with the fix; `nil` if neither the plan nor these agents show a data store.
    package func objectionToStatelessFence(among agents: [LintFacts.Agent]) -> String? {
        (signOfStore ?? agents.firstNonNil(\.signOfStore)).map {
            "its stateless fence stops no writes, but \(application) has a data store (\($0)); change fences.\(application).kind to postgres, nftables or command"
        }
    }

    private var signOfStore: String? {
        if let check = checks.first(where: {
            $0.measures == .replicationLag || $0.uses.kind?.ownersStep?.subject.isStore == true
        }) {
            return "check \(check.id) monitors it"
        }
        let actions: [Action] = scenarios.flatMap(\.runbook).flatMap {
            [$0.action, $0.compensation].compactMap(\.self)
        }
        return actions.first { $0.agentStep?.subject.isStore == true }.map { "the plan uses \($0.uses.name)" }
    }
}

extension LintFacts.Agent {
    fileprivate var signOfStore: String? {
        if let database = databases.first { return "agent \(id) has its database \(database.name)" }
        return fence.flatMap { $0.isStateless ? nil : "agent \(id) fences it with kind: \($0.kind)" }
    }
}

extension AgentNoun {
    fileprivate var isStore: Bool {
        switch self {
        case .database, .backup, .directory: true
        case .hook, .parameter, .service: false
        }
    }
}
