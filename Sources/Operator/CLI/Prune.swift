import AgentFile
import ArgumentParser
import Client
import Domain
import Ports

/// `holdfast prune`.
struct PruneCommand: RunnableCommand, Sendable {
    static let configuration = CommandConfiguration(
        commandName: "prune",
        abstract: "Applies retention to an append-only restic repository, from a machine that may delete.",
        discussion: """
            Run it about once a week on the storage server, or on another machine that the protected host cannot \
            reach. It needs no plan: each backup records its retention. It deletes no backup of the last 14 days.
            """
    )

    private struct Report: Encodable {
        let expired: [String]
        let dryRun: Bool
    }

    @Argument(help: "The repository, written as for restic, with a login that may delete.") var repository: String
    @OptionGroup var password: RepositoryPassword
    @Flag(help: "Only show which backups would be deleted.") var dryRun: Bool = false
    @OptionGroup var output: OutputOptions

    var changesState: Bool { !dryRun }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let host: any StandaloneHost = try environment.requireHost()
        let definition = ResticDefinition(repository, password: try await password.read(in: environment))
        let expired: [String]
        do throws(PortError) { expired = try await host.prune(definition, isDryRun: dryRun) } catch {
            throw CommandFailure(.failed, error.message)
        }
        let lines: [String] = expired.map { "\(dryRun ? "would delete" : "deleted") \($0)" }
        try output.show(
            Report(expired: expired, dryRun: dryRun),
            in: environment,
            as: (lines.isEmpty ? ["no backup has expired"] : lines).map { StyledText($0) }
        )
    }
}

/// The password of a repository, for commands that have no plan.
struct RepositoryPassword: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The repository's password; by default RESTIC_PASSWORD_FILE, RESTIC_PASSWORD or a prompt.",
            valueName: "file"
        )
    )
    var passwordFile: String?

    func read(in environment: CommandEnvironment) async throws(CommandFailure) -> String {
        if let file = passwordFile ?? environment.variables["RESTIC_PASSWORD_FILE"], !file.isEmpty {
            return try TextFile.read(file).trimming(while: \.isWhitespace)
        }
        if let password = environment.variables["RESTIC_PASSWORD"], !password.isEmpty { return password }
        guard environment.terminal.isInteractive else {
            throw CommandFailure(
                .usage,
                "the repository's password is missing; add --password-file, or set RESTIC_PASSWORD"
            )
        }
        return try await environment.hiddenLine(for: ScenarioInput(id: InputID("password")))
    }
}
