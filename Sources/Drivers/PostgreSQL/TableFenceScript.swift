import Domain

/// The SQL of the fence.
///
/// Each transaction that writes is asked one question: does its region hold the lease *when it commits*? The first
/// statement that writes puts the question into `holdfast.writing`, whose deferred trigger answers it, and notes that
/// in `holdfast.lease`. A rollback to a savepoint undoes both. The application's own tables have no deferred triggers
/// of the fence, which would prevent altering them in the same transaction.
///
/// Deferred triggers run at the commit, but also whenever a client runs `SET CONSTRAINTS … IMMEDIATE`. So the first
/// answer is to ask again, deferred. Only the commit still runs what is deferred meanwhile, in the same run as the
/// trigger that has deferred it. Such a run has one snapshot, from its beginning. So a question that is not in the
/// snapshot of the run that comes to it was put during that run: it is the commit, and nothing else is left to run.
enum TableFenceScript {
    /// Where the triggers find the permission.
    enum Permission {
        /// Agents set it over a connection (``TableFence``).
        case sequences
        /// The agent of the server's host writes it (``ServerFenceScript``).
        case file
    }

    /// Counts up with each change after which the fence must be installed again. It stands in a function that each release replaces.
    static let version = 3
    static let installedVersion =
        "coalesce(substring((SELECT prosrc FROM pg_proc WHERE oid = to_regproc('holdfast.require_lease')) FROM 'Version (\\d+)')::int, 1)"

    /// A setting of a database, which names the application whose agents on the server's host operate its fence beside that of the ports,
    /// over a connection. Agents install no triggers where it has another value, such as ``excluded``.
    static let marker = "holdfast.fence"
    static let excluded: String = "off"

    /// A setting with which changes of the schema are not checked: a closed fence must allow its own upgrade and removal.
    static let exemption: String = "holdfast.maintenance = on"
    /// How long an agent waits for a lock. The application's writes queue behind it meanwhile.
    static let briefWait: String = "100ms"
    /// How long an operator's command does.
    static let longWait: String = "2s"

    /// Begins each transaction that changes the fence. The application's writes must not wait for it for longer.
    static func start(waiting wait: String = longWait) -> String {
        "SET TRANSACTION READ WRITE; SET LOCAL lock_timeout = '\(wait)'; SET LOCAL synchronous_commit = local; SET LOCAL \(exemption)"
    }

    /// Installs the fence, or brings one of an earlier release up to date.
    static func installation(
        for application: ApplicationID,
        operatedBy role: String,
        permission: Permission = .sequences,
        waiting wait: String = longWait
    ) -> String {
        """
        \(start(waiting: wait));
        CREATE SCHEMA IF NOT EXISTS holdfast;
        \(coverage)
        \(storage)
        COMMENT ON SCHEMA holdfast IS \(application.rawValue.sqlLiteral);
        \(questions)
        \(permission == .file ? ServerFenceScript.functions + unmarking : permissionInSequences)
        \(answers(for: application, permission))
        \(commands)
        \(FailOpenRecord.installation)
        -- Databases may give PUBLIC no rights by default. The tables are for those who make dumps.
        REVOKE ALL ON ALL FUNCTIONS IN SCHEMA holdfast FROM PUBLIC;
        REVOKE ALL ON ALL TABLES IN SCHEMA holdfast FROM PUBLIC;
        GRANT USAGE ON SCHEMA holdfast TO PUBLIC;
        GRANT EXECUTE ON FUNCTION holdfast.server, holdfast.is_permitted, holdfast.watch, holdfast.guard TO PUBLIC;
        \(permission == .file ? "GRANT EXECUTE ON FUNCTION holdfast.rest TO PUBLIC;" : "")
        GRANT SELECT ON ALL TABLES IN SCHEMA holdfast TO PUBLIC;
        GRANT SELECT ON ALL SEQUENCES IN SCHEMA holdfast TO PUBLIC;
        GRANT EXECUTE ON FUNCTION holdfast.permit, holdfast.close, holdfast.confirm_stopped TO "\(role.escaping(["\"": "\"\""]))"
        """
    }

