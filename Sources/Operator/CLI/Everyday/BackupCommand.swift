import ArgumentParser
import Client
import Domain
import OperatorAPI
import Runbook

/// `holdfast backup`. It takes no argument, so that a file for `control-plane backup` is never taken for an application.
struct BackupCommand: EverydayCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup",
        abstract: "Backs up an application's data now.",
        discussion: """
            It takes the same backups as the schedule, copies them to every repository, and deletes the expired ones. \
            holdfast drill tests the result.
            """
    )

    /// One line of the result.
    private struct Taken: Encodable {
        let backup: BackupName
        let summary: String
    }

    @Option(help: ArgumentHelp("The application; by default the only one.", valueName: "name"))
    var application: ApplicationID?
    @Flag(help: "Standalone only: continue the backups of another host, because this one now has the production data.")
    var takeOver: Bool = false
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions
    @OptionGroup(title: "Standalone") var standalone: StandaloneOptions

    var subject: ApplicationID? { application }
    var changesState: Bool { true }
    /// A long backup must not keep a restore from starting.
    var access: JournalAccess { .copy }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        guard !takeOver else { throw .standaloneOnly }
        let cluster: Cluster = try connection.cluster(in: environment)
        let taken: [Taken] = try await perform(.take, on: cluster, in: environment).steps.map { step in
            Taken(backup: BackupName(step.id.rawValue), summary: step.outputs["backup"].map { "took \($0)" } ?? "taken")
        }
        try show(taken, in: environment)
        // The controller leaves out what only a drained or lost agent takes.
        let hooks: [HookName] = try await cluster.ask(.agents).flatMap(\.hooks)
        let expected: [BackupName] = try await plan(on: cluster).checkedBackups.filter { hooks.contains($0.takeHook) }
        guard taken.count < expected.count else { return }
        let missing: String = expected.filter { !taken.map(\.backup).contains($0) }.map(\.rawValue).joined(
            separator: ", "
        )
        throw CommandFailure(
            .failed,
            "no agent in the active region has taken the backups \(missing): see holdfast agents"
        )
    }

    func run(standalone session: StandaloneSession) async throws(CommandFailure) {
        var (taken, failures): ([Taken], [String]) = ([], [])
        // One that fails must not cost the others.
        for set in try await session.takenBackups().sets where !Task.isCancelled {
            guard let take = set.take else { continue }
            session.print([StyledText("taking the backup \(set.name)", .faint)])
            do throws(CommandFailure) {
                let summary: String = try await take(takeOver) {
                    session.print([StyledText("  \($0)", .faint).verbatim])
                }
                taken.append(Taken(backup: set.name, summary: summary))
            } catch {
                failures.append("the backup \(set.name) has failed: \(error.message)")
            }
        }
        guard !Task.isCancelled else { throw .stoppedByOperator }
        if failures.isEmpty || output.output == .text { try show(taken, in: session.environment) }
        guard failures.isEmpty else { throw CommandFailure(.failed, failures.joined(separator: "\n")) }
    }

    private func show(_ taken: [Taken], in environment: CommandEnvironment) throws(CommandFailure) {
        try output.show(taken, in: environment, as: taken.map { StyledText("\($0.backup): \($0.summary)", .good) })
    }
}
