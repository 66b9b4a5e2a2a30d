import AgentFile
import Cryptography
import Domain
import Driver
import Host
import Ports
import PostgreSQL

/// The server that `restore.replaces` names, if there is only a connection string for it. Its role needs `CREATEDB`.
///
/// As in ``SwitchPreflight``, a defect is ``PortError/Code/rejected``, and what could not be checked is
/// ``PortError/Code/unavailable``.
struct HostedServer: SwitchDestination {
    let configured: ConfiguredDatabase
    let definition: RestoreDefinition
    /// How long each program may take.
    let limit: Duration

    /// The one that a switch replaces.
    var database: String { definition.queried }

    private var key: String { "databases.\(configured.name)" }

    /// A session in another database: the replaced one may be lost, and cannot be renamed from within.
    func session() async throws(PortError) -> SuperuserSession {
        let text: String =
            if let login = try configured.definition.superuserLogin() { login.text } else { try configured.place() }
        let login: ConnectionString = try await rejecting(key) { try ConnectionString(text) }
        let accepted: [ConnectionString] = ([database] + Self.maintenanceDatabases).map { login.using(database: $0) }
        guard accepted.contains(login) || !login.withoutSecrets.contains("dbname=") else {
            throw PortError(
                .rejected,
                "\(key) connects to another database than \(database): correct it, or restore.database"
            )
        }
        var refusals: [String] = []
        for other in Self.maintenanceDatabases where other != database {
            let place: String = login.using(database: other).text
            let failure: PostgresFailure? = await PostgresFailure.of {
                _ = try ServerState.start(of: place, within: .seconds(10))
            }
            guard let failure else { return makeSession(as: login, in: other) }
            guard case .refused = failure.kind, failure.isOurs, !failure.isTransient else {
                throw PortError(.unavailable, "\(key): \(failure.message)")
            }
            refusals.append(failure.message)
        }
        let remedy: String = "correct the connection string, or let its role connect to postgres or template1"
        throw PortError(.rejected, "\(key) refuses the login (\(refusals.first ?? "")): \(remedy)")
    }

    /// Some providers offer only the last.
    private static let maintenanceDatabases: [String] = ["postgres", "template1", "defaultdb"]

    private func makeSession(as login: ConnectionString, in maintenance: String) -> SuperuserSession {
        // Any `options` of the connection string override these, because a provider may route by them.
        var variables: [String: String] = ["PGOPTIONS": SuperuserSession.options, "PGCONNECT_TIMEOUT": "10"]
        variables["PGPASSWORD"] = login.password
        return SuperuserSession(
            host: login.host ?? "",
            port: Int(login.port),
            owner: OwnerPrograms(user: definition.owner, limit: limit, variables: variables),
            superuser: definition.superuser,
            programs: definition.programsPath,
            precondition: """
                SET search_path = pg_catalog, pg_temp; SET standard_conforming_strings = on; SET client_min_messages = error;
                SET statement_timeout = 0
                """,
            database: maintenance,
            login: login
        )
    }

    /// `nil` for a read replica.
    func primarySession() async throws(PortError) -> SuperuserSession? {
        let live: SuperuserSession = try await session()
        let replica: [String] = try await ask("SELECT 'replica' WHERE pg_is_in_recovery()", in: live)
        return replica.isEmpty ? live : nil
    }

    private func ask(_ query: String, in live: SuperuserSession) async throws(PortError) -> [String] {
        let start: Instant = SystemTime().instant
        do throws(PortError) { return try await live.texts(query) } catch {
            let isLate: Bool = SystemTime().instant - start >= limit
            throw PortError(
                isLate ? .unavailable : error.code,
                "\(definition.owner) cannot query \(key): \(error.message)"
            )
        }
    }

    // MARK: The switch

    func openSession(isSwitching _: Bool) async throws(PortError) -> SuperuserSession {
        if let live = try await primarySession() { return live }
        let remedy: String =
            configured.definition.patroni == nil
            ? "promote it, or connect to the primary" : "make it the leader with patronictl switchover"
        throw PortError(.rejected, "\(key) is a read replica: \(remedy)")
    }

    /// A switch neither starts nor promotes it.
    func requireMayBecomePrimary() throws(PortError) {}

    /// SQL does not show the free space.
    func requireCapacity(for copy: CopyDirectory) async throws(PortError) {
        let restored: [String] = try await copy.session.restoredDatabases()
        guard restored == [database] else {
            let remedy: String = "make the dump with pg_dump, or correct backups.\(copy.backups).restore.database"
            throw PortError(
                .rejected,
                "only \(database) can be replaced in \(key), and the dump has \(MissingData.list(restored)): \(remedy)"
            )
        }
        // For the intermediate dump.
        try FreeSpace(path: copy.parent).require(Int64(clamping: await copy.size))
    }

    /// Ends a switch.
    func requireLogin() async throws(PortError) {
        let live: SuperuserSession = try await session()
        _ = try await ask("SELECT 'connected'", in: live.using(database))
    }

    // MARK: Preflight

    var refusalOfBaseBackup: PortError {
        let reason: String =
            configured.definition.patroni == nil
            ? "a base backup needs \(key).server, to stop and start it: add that, or restore a dump"
            : "Patroni would undo the switch to a base backup: restore a dump, or bootstrap a new cluster from it"
        return PortError(.rejected, reason)
    }

