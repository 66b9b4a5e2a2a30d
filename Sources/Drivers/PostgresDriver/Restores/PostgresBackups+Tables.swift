import Domain
import Driver
import Host
import Ports
import Synchronization

// Restores of one table. The whole backup is restored beside production, and only that table is kept of it.
extension PostgresBackups {
    package func defect(ofRestoring part: RestorePart) async -> String? {
        guard case .table = part else { return refusal(of: part) }
        return replaced == nil ? "backups.\(name).restore.replaces is missing: name the server of the table there" : nil
    }

    func restore(
        table name: String,
        from input: RestoreInput,
        into copy: CopyDirectory,
        verifiedBy queries: [String]
    ) async throws(PortError) -> (RestoredCopy, CopyDirectory.Content) {
        let exported: Mutex<TableSwitch?> = Mutex(nil)
        return try await copy.create(needing: input.space) { () async throws(PortError) in
            let content: CopyDirectory.Content = try await input.load(into: copy) { database async throws(PortError) in
                try await copy.verify(database, by: queries)
                if let dump = input.backup.dump { await storeProfile(of: copy, isCluster: dump.format == .cluster) }
                let table = try await TableSwitch(exporting: name, from: copy, isDump: input.backup.dump != nil)
                exported.withLock { $0 = table }
            }
            guard let change = exported.withLock({ $0 }) else { throw .worthless("the backup has no table \(name)") }
            try await copy.removeDownloads()
            try await copy.owner.shell(#"cd "$1"; rm -rf data tablespaces; sync --file-system ."#, copy.path)
            let details: [String: String] = ["database": change.table.database, "table": change.table.name]
            return (RestoredCopy(connection: change.rows, details: details), content)
        }
    }

    /// Switches to the table of that copy, or undoes that.
    func changeTable(_ action: BackupAction, of restored: RestoredCopy, in copy: CopyDirectory, _ context: StepContext)
        async throws(PortError) -> [String: String]
    {
        let table = TableSwitch.Table(
            database: restored.details["database", default: ""],
            name: restored.details["table", default: ""]
        )
        let change = TableSwitch(table, in: copy)
        do throws(PortError) {
            try await replaced?.takePatroniLead(in: context)
            var session: SuperuserSession? = try await hosted(within: CommandLimits.day)?.session()
            if session == nil { session = try await production()?.session() }
            guard let session else { throw PortError(.rejected, "backups.\(name).restore.replaces is missing") }
            return ["kept": try await (action == .undo ? change.undo(on: session) : change.run(on: session)) ?? ""]
        } catch {
            // A server that is down must not leave a switch open, which would block its own restore.
            throw change.mayHaveDone(action) ? error : PortError(.rejected, error.message)
        }
    }
}
