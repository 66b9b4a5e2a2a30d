/// A step that an agent carries out. It has a hook for each thing in its own file, and for each action on it.
package enum AgentStep: Hashable, Sendable, CaseIterable {
    case hook
    /// What is done to a database of the agent's host.
    case postgres(DatabaseAction)
    case backupTest
    case parameterSet
    case service(ServiceAction)

    package static let allCases: [AgentStep] =
        [.hook] + DatabaseAction.allCases.map { .postgres($0) } + [.backupTest, .parameterSet]
        + ServiceAction.allCases.map { .service($0) }

    package var name: String {
        switch self {
        case .hook: "hook"
        case .postgres(let action): action.name
        case .backupTest: BackupName.test
        case .parameterSet: ParameterName.set
        case .service(let action): action.rawValue
        }
    }

    package var entry: CatalogEntry {
        switch self {
        case .hook: Self.hookEntry
        case .postgres(let action): action.entry
        case .backupTest: Self.backupTestEntry
        case .parameterSet: Self.parameterSetEntry
        case .service(let action): action.entry
        }
    }

    /// What it acts on; the parameter that names it is called the same.
    package var subject: AgentNoun {
        switch self {
        case .hook: .hook
        case .postgres: .database
        case .backupTest: .backup
        case .parameterSet: .parameter
        case .service: .service
        }
    }

    /// Whether each agent of the region that has the hook does it, not one of them.
    package func isForEachAgent(_ parameters: Parameters) -> Bool {
        switch self {
        case .hook, .service: parameters["everywhere"] == .flag(true)
        case .postgres, .backupTest: false
        // Each host may have a file of its own.
        case .parameterSet: true
        }
    }

    /// The agent's hook that does it with these parameters.
    package func hook(_ parameters: Parameters) -> HookName? {
        guard let name = parameters[subject.rawValue]?.scalarText else { return nil }
        return switch self {
        case .hook: HookName(name)
        case .postgres(let action): action.hook(for: DatabaseName(name))
        case .backupTest: BackupName(name).testHook
        case .parameterSet: ParameterName(name).setHook
        case .service(let action): action.hook(for: ServiceName(name))
        }
    }

    /// What the plan tells that hook besides.
    package func hookParameters(_ parameters: Parameters) -> [String: String] {
        switch self {
        case .hook:
            guard case .table(let own)? = parameters["parameters"] else { return [:] }
            return own.mapValues { $0.scalarText ?? "" }
        case .postgres:
            return parameters.filter { $0.key != "region" && $0.key != "database" }.mapValues { $0.scalarText ?? "" }
        case .service:
            let own = parameters.filter { !["region", "service", "everywhere", ServiceAction.paths].contains($0.key) }
            return own.mapValues { $0.scalarText ?? "" }.merging(
                Self.numbered(ServiceAction.path, parameters[ServiceAction.paths])
            ) { $1 }
        case .backupTest: return Self.numbered(BackupName.query, parameters["queries"])
        case .parameterSet: return ["value": parameters["value"]?.scalarText ?? ""]
        }
    }

    /// The items of a list, each under the prefix with its number, from 1 on.
    private static func numbered(_ prefix: String, _ list: Parameter?) -> [String: String] {
        guard case .list(let items)? = list else { return [:] }
        return Dictionary(
            uniqueKeysWithValues: items.enumerated().map { ("\(prefix)\($0 + 1)", $1.scalarText ?? "") }
        )
    }
}

/// What agents have under names of their own, each kind in a table of their file: `hooks`, `databases` and so on.
package enum AgentNoun: String, Hashable, Sendable {
    case hook
    case database
    case backup
    case parameter
    case service

    /// The names of such things on an agent that has these hooks.
    package func names(in hooks: some Sequence<HookName>) -> [String] {
        let prefixes =
            switch self {
            case .hook: [""]
            case .database: [DatabaseAction.promote.hook(for: "").rawValue]
            case .backup: [BackupName("").testHook.rawValue]
            case .parameter: [ParameterName("").setHook.rawValue]
            case .service: ServiceAction.allCases.map { $0.hook(for: "").rawValue }
            }
        return prefixes.flatMap { prefix in
            let own = hooks.filter { $0.rawValue.hasPrefix(prefix) && (self != .hook || !$0.isAgentsOwn) }
            return own.map { String($0.rawValue.dropFirst(prefix.count)) }
        }
    }
}

extension HookName {
    /// Whether agents make hooks with such a name of what else their file defines.
    package var isAgentsOwn: Bool { isReserved || !AgentNoun.service.names(in: [self]).isEmpty }

