import Domain
import Driver
import DumpDriver
import FileDriver
import Glibc
import Host
import Ports

/// Rolls a copy forward. The files become its relay log, because only the server's own applier runs each statement with
/// the rights and the user that it had in production.
struct LogReplay {
    let copy: MySQLCopy
    /// `nil` in a container, where the server's user does everything.
    let owner: String?
    let context: StepContext
    /// What precedes a path of the server on this host.
    var root: String = ""

    private var flavor: MySQLServer.Flavor { copy.client.flavor }
    private var relay: String { "\(copy.process.runDirectory)/relay" }
    private var replica: String { flavor.isMariaDB ? "SLAVE" : "REPLICA" }
    private static let account: String = "holdfast_replay"

    /// Starts the copy's server with its grant tables, applies the files, and stops it.
    func run(_ files: [String], until end: Timestamp?, adding extra: [String] = []) async throws(PortError) {
        // The password satisfies any policy. Only root and the server's user can reach the socket.
        let password: String = "Aa1-\(UInt64.random(in: 1 << 63 ... .max))"
        let login: [String] = ["--no-defaults", "--user=\(Self.account)", "--password=\(password)"]
        let server = MySQLServer(place: copy.client.place, flavor: flavor, login: login + .socket(copy.socket))
        // Root is about to read and truncate them.
        for file in files where OpenFile(at: root + file, flags: O_NOFOLLOW) == nil {
            throw PortError(.rejected, "the archived \(file.lastPathPart) is no regular file; choose another backup")
        }
        try await reserve(files, password: password)
        try await copy.start(adding: options + extra)
        let (first, offset): (String, Int) = try await position(on: server)
        let needed: [String] = Array(files.drop { $0.lastPathPart != first })
        guard !needed.isEmpty else {
            throw PortError(.rejected, "the archived log lacks \(first); choose another backup")
        }
        if let end {
            let failure: String? = await DedicatedThread.run { [root] in
                PortError.reason { try Self.cut(needed.map { root + $0 }, from: offset, at: end) }
            }
            if let failure { throw PortError(.rejected, failure) }
        }
        if flavor.isMariaDB {
            try await reportVolatileColumns(in: needed.map { root + $0 }, from: offset)
        } else {
            try await server.rows(change(to: first, at: BinaryLogFile.start))
        }
        let sizes: [Int?] = needed.map { OpenFile(at: root + $0)?.size }
        try await install(needed)
        let disabled: [String] = try await disabledEvents(on: server)
        try await apply(from: first, at: offset, on: server)
        for (file, size) in zip(needed, sizes) where OpenFile(at: root + staged(file))?.size != size {
            throw PortError(
                .rejected,
                "the server has discarded \(file.lastPathPart) instead of applying it; choose another time"
            )
        }
        for event in try await disabledEvents(on: server) where !disabled.contains(event) {
            let evidence: String =
                "the event \(event) was created or altered after the backup, and is restored disabled"
            context.report(RecoveryFinding(.valuesAltered, event, evidence, remedy: "run ALTER EVENT after the switch"))
        }
        try await server.rows("STOP \(replica); RESET \(replica) ALL; DROP USER \(Self.account)@localhost")
        try await copy.process.stop()
    }

    private func reportVolatileColumns(in files: [String], from offset: Int) async throws(PortError) {
        let found: Result<[String], PortError> = await DedicatedThread.run {
            Result { () throws(PortError) in
                var tables: [String] = []
                for (index, path) in files.enumerated() {
                    tables += try BinaryLogFile(path: path).tablesWithVolatileColumns(
                        from: index == 0 ? offset : BinaryLogFile.start
                    )
                }
                return tables
            }
        }
        let findings: [RecoveryFinding] = try found.get().map { table in
            let evidence: String =
                "since the backup, \(table) has gained a column that the log fills with other values, as from uuid()"
            return RecoveryFinding(
                .valuesAltered,
                table,
                evidence,
                remedy: "take a new backup, or choose an earlier time"
            )
        }
        findings.bounded.forEach(context.report)
    }

    private func staged(_ file: String) -> String { "\(copy.process.runDirectory)/\(file.lastPathPart)" }

    /// Creates the account, and a relay log whose files have no events yet. When MySQL opens a relay log, it silently
    /// deletes what follows the last event that it takes for a boundary.
    private func reserve(_ files: [String], password: String) async throws(PortError) {
        let script: String = """
            set -e; umask 077; run=$1; shift; cd "$run/.."; cat >init.sql; mkdir empty
            for file; do head -c \(BinaryLogFile.start) "$file" >"empty/${file##*/}"; printf '%s\\n' "$run/${file##*/}"; done >relay.index
            """
        let statements: String = """
            CREATE USER \(Self.account)@localhost IDENTIFIED BY '\(password)';
            GRANT ALL ON *.* TO \(Self.account)@localhost;

            """
        try await copy.process.place.run(
            ["sh", "-c", script, "sh", copy.process.runDirectory] + files,
            input: statements
        )
        let created: [String] = ["init.sql", "relay.index"] + files.map { "empty/\($0.lastPathPart)" }
        try await install(created.map { "\(copy.process.work)/\($0)" })
    }

