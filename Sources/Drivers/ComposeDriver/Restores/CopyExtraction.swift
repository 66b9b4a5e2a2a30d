import Domain
import Driver
import FileDriver
import Host
import Ports

/// Fills the staging areas of a copy with the images, files and databases of a backup.
struct CopyExtraction: Sendable {
    /// For a restore to a time after the backup.
    struct Continuation: Sendable {
        let backup: StoredBackup
        let manifest: Manifest
        let end: Timestamp
    }

    let copy: ApplicationCopy
    let backup: StoredBackup
    let manifest: Manifest
    let staging: Staging
    let continuation: Continuation?
    let request: RestoreRequest
    /// The only file to extract.
    var file: ApplicationFile?
    private var docker: Docker { copy.site.docker }
    private var scratch: Directory { staging.areas[0].appending("spool") }

    /// - Returns: the IDs that its images have on this host, and the rows of each database's tables, by service.
    func run() async throws(PortError) -> (images: [String: String], tables: [String: [String: UInt64]]) {
        async let extraction: Result<Directory, PortError> = Result { () async throws(PortError) in
            copy.context.print("extracting the files")
            return try await extract(backup, manifest, into: .copy, spool: scratch.appending("own"))
        }
        let later: Directory? = try await extractContinuation()
        let images: [String: String] = try await loadImages()
        var results: [String: DatabaseRecovery.Result] = [:]
        func recovery(of database: Database, spool: Directory?) -> DatabaseRecovery {
            let image: String = manifest.deployment.service(named: database.service)?.image ?? ""
            return DatabaseRecovery(
                database: database,
                image: images[image] ?? image,
                copy: copy,
                log: (spool ?? scratch).appending(Manifest.log(of: database.service)),
                end: continuation?.end
            ) { [request] in request.ignores("\(database.service):\($0)") }
        }
        for dump in manifest.dumps {
            copy.context.print("loading the dump of \(dump.service)")
            let (data, step): (Directory, DatabaseRecovery) = (
                staging.place(of: dump.data, in: .loading), recovery(of: dump, spool: later)
            )
            results[dump.service] = try await FreeSpace(path: data.nearestExisting.path).bound {
                () async throws(PortError) in
                try await step.load(from: backup, into: data)
            }
        }
        let spool: Directory = try await extraction.get()
        for dump in manifest.dumps {
            try await dump.merge(
                staging.place(of: dump.data, in: .loading),
                into: staging.place(of: dump.data, in: .copy)
            )
        }
        for database in manifest.hotCopies ?? [] {
            copy.context.print("replaying the log of \(database.service)")
            let step: DatabaseRecovery = recovery(of: database, spool: spool)
            // The next backup has the rest of the last segment.
            if let more = later?.appending(Manifest.log(of: database.service)) {
                for name in try more.entries() where name.allSatisfy(\.isHexDigit) {
                    try await BackupTool.run(
                        "mv",
                        "-fT",
                        "--",
                        more.appending(name).path,
                        step.log.appending(name).path
                    )
                }
            }
            results[database.service] = try await step.replay(on: staging.place(of: database.data, in: .copy))
        }
        for (_, result) in results.sorted(by: { $0.key < $1.key }) {
            result.findings.bounded.forEach(copy.context.report)
        }
        try await addLaterFiles()
        try await scratch.remove()
        try requireStores()
        return (images, results.mapValues(\.counts))
    }

    func extractFile() async throws(PortError) {
        _ = try await extract(backup, manifest, into: .copy, spool: scratch)
        try await scratch.remove()
    }

    /// Two at a time, because each load waits for restic's start and for the engine.
    private func loadImages() async throws(PortError) -> [String: String] {
        let half: Int = manifest.images.count / 2
        async let others: Result<[String: String], PortError> = Result { () async throws(PortError) in
            try await load(manifest.images[..<half])
        }
        let own: [String: String] = try await load(manifest.images[half...])
        return own.merging(try await others.get()) { $1 }
    }

