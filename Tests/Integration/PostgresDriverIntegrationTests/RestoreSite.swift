import ConfigurationFile
import Domain
import Foundation
import Host
import Ports
import TestSupport
import Testing

@testable import AgentFile
@testable import Driver
@testable import PostgresDriver
@testable import PostgresFixtures

/// A production server with 100 orders, its backups, and an archive that refuses to overwrite a file.
final class RestoreSite {
    let host: ServerHost
    let server: PostgresServer

    init(settings: [String: String] = [:]) throws {
        host = try ServerHost()
        let command = #"'mkdir -p "$PWD.archive" && test ! -f "$PWD.archive/%f" && cp %p "$PWD.archive/%f"'"#
        server = try PostgresServer(
            settings: ServerHost.hints.merging(["archive_mode": "on", "archive_command": command]) { $1 }.merging(
                settings
            ) { $1 }
        )
        try Program(ServerHost.asPostgres + ["mkdir", "-p", path("backups"), path("scratch"), path("archive")])
            .expectSuccess()
        try server.execute(
            ServerHost.role,
            ServerHost.grant,
            "CREATE TABLE orders AS SELECT generate_series(1, 100) AS number"
        )
    }

    deinit {
        _ = try? shell(
            #"for data in "$PGDATA".restore/*/data "$PGDATA".scratch/*/data; do pg_ctl -D "$data" -m immediate stop || :; done"#
        )
    }

    func path(_ name: String) -> String { "\(server.directory).\(name)" }

    /// Runs a script as the server's owner, in the directory of the backups.
    @discardableResult
    func shell(_ script: String, _ arguments: String...) throws -> String {
        let environment: [String] = [
            "env", "--chdir=\(path("backups"))", "PATH=\(host.bin):/usr/bin:/bin", "PGHOST=127.0.0.1",
            "PGPORT=\(server.port)",
            "PGDATA=\(server.directory)",
        ]
        let done = try Program(ServerHost.asPostgres + environment + ["sh", "-euc", script, "sh"] + arguments)
        try #require(done.status == 0, "\(done.output)")
        return done.output.trimmed
    }

    /// Runs a backup job. Files that have just changed would count as incomplete.
    func backUp(_ script: String = "pg_basebackup -c fast -D one") throws {
        try shell("\(script); find . -mmin -1 -exec touch -h -d '2 minutes ago' {} +")
    }

    func query(_ statement: String, at connection: String) throws -> String {
        try shell(#"psql -XqAt -d "$1" -c "$2""#, connection, statement)
    }

    func orders() throws -> String { try server.execute("SELECT count(*) FROM orders") }

    /// Commits one order, and returns a time after that commit and before the next.
    @discardableResult
    func order() async throws -> Timestamp {
        try server.execute("INSERT INTO orders VALUES (0)")
        let time = SystemTime().wall + .milliseconds(1)
        try await wait(until: time)
        return time
    }

    /// Archives the WAL, late enough for the recovery points to include the present moment.
    func archive(after delay: Duration = .milliseconds(300)) async throws {
        try await wait(until: SystemTime().wall + delay)
        let segment = try server.execute("SELECT pg_walfile_name(pg_switch_wal())")
        let isArchived = try await eventually {
            try server.execute("SELECT last_archived_wal >= '\(segment)' FROM pg_stat_archiver") == "t"
        }
        try #require(isArchived)
    }

    private func wait(until time: Timestamp) async throws {
        while SystemTime().wall <= time { try await Task.sleep(for: .milliseconds(1)) }
    }

    func restoreDefinition(database: String? = nil) -> RestoreDefinition {
        RestoreDefinition(
            scratch: ConfiguredPath(path("scratch")),
            programs: ConfiguredPath(host.bin),
            database: database
        )
    }

    func database(start: [String]? = nil) throws -> DatabaseDefinition {
        DatabaseDefinition(dsnVariable: "DSN", server: try host.operation(on: server, start: start).definition)
    }

    func backups(database name: String? = nil, names: String? = nil, start: [String]? = nil) throws -> PostgresBackups {
        let definition = BackupDefinition(
            directory: ConfiguredPath(path("backups")),
            names: names,
            log: ConfiguredPath(path("archive")),
            restore: restoreDefinition(database: name)
        )
        return definition.postgres(replacing: try database(start: start), at: server.place())
    }

    func context(_ copy: String = "a") -> StepContext {
        StepContext(copy: copy, directories: host.directories, print: host.printed.add)
    }

    func restore(
        _ backups: PostgresBackups,
        to target: RecoveryTarget = .latest,
        as copy: String = "a",
        query: String = "SELECT count(*) FROM orders"
    ) async throws -> RestoredCopy {
        let (entry, selection) = try await BackupSet(backups).catalog(for: RestoreOptions(target)).select(
            RestoreOptions(target)
        )
        return try await backups.restore(
            RestoreRequest(entry.facts, target: target, selection: selection, queries: [query]),
            context(copy)
        )
    }

    /// What a restore finds before any switch.
    func findings(ofRestoring backups: PostgresBackups, as copy: String = "a") async throws -> [String] {
        let preparation = CopyPreparation(backups, RestoreOptions(), context(copy))
        let restored = try await preparation.restore(preparation.plan())
        return (restored.findings ?? []).map(\.id.rawValue)
    }

    func drill(
        _ backups: PostgresBackups,
        _ queries: String...,
        ignoring ignored: [String] = [],
        accepting: String? = nil
    ) async throws {
        var options = RestoreOptions(queries: queries)
        options.accepted = try accepting.map { [try #require(FindingPattern(rawValue: $0))] } ?? []
        (options.precedesSwitch, options.ignored) = (true, ignored)
        try await RestoreTest(of: backups, context: host.context()).run(options)
    }

    func points(of backups: PostgresBackups) async throws -> [RecoveryPoint] {
        try await BackupSet(backups).catalog().points
    }

    func problems(of backups: PostgresBackups) async throws -> [String] {
        try await BackupSet(backups).judge(by: BackupLimits(age: .seconds(3600), size: 0), within: .seconds(120)).get()
            .problems
    }

    /// Rejoins a standby as an operator does, who confirms that its diverged transactions may be replaced.
    func rejoin(_ standby: PostgresServer) async throws {
        let operation = try host.operation(on: standby, source: server)
        let refusal = try #require(try await DatabaseRejoin(operation).run())
        try await DatabaseRejoin(operation, keeping: refusal.answer).mustRun()
        try await host.requireEqual(standby, server)
    }

    func expectRefusal<Value>(
        _ message: String,
        sourceLocation: SourceLocation = #_sourceLocation,
        _ work: () async throws -> Value
    ) async {
        let failure = await #expect(throws: PortError.self, sourceLocation: sourceLocation) { _ = try await work() }
        #expect(failure?.message.contains(message) == true, "\(failure?.message ?? "")", sourceLocation: sourceLocation)
    }
}

extension BackupDefinition {
    func postgres(replacing database: DatabaseDefinition? = nil, at place: String = "") -> PostgresBackups {
        PostgresBackups(
            self,
            named: "main",
            over: .init(),
            replacing: database.map { ConfiguredDatabase($0, named: "main", environment: ["DSN": place]) },
            environment: ["DSN": place]
        )
    }
}
