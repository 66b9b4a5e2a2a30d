import AgentFile
import AgentState
import ArgumentParser
import ConfigurationFile
import Domain
import Driver
import DriverFactory
import FoundationEssentials
import Host
import Ports
import Program

/// holdfast-agent backup: the built-in hooks for backups of its region, also for manual use.
struct BackupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup",
        abstract: "Takes, lists, tests and restores backups of this region, as steps of a runbook do.",
        subcommands: [
            BackupListCommand.self, BackupTestCommand.self, BackupRestoreCommand.self, BackupSwitchCommand.self,
            BackupUndoCommand.self, BackupDiscardCommand.self, BackupTakeCommand.self, BackupExpireCommand.self,
        ]
    )
}

struct BackupListCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "Shows the restored copies on this host, and the recovery points."
    )

    @OptionGroup var options: BackupOptions

    func run() async throws {
        let (driver, context, _) = try options.load()
        // First, because they are known even if the backups cannot be read.
        let copies: [[String]] = try RestoreLedger(of: options.backup, in: context.directories).records().map {
            record in
            [record.name, record.phase.rawValue, record.point.backup, "\(record.reaches)", record.place ?? "-"]
        }
        show(copies, under: ["COPY", "PHASE", "BACKUP", "REACHES", "KEPT AT"], ifEmpty: "no restored copies")
        StepOutput.say("")
        let catalog: BackupCatalog = try await BackupSet(driver, in: context.directories).catalog()
        let rows: [[String]] = catalog.points.map {
            [$0.backup, "\($0.time)", $0.until?.description ?? "-", $0.bytes.map { Int64(clamping: $0).asSize } ?? "-"]
        }
        show(rows, under: ["BACKUP", "TIME", "UNTIL", "SIZE"], ifEmpty: "no recovery points")
        for one in catalog.skipped { StepOutput.say("skipped \(one.backup): \(one.reason)") }
    }

    private func show(_ rows: [[String]], under header: [String], ifEmpty message: String) {
        guard !rows.isEmpty else { return StepOutput.say(message) }
        let table: [[String]] = [header] + rows
        let widths: [Int] = header.indices.map { column in table.map { $0[column].count }.max() ?? 0 }
        for row in table {
            let cells: [String] = zip(row, widths).map { $0 + String(repeating: " ", count: $1 - $0.count) }
            StepOutput.say(cells.joined(separator: "  ").trimmed)
        }
    }
}

struct BackupTestCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "test",
        abstract: "Restores the newest backup into a temporary copy, verifies the copy, and removes it.",
        discussion: "For files that it does not restore, it only verifies checksums."
    )

    @OptionGroup var options: BackupOptions
    @OptionGroup var queries: QueryOptions
    @OptionGroup var overrides: OverrideOptions

    func run() async throws {
        let (driver, context, ignored) = try options.load()
        let request = RestoreOptions(queries: queries.all, ignoring: ignored, overrides)
        let config: String = options.config
        try await unlessStopped {
            try await context.run {
                try await RestoreTest(of: driver, context: context).run(request)
                if driver.taker != nil {
                    try await StandaloneFiles(beside: config)?.testSheet(environment: context.environment)
                }
            }
        }
    }
}

struct BackupRestoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: BackupAction.restore.rawValue,
        abstract: "Restores a backup beside the original, and verifies the copy. Production does not change."
    )

    @OptionGroup var options: CopyOptions
    @OptionGroup var queries: QueryOptions

    @Option(help: "A time such as 2026-11-23T08:15:00Z, the name of a backup, or latest (the default).")
    var to: String?

    @OptionGroup var overrides: OverrideOptions

    func run() async throws {
        let target: RecoveryTarget = try await options.options.target(to ?? stepParameter(BackupAction.target))
        let announced: String? = stepParameter(BackupAction.notBefore)
        let notBefore: Timestamp? = announced.flatMap { Timestamp(written: $0) }
        if let announced, notBefore == nil {
            throw PortError(.rejected, "HOLDFAST_NOT_BEFORE: \(announced) is not a time, such as 2026-11-23T08:15:00Z")
        }
        var request = RestoreOptions(
            queries: queries.all,
            ignoring: (try? options.options.load().ignored) ?? [],
            overrides
        )
        (request.target, request.notBefore, request.base) = (target, notBefore, stepParameter(BackupAction.base))
        if let text = stepParameter(RestorePart.parameter) {
            guard let part = RestorePart(rawValue: text) else {
                throw PortError(.rejected, "HOLDFAST_PART: \(text) is not file:PATH, table:NAME or service:NAME")
            }
            request.part = part
        }
        request.acceptsSuspect =
            overrides.all.contains(.suspectBackup) || stepParameter(BackupAction.acceptSuspect) == "true"
        try await options.run(.restore(request))
    }
}

