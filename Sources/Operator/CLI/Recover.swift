import AgentFile
import ArgumentParser
import Client
import Domain
import FoundationEssentials
import OperatorAPI
import Ports
import Runbook
import Setup

/// `holdfast recover`. It is no ``StandaloneCommand``, because its plan is still in the backup.
struct RecoverCommand: RunnableCommand, Sendable {
    static let configuration = CommandConfiguration(
        commandName: "recover",
        abstract: "Rebuilds a lost server's data or Docker Compose applications on a blank server.",
        discussion: """
            It reads the plan from the newest backup, runs its restore scenario, takes a backup, and installs the \
            timer. Everything written since the restored backup is lost. After a failure or an interruption, the same \
            command continues. If the repository has several Compose projects, it recovers all, or those that you name.

            It needs root, restic or pgBackRest, and Docker with Compose or an empty database server, as on the old \
            server. For S3 without a sheet, set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. \
            It refuses a server that already has the application's containers or data: restore in place there.
            """
    )

    private struct Report: Encodable {
        struct Application: Encodable {
            let application: ApplicationID
            let plan: String
            let newestBackup: Timestamp
            /// Whether its timer is installed.
            let scheduled: Bool
        }

        let outcome: String = "done"
        let applications: [Application]
        let to: String
        let dryRun: Bool
    }

    @Argument(help: "The recovery sheet that init has written, or the repository as it was given to init.")
    var repository: String
    @Option(help: ArgumentHelp("Recover only this application of the repository. Repeatable.", valueName: "name"))
    var application: [String] = []
    @OptionGroup var password: RepositoryPassword
    @Option(
        help: ArgumentHelp(
            "After an attack: first roll the repository in S3 back to this time. Later versions of its objects are kept.",
            valueName: "time"
        )
    )
    var asOf: String?
    @Flag(help: "Keep this database server's configuration, instead of restoring the lost one's.")
    var keepConfiguration: Bool = false
    @Flag(help: "Only read the repository, and check that the packages are installed.") var dryRun: Bool = false
    @Option(help: ArgumentHelp("A time, the name of a backup, or latest.", valueName: "time"))
    var to: String = "latest"
    @Flag(help: "Confirm that the application is stopped on the old server, and stays stopped.")
    var sourceStopped: Bool = false
    @Option(
        name: .customLong("override"),
        help: ArgumentHelp("Safety checks (gates) to override, such as suspect-backup.", valueName: "gates")
    )
    var overrides: [OverrideArgument] = []
    @OptionGroup var output: OutputOptions

