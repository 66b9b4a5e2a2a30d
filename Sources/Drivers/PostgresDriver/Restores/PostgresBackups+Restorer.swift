import AgentFile
import Domain
import Driver
import FoundationEssentials
import Glibc
import Host
import Ports
import PostgreSQL
import Synchronization

extension PostgresBackups: Restorer {
    /// Keys of `RestoredCopy.details`.
    private enum Detail {
        static let identity: String = "inode"
        /// Only the copy of a dump has one.
        static let token: String = "dump_token"
        /// Only a copy with a ``StagedDatabase`` has it: the name of that database in production.
        static let staged: String = "staged"
        /// A ``RestoredAccess/State``.
        static let access: String = "access"
        /// The doubt about a base backup from another operating system.
        static let collation: String = "collation"
        /// The doubt about databases that cannot be opened.
        static let unreadable: String = "unreadable"
    }

    package func restore(_ request: RestoreRequest, _ context: StepContext) async throws(PortError) -> RestoredCopy {
        if let checked = try await testChecksums(request, context) { return checked }
        let server: ReplacedServer? = context.isTest ? nil : try server(context)
        let copy: CopyDirectory =
            context.isTest ? try await claimTestDirectory(context) : try directory(beside: server, context)
        guard access(copy.switchMark, F_OK) != 0 else {
            throw PortError(
                .rejected,
                "\(copy.path) has data that has been in production: choose another name with --copy"
            )
        }
        var input: RestoreInput = try await input(for: request)
        if let server { try await server.createDirectoryForCopies() } else { try await requireScratch() }
        let control: ControlData? = try? await production()?.files.control()
        input.replay?.production = control
        if let part = request.part {
            let (restored, content): (RestoredCopy, CopyDirectory.Content) = try await restore(
                table: part.name,
                from: input,
                into: copy,
                verifiedBy: request.queries
            )
            if case .time(let time) = request.target, let end = content.exhaustedAt, let control {
                try await server?.requireNoCommit(after: end, upTo: time, control)
            }
            return restored
        }
        let found: Mutex<Findings> = Mutex(([:], []))
        // Also after an error: they may explain a failed query.
        defer { for warning in found.withLock({ $0.warnings }) { context.print("warning: \(warning)") } }
        let token = String(UInt32.random(in: 1 << 28 ... .max), radix: 16)
        let staged: StagedDatabase? = server.map { StagedDatabase(copy: copy, server: $0) }
        let isStaged: Mutex<Bool> = Mutex(false)
        // If the server is down, a discard drops what an interrupted attempt has left in it.
        try? await staged?.drop()
        if let staged, staged.name == nil, request.precedesSwitch, context.origin?.isInPlace != false,
            staged.server.mayStage,
            input.backup.dump?.database == copy.definition.database
        {
            input.stage = { dump async throws(PortError) in
                let warnings: [String]? = try await stage(dump, as: staged, token: token, request, context)
                found.withLock { $0.warnings = warnings ?? [] }
                isStaged.withLock { $0 = warnings != nil }
                return warnings != nil
            }
        }
        let content: CopyDirectory.Content = try await copy.create(needing: input.space, staging: staged) {
            [input] () async throws(PortError) in
            let content: CopyDirectory.Content = try await input.load(into: copy) { database async throws(PortError) in
                let (session, isDump): (SuperuserSession, Bool) = (
                    copy.session.using(database), input.backup.dump != nil
                )
                if !isStaged.withLock({ $0 }) {
                    let missing: [String] = try await MissingData.review(in: session, isDump: isDump, request, context)
                    found.withLock { $0.warnings = missing }
                    try await RestoredFence.adapt(in: session, to: self, context)
                    try await copy.verify(database, by: request.queries)
                    if let dump = input.backup.dump { await storeProfile(of: copy, isCluster: dump.format == .cluster) }
                }
                let findings: Findings = await examine(copy, of: input.backup, in: session, request, context)
                found.withLock { $0 = (findings.details, $0.warnings + findings.warnings) }
                try await requireSwitchable(copy, session: session, isDump: isDump, request, context)
                // Nobody must take the schema for the restored data, least of all an earlier release.
                if isStaged.withLock({ $0 }) {
                    try await copy.session.run("ALTER DATABASE \(database.sqlIdentifier) ALLOW_CONNECTIONS false")
                }
            }
            if case .time(let time) = request.target, let end = content.exhaustedAt, let control {
                try await server?.requireNoCommit(after: end, upTo: time, control)
            }
            try await copy.removeDownloads()
            if !copy.isTest { try await copy.serve() }
            return content
        }
        if let time = content.lastCommit { context.print("the last restored transaction was committed at \(time)") }
        var restored = RestoredCopy(connection: copy.server(content.database).connectionString)
        let findings: Findings = found.withLock { $0 }
        (restored.details, restored.warnings) = (findings.details, findings.warnings)
        restored.details[Detail.identity] = DirectorySwitch.identity(of: copy.data)
        if input.backup.dump != nil { restored.details[Detail.token] = token }
        if isStaged.withLock({ $0 }), let staged, let name = staged.name {
            restored.connection = try await staged.server.production.session().using(name).plainConnection
            restored.details[Detail.staged] = content.database
        }
        restored.reaches = max(request.selection.point.time, content.lastCommit ?? request.selection.point.time)
        if context.isTest, await wasIdle(after: content, until: request.selection.reaches, control, context) {
            restored.reaches = max(request.selection.reaches, content.lastCommit ?? request.selection.reaches)
        }
        return restored
    }

