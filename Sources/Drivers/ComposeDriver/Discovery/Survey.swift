import AgentFile
import Domain
import Driver
import DumpDriver
import FileDriver
import Host
import Ports

extension ComposeBackups {
    /// Those that have a container.
    package static func projects(environment: [String: String]) async throws(PortError) -> [ComposeDefinition] {
        let all: [Container] = try await Docker(environment: environment).containers(labelled: Container.directoryLabel)
            .filter { $0.label(ApplicationCopy.labelKey).isEmpty }
        return Dictionary(grouping: all, by: \.project).sorted { $0.key < $1.key }.map { name, own in
            let directory: Directory = own.map(\.directory).first(where: \.exists) ?? own[0].directory
            var definition = ComposeDefinition(directory: directory.path)
            if all.contains(where: { $0.directory == directory && $0.project != name }) { definition.project = name }
            return definition
        }
    }

    /// Runs the discovery of a backup, and changes nothing.
    package static func survey(_ definition: ComposeDefinition, named name: BackupName, environment: [String: String])
        async throws(PortError) -> ComposeSurvey
    {
        let site = ComposeSite(
            name: name,
            definition: definition,
            docker: Docker(environment: environment),
            protected: []
        )
        try definition.validate(at: site.setting)
        let found: Discovery = try await Discovery(of: site)
        let manifest: Manifest = found.manifest
        for entry in definition.exclude ?? [] { try site.requireMatch(of: entry, in: manifest) }
        let model = IsolatedModel(manifest, untested: definition.untested ?? [])
        let tested: [Deployment.Service] = model.services
        var survey = ComposeSurvey(project: manifest.deployment.name) { check in
            await found.project.objection(to: check, among: tested)
        }
        survey.files = manifest.deployment.files
        survey.sharedPaths =
            manifest.savedStores.map(\.path.path)
            + manifest.deployment.services.compactMap { $0.model[["build", "context"]]?.string }
        survey.items = try await found.serviceItems + manifest.storeItems(hold: found.hold)
        survey.frozenBytes = await found.frozenBytes()
        var logs: [String] = []
        for database in manifest.databases {
            guard let obstacle = try await (found.server(of: database) as? any OnlineEngine)?.logObstacle() else {
                continue
            }
            logs.append("\(database.service) can be restored only to the time of a backup: \(obstacle)")
        }
        survey.hasLog = !manifest.databases.isEmpty && manifest.coldCopies.isEmpty && logs.isEmpty
        for path in site.excludedPaths(in: manifest.deployment).unique
        where !manifest.stores.contains(where: { $0.path == path }) {
            survey.items.append(
                ComposeSurvey.Item(
                    "path",
                    manifest.deployment.label(of: path),
                    bytes: await path.usedBytes(),
                    method: "left out: excluded"
                )
            )
        }
        survey.warnings = found.gaps.map { $0.finding(in: name.rawValue).text } + found.notes + logs
        survey.warnings += manifest.warnings + model.untested.map { "not tested by drills: \($0)" }
        survey.warnings += try found.staleMountWarnings()
        survey.pages = tested.flatMap(\.publishedURLs)
        return survey
    }
}

extension ComposeSite {
    fileprivate func requireMatch(of entry: String, in manifest: Manifest) throws(PortError) {
        var single: ComposeDefinition = definition
        single.exclude = [entry]
        let site = ComposeSite(name: name, definition: single, docker: docker, protected: protected)
        let roots: [Directory] = manifest.stores.map(\.path) + [manifest.deployment.directory]
        for path in site.excludedPaths(in: manifest.deployment) {
            if roots.contains(where: { path.contains($0) }) || path.exists && path.isWithin(roots) { return }
        }
        throw PortError(
            .rejected,
            "--exclude: \(entry) matches nothing; \(entry.remedy(among: manifest.stores.map(\.label)))"
        )
    }
}

