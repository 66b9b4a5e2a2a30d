import AgentFile
import Domain
import Driver
import FoundationEssentials
import Host
import Ports

/// Takes backups with pgBackRest.
///
/// It cannot copy a backup, so each repository gets its own, with another label and time. Retention judges those in the
/// set's own repository. The others are named `repo2/LABEL`, and are kept as dependencies of their neighbours in time.
struct PgBackRestTaker: BackupTaker {
    private typealias Annotation = PgBackRestBackup.Annotation

    /// How pgBackRest reaches the server in `restore.replaces`, and that server's time.
    private struct Target {
        let options: [String]
        let environment: [String: String]
        let now: Timestamp
    }

    let definition: TakeDefinition
    private let driver: PostgresBackups
    private let own: PgBackRestRepository
    private let copies: [PgBackRestRepository]

    init(_ definition: TakeDefinition, of driver: PostgresBackups, into own: PgBackRestRepository) {
        (self.definition, self.driver, self.own) = (definition, driver, own)
        copies = own.copies
    }

    var places: [String] {
        let repositories: [String] = ([own] + copies).map { "repo\($0.number) of \($0.definition.stanza)" }
        return [driver.serverPlace, own.definition.config?.path ?? ""] + repositories
    }

    var checkedRepository: Restic? { nil }
    var checkedCopies: [Restic] { [] }

    func isOffSite() async -> Bool? {
        guard let settings = try? await PgBackRestSettings.read(for: own) else { return nil }
        let numbers: [Int] = ([own] + copies).map(\.number)
        let places: [BackupListing.Location?] = await DedicatedThread.run { numbers.map { settings.location(of: $0) } }
        return places.contains(.remote) ? true : places.contains(nil) ? nil : false
    }

    func storages() async -> [RepositoryStorage] {
        guard let settings = try? await PgBackRestSettings.read(for: own, withStorage: true) else { return [] }
        return ([own] + copies).map { settings.storage(of: $0.number, stanza: own.definition.stanza) }
    }

    func isStandby() async throws(PortError) -> Bool { try await server().session().holds("pg_is_in_recovery()") }

    func createRepositories(_: StepContext) async throws(PortError) {
        let target: Target = try await provenTarget()
        try await own.run("stanza-create", target.options, environment: target.environment)
    }

    // MARK: Taking

    func take(as author: BackupAuthor, _ context: StepContext, confirm: BackupTaker.Confirmation)
        async throws(PortError) -> String
    {
        // A drill may have found the last full backup damaged.
        let catalog: BackupCatalog? = try? await BackupSet(driver, in: context.directories).catalog()
        let usable: [String]? = catalog?.points.map(\.backup)
        let present: [PgBackRestBackup] = try await own.backups()
        let label: String = try await backUp(into: own, after: present, usable: usable)
        try await attachPlan(to: label, context)
        try confirm()
        try await sign(label, in: own, as: author)
        try await verifyBase(of: label, in: own)
        try await requireRetained(present, in: own)
        return label
    }

    func copy(as author: BackupAuthor, _ context: StepContext) async throws(PortError) {
        guard !copies.isEmpty, let newest = try await own.backups().last(where: isComplete) else { return }
        var failures: [String] = []
        for repository in copies {
            do throws(PortError) {
                let present: [PgBackRestBackup] = try await repository.backups(within: Self.copyListingLimit)
                if present.contains(where: { isComplete($0) && $0.start > newest.start }) { continue }
                let label: String = try await backUp(into: repository, after: present, usable: nil)
                // Before it is signed, so that a retry takes another.
                try await verifyBase(of: label, in: repository)
                if let interruption = context.interruption { throw interruption }
                try await sign(label, in: repository, as: author)
                context.print("took \(name(of: label, in: repository))")
                try await requireRetained(present, in: repository)
            } catch {
                failures.append("the copy to repo\(repository.number) failed: \(error.message)")
            }
        }
        if !failures.isEmpty { throw PortError(.unavailable, failures.joined(separator: "; ")) }
    }

