import Domain

/// What earlier checks and restores have learned about one set of backups.
struct BackupHistory: Hashable, Codable, Sendable {
    /// Distinguishes a file from an earlier one of the same name.
    struct Key: Hashable, Codable, Sendable {
        var backup: String
        var written: Timestamp
    }

    struct Size: Hashable, Codable, Sendable {
        var key: Key
        var time: Timestamp
        var series: [String]?
        /// Sizes are comparable only within one format.
        var format: String
        var bytes: UInt64
        /// Whether a drill has shown that production has shrunk to this size.
        var isVerified: Bool = false
    }

    struct Damage: Hashable, Codable, Sendable {
        var repository: String
        var reason: String
    }

    private struct Failure: Hashable, Codable, Sendable {
        var key: Key
        var reason: String
        /// The fingerprints of what the comparison with production has held against it.
        var faults: [UInt64]?
    }

    /// The check's `size_below`, which restores must apply too.
    var minSizePercent: Int = BackupLimits().size
    /// The oldest first.
    private(set) var sizes: [Size] = []
    /// The newest usable backups among ``sizes``. Only these are kept after they have expired.
    private var baseline: [Key] = []
    private var failures: [Failure] = []
    /// The outdated files that the last drill has found. They count against no backup.
    var outdated: String?
    /// What the last ``RepositoryCheck`` has found.
    var damage: Damage?
    /// The last taken backup to pass a drill on this host.
    var verified: String?
    /// A random name of the data whose backups this host takes. Each backup in restic has it, and a takeover inherits it.
    var identity: String?

    func size(of backup: BackupFacts) -> Size? {
        let (key, name): (Key, BackupFileName?) = (backup.key, backup.file?.name)
        let known: Size? = sizes.first { $0.key.written == key.written && $0.key == key }
        guard let bytes = backup.size, bytes != known?.bytes else { return known }
        return Size(
            key: key,
            time: backup.point.time,
            series: name?.series,
            format: name?.format ?? backup.method,
            bytes: bytes
        )
    }

    /// Why its last restore has failed.
    func failure(of backup: BackupFacts) -> String? { failures.first { $0.key == backup.key }?.reason }

    /// The fingerprints of the differences from production for which its last restore has failed.
    func faults(of backup: BackupFacts) -> [UInt64] { failures.first { $0.key == backup.key }?.faults ?? [] }

    /// Keeps the sizes of the newest backups, and of the usable ones before them.
    mutating func recordSizes(in catalog: BackupCatalog) {
        let count: Int = BackupCatalog.comparedSizes + 1
        let entries: [BackupCatalog.Entry] = catalog.entries.filter(\.isTestable)
        let usable: [Size] = entries.filter { $0.standing == .usable }.suffix(count).compactMap { size(of: $0.facts) }
        let suspect: [Size] = entries.filter { $0.standing != .usable }.suffix(count).compactMap { size(of: $0.facts) }
        let listed: Set<Key> = Set(catalog.entries.map(\.facts.key))
        let expired: [Size] = sizes.filter { !listed.contains($0.key) && baseline.contains($0.key) }
        let normal: [Size] = Array((expired + usable).sorted { $0.time < $1.time }.suffix(count))
        let verified: [Size] = Array(sizes.filter(\.isVerified).suffix(count))
        baseline = normal.map(\.key)
        sizes = Set(normal + suspect + verified).sorted { ($0.time, $0.key.backup) < ($1.time, $1.key.backup) }
    }

    /// Makes its size the usual one.
    mutating func recordVerifiedSize(of backup: BackupFacts) {
        guard var size = size(of: backup) else { return }
        size.isVerified = true
        sizes = sizes.filter { $0.key != size.key } + [size]
    }

    /// `failure` is `nil` if the copy has passed.
    mutating func recordRestore(of backup: BackupFacts, failure: String?, differences: [String] = []) {
        failures = Array(failures.filter { $0.key != backup.key }.suffix(Self.maxFailures))
        if let failure {
            let faults: [UInt64] = differences.prefix(Self.maxFaults).map { $0.fingerprint }
            failures.append(
                Failure(key: backup.key, reason: failure.shortened(to: Self.maxReasonLength), faults: faults)
            )
        }
    }

    /// These keep the file well below the 1 MiB that is read of it.
    private static let maxFailures: Int = 64
    private static let maxFaults: Int = 32
    private static let maxReasonLength: Int = 500
}

extension BackupFacts {
    var key: BackupHistory.Key { BackupHistory.Key(backup: name, written: file?.written.upperBound ?? point.time) }
}
