import Domain
import Driver
import Glibc
import Host
import Synchronization

/// Recognises dumps by their content, and finds truncated ones. It reads each file once, and only a bounded part of it.
final class DumpCatalog: Sendable {
    private enum Finding {
        case other
        case dump(Dump)
        case truncated
    }

    private let store: any BackupStore
    private let findings: Mutex<[Backup: Finding]> = Mutex([:])

    init(_ store: any BackupStore) { self.store = store }

    /// Marks the dumps, newest first, and leaves out truncated ones.
    ///
    /// - Returns: why an entry that is newer than every restorable backup could not be read.
    func inspect(_ inventory: inout BackupInventory, until deadline: Instant) async -> BackupFault? {
        let known = findings.withLock { $0 }
        var (current, kept, fault) = ([Backup: Finding](), [Backup](), BackupFault?.none)
        var hasRestorable = false
        for var backup in inventory.whole.reversed() {
            var finding = known[backup]
            if finding == nil, backup.log == nil, backup.bytes > 0, SystemTime().instant < deadline {
                do throws(BackupFault) {
                    finding = try await inspect(backup, isNewest: !hasRestorable, until: deadline)
                } catch {
                    if !hasRestorable { fault = fault ?? error }
                }
            }
            current[backup] = finding
            switch finding {
            case .truncated?:
                inventory.unfinished.append(backup.name)
                if !hasRestorable, inventory.defects.isEmpty {
                    inventory.defects = ["the dump \(backup.name) is truncated: check the backup job and its disk"]
                }
                continue
            case .dump(let dump)?: (backup.dump, backup.version) = (dump, dump.version)
            case .other?, nil: break
            }
            hasRestorable = hasRestorable || backup.dump != nil || backup.log != nil
            kept.append(backup)
        }
        findings.withLock { $0 = current }
        inventory.whole = kept.reversed()
        return fault
    }

    private func inspect(_ backup: Backup, isNewest: Bool, until deadline: Instant) async throws(BackupFault) -> Finding
    {
        if backup.isDirectory { return try await inspect(directory: backup, until: deadline) }
        let head = try await store.read(backup.name, 0..<min(backup.bytes, Int64(Dump.headSize)), until: deadline)
        guard let compression = Dump.Compression(of: head) else {
            guard let dump = Dump(head: head) else { return .other }
            let end = max(backup.bytes - Int64(Dump.tailSize), 0)..<backup.bytes
            return dump.mayEnd(with: try await store.read(backup.name, end, until: deadline)) ? .dump(dump) : .truncated
        }
        let size = min(backup.bytes, compression.firstBlock)
        let beginning = try await expand(backup, size, by: compression, through: "head", Dump.headSize, until: deadline)
        guard var dump = Dump(head: beginning) else { return .other }
        dump.compression = compression
        guard backup.bytes <= (isNewest ? Self.maxExpanded : size),
            let tail = try? await expand(
                backup,
                backup.bytes,
                by: compression,
                through: "tail",
                Dump.tailSize,
                until: deadline
            )
        else { return .dump(dump) }
        return dump.mayEnd(with: tail) ? .dump(dump) : .truncated
    }

    /// `pg_dump` writes the table of contents before the data files.
    private func inspect(directory backup: Backup, until deadline: Instant) async throws(BackupFault) -> Finding {
        let files = try await store.files(of: backup, until: deadline)
        guard let size = files["toc.dat"], size > 0 else { return .other }
        let contents = try await store.read("\(backup.name)/toc.dat", 0..<min(size, Self.pieceSize), until: deadline)
        guard var dump = Dump(head: contents), !dump.isSQL else { return .other }
        dump.format = .directory
        let isComplete = Dump.dataFiles(in: contents).allSatisfy { name in
            ["", ".gz", ".lz4", ".zst"].contains { files[name + $0, default: 0] > 0 }
        }
        return isComplete ? .dump(dump) : .truncated
    }

    /// Decompresses the first `size` bytes of a backup, and returns the `head` or `tail` of the result.
    private func expand(
        _ backup: Backup,
        _ size: Int64,
        by compression: Dump.Compression,
        through filter: String,
        _ count: Int,
        until deadline: Instant
    ) async throws(BackupFault) -> [UInt8] {
        func fault(_ reason: String) -> BackupFault {
            BackupFault(message: "\(backup.name) cannot be decompressed: \(reason)", isOurs: true)
        }
        guard let file = tmpfile() else { throw fault("/tmp: \(errorText(errno))") }
        defer { fclose(file) }
        let descriptor = fileno(file)
        for start in stride(from: 0, to: size, by: Int(Self.pieceSize)) {
            let piece = try await store.read(backup.name, start..<min(start + Self.pieceSize, size), until: deadline)
            guard write(descriptor, piece, piece.count) == piece.count else { throw fault("/tmp is full") }
        }
        let arguments: [String] = [compression.rawValue, "/proc/\(getpid())/fd/\(descriptor)", filter, "\(count)"]
        let (end, bytes) = await Command(["sh", "-c", Self.expansion, "sh"] + arguments).output(
            atMost: count,
            until: deadline
        )
        guard end == .exited(0) else {
            throw fault(end == .exited(127) ? "install \(compression.rawValue)" : end.summary)
        }
        return bytes
    }

    private static let expansion: String = #"""
        command -v "$1" >/dev/null || exit 127
        exec <"$2" && nice "$1" -dc 2>/dev/null | "$3" -c "$4"
        """#

    /// The end of a compressed file is found only by reading all of it. This much takes about a second.
    private static let maxExpanded: Int64 = 32 << 20
    private static let pieceSize: Int64 = 4 << 20
}
