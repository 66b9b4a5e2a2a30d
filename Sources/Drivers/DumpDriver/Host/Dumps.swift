import AgentFile
import BackupStorage
import Domain
import Driver
import Host
import Ports
import Synchronization

/// Where the backups of a set come from.
protocol Dumps: Sendable {
    func defect(in environment: [String: String]) -> String?
    func list(_ request: ListingRequest) async throws(PortError) -> BackupListing
    func inspect(_ backup: BackupFacts) async throws(PortError) -> BackupFacts
    /// As ``DumpedServer/load(_:)``.
    func restore(_ request: RestoreRequest, to server: any DumpedServer, _ context: StepContext) async throws(PortError)
        -> [String: String]
}

/// Backups of the whole server, which Holdfast takes into restic. A set may have both dumps and physical backups.
struct OwnDumps: Dumps, ResticSource {
    private typealias Stored = (backups: [ResticBackup], log: [ResticBackup])

    /// What the last listing has found. A restore uses the same backups and log as its selection.
    private final class Memory: Sendable {
        let stored: Mutex<Stored?> = Mutex(nil)
    }

    let name: BackupName
    let kind: any DatabaseKind
    let restic: Restic
    let archivesLog: Bool
    private let memory = Memory()

    var origin: String { "\(kind.control.data) at \(kind.address)" }

    func defect(in environment: [String: String]) -> String? { restic.defect(in: environment) }

    func list(_ request: ListingRequest) async throws(PortError) -> BackupListing {
        var listing = BackupListing([])
        let stored: Stored = try await restic.backupsAndLog(of: name, within: request.limit)
        memory.stored.withLock { $0 = stored }
        let log = ArchivedLog(stored.log)
        for backup in stored.backups {
            guard var facts = backup.facts(for: self, condition: .intact),
                let details = type(of: kind).details(of: backup)
            else { continue }
            facts.estimateSpace(forDumpOf: facts.point.bytes ?? 0)
            facts.details = details
            PhysicalBackup(backup)?.describe(&facts)
            FollowingLog(backup)?.describe(&facts, in: log)
            listing.backups.append(facts)
        }
        if let newest = listing.backups.last?.point, newest.until != nil {
            let since: Timestamp = listing.backups.reversed().reduce(newest.time) { since, earlier in
                earlier.point.until ?? earlier.point.time >= since ? min(earlier.point.time, since) : since
            }
            listing.retention = .continuous(since: since)
        }
        return listing
    }

    /// The manifest proves that it is complete, and the taker checks the repository.
    func inspect(_ backup: BackupFacts) async throws(PortError) -> BackupFacts { backup }

    func restore(_ request: RestoreRequest, to server: any DumpedServer, _ context: StepContext) async throws(PortError)
        -> [String: String]
    {
        guard let stored = memory.stored.withLock({ $0 }),
            let found = stored.backups.first(where: { $0.name == request.backup.name })
        else {
            throw PortError(.rejected, "\(request.backup.name) is no longer in \(restic); choose another backup")
        }
        if let files = PhysicalBackup(found), let server = server as? any PhysicalServer {
            try await files.restore(request, log: stored.log, from: restic, to: server, context)
            return [:]
        }
        let dump = try BackupStream(file, of: found, in: restic)
        let log: [String] =
            try await FollowingLog(found)?.fetch(request, among: stored.log, from: restic, into: server.site.work).get()
            ?? []
        if !log.isEmpty, let server = server as? any PhysicalServer {
            return try await server.load(dump, replaying: log, until: request.replayEnd, context)
        }
        let details: [String: String] = try await server.load(dump)
        // Fingerprints that cannot be read are a finding, and leave the copy usable.
        if let stream = try? BackupStream(PrivateServer.fingerprintsFile, of: found, in: restic) {
            let path: String = ShellText.word("\(server.copy.work)/\(PrivateServer.fingerprintsFile)")
            if (try? await stream.run("umask 077; cat >\(path)", named: "restic")) == nil {
                try await server.copy.write(PrivateServer.fingerprintsFile, "unreadable")
            }
        }
        return details
    }

