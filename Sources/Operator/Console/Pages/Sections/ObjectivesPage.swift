import Client
import Domain
import OperatorAPI
import Reports

extension Page {
    /// What each failover would cost now, beside what its plan allows.
    static func objectives(_ all: [ObjectivesView], _ view: RenderContext) -> Page {
        let rows = all.map { one -> [HTML] in
            [
                view.link(one.application, to: view.places.place(of: .objectives, one.application)),
                "\(each: one.targets.map { "<p>\(HTML(ObjectivesText.loss(in: $0, one)))</p>" })",
                "\(text: one.objectives.rpo?.text ?? "no limit")",
                HTML(ObjectivesText.recovery(one.recovery, within: one.objectives.rto)),
                "\(text: one.objectives.rto?.text ?? "no limit")",
            ]
        }
        let table = HTML.table(["Application", "Data lost", "Allowed (RPO)", "Recovery", "Allowed (RTO)"], rows)
        return Page(
            section: "What a failover would cost now",
            "<p>Select a name to see its replication lag in the last hour, and its last 14 days.</p>\(table)"
        )
    }
}

/// One application's history against its objectives: charts with the plan's limits, each with a table.
struct ObjectivesPage {
    let history: ObjectivesHistoryView
    let view: RenderContext

    private var days: [ExposureDay] { history.days.reversed() }

    var page: Page {
        let file = view.places.place(of: .objectives, history.application) + "/days.csv"
        let main: HTML = """
            <div class="pair">\(lag(history.lastHour))<section><h2>Data that a failover would have lost</h2>\(exposure)</section>\
            <section><h2>Time to recover</h2>\(recoveries)</section></div>\
            <div class="acts"><a class="button" href="\(text: file)">Save the days as CSV</a></div>
            """
        return Page(section: "Objectives of \(history.application)", main)
    }

    private func lag(_ samples: [LagInterval]) -> HTML {
        let heading: HTML = "<h2>Replication lag in the last hour</h2>"
        guard let first = samples.first, let latest = samples.last else {
            return
                #"<section id="lag">\#(heading)<p>No samples. They need a check that measures the lag, and a healthy active region.</p></section>"#
        }
        let end: Timestamp = max(view.times.now.floored(to: LagInterval.length), latest.start)
        let curve = Curve(
            points: samples.map { Curve.Point(at: $0.start, value: $0.worst, isDoubtful: $0.wasUnknown) },
            limit: history.objectives.rpo,
            step: LagInterval.length,
            window: min(end + .seconds(-3600), first.start)...end
        )
        func figure(_ sample: LagInterval) -> String {
            sample.worst.map { $0.roundedText + (sample.wasUnknown ? ", partly unknown" : "") } ?? "unknown"
        }
        let rows: [[HTML]] = samples.reversed().map { [view.clock($0.start), "\(text: figure($0))"] }
        return """
            <section id="lag">\(heading)<p>Peak: \(text: samples.compactMap(\.worst).max()?.roundedText ?? "unknown"). \
            At \(view.clock(latest.start)): \(text: figure(latest)).</p>\(curve.html("Replication lag in the last hour"))\
            <p class="soft">The worst of every \(text: LagInterval.length.text), for the most advanced standby or backup. \
            Hatched: unknown. Empty: not sampled.</p>\
            <details><summary>Figures</summary>\(HTML.table(["Time", "Lag"], rows))</details></section>
            """
    }

    private var exposure: HTML {
        guard !days.isEmpty else {
            return
                "<p>Nothing was measured yet. Where a check measures the loss, each hour is added when it is over.</p>"
        }
        func total(_ part: (ExposureDay) -> Duration) -> String { days.map(part).reduce(.zero, +).brief.text }
        let points = days.map { day in
            Curve.Point(at: day.start, value: day.worst, isDoubtful: day.hours.contains(.unknown))
        }
        let rows = history.days.map { day -> [HTML] in
            ([day.start.day, day.worst.map(TimeText.short) ?? "unknown"]
                + [day.exceeded, day.unknown, day.watched].map(\.brief.text))
                .map { "\(text: $0)" }
        }
        return """
            <p>Above the objective for \(text: total(\.exceeded)), unknown for \(text: total(\.unknown)), monitored for \(text: total(\.watched)).</p>\
            \(Curve(points: points, limit: history.objectives.rpo, step: .seconds(86_400)).html("The worst of each day"))\
            <p class="soft">The worst of each day. Hatched: unknown for a while.</p>\
            <details><summary>Figures</summary>\(HTML.table(["Day", "Worst", "Too much", "Unknown", "Watched"], rows))</details>
            """
    }

    private var recoveries: HTML {
        guard !history.recoveries.isEmpty else { return "<p>There was no recovery yet.</p>" }
        let late: Int = history.recoveries.count { $0.claim?.status == .refuted }
        let unchecked: Int = history.recoveries.count { $0.claim?.status == .notChecked }
        let points = history.recoveries.reversed().map { Curve.Point(at: $0.began, value: $0.took, claim: $0.claim) }
        let rows = history.recoveries.map { one -> [HTML] in
            let kind = one.drill.map { "drill \($0)" } ?? one.kind.rawValue
            return [view.link(one.execution, to: view.places.place(of: one.execution)), view.clock(one.began)]
                + ["\(one.place) (\(kind))", one.range ?? TimeText.short(one.took)].map { "\(text: $0)" }
        }
        return """
            <p>\(text: late) of \(text: points.count) took longer than the plan allows.\(" Not verified against an RTO: \(text: unchecked).", if: unchecked > 0)</p>\
            \(Curve(points: points, limit: history.objectives.rto, step: nil).html("How long each recovery took"))\
            <p class="soft">From the first symptom, or the command, until the region was healthy.</p>\
            <details><summary>Figures</summary>\(HTML.table(["Execution", "Began", "Where", "Took"], rows))</details>
            """
    }
}

extension ObjectivesHistoryView {
    /// Values are in seconds; unknown values are empty.
    var csv: String {
        let rows = days.reversed().map { day in
            let times = [day.worst, objectives.rpo, day.exceeded, day.unknown, day.watched]
            return ([day.start.day] + times.map { $0.map { "\(Double($0.wholeMilliseconds) / 1000)" } ?? "" }).joined(
                separator: ","
            )
        }
        return (["day,worst_seconds,allowed_seconds,exceeded_seconds,unknown_seconds,watched_seconds"] + rows).map {
            $0 + "\r\n"
        }.joined()
    }
}
