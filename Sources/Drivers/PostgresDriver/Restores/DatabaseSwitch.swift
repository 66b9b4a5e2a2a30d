import CDriverScripts
import Driver
import FoundationEssentials
import Host
import Ports

/// A server whose databases a ``DatabaseSwitch`` replaces.
protocol SwitchDestination: Sendable {
    /// A session that can write. `isSwitching` is false for an undo or a discard.
    func openSession(isSwitching: Bool) async throws(PortError) -> SuperuserSession
    func requireMayBecomePrimary() throws(PortError)
    /// Refuses a running copy whose databases it cannot take.
    func requireCapacity(for copy: CopyDirectory) async throws(PortError)
}

/// Puts the databases of a restored dump into a running server, whose other databases, roles and standbys stay as they are.
///
/// Each is first loaded under a temporary name. One transaction then renames all of them, so the names show whether an
/// earlier run has switched. Whichever of two databases is not in production accepts no connections.
struct DatabaseSwitch {
    private typealias Names = DatabaseLoad.Names

    let copy: CopyDirectory
    let server: any SwitchDestination
    /// Distinguishes the temporary names of this copy from all others.
    let token: String
    let context: StepContext
    /// Set if the restore has loaded the database already, and its name in production.
    var staged: (database: StagedDatabase, live: String)?

    /// It lists the databases, from before the first is loaded. The copy's `switchMark` says that all are,
    /// and lists the originals.
    private var listFile: String { "\(copy.path)/databases.json" }

    var hasBegun: Bool { get throws(PortError) { try ServerFiles.pathExists(listFile) } }

    func run() async throws(PortError) -> [String: String] {
        let production = try await connect(isSwitching: true)
        if try !ServerFiles.pathExists(copy.switchMark) { try await load(into: production) }
        try await copy.stop()
        if try await !isSwitched(production) { try await exchange(in: production, from: \.restored, to: \.original) }
        // If the connection string now leads to another server, that lacks the temporary names too.
        if production.isHosted, let missing = try await missingOriginal(in: production) {
            throw PortError(.rejected, "the server has no database \(missing): correct the connection string")
        }
        return try await outputs(keeping: \.original, in: production)
    }

    func undo() async throws(PortError) -> [String: String] {
        let production = try await connect()
        if try await isSwitched(production) {
            try await requireOriginals(in: production)
            try await exchange(in: production, from: \.original, to: \.restored)
        }
        return try await outputs(keeping: \.restored, in: production)
    }

    /// Without its original, an undo would leave no database in production.
    private func requireOriginals(in production: SuperuserSession) async throws(PortError) {
        guard let missing = try await missingOriginal(in: production) else { return }
        throw PortError(
            .rejected,
            "the database \(missing) is gone, so the switch cannot be undone: restore a backup instead"
        )
    }

    private func missingOriginal(in production: SuperuserSession) async throws(PortError) -> String? {
        let present: Set<String> = try await presentDatabases(in: production)
        return try names(in: copy.switchMark).first { !present.contains($0) }
    }

    /// A complete switch or undo must be recorded, even if its epoch has ended since.
    private func presentDatabases(in production: SuperuserSession) async throws(PortError) -> Set<String> {
        try await StepContext.cleanUp { () async throws(PortError) -> Set<String> in
            Set(try await production.databases())
        }
    }

