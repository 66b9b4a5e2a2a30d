import AgentFile
import Client
import Cryptography
import Domain
import FoundationEssentials
import PlanFile
import Ports
import Reports

/// `holdfast init --repository`: writes a standalone plan for this server, and takes, tests and schedules its backups.
struct BackupInit {
    private struct Report: Encodable {
        var outcome: String
        var plan: String
        var backups: [String]
        /// The files that a recovery on another server needs.
        var keep: [String]
        var next: [String]
        var warnings: [String]
        /// Whether any second can be restored.
        var pointInTime: Bool
        /// `passed` or `failed`; `nil` if none has run.
        var drill: String?
        var scheduled: Bool
        /// Only with Compose.
        var contents: [ComposeSurvey.Item]?
        var downtime: String?
        /// The command that recovers on a blank server; `nil` for a hosted database.
        var recover: String?
        /// The file that replaces all of ``keep`` for that command.
        var sheet: String?
        /// For each repository, whether this host could destroy it.
        var protection: [String] = []
    }

    /// What has been set up, for the report.
    private struct Progress {
        var kept: [String] = []
        var downtime: String?
        var protection: [String] = []
        var archive: PgBackRestSetUp?
        /// Why there is no ``archive``.
        var obstacle: ArchivingObstacle?
        var drill: HostAnswer?
        var isScheduled: Bool = false
    }

    let command: InitCommand
    let repository: String
    let environment: CommandEnvironment

