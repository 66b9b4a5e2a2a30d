import ArgumentParser
import Client
import Domain
import OperatorAPI
import Runbook

/// `holdfast restore`.
struct RestoreCommand: EverydayCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Restores an application's data to an earlier time.",
        discussion: """
            It first shows what it would replace and lose, and asks on a terminal. The backup is restored beside \
            production and verified before anything is replaced. holdfast undo puts the previous data back.

            holdfast recovery-points lists the times that can be restored. After an interruption, repeat the command.
            """
    )

    @Argument(help: "The application, or a plan file; by default the only one.") var application: ApplicationID?
    @Option(
        help: ArgumentHelp(
            "A time such as '5 minutes ago' or 2026-11-23T08:15Z, a backup, or latest.",
            valueName: "time"
        )
    )
    var to: String
    @Flag(help: "Restore and verify a copy, print how to connect to it, and leave production as it is.")
    var restoreOnly: Bool = false
    @Option(
        name: .customLong("override"),
        help: ArgumentHelp("Safety checks (gates) and findings to override, separated by commas.", valueName: "gates")
    )
    var overrides: [OverrideArgument] = []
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
        let run: RunRequest = try request(in: try await plan(on: cluster))
        try await output.run(run.command, on: cluster, following: true, isVerbose: detail.verbose, in: environment) {
            resolved async throws(CommandFailure) in
            let timed: RunRequest = RunRequest(resolved) ?? run
            return try await replacement.confirmed(question(about: run), on: cluster, output, environment) {
                isDryRun,
                loss in
                var request: RunRequest = timed
                (request.dryRun, request.acceptedLoss) = (isDryRun, loss)
                return request.command
            }
        }
    }

    func run(standalone session: StandaloneSession) async throws(CommandFailure) {
        let run: RunRequest = try request(in: session.plan)
        try await StandaloneRun(
            session: session,
            job: .scenario(run.scenario, restoreOnly: restoreOnly),
            options: answers,
            reason: run.reason,
            inputs: run.inputs,
            acceptedLoss: run.acceptedLoss,
            overrides: run.overrides,
            isDryRun: run.dryRun,
            isVerbose: detail.verbose,
            question: question(about: run)
        ).run(follow: true)
    }

    private func question(about run: RunRequest) -> String? {
        restoreOnly || replacement.yes ? nil : "Replace the data of \(run.application)?"
    }

    private func request(in plan: Plan) throws(CommandFailure) -> RunRequest {
        let scenario: Scenario = try plan.restoreScenario()
        var run = RunRequest(
            scenario.id,
            application: plan.application,
            reason: replacement.reason,
            dryRun: replacement.dryRun
        )
        for input in scenario.recoveryTargets { run.inputs[input.rawValue] = to }
        (run.restoreOnly, run.overrides) = (restoreOnly, overrides.flatMap(\.gates))
        run.acceptedLoss = replacement.acceptLoss?.duration
        return run
    }
}

extension Scenario {
    /// The inputs that say which data it restores.
    fileprivate var recoveryTargets: [InputID] {
        (inputs ?? []).filter { !backups(restoredTo: $0.id).isEmpty || restores != nil && $0.type == .time }.map(\.id)
    }
}

extension Plan {
    fileprivate func restoreScenario() throws(CommandFailure) -> Scenario {
        let found: [Scenario] = scenarios.filter { scenario in
            !scenario.movesRegion && !scenario.recoveryTargets.isEmpty
                && !scenario.runbook.allSatisfy(\.action.sparesProduction)
        }
        if let chosen = found.count == 1 ? found.first : found.first(where: { $0.id == "restore" }) { return chosen }
        guard !found.isEmpty else {
            throw CommandFailure(
                .usage,
                "the plan of \(application) has no scenario that restores its data to a chosen time: see restore/workflow.md in the guide"
            )
        }
        let names: String = found.map(\.id.rawValue).joined(separator: ", ")
        throw CommandFailure(
            .usage,
            "several scenarios restore \(application): choose among \(names) with holdfast run"
        )
    }
}
