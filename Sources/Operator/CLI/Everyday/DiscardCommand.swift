import ArgumentParser
import Client
import Domain
import OperatorAPI

/// `holdfast discard`.
struct DiscardCommand: EverydayCommand {
    static let configuration = CommandConfiguration(
        commandName: "discard",
        abstract: "Deletes the copies that restores have left.",
        discussion: """
            It never deletes a backup, or the data that is in production. What a restore or an undo has replaced stays \
            unless you add --delete-kept. Once that is deleted, the restore and all earlier ones cannot be undone.
            """
    )

    private struct Report: Encodable {
        let deleted: [LocalBackupSet.Copy]
        let remaining: [LocalBackupSet.Copy]
        let dryRun: Bool
    }

    private typealias Placed = (region: RegionID, copy: LocalBackupSet.Copy)

    @Argument(help: "The application, or a plan file; by default the only one.") var application: ApplicationID?
    @Option(help: ArgumentHelp("Delete only this copy.", valueName: "name")) var copy: String?
    @Flag(
        help: "Also delete data that has been in production: the original after a restore, or the copy after an undo."
    )
    var deleteKept: Bool = false
    @Flag(help: "Only show what would be deleted.") var dryRun: Bool = false
    @Flag(help: "Do not ask before deleting data that has been in production.") var yes: Bool = false
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions
    @OptionGroup(title: "Standalone") var standalone: StandaloneOptions

    var subject: ApplicationID? { application }
    var changesState: Bool { !dryRun }
    var onlyReads: Bool { dryRun }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let cluster: Cluster = try connection.cluster(in: environment)
        func discard(isPreview: Bool) async throws(CommandFailure) -> ExecutionView {
            let upkeep: BackupUpkeep = .discard(copy: copy, deletesKept: deleteKept, isPreview: isPreview)
            return try await perform(upkeep, on: cluster, in: environment)
        }
        if deleteKept, !yes, !dryRun {
            if environment.terminal.isInteractive { _ = try await discard(isPreview: true) }
            try await Preview(environment: environment, output: output, isDryRun: false).confirm(Self.question)
        }
        try output.show(try await discard(isPreview: dryRun), in: environment, as: [])
    }

    func run(standalone session: StandaloneSession) async throws(CommandFailure) {
        if !dryRun, let open = try await session.journalledState()?.openExecution {
            throw CommandFailure(.refused, "\(open.id) is not finished, and may need its copy: see holdfast status")
        }
        let named: [Placed] = try copies(in: session)
        let doomed: [Placed] = named.filter { deleteKept || !$0.copy.isKept }
        let remaining: [LocalBackupSet.Copy] = named.map(\.copy).filter { !deleteKept && $0.isKept }
        if let copy, !remaining.isEmpty {
            throw CommandFailure(
                .refused,
                "\(copy) has data that has been in production; to delete that permanently, add --delete-kept"
            )
        }
        session.print(doomed.map { StyledText("\(dryRun ? "would delete" : "to delete"): \($0.copy.summary)") })
        let question: String? = yes || !doomed.contains(where: \.copy.isKept) ? nil : Self.question
        try await Preview(environment: session.environment, output: output, isDryRun: dryRun).confirm(question)
        for (region, copy) in doomed where !dryRun {
            let words: [String] = ["discard", copy.backup.rawValue, "--copy", copy.name]
            _ = try await session.runBackupCommand(words + (deleteKept ? ["--delete-kept"] : []), in: region)
        }
        var lines: [StyledText] = remaining.map { StyledText("stays without --delete-kept: \($0.summary)") }
        if !dryRun || named.isEmpty {
            lines.append(StyledText(doomed.isEmpty ? "nothing was deleted" : "deleted", .good))
        }
        try output.show(
            Report(deleted: doomed.map(\.copy), remaining: remaining, dryRun: dryRun),
            in: session.environment,
            as: lines
        )
    }

    private func copies(in session: StandaloneSession) throws(CommandFailure) -> [Placed] {
        var all: [Placed] = []
        for region in session.plan.regions.map(\.id) {
            for set in try session.backups(in: region) { all += try set.copies().map { (region, $0) } }
        }
        guard let copy else { return all }
        guard all.contains(where: { $0.copy.name == copy }) else {
            throw CommandFailure(
                .usage,
                "--copy: there is no copy \(copy); \(copy.remedy(among: all.map(\.copy.name).unique))"
            )
        }
        return all.filter { $0.copy.name == copy }
    }

    private static let question: String = "Delete that permanently?"
}