struct BackupSwitchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: BackupAction.switchOver.rawValue,
        abstract: "Puts a verified copy into production, and keeps the original. Stop the application first."
    )

    @OptionGroup var options: CopyOptions

    func run() async throws { try await options.run(.switchOver) }
}

struct BackupUndoCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: BackupAction.undo.rawValue,
        abstract: "Reverses the newest switch, and keeps the restored copy. Stop the application first."
    )

    @OptionGroup var options: CopyOptions

    func run() async throws { try await options.run(.undo) }
}

struct BackupDiscardCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: BackupAction.discard.rawValue,
        abstract: "Deletes a restored copy; data that has been in production needs --delete-kept."
    )

    @OptionGroup var options: CopyOptions

    @Flag(help: "Delete data that has been in production: the original after a switch, or the copy after an undo.")
    var deleteKept: Bool = false

    func run() async throws {
        guard stepParameter(BackupAction.copy) == BackupUpkeep.everyCopy else {
            return try await options.run(.discard(deletesKeptData: deleteKept))
        }
        if options.question.inspect { try await options.question.end { false } }
        try await discardEveryCopy(
            deletesKept: stepParameter(BackupUpkeep.Key.deletesKept) == "true",
            isPreview: stepParameter(BackupUpkeep.Key.preview) == "true"
        )
    }

    /// For `holdfast discard` in a cluster.
    private func discardEveryCopy(deletesKept: Bool, isPreview: Bool) async throws {
        let (backup, context): (BackupName, StepContext) = (options.options.backup, try options.options.load().context)
        let only: String? = stepParameter(BackupUpkeep.Key.onlyCopy)
        var lines: [String] = []
        for record in try RestoreLedger(of: backup, in: context.directories).records()
        where record.phase != .finalized && record.name == only ?? record.name {
            let subject: String = record.leftover(of: backup)
            guard deletesKept || !record.hasBeenInProduction else {
                lines.append("stays without --delete-kept: \(subject)")
                continue
            }
            var named: CopyOptions = options
            named.copy = record.name
            if !isPreview { try await named.run(.discard(deletesKeptData: deletesKept)) }
            lines.append("\(isPreview ? "would delete" : "deleted"): \(subject)")
        }
        lines.forEach(context.print)
        context.output(["summary": lines.isEmpty ? "nothing to delete" : lines.excerpt()])
    }
}

/// The options that all backup commands share.
struct BackupOptions: ParsableArguments {
    @Argument(help: "The name of an entry under backups in the configuration file.")
    var backup: BackupName

    @Option(help: "The configuration file.")
    var config: String = AgentConfiguration.defaultPath

    func load(toSwitch: Bool = false) throws(PortError) -> (
        driver: any BackupDriver, context: StepContext, ignored: [String]
    ) {
        let (definitions, databases, directories, paths) = try AgentConfiguration.read(config) {
            file throws(PortError) in
            let backups: [BackupName: BackupDefinition] = try file.backupDefinitions
            let databases: [DatabaseName: DatabaseDefinition] =
                backups[backup]?.restore?.replaces == nil ? [:] : try file.databaseDefinitions
            return (backups, databases, file.fencing.directories, file.protectedPaths(in: config))
        }
        guard let definition = definitions[backup] else {
            let remedy: String = backup.rawValue.remedy(among: definitions.keys.map(\.rawValue).sorted())
            throw PortError(.rejected, "\(config) defines no backups \(backup); \(remedy)")
        }
        if toSwitch, !definition.actions.contains(.switchOver) {
            let setting: String =
                definition.command == nil ? "restore.replaces, and restore again" : "command.switches to true"
            throw PortError(.rejected, "\(config) allows no switch for \(backup); set backups.\(backup).\(setting)")
        }
        let driver: any BackupDriver = definition.makeDriver(named: backup, databases: databases, protecting: paths)
        return (driver, .ofProcess(backup.rawValue, in: directories), definition.ignore ?? [])
    }
}