    private typealias Findings = (details: [String: String], warnings: [String])

    /// Carries production's logins over to the running copy, reports its findings, and gathers the facts for
    /// ``doubts(about:_:_:)``.
    private func examine(
        _ copy: CopyDirectory,
        of backup: Backup,
        in session: SuperuserSession,
        _ request: RestoreRequest,
        _ context: StepContext
    ) async -> Findings {
        var state = RestoredAccess.State(
            kind: RestoredAccess.State.Kind(backup),
            start: request.selection.point.time,
            reaches: request.selection.reaches
        )
        let warnings: [String] = await restoredAccess()?.carryOver(to: copy, &state, context) ?? []
        let json: Data = (try? JSONEncoder().encode(state)) ?? Data()
        var details: [String: String] = [Detail.access: String(decoding: json, as: UTF8.self)]
        if backup.dump != nil {
            if hosted() == nil || request.precedesSwitch, let live = await workingSession() {
                await KeptSettings(copy: copy, production: live).compare()
            }
            guard context.origin?.isInPlace != false, backup.dump?.hasFingerprints != true else {
                return (details, warnings)
            }
            for finding in await ExtensionRows.findings(about: session, of: self, request) { context.report(finding) }
            return (details, warnings)
        }
        // The local data of a move's target is stale, and a failover does not wait for an operator.
        let server: ProductionServer? = context.origin?.isInPlace == false ? nil : try? production()
        let emptied: [RecoveryFinding] = await MissingData.emptiedTables(in: session, of: server, request).map {
            let remedy: String = "use ALTER TABLE … SET LOGGED, or list it in backups.\(name).ignore"
            let evidence: String = "a restore loses all rows of the unlogged table \($0)"
            return RecoveryFinding(.unloggedTable, $0, evidence, remedy: remedy)
        }
        for finding in emptied.bounded { context.report(finding) }
        if context.origin?.isInPlace != false {
            details[Detail.unreadable] = await MissingData.unreadableDatabases(in: session, request)
        }
        guard let change = await MissingData.collationChange(in: session) else { return (details, warnings) }
        // If production has run on this host, it had the same indexes.
        if let server, !state.hasRecordedFiles {
            let own: String? = try? await copy.control().system
            if (try? await server.files.control().system) != own { details[Detail.collation] = change }
        }
        return (details, warnings + [change])
    }

    /// Whether the copy has all of the archived WAL, and production's own shows no further commit up to that time.
    private func wasIdle(
        after content: CopyDirectory.Content,
        until time: Timestamp,
        _ control: ControlData?,
        _ context: StepContext
    ) async -> Bool {
        guard let end = content.exhaustedAt else { return false }
        guard let control, let server = try? server(context) else { return true }
        return (try? await server.requireNoCommit(after: end, upTo: time, control)) != nil
    }

