import Domain
import Driver
import Glibc
import Host
import Ports

/// Finds the SQLite databases that are written during a backup of files, which may then hold half of a transaction.
///
/// If neither a database nor its journal has changed meanwhile, the copy is what a crash would have left, and SQLite
/// recovers from that (sqlite.org, "How To Corrupt An SQLite Database File", 1.2).
struct SQLiteWrites: Sendable {
    /// For each database, by its path below the directory: what every write to it or its journal changes.
    typealias Versions = [String: [Int]]

    private let directory: Directory
    private let ignored: IgnoredPaths

    init(in directory: Directory, ignored: IgnoredPaths) { (self.directory, self.ignored) = (directory, ignored) }

    func versions() async -> Versions {
        var versions: Versions = [:]
        for file in (try? await SQLiteFiles(in: directory).find()) ?? [] {
            let segments: [Substring] = Array(file.path.pathSegments.dropFirst(directory.path.pathSegments.count))
            guard !ignored.covers(segments) else { continue }
            versions[segments.joined(separator: "/")] = ["", "-wal", "-journal"].flatMap {
                Self.version(of: file.path + $0)
            }
        }
        return versions
    }

    /// For the manifest of a backup that has just read the directory.
    func facts(since before: Versions, _ context: StepContext) async -> [String: String] {
        let changed: [String] = await versions().filter { before[$0.key] != $0.value }.keys.sorted()
        let written: [String] = Array(changed.prefix([RecoveryFinding].maxPerCode))
        for file in written { context.print("warning: \(Self.evidence(about: file, in: "the backup"))") }
        return written.isEmpty ? [:] : [Self.writtenKey: written.joined(separator: Self.separator)]
    }

    /// What a manifest says about them.
    static func findings(about backup: ResticBackup) -> [RecoveryFinding] {
        if let file = backup[unwatchedKey] {
            let evidence: String =
                "\(backup.name) does not record whether the SQLite database \(file) was being written"
            return [RecoveryFinding(.notChecked, "\(backup.setName).sqlite", evidence, remedy: "take a new backup")]
        }
        return (backup[writtenKey] ?? "").split(separator: separator).map { (file: Substring) -> RecoveryFinding in
            RecoveryFinding(
                .valuesAltered,
                "\(backup.setName)/\(file)",
                Self.evidence(about: String(file), in: backup.name),
                remedy: "save it with sqlite3's .backup in take.before, and list it in backups.\(backup.setName).ignore"
            )
        }
    }

    private static func evidence(about file: String, in backup: String) -> String {
        "the SQLite database \(file) was written during \(backup), so its copy may be corrupt"
    }

    /// A reader creates and removes an empty WAL, and as root, it changes the owner of one.
    private static func version(of path: String) -> [Int] {
        var status: stat = stat()
        guard stat(path, &status) == 0, status.st_size > 0 else { return [0] }
        return [status.st_size, status.st_mtim.tv_sec, status.st_mtim.tv_nsec, Int(truncatingIfNeeded: status.st_ino)]
    }

    private static let writtenKey: String = "sqlite_written"
    /// Earlier releases named one database, whether or not it was written.
    private static let unwatchedKey: String = "sqlite"
    /// No normalised path contains it.
    private static let separator: String = "//"
}
