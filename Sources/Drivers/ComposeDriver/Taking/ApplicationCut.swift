import Domain
import Driver
import DumpDriver
import FileDriver
import Host
import Ports

/// Saves an application's databases and files as of one instant (safety contract, 3.17).
///
/// All files are uploaded while it runs. The services that write files are then held, each database fixes its state, and
/// the files that have changed meanwhile are copied to the local disk. Dumps, logs and those files are uploaded afterwards.
struct ApplicationCut: Sendable {
    struct Taken: Sendable {
        var manifest: Manifest
        /// The data is that of a moment in this period.
        var period: ClosedRange<Timestamp>
        /// By service.
        var logs: [String: LogLink] = [:]
        var facts: [String: String] = [:]
    }

    /// What one of the concurrent tasks has found.
    private enum Outcome: Sendable {
        case files(Taken)
        case log(String, LogLink)
        case fingerprints(String, String?)
        case snapshot
    }

    private let found: Discovery
    private let site: ComposeSite
    private let writer: ResticWriter
    private let context: StepContext
    /// On the engine's file system, where no container sees it.
    private let spool: Directory
    private let layers: [ChangeLayers]
    private let cuts: [String: Cut]
    private var isFinal: Bool { FinalBackup(of: site.name, in: context.directories).isRequested }

    init(of found: Discovery, _ site: ComposeSite, to writer: ResticWriter, _ context: StepContext) {
        (self.found, self.site, self.writer, self.context) = (found, site, writer, context)
        let id = String(site.state(in: context.directories).path.fingerprint, radix: 36)
        let spool: Directory = found.engine.root.appending("\(Staging.name)/_cut-\(id)")
        let manifest: Manifest = found.manifest
        let fixed: [Directory] = manifest.databases.map(\.data) + found.memoryStores.values.compactMap(\.snapshotFile)
        layers = manifest.roots.enumerated().map { index, root in
            ChangeLayers(
                of: root,
                omitting: manifest.omitted + fixed + manifest.roots.filter { $0 != root },
                and: Staging.name,
                into: spool.appending(Manifest.layers(ofRoot: index))
            )
        }
        self.spool = spool
        cuts = Dictionary(found.snapshotted.map { ($0, Cut()) }) { $1 }
    }

    /// `marks` are the ``LogLink/mark``s of the previous backup, by service.
    func take(continuing marks: [String: String]) async throws(PortError) -> Taken {
        try await spool.remove()
        try DurableFile.createDirectory(spool.path)
        let result: Result<Taken, PortError>
        do throws(PortError) {
            // A full disk would stop the application, but one that is nearly full must still get its backups.
            var taken: Taken = try await FreeSpace(path: spool.path, keepingPercent: 1).bound {
                () async throws(PortError) in try await run(continuing: marks)
            }
            if spool.hasContent {
                try await writer.save(.directory(spool.path), isData: false)
                taken.manifest.spool = spool
            }
            result = .success(taken)
        } catch {
            result = .failure(error)
        }
        try await StepContext.cleanUp { () async throws(PortError) in try await spool.remove() }
        return try result.get()
    }

    private func run(continuing marks: [String: String]) async throws(PortError) -> Taken {
        let outcomes: [Outcome] = try await withTaskGroup(of: Result<Outcome, PortError>.self) { group in
            group.addTask { await .init { () async throws(PortError) in .files(try await saveFiles()) } }
            for (service, cut) in cuts {
                group.addTask {
                    await .init { () async throws(PortError) in
                        let outcome: Outcome = try await save(service, at: cut, since: marks[service])
                        cut.reach(.saved)
                        return outcome
                    }
                }
            }
            var outcomes: [Outcome] = []
            for await result in group {
                do throws(PortError) { outcomes.append(try result.get()) } catch {
                    group.cancelAll()
                    return Result<[Outcome], PortError>.failure(error)
                }
            }
            return .success(outcomes)
        }.get()
        guard var result = outcomes.firstNonNil({ if case .files(let result) = $0 { result } else { nil } }) else {
            throw PortError(.unavailable, "the backup was stopped")
        }
        for case .log(let service, let link) in outcomes { result.logs[service] = link }
        for case .fingerprints(let service, let text) in outcomes {
            for index in result.manifest.dumps.indices where result.manifest.dumps[index].service == service {
                result.manifest.dumps[index].fingerprints = text
            }
        }
        return result
    }

