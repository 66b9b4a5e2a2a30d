import Client
import Domain
import OperatorAPI
import Reports

/// What can be restored from one set of backups, on a time axis that ends now. Each row is labelled, so that colour
/// alone says nothing, and the tables below it have the same facts.
struct RecoveryTimeline {
    private let set: BackupSetView
    private let times: TimeText
    private let window: ClosedRange<Timestamp>

    /// `nil` without a recovery point.
    init?(of set: BackupSetView, _ times: TimeText) {
        // Monthly backups would squeeze the recent ones, so the axis begins after those that are not listed.
        let listed: [RecoveryPoint] =
            set.omitted > 0 && set.points.count > 1 ? Array(set.points.dropFirst()) : set.points
        guard let start = listed.map(\.time).min() else { return nil }
        let end: Timestamp = max(times.now, listed.map(\.latest).max() ?? start, start + .seconds(1))
        (self.set, self.times, window) = (set, times, start...end)
    }

    var html: HTML {
        let periods: [HTML] = set.timeline.sorted { $0.coverage != .gap && $1.coverage == .gap }.compactMap {
            coverage,
            period in
            let paint: HTML =
                switch coverage {
                case .range: #"class="good""#
                case .gap: ##"class="tried" fill="url(#hatch)""##
                case .unknown: #"class="soft""#
                }
            return bar(from: period.from, until: period.until, paint, coverage.rawValue)
        }
        let backups: [HTML] =
            set.points.compactMap { tick($0.time, #"class="run""#, $0.backup) }
            + (set.skipped ?? []).compactMap { tick($0.time, #"class="bad""#, "\($0.backup), skipped") }
        let tests: [HTML] = set.tests.compactMap { tick($0.at, #"class="good""#, "\($0.execution) restored it") }
        let gaps: Int = set.gaps?.count ?? 0
        let skipped: Int = set.skipped?.count ?? 0
        return """
            <div class="timeline">\
            \(row("Any second", periods, note: gaps == 0 ? "" : "\(gaps) \(gaps == 1 ? "gap" : "gaps"), hatched"), if: !periods.isEmpty)\
            \(row("Backups", backups, note: skipped == 0 ? "" : "\(skipped) skipped"))\
            \(row("Restore tests", tests, note: tests.isEmpty ? "none in this period" : ""))\
            <p class="soft"><span>\(text: times.relative(window.lowerBound))</span><span>now</span></p></div>
            """
    }

    private func row(_ label: String, _ marks: [HTML], note: String) -> HTML {
        """
        <span>\(text: label)\(#" <span class="wait">\#(text: note)</span>"#, if: !note.isEmpty)</span>\
        <svg aria-hidden="true">\(each: marks)</svg>
        """
    }

    private func tick(_ time: Timestamp, _ paint: HTML, _ title: String) -> HTML? {
        bar(from: time, until: time, paint, title)
    }

    /// `nil` for what ends before the axis.
    private func bar(from start: Timestamp, until end: Timestamp, _ paint: HTML, _ title: String) -> HTML? {
        guard end >= window.lowerBound else { return nil }
        let width: Int = max(share(end) - share(start), Self.minWidth)
        let left: Int = min(share(start), 1000 - width)
        let period: String = [start, end].unique.map(times.clock).joined(separator: " to ")
        return """
            <rect \(paint) x="\(text: Double(left) / 10)%" width="\(text: Double(width) / 10)%" height="100%">\
            <title>\(text: title): \(text: period)</title></rect>
            """
    }

    /// In thousandths of the axis.
    private func share(_ time: Timestamp) -> Int {
        Int(min(max((time - window.lowerBound) / (window.upperBound - window.lowerBound), 0), 1) * 1000)
    }

    /// A short gap stays visible on a phone.
    private static let minWidth: Int = 8
}
