/// What a step does to a database named in agent.yaml: its role in a runbook, independent of the engine.
package enum DatabaseAction: String, Hashable, Sendable, CaseIterable {
    /// A standby becomes the primary.
    case promote
    /// A server stops accepting writes, even across a restart.
    case fence
    /// A fenced server accepts writes again.
    case unfence
    /// An old primary becomes a standby of its successor.
    case rejoin
    /// A standby follows the current primary.
    case follow

    /// The hooks that perform the action on the named database, one per engine.
    package func hooks(for database: DatabaseName) -> [HookName] {
        DatabaseEngine.allCases.map { $0.hook(self, for: database) }
    }
}

/// The database software, which is the first word of a step: `postgres.promote`.
package enum DatabaseEngine: String, Hashable, Sendable, CaseIterable {
    case postgres

    /// The prefix reserved for its steps and hooks.
    package var prefix: String { "\(rawValue)." }

    /// The step's name in a runbook.
    package func name(of action: DatabaseAction) -> String { prefix + action.rawValue }

    package func hook(_ action: DatabaseAction, for database: DatabaseName) -> HookName {
        HookName("\(name(of: action)).\(database)")
    }

    fileprivate var product: String {
        switch self {
        case .postgres: "PostgreSQL"
        }
    }
}

extension [HookName] {
    /// Whether an agent with these hooks can perform the action on the database.
    package func contains(_ action: DatabaseAction, for database: String) -> Bool {
        action.hooks(for: DatabaseName(database)).contains(where: contains)
    }
}

extension DatabaseAction {
    func entry(on engine: DatabaseEngine) -> CatalogEntry {
        let product: String = engine.product
        return switch self {
        case .promote:
            entry(
                "Promotes a \(product) standby, and verifies that it accepts writes.",
                .optional("at_least", .text, "the WAL position (LSN) that the standby must reach before promotion"),
                .optional(
                    "promotion_token",
                    .text,
                    "CloudNativePG: the `token` output of the step that fenced the old primary"
                ),
                timeout: .seconds(300),
                summary: {
                    let waits: Bool = $0.given("at_least") != nil || $0.given("promotion_token") != nil
                    return
                        "Lets the database \($0.database) take the writes\(waits ? ", once it has all earlier ones" : "")."
                },
                lastingChange: {
                    LastingChange(
                        what: "lets \($0["database"]) take the writes",
                        undoing: "that is final: the old server can only rejoin"
                    )
                }
            )
        case .fence:
            entry(
                "Blocks writes to a \(product) server, even after a restart. RDS and Aurora need a fence of `kind: postgres`.",
                .optional("stop", .flag, "true: leave a self-hosted server stopped"),
                timeout: .seconds(60),
                requirement: "with its server or patroni",
                summary: { "Ends all writes to the database \($0.database)." }
            )
        case .unfence:
            entry(
                "Makes a fenced, self-hosted \(product) server accept writes again.",
                timeout: .seconds(300),
                requirement: "with its server",
                summary: { "Lets the database \($0.database) take writes again." }
            )
        case .rejoin:
            // All of the data may have to be copied.
            entry(
                "Turns a former \(product) primary into a standby of the new primary.",
                timeout: .seconds(24 * 3600),
                requirement: "with its server and source_dsn_file, its patroni, or its rds.source",
                summary: { "Makes the database \($0.database) a standby of the new primary." }
            )
        case .follow:
            entry(
                "Repoints a \(product) standby to the current primary.",
                timeout: .seconds(300),
                requirement: "with its server and source_dsn_file",
                summary: { "Makes the database \($0.database) a standby of the new primary." }
            )
        }
    }

    private func entry(
        _ meaning: String,
        _ own: ParameterDescription...,
        timeout: Duration,
        requirement: String? = nil,
        summary: @escaping CatalogEntry.PerStep<String>,
        lastingChange: CatalogEntry.PerStep<LastingChange>? = nil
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
            // The next attempt may go to another agent, and act on another server.
            isSafeToRepeat: false,
            requirement: requirement,
            summary: summary,
            agentArguments: { ["database", rawValue, $0["database"]] + $0.options("at_least", "promotion_token") },
            lastingChange: lastingChange
        )
    }
}

extension StepArguments {
    fileprivate var database: String { "\(self["database"]) in \(self["region"])" }
}
