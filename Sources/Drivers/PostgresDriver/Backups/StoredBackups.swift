import AgentFile
import BackupStorage
import ConfigurationFile
import Domain
import Driver
import HTTP
import Host
import Ports

/// Backups that are plain files, in any store.
struct StoredBackups: BackupSource {
    let scanner: any BackupScanner
    let definition: BackupDefinition
    let name: BackupName
    private let contents: ContentCache
    private let walReader = WALReader()
    private let clock = SystemTime()

    init(_ definition: BackupDefinition, in store: StoreDefinition, named name: BackupName, over web: WebClient) {
        scanner = definition.makeScanner(of: store, over: web)
        contents = ContentCache(definition, scanner: scanner)
        (self.definition, self.name) = (definition, name)
    }

    var store: any BackupStore { scanner.store }
    var description: String { store.description }
    var archivingDelay: Duration { store.isLocal ? .milliseconds(250) : .seconds(2) }

    func reader(within limit: Duration = CommandLimits.day) -> ContentReader {
        ContentReader(store: store, decrypt: definition.decrypt?.words, backups: name, deadline: clock.instant + limit)
    }

    func scan(within limit: Duration) async throws(BackupFault) -> BackupInventory {
        let (early, late): (ContentReader, ContentReader) = (reader(within: limit / 2), reader(within: limit))
        let listing: StoreListing = try await scanner.scan(at: clock.wall, within: limit)
        var inventory = BackupInventory(backups: listing.backups.sorted())
        await contents.survey(&inventory.backups, with: early)
        inventory.markIncrementals(areRestored: definition.restore != nil)
        guard let files = listing.wal else { return inventory }
        let wal: ArchivedWAL = try await walReader.read(files, with: late)
        inventory.wal = wal
        for (system, bases) in inventory.clusters {
            inventory.ownWAL[system] = await walReader.part(of: wal, continuing: bases, with: late)
        }
        return inventory
    }

    /// Reads a backup that the scan has left unread.
    func inspect(_ backup: Backup) async -> Backup { await contents.inspect(backup, with: reader()) }

    /// Compares the files of a directory with its list of checksums.
    func verifyChecksums(of backup: Backup) async throws(PortError) {
        guard store.isLocal else {
            do throws(BackupFault) { return try await verifyObjects(of: backup) } catch {
                throw PortError(.rejected, "\(backup.name): \(error.message)")
            }
        }
        let script: String = #"cd "$1" && exec sha256sum --check --strict --quiet "$2""#
        let command = Command(["sh", "-c", script, "sh", store.file(of: backup).key, Backup.sums])
        let (end, lastLine): (CommandEnd, String) = await ScratchPrograms.end(of: command)
        guard end == .exited(0) else { throw PortError(.rejected, "\(backup.name): \(end.summary(with: lastLine))") }
    }

    /// Objects are streamed, so that no disk space is needed.
    private func verifyObjects(of backup: Backup) async throws(BackupFault) {
        let reader: ContentReader = reader()
        let files: [String: StoredFile] = try await scanner.files(of: backup, until: reader.deadline)
        guard let sums = files[Backup.sums], (1...Self.maxSumsSize).contains(sums.bytes) else {
            throw BackupFault(message: "its \(Backup.sums) is empty or too long", isOurs: false)
        }
        for bytes in try await store.read(sums.key, 0..<sums.bytes, until: reader.deadline).split(separator: 10) {
            let line = String(decoding: bytes, as: UTF8.self)
            let tagged: (Substring, Substring)? = line.wholeMatch(of: /SHA256 \((.+)\) = (\w+)/).map { ($0.1, $0.2) }
            let (name, sum): (Substring, Substring) = tagged ?? (line.dropFirst(66), line.prefix(64))
            guard !Task.isCancelled, let file = files[String(name.trimmingPrefix("./"))],
                try await reader.run("sha256sum", on: file).bytes.starts(with: "\(sum.lowercased()) ".utf8)
            else { throw BackupFault(message: "\(name) is missing, or does not match \(Backup.sums)", isOurs: false) }
        }
    }

    /// Enough for as many objects as one backup may have.
    private static let maxSumsSize: Int64 = 32 << 20
}
