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

    func defect(in environment: [String: String]) -> String? { Restic(restic).defect(in: environment) }

    /// The taker knows the copies too.
    var location: BackupListing.Location? { nil }

    func list(_ request: ListingRequest) async throws(PortError) -> BackupListing {
        let backups: [ResticBackup] = try await Restic(restic).backups(of: name, within: request.limit)
        return BackupListing(
            backups.compactMap { backup in
                guard let point = backup.point, let part = backup.parts.first else { return nil }
                var facts = BackupFacts(point)
                (facts.details[Self.snapshotKey], facts.root) = (part.id, part.paths.first.map { Directory(path: $0) })
                return facts
            }
        )
    }

    /// The taker checks the repository, under a lock.
    func inspect(_ backup: BackupFacts, checksRepository _: Bool) async throws(PortError) -> BackupFacts {
        let (repository, snapshot): (ResticRepository, BackupFacts) = snapshot(of: backup)
        var facts: BackupFacts = try await repository.inspect(snapshot, checksRepository: false)
        (facts.point, facts.size) = (backup.point, backup.size)
        return facts
    }

    func extract(_ request: RestoreRequest, into directory: Directory, _ context: StepContext) async throws(PortError) {
        let (repository, snapshot): (ResticRepository, BackupFacts) = snapshot(of: request.backup)
        var byID: RestoreRequest = request
        byID.backup = snapshot
        try await repository.extract(byID, into: directory, context)
    }

    func isStandby() -> Bool { false }

    func content() throws(PortError) -> ResticContent {
        let directory = Directory(resolving: files.path.path)
        guard directory.exists else {
            throw PortError(.rejected, "backups.\(name).files.path: \(directory) is missing")
        }
        return ResticContent([.directory(directory.path)])
    }

    /// The directory may have had another path on the host that took the backup.
    private func snapshot(of backup: BackupFacts) -> (ResticRepository, BackupFacts) {
        var (files, facts): (FileBackupDefinition, BackupFacts) = (files, backup)
        (files.root, facts.point.backup) = (backup.root?.path, backup.details[Self.snapshotKey] ?? backup.name)
        return (ResticRepository(files: files, restic: restic), facts)
    }

    private static let snapshotKey: String = "snapshot"
}
