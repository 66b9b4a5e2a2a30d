import ArgumentParser
import Client
import Domain
import OperatorAPI

/// `holdfast expire`.
struct ExpireCommand: EverydayCommand {
    static let configuration = CommandConfiguration(
        commandName: "expire",
        abstract: "Deletes the backups that their retention no longer keeps.",
        discussion: "Every backup does that too. With --dry-run, it shows why each backup is kept."
    )

    private struct Report: Encodable {
        let backup: BackupName
        let log: [String]
    }

    @Argument(help: "The application, or a plan file; by default the only one.") var application: ApplicationID?
    @Flag(help: "Only show which backups would be deleted, and why the others are kept.") var dryRun: Bool = false
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions
    @OptionGroup(title: "Standalone") var standalone: StandaloneOptions

    var subject: ApplicationID? { application }
    var changesState: Bool { !dryRun }
    var access: JournalAccess { .copy }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let cluster: Cluster = try connection.cluster(in: environment)
        try output.show(
            try await perform(.expire(isPreview: dryRun), on: cluster, in: environment),
            in: environment,
            as: []
        )
    }

    func run(standalone session: StandaloneSession) async throws(CommandFailure) {
        let (region, sets): (RegionID, [LocalBackupSet]) = try await session.takenBackups()
        var reports: [Report] = []
        for set in sets {
            let words: [String] = ["expire", set.name.rawValue] + (dryRun ? ["--dry-run"] : [])
            let log: [String] = try await session.runBackupCommand(words, in: region).map {
                String($0.trimmingPrefix("::output summary="))
            }
            session.print(log.map { StyledText("\(set.name): \($0)") })
            reports.append(Report(backup: set.name, log: log))
        }
        try output.show(reports, in: session.environment, as: [])
    }
}
