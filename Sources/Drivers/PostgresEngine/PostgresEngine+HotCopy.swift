import Domain
import Driver
import DumpDriver
import FileDriver
import Host
import Ports

/// A base backup by the low-level API (PostgreSQL manual, "Continuous Archiving and Point-in-Time Recovery"). The cut is a
/// restore point. It needs no `archive_command`, and so no restart: the WAL is read from `pg_wal`.
extension PostgresEngine: OnlineEngine {
    package static let transientFiles: [String]? =
        ["postmaster.pid", "base/pgsql_tmp"]
        + ["wal", "replslot", "dynshmem", "notify", "serial", "snapshots", "stat_tmp", "subtrans"].map { "pg_\($0)/*" }

    /// The settings are the superuser, and the options that a recovery needs.
    package func probeOnline(data: String) async throws(PortError) -> DumpProbe {
        let layout: String = #"""
            command -v pg_ctl >/dev/null || exec echo the image has no pg_ctl
            [ ! -L "$1/pg_wal" ] || echo its WAL is in another directory
            """#
        let defect: String = try await place.script(layout, data)
        guard defect.isEmpty else { return .obstacle(defect) }
        if let obstacle = try await rows(Self.hotCopyObstacles).first?.first { return .obstacle(obstacle) }
        let settings: String = """
            SELECT current_user;
            SELECT '--' || name || '=' || setting FROM pg_settings WHERE name IN ('shared_preload_libraries', 'max_prepared_transactions');
            """
        return .exact(settings: try await rows(settings).compactMap(\.first))
    }

    package func logObstacle() async throws(PortError) -> String? {
        let query: String = """
            SELECT FROM pg_settings WHERE name = 'wal_keep_size' AND (setting <> '0' OR \(Self.mayKeepWAL)) \\gset
            """
        guard (try? await rows(query)) == nil else { return nil }
        return "it keeps no WAL between backups; set wal_keep_size, which PostgreSQL has from version 13"
    }

    package func volatileTables() async throws(PortError) -> [String] {
        let query: String = """
            SELECT concat_ws('.', current_database(), relnamespace::regnamespace, relname) FROM pg_class
            WHERE relkind = 'r' AND relpersistence = 'u' AND oid NOT IN (SELECT objid FROM pg_depend WHERE deptype = 'e') ORDER BY 1;
            """
        return try await rows(inEach(try await databases(), query)).compactMap(\.first)
    }

    package func capture(at cut: Cut, _ log: LogCapture, _: DumpSaver) async throws(PortError) -> LogLink {
        try await ClientSession.open(to: "postgres", at: place.patient) { session async throws(PortError) in
            let first: String = try await session.rows(Self.start).first?.first ?? ""
            try await cut.awaitFiles()
            let label: [String] = try await session.rows(Self.stop).map { $0.joined(separator: "\t") }
            try await cut.awaitHold()
            // The commit flushes the restore point, and ends a recovery to any earlier time.
            let point: String = "\(Self.restorePoint)-\(UInt64.random(in: 0 ... .max))"
            try await session.rows("SELECT pg_create_restore_point('\(point)'), txid_current();")
            cut.reach(.fixed)
            let last: String =
                try await session.rows("SELECT '=', pg_walfile_name(pg_current_wal_lsn());").first?.first ?? ""
            for (file, text) in ["backup_label": label.joined(separator: "\n"), Self.restorePoint: point] {
                try DurableFile.replace("\(log.spool)/\(file)", with: Array("\(text.trimmed)\n".utf8))
            }
            return try await keepWAL(from: first, through: last, log)
        }
    }

    /// The session's slot protects the backup's own segments. Only `wal_keep_size` protects earlier ones.
    private func keepWAL(from first: String, through last: String, _ log: LogCapture) async throws(PortError) -> LogLink
    {
        let wal: Directory = log.data.appending("pg_wal")
        // Two restores of one backup get the same timeline, but not the same directory.
        let history: String = log.data.appending("global").identity ?? ""
        let names: [String] = wal.isDirectory ? try wal.entries() : []
        let segments: [String] = names.filter { $0.count == last.count && $0.hasPrefix(last.prefix(8)) && $0 <= last }
        guard segments.contains(first), segments.last == last else {
            throw place.refusal("\(wal) lacks the WAL from \(first) to \(last); take the backup again")
        }
        try await log.keep(
            (segments.filter { $0 >= first } + names.filter { $0.hasSuffix(".history") }).map { "\(wal)/\($0)" }
        )
        guard let since = segments.first(where: { "\($0)@\(history)" == log.since }) else {
            return LogLink(mark: "\(last)@\(history)")
        }
        let copied: Void? = try? await log.keep(
            segments.filter { (since..<max(since, first)).contains($0) }.map { "\(wal)/\($0)" }
        )
        // The server recycles the oldest segment first, and renames it before it overwrites it.
        return LogLink(mark: "\(last)@\(history)", continues: copied != nil && wal.appending(since).exists)
    }

    package static func recover(_ data: String, _ recovery: OnlineRecovery, in container: Place) async throws(PortError)
        -> (counts: [String: UInt64], findings: [RecoveryFinding])
    {
        var copy = PostgresEngine(in: container.patient)
        let variables: [String] = [
            "PGHOST=\(container.scratch)", "PGPORT=5432", "PGDATA=\(data)", "PGUSER=\(recovery.settings.first ?? "")",
        ]
        copy.place = copy.place.preparing("export " + ShellText.line(variables))
        let target: String =
            if let end = recovery.end {
                "--recovery_target_time=\(end.description.replacing("Z", with: "+00"))"
            } else {
                "--recovery_target_name=" + (try await container.run(["cat", "\(recovery.log)/\(restorePoint)"]))
            }
        let options: [String] =
            recoveryOptions + recovery.settings.dropFirst() + [
                target, "--restore_command=cp \(recovery.log)/%f %p", "--unix_socket_directories=\(container.scratch)",
            ] + ["config", "hba", "ident"].map { "--\($0)_file=\(container.scratch)/\($0)" }
        try await copy.place.script(replay, recovery.log, ShellText.line(options))
        // Unlike a dump, a copy of the files does not notice damaged pages.
        if recovery.context.isTest, try await copy.place.missing(["pg_dumpall"]).isEmpty {
            try await copy.place.script("pg_dumpall --no-password >/dev/null")
        }
        let counts: [String: UInt64] = try await copy.count()
        try await copy.place.script(#"pg_ctl stop --silent --wait --timeout=3600 && rm -f "$PGDATA/backup_label.old""#)
        return (counts, [])
    }
}

extension PostgresEngine {
    private static let restorePoint: String = "restore-point"

    private static let hotCopyObstacles: String = """
        SELECT reason FROM (VALUES
            ('it is older than PostgreSQL 12', current_setting('server_version_num')::int < 120000),
            ('its variables name no superuser', current_setting('is_superuser') <> 'on'),
            ('it is a standby', pg_is_in_recovery()),
            ('it has replication slots', EXISTS (SELECT FROM pg_replication_slots WHERE NOT temporary)),
            ('it allows no replication slot', current_setting('wal_level') = 'minimal' OR current_setting('max_replication_slots') = '0'),
            ('it has tablespaces', (SELECT count(*) > 2 FROM pg_tablespace))
        ) o (reason, holds) WHERE holds;
        """

    /// An operator's own setting stays.
    private static let mayKeepWAL: String =
        "source = 'default' AND current_setting('allow_alter_system', true) IS DISTINCT FROM 'off'"

    /// Prints the first segment. A permanent slot would fill the disk once backups stop.
    private static let start: String = #"""
        SET search_path = pg_catalog; SET client_min_messages = error; SET synchronous_commit = local;
        SELECT count(set_config(name, '0', false)) FROM pg_settings WHERE name IN ('idle_session_timeout', 'transaction_timeout');
        SELECT $$ALTER SYSTEM SET wal_keep_size = '1GB'$$, 'SELECT pg_reload_conf()' FROM pg_settings
            WHERE name = 'wal_keep_size' AND \#(mayKeepWAL) \gexec
        SELECT pg_create_physical_replication_slot('holdfast_backup_' || pg_backend_pid(), true, true);
        SELECT current_setting('server_version_num')::int >= 150000 AS is_renamed \gset
        \if :is_renamed
        SELECT '=', pg_walfile_name(pg_backup_start('holdfast', true));
        \else
        SELECT '=', pg_walfile_name(pg_start_backup('holdfast', true, false));
        \endif
        """#

    /// Prints the lines of the label.
    private static let stop: String = #"""
        \if :is_renamed
        SELECT '=', unnest(string_to_array(labelfile, chr(10))) FROM pg_backup_stop(false);
        \else
        SELECT '=', unnest(string_to_array(labelfile, chr(10))) FROM pg_stop_backup(false, false);
        \endif
        """#

    /// They override `postgresql.auto.conf`. Without workers, no extension runs its jobs.
    private static let recoveryOptions: [String] = [
        "listen_addresses=", "port=5432", "ssl=off", "fsync=off", "archive_mode=off", "hot_standby=off",
        "autovacuum=off",
        "logging_collector=off", "log_destination=stderr", "synchronous_standby_names=", "max_worker_processes=0",
        "shared_buffers=128MB", "huge_pages=off", "max_locks_per_transaction=1024", "recovery_target_action=promote",
        "recovery_target_timeline=current",
    ].map { "--\($0)" }

    /// `pg_ctl` does not wait for the end of a recovery.
    private static let replay: String = #"""
        set -e; cd "$PGHOST"; : >config; : >ident; echo 'local all all trust' >hba
        cp "$1/backup_label" "$PGDATA"; : >"$PGDATA/recovery.signal"
        fail() { grep -E 'FATAL|PANIC' log | grep -v 'the database system is' >&2 || cat log >&2; exit 1; }
        pg_ctl start -s -w -t 600 -l log -o "$2" >/dev/null 2>&1 || fail
        until psql -Xqwc '' 2>/dev/null; do
            pg_ctl status >/dev/null && ! grep -q 'FATAL.* \(role\|database\) "' log || fail
            sleep 0.1
        done
        """#
}
