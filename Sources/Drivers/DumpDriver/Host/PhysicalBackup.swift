import Domain
import Driver
import FileDriver
import Host
import Ports

/// A copy of a server's files in restic, and the archived log that continues it.
struct PhysicalBackup {
    private let stored: ResticBackup
    /// The latest moment whose data it may have.
    private let cut: Timestamp

    /// `nil` if it is a dump.
    init?(_ stored: ResticBackup) {
        guard let cut = stored[ServerSite.cutKey].flatMap({ Timestamp($0) }) else { return nil }
        (self.stored, self.cut) = (stored, cut)
    }

    // MARK: Taking

    /// The files pass the local disk, because the server's last lock would otherwise last as long as their upload.
    static func content(of server: any PhysicalServer) -> ResticContent {
        ResticContent { (writer, _) async throws(PortError) in
            let spool: Directory = server.site.spool
            let data: Directory = spool.appending("data")
            let result: Result<[String: String], PortError>
            do throws(PortError) {
                let start: String? = try await server.openLogFile()
                var facts: [String: String] = try await spool.siblingSpace.bound { () async throws(PortError) in
                    try await server.copyData(to: data)
                }
                facts[ArchivedLog.startKey] = start
                try await writer.save(.directory(data.path))
                result = .success(facts)
            } catch {
                result = .failure(error)
            }
            try await StepContext.cleanUp { () async throws(PortError) in try await spool.remove() }
            return try result.get()
        }
    }

    // MARK: Listing

    /// With a log, it is restored to any time from its cut on.
    func describe(_ facts: inout BackupFacts, in log: ArchivedLog) {
        facts.details[ServerSite.physicalKey] = ""
        let chain: [ArchivedLog.Batch] = chain(in: log)
        // A server also needs space for its redo log and temporary tables.
        facts.space = chain.reduce(min(facts.point.bytes ?? 0, 1 << 60) + 250_000_000) {
            $0 + min($1.bytes, 1 << 48) * 2
        }
        guard !chain.isEmpty else { return }
        (facts.point.time, facts.point.ended) = (cut, cut)
        facts.point.until = chain.last?.until
    }

    /// Empty unless it reaches the cut.
    private func chain(in log: ArchivedLog) -> [ArchivedLog.Batch] {
        let chain: [ArchivedLog.Batch] = stored[ArchivedLog.startKey].map(log.chain) ?? []
        return chain.last?.until ?? cut > cut ? chain : []
    }

    // MARK: Restoring

    func restore(_ request: RestoreRequest, from restic: Restic, to server: any PhysicalServer, _ context: StepContext)
        async throws(PortError)
    {
        let places: DirectorySwitch = server.site.places
        guard let part = stored.parts.first, let path = part.paths.first else {
            throw PortError(.damaged, "\(stored.name) has no data directory")
        }
        try await BackupTool.run("mkdir", "-p", "--", places.production.parent.path)
        try await BackupTool.run("mkdir", "-m", "700", "--", places.staging.path)
        async let log: Result<[String], PortError> = fetchLog(request, from: restic, into: server.site.work)
        try await restic.restore(part, into: places.staging.path)
        let files = Directory(path: Directory(resolving: places.staging.path).path + path)
        guard Directory(resolving: files.path) == files else {
            throw PortError(.damaged, "\(stored.name) has a symbolic link in place of its data directory")
        }
        try await BackupTool.run("mv", "-T", "--", files.path, places.restored.path)
        try await places.staging.remove()
        let reaches: Timestamp = request.selection.reaches
        let end: Timestamp? = reaches < request.selection.point.latest ? reaches : nil
        try await server.open(replaying: try await log.get(), until: end, context)
        if context.isTest { try await server.damagedTables().forEach(context.report) }
    }

    /// Returns the files in order. The listing may have grown since the selection, whose end stays in force.
    private func fetchLog(_ request: RestoreRequest, from restic: Restic, into work: Directory) async
        -> Result<[String], PortError>
    {
        let reaches: Timestamp = request.selection.reaches
        guard reaches > cut else { return .success([]) }
        do throws(PortError) {
            let all: [ResticBackup] = try await restic.backups(
                of: BackupName(stored.setName).log,
                within: CommandLimits.day
            )
            // The first batch that is new enough ends at the selected time, or after it.
            let horizon: Timestamp = request.selection.point.latest
            let known: [ResticBackup] = all.filter { $0["until"].flatMap { Timestamp($0) } ?? horizon <= horizon }
            let chain: [ArchivedLog.Batch] = chain(in: ArchivedLog(known))
            guard let last = chain.firstIndex(where: { $0.until >= reaches }) else {
                throw PortError(
                    .rejected,
                    "the log after \(stored.name) no longer reaches \(reaches); choose another time"
                )
            }
            let target: Directory = work.appending("archive")
            try await BackupTool.run("mkdir", "-m", "711", "--", work.path)
            try await BackupTool.run("mkdir", "-m", "700", "--", target.path)
            var paths: [String] = []
            for batch in chain[...last] {
                guard let part = known.first(where: { $0.name == batch.name })?.parts.first else { continue }
                try await restic.restore(part, into: target.path)
                paths += batch.marks.compactMap { mark in
                    part.paths.first { mark.hasPrefix("\($0.lastPathPart)@") }.map { target.path + $0 }
                }
            }
            return .success(paths.unique)
        } catch {
            return .failure(error)
        }
    }
}

extension ServerSite {
    fileprivate static let physicalKey: String = "physical"

    /// Whether the copy has the files of a server, not what a dump has created.
    package var isPhysical: Bool { details[Self.physicalKey] != nil }

    /// For ``PhysicalServer/copyData(to:)``: the fact with the time at which the server's last lock had ended.
    package static let cutKey: String = "copied"
}

extension Restic {
    /// restic checks each blob against its hash. This host's cache would hide damaged metadata.
    fileprivate func restore(_ part: ResticBackup.Snapshot, into directory: String) async throws(PortError) {
        let restore: Command = command(["restore", "--no-cache", part.id, "--target=\(directory)"])
        _ = try await BackupTool(restore, errorCodes: [1: .rejected]).limitingResticRetries.output(atMost: 0)
    }
}
