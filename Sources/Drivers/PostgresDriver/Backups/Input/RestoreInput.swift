import AgentFile
import BackupStorage
import Domain
import Driver
import Ports

/// The selected backup, ready to be loaded into a copy.
struct RestoreInput: Sendable {
    let backup: Backup
    /// `nil` for a dump.
    var replay: WALReplay?
    /// The least disk space that its restore needs.
    let space: Int64
    /// It applies only to a dump that Holdfast has taken, and that its fingerprints can prove.
    var stage: DumpLoad.Staging?
    fileprivate let source: any BackupSource
    fileprivate let request: RestoreRequest
    fileprivate let monetaryLocale: MonetaryLocale?

    private var isChosenByName: Bool { request.target == .backup(backup.name) }

    /// Restores it, verifies the running server, and leaves that stopped.
    ///
    /// - Throws: ``PortError/Code/damaged`` if the backup itself is at fault.
    func load(into copy: CopyDirectory, then verify: CopyDirectory.Verification) async throws(PortError)
        -> CopyDirectory.Content
    {
        try await copy.requirePrograms(for: backup)
        do throws(PortError) {
            if let replay { return try await replay.run(from: source, in: copy, then: verify) }
            return try await dumpLoad(into: copy).run(then: verify)
        } catch {
            let signs: [String] = Self.signsOfDamage + (copy.isTest ? Self.signsOfMissingParts : [])
            guard signs.contains(where: { error.message.contains($0) }) else { throw error }
            throw PortError(.damaged, error.message)
        }
    }

    private func dumpLoad(into directory: CopyDirectory) async throws(PortError) -> DumpLoad {
        var copy: CopyDirectory = directory
        // Unlike WAL, a dump is loaded without the paths of production.
        if await !ScratchPrograms.areNamespacesAllowed {
            guard copy.definition.isolation == .preferred else {
                let remedy: String = "allow them, or set backups.\(copy.backups).restore.isolation to preferred"
                throw PortError(.rejected, "this host allows no namespaces to isolate the copy: \(remedy)")
            }
            copy.print("this host allows no namespaces: the dump is loaded without file system and network isolation")
            copy.isIsolated = false
        }
        if let dump = backup.dump, let taken = source as? TakenDumps {
            let (file, roles, fingerprints): TakenDumps.Download = try await taken.fetch(backup, into: copy)
            return DumpLoad(
                backup: backup,
                dump: dump,
                file: file,
                copy: copy,
                skipsBrokenViews: isChosenByName,
                monetaryLocale: monetaryLocale,
                roles: roles,
                fingerprints: fingerprints,
                isIgnored: { [request] in request.ignores($0) },
                stage: fingerprints != nil && backup.doubt == nil ? stage : nil
            )
        }
        guard var dump = backup.dump, let stored = source as? StoredBackups else {
            throw PortError(.rejected, "\(backup.name) is neither a base backup nor a dump")
        }
        let (file, layers): (String, [Layer]) = try await stored.open(dump, of: backup, in: copy)
        dump.layers = layers
        return DumpLoad(
            backup: backup,
            dump: dump,
            file: file,
            copy: copy,
            skipsBrokenViews: isChosenByName,
            monetaryLocale: monetaryLocale
        )
    }

    /// These programs exit with 1 for a full disk too. They run in the C locale.
    private static let signsOfDamage: [String] = [
        "could not uncompress data", "could not decompress", "input file: end of file", "unrecognized data block type",
        "checksum mismatch for file", "invalid compressed data", ": unexpected end of file", "premature end",
        "Compressed data is corrupt", "Data integrity error", "Unexpected EOF in archive", "Skipping to next header",
        "Decoding error", "Decompression error", "could not find block ID", "found unexpected block ID",
    ]
    /// During a recovery, an operator may put them back and retry.
    private static let signsOfMissingParts: [String] = [
        "checkpoint record", "before end of online backup", "could not find redo location", "could not open input file",
    ]
}

extension PostgresBackups {
    func input(for request: RestoreRequest) async throws(PortError) -> RestoreInput {
        let inventory: BackupInventory = try await listedInventory()
        var backup: Backup = try await inspected(request.backup.name)
        let log: BackupInventory.Log? = inventory.logs[backup.system]
        // A base backup is consistent only at its end, so a time before that needs an earlier backup.
        if case .time(let time) = request.target, backup.log != nil, time < backup.end {
            let earlier: Backup? = inventory.backups.last { other in
                other.isOfProduction && other.end <= time && log?.ends[other.name].map { time <= $0 } ?? false
            }
            backup = earlier ?? backup
        }
        let replay: WALReplay? = try WALReplay(of: backup, to: request.target, in: log)
        let locale: MonetaryLocale? = if let dump = backup.dump { await monetaryLocale(of: dump) } else { nil }
        return RestoreInput(
            backup: backup,
            replay: replay,
            space: space(for: backup),
            source: source,
            request: request,
            monetaryLocale: locale
        )
    }

    /// The drill of files that the agent does not restore; `nil` for any other restore. It leaves nothing behind.
    func testChecksums(_ request: RestoreRequest, _ context: StepContext) async throws(PortError) -> RestoredCopy? {
        guard context.isTest, isOpaque, let stored = source as? StoredBackups else { return nil }
        let backup: Backup = try await inspected(request.backup.name)
        guard backup.log == nil, backup.dump == nil || backup.hasSums else { return nil }
        guard request.queries.isEmpty, backup.hasSums else {
            let reason: String =
                "it is no dump, and has neither a backup_manifest of pg_basebackup nor, for files, \(Backup.sums)"
            let remedy: String = "test it with a hook, or set backups.\(name).restore if it contains a dump"
            throw PortError(.rejected, "\(backup.name) cannot be tested: \(reason); \(remedy)")
        }
        do throws(PortError) { try await stored.verifyChecksums(of: backup) } catch {
            throw error.blamingBackup(inDrill: true)
        }
        context.print("every file matches \(Backup.sums)")
        return RestoredCopy(connection: "")
    }
}
