import Client
import Domain

/// The backups that `holdfast init CLUSTER --repository` adds to the database hosts and to the first plan.
///
/// Only the primary's host can tell whether it can archive WAL. So the bundles have both methods, and the plan suits either.
struct ClusterBackups: Hashable, Sendable {
    let settings: BackupSettings
    /// The contents of ``passwordFile``.
    let password: String
    /// The server's name in the plan.
    private let server: String
    private let isUnderPatroni: Bool
    private let database: String
    /// One that both regions share, or that of the active region and then the standby's.
    private let repositories: [String]
    private let credentials: String?
    private let awsRegion: String?
    /// `nil` if only dumps are possible or wanted.
    private var archiving: ClusterArchiving?
    /// Why they are not possible.
    private var obstacle: ArchivingObstacle?

    /// A bundle makes files with this suffix private. ``HostScript/backups`` knows the name too.
    static let passwordFile: String = "backup-password.key"
    static let credentialsFile: String = "backup-s3.key"
    private static let name: String = "main"

    /// `variables` are those of the operator's shell.
    init(_ command: InitCommand, _ cluster: ClusterOutline, variables: [String: String]) throws(CommandFailure) {
        let outline: ApplicationOutline = cluster.first
        guard let server = outline.database else {
            throw CommandFailure(
                .usage,
                "in a cluster, --repository backs up PostgreSQL: add --postgres 15/main or --patroni"
            )
        }
        let settings: BackupSettings = try BackupSettings(command.backups)
        let repositories: [String] = try Self.repositories(command.backups.repository, outline)
        for location in repositories {
            try settings.validate(repository: location)
            guard location.contains(#/://[^/@]*:[^/]*@/#) else { continue }
            let remedy: String = "use s3:, sftp: or rclone:"
            throw CommandFailure(.usage, "--repository: every user could read its password in agent.yaml; \(remedy)")
        }
        let buckets: Int = repositories.filter { $0.hasPrefix("s3:") }.count
        let credentials: String? = try BackupSettings.credentials(in: buckets == 0 ? [:] : variables)
        password = try Self.readPassword(from: command.backups.passwordFile)
        let found: [String]? = outline.patroni?.active.leader.survey.databases
        database =
            try found.map { names throws(CommandFailure) in try Self.database(command.kubernetes.database, among: names)
            }
            ?? command.kubernetes.database ?? outline.application.rawValue
        isUnderPatroni = found != nil
        // It would apply to both buckets. Without it, restic looks up the region of each.
        awsRegion = buckets == 1 ? BackupSettings.awsRegion(in: variables) : nil
        (self.server, self.settings, self.repositories, self.credentials) = (
            server, settings, repositories, credentials
        )
        // Patroni would undo the switch to a restored base backup.
        guard !command.backups.dumps, let server = outline.postgres else { return }
        do throws(ArchivingObstacle) {
            archiving = try ClusterArchiving(command, cluster, server, repositories, password: password, variables)
        } catch {
            obstacle = error
        }
    }

    /// The hook that stops or starts the application's units for a restore.
    static func hook(_ verb: String, of application: ApplicationID) -> String { "\(application)-restore-\(verb)" }

    /// A dump has one database, so only the operator can leave out the others.
    private static func database(_ given: String?, among found: [String]) throws(CommandFailure) -> String {
        let own: [String] = found.count == 1 ? found : found.filter { $0 != "postgres" }
        if let chosen = given ?? (own.count == 1 ? own.first : nil), found.contains(chosen) { return chosen }
        let problem: String = given.map { "there is no database \($0) to back up" } ?? "a backup has one database"
        throw CommandFailure(.usage, "\(problem) (found: \(found.joined(separator: ", "))): name it with --database")
    }

    private static func repositories(_ given: [String], _ outline: ApplicationOutline) throws(CommandFailure)
        -> [String]
    {
        if given.count == 1, !given[0].contains(#/^[^:/]*=/#) { return given }
        let prefixes: [String] = ["\(outline.active.region)=", "\(outline.standby.region)="]
        var found: [String] = []
        for prefix in prefixes {
            guard given.count == prefixes.count, let text = given.first(where: { $0.hasPrefix(prefix) }) else {
                let each: String = prefixes.map { "--repository \($0)LOCATION" }.joined(separator: " ")
                throw CommandFailure(.usage, "name one repository without a region, or one for each region: \(each)")
            }
            found.append(String(text.dropFirst(prefix.count)))
        }
        return found.unique
    }

    private static func readPassword(from file: String?) throws(CommandFailure) -> String {
        guard let file else { return "\(PostgresSetUp.newPassword())\n" }
        let text: String = try TextFile.read(file).trimming(while: \.isWhitespace)
        guard !text.isEmpty, !text.contains(where: \.isNewline) else {
            throw CommandFailure(.usage, "--password-file: \(file) must hold only the password, in one line")
        }
        return "\(text)\n"
    }
}

// MARK: The database hosts

extension ClusterBackups {
    var files: [HostFile] {
        [
            HostFile(Self.passwordFile, password), credentials.map { HostFile(Self.credentialsFile, $0) },
            archiving?.file,
        ].compactMap(\.self)
    }

    func add(to server: inout ServerSetUp, isPrimary: Bool) {
        let variables: [String] = environment.map { "\($0.key)=\($0.value)" }.sorted()
        server.dumps = ServerSetUp.Dumps(
            database: isPrimary && !isUnderPatroni ? database : nil,
            repositories: isPrimary ? repositories.map { [$0] + variables } : []
        )
        server.variables.merge(archiving?.variables(settings) ?? [:]) { $1 }
    }

    /// Its entry in agent.yaml on a server's host.
    func entry(in region: RegionHosts, of outline: ApplicationOutline) -> YAMLEntry {
        let locations: [String] = region == outline.active ? repositories : Array(repositories.reversed())
        let source: [String: String] = [
            "replaces": server, "database": database,
            "programs": PostgresSetUp.placeholder("PROGRAMS", prefix: outline.prefix),
        ]
        var lines: [String] = ["restic: \(restic(locations[0]))", "restore: \(FlowYAML.mapping(source))", "take:"]
        lines += settings.take.map { "  \($0)" }
        if let copy = locations.dropFirst().first { lines.append("  copies: [\(restic(copy))]") }
        if let archiving {
            // `choose_backups` keeps the lines of one method.
            let others: [String] = [
                archiving.entry(isActive: region == outline.active),
                "restore: \(FlowYAML.mapping(source.filter { $0.key != "database" || archiving.onlyDatabase != nil }))",
                "take: \(FlowYAML.mapping(adding: settings.takeBesideLog))",
            ]
            lines = others.map { "# if pgBackRest: \($0)" } + lines.map { "\($0) # if dumps" }
        }
        return YAMLEntry("backups", Self.name, lines.map { "\n  \($0)" }.joined())
    }

    /// For the application's host.
    static func hooks(of outline: ApplicationOutline) -> [YAMLEntry] {
        var entries: [YAMLEntry] = []
        for verb in ["stop", "start"] where !outline.jobs.isEmpty {
            let command: String = FlowYAML.list(["systemctl", verb] + outline.jobs)
            entries.append(
                YAMLEntry("hooks", Self.hook(verb, of: outline.application), " {command: \(command), timeout: 10m}")
            )
        }
        return entries
    }

    private var environment: [String: String] {
        var variables: [String: String] = [:]
        variables["AWS_DEFAULT_REGION"] = awsRegion
        if credentials != nil {
            variables[BackupSettings.credentialsVariable] = "/etc/holdfast/\(Self.credentialsFile)"
        }
        return variables
    }

    private func restic(_ location: String) -> String {
        var others: [String] = ["password_file: \(Self.passwordFile)"]
        if !environment.isEmpty { others.append("environment: \(FlowYAML.mapping(environment))") }
        return FlowYAML.mapping(["repository": location], adding: others)
    }
}

// MARK: The plan

extension ClusterBackups {
    var check: String {
        // The check of an archive waits for the newest WAL, and lists a week of it in each repository.
        let pace: String = archiving == nil ? "" : ", every: 1m, timeout: 1m"
        return "  backups: {uses: backup, with: {backup: \(Self.name)}\(pace)}   # pages, but never blocks a failover\n"
    }

    /// The last scenarios of the plan.
    func scenarios(of outline: ApplicationOutline) -> String {
        var lines: [String] = [
            "  # Restores the newest backup into a temporary server in the standby region.", "  restore-test:",
            "    runbook:",
        ]
        lines += Self.inStandby("test", "backup.test", with: "backup: \(Self.name)", of: outline)
        lines += [
            "  # Replaces the database in the active region. The standby then gets the restored data.", "  restore:",
            "    inputs:", #"      to: {description: "a time, a backup or latest"}"#, "    runbook:",
        ]
        lines += restoreSteps(of: outline)
        return lines.map { "\($0)\n" }.joined()
    }

    var drill: String { "\(BackupOutline.drill): {scenario: restore-test, every: 7d}" }

    private func restoreSteps(of outline: ApplicationOutline) -> [String] {
        var lines: [String] = []
        var last: [String] = []
        func add(_ id: String, _ kind: String, with parameters: String, more: [String] = []) {
            lines.append(FlowYAML.step(id, kind, with: parameters, needs: last, more: more))
            last = [id]
        }
        let region: String = #"region: "{{source}}""#
        func addHook(_ verb: String) {
            guard !outline.jobs.isEmpty else { return }
            add(
                verb,
                "hook",
                with: "\(region), hook: \(Self.hook(verb, of: outline.application))",
                more: ["timeout: 10m"]
            )
        }
        add("restore", "backup.restore", with: "\(region), backup: \(Self.name), to: \"{{inputs.to}}\"")
        addHook("stop")
        add("switch", "backup.switch", with: "\(region), backup: \(Self.name)")
        addHook("start")
        if let page = outline.page {
            let url: String = FlowYAML.quoted("{{target.endpoints.web}}\(page.path)")
            add("verify", "http.verify", with: "url: \(url)", more: ["timeout: 10s", FirstPlan.startupRetry])
        }
        return lines + Self.rejoinSteps(of: server, after: last, outline)
    }

    static func rejoinSteps(of server: String, after steps: [String], _ outline: ApplicationOutline) -> [String] {
        ["      # Rebuilds the standby if it no longer follows, as after the restore of a base backup."]
            + inStandby(
                "rejoin",
                "postgres.rejoin",
                with: "database: \(FlowYAML.quoted(server))",
                of: outline,
                more: ["needs: [\(steps.joined(separator: ", "))]", "on_failure: continue"]
            )
    }

    /// A step for each region, of which only the current standby's runs.
    private static func inStandby(
        _ id: String,
        _ kind: String,
        with parameters: String,
        of outline: ApplicationOutline,
        more: [String] = []
    ) -> [String] {
        let places: [(String, RegionID)] = [("away", outline.standby.region), ("home", outline.active.region)]
        return places.map { (suffix: String, region: RegionID) -> String in
            let condition: String = "if: 'source != \"\(region)\"'"
            return FlowYAML.step(
                "\(id)-\(suffix)",
                kind,
                with: "region: \"\(region)\", \(parameters)",
                more: more + [condition]
            )
        }
    }
}

// MARK: The output

extension ClusterBackups {
    /// What a recovery needs after the loss of every host. The bundle has the storage's locations and key.
    static func filesToKeep(of outline: ApplicationOutline, in directory: ClusterDirectory) -> [String] {
        [
            directory.backupPasswordFile, directory.bundleFile(outline.primary ?? outline.active.first),
            directory.planFile(outline.application),
        ]
    }

    func hints(for outline: ApplicationOutline, in directory: ClusterDirectory) -> [StyledText] {
        let hosts: String =
            isUnderPatroni ? "Patroni's members" : "\(outline.active.first) and \(outline.standby.first)"
        var lines: [String] = [
            "Before these steps, install restic 0.14 or newer on \(hosts).",
            "The database \(database) is backed up once the plan is applied, and then every \(settings.every.text).",
        ]
        if let archiving {
            lines = [
                "Before these steps, install pgBackRest 2.\(archiving.minimumMinorVersion) or newer on \(hosts).",
                "The server is backed up once the plan is applied, and then daily. Its WAL lets you restore any second.",
                "If prepare-postgres cannot set that up, it says why, and dumps \(database) every \(settings.every.text) with restic instead.",
            ]
        }
        lines += [
            "To see the backups: holdfast recovery-points \(outline.application)",
            "Keep copies of these files outside both regions. \(BackupSettings.keepNotice)",
        ]
        lines += Self.filesToKeep(of: outline, in: directory).map { "  \($0)" }
        return lines.map { StyledText($0) }
    }

    func warnings(for outline: ApplicationOutline) -> [String] {
        var warnings: [String] = outline.directories.map { "\($0.path) is replicated, but not backed up" }
        let others: [String] =
            outline.patroni?.active.leader.survey.databases.filter { ![database, "postgres"].contains($0) } ?? []
        if !others.isEmpty {
            warnings.append("these databases will not be backed up: \(others.joined(separator: ", "))")
        }
        if let obstacle {
            warnings.append("backups are dumps, without point-in-time recovery, because \(obstacle.text)")
        }
        if outline.jobs.isEmpty { warnings.append(BackupSettings.noJobWarning) }
        if credentials == nil, repositories.contains(where: { $0.hasPrefix("s3:") }) {
            warnings.append("AWS_ACCESS_KEY_ID is not set, so both database hosts need an instance role for S3")
        }
        return warnings
    }
}
