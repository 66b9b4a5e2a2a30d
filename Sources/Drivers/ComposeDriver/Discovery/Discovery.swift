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
    private(set) var memoryStores: [String: MemoryStore] = [:]
    /// The services that cannot be stopped, because a container keeps running in their namespaces.
    private(set) var namespaceOwners: [String] = []
    private(set) var gaps: [CoverageGap] = []
    /// What follows from the operator's own settings, or from the nature of a service.
    private(set) var notes: [String] = []
    let hold: Hold
    let engine: Docker.Engine
    private let site: ComposeSite
    private var deployment: Deployment { manifest.deployment }

    /// What happens to the services that write files, for the instant of the cut.
    enum Hold {
        case none
        /// Their requests wait.
        case freeze
        case stop
    }

    /// The services that fix their own state at the cut.
    var snapshotted: [String] {
        manifest.databases.map(\.service) + memoryStores.filter { $0.value.snapshotFile != nil }.keys.sorted()
    }

    /// The services that the cut neither freezes nor stops.
    var keptRunning: [String] {
        let volatile: [String] = memoryStores.compactMap { if case .none = $0.value.coverage { $0.key } else { nil } }
        // A service without files could write to two databases between their snapshots, or keep a frozen one busy.
        let isSpared: Bool = hold == .freeze && snapshotted.count < 2 && manifest.coldCopies.isEmpty
        let others: [Deployment.Service] = deployment.services.filter {
            hold == .none || isSpared && !manifest.hasData($0)
        }
        return snapshotted + volatile + namespaceOwners + others.map(\.name)
    }

    /// `former` is the last manifest. No write may follow a backup that `isFinal`.
    init(of site: ComposeSite, after former: Manifest? = nil, isFinal: Bool = false) async throws(PortError) {
        self.site = site
        let isCold: Bool = site.definition.coldCopy?.isEmpty == false
        hold = isFinal ? .stop : !site.definition.holdsServices ? .none : isCold ? .stop : .freeze
        engine = try await site.docker.engine()
        project = try await LiveProject(site.definition, site.docker, former: former?.deployment)
        var (model, defect): (JSON?, PortError?) = (nil, nil)
        do throws(PortError) { model = try await project.model() } catch { defect = error }
        let described = try await ProjectDescription(of: project, model: model, after: former?.deployment)
        manifest = Manifest(architecture: engine.architecture, deployment: described.deployment)
        guard project.directory.exists else {
            throw PortError(
                .rejected,
                "\(project.directory) is missing; if the project has moved, correct \(site.setting).directory"
            )
        }
        try requireApplication(after: former, defect)
        try findStores(environmentFiles: await project.serviceEnvironmentFiles())
        try requireCoverage(of: model)
        manifest.exposure = try await Exposure(of: project)
        groupByFileSystem()
        for service in deployment.services {
            try await chooseMethod(for: service)
            await examineMemoryStore(service)
        }
        for file in site.protected where file.isPlanFile { manifest.planFiles[file.path] = TextFile.read(file.path) }
        gaps += deployment.externalData
        manifest.warnings = manifest.hostRequirements.map { "a recovery on another host needs \($0)" }
        manifest.warnings += project.containers.compactMap { $0.hostNameWarning(in: model) }
        if let defect {
            gaps.append(CoverageGap(kind: .files, service: deployment.name, place: "files"))
            manifest.warnings.append(
                "the Compose files cannot be read, so the backup describes only the containers: \(defect.message)"
            )
        }
        for service in deployment.services {
            for address in service.hostAddresses {
                manifest.warnings.append(
                    "\(service.name) publishes a port on \(address), which another host would replace with 127.0.0.1"
                )
            }
            gaps += service.unknownSettings
            guard let container = project.containers(of: service.name).first else { continue }
            // This fails if its image is gone.
            gaps += service.unsavedData(among: (try? await site.docker.lines(["diff", container.id])) ?? [])
        }
        for service in project.containers.filter(\.isFailing).map(\.service).unique {
            manifest.warnings.append("\(service) is restarting or unhealthy, so it may not work after a restore either")
        }
        for container in project.containers where !container.isRunning && !container.isOneOff && container.hasFailed {
            manifest.warnings.append(
                "\(container.service) had exited with code \(container.exitCode) before the backup"
            )
        }
        switch hold {
        case .none: manifest.warnings.append("no service was frozen, so the backup may be inconsistent")
        case .freeze: break
        case .stop:
            if let conflict = deployment.addressConflict { throw PortError(.rejected, conflict) }
            try deployment.requireDetached()
            try await spareNamespaceOwners()
            manifest.warnings += try await restartWarnings()
            for container in project.containers where container.isRunning && container.isOneOff {
                manifest.warnings.append("\(container.name) was not stopped, so the backup may be inconsistent")
            }
        }
    }

    /// A backup of lost or outdated data would become the newest.
    private func requireApplication(after former: Manifest?, _ defect: PortError?) throws(PortError) {
        if project.containers.contains(where: { $0.isRunning && !$0.isOneOff }) { return }
        let remedy: String = "run docker compose up --detach there or, if its data is lost, restore a backup"
        guard !site.hasStandby, !deployment.services.isEmpty else {
            let cause: String = defect.map { " (\($0.message))" } ?? ""
            throw PortError(
                .rejected,
                "no container of a project in \(project.directory) is running\(cause); \(remedy)"
            )
        }
        guard let former, former.deployment.directory == deployment.directory, former.deployment.name == deployment.name
        else { return }
        for case (let mount, let service?) in former.deployment.allMounts
        where project.containers.isEmpty && !mount.isReadOnly {
            guard let store = former.store(of: mount), store.omission == nil, !mount.source.exists,
                service.isDatabase || mount.volume.map({ former.deployment.key(ofVolume: $0) != nil }) ?? true
            else { continue }
            throw PortError(.rejected, "\(store.label) of the project in \(project.directory) is gone; \(remedy)")
        }
    }

    private mutating func examineMemoryStore(_ service: Deployment.Service) async {
        let omitted: [Directory] = manifest.omitted
        guard let container = project.containers(of: service.name).first(where: \.isRunning),
            let store = await MemoryStore(
                container,
                site.docker,
                saved: { service.source(of: $0).flatMap { $0.isWithin(omitted) ? nil : $0 } }
            )
        else { return }
        memoryStores[service.name] = store
        for index in deployment.services.indices where deployment.services[index].name == service.name {
            manifest.deployment.services[index].isMemoryStore = true
        }
        if case .none(let risk) = store.coverage {
            notes.append("what \(service.name) holds in memory is not covered: \(risk.rawValue)")
        }
        // Otherwise its own next restart loses that data too.
        if store.coverage == .none(.reconfigured) || store.coverage == .unknown && hold != .stop {
            gaps.append(CoverageGap(kind: .memory, service: service.name, place: "memory"))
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

    private mutating func findStores(environmentFiles: [String]) throws(PortError) {
        let excluded: [Directory] = site.excludedPaths(in: deployment)
        guard !deployment.directory.isWithin(excluded + site.ownPaths) else {
            throw PortError(
                .rejected,
                "the project directory cannot be excluded, or be one of Holdfast's own; exclude paths below it"
            )
        }
        for (mount, service) in deployment.allMounts where manifest.store(of: mount) == nil {
            let label: String = deployment.label(of: mount, in: service)
            var store = Manifest.Store(label: label, path: mount.source, isDirectory: !mount.source.isFile)
            store.omission = mount.source.isWithin(excluded) ? .excluded : try omission(of: mount, label)
            manifest.stores.append(store)
        }
        let files: [String] = deployment.files + project.containers.filter { !$0.isOneOff }.flatMap(project.files)
        for file in files + deployment.environmentFiles + environmentFiles + [".env"] {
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

    /// Refuses a project of which data would silently be left out.
    private func requireCoverage(of model: JSON?) throws(PortError) {
        for name in deployment.services.map(\.name) {
            let own: [Container] = project.containers(of: name)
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
            let used: [String] = deployment.services.flatMap { $0.model.items(kind) }.map { $0.text("source") }
            guard let name = used.first(where: { deployment.model[[kind, $0, "environment"]] != nil }) else { continue }
            throw PortError(
                .rejected,
                "\(kind).\(name) comes from a variable, which Compose does not reveal; use file instead"
            )
        }
        let names: [String] = (deployment.services.map(\.name) + (model?.entries("services") ?? [:]).keys).unique
        for name in (site.definition.coldCopy ?? []) + (site.definition.untested ?? []) where !names.contains(name) {
            throw PortError(
                .rejected,
                "\(site.setting): there is no service \(name); \(name.remedy(among: names.sorted()))"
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

    /// A copy of a frozen or stopped server is always exact, so it is used wherever the other methods may not be.
    private mutating func chooseMethod(for service: Deployment.Service) async throws(PortError) {
        guard let container = project.containers(of: service.name).first(where: \.isRunning),
            let process = container.mainProcess, let kind = Database.Engine(program: process.program),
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
        guard let data = service.source(of: inner) else { throw refusal(inner) }
        guard !data.isWithin(manifest.omitted) else { return }
        if let path = container.unmountedDatabaseFile(of: process, kind, mounts: service.mounts) { throw refusal(path) }
        var obstacle: String? = site.definition.coldCopy?.contains(service.name) == true ? "cold_copy names it" : nil
        if service.mounts.contains(where: {
            Directory(path: $0.target) != inner && inner.contains(Directory(path: $0.target))
        }) {
            obstacle = "it has mounts inside its data directory"
        }
        if hold == .stop, let owner = project.containers.first(where: container.joins) {
            obstacle = "it shares a namespace of \(owner.service)"
        }
        if obstacle == nil, let status = data.attributes,
            let server = try? await kind.server(in: container, site.docker)
        {
            let online: (any OnlineEngine)? = server as? any OnlineEngine
            var probe: DumpProbe? = try? await online?.probeOnline(data: inner.path)
            var isHot: Bool = kind.online?.transientFiles != nil
            if case .exact? = probe {
            } else if hold == .none {
                (probe, isHot) = (try? await server.probe(data: inner.path), false)
            } else if online == nil {
                probe = .obstacle("its dumps have no snapshot")
            }
            if case .obstacle(let reason)? = probe { obstacle = reason }
            if case .exact(let settings)? = probe {
                let owner: String = "\(status.st_uid):\(status.st_gid)"
                let database = Database(
                    service: service.name,
                    engine: kind,
                    data: data,
                    owner: owner,
                    settings: settings
                )
                guard isHot else { return manifest.dumps.append(database) }
                manifest.hotCopies = (manifest.hotCopies ?? []) + [database]
                return await findVolatileTables(in: service.name, online)
            }
        }
        let reason: String = obstacle ?? "its variables do not allow a login as the superuser"
        guard hold != .none else {
            throw PortError(
                .rejected,
                "\(service.name) must be frozen for a backup, because \(reason); remove \(site.setting).stop"
            )
        }
        manifest.coldCopies[service.name] = reason
        guard hold == .freeze else { return }
        await findVolatileTables(
            in: service.name,
            try? await kind.server(in: container, site.docker) as? any OnlineEngine
        )
    }

    private mutating func findVolatileTables(in service: String, _ server: (any OnlineEngine)?) async {
        let tables: [String] = (try? await server?.volatileTables()) ?? []
        gaps += tables.map { CoverageGap(kind: .volatile, service: service, place: $0) }
    }
}
