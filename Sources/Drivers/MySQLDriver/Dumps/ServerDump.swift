import Domain
import Driver
import DumpDriver
import FileDriver
import Host
import Ports

/// One dump of a whole server. It ends with the fingerprints of its snapshot, as comments.
///
/// The dump program and a second session take their snapshots in one ``CommitBlock``. Tables of other engines than InnoDB
/// have none. They are locked in that block, dumped to the local disk at once, and appended, so that only their own writes
/// wait. If the server gives no opportunity for all this, the dump has no fingerprints of rows.
struct ServerDump: Sendable {
    let server: MySQLServer
    let catalog: Catalog
    /// The dump program, with the options that every dump needs.
    let program: [String]
    /// Further options for the dump of all databases.
    let options: [String]
    /// A directory that may be created on the server's host; `nil` in a container.
    let spool: Directory?
    /// Whether the dump must name its position in the binary log, if at all possible.
    let needsPosition: Bool
    /// Set if the snapshot must be that of an application's other data.
    let cut: Cut?

    /// What was found in the dump's snapshot.
    private struct Snapshot {
        /// Whether the survey's session has it too.
        let isShared: Bool
        var rows: [Fingerprints.Entry] = []
        /// The file and the offset in the binary log.
        var position: [String] = []
        /// It has no later commit.
        var cut: Timestamp = SystemTime().wall
    }

    private var place: Place { server.place }
    private var isMariaDB: Bool { server.flavor.isMariaDB }
    private var whole: [String] { program + ["--all-databases", "--routines", "--events", "--triggers"] + options }

    /// - Returns: if the binary log can continue the dump, the time after which it has no commit.
    func print(to output: DumpOutput) async throws(PortError) -> Timestamp? {
        // An old server lacks what a survey needs.
        let (before, accounts): (ContentSurvey?, [[String]]?) = (try? await ContentSurvey(of: server), await accounts())
        var snapshot: Snapshot?
        if let before { snapshot = try await printAligned(with: before, to: output) }
        guard snapshot != nil || cut == nil else {
            throw PortError(.unavailable, "\(place.name) was too busy to take a snapshot; take the backup again")
        }
        let isLocked: Bool = snapshot == nil && !catalog.hasOnlyInnoDB
        let hasOwnPosition: Bool = needsPosition && (isMariaDB && snapshot?.isShared != true || isLocked)
        if snapshot == nil { try await output.run(unaligned(withPosition: hasOwnPosition)) }
        let end: Timestamp = SystemTime().wall
        if !isLocked, let change = catalog.change(in: try await Catalog(of: server)) {
            throw PortError(.rejected, "\(change); take the backup again")
        }
        var isSchemaKept: Bool = isLocked
        if let before, let columns = try? await before.columns(), let after = try? await ContentSurvey(of: server) {
            let kept = columns.filter { before.definitions[$0.table] == after.definitions[$0.table] }
            let found: Fingerprints = before.fingerprints(
                with: (snapshot?.rows ?? []) + kept.map(\.entry),
                until: after
            )
            try await output.print(found.lines.map { "\(Self.mark)\($0)\n" }.joined())
            if before.definitions == after.definitions, await self.accounts() == accounts { isSchemaKept = true }
        }
        // No snapshot covers definitions, and the log could not create what the dump already has.
        guard needsPosition, isSchemaKept else { return nil }
        guard let snapshot, snapshot.position.count >= 2 else { return hasOwnPosition ? end : nil }
        let (file, offset): (String, String) = (snapshot.position[0], snapshot.position[1])
        try await output.print("-- CHANGE MASTER TO MASTER_LOG_FILE='\(file)', MASTER_LOG_POS=\(offset);\n")
        return snapshot.cut
    }

    /// MariaDB keeps them in tables without snapshots.
    private func accounts() async -> [[String]]? {
        guard needsPosition, isMariaDB else { return nil }
        let tables: [String] = ["global_priv", "db", "tables_priv", "columns_priv", "procs_priv", "roles_mapping"]
        return try? await server.rows("CHECKSUM TABLE \(tables.map { "mysql.\($0)" }.joined(separator: ", "))")
    }

