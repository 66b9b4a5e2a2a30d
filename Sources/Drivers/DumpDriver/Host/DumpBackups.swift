import AgentFile
import BackupStorage
import Domain
import Driver
import FileDriver
import Glibc
import HTTP
import Host
import Ports

/// Backups of any ``DatabaseKind``. A restore makes one a private server beside production's data directory.
package struct DumpBackups: BackupDriver {
    package let name: BackupName
    package let taker: (any BackupTaker)?
    private let kind: any DatabaseKind
    private let dumps: any Dumps
    private let protected: [ProtectedPath]
    private let environment: [String: String]

    /// `nil` if the definition names no kind of database.
    package init?(
        _ definition: BackupDefinition,
        named name: BackupName,
        protecting protected: [ProtectedPath],
        environment: [String: String],
        over web: WebClient
    ) {
        guard let kind = definition.engine as? any DatabaseKind else { return nil }
        if let repository = definition.ownRepository {
            let own = OwnDumps(
                name: name,
                kind: kind,
                restic: Restic(repository),
                archivesLog: definition.take?.logEvery != nil
            )
            dumps = own
            taker = definition.take.map { ResticTaker($0, named: name, of: own, into: own.restic) }
        } else {
            guard let store = definition.store?.makeStore(over: web) else { return nil }
            let files = BackupFiles(type(of: kind).format, in: store, decrypt: definition.decrypt?.words, named: name)
            dumps = DumpFiles(
                name: name,
                kind: kind,
                names: definition.names ?? type(of: kind).usualNames,
                files: files
            )
            taker = nil
        }
        // The server's own directory and socket are meant to be replaced.
        let own: [String] = ["data", "socket", "address"].map { ".\(type(of: kind).key).\($0)" }
        self.protected = protected.filter { !own.contains(where: $0.purpose.hasSuffix) }
        (self.name, self.kind, self.environment) = (name, kind, environment)
    }

    // MARK: Facts

    package func list(_ request: ListingRequest) async throws(PortError) -> BackupListing {
        try await dumps.list(request)
    }

    package func inspect(_ backup: BackupFacts, checksRepository _: Bool) async throws(PortError) -> BackupFacts {
        try await dumps.inspect(backup)
    }

    package func restoreDefect() async -> String? {
        let server: any DumpedServer = await production()
        let site: ServerSite = server.site
        do throws(PortError) {
            if let program = try await server.missingProgram() {
                return
                    "\(site.setting): there is no program \(program); install the \(type(of: kind).engine.title) server and its tools"
            }
        } catch { return error.message }
        let defect: String? = await DedicatedThread.run { () -> String? in
            let user: String = site.control.owner
            guard let owner = Account(name: user) else { return "there is no user \(user); set \(site.setting).user" }
            guard geteuid() == 0 || geteuid() == owner.id else { return "run Holdfast as root or as \(user)" }
            return dumps.defect(in: environment) ?? site.places.production.siblingDefect
        }
        return defect.map { "backups.\(name): \($0)" }
    }

    /// Only a restore shows how the user's own dump would be switched to, so ``doubts(about:_:_:)`` checks the rest.
    package func switchDefect() async -> String? {
        let server: any DumpedServer = await production()
        if server.site.isInUse(server.site.places.production) == true, let defect = await server.accessDefect() {
            return defect
        }
        do throws(PortError) {
            try await server.requireNoReplica()
            if dumps is OwnDumps { try await method(for: server).preflight() }
            return nil
        } catch {
            return error.message
        }
    }

    package func isReplica() async -> Bool { (try? await production().isReplica()) == true }

    package func profileProduction() async throws(PortError) -> DataProfile? {
        let server: any DumpedServer = await production()
        let state: ServerState = try await server.state()
        guard state != .down else { return nil }
        if state != .up { try await server.requireProduction() }
        return try await server.profile(of: .production)
    }

    package func profile(of copy: RestoredCopy, _ context: StepContext) async throws(PortError) -> DataProfile? {
        try await locate(copy.details, context).profile(of: .copy)
    }

    package func doubts(about copy: RestoredCopy, _ request: RestoreRequest, _ context: StepContext) async -> [String] {
        let server: any DumpedServer = locate(copy.details, context)
        var lost: [String]
        do throws(PortError) { lost = try await server.lostValues() } catch {
            lost = ["the copy was not checked for lost values: \(error.message)"]
        }
        do throws(PortError) {
            try await method(for: server).preflight()
            // In the target of a move, the local server is not production.
            if context.origin?.isInPlace == false, server.partialSwitch == nil { return lost }
            if try await server.state() == .up { lost += try await method(for: server).doubts(request) }
        } catch {
            if request.precedesSwitch { return lost + ["the switch would fail: \(error.message)"] }
            await reportSwitchDefect(error.message, context)
        }
        return lost
    }

    // MARK: Restores

    package func restore(_ request: RestoreRequest, _ context: StepContext) async throws(PortError) -> RestoredCopy {
        var details: [String: String] = request.backup.details
        let server: any DumpedServer = locate(details, context)
        let places: DirectorySwitch = server.site.places
        guard context.isTest || !places.kept.exists else {
            throw PortError(.rejected, "\(places.kept) holds data from an earlier switch; give the copy another name")
        }
        if let defect = await restoreDefect() { throw PortError(.rejected, defect) }
        try await discard(nil, context)
        do throws(PortError) { details.merge(try await load(request, into: server, context)) { $1 } } catch {
            throw error.blamingBackup(inDrill: context.isTest)
        }
        for query in request.queries {
            do throws(PortError) { try await server.verify(query.trimmed) } catch {
                guard error.code == .rejected else { throw error }
                throw PortError.worthless("the copy fails the query \(query): \(error.message)")
            }
        }
        do throws(PortError) { try await server.findings(request, context).forEach(context.report) } catch {
            let evidence: String = "the copy was not checked for data that dumps alter or omit: \(error.message)"
            context.report(RecoveryFinding(.notChecked, name.rawValue, evidence, remedy: "correct that"))
        }
        if server.partialSwitch == nil, places.production.isDirectory {
            try await BackupTool.run("chmod", "--reference=\(places.production)", places.restored.path)
            // Under SELinux, production's server can open only files with the label of its directory.
            if Directory(path: "/sys/fs/selinux/enforce").exists {
                try await BackupTool.run("chcon", "-hR", "--reference=\(places.production)", places.restored.path)
            }
        }
        try await BackupTool.run("sync", "--file-system", "--", places.restored.path)
        details["path"] = places.production.path
        details["identity"] = places.restored.identity
        details["switches"] = String(request.precedesSwitch)
        return RestoredCopy(connection: ShellText.line(server.connection), details: details)
    }

    package func rehearseSwitch(to copy: RestoredCopy, _ context: StepContext) async throws(PortError) -> Bool {
        try await passesRehearsal(of: copy, in: context) { () async throws(PortError) -> Void in
            try await method(for: locate(copy.details, context)).rehearse()
        }
    }

    package func switchOver(to copy: RestoredCopy, _ context: StepContext) async throws(PortError) -> [String: String] {
        ["kept": try await method(for: locate(copy.details, context)).switchOver(context)]
    }

    package func undoSwitch(to copy: RestoredCopy, _ context: StepContext) async throws(PortError) -> [String: String] {
        ["kept": try await method(for: locate(copy.details, context)).undo(context)]
    }

    package func discard(_ copy: RestoredCopy?, _ context: StepContext) async throws(PortError) {
        let server: any DumpedServer = locate(copy?.details ?? [:], context)
        let (site, places): (ServerSite, DirectorySwitch) = (server.site, server.site.places)
        var all: [Directory] = [places.staging, places.restored, site.work]
        if copy != nil || context.isTest { all.append(places.kept) }
        try await server.copy.stop(killing: true)
        for directory in all {
            guard !directory.contains(Directory(resolving: site.control.data)) else {
                throw PortError(.rejected, "\(directory) is in production: \(site.setting).data leads there")
            }
            try directory.requireRemovable()
            // A killed server releases its locks last.
            try await context.wait(.urgent, within: .seconds(10)) { () async throws(PortError) -> String? in
                site.isInUse(directory) == true ? "waiting for the server on \(directory) to stop" : nil
            }
        }
        let staged: (any ServerSwitch)? =
            places.kept.exists && !context.isTest && copy != nil ? server.partialSwitch : nil
        try await staged?.requireSettled()
        try context.beginDeletion()
        try await staged?.dropKept()
        for directory in all { try await directory.remove() }
    }

    private func load(_ request: RestoreRequest, into server: any DumpedServer, _ context: StepContext)
        async throws(PortError) -> [String: String]
    {
        let space: FreeSpace = server.site.places.production.siblingSpace
        try space.require(Int64(clamping: request.backup.space ?? 0))
        return try await space.bound { () async throws(PortError) in
            try await dumps.restore(request, to: server, context)
        }
    }

    private func production() async -> any DumpedServer { await DedicatedThread.run { kind.server(in: name) } }

    private func locate(_ details: [String: String], _ context: StepContext) -> any DumpedServer {
        kind.server(in: name, copy: context.copy, details: details)
    }

    private func method(for server: any DumpedServer) -> any ServerSwitch {
        server.partialSwitch ?? ServerExchange(server: server, protected: protected, environment: environment)
    }
}