    // MARK: Databases

    private func save(_ service: String, at cut: Cut, since mark: String?) async throws(PortError) -> Outcome {
        if let store = found.memoryStores[service], let file = store.snapshotFile {
            try await store.snapshot(at: cut)
            let owner: ChangeLayers? = layers.filter { $0.root.contains(file) }.max {
                $0.root.path.count < $1.root.path.count
            }
            // The last layer would delete a file that its scan has not seen.
            try await cut.wait(until: .caughtUp)
            try await owner?.add(file)
            return .snapshot
        }
        guard let database = found.manifest.databases.first(where: { $0.service == service }) else { return .snapshot }
        let server: any DumpEngine = try await found.server(of: database)
        let save: DumpSaver = { program async throws(PortError) in
            try await writer.save(.output(of: program, named: database.fileName))
        }
        let isHot: Bool = found.manifest.hotCopies?.contains { $0.service == service } == true
        if let online = server as? any OnlineEngine, isHot == (type(of: online).transientFiles != nil) {
            let log: Directory = spool.appending(Manifest.log(of: service))
            try DurableFile.createDirectory(log.path)
            let capture = LogCapture(
                data: database.data,
                root: try found.container(of: database).root,
                spool: log,
                since: mark
            )
            return .log(service, try await online.capture(at: cut, capture, save))
        }
        // Nothing is held, and the last files are copied after this dump.
        try await cut.awaitFiles()
        try await cut.awaitHold()
        let record: DumpRecord = try await server.dump(save)
        guard record.isConsistent else {
            throw PortError(
                .rejected,
                "\(service) took writes during its dump, which has no snapshot; remove \(site.setting).stop"
            )
        }
        cut.reach(.fixed)
        return .fingerprints(service, record.fingerprints?.text)
    }

    private func awaitDatabases(_ stage: Cut.Stage) async throws(PortError) {
        for cut in cuts.values { try await cut.wait(until: stage) }
    }

    // MARK: Files

    private func saveFiles() async throws(PortError) -> Taken {
        var result = Taken(manifest: found.manifest, period: context.startedAt...context.startedAt)
        try await awaitDatabases(.prepared)
        try await forEachRoot { (root: ChangeLayers) async throws(PortError) in try await root.begin() }
        if found.hold == .none {
            result.facts = try await sqliteCopies.saving(to: writer, context) {
                (copies: Directory?) async throws(PortError) in
                if let copies { try await writer.save(.directory(copies.path)) }
                try await upload(&result.manifest)
            }
        } else {
            try await upload(&result.manifest)
        }
        for cut in cuts.values { cut.reach(.copied) }
        try await awaitDatabases(.ready)
        try await forEachRoot { (root: ChangeLayers) async throws(PortError) in try await root.catchUp() }
        result.manifest.warnings += try found.staleMountWarnings()
        let writers: [[Container]] = try await writers()
        let start: Timestamp = SystemTime().wall
        switch found.hold {
        case .none: try await fix()
        case .freeze: try await ServiceFreeze(site, in: context.directories).hold(writers, during: fix)
        case .stop: result.manifest.warnings += try await stop(writers)
        }
        result.period = start...max(start, SystemTime().wall)
        guard !writers.joined().isEmpty else { return result }
        let downtime: String = (result.period.upperBound - start).text
        context.print("the services were \(found.hold == .stop ? "stopped" : "frozen") for \(downtime)")
        context.output("downtime", downtime)
        return result
    }

