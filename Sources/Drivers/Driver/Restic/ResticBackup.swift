import Domain
import Ports

/// One backup that Holdfast has taken into a restic repository.
///
/// It consists of a snapshot for each part, and a last one, the manifest, which is written only if all parts have
/// succeeded. Tags hold the facts and the name, because copying changes a snapshot's ID. Tagging a part afterwards would
/// need an exclusive lock, which the lock of a lost region prevents for half an hour.
package struct ResticBackup: Sendable {
    /// An entry of `restic snapshots --json`.
    package struct Snapshot: Decodable, Sendable {
        package let id: String
        package let paths: [String]
        let tags: [String]?
        let hostname: String?
        /// The hash of its content, which copying and tagging preserve.
        let tree: String?

        var shortTree: String { String((tree ?? "").prefix(12)) }

        func value(of key: String) -> String? {
            tags?.first { $0.hasPrefix("\(key)=") }.map { String($0.dropFirstScalars(key.count + 1)) }
        }

        var role: Role? { Role.allCases.first { tags?.contains($0.rawValue) == true } }
    }

    enum Role: String, CaseIterable {
        case part = "holdfast-data"
        /// A part that rarely changes, such as an image. It belongs to every backup whose manifest names its tree.
        case shared = "holdfast-shared"
        /// Earlier releases have uploaded files twice.
        case firstPass = "holdfast-first-pass"
        case manifest = "holdfast-manifest"
        case verified = "holdfast-verified"
    }

    package let name: String
    package let start: Timestamp
    let snapshots: [Snapshot]
    /// Whether it was taken after the first backup of its author's successor.
    var isStale: Bool = false
    /// Whether its time contradicts the order in which the backups were taken.
    var isMisdated: Bool = false

    /// An altered snapshot counts only if its original is gone.
    package var parts: [Snapshot] {
        let all: [Snapshot] = snapshots.filter { $0.role == .part || $0.role == .shared && !isAltered($0) }
        let originals: [Snapshot] = all.filter { !isAltered($0) }
        let intact: Set<[String]> = Set(originals.map(\.paths))
        return originals + all.filter { !intact.contains($0.paths) }
    }

    /// The name of its entry under `backups`.
    package var setName: String { snapshots.first?.value(of: "holdfast-set") ?? "" }

    /// Why it is suspect.
    package var doubt: String? {
        isMisdated ? "its time contradicts the order of the backups, so the clock of its host was wrong" : alteration
    }

    /// Why its content may not be what was saved.
    var alteration: String? {
        parts.first { isAltered($0) }.map { "restic rewrite or repair has changed its snapshot \($0.id.prefix(8))" }
    }

    /// Its place among the backups of its ``series``, whatever the clock said; `nil` for those of 0.1.0.
    var sequence: UInt64? { self["sequence"].flatMap { UInt64($0) } }

    /// Names the backups that one author has taken into one repository. A copy may lag, so others have no common order.
    var series: String? { self["series"] }

    /// See ``BackupHistory/identity``; `nil` for those of 0.1.0.
    package var identity: String? { self["identity"] }

    /// With `--forget`, restic does not tag the snapshots that it alters, so the manifest has their trees.
    private func isAltered(_ snapshot: Snapshot) -> Bool {
        if snapshot.role == .shared { return self["trees"]?.contains(snapshot.shortTree) != true }
        guard snapshot.role == .part else { return false }
        if let recorded = self["trees"] { return !recorded.contains(snapshot.shortTree) }
        return (snapshot.tags ?? []).contains { $0 == "rewrite" || $0 == "repaired" }
    }

    /// What the catalog needs to know; `nil` if it has no ``point``.
    package func facts(for source: some ResticSource, condition: BackupFacts.Condition) -> BackupFacts? {
        guard let point else { return nil }
        var facts = BackupFacts(point, condition: condition)
        (facts.doubt, facts.identity) = (doubt, identity)
        if let origin = self["origin"], origin != source.origin {
            facts.findings.append(
                RecoveryFinding(
                    .settingDiffers,
                    "\(setName).origin",
                    "\(name) is a backup of \(origin), but this host is configured for \(source.origin)",
                    remedy: "make sure that it is the same data, or take a new backup"
                )
            )
        }
        return facts
    }

    /// A fact of its manifest.
    package subscript(key: String) -> String? {
        snapshots.first { $0.role == .manifest }?.value(of: key)?.replacing("%2C", with: ",").replacing(
            "%20",
            with: " "
        )
        .replacing("%25", with: "%")
    }

    /// `nil` unless the repository has its manifest and all its parts, and it is not stale.
    package var point: RecoveryPoint? {
        guard !isStale, self["parts"] == "\(Set(parts.map(\.paths)).count)",
            let end = self["end"].flatMap({ Timestamp($0) })
        else {
            return nil
        }
        var point = RecoveryPoint(backup: name, time: start, bytes: self["bytes"].flatMap { UInt64($0) })
        point.ended = max(start, end)
        return point
    }

    var author: BackupAuthor? {
        guard point != nil else { return nil }
        var author = BackupAuthor(
            id: self["author"] ?? "",
            epoch: self["epoch"].flatMap { UInt64($0) } ?? 0,
            takeovers: self["takeovers"].flatMap { UInt32($0) } ?? 0
        )
        author.cluster = self["cluster"]
        author.authorities = Set(self["ca"]?.fields(separatedBy: "+") ?? [])
        return author
    }

    /// The author of the set's first backup. It is passed on through takeovers, and so outlasts retention.
    var firstAuthor: String? { author.map { self["first_author"] ?? $0.id } }

    var isVerified: Bool { snapshots.contains { $0.role == .verified } }

    /// What `other`, the same backup in another repository, lacks.
    func snapshots(missingFrom other: ResticBackup?) -> [Snapshot] {
        let present: [Snapshot] = other?.snapshots ?? []
        let marks: [Snapshot] = snapshots.filter { $0.role == .manifest || $0.role == .verified }
        return (parts + marks).filter { (own: Snapshot) -> Bool in
            let matches: [Snapshot] = present.filter { $0.role == own.role && $0.paths == own.paths }
            return isAltered(own) ? matches.isEmpty : matches.allSatisfy { isAltered($0) }
        }
    }

    /// The options that make a new snapshot one of this backup.
    func tags(for role: Role, of set: BackupName, facts: [String: String] = [:]) -> [String] {
        let own: [String] = facts.sorted(by: <).map { "\($0)=\($1.escaping(["%": "%25", ",": "%2C", " ": "%20"]))" }
        return [Self.filter(for: set)]
            + ([role.rawValue, "backup=\(name)", "start=\(start)"] + own).map { "--tag=\($0)" }
    }

    /// For a reader of plain snapshots: whether one with given tags is a part whose manifest is not among `all`.
    package static func orphanTest(among all: [[String]]) -> ([String]) -> Bool {
        let complete: Set<String> = Set(
            all.filter { $0.contains(Role.manifest.rawValue) }.joined().filter { $0.hasPrefix("backup=") }
        )
        return {
            $0.contains(Role.firstPass.rawValue) || $0.contains(Role.part.rawValue) && complete.isDisjoint(with: $0)
        }
    }

    fileprivate static func filter(for set: BackupName) -> String { "--tag=holdfast-set=\(set)" }
}

