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
            let (data, step): (Directory, DatabaseRecovery) = (staging.place(of: dump.data, in: .loading), recovery(of: dump, spool: later))
            results[dump.service] = try await FreeSpace(path: data.nearestExisting.path).bound { () async throws(PortError) in
                try await step.load(from: backup, into: data)
            }
        }
        let spool: Directory = try await extraction.get()
        for dump in manifest.dumps {
            try await dump.merge(staging.place(of: dump.data, in: .loading), into: staging.place(of: dump.data, in: .copy))
        }
        for database in manifest.hotCopies ?? [] {
            copy.context.print("replaying the log of \(database.service)")
            let step: DatabaseRecovery = recovery(of: database, spool: spool)
            // The next backup has the rest of the last segment.
            if let more = later?.appending(Manifest.log(of: database.service)) {
                for name in try more.entries() where name.allSatisfy(\.isHexDigit) {
                    try await BackupTool.run("mv", "-fT", "--", more.appending(name).path, step.log.appending(name).path)
                }
            }
            results[database.service] = try await step.replay(on: staging.place(of: database.data, in: .copy))
        }
        for (_, result) in results.sorted(by: { $0.key < $1.key }) { result.findings.bounded.forEach(copy.context.report) }
        try await addLaterFiles()
        try await scratch.remove()
        try requireStores()
        return (images, results.mapValues(\.counts))
    }

    private func loadImages() async throws(PortError) -> [String: String] {
        var loaded: [String: String] = [:]
        for image in manifest.images {
            let name: String? = manifest.missingImages?[image]
            if !copy.context.isTest || name != nil, await docker.imageID(image) != nil { continue }
            guard let name else {
                loaded[image] = try await backup.loadImage(image, into: docker)
                continue
            }
            if await docker.imageID(name) == nil {
                do throws(PortError) { try await docker.run(["pull", "--quiet", "--", name], within: CommandLimits.day) } catch {
                    throw PortError(.unavailable, "the backup lacks the image \(name); build or load it, and try again: \(error.message)")
                }
            }
            loaded[image] = await docker.imageID(name)
            if !name.contains("@") { copy.context.print("warning: the backup lacks the image \(name), so today's version is used") }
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
            let own: [Directory] = staging.roots.filter { $0.area == area }.map(\.source)
            let (space, tree): (FreeSpace, Directory) = (FreeSpace(path: area.path), area.appending(kind.rawValue))
            let cache: Directory = area.appending("cache-\(kind)")
            for snapshot in manifest.snapshots {
                let paths: [Directory] = snapshot.paths.filter(own.contains)
                guard !paths.isEmpty else { continue }
                try space.require(paths == snapshot.paths ? Int64(clamping: snapshot.bytes) : 0)
                try await space.bound { () async throws(PortError) in
                    try await backup.extract(paths, of: snapshot, into: tree, cache: cache)
                }
            }
            for (index, root) in manifest.roots.enumerated() where own.contains(root) {
                try await ChangeLayers.apply(try await fetched.get().appending(Manifest.layers(ofRoot: index)), to: tree)
            }
            try await backup.applySQLiteCopies(to: tree, using: area.appending("sqlite-\(kind)"), cache: cache)
            try await cache.remove()
        }
        return try await fetched.get()
    }

    // MARK: To a time

    private func extractContinuation() async throws(PortError) -> Directory? {
        guard let continuation else { return nil }
        return try await extract(continuation.backup, continuation.manifest, into: .later, spool: scratch.appending("later"))
    }

    /// Files have no log. Those of the backup stay as they are, and those that the next one has in addition are added if
    /// they had been written by then. The files of a database belong together, and so are left alone.
    private func addLaterFiles() async throws(PortError) {
        guard let continuation else { return }
        let stores: [Directory] = manifest.deployment.services.filter { $0.isDatabase || $0.isMemoryStore == true }
            .flatMap(\.mounts).filter { !$0.isReadOnly }.map(\.source)
        let written: [Directory] = manifest.deployment.services.flatMap(\.mounts).filter { !$0.isReadOnly }.map(\.source)
        for root in written.unique where !root.isWithin(stores + manifest.omitted) && root.isWithin(manifest.roots) {
            try await LaterFiles.add(
                from: staging.place(of: root, in: .later),
                to: staging.place(of: root, in: .copy),
                writtenBy: continuation.end,
                omitting: stores.map { staging.place(of: $0, in: .later) }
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
