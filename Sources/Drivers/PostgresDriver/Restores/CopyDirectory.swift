import AgentFile
import Cryptography
import Domain
import Driver
import FoundationEssentials
import Glibc
import Host
import Ports
import PostgreSQL

/// The directory of one restored server. Only its owner can enter it, and the server's only socket is in it.
///
/// The server's configuration is here too, outside its data directory, so that the backup's own files have no effect
/// until a switch: they say where to archive, which server to follow and what to load.
struct CopyDirectory: Sendable {
    /// What a restore has produced.
    struct Content: Sendable {
        /// The database in which the queries ran.
        var database: String
        var lastCommit: Timestamp?
        /// Where the archived WAL ended, if no commit in it was after the target time.
        var exhaustedAt: Backup.Log?
        /// If set, the copy is unverified, and must be restored again with these settings: see ``UnfinishedDrop``.
        var earlierStop: [String: String]?
    }

    let path: String
    let backups: BackupName
    let definition: RestoreDefinition
    var isTest: Bool = false
    var isIsolated: Bool = true
    var report: @Sendable (RecoveryFinding) -> Void = { _ in }
    let print: @Sendable (String) -> Void

    var data: String { "\(path)/data" }
    var parent: String { String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)]) }
    /// They stay here when the copy goes into production.
    var tablespaces: String { "\(path)/tablespaces" }
    /// The copy's `postgresql.auto.conf`, while it is not in production.
    var savedSettings: String { "\(path)/postgresql.auto.conf.saved" }
    /// It exists once the copy may have been in production.
    var switchMark: String { "\(path)/switched" }
    /// The ``DataProfile`` of a dump, taken before its server first stopped.
    var profileFile: String { "\(path)/profile.json" }

    var owner: OwnerPrograms { OwnerPrograms(user: definition.owner) }
    var enclosed: ScratchPrograms {
        ScratchPrograms(directory: path, user: definition.owner, isUrgent: !isTest, isIsolated: isIsolated)
    }

    /// How many processes restore in parallel.
    static var jobs: Int { min(max(sysconf(Int32(_SC_NPROCESSORS_ONLN)), 1), 32) }

    func program(_ name: String) -> String { "\(definition.programsPath)/\(name)" }

    func control() async throws(PortError) -> ControlData {
        try await owner.control(of: data, by: definition.programsPath)
    }

    func requirePrograms(for backup: Backup) async throws(PortError) {
        guard let version = await owner.version(in: definition.programsPath) else {
            let message =
                "\(definition.owner) cannot run \(program("pg_controldata")); name the directory of PostgreSQL's programs, or install its server"
            throw PortError(.rejected, "backups.\(backups).restore.programs: \(message)")
        }
        if let mismatch = backup.mismatch(with: version, of: backups, replacing: definition.replaces) {
            throw PortError(.rejected, mismatch)
        }
    }

    // MARK: Creating and removing

    /// Replaces what an interrupted run has left, and does the work. If that fails or fills the disk, nothing remains.
    func create<Value: Sendable>(
        needing bytes: Int64,
        staging staged: StagedDatabase? = nil,
        _ work: @escaping @Sendable () async throws(PortError) -> Value
    ) async throws(PortError) -> Value {
        try await remove()
        let space = FreeSpace(path: parent)
        try space.require(bytes)
        try await owner.run(["mkdir", "-m", "700", path])
        do throws(PortError) {
            try linkSocket()
            return try await space.bound(work)
        } catch {
            try await StepContext.cleanUp { () async throws(PortError) in
                // If that fails, the next attempt or a discard drops it.
                try? await staged?.drop()
                try await remove()
            }
            throw error
        }
    }

    /// Processes of a killed server may write for a moment more.
    func remove() async throws(PortError) {
        if socket != path { unlink(socket) }
        guard access(path, F_OK) == 0 || errno != ENOENT else { return }
        try await ServerProcesses(data: data).end()
        for _ in 1..<Self.maxRemovals {
            if (try? await owner.run(["rm", "-rf", path])) != nil { return }
            await DedicatedThread.pause(.seconds(1))
        }
        try await owner.run(["rm", "-rf", path])
    }

    private static let maxRemovals: Int = 10

    /// Runs the plan's queries in a database of the running server.
    typealias Verification = @Sendable (String) async throws(PortError) -> Void

    func verify(_ database: String, by queries: [String]) async throws(PortError) {
        let failed: String? = try await ask(database) { server throws(PostgresFailure) in
            if !queries.isEmpty {
                try server.admitReader()
                for query in queries where try !server.holds(query, within: CommandLimits.day) { return query }
                try server.dropReader()
            }
            try server.checkpoint()
            return nil
        }
        guard let failed else { return }
        throw .worthless("the restored data fail a query of the plan: \(failed) answers NULL, false, 0 or nothing")
    }

    // MARK: Its profile

    /// The owner writes it, because root must not follow that user's links.
    func store(_ profile: DataProfile) async throws(PortError) {
        // In ASCII, which can be cut anywhere.
        var rest: ArraySlice<UInt8> = Array(((try? JSONEncoder().encode(profile)) ?? Data()).base64EncodedData())[...]
        while !rest.isEmpty {
            let piece = String(decoding: rest.prefix(Command.maxInputSize), as: UTF8.self)
            try await owner.run(["sh", "-c", #"base64 -d >>"$1""#, "sh", profileFile], input: piece)
            rest = rest.dropFirst(Command.maxInputSize)
        }
    }

    var profile: DataProfile? {
        TextFile.bytes(profileFile, atMost: Self.maxProfileBytes).flatMap {
            try? JSONDecoder().decode(DataProfile.self, from: Data($0))
        }
    }

    /// Enough for the most items that a profile has.
    private static let maxProfileBytes: Int = 64 << 20

    // MARK: Progress

    /// Runs a program that writes about so many bytes of data.
    func write(_ bytes: Int64, by arguments: [String], hasNetwork: Bool) async throws(PortError) {
        async let _ = reportProgress("copying the backup", of: UInt64(clamping: bytes)) { await size }
        do throws(PortError) { try await enclosed.run(arguments, hasNetwork: hasNetwork) } catch {
            throw error.blamingBackup(inDrill: isTest)
        }
    }

    /// Of the data, in bytes.
    var size: UInt64 {
        get async { UInt64(await owner.end(of: ["du", "-cbs", data, tablespaces]).1.prefix(while: \.isNumber)) ?? 0 }
    }

    /// Prints the progress of a phase until the task is cancelled.
    func reportProgress(_ phase: String, of total: UInt64, done: @Sendable () async -> UInt64) async {
        let start = SystemTime().instant
        print(phase)
        while (try? await Task.sleep(for: .seconds(5))) != nil {
            print("\(PhaseProgress(phase, done: await done(), of: total, after: SystemTime().instant - start))")
        }
    }

    // MARK: Its server

    /// The directory for clients: the path of a socket has at most 107 bytes (unix(7)), so a long one needs a link.
    var socket: String { path.utf8.count <= 93 ? path : "/run/holdfast-copy-\(SHA256(of: path.utf8).hex.prefix(16))" }

    private func linkSocket() throws(PortError) {
        guard socket != path, symlink(path, socket) != 0, errno != EEXIST else { return }
        throw PortError(
            .rejected,
            "\(socket) cannot be created: \(errorText(errno)); choose a shorter backups.\(backups).restore.scratch"
        )
    }

    var session: SuperuserSession {
        SuperuserSession(
            host: socket,
            port: RestoredServer.port,
            owner: owner,
            superuser: definition.superuser,
            programs: definition.programsPath,
            isTrusting: true
        )
    }

    func server(_ database: String) -> RestoredServer {
        RestoredServer(in: socket, database: database, superuser: definition.superuser)
    }

    func ask<Value: Sendable>(
        _ database: String,
        _ question: @escaping @Sendable (RestoredServer) throws(PostgresFailure) -> Value
    ) async throws(PortError) -> Value {
        let server: RestoredServer = server(database)
        return try await rejecting("the restored server") { try await DedicatedThread.run { try question(server) } }
    }

    /// Writes the server's configuration, with these settings besides those that isolate it.
    func configure(_ more: [String: String]) async throws(PortError) {
        var settings = SystemSettings("")
        settings.set("data_directory", to: data)
        for (name, value) in Self.isolation.merging(more, uniquingKeysWith: { $1 }).sorted(by: { $0.key < $1.key }) {
            settings.set(name, to: value)
        }
        let script =
            #"cd "$1"; printf %s "$2" >postgresql.conf; echo 'local all all trust' >pg_hba.conf; : >pg_ident.conf"#
        try await owner.shell(script, path, settings.text)
    }

    /// The server while it is restored. It ends with this process, and ``serve()`` makes its files durable.
    func temporaryServer(_ settings: [String: String], hasNetwork: Bool = false, grafts: [ScratchPrograms.Graft] = [])
        throws(PortError) -> ScratchServer
    {
        var programs: ScratchPrograms = enclosed
        programs.grafts = grafts
        let server: [String] = [program("postgres"), "-D", path, "-c", "fsync=off"]
        return ScratchServer(command: try programs.command(server + settings.asServerOptions, hasNetwork: hasNetwork))
    }

    func removeDownloads() async throws(PortError) {
        try await owner.shell(#"cd "$1"; rm -rf fetched archive expanded"#, path)
    }

    /// Makes the restored files durable, and leaves the server running.
    func serve() async throws(PortError) {
        try await owner.run(["sync", "--file-system", path])
        try await start()
    }

    /// The server outlives this process.
    func start() async throws(PortError) {
        try linkSocket()
        guard ServerProcesses(data: data).isEmpty else { return }
        let script =
            #"cd "$2"; rm -f data/postmaster.pid; "$1" -s -t 600 -D "$2" -l server.log start || { tail -3 server.log; exit 1; }"#
        try await owner.run(ScratchPrograms.ordinary + ["sh", "-euc", script, "sh", program("pg_ctl"), path])
    }

    func stop() async throws(PortError) {
        guard !ServerProcesses(data: data).isEmpty else { return }
        _ = await owner.end(of: [program("pg_ctl"), "-D", data, "-m", "fast", "-t", "600", "stop"])
        try await ServerProcesses(data: data).end()
    }

    private static let isolation: [String: String] = [
        "listen_addresses": "", "port": "\(RestoredServer.port)", "unix_socket_directories": "..",
        "unix_socket_permissions": "0700", "hot_standby": "off", "max_logical_replication_workers": "0",
        "autovacuum": "off", "dynamic_shared_memory_type": "mmap", "log_line_prefix": "", "lc_messages": "C",
        // A failed statement may contain a password.
        "log_min_error_statement": "panic",
    ]
}

extension [String: String] {
    /// These settings as arguments of `postgres`.
    var asServerOptions: [String] { sorted { $0.key < $1.key }.flatMap { ["-c", "\($0.key)=\($0.value)"] } }
}