    /// The part of the preflight that depends on the backup.
    private func requireSwitchable(
        _ copy: CopyDirectory,
        session: SuperuserSession,
        isDump: Bool,
        _ request: RestoreRequest,
        _ context: StepContext
    )
        async throws(PortError)
    {
        do throws(PortError) {
            // Only a plan that switches may create a database there.
            if request.precedesSwitch, let remote = hosted(within: CommandLimits.day) {
                guard isDump else { throw remote.refusalOfBaseBackup }
                return try await remote.requireLoadable(copy)
            }
            guard let preflight = try preflight() else { return }
            let files: ServerFiles = preflight.server.files
            if isDump { try await preflight.requireLoadable(copy) } else { try await files.requireMovable() }
            let becomesServer: Bool = isDump ? try !preflight.server.hasData : true
            if becomesServer { try await preflight.requireStartable(copy, session: session) }
            // A drill's copy may be on another disk than that of a recovery.
            let place: String = files.existingAncestor(of: preflight.server.copies)
            var (own, other): (stat, stat) = (stat(), stat())
            guard stat(copy.path, &own) == 0, stat(place, &other) == 0, own.st_dev != other.st_dev else { return }
            try FreeSpace(path: place).require(Int64(clamping: await copy.size))
        } catch {
            let verdict: String = error.code == .rejected ? "would fail" : "cannot be checked"
            if request.precedesSwitch, error.code == .rejected || copy.isTest {
                throw PortError(error.code, "the switch \(verdict): \(error.message)")
            }
            guard error.code != .rejected else { return await reportSwitchDefect(error.message, context) }
            let evidence: String = "a switch \(verdict): \(error.message)"
            context.report(RecoveryFinding(.notChecked, "\(name).switch", evidence, remedy: "correct that"))
        }
    }

    /// A copy without a profile is reported as not compared.
    func storeProfile(of copy: CopyDirectory, isCluster: Bool) async {
        do throws(PortError) {
            let databases: [String] = try await copy.session.restoredDatabases()
            var profile: DataProfile = try await DatabaseProfile(session: copy.session).take(
                of: databases
            )
            profile.scope = isCluster ? nil : databases.map { "\($0)." }
            try await copy.store(profile)
        } catch {
            let evidence: String = "the copy cannot be profiled: \(error.message)"
            copy.report(RecoveryFinding(.notChecked, name.rawValue, evidence, remedy: "correct that"))
        }
    }

    package func profile(of copy: RestoredCopy, _ context: StepContext) async throws(PortError) -> DataProfile? {
        guard copy.details[Detail.token] != nil || copy.part != nil else { return nil }
        return try directory(beside: context.isTest ? nil : try server(context), context).profile
    }

    package func doubts(about copy: RestoredCopy, _ request: RestoreRequest, _ context: StepContext) async
        -> [String]
    {
        var doubts: [String] = []
        if request.precedesSwitch || !context.isTest, let state = accessState(of: copy) {
            doubts = await restoredAccess()?.doubts(about: state) ?? []
            if let change = copy.details[Detail.collation] { doubts.append(change) }
        }
        if let unreadable = copy.details[Detail.unreadable] { doubts.append(unreadable) }
        if request.precedesSwitch, let remote = hosted() { doubts += await remote.doubts() }
        return doubts
    }

    private func accessState(of copy: RestoredCopy) -> RestoredAccess.State? {
        try? JSONDecoder().decode(RestoredAccess.State.self, from: Data(copy.details[Detail.access, default: ""].utf8))
    }

    package func rehearseSwitch(to restored: RestoredCopy, _ context: StepContext) async throws(PortError) -> Bool {
        do throws(PortError) { try await recordAccess() } catch {
            let evidence: String = "production's roles and configuration cannot be recorded: \(error.message)"
            context.report(RecoveryFinding(.notChecked, "\(name).logins", evidence, remedy: "correct that"))
        }
        guard let token = restored.details[Detail.token], replaced != nil else { return false }
        var copy: CopyDirectory = try directory(beside: nil, context)
        // The restore has refused a host without namespaces, unless that is allowed.
        copy.isIsolated = await ScratchPrograms.areNamespacesAllowed
        let session: SuperuserSession? = try? await production()?.workingSession
        let load = DatabaseLoad(copy: copy, production: session, target: copy.session)
        do throws(PortError) {
            try await FreeSpace(path: copy.parent).bound { () async throws(PortError) in
                try await load.copy.temporaryServer(["full_page_writes": "off"]).run { () async throws(PortError) in
                    try await load.run(
                        DatabaseLoad.Names.all(of: try await load.target.restoredDatabases(), token: token)
                    )
                }
            }
        } catch {
            throw PortError(error.code, "the rehearsal of the switch failed: \(error.message)")
        }
        return true
    }

