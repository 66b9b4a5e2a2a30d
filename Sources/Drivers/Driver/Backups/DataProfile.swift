import Domain
import Glibc

/// A summary of production or of a restored copy, by which the two are compared.
package struct DataProfile: Hashable, Codable, Sendable {
    /// A table, a database or a directory.
    package struct Item: Hashable, Codable, Sendable {
        /// Its rows or files, which may be capped; `nil` if it has none of its own, or if they could not be counted.
        package var count: UInt64?
        /// What a copy must have too, worded to follow "lacks": `the owner app`, `INSERT for app`.
        package var properties: [String]
        /// For production: a time at which it existed already, possibly under another name.
        package var existed: Timestamp?

        package init(count: UInt64?, properties: [String] = []) { (self.count, self.properties) = (count, properties) }
    }

    /// Data that a copy refers to, but does not contain.
    package struct External: Hashable, Codable, Sendable {
        /// Worded to follow "lacks".
        package var places: [String]
        /// A lower bound of their rows or files.
        package var count: UInt64

        package init(places: [String], count: UInt64) { (self.places, self.count) = (places, count) }
    }

    package var time: Timestamp
    /// What is counted: `rows` or `files`.
    package var unit: String
    /// By the name that messages show and `ignore` matches.
    package var items: [String: Item]
    /// The identity of the data, in a form that only its driver reads.
    package var lineage: String?
    /// The parts whose rows are counted instead of their files. Profiles that differ in this cannot be compared.
    package var dumped: [String]?
    /// For a copy: the prefixes of the items that its backup covers; `nil` for all.
    package var scope: [String]?
    package var external: External?
    /// For a copy: files that differ from production, which has not changed them since the backup.
    package var outdated: [String]?

    package init(at time: Timestamp, counting unit: String, _ items: [String: Item], lineage: String? = nil) {
        (self.time, self.unit, self.items, self.lineage) = (time, unit, items, lineage)
    }

    var total: UInt64 { items.values.reduce(0) { $0 &+ ($1.count ?? 0) } }

    /// The part that the copy's backup covers; `nil` if there is none.
    func comparable(with copy: DataProfile) -> DataProfile? {
        guard unit == copy.unit, dumped == copy.dumped else { return nil }
        guard let scope = copy.scope else { return self }
        var profile: DataProfile = self
        profile.items = items.filter { name, _ in scope.contains(where: name.hasPrefix) }
        return profile.items.isEmpty ? nil : profile
    }

    /// The items with data that are older than the backup, and not in its copy. None if a rename may explain that.
    fileprivate func items(omittedFrom copy: DataProfile, takenAt start: Timestamp) -> Set<String> {
        let hasFormerName: Bool = copy.items.contains { name, item in
            guard item.count != nil else { return false }
            guard let own = items[name] else { return true }
            return own.existed.map { $0 >= start } ?? false
        }
        guard !hasFormerName else { return [] }
        let old: [String: Item] = items.filter { ($0.value.existed ?? start) < start }
        return Set(old.filter { ($0.value.count ?? 0) > 0 }.keys).subtracting(copy.items.keys)
    }

    /// Without the items that match a glob(7) pattern.
    func ignoring(_ patterns: [String]) -> DataProfile {
        var profile: DataProfile = self
        profile.items = items.filter { name, _ in !patterns.contains { fnmatch($0, name, 0) == 0 } }
        return profile
    }
}

/// What a restored copy lacks, measured against production before and after the time of its data.
///
/// What production had on both sides, it presumably had in between. One side proves less, because production changes.
/// Having more than production is never suspect.
struct ProfileComparison {
    /// These make the copy suspect.
    private(set) var doubts: [String] = []
    /// Differences that a change of production may explain.
    private(set) var differences: [String] = []
    /// Reported, but no doubt by themselves: what production has lost too, and what the job may omit on purpose.
    private(set) var remarks: [String] = []
    /// The tables with rows that production has had since the newest backup, and that a switch would remove.
    private(set) var absentTables: [String] = []
    /// Whether there was anything to compare it with.
    let isCompared: Bool
    /// Either the backup job or production's own disk is at fault.
    let outdated: [String]

