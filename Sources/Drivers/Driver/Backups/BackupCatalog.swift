import Domain
import Ports

/// Decides which backups are recovery points of production (safety contract, 3.7). The check, `ready`, drills and
/// restores all ask it, whichever tool has made the backups. It does no I/O.
package struct BackupCatalog: Sendable {
    package enum Standing: Hashable, Sendable {
        case usable
        /// Restored only if an operator names it and overrides the doubt.
        case suspect(Doubt, String)
        case unusable(String)
        /// It is no backup, or not yet one.
        case ignored(String)
    }

    package enum Doubt: Hashable, Sendable {
        /// It is of another database or directory, so skipping it loses nothing.
        case foreign
        /// It is much smaller than its predecessors. A drill clears it if production has shrunk too, and an operator accepts that.
        case shrunken
        /// An earlier restore of it has failed. A drill tries again.
        case failedRestore
        case implausible
    }

    package struct Entry: Sendable {
        package let facts: BackupFacts
        package fileprivate(set) var standing: Standing
    }

    let listing: BackupListing
    let now: Timestamp
    /// The oldest first.
    private(set) var entries: [Entry] = []
    /// Whether files with different names are presumed to be of the same data.
    private(set) var mixesNames: Bool = false

    /// `zone` is this host's offset from UTC.
    init(_ listing: BackupListing, history: BackupHistory, at now: Timestamp, in zone: Duration) {
        (self.listing, self.now) = (listing, now)
        var backups: [BackupFacts] = listing.backups
        backups.resolveTimes(in: zone)
        entries = backups.sorted { ($0.point.time, $0.name) < ($1.point.time, $1.name) }.map {
            Entry(facts: $0, standing: Self.standing(of: $0, at: now))
        }
        judgeIdentities(against: history.identity)
        judgeUnrecognizedFiles()
        chooseSeries()
        compareSizes(history)
        for index in entries.indices where entries[index].isTestable {
            guard let reason = history.failure(of: entries[index].facts) else { continue }
            // A drill must still hold it to the stricter comparison.
            let doubt: Doubt = entries[index].standing == .usable ? .failedRestore : .shrunken
            entries[index].standing = .suspect(doubt, reason)
            suspectChain(before: index, failure: reason)
        }
    }

    // MARK: Answers

    package var points: [RecoveryPoint] { Self.pointsForLatest(among: entries.filter { $0.standing == .usable }) }

    /// Rolling the last one forward would restore the very backup that is skipped.
    private static func pointsForLatest(among entries: [Entry]) -> [RecoveryPoint] {
        var points: [RecoveryPoint] = entries.map(\.facts.point)
        if entries.last?.facts.hasLogInSuccessor == true { points[points.count - 1].until = nil }
        return points
    }

    /// The backups that are no recovery points, the oldest first.
    package var skipped: [SkippedBackup] { entries.compactMap(\.skipped) }

    /// The backups of production that are skipped although they are nearer to the target than `point`, newest first.
    func skipped(after point: RecoveryPoint?, for target: RecoveryTarget = .latest) -> [Entry] {
        entries.reversed().filter { entry in
            if case .suspect(.foreign, _) = entry.standing, point != nil { return false }
            return entry.skipped != nil && entry.facts.point.isNearer(to: target, than: point)
        }
    }

    typealias Choice = (entry: Entry, selection: RecoveryTarget.Selection)

    /// The backup for a restore.
    func select(_ options: RestoreOptions) throws(PortError) -> Choice {
        var name: String? = options.base
        if case .backup(let chosen) = options.target { name = chosen }
        guard let named = entries.last(where: { $0.facts.name == name }) else {
            if let base = options.base {
                throw PortError(.rejected, "\(base) was announced, but is gone; start the restore again")
            }
            do { return try select(options.target) { $0.standing == .usable } } catch {
                guard options.acceptsSuspect else { throw error }
                // Naming a base backup would not roll it forward.
                return try select(options.target) {
                    $0.skipped?.isSuspect == true && !$0.facts.isForeign && $0.facts.point.until != nil
                        || $0.standing == .usable
                }
            }
        }
        switch named.standing {
        case .usable: break
        case .suspect: if !options.acceptsSuspect { throw PortError(.rejected, named.refusal) }
        case .unusable, .ignored: throw PortError(.rejected, named.refusal)
        }
        return try select(options.target) { $0.facts.name == name }
    }

    /// The backup for a drill: the one that `latest` restores once the drill has passed.
    func selectForTest() throws(PortError) -> Choice { try select(.latest, among: \.isTestable) }

    private func select(_ target: RecoveryTarget, among isCandidate: (Entry) -> Bool) throws(PortError) -> Choice {
        let candidates: [Entry] = entries.filter(isCandidate)
        let refusal: String? = skipped(after: nil, for: target).first?.refusal
        guard let newest = candidates.last else { throw PortError(.rejected, refusal ?? absence) }
        do {
            let selection: RecoveryTarget.Selection = try target.select(
                from: target == .latest ? Self.pointsForLatest(among: candidates) : candidates.map(\.facts.point)
            )
            let chosen: Entry? = candidates.last { $0.facts.point == selection.point }
            return (chosen ?? newest, selection)
        } catch {
            throw PortError(.rejected, error.message + (refusal.map { "; \($0)" } ?? ""))
        }
    }

    /// The message if there is no recovery point.
    var absence: String {
        if entries.contains(where: { $0.skipped != nil }) { return "there is no usable backup" }
        return listing.absence + (entries.last.map { "; \($0.explanation)" } ?? "")
    }

    // MARK: Rules

    private static func standing(of backup: BackupFacts, at now: Timestamp) -> Standing {
        if case .other(let reason) = backup.origin { return .suspect(.foreign, reason) }
        switch backup.condition {
        case .unfinished(let reason, _), .unrecognized(let reason): return .ignored(reason)
        case .damaged(let reason): return .unusable(reason)
        case .unread, .intact, .unreadable: break
        }
        if backup.point.latest - now > maxClockSkew {
            let remedy: String = "check the clock and time zone of its host"
            return .suspect(.implausible, "it has a time in the future, \(backup.point.latest); \(remedy)")
        }
        if let doubt = backup.doubt { return .suspect(.implausible, doubt) }
        return backup.size == 0 ? .suspect(.shrunken, "it is empty") : .usable
    }

    /// One backup of this host's data vouches for the rest: regions that were cut off may each have chosen an identity.
    private mutating func judgeIdentities(against own: String?) {
        guard let own, !entries.contains(where: { $0.facts.identity == own }) else { return }
        for index in entries.indices where entries[index].facts.identity != nil && entries[index].isTestable {
            entries[index].standing = .suspect(.implausible, "it is of other data than this host has backed up")
        }
    }

    /// A file that is named like the backups is a failed one. Checksums and logs have other names.
    private mutating func judgeUnrecognizedFiles() {
        let series: Set<[String]> = Set(entries.filter(\.facts.isRecognized).compactMap(\.facts.file?.name.series))
        for index in entries.indices {
            guard case .unrecognized(let reason) = entries[index].facts.condition,
                let name = entries[index].facts.file?.name, series.contains(name.series)
            else { continue }
            entries[index].standing = .unusable(reason)
        }
    }

    /// The damage that an incremental backup has revealed may be in a file that it shares with earlier ones.
    private mutating func suspectChain(before position: Int, failure: String) {
        let failed: BackupFacts = entries[position].facts
        guard !failed.dependencies.isEmpty, !failure.contains("/\(failed.name)/") else { return }
        let named: [String] = failed.dependencies.filter { failure.contains("/\($0)/") }
        let sources: Set<String> = Set(named.isEmpty ? failed.dependencies : named)
        let usable: [Int] = (0..<position).filter { entries[$0].standing == .usable }
        let sharing: Set<Int> = Set(usable).filter {
            sources.contains(entries[$0].facts.name) || !sources.isDisjoint(with: entries[$0].facts.dependencies)
        }
        let hasAlternative: Bool = usable.contains {
            !sharing.contains($0) && entries[$0].facts.point.latest >= failed.point.latest
        }
        // Without a path as evidence, the chain is skipped only if that loses nothing.
        guard !named.isEmpty || hasAlternative else { return }
        let reason: String = "it shares files with \(failed.name), which failed to restore"
        for index in sharing { entries[index].standing = .suspect(.failedRestore, reason) }
    }

    /// One directory may have the backups of several databases.
    private mutating func chooseSeries() {
        guard let setting = listing.filterSetting else { return }
        let choice = BackupSeries(entries.map(\.facts).filter { $0.isRecognized && !$0.isForeign }, of: listing.subject)
        mixesNames = choice.mixesNames
        for index in entries.indices {
            guard let name = entries[index].facts.file?.name, !entries[index].facts.isForeign else { continue }
            if case .ignored = entries[index].standing { continue }
            if choice.isAmbiguous {
                let reason: String =
                    "\(choice.examples) may be backups of different data; choose one series with \(setting)"
                entries[index].standing = .suspect(.implausible, reason)
            } else if choice.chosen?.contains(name.series) == false {
                let reason: String = "it is not named like \(choice.examples); to use it, set \(setting)"
                entries[index].standing = .suspect(
                    choice.successors.contains(name.series) ? .implausible : .foreign,
                    reason
                )
            }
        }
    }

    /// Only usable backups set the usual size, even after they have expired, so a run of bad ones never becomes normal.
    private mutating func compareSizes(_ history: BackupHistory) {
        var samples: [(size: BackupHistory.Size, index: Int?)] = entries.indices.compactMap { index in
            entries[index].isTestable ? history.size(of: entries[index].facts).map { ($0, index) } : nil
        }
        let listed: Set<BackupHistory.Key> = Set(entries.map(\.facts.key))
        let series: Set<[String]?> = Set(samples.map(\.size.series))
        samples += history.sizes.filter { !listed.contains($0.key) && series.contains($0.series) }.map { ($0, nil) }
        var recent: [String: [UInt64]] = [:]
        for (size, index) in samples.sorted(by: { $0.size.time < $1.size.time }) {
            if size.isVerified || size.bytes == 0 && recent[size.format]?.isEmpty == true {
                // From now on this size is normal, even if it is zero.
                recent[size.format] = []
                if let index { entries[index].standing = .usable }
            }
            let before: [UInt64] = recent[size.format, default: []].suffix(Self.comparedSizes).sorted()
            let usual: UInt64 = before.dropFirst(before.count / 2).first ?? 0
            guard size.bytes > 0 else { continue }
            if Double(size.bytes) * 100 >= Double(usual) * Double(history.minSizePercent) {
                recent[size.format, default: []].append(size.bytes)
            } else if let index {
                let (own, other): (String, String) = (Int64(clamping: size.bytes).asSize, Int64(clamping: usual).asSize)
                entries[index].standing = .suspect(.shrunken, "it has \(own), those before it \(other)")
            }
        }
    }

    static let comparedSizes: Int = 7
    private static let maxClockSkew: Duration = .seconds(300)
}