    func markVerified(_ backup: String) async throws(PortError) {
        let all: [PgBackRestBackup] = try await own.backups()
        guard all.contains(where: { $0.label == backup && isComplete($0) && $0[.verified] == nil }) else { return }
        try await own.run("annotate", ["--set=\(backup)", Annotation.verified.option("yes")])
    }

    /// pgBackRest takes a differential backup without reading its full backup. Reading that first would delay the
    /// backup that follows a failover.
    private func verifyBase(of label: String, in repository: PgBackRestRepository) async throws(PortError) {
        let full = String(label.prefix { $0 != "_" })
        guard full != label, try await repository.isDamaged(full) else { return }
        try await repository.run("annotate", ["--set=\(full)", Annotation.damaged.option("yes")])
        let remedy: String = "check its storage, and take another backup, which will be a full one"
        throw PortError(
            .unavailable,
            "pgbackrest verify has found damage in \(name(of: full, in: repository)); \(remedy)"
        )
    }

    /// With each backup, pgBackRest forgets those whose files are gone.
    private func requireRetained(_ earlier: [PgBackRestBackup], in repository: PgBackRestRepository)
        async throws(PortError)
    {
        let labels: Set<String> = Set(try await repository.backups().map(\.label))
        let lost: [String] = earlier.filter(isComplete).map(\.label).filter { !labels.contains($0) }
        guard !lost.isEmpty else { return }
        let problem: String =
            "the backup is complete, but repo\(repository.number) has lost \(lost.excerpt(separator: ", "))"
        throw PortError(.unavailable, "\(problem); find what deletes its files, such as a lifecycle rule")
    }

    /// Returns the label. `usable` is `nil` if the repository's recovery points are unknown.
    private func backUp(into repository: PgBackRestRepository, after present: [PgBackRestBackup], usable: [String]?)
        async throws(PortError) -> String
    {
        let target: Target = try await provenTarget()
        var type: String = "full"
        // Another job would expire ours together with its own full backup.
        if let full = present.last(where: { $0.chain.count == 1 }), isComplete(full), full[.damaged] == nil {
            // The margin keeps a run that starts a little early from postponing it.
            let isDue: Bool = target.now - full.start >= own.definition.fullInterval * 0.95
            // A differential backup may have failed to restore because of a file of its full backup.
            let chain: [PgBackRestBackup] = present.filter { $0.chain.first == full.label && isComplete($0) }
            let isSound: Bool = chain.allSatisfy { usable?.contains($0.label) != false }
            if !isDue, isSound { type = "diff" }
        }
        let options: [String] = [
            "--type=\(type)", "--no-expire-auto", "--archive-check", "--reset-backup-standby",
            Annotation.owner.option("\(driver.name)"),
        ]
        do throws(PortError) {
            try await repository.run("backup", options + target.options, environment: target.environment)
        } catch {
            // The history still has a later full backup that was expired. The error's number depends on the version.
            guard type == "diff", error.message.contains("is not later than latest backup label") else { throw error }
            return try await backUp(into: repository, after: present, usable: [])
        }
        let known: Set<String> = Set(present.map(\.label))
        let added: [PgBackRestBackup] = try await repository.backups().filter {
            isOurs($0) && !known.contains($0.label)
        }
        guard added.count == 1 else {
            let problem: String = "repo\(repository.number) has \(added.count) new backups instead of one"
            throw PortError(.unavailable, "\(problem): make sure that no other host writes to it")
        }
        return added[0].label
    }

    /// Also stores the journal. The plan has secrets, so it goes neither into a repository that may be unencrypted, nor onto a command line.
    private func attachPlan(to label: String, _ context: StepContext) async throws(PortError) {
        guard own.definition.config?.path.hasPrefix("\(StoredPlan.pgBackRestDirectory)/") == true,
            let json = context.storedPlan.flatMap(FileManager.default.contents)
        else { return }
        guard json.count <= Self.maxPlanSize else {
            return context.print("warning: the plan is too large for pgBackRest, so holdfast recover will not find it")
        }
        let variable: String = "\(StoredPlan.annotation)=\(json.base64EncodedString())"
        try await own.run("annotate", ["--set=\(label)"], environment: ["PGBACKREST_ANNOTATION": variable])
        guard let journal = context.storedJournal else { return }
        do throws(PortError) { try await own.put(journal, as: StoredJournal.object(of: own.definition.stanza)) } catch {
            context.print("warning: a recovery will find an older journal, or none: \(error.message)")
        }
    }

