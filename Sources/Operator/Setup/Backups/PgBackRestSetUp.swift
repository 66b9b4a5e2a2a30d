import Client
import Domain
import FoundationEssentials

/// Point-in-time recovery for the PostgreSQL server of a standalone plan: pgBackRest's configuration, its stanza, and
/// the server's WAL archiving.
///
/// The server changes last, once the repository has accepted the stanza. ``undo()`` reverses that until there is a backup.
struct PgBackRestSetUp: Sendable {
    private let outline: BackupOutline
    private let server: ArchivingServer
    private let location: String
    /// Whether the plan used pgBackRest before this command.
    let isEstablished: Bool
    private var storage: [String: String] = [:]

    /// It has the password and the storage's key.
    var configurationFile: String { Self.configurationFile(of: outline.application) }

    var needsRestart: Bool { server.needsRestart }

    var archivingInterval: Duration { outline.settings.archivingInterval }

    /// The line of the commands file.
    static func entry(of application: ApplicationID) -> String {
        "pgbackrest: \(FlowYAML.mapping(["stanza": application.rawValue, "config": configurationFile(of: application)]))"
    }

    private static func configurationFile(of application: ApplicationID) -> String {
        PgBackRestConfiguration.file(of: application.rawValue)
    }

    private var program: [String] {
        [server["program"] ?? "pgbackrest", "--config=\(configurationFile)", "--stanza=\(outline.application)"]
    }

    /// pgBackRest drops WAL once the queue is larger than half of the space that is still free. It checks that only when
    /// it starts, so it must not hang.
    private var archiveCommand: String {
        let minutes: Int = max((Int(server.setting("wal_segment_size")) ?? 0) >> 24, 1)
        let bound: String = "--archive-push-queue-max=$(($(stat -fc %%a*%%S pg_wal/) / 2))"
        let push: String = HostScript.command(program).replacing("%", with: "%%")
        return "timeout -k 5 \(minutes)m \(push) \(bound) archive-push %p"
    }

    private var isArchiving: Bool { server.setting("archive_command") == archiveCommand && !server.needsRestart }
}

// MARK: The choice

extension PgBackRestSetUp {
    /// Chooses between this and dumps. A plan that exists keeps its method.
    ///
    /// - Returns: `nil` if dumps need no explanation.
    static func choose(for job: BackupInit, _ outline: BackupOutline, _ found: FoundDatabase)
        async throws(CommandFailure) -> Result<PgBackRestSetUp, ArchivingObstacle>?
    {
        let host: any StandaloneHost = try job.environment.requireHost()
        let existing: String? = try? TextFile.read(outline.paths.commands)
        let isEstablished: Bool = existing?.contains(entry(of: outline.application)) == true
        guard found.engine == .postgres else {
            return found.engine == .hosted
                ? .failure(ArchivingObstacle("only its provider can archive a hosted database's WAL")) : nil
        }
        if job.command.backups.dumps {
            let file: String = configurationFile(of: outline.application)
            guard existing == nil, TextFile.exists(file) else { return nil }
            let remedy: String = "stop that (see restore/point-in-time.md), and delete the file"
            throw CommandFailure(.refused, "with dumps, nothing would expire the WAL that \(file) archives; \(remedy)")
        }
        if existing != nil, !isEstablished {
            return .failure(ArchivingObstacle("an existing plan keeps its method", remedy: "use --restart"))
        }
        guard host.isRoot else {
            return .failure(ArchivingObstacle("only root can set up WAL archiving", remedy: "become root"))
        }
        let server: ArchivingServer = try await ArchivingServer(found, on: host)
        var setUp = PgBackRestSetUp(
            outline: outline,
            server: server,
            location: job.repository,
            isEstablished: isEstablished
        )
        if !isEstablished, !setUp.isArchiving {
            if let database = outline.database, found.databases != [database] {
                let remedy: String = "omit --database, to back up and restore the whole server"
                return .failure(ArchivingObstacle("\(database) is one of several databases", remedy: remedy))
            }
            if let obstacle = try await server.restoreObstacle() { return .failure(obstacle) }
        }
        do throws(ArchivingObstacle) { try await setUp.prepare(for: job) } catch {
            guard isEstablished || setUp.isArchiving else { return .failure(error) }
            let remedy: String = error.remedy.map { "; \($0)" } ?? ""
            throw CommandFailure(.failed, "\(outline.application) uses pgBackRest, but \(error.reason)\(remedy)")
        }
        return .success(setUp)
    }

