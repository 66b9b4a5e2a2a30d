import AgentFile
import Domain
import Driver
import DumpDriver
import FileDriver
import Host
import Ports

/// Decides what a backup contains, and how each store is saved. It runs for every backup, so a new mount is included.
struct Discovery: Sendable {
    let project: LiveProject
    private(set) var manifest: Manifest
    /// By service.
    private(set) var memoryStores: [String: MemoryStore.Risk] = [:]
    /// The services in whose namespaces a container keeps running.
    private(set) var namespaceOwners: [String] = []
    private(set) var gaps: [CoverageGap] = []
    /// What follows from the operator's own settings, or from the nature of a service.
    private(set) var notes: [String] = []
    private let site: ComposeSite
    private let engine: Docker.Engine
    private var deployment: Deployment { manifest.deployment }

    /// The services that a backup does not stop.
    var keptRunning: [String] { manifest.dumps.map(\.service) + memoryStores.keys + namespaceOwners }

    init(of site: ComposeSite) async throws(PortError) {
        self.site = site
        engine = try await site.docker.engine()
        project = try await LiveProject(site.definition, site.docker)
        guard project.containers.contains(where: { $0.isRunning && !$0.isOneOff }) else {
            throw PortError(
                .rejected,
                "no container of a project in \(project.directory) is running; run docker compose up --detach there or, if its data is lost, restore a backup"
            )
        }
        let model: JSON = try await project.model()
        manifest = Manifest(architecture: engine.architecture, deployment: try await project.deployment(model))
        try findStores(environmentFiles: await project.serviceEnvironmentFiles())
        try requireCoverage(of: model)
        if let conflict = deployment.addressConflict { throw PortError(.rejected, conflict) }
        manifest.exposure = try await Exposure(of: project)
        groupByFileSystem()
        for service in deployment.services { try await chooseMethod(for: service) }
        for file in site.protected where file.isPlanFile { manifest.planFiles[file.path] = TextFile.read(file.path) }
        gaps = deployment.externalData
        manifest.warnings = manifest.hostRequirements.map { "a recovery on another host needs \($0)" }
        manifest.warnings += project.containers.compactMap { $0.hostNameWarning(in: model) }
        try await replaceLostImages()
        for service in deployment.services {
            for address in service.hostAddresses {
                manifest.warnings.append(
                    "\(service.name) publishes a port on \(address), which another host would replace with 127.0.0.1"
                )
            }
            guard let container = project.containers(of: service.name).first else { continue }
            let changes: [String] = try await site.docker.lines(["diff", container.id])
            gaps += service.unsavedData(among: changes)
        }
        for container in project.containers where container.isRunning && container.isOneOff {
            manifest.warnings.append("\(container.name) was not stopped, so the backup may be inconsistent")
        }
        for service in project.containers.filter(\.isFailing).map(\.service).unique {
            manifest.warnings.append("\(service) is restarting or unhealthy, so it may not work after a restore either")
        }
        for container in project.containers where !container.isRunning && !container.isOneOff && container.hasFailed {
            manifest.warnings.append(
                "\(container.service) had exited with code \(container.exitCode) before the backup"
            )
        }
        for service in deployment.services { await spareMemoryStore(service) }
        if site.definition.holdsServices {
            try deployment.requireDetached()
            try await spareNamespaceOwners()
            manifest.warnings += try await restartWarnings()
        } else {
            manifest.warnings.append("no service was stopped, so the backup may be inconsistent")
        }
    }

    private mutating func spareMemoryStore(_ service: Deployment.Service) async {
        let saved: [Directory] = service.mounts.filter { manifest.store(of: $0)?.omission == nil }.map {
            Directory(path: $0.target)
        }
        guard let store = project.containers(of: service.name).first(where: \.isRunning).flatMap(MemoryStore.init),
            let risk = await store.risk(savedPaths: saved, site.docker)
        else { return }
        memoryStores[service.name] = risk
        notes.append("\(service.name) keeps running, and what it holds in memory is not covered: \(risk.rawValue)")
        switch risk {
        // Its own next restart loses that data too.
        case .noVolume, .noPersistence: break
        case .shell, .reconfigured: gaps.append(CoverageGap(kind: .memory, service: service.name, place: "memory"))
        }
    }

    private mutating func spareNamespaceOwners() async throws(PortError) {
        let stopped: [Container] = project.containers.filter { !$0.isOneOff && !keptRunning.contains($0.service) }
        let others: [Container] = try await site.docker.containers().filter { other in
            !stopped.contains { $0.id == other.id }
        }
        for owner in stopped {
            guard let other = others.first(where: { $0.joins(owner) }) else { continue }
            guard manifest.coldCopies[owner.service] == nil else {
                throw PortError(
                    .rejected,
                    "stopping \(owner.service) for a backup would break \(other.name), which shares its namespace; move that into the project"
                )
            }
            namespaceOwners.append(owner.service)
            manifest.warnings.append(
                "\(owner.service) keeps running, so the backup may be inconsistent: \(other.name) shares its namespace"
            )
        }
    }

