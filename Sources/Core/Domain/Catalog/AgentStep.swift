/// A step that an agent runs. The agent has one hook per resource in its agent.yaml and per action on that resource.
package enum AgentStep: Hashable, Sendable, CaseIterable {
    case hook
    /// Code outside the catalogue matches on the action alone (``Action/databaseAction``), so that every engine meets the same gates.
    case database(DatabaseEngine, DatabaseAction)
    case backup(BackupAction)
    /// Unlike a ``BackupAction``, it restores nothing, and proves nothing about a recovery.
    case backupTake
    case parameterSet
    case service(ServiceAction)
    case filesPromote

    package static let allCases: [AgentStep] = {
        var steps: [AgentStep] = [.hook]
        for engine in DatabaseEngine.allCases { steps += DatabaseAction.allCases.map { .database(engine, $0) } }
        steps += BackupAction.allCases.map(AgentStep.backup)
        return steps + [.backupTake, .parameterSet] + ServiceAction.allCases.map(AgentStep.service) + [.filesPromote]
    }()

    package var name: String {
        switch self {
        case .hook: "hook"
        case .database(let engine, let action): engine.name(of: action)
        case .backup(let action): action.name
        case .backupTake: BackupName.take
        case .parameterSet: ParameterName.set
        case .filesPromote: "files.promote"
        case .service(let action): action.rawValue
        }
    }

    package var entry: CatalogEntry {
        switch self {
        case .hook: Self.hookEntry
        case .database(let engine, let action): action.entry(on: engine)
        case .backup(let action): action.entry
        case .backupTake: Self.backupTakeEntry
        case .parameterSet: Self.parameterSetEntry
        case .filesPromote: Self.filesPromoteEntry
        case .service(let action): action.entry
        }
    }

    package var databaseAction: DatabaseAction? { if case .database(_, let action) = self { action } else { nil } }

    /// The kind of resource it acts on; also the name of the parameter that selects it.
    package var subject: AgentNoun {
        switch self {
        case .hook: .hook
        case .database: .database
        case .backup, .backupTake: .backup
        case .parameterSet: .parameter
        case .filesPromote: .directory
        case .service: .service
        }
    }

    /// Whether it runs on every agent of the region that has the hook, rather than on one.
    package func isForEachAgent(_ parameters: Parameters) -> Bool {
        switch self {
        case .hook, .service, .backup: parameters["everywhere"] == .flag(true)
        case .database, .backupTake, .filesPromote: false
        // Each host may have a file of its own.
        case .parameterSet: true
        }
    }

    /// The agent hook that implements the step with these parameters.
    package func hook(_ parameters: Parameters) -> HookName? {
        guard let name = parameters[subject.rawValue]?.scalarText else { return nil }
        return switch self {
        case .hook: HookName(name)
        case .database(let engine, let action): engine.hook(action, for: DatabaseName(name))
        case .backup(let action): action.hook(for: BackupName(name))
        case .backupTake: BackupName(name).takeHook
        case .parameterSet: ParameterName(name).setHook
        case .filesPromote: DirectoryName(name).promoteHook
        case .service(let action): action.hook(for: ServiceName(name))
        }
    }

    /// The additional parameters that the plan passes to that hook.
    package func hookParameters(_ parameters: Parameters) -> [String: String] {
        switch self {
        case .hook:
            guard case .table(let own)? = parameters["parameters"] else { return [:] }
            return own.mapValues { $0.scalarText ?? "" }
        case .database:
            return parameters.filter { $0.key != "region" && $0.key != "database" }.mapValues { $0.scalarText ?? "" }
        case .service:
            let omitted: [String] = ["region", "service", "everywhere", ServiceAction.paths, ServiceAction.parameters]
            let assignments: [String] = StepArguments(parameters).assignments(ServiceAction.parameters)
            return parameters.filter { !omitted.contains($0.key) }.mapValues { $0.scalarText ?? "" }
                .merging(Self.numbered(ServiceAction.path, parameters[ServiceAction.paths])) { $1 }
                .merging(Self.numbered(ServiceAction.parameter, .list(assignments.map(Parameter.text)))) { $1 }
        case .backup, .backupTake:
            let own = parameters.filter { !["region", "backup", "queries"].contains($0.key) }
            return own.mapValues { $0.scalarText ?? "" }.merging(Self.numbered(BackupName.query, parameters["queries"]))
            { $1 }
        case .filesPromote: return parameters["final_pass"] == .flag(true) ? ["final_pass": "true"] : [:]
        case .parameterSet: return ["value": parameters["value"]?.scalarText ?? ""]
        }
    }

    /// The list's items, keyed by the prefix plus a 1-based index.
    private static func numbered(_ prefix: String, _ list: Parameter?) -> [String: String] {
        guard case .list(let items)? = list else { return [:] }
        return Dictionary(
            uniqueKeysWithValues: items.enumerated().map { ("\(prefix)\($0 + 1)", $1.scalarText ?? "") }
        )
    }
}