    private func load(_ images: ArraySlice<String>) async throws(PortError) -> [String: String] {
        var loaded: [String: String] = [:]
        for image in images {
            let name: String? = manifest.missingImages?[image]
            if !copy.context.isTest || name != nil, await docker.imageID(image) != nil { continue }
            guard let name else {
                loaded[image] = try await backup.loadImage(image, into: docker)
                continue
            }
            if await docker.imageID(name) == nil {
                do throws(PortError) {
                    try await docker.run(["pull", "--quiet", "--", name], within: CommandLimits.day)
                } catch {
                    throw PortError(
                        .unavailable,
                        "the backup lacks the image \(name); build or load it, and try again: \(error.message)"
                    )
                }
            }
            loaded[image] = await docker.imageID(name)
            if !name.contains("@") {
                copy.context.print("warning: the backup lacks the image \(name), so today's version is used")
            }
        }
        return loaded
    }

    /// - Returns: its spool.
    private func extract(_ backup: StoredBackup, _ manifest: Manifest, into kind: Staging.Tree, spool: Directory)
        async throws(PortError) -> Directory
    {
        async let fetched: Result<Directory, PortError> = Result { () async throws(PortError) in
            try await backup.extractSpool(of: manifest, into: spool)
        }
        for area in staging.areas {
            let own: [Directory] = (file.map { [$0.root] } ?? staging.roots).filter { $0.area == area }.map(\.source)
            if own.isEmpty { continue }
            let (space, tree): (FreeSpace, Directory) = (FreeSpace(path: area.path), area.appending(kind.rawValue))
            let cache: Directory = area.appending("cache-\(kind)")
            for snapshot in manifest.snapshots {
                guard snapshot.paths.contains(where: own.contains) else { continue }
                let paths: [Directory] = file?.neededPaths ?? snapshot.paths.filter(own.contains)
                try space.require(paths == snapshot.paths ? Int64(clamping: snapshot.bytes) : 0)
                try await space.bound { () async throws(PortError) in
                    try await backup.extract(paths, of: snapshot, into: tree, cache: cache)
                }
            }
            for (index, root) in manifest.roots.enumerated() where own.contains(root) {
                try await ChangeLayers.apply(
                    try await fetched.get().appending(Manifest.layers(ofRoot: index)),
                    to: tree
                )
            }
            try await backup.applySQLiteCopies(to: tree, using: area.appending("sqlite-\(kind)"), cache: cache)
            try await cache.remove()
        }
        return try await fetched.get()
    }

    // MARK: To a time

    private func extractContinuation() async throws(PortError) -> Directory? {
        guard let continuation else { return nil }
        return try await extract(
            continuation.backup,
            continuation.manifest,
            into: .later,
            spool: scratch.appending("later")
        )
    }

    /// Files have no log. Those of the backup stay as they are. For the services that use a database, those that the next
    /// backup has in addition are added, because restored rows may refer to them.
    private func addLaterFiles() async throws(PortError) {
        guard let continuation else { return }
        let (deployment, next): (Deployment, Manifest) = (manifest.deployment, continuation.manifest)
        func written(by services: [Deployment.Service]) -> [Directory] {
            services.flatMap(\.mounts).filter { !$0.isReadOnly }.map(\.source).unique
        }
        let stores: [Directory] = written(by: deployment.services.filter { $0.isDatabase || $0.isMemoryStore == true })
        let clients: [Deployment.Service] = deployment.services.filter(deployment.usesDatabase)
        var left: Int = 0
        for root in written(by: clients.isEmpty ? deployment.services : clients)
        where !root.isWithin(stores + manifest.omitted) && root.isWithin(manifest.roots) {
            left += try await LaterFiles.add(
                from: staging.place(of: root, in: .later),
                to: staging.place(of: root, in: .copy),
                writtenBy: continuation.end,
                omitting: stores.map { staging.place(of: $0, in: .later) }
            )
        }
        let remedy: String = "they are in \(continuation.backup.backup.name)"
        if left > 0 {
            copy.context.print(
                "warning: \(left) later files are not restored, because others in their directories had changed; \(remedy)"
            )
        }
        if next.images != manifest.images
            || !written(by: next.deployment.services).allSatisfy(written(by: deployment.services).contains)
        {
            copy.context.print(
                "warning: the project was redeployed after \(backup.backup.name), so newer images and mounts are not restored; \(remedy)"
            )
        }
        for area in staging.areas { try await area.appending(Staging.Tree.later.rawValue).remove() }
    }

    private func requireStores() throws(PortError) {
        for store in manifest.savedStores {
            let place: Directory = staging.place(of: store.path, in: .copy)
            // A symbolic link could lead to production.
            guard place.exists, Directory(resolving: place.path) == place else {
                throw PortError(.damaged, "it lacks \(store.label)")
            }
        }
    }
}