    package func switchOver(to copy: RestoredCopy, _ context: StepContext) async throws(PortError) -> [String: String] {
        if copy.part != nil {
            return try await changeTable(
                .switchOver,
                of: copy,
                in: try directory(beside: try server(context), context),
                context
            )
        }
        try await replaced?.takePatroniLead(in: context)
        if let remote = hosted() {
            guard let change = try hostedSwitch(to: copy, context) else { throw remote.refusalOfBaseBackup }
            var result: [String: String] = try await change.run()
            do throws(PortError) {
                try await StepContext.cleanUp { () async throws(PortError) in try await remote.requireLogin() }
            } catch {
                throw PortError(error.code, "the copy is in production, but \(error.message); retry the switch")
            }
            result["address"] = replaced?.definition.address
            return result
        }
        let (directory, databases) = try switches(to: copy, context)
        var outputs: [String: String] = try await directory.server.locked { () async throws(PortError) in
            // On a host without data, the cluster into which a dump was loaded becomes the server.
            if let databases, try directory.server.production.hasData, try !directory.hasBegun {
                return try await databases.run()
            }
            if databases?.staged != nil { throw StagedDatabase.loss(of: directory.copy) }
            if databases != nil, try !directory.server.files.exists(directory.copy.switchMark) {
                try await prepareAsServer(copy, in: directory.copy, context)
            }
            return try await directory.run { () async throws(PortError) in
                databases == nil ? try await archivedTimeline() : 0
            }
        }
        do throws(PortError) {
            let isNew: Bool = try directory.hasBegun ? !directory.hasOriginalData : false
            let warning: String? = try await directory.server.readResult { () async throws(PortError) -> String? in
                try await directory.server.production.requireLogin(isReconfigured: isNew)
            }
            if let warning { context.print("warning: \(warning)") }
        } catch {
            guard copy.hasAcceptedDoubts == true else {
                throw PortError(error.code, "the copy is in production, but \(error.message), and retry the switch")
            }
            context.print("warning: \(error.message)")
        }
        outputs["address"] = replaced?.definition.address
        return outputs
    }

    /// For the cluster of a dump. The data directory may have been moved away since the restore.
    private func prepareAsServer(_ restored: RestoredCopy, in copy: CopyDirectory, _ context: StepContext)
        async throws(PortError)
    {
        try await copy.start()
        if let access = restoredAccess(), var state = accessState(of: restored), !state.hasRecordedFiles {
            for warning in await access.carryOver(to: copy, &state, context) { context.print("warning: \(warning)") }
            if restored.hasAcceptedDoubts != true, let doubt = await access.doubts(about: state).first {
                throw PortError(.rejected, "\(doubt), and retry the switch")
            }
        }
        // A dump has no planner statistics. If this fails, autovacuum collects them later.
        let server: String = "--maintenance-db=\(copy.session.connection(to: "template1"))"
        _ = await copy.owner.end(of: [copy.program("vacuumdb"), "-wq", "--all", "--analyze-only", server])
    }

    package func undoSwitch(to copy: RestoredCopy, _ context: StepContext) async throws(PortError) -> [String: String] {
        if copy.part != nil {
            return try await changeTable(
                .undo,
                of: copy,
                in: try directory(beside: try server(context), context),
                context
            )
        }
        try await replaced?.takePatroniLead(in: context)
        if hosted() != nil {
            guard let change = try hostedSwitch(to: copy, context) else { return [:] }
            guard try ServerFiles.pathExists(change.copy.data) else {
                let remedy: String = "rename the databases yourself (see restore/postgresql.md)"
                throw PortError(.rejected, "\(change.copy.path) is gone, with the record of the switch: \(remedy)")
            }
            var result: [String: String] = [:]
            if try change.hasBegun { result = try await change.undo() }
            result["address"] = replaced?.definition.address
            return result
        }
        let (directory, databases) = try switches(to: copy, context)
        var outputs: [String: String] = try await directory.server.locked { () async throws(PortError) in
            // Such a switch has changed nothing that is still there.
            if databases?.staged != nil, try !directory.server.production.hasData { return [:] }
            if let databases, try databases.hasBegun, try !directory.hasBegun { return try await databases.undo() }
            if let name = databases?.staged?.database.name { return ["kept": name] }
            // An undo must work without the archive, whose newest timeline is normally that of the copy.
            return try await directory.undo { (try? await archivedTimeline()) ?? 0 }
        }
        outputs["address"] = replaced?.definition.address
        return outputs
    }

