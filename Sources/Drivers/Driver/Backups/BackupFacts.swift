import Domain

/// What a driver knows about one backup. Only ``BackupCatalog`` decides what follows from it.
package struct BackupFacts: Hashable, Sendable {
    package enum Condition: Hashable, Sendable {
        /// Listed only. It is inspected before it is restored.
        case unread
        case intact
        /// It is being written, or was interrupted. A restore waits until `settles` if the file may be complete.
        case unfinished(String, settles: Timestamp?)
        /// Reading it failed, which says nothing about the backup.
        case unreadable(String)
        case damaged(String)
        /// It was read, and is in no known format.
        case unrecognized(String)
    }

    /// What its content says about the data source.
    package enum Origin: Hashable, Sendable {
        case unknown
        case production
        case other(String)
    }

    /// The evidence for the time of a backup that has no manifest.
    package struct File: Hashable, Sendable {
        /// From its creation to its last change.
        package let written: ClosedRange<Timestamp>
        /// The zoneless time in its header, read in this host's zone.
        package var header: Timestamp?
        let name: BackupFileName
    }

    /// If there is a ``file``, the catalog replaces its times.
    package var point: RecoveryPoint
    package var file: File?
    package var condition: Condition
    package var origin: Origin = .unknown
    /// The ``BackupHistory/identity`` of its data, if Holdfast has recorded one.
    package var identity: String?
    /// What is compared with its predecessors, in bytes; `nil` if that is unknown, or if it is incremental.
    package var size: UInt64?
    /// Its ``size`` is compared only with backups of the same method.
    package var method: String = ""
    /// The disk space that a restored copy needs.
    package var space: UInt64?
    /// Evidence against it that only its driver can see. It makes the backup suspect.
    package var doubt: String?
    /// A fault of the repository or this host. It fails the check, but a restore is still attempted.
    package var problem: String?
    /// What its listing shows would spoil a recovery from it. Those of the newest backup count for `ready`.
    package var findings: [RecoveryFinding] = []
    /// The names of the earlier backups whose files its restore reads.
    package var dependencies: [String] = []
    /// Whether the next backup has the log that rolls it forward.
    package var hasLogInSuccessor: Bool = false
    /// Whether its repository can lose the mark of ``BackupTaker/markVerified(_:)``, and has none for it.
    package var lacksVerifiedMark: Bool = false
    /// What its driver needs to restore it.
    package var details: [String: String] = [:]

    /// A backup whose tool has recorded its time.
    package init(_ point: RecoveryPoint, condition: Condition = .unread) {
        (self.point, self.condition, size) = (point, condition, point.bytes)
    }

    /// A file or directory, by its path below the backups. `created` is `nil` if the storage does not record it.
    package init(file path: String, created: Timestamp?, modified: Timestamp, bytes: UInt64) {
        let start: Timestamp = created.flatMap { modified - $0 < Self.maxWriting ? min($0, modified) : nil } ?? modified
        self.init(RecoveryPoint(backup: path, time: start, bytes: bytes))
        file = File(written: start...modified, name: BackupFileName(path))
    }

    package var name: String { point.backup }

    /// The most that a driver lists: a year of backups at five-minute intervals.
    package static let maxListed: Int = 110_000
    /// A file that has changed more recently may still be growing.
    package static let settling: Duration = .seconds(60)
    /// A file that was created longer before its last change has been overwritten by a later backup.
    private static let maxWriting: Duration = .seconds(20 * 3600)
}

/// One set of backups, as its driver finds it.
package struct BackupListing: Sendable {
    /// How far back restores reach.
    package enum Retention: Sendable {
        /// To the oldest usable backup.
        case discrete
        /// To the start of the unbroken log; `nil` if it continues no backup.
        case continuous(since: Timestamp?)
    }

    /// Where the backups are, seen from the production data.
    package enum Location: Sendable {
        case sameFileSystem
        case sameHost
        case remote
    }

    /// In any order.
    package var backups: [BackupFacts]
    /// The name of the database or directory. It decides between several series of files.
    package var subject: String?
    /// The setting that chooses a series, such as `backups.main.names`; `nil` if the files are never restored.
    package var filterSetting: String?
    package var retention: Retention = .discrete
    /// `nil` if unknown, or if this host has no production data.
    package var location: Location?
    /// Whether they hold files rather than a database.
    package var holdsFiles: Bool = false
    /// What limits the log, such as a missing segment. It explains a loss or a short retention.
    package var limitation: String?
    /// The message if nothing is listed.
    package var absence: String = "there is no backup"
    /// Faults of other repositories. They fail the check, but do not affect restores.
    package var problems: [String] = []
    /// Advice for `holdfast ready`.
    package var notes: [String] = []
    package var findings: [RecoveryFinding] = []

    package init(_ backups: [BackupFacts]) { self.backups = backups }
}