/// The options of commands that work on one restored copy.
struct CopyOptions: ParsableArguments {
    @OptionGroup var options: BackupOptions

    @Option(
        help:
            "The name of the restored copy. If you omit it, a restore generates a name or reuses that of an interrupted restore, and an undo picks the copy last put into production. Other commands need it only if several copies qualify."
    )
    var copy: String?

    @OptionGroup var question: InspectOption

    func run(_ operation: RestoreOperation) async throws {
        if question.inspect { try await question.end { try makeWorkflow(for: operation).reportIfDone(operation) } }
        let workflow: RestoreWorkflow = try makeWorkflow(for: operation)
        try await unlessStopped { try await workflow.context.run { try await workflow.run(operation) } }
    }

    private func makeWorkflow(for operation: RestoreOperation) throws -> RestoreWorkflow {
        let (driver, step, _) = try options.load(toSwitch: operation == .switchOver)
        let ledger = RestoreLedger(of: options.backup, in: step.directories)
        let named: String? = copy ?? step.settings[BackupAction.copy] ?? step.origin?.execution.rawValue
        var context: StepContext = step
        context.copy = try named ?? operation.defaultCopy(among: ledger.records(), at: SystemTime().wall)
        return try RestoreWorkflow(of: options.backup, driver: driver, context: context)
    }
}

struct QueryOptions: ParsableArguments {
    @Option(help: "A query that must not return NULL, false, 0 or nothing; for files, a path. May be repeated.")
    var query: [String] = []

    /// Those of the command line, and those of the step.
    var all: [String] {
        let numbered = (1...).lazy.map { stepParameter("\(BackupName.query)\($0)") }
        return query + Array(numbered.prefix { $0 != nil }.compactMap { $0 })
    }
}

struct OverrideOptions: ParsableArguments {
    @Option(
        name: .customLong("override"),
        help: ArgumentHelp(
            "Findings to accept, as CODE:SUBJECT, separated by commas. For a restore, suspect-backup continues even if the backup or its copy looks damaged or incomplete.",
            valueName: "names"
        )
    )
    private var names: [String] = []

    private var given: [String] { names.flatMap { $0.fields(separatedBy: ",") } }

    var all: [GateOverride] { given.compactMap { GateOverride(rawValue: $0) } }

    func validate() throws {
        let wrong: String? = given.first {
            GateOverride(rawValue: $0) != .suspectBackup && FindingPattern(rawValue: $0) == nil
        }
        if let wrong {
            throw ValidationError(
                "--override: \(ShellText.word(wrong)) is neither suspect-backup nor a finding's CODE:SUBJECT"
            )
        }
    }
}

extension RestoreOptions {
    fileprivate init(queries: [String], ignoring ignored: [String], _ overrides: OverrideOptions) {
        self.init(queries: queries)
        let ofStep: [String] = stepParameter(BackupAction.acceptedFindings)?.fields(separatedBy: ",") ?? []
        accepted = overrides.all.acceptedFindings + ofStep.compactMap { FindingPattern(rawValue: $0) }
        (self.ignored, precedesSwitch) = (ignored, stepParameter(BackupAction.precedesSwitch) == "true")
    }
}

/// A parameter of the runbook step that this process runs for.
func stepParameter(_ name: String) -> String? {
    ProcessInfo.processInfo.environment["HOLDFAST_\(name.uppercased())"]
}

extension BackupName: ExpressibleByArgument {}
