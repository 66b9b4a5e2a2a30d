import Client
import Cryptography
import Domain
import FoundationEssentials
import PlanFile
import Ports

/// `holdfast init --repository`: writes a standalone plan for this server, and takes its first backups.
struct BackupInit {
    private struct Report: Encodable {
        var outcome: String = "done"
        var plan: String
        var backups: [String]
        /// The files that a recovery on another server needs.
        var keep: [String]
        var next: [String]
        var warnings: [String]
    }

    let command: InitCommand
    let repository: String
    let environment: CommandEnvironment

    func run() async throws(CommandFailure) {
        try command.validateServerBackups()
        let settings: BackupSettings = try BackupSettings(command.backups)
        try settings.validate(repository: repository)
        let host: any StandaloneHost = try environment.requireHost()
        let found: FoundDatabase = try await FoundDatabase.find(for: command, on: host)
        let outline: BackupOutline = try BackupOutline(command, settings, found)
        guard !TextFile.exists(outline.paths.moved) else {
            throw CommandFailure(
                .refused,
                "a cluster has taken over \(outline.application); set up backups in its agent.yaml"
            )
        }
        let files: [BackupOutline.File] = try outline.files(for: repository, variables: environment.variables)
        for file in files where TextFile.exists(file.path) && (try? TextFile.read(file.path)) != file.text {
            let remedy: String = "move it away, or choose another --application or --dir"
            throw CommandFailure(.refused, "\(file.path) exists with other contents; \(remedy)")
        }
        // Until there is a backup, a failure removes them, so that the command can be repeated with other options.
        var provisional: [String] = []
        defer { for path in provisional { try? FileManager.default.removeItem(atPath: path) } }
        try? FileManager.default.createDirectory(atPath: outline.paths.directory, withIntermediateDirectories: true)
        // The password always stays: a repository may already be encrypted with it.
        let password: String = outline.path("password")
        if !TextFile.exists(password) { try create(password, "\(PostgresSetUp.newPassword())\n") }
        for file in files where !TextFile.exists(file.path) {
            try create(file.path, file.text)
            provisional.append(file.path)
        }
        try await prepare(outline, found, on: host)
        for set in outline.sets {
            try await take(set, outline, on: host)
            provisional = []
        }
        let logins: [String?] = [outline.path("s3"), command.backups.dsnFile, command.backups.mysqlDefaultsFile]
        var kept: [String] = [password] + files.map(\.path)
        for case let path? in logins where TextFile.exists(path) { kept.append(path.asAbsolutePath) }
        try report(outline, found, keeping: kept.unique)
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
        guard found.engine == .postgres, command.backups.dsnFile == nil else { return }
        let change: FoundDatabase = try await FoundDatabase.call(["add_monitoring_role"] + found["data"], on: host)
        for role in change["role"] { progress("created the PostgreSQL role \(role), a member of pg_monitor") }
    }

    private func take(_ set: String, _ outline: BackupOutline, on host: any StandaloneHost) async throws(CommandFailure)
    {
        progress("taking the backup \(set)")
        // The timer will not have this shell's variables either.
        var words: [String] = ["env", "-i"]
        for name in ["PATH", "HOME", "LD_LIBRARY_PATH"] {
            if let value = environment.variables[name] { words.append("\(name)=\(value)") }
        }
        words += [host.program, "agent", "backup", "take", set, "--init"]
        words += ["--config", outline.paths.agentFile(of: BackupOutline.region)]
        let answer: HostAnswer = await host.run(words, input: "")
        guard !answer.hasSucceeded else { return }
        let reason: String = answer.lines.suffix(5).joined(separator: "\n")
        let remedy: String =
            "correct that, and run this command again; it uses the password in \(outline.path("password"))"
        throw CommandFailure(.failed, "the backup \(set) failed:\n\(reason)\n\(remedy)")
    }

    private func progress(_ text: String) { if command.output.output == .text { environment.print(StyledText(text)) } }

    private func report(_ outline: BackupOutline, _ found: FoundDatabase, keeping kept: [String]) throws(CommandFailure)
    {
        let plan: String = command.dir == nil ? outline.paths.planName : ShellText.word(outline.paths.plan)
        let next: [String] = ["holdfast drill run \(plan) \(BackupOutline.drill)", "holdfast schedule install \(plan)"]
        var warnings: [String] =
            found.engine == nil ? ["no running database was found, so only files are backed up"] : []
        let others: [String] = found.databases.filter { $0 != outline.database }
        if outline.database != nil, !others.isEmpty {
            warnings.append("these databases are not backed up: \(others.joined(separator: ", "))")
        }
        if command.answers.settings.job.isEmpty { warnings.append(BackupSettings.noJobWarning) }
        if command.answers.settings.alerts == nil {
            warnings.append("no one is paged if a backup fails: fill in communications at the end of \(plan)")
        }
        let location: String = repository.replacing(#/://.*@/#, with: "://")
        var lines: [StyledText] = [
            StyledText("The first backup is in \(location).", .good),
            StyledText("Keep copies of these files off this server. \(BackupSettings.keepNotice)"),
        ]
        lines += kept.map { StyledText("  \($0)") }
        lines.append(StyledText("Next, test a restore, then schedule a backup every \(outline.settings.every.text):"))
        lines += next.map { StyledText("  \($0)", .strong) }
        let view: Report = Report(
            plan: outline.paths.plan,
            backups: outline.sets,
            keep: kept,
            next: next,
            warnings: warnings
        )
        try command.output.show(view, in: environment, as: lines)
        if command.output.output == .text { warnings.forEach(environment.warn) }
    }
}
