import Client
import Domain

/// What `holdfast init` offers to back up when it is given neither a cluster nor a repository.
struct BackupProposal {
    let command: InitCommand
    let environment: CommandEnvironment

    /// Where the operator wants the backups; `nil` if there is nothing to offer, or a cluster is wanted.
    func repository() async throws(CommandFailure) -> String? {
        guard environment.terminal.isInteractive, command.output.output == .text, command.answers.cluster == nil,
            command.backups.repository.isEmpty, command.clusterOption == nil, let host = environment.host,
            let subject = await subject(on: host)
        else { return nil }
        let offer: [String] = [
            "Holdfast can back that up, test the restore, and repeat both on a timer.",
            "The backups go to s3:s3.amazonaws.com/BUCKET/PATH or sftp:HOST:/PATH.",
        ]
        environment.print([StyledText("This host has \(subject).", .strong)] + offer.map { StyledText($0) })
        let settings = try BackupSettings(command.backups)
        let question = Interview.Question(
            option: "--repository",
            text: "Where should they go? (nothing: set up a cluster instead)"
        )
        return try await Interview(environment: environment, isAsking: true).answer(question, given: nil) {
            (text: String) throws(CommandFailure) -> String? in
            guard !text.isEmpty else { return nil }
            try settings.validate(repository: text)
            return text
        }
    }

    /// A server that cannot be examined is left to `--repository`, which says why.
    private func subject(on host: any StandaloneHost) async -> String? {
        var trial: InitCommand = command
        trial.backups.repository = [""]
        if let directory = trial.composeDirectory { return "a Compose project in \(directory)" }
        var parts: [String] = command.answers.settings.files.map { "the directory \($0)" }
        if let found = try? await FoundDatabase.find(for: trial, on: host), found.engine != nil {
            let names: String = found.databases.isEmpty ? "" : " (\(found.databases.joined(separator: ", ")))"
            parts.insert("a \(found.other?.key ?? "PostgreSQL") server\(names)", at: 0)
        }
        return parts.isEmpty ? nil : parts.joined(separator: " and ")
    }
}
