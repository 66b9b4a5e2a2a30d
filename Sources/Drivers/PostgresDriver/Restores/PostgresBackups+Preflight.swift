import AgentFile
import Domain
import Driver
import Host
import Ports

// What an agent asks periodically. None of it changes production, and every program has a time limit.
extension PostgresBackups {
    package func restoreDefect() async -> String? {
        guard let definition else { return nil }
        return await PortError.defect { () async throws(PortError) in
            let usesScratch: Bool = definition.replaces == nil || hosted() != nil
            if Account(name: definition.owner) == nil || usesScratch && definition.scratch != nil {
                try await requireScratch()
            }
            for program in ["postgres", "initdb", "pg_ctl", "pg_controldata", "psql", "pg_dump", "pg_restore"] {
                let command = Command(["\(definition.programsPath)/\(program)"])
                guard let defect = command.defect(in: environment) else { continue }
                let remedy: String = "install the PostgreSQL server, or correct the path"
                throw PortError(.rejected, "backups.\(name).restore.programs: \(defect); \(remedy)")
            }
            guard let server = try? production(), server.isReady else { return }
            try FreeSpace(path: server.files.existingAncestor(of: server.copies)).require()
        }
    }

    package func testDefect() async -> String? {
        guard let definition, definition.scratch != nil else { return nil }
        return await PortError.defect { () async throws(PortError) in
            try await requireScratch()
            // Otherwise a test may only verify checksums, which needs no space.
            guard definition.database != nil || definition.replaces != nil else { return }
            try FreeSpace(path: definition.scratchPath).require()
        }
    }

    package func switchDefect() async -> String? {
        await PortError.defect { () async throws(PortError) in
            if let server = hosted() {
                if await self.hasDumps(within: Self.probeLimit) == false { throw server.refusalOfBaseBackup }
                return try await server.requirePrivileges()
            }
            guard let preflight = try preflight() else { return }
            try await preflight.requireServer()
            guard let hasDumps = await hasDumps(within: Self.probeLimit) else { return }
            guard hasDumps else { return try await preflight.server.files.requireMovable() }
            try await preflight.requireLoadable(definition?.database.map { [$0] } ?? [])
        }
    }

    package func profileProduction() async throws(PortError) -> DataProfile? {
        if let remote = hosted(within: .seconds(60)) {
            guard let session = try await remote.primarySession() else { return nil }
            let databases: [String] = try await session.openDatabases().filter { $0 == remote.database }
            return try await DatabaseProfile(session: session).take(of: databases)
        }
        // A standby or a fenced server may be far behind.
        guard let server = try production(within: .seconds(60)), server.isPrimary else { return nil }
        var profile: DataProfile
        if await hasDumps(within: Self.probeLimit) == false {
            try await server.requireOwnData()
            let item = DataProfile.Item(count: try server.files.hasUserRelations ? 1 : 0)
            profile = DataProfile(at: SystemTime().wall, counting: "files", ["base": item])
        } else {
            let session: SuperuserSession = try await server.session()
            let databases: [String] = try await session.openDatabases().filter { $0 == definition?.database ?? $0 }
            profile = try await DatabaseProfile(session: session, data: server.files.data).take(of: databases)
        }
        // An empty cluster may be the placeholder for a lost one.
        guard profile.items.values.contains(where: { $0.count ?? 0 > 0 }) else { return profile }
        let control: ControlData = try await server.files.control()
        profile.lineage = "\(control.system):\(control.timeline)"
        // A drill reports the failure.
        try? await recordAccess()
        return profile
    }

    /// An empty cluster may be the placeholder for a lost one, and is not recorded.
    func recordAccess() async throws(PortError) {
        guard let record = restoredAccess()?.record, record.server.isPrimary, try record.server.files.hasUserRelations
        else { return }
        try await requireScratch()
        try await record.save()
    }

    func restoredAccess(within limit: Duration = Self.probeLimit) -> RestoredAccess? {
        guard let definition, let server = try? production(within: limit) else { return nil }
        return RestoredAccess(record: AccessRecord(server: server, definition: definition, backups: name))
    }

    func preflight() throws(PortError) -> SwitchPreflight? {
        guard let definition, let server = try production() else { return nil }
        return SwitchPreflight(server: server, backups: name, definition: definition, environment: environment)
    }

    /// `limit` applies to each program.
    func production(within limit: Duration = Self.probeLimit) throws(PortError) -> ProductionServer? {
        guard let replaced, let server = ReplacedServer.resolvingData(of: replaced.definition).server else {
            return nil
        }
        return ProductionServer(
            name: replaced.name,
            files: ServerFiles(server, within: limit),
            place: try replaced.definition.place.connectionString(of: replaced.name, in: environment)
        )
    }

    /// `nil` unless the replaced database has only a connection string. `limit` applies to each program.
    func hosted(within limit: Duration = Self.probeLimit) -> HostedServer? {
        guard let definition, let replaced, replaced.definition.server == nil else { return nil }
        return HostedServer(configured: replaced, definition: definition, limit: limit)
    }

    /// `nil` if production cannot be asked.
    func workingSession() async -> SuperuserSession? {
        if let server = hosted() { return try? await server.session() }
        return try? await production()?.workingSession
    }

    private static let probeLimit: Duration = .seconds(15)
}

extension ServerFiles {
    /// Whether it is more than a new cluster, whose files have numbers below 16384 (`FirstNormalObjectId`).
    fileprivate var hasUserRelations: Bool {
        get throws(PortError) {
            if try !names(in: "\(data)/pg_tblspc").isEmpty { return true }
            return try names(in: "\(data)/base").contains { database in
                ((try? names(in: "\(data)/base/\(database)")) ?? []).contains { UInt32($0) ?? 0 >= 16384 }
            }
        }
    }
}
