import AgentFile
import AgentState
import Domain
import Driver
import FileDriver
import Glibc
import Host
import Ports

/// Dumps of MariaDB or MySQL. A restore loads one into a private server beside production's data directory.
package struct MySQLBackups: BackupDriver {
    package let name: BackupName
    package let taker: (any BackupTaker)?
    private let mysql: MySQLDefinition
    private let dumps: any MySQLDumps
    private let protected: [ProtectedPath]
    private let environment: [String: String]

    /// `nil` if the definition has no `mysql`.
    package init?(
        _ definition: BackupDefinition,
        named name: BackupName,
        protecting protected: [ProtectedPath],
        environment: [String: String]
    ) {
        guard let mysql = definition.mysql else { return nil }
        var taker: (any BackupTaker)?
        if let repository = definition.restic {
            let taken: TakenMySQLDumps = TakenMySQLDumps(name: name, mysql: mysql, restic: Restic(repository))
            if let take = definition.take { taker = ResticTaker(take, named: name, of: taken, into: taken.restic) }
            dumps = taken
        } else {
            guard let directory = definition.directory?.path else { return nil }
            dumps = MySQLDumpFiles(
                name: name,
                mysql: mysql,
                directory: directory,
                names: definition.names,
                decrypt: definition.decrypt?.words
            )
        }
        self.name = name
        self.taker = taker
        self.mysql = mysql
        self.protected = protected
        self.environment = environment
    }

    // MARK: Facts

    package func list(_ request: ListingRequest) async throws(PortError) -> BackupListing {
        try await dumps.list(request)
    }

    package func inspect(_ backup: BackupFacts, checksRepository _: Bool) async throws(PortError) -> BackupFacts {
        try await dumps.inspect(backup)
    }

    package func restoreDefect() async -> String? {
        let servers: MySQLServers = await production()
        do throws(PortError) { try await servers.ask("require_programs") } catch { return error.message }
        let defect: String? = await DedicatedThread.run { () -> String? in
            guard let owner = Account(name: mysql.owner) else {
                return "there is no user \(mysql.owner); set mysql.user"
            }
            guard geteuid() == 0 || geteuid() == owner.id else { return "run Holdfast as root or as \(mysql.owner)" }
            return dumps.defect(in: environment) ?? servers.places.production.siblingDefect
        }
        return defect.map { "backups.\(name): \($0)" }
    }

    /// Only a restore shows how the user's own dump would be switched to, so ``doubts(about:_:_:)`` checks the rest.
    package func switchDefect() async -> String? {
        let servers: MySQLServers = await production()
        let data: Directory = servers.places.production
        if data.hasRunningServer == true, access(mysql.socketPath, F_OK) != 0 {
            return "the server on \(data) has no socket at \(mysql.socketPath); set \(servers.setting).socket"
        }
        do throws(PortError) {
            try await servers.requireNoReplica()
            if dumps is TakenMySQLDumps { try await exchange(servers, [:]).preflight() }
            return nil
        } catch {
            return error.message
        }
    }

    package func isReplica() async -> Bool {
        let servers: MySQLServers = await production()
        return (try? await servers.isReplica()) == true
    }

    package func profileProduction() async throws(PortError) -> DataProfile? {
        let servers: MySQLServers = await production()
        guard try await servers.state() != .down else { return nil }
        return try await servers.profile(of: .production)
    }

    package func profile(of copy: RestoredCopy, _ context: StepContext) async throws(PortError) -> DataProfile? {
        let covered: [String] = copy.details["covers"]?.fields(separatedBy: " ") ?? []
        var profile: DataProfile = try await locate(copy.details, context).profile(of: .copy, covering: covered)
        if let database = copy.details["database"] {
            profile.scope = ["\(database)."]
            profile.items = profile.items.filter { $0.key.hasPrefix("\(database).") }
        }
        return profile
    }

    package func doubts(about copy: RestoredCopy, _ request: RestoreRequest, _ context: StepContext) async -> [String] {
        await lostValues(in: locate(copy.details, context)) + switchDoubts(about: copy, request, context)
    }

    private func lostValues(in servers: MySQLServers) async -> [String] {
        do throws(PortError) {
            return try await servers.ask("truncated_columns").map {
                "\($0[0]) has lost its values with emoji; change production's column to VARCHAR, and take a new backup"
            }
        } catch {
            return ["the copy was not checked for truncated values: \(error.message)"]
        }
    }

    private func switchDoubts(about copy: RestoredCopy, _ request: RestoreRequest, _ context: StepContext) async
        -> [String]
    {
        let servers: MySQLServers = locate(copy.details, context)
        let method: any MySQLSwitch = exchange(servers, copy.details)
        do throws(PortError) {
            try await method.preflight()
            // In the target of a move, the local server is not production.
            if context.origin?.isInPlace == false, method is ServerExchange { return [] }
            guard try await servers.state() == .up else { return [] }
            return try await method.doubts(request)
        } catch {
            if request.precedesSwitch { return ["the switch would fail: \(error.message)"] }
            await reportSwitchDefect(error.message, context)
            return []
        }
    }

    // MARK: Restores

    package func restore(_ request: RestoreRequest, _ context: StepContext) async throws(PortError) -> RestoredCopy {
        var details: [String: String] = request.backup.details
        let servers: MySQLServers = locate(details, context)
        let places: DirectorySwitch = servers.places
        guard context.isTest || !places.kept.exists else {
            throw PortError(.rejected, "\(places.kept) holds data from an earlier switch; give the copy another name")
        }
        if let defect = await restoreDefect() { throw PortError(.rejected, defect) }
        try await discard(nil, context)
        do throws(PortError) { try await load(request.backup, into: servers) } catch {
            throw error.blamingBackup(inDrill: context.isTest)
        }
        // The first shows that the database exists.
        for query in ["SELECT 1"] + request.queries {
            do throws(PortError) { try await servers.run(["verify", query.trimmed]) } catch {
                guard error.code == .rejected else { throw error }
                throw PortError.worthless("the copy fails the query \(query): \(error.message)")
            }
        }
        do throws(PortError) {
            try await servers.ask("inexact_data").compactMap { RecoveryFinding(fields: $0) }.forEach(context.report)
        } catch {
            let evidence: String = "the copy was not checked for data that dumps alter or omit: \(error.message)"
            context.report(RecoveryFinding(.notChecked, name.rawValue, evidence, remedy: "correct that"))
        }
        try await BackupTool.run("sync", "--file-system", "--", places.restored.path)
        details["path"] = places.production.path
        details["identity"] = places.restored.identity
        details["switches"] = String(request.precedesSwitch)
        let words: [String] = try await servers.ask("connection").map { ShellText.word($0[0]) }
        return RestoredCopy(connection: words.joined(separator: " "), details: details)
    }

    package func rehearseSwitch(to copy: RestoredCopy, _ context: StepContext) async throws(PortError) -> Bool {
        try await passesRehearsal(of: copy, in: context) { () async throws(PortError) -> Void in
            try await exchange(locate(copy.details, context), copy.details).rehearse()
        }
    }

    package func switchOver(to copy: RestoredCopy, _ context: StepContext) async throws(PortError) -> [String: String] {
        let kept: String = try await exchange(locate(copy.details, context), copy.details).switchOver(context)
        return ["kept": kept]
    }

    package func undoSwitch(to copy: RestoredCopy, _ context: StepContext) async throws(PortError) -> [String: String] {
        let kept: String = try await exchange(locate(copy.details, context), copy.details).undo(context)
        return ["kept": kept]
    }

    package func discard(_ copy: RestoredCopy?, _ context: StepContext) async throws(PortError) {
        let details: [String: String] = copy?.details ?? [:]
        let servers: MySQLServers = locate(details, context)
        let places: DirectorySwitch = servers.places
        var all: [Directory] = [places.staging, places.restored, servers.work]
        if copy != nil || context.isTest { all.append(places.kept) }
        try await servers.run(["stop_copy", "KILL"])
        for directory in all {
            guard !directory.contains(Directory(resolving: mysql.dataPath)) else {
                throw PortError(.rejected, "\(directory) is in production: \(servers.setting).data leads there")
            }
            try directory.requireRemovable()
            // A killed server releases its locks last.
            try await context.wait(.urgent, within: .seconds(10)) { () async throws(PortError) -> String? in
                directory.hasRunningServer == true ? "waiting for the server on \(directory) to stop" : nil
            }
        }
        var staged: DatabaseExchange?
        if places.kept.exists, !context.isTest { staged = exchange(servers, details) as? DatabaseExchange }
        try await staged?.requireSettled()
        try context.beginDeletion()
        try await staged?.dropKeptTables()
        for directory in all { try await directory.remove() }
    }

    private func load(_ backup: BackupFacts, into servers: MySQLServers) async throws(PortError) {
        let space: FreeSpace = servers.places.production.siblingSpace
        try space.require(Int64(clamping: backup.space ?? 0))
        let (reader, variables): (String, [String: String]) = try await dumps.reader(of: backup)
        var call: [String] = ["load_server", reader, backup.details["version"] ?? ""]
        if let database = backup.details["database"] {
            call = ["load_database", reader]
            if backup.details["creates"] == nil { call.append("--database=\(database)") }
        }
        try await servers.run(["create_copy"] + (mysql.serverOptions ?? []))
        try await space.bound { [call] () async throws(PortError) -> Void in
            _ = try await servers.run(call, environment: variables)
        }
    }

    /// Resolving the data directory may block on a disk.
    private func production() async -> MySQLServers {
        await DedicatedThread.run { () -> MySQLServers in MySQLServers(mysql, of: name) }
    }

    private func locate(_ details: [String: String], _ context: StepContext) -> MySQLServers {
        MySQLServers(mysql, of: name, copy: context.copy, details: details)
    }

    private func exchange(_ servers: MySQLServers, _ details: [String: String]) -> any MySQLSwitch {
        let identity: String = details["identity"] ?? ""
        if details["database"] != nil { return DatabaseExchange(servers: servers, identity: identity) }
        return ServerExchange(servers: servers, identity: identity, protected: protected, environment: environment)
    }
}
