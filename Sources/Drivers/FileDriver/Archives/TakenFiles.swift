import AgentFile
import Domain
import Driver
import Host
import Ports

/// The backups of a directory that Holdfast takes into restic. Their manifests replace all guesses about them.
struct TakenFiles: FileArchive, ResticSource {
    let name: BackupName
    let files: FileBackupDefinition
    let restic: ResticDefinition
    let ignored: IgnoredPaths

    var origin: String { files.path.path }

    func defect(in environment: [String: String]) -> String? { Restic(restic).defect(in: environment) }

    /// The taker knows the copies too.
    var location: BackupListing.Location? { nil }

    func list(_ request: ListingRequest) async throws(PortError) -> BackupListing {
        let backups: [ResticBackup] = try await Restic(restic).backups(of: name, within: request.limit)
        var ownerFindings: [String: [RecoveryFinding]] = [:]
        for owners in Set(backups.compactMap { $0[Self.ownersKey] }) {
            ownerFindings[owners] = findings(aboutOwners: owners)
        }
        return BackupListing(
            backups.compactMap { (backup: ResticBackup) -> BackupFacts? in
                guard var facts = backup.facts(for: self, condition: .unread), let part = backup.parts.first else {
                    return nil
                }
                (facts.details[Self.snapshotKey], facts.root) = (part.id, part.paths.first.map { Directory(path: $0) })
                facts.findings += backup[Self.ownersKey].flatMap { ownerFindings[$0] } ?? []
                facts.findings += SQLiteWrites.findings(about: backup)
                ExpectedMounts.review(&facts, of: backup)
                return facts
            }
        )
    }

    /// The taker checks the repository, under a lock.
    func inspect(_ backup: BackupFacts, checksRepository _: Bool) async throws(PortError) -> BackupFacts {
        let (repository, snapshot): (ResticRepository, BackupFacts) = snapshot(of: backup)
        var facts: BackupFacts = try await repository.inspect(snapshot, checksRepository: false)
        (facts.point, facts.size, facts.findings) = (backup.point, backup.size, backup.findings)
        facts.doubt = backup.doubt ?? facts.doubt
        return facts
    }

    func extract(_ request: RestoreRequest, into directory: Directory, _ context: StepContext) async throws(PortError) {
        let (repository, snapshot): (ResticRepository, BackupFacts) = snapshot(of: request.backup)
        var byID: RestoreRequest = request
        byID.backup = snapshot
        try await repository.extract(byID, into: directory, context)
    }

    func isStandby() -> Bool { false }

    func content() async throws(PortError) -> ResticContent {
        let directory = Directory(resolving: files.path.path)
        // This fails for a dangling link too.
        guard directory.identity != nil else {
            throw PortError(.rejected, "backups.\(name).files.path: \(directory) is missing, or is not a directory")
        }
        var facts: [String: String] = try await ExpectedMounts(of: [directory]).facts(for: name, in: Restic(restic))
        facts[Self.ownersKey] = await Self.owners(in: directory)
        let databases = SQLiteWrites(in: directory, ignored: ignored)
        return ResticContent { [facts] (writer, context) async throws(PortError) in
            let before: SQLiteWrites.Versions = await databases.versions()
            try await writer.save(.directory(directory.path))
            let written: [String: String] = await databases.facts(since: before, context)
            return facts.merging(written) { own, _ in own }
        }
    }

    /// Up to ten named owners of its top two levels, as `UID:NAME`.
    private static func owners(in directory: Directory) async -> String? {
        let script: String =
            #"find "$0" -maxdepth 2 ! -uid 0 -printf '%U:%u\n' 2>/dev/null | grep -v ':[0-9]*$' | sort -u | head"#
        let lines: [String] =
            await Command(["sh", "-c", script, directory.path]).outputLines(within: .seconds(10)) ?? []
        let owners: [String] = lines.filter { !$0.isEmpty }
        return owners.isEmpty ? nil : owners.joined(separator: separator)
    }

    /// restic restores owners by number.
    private func findings(aboutOwners owners: String) -> [RecoveryFinding] {
        owners.split(separator: Self.separator).compactMap { (owner: Substring) -> RecoveryFinding? in
            let (id, user): (Substring, Substring) = (owner.prefix { $0 != ":" }, owner.drop { $0 != ":" }.dropFirst())
            guard Account(name: String(user)).map({ String($0.id) }) != String(id) else { return nil }
            return RecoveryFinding(
                .attributesLost,
                "\(name).\(user)",
                "the files of \(user) are restored with UID \(id), which is not \(user) on this host",
                remedy: "give the user that UID, or chown them after the restore"
            )
        }
    }

    /// The directory may have had another path on the host that took the backup.
    private func snapshot(of backup: BackupFacts) -> (ResticRepository, BackupFacts) {
        var (files, facts): (FileBackupDefinition, BackupFacts) = (files, backup)
        (files.root, facts.point.backup) = (backup.root?.path, backup.details[Self.snapshotKey] ?? backup.name)
        return (ResticRepository(files: files, restic: restic), facts)
    }

    private static let snapshotKey: String = "snapshot"
    private static let ownersKey: String = "owners"
    private static let separator: String = "//"
}