extension Discovery {
    /// The size of the databases that are copied as files, and of other large files that are in use.
    fileprivate func frozenBytes() async -> UInt64 {
        var files: [Directory] = manifest.deployment.services.filter { manifest.coldCopies[$0.name] != nil }
            .flatMap(\.mounts).filter { !$0.isReadOnly && manifest.store(of: $0)?.omission == nil }.map(\.source)
        for store in manifest.savedStores { files += (try? await SQLiteFiles(in: store.path).find()) ?? [] }
        let search: [String] =
            ["find"] + manifest.roots.map(\.path) + ["-xdev", "-type", "f", "-size", "+64M", "-mmin", "-2"]
        files += (await Command(search).outputLines(within: .seconds(100)) ?? []).filter { !$0.isEmpty }.map {
            Directory(path: $0)
        }
        var total: UInt64 = 0
        for file in files.outermost where !file.isWithin(manifest.omitted + manifest.databases.map(\.data)) {
            total += await file.usedBytes() ?? 0
        }
        return total
    }

    fileprivate var serviceItems: [ComposeSurvey.Item] {
        manifest.deployment.services.map { (service: Deployment.Service) -> ComposeSurvey.Item in
            var state: String = hold == .stop ? "stopped during a backup" : "frozen for an instant"
            if keptRunning.contains(service.name) { state = "keeps running" }
            if !project.containers(of: service.name).contains(where: \.isRunning) { state = "not running" }
            return ComposeSurvey.Item("service", service.name, method: "image saved; \(state)")
        }
    }
}

extension Manifest {
    fileprivate func storeItems(hold: Discovery.Hold) async throws(PortError) -> [ComposeSurvey.Item] {
        var items: [ComposeSurvey.Item] = []
        for (databases, kind) in [(dumps, "dump"), (hotCopies ?? [], "base backup and WAL")] {
            for database in databases {
                let method: String = "\(database.engine.type.title) \(kind)"
                items.append(
                    ComposeSurvey.Item(
                        "database",
                        database.service,
                        bytes: await database.data.usedBytes(),
                        method: method
                    )
                )
            }
        }
        for (service, reason) in coldCopies.sorted(by: { $0.key < $1.key }) {
            items.append(
                ComposeSurvey.Item(
                    "database",
                    service,
                    method: "\(hold == .stop ? "stopped" : "frozen") and copied, because \(reason)"
                )
            )
        }
        for store in stores {
            let kind: String = store.isDirectory ? "mount" : "file"
            if let omission = store.omission {
                items.append(ComposeSurvey.Item(kind, store.label, method: "left out: \(omission.reason)"))
                continue
            }
            let dump: Database? = dumps.first { store.path.contains($0.data) }
            let method: String = dump.map { "copied, except what the dump of \($0.service) holds" } ?? "copied"
            items.append(ComposeSurvey.Item(kind, store.label, bytes: await store.path.usedBytes(), method: method))
            for file in try await SQLiteFiles(in: store.path).find() where !file.isWithin(omitted) {
                let name: String = "\(store.label)\(file.path.dropFirst(store.path.path.count))"
                items.append(
                    ComposeSurvey.Item(
                        "database",
                        name,
                        bytes: await file.usedBytes(),
                        method: "SQLite, copied with its WAL"
                    )
                )
            }
        }
        let bytes: UInt64? = await deployment.directory.usedBytes()
        return items + [ComposeSurvey.Item("project", deployment.directory.path, bytes: bytes, method: "copied")]
    }
}

extension Manifest.Store.Omission {
    fileprivate var reason: String {
        switch self {
        case .excluded: "excluded"
        case .holdfast: "belongs to Holdfast"
        case .temporary: "a tmpfs"
        case .hostFile: "belongs to the host"
        case .hostAccess: "a socket, a device or a system directory"
        }
    }
}

extension LiveProject {
    fileprivate func objection(to check: ComposeDefinition.Check, among tested: [Deployment.Service]) async -> String? {
        guard let page = check.page(among: tested),
            let container = containers(of: page.service).first(where: \.isRunning)
        else {
            return
                "no running service that drills start publishes the port of \(check.url); use http://SERVICE:PORT/PATH"
        }
        return await page.objection(in: container)
    }
}
