import AgentFile
import Domain

/// What a check of backups demands.
package struct BackupLimits: Hashable, Sendable {
    /// How much a restore may lose.
    package var age: Duration?
    /// How far back a restore must be possible.
    package var depth: Duration?
    /// The least size of the newest backup, in percent of its predecessors' size.
    package var size: Int

    package init(age: Duration? = nil, depth: Duration? = nil, size: Int = 50) {
        self.age = age
        self.depth = depth
        self.size = size
    }

    package init(_ parameters: Parameters) {
        func duration(_ name: String) -> Duration? { parameters[name]?.scalarText.flatMap { Duration(text: $0) } }
        let size = parameters["size_below"]?.scalarText.flatMap { Int($0) }
        self.init(age: duration("age_above"), depth: duration("keep"), size: size ?? BackupLimits().size)
    }
}

/// Why backups cannot be judged.
package struct BackupFault: Error, Hashable {
    package var message: String
    /// The agent lacks the permission or the means to read them, which says nothing about the backups.
    package var isOurs: Bool
    /// If only the newest cannot be read, an operator can still choose among the others.
    package internal(set) var listed: RecoveryPointList?

    package init(message: String, isOurs: Bool) {
        self.message = message
        self.isOurs = isOurs
    }
}

/// The state of backups, measured against the limits of a check.
package struct BackupJudgement: Hashable, Sendable {
    /// Everything that is wrong with them.
    package private(set) var problems: [String] = []
    /// Shown to operators if there are no problems.
    package private(set) var summary: String = "no backup"
    package internal(set) var figures: [String: Double] = [:]
    /// The backups that can be restored, the oldest first.
    package let points: [RecoveryPoint]
    package let skipped: [SkippedBackup]
    /// Advice for `holdfast ready`.
    package internal(set) var notes: [String]
    package internal(set) var findings: [RecoveryFinding]

    init(of catalog: BackupCatalog, named name: BackupName, by limits: BackupLimits) {
        (points, skipped, notes) = (catalog.points, catalog.skipped, catalog.listing.notes)
        findings = catalog.listing.findings
        let newest: BackupFacts? = try? catalog.select(RestoreOptions()).entry.facts
        let passedOver: [BackupCatalog.Entry] = catalog.skipped(after: newest?.point)
        if let first = passedOver.first {
            let others: String = passedOver.count > 1 ? " (\(passedOver.count - 1) more are skipped)" : ""
            problems = [first.explanation + others]
        }
        figures["backups"] = Double(points.count)
        figures["skipped_backups"] = Double(passedOver.count)
        figures["unfinished_backups"] = Double(catalog.entries.count(where: \.facts.isIncomplete))
        figures[BackupFigure.offHost.rawValue] = catalog.listing.location.map { $0 == .remote ? 1 : 0 }
        if catalog.listing.holdsFiles { figures[BackupFigure.files.rawValue] = 1 }
        notes += catalog.advice(about: newest).map { "backups \(name): \($0)" }
        guard let newest else {
            problems.append(catalog.absence)
            return
        }
        problems += [newest.problem].compactMap(\.self)
        findings += newest.findings.bounded
        measure(newest.point, in: catalog, against: limits)
        problems += catalog.listing.problems
        if newest.condition == .unread { summary += "; \(newest.name) is still being verified" }
    }

    /// Adds what applies only to backups that Holdfast takes. `failure` is that of this host's last attempt.
    mutating func review(
        _ take: TakeDefinition,
        of name: BackupName,
        failure: String?,
        isOffSite: Bool?,
        at now: Timestamp
    ) {
        if let failure { problems.insert(failure, at: 0) }
        guard let every = take.every?.value else { return }
        // Archived WAL meets the RPO even if no backup is taken any more.
        if problems.isEmpty, let newest = points.last, let due = take.due(after: newest.time) {
            let (took, grace): (Duration, Duration) = (
                (newest.ended ?? newest.time) - newest.time, max(every / 2, .seconds(120))
            )
            let limit: Duration = grace + took * 2
            if now - due > limit { problems.append("the backup that was due at \(due.text) is missing") }
        }
        figures[BackupFigure.offHost.rawValue] = isOffSite.map { $0 ? 1 : 0 }
        guard isOffSite == false, take.allowLocal != true else { return }
        problems.append("every repository is on this host; add one elsewhere, or set backups.\(name).take.allow_local")
    }

    private mutating func measure(_ newest: RecoveryPoint, in catalog: BackupCatalog, against limits: BackupLimits) {
        let loss: Duration = max(catalog.now - newest.latest, .zero)
        let start: Timestamp? =
            switch catalog.listing.retention {
            case .discrete: points.first.map { $0.ended ?? $0.time }
            case .continuous(let since): since.map { max($0, points.first?.time ?? $0) }
            }
        let depth: Duration? = start.map { max(catalog.now - $0, .zero) }
        let size: String = newest.bytes.map { ", the newest with \(Int64(clamping: $0).asSize)" } ?? ""
        summary = "\(points.count) backups\(size); a restore would lose \(loss.rough)"
        summary += depth.map { ", restores reach back \($0.rough)" } ?? ""
        figures["newest_bytes"] = newest.bytes.map { Double($0) }
        figures["newest_age_seconds"] = (catalog.now - newest.time) / .seconds(1)
        figures["depth_seconds"] = depth.map { $0 / .seconds(1) }
        figures[ReplicationFigure.restorable.rawValue] = loss / .seconds(1)
        let limitation: String? = catalog.listing.limitation
        if let limit = limits.age, loss > limit {
            let cause: String = limitation.map { "; \($0)" } ?? ""
            problems.append("a restore would lose \(loss.rough), the limit is \(limit.text)\(cause)")
        } else if let limit = limits.age, newest.until == nil, let usual = catalog.typicalLoss, usual >= limit {
            let moment: String = "just before the next backup is complete"
            problems.append("\(moment) a restore would lose \(usual.rough), the limit is \(limit.text)")
        }
        if let limit = limits.depth, depth ?? .zero < limit {
            let problem: String? = depth.map { "restores reach back only \($0.rough), not \(limit.text)" }
            problems.append(
                (problem ?? "no restore to an earlier time is possible") + (limitation.map { ": \($0)" } ?? "")
            )
        }
    }
}