    package func discard(_ copy: RestoredCopy?, _ context: StepContext) async throws(PortError) {
        if context.isTest {
            guard let copy = try? directory(beside: nil, context),
                let lock = Self.testLocks.withLock({ $0.removeValue(forKey: copy.path) })
            else { return }
            defer { lock.release() }
            return try await copy.remove()
        }
        if copy?.part != nil {
            try context.beginDeletion()
            return try await directory(beside: try server(context), context).remove()
        }
        guard replaced?.definition.server != nil else {
            if definition?.scratch == nil { try await requireScratch() }
            let unused: CopyDirectory = try directory(beside: nil, context)
            if let change = try hostedSwitch(to: copy, context), try change.hasBegun {
                return try await change.discard()
            }
            if copy == nil, try ServerFiles.pathExists(unused.switchMark) { return }
            try context.beginDeletion()
            return try await unused.remove()
        }
        let (directory, databases) = try switches(to: copy, context)
        let files = directory.server.files
        let staged = StagedDatabase(copy: directory.copy, server: directory.server)
        if staged.name != nil {
            if try directory.server.production.hasData { try await directory.server.production.session().run("") }
            try context.beginDeletion()
            try await staged.drop()
        }
        guard try files.exists(directory.copy.path) else { return }
        // A restore that was refused for its name must not delete what an earlier one has kept.
        if copy == nil, try files.exists(directory.copy.switchMark) { return }
        try await directory.server.locked { () async throws(PortError) in
            if let databases, try databases.hasBegun, try !directory.hasBegun { return try await databases.discard() }
            try await directory.discard()
        }
    }

    /// The directory of a drill's copy, locked until that is discarded: plans with separate states may share `scratch`.
    private func claimTestDirectory(_ context: StepContext) async throws(PortError) -> CopyDirectory {
        try await requireScratch()
        let copy: CopyDirectory = try directory(beside: nil, context)
        guard let lock = try FileLock.take("\(copy.path).lock", .exclusive) else {
            throw PortError(.unavailable, "another process is already testing a backup of \(name)")
        }
        Self.testLocks.withLock { $0[copy.path] = lock }
        return copy
    }

    private static let testLocks: Mutex<[String: FileLock]> = Mutex([:])

    private func server(_ context: StepContext) throws(PortError) -> ReplacedServer? {
        guard let replaced, replaced.definition.server != nil else { return nil }
        return try ReplacedServer(replaced, context)
    }

    private func directory(beside server: ReplacedServer?, _ context: StepContext) throws(PortError) -> CopyDirectory {
        let definition = try requireDefinition()
        let prefix = server.map { "\($0.production.copies)/" } ?? "\(definition.scratchPath)/holdfast-copy-"
        // All plans of a host share the default, and `init` gives their backups the same name.
        let plan: String =
            definition.scratch == nil ? "-\(String(context.directories.restores.fingerprint, radix: 36))" : ""
        return CopyDirectory(
            path: context.isTest
                ? "\(definition.scratchPath)/holdfast-restore-\(name)\(plan)" : "\(prefix)\(name)+\(context.copy)",
            backups: name,
            definition: definition,
            isTest: context.isTest,
            report: context.report,
            print: context.print
        )
    }

    /// `nil` unless it is the copy of a dump, for a hosted server.
    private func hostedSwitch(to restored: RestoredCopy?, _ context: StepContext) throws(PortError) -> DatabaseSwitch? {
        guard let remote = hosted(within: CommandLimits.day), let token = restored?.details[Detail.token] else {
            return nil
        }
        return DatabaseSwitch(copy: try directory(beside: nil, context), server: remote, token: token, context: context)
    }

    private func switches(to restored: RestoredCopy?, _ context: StepContext) throws(PortError) -> (
        DirectorySwitch, DatabaseSwitch?
    ) {
        guard let server = try server(context) else {
            let remedy = "set it to the entry under databases that the copy replaces, and restore again"
            throw PortError(.rejected, "backups.\(name).restore.replaces is missing: \(remedy)")
        }
        let copy = try directory(beside: server, context)
        return (
            DirectorySwitch(copy: copy, server: server, identity: restored?.details[Detail.identity]),
            restored?.details[Detail.token].map {
                DatabaseSwitch(
                    copy: copy,
                    server: server,
                    token: $0,
                    context: context,
                    staged: restored?.details[Detail.staged].map { (StagedDatabase(copy: copy, server: server), $0) }
                )
            }
        )
    }
}
