import CDriverScripts
import Domain
import Driver
import DumpDriver
import FileDriver
import Host
import Ports

/// Takes a backup of a whole application. Its dumps and files agree, because nothing but the databases runs meanwhile.
struct ComposeSource: ResticSource {
    let site: ComposeSite
    let restic: Restic

    var origin: String {
        let directory: String = site.definition.directory.path
        return site.definition.project.map { "\($0) in \(directory)" } ?? directory
    }

    func isStandby() -> Bool { false }

    func resumeProduction(_ context: StepContext) async throws(PortError) {
        try await ServicePause(site, in: context.directories).resume()
    }

    func confirmProduction(_ context: StepContext) async throws(PortError) {
        try await RestartCheck(site, in: context.directories).confirm()
    }

    func content() -> ResticContent {
        ResticContent { (writer, context) async throws(PortError) in try await write(to: writer, context) }
    }

    private func write(to writer: ResticWriter, _ context: StepContext) async throws(PortError) -> [String: String] {
        let found: Discovery = try await Discovery(of: site)
        let mounts = ExpectedMounts(of: found.manifest.snapshots.flatMap(\.paths), omitting: found.manifest.omitted)
        var facts: [String: String] = try await mounts.facts(for: site.name, in: restic)
        // A recovery needs no registry, and restic stores each layer once.
        for image in found.manifest.images {
            let name: String = Manifest.fileName(ofImage: image)
            let export = Command(
                site.docker.prefix + ["bash", "-c", String(cString: script_compose_image), "bash", image]
            )
            try await writer.save(.output(of: export, named: name), isData: false)
        }
        var writers: [[Container]] = []
        let isFinal: Bool = FinalBackup(of: site.name, in: context.directories).isRequested
        if isFinal, let job = found.project.containers.first(where: { $0.isOneOff && $0.isRunning }) {
            throw PortError(.rejected, "\(job.name) could write after the final backup; wait for it, or stop it")
        }
        if isFinal, let service = found.namespaceOwners.first {
            throw PortError(
                .rejected,
                "\(service) could write after the final backup; stop the containers that share its namespace"
            )
        }
        if isFinal,
            let (service, risk) = found.memoryStores.first(where: { [.shell, .reconfigured].contains($0.value) })
        {
            throw PortError(.rejected, "the move would lose the last writes to \(service): \(risk.rawValue)")
        }
        if site.definition.holdsServices || isFinal {
            for snapshot in found.manifest.snapshots { try await writer.upload(part(snapshot, of: found.manifest)) }
            writers = try await self.writers(of: found)
            try await found.requireRestartable()
        }
        let staleMounts: [String] = try found.staleMountWarnings()
        let restarts = RestartCheck(site, in: context.directories)
        if !isFinal { try restarts.expect(Array(writers.joined())) }
        let start: Instant = SystemTime().instant
        let pause = ServicePause(site, in: context.directories)
        var manifest: Manifest = found.manifest
        if site.definition.holdsServices || isFinal {
            manifest = try await pause.hold(writers) { (stopped: [Container]) async throws(PortError) -> Manifest in
                var manifest: Manifest = try await save(found, to: writer)
                manifest.warnings += stopped.filter(\.wasKilled).map(\.service).unique.map {
                    "\($0) was killed, and lost any unsaved data; let it handle SIGTERM, or raise its stop_grace_period"
                }
                return manifest
            }
        } else {
            let added: [String: String] = try await sqliteCopies(of: found.manifest, context).saving(
                to: writer,
                context
            ) {
                (copies: Directory?) async throws(PortError) in
                if let copies { try await writer.save(.directory(copies.path)) }
                manifest = try await save(found, to: writer)
            }
            facts.merge(added) { own, _ in own }
        }
        manifest.warnings += staleMounts
        if !writers.joined().isEmpty {
            let isUp: Bool = isFinal ? false : await restarts.wait(includingHealthChecks: false, context)
            let downtime: String = (SystemTime().instant - start).rough
            context.print("the services were stopped for \(downtime)")
            context.output("downtime", downtime)
            if isUp { await restarts.wait(includingHealthChecks: true, context) }
        }
        let file: Directory = site.state(in: context.directories).appending(Manifest.fileName)
        manifest.sqliteFiles = await sqliteFiles(in: manifest, after: file)
        try file.write(manifest)
        try await writer.save(.output(of: Command(["cat", file.path]), named: Manifest.fileName), isData: false)
        for warning in manifest.warnings { context.print("warning: \(warning)") }
        for note in found.notes { context.print(note) }
        for gap in found.gaps { context.print("warning: \(gap.finding(in: site.name.rawValue).text)") }
        facts[CoverageGap.key] = CoverageGap.fact(for: found.gaps)
        facts[StoredBackup.projectKey] = manifest.deployment.name
        return facts
    }