    private func upload(_ manifest: inout Manifest) async throws(PortError) {
        for (index, snapshot) in manifest.snapshots.enumerated() {
            var excluded: [Directory] = manifest.omitted + manifest.roots.filter { !snapshot.paths.contains($0) }
            for dump in manifest.dumps { excluded += try dump.replacedEntries(in: dump.data) }
            // An excluded directory itself is saved, so that an empty host gets it with its owner.
            var patterns: [String] = excluded.filter { $0.isWithin(snapshot.paths) }.map {
                $0.path.escapedForGlob + ($0.isDirectory ? "/*" : "")
            }
            for database in manifest.hotCopies ?? [] {
                patterns += (database.engine.online?.transientFiles ?? []).map {
                    "\(database.data.path.escapedForGlob)/\($0)"
                }
            }
            let part: ResticContent.Part = .paths(snapshot.paths.map(\.path), excluding: patterns + [Staging.name])
            manifest.snapshots[index].bytes = try await writer.save(part)
        }
    }

    /// The cut itself.
    @Sendable private func fix() async throws(PortError) {
        for cut in cuts.values { cut.reach(.held) }
        // The files must be no older than the rows that refer to them.
        if found.hold == .none || !found.namespaceOwners.isEmpty { try await awaitDatabases(.fixed) }
        try await forEachRoot { (root: ChangeLayers) async throws(PortError) in try await root.finish() }
        for cut in cuts.values { cut.reach(.caughtUp) }
        // The time for which a final backup leaves them stopped must not run out during its dumps.
        try await awaitDatabases(isFinal ? .saved : .fixed)
    }

    /// - Returns: warnings.
    private func stop(_ writers: [[Container]]) async throws(PortError) -> [String] {
        try await found.requireRestartable()
        let restarts = RestartCheck(site, in: context.directories)
        if !isFinal { try restarts.expect(Array(writers.joined())) }
        let killed: [String] = try await ServicePause(site, in: context.directories).hold(writers) {
            (stopped: [Container]) async throws(PortError) -> [String] in
            try await fix()
            return stopped.filter(\.wasKilled).map(\.service).unique
        }
        if !isFinal, !writers.joined().isEmpty, await restarts.wait(includingHealthChecks: false, context) {
            await restarts.wait(includingHealthChecks: true, context)
        }
        return killed.map {
            "\($0) was killed, and lost any unsaved data; let it handle SIGTERM, or raise its stop_grace_period"
        }
    }

    /// The containers to hold, in the order in which they start. The upload may have taken hours.
    private func writers() async throws(PortError) -> [[Container]] {
        let deployment: Deployment = found.manifest.deployment
        let now: LiveProject = try await LiveProject(site.definition, site.docker, former: deployment)
        let (before, present): ([Container], [Container]) = (
            found.project.containers.filter { !$0.isOneOff }, now.containers.filter { !$0.isOneOff }
        )
        guard present.map(\.id) == before.map(\.id) else {
            throw PortError(.unavailable, "the application was redeployed during the backup; try again")
        }
        let spared: [String] = found.keptRunning
        let tiers: [[Container]] = deployment.tiers.map {
            $0.filter { !spared.contains($0.name) }.flatMap { now.containers(of: $0.name) }
        }
        let jobs: [Container] = found.hold == .freeze ? now.containers.filter(\.isOneOff) : []
        return (tiers + [jobs]).map { $0.filter(\.isRunning) }
    }

    private func forEachRoot(_ work: @escaping @Sendable (ChangeLayers) async throws(PortError) -> Void)
        async throws(PortError)
    {
        let failures: [PortError] = await withTaskGroup(of: Result<Void, PortError>.self) { group in
            for root in layers { group.addTask { await .init { () async throws(PortError) in try await work(root) } } }
            return await group.reduce(into: []) { if case .failure(let error) = $1 { $0.append(error) } }
        }
        if let failure = failures.first { throw failure }
    }

    /// For services that keep running.
    private var sqliteCopies: SQLiteCopies {
        SQLiteCopies(
            for: site.name,
            of: found.manifest.roots,
            omitting: found.manifest.omitted + found.manifest.roots.map { $0.appending(Staging.name) },
            beside: found.manifest.deployment.directory,
            or: context.directories,
            ignoring: { _ in false }
        )
    }
}

extension Result where Failure == PortError {
    /// A child task loses the type of an error.
    init(awaiting work: () async throws(PortError) -> Success) async {
        do throws(PortError) { self = .success(try await work()) } catch { self = .failure(error) }
    }
}
