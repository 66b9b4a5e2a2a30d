import AgentFile
import Domain
import Driver
import Glibc
import Host
import Ports
import PostgreSQL

extension PostgresBackups: Restorer {
    /// Keys of `RestoredCopy.details`.
    private enum Detail {
        static let identity: String = "inode"
        /// Only the copy of a dump has one.
        static let token: String = "dump_token"
    }

    package func recoveryPoints() async throws(PortError) -> [RecoveryPoint] {
        try await inventory().points(archivedWithin: source.archivingDelay)
    }

    package func restore(_ request: RestoreRequest, _ context: RestoreContext) async throws(PortError) -> RestoredCopy {
        let server = try server(context)
        let copy = try directory(beside: server, context)
        guard access(copy.switchMark, F_OK) != 0 else {
            throw PortError(
                .rejected,
                "\(copy.path) has data that has been in production: choose another name with --copy"
            )
        }
        let inventory = try await inventory()
        let backup = try backup(for: request, in: inventory)
        var replay = try WALReplay(of: backup, to: request.target, in: inventory.log)
        if let server { try await server.prepare(for: copy) } else { try await requireScratch() }
        let production = try? await server?.files.control()
        replay?.production = production
        let content = try await copy.create(needing: space(for: backup)) { [replay] () async throws(PortError) in
            let content = try await copy.restore(backup, from: source, replay, queries: request.queries)
            if case .time(let time) = request.target, let end = content.exhaustedAt, let production {
                try await server?.requireNoCommit(after: end, upTo: time, production)
            }
            try await copy.serve()
            return content
        }
        if let time = content.lastCommit { context.print("the last restored transaction was committed at \(time)") }
        var details: [String: String] = [:]
        details[Detail.identity] = DirectorySwitch.identity(of: copy.data)
        if backup.dump != nil { details[Detail.token] = String(UInt32.random(in: 1 << 28 ... .max), radix: 16) }
        return RestoredCopy(connection: copy.server(content.database).connectionString, details: details)
    }

    package func switchOver(to copy: RestoredCopy, _ context: RestoreContext) async throws(PortError) -> [String:
        String]
    {
        let (directory, databases) = try switches(to: copy, context)
        var outputs: [String: String] = try await directory.server.locked { () async throws(PortError) in
            // On a host without data, the cluster into which a dump was loaded becomes the server.
            if let databases, try directory.server.hasData, try !directory.hasBegun { return try await databases.run() }
            return try await directory.run { () async throws(PortError) in
                databases == nil ? try await archivedTimeline() : 0
            }
        }
        outputs["address"] = replaced?.definition.address
        return outputs
    }

    package func undoSwitch(to copy: RestoredCopy, _ context: RestoreContext) async throws(PortError) -> [String:
        String]
    {
        let (directory, databases) = try switches(to: copy, context)
        var outputs: [String: String] = try await directory.server.locked { () async throws(PortError) in
            if let databases, try databases.hasBegun, try !directory.hasBegun { return try await databases.undo() }
            // An undo must work without the archive, whose newest timeline is normally that of the copy.
            return try await directory.undo { (try? await archivedTimeline()) ?? 0 }
        }
        outputs["address"] = replaced?.definition.address
        return outputs
    }

    package func discard(_ copy: RestoredCopy?, _ context: RestoreContext) async throws(PortError) {
        guard replaced != nil else {
            if definition?.scratch == nil { try await requireScratch() }
            return try await directory(beside: nil, context).remove()
        }
        let (directory, databases) = try switches(to: copy, context)
        let files = directory.server.files
        guard try files.exists(directory.copy.path) else { return }
        // A restore that was refused for its name must not delete what an earlier one has kept.
        if copy == nil, try files.exists(directory.copy.switchMark) { return }
        try await directory.server.locked { () async throws(PortError) in
            if let databases, try databases.hasBegun, try !directory.hasBegun { return try await databases.discard() }
            try await directory.discard()
        }
    }

    /// A base backup is consistent only at its end, so a time before that needs an earlier backup.
    private func backup(for request: RestoreRequest, in inventory: BackupInventory) throws(PortError) -> Backup {
        let name = request.selection.point.backup
        guard let selected = inventory.whole.last(where: { $0.name == name }) else {
            throw PortError(.rejected, "\(name) is no longer in \(source.description): choose another backup")
        }
        guard case .time(let time) = request.target, selected.log != nil, time < selected.end else { return selected }
        let earlier = inventory.whole.last { backup in
            backup.kind == .full && backup.end <= time && inventory.log?.ends[backup.name].map { time <= $0 } ?? false
        }
        return earlier ?? selected
    }

    private func archivedTimeline() async throws(PortError) -> Int {
        try await scan(within: .seconds(120)).log?.archive?.newestTimeline ?? 0
    }

    private func server(_ context: RestoreContext) throws(PortError) -> ReplacedServer? {
        guard let replaced else { return nil }
        return try ReplacedServer(replaced.definition, named: replaced.name, environment: environment, context)
    }

    private func directory(beside server: ReplacedServer?, _ context: RestoreContext) throws(PortError) -> CopyDirectory
    {
        let definition = try requireDefinition()
        let prefix = server.map { "\($0.copies)/" } ?? "\(definition.scratchPath)/holdfast-copy-"
        return CopyDirectory(
            path: "\(prefix)\(name)+\(context.copy)",
            backups: name,
            definition: definition,
            print: context.print
        )
    }

    private func switches(to restored: RestoredCopy?, _ context: RestoreContext) throws(PortError) -> (
        DirectorySwitch, DatabaseSwitch?
    ) {
        guard let server = try server(context) else {
            let remedy = "set it to the entry under databases that the copy replaces, and restore again"
            throw PortError(.rejected, "backups.\(name).restore.replaces is missing: \(remedy)")
        }
        let copy = try directory(beside: server, context)
        return (
            DirectorySwitch(copy: copy, server: server, identity: restored?.details[Detail.identity]),
            restored?.details[Detail.token].map { DatabaseSwitch(copy: copy, server: server, token: $0) }
        )
    }
}
