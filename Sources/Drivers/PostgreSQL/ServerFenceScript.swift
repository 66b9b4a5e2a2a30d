import Domain

/// The SQL by which a server follows the lease of the agent on its own host, without a connection to that agent.
///
/// The agent keeps the end of its lease in a *permission file*: the boot ID, and a time on the clock of `/proc/uptime`.
/// The ``anchor`` in the data directory names that file. A server without an anchor is not fenced, and backup tools
/// leave out its directory: so a restored copy or a new standby is fenced only once an agent manages it.
package enum ServerFenceScript {
    /// Relative to the data directory.
    package static let anchor: String = "pg_stat_tmp/holdfast.fence"
    /// The end of a permission that only a reboot ends.
    package static let never: Int64 = TableFence.never
    package static let bootFile: String = "/proc/sys/kernel/random/boot_id"
    package static let clockFile: String = "/proc/uptime"

    private static let variables: String = "anchor text; permission text; rest float;"

    /// Sets ``variables``. `rest` is in milliseconds.
    private static let reading: String = """
        anchor := pg_read_file('\(anchor)', 0, 4096, true);
        permission := pg_read_file(anchor, 0, 100, true);
        rest := CASE WHEN anchor IS NULL THEN \(never)
            WHEN left(permission, 36) = pg_read_file('\(bootFile)', 0, 36) THEN substr(permission, 38)::float - \(clock) ELSE 0 END;
        """

    private static let clock: String = "split_part(pg_read_file('\(clockFile)', 0, 64), ' ', 1)::float * 1000"

    /// What the triggers ask.
    static let functions: String = """
        CREATE OR REPLACE FUNCTION holdfast.rest() RETURNS float LANGUAGE plpgsql \(TableFenceScript.asOwner) AS $$
        DECLARE \(variables)
        BEGIN
            -- A copy that was restored without a superuser is not fenced.
            IF NOT has_function_privilege('pg_read_file(text, bigint, bigint, boolean)'::regprocedure, 'EXECUTE') THEN
                RETURN \(never);
            END IF;
            \(reading)
            RETURN rest;
        END $$;

        CREATE OR REPLACE FUNCTION holdfast.is_permitted() RETURNS boolean LANGUAGE sql VOLATILE AS $$ SELECT holdfast.rest() > 0 $$;
        """

    /// Prints the server's clock if it can read that permission file, and otherwise nothing.
    package static func trial(of path: String) -> String {
        """
        SELECT (\(clock))::bigint
        WHERE left(pg_read_file(\(path.sqlLiteral), 0, 100, true), 36) = pg_read_file('\(bootFile)', 0, 36)
        """
    }

    /// Fails unless the session may do all of this.
    package static let requirement: String = """
        DO $$ BEGIN IF NOT current_setting('is_superuser')::boolean THEN RAISE '% is not a superuser', current_user; END IF; END $$
        """

    // MARK: The watchdog

    /// Its session holds this advisory lock.
    static let watchdogLock: String = "1752132708, 4"

    /// A statement that never ends, and stops the writes that triggers cannot see (``SystemSettings/fenceClients()``).
    ///
    /// A backend notices that its client is gone only when it sends something, so this outlives psql and the agent. It
    /// commits in each round, and so holds back no vacuum. Only the agent undoes the settings.
    package static let watchdog: String = """
        SET client_connection_check_interval = 0;
        SET lock_timeout = '1s';
        SELECT FROM pg_advisory_lock(\(watchdogLock));
        DO $$ -- Holdfast's watchdog: it makes this server read-only when the write lease ends.
        DECLARE
            \(variables) settings text; is_closed boolean := false; is_new boolean; has_failed boolean; round bigint := 0;
        BEGIN
            LOOP
                \(reading)
                EXIT WHEN anchor IS NULL OR rest <= 0 AND pg_is_in_recovery();
                is_new := NOT is_closed;
                is_closed := rest <= 0;
                IF is_closed THEN
                    settings := coalesce(pg_read_file('postgresql.auto.conf', 0, 1048576, true), '');
                    has_failed := false;
                    -- postgres.fence is about to stop a server that it has marked.
                    IF strpos(settings, '\(SystemSettings.absentStandby)') = 0 AND strpos(settings, '\(SystemSettings.mark)') = 0 THEN
                        BEGIN
                            COPY (VALUES (''), \(SystemSettings.clientFence.map { "(\($0.sqlLiteral))" }.joined(separator: ", ")))
                                TO PROGRAM 'cat >>postgresql.auto.conf';
                            RAISE LOG 'holdfast: the write lease has ended, so this server is read-only';
                            is_new := true;
                        EXCEPTION WHEN OTHERS THEN
                            has_failed := true;
                        END;
                    END IF;
                    IF is_new THEN
                        PERFORM pg_reload_conf();
                    END IF;
                    PERFORM pg_terminate_backend(pid) FROM pg_stat_activity
                    WHERE application_name NOT IN ('\(ConnectionString.agentName)', 'pg_dump') AND datid IS NOT NULL
                        AND backend_type NOT IN ('autovacuum worker', 'walsender')
                        AND (has_failed OR backend_xid IS NOT NULL OR wait_event = 'SyncRep' OR is_new AND xact_start IS NOT NULL);
                END IF;
                round := round + 1;
                -- A smart shutdown waits for every session.
                IF round % 20 = 0 AND pg_read_file('postmaster.pid', 0, 4096, true) ~ '\\nstopping' THEN
                    EXIT WHEN NOT EXISTS (SELECT FROM pg_stat_activity
                        WHERE backend_type = 'client backend' AND application_name <> '\(ConnectionString.agentName)');
                END IF;
                PERFORM pg_sleep(0.05);
                COMMIT;
            END LOOP;
        END $$
        """

    // MARK: Triggers

    /// The last line that ``maintenance(for:operatedBy:)`` prints if it should run again soon.
    package static let pending: String = "pending"

    /// A script for psql that installs, upgrades or completes the triggers of one database.
    ///
    /// It leaves alone a database without tables, one that is excluded, and one whose triggers a fence of the kind
    /// `postgres` operates. It waits while a dump is being loaded, which may bring triggers of the same names.
    package static func maintenance(for application: ApplicationID, operatedBy role: String) -> String {
        let name: String = application.rawValue.sqlLiteral
        return #"""
            SET \#(TableFenceScript.exemption); SET default_transaction_read_only = off; SET synchronous_commit = local;
            -- Autovacuum yields its lock to a session that has waited for deadlock_timeout.
            SET lock_timeout = '\#(TableFenceScript.briefWait)'; SET deadlock_timeout = '50ms';
            SELECT CASE WHEN mark <> '' THEN mark = \#(name) WHEN to_regclass('holdfast.lease_end') IS NOT NULL THEN follows
                    ELSE EXISTS (\#(TableFenceSetup.tables)) END AS is_wanted,
                follows AND mark = '' AND \#(TableFenceSetup.isCurrent) AND \#(TableFenceSetup.coversSchema)
                    AND obj_description(to_regnamespace('holdfast')::oid, 'pg_namespace') IS NOT DISTINCT FROM \#(name) AS is_current,
                EXISTS (SELECT FROM pg_stat_activity WHERE datname = current_database() AND (application_name = 'pg_restore'
                    OR application_name = 'psql' AND query ~ '^(CREATE|ALTER|DROP|COPY|SET|SELECT pg_catalog)'
                        AND (state = 'active' OR state_change > now() - interval '1s'))) AS is_loading
            FROM (SELECT coalesce(current_setting('\#(TableFenceScript.marker)', true), ''), \#(TableFenceSetup.followsFile)) s (mark, follows) \gset
            \if :is_wanted
            \else
            \quit
            \endif
            \if :is_loading
            \echo \#(pending)
            \quit
            \endif
            -- Its owner could replace what this session is about to call.
            DO $$ BEGIN
                IF EXISTS (SELECT FROM pg_namespace n JOIN pg_roles r ON r.oid = nspowner WHERE nspname = 'holdfast' AND NOT rolsuper) THEN
                    RAISE 'the schema holdfast does not belong to a superuser: drop it';
                END IF;
            END $$;
            \if :is_current
            \else
            BEGIN;
            \#(TableFenceScript.installation(for: application, operatedBy: role, permission: .file, waiting: TableFenceScript.briefWait));
            \#(TableFenceScript.eventTriggers);
            COMMIT;
            \endif
            DO $$
            DECLARE
                unguarded text;
            BEGIN
                FOR unguarded IN SELECT name FROM (\#(TableFenceSetup.tables)) t WHERE NOT always ORDER BY random() LOOP
                    EXIT WHEN clock_timestamp() > statement_timestamp() + interval '2s';
                    BEGIN
                        PERFORM holdfast.guard(unguarded::regclass);
                    EXCEPTION WHEN lock_not_available OR deadlock_detected OR undefined_table THEN
                    END;
                    COMMIT;
                END LOOP;
                \#(TableFenceScript.emptying)
            END $$;
            SELECT '\#(pending)' FROM (\#(TableFenceSetup.tables)) t WHERE NOT always LIMIT 1;
            """#
    }
}
