-- Makes one database of a real server respond as Aurora PostgreSQL does. The originals stay available as real_NAME.
SET allow_system_table_mods = on;

DO $$
DECLARE
    own record;
    unsupported text[] := '{pg_last_wal_receive_lsn, pg_last_wal_replay_lsn, pg_last_xact_replay_timestamp,
        pg_is_wal_replay_paused, pg_stat_get_wal_receiver, pg_promote}';
    logical_only text[] := '{pg_current_wal_lsn, pg_current_wal_flush_lsn, pg_current_wal_insert_lsn, pg_walfile_name,
        pg_switch_wal, pg_control_checkpoint, pg_control_recovery, pg_logical_emit_message}';
    receiver text := pg_get_viewdef('pg_stat_wal_receiver');
BEGIN
    FOR own IN SELECT oid::regprocedure::text AS signature, proname AS name, proname = ANY (unsupported) AS is_unsupported,
            pg_get_function_arguments(oid) AS arguments, pg_get_function_result(oid) AS result
        FROM pg_proc WHERE proname = ANY (unsupported || logical_only)
    LOOP
        -- A built-in function is found by its OID, so replacing its body would change nothing.
        EXECUTE format('ALTER FUNCTION %s RENAME TO %I', own.signature, 'real_' || own.name);
        EXECUTE format('CREATE FUNCTION pg_catalog.%I(%s) RETURNS %s LANGUAGE plpgsql AS %L', own.name, own.arguments, own.result,
            format('BEGIN RAISE USING ERRCODE = %L, MESSAGE = %L; END',
                CASE WHEN own.is_unsupported THEN '0A000' ELSE '55000' END,
                CASE WHEN own.is_unsupported THEN format('Function %s() is currently not supported for Aurora', own.name)
                    ELSE 'wal_level must be set to ''logical''' END));
    END LOOP;
    EXECUTE 'CREATE OR REPLACE VIEW pg_catalog.pg_stat_wal_receiver AS ' || receiver;
END $$;

-- When replication stops, the lag stays small and only its timestamp ages.
CREATE FUNCTION pg_catalog.aurora_global_db_status() RETURNS TABLE (aws_region text, highest_lsn_written bigint,
    durability_lag_in_msec bigint, rpo_lag_in_msec bigint, last_lag_calculation_time timestamptz) LANGUAGE sql SECURITY DEFINER AS $$
    SELECT region,
        (CASE WHEN pg_is_in_recovery() THEN greatest(real_pg_last_wal_receive_lsn(), real_pg_last_wal_replay_lsn())
            WHEN is_primary THEN real_pg_current_wal_flush_lsn()
            ELSE coalesce((SELECT min(flush_lsn) FROM pg_stat_replication), '0/0') END - '0/0')::bigint,
        CASE WHEN is_primary THEN -1 ELSE 20 END,
        CASE WHEN is_primary THEN -1 ELSE coalesce(current_setting('aurora.rpo_lag', true)::bigint, 0) END,
        CASE WHEN is_primary THEN 'epoch' ELSE coalesce((real_pg_stat_get_wal_receiver()).last_msg_receipt_time,
            real_pg_last_xact_replay_timestamp(), pg_postmaster_start_time()) END
    FROM unnest(string_to_array(current_setting('aurora.regions'), ',')) AS region,
        LATERAL (SELECT region = current_setting('aurora.primary_region') AS is_primary) AS role
$$;

CREATE FUNCTION pg_catalog.aurora_db_instance_identifier() RETURNS text LANGUAGE sql AS
    $$ SELECT CASE WHEN pg_is_in_recovery() THEN 'reader-' || current_setting('aurora.region') ELSE 'writer' END $$;

CREATE FUNCTION pg_catalog.aurora_global_db_instance_status() RETURNS TABLE (server_id text, session_id text, aws_region text)
LANGUAGE sql AS $$
    SELECT 'writer', 'MASTER_SESSION_ID', current_setting('aurora.primary_region')
    UNION SELECT 'reader-' || region, md5(region), region FROM unnest(string_to_array(current_setting('aurora.regions'), ',')) AS region
$$;
