import AgentState
import Domain
import Driver
import FileDriver
import Host
import Ports

/// One restored copy of an application: its record on the agent's disk, its data and its containers.
struct ApplicationCopy: Sendable {
    struct Record: Codable, Sendable {
        /// With the IDs that its images have on this host.
        var manifest: Manifest
        var staging: Staging
        var profile: DataProfile?
        /// Whose data production has, or is getting.
        var active: Staging.Tree = .original
        /// What the other tree must still have.
        var inactive: [Directory] = []
        /// Set when a switch begins.
        var before: Before?
        var hasReportedLinks: Bool?
    }

    struct Before: Codable, Sendable {
        /// `nil` if the project had no containers.
        let deployment: Deployment?
        let hadFiles: Bool
    }

    let site: ComposeSite
    let context: StepContext

    /// Has its record and its generated Compose files.
    var directory: Directory { site.state(in: context.directories).appending("copies/\(context.copy)") }
    /// Unique on this host, and valid as the name of a project.
    var id: String { "holdfast-\(String(directory.path.fingerprint, radix: 36))" }
    /// Its containers and networks have this label, and nothing else does.
    var label: String { "\(Self.labelKey)=\(id)" }

    func record() throws(PortError) -> Record {
        guard let record = file.read(Record.self) else {
            throw PortError(.rejected, "\(file) is missing or damaged; restore again, under another name")
        }
        return record
    }

    func store(_ record: Record) throws(PortError) { try file.write(record) }

    /// Takes nothing from the live project.
    func restore(_ backup: StoredBackup, _ request: RestoreRequest) async throws(PortError) -> Record {
        let (engine, manifest): (Docker.Engine, Manifest) = try await (site.docker.engine(), backup.manifest())
        guard manifest.architecture == engine.architecture else {
            throw PortError(
                .rejected,
                "its images are for \(manifest.architecture); restore it on a host of that architecture"
            )
        }
        let project: Directory = manifest.deployment.directory
        guard Directory(resolving: project.path) == Directory(resolving: site.definition.directory.path) else {
            throw PortError(
                .rejected,
                "it is a backup of \(project); set \(site.setting).directory to that, or link it there"
            )
        }
        let preserved: [Directory] = site.ownPaths + site.excludedPaths(in: manifest.deployment)
        let staging = Staging(
            manifest,
            engineRoot: engine.root,
            label: "\(context.copy)-\(id)",
            preserving: preserved,
            isDrill: context.isTest
        )
        if !context.isTest,
            let kept = staging.areas.first(where: { $0.appending(Staging.Tree.original.rawValue).exists })
        {
            throw PortError(.rejected, "\(kept) holds data from an earlier switch; give the copy another name")
        }
        var record = Record(manifest: manifest, staging: staging)
        try store(record)
        for area in staging.areas {
            try await area.remove()
            try DurableFile.createDirectory(area.path)
            try area.removeDefaultACL()
        }
        let planned: Record = record
        async let extraction: PortError? = failure { () async throws(PortError) in try await extract(backup, planned) }
        for image in manifest.images {
            if !context.isTest, await site.docker.imageID(image) != nil { continue }
            let loaded: String = try await backup.loadImage(image, into: site.docker)
            for (index, service) in manifest.deployment.services.enumerated() where service.image == image {
                record.manifest.deployment.services[index].image = loaded
            }
        }
        let tables: [String: [String: UInt64]] = try await loadDumps(backup, record, request)
        if let failure = await extraction { throw failure }
        for dump in manifest.dumps {
            try await dump.merge(
                staging.place(of: dump.data, in: .loading),
                into: staging.place(of: dump.data, in: .copy)
            )
        }
        record.profile = try await manifest.profile(tables: tables) { staging.place(of: $0, in: .copy) }
        record.inactive = staging.contents(of: .copy)
        try await staging.sync()
        try store(record)
        return record
    }

    /// `async let` loses the type of an error.
    private func failure(of work: @Sendable () async throws(PortError) -> Void) async -> PortError? {
        do throws(PortError) { try await work() } catch { return error }
        return nil
    }

