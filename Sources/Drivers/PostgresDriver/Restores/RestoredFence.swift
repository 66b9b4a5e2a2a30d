import AgentState
import Driver
import Glibc
import Ports
import PostgreSQL

/// Gives restored databases the table fence of their destination. The one in a backup refuses writes until an agent opens it.
///
/// | The replaced database | The restored one |
/// | --- | --- |
/// | has a fence | gets it, closed until the agent's next renewal |
/// | has tables, and no fence | has none |
/// | is lost or empty | keeps the backup's: closed if an agent runs on this host, otherwise as if just installed |
enum RestoredFence {
    /// Adapts the fences that the backup has brought.
    static func adapt(in copy: SuperuserSession, to backups: PostgresBackups, _ context: StepContext)
        async throws(PortError)
    {
        for database in try await copy.openDatabases() {
            try await adapt(copy.using(database), replacing: database, to: backups, context)
        }
    }

    /// The same for one database, which may have a temporary name.
    static func adapt(
        _ restored: SuperuserSession,
        replacing database: String,
        to backups: PostgresBackups,
        _ context: StepContext
    )
        async throws(PortError)
    {
        // A damaged database must not prevent the recovery of the others.
        guard (try? await restored.holds(isInstalled)) == true else { return }
        let isMove: Bool = context.origin?.isInPlace == false
        let hasAgent: Bool = isMove || access(context.directories.fencesFile(atBoot: true), F_OK) == 0
        // In the target of a move, the local data is stale.
        let live: SuperuserSession? = isMove ? nil : await backups.workingSession()?.using(database)
        let isFenced: Bool? = try? await live?.holds(isInstalled)
        if isFenced == false, (try? await live?.hasTables) == true {
            context.print("\(database) has no fence in production: removing the backup's")
            try await restored.run(removal)
        } else if isFenced == true || hasAgent {
            try await restored.run(closing)
        } else {
            context.print("no agent runs on this host: opening the fence in \(database) until one does")
            try await restored.run("\(writable) \(TableFenceSetup.release)")
        }
    }

    /// Replaces the fence of a loaded database with that of the database that it is to replace, if that has one.
    static func transfer(from live: SuperuserSession, to loaded: SuperuserSession) async throws(PortError) {
        guard try await live.holds(isInstalled) else { return }
        // An interrupted transfer may have left a part of it.
        if try await loaded.holds("to_regnamespace('holdfast') IS NOT NULL") { try await loaded.run(removal) }
        try await loaded.run(outputOf: [
            "\(live.programs)/pg_dump", "-w", "--schema=holdfast", "--no-tablespaces", "--no-publications",
            "--lock-wait-timeout=60000", "--dbname=\(live.connection(to: live.database))",
        ])
        try await loaded.run("\(closing)\n\(TableFenceSetup.coverageScript)")
    }

    static func remove(from restored: SuperuserSession) async throws(PortError) {
        if try await restored.holds(isInstalled) { try await restored.run(removal) }
    }

    private static let isInstalled: String = "to_regclass('holdfast.lease_holder') IS NOT NULL"
    private static let writable: String = "SET default_transaction_read_only = off;"
    /// A permission without a deadline would still be valid on the server that made the dump.
    private static let closing: String = "\(writable) \(TableFenceSetup.expiry)"
    private static let removal: String = "\(writable)\n\(TableFenceSetup.unconditionalRemovalScript)"
}