    func run() async throws(CommandFailure) {
        try command.validateServerBackups()
        try BackupSettings(command.backups).validate(repository: repository)
        let host: any StandaloneHost = try environment.requireHost()
        let found: FoundDatabase = try await FoundDatabase.find(for: command, on: host)
        var project: FoundProject? = try await FoundProject.find(for: command, on: host)
        let settings: BackupSettings = try BackupSettings(command.backups, for: project)
        var sharedPassword: String?
        if let definition = project?.definition {
            sharedPassword = try await HostProjects(for: command, on: host).password(
                of: repository,
                besides: definition
            )
            project?.sharesRepository = sharedPassword != nil || command.docker.all
        }
        if command.docker.dryRun || command.output.output == .text {
            try project?.show(as: command.output, in: environment)
        }
        if command.docker.dryRun { return }
        try await project?.chooseCheck(web: command.answers.settings.web, text: command.docker.contains, interview)
        var outline: BackupOutline = try BackupOutline(command, settings, found, project)
        guard !TextFile.exists(outline.paths.moved) else {
            throw CommandFailure(
                .refused,
                "a cluster has taken over \(outline.application); set up backups in its agent.yaml"
            )
        }
        let local: String = String(repository.trimmingPrefix("local:"))
        if outline.paths.isInCheckout, local.hasPrefix("\(outline.paths.directory)/"),
            !TextFile.exists(outline.paths.commands)
        {
            throw CommandFailure(
                .usage,
                "--repository: git clean would delete \(local); choose a directory outside the checkout"
            )
        }
        var done: Progress = try await chooseMethod(outline, found)
        outline.usesPgBackRest = done.archive != nil
        if let (engine, server) = found.other {
            outline.method = await ServerMethod(of: engine, server, paths: outline.paths, for: self)
        }
        if project == nil, done.archive == nil || !outline.directories.isEmpty {
            _ = try await FoundDatabase.call(["need_restic"], on: host)
        }
        let files: [BackupOutline.File] = try outline.files(for: repository, variables: environment.variables)
        for file in files where file.conflicts {
            let remedy: String = "move it away, or choose another --application or --dir"
            throw CommandFailure(.refused, "\(file.path) exists with other contents; \(remedy)")
        }
        if project != nil, interview.isAsking { try await confirm(settings) }
        // Until there is a backup, a failure removes them, so that the command can be repeated with other options.
        var provisional: [String] = []
        defer { for path in provisional { try? FileManager.default.removeItem(atPath: path) } }
        try? FileManager.default.createDirectory(atPath: outline.paths.directory, withIntermediateDirectories: true)
        try? FileManager.default.createDirectory(
            atPath: outline.secrets,
            withIntermediateDirectories: true,
            attributes: [.posixPermissions: 0o700]
        )
        // The password always stays: a repository may already be encrypted with it.
        let password: String = outline.path("password")
        if !TextFile.exists(password) { try create(password, "\(sharedPassword ?? RepositoryPassword.generate())\n") }
        for file in files where !TextFile.exists(file.path) {
            try create(file.path, file.text)
            provisional.append(file.path)
        }
        try await prepare(outline, found, on: host)
        let backups = try ServerBackups(outline.paths, in: environment)
        if let archive = done.archive {
            let secret: String = try TextFile.read(password).trimming(while: \.isWhitespace)
            if try await archive.writeConfiguration(password: secret) { provisional.append(archive.configurationFile) }
            try await archive.createStanza()
        }
        // The correction may change the databases, and with them the default name of the password file.
        let naming: String = project == nil ? " with --application \(outline.application)" : ""
        let remedy: String = "correct that, and run this command again\(naming); it uses the password in \(password)"
        for set in outline.sets {
            var archive: PgBackRestSetUp? = set == "main" ? done.archive : nil
            do throws(CommandFailure) {
                if archive?.needsRestart == true { progress("restarting PostgreSQL to archive its WAL") }
                try await archive?.startArchiving()
                // Its WAL continues earlier backups, and a new server needs it to take them over.
                if archive?.isEstablished == true { archive = nil }
                progress("taking the backup \(set)")
                let taken: (downtime: String?, protection: [String]) = try await backups.take(
                    set,
                    in: BackupOutline.region,
                    option: "--init",
                    remedy: remedy
                )
                (done.downtime, done.protection) = (taken.downtime, (done.protection + taken.protection).unique)
            } catch {
                if let (isUndone, notice) = await archive?.undo() {
                    if !isUndone { provisional = [] }
                    if let notice { environment.warn(notice) }
                }
                throw error
            }
            provisional = []
        }
        if let downtime = done.downtime { progress("requests waited for \(downtime)") }
        if found.engine != .hosted {
            let secret: String = try TextFile.read(password).trimming(while: \.isWhitespace)
            try RecoverySheet(
                repository: repository,
                password: secret,
                variables: environment.variables,
                savedKey: outline.path("s3")
            )
            .write(for: project?.sharesRepository == true ? nil : outline.application, outline.paths)
        }
        if !command.backups.backupOnly {
            // That of a Compose application starts all its services, and is left to the timer.
            if project == nil {
                progress("testing a restore")
                done.drill = await backups.drill(BackupOutline.drill)
            }
            done.isScheduled = await backups.installTimer()
        }
        let settingFiles: [String] = try command.backups.engineSettings.filter { $0.key.hasSuffix("_file") }.values
            .sorted()
        let logins: [String?] =
            [outline.path("s3"), command.backups.dsnFile, done.archive?.configurationFile] + settingFiles
        done.kept = [password]
        // The backup of a Compose application includes its plan.
        done.kept += files.map(\.path).filter { project == nil || !$0.hasSuffix(".yaml") }
        for case let path? in logins where TextFile.exists(path) { done.kept.append(path.asAbsolutePath) }
        try report(outline, found, done)
    }

    private func chooseMethod(_ outline: BackupOutline, _ found: FoundDatabase) async throws(CommandFailure) -> Progress
    {
        var chosen = Progress()
        switch try await PgBackRestSetUp.choose(for: self, outline, found) {
        case .success(let archive)?: chosen.archive = archive
        case .failure(let obstacle)?: chosen.obstacle = obstacle
        case nil: break
        }
        guard found.engine == .postgres, chosen.archive == nil, outline.database == nil else { return chosen }
        let cause: String = chosen.obstacle.map { "; the whole server cannot be backed up, because \($0.text)" } ?? ""
        throw CommandFailure(.usage, "add --database with one of: \(found.databases.joined(separator: ", "))\(cause)")
    }

    /// Whether the operator allows one restart of the database.
    func mayRestart() async -> Bool {
        guard !command.backups.restart, interview.isAsking else { return command.backups.restart }
        environment.terminal.write(
            "Point-in-time recovery needs one restart of the database, which disconnects its clients. Restart it now? [yes/no]: "
        )
        return ["y", "yes"].contains(await environment.typedLine()?.lowercased())
    }

