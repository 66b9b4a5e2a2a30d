import AgentFile
import Domain
import Driver
import FileDriver
import Ports

extension ComposeBackups {
    private struct TaggedSnapshot: Decodable { let tags: [String] }

    /// Reads the newest backup of a repository's only application, and changes nothing.
    package static func application(in repository: ResticDefinition, environment: [String: String])
        async throws(PortError) -> StoredApplication
    {
        let (restic, docker): (Restic, Docker) = (Restic(repository), Docker(environment: environment))
        let name: BackupName = try await onlySet(in: restic)
        let engine: Docker.Engine = try await docker.engine()
        let backups: [ResticBackup] = try await restic.backups(of: name, within: Docker.patience).filter {
            $0.point != nil && $0[StoredBackup.projectKey] != nil
        }
        guard let newest = backups.last, let oldest = backups.first?.point else {
            throw PortError(.rejected, "\(restic) has no complete backup; try another copy of the repository")
        }
        let manifest: Manifest = try await StoredBackup(restic: restic, backup: newest).manifest()
        var application = StoredApplication(
            backup: name,
            period: oldest.time...newest.start,
            planFiles: manifest.planFiles
        )
        application.journal = await restic.storedJournal(in: newest)
        let directory = Directory(resolving: manifest.deployment.directory.path)
        for container in try await docker.containers(labelled: Container.directoryLabel)
        where container.project == manifest.deployment.name || container.directory == directory {
            application.existing.append("the container \(container.name)")
        }
        let staging = Staging(manifest, engineRoot: engine.root, label: "", preserving: [])
        let mounted: [Directory] = manifest.deployment.services.flatMap(\.mounts).map(\.source)
        for store in manifest.savedStores where mounted.contains(store.path) && !manifest.isMaintainedByHost(store) {
            let path: Directory = staging.production(of: store.path)
            if try path.hasData(besides: staging.preserved + [path.appending("lost+found")]) {
                application.existing.append("data in \(path)")
            }
        }
        return application
    }

    private static func onlySet(in restic: Restic) async throws(PortError) -> BackupName {
        let listing: (found: [TaggedSnapshot], isWhole: Bool) = try await restic.snapshots(
            ["--tag=holdfast-manifest"],
            within: Docker.patience
        )
        let prefix: String = "holdfast-set="
        var names: Set<String> = []
        for snapshot in listing.found
        where snapshot.tags.contains(where: { $0.hasPrefix("\(StoredBackup.projectKey)=") }) {
            for tag in snapshot.tags where tag.hasPrefix(prefix) { names.insert(String(tag.dropFirst(prefix.count))) }
        }
        guard let name = names.first, names.count == 1 else {
            let finding: String = names.isEmpty ? "no backup with a plan" : "several Compose applications"
            throw PortError(.rejected, "\(restic) has \(finding); copy your plan here, and use holdfast run")
        }
        return BackupName(name)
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