/// A kind of named resource in agent.yaml, each with its own table: `hooks`, `databases` and so on.
package enum AgentNoun: String, Hashable, Sendable {
    case hook
    case database
    case backup
    case parameter
    case service
    case directory

    /// The names of such resources on an agent that has these hooks.
    package func names(in hooks: some Sequence<HookName>) -> [String] {
        let prefixes =
            switch self {
            case .hook: [""]
            case .database: DatabaseAction.promote.hooks(for: "").map(\.rawValue)
            case .backup: [BackupAction.test.hook(for: "").rawValue]
            case .parameter: [ParameterName("").setHook.rawValue]
            case .directory: [DirectoryName("").promoteHook.rawValue]
            case .service: ServiceAction.allCases.map { $0.hook(for: "").rawValue }
            }
        return prefixes.flatMap { prefix in
            let own = hooks.filter { $0.rawValue.hasPrefix(prefix) && (self != .hook || !$0.isBuiltin) }
            return own.map { String($0.rawValue.dropFirst(prefix.count)) }
        }
    }
}

extension HookName {
    /// Whether agents generate hooks with this name from other resources in agent.yaml.
    package var isBuiltin: Bool {
        isReserved || [AgentNoun.service, .directory].contains { !$0.names(in: [self]).isEmpty }
    }

    /// Whether agent.yaml may not define a hook with this name. Service hook names are not reserved: services were
    /// added later, so a user-defined hook of the same name takes precedence.
    package var isReserved: Bool {
        (DatabaseEngine.allCases.map(\.prefix) + [BackupName.prefix, ParameterName.prefix]).contains {
            rawValue.hasPrefix($0)
        }
    }
}

// MARK: The kinds

extension AgentStep {
    private static let hookEntry = CatalogEntry(
        meaning: "Runs one of your own commands, defined under `hooks` in agent.yaml.",
        parameters: [
            .required("region", .region, "where to run it"),
            .required("hook", .agents(.hook), "its name in agent.yaml"),
            .optional("everywhere", .flag, "true: run it on every agent in the region that defines it"),
            .optional("parameters", .settings, "passed to the command as HOLDFAST_NAME environment variables"),
        ],
        outputs: .namedByStep,
        actsOutside: true,
        // An agent refuses a request under a term or epoch lower than the highest it has seen.
        isFenced: true,
        // Only the author of a command knows whether it may run twice.
        isSafeToRepeat: false,
        preparation: .inTarget,
        mayUseFencedPorts: true,
        summary: { "Runs the script \($0["hook"]) in \($0["region"])." }
    )

    private static let parameterSetEntry = CatalogEntry(
        meaning:
            "Changes an application setting, such as the database address, on all agents in the region that define it.",
        parameters: [
            .required("region", .region, "where the application runs"),
            .required("parameter", .agents(.parameter), "its name in agent.yaml"),
            .required("value", .text, "the new value, one line"),
        ],
        outputs: .none,
        actsOutside: true,
        isFenced: true,
        // The same value again changes nothing.
        isSafeToRepeat: true,
        preparation: .inTarget,
        summary: { "Sets \($0["parameter"]) in \($0["region"]) to \($0["value"])." },
        agentArguments: { ["parameter", "set", $0["parameter"], $0["value"]] },
        lastingChange: {
            LastingChange(
                what: "sets \($0["parameter"])",
                undoing: "to undo that: holdfast-agent parameter set \($0["parameter"]) VALUE"
            )
        }
    )
}