    /// The containerd image store drops a running container's image when a build replaces it (docker/compose issue 14028).
    private mutating func replaceLostImages() async throws(PortError) {
        let present: [String] = try await site.docker.lines(["images", "--all", "--quiet", "--no-trunc"])
        for (index, service) in deployment.services.enumerated() where !present.contains(service.image) {
            guard let name = project.containers(of: service.name).first?.json.text("Config", "Image"),
                let newer = await site.docker.imageID(name), newer != service.image
            else { continue }
            manifest.deployment.services[index].image = newer
            manifest.warnings.append(
                "the image that \(service.name) runs no longer exists, so the backup has the newer \(name)"
            )
        }
    }

    private mutating func findStores(environmentFiles: [String]) throws(PortError) {
        let excluded: [Directory] = site.excludedPaths(in: deployment)
        guard !deployment.directory.isWithin(excluded + site.ownPaths) else {
            throw PortError(
                .rejected,
                "the project directory cannot be excluded, or be one of Holdfast's own; exclude paths below it"
            )
        }
        for service in deployment.services {
            for mount in service.mounts where manifest.store(of: mount) == nil {
                let label: String = deployment.label(of: mount, in: service)
                var store = Manifest.Store(label: label, path: mount.source, isDirectory: !mount.source.isFile)
                store.omission = mount.source.isWithin(excluded) ? .excluded : try omission(of: mount, label)
                manifest.stores.append(store)
            }
        }
        for file in deployment.files + deployment.environmentFiles + environmentFiles + [".env"] {
            let path = Directory(resolving: file.hasPrefix("/") ? file : "\(deployment.directory)/\(file)")
            guard path.isFile, !path.isWithin(excluded + site.ownPaths),
                !manifest.stores.contains(where: { $0.path == path })
            else { continue }
            manifest.stores.append(Manifest.Store(label: deployment.label(of: path), path: path, isDirectory: false))
        }
        let saved: [Directory] = manifest.savedStores.map(\.path) + [deployment.directory]
        let others: [Directory] = manifest.stores.filter { $0.omission != nil }.map(\.path)
        // A service that mounts / must not exclude everything.
        manifest.omitted = (excluded + site.ownPaths + others).filter { !saved.contains(where: $0.contains) }.outermost
    }

    private func omission(of mount: Deployment.Mount, _ label: String) throws(PortError) -> Manifest.Store.Omission? {
        let path: Directory = mount.source
        if let volume = mount.volume.flatMap({ deployment.volumes[$0] }), !volume.isBind {
            if volume.options["type"] == "tmpfs" { return .temporary }
            guard volume.driver == "local", volume.options["type"] == nil else {
                let kind: String = volume.options["type"] ?? "the plugin \(volume.driver)"
                throw PortError(
                    .rejected,
                    "the volume \(label) uses \(kind), and only local volumes are supported; exclude it"
                )
            }
        } else if path.isOfHost || mount.link?.isOfHost == true || path.contains(engine.root.appending("containers"))
            || path == engine.root.appending("volumes")
        {
            return path.isFile || path.isWithin(Directory.optionalHostPaths) ? .hostFile : .hostAccess
        }
        if path.isWithin(site.ownPaths) { return .holdfast }
        guard path.exists else {
            throw PortError(.rejected, "\(path), the source of \(label), is missing; put it back, or remove that mount")
        }
        return path.isDirectory || path.isFile ? nil : .hostAccess
    }

    /// Refuses a project of which data or services would silently be left out.
    private func requireCoverage(of model: JSON) throws(PortError) {
        let declared: [String: JSON] = model.entries("services")
        for container in project.containers
        where container.isRunning && !container.isOneOff && declared[container.service] == nil {
            throw PortError(
                .rejected,
                "the container \(container.name) is not in \(deployment.files.excerpt(separator: ", ")); unless it is obsolete, run docker compose up --detach --force-recreate with -f for each of the project's files"
            )
        }
        for (name, service) in declared.sorted(by: { $0.key < $1.key }) {
            let own: [Container] = project.containers(of: name)
            if own.isEmpty, service["profiles"] == nil, (service["scale"] ?? service[["deploy", "replicas"]]) != 0 {
                throw PortError(
                    .rejected,
                    "the service \(name) has no container; start it, or give it a profile if it is not in use"
                )
            }
            for mount in own.flatMap({ $0.json.items("Mounts") }) {
                let label: String = "\(name):\(mount.text("Destination"))"
                guard let volume = deployment.volumes[mount.text("Name")], volume.path.hasContent,
                    !manifest.stores.contains(where: { $0.path == volume.path }),
                    site.definition.exclude?.contains(label) != true
                else { continue }
                throw PortError(
                    .rejected,
                    "each replica has its own volume at \(label), which is not supported; exclude it"
                )
            }
        }
        for service in deployment.services { try requireSavedWAL(of: service) }
        for kind in ["secrets", "configs"] {
            guard let name = model.entries(kind).filter({ $0.value["environment"] != nil }).keys.min() else { continue }
            throw PortError(
                .rejected,
                "\(kind).\(name) comes from a variable, which Compose does not reveal; use file instead"
            )
        }
        for name in (site.definition.coldCopy ?? []) + (site.definition.untested ?? []) where declared[name] == nil {
            throw PortError(
                .rejected,
                "\(site.setting): there is no service \(name); \(name.remedy(among: declared.keys.sorted()))"
            )
        }
    }

