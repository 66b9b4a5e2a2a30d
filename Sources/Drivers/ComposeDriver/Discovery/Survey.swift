import AgentFile
import Domain
import Driver
import DumpDriver
import FileDriver
import Host
import Ports

extension ComposeBackups {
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
        survey.items = try await found.serviceItems + manifest.storeItems()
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
        survey.warnings = found.gaps.map { $0.finding(in: name.rawValue).text } + found.notes
        survey.warnings += manifest.warnings + model.untested.map { "not tested by drills: \($0)" }
        survey.warnings += try found.staleMountWarnings()
        for service in tested where !service.isDatabase {
            for port in service.model.items("ports") where port.text("protocol") != "udp" {
                if let number = Int(port.text("published")) { survey.pages.append("http://127.0.0.1:\(number)/") }
            }
        }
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
    fileprivate var serviceItems: [ComposeSurvey.Item] {
        manifest.deployment.services.map { (service: Deployment.Service) -> ComposeSurvey.Item in
            var state: String = service.isIdle ? "not running" : "stopped during a backup"
            if keptRunning.contains(service.name) { state = "keeps running" }
            return ComposeSurvey.Item("service", service.name, method: "image saved; \(state)")
        }
    }
}

extension Manifest {
    fileprivate func storeItems() async throws(PortError) -> [ComposeSurvey.Item] {
        var items: [ComposeSurvey.Item] = []
        for dump in dumps {
            let method: String = "\(dump.engine.type.title) dump"
            items.append(
                ComposeSurvey.Item("database", dump.service, bytes: await dump.data.usedBytes(), method: method)
            )
        }
        for (service, reason) in coldCopies.sorted(by: { $0.key < $1.key }) {
            items.append(ComposeSurvey.Item("database", service, method: "stopped and copied, because \(reason)"))
        }
        for store in stores {
            let kind: String = store.isDirectory ? "mount" : "file"
            if let omission = store.omission {
                items.append(ComposeSurvey.Item(kind, store.label, method: "left out: \(omission.reason)"))
                continue
            }
            let dump: Dump? = dumps.first { store.path.contains($0.data) }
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
        guard let (service, port) = check.target(among: tested),
            let container = containers(of: service).first(where: \.isRunning)
        else {
            return "no service that drills start publishes the port of \(check.url); use http://SERVICE:PORT/PATH"
        }
        do throws(PortError) { return try await check.mismatch(in: container, port: port, seconds: 10) } catch {
            return error.message
        }
    }
}
