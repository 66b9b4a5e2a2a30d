import Domain

/// How a server archives its WAL, or would as a primary (PostgreSQL 15, 20.5.3).
package struct ArchiveSettings: Hashable, Sendable {
    /// As far as the server itself knows.
    package let state: WALArchiving
    /// The first token of `archive_command`, if that is certainly a program.
    package let program: String?

    init(_ row: PostgresRow) {
        self.init(
            mode: row.text("archive_mode") ?? "off",
            command: row.text("archive_command") ?? "",
            library: row.text("archive_library") ?? "",
            hasFailed: row.flag("archive_failed")
        )
    }

    init(mode: String, command: String, library: String, hasFailed: Bool) {
        // A comment may say why the command does nothing.
        let words = command.split(whereSeparator: \.isWhitespace).prefix { !$0.hasPrefix("#") }
        let storesNothing = library.isEmpty && Self.placeholders.contains(words.joined(separator: " "))
        state = mode == "off" ? .off : storesNothing ? .noCommand : hasFailed ? .failing : .on
        let first = words.first.map(String.init) ?? ""
        let isPath = first.hasPrefix("/") && first.allSatisfy { $0.isLetter || $0.isNumber || "/._-".contains($0) }
        program = library.isEmpty && (isPath || Self.archivers.contains(first)) ? first : nil
    }

    /// Commands that operators set to have `archive_mode` on without an archive.
    private static let placeholders: Set = ["", ":", "true", "/bin/true", "/usr/bin/true", "exit 0", "cd ."]
    /// Any other token may be a shell builtin or keyword.
    private static let archivers: Set = [
        "aws", "barman-cloud-wal-archive", "barman-wal-archive", "envdir", "pg_probackup", "pgbackrest", "rsync", "scp",
        "wal-g",
    ]

    /// Columns for a query. A standby archives only with `always`: otherwise its statistics are from an earlier time as a primary.
    /// A command that is not found ends the archiver, and is not counted there (PostgreSQL 15, 26.3.1); since version 14 its absence shows.
    static let query = """
        current_setting('archive_mode') AS archive_mode, current_setting('archive_command') AS archive_command,
        current_setting('archive_library', true) AS archive_library,
        (NOT pg_is_in_recovery() OR current_setting('archive_mode') = 'always') AND (
            (SELECT last_failed_time > coalesce(last_archived_time, '-infinity') FROM pg_stat_archiver)
            OR current_setting('server_version_num')::int >= 140000 AND pg_has_role('pg_read_all_stats', 'USAGE')
                AND NOT EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'archiver')) AS archive_failed
        """
}
