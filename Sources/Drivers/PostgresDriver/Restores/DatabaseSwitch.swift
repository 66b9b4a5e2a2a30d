import Driver
import FoundationEssentials
import Host
import Ports

/// Puts the databases of a restored dump into a running server, whose other databases, roles and standbys stay as they are.
///
/// Each is first loaded under a temporary name. One transaction then renames all of them, so the names show whether an
/// earlier run has switched. Whichever of two databases is not in production accepts no connections.
struct DatabaseSwitch {
    private typealias Names = DatabaseLoad.Names

    let copy: CopyDirectory
    let server: ReplacedServer
    /// Distinguishes the temporary names of this copy from all others.
    let token: String

    private var files: ServerFiles { server.files }
    /// It lists the databases, from before the first is loaded. The copy's `switchMark` says that all are,
    /// and lists the originals.
    private var listFile: String { "\(copy.path)/databases.json" }

    var hasBegun: Bool { get throws(PortError) { try files.exists(listFile) } }

    func run() async throws(PortError) -> [String: String] {
        let remedy: String = """
            if it is beyond repair, move \(files.data) away and retry the switch: the copy then becomes the server, \
            with only the databases and roles of the dump (see restore/postgresql.md)
            """
        let production = try await connect(remedy: remedy)
        if try !files.exists(copy.switchMark) { try await load(into: production) }
        try await copy.stop()
        if try await !isSwitched(production) { try await exchange(in: production, from: \.restored, to: \.original) }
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
        let present = Set(try await production.databases())
        guard let missing = try names(in: copy.switchMark).first(where: { !present.contains($0) }) else { return }
        throw PortError(
            .rejected,
            "the database \(missing) is gone, so the switch cannot be undone: restore a backup instead"
        )
    }

    func discard() async throws(PortError) {
        let production = try await connect()
        let unused: [String] = try databases().flatMap { [$0.restored, $0.original] }
        try files.context.beginDeletion()
        // Without it, an undo after an interrupted discard renames nothing.
        try await copy.owner.shell(#"rm -f "$1"; sync "${1%/*}""#, copy.switchMark)
        for name in unused { try await production.drop(name) }
        try await copy.remove()
    }

    /// Also opens the databases that an interrupted exchange has closed.
    private func connect(remedy: String? = nil) async throws(PortError) -> SuperuserSession {
        try await server.production.requireOwnData()
        try server.requireMayBecomePrimary()
        guard try !files.exists(files.signal) else {
            throw PortError(
                .rejected,
                "a dump cannot be loaded into a fenced server or a standby: unfence or promote it first"
            )
        }
        try await server.start(remedy: remedy)
        let production = try await server.production.session()
        if try files.exists(copy.switchMark) { try await allowConnections(true, in: production) }
        return production
    }

    private func write(_ names: [String], to file: String) async throws(PortError) {
        try await files.replace(
            file,
            with: String(decoding: (try? JSONEncoder().encode(names)) ?? Data(), as: UTF8.self)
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
        guard try files.exists(copy.switchMark) else { return false }
        let present = Set(try await production.databases())
        return present.isDisjoint(with: try databases().map(\.restored))
    }

    private func outputs(keeping name: (Names) -> String, in production: SuperuserSession) async throws(PortError)
        -> [String: String]
    {
        let present = Set(try await server.readResult(production.databases))
        let kept = try databases().map(name).filter(present.contains)
        return kept.isEmpty ? [:] : ["kept": kept.joined(separator: ", ")]
    }

    // MARK: Loading

    private func load(into production: SuperuserSession) async throws(PortError) {
        try await copy.start()
        let restored = try await copy.session.restoredDatabases()
        let present = try await production.databases()
        try await write(restored, to: listFile)
        for database in try databases() { try await production.drop(database.restored) }
        try FreeSpace(path: files.data).require(await DatabaseLoad.space(for: copy))
        try await DatabaseLoad(copy: copy, production: production, target: production).run(try databases())
        try await write(try databases().filter { present.contains($0.live) }.map(\.original), to: copy.switchMark)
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
        let names = renames.map(\.0.sqlLiteral).joined(separator: ", ")
        let statements = renames.map { "ALTER DATABASE \($0.sqlIdentifier) RENAME TO \($1.sqlIdentifier);" }
        // Stopping halfway would leave production closed.
        try await files.context.mutate { () async throws(PortError) in
            try await allowConnections(false, in: production)
            do throws(PortError) {
                try await production.run(
                    """
                    SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE datname IN (\(names));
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