    /// SQLite keeps its WAL beside the database, so the mount of a single file leaves recent commits in the container.
    private func requireSavedWAL(of service: Deployment.Service) throws(PortError) {
        let saved: [Deployment.Mount] = service.mounts.filter { manifest.store(of: $0)?.omission == nil }
        for mount in saved where !mount.isReadOnly && mount.source.isFile && SQLiteFiles.usesWAL(mount.source) {
            if Directory(path: "\(mount.target)-wal").isWithin(saved.map { Directory(path: $0.target) }) { continue }
            let remedy: String =
                "stop the service, copy its -wal file beside the database with docker cp, and then mount their directory instead"
            throw PortError(
                .rejected,
                "the WAL of the SQLite database \(mount.target) of \(service.name) is not on a volume; \(remedy)"
            )
        }
    }

    /// A restore stages each path on its own file system.
    private mutating func groupByFileSystem() {
        let outer: [Directory] = (manifest.savedStores.map(\.path) + [deployment.directory]).outermost
        let mounted: [Directory] = outer.flatMap(\.mountsBelow).map { Directory(path: $0) }.filter {
            $0.isDirectory && !$0.isWithin(manifest.omitted + [engine.root]) && !$0.path.contains("/\(Staging.name)/")
        }
        let groups: [String: [Directory]] = Dictionary(grouping: outer + mounted, by: \.fileSystem)
        manifest.snapshots = groups.sorted { $0.key < $1.key }.map { Manifest.Snapshot(paths: $0.value) }
    }

    /// A copy of a stopped server is always exact, so it is used wherever a dump may not be.
    private mutating func chooseMethod(for service: Deployment.Service) async throws(PortError) {
        guard let container = project.containers(of: service.name).first(where: \.isRunning),
            let process = container.mainProcess, let kind = Dump.Engine(program: process.program),
            let directory = kind.type.dataDirectory(of: process.server)
        else { return }
        let inner = Directory(path: directory)
        func refusal(_ path: Directory) -> PortError {
            let remedy: String =
                "stop it, save that with docker cp, and then mount the copy; recreating the container would delete it"
            return PortError(
                .rejected,
                "\(service.name) keeps database files in \(path), which is not on a volume; \(remedy)"
            )
        }
        guard let mount = service.mounts.last(where: { Directory(path: $0.target).contains(inner) }) else {
            throw refusal(inner)
        }
        let top: Directory = mount.source.appending(service.declaration(of: mount)?.text("volume", "subpath") ?? "")
        let data: Directory = inner.moving(Directory(path: mount.target), to: top)
        guard !data.isWithin(manifest.omitted) else { return }
        if let path = container.unmountedDatabaseFile(of: process, kind, mounts: service.mounts) { throw refusal(path) }
        var obstacle: String? = site.definition.coldCopy?.contains(service.name) == true ? "cold_copy names it" : nil
        if service.mounts.contains(where: { $0.target != mount.target && inner.contains(Directory(path: $0.target)) }) {
            obstacle = "it has mounts inside its data directory"
        }
        if site.definition.holdsServices, let owner = project.containers.first(where: container.joins) {
            obstacle = "it shares a namespace of \(owner.service)"
        }
        if obstacle == nil {
            let probe: DumpProbe? = try? await kind.server(in: container, site.docker).probe(data: inner.path)
            if case .obstacle(let reason)? = probe { obstacle = reason }
            if case .exact(let settings)? = probe, let status = data.attributes {
                return manifest.dumps.append(
                    Dump(
                        service: service.name,
                        engine: kind,
                        data: data,
                        owner: "\(status.st_uid):\(status.st_gid)",
                        settings: settings
                    )
                )
            }
        }
        let reason: String = obstacle ?? "its variables do not allow a login as the superuser"
        guard site.definition.holdsServices else {
            throw PortError(
                .rejected,
                "\(service.name) must be stopped for a backup, because \(reason); remove \(site.setting).stop"
            )
        }
        manifest.coldCopies[service.name] = reason
    }
}