extension BackupCatalog {
    /// The loss just before a backup is complete. One late backup is over; two in a row show the schedule (rule C7).
    fileprivate var typicalLoss: Duration? {
        let last: [BackupFacts] = entries.filter { $0.standing == .usable }.suffix(3).map(\.facts)
        guard last.count == 3 else { return nil }
        return zip(last, last.dropFirst()).map { $1.point.time - $0.point.latest + $1.duration }.min()
    }

    fileprivate func advice(about newest: BackupFacts?) -> [String] {
        var notes: [String] = []
        let remedy: String = "so losing the server loses them too; keep a copy elsewhere"
        switch listing.location {
        case .sameFileSystem?: notes.append("they are on the same file system as the data, \(remedy)")
        case .sameHost?: notes.append("they are on the same host as the data, \(remedy)")
        case .remote?, nil: break
        }
        if mixesNames, let setting = listing.filterSetting {
            notes.append("files with different names are taken for backups of the same data; if not, set \(setting)")
        }
        if let newest, newest.condition == .unread { notes.append("\(newest.name) has not been verified yet") }
        return notes
    }
}

extension BackupFacts {
    /// How long it took to write, as far as that is known.
    fileprivate var duration: Duration {
        file.map { $0.written.upperBound - $0.written.lowerBound } ?? (point.ended ?? point.time) - point.time
    }

    fileprivate var isIncomplete: Bool {
        switch condition {
        case .unfinished, .damaged: true
        case .unread, .intact, .unreadable, .unrecognized: false
        }
    }
}
