import AgentFile
import BackupStorage
import Glibc

/// Which paths in a directory or bucket may be backups. Their content decides the rest.
struct BackupLayout: Sendable {
    private let names: String?
    /// If the agent does not restore them, each top-level entry is one backup.
    private let isNested: Bool

    init(_ definition: BackupDefinition) { (names, isNested) = (definition.names, definition.restore != nil) }

    /// Whether a directory with these entries is one backup, as opposed to a folder with several.
    func isOneBackup(_ entries: some Collection<String>) -> Bool {
        !isNested || entries.contains { [Dump.contents, BackupManifest.name].contains($0) || Backup.isOfDatabase($0) }
            || Self.areDumpData(entries)
    }

    /// Whether they are only the data files of a dump in the directory format, such as `3345.dat.gz`.
    static func areDumpData(_ entries: some Collection<String>) -> Bool {
        var hasTable: Bool = false
        for entry in entries where entry.isVisibleBackup && !entry.isSidecar && !entry.hasPrefix("blob") {
            let words: [Substring] = entry.split(separator: ".")
            guard words.count > 1, words[1] == "dat", !entry.hasPrefix("0"), let id = Int(words[0]) else {
                return false
            }
            if tableDataIDs.contains(id) { hasTable = true }
        }
        return hasTable
    }

    /// Whether the directory may be a backup or contain some. Far below a date there are only the application's files.
    func enters(_ path: String) -> Bool {
        guard isNested else { return matches(path) }
        let parts: [Substring] = path.split(separator: "/")
        return parts.count <= Self.maxDepth && !Self.isDated(parts.dropLast(3).joined()) && path.isVisibleBackup
    }

    /// The pattern may match the whole path, or one part of it.
    func matches(_ path: String) -> Bool {
        guard let names else { return path.isVisibleBackup }
        let texts: [String] = [path] + path.split(separator: "/").map(String.init)
        return path.isVisibleBackup && texts.contains { fnmatch(names, $0, 0) == 0 }
    }

    func admits(file path: String) -> Bool {
        guard matches(path) else { return false }
        let suffix: String = path.fileSuffix
        if names?.lowercased().hasSuffix(suffix) == true { return true }
        guard !path.isSidecar else { return false }
        let folders: [Substring] = path.split(separator: "/").dropLast()
        guard let parent = folders.last, !Self.hasBackupSuffix(path) else { return true }
        return (folders.count == 1 || parent.contains(where: \.isNumber)) && !WALArchive.isSegment(path.lastPathPart)
    }

    static func hasBackupSuffix(_ path: String) -> Bool { backupSuffixes.contains(path.fileSuffix) }

    /// Whether it has the digits of a whole date.
    static func isDated(_ path: String) -> Bool { path.utf8.count { (0x30...0x39).contains($0) } >= 8 }

    /// What the paths of one backup job share, in whichever format it writes.
    static func job(of path: String) -> [UInt8] {
        path.split(separator: ".").filter { !backupSuffixes.contains(String($0)) }.flatMap(\.utf8).filter { $0 > 0x39 }
    }

    static let dumpSuffixes: [String] = [
        "sql", "psql", "pgsql", "dump", "dmp", "pgdump", "pg_dump", "pgc", "custom", "backup", "bak",
    ]
    private static let backupSuffixes: Set<String> = Set(dumpSuffixes).union([
        "tar", "tgz", "zip", "gz", "gzip", "zst", "zstd", "lz4", "xz", "bz2", "lzo", "lz", "gpg", "pgp", "age", "enc",
    ])
    /// pg_dump numbers the built-in objects first. Other numbers may be the counters, times or dates of whole dumps.
    private static let tableDataIDs: Range<Int> = 2400..<100_000
    /// Such as HOST/DATABASE/YEAR/MONTH/DAY/TIME/BACKUP.
    private static let maxDepth: Int = 7
}
