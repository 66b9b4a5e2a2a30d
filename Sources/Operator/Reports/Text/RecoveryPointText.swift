import Client
import Domain
import OperatorAPI

/// Renders recovery points as text. Times are exact, so that they can be pasted into `--input`.
package enum RecoveryPointText {
    package static let rangeNote: String =
        "where the time is a range, the loss counts from its start, and a restore to a time needs its end"

    package static func lines(_ sets: [BackupSetView], _ times: TimeText) -> [StyledText] {
        guard !sets.isEmpty else { return [StyledText("no check watches backups; add one with uses: backup", .faint)] }
        return Array(sets.map { lines(of: $0, times) + skipped(in: $0) }.joined(separator: [StyledText()]))
    }

    private static func skipped(in set: BackupSetView) -> [StyledText] {
        let all: [SkippedBackup] = set.skipped ?? []
        let lines: [StyledText] = all.reversed().map {
            StyledText("skipped: ", .warning) + StyledText($0.summary)
        }
        guard all.contains(where: \.isSuspect) else { return lines }
        return lines + [StyledText("to restore a suspect backup, name it and add --override suspect-backup", .faint)]
    }

    private static func periods(of set: BackupSetView) -> [StyledText] {
        guard !set.timeline.isEmpty else { return [] }
        var table = Table("RESTORABLE", "FROM", "UNTIL")
        for (coverage, period) in set.timeline {
            let text: String = coverage.rawValue
            table.add(
                coverage == .range ? StyledText(text) : StyledText(text, coverage == .gap ? .warning : .faint),
                StyledText(period.from.description),
                StyledText(period.until.description)
            )
        }
        return table.lines() + [StyledText()]
    }

    private static func lines(of set: BackupSetView, _ times: TimeText) -> [StyledText] {
        var facts: String = " · " + (set.tests.first.map { "last tested \(times.relative($0.at))" } ?? "no passed test")
        if let agent = set.agent, let time = set.listedAt { facts += " · listed by \(agent) \(times.relative(time))" }
        var lines: [StyledText] = [
            StyledText("\(set.application): \(set.name) in \(set.region)", .strong) + StyledText(facts, .faint)
        ]
        if let problem = set.problem { lines.append(StyledText("✗ ", .bad) + StyledText(problem)) }
        guard !set.points.isEmpty else { return lines + [StyledText("no recovery points are reported", .faint)] }
        lines += periods(of: set)
        var table = Table("BACKUP", "TIME", "ANY TIME UNTIL", "SIZE", "TESTED")
        for point in set.points.reversed() {
            let test = set.tests.first { $0.backup == point.backup }
            table.add(
                StyledText(point.backup),
                StyledText(point.time.description + (point.notableEnd.map { " to \($0)" } ?? "")),
                StyledText(point.until?.description ?? "–"),
                StyledText(point.bytes.map(ByteText.size) ?? "–"),
                test.map { StyledText("\(times.relative($0.at)) (\($0.execution))") } ?? StyledText("never", .faint)
            )
        }
        lines += table.lines()
        if set.points.contains(where: { $0.notableEnd != nil }) { lines.append(StyledText(rangeNote, .faint)) }
        guard set.omitted > 0 else { return lines }
        return lines + [
            StyledText("\(set.omitted) more; on the agent's host: holdfast-agent backup list \(set.name)", .faint)
        ]
    }
}

extension BackupSetView {
    /// What can be restored within a period, in words.
    package enum Coverage: String {
        case range = "any second"
        case gap = "gap in the log"
        case unknown = "not known"
    }

    /// Its ranges and what lies between them, the newest first; empty without a continuous log.
    package var timeline: [(coverage: Coverage, period: Period)] {
        let kinds: [(Coverage, [Period]?)] = [(.range, ranges), (.gap, gaps), (.unknown, unknown)]
        let all: [(coverage: Coverage, period: Period)] = kinds.flatMap { kind, periods in
            (periods ?? []).map { (kind, $0) }
        }
        return all.sorted { ($0.period.from, $0.period.until) > ($1.period.from, $1.period.until) }
    }
}

extension RecoveryPoint {
    /// Its end, if a time between its start and that end would select an older backup.
    package var notableEnd: Timestamp? { ended.flatMap { until == nil && $0 - time > .seconds(1) ? $0 : nil } }
}
