import ArgumentParser
import Client
import Domain
import OperatorAPI
import Runbook
import Setup

/// `holdfast restore`.
struct RestoreCommand: EverydayCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Restores an application's data to an earlier time.",
        discussion: """
            It first shows what it would replace and lose, and asks on a terminal. The backup is restored beside \
            production and verified before anything is replaced. holdfast undo puts the previous data back.

            With --file, --table or --service, it replaces only that, and the rest keeps running.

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
    @Option(help: ArgumentHelp("Restore only this file or directory.", valueName: "path")) var file: String?
    @Option(help: ArgumentHelp("Restore only this table of PostgreSQL.", valueName: "[database.][schema.]table"))
    var table: String?
    @Option(help: ArgumentHelp("Restore only this Compose service, with its volumes and image.", valueName: "name"))
    var service: String?
    @Option(
        help: ArgumentHelp("The backups that have that file, table or service, if several could.", valueName: "name")
    )
    var from: String?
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

    private var part: RestorePart? {
        file.map { .file($0.asAbsolutePath) } ?? table.map { .table($0) } ?? service.map { .service($0) }
    }

    func validate() throws {
        let names: [String] = [file, table, service].compactMap(\.self)
        if names.count > 1 { throw ValidationError("restore --file, --table and --service one after the other") }
        if names == [""] {
            throw ValidationError("--file, --table or --service is empty; check for an unset shell variable")
        }
        if from != nil, part == nil { throw ValidationError("--from needs --file, --table or --service") }
    }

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
        var run: RunRequest = try request(in: session.plan)
        if let part, run.backup == nil { run.backup = try await backups(with: part, session) }
        try await StandaloneRun(
            session: session,
            job: part.map { .part($0, of: run.backup, run.scenario, restoreOnly: restoreOnly) }
                ?? .scenario(run.scenario, restoreOnly: restoreOnly),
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

    /// `nil` if several may have it.
    private func backups(with part: RestorePart, _ session: StandaloneSession) async throws(CommandFailure)
        -> BackupName?
    {
        let region: RegionID = try await session.applyPlan().active
        let sets: [LocalBackupSet] = try session.backups(in: region).filter { $0.mayHave(part) }
        guard !sets.isEmpty else {
            let remedy: String = "to take it from a restored copy, use --restore-only without --\(part.kind)"
            let kind: String =
                switch part {
                case .file: "of a directory with that path"
                case .table: "of PostgreSQL on this host"
                case .service: "of a Compose project"
                }
            throw CommandFailure(
                .usage,
                "\(part) cannot be restored alone, because \(session.plan.application) has no backups \(kind); \(remedy)"
            )
        }
        return sets.count == 1 ? sets.first?.name : nil
    }

    private func question(about run: RunRequest) -> String? {
        restoreOnly || replacement.yes ? nil : "Replace \(part?.description ?? "the data") of \(run.application)?"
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
        (run.part, run.backup) = (part, from.map { BackupName($0) })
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