    /// With other engines than InnoDB, this blocks all writes. It then goes through the local disk if possible, so that
    /// slow storage does not prolong the lock.
    private func unaligned(withPosition: Bool) -> Command {
        var words: [String] = whole + [catalog.hasOnlyInnoDB ? "--single-transaction" : "--lock-all-tables"]
        if withPosition { words.append(isMariaDB ? "--master-data=2" : "--source-data=2") }
        guard !catalog.hasOnlyInnoDB, let spool, hasSpace(for: catalog.bytes) else { return place.command(words) }
        let script: String = #"f=$(mktemp -p "$0") && exec 3>"$f" 4<"$f" && rm "$f" && "$@" >&3 && exec cat <&4"#
        return place.command(["sh", "-c", script, spool.parent.path] + words)
    }

    /// In a dump, binary data takes twice its size.
    private func hasSpace(for bytes: Int64) -> Bool {
        guard let spool else { return false }
        return PortError.reason { try spool.siblingSpace.require(min(bytes, 1 << 60) * 2) } == nil
    }

    // MARK: With fingerprints

    /// `nil` if no dump has been printed.
    private func printAligned(with survey: ContentSurvey, to output: DumpOutput) async throws(PortError) -> Snapshot? {
        let apart: [ContentSurvey.Table] = survey.tables.filter { $0.engine != "InnoDB" }
        if !apart.isEmpty {
            guard let spool, hasSpace(for: apart.reduce(0) { $0 &+ $1.bytes }),
                apart.reduce(0, { $0 + ShellText.word($1.path).utf8.count }) < Self.maxNameBytes
            else { return nil }
            try await spool.remove()
            try await BackupTool.run("mkdir", "-m", "700", "--", spool.path)
            // Views need these tables, and MySQL's program cannot omit only their rows.
            for part in parts(with: apart) where !isMariaDB {
                let creation: [[String]] = try await server.rows("SHOW CREATE DATABASE IF NOT EXISTS \(part.database)")
                try await output.print("SET NAMES utf8mb4;\n\(creation.first?.last ?? "");\nUSE \(part.database);\n")
                try await output.run(place.command(program + ["--no-data", "--skip-triggers"] + part.names))
            }
        }
        // Even without a block of all commits, the locks on these tables make the dump that of one moment.
        // In a cut, the application waits meanwhile.
        let sharedAttempts: Int = cut == nil ? Self.maxAttempts : 1
        for attempt in 1...sharedAttempts * (apart.isEmpty && cut == nil ? 1 : 2) {
            if attempt > 1, cut == nil { await DedicatedThread.pause(.milliseconds(500)) }
            var isPrinting: Bool = false
            do throws(PortError) {
                return try await MySQLSession.open(on: server) { reader async throws(PortError) in
                    try await MySQLSession.open(on: server) { holder async throws(PortError) in
                        let snapshot: Snapshot = try await align(
                            attempt <= sharedAttempts ? reader : nil,
                            holder,
                            apart,
                            output
                        )
                        isPrinting = true
                        return try await print(snapshot, reader, holder, survey, output)
                    }
                }
            } catch {
                if isPrinting || Task.isCancelled { throw error }
            }
        }
        return nil
    }

    /// Gives the dump program and any `reader` one snapshot, and `holder` the locks. Nothing has been printed yet.
    private func align(
        _ reader: MySQLSession?,
        _ holder: MySQLSession,
        _ apart: [ContentSurvey.Table],
        _ output: DumpOutput
    )
        async throws(PortError) -> Snapshot
    {
        let omission: String = isMariaDB ? "--ignore-table-data" : "--ignore-table"
        var words: [String] =
            whole + ["--single-transaction", "--verbose"] + apart.map { "\(omission)=\($0.database).\($0.name)" }
        if needsPosition, isMariaDB, reader == nil { words.append("--master-data=2") }
        // MariaDB cannot lock a MEMORY table in this way, whose rows no restore promises.
        let block = CommitBlock(
            server: server,
            tables: apart.filter { $0.checksum != nil },
            stopsCommits: reader != nil
        )
        var snapshot = Snapshot(isShared: reader != nil)
        try await output.begin(words, at: place, announcing: "^-- (Setting savepoint|Retrieving )") {
            start async throws(PortError) in
            try await cut?.awaitHold()
            try await block.hold(lockingTablesIn: block.tables.isEmpty ? nil : holder) { () async throws(PortError) in
                try await reader?.rows(ContentSurvey.snapshot)
                if needsPosition, let reader {
                    snapshot.position = try await reader.firstRow(server.flavor.logStatus(in: catalog.version))
                }
                try await start()
            }
        }
        cut?.reach(.fixed)
        snapshot.cut = SystemTime().wall
        return snapshot
    }

