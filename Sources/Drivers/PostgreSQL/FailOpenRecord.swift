import Domain

/// Records in the database which primary has a permission without a deadline (safety contract, 3.9).
///
/// A restart ends that permission and keeps the timeline. A promotion starts another timeline, and leaves the permission
/// on the old primary. Standbys inherit the record, so every agent can find on the new primary that the old one was never
/// closed. Another region's record is discarded: the move from there had its own proof.
///
/// Arguments travel as settings of the transaction, so that agents and fences of different releases work together.
enum FailOpenRecord {
    /// Precedes a command.
    ///
    /// - Parameters:
    ///   - region: the agent's; `nil` leaves the record as it is.
    ///   - timeline: the column `timeline` of the last answer, in case the record was not replicated before a promotion.
    /// - Returns: SQL statements.
    static func settings(region: RegionID?, timeline: Int64) -> String {
        let name: String = (region?.rawValue ?? "").sqlLiteral
        return "SET LOCAL holdfast.region = \(name); SET LOCAL holdfast.timeline = \(timeline)"
    }

    /// Follows a command. `recorded` is the timeline in this region's record. `timeline` is that of the last primary on
    /// which the agent has left a record. Both are 0 without one.
    static let columns: String = """
        CASE WHEN \(recordedRegion) = \(ownRegion) THEN \(recordedTimeline) ELSE 0 END AS recorded,
        CASE WHEN pg_is_in_recovery() AND \(recordedRegion) <> \(ownRegion) THEN '0'
            ELSE current_setting('holdfast.timeline') END AS timeline
        """

    /// Must follow the definition of `holdfast.permit`.
    static let installation: String = """
        CREATE SEQUENCE IF NOT EXISTS holdfast.fail_open_region MINVALUE 0;
        CREATE SEQUENCE IF NOT EXISTS holdfast.fail_open_timeline MINVALUE 0;

        CREATE OR REPLACE FUNCTION holdfast.timeline() RETURNS bigint LANGUAGE plpgsql AS $$
        BEGIN
            -- Aurora has no WAL files, and its storage accepts one writer.
            IF \(AuroraStatus.isAurora) THEN
                RETURN 1;
            END IF;
            RETURN ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint;
        END $$;

        CREATE OR REPLACE FUNCTION holdfast.record_fail_open(opens boolean) RETURNS void LANGUAGE plpgsql AS $$
        DECLARE
            region bigint := \(ownRegion);
            recorded bigint := CASE WHEN \(recordedRegion) = region THEN nullif(\(recordedTimeline), 0) END;
            is_open boolean := opens OR pg_sequence_last_value('holdfast.lease_end') = \(TableFence.never)
                AND pg_sequence_last_value('holdfast.lease_server') = holdfast.server();
            remembered bigint;
            here bigint;
        BEGIN
            IF region IS NULL THEN
                RETURN;
            END IF;
            remembered := nullif(current_setting('holdfast.timeline')::bigint, 0);
            here := CASE WHEN is_open OR coalesce(recorded, remembered) IS NOT NULL THEN holdfast.timeline() END;
            recorded := coalesce(nullif(recorded, here), nullif(remembered, here), CASE WHEN is_open THEN here END, 0);
            IF (\(recordedTimeline), \(recordedRegion)) IS DISTINCT FROM (recorded, region) THEN
                PERFORM setval('holdfast.fail_open_timeline', recorded), setval('holdfast.fail_open_region', region);
            END IF;
            PERFORM set_config('holdfast.timeline', CASE WHEN recorded = 0 THEN '0' ELSE here::text END, true);
        END $$;

        CREATE OR REPLACE FUNCTION holdfast.confirm_stopped() RETURNS boolean LANGUAGE plpgsql \(TableFenceScript.asOwner) AS $$
        BEGIN
            PERFORM pg_advisory_xact_lock(\(TableFenceScript.commandLock));
            IF coalesce(\(recordedTimeline), 0) IN (0, holdfast.timeline()) THEN
                RETURN false;
            END IF;
            PERFORM setval('holdfast.fail_open_timeline', holdfast.timeline());
            RETURN true;
        END $$;

        -- A superuser may upgrade a fence whose commands run as another role.
        DO $$
        DECLARE
            part text;
        BEGIN
            FOREACH part IN ARRAY ARRAY['SEQUENCE holdfast.fail_open_region', 'SEQUENCE holdfast.fail_open_timeline',
                'FUNCTION holdfast.timeline', 'FUNCTION holdfast.record_fail_open', 'FUNCTION holdfast.confirm_stopped']
            LOOP
                EXECUTE format('ALTER %s OWNER TO %s', part, (SELECT proowner::regrole FROM pg_proc WHERE oid = 'holdfast.permit'::regproc));
            END LOOP;
        END $$;
        """

    private static let ownRegion: String = "abs(hashtext(nullif(current_setting('holdfast.region', true), ''))::bigint)"
    /// NULL in the fence of an earlier release.
    private static let recordedRegion: String = "pg_sequence_last_value(to_regclass('holdfast.fail_open_region'))"
    private static let recordedTimeline: String = "pg_sequence_last_value(to_regclass('holdfast.fail_open_timeline'))"
}

extension TableFenceSetup {
    /// Records an operator's statement that the region's former primaries have stopped or restarted.
    ///
    /// - Returns: whether any was awaiting that.
    /// - Throws: why nothing was recorded.
    package func confirmFormerPrimariesStopped() throws(PostgresFailure) -> Bool {
        guard try !standing().isStandby else {
            throw PostgresFailure(.unfit, "this server is a standby: run this in the active region")
        }
        let connection = try PostgresConnection(place, until: .now + Self.timeLimit)
        let statement: String = "SET LOCAL synchronous_commit = local; SELECT holdfast.confirm_stopped() AS awaited"
        do throws(PostgresFailure) {
            return try connection.ask("\(TableFenceScript.start()); \(statement)").first?.flag("awaited") == true
        } catch {
            guard error.missesFence else { throw error }
            throw PostgresFailure(error.kind, "\(error.message): run holdfast-agent fence install first")
        }
    }
}
