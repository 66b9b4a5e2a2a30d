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
        /// The only service that a switch replaces.
        var service: String?
        /// The only file that a switch replaces. The copy has nothing else.
        var file: ApplicationFile?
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

    var isDrill: Bool { context.isTest || context.isDrill }

    func record() throws(PortError) -> Record {
        guard let record = file.read(Record.self) else {
            throw PortError(.rejected, "\(file) is missing or damaged; restore again, under another name")
        }
        return record
    }

    func store(_ record: Record) throws(PortError) { try file.write(record) }

    /// Takes no data from the live project. The `next` backup rolls it forward to the time that the request reaches.
    func restore(_ backup: StoredBackup, continuedBy next: StoredBackup?, _ request: RestoreRequest)
        async throws(PortError) -> Record
    {
        let (prepared, relocation): (Record, Relocation?) = try await prepare(for: backup, request.part)
        let (manifest, staging): (Manifest, Staging) = (prepared.manifest, prepared.staging)
        var record: Record = prepared
        var continuation: CopyExtraction.Continuation?
        if let next {
            continuation = .init(backup: next, manifest: try await next.manifest(), end: request.selection.reaches)
        }
        let (images, tables): ([String: String], [String: [String: UInt64]]) = try await CopyExtraction(
            copy: self,
            backup: backup,
            manifest: manifest,
            staging: staging,
            continuation: continuation,
            request: request
        ).run()
        for (index, service) in manifest.deployment.services.enumerated() {
            record.manifest.deployment.services[index].image = images[service.image] ?? service.image
        }
        record.manifest.deployment.otherImages = manifest.deployment.otherImages?.mapValues { images[$0] ?? $0 }
        relocation?.apply(to: &record.manifest.deployment)
        record.profile = try await manifest.profile(tables: tables) { staging.place(of: $0, in: .copy) }
        record.inactive = staging.contents(of: .copy)
        try await staging.sync()
        try store(record)
        return record
    }

    /// Extracts only that file, and returns where it is.
    func restoreFile(from backup: StoredBackup, _ request: RestoreRequest) async throws(PortError) -> Directory? {
        var record: Record = try await prepare(for: backup, request.part).record
        try await CopyExtraction(
            copy: self,
            backup: backup,
            manifest: record.manifest,
            staging: record.staging,
            continuation: nil,
            request: request,
            file: record.file
        ).extractFile()
        let staging: Staging = record.staging
        let place: Directory? = try record.file?.adopt(from: staging, of: backup.backup.name)
        try await staging.sync()
        try store(record)
        return place
    }

    /// Switches to its only file, or undoes that; `nil` if it has more than one file.
    func changeFile(_ action: BackupAction) async throws(PortError) -> [String: String]? {
        var record: Record = try record()
        guard let file = record.file else { return nil }
        record.before = Before(deployment: nil, hadFiles: true)
        try store(record)
        return try await file.run(action, context)
    }

    /// Stores its first record, and creates its empty staging areas.
    private func prepare(for backup: StoredBackup, _ part: RestorePart?)
        async throws(PortError) -> (record: Record, relocation: Relocation?)
    {
        let (engine, manifest): (Docker.Engine, Manifest) = try await (site.docker.engine(), backup.manifest())
        guard manifest.architecture == engine.architecture else {
            throw PortError(
                .rejected,
                "its images are for \(manifest.architecture); restore it on a host of that architecture"
            )
        }
        let relocation: Relocation? = try await Relocation(of: manifest.deployment, on: site)
        let adopted: [Directory] =
            relocation == nil ? try await ComposeSite.adoptedPaths(of: manifest, site.docker) : []
        for path in adopted where !isDrill {
            context.print("warning: \(path) stays as it is, because another project runs on it")
        }
        let preserved: [Directory] = site.ownPaths + site.excludedPaths(in: manifest.deployment) + adopted
        let staging = Staging(
            manifest,
            engineRoot: engine.root,
            label: "\(context.copy)-\(id)",
            preserving: preserved,
            isDrill: context.isTest,
            after: relocation
        )
        if !context.isTest,
            let kept = staging.areas.first(where: { $0.appending(Staging.Tree.original.rawValue).exists })
        {
            throw PortError(.rejected, "\(kept) holds data from an earlier switch; give the copy another name")
        }
        var record = Record(manifest: manifest, staging: staging)
        switch part {
        case .service(let name):
            record.service = name
            try record.staging.limit(toService: name, of: manifest.deployment)
        case .file(let path): record.file = try ApplicationFile(path, of: manifest, in: staging)
        case .table, nil: break
        }
        try store(record)
        for area in staging.areas {
            try await area.remove()
            try DurableFile.createDirectory(area.path)
            try area.removeDefaultACL()
        }
        return (record, relocation)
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