    private func print(
        _ aligned: Snapshot,
        _ reader: MySQLSession,
        _ holder: MySQLSession,
        _ survey: ContentSurvey,
        _ output: DumpOutput
    ) async throws(PortError) -> Snapshot {
        var snapshot: Snapshot = aligned
        let apart: [ContentSurvey.Table] = survey.tables.filter { $0.engine != "InnoDB" }
        let surveyed: [ContentSurvey.Table] = aligned.isShared ? survey.tables : []
        try await output.release { () async throws(PortError) in
            if let spool, !apart.isEmpty {
                snapshot.rows = try await dump(apart, into: spool, lockedBy: holder) { () async throws(PortError) in
                    try await survey.rows(of: surveyed.filter { $0.engine != "InnoDB" }, in: reader)
                }
            }
            // The dump is whole even if the server ends this session.
            snapshot.rows +=
                (try? await survey.rows(of: surveyed.filter { $0.engine == "InnoDB" }, in: reader)) ?? []
            await reader.send("COMMIT;")
        }
        if let spool, !apart.isEmpty {
            try await output.run(Command(["cat"] + parts(with: apart).indices.map { "\(spool)/\($0).sql" }))
        }
        return snapshot
    }

    // MARK: Tables without snapshots

    /// For each database, its quoted name, and the arguments that dump these tables of it.
    private func parts(with tables: [ContentSurvey.Table]) -> [(database: String, names: [String])] {
        Dictionary(grouping: tables, by: \.database).sorted { $0.key < $1.key }.map {
            (SQL.name($0.key), ["--no-tablespaces", "--", $0.key] + $0.value.map(\.name))
        }
    }

    /// Dumps the tables while `work` runs, and unlocks them.
    private func dump<Value>(
        _ tables: [ContentSurvey.Table],
        into spool: Directory,
        lockedBy holder: MySQLSession,
        meanwhile work: () async throws(PortError) -> Value
    ) async throws(PortError) -> Value {
        let id: String = holder.id
        async let _: Void = giveWay(killing: id)
        async let failure: PortError? = dump(tables, into: spool)
        let value: Value = try await work()
        if let error = await failure { throw error }
        guard (try? await holder.rows("UNLOCK TABLES;")) != nil else {
            throw PortError(.rejected, "a migration was waiting for a table during the dump; take the backup again")
        }
        return value
    }

    /// One file for each of their ``parts(with:)``.
    private func dump(_ tables: [ContentSurvey.Table], into spool: Directory) async -> PortError? {
        let script: String = #"umask 077; exec >"$0"; printf 'SET NAMES utf8mb4;\nUSE %s;\n' "$1"; shift; exec "$@""#
        return await withTaskGroup(of: PortError?.self) { group in
            for (index, part) in parts(with: tables).enumerated() {
                if index >= Self.maxPrograms, case let failure?? = await group.next() { return failure }
                let words: [String] =
                    ["sh", "-c", script, "\(spool)/\(index).sql", part.database] + program + part.names
                group.addTask {
                    do throws(PortError) { try await place.run(words) } catch { return error }
                    return nil
                }
            }
            for await case let failure? in group { return failure }
            return nil
        }
    }

    /// A migration may queue behind the lock, and the dump behind the migration. The server cannot see that the lock waits
    /// for the dump in turn. It runs until it is cancelled.
    private func giveWay(killing holder: String) async {
        let query: String = """
            SELECT 1 FROM information_schema.processlist
            WHERE state = 'Waiting for table metadata lock' AND time > 0 AND info LIKE 'SELECT /*!40001 SQL_NO_CACHE%'
            """
        while !Task.isCancelled {
            await DedicatedThread.pause(.milliseconds(250))
            if (try? await server.rows(query))?.isEmpty == false { _ = try? await server.rows("KILL \(holder)") }
        }
    }

    /// Begins each line of the fingerprints.
    static let mark: String = "-- Holdfast fingerprint: "
    private static let maxAttempts: Int = 8
    /// At a time. Each takes a connection of the server.
    private static let maxPrograms: Int = 4
    /// They must fit into one command line.
    private static let maxNameBytes: Int = 100_000
}
