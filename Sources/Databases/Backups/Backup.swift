import Domain

/// One complete backup, as its files describe it.
struct Backup: Hashable, Sendable {
    /// The part of the server's log that it needs.
    struct Log: Hashable, Sendable {
        var timeline: Int
        var start: LogPosition
    }

    enum Kind: Hashable, Sendable {
        case full
        /// It contains only the changes since another backup began, and cannot be restored without that one (PostgreSQL
        /// 17, 25.3.3); `nil` where its label cannot be read.
        case incremental(since: Log?)
    }

    var name: String
    /// It contains everything that was written before then.
    var begin: Timestamp
    /// When its last file was written.
    var end: Timestamp
    var bytes: Int64
    /// `nil` where it is not a base backup of PostgreSQL.
    var log: Log?
    /// Whether it has a file ``sums``.
    var hasSums = false
    var kind = Kind.full

    /// The file with the checksums of the others, as `sha256sum` writes it.
    static let sums = "SHA256SUMS"
    /// After this time without a change, a backup is no longer being written.
    static let settled = Duration.seconds(60)
    /// After this time without a change, a backup will not be completed: a copy from another region may pause for
    /// longer than the backup itself.
    static let unchanging = Duration.seconds(3600)

    /// Whether a file of that name is part of a base backup of PostgreSQL.
    static func isOfDatabase(_ file: some StringProtocol) -> Bool {
        String(file).prefixMatch(of: /PG_VERSION$|(base|pg_wal|[0-9]+)\.tar/) != nil
    }
}

extension Backup: Comparable {
    /// The older one comes first.
    static func < (left: Backup, right: Backup) -> Bool { (left.begin, left.name) < (right.begin, right.name) }
}
