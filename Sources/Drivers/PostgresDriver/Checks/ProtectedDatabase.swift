import AgentFile
import Domain
import Driver
import Host
import Ports
import PostgreSQL

/// A PostgreSQL database whose backups Holdfast takes. Checks of its server log in to another one, and pass without it.
///
/// Its absence is a symptom and a finding, not a failed check. Those count only in the active region, start no failover
/// to a standby that has replayed the drop, and refuse no restore.
package struct ProtectedDatabase: BackupSubject {
    package let backups: BackupName
    private let server: ConfiguredDatabase
    private let name: String

    /// `nil` for any other backups.
    package init?(
        of backup: BackupDefinition,
        named backups: BackupName,
        among databases: [DatabaseName: DatabaseDefinition],
        environment: [String: String]
    ) {
        guard backup.take != nil, let name = backup.restore?.database, let replaced = backup.restore?.replaces,
            let definition = databases[replaced]
        else { return nil }
        self.backups = backups
        self.name = name
        server = ConfiguredDatabase(definition, named: replaced, environment: environment)
    }

    package var serverName: DatabaseName { server.name }

    package func symptom() async -> Symptom? {
        guard await isMissing() else { return nil }
        return Symptom(.database(server.name), .outage, summary: "\(name) does not exist", evidence: [remedy])
    }

    package func finding(of check: CheckID) async -> RecoveryFinding? {
        guard await isMissing() else { return nil }
        let evidence: String = "the database \(name) does not exist in \(server.name), so it cannot be backed up"
        return RecoveryFinding(.backupsFailing, check.rawValue, evidence, remedy: remedy)
    }

    private var remedy: String { "restore it, or correct backups.\(backups).restore.database" }

    /// Only a primary's answer counts. A server that gives none is reported by its own checks.
    private func isMissing() async -> Bool {
        guard let place = try? server.place() else { return false }
        return await DedicatedThread.run { isMissing(at: place) }
    }

    private func isMissing(at place: String) -> Bool {
        let literal: String = name.escaping(["\\": "\\\\", "'": "''"])
        // An interrupted DROP DATABASE leaves an invalid row, whose connection limit is -2.
        let query: String = """
            SELECT 'missing' WHERE NOT pg_catalog.pg_is_in_recovery()
                AND NOT EXISTS (SELECT FROM pg_catalog.pg_database WHERE datname = E'\(literal)' AND datconnlimit <> -2)
            """
        do throws(PostgresFailure) {
            return try ServerState.answer(to: query, by: place, within: Self.timeout) != nil
        } catch {
            guard error.kind == Self.unknownDatabase else { return false }
        }
        // The login of a hosted server usually names the protected database itself.
        do throws(PostgresFailure) {
            let own: String = try ConnectionString(place).using(database: name).text
            _ = try ServerState.start(of: own, within: Self.timeout)
            return false
        } catch {
            return error.kind == Self.unknownDatabase
        }
    }

    private static let unknownDatabase: PostgresFailure.Kind = .refused(state: "3D000")
    /// The other symptoms of a server that hangs wait for this.
    private static let timeout: Duration = .seconds(2)
}
