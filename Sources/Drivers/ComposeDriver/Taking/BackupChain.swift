import Domain
import Driver
import DumpDriver

/// Links each backup to the one before, whose databases its log rolls forward. The links are facts of the backups, so that
/// a listing finds them.
struct BackupChain {
    /// By the name of the backup that they continue.
    private let successors: [String: ResticBackup]

    init(_ backups: [ResticBackup]) {
        let links: [(String, ResticBackup)] = backups.compactMap { backup in
            backup.point == nil || backup.doubt != nil ? nil : backup[Self.continuesKey].map { ($0, backup) }
        }
        successors = Dictionary(links) { first, _ in first }
    }

    func successor(of backup: String) -> ResticBackup? { successors[backup] }

    /// Dates a backup by its cut.
    func describe(_ facts: inout BackupFacts, of backup: ResticBackup) {
        guard let cut = Self.time(Self.cutKey, of: backup) else { return }
        facts.method = backup[Self.hotKey] ?? ""
        (facts.point.time, facts.point.ended) = (cut, Self.time(Self.releaseKey, of: backup))
        facts.point.until = successor(of: backup.name).flatMap { Self.time(Self.cutKey, of: $0) }
        facts.hasLogInSuccessor = facts.point.until != nil
    }

    static func facts(of taken: ApplicationCut.Taken, after previous: ResticBackup?) -> [String: String] {
        var facts: [String: String] = [cutKey: "\(taken.period.lowerBound)", releaseKey: "\(taken.period.upperBound)"]
        // A frozen PostgreSQL counts with all its WAL, and so is much larger.
        facts[hotKey] = taken.manifest.hotCopies?.map(\.service).joined(separator: "+")
        let marks: [String] = taken.logs.compactMap { service, link in link.mark.map { "\(service)=\($0)" } }.sorted()
        // Databases that stayed behind would disagree with the others.
        guard taken.manifest.coldCopies.isEmpty, !marks.isEmpty, marks.count == taken.manifest.databases.count else {
            return facts
        }
        facts[marksKey] = marks.joined(separator: "/")
        let earlier: [String: String] = previous.map(Self.marks) ?? [:]
        if !earlier.isEmpty, earlier.keys.allSatisfy({ taken.logs[$0]?.continues == true }) {
            facts[continuesKey] = previous?.name
        }
        return facts
    }

    /// The ``LogLink/mark`` of each of its databases, by service.
    static func marks(of backup: ResticBackup) -> [String: String] {
        (backup[marksKey] ?? "").split(separator: "/").reduce(into: [:]) { marks, entry in
            let fields: [String] = String(entry).fields(separatedBy: "=", maxSplits: 1)
            marks[fields[0]] = fields.last
        }
    }

    private static func time(_ key: String, of backup: ResticBackup) -> Timestamp? {
        backup[key].flatMap { Timestamp($0) }
    }

    private static let cutKey: String = "cut"
    private static let releaseKey: String = "released"
    private static let hotKey: String = "hot"
    private static let marksKey: String = "logs"
    private static let continuesKey: String = "continues"
}
