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
        let hooks: Set<HookName> = Set(try await cluster.ask(.agents).flatMap(\.hooks))
        let scenario: Scenario = try plan.backupScenario(
            taking: plan.checkedBackups.filter { hooks.contains($0.takeHook) }
        )
        let run = RunRequest(scenario.id, application: plan.application, reason: "backup on demand", dryRun: false)
        guard case .execution(let begun, _, _) = try await cluster.send(run.command).body else { throw .otherVersion }
        var follower = ExecutionFollower(cluster, isSilent: output.output == .json, isVerbose: false, in: environment)
        follower.showsVerdict = false
        let ended: ExecutionView = try await follower.follow(begun.id)
        if let failure = ended.failure(isSilent: true, in: environment) { throw failure }
        var taken: [Taken] = []
        for set in scenario.takenBackups {
            let steps: [StepID] = scenario.runbook.filter { $0.takenBackup == set }.map(\.id)
            guard let step = ended.steps.first(where: { steps.contains($0.id) && $0.state == .succeeded }) else {
                throw CommandFailure(.failed, "no backup of \(set) was taken: see holdfast executions show \(ended.id)")
            }
            taken.append(Taken(backup: set, summary: step.outputs["backup"].map { "took \($0)" } ?? "taken"))
        }
        try show(taken, in: environment)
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

extension Step {
    fileprivate var takenBackup: BackupName? {
        action.agentStep == .backupTake ? action.with["backup"]?.scalarText.map { BackupName($0) } : nil
    }
}

extension Scenario {
    fileprivate var takenBackups: [BackupName] { runbook.compactMap(\.takenBackup).unique }
}

extension Plan {
    /// Of those that do nothing but take backups, and take at least these, the one that takes the most.
    fileprivate func backupScenario(taking required: [BackupName]) throws(CommandFailure) -> Scenario {
        let found: [Scenario] = scenarios.filter { scenario in
            !scenario.movesRegion && !scenario.runbook.isEmpty && scenario.runbook.allSatisfy { $0.takenBackup != nil }
                && required.allSatisfy(scenario.takenBackups.contains)
        }
        if let chosen = found.max(by: { $0.takenBackups.count < $1.takenBackups.count }) { return chosen }
        guard !checkedBackups.isEmpty else {
            throw CommandFailure(
                .usage,
                "the plan of \(application) has no backups: see restore/cluster-backups.md in the guide"
            )
        }
        let names: [String] = (required.isEmpty ? checkedBackups : required).map(\.rawValue).sorted()
        throw CommandFailure(
            .usage,
            "no scenario takes all backups of \(application); put this under scenarios in its plan, and apply it:\n"
                + BackupScenario.lines(taking: names).joined(separator: "\n")
        )
    }
}