    private func create(_ path: String, _ text: String) throws(CommandFailure) {
        try CommandFailure.wrapping { () throws(CryptographyError) in try PEMFile.create(path, text, access: .ownerOnly)
        }
    }

    private func prepare(_ outline: BackupOutline, _ found: FoundDatabase, on host: any StandaloneHost)
        async throws(CommandFailure)
    {
        guard let plan = PlanFile().parse(text: outline.planText, fileName: outline.paths.plan).plan else {
            throw CommandFailure(.failed, "these options give an invalid plan; check --application and --alerts")
        }
        try host.writeAgentFile(of: BackupOutline.region, plan, outline.paths)
        for change in try await outline.method?.prepare(on: host) ?? [] { progress(change) }
        guard found.engine == .postgres, command.backups.dsnFile == nil else { return }
        let change: FoundDatabase = try await FoundDatabase.call(["add_monitoring_role"] + found["data"], on: host)
        for role in change["role"] { progress("created the PostgreSQL role \(role), a member of pg_monitor") }
    }

    private var interview: Interview {
        Interview(
            environment: environment,
            isAsking: environment.terminal.isInteractive && command.output.output == .text
        )
    }

    private func confirm(_ settings: BackupSettings) async throws(CommandFailure) {
        environment.terminal.write("Take a backup now, and then \(settings.schedule)? [yes/no]: ")
        let answer: String = await environment.typedLine() ?? ""
        guard ["y", "yes"].contains(answer.lowercased()) else {
            throw CommandFailure(.failed, "stopped: nothing was written")
        }
    }

    private func cautions(_ outline: BackupOutline, _ project: FoundProject) -> [String] {
        // As text, those of the survey have been shown already.
        var warnings: [String] = command.output.output == .text ? [] : project.survey.warnings
        if project.definition.checks?.first?.contains == nil {
            warnings.append(
                "drills read no page with your data: add a url with contains to compose.checks in \(outline.paths.commands)"
            )
        }
        let parts: [Substring] = outline.paths.directory.split(separator: "/")
        let ancestors: [String] = parts.indices.map { "/\(parts[...$0].joined(separator: "/"))" }
        let secrets: [String] = ["password", "s3", "alerts.url", "heartbeat.url", "commands.yaml"].filter {
            TextFile.exists("\(outline.paths.directory)/\(outline.application).\($0)")
        }
        let names: String = secrets.map { "\(outline.application).\($0)" }.joined(separator: ", ")
        if let shared = ancestors.first(where: project.survey.sharedPaths.contains) {
            warnings.append(
                "the mount or build context \(shared) now holds secrets: add \(names) and .holdfast to .dockerignore, and let no web server serve them"
            )
        }
        return warnings
    }

    private func progress(_ text: String) { if command.output.output == .text { environment.print(StyledText(text)) } }

