import Client
import Domain
import FoundationEssentials

/// What `holdfast init --repository` backs up, and the files that say so.
struct BackupOutline {
    struct File {
        let path: String
        let text: String
    }

    let application: ApplicationID
    let paths: StandalonePaths
    /// `nil` for a whole MySQL server, and without a server.
    let database: String?
    /// By the names of their backups.
    let directories: [(name: String, path: String)]
    private let units: [String]
    private let webhook: AlertWebhook?
    private let options: BackupInitOptions
    private let found: FoundDatabase

    static let region: RegionID = "home"
    static let drill: String = "weekly"

    init(_ command: InitCommand, _ found: FoundDatabase) throws(CommandFailure) {
        let settings: ApplicationOptions = command.answers.settings
        let database: String? = try Self.database(for: command, found)
        let only: String? = found.databases.count == 1 ? found.databases.first : nil
        let name: String = command.answers.application ?? Self.name(after: database ?? only ?? "server")
        guard ApplicationID(name).isWellFormed else {
            throw CommandFailure(.usage, "--application: write a name of letters, digits and hyphens")
        }
        let file: String = "\(command.dir ?? ".")/\(name).yaml".asAbsolutePath
        let paths: StandalonePaths = StandalonePaths(plan: file, application: ApplicationID(name), stateDirectory: nil)
        var units: [String] = []
        for job in settings.job { units.append(try ApplicationOptions.unit(job)) }
        let url: String? = try ApplicationOptions.url(settings.alerts ?? "")
        directories = try Self.directories(settings.files, outside: paths.directory)
        webhook = url.map { AlertWebhook(url: $0) }
        application = ApplicationID(name)
        options = command.backups
        (self.paths, self.database, self.units, self.found) = (paths, database, units, found)
    }

    var sets: [String] { (found.engine == nil ? [] : ["main"]) + directories.map { $0.name } }
    /// Leaves a third of the RPO for taking the backup, and for a retry.
    var every: Duration { .seconds(options.objective.components.seconds / 90 * 60) }

    /// A file beside the plan.
    func path(_ suffix: String) -> String { "\(paths.directory)/\(application).\(suffix)" }

    private static func database(for command: InitCommand, _ found: FoundDatabase) throws(CommandFailure) -> String? {
        let given: String? = command.kubernetes.database
        guard found.engine != nil else {
            if given == nil, !command.answers.settings.files.isEmpty { return nil }
            throw CommandFailure(.usage, "no running database was found; add --postgres, --dsn-file or --mysql")
        }
        if let given {
            if found["database"].contains(given) { return given }
            throw CommandFailure(.usage, "--database: \(given) was not found; \(given.remedy(among: found.databases))")
        }
        // Replacing a whole server means stopping it, and only Debian's command for that is known.
        if found.engine == .mysql, command.backups.mysqlSocket == nil { return nil }
        guard found.databases.count == 1 else {
            throw CommandFailure(.usage, "add --database with one of: \(found.databases.joined(separator: ", "))")
        }
        return found.databases.first
    }

    private static func directories(_ given: [String], outside own: String) throws(CommandFailure) -> [(
        name: String, path: String
    )] {
        var result: [(name: String, path: String)] = []
        for path in given.map(\.asAbsolutePath) {
            guard TextFile.exists("\(path)/.") else { throw CommandFailure(.usage, "--files: \(path) is no directory") }
            guard !"\(own)/".hasPrefix("\(path)/") else {
                throw CommandFailure(
                    .usage,
                    "--files: a restore of \(path) would replace the plan; choose another --dir"
                )
            }
            guard !result.contains(where: { "\(path)/".hasPrefix("\($0.path)/") || $0.path.hasPrefix("\(path)/") })
            else {
                throw CommandFailure(.usage, "--files: \(path) overlaps another directory; name only the outer one")
            }
            result.append((name: result.isEmpty ? "files" : "files-\(result.count + 1)", path: path))
        }
        return result
    }

    private static func name(after text: String) -> String {
        let words: [Substring] = text.lowercased().split(whereSeparator: { (letter: Character) -> Bool in
            !letter.isASCII || !(letter.isLetter || letter.isNumber)
        })
        return words.joined(separator: "-")
    }
}

// MARK: The files

extension BackupOutline {
    /// All but the password. `variables` are those of the operator's shell.
    func files(for repository: String, variables: [String: String]) throws(CommandFailure) -> [File] {
        var files: [File] = []
        var environment: [String: String] = [:]
        if repository.hasPrefix("s3:") {
            environment["AWS_DEFAULT_REGION"] = variables["AWS_DEFAULT_REGION"] ?? variables["AWS_REGION"]
            if let text = try Self.credentials(in: variables) { files.append(File(path: path("s3"), text: text)) }
            let isOwn: Bool = !files.isEmpty || TextFile.exists(path("s3"))
            let key: String = "AWS_SHARED_CREDENTIALS_FILE"
            environment[key] = isOwn ? path("s3") : variables[key]?.asAbsolutePath
            environment["AWS_PROFILE"] = isOwn ? "default" : variables["AWS_PROFILE"]
        }
        if let webhook, webhook.isSecret { files.append(File(path: path("alerts.url"), text: "\(webhook.url)\n")) }
        if options.dsnFile == nil, let login = found["login"].first {
            files.append(File(path: path("dsn"), text: "\(login)\n"))
        }
        var restic: [String] = [
            "restic:", "  repository: \(quoted(repository))", "  password_file: \(application).password",
        ]
        if !environment.isEmpty { restic.append("  environment: \(mapping(environment))") }
        files.append(File(path: paths.commands, text: commands(restic).joined(separator: "\n") + "\n"))
        return files + [File(path: paths.plan, text: planText)]
    }

