import AgentFile
import Domain
import Driver
import Host
import Ports
import PostgreSQL

/// The preconditions of a switch, which must fail before the application is stopped. It changes nothing.
///
/// A defect is thrown as ``PortError/Code/rejected``, and what could not be checked as ``PortError/Code/unavailable``. A
/// stopped or lost server and a standby are no defects: they are what a recovery starts from.
struct SwitchPreflight: Sendable {
    let server: ProductionServer
    let backups: BackupName
    let definition: RestoreDefinition
    let environment: [String: String]

    private var files: ServerFiles { server.files }
    private var owner: String { files.definition.owner }

    // MARK: Any switch

    func requireServer() async throws(PortError) {
        if let defect = files.definition.defects(at: server.key, in: environment).first {
            throw PortError(.rejected, defect)
        }
        try await requirePermissions()
        try await requireSamePrograms()
        try await server.requireOwnData()
        try requireOwnCommands()
    }

    /// A program is the first to touch the disk, which may hang.
    private func requirePermissions() async throws(PortError) {
        let isOwner: Bool = try await holds(
            #"[ -r "$1" ] && cd "$1" && { [ -O . ] || [ ! -e PG_VERSION ]; }"#,
            files.data
        )
        if !isOwner, try files.exists(files.data) {
            let remedy: String = "set \(server.key).user to its owner; \(Self.containerAdvice)"
            throw PortError(.rejected, "\(files.data) does not belong to \(owner): \(remedy)")
        }
        let parent: String = files.existingAncestor(of: server.copies)
        guard RootDirectory(above: files.data) == nil, try await !holds(#"[ -w "$1" ]"#, parent) else { return }
        throw PortError(.rejected, "\(owner) may not write to \(parent), where copies are restored: allow that")
    }

    private func holds(_ condition: String, _ path: String) async throws(PortError) -> Bool {
        let (end, lastLine): (CommandEnd, String) = await files.programs.end(ofScript: condition, path)
        if case .exited(let status) = end { return status == 0 }
        throw PortError(.unavailable, "\(path) cannot be checked: \(end.summary(with: lastLine))")
    }

    private func requireSamePrograms() async throws(PortError) {
        var versions: Set<Int> = []
        for programs in Set([files.definition.programs.path, definition.programsPath]) {
            if let version = await files.programs.version(in: programs) { versions.insert(version) }
        }
        guard owner == definition.owner, versions.count <= 1 else {
            let keys: String = "backups.\(backups).restore and \(server.key)"
            throw PortError(.rejected, "\(keys) must have the same user, and programs of the same major version")
        }
        guard server.isReady, let running = TextFile.value("\(files.data)/PG_VERSION").flatMap({ Int($0) }),
            let version = versions.first, version != running
        else { return }
        let remedy: String = "name those of \(running) there, and in backups.\(backups).restore.programs"
        throw PortError(
            .rejected,
            "the server runs PostgreSQL \(running), and \(server.key).programs has \(version): \(remedy)"
        )
    }

    private func requireOwnCommands() throws(PortError) {
        for (name, command) in [("stop", files.definition.stop), ("start", files.definition.start)] {
            if let dropped = DebianCluster.all(in: command.words.joined(separator: " ")).first(where: isDropped) {
                let problem: String =
                    "\(server.key).\(name) names another cluster, and \(dropped.configuration) is missing"
                throw PortError(.rejected, "\(problem): name the cluster in \(files.data)")
            }
            let named: [String] = Self.directories(in: command.words).filter {
                (try? files.exists("\($0)/PG_VERSION")) == true
            }
            guard let other = named.first,
                !named.contains(where: { DirectoryIdentity($0) == DirectoryIdentity(files.data) })
            else { continue }
            throw PortError(
                .rejected,
                "\(server.key).\(name) controls the server in \(other), not \(files.data): correct it"
            )
        }
    }

    /// Whether it is gone, and the running server is another Debian cluster, as after an upgrade.
    private func isDropped(_ cluster: DebianCluster) -> Bool {
        let options: String = TextFile.read("\(files.data)/postmaster.opts") ?? ""
        guard let used = options.firstMatch(of: #/=(/etc/postgresql/\d+/[\w-]+/postgresql\.conf)/#)?.1 else {
            return false
        }
        return server.isReady && used != cluster.configuration && (try? files.exists(cluster.configuration)) == false
    }

    /// The data directories that a call of `pg_ctl`, or of Debian's `pg_ctlcluster` or unit, names.
    private static func directories(in command: [String]) -> [String] {
        let line: String = ShellText.line(command)
        let clusters: [String] = DebianCluster.all(in: line).compactMap { cluster in
            let settings: String = TextFile.read(cluster.configuration) ?? ""
            return settings.matches(of: #/\ndata_directory *= *'([^']+)'/#).last.map { String($0.1) }
        }
        return clusters + line.matches(of: #/ '?(?:-D ?|--pgdata[= ])(/[^ ';]+)/#).map { String($0.1) }
    }

    // MARK: The switch to a dump

    /// `databases` are those that it replaces, as far as they are known.
    func requireLoadable(_ databases: [String]) async throws(PortError) {
        // On a host without data, the copy becomes the server.
        guard try server.hasData else { return try await files.requireMovable() }
        guard server.isPrimary else { return }
        let session: SuperuserSession = try await server.session()
        let (start, state): (Instant, [String]) = (SystemTime().instant, files.pidFileLines)
        let query: String = "\(Self.loginObstacle) UNION ALL \(Self.obstacles(to: databases))"
        let obstacles: [String]
        do throws(PortError) { obstacles = try await session.texts(query) } catch {
            let isLate: Bool = SystemTime().instant - start >= files.programs.limit
            guard !isLate, files.pidFileLines == state, await !isFull else {
                throw PortError(.unavailable, error.message)
            }
            let problem: String = "\(owner) cannot log in to databases.\(server.name) as a superuser"
            let remedy: String = "allow that without a password; \(Self.containerAdvice)"
            throw PortError(.rejected, "\(problem) (\(error.message.trimmingPrefix("env: "))): \(remedy)")
        }
        if let obstacle = obstacles.first { throw PortError(.rejected, "databases.\(server.name): \(obstacle)") }
    }

    /// Stopping the application frees its connections.
    private var isFull: Bool {
        get async {
            let failure: PostgresFailure? = await .of {
                _ = try ServerState.start(of: server.place, within: ProductionServer.probeTimeout)
            }
            return failure?.hasNoConnectionLeft == true
        }
    }

    /// What only the running copy shows.
    func requireLoadable(_ copy: CopyDirectory) async throws(PortError) {
        let databases: [String] = try await copy.session.restoredDatabases()
        try await requireLoadable(databases)
        guard try server.hasData else { return }
        try FreeSpace(path: files.data).require(await DatabaseLoad.space(for: copy))
        guard server.isPrimary else { return }
        let session: SuperuserSession = try await server.session()
        let available: [String] = try await session.texts("SELECT name FROM pg_available_extensions")
        for database in databases {
            let needed: [String] = try await copy.session.using(database).texts("SELECT extname FROM pg_extension")
            guard let missing = needed.first(where: { !available.contains($0) }) else { continue }
            throw PortError(
                .rejected,
                "\(database) needs the extension \(missing): install it for databases.\(server.name)"
            )
        }
        try await session.texts(Self.replication(of: databases)).findings.forEach(copy.report)
    }

    private static let loginObstacle: String = """
        SELECT format('%I cannot log in to new databases: add "local all %1$I peer" to pg_hba.conf', current_user)
            FROM pg_hba_file_rules, unnest(database) name
            WHERE auth_method IN ('trust', 'peer', 'ident') AND (type = 'local') = (inet_client_addr() IS NULL)
            HAVING bool_or(name = 'template1' AND user_name && ARRAY['all', current_user::text]) AND NOT bool_or(name ~ '^(all$|/)')
        """

    /// A transaction manager ends its prepared transactions within moments.
    static func obstacles(to databases: [String]) -> String {
        let prepared: String = "pg_prepared_xacts WHERE database = ANY (\(databases.sqlArray)) AND prepared < now()"
        return """
            SELECT 'the server is read-only: turn off default_transaction_read_only'
                WHERE current_setting('transaction_read_only')::boolean AND NOT pg_is_in_recovery() AND NOT \(SystemSettings.fencesClientsQuery)
            UNION ALL SELECT 'waited' WHERE CASE WHEN EXISTS (SELECT FROM \(prepared)) THEN pg_sleep(2) IS NULL END
            UNION ALL SELECT format('%I cannot be renamed while the transaction %L is prepared: commit it, or roll it back', database, gid)
                FROM \(prepared)
            """
    }

    /// Its rows are the fields of findings.
    static func replication(of databases: [String]) -> String {
        """
        SELECT concat_ws(chr(31), 'replication-stops', slot_name,
                format('after a switch, the replication slot %I stays with the original %I, and retains WAL', slot_name, database), 'recreate it then')
            FROM pg_replication_slots WHERE database = ANY (\(databases.sqlArray)) AND NOT temporary
        UNION ALL SELECT concat_ws(chr(31), 'replication-stops', subname,
                format('after a switch, %I receives nothing from its subscription %I', datname, subname), 'recreate it then')
            FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE datname = ANY (\(databases.sqlArray)) AND subenabled
        UNION ALL SELECT concat_ws(chr(31), 'server-misconfigured', 'synchronous_standby_names',
                'a switch would wait for a synchronous standby', 'connect one, or clear synchronous_standby_names')
            WHERE current_setting('synchronous_standby_names') <> '' AND NOT EXISTS (TABLE pg_stat_replication) AND NOT \(SystemSettings.fencesClientsQuery)
                AND current_setting('synchronous_commit') NOT IN ('off', 'local')
        """
    }

    private static let containerAdvice: String = "for a server in a container, see restore/mysql.md"
}

extension ServerFiles {
    /// The path itself, or the directory in which `mkdir -p` would begin.
    func existingAncestor(of path: String) -> String {
        guard (try? exists(path)) == false, let end = path.lastIndex(of: "/") else { return path.isEmpty ? "/" : path }
        return existingAncestor(of: String(path[..<end]))
    }
}

extension [String] {
    /// From rows whose fields are joined with the ASCII unit separator.
    var findings: [RecoveryFinding] { compactMap { RecoveryFinding(fields: $0.fields(separatedBy: "\u{1F}")) } }
}
