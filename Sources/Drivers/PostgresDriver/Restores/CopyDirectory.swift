import AgentFile
import Cryptography
import Domain
import Driver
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
    }

    let path: String
    let backups: BackupName
    let definition: RestoreDefinition
    var isTest: Bool = false
    var isIsolated: Bool = true
    let print: @Sendable (String) -> Void

    var data: String { "\(path)/data" }
    var parent: String { String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)]) }
    /// They stay here when the copy goes into production.
    var tablespaces: String { "\(path)/tablespaces" }
    /// The copy's `postgresql.auto.conf`, while it is not in production.
    var savedSettings: String { "\(path)/postgresql.auto.conf.saved" }
    /// It exists once the copy may have been in production.
    var switchMark: String { "\(path)/switched" }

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
        if let mismatch = backup.mismatch(with: version, of: backups) { throw PortError(.rejected, mismatch) }
    }

    // MARK: Creating and removing

    /// Replaces what an interrupted run has left, and does the work. If that fails or fills the disk, nothing remains.
    func create<Value: Sendable>(
        needing bytes: Int64,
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
            try await remove()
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

    /// Restores a base backup with its `replay`, or a dump, runs the queries, and leaves the server stopped.
    func restore(
        _ backup: Backup,
        from source: any BackupSource,
        _ replay: WALReplay?,
        queries: [String],
        onRestored: @escaping @Sendable () -> Void = {}
    ) async throws(PortError) -> Content {
        try await requirePrograms(for: backup)
        let finish: Verification = { database async throws(PortError) in
            onRestored()
            try await verify(database, by: queries)
        }
        if let replay { return try await replay.run(backup, from: source, in: self, then: finish) }
        guard let dump = backup.dump, let store = source as? any BackupStore else {
            throw PortError(.rejected, "\(backup.name) is neither a base backup nor a dump")
        }
        let file = try await store.fetch(backup, nil, into: path, for: definition.owner, print: print).path
        var copy: CopyDirectory = self
        // Unlike WAL, a dump is loaded without the paths of production.
        if await !ScratchPrograms.areNamespacesAllowed {
            guard definition.isolation == .preferred else {
                throw PortError(
                    .rejected,
                    "this host allows no namespaces to isolate the copy: allow them, or set backups.\(backups).restore.isolation to preferred"
                )
            }
            print("this host allows no namespaces: the dump is loaded without file system and network isolation")
            copy.isIsolated = false
        }
        return try await DumpLoad(backup: backup, dump: dump, file: try await readable(file), copy: copy).run(
            then: finish
        )
    }

    /// The path of a dump, or of a private copy if only root may read it. tar follows no links, and writes as the owner.
    private func readable(_ file: String) async throws(PortError) -> String {
        guard geteuid() == 0, let account = Account(name: definition.owner), let name = file.split(separator: "/").last,
            await owner.end(of: ["test", "-r", file]).0 == .exited(1)
        else { return file }
        print("copying the dump, which \(definition.owner) may not read")
        let folder: String = "\(path)/fetched"
        try await owner.run(["mkdir", "-p", folder])
        let script: String = #"tar -C "${1%/*}" --no-unquote -cf - "./${1##*/}" | "${@:3}" tar -C "$2" -xf -"#
        let command = Command(
            Command.withoutSecrets + ["bash", "-o", "pipefail", "-c", script, "bash", file, folder] + account.setpriv
        )
        _ = try await BackupTool(command, named: "copying \(name)").output(atMost: 0)
        return "\(folder)/\(name)"
    }

    /// Runs the plan's queries in a database of the running server.
    typealias Verification = @Sendable (String) async throws(PortError) -> Void

    private func verify(_ database: String, by queries: [String]) async throws(PortError) {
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
        throw PortError(
            .rejected,
            "the restored data fail a query of the plan: \(failed) answers NULL, false, 0 or nothing"
        )
    }

    // MARK: Progress

    /// Runs a program that writes about so many bytes of data.
    func write(_ bytes: Int64, by arguments: [String], hasNetwork: Bool) async throws(PortError) {
        var programs = enclosed
        programs.hasNetwork = hasNetwork
        async let _ = reportProgress("copying the backup", of: UInt64(clamping: bytes)) { await size }
        try await programs.run(arguments)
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
            print("\(RestoreProgress(phase, done: await done(), of: total, after: SystemTime().instant - start))")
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
            programs: definition.programsPath
        )
    }

    func server(_ database: String) -> RestoredServer {
        RestoredServer(in: socket, database: database, superuser: definition.superuser)
    }

    func ask<Value: Sendable>(
        _ database: String,
        _ question: @escaping @Sendable (RestoredServer) throws(PostgresFailure) -> Value
    ) async throws(PortError) -> Value {
        let server = server(database)
        let answer = await DedicatedThread.run { Result { () throws(PostgresFailure) in try question(server) } }
        return try answer.mapError { PortError(.rejected, "the restored server: \($0.message)") }.get()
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
    func temporaryServer(_ settings: [String: String], hasNetwork: Bool = false) throws(PortError) -> ScratchServer {
        var programs = enclosed
        programs.hasNetwork = hasNetwork
        let server: [String] = [program("postgres"), "-D", path, "-c", "fsync=off"]
        return ScratchServer(command: try programs.command(server + settings.asServerOptions))
    }

    /// Makes the restored files durable, and leaves the server running.
    func serve() async throws(PortError) {
        try await owner.shell(#"cd "$1"; rm -rf fetched archive expanded; sync --file-system ."#, path)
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