    /// For services that keep running.
    private func sqliteCopies(of manifest: Manifest, _ context: StepContext) -> SQLiteCopies {
        let roots: [Directory] = manifest.snapshots.flatMap(\.paths)
        return SQLiteCopies(
            for: site.name,
            of: roots,
            omitting: manifest.omitted + roots.map { $0.appending(Staging.name) },
            beside: Directory(resolving: manifest.deployment.directory.path),
            or: context.directories,
            ignoring: { _ in false }
        )
    }

    private func sqliteFiles(in manifest: Manifest, after previous: Directory) async -> [Directory] {
        var files: [Directory] = previous.read(Manifest.self)?.sqliteFiles ?? []
        for store in manifest.savedStores { files += (try? await SQLiteFiles(in: store.path).find()) ?? [] }
        return files.unique.filter(\.isFile)
    }

    /// The first pass may have taken hours.
    private func writers(of found: Discovery) async throws(PortError) -> [[Container]] {
        let now: LiveProject = try await LiveProject(site.definition, site.docker)
        guard
            now.containers.filter({ !$0.isOneOff }).map(\.id)
                == found.project.containers.filter({ !$0.isOneOff }).map(\.id)
        else {
            throw PortError(.unavailable, "the application was redeployed during the backup; try again")
        }
        return found.manifest.deployment.tiers.map { tier in
            tier.filter { !found.keptRunning.contains($0.name) }.flatMap { now.containers(of: $0.name) }.filter(
                \.isRunning
            )
        }
    }

    private func save(_ found: Discovery, to writer: ResticWriter) async throws(PortError) -> Manifest {
        var manifest: Manifest = found.manifest
        for (index, dump) in manifest.dumps.enumerated() {
            let server: any DumpEngine = try await dump.engine.server(in: found.container(of: dump), site.docker)
            let record: DumpRecord = try await server.dump { program async throws(PortError) in
                try await writer.save(.output(of: program, named: dump.fileName))
            }
            guard record.isConsistent else {
                let remedy: String = "stop its other clients, or add it to \(site.setting).cold_copy"
                throw PortError(
                    .rejected,
                    "\(dump.service) took writes during its dump, which has no snapshot; \(remedy)"
                )
            }
            manifest.dumps[index].fingerprints = record.fingerprints?.text
        }
        for (index, snapshot) in manifest.snapshots.enumerated() {
            manifest.snapshots[index].bytes = try await writer.save(part(snapshot, of: found.manifest))
        }
        return manifest
    }

    private func part(_ snapshot: Manifest.Snapshot, of manifest: Manifest) throws(PortError) -> ResticContent.Part {
        var excluded: [Directory] =
            manifest.omitted + manifest.snapshots.flatMap(\.paths).filter { !snapshot.paths.contains($0) }
        for dump in manifest.dumps { excluded += try dump.replacedEntries(in: dump.data) }
        // An excluded directory itself is saved, so that an empty host gets it with its owner.
        let patterns: [String] = excluded.filter { $0.isWithin(snapshot.paths) }.map {
            $0.path.escapedForGlob + ($0.isDirectory ? "/*" : "")
        }
        return .paths(snapshot.paths.map(\.path), excluding: patterns + [Staging.name])
    }
}