extension BackupCatalog.Entry {
    /// Whether it is usable, or a drill could show that it is.
    var isTestable: Bool {
        switch standing {
        case .usable, .suspect(.shrunken, _), .suspect(.failedRestore, _): true
        case .suspect(.foreign, _), .suspect(.implausible, _), .unusable, .ignored: false
        }
    }

    var explanation: String {
        switch standing {
        case .usable: "\(facts.name) is usable"
        case .suspect(_, let reason): "\(facts.name) is suspect: \(reason)"
        case .unusable(let reason): "\(facts.name) cannot be restored: \(reason)"
        case .ignored(let reason): "\(facts.name) is ignored: \(reason)"
        }
    }

    fileprivate var refusal: String {
        guard case .suspect = standing else { return explanation }
        return "\(explanation); \(RestoreOptions.overrideAdvice)"
    }

    fileprivate var skipped: SkippedBackup? {
        switch standing {
        case .usable, .ignored: nil
        case .suspect(let doubt, let reason):
            SkippedBackup(facts.point, reason: reason, isSuspect: true, hasFailedRestore: doubt == .failedRestore)
        case .unusable(let reason): SkippedBackup(facts.point, reason: reason, isSuspect: false)
        }
    }
}

extension BackupFacts {
    /// Whether its content or suffix shows that it is, or was meant to be, a backup.
    fileprivate var isRecognized: Bool {
        switch condition {
        case .intact, .damaged: true
        case .unread, .unreadable: file?.name.format.isEmpty == false
        case .unfinished, .unrecognized: false
        }
    }

    fileprivate var isForeign: Bool { if case .other = origin { true } else { false } }
}

extension RecoveryPoint {
    /// Whether the target would select it in place of the other.
    func isNearer(to target: RecoveryTarget, than other: RecoveryPoint?) -> Bool {
        switch target {
        case .latest: time >= other?.time ?? time && backup != other?.backup
        case .time(let limit): time <= limit && isNearer(to: .latest, than: other)
        case .backup(let name): backup == name && other == nil
        }
    }
}