    var planText: String {
        var lines: [String] = [
            "version: 1", "application: \(quoted(application.rawValue))",
            "objectives: {rto: 1h, rpo: \(options.objective.text)}", "regions:", "  \(Self.region): {role: active}",
            "checks:",
        ]
        lines += sets.map { "  backup-\($0): {uses: backup, with: {backup: \($0)}}" }
        lines += ["scenarios:", "  restore-test:", "    runbook:"]
        lines += sets.map { step("test", of: $0) }
        lines += [
            "  restore:", "    inputs:", #"      to: {description: "a time, a backup or latest", default: latest}"#,
        ]
        if sets.count > 1, options.objective > .seconds(3600) { lines.append("    skew: \(options.objective.text)") }
        lines.append("    runbook:")
        lines += sets.map { step("restore", of: $0, with: #", to: "{{inputs.to}}""#) }
        let restores: [String] = sets.map { "restore-\($0)" }
        lines += hook("stop", needs: restores)
        lines += sets.map { step("switch", of: $0, needs: units.isEmpty ? restores : ["stop"]) }
        lines += hook("start", needs: sets.map { "switch-\($0)" })
        lines += ["drills:", "  \(Self.drill): {scenario: restore-test, every: 7d}"]
        let url: String = "url: \(quoted(webhook?.url ?? "https://alerts.example.com/holdfast"))"
        let parameter: String = webhook?.isSecret == true ? "url_file: \(quoted(path("alerts.url")))" : url
        let channels: String = "communications: {channels: {on-call: {uses: webhook, with: {\(parameter)}}}}"
        lines.append(webhook == nil ? "# \(channels)" : channels)
        return lines.joined(separator: "\n") + "\n"
    }

    private func step(_ verb: String, of set: String, with extra: String = "", needs: [String] = []) -> String {
        let order: String = needs.isEmpty ? "" : ", needs: [\(needs.joined(separator: ", "))]"
        let parameters: String = "{region: \(Self.region), backup: \(set)\(extra)}"
        return "      - {id: \(verb)-\(set), uses: backup.\(verb), with: \(parameters)\(order)}"
    }

    private func hook(_ verb: String, needs: [String]) -> [String] {
        guard !units.isEmpty else { return [] }
        let order: String = "needs: [\(needs.joined(separator: ", "))]"
        return ["      - {id: \(verb), uses: hook, with: {hook: \(verb)}, timeout: 10m, \(order)}"]
    }

    private func commands(_ restic: [String]) -> [String] {
        let local: String = options.allowLocal ? ", allow_local: true" : ""
        let take: String = "    take: {every: \(every.text), retention: {within: 7d}\(local)}"
        var lines: [String] = ["backups:"]
        if found.engine != nil {
            lines += ["  main:", "    \(source)"]
            lines += restic.map { "    \($0)" }
            lines.append(take)
        }
        for directory in directories {
            lines += ["  \(directory.name):", "    files:", "      path: \(quoted(directory.path))"]
            lines += restic.map { "      \($0)" }
            lines.append(take)
        }
        if found.engine == .postgres || found.engine == .hosted {
            let file: String = options.dsnFile?.asAbsolutePath ?? "\(application).dsn"
            lines += ["databases:", "  main:", "    dsn_file: \(quoted(file))"]
        }
        if found.engine == .postgres {
            lines += ["    server:", "      application: \(quoted(application.rawValue))"]
            for key in ["data", "programs", "user"] { lines.append("      \(key): \(quoted(found[key].joined()))") }
            for key in ["stop", "start"] { lines.append("      \(key): \(list(found[key]))") }
        }
        guard !units.isEmpty else { return lines }
        lines.append("hooks:")
        for verb in ["stop", "start"] { lines.append("  \(verb): {command: \(list(["systemctl", verb] + units))}") }
        return lines
    }

    private var source: String {
        var keys: [String: String] = [:]
        keys["database"] = database
        guard found.engine == .mysql else {
            keys["replaces"] = "main"
            for key in ["programs", "user"] { keys[key] = found[key].first }
            return "restore: \(mapping(keys))"
        }
        keys["socket"] = options.mysqlSocket?.asAbsolutePath
        keys["defaults_file"] = options.mysqlDefaultsFile?.asAbsolutePath
        keys["data"] = found["data"].first
        let verbs: [String] = database == nil ? ["stop", "start"] : []
        let control: [String] = verbs.map { "\($0): [systemctl, \($0), \(found["unit"].joined())]" }
        return "mysql: \(mapping(keys, adding: control))"
    }

    private static func credentials(in variables: [String: String]) throws(CommandFailure) -> String? {
        let id: String = variables["AWS_ACCESS_KEY_ID"] ?? ""
        let secret: String = variables["AWS_SECRET_ACCESS_KEY"] ?? ""
        if id.isEmpty, secret.isEmpty { return nil }
        guard !id.isEmpty, !secret.isEmpty, variables["AWS_SESSION_TOKEN", default: ""].isEmpty else {
            let remedy: String = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, without AWS_SESSION_TOKEN"
            throw CommandFailure(.usage, "scheduled backups need a key that does not expire: \(remedy)")
        }
        return "[default]\naws_access_key_id = \(id)\naws_secret_access_key = \(secret)\n"
    }

    private func quoted(_ text: String) -> String { "\"\(text.escaping(["\\": "\\\\", "\"": "\\\"", "\n": "\\n"]))\"" }
    private func list(_ words: [String]) -> String { "[\(words.map(quoted).joined(separator: ", "))]" }

    private func mapping(_ values: [String: String], adding others: [String] = []) -> String {
        let pairs: [String] = values.sorted { $0.key < $1.key }.map { "\($0.key): \(quoted($0.value))" }
        return "{\((pairs + others).joined(separator: ", "))}"
    }
}
