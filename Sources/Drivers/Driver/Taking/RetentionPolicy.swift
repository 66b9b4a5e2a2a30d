import AgentFile
import Domain
import Host

/// Decides which of the backups that Holdfast has taken are still needed (safety contract, 3.16). It does no I/O.
struct RetentionPolicy {
    enum Reason: String {
        case recent = "within the retention period"
        case hourly, daily, weekly, monthly
        case verified = "the last to pass a drill"
        case beforeShrinkage = "the last before the data shrank to under half"
        case uncopied = "not yet in every repository"
        case restoring = "a restore uses it"
        case dependency = "a later backup depends on it"
        case noneUsable = "no backup is usable"
    }

    private let within: Duration?
    private let counts: (hourly: Int, daily: Int, weekly: Int, monthly: Int)
    /// A longer pause between two backups counts only this much, so that neither an outage nor a jump of the clock
    /// expires everything before it.
    private let maxGap: Duration

    /// `nil` if nothing is ever deleted.
    init?(_ take: TakeDefinition) {
        guard let retention = take.retention else { return nil }
        (within, maxGap) = (retention.within?.value, max(take.every?.value ?? .zero, CommandLimits.day) * 2)
        counts = (retention.hourly ?? 0, retention.daily ?? 0, retention.weekly ?? 0, retention.monthly ?? 0)
    }

    /// `nil` for any other text than a ``fact``.
    init?(fact: String) {
        let numbers: [Int] = fact.fields(separatedBy: "+").compactMap { UInt32($0) }.map { Int($0) }
        guard numbers.count == 6 else { return nil }
        (within, maxGap) = (numbers[0] == 0 ? nil : .seconds(numbers[0]), .seconds(numbers[1]))
        counts = (numbers[2], numbers[3], numbers[4], numbers[5])
    }

    /// As a backup records it.
    var fact: String {
        let seconds: [Int] = [within ?? .zero, maxGap].map { Int($0.components.seconds) }
        return (seconds + [counts.hourly, counts.daily, counts.weekly, counts.monthly]).map { "\($0)" }.joined(
            separator: "+"
        )
    }

    /// Why each backup is kept; the others have expired. `usable` are the catalog's recovery points.
    func reasonsToKeep(_ backups: [TakenBackup], usable: [RecoveryPoint], restoring: Set<String>) -> [String: Reason] {
        var kept: [String: Reason] = [:]
        func keep(_ names: [String], _ reason: Reason) {
            for name in names where kept[name] == nil { kept[name] = reason }
        }

        let newestFirst: [TakenBackup] = backups.sorted { ($0.start, $0.name) > ($1.start, $1.name) }
        let copied: Set<String> = Set(backups.filter { $0.author != nil && $0.isCopied }.map(\.name))
        let points: [RecoveryPoint] = usable.filter { copied.contains($0.backup) }.sorted { $0.time > $1.time }
        if let base = base(among: points) {
            keep([base.backup] + backups.filter { $0.start >= base.time }.map(\.name), .recent)
        } else {
            // A suspect backup may turn out to be sound, and the only one for the start of the period.
            keep(backups.map(\.name), points.isEmpty ? .noneUsable : .recent)
        }
        // The clock of the later backups may have been the wrong one.
        let misdated: [RecoveryPoint] = backups.filter(\.isMisdated).map {
            RecoveryPoint(backup: $0.name, time: $0.start, bytes: nil)
        }
        for dated in [points, (points + misdated).sorted { $0.time > $1.time }] {
            keep(Self.newest(of: dated, inEachOf: counts.hourly, counting: .seconds(3600)) { $0 }, .hourly)
            keep(Self.newest(of: dated, inEachOf: counts.daily) { $0 }, .daily)
            // 1 January 1970 was a Thursday, and weeks start on Monday.
            keep(Self.newest(of: dated, inEachOf: counts.weekly) { ($0 + 3) / 7 }, .weekly)
            keep(
                Self.newest(of: dated, inEachOf: counts.monthly) { $0 - CivilDate(daysSince1970: $0).day },
                .monthly
            )
        }
        let verified: [String] = newestFirst.filter { $0.isVerified && $0.author != nil }.map(\.name)
        let sound: Set<String> = Set(points.map(\.backup))
        keep([verified.first, verified.first(where: sound.contains)].compactMap(\.self), .verified)
        keep(lastBeforeShrinkage(among: points), .beforeShrinkage)
        keep(backups.filter { !$0.isCopied }.map(\.name), .uncopied)
        keep(restoring.sorted(), .restoring)
        for backup in newestFirst where kept[backup.name] != nil { keep(backup.dependencies, .dependency) }
        return kept
    }

    /// The backup from which the start of the period is restored. The period ends with the newest usable backup.
    /// `nil` if none is that old.
    private func base(among newestFirst: [RecoveryPoint]) -> RecoveryPoint? {
        guard let within else { return newestFirst.first }
        var covered: Duration = .zero
        for (newer, older) in zip(newestFirst, newestFirst.dropFirst()) {
            covered += min(newer.time - older.time, maxGap)
            if covered - ((older.ended ?? older.time) - older.time) >= within { return older }
        }
        return nil
    }

    /// An unattended drill accepts a shrunken backup that matches production, although production may have been wiped.
    private func lastBeforeShrinkage(among newestFirst: [RecoveryPoint]) -> [String] {
        guard let newest = newestFirst.first else { return [] }
        let period: Duration = (within ?? .zero) + Self.shrinkageGrace
        let sized: [RecoveryPoint] = newestFirst.filter { $0.bytes != nil && newest.time - $0.time <= period }
        return zip(sized, sized.dropFirst()).filter { $0.bytes ?? 0 < ($1.bytes ?? 0) / 2 }.map { $1.backup }
    }

    private static let shrinkageGrace: Duration = CommandLimits.day * 30

    /// `period` numbers the day, week or month of a `unit` since 1970. Periods without a backup do not count.
    private static func newest(
        of newestFirst: [RecoveryPoint],
        inEachOf count: Int,
        counting unit: Duration = CommandLimits.day,
        period: (Int64) -> Int64
    )
        -> [String]
    {
        var seen: Set<Int64> = []
        return newestFirst.filter {
            seen.insert(period($0.time.milliseconds / unit.wholeMilliseconds)).inserted
        }
        .prefix(count).map(\.backup)
    }
}
