import Domain

/// Chooses the series of production among the files of one directory, by their names and headers.
struct BackupSeries {
    typealias Name = [String]

    /// `nil` if all files count.
    private(set) var chosen: Set<Name>?
    private(set) var isAmbiguous: Bool = false
    /// Whether undated files with different names are presumed to be of the same data.
    private(set) var mixesNames: Bool = false
    /// Those that have gone on without the chosen one, as after a job was renamed.
    private(set) var successors: Set<Name> = []
    /// One or two files of the candidates, for messages.
    private(set) var examples: String = ""

    /// `backups` are sorted by time. `subject` is the name of the database or directory.
    init(_ backups: [BackupFacts], of subject: String?) {
        let files: [Name: [BackupFacts]] = Dictionary(grouping: backups.filter { $0.file != nil }) {
            $0.file?.name.series ?? []
        }
        func series(where matches: ([BackupFacts]) -> Bool) -> Set<Name> { Set(files.filter { matches($1) }.keys) }
        let named: Set<Name> = series { members in subject.flatMap { members.last?.file?.name.isNamed($0) } == true }
        let dated: Set<Name> = series { $0.contains { $0.file?.name.isDated == true } }
        let proven: Set<Name> = series { $0.contains { $0.origin == .production } }
        // One file that an operator has left there does not outrank a job.
        var jobs: Set<Name> = named.isDisjoint(with: dated) ? dated : []
        if !jobs.isDisjoint(with: proven) { jobs.formIntersection(proven) }
        let candidates: Set<Name> = named.union(jobs)
        let newest: [BackupFacts] = candidates.compactMap { files[$0]?.last }
        guard let end = newest.map(\.point.time).max() else {
            mixesNames = files.count - proven.count > 1
            return
        }
        examples = newest.map(\.name).sorted().prefix(2).joined(separator: " and ")
        chosen = candidates.union(named.isEmpty ? proven.subtracting(dated) : [])
        let isContested: Bool = !named.isEmpty && !jobs.isSubset(of: proven)
        isAmbiguous = isContested || !Self.areOneJob(files.filter { jobs.contains($0.key) })
        successors = series { members in members.count > 1 && members.allSatisfy { $0.point.time > end } }
    }

    /// A version or a counter in the name makes series that follow each other. Those of several databases alternate.
    private static func areOneJob(_ series: [Name: [BackupFacts]]) -> Bool {
        guard Set(series.keys.map { $0.joined().filter { !$0.isNumber } }).count <= 1 else { return false }
        let periods: [(start: Timestamp, end: Timestamp)] = series.values.compactMap { members in
            members.first.map { ($0.point.time, (members.last ?? $0).point.time) }
        }.sorted { $0.0 < $1.0 }
        return zip(periods, periods.dropFirst()).allSatisfy { $1.start - $0.end >= minInterval }
    }

    /// Backups that are closer together may be from one run.
    private static let minInterval: Duration = .seconds(50 * 60)
}
