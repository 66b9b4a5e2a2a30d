import Glibc

// Removing the fence from a database that is under load.
extension TableFenceSetup {
    /// Whether the server is a standby, and whether this role may drop the fence.
    package func standing() throws(PostgresFailure) -> (isStandby: Bool, isOwner: Bool) {
        let query: String = """
            SELECT pg_is_in_recovery() AS standby,
                NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = 'holdfast' AND NOT pg_has_role(nspowner, 'USAGE')) AS owner
            """
        let row: PostgresRow? = try PostgresConnection(place, until: .now + Self.timeLimit).ask(query).first
        return (row?.flag("standby") == true, row?.flag("owner") == true)
    }

    /// Like ``remove()``, but locks one table at a time. Locking all at once deadlocks with transactions that use
    /// several tables, and PostgreSQL may then abort the application's.
    package func removeGradually() throws(PostgresFailure) {
        let connection = try PostgresConnection(place, until: .now + .seconds(600))
        let query: String = "SELECT tgrelid::regclass::text AS name FROM pg_trigger WHERE tgname = 'holdfast_lease'"
        for table in try connection.ask(query).compactMap({ $0.text("name") }) {
            try dropTrigger(of: table, on: connection)
        }
        try remove()
    }

    private func dropTrigger(of table: String, on connection: PostgresConnection) throws(PostgresFailure) {
        // Clients queue behind a waiting lock, so it gives up soon, and lets them catch up.
        let statement: String = "SET LOCAL lock_timeout = '200ms'; DROP TRIGGER IF EXISTS holdfast_lease ON \(table)"
        for _ in 0..<Self.maxLockAttempts {
            do throws(PostgresFailure) {
                _ = try connection.ask("\(TableFenceScript.start()); \(statement)")
                return
            } catch {
                guard error.kind == .refused(state: "55P03") else { throw error }
                sleep(1)
            }
        }
        throw PostgresFailure(
            .unfit,
            "a long transaction, dump or vacuum is using \(table): try again when it has ended"
        )
    }

    /// About a minute.
    private static let maxLockAttempts: Int = 50
}