    var changesState: Bool { !dryRun }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) { throw .standaloneOnly }

    func run(opening open: @escaping StandaloneEngine.Open, in shell: CommandEnvironment)
        async throws(CommandFailure)
    {
        var logged: CommandEnvironment = shell
        if output.output == .json { logged.terminal = LogTerminal(shell.terminal) }
        let applications: [Report.Application] = try await recover(opening: open, in: logged).map { stored, files in
            Report.Application(
                application: files.plan.application,
                plan: files.paths.plan,
                newestBackup: stored.period.upperBound,
                scheduled: !SystemdTimer.plans(of: files.plan.application).isEmpty
            )
        }
        try output.show(Report(applications: applications, to: to, dryRun: dryRun), in: shell, as: [])
    }

    private func recover(opening open: @escaping StandaloneEngine.Open, in shell: CommandEnvironment)
        async throws(CommandFailure) -> [RepositorySearch.Found]
    {
        if dryRun, asOf != nil {
            throw CommandFailure(.usage, "--as-of changes the repository; remove it or --dry-run")
        }
        let sheet: RecoverySheet = try await readSheet(in: shell)
        let environment: CommandEnvironment = sheet.environment(from: shell)
        if !dryRun { try await confirmStopped(in: environment) }
        let search = RepositorySearch(sheet: sheet, environment: environment)
        if let asOf { try await RepositoryRollback(search: search).run(to: asOf) }
        let all: [RepositorySearch.Found] = try await search.run(for: application.map { ApplicationID($0) })
        for (stored, files) in all {
            try await BlankServer(for: files, on: try environment.requireHost()).requirePackages()
            guard dryRun else { continue }
            let newest: String = stored.period.upperBound.text
            environment.print(
                StyledText("\(sheet.location) has the plan of \(files.plan.application), and a backup of \(newest)")
            )
        }
        if dryRun { return all }
        var pending: [RepositorySearch.Found] = all.filter { all.count == 1 || !$0.files.paths.isRecovered }
        for name in all.map(\.files.plan.application)
        where !pending.contains(where: { $0.files.plan.application == name }) {
            environment.print(StyledText("\(name) is already on this server"))
        }
        var failures: [String] = []
        // Each application serves before the first backup of any, and none waits for the repair of another.
        for isRestoring in [true, false] {
            for (stored, files) in pending {
                do throws(CommandFailure) {
                    try await isRestoring
                        ? restore(stored, files, by: sheet, opening: open, in: environment)
                        : resumeBackups(of: files, in: environment)
                } catch {
                    if all.count == 1 || Task.isCancelled { throw error }
                    environment.warn("\(files.plan.application): \(error.message)")
                    failures.append(files.plan.application.rawValue)
                    pending.removeAll { $0.files.plan.application == files.plan.application }
                }
            }
        }
        guard failures.isEmpty else {
            throw CommandFailure(
                .failed,
                "the recovery of \(failures.joined(separator: ", ")) is not finished; see above, and repeat this command"
            )
        }
        return all
    }

    private func restore(
        _ stored: StoredApplication,
        _ files: RecoveredFiles,
        by sheet: RecoverySheet,
        opening open: @escaping StandaloneEngine.Open,
        in environment: CommandEnvironment
    ) async throws(CommandFailure) {
        let server = BlankServer(for: files, on: try environment.requireHost())
        let isNew: Bool = !TextFile.exists(files.paths.recovery)
        if isNew {
            try await requireBlank(stored, server)
            if let path = files.conflicts.first {
                throw CommandFailure(.refused, "\(path) exists with other contents; move it away")
            }
        }
        // The operator may have corrected one since the last attempt.
        for path in files.conflicts {
            environment.warn("keeping the existing \(path); to replace it, delete it and repeat this command")
        }
        try files.writeMissing()
        if isNew {
            let archive: RecoveredArchive? =
                server.needsArchive
                ? try await RecoveredArchive(at: sheet.repository, password: sheet.password, in: environment) : nil
            if !keepConfiguration {
                for change in try await server.restoreConfiguration() { environment.print(StyledText(change)) }
            }
            for change in try await server.prepare(with: archive) { environment.print(StyledText(change)) }
            let host: any StandaloneHost = try environment.requireHost()
            var journal: Data? = stored.journal
            if journal == nil { journal = await archive?.journal(of: files.plan.application, on: host) }
            if let journal, await host.adoptJournal(journal, files.paths) {
                environment.print(StyledText("restored the journal"))
            }
        }
        guard let command = try? RunCommand.parse([files.paths.plan, "restore"]) else { throw .standaloneOnly }
        let session = try StandaloneSession(command, files.paths.plan, open, environment)
        do throws(CommandFailure) {
            try await session.run { () async throws(CommandFailure) in
                try await restore(stored, on: server, by: command, in: session)
            }
        } catch {
            var failure: CommandFailure = error
            failure.message += "\nto finish the recovery and resume the backups, repeat the recover command"
            throw failure
        }
        environment.print(
            StyledText("\(files.plan.application) is restored. Point its DNS records to this server.", .good)
        )
        try sheet.write(for: stored.isCompose ? sheet.application : files.plan.application, session.paths)
    }

    private func readSheet(in environment: CommandEnvironment) async throws(CommandFailure) -> RecoverySheet {
        if TextFile.exists(repository), !TextFile.exists("\(repository)/.") {
            return try RecoverySheet(reading: repository).preferringKey(in: environment.variables)
        }
        guard repository.hasPrefix("/") || repository.contains(":") else {
            throw CommandFailure(
                .usage,
                "name a recovery sheet, or write the repository as an absolute path, or like s3:s3.amazonaws.com/BUCKET/PATH"
            )
        }
        return RecoverySheet(
            repository: repository,
            password: try await password.read(in: environment),
            variables: environment.variables
        )
    }

    private func confirmStopped(in environment: CommandEnvironment) async throws(CommandFailure) {
        if sourceStopped { return }
        let risk: String = "if the old server still runs the application, both will accept writes and run jobs"
        if let prompts = Prompts(in: environment, output) {
            environment.warn(risk)
            if try await prompts.confirms("Is it stopped there, and will it stay stopped?") { return }
        }
        throw CommandFailure(.refused, "\(risk); stop it there, then add --source-stopped")
    }

    private func requireBlank(_ stored: StoredApplication, _ server: BlankServer) async throws(CommandFailure) {
        let existing: [String] = stored.existing + (try await server.existing())
        if existing.isEmpty { return }
        let remedy: String = "use a blank server, or restore in place with holdfast run"
        throw CommandFailure(.refused, "this server already has \(existing.joined(separator: ", ")); \(remedy)")
    }

    /// Starts or resumes the scenario, unless an earlier attempt has completed it.
    private func restore(
        _ stored: StoredApplication,
        on server: BlankServer,
        by command: RunCommand,
        in session: StandaloneSession
    )
        async throws(CommandFailure)
    {
        let state: StandaloneState = try await session.applyPlan()
        let progress: String? = try? TextFile.read(session.paths.recovery)
        if progress == Self.restored + to { return }
        if let progress, progress.hasPrefix(Self.restored) {
            throw CommandFailure(
                .refused,
                "the application is already \(progress); repeat that --to, and then use holdfast run for another"
            )
        }
        let own: Execution? = state.lastExecution?.id.rawValue == progress ? state.lastExecution : nil
        if own?.ending?.isComplete == true {
            RunResult(session: session, options: command.answers).forgetPending()
        } else {
            let open: Execution? = own?.ending == nil ? own : nil
            let begun: [StepProgress] = open?.state.steps.filter { $0.attempt > 0 } ?? []
            if !begun.contains(where: { $0.step.action.backupAction == .switchOver }) {
                try await requireBlank(stored, server)
            }
            let id: ExecutionID =
                state.openExecution.flatMap { $0.state.header.kind == .drill ? nil : $0.id } ?? state.nextExecution
            try TextFile.replace(session.paths.recovery, with: id.rawValue, .ownerOnly)
            var options: RunOptions = command.answers
            for halt in open?.halts ?? [] where halt.mayTryAgain && halt.step.action.backupAction != nil {
                options.retry.append(RunOptions.Steps(argument: halt.step.id.rawValue))
            }
            // A blank server has nothing to lose, whichever backup is chosen, and however long its restore takes.
            let age: Duration = session.environment.now - stored.period.lowerBound
            let loss: Duration = LossLimit.offer(for: age + .seconds(86_400))
            try await StandaloneRun(
                session: session,
                job: .scenario(command.scenario, restoreOnly: false),
                options: options,
                reason: "recovery on a blank server",
                inputs: ["to": to],
                acceptedLoss: max(loss, open?.state.header.order?.acceptedLoss ?? .zero),
                overrides: overrides.flatMap(\.gates),
                isOnBlankServer: true
            ).run(follow: true)
        }
        try TextFile.replace(session.paths.recovery, with: Self.restored + to, .ownerOnly)
    }

    private func resumeBackups(of files: RecoveredFiles, in environment: CommandEnvironment)
        async throws(CommandFailure)
    {
        let home: RegionID? = files.plan.home
        guard let home else { throw CommandFailure(.failed, "\(files.paths.plan) has no active region; add one") }
        let backups = try ServerBackups(files.paths, in: environment)
        environment.print(StyledText("taking this server's first backup"))
        let remedy: String = "correct that, and repeat this command; it will not restore again"
        for name in files.takenNames {
            guard files.restoredNames.contains(name) else {
                environment.warn("the backups \(name) are not restored, and fail until you take them over")
                continue
            }
            _ = try await backups.take(name, in: home, option: "--take-over", remedy: remedy)
        }
        let isScheduled: Bool = await backups.installTimer()
        try? FileManager.default.removeItem(atPath: files.paths.recovery)
        if isScheduled { return environment.print(StyledText("Backups and drills are scheduled.")) }
        environment.print(
            StyledText(
                "Nothing is scheduled yet. Next: holdfast schedule install \(ShellText.word(files.paths.plan))",
                .strong
            )
        )
    }

    private static let restored: String = "restored to "
}

extension StandalonePaths {
    /// Exists until a recovery is finished. It names the execution, and then says that the restore is complete.
    var recovery: String { "\(state)/recovery" }
    fileprivate var isRecovered: Bool { TextFile.exists(sheet) && !TextFile.exists(recovery) }
}
