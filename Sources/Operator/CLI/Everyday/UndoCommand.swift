import ArgumentParser
import Client
import Domain
import OperatorAPI
import Reports

/// `holdfast undo`.
struct UndoCommand: EverydayCommand {
    static let configuration = CommandConfiguration(
        commandName: "undo",
        abstract: "Puts back the data that the latest restore has replaced.",
        discussion: """
            It first shows what it would replace and lose, and asks on a terminal. Anything written since the restore \
            disappears from production, and remains only in the restored copy.
            """
    )

    @Argument(help: "The application, or a plan file; by default the only one.") var application: ApplicationID?
    @OptionGroup var replacement: ReplacementOptions
    @OptionGroup var detail: DetailOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions
    @OptionGroup(title: "Standalone") var standalone: StandaloneOptions
    @OptionGroup(title: "Standalone") var answers: RunOptions

    var subject: ApplicationID? { application }
    var changesState: Bool { !replacement.dryRun }
    var preemptsDrills: Bool { !replacement.dryRun }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        guard !answers.isUsed else { throw .standaloneOnly }
        let cluster: Cluster = try connection.cluster(in: environment)
        let restore: ExecutionView = try await latestRestore(of: try await plan(on: cluster).application, on: cluster)
        let command: OperatorCommand = try await replacement.confirmed(
            question(about: restore),
            on: cluster,
            output,
            environment
        ) {
            .undo(restore.id, reason: replacement.reason, dryRun: $0, acceptedLoss: $1)
        }
        try await output.run(command, on: cluster, following: true, isVerbose: detail.verbose, in: environment)
    }

    func run(standalone session: StandaloneSession) async throws(CommandFailure) {
        let restore: ExecutionView = try await latestRestore(of: session.plan.application, on: session.cluster)
        try await StandaloneRun(
            session: session,
            job: .undo(restore.id),
            options: answers,
            reason: replacement.reason,
            acceptedLoss: replacement.acceptLoss?.duration,
            isDryRun: replacement.dryRun,
            isVerbose: detail.verbose,
            question: question(about: restore)
        ).run(follow: true)
    }

    private func question(about restore: ExecutionView) -> String? {
        replacement.yes ? nil : "Undo the restore \(restore.id)?"
    }

    /// An unfinished one counts too. The controller then refuses, and no earlier restore is undone in its place.
    private func latestRestore(of application: ApplicationID, on cluster: Cluster) async throws(CommandFailure)
        -> ExecutionView
    {
        let restores: [ExecutionView] = try await cluster.ask(.executions).filter {
            $0.application == application && $0.hasSwitchedData
        }
        guard let latest = restores.last else {
            throw CommandFailure(
                .failed,
                "no restore has replaced the data of \(application), so there is nothing to undo"
            )
        }
        return latest
    }
}