    /// It changes nothing.
    func requirePrivileges() async throws(PortError) {
        guard let live = try await primarySession() else { return }
        let query: String = """
            SELECT format('%I may not create databases: ALTER ROLE %1$I CREATEDB', rolname)
                FROM pg_roles WHERE rolname = current_user AND NOT rolcreatedb AND NOT rolsuper
            UNION ALL SELECT format('%I may not rename %I: log in as its owner, or GRANT %s TO %1$I', current_user, datname, datdba::regrole)
                FROM pg_database WHERE datname = \(database.sqlLiteral) AND NOT pg_has_role(datdba, 'USAGE')
            UNION ALL \(SwitchPreflight.obstacles(to: [database]))
            """
        let obstacles: [String] = try await ask(query, in: live)
        guard obstacles.isEmpty else { throw PortError(.rejected, "\(key): \(obstacles.excerpt())") }
    }

    /// Loads the running copy's schema into a temporary database. Providers have their own rules for extensions and
    /// settings, which no catalog shows.
    func requireLoadable(_ copy: CopyDirectory) async throws(PortError) {
        try await requireCapacity(for: copy)
        guard let live = try await primarySession() else {
            return copy.print("\(key) is a read replica, so the privileges for a switch are not tested")
        }
        try await requireOwners(of: copy, in: live)
        // Always the same, so that the next trial drops what a killed one has left.
        let digest: String = SHA256(of: "\(copy.backups) \(database)".utf8).hex
        let token: String = "\(copy.isTest ? "drill" : "trial")\(digest.prefix(6))"
        let names: [DatabaseLoad.Names] = DatabaseLoad.Names.all(of: [database], token: token)
        for name in names { try await live.drop(name.restored) }
        var failure: PortError?
        do throws(PortError) {
            try await DatabaseLoad(copy: copy, production: live, target: live, isTrial: true).run(names)
        } catch {
            failure = PortError(error.code, "the schema cannot be loaded into \(key): \(error.message)")
        }
        do throws(PortError) {
            try await StepContext.cleanUp { () async throws(PortError) in
                for name in names { try await live.drop(name.restored) }
            }
        } catch {
            throw failure ?? error
        }
        if let failure { throw failure }
        let replication: [String] = try await ask(SwitchPreflight.replication(of: [database]), in: live)
        let mappings: [String] = try await copy.session.using(database).texts(Self.emptyUserMappings)
        (replication + mappings).findings.forEach(copy.report)
    }

    /// Only a superuser can dump the options of another role's mapping.
    private static let emptyUserMappings: String = """
        SELECT concat_ws(chr(31), 'server-misconfigured', srvname,
            format('the dump has no login for %I on the foreign server %I', usename, srvname), 'after a switch, run ALTER USER MAPPING')
        FROM pg_user_mappings WHERE umoptions IS NULL
        """

    /// Unlike the trial, this also covers large objects. The copy's superuser has no dependencies.
    private func requireOwners(of copy: CopyDirectory, in live: SuperuserSession) async throws(PortError) {
        let restored: SuperuserSession = copy.session.using(database)
        let used: String = "SELECT rolname FROM pg_roles WHERE oid IN (SELECT refobjid FROM pg_shdepend WHERE dbid <> 0"
        let roles: [String] = try await restored.texts("\(used))")
        let owners: [String] = try await restored.texts(
            "\(used) AND deptype = 'o' UNION SELECT lomowner FROM pg_largeobject_metadata)"
        )
        let query: String = """
            SELECT format('the dump needs the role %I: create it', name)
                FROM unnest(\((roles + owners).sqlArray)) name WHERE name NOT IN (SELECT rolname FROM pg_roles)
            UNION SELECT format('%I owns objects in the dump: GRANT %1$I TO %I', rolname, current_user)
                FROM pg_roles WHERE rolname = ANY (\(owners.sqlArray)) AND NOT pg_has_role(oid, 'USAGE')
            """
        let obstacles: [String] = try await ask(query, in: live)
        guard obstacles.isEmpty else { throw PortError(.rejected, "\(key): \(obstacles.excerpt())") }
    }

    /// Sessions that would prevent the rename, unless they end with the application. A provider's monitoring connects as
    /// a superuser, but only for moments.
    func doubts() async -> [String] {
        guard let live = try? await primarySession() else { return [] }
        let query: String = """
            SELECT DISTINCT usename FROM pg_stat_activity
                WHERE datname = \(database.sqlLiteral) AND usename IS NOT NULL AND NOT \(SuperuserSession.isTerminable)
            """
        guard let before = try? await live.texts(query), !before.isEmpty else { return [] }
        await DedicatedThread.pause(.seconds(2))
        let after: [String] = (try? await live.texts(query)) ?? before
        let roles: [String] = before.filter { after.contains($0) }
        guard !roles.isEmpty else { return [] }
        let remedy: String = "disconnect them, or grant pg_signal_backend to the role of \(key)"
        return ["a switch cannot end the sessions of \(MissingData.list(roles)) in \(database): \(remedy)"]
    }
}