    func discard() async throws(PortError) {
        let production = try await connect()
        let unused: [String] = try databases().flatMap { [$0.restored, $0.original] }
        try context.beginDeletion()
        // Without it, an undo after an interrupted discard renames nothing.
        try await copy.owner.shell(#"rm -f "$1"; sync "${1%/*}""#, copy.switchMark)
        for name in unused { try await production.drop(name) }
        try await copy.remove()
    }

    /// Also opens the databases that an interrupted exchange has closed.
    private func connect(isSwitching: Bool = false) async throws(PortError) -> SuperuserSession {
        let production: SuperuserSession = try await server.openSession(isSwitching: isSwitching)
        if try ServerFiles.pathExists(copy.switchMark) { try await allowConnections(true, in: production) }
        return production
    }

    private func write(_ names: [String], to file: String) async throws(PortError) {
        try await copy.owner.run(
            ["sh", "-c", String(cString: script_replace), "sh", file],
            input: String(decoding: (try? JSONEncoder().encode(names)) ?? Data(), as: UTF8.self)
        )
    }

    private func names(in file: String) throws(PortError) -> [String] {
        guard let text = TextFile.read(file),
            let names = try? JSONDecoder().decode([String].self, from: Data(text.utf8))
        else { throw PortError(.rejected, "\(file) cannot be read: restore again") }
        return names
    }

    private func databases() throws(PortError) -> [Names] {
        Names.all(of: try names(in: listFile), token: token)
    }

    private func isSwitched(_ production: SuperuserSession) async throws(PortError) -> Bool {
        guard try ServerFiles.pathExists(copy.switchMark) else { return false }
        let present = Set(try await production.databases())
        return present.isDisjoint(with: try databases().map(\.restored))
    }

    private func outputs(keeping name: (Names) -> String, in production: SuperuserSession) async throws(PortError)
        -> [String: String]
    {
        let present: Set<String> = try await presentDatabases(in: production)
        let kept = try databases().map(name).filter(present.contains)
        return kept.isEmpty ? [:] : ["kept": kept.joined(separator: ", ")]
    }

    // MARK: Loading

    private func load(into production: SuperuserSession) async throws(PortError) {
        try await copy.start()
        if let staged { return try await adopt(staged.database, as: staged.live, in: production) }
        let restored = try await copy.session.restoredDatabases()
        let present = try await production.databases()
        try await write(restored, to: listFile)
        for database in try databases() { try await production.drop(database.restored) }
        try await server.requireCapacity(for: copy)
        try await DatabaseLoad(copy: copy, production: production, target: production).run(try databases())
        try await write(try databases().filter { present.contains($0.live) }.map(\.original), to: copy.switchMark)
    }

    private func adopt(_ staged: StagedDatabase, as live: String, in production: SuperuserSession)
        async throws(PortError)
    {
        let present: [String] = try await production.databases()
        guard let database = Names.all(of: [live], token: token).first, present.contains(database.restored) else {
            throw StagedDatabase.loss(of: copy)
        }
        try await write([live], to: listFile)
        try await staged.forget()
        try await DatabaseLoad(copy: copy, production: production, target: production).adopt(database)
        try await write(present.contains(live) ? [database.original] : [], to: copy.switchMark)
    }

    // MARK: Renaming

    private func exchange(
        in production: SuperuserSession,
        from incoming: (Names) -> String,
        to outgoing: (Names) -> String
    ) async throws(PortError) {
        try server.requireMayBecomePrimary()
        let (databases, present) = (try databases(), Set(try await production.databases()))
        let renames = databases.flatMap { [($0.live, outgoing($0)), (incoming($0), $0.live)] }.filter {
            present.contains($0.0)
        }
        let termination: String = SuperuserSession.termination(in: renames.map { $0.0 })
        let statements = renames.map { "ALTER DATABASE \($0.sqlIdentifier) RENAME TO \($1.sqlIdentifier);" }
        // Stopping halfway would leave production closed.
        try await context.mutate { () async throws(PortError) in
            try await allowConnections(false, in: production)
            do throws(PortError) {
                try await production.run(
                    """
                    \(termination)
                    BEGIN; \(statements.joined(separator: "\n")) COMMIT;
                    """
                )
            } catch {
                try await allowConnections(true, in: production)
                throw error
            }
            try await allowConnections(true, in: production)
        }
    }

    private func allowConnections(_ isAllowed: Bool, in production: SuperuserSession) async throws(PortError) {
        let names = try databases().map(\.live.sqlLiteral).joined(separator: ", ")
        try await production.run(
            #"""
            SELECT format('ALTER DATABASE %I ALLOW_CONNECTIONS \#(isAllowed)', datname) FROM pg_database
                WHERE datname IN (\#(names)) AND datallowconn <> \#(isAllowed) \gexec
            """#
        )
    }
}