    /// Only some roles may create them. A restore may have brought the functions of an earlier release.
    static let eventTriggers: String = """
        DROP EVENT TRIGGER IF EXISTS holdfast_new_tables;
        CREATE EVENT TRIGGER holdfast_new_tables ON ddl_command_end
            WHEN TAG IN ('CREATE TABLE', 'CREATE TABLE AS', 'SELECT INTO', 'CREATE SCHEMA', 'ALTER TABLE')
            EXECUTE FUNCTION holdfast.guard_new_tables();
        ALTER EVENT TRIGGER holdfast_new_tables ENABLE ALWAYS;
        DO $$
        BEGIN
            IF to_regproc('holdfast.watch_schema') IS NOT NULL THEN
                DROP EVENT TRIGGER IF EXISTS holdfast_schema;
                DROP EVENT TRIGGER IF EXISTS holdfast_drops;
                CREATE EVENT TRIGGER holdfast_schema ON ddl_command_end EXECUTE FUNCTION holdfast.watch_schema();
                CREATE EVENT TRIGGER holdfast_drops ON sql_drop EXECUTE FUNCTION holdfast.watch_schema();
                ALTER EVENT TRIGGER holdfast_schema ENABLE ALWAYS;
                ALTER EVENT TRIGGER holdfast_drops ENABLE ALWAYS;
            END IF;
        END $$
        """

    /// No agent needs to connect to the database any more.
    private static let unmarking: String = """
        DO $$ BEGIN EXECUTE format('ALTER DATABASE %I RESET \(marker)', current_database()); END $$;
        """

    /// What subscribers of a publication of all tables need before they get the changes that a fence of the first release has published.
    static let forSubscribers =
        "CREATE SCHEMA holdfast; CREATE TABLE holdfast.closed (holder bigint PRIMARY KEY, at timestamptz)"

    /// The permission is in sequences, of which no transaction sees an old state, and which publications do not have.
    /// The tables are unlogged for the same reason. What a crash takes from `closed` is not missed: no command from
    /// before outlives it.
    private static let storage = """
        CREATE SEQUENCE IF NOT EXISTS holdfast.lease_end;
        CREATE SEQUENCE IF NOT EXISTS holdfast.lease_server;
        CREATE SEQUENCE IF NOT EXISTS holdfast.lease_holder;
        DO $$
        BEGIN
            -- Of the first release.
            IF EXISTS (SELECT FROM pg_attribute WHERE attrelid = to_regclass('holdfast.writing') AND attname = 'since') THEN
                DROP TABLE holdfast.writing;
                ALTER TABLE holdfast.closed SET UNLOGGED;
                -- Agents have closed it that had never opened it: it stays closed.
                IF pg_sequence_last_value('holdfast.lease_end') = 1 AND pg_sequence_last_value('holdfast.lease_holder') = \(nobody) THEN
                    PERFORM setval('holdfast.lease_holder', \(nobody) + 1);
                END IF;
            END IF;
        END $$;
        CREATE UNLOGGED TABLE IF NOT EXISTS holdfast.closed (holder bigint PRIMARY KEY, at timestamptz NOT NULL DEFAULT now());
        CREATE UNLOGGED TABLE IF NOT EXISTS holdfast.writing (is_asked_again boolean NOT NULL DEFAULT false);
        """