    private func extract(_ backup: StoredBackup, _ record: Record) async throws(PortError) {
        context.print("extracting the files")
        for area in record.staging.areas {
            for snapshot in record.manifest.snapshots {
                let paths: [Directory] = record.staging.roots.filter { $0.area == area }.map(\.source).filter(
                    snapshot.paths.contains
                )
                guard !paths.isEmpty else { continue }
                let (space, tree): (FreeSpace, Directory) = (
                    FreeSpace(path: area.path), area.appending(Staging.Tree.copy.rawValue)
                )
                try space.require(paths == snapshot.paths ? Int64(clamping: snapshot.bytes) : 0)
                try await space.bound { () async throws(PortError) in
                    try await backup.extract(paths, of: snapshot, into: tree, cache: area.appending("cache"))
                }
            }
            try await backup.applySQLiteCopies(
                to: area.appending(Staging.Tree.copy.rawValue),
                using: area.appending("sqlite"),
                cache: area.appending("cache")
            )
            try await area.appending("cache").remove()
        }
        for store in record.manifest.savedStores {
            let place: Directory = record.staging.place(of: store.path, in: .copy)
            // A symbolic link could lead to production.
            guard place.exists, Directory(resolving: place.path) == place else {
                throw PortError(.damaged, "it lacks \(store.label)")
            }
        }
    }

    private func loadDumps(_ backup: StoredBackup, _ record: Record, _ request: RestoreRequest) async throws(PortError)
        -> [String: [String: UInt64]]
    {
        var tables: [String: [String: UInt64]] = [:]
        for service in record.manifest.deployment.services {
            guard let dump = record.manifest.dumps.first(where: { $0.service == service.name }) else { continue }
            context.print("loading the dump of \(service.name)")
            let data: Directory = record.staging.place(of: dump.data, in: .loading)
            tables[service.name] = try await FreeSpace(path: data.nearestExisting.path).bound {
                () async throws(PortError) in
                let (counts, findings): Dump.Loaded = try await dump.load(
                    into: data,
                    image: service.image,
                    from: backup,
                    site.docker,
                    label: label
                ) { request.ignores("\(service.name):\($0)") }
                findings.bounded.forEach(context.report)
                return counts
            }
        }
        return tables
    }

    /// Removes its containers, networks and overlays. It finds them by Holdfast's own label, never by a project's name.
    func tearDown() async throws(PortError) {
        let filter: String = "--filter=label=\(label)"
        // The engine may be removing one already.
        try await context.retrying(pace: .steady, within: .seconds(30)) { () async throws(PortError) in
            let containers: [String] = try await site.docker.lines(["ps", "--all", "--quiet", filter])
            if !containers.isEmpty { try await site.docker.run(["rm", "--force", "--volumes"] + containers) }
        }
        let networks: [String] = try await site.docker.lines(["network", "ls", "--quiet", filter])
        if !networks.isEmpty { try await site.docker.run(["network", "rm"] + networks) }
        for area in try record().staging.areas { try await Overlay(area: area).remove() }
    }

    /// Unless the copy `isKnown` to the ledger, data that has been in production is never deleted.
    func discard(isKnown: Bool) async throws(PortError) {
        guard file.exists else { return _ = try context.beginDeletion() }
        let record: Record = try record()
        guard isKnown || record.before == nil else {
            throw PortError(.rejected, "\(directory) belongs to an earlier switch; give the copy another name")
        }
        try await tearDown()
        for area in record.staging.areas { try area.requireRemovable() }
        try context.beginDeletion()
        for area in record.staging.areas { try await area.remove() }
        if record.before != nil {
            let kept: [String] = try await site.docker.lines(["images", "--format={{.Repository}}:{{.Tag}}", id])
            if !kept.isEmpty { try await site.docker.run(["rmi", "--no-prune"] + kept) }
        }
        try await directory.remove()
    }

    private var file: Directory { directory.appending("record.json") }

    static let labelKey: String = "holdfast.copy"
}

extension ComposeSite {
    func state(in directories: AgentDirectories) -> Directory {
        Directory(path: "\(directories.restores)/\(name).compose")
    }
}