    /// The server's user owns the target directory, so root only renames into it.
    private func install(_ files: [String]) async throws(PortError) {
        let script: String =
            #"set -e; run=$1 owner=$2; shift 2; [ -z "$owner" ] || chown -h "$owner:" "$@"; mv -f -- "$@" "$run/""#
        try await copy.process.place.run(["sh", "-c", script, "sh", copy.process.runDirectory, owner ?? ""] + files)
    }

    /// Engines that store rows elsewhere stay off, because a replay would write to production's.
    private var options: [String] {
        [
            "--init-file=\(copy.process.runDirectory)/init.sql", "--relay-log=\(relay)",
            "--relay-log-index=\(relay).index", "--relay-log-purge=0", "--loose-replica-parallel-workers=0",
            "--server-id=\(UInt32.max - 1)",
        ] + ["federated", "spider", "connect", "s3"].map { "--loose-plugin-\($0)=OFF" }
    }

    /// Where the backup ends.
    private func position(on server: MySQLServer) async throws(PortError) -> (file: String, offset: Int) {
        var fields: [String] = try await copy.process.read(MySQLHost.positionFile).fields(separatedBy: "\t")
        if fields.count < 2, !flavor.isMariaDB {
            let query: String = "SELECT binlog_file, binlog_position FROM performance_schema.clone_status"
            fields = try await server.rows(query).first ?? []
        }
        guard fields.count >= 2, let offset = Int(fields[1]) else {
            throw PortError(.rejected, "the backup has no position in the binary log; restore it by its name")
        }
        return (fields[0].lastPathPart, offset)
    }

    /// Removes the transactions from the second of `end` on. The applier skips a file without events.
    private static func cut(_ files: [String], from offset: Int, at end: Timestamp) throws(PortError) {
        let second = Int(end.milliseconds / 1000)
        var isCut: Bool = false
        for (index, path) in files.enumerated() {
            var length: Int? = BinaryLogFile.start
            if !isCut {
                // All of a file precedes the opening of the next.
                if index + 1 < files.count, let next = BinaryLogFile(path: files[index + 1]).opened, next < second {
                    continue
                }
                let start: Int = index == 0 ? offset : BinaryLogFile.start
                length = try BinaryLogFile(path: path).firstTransaction(since: second, from: start)
            }
            guard let length else { continue }
            guard truncate(path, length) == 0 else {
                throw PortError(.unavailable, "\(path) cannot be truncated: \(errorText(errno))")
            }
            isCut = true
        }
    }

    /// The statement that opens the relay log at that position.
    private func change(to file: String, at offset: Int) -> String {
        let source: String =
            flavor.isMariaDB
            ? "MASTER TO MASTER_HOST = 'none', MASTER_USE_GTID = no" : "REPLICATION SOURCE TO SOURCE_HOST = 'none'"
        let path: String = (flavor.isMariaDB ? file : staged(file)).escaping(["\\": "\\\\", "'": "''"])
        return "CHANGE \(source), RELAY_LOG_FILE = '\(path)', RELAY_LOG_POS = \(offset)"
    }

    private func apply(from file: String, at offset: Int, on server: MySQLServer) async throws(PortError) {
        // A MEMORY table is empty in the copy, and has a finding of its own.
        let volatile: [String] = try await server.values(
            "SELECT table_name FROM information_schema.tables WHERE engine = 'MEMORY' AND \(SQL.isOwn())"
        )
        let mode: String = volatile.isEmpty ? "STRICT" : "IDEMPOTENT"
        try await server.rows(
            """
            SET GLOBAL \(replica)_exec_mode = \(mode);
            \(change(to: file, at: offset));
            START \(replica) SQL_THREAD
            """
        )
        var idlePolls: Int = 0
        try await context.wait(.server, within: CommandLimits.day) { () async throws(PortError) -> String? in
            let rows: [[String]] = try await server.rows("SHOW \(replica) STATUS", options: ["--column-names"])
            let status: [String: String] = Dictionary(zip(rows.first ?? [], rows.last ?? [])) { $1 }
            let current: String = status["Relay_Log_File"] ?? ""
            let state: String? = status["Slave_SQL_Running_State"] ?? status["Replica_SQL_Running_State"]
            guard (status["Slave_SQL_Running"] ?? status["Replica_SQL_Running"]) == "Yes" else {
                // Its message may quote the data.
                let problem: String = "error \(status["Last_SQL_Errno"] ?? "") in \(current)"
                throw PortError(.rejected, "the binary log cannot be applied (\(problem)); choose an earlier time")
            }
            // No position shows the end, because the last file may end without a transaction.
            var isIdle: Bool = state?.contains("has read all relay log") == true
            if isIdle, !flavor.isMariaDB { isIdle = try await server.rows(Self.busyWorkers).isEmpty }
            // A worker may not have woken up for its last transaction yet.
            idlePolls = isIdle ? idlePolls + 1 : 0
            return idlePolls > (flavor.isMariaDB ? 0 : 1) ? nil : "applying \(current)"
        }
    }

    /// Newer versions of MySQL always have a worker besides the thread that reads.
    private static let busyWorkers: String =
        "SELECT 1 FROM performance_schema.replication_applier_status_by_worker WHERE applying_transaction <> ''"

    /// A replica disables the events that it receives, whether or not they were enabled.
    private func disabledEvents(on server: MySQLServer) async throws(PortError) -> [String] {
        try await server.values(
            "SELECT CONCAT(event_schema, '.', event_name) FROM information_schema.events WHERE status LIKE '%SIDE_DISABLED'"
        )
    }
}
