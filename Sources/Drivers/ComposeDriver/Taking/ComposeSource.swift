import AgentFile
import CDriverScripts
import Domain
import Driver
import DumpDriver
import FileDriver
import Host
import Ports

/// Takes a backup of a whole application: its images, its data, and what describes and verifies it.
struct ComposeSource: ResticSource {
    let site: ComposeSite
    let restic: Restic

    var origin: String {
        let directory: String = site.definition.directory.path
        return site.definition.project.map { "\($0) in \(directory)" } ?? directory
    }

    func isStandby() -> Bool { false }

    func resumeProduction(_ context: StepContext) async throws(PortError) {
        try await ServiceFreeze(site, in: context.directories).thaw()
        try await ServicePause(site, in: context.directories).resume()
    }

    func confirmProduction(_ context: StepContext) async throws(PortError) {
        try await RestartCheck(site, in: context.directories).confirm()
    }

    func content() -> ResticContent {
        ResticContent { (writer, context) async throws(PortError) in try await write(to: writer, context) }
    }

    private func write(to writer: ResticWriter, _ context: StepContext) async throws(PortError) -> [String: String] {
        let file: Directory = site.lastManifest(in: context.directories)
        let former: Manifest? = file.read()
        let isFinal: Bool = FinalBackup(of: site.name, in: context.directories).isRequested
        async let listing: Result<[ResticBackup], PortError> = Result { () async throws(PortError) in
            try await restic.backups(of: site.name, within: CommandLimits.day)
        }
        let found: Discovery = try await Discovery(of: site, after: former, isFinal: isFinal)
        if isFinal { try found.requireQuiescence() }
        let previous: ResticBackup? = try await listing.get().last { $0.point != nil }
        var facts: [String: String] = await ExpectedMounts(of: found.manifest.roots, omitting: found.manifest.omitted)
            .facts(after: previous)
        let missing: [String: String] = try await saveImages(of: found.manifest, to: writer, after: previous, context)
        let (pages, failed): ([Manifest.Page], [CoverageGap]) = await request(pagesOf: found, after: former, context)
        let taken: ApplicationCut.Taken = try await ApplicationCut(of: found, site, to: writer, context)
            .take(continuing: previous.map(BackupChain.marks) ?? [:])
        var manifest: Manifest = taken.manifest
        (manifest.pages, manifest.missingImages) = (pages, missing.isEmpty ? nil : missing)
        manifest.sqliteFiles = await sqliteFiles(in: manifest, after: former)
        try file.write(manifest)
        try await writer.save(.output(of: Command(["cat", file.path]), named: Manifest.fileName), isData: false)
        let lost: [CoverageGap] = missing.sorted(by: <).map { id, name in
            CoverageGap(
                kind: .image,
                service: manifest.deployment.services.first { $0.image == id }?.name ?? "its service",
                place: name
            )
        }
        let gaps: [CoverageGap] = failed + lost + found.gaps
        for warning in manifest.warnings { context.print("warning: \(warning)") }
        for note in found.notes { context.print(note) }
        for gap in gaps { context.print("warning: \(gap.finding(in: site.name.rawValue).text)") }
        facts.merge(taken.facts.merging(BackupChain.facts(of: taken, after: previous)) { $1 }) { $1 }
        facts[CoverageGap.key] = CoverageGap.fact(for: gaps)
        facts[StoredBackup.projectKey] = manifest.deployment.name
        return facts
    }

    /// A recovery then needs no registry.
    ///
    /// - Returns: the ``Manifest/missingImages``.
    private func saveImages(
        of manifest: Manifest,
        to writer: ResticWriter,
        after previous: ResticBackup?,
        _ context: StepContext
    )
        async throws(PortError) -> [String: String]
    {
        var missing: [String: String] = [:]
        for image in manifest.images {
            let export = Command(
                site.docker.prefix + ["bash", "-c", String(cString: script_compose_image), "bash", image]
            )
            do throws(PortError) {
                try await writer.share(outputOf: export, named: Manifest.fileName(ofImage: image), with: previous)
            } catch {
                if let interruption = context.interruption { throw interruption }
                context.print(error.message)
                let digest: String? = try? await site.docker.inspect("image", [image]).first?.strings("RepoDigests")
                    .first
                missing[image] = digest ?? manifest.deployment.name(ofImage: image)
            }
        }
        return missing
    }

    /// Finds where each check leads, and whether production passes it.
    private func request(pagesOf found: Discovery, after former: Manifest?, _ context: StepContext) async
        -> (pages: [Manifest.Page], failed: [CoverageGap])
    {
        let services: [Deployment.Service] = found.manifest.deployment.services.filter { !$0.isIdle }
        var (pages, failed): ([Manifest.Page], [CoverageGap]) = ([], [])
        for check in site.definition.checks ?? [] {
            var page: Manifest.Page? = check.page(among: services)
            if page == nil, let known = former?.pages?.first(where: { $0.check.url == check.url }),
                services.contains(where: { $0.name == known.service })
            {
                page = Manifest.Page(check: check, service: known.service, port: known.port)
                context.print(
                    "warning: no service publishes the port of \(check.url), so \(known.service) is asked instead; correct \(site.setting).checks"
                )
            }
            var mismatch: String? = "no service publishes the port of \(check.url)"
            if let own = page {
                let container: Container? = found.project.containers(of: own.service).first(where: \.isRunning)
                mismatch = if let container { await own.objection(in: container) } else { nil }
                page?.hasPassed = container != nil && mismatch == nil
            }
            pages += [page].compactMap(\.self)
            guard let mismatch else { continue }
            context.print(mismatch)
            failed.append(CoverageGap(kind: .page, service: page?.service ?? "checks", place: check.url))
        }
        return (pages, failed)
    }

    private func sqliteFiles(in manifest: Manifest, after former: Manifest?) async -> [Directory] {
        var files: [Directory] = former?.sqliteFiles ?? []
        for store in manifest.savedStores { files += (try? await SQLiteFiles(in: store.path).find()) ?? [] }
        return files.unique.filter(\.isFile)
    }
}

extension Discovery {
    /// Refuses the final backup of a move if a write could follow it, or be missing from it.
    fileprivate func requireQuiescence() throws(PortError) {
        if let job = project.containers.first(where: { $0.isOneOff && $0.isRunning }) {
            throw PortError(.rejected, "\(job.name) could write after the final backup; wait for it, or stop it")
        }
        if let service = namespaceOwners.first {
            throw PortError(
                .rejected,
                "\(service) could write after the final backup; stop the containers that share its namespace"
            )
        }
        if let service = memoryStores.filter({ $0.value.coverage == .none(.reconfigured) }).keys.min() {
            throw PortError(
                .rejected,
                "the move would lose the last writes to \(service): \(MemoryStore.Risk.reconfigured.rawValue)"
            )
        }
    }
}
