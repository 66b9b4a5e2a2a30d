import ArgumentParser
import Client

/// The options of `holdfast init --repository` for a Docker Compose application.
struct ComposeOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "With --repository: back up the Compose project there; by default the one in the current directory.",
            valueName: "directory"
        )
    )
    var compose: String?

    @Flag(
        help: "With --repository: back up every Compose project of this host, with one password and one recovery sheet."
    )
    var all: Bool = false

    @Option(help: ArgumentHelp("The Compose project, if several share the directory.", valueName: "name"))
    var project: String?

    @Option(
        help: ArgumentHelp(
            "A Compose volume or a path that is neither backed up nor restored. Can be repeated.",
            valueName: "name"
        )
    )
    var exclude: [String] = []

    @Option(help: ArgumentHelp("With Compose: text from your data that the --web page must show.", valueName: "text"))
    var contains: String?

    @Flag(help: "With Compose: show what a backup would contain, and change nothing.")
    var dryRun: Bool = false

    /// The files that Compose reads by itself, without their extensions.
    static let fileStems: [String] = ["compose", "docker-compose", "compose.override", "docker-compose.override"]

    static var isBesideFile: Bool {
        fileStems.contains { TextFile.exists("\($0).yaml") || TextFile.exists("\($0).yml") }
    }
}

extension InitCommand {
    /// `nil` unless this command backs up a Compose application.
    var composeDirectory: String? {
        let others: [String?] = [
            answers.cluster, answers.settings.postgres, answers.settings.files.first, backups.dsnFile,
            kubernetes.database,
        ]
        guard !backups.repository.isEmpty, !backups.namesMySQL, others.allSatisfy({ $0 == nil }) else { return nil }
        return (docker.compose ?? (ComposeOptions.isBesideFile || docker.all ? "." : nil))?.asAbsolutePath
    }

    func validateComposeOptions() throws(CommandFailure) {
        guard composeDirectory == nil else {
            if answers.settings.job.isEmpty { return }
            throw CommandFailure(
                .usage,
                "--job: a restore stops Compose services itself; remove it, or add --postgres or --mysql to back up only a database"
            )
        }
        let options: KeyValuePairs<String, Bool> = [
            "compose": docker.compose != nil, "project": docker.project != nil, "exclude": !docker.exclude.isEmpty,
            "contains": docker.contains != nil, "dry-run": docker.dryRun, "all": docker.all,
        ]
        guard let option = options.first(where: \.value) else { return }
        throw CommandFailure(
            .usage,
            "--\(option.key) needs --repository and a Compose project, without a cluster name, a database option or --files"
        )
    }
}