    /// A variable has at most 128 KiB (execve(2)).
    private static let maxPlanSize: Int = 90_000

    /// Makes it a recovery point.
    private func sign(_ label: String, in repository: PgBackRestRepository, as author: BackupAuthor)
        async throws(PortError)
    {
        let signature: [String] = [
            Annotation.author.option(author.id), Annotation.epoch.option("\(author.epoch)"),
            Annotation.takeovers.option("\(author.takeovers)"),
        ]
        try await repository.run("annotate", ["--set=\(label)"] + signature)
    }

    private func server() throws(PortError) -> ProductionServer {
        if let server = try driver.production() { return server }
        let remedy: String = "name an entry under databases that has a server"
        throw PortError(.rejected, "backups.\(driver.name).restore.replaces: \(remedy)")
    }

    /// The session proves that its socket leads to that server. The options override any variable of pgBackRest.
    private func provenTarget() async throws(PortError) -> Target {
        let production: ProductionServer = try server()
        let session: SuperuserSession = try await production.session()
        let settings: PgBackRestSettings = try await PgBackRestSettings.read(for: own)
        if let excluded = settings.excludedData {
            throw PortError(
                .rejected,
                "\(own.description) has exclude=\(excluded), so its backups would restore corrupt tables: remove that line"
            )
        }
        let path: String = settings.dataDirectory ?? ""
        guard await session.owner.end(of: ["test", path, "-ef", production.files.data]).0 == .exited(0) else {
            let remedy: String =
                "set its pg1-path to \(production.files.data), without pg1-host, in a file that \(own.user) can read"
            throw PortError(.rejected, "\(own.description) is not of \(production.key): \(remedy)")
        }
        // pgBackRest refuses a promoted server until a checkpoint has recorded its timeline, which can take minutes.
        if try await session.holds(Self.lacksCheckpoint) { try await session.run("CHECKPOINT") }
        let answer: [String] = try await session.run("SELECT (extract(epoch FROM now()) * 1000)::bigint")
        guard let now = Int64(answer.last ?? "") else {
            throw PortError(.unavailable, "\(production.key) has not reported its time")
        }
        return Target(
            options: [
                "--pg1-path=\(path)", "--pg1-port=\(session.port)", "--reset-pg1-host", "--reset-pg1-socket-path",
            ],
            environment: ["PGHOST": session.host],
            now: Timestamp(milliseconds: now)
        )
    }

    private static let lacksCheckpoint: String = """
        CASE WHEN NOT pg_is_in_recovery() THEN (pg_control_checkpoint()).timeline_id \
        <> ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int END
        """

    // MARK: Retention

    func inventory() async throws(PortError) -> [TakenBackup] {
        var here: [TakenBackup] = taken(among: try await own.backups(), in: own)
        var elsewhere: [TakenBackup] = []
        for repository in copies {
            let listed: [PgBackRestBackup] = (try? await repository.backups(within: Self.copyListingLimit)) ?? []
            let there: [TakenBackup] = taken(among: listed, in: repository)
            for index in here.indices where here[index].author != nil {
                let start: Timestamp = here[index].start
                // Only the earlier one reaches every time that this backup does.
                let earlier: TakenBackup? = there.last { $0.author != nil && $0.start <= start }
                let later: TakenBackup? = there.first { $0.author != nil && $0.start > start }
                for case let other? in [earlier, later] {
                    here[index].dependencies += [other.name] + other.dependencies
                }
                if later == nil { here[index].isCopied = false }
            }
            elsewhere += there
        }
        return here + elsewhere
    }

