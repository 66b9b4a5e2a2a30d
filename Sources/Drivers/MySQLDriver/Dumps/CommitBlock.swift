import Domain
import Host
import Ports

/// Stops all commits for an instant, in which several sessions can take the same snapshot. The dump program cannot
/// adopt that of another session.
///
/// The server itself ends the block after ``limit``, also while it is still being requested, and whatever becomes of this
/// process: a second session sleeps for that long, and then kills those that have the locks.
struct CommitBlock {
    let server: MySQLServer
    /// Tables without snapshots. The caller's session gets a lock on them, which outlasts the block.
    let tables: [ContentSurvey.Table]
    /// Otherwise it only locks those tables, within the same limit.
    let stopsCommits: Bool

    /// Runs `work` in the block.
    ///
    /// - Throws: if the block could not be had, or has ended before the work.
    func hold(lockingTablesIn holder: MySQLSession?, _ work: () async throws(PortError) -> Void) async throws(PortError)
    {
        try await MySQLSession.open(on: server) { blocker async throws(PortError) in
            try await MySQLSession.open(on: server) { watchdog async throws(PortError) in
                let kills: String = [blocker, holder].compactMap { $0.map { "KILL \($0.id)" } }.joined(separator: "; ")
                await watchdog.send(Self.atOnce("DO SLEEP(\(Self.limit)); \(kills)"))
                if server.flavor.isMariaDB {
                    try await blockMariaDB(in: blocker, holder)
                } else {
                    try await blockMySQL(in: blocker, holder)
                }
                try await work()
                let end: String = server.flavor.isMariaDB && stopsCommits ? "BACKUP STAGE END" : "UNLOCK TABLES"
                try await blocker.rows(Self.atOnce("KILL \(watchdog.id); \(end)"))
            }
        }
    }

    /// A blocked write keeps its table from being locked, so the tables come first. Waiting for one while holding another
    /// could make a transaction the victim of a deadlock.
    private func blockMariaDB(in blocker: MySQLSession, _ holder: MySQLSession?) async throws(PortError) {
        if let holder {
            let names: String = tables.map(\.path).joined(separator: ", ")
            let locking: String = "SET lock_wait_timeout = 0; FLUSH TABLES \(names) FOR EXPORT;"
            try await poll { () async throws(PortError) in try await holder.answer(to: locking).error == nil }
        }
        if stopsCommits { try await blocker.rows("BACKUP STAGE START; BACKUP STAGE BLOCK_COMMIT;") }
    }

    /// MySQL's only block flushes all tables. One that a query is reading then stays closed to everybody until that query
    /// ends, even if the block gives way. So it is requested only in an instant in which no table is in use.
    private func blockMySQL(in blocker: MySQLSession, _ holder: MySQLSession?) async throws(PortError) {
        let blocking: String = Self.atOnce(
            """
            SHOW OPEN TABLES WHERE In_use > 0; SET @idle = FOUND_ROWS() = 0;
            SET @block = IF(@idle, 'FLUSH TABLES WITH READ LOCK', 'DO 0'); PREPARE block FROM @block; EXECUTE block;
            SELECT '=', @idle
            """
        )
        if stopsCommits {
            try await poll { () async throws(PortError) in try await blocker.rows(blocking).last == ["1"] }
        }
        try await holder?.rows("LOCK TABLES \(tables.map { "\($0.path) READ" }.joined(separator: ", "));")
    }

    /// Leaves the greater part of the limit for the block itself.
    private func poll(until succeeds: () async throws(PortError) -> Bool) async throws(PortError) {
        let deadline: Instant = SystemTime().instant + .seconds(Self.limit / 3)
        while try await !succeeds() {
            guard SystemTime().instant < deadline else { throw server.place.refusal("its tables are always in use") }
        }
    }

    /// The server receives these statements together, and runs them without the client.
    private static func atOnce(_ statements: String) -> String { "DELIMITER //\n\(statements)//\nDELIMITER ;" }

    /// In seconds. No write may wait for a whole one (safety contract, 3.16).
    private static let limit: Double = 0.6
}
