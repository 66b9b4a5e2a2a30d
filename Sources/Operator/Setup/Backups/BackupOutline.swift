import AgentFile
import Client
import Domain
import FoundationEssentials

/// What `holdfast init --repository` backs up, and the files that say so.
struct BackupOutline {
    struct File {
        let path: String
        let text: String

        var conflicts: Bool {
            TextFile.exists(path) && (try? TextFile.read(path)).map(Self.settings) != Self.settings(in: text)
        }

        /// Without the hook `verify` and the retention, which differ between releases.
        private static func settings(in text: String) -> [Substring] {
            text.replacing(#/retention: \{[^}]*\}/#, with: "").split(whereSeparator: \.isNewline).filter {
                !$0.hasPrefix("  verify: {command: ")
            }
        }
    }

    let application: ApplicationID
    let paths: StandalonePaths
    let settings: BackupSettings
    /// `nil` unless it is one database of PostgreSQL.
    let database: String?
    /// Whether pgBackRest backs up the whole server.
    var usesPgBackRest: Bool = false
    /// For another database than PostgreSQL.
    var method: ServerMethod?
    /// By the names of their backups.
    let directories: [(name: String, path: String)]
    let project: FoundProject?
    private let units: [String]
    private let webhook: AlertWebhook?
    private let options: BackupInitOptions
    private let found: FoundDatabase

    static let region: RegionID = "home"
    static let drill: String = "weekly"

    init(_ command: InitCommand, _ settings: BackupSettings, _ found: FoundDatabase, _ project: FoundProject?)
        throws(CommandFailure)
    {
        let answers: ApplicationOptions = command.answers.settings
        let database: String? = try project == nil ? Self.database(for: command, found) : nil
        let only: String? = found.databases.count == 1 ? found.databases.first : nil
        let subject: String? = project?.survey.project ?? database
        var name: String = command.answers.application ?? Self.name(after: subject ?? only ?? "server")
        let stem: String = "\(command.dir ?? ".")/\(name)"
        let isTaken: Bool = TextFile.exists("\(stem).yaml") && !TextFile.exists("\(stem).commands.yaml")
        if let project, project.reserves(name) || isTaken {
            guard command.answers.application == nil else {
                throw CommandFailure(
                    .usage,
                    "--application: \(name).yaml names a file of the project; choose another name"
                )
            }
            name += "-app"
        }
        guard ApplicationID(name).isWellFormed else {
            throw CommandFailure(.usage, "--application: write a name of letters, digits and hyphens")
        }
        let file: String = "\(command.dir ?? ".")/\(name).yaml".asAbsolutePath
        let paths: StandalonePaths = StandalonePaths(plan: file, application: ApplicationID(name), stateDirectory: nil)
        var units: [String] = []
        for job in answers.job { units.append(try ApplicationOptions.unit(job)) }
        let url: String? = try ApplicationOptions.url(answers.alerts ?? "")
        directories = try Self.directories(answers.files, outside: paths.directory)
        webhook = url.map { AlertWebhook(url: $0) }
        application = ApplicationID(name)
        options = command.backups
        (self.settings, self.project) = (settings, project)
        (self.paths, self.database, self.units, self.found) = (paths, database, units, found)
    }

    var sets: [String] {
        if let project {
            // The first project of a repository may have been alone in it.
            let isFirst: Bool = (try? TextFile.read(paths.commands))?.contains("\n  \(FoundProject.backup):\n") == true
            return [project.sharesRepository && !isFirst ? application.rawValue : FoundProject.backup]
        }
        return (found.engine == nil ? [] : ["main"]) + directories.map { $0.name }
    }

    /// Beside the plan, unless `git add` would publish them there, and `git clean` delete them. A password stays where it is.
    var secrets: String {
        paths.isInCheckout && !TextFile.exists("\(paths.directory)/\(application).password")
            ? paths.permanent : paths.directory
    }

    /// A file among the ``secrets``.
    func path(_ suffix: String) -> String { "\(secrets)/\(application).\(suffix)" }

    /// The same, as the commands file names it.
    private func reference(to suffix: String) -> String {
        secrets == paths.directory ? "\(application).\(suffix)" : path(suffix)
    }

    private static func database(for command: InitCommand, _ found: FoundDatabase) throws(CommandFailure) -> String? {
        let given: String? = command.kubernetes.database
        guard found.engine != nil else {
            if given == nil, !command.answers.settings.files.isEmpty { return nil }
            throw CommandFailure(.usage, "no running database was found; add --postgres, --dsn-file or --engine")
        }
        if let other = found.other {
            if given == nil { return nil }
            throw CommandFailure(
                .usage,
                "--database: \(other.key) is backed up and restored as a whole server; omit this option"
            )
        }
        if let given {
            if found["database"].contains(given) { return given }
            throw CommandFailure(.usage, "--database: \(given) was not found; \(given.remedy(among: found.databases))")
        }
        return found.databases.count == 1 ? found.databases.first : nil
    }