    private func report(_ outline: BackupOutline, _ found: FoundDatabase, _ done: Progress) throws(CommandFailure) {
        let (kept, isScheduled, hasPassed): ([String], Bool, Bool?) = (
            done.kept.unique, done.isScheduled, done.drill?.hasSucceeded
        )
        let plan: String = command.dir == nil ? outline.paths.planName : ShellText.word(outline.paths.plan)
        var next: [String] = hasPassed == true ? [] : ["holdfast drill run \(plan) \(BackupOutline.drill)"]
        if !isScheduled { next.append("holdfast schedule install \(plan)") }
        var warnings: [String] = outline.project.map { cautions(outline, $0) } ?? []
        if outline.paths.isInCheckout, outline.secrets == outline.paths.directory {
            warnings.append(
                "the password is in a Git checkout: add \(outline.application).* to .gitignore, and keep a copy"
            )
        } else if outline.paths.isInCheckout, repository.contains(#/://[^/]*:[^/]*@/#) {
            warnings.append("\(outline.paths.commands) has the login of the repository: add it to .gitignore")
        }
        if outline.project == nil, found.engine == nil {
            warnings.append("no running database was found, so only files are backed up")
        }
        let others: [String] = found.databases.filter { $0 != outline.database }
        if let obstacle = done.obstacle { warnings.append(obstacle.warning(for: outline.paths)) }
        if let warning = outline.method?.warning { warnings.append(warning) }
        if outline.database != nil, done.archive == nil, !others.isEmpty {
            warnings.append("these databases are not backed up: \(others.joined(separator: ", "))")
        }
        if outline.project == nil, command.answers.settings.job.isEmpty { warnings.append(BackupSettings.noJobWarning) }
        if command.answers.settings.alerts == nil, command.backups.heartbeat == nil {
            warnings.append("no one is paged if a backup fails: fill in communications at the end of \(plan)")
        }
        let location: String = repository.replacing(#/://.*@/#, with: "://")
        var lines: [StyledText] = [StyledText("The first backup is in \(location).", .good)]
        if hasPassed == true { lines.append(StyledText("Its restore has passed a drill.", .good)) }
        lines += done.protection.map { StyledText("\($0.asSentence).") }
        var schedule: String = outline.settings.schedule
        let archiving: String? =
            done.archive.map { "PostgreSQL archives its WAL at least every \($0.archivingInterval.text)" }
            ?? (outline.method?.hasLog == true ? "The database's log is archived \(schedule)" : nil)
        if let archiving {
            schedule = outline.directories.isEmpty ? "every day" : "every day (of files \(schedule))"
            lines.append(StyledText("\(archiving). To restore the whole server to any second:"))
            lines.append(StyledText("  holdfast restore \(plan) --to TIME", .strong))
        }
        let hasLog: Bool = outline.project?.survey.hasLog == true && outline.settings.every < .seconds(3600)
        if hasLog {
            lines.append(StyledText("To restore its databases to any second of the last day:"))
            lines.append(StyledText("  holdfast restore \(plan) --to TIME", .strong))
        }
        let timer: String =
            isScheduled
            ? "A timer takes a backup \(schedule)." : "Once it is installed, a timer takes a backup \(schedule)."
        lines.append(StyledText(next.isEmpty ? timer : "\(timer) Next:"))
        lines += next.map { StyledText("  \($0)", .strong) }
        var view: Report = Report(
            outcome: hasPassed == false ? "failed" : "done",
            plan: outline.paths.plan,
            backups: outline.sets,
            keep: kept,
            next: next,
            warnings: warnings,
            pointInTime: archiving != nil || hasLog,
            drill: hasPassed.map { $0 ? "passed" : "failed" },
            scheduled: isScheduled
        )
        if let project = outline.project { (view.contents, view.downtime) = (project.survey.items, done.downtime) }
        view.protection = done.protection
        if found.engine == .hosted {
            lines.append(StyledText("Keep copies of these files off this server. \(BackupSettings.keepNotice)"))
            lines += kept.map { StyledText("  \($0)") }
        } else {
            let masked: String = repository.replacing(#/://[^:@]*:.*@/#, with: "://USER:PASSWORD@")
            let recover: String =
                "holdfast recover \(ShellText.word(masked)) --password-file \(outline.application).password"
            (view.recover, view.sheet) = (recover, outline.paths.sheet)
            lines.append(StyledText("Keep a copy of this recovery sheet off this server. \(BackupSettings.keepNotice)"))
            lines.append(StyledText("  \(outline.paths.sheet)", .strong))
            lines.append(
                StyledText(
                    "It recovers \(outline.project?.sharesRepository == true ? "all projects of this repository " : "")on a blank server:"
                )
            )
            lines.append(StyledText("  holdfast recover \(StandalonePaths.sheetName)", .strong))
        }
        let failure: String? = done.drill.flatMap {
            $0.hasSucceeded ? nil : $0.lines.suffix(12).joined(separator: "\n")
        }
        if let failure { view.warnings.append(failure) }
        try command.output.show(view, in: environment, as: lines)
        if command.output.output == .text { warnings.forEach(environment.warn) }
        guard let failure else { return }
        let error = CommandFailure(.failed, "the backup is taken, but its drill failed:\n\(failure)")
        throw command.output.output == .text ? error : error.alreadyShown
    }
}