    private static let questions = """
        CREATE OR REPLACE FUNCTION holdfast.watch() RETURNS trigger LANGUAGE plpgsql \(asOwner) AS $$
        DECLARE
            state text := set_config('holdfast.lease', pg_current_xact_id()::text, true);
        BEGIN
            INSERT INTO holdfast.writing DEFAULT VALUES;
            RETURN NULL;
        END $$;

        CREATE OR REPLACE FUNCTION holdfast.ask_at_the_end() RETURNS void LANGUAGE sql \(asOwner) AS
            $$ INSERT INTO holdfast.writing DEFAULT VALUES $$;

        CREATE OR REPLACE FUNCTION holdfast.watch_schema() RETURNS event_trigger LANGUAGE plpgsql \(asOwner) AS $$
        BEGIN
            -- A dump refreshes its views after it has restored the fence, which may be closed.
            IF current_setting('holdfast.maintenance', true) = 'on' OR tg_tag = 'REFRESH MATERIALIZED VIEW' AND \(isDump) THEN
                RETURN;
            ELSIF tg_event = 'sql_drop' THEN
                PERFORM FROM pg_event_trigger_dropped_objects() WHERE original AND NOT is_temporary;
            ELSE
                PERFORM FROM pg_event_trigger_ddl_commands() WHERE schema_name IS DISTINCT FROM 'pg_temp';
            END IF;
            IF FOUND AND current_setting('holdfast.lease', true) IS DISTINCT FROM pg_current_xact_id()::text THEN
                PERFORM set_config('holdfast.lease', pg_current_xact_id()::text, true);
                INSERT INTO holdfast.writing DEFAULT VALUES;
            END IF;
        END $$;

        CREATE OR REPLACE FUNCTION holdfast.server() RETURNS bigint LANGUAGE sql STABLE AS
            $$ SELECT (date_part('epoch', pg_postmaster_start_time()) * 1000)::bigint $$;
        """

    private static let permissionInSequences: String = """
        -- Until an agent has given its first order, everybody may write: also in a copy that was made of the schema alone.
        CREATE OR REPLACE FUNCTION holdfast.is_permitted() RETURNS boolean LANGUAGE sql VOLATILE AS $$
            SELECT coalesce(pg_sequence_last_value('holdfast.lease_holder'), \(nobody)) = \(nobody)
                OR date_part('epoch', clock_timestamp()) * 1000 < pg_sequence_last_value('holdfast.lease_end')
                    AND pg_sequence_last_value('holdfast.lease_server') = holdfast.server()
        $$;
        DROP FUNCTION IF EXISTS holdfast.rest;
        """

    private static func answers(for application: ApplicationID, _ permission: Permission) -> String {
        """
        CREATE OR REPLACE FUNCTION holdfast.answer(question tid, commits boolean) RETURNS boolean LANGUAGE plpgsql AS $$
        DECLARE
            -- What is written from now on is a new question.
            state text := set_config('holdfast.lease', '', true);
            writer text := pg_current_xact_id();
            timer text;
            may_commit boolean;
            rest float;
        BEGIN
            IF NOT commits THEN
                SET CONSTRAINTS holdfast.at_commit DEFERRED;
                UPDATE holdfast.writing SET is_asked_again = true WHERE ctid = question;
                RETURN FOUND;
            END IF;
            DELETE FROM holdfast.writing WHERE ctid = question;
            -- The commit has still to read all rows of new cursors WITH HOLD, however long that takes, and maybe to run triggers of temporary
            -- tables. One more such cursor is read after these triggers, and asks again after all cursors.
            IF (pg_my_temp_schema() <> 0 OR EXISTS (SELECT FROM pg_cursors WHERE is_holdable AND name <> 'holdfast'))
                AND current_setting('holdfast.cursors', true) IS DISTINCT FROM writer THEN
                state := set_config('holdfast.cursors', writer, true);
                IF EXISTS (SELECT FROM pg_cursors WHERE name = 'holdfast') THEN
                    EXECUTE 'CLOSE holdfast';
                END IF;
                EXECUTE 'DECLARE holdfast CURSOR WITH HOLD FOR SELECT holdfast.ask_at_the_end()';
                RETURN holdfast.is_permitted();
            END IF;
            -- CASE, so that the lock comes first.
            \(permission == .file ? checkOfFile : checkOfSequences)
            -- It may also wait: for others that notify, or for a foreign server. That ends with the lease. A timer that runs is not set anew.
            timer := CASE WHEN current_setting('server_version_num')::int < 170000 THEN 'lock_timeout' ELSE 'transaction_timeout' END;
            state := set_config(timer, '0', true);
            state := set_config(timer, greatest(ceil(least(rest, 1e9)), 1)::text, true);
            RETURN may_commit;
        END $$;

        -- STABLE, so that it sees the snapshot of the run of triggers, and not one of its own.
        CREATE OR REPLACE FUNCTION holdfast.require_lease() RETURNS trigger LANGUAGE plpgsql STABLE \(asOwner) AS $$
        BEGIN
            -- Version \(version)
            IF holdfast.answer(NEW.ctid,
                NEW.is_asked_again AND NOT EXISTS (SELECT FROM holdfast.writing WHERE ctid = NEW.ctid)) THEN
                RETURN NULL;
            END IF;
            RAISE EXCEPTION USING ERRCODE = 'read_only_sql_transaction',
                MESSAGE = \("\(application) may not write here now".sqlLiteral),
                DETAIL = 'Its region does not hold the write lease, or this server has just started.',
                HINT = 'Connect to the active region, which holdfast status shows.';
        END $$;

        DO $$
        BEGIN
            IF NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = 'holdfast.writing'::regclass AND tgname = 'at_commit') THEN
                CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT OR UPDATE ON holdfast.writing
                    DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION holdfast.require_lease();
                ALTER TABLE holdfast.writing ENABLE ALWAYS TRIGGER at_commit;
            END IF;
        END $$;
        """
    }

