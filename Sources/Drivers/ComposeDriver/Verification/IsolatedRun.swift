import Domain
import Driver
import FileDriver
import Host
import Ports

/// Starts a restored application in isolation, verifies it, and removes all that it has written.
struct IsolatedRun: Sendable {
    let copy: ApplicationCopy
    let record: ApplicationCopy.Record

    /// - Throws: why the application does not work, or could not be tested.
    func verify(_ request: RestoreRequest) async throws(PortError) {
        try await copy.tearDown()
        var failure: PortError?
        let space = Precondition(every: .seconds(1)) { () throws(PortError) in
            for area in record.staging.areas { try FreeSpace(path: area.path).require() }
        }
        do throws(PortError) { try await space.hold { () async throws(PortError) in try await run(request) } } catch {
            failure = error
        }
        try await StepContext.cleanUp { () async throws(PortError) in try await copy.tearDown() }
        if let failure { throw failure }
    }

    private func run(_ request: RestoreRequest) async throws(PortError) {
        let (site, staging): (ComposeSite, Staging) = (copy.site, record.staging)
        let model = IsolatedModel(record.manifest, untested: site.definition.untested ?? [], isDrill: copy.isDrill)
        guard !model.services.isEmpty else {
            throw PortError(.rejected, "no service can run in isolation: \(model.untested.excerpt())")
        }
        let overlays: [Overlay] = staging.areas.map(Overlay.init)
        for overlay in overlays { try await overlay.create() }
        let databases: [Directory] = (record.manifest.sqliteFiles ?? []).map { staging.place(of: $0, in: .view) }
        for store in record.manifest.savedStores {
            let label: String = store.label
            guard let area = staging.areas.first(where: { $0.contains(staging.place(of: store.path, in: .view)) })
            else { continue }
            let findings: [RecoveryFinding] = try await SQLiteFiles(in: staging.place(of: store.path, in: .view))
                .verify(
                    labelled: label,
                    including: databases,
                    using: area.appending("sqlite-check"),
                    ignoring: { request.ignores($0.isEmpty ? label : "\(label)/\($0)") }
                )
            for finding in findings {
                guard finding.code == .notChecked else { throw PortError(.rejected, finding.evidence) }
                copy.context.report(finding)
            }
        }
        let memory: Int? = try await site.docker.engine().memory.map { $0 / 2 }
        let pages: [Manifest.Page] = record.manifest.pages(or: site.definition.checks)
        // A drill shows what they need. A recovery must not wait for them.
        let dispensable: [String] = copy.isDrill ? [] : record.manifest.dispensableServices(besides: pages)
        var json: JSON = model.json(id: copy.id, memory: memory) { staging.place(of: $0, in: .view) }
        json.relaxDependencies(on: dispensable)
        let addresses: FixedAddresses? = await FixedAddresses(of: model.services, in: record.manifest, site.docker)
        addresses?.addHolders(to: &json)
        let project: GeneratedProject = try GeneratedProject(
            json,
            in: copy.directory,
            starting: model.services,
            for: copy
        )
        let volumes: [String] = try await site.docker.lines(["volume", "ls", "--quiet"])
        let proof = IsolationProof(copy: copy, views: overlays.map(\.view), foreignVolumes: volumes)
        try await project.compose(["create"])
        try proof.examine(await project.containers())
        let probe: Container? = try await proof.startProbe(from: record.manifest.images)
        if let probe { try await proof.probe(from: probe) }
        try await addresses?.assign(in: project)
        copy.context.print("starting \(model.services.map(\.name).joined(separator: ", ")) in isolation")
        do throws(PortError) {
            for fault in try await project.start(dispensable: dispensable) {
                copy.context.print("warning: in isolation, \(fault)")
            }
        } catch {
            guard !record.manifest.dispensableServices(besides: pages).isEmpty else { throw error }
            throw PortError(
                error.code,
                "\(error.message); if a service needs the internet, list it in \(site.setting).untested"
            )
        }
        if probe == nil, let container = try await project.containers().first { try await proof.probe(from: container) }
        let passed: [Manifest.Page] = try await project.request(pages)
        for query in request.queries { try await project.verify(query) }
        copy.context.output("application", passed.isEmpty ? "started" : passed.map(\.evidence).joined(separator: " "))
    }
}

/// A writable view of a copy. A started application consumes its job queues, and that must never reach production.
struct Overlay {
    let area: Directory
    var view: Directory { area.appending(Staging.Tree.view.rawValue) }

    /// Some file systems, such as NFS, cannot hold an overlay.
    func create() async throws(PortError) {
        let script: String = """
            cd "$0" && mkdir view upper work || exit
            mount -t overlay holdfast -o lowerdir=copy,upperdir=upper,workdir=work,redirect_dir=on view ||
                cp --archive --reflink=auto --no-target-directory copy view
            """
        try await BackupTool.run("sh", "-c", script, area.path)
    }

    func remove() async throws(PortError) {
        if area.mountsBelow.contains(view.path) { try await BackupTool.run("umount", "--lazy", "--", view.path) }
        for directory in [view, area.appending("upper"), area.appending("work")] { try await directory.remove() }
    }
}
