import Client
import Domain

/// A running PostgreSQL server on this host, as far as `holdfast init` reads and changes how it archives WAL.
struct ArchivingServer: Sendable {
    let data: String
    private let found: FoundDatabase
    private let host: any StandaloneHost
    /// As they were before any change.
    private var facts: FoundDatabase = .absent
    private var settings: FoundDatabase = .absent

    init(_ found: FoundDatabase, on host: any StandaloneHost) async throws(CommandFailure) {
        (data, self.found, self.host) = (found["data"].joined(), found, host)
        facts = try await call("describe_server")
        settings = try await call("sql", Self.survey)
    }

    subscript(fact: String) -> String? { facts[fact].first }

    /// A setting as it is configured, in its base unit. `SHOW` hides `archive_command` while archiving is off.
    func setting(_ name: String) -> String { settings[name].joined() }

    var needsRestart: Bool { setting("archive_mode") == "off" }

    /// Calls a function of ``HostScript/archiving``.
    @discardableResult
    func call(_ function: String, _ words: String..., more: [String] = []) async throws(CommandFailure) -> FoundDatabase
    {
        try await FoundDatabase.call([function, data] + words + more, of: .archiving, on: host)
    }

    // MARK: Obstacles

    /// Refuses a server whose archiving is someone else's, or cannot be turned on.
    func requireConfigurable(besides own: String) throws(ArchivingObstacle) {
        let command: String = setting("archive_command").trimming(while: \.isWhitespace)
        guard setting("archive_library").isEmpty, command == own || Self.placeholders.contains(command) else {
            // It may contain a password, so it is not shown.
            throw ArchivingObstacle(
                "the server already has an archive_command or archive_library",
                remedy: "remove that setting if nothing needs it"
            )
        }
        guard setting("archive_mode") != "always" else {
            throw ArchivingObstacle("pgBackRest takes no backups with archive_mode = always", remedy: "set it to on")
        }
        if let name = settings["fixed"].first {
            throw ArchivingObstacle("ALTER SYSTEM cannot change \(name)", remedy: "allow that")
        }
        guard needsRestart, let pending = settings["pending"].first else { return }
        throw ArchivingObstacle(
            "a restart would also meet an unapplied or invalid setting (\(pending))",
            remedy: "apply or remove that"
        )
    }

    /// What a restore of base backups would lose or break here, unlike that of a dump.
    func restoreObstacle() async throws(CommandFailure) -> ArchivingObstacle? {
        if TextFile.exists("\(data)/patroni.dynamic.json") { return ArchivingObstacle("Patroni manages this server") }
        if !settings["replicates"].isEmpty {
            return ArchivingObstacle("restoring a base backup would cut off this server's replicas and slots")
        }
        if self["mounted"] != nil {
            let remedy: String = "move the data into a directory below it"
            return ArchivingObstacle("\(data) is a mount point, which a restore cannot replace", remedy: remedy)
        }
        for database in found["database"] {
            let connection: String = "dbname='\(database.escaping(["\\": "\\\\", "'": "\\'"]))'"
            guard let table = try await call("sql", Self.filledUnloggedTable, connection)["table"].first else {
                continue
            }
            let remedy: String = "use ALTER TABLE … SET LOGGED"
            return ArchivingObstacle("base backups would lack the rows of the unlogged table \(table)", remedy: remedy)
        }
        return nil
    }

    // MARK: Changes

