/// What an agent does with one set of backups, whichever tool has made them.
package enum BackupAction: String, Hashable, Sendable, CaseIterable {
    case test
    case restore
    case switchOver = "switch"
    case undo
    case discard

    /// Its name after `uses:`.
    package var name: String { BackupName.prefix + rawValue }

    package func hook(for backup: BackupName) -> HookName { HookName("\(name).\(backup)") }

    /// The parameter with the ``RecoveryTarget``.
    package static let target: String = "to"
    /// The parameter with the earliest acceptable recovery point. The controller sets it to the one that it has announced.
    package static let notBefore: String = "not_before"
    /// The parameter with the only backup that a restore may start from. The controller sets it.
    package static let base: String = "base"
    /// The flag with which a suspect backup causes only a warning. The controller sets it.
    package static let acceptSuspect: String = "accept_suspect"
    /// The parameter with the accepted findings, separated by commas. The controller sets it.
    package static let acceptedFindings: String = "accepted_findings"
    /// The flag of a step that runs before a planned move fences its source. The controller sets it.
    package static let preparesMove: String = "prepares_move"
    /// The flag with which a restore or test fails if a switch would. The controller sets it.
    package static let precedesSwitch: String = "precedes_switch"
    /// The parameter with the name of the restored copy.
    package static let copy: String = "copy"
    /// The outputs that are journalled even if the step does not declare them: operators need them afterwards.
    package static let recordedOutputs: [String] = [
        "application", "backup", "comparison", "connection", "copy", "kept", "reaches", "rehearsal",
    ]

    /// Whether it replaces production data.
    package var changesProduction: Bool { self == .switchOver || self == .undo }

    var entry: CatalogEntry {
        switch self {
        case .test: Self.testEntry
        case .restore: Self.restoreEntry
        case .switchOver: Self.switchEntry
        case .undo: Self.undoEntry
        case .discard: Self.discardEntry
        }
    }

    private static let location: [ParameterDescription] = [
        .required("region", .region, "where the backup is"),
        .required("backup", .agents(.backup), "its name in agent.yaml"),
    ]
    private static let queries: ParameterDescription =
        .optional(
            "queries",
            .list(.text),
            "queries that must not return NULL, false, 0 or nothing; paths for files, `SERVICE: COMMAND` for Compose"
        )
    private static let copyName: ParameterDescription =
        .optional(copy, .text, "the name of the restored copy; default: derived from the execution's ID")
    /// All data must be copied, and days of WAL may have to be replayed.
    private static let restoreTimeout: Duration = .seconds(6 * 3600)

    private static let testEntry = CatalogEntry(
        meaning: "Restores the newest usable backup into a temporary copy, runs the queries there, and removes it.",
        parameters: location + [queries],
        outputs: .namedByStep,
        actsOutside: true,
        isFenced: true,
        defaultTimeout: restoreTimeout,
        // It only changes its own copy.
        isSafeToRepeat: true,
        preparation: .anywhere,
        summary: { "Restores the backups \($0["backup"]) on a scratch server in \($0["region"]), and tests them." },
        agentArguments: { ["backup", "test", $0["backup"]] + $0.option("--query", forEachOf: "queries") }
    )

    private static let restoreEntry = CatalogEntry(
        meaning: "Restores a backup beside the original, and verifies the copy. Production does not change.",
        parameters: location + [
            .optional(target, .text, "a time, the name of a backup, or latest (the default)"), queries, copyName,
        ],
        outputs: .namedByStep,
        actsOutside: true,
        isFenced: true,
        defaultTimeout: restoreTimeout,
        // The agent records the phase of each copy, and resumes from there. That applies to the steps below too.
        isSafeToRepeat: true,
        summary: { "Restores \($0["backup"]) in \($0["region"]) beside the original, and verifies the copy." },
        agentArguments: { step in
            let options: [String] = step.options(target, copy) + step.option("--query", forEachOf: "queries")
            return ["backup", "restore", step["backup"]] + options
        }
    )

    private static let switchEntry = CatalogEntry(
        meaning: "Replaces the original with the restored copy, and keeps the original.",
        parameters: location + [copyName],
        outputs: .namedByStep,
        actsOutside: true,
        isFenced: true,
        defaultTimeout: .seconds(900),
        needsFence: true,
        isSafeToRepeat: true,
        summary: {
            "Puts the restored copy of \($0["backup"]) into production in \($0["region"]), and keeps the original."
        },
        agentArguments: { ["backup", "switch", $0["backup"]] + $0.options(copy) },
        lastingChange: {
            LastingChange(
                what: "replaces production data with the restored copy of \($0["backup"])",
                undoing: "to undo that: holdfast executions undo EXECUTION --reason WHY",
                staysForCustomers: true
            )
        }
    )

    private static let undoEntry = CatalogEntry(
        meaning: "Reverses backup.switch: puts the original back, and keeps the restored copy.",
        parameters: location + [copyName],
        outputs: .namedByStep,
        actsOutside: true,
        isFenced: true,
        defaultTimeout: .seconds(900),
        needsFence: true,
        isSafeToRepeat: true,
        summary: { "Puts the original of \($0["backup"]) back into production in \($0["region"])." },
        agentArguments: { ["backup", "undo", $0["backup"]] + $0.options(copy) }
    )

    private static let discardEntry = CatalogEntry(
        meaning: "Deletes a restored copy that has never been in production.",
        parameters: location + [copyName],
        actsOutside: true,
        isFenced: true,
        defaultTimeout: .seconds(900),
        isSafeToRepeat: true,
        summary: { "Deletes the restored copy of \($0["backup"]) in \($0["region"])." },
        agentArguments: { ["backup", "discard", $0["backup"]] + $0.options(copy) }
    )
}

extension BackupName {
    static let take: String = prefix + "take"

    package var takeHook: HookName { HookName("\(Self.take).\(self)") }
}

extension AgentStep {
    static let backupTakeEntry = CatalogEntry(
        meaning: "Takes a backup now, copies it to the other repositories, and applies retention.",
        parameters: [
            .required("region", .region, "the active region"),
            .required("backup", .agents(.backup), "its name in agent.yaml"),
        ],
        outputs: .namedByStep,
        actsOutside: true,
        isFenced: true,
        defaultTimeout: .seconds(6 * 3600),
        // That only adds another backup.
        isSafeToRepeat: true,
        summary: { "Takes a backup of \($0["backup"]) in \($0["region"])." },
        agentArguments: { ["backup", "take", $0["backup"]] }
    )
}

extension Action {
    /// What it does with a set of backups.
    package var backupAction: BackupAction? { if case .backup(let action)? = agentStep { action } else { nil } }
}
