/// The fence as the first release has installed it, for the application `shop` and the role `agent`. It is not changed any more.
enum FirstTableFence {
    static let script = #"""
        CREATE SCHEMA IF NOT EXISTS holdfast;
        GRANT USAGE ON SCHEMA holdfast TO PUBLIC;
        CREATE SEQUENCE IF NOT EXISTS holdfast.lease_end;
        CREATE SEQUENCE IF NOT EXISTS holdfast.lease_server;
        CREATE SEQUENCE IF NOT EXISTS holdfast.lease_holder;
        CREATE TABLE IF NOT EXISTS holdfast.closed (holder bigint PRIMARY KEY, at timestamptz NOT NULL DEFAULT now());
        CREATE UNLOGGED TABLE IF NOT EXISTS holdfast.writing (since timestamptz DEFAULT now());
        GRANT INSERT ON holdfast.writing TO PUBLIC;
        -- The last three are for those who make dumps.
        GRANT SELECT ON holdfast.lease_end, holdfast.lease_server, holdfast.lease_holder, holdfast.closed, holdfast.writing TO PUBLIC;
        COMMENT ON SCHEMA holdfast IS 'shop';

        CREATE OR REPLACE FUNCTION holdfast.server() RETURNS bigint LANGUAGE sql STABLE AS
            $$ SELECT (date_part('epoch', pg_postmaster_start_time()) * 1000)::bigint $$;

        CREATE OR REPLACE FUNCTION holdfast.is_permitted() RETURNS boolean LANGUAGE sql VOLATILE AS $$
            SELECT date_part('epoch', clock_timestamp()) * 1000 < pg_sequence_last_value('holdfast.lease_end')
                AND (pg_sequence_last_value('holdfast.lease_server') = holdfast.server()
                    OR pg_sequence_last_value('holdfast.lease_server') = 1)
        $$;

        CREATE OR REPLACE FUNCTION holdfast.watch() RETURNS trigger LANGUAGE plpgsql AS $$
        DECLARE
            state text := set_config('holdfast.lease', 'watched', true);
        BEGIN
            INSERT INTO holdfast.writing DEFAULT VALUES;
            RETURN NULL;
        END $$;

        CREATE OR REPLACE FUNCTION holdfast.require_lease() RETURNS trigger LANGUAGE plpgsql AS $$
        DECLARE
            command text := statement_timestamp();
            may_commit boolean;
        BEGIN
            IF current_setting('holdfast.lease', true) IS DISTINCT FROM command THEN
                -- Either SET CONSTRAINTS has asked for this before the end, or other deferred triggers are still to run. What is queued
                -- now waits for both, and is met by the same command only where that commits.
                command := set_config('holdfast.lease', command, true);
                SET CONSTRAINTS holdfast.at_commit DEFERRED;
                INSERT INTO holdfast.writing DEFAULT VALUES;
                RETURN NULL;
            END IF;
            -- CASE, so that the lock comes first.
            may_commit := CASE WHEN pg_advisory_xact_lock_shared(1752132708, 1) IS NOT NULL THEN holdfast.is_permitted() END;
            IF may_commit THEN
                RETURN NULL;
            END IF;
            RAISE EXCEPTION USING ERRCODE = 'read_only_sql_transaction', MESSAGE = 'shop may not write here now',
                DETAIL = 'Its region does not hold the write lease, or this server has just started.',
                HINT = 'Connect to the active region, which holdfast status shows.';
        END $$;

        DO $$
        BEGIN
            IF NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = 'holdfast.writing'::regclass AND tgname = 'at_commit') THEN
                CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON holdfast.writing
                    DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION holdfast.require_lease();
            END IF;
        END $$;

        CREATE OR REPLACE FUNCTION holdfast.guard(unguarded regclass) RETURNS void LANGUAGE plpgsql AS $$
        BEGIN
            EXECUTE format('CREATE TRIGGER holdfast_lease BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON %s
                FOR EACH STATEMENT WHEN (current_setting(''holdfast.lease'', true) IS DISTINCT FROM ''watched'')
                EXECUTE FUNCTION holdfast.watch()', unguarded);
        END $$;

        CREATE OR REPLACE FUNCTION holdfast.guard_new_tables() RETURNS event_trigger LANGUAGE plpgsql AS $$
        BEGIN
            -- A table with a foreign key is listed twice.
            PERFORM holdfast.guard(made.objid) FROM (
                SELECT DISTINCT objid FROM pg_event_trigger_ddl_commands() WHERE classid = 'pg_class'::regclass AND NOT in_extension
            ) made JOIN pg_class c ON c.oid = made.objid
            WHERE c.relkind IN ('r', 'p') AND c.relpersistence <> 't'
                AND NOT EXISTS (SELECT FROM pg_trigger t WHERE t.tgrelid = c.oid AND t.tgname = 'holdfast_lease');
        END $$;

        CREATE OR REPLACE FUNCTION holdfast.permit(asker bigint, until bigint) RETURNS boolean
        LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
        BEGIN
            PERFORM pg_advisory_xact_lock(1752132708, 2);
            IF EXISTS (SELECT FROM holdfast.closed WHERE holder = asker) THEN
                RETURN false;
            END IF;
            -- No setval is undone, wherever this is interrupted: so nothing is ever permitted for longer.
            PERFORM setval('holdfast.lease_end', greatest(least(pg_sequence_last_value('holdfast.lease_end'), until), 1));
            PERFORM setval('holdfast.lease_server', holdfast.server());
            PERFORM setval('holdfast.lease_holder', asker);
            PERFORM setval('holdfast.lease_end', greatest(until, 1));
            DELETE FROM holdfast.writing;
            RETURN true;
        END $$;

        CREATE OR REPLACE FUNCTION holdfast.close(asker bigint) RETURNS boolean
        LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
        BEGIN
            PERFORM pg_advisory_xact_lock(1752132708, 2);
            DELETE FROM holdfast.closed WHERE at < now() - interval '1 day';
            INSERT INTO holdfast.closed (holder) VALUES (asker) ON CONFLICT DO NOTHING;
            -- What another agent has permitted since stays. If this one was the last, the other permits it again with its next report.
            IF pg_sequence_last_value('holdfast.lease_holder') IN (asker, 1) THEN
                PERFORM setval('holdfast.lease_end', 1);
                -- Commits that were permitted before end first.
                PERFORM pg_advisory_xact_lock(1752132708, 1);
            END IF;
            RETURN true;
        END $$;

        REVOKE ALL ON FUNCTION holdfast.permit, holdfast.close FROM PUBLIC;
        GRANT EXECUTE ON FUNCTION holdfast.permit, holdfast.close TO agent;

        DO $$
        BEGIN
            IF pg_sequence_last_value('holdfast.lease_holder') IS NULL THEN
                PERFORM setval('holdfast.lease_server', 1);
                PERFORM setval('holdfast.lease_holder', 1);
                PERFORM setval('holdfast.lease_end', 253370764800000);
            END IF;
        END $$
        """#

    static let coverageOfNewTables = """
        CREATE EVENT TRIGGER holdfast_new_tables ON ddl_command_end
            WHEN TAG IN ('CREATE TABLE', 'CREATE TABLE AS', 'SELECT INTO', 'CREATE SCHEMA')
            EXECUTE FUNCTION holdfast.guard_new_tables()
        """
}
