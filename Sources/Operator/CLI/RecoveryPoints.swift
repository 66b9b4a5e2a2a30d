import ArgumentParser
import Client
import Domain
import OperatorAPI
import Reports
import Runbook

/// `holdfast recovery-points`.
struct RecoveryPointsCommand: StandaloneCommand {
    static let configuration = CommandConfiguration(
        commandName: "recovery-points",
        abstract: "Lists the backups and time ranges that can be restored in each region.",
        discussion: """
            Use it before a restore. It shows what the plan's backup checks have last found, and when each backup was \
            last restored successfully. Pass a backup or a time to holdfast restore --to.
            """
    )

    @Argument(help: "The application, or a plan file; by default all.") var application: ApplicationID?
    @OptionGroup var connection: ConnectionOptions
    @OptionGroup var output: OutputOptions
    @OptionGroup(title: "Standalone") var standalone: StandaloneOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        try await list(application, in: environment)
    }

    private func list(_ application: ApplicationID?, in environment: CommandEnvironment) async throws(CommandFailure) {
        let sets = try await connection.cluster(in: environment).ask(.recoveryPoints(application))
        try output.show(sets, in: environment, as: RecoveryPointText.lines(sets, TimeText(now: environment.now)))
    }

    var subject: ApplicationID? { application }
    var onlyReads: Bool { true }

    func run(standalone session: StandaloneSession) async throws(CommandFailure) {
        let plan: Plan = try await session.applyPlan().plan
        try await session.startAgents(awaiting: plan.checks.filter(\.isAboutBackups), in: plan.regions.map(\.id))
        try await list(plan.application, in: session.environment)
    }
}