extension Restic {
    /// Complete or not, the oldest first. No other snapshot is ever copied or deleted.
    package func backups(of set: BackupName, within limit: Duration) async throws(PortError) -> [ResticBackup] {
        try await listing(of: set, within: limit).backups
    }

    /// The same, and the batches of the set's log. Each start of restic may cost half a second.
    package func backupsAndLog(of set: BackupName, within limit: Duration) async throws(PortError)
        -> (backups: [ResticBackup], log: [ResticBackup])
    {
        let sets: [BackupName] = [set, set.log]
        let all: [ResticBackup.Snapshot] = try await snapshots(sets.map(ResticBackup.filter), within: limit).found
        let found: [[ResticBackup]] = sets.map { set in
            Self.backups(among: all.filter { $0.value(of: "holdfast-set") == set.rawValue })
        }
        return (found[0], found[1])
    }

    func listing(of set: BackupName, within limit: Duration) async throws(PortError) -> (
        backups: [ResticBackup], isWhole: Bool
    ) {
        let (all, isWhole): ([ResticBackup.Snapshot], Bool) = try await snapshots(
            [ResticBackup.filter(for: set)],
            within: limit
        )
        return (Self.backups(among: all), isWhole)
    }

    static func backups(among all: [ResticBackup.Snapshot]) -> [ResticBackup] {
        let groups: [String?: [ResticBackup.Snapshot]] = groups(of: all)
        var backups: [ResticBackup] = groups.compactMap { name, snapshots -> ResticBackup? in
            guard let name, let start = snapshots.first?.value(of: "start").flatMap({ Timestamp($0) }) else {
                return nil
            }
            return ResticBackup(name: name, start: start, snapshots: snapshots)
        }.sorted { ($0.start, $0.name) < ($1.start, $1.name) }
        var highest: (UInt32, UInt64) = (0, 0)
        for index in backups.indices {
            guard let rank = backups[index].author?.rank else { continue }
            if rank < highest { backups[index].isStale = true } else { highest = rank }
        }
        let complete: [Int] = backups.indices.filter { backups[$0].point != nil }
        for series in Dictionary(grouping: complete, by: { backups[$0].series }).values {
            let ordered: [Int] = series.compactMap { index in backups[index].sequence.map { ($0, index) } }.sorted(
                by: <
            ).map(\.1)
            for place in ordered.map({ backups[$0].start }).misdated { backups[ordered[place]].isMisdated = true }
        }
        return backups
    }

    /// By backup. A shared part is in the groups that name it or, if there is none, in the one that has saved it.
    private static func groups(of all: [ResticBackup.Snapshot]) -> [String?: [ResticBackup.Snapshot]] {
        var groups: [String?: [ResticBackup.Snapshot]] = Dictionary(grouping: all.filter { $0.role != .shared }) {
            $0.value(of: "backup")
        }
        let shared: [ResticBackup.Snapshot] = all.filter { $0.role == .shared }
        guard !shared.isEmpty else { return groups }
        let byTree: [String: [ResticBackup.Snapshot]] = Dictionary(grouping: shared, by: \.shortTree)
        var used: Set<String> = []
        for manifest in all where manifest.role == .manifest {
            let named: [ResticBackup.Snapshot] = (manifest.value(of: "trees") ?? "").fields(separatedBy: "+").flatMap {
                byTree[$0] ?? []
            }
            groups[manifest.value(of: "backup"), default: []] += named
            used.formUnion(named.map(\.id))
        }
        for part in shared where !used.contains(part.id) { groups[part.value(of: "backup"), default: []].append(part) }
        return groups
    }

    /// A shell command that prints a part, and the variables that it needs.
    package func reader(of file: String, in backup: ResticBackup) throws(PortError) -> (String, [String: String]) {
        guard let part = backup.parts.first(where: { $0.paths == ["/\(file)"] }) else {
            throw PortError(.damaged, "\(backup.name) has no \(file)")
        }
        // This host's cache would hide damaged metadata.
        let words: [String] = command(["dump", "--no-cache", part.id, "/\(file)"]).arguments
        return (ShellText.line(words), command([]).environment)
    }
}
