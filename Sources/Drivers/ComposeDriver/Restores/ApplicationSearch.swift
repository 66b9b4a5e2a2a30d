import AgentFile
import Domain
import Driver
import FileDriver
import FoundationEssentials
import Ports

extension ComposeBackups {
    package static func isApplication(_ backup: ResticBackup) -> Bool { backup[StoredBackup.projectKey] != nil }

    /// Reads the newest of a set's complete backups, and changes nothing. `nil` if it has none, or no standalone plan.
    package static func application(of backups: [ResticBackup], in restic: Restic, environment: [String: String])
        async throws(PortError) -> StoredApplication?
    {
        guard let newest = backups.last, let oldest = backups.first else { return nil }
        let docker = Docker(environment: environment)
        async let journal: Data? = restic.storedJournal(in: newest)
        let engine: Docker.Engine = try await docker.engine()
        let manifest: Manifest = try await StoredBackup(restic: restic, backup: newest).manifest()
        guard !manifest.planFiles.isEmpty else { return nil }
        var application = StoredApplication(
            backup: BackupName(newest.setName),
            period: oldest.start...newest.start,
            planFiles: manifest.planFiles
        )
        (application.journal, application.isCompose) = (await journal, true)
        let directory = Directory(resolving: manifest.deployment.directory.path)
        for container in try await docker.containers(labelled: Container.directoryLabel)
        where container.project == manifest.deployment.name || container.directory == directory {
            application.existing.append("the container \(container.name)")
        }
        let adopted: [Directory] = try await ComposeSite.adoptedPaths(of: manifest, docker)
        let staging = Staging(manifest, engineRoot: engine.root, label: "", preserving: adopted)
        let mounted: [Directory] = manifest.deployment.allMounts.map(\.mount.source)
        for store in manifest.savedStores where mounted.contains(store.path) && !manifest.isMaintainedByHost(store) {
            let path: Directory = staging.production(of: store.path)
            if try path.hasData(besides: staging.preserved + [path.appending("lost+found")]) {
                application.existing.append("data in \(path)")
            }
        }
        return application
    }
}

extension Directory {
    fileprivate func hasData(besides ignored: [Directory]) throws(PortError) -> Bool {
        if isWithin(ignored) { return false }
        guard isDirectory, ignored.contains(where: { contains($0) }) else { return hasContent }
        for name in try entries() where try appending(name).hasData(besides: ignored) { return true }
        return false
    }
}
