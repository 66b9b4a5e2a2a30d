import BackupStorage
import Domain
import Driver
import Host

/// One backup, as its files describe it.
struct Backup: Hashable, Sendable {
    /// The part of the server's WAL that it needs.
    struct Log: Hashable, Sendable {
        var timeline: Int
        var start: LogPosition
        /// Where the backup becomes consistent, if that is known.
        var end: LogPosition?
    }

    enum Kind: Hashable, Sendable {
        case full
        /// It contains only the changes since another backup began, and cannot be restored without that one (PostgreSQL
        /// 17, 25.3.3); `nil` if its label cannot be read.
        case incremental(since: Log?)
    }

    var name: String
    /// It contains everything that was written before then.
    var begin: Timestamp
    /// When its last file was written.
    var end: Timestamp
    var bytes: Int64
    /// `nil` if it is not a base backup of PostgreSQL.
    var log: Log?
    /// Whether it has a file ``sums``.
    var hasSums = false
    var kind = Kind.full
    var isDirectory: Bool = false
    /// The major version of PostgreSQL that has made it, if that is known without unpacking it.
    var version: Int?
    /// `nil` if it is no dump, or has not been inspected.
    var dump: Dump?
    var condition: BackupFacts.Condition = .unread
    /// Until then it may still be growing; `nil` if it is known not to be.
    var settles: Timestamp?
    /// The identifier of a base backup's cluster, if known.
    var system: UInt64?
    var origin: BackupFacts.Origin = .unknown
    /// `nil` unless Holdfast has taken it with pgBackRest.
    var author: BackupAuthor?
    var doubt: String?
    /// As ``BackupFacts/identity``.
    var identity: String?
    /// The earlier backups of pgBackRest that hold some of its files.
    var dependencies: [String] = []
    /// Whether a manifest has recorded the times of this dump, and whether a script with the roles comes with it.
    var hasExactTimes: Bool = false
    var hasRoles: Bool = false
    var lacksVerifiedMark: Bool = false

    /// Whether nothing speaks against it.
    var isOfProduction: Bool { doubt == nil && (origin == .production || origin == .unknown) }

    /// The file with the checksums of the others, as `sha256sum` writes it.
    static let sums = "SHA256SUMS"
    /// After this time without a change, a backup will not be completed: a copy from another region may pause for
    /// longer than the backup itself.
    static let unchanging = Duration.seconds(3600)

    /// Whether a file of that name is part of a base backup of PostgreSQL.
    static func isOfDatabase(_ file: String) -> Bool {
        file == "PG_VERSION" || file.hasPrefix("base.tar") || file.hasPrefix("pg_wal.tar")
            || tarPart(of: file).map { !BackupLayout.isDated($0) && $0.count > 4 } ?? false
    }

    /// The archives of a base backup, by `base`, `pg_wal` or the OID of their tablespace.
    static func tarFiles(among files: [String: StoredFile]) -> [String: StoredFile] {
        Dictionary(files.compactMap { name, file in tarPart(of: name).map { ($0, file) } }) {
            $0.name < $1.name ? $0 : $1
        }
    }

    private static func tarPart(of file: String) -> String? {
        let words: [Substring] = file.split(separator: ".")
        guard words.count > 1, words[1] == "tar", !file.isSidecar else { return nil }
        return ["base", "pg_wal"].contains(words[0]) || UInt32(words[0]) != nil ? String(words[0]) : nil
    }

    /// A base backup with these files has no readable manifest, which is written last.
    static func lackOfManifest(among files: [String]) -> BackupFacts.Condition {
        let name: String = BackupManifest.name
        guard let packed = files.first(where: { $0.hasPrefix(name) && BackupLayout.hasBackupSuffix($0) }) else {
            return .unfinished("it lacks the \(name) that comes last", settles: nil)
        }
        return .damaged("it has only \(packed): store \(name) without compression and encryption")
    }
}

extension Backup: Comparable {
    /// The older one comes first.
    static func < (left: Backup, right: Backup) -> Bool { (left.begin, left.name) < (right.begin, right.name) }
}