    private static let checkOfSequences: String = """
        may_commit := CASE WHEN pg_advisory_xact_lock_shared(\(lock)) IS NOT NULL THEN holdfast.is_permitted() END;
        IF current_setting('max_prepared_transactions') <> '0' THEN
            -- What is prepared could be committed at any time. PostgreSQL prepares nothing that has a lock in both of these ways.
            PERFORM pg_advisory_lock_shared(\(lockAgainstPreparing)), pg_advisory_xact_lock_shared(\(lockAgainstPreparing));
        END IF;
        rest := pg_sequence_last_value('holdfast.lease_end') - date_part('epoch', clock_timestamp()) * 1000;
        """

    /// Transactions may be prepared, because the watchdog keeps `COMMIT PREPARED` from being acknowledged.
    private static let checkOfFile: String = """
        rest := CASE WHEN pg_advisory_xact_lock_shared(\(lock)) IS NOT NULL THEN holdfast.rest() END;
        may_commit := rest > 0;
        """

    /// It stands first, because it is what an installed fence does about the tables that the rest makes. ALWAYS, because sessions can turn
    /// off other triggers by `session_replication_role`.
    private static let coverage = """
        CREATE OR REPLACE FUNCTION holdfast.guard(unguarded regclass) RETURNS void LANGUAGE plpgsql \(withOwnNames) AS $$
        BEGIN
            EXECUTE format('CREATE OR REPLACE TRIGGER holdfast_lease BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON %s FOR EACH STATEMENT
                WHEN (current_setting(''holdfast.lease'', true) IS DISTINCT FROM coalesce(pg_current_xact_id_if_assigned()::text, ''none''))
                EXECUTE FUNCTION holdfast.watch()', unguarded);
            EXECUTE format('ALTER TABLE %s ENABLE ALWAYS TRIGGER holdfast_lease', unguarded);
        END $$;

        -- New tables, and those that ALTER TABLE … DISABLE TRIGGER ALL has just opened, as programs that load data do.
        CREATE OR REPLACE FUNCTION holdfast.guard_new_tables() RETURNS event_trigger LANGUAGE plpgsql \(withOwnNames) AS $$
        DECLARE
            made regclass;
        BEGIN
            -- A dump may create the trigger itself, and would fail if it existed. Otherwise the agent adds it.
            IF \(isDump) AND \(TableFenceSetup.followsFile) THEN
                RETURN;
            END IF;
            -- A table with a foreign key is listed twice.
            FOR made IN SELECT DISTINCT c.oid FROM pg_event_trigger_ddl_commands() d JOIN pg_class c ON c.oid = d.objid
                WHERE d.classid = 'pg_class'::regclass AND NOT d.in_extension AND c.relkind IN ('r', 'p')
                    AND c.relpersistence <> 't' AND c.relnamespace <> 'holdfast'::regnamespace
                    AND NOT EXISTS (SELECT FROM pg_trigger t WHERE t.tgrelid = c.oid AND t.tgname = 'holdfast_lease' AND t.tgenabled = 'A')
            LOOP
                PERFORM holdfast.guard(made);
            END LOOP;
        END $$;
        """

