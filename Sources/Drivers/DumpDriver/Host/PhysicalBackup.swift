import Domain
import Driver
import FileDriver
import Host
import Ports

/// A copy of a server's files in restic.
struct PhysicalBackup {
    private let stored: ResticBackup
    private let following: FollowingLog

    /// `nil` if it is a dump.
    init?(_ stored: ResticBackup) {
        guard stored[ServerSite.cutKey] != nil, let following = FollowingLog(stored) else { return nil }
        (self.stored, self.following) = (stored, following)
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

    func describe(_ facts: inout BackupFacts) {
        facts.details[ServerSite.physicalKey] = ""
        // A server also needs space for its redo log and temporary tables.
        facts.space = min(facts.point.bytes ?? 0, 1 << 60) + 250_000_000
    }

    // MARK: Restoring

    func restore(
        _ request: RestoreRequest,
        log batches: [ResticBackup],
        from restic: Restic,
        to server: any PhysicalServer,
        _ context: StepContext
    )
        async throws(PortError)
    {
        let places: DirectorySwitch = server.site.places
        guard let part = stored.parts.first, let path = part.paths.first else {
            throw PortError(.damaged, "\(stored.name) has no data directory")
        }
        try await BackupTool.run("mkdir", "-p", "--", places.production.parent.path)
        try await BackupTool.run("mkdir", "-m", "700", "--", places.staging.path)
        async let log: Result<[String], PortError> = following.fetch(
            request,
            among: batches,
            from: restic,
            into: server.site.work
        )
        try await restic.restore(part, into: places.staging.path)
        let files = Directory(path: Directory(resolving: places.staging.path).path + path)
        guard Directory(resolving: files.path) == files else {
            throw PortError(.damaged, "\(stored.name) has a symbolic link in place of its data directory")
        }
        try await BackupTool.run("mv", "-T", "--", files.path, places.restored.path)
        try await places.staging.remove()
        try await server.open(replaying: try await log.get(), until: request.replayEnd, context)
        if context.isTest { try await server.damagedTables().forEach(context.report) }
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
    func restore(_ part: ResticBackup.Snapshot, into directory: String) async throws(PortError) {
        let restore: Command = command(["restore", "--no-cache", part.id, "--target=\(directory)"])
        _ = try await BackupTool(restore, errorCodes: [1: .rejected]).limitingResticRetries.output(atMost: 0)
    }
}
