import Domain

// Scripts for psql, for servers whose superuser logs in only by the Unix socket, as under CloudNativePG.
extension TableFenceSetup {
    /// Installs or upgrades the fence while its agents are running. A new fence that they do not open is removed again.
    ///
    /// - Parameters:
    ///   - application: whose lease permits writes.
    ///   - role: the agents' role.
    /// - Returns: a script for the superuser on the primary.
    package static func installationScript(for application: ApplicationID, operatedBy role: String) -> String {
        #"""
        -- Installs or upgrades the fence of \#(application). It is safe to run again.
        \#(opening(for: application))
        \#(failing(if: "(SELECT prepared IS NOT NULL FROM (\(obstacles)) o)", "the fence does not support prepared transactions: end them, and set max_prepared_transactions to 0"))
        SELECT to_regclass('holdfast.lease_end') IS NULL AS is_new \gset
        BEGIN;
        \#(TableFenceScript.installation(for: application, operatedBy: role));
        \#(TableFenceScript.eventTriggers);
        COMMIT;
        \set ON_ERROR_STOP off
        \#(guarding)
        \set ON_ERROR_STOP on
        DO $$
        BEGIN
            FOR attempt IN 1..300 LOOP
                EXIT WHEN \#(isHeldOpen);
                PERFORM pg_sleep(0.1);
            END LOOP;
        END $$;
        SELECT :'is_new' AND NOT (\#(isHeldOpen)) AS has_failed \gset
        \if :has_failed
        \#(dropping)
        \#(failing(if: "true", "no agent opened the fence within 30 s, so it was removed again: see holdfast check and holdfast agents"))
        \endif
        \#(failing(if: "EXISTS (SELECT FROM (\(tables)) t WHERE NOT always)", "some tables were busy, and lack the fence: run this again"))
        \#(failing(if: "NOT (\(isHeldOpen))", "the fence is installed, but no agent holds it open: see holdfast status"))
        \echo the fence is installed, and the agents hold it open
        \if :is_new
        -- They probe every 10 s, and the controllers refuse a plan until then.
        \echo waiting 15 s for the agents in the standby to find it
        SELECT pg_sleep(15);
        \endif

        """#
    }

    /// Removes the fence, but only while it is open without a lease, so that no move can be under way.
    package static func removalScript(for application: ApplicationID) -> String {
        #"""
        -- Removes the fence of \#(application). Pause the application first.
        \#(opening(for: application))
        SELECT to_regclass('holdfast.lease_end') IS NOT NULL AS is_installed \gset
        \if :is_installed
        \#(failing(if: "NOT holdfast.is_permitted()", "the fence is closed, so two regions could accept writes without it: run this in the active region"))
        \#(failing(if: "pg_sequence_last_value('holdfast.lease_end') < \(TableFence.never)", "\(application) could still fail over: run holdfast pause first"))
        \#(dropping)
        \endif
        \echo the fence is removed

        """#
    }

    private static func opening(for application: ApplicationID) -> String {
        #"""
        \set ON_ERROR_STOP on
        \set QUIET on
        \set VERBOSITY terse
        \o /dev/null
        SET client_min_messages = warning;
        SET search_path = pg_catalog, pg_temp;
        SET statement_timeout = 0;
        SET lock_timeout = '2s';
        SET \#(TableFenceScript.exemption);
        \#(failing(if: "pg_is_in_recovery()", "this server is a standby: run this in the active region"))
        \#(failing(if: "(SELECT application FROM (\(obstacles)) o) <> \(application.rawValue.sqlLiteral)", "this database has the fence of another application: check its name"))
        """#
    }

    private static let guarding: String =
        #"SELECT format('SELECT holdfast.guard(%L)', name) FROM (\#(tables)) t WHERE NOT always \gexec"#

    private static let isHeldOpen: String =
        "pg_sequence_last_value('holdfast.lease_server') IS NOT NULL AND holdfast.is_permitted()"

    /// One table at a time, as in ``removeGradually()``. The last statement tries the busy ones again.
    private static let dropping: String = #"""
        SET \#(TableFenceScript.exemption);
        \set ON_ERROR_STOP off
        SELECT format('DROP TRIGGER holdfast_lease ON %s', tgrelid::regclass) FROM pg_trigger WHERE tgname = 'holdfast_lease' \gexec
        \set ON_ERROR_STOP on
        SET lock_timeout = '10s';
        DROP SCHEMA holdfast CASCADE;
        """#

    private static func failing(if condition: String, _ message: String) -> String {
        "DO $$ BEGIN IF \(condition) THEN RAISE \(message.sqlLiteral); END IF; END $$;"
    }
}

// For a restored database that is not in production yet.
extension TableFenceSetup {
    /// Ends its permission.
    package static let expiry: String = "SELECT setval('holdfast.lease_end', 1);"

    /// Permits writes until an agent gives its first command.
    package static let release: String = "SELECT setval('holdfast.lease_holder', \(TableFenceScript.nobody));"

    /// Puts all tables behind the fence in the schema `holdfast`.
    package static let coverageScript: String = #"""
        \o /dev/null
        SET \#(TableFenceScript.exemption);
        BEGIN; \#(TableFenceScript.start()); \#(TableFenceScript.eventTriggers); COMMIT;
        \#(guarding)
        """#

    /// Removes the fence, even a closed one.
    package static let unconditionalRemovalScript: String = #"""
        \#(dropping)
        SELECT format('ALTER DATABASE %I RESET \#(TableFenceScript.marker)', current_database()) \gexec
        """#
}