    func rotateLog() async throws(PortError) -> [LogFile] {
        try await (kind.server(in: name) as? any PhysicalServer)?.rotateLog() ?? []
    }

    /// A killed backup leaves its files.
    func resumeProduction(_: StepContext) async throws(PortError) {
        try await kind.server(in: name).site.spool.remove()
    }

    func isStandby() async throws(PortError) -> Bool { try await kind.server(in: name).isReplica() }

    func content() async throws(PortError) -> ResticContent {
        let server: any DumpedServer = kind.server(in: name)
        try await server.requireProduction()
        if kind.takesPhysicalBackups, let server = server as? any PhysicalServer {
            return PhysicalBackup.content(of: server)
        }
        return ResticContent { (writer, _) async throws(PortError) in
            func save(_ program: Command) async throws(PortError) {
                try await writer.save(.output(of: program, named: file))
            }
            guard archivesLog, let server = server as? any PhysicalServer, let start = try await server.openLogFile()
            else { return try await facts(of: server.dump(save), savingFingerprintsBy: writer) }
            var record: DumpRecord = try await server.dump(save, needsPosition: true)
            if record.facts[ServerSite.snapshotKey] != nil { record.facts[ArchivedLog.startKey] = start }
            return try await facts(of: record, savingFingerprintsBy: writer)
        }
    }

    private func facts(of record: DumpRecord, savingFingerprintsBy writer: ResticWriter) async throws(PortError)
        -> [String: String]
    {
        guard let text = record.fingerprints?.text else { return record.facts }
        let save: DumpSaver = { program async throws(PortError) in
            try await writer.save(.output(of: program, named: PrivateServer.fingerprintsFile), isData: false)
        }
        try await DumpOutput.save(by: save) { output async throws(PortError) in try await output.print(text) }
        return record.facts
    }

    private var file: String { "server.\(type(of: kind).engine.dumpSuffix)" }
}

/// The dumps of the user's own job.
struct DumpFiles: Dumps {
    let name: BackupName
    let kind: any DatabaseKind
    let names: String
    let files: BackupFiles

    func defect(in environment: [String: String]) -> String? { files.defect(in: environment) }

    func list(_ request: ListingRequest) async throws(PortError) -> BackupListing {
        let filter = StoreFilter { $0.matchesFilePattern(names) && !["txt", "json"].contains($0.fileSuffix) }
        var listing = BackupListing(try await files.list(filter, within: request.limit))
        listing.subject = kind.subject
        listing.filterSetting = "backups.\(name).names"
        listing.absence += ": no dump in \(files.store) matches \(names) (backups.\(name).names)"
        if request.isForCheck {
            listing.location = await DedicatedThread.run { files.store.location(seenFrom: kind.control.data) }
        }
        return listing
    }

    func inspect(_ backup: BackupFacts) async throws(PortError) -> BackupFacts {
        try await files.inspect(backup) { _ async throws(PortError) in
            try await open(backup) { dump async throws(PortError) in try await kind.examine(backup, dump, in: name) }
        }
    }

    func restore(_ request: RestoreRequest, to server: any DumpedServer, _: StepContext) async throws(PortError)
        -> [String: String]
    {
        try await open(request.backup) { dump async throws(PortError) in try await server.load(dump) }
    }

    private func open<Value>(_ backup: BackupFacts, _ work: (BackupStream) async throws(PortError) -> Value)
        async throws(PortError) -> Value
    {
        guard let file = try await files.decode(backup) else {
            throw PortError(.damaged, "it is not a \(type(of: kind).format.title)")
        }
        return try await file.open(work)
    }
}

extension DatabaseKind {
    /// Resolving the data directory may block on a disk.
    package func server(in set: BackupName, copy: String = "", details: [String: String] = [:]) -> any DumpedServer {
        server(at: ServerSite(of: self, in: set, copy: copy, details: details))
    }
}

extension BackupFacts {
    /// Indexes double the size, and an empty server takes 150 MB.
    package mutating func estimateSpace(forDumpOf bytes: UInt64) { space = min(bytes, 1 << 60) * 2 + 150_000_000 }
}