    private static let commands = """
        CREATE OR REPLACE FUNCTION holdfast.permit(asker bigint, until bigint) RETURNS boolean LANGUAGE plpgsql \(asOwner) AS $$
        BEGIN
            PERFORM pg_advisory_xact_lock(\(commandLock));
            IF EXISTS (SELECT FROM holdfast.closed WHERE holder = asker) THEN
                RETURN false;
            END IF;
            PERFORM holdfast.record_fail_open(until = \(TableFence.never));
            -- No setval is undone, wherever this is interrupted: so nothing is ever permitted for longer.
            PERFORM setval('holdfast.lease_end', greatest(least(pg_sequence_last_value('holdfast.lease_end'), until), 1));
            PERFORM setval('holdfast.lease_server', holdfast.server());
            PERFORM setval('holdfast.lease_holder', asker);
            PERFORM setval('holdfast.lease_end', greatest(until, 1));
            \(emptying)
            RETURN true;
        END $$;

        CREATE OR REPLACE FUNCTION holdfast.close(asker bigint) RETURNS boolean LANGUAGE plpgsql \(asOwner) AS $$
        BEGIN
            PERFORM pg_advisory_xact_lock(\(commandLock));
            DELETE FROM holdfast.closed WHERE at < now() - interval '1 day';
            INSERT INTO holdfast.closed (holder) VALUES (asker) ON CONFLICT DO NOTHING;
            -- What another agent has permitted since stays. If this one was the last, the other permits it again with its next report.
            IF coalesce(pg_sequence_last_value('holdfast.lease_holder'), \(nobody)) IN (asker, \(nobody)) THEN
                PERFORM setval('holdfast.lease_end', 1), setval('holdfast.lease_holder', asker);
                -- Commits that were permitted before end first. One that waits for a synchronous standby is written already.
                WHILE EXISTS (
                    SELECT FROM pg_locks l LEFT JOIN pg_stat_activity a USING (pid)
                    WHERE l.locktype = 'advisory' AND (l.classid, l.objid, l.objsubid) = (\(lock), 2) AND l.granted
                        AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database())
                        AND a.wait_event IS DISTINCT FROM 'SyncRep'
                ) LOOP
                    PERFORM pg_sleep(0.005), pg_stat_clear_snapshot();
                END LOOP;
            END IF;
            PERFORM holdfast.record_fail_open(false);
            RETURN true;
        END $$;
        """

    /// Each transaction removes its own rows, but their space is not free while an old snapshot lives.
    static let emptying: String = """
        IF pg_relation_size('holdfast.writing') > \(maxBytes) THEN
            BEGIN
                SET LOCAL lock_timeout = '10ms';
                TRUNCATE holdfast.writing;
            EXCEPTION WHEN lock_not_available THEN
                -- A dump is running. The next call tries again.
            END;
        END IF;
        """

    /// Whether the session has the settings with which `pg_dump` begins its output.
    private static let isDump: String =
        "current_setting('check_function_bodies') = 'off' AND current_setting('row_security') = 'off'"

    /// Who writes needs no rights to the fence.
    static let asOwner = "SECURITY DEFINER \(withOwnNames)"
    private static let withOwnNames = "SET search_path = pg_catalog, pg_temp"
    /// Advisory locks of this fence ("hold" in ASCII): one that commits share, and one for agents' commands.
    static let lock = "1752132708, 1"
    static let commandLock = "1752132708, 2"
    private static let lockAgainstPreparing = "1752132708, 3"
    /// Has the permission until an agent gives the first one.
    static let nobody = 1
    /// A million transactions.
    private static let maxBytes = 1 << 26
}
