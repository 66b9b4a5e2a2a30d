import ArgumentParser
import Client
import Domain
import OperatorAPI
import Runbook

/// `holdfast drill restore`, and `holdfast drill` alone.
struct DrillRestoreCommand: EverydayCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Restores the newest backups into a temporary copy, verifies that, and removes it.",
        discussion: "It runs the plan's drill that does so. Production is not changed."
    )

    @Argument(help: "The application, or a plan file; by default the only one.") var application: ApplicationID?
    @OptionGroup var detail: DetailOptions
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions
    @OptionGroup(title: "Standalone") var standalone: StandaloneOptions
    @OptionGroup(title: "Standalone") var answers: RunOptions

    var subject: ApplicationID? { application }
    var changesState: Bool { true }
    var preemptsDrills: Bool { true }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        guard !answers.isUsed else { throw .standaloneOnly }
        let cluster: Cluster = try connection.cluster(in: environment)
        let plan: Plan = try await plan(on: cluster)
        let drill: DrillID = try plan.restoreDrill()
        // The schedule starts it after the first backup.
        let running: ExecutionView? = try await cluster.ask(.executions).last {
            $0.application == plan.application && $0.drill == drill && $0.state != .ended
        }
        if let running {
            environment.complain("note", "the drill is already running as \(running.id)", .faint)
            return try await ExecutionFollower(
                cluster,
                isSilent: output.output == .json,
                isVerbose: detail.verbose,
                in: environment
            )
            .report(running.id, isInProgress: true)
        }
        let command: OperatorCommand = .drill(
            drill,
            application: plan.application,
            reason: StandaloneRun.noReason,
            accepting: nil
        )
        try await output.run(command, on: cluster, following: true, isVerbose: detail.verbose, in: environment)
    }

    func run(standalone session: StandaloneSession) async throws(CommandFailure) {
        try await StandaloneRun(
            session: session,
            job: .drill(try session.plan.restoreDrill()),
            options: answers,
            reason: StandaloneRun.noReason,
            isVerbose: detail.verbose
        ).run(follow: true)
    }
}

extension Plan {
    fileprivate func restoreDrill() throws(CommandFailure) -> DrillID {
        let found: [Drill] = drills.filter { drill in
            runsUnattended(drill)
                && scenario(drill.scenario)?.runbook.contains { $0.action.backupAction != nil } == true
        }
        if found.count == 1 { return found[0].id }
        let problem: String =
            found.isEmpty ? "no drill that only tests its backups" : "several drills that test its backups"
        throw CommandFailure(
            .usage,
            "\(application) has \(problem): see holdfast drill list, and choose one with holdfast drill run"
        )
    }
}