    /// `isRecent` says that no newer backup exists, so production has had little time to grow. `start` is that of
    /// the backup.
    init(of copy: DataProfile, before: DataProfile?, after: DataProfile?, isRecent: Bool, start: Timestamp? = nil) {
        outdated = (copy.outdated ?? []).map { "\($0) has other content, although unmodified since the backup" }
        // An empty database or directory is what a disaster leaves behind.
        let sides: [DataProfile] = [before, after].compactMap(\.self).filter { $0.total > 0 }
        isCompared = !sides.isEmpty || before != nil && after != nil
        if let external = copy.external {
            // The references count towards the copy's total.
            let isMost: Bool = external.count + UInt64(external.places.count) > copy.total
            let gaps: [String] = external.places.map { "it lacks \($0)" }
            let isAll: Bool = UInt64(external.places.count) >= copy.total
            if isAll || isMost && external.count >= Self.minCount { doubts = gaps } else { remarks = gaps }
        }
        guard let first = sides.first, let last = sides.last else {
            if copy.total == 0, before == nil { doubts += ["it has no \(copy.unit)"] }
            return
        }
        let isTwoSided: Bool = sides.count == 2
        let (own, total): (UInt64, UInt64) = (copy.total, min(first.total, last.total))
        let isFarSmaller: Bool = !isTwoSided && isRecent && total >= Self.minCount && own <= total / Self.maxGrowth
        let totals: String = "it has \(own) \(copy.unit), and production at least \(total)"
        if own == 0 || isFarSmaller { doubts.append(totals) }
        func isFewer(_ count: UInt64, than expected: UInt64) -> Bool {
            expected >= Self.minCount && count < expected - expected / 20
        }
        let omitted: Set<String> = start.flatMap { after?.items(omittedFrom: copy, takenAt: $0) } ?? []
        // A table that production no longer has may have been renamed.
        let mayBeRenamed: Bool = copy.items.contains { $0.value.count != nil && last.items[$0.key] == nil }
        let losesTables: Bool = copy.unit == "rows" && isRecent && before == nil && !mayBeRenamed
        for (name, item) in first.items.sorted(by: { $0.key < $1.key }) {
            guard let later = last.items[name] else {
                if copy.items[name] == nil { remarks.append("it lacks \(name)") }
                continue
            }
            let expected: UInt64 = min(item.count ?? 0, later.count ?? 0)
            var shortfall: String? = copy.items[name] == nil ? "it lacks \(name)" : nil
            if let count = copy.items[name]?.count, expected >= Self.minCount, count < expected {
                let counts: String = "\(name) has \(count) \(copy.unit), and in production at least \(expected)"
                let isSteady: Bool = isTwoSided && item.count == later.count && expected < Self.cappedCount
                if count < expected / 2 || isSteady && isFewer(count, than: expected) {
                    shortfall = counts
                } else if isFewer(count, than: expected) {
                    remarks.append(counts)
                }
            }
            let isLeftEmpty: Bool = isRecent && own > 0 && copy.items[name]?.count == 0 && expected >= Self.minFilled
            if let shortfall {
                if isTwoSided || isLeftEmpty || omitted.contains(name) {
                    doubts.append(shortfall)
                } else {
                    differences.append(shortfall)
                    if losesTables, copy.items[name] == nil, expected > 0 { absentTables.append(name) }
                }
            }
            guard let present = copy.items[name]?.properties else { continue }
            let missing: [String] = Set(item.properties).intersection(later.properties).subtracting(present).sorted()
            if !missing.isEmpty { doubts.append("\(name) lacks \(missing.excerpt(separator: ", "))") }
        }
        if differences.isEmpty, remarks.isEmpty, isFewer(own, than: total) { remarks = [totals] }
        let most: UInt64 = max(first.total, last.total)
        if most < Self.cappedCount, own >= Self.minFilled, most <= own / Self.maxGrowth {
            remarks.append("it has at least \(own) \(copy.unit), and production only \(most)")
        }
    }

    /// Smaller counts halve and double in normal operation.
    private static let minCount: UInt64 = 10
    /// Drivers stop counting here, so equal counts no longer show that production is steady.
    private static let cappedCount: UInt64 = 10_000
    /// An empty table rarely grows to this size between two backups.
    private static let minFilled: UInt64 = 500
    private static let maxGrowth: UInt64 = 5
}

extension [String] {
    /// The first few, and how many more there are.
    package func excerpt(separator: String = "; ") -> String {
        prefix(3).joined(separator: separator) + (count > 3 ? "\(separator)and \(count - 3) more" : "")
    }
}
