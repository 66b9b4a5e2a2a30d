import ArgumentParser
import Client
import Domain
import OperatorAPI
import Runbook
import Setup

/// `holdfast backup`. It takes no argument, so that a file for `control-plane backup` is never taken for an application.
struct BackupCommand: EverydayCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup",
        abstract: "Backs up an application's data now.",
        discussion: """
            It takes the same backups as the schedule, copies them to every repository, and deletes the expired ones. \
            In a cluster, it runs the plan's scenario of backup.take steps. holdfast drill tests the result.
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
        let plan: Plan = try await plan(on: cluster)
        let scenario: Scenario = try plan.backupScenario()
        let run = RunRequest(scenario.id, application: plan.application, reason: "backup on demand", dryRun: false)
        guard case .execution(let begun, _, _) = try await cluster.send(run.command).body else { throw .otherVersion }
        if output.output == .text { environment.print(StyledText("taking the backup as \(begun.id)", .faint)) }
        let ended: ExecutionView = try await ExecutionFollower(
            cluster,
            isSilent: true,
            isVerbose: false,
            in: environment
        )
        .follow(begun.id)
        if let failure = ended.failure(isSilent: true, in: environment) { throw failure }
        let taken: [Taken] = scenario.runbook.map { step in
            let name: String? = ended.steps.first { $0.id == step.id }?.outputs["backup"]
            return Taken(
                backup: BackupName(step.action.with["backup"]?.scalarText ?? ""),
                summary: name.map { "took \($0)" } ?? "taken"
            )
        }
        try show(taken, in: environment)
    }

    func run(standalone session: StandaloneSession) async throws(CommandFailure) {
        guard let region = try await Agenda.read(in: session).active else {
            throw CommandFailure(
                .refused,
                "a move is not finished, so no region has the production data: see holdfast status"
            )
        }
        let host: any StandaloneHost = try session.environment.requireHost()
        let backups: [PendingBackup] = try host.backups(
            of: session.plan,
            session.paths,
            in: region,
            takingOver: takeOver
        )
        guard !backups.isEmpty else {
            throw CommandFailure(
                .usage,
                "Holdfast takes no backups of \(session.plan.application): see restore/taking.md in the guide"
            )
        }
        var (taken, failures): ([Taken], [String]) = ([], [])
        // One that fails must not cost the others.
        for backup in backups where !Task.isCancelled {
            session.print([StyledText("taking the backup \(backup.name)", .faint)])
            do throws(CommandFailure) {
                taken.append(Taken(backup: backup.name, summary: try await backup.take()))
            } catch {
                failures.append("the backup \(backup.name) has failed: \(error.message)")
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

extension Plan {
    /// Of those that do nothing but take backups, the one that takes the most.
    fileprivate func backupScenario() throws(CommandFailure) -> Scenario {
        let found: [Scenario] = scenarios.filter { scenario in
            !scenario.movesRegion && !scenario.runbook.isEmpty
                && scenario.runbook.allSatisfy { $0.action.agentStep == .backupTake }
        }
        if let chosen = found.max(by: { $0.runbook.count < $1.runbook.count }) { return chosen }
        guard !checkedBackups.isEmpty else {
            throw CommandFailure(
                .usage,
                "the plan of \(application) has no backups: see restore/cluster-backups.md in the guide"
            )
        }
        throw CommandFailure(
            .usage,
            "add this under scenarios in the plan of \(application), and apply it:\n"
                + BackupScenario.lines(taking: checkedBackups.map { "\($0)" }.sorted()).joined(separator: "\n")
        )
    }
}
