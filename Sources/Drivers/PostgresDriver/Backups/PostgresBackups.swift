import AgentFile
import AgentState
import Domain
import Driver
import HTTP
import Host
import Ports

/// Backups of a self-hosted PostgreSQL: base backups with WAL or dumps in a directory or a bucket, or a pgBackRest repository.
package struct PostgresBackups: BackupDriver {
    let name: BackupName
    let source: any BackupSource
    /// The pattern that entries must match.
    let names: String?
    let definition: RestoreDefinition?
    /// The database that a switch replaces.
    let replaced: (name: DatabaseName, definition: DatabaseDefinition)?
    let environment: [String: String]
    private let dumps: DumpCatalog?
    private let clock = SystemTime()

    /// Backups in a directory or a bucket. `environment` may contain the connection strings of the replaced database.
    package init(
        _ definition: BackupDefinition,
        named name: BackupName,
        over web: WebClient,
        replacing replaced: (name: DatabaseName, definition: DatabaseDefinition)? = nil,
        environment: [String: String] = [:]
    ) {
        let store = definition.makeStore(over: web)
        source = store
        dumps = DumpCatalog(store)
        names = definition.names
        self.definition = definition.restore
        (self.name, self.replaced, self.environment) = (name, replaced, environment)
    }

    /// Backups in a pgBackRest repository.
    package init(
        _ definition: PgBackRestDefinition,
        restore: RestoreDefinition?,
        named name: BackupName,
        replacing replaced: (name: DatabaseName, definition: DatabaseDefinition)? = nil,
        environment: [String: String] = [:]
    ) {
        source = PgBackRestRepository(definition: definition, user: restore?.owner ?? "postgres")
        dumps = nil
        names = nil
        self.definition = restore
        (self.name, self.replaced, self.environment) = (name, replaced, environment)
    }

    package func judge(by limits: BackupLimits, within limit: Duration) async -> Result<BackupJudgement, BackupFault> {
        // What is not known by then is left to the next check.
        let (now, deadline) = (clock.wall, clock.instant + limit * 0.75)
        var inventory: BackupInventory
        do throws(BackupFault) { inventory = try await source.scan(at: now, within: limit).get() } catch {
            return .failure(error)
        }
        // Files that the agent can only list are still judged by their age and size.
        _ = await dumps?.inspect(&inventory, until: deadline)
        inventory.isRestoredByAgent = definition != nil
        var problems = inventory.problems(by: limits, at: now)
        if let definition, let newest = inventory.whole.last, newest.version != nil, clock.instant < deadline {
            let programs = OwnerPrograms(user: definition.owner, limit: deadline - clock.instant)
            let version = await programs.version(in: definition.programsPath)
            if let version, let problem = newest.mismatch(with: version, of: name) { problems.append(problem) }
        }
        return .success(
            BackupJudgement(
                problems: problems,
                summary: inventory.summary(at: now),
                figures: inventory.figures(at: now),
                points: inventory.points(archivedWithin: source.archivingDelay)
            )
        )
    }

    package var restoreDefect: String? { nil }

    package func testRestore(
        queries: [String],
        noting _: AgentDirectories,
        print: @escaping @Sendable (String) -> Void
    ) async throws(PortError) {
        try await BackupTest(backups: self, queries: queries, print: print).run()
    }

    /// The backups, with every dump recognised.
    func inventory() async throws(PortError) -> BackupInventory {
        var inventory = try await scan(within: CommandLimits.day)
        let fault = await dumps?.inspect(&inventory, until: clock.instant + CommandLimits.day)
        if let fault { throw PortError(.rejected, fault.message) }
        return inventory
    }

    func scan(within limit: Duration) async throws(PortError) -> BackupInventory {
        do throws(BackupFault) { return try await source.scan(at: clock.wall, within: limit).get() } catch {
            throw PortError(.rejected, error.message)
        }
    }

    /// The least disk space that its restore needs. Fetched files are there twice.
    func space(for backup: Backup) -> Int64 { source is BucketBackups ? backup.bytes * 2 : backup.bytes }

    func requireDefinition() throws(PortError) -> RestoreDefinition {
        if let definition { return definition }
        let remedy = "set backups.\(name).restore.scratch to a directory for test restores"
        throw PortError(.rejected, "backups.\(name).restore is missing: \(remedy)")
    }

    func requireScratch() async throws(PortError) {
        let definition = try requireDefinition()
        guard Account(name: definition.owner) != nil else {
            throw PortError(
                .rejected,
                "there is no user \(definition.owner) on this host: install the PostgreSQL server, or set backups.\(name).restore.user"
            )
        }
        let (path, owner) = (definition.scratchPath, OwnerPrograms(user: definition.owner))
        guard definition.scratch != nil else {
            // Any user could have taken the name.
            let script: String = #"mkdir -p -m 700 "$1" && test ! -L "$1" && test -O "$1""#
            let (end, _) = await owner.end(of: ["sh", "-c", script, "sh", path])
            guard end == .exited(1) else { return }
            throw PortError(
                .rejected,
                "\(path) is not a directory of \(definition.owner): remove it, or set backups.\(name).restore.scratch"
            )
        }
        guard await owner.end(of: ["test", "-d", path, "-a", "-w", path]).0 == .exited(1) else { return }
        let message = "\(path) is not a directory that \(definition.owner) may write to; create one"
        throw PortError(.rejected, "backups.\(name).restore.scratch: \(message)")
    }
}

extension Backup {
    /// Why programs of that major version cannot restore it. Only a dump can be loaded into a newer one.
    func mismatch(with programs: Int, of backups: BackupName) -> String? {
        guard let version, dump == nil ? version != programs : version > programs else { return nil }
        let remedy = "install \(version), and name its programs there"
        return
            "\(name) was made by PostgreSQL \(version), and backups.\(backups).restore.programs has \(programs): \(remedy)"
    }
}
