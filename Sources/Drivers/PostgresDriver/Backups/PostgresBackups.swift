import AgentFile
import BackupStorage
import ConfigurationFile
import Domain
import Driver
import HTTP
import Host
import Ports
import Synchronization

/// Backups of a self-hosted PostgreSQL: base backups with WAL or dumps in a directory or a bucket, or a pgBackRest repository.
package struct PostgresBackups: BackupDriver {
    /// What the last listing has found. An inspection or a restore uses the same backups and WAL as the selection.
    private final class Memory: Sendable {
        let inventory: Mutex<BackupInventory?> = Mutex(nil)
        /// The major version of `restore.programs`.
        let programs: Mutex<Int?> = Mutex(nil)
    }

    package let name: BackupName
    let source: any BackupSource
    let definition: RestoreDefinition?
    /// The database that a switch replaces.
    let replaced: ConfiguredDatabase?
    let environment: [String: String]
    private let take: TakeDefinition?
    private let memory = Memory()
    private let clock = SystemTime()

    package init(
        _ definition: BackupDefinition,
        named name: BackupName,
        over web: WebClient,
        replacing replaced: ConfiguredDatabase? = nil,
        environment: [String: String] = [:]
    ) {
        self.definition = definition.restore
        (self.name, self.replaced, self.environment) = (name, replaced, environment)
        take = definition.take
        if let repository = definition.pgbackrest {
            let user: String = definition.restore?.owner ?? "postgres"
            source = PgBackRestRepository(definition: repository, user: user, number: repository.repository)
        } else if let repository = definition.ownRepository {
            source = TakenDumps(name: name, restic: Restic(repository))
        } else {
            source = StoredBackups(definition, in: definition.store ?? .directory(""), named: name, over: web)
        }
    }

    package var taker: (any BackupTaker)? {
        if let take, let repository = source as? PgBackRestRepository {
            return PgBackRestTaker(take, of: self, into: repository)
        }
        guard let take, let dumps = source as? TakenDumps else { return nil }
        return ResticTaker(take, named: name, of: DumpSource(backups: self), into: dumps.restic)
    }

    package func list(_ request: ListingRequest) async throws(PortError) -> BackupListing {
        let deadline: Instant = clock.instant + request.limit
        async let live: Lineage? = Lineage(of: replaced?.definition, within: min(request.limit, Self.maxControlTime))
        async let version: Int? = request.isForCheck ? programsVersion(within: request.limit) : nil
        let archiving: PgBackRestArchiving = await PgBackRestArchiving(of: self, for: request)
        var inventory: BackupInventory = try await archiving.scan(by: scan)
        inventory.trace(live: await live, recorded: Lineage(recorded: request.lineage))
        memory.inventory.withLock { [inventory] in $0 = inventory }
        if request.isForCheck {
            let found: Int? = await version
            memory.programs.withLock { $0 = found }
        }
        var listing: BackupListing = inventory.listing(of: inventory.backups.map { facts(of: $0, in: inventory) })
        listing.notes = inventory.notes.map { "backups \(name): \($0)" }
        archiving.review(inventory, into: &listing)
        if request.isForCheck, inventory.backups.last?.log != nil, await live != nil, clock.instant < deadline,
            let server = try? production(within: min((deadline - clock.instant) / 2, Self.maxControlTime)),
            let table = await server.unloggedTable
        {
            let remedy: String = "to keep their rows, use ALTER TABLE … SET LOGGED"
            listing.notes.append("backups \(name): unlogged tables such as \(table) are restored empty; \(remedy)")
        }
        if request.isForCheck, let dump = inventory.backups.last(where: { $0.dump != nil }), await live == nil,
            clock.instant < deadline, let access = restoredAccess(within: (deadline - clock.instant) / 4)
        {
            listing.notes += await access.forecast(for: dump).map { "backups \(name): \($0)" }
        }
        // The standby region's check, which gates a failover, must not depend on the region that is failing.
        if request.isForCheck, let repository = source as? PgBackRestRepository, let primary = await live,
            primary.witness == .runningPrimary
        {
            let check = PgBackRestCopyCheck(name: name, own: inventory, primary: primary, maxLoss: request.maxLoss)
            for copy in repository.copies {
                await check.review(copy, within: (deadline - clock.instant) / 3, into: &listing)
            }
        }
        listing.subject = definition?.database
        guard let stored else { return listing }
        if definition != nil { listing.filterSetting = "backups.\(name).names" }
        if !request.isForCheck {
            let cause: String? = stored.definition.names.flatMap {
                inventory.backups.isEmpty ? ": no entry matches \($0)" : nil
            }
            listing.absence = "there is no complete backup in \(source.description)\(cause ?? "")"
        } else if !stored.store.isLocal {
            listing.location = await DedicatedThread.run { stored.store.location(seenFrom: "/") }
        } else if let data = replaced?.definition.server?.data.path, await live != nil {
            listing.location = await DedicatedThread.run { stored.store.location(seenFrom: data) }
        }
        return listing
    }

    private func programsVersion(within limit: Duration) async -> Int? {
        guard let definition else { return nil }
        return await OwnerPrograms(user: definition.owner, limit: limit).version(in: definition.programsPath)
    }

    package func inspect(_ backup: BackupFacts, checksRepository _: Bool) async throws(PortError) -> BackupFacts {
        facts(of: try await inspected(backup.name), in: try await listedInventory())
    }

    func inspected(_ name: String) async throws(PortError) -> Backup {
        guard let backup = try await listedInventory().backups.last(where: { $0.name == name }) else {
            throw PortError(.rejected, "\(name) is no longer in \(source.description): choose another backup")
        }
        guard backup.condition == .unread, let stored else { return backup }
        return await stored.inspect(backup)
    }

    func listedInventory() async throws(PortError) -> BackupInventory {
        if let inventory = memory.inventory.withLock({ $0 }) { return inventory }
        _ = try await list(ListingRequest())
        return try await listedInventory()
    }

    /// Whether restores start from dumps, by the listing alone; `nil` if it is empty, mixed or unavailable.
    func hasDumps(within limit: Duration) async -> Bool? {
        guard let stored else { return source is TakenDumps }
        let listed: [Backup] = (try? await stored.scanner.scan(at: clock.wall, within: limit))?.backups ?? []
        let complete: [Backup] = listed.filter { $0.condition == .unread }
        guard let newest = complete.max() else { return nil }
        return newest.log != nil ? false : complete.contains { $0.log != nil } ? nil : true
    }

    /// The newest timeline in the WAL archive now; 0 if there is none.
    func archivedTimeline() async throws(PortError) -> Int {
        try await rejecting { try await scan(within: .seconds(120)).wal?.newestTimeline ?? 0 }
    }

    private func scan(within limit: Duration) async throws(PortError) -> BackupInventory {
        do throws(BackupFault) {
            return try await source.scan(within: limit)
        } catch {
            throw PortError(error.isOurs ? .unavailable : .damaged, error.message)
        }
    }

    private func facts(of backup: Backup, in inventory: BackupInventory) -> BackupFacts {
        var facts: BackupFacts = inventory.facts(of: backup, archivedWithin: source.archivingDelay)
        facts.space = UInt64(clamping: space(for: backup))
        facts.problem =
            facts.problem
            ?? memory.programs.withLock { $0 }.flatMap {
                backup.mismatch(with: $0, of: name, replacing: replaced?.name)
            }
        guard let own = backup.dump?.database, let wanted = definition?.database else { return facts }
        if own == wanted {
            facts.origin = .production
        } else if wanted != "postgres" {
            // Every cluster has that one, so the setting may only say where queries run.
            facts.origin = .other("it is a dump of \(own), and backups.\(name).restore.database is \(wanted)")
        }
        return facts
    }

    /// Whether the agent only verifies the checksums.
    var isOpaque: Bool { definition == nil }

    /// The data directory of production, or the name of a hosted database.
    var serverPlace: String { replaced?.definition.server?.data.path ?? replaced?.name.rawValue ?? "" }

    private var stored: StoredBackups? { source as? StoredBackups }

    /// The least disk space that its restore needs. Fetched files are there twice.
    func space(for backup: Backup) -> Int64 {
        stored?.store.isLocal == false || source is TakenDumps ? backup.bytes * 2 : backup.bytes
    }

    /// The disk of production may be what has failed.
    private static let maxControlTime: Duration = .seconds(15)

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
            let (end, _) = await owner.end(ofScript: script, path)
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
    func mismatch(with programs: Int, of backups: BackupName, replacing server: DatabaseName?) -> String? {
        guard let version, dump == nil ? version != programs : version > programs else { return nil }
        var remedy: String = "install \(version), and name its programs there"
        if let server {
            let job: String = dump == nil ? "take a new backup" : "make the dumps with pg_dump \(programs)"
            remedy =
                "\(job); this one can only replace a server of \(version), with its programs there and in databases.\(server)"
        }
        return
            "\(name) was made by PostgreSQL \(version), and backups.\(backups).restore.programs has \(programs): \(remedy)"
    }
}