    /// Restarts the server if ``needsRestart``.
    func startArchiving(by command: String, atLeastEvery timeout: Duration) async throws(CommandFailure) {
        var changes: [(String, String?)] = [("archive_command", command)]
        let seconds: Int64 = timeout.components.seconds
        if !(1...seconds).contains(Int64(setting("archive_timeout")) ?? 0) {
            changes.append(("archive_timeout", "\(seconds)s"))
        }
        // After an attempt that was undone, the server runs with a higher level than it would start with.
        let files: String =
            "SELECT 'fact level ' || lower(setting) FROM pg_file_settings WHERE name = 'wal_level' ORDER BY seqno"
        if try await call("sql", files)["level"].last == "minimal" || setting("wal_level") == "minimal" {
            changes.append(("wal_level", "replica"))
        }
        // An earlier attempt may have left it on only until the next restart.
        changes.append(("archive_mode", needsRestart ? "on" : setting("archive_mode")))
        try await alter(changes)
        guard needsRestart else { return }
        let launch: [String] = [
            "env", "-C", "/", "-u", "AWS_ACCESS_KEY_ID", "-u", "AWS_SECRET_ACCESS_KEY", "PGCTLTIMEOUT=3600",
        ]
        // systemd stops the units that require this one too, and only a restart starts them again.
        if let program = found["stop"].first, ["systemctl", "pg_ctlcluster"].contains(program) {
            let words: [String] = launch + found["stop"].map { $0 == "stop" ? "restart" : $0 }
            if await Task(operation: { await host.run(words, input: "") }).value.hasSucceeded { return }
        }
        // An interruption must not leave it stopped. A stop that has timed out may still succeed, so the start is always tried.
        let stop: HostAnswer = await Task { await host.run(launch + found["stop"], input: "") }.value
        let start: HostAnswer = await Task { await host.run(launch + found["start"], input: "") }.value
        guard let failed = [start, stop].first(where: { !$0.hasSucceeded }) else { return }
        let remedy: String = "check that it runs, or start it: \(HostScript.command(found["start"]))"
        throw CommandFailure(
            .failed,
            "the restart of PostgreSQL failed: \(failed.lines.suffix(5).joined(separator: "\n"))\n\(remedy)"
        )
    }

    /// Puts the settings back without another restart.
    ///
    /// - Returns: what remains changed, for the operator.
    func stopArchiving() async throws(CommandFailure) -> String? {
        var changes: [(String, String?)] = ["archive_mode", "wal_level", "archive_timeout", "archive_command"].map {
            ($0, settings["altered_\($0)"].first)
        }
        let isOn: Bool =
            try await call("sql", "SELECT 'fact mode ' || current_setting('archive_mode')")["mode"] != ["off"]
        // Without a command, the server would keep all WAL.
        let needsPlaceholder: Bool = isOn && setting("archive_command").isEmpty
        if needsPlaceholder { changes.append(("archive_command", "true")) }
        try await alter(changes)
        return needsPlaceholder
            ? "archive_command is now 'true', so that no WAL piles up; once archive_mode is off, run ALTER SYSTEM RESET archive_command"
            : nil
    }

    /// `nil` resets a setting.
    private func alter(_ changes: [(String, String?)]) async throws(CommandFailure) {
        let statements: [String] = changes.map { (name: String, value: String?) -> String in
            let literal: String? = value.map { "E'\($0.escaping(["\\": "\\\\", "'": "''"]))'" }
            return "ALTER SYSTEM SET \(name) TO \(literal ?? "DEFAULT");"
        }
        try await call("sql", statements.joined(separator: "\n") + "SELECT pg_reload_conf()")
    }

    /// Commands that operators set to have `archive_mode` on without an archive.
    static let placeholders: Set<String> = ["", ":", "true", "/bin/true", "/usr/bin/true", "exit 0", "cd ."]

    /// Both queries print facts. Bundles run them too.
    static let survey: String = """
        SELECT format('fact %s %s', name, CASE name WHEN 'archive_command' THEN reset_val ELSE setting END) FROM pg_settings
            WHERE name ~ '^archive_' OR name IN ('wal_level', 'wal_segment_size');
        SELECT format('fact altered_%s %s', name, setting) FROM pg_file_settings
            WHERE sourcefile ~ '/postgresql[.]auto[.]conf$' AND (name ~ '^archive_' OR name = 'wal_level');
        SELECT 'fact fixed ' || name FROM pg_settings WHERE (name ~ '^archive_' OR name = 'wal_level' AND setting = 'minimal')
            AND (source = 'command line' OR current_setting('allow_alter_system', true) = 'off');
        SELECT 'fact pending ' || coalesce(name, sourcefile, error) FROM pg_file_settings
            WHERE error IS NOT NULL AND name IS DISTINCT FROM 'archive_mode';
        SELECT 'fact pending pg_hba.conf' FROM pg_hba_file_rules WHERE error IS NOT NULL;
        SELECT 'fact replicates yes' WHERE EXISTS (TABLE pg_stat_replication) OR EXISTS (TABLE pg_replication_slots)
        """

    static let filledUnloggedTable: String = """
        SELECT 'fact table ' || oid::regclass FROM pg_class
            WHERE CASE WHEN relkind = 'r' AND relpersistence = 'u' THEN pg_relation_size(oid) > 0 END LIMIT 1
        """
}