    private mutating func prepare(for job: BackupInit) async throws(ArchivingObstacle) {
        guard let version = server["version"]?.firstMatch(of: #/ 2\.(\d+)/#).flatMap({ Int($0.1) }), version >= 45
        else { throw ArchivingObstacle("pgBackRest 2.45 or newer is not installed", remedy: "install pgbackrest") }
        try server.requireConfigurable(besides: archiveCommand)
        // An operator may have edited that file, for example to change the key.
        let isConfigured: Bool = TextFile.exists(configurationFile)
        let context = PgBackRestStorage.Context(
            minorVersion: version,
            home: server["home"] ?? "",
            variables: job.environment.variables,
            savedKey: outline.path("s3")
        )
        let candidate: PgBackRestStorage? = isConfigured ? nil : try PgBackRestStorage(location, context)
        if server.needsRestart, await !job.mayRestart() {
            throw ArchivingObstacle("WAL archiving needs one restart of PostgreSQL", remedy: "add --restart")
        }
        guard let candidate else { return }
        do throws(CommandFailure) { storage = try await reach(candidate).options } catch {
            let line: Substring = error.message.prefix { !$0.isNewline }.trimming { $0 == ":" }[...]
            throw ArchivingObstacle("pgBackRest cannot use the storage (\(line))", remedy: "make it accessible")
        }
    }

    /// Lists the storage as the server's user. Unlike restic, pgBackRest does not look up a bucket's region.
    private func reach(_ storage: PgBackRestStorage, mayRedirect: Bool = true) async throws(CommandFailure)
        -> PgBackRestStorage
    {
        if let directory = storage.directory {
            try await server.call("create_repository", directory, PgBackRestStorage.folder)
        }
        let variables: [String] = PgBackRestStorage.variables(for: storage.options)
        let list: [String] = [program[0], "--no-config", "--io-timeout=15", "repo-ls"]
        do throws(CommandFailure) { try await server.call("run_as_owner", more: variables + list) } catch {
            guard mayRedirect, let moved = storage.redirected(by: error.message) else { throw error }
            return try await reach(moved, mayRedirect: false)
        }
        return storage
    }
}

// MARK: The changes

extension PgBackRestSetUp {
    /// Writes the configuration, unless it exists for the same plan, server, location and password.
    ///
    /// - Returns: whether it is new.
    func writeConfiguration(password: String) async throws(CommandFailure) -> Bool {
        guard !password.isEmpty, !password.contains(where: \.isNewline) else {
            throw CommandFailure(.usage, "\(outline.path("password")) must hold only the password, in one line")
        }
        let heading: String = PgBackRestConfiguration.heading(plan: outline.paths.plan, location: location)
        let remedy: String = "repeat the options that created it, or choose another --application"
        if try PgBackRestConfiguration.exists(
            at: configurationFile,
            headed: heading,
            data: server.data,
            password: password,
            remedy: remedy
        ) {
            return false
        }
        let configuration = PgBackRestConfiguration(
            stanza: outline.application.rawValue,
            server: server,
            storage: storage,
            password: password
        )
        try await server.call("install_configuration", configurationFile, "\(heading)\n\(configuration.text)")
        return true
    }

    /// It refuses a repository that has another server's backups.
    func createStanza() async throws(CommandFailure) {
        try await run(
            "stanza-create",
            remedy:
                "if the repository has a lost server's backups, restore them first (see restore/one-server.md); otherwise name another, or add --dumps"
        )
    }

    /// Returns once a segment has arrived in the repository.
    func startArchiving() async throws(CommandFailure) {
        try await server.startArchiving(by: archiveCommand, atLeastEvery: archivingInterval)
        try await run("check", remedy: "the server's log says why; correct that, or add --dumps")
    }

    /// Stops the archiving that ``startArchiving()`` has begun, also in a cancelled task.
    ///
    /// - Returns: whether the server no longer needs the configuration, and what the operator must know.
    func undo() async -> (isUndone: Bool, notice: String?) {
        guard !isArchiving else { return (false, nil) }
        let task: Task<(Bool, String?), Never> = Task {
            do throws(CommandFailure) { return (true, try await server.stopArchiving()) } catch {
                return (false, "PostgreSQL is still set to archive WAL, and none expires until this command succeeds")
            }
        }
        return await task.value
    }

    private func run(_ command: String, remedy: String) async throws(CommandFailure) {
        do throws(CommandFailure) { try await server.call("run_as_owner", more: program + [command]) } catch {
            throw CommandFailure(.failed, "pgbackrest \(command) failed:\n\(error.message)\n\(remedy)")
        }
    }
}