    /// Whether no hook of the file may have such a name. Services came later, and a hook that is named like one of theirs goes before it.
    package var isReserved: Bool {
        [DatabaseAction.prefix, BackupName.prefix, ParameterName.prefix].contains { rawValue.hasPrefix($0) }
    }
}

// MARK: The kinds

extension AgentStep {
    private static let hookEntry = CatalogEntry(
        meaning: "Runs a command that the agents of a region define under this name.",
        parameters: [
            .required("region", .region, "where to run it"),
            .required("hook", .agents(.hook), "its name in agent.yaml"),
            .optional("everywhere", .flag, "true: all agents there that have it run it, not only one"),
            .optional("parameters", .settings, "given to the command as HOLDFAST_NAME in its environment"),
        ],
        outputs: .namedByStep,
        actsOutside: true,
        // An agent refuses an order under a term or epoch lower than the highest it has seen.
        isFenced: true,
        // Only the author of a command knows whether it may run twice.
        isSafeToRepeat: false
    )

    private static let backupTestEntry = CatalogEntry(
        meaning: "Restores the newest backup into a temporary server, runs the queries there, and removes it.",
        parameters: [
            .required("region", .region, "where the backup is"),
            .required("backup", .agents(.backup), "its name in agent.yaml"),
            .optional("queries", .list(.text), "the result of each must not be NULL, false, 0 or empty"),
        ],
        outputs: .namedByStep,
        actsOutside: true,
        isFenced: true,
        // All of the data are copied, and the log of days may have to be applied.
        defaultTimeout: .seconds(6 * 3600),
        // It only changes its own copy.
        isSafeToRepeat: true
    )

    private static let parameterSetEntry = CatalogEntry(
        meaning:
            "Sets a parameter of the application on every host that has it, such as the address of its database.",
        parameters: [
            .required("region", .region, "where the application runs"),
            .required("parameter", .agents(.parameter), "its name in agent.yaml"),
            .required("value", .text, "the new value, one line"),
        ],
        outputs: .none,
        actsOutside: true,
        isFenced: true,
        // The same value again changes nothing.
        isSafeToRepeat: true
    )
}

extension DatabaseAction {
    fileprivate var entry: CatalogEntry {
        switch self {
        case .promote: Self.promoteEntry
        case .fence: Self.fenceEntry
        case .unfence: Self.unfenceEntry
        case .rejoin: Self.rejoinEntry
        case .follow: Self.followEntry
        }
    }

    private static let promoteEntry = entry(
        "Promotes a PostgreSQL standby, and tests that it takes writes.",
        .optional("at_least", .text, "a log position (LSN) of its source that it must reach first"),
        timeout: .seconds(300)
    )
    private static let fenceEntry = entry(
        "Stops all writes to a PostgreSQL server at once; after a restart it is read-only too.",
        .optional("stop", .flag, "true: leave the server stopped"),
        timeout: .seconds(60)
    )
    private static let unfenceEntry = entry(
        "Lets a fenced PostgreSQL server take writes again.",
        timeout: .seconds(300)
    )
    private static let rejoinEntry = entry(
        "Makes a PostgreSQL server that was replaced a standby of its successor.",
        // All of the data may have to be copied.
        timeout: .seconds(24 * 3600)
    )
    private static let followEntry = entry(
        "Makes a PostgreSQL standby follow the server that takes writes now.",
        timeout: .seconds(300)
    )

    private static func entry(
        _ meaning: String,
        _ own: ParameterDescription...,
        timeout: Duration
    ) -> CatalogEntry {
        CatalogEntry(
            meaning: meaning,
            parameters: [
                .required("region", .region, "where the server is"),
                .required("database", .agents(.database), "its name in agent.yaml"),
            ] + own,
            outputs: .namedByStep,
            actsOutside: true,
            isFenced: true,
            defaultTimeout: timeout,
            needsFence: true,
            // The next try may go to another agent, and act on another server.
            isSafeToRepeat: false
        )
    }
}

/// The actions of a host's agents on a database that their own file names: each is one of their hooks.
package enum DatabaseAction: String, Hashable, Sendable, CaseIterable {
    /// A standby becomes a server that takes writes.
    case promote
    /// A server stops taking writes, also when it is started again.
    case fence
    /// A server that was fenced takes writes again.
    case unfence
    /// A server that has lost its place becomes a standby of the one that has taken it.
    case rejoin
    /// A standby continues from the server that takes writes now.
    case follow

    /// Its name in the steps of a runbook.
    package var name: String { Self.prefix + rawValue }

    /// The name of the hook that does it.
    package func hook(for database: DatabaseName) -> HookName { HookName("\(name).\(database)") }

    /// How the names of these hooks begin, and no others.
    package static let prefix = "postgres."
}