/// The manifest of a backup, which `pg_basebackup` writes last (PostgreSQL 15, chapter 77, "Backup Manifest Format").
///
/// It has one line for each file, so only its beginning and its end are read.
struct BackupManifest: Hashable {
    static let name = "backup_manifest"

    /// When the server began the backup.
    var begin: Timestamp
    var log: Backup.Log
    /// Whether some files contain only changes (PostgreSQL 17).
    var isIncremental: Bool

    /// `nil` if there is no readable manifest.
    init?(at path: String) {
        guard let file = OpenFile(at: path), let (begin, isIncremental) = Self.begin(in: file), let size = file.size,
            let end = file.bytes(at: max(size - Self.tail, 0), atMost: Self.tail)
        else { return nil }
        self.init(begin: begin, isIncremental: isIncremental, end: end)
    }

    /// Reads its end, ``tail`` bytes of it; `nil` if that does not show which WAL the backup needs.
    init?(begin: Timestamp, isIncremental: Bool, end: [UInt8]) {
        guard let log = Self.log(in: String(decoding: end, as: UTF8.self)) else { return nil }
        (self.begin, self.log, self.isIncremental) = (begin, log, isIncremental)
    }

    private static func begin(in file: borrowing OpenFile) -> (Timestamp, isIncremental: Bool)? {
        var (lines, offset) = (LineCutter(), 0)
        while let piece = file.bytes(at: offset, atMost: 65_536), !piece.isEmpty {
            if let begin = begin(in: lines.cut(piece)) { return begin }
            offset += piece.count
        }
        return nil
    }

    /// The time of the label, if it is in these lines. The label is the first file that is made; only labels of other
    /// tablespaces can come before it.
    ///
    /// The same piece lists hundreds of other files. In an incremental backup nearly every table has a name that
    /// contains `INCREMENTAL`.
    static func begin(in lines: [String]) -> (Timestamp, isIncremental: Bool)? {
        // Such as 2026-12-17 15:10:38 GMT.
        let words =
            lines.first { $0.contains(#""Path": "backup_label""#) }
            .flatMap { value(of: "Last-Modified", in: $0) }?.split(separator: " ") ?? []
        guard words.count == 3, let begin = Timestamp("\(words[0])T\(words[1]).000Z") else { return nil }
        return (begin, lines.contains { $0.contains("/INCREMENTAL.") })
    }

    /// A backup of a standby may span a promotion. It needs the WAL from the first of its ranges on.
    private static func log(in end: String) -> Backup.Log? {
        end.split(separator: "\n").compactMap { line -> Backup.Log? in
            guard let timeline = value(of: "Timeline", in: line).flatMap({ Int($0) }),
                let start = value(of: "Start-LSN", in: line).flatMap({ LogPosition($0) })
            else { return nil }
            let end = value(of: "End-LSN", in: line).flatMap { LogPosition($0) }
            return Backup.Log(timeline: timeline, start: start, end: end)
        }.min { $0.start < $1.start }
    }

    /// The value of `"name": value` in a line, without its quotes.
    private static func value(of name: String, in line: some StringProtocol) -> String? {
        guard let mark = line.firstRange(of: "\"\(name)\": ") else { return nil }
        return String(line[mark.upperBound...].prefix { $0 != "," && $0 != "}" }.filter { $0 != "\"" }).trimmed
    }

    static let tail = 4096
}

extension Backup.Log {
    /// The files that begin with the label of a backup, where they are not compressed.
    static let labels = ["backup_label", "base.tar"]

    /// Where the predecessor of an incremental backup began, according to its label; `nil` if the label does not say.
    init?(before label: String) {
        func value(_ name: String) -> String? {
            label.firstRange(of: "INCREMENTAL FROM \(name): ").map {
                String(label[$0.upperBound...].prefix { !$0.isWhitespace })
            }
        }
        guard let start = value("LSN").flatMap({ LogPosition($0) }), let timeline = value("TLI").flatMap({ Int($0) })
        else { return nil }
        self.init(timeline: timeline, start: start)
    }
}