    func expire(_ expired: [String], withMaintenance _: Bool, patience _: Duration, _ context: StepContext)
        async throws(PortError) -> Bool
    {
        guard !expired.isEmpty else { return true }
        do throws(PortError) {
            for repository in copies + [own] { try await delete(Set(expired), from: repository, context) }
        } catch {
            if error.code == .rejected { return false }
            throw error
        }
        return true
    }

    private func taken(among all: [PgBackRestBackup], in repository: PgBackRestRepository) -> [TakenBackup] {
        let ours: [PgBackRestBackup] = all.filter(isOurs)
        // Retention does not see other jobs' backups, so the newest of ours, which it always keeps, stands in for them.
        let pinned: [String] = all.filter { !isOurs($0) }.flatMap(\.chain)
        return ours.map { (backup: PgBackRestBackup) -> TakenBackup in
            var entry = TakenBackup(
                name: name(of: backup.label, in: repository),
                start: backup.start,
                author: backup.author
            )
            var needed: [String] = Array(backup.chain.dropLast())
            if backup.label == ours.last?.label { needed += pinned }
            entry.dependencies = needed.map { name(of: $0, in: repository) }
            entry.isListed = repository.number == own.number
            entry.isVerified = backup[.verified] != nil
            return entry
        }
    }

    private func delete(_ names: Set<String>, from repository: PgBackRestRepository, _ context: StepContext)
        async throws(PortError)
    {
        var remaining: [PgBackRestBackup] = try await repository.backups()
        let expired: [PgBackRestBackup] = remaining.filter {
            isOurs($0) && names.contains(name(of: $0.label, in: repository))
        }
        for backup in expired.reversed() {
            if let dependent = remaining.first(where: { $0.chain.dropLast().contains(backup.label) }) {
                throw PortError(
                    .unavailable,
                    "\(name(of: dependent.label, in: repository)) still depends on \(backup.label)"
                )
            }
            let choice: [String] = ["--set=\(backup.label)"]
            // pgBackRest deletes the manifest before it stops listing the backup.
            if backup.author != nil { try await repository.run("annotate", choice + [Annotation.author.option("")]) }
            try await repository.run("expire", choice + Self.retention(in: repository, walOfLast: Self.unlimited))
            remaining = try await repository.backups()
        }
        // The retention period starts from a later backup than any complete one that has expired. Earlier ones, such as
        // monthly ones, keep only the WAL that makes them consistent.
        guard let last = expired.last(where: isComplete) else { return }
        let continuous: [PgBackRestBackup] = Array(remaining.drop(while: { isOurs($0) && $0.label < last.label }))
        guard let first = continuous.first else { return }
        if first.label < last.label {
            context.print("all WAL since \(name(of: first.label, in: repository)) is kept until you expire that backup")
        }
        // pgBackRest deletes every lower timeline.
        guard continuous.allSatisfy({ $0.firstSegment >= first.firstSegment }) else { return }
        try await repository.run("expire", Self.retention(in: repository, walOfLast: continuous.count))
    }

    /// Overrides the configured retention, so that no backup expires by it.
    private static func retention(in repository: PgBackRestRepository, walOfLast count: Int) -> [String] {
        let settings: [String] = [
            "full-type=count", "full=\(unlimited)", "diff=\(unlimited)", "archive-type=incr", "archive=\(count)",
        ]
        return settings.map { "--repo\(repository.number)-retention-\($0)" }
    }

    private func isOurs(_ backup: PgBackRestBackup) -> Bool { backup[.owner] == "\(driver.name)" }

    private func isComplete(_ backup: PgBackRestBackup) -> Bool { isOurs(backup) && backup.author != nil }

    private func name(of label: String, in repository: PgBackRestRepository) -> String {
        repository.number == own.number ? label : "repo\(repository.number)/\(label)"
    }

    /// The highest retention that pgBackRest accepts.
    private static let unlimited: Int = 9_999_999
    /// A lost region must not delay backups for long.
    private static let copyListingLimit: Duration = .seconds(60)
}