    private static func directories(_ given: [String], outside own: String) throws(CommandFailure) -> [(
        name: String, path: String
    )] {
        var result: [(name: String, path: String)] = []
        for path in given.map(\.asAbsolutePath) {
            guard TextFile.exists("\(path)/.") else {
                throw CommandFailure(.usage, "--files: \(path) is not a directory")
            }
            guard path != "/", !"\(own)/".hasPrefix("\(path)/") else {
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
        let storage = try StorageAccess(to: repository, keptIn: path("s3"), variables: variables)
        var files: [File] = storage.files
        let environment: [String: String] = storage.environment
        if let webhook, webhook.isSecret { files.append(File(path: path("alerts.url"), text: "\(webhook.url)\n")) }
        if let url = try ApplicationOptions.url(options.heartbeat ?? "") {
            files.append(File(path: path("heartbeat.url"), text: "\(url)\n"))
        }
        if options.dsnFile == nil, let login = found["login"].first {
            files.append(File(path: path("dsn"), text: "\(login)\n"))
        }
        let password: String = reference(to: "password")
        var restic: [String] = [
            "restic:", "  repository: \(FlowYAML.quoted(repository))",
            "  password_file: \(password.hasPrefix("/") ? FlowYAML.quoted(password) : password)",
        ]
        if !environment.isEmpty { restic.append("  environment: \(FlowYAML.mapping(environment))") }
        if let project {
            restic =
                project.lines(excluding: environment[BackupSettings.credentialsVariable].map { [$0] } ?? []) + restic
        }
        files.append(File(path: paths.commands, text: commands(restic).joined(separator: "\n") + "\n"))
        return files + [File(path: paths.plan, text: planText)]
    }

    var planText: String {
        var lines: [String] = [
            "version: 1", "application: \(FlowYAML.quoted(application.rawValue))",
            "objectives: {rto: 1h, rpo: \(settings.rpo.text)}", "regions:", "  \(Self.region): {role: active}",
            "checks:",
        ]
        // The check of an archive waits for the newest WAL, and lists a week of it.
        lines += sets.map {
            "  backup-\($0): {uses: backup, with: {backup: \($0)}\(usesPgBackRest && $0 == "main" ? ", every: 5m, timeout: 2m" : "")}"
        }
        lines += ["scenarios:", "  restore-test:", "    runbook:"]
        lines += sets.map { step("test", of: $0) }
        lines += [
            "  restore:", "    inputs:", #"      to: {description: "a time, a backup or latest", default: latest}"#,
        ]
        if sets.count > 1, settings.rpo > .seconds(3600) { lines.append("    skew: \(settings.rpo.text)") }
        lines.append("    runbook:")
        lines += sets.map { step("restore", of: $0, with: #", to: "{{inputs.to}}""#) }
        let restores: [String] = sets.map { "restore-\($0)" }
        lines += hook("stop", needs: restores)
        lines += sets.map { step("switch", of: $0, needs: units.isEmpty ? restores : ["stop"]) }
        let switches: [String] = sets.map { "switch-\($0)" }
        lines += hook("start", needs: switches)
        if !verification.isEmpty {
            let needs: [String] = units.isEmpty ? switches : ["start"]
            lines.append(
                FlowYAML.step(
                    "verify",
                    "hook",
                    with: "hook: verify",
                    needs: needs,
                    more: ["timeout: 10m", "verifies: true"]
                )
            )
        }
        // It also runs after an undo. The switch knows the port that the restored application publishes.
        if hasLocalPage {
            let url: String = "url: \(FlowYAML.quoted("{{steps.\(switches[0]).outputs.url}}"))"
            lines.append(
                FlowYAML.step(
                    "verify",
                    "http.verify",
                    with: url,
                    needs: switches,
                    more: ["timeout: 30s", "retry: {attempts: 5}"]
                )
            )
        }
        if project != nil { lines += ["  backup:", "    runbook:"] + sets.map { step("take", of: $0) } }
        lines += ["drills:", "  \(Self.drill): {scenario: restore-test, every: 7d}"]
        let url: String = "url: \(FlowYAML.quoted(webhook?.url ?? "https://alerts.example.com/holdfast"))"
        let parameter: String = webhook?.isSecret == true ? "url_file: \(FlowYAML.quoted(path("alerts.url")))" : url
        let channels: String =
            "communications: {channels: {on-call: {uses: \((webhook?.kind ?? .webhook).rawValue), with: {\(parameter)}}}}"
        lines.append(webhook == nil ? "# \(channels)" : channels)
        return lines.joined(separator: "\n") + "\n"
    }

    /// On a new server, any other URL could still lead to the old one.
    private var hasLocalPage: Bool {
        guard let page = project?.definition.checks?.first else { return false }
        return page.url.hasPrefix("http:") && ["127.0.0.1", "localhost"].contains(page.server?.host)
    }

    private func step(_ verb: String, of set: String, with extra: String = "", needs: [String] = []) -> String {
        FlowYAML.step(
            "\(verb)-\(set)",
            "backup.\(verb)",
            with: "region: \(Self.region), backup: \(set)\(extra)",
            needs: needs,
            // A failed backup must end its run, because an open one would block a restore.
            more: verb == "take"
                ? ["on_failure: compensate"]
                : project != nil && verb == "test"
                    ? ["verifies: true"] : hasLocalPage && verb == "switch" ? ["outputs: [url]"] : []
        )
    }

    private func hook(_ verb: String, needs: [String]) -> [String] {
        guard !units.isEmpty else { return [] }
        return [FlowYAML.step(verb, "hook", with: "hook: \(verb)", needs: needs, more: ["timeout: 10m"])]
    }

    private func commands(_ restic: [String]) -> [String] {
        let take: String = "    take: \(FlowYAML.mapping(adding: settings.take))"
        var lines: [String] = ["backups:"]
        if usesPgBackRest {
            lines += ["  main:", "    \(source)", "    \(PgBackRestSetUp.entry(of: application))"]
            lines.append("    take: \(FlowYAML.mapping(adding: settings.takeBesideLog))")
        } else if found.engine != nil || project != nil {
            lines += project != nil ? ["  \(sets[0]):"] : ["  main:", "    \(source)"]
            lines += restic.map { "    \($0)" }
            let withLog: [String] = settings.takeBesideLog + ["log_every: \(settings.every.text)"]
            lines.append(method?.hasLog == true ? "    take: \(FlowYAML.mapping(adding: withLog))" : take)
        }
        for directory in directories {
            lines += ["  \(directory.name):", "    files:", "      path: \(FlowYAML.quoted(directory.path))"]
            lines += restic.map { "      \($0)" }
            lines.append(take)
        }
        if found.engine == .postgres || found.engine == .hosted {
            let file: String = options.dsnFile?.asAbsolutePath ?? reference(to: "dsn")
            lines += ["databases:", "  main:", "    dsn_file: \(FlowYAML.quoted(file))"]
        }
        if found.engine == .postgres {
            lines += ["    server:", "      application: \(FlowYAML.quoted(application.rawValue))"]
            for key in ["data", "programs", "user"] {
                lines.append("      \(key): \(FlowYAML.quoted(found[key].joined()))")
            }
            for key in ["stop", "start"] { lines.append("      \(key): \(FlowYAML.list(found[key]))") }
        }
        if options.heartbeat?.isEmpty == false {
            lines.append("heartbeat: \(FlowYAML.mapping(["url_file": reference(to: "heartbeat.url")]))")
        }
        if !units.isEmpty || !verification.isEmpty { lines.append("hooks:") }
        for verb in ["stop", "start"] where !units.isEmpty {
            lines.append("  \(verb): {command: \(FlowYAML.list(["systemctl", verb] + units))}")
        }
        if !verification.isEmpty { lines.append("  verify: {command: \(FlowYAML.list(verification))}") }
        return lines
    }

    private var source: String {
        if let (key, server) = found.other {
            let commands: [String] = server.commands.map { "\($0): \(FlowYAML.list($1))" }.sorted()
            return "\(key): \(FlowYAML.mapping((method?.server ?? server).settings, adding: commands))"
        }
        var keys: [String: String] = ["replaces": "main"]
        keys["database"] = database
        for key in ["programs", "user"] { keys[key] = found[key].first }
        return "restore: \(FlowYAML.mapping(keys))"
    }

    /// A command that fails unless the database accepts a write and every table can be read; empty without a local PostgreSQL.
    private var verification: [String] {
        guard found.engine == .postgres else { return [] }
        // The lock table may not hold all tables and indexes at once. The application may drop a table meanwhile.
        let read: String = """
            DO $$DECLARE name text; total int = 0; BEGIN \
            FOR name IN SELECT oid::regclass FROM pg_class WHERE relkind = 'r' AND relpersistence <> 't' AND oid >= 16384 LOOP \
            BEGIN EXECUTE format('SELECT FROM ONLY %s LIMIT 1', name); total = total + 1; EXCEPTION WHEN undefined_table THEN END; \
            COMMIT; END LOOP; RAISE INFO 'readable tables: %', total; END$$
            """
        // A database may be read-only by default on purpose, and its event triggers must not see the test.
        let writable: String =
            "SELECT name || ' for this test: ' || set_config(name, 'off', false) FROM pg_settings WHERE name = 'default_transaction_read_only' AND source = 'database'"
        let write: String =
            "BEGIN; SET LOCAL session_replication_role = replica; CREATE TEMP TABLE holdfast_verify (); ROLLBACK"
        let tests: [String] = ["-c", "SET search_path = pg_catalog, pg_temp", "-c", writable, "-c", write, "-c", read]
        guard let database else {
            // A whole server may have other databases by the time of a restore.
            let names: String =
                "SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate AND datconnlimit <> -2"
            let list: String = HostScript.command(found["client"] + ["-0", "-d", "template1", "-c", names])
            let each: String = #"\#(list) | xargs -0 -I @@ env PGDATABASE=@@ "$@""#
            return ["bash", "-o", "pipefail", "-c", each, "bash"] + found["client"] + tests
        }
        // psql takes a name with "=" or "://" for a connection string.
        return found["client"] + ["-d", "dbname='\(database.escaping(["\\": "\\\\", "'": "\\'"]))'"] + tests
    }
}
