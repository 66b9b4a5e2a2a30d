import Client
import Domain
import OperatorAPI
import Reports

/// Drills as a calendar of one month in UTC, and as a list with the next one first.
struct DrillsPage {
    private let drills: [DrillView]
    /// The executions that were drills.
    private let runs: [ExecutionView]
    /// Its first day.
    private let month: CivilDate
    private let view: RenderContext

    /// - Parameters:
    ///   - month: such as `2026-12`; by default the present one.
    ///   - cluster: the controllers to query.
    ///   - view: the session and the current status.
    /// - Throws: if the controllers do not answer.
    init(month: String?, _ cluster: Cluster, _ view: RenderContext) async throws(CommandFailure) {
        drills = try await cluster.ask(.drills)
        runs = try await cluster.ask(.executions).filter { $0.drill != nil && $0.isPreparation != true }
        let chosen = month.flatMap { $0.utf8.count == 7 ? Timestamp("\($0)-01T00:00:00.000Z") : nil } ?? view.times.now
        (self.month, self.view) = (Self.firstOfMonth(with: Self.day(of: chosen)), view)
    }

    var page: Page {
        guard !drills.isEmpty else {
            return Page(section: "No plan has drills", "<p>Add <code>drills</code> to the plan.</p>")
        }
        let failed: Int = drills.count { $0.last?.verdict?.status == .refuted }
        let overdue: String = drills.count(where: \.isOverdue).headline("drill", "overdue")
        let title: String = failed == 0 ? overdue : "\(failed.headline("drill", "failing")); \(overdue.lowercased())"
        return Page(section: title, "\(calendar)<section><h2>Next due first</h2>\(list)</section>")
    }

    private var list: HTML {
        let rows = drills.sorted { ($0.dueAt, $0.application, $0.drill) < ($1.dueAt, $1.application, $1.drill) }.map {
            one -> [HTML] in
            let last: HTML? = one.last.map { run in
                let evidence: HTML? = run.verdict.flatMap { claim -> HTML? in
                    claim.isConfirmed ? nil : #" <p class="soft">(\#(text: claim.evidence))</p>"#
                }
                return
                    "\(HTML(DrillText.result(of: one))), \(view.link(view.times.relative(run.beganAt), to: view.places.place(of: run.execution)))\(maybe: evidence)"
            }
            let mark: Mark = one.isOverdue ? .no : one.last.map { Self.result($0.verdict, $0.outcome).mark } ?? .later
            return [
                "\(mark.html()) <b>\(text: one.drill)</b> of \(text: one.application)",
                "\(text: one.every.text)", last ?? "never", HTML(DrillText.next(one, view.times)),
                view.confirmationLink("Run now", "drill run \(one.application) \(one.drill)", isButton: false),
            ]
        }
        return .table(["Drill", "Every", "Last", "Next", "Action"], rows)
    }

    // MARK: The calendar

    private var calendar: HTML {
        let first = month.daysSince1970
        let next = Self.firstOfMonth(with: first + 31)
        // 1970 began on a Thursday.
        let monday = first - ((first + 3) % 7 + 7) % 7
        let entries = entries
        let weeks = stride(from: monday, to: next.daysSince1970, by: 7).map { start -> HTML in
            let days = (start..<start + 7).map {
                $0 < first || $0 >= next.daysSince1970 ? "<td></td>" : cell($0, entries[$0] ?? [])
            }
            return "<tr>\(each: days)</tr>"
        }
        let turns = [("Earlier", Self.firstOfMonth(with: first - 1)), ("Later", next)].map { word, month in
            view.link(word, to: view.places.place(of: .drills, query: ["month": String(month.description.prefix(7))]))
        }
        return """
            <section id="calendar"><header><h2>\(text: Self.months[Int(month.month) - 1]) \(text: month.year), in UTC</h2>\
            <p>\(turns[0]) · \(turns[1])</p></header><table><thead><tr>\
            \(each: ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"].map { "<th>\(text: $0)</th>" })</tr></thead>\
            <tbody>\(each: weeks)</tbody></table></section>
            """
    }

    private func cell(_ day: Int64, _ entries: [HTML]) -> HTML {
        let start = Timestamp(milliseconds: day * Self.dayLength)
        let blocked = drills.count { $0.blocked?.contains { $0.overlaps(start...start) } == true }
        let more: HTML = #"<p class="soft">and \#(text: entries.count - Self.maxPerDay) more</p>"#
        let closed: HTML = #"<p class="soft">blocked\#(" for \(text: blocked)", if: blocked < drills.count)</p>"#
        return """
            <td\(#" class="blocked""#, if: blocked > 0)\(#" aria-current="date""#, if: day == Self.day(of: view.times.now))>\
            <time>\(text: CivilDate(daysSince1970: day).day)</time>\(each: entries.prefix(Self.maxPerDay).map { "<p>\($0)</p>" })\
            \(more, if: entries.count > Self.maxPerDay)\(closed, if: blocked > 0)</td>
            """
    }

    /// Keyed by day, failures first. A drill that is already due appears under today.
    private var entries: [Int64: [HTML]] {
        let isAlone = Set(drills.map(\.application)).count == 1
        func name(_ drill: DrillID?, of application: ApplicationID) -> String {
            "\(isAlone ? "" : "\(application)/")\(drill ?? "")"
        }
        var entries: [Int64: [HTML]] = [:]
        // A drill that moves has one verdict for both of its executions.
        let verdicts: [ExecutionID: [DrillView.Run]] = Dictionary(
            grouping: drills.flatMap { ($0.earlier ?? []) + [$0.last].compactMap(\.self) },
            by: \.execution
        )
        let results: [(run: ExecutionView, result: (mark: Mark, word: String))] = runs.reversed().map {
            ($0, Self.result(verdicts[$0.id]?.first?.verdict ?? $0.judgement?.verdict, $0.outcome))
        }
        for (run, result) in results.filter({ $0.result.mark != .ok }) + results.filter({ $0.result.mark == .ok }) {
            guard let began = run.startedAt else { continue }
            let mark: HTML = result.mark.html(result.word)
            let link = view.link(name(run.drill, of: run.application), to: view.places.place(of: run.id))
            entries[Self.day(of: began), default: []].append("\(mark) \(link)")
        }
        for one in drills {
            let mark = one.isOverdue ? Mark.no.html("overdue") : Mark.later.html("due")
            entries[Self.day(of: max(one.dueAt, view.times.now)), default: []].append(
                "\(mark) \(text: name(one.drill, of: one.application))"
            )
        }
        return entries
    }

    /// Without a verdict, finished steps are not a pass.
    private static func result(_ verdict: Claim?, _ outcome: ExecutionOutcome?) -> (mark: Mark, word: String) {
        if let verdict { return (verdict.status.mark, verdict.verdictText.plain) }
        guard let outcome else { return (.go, "not finished") }
        return outcome.isComplete ? (.unchecked, "not verified") : (.no, "failed")
    }

    private static func day(of time: Timestamp) -> Int64 {
        time.floored(to: .milliseconds(dayLength)).milliseconds / dayLength
    }

    private static func firstOfMonth(with day: Int64) -> CivilDate {
        let date = CivilDate(daysSince1970: day)
        return CivilDate(year: date.year, month: date.month, day: 1)
    }

    private static let dayLength: Int64 = 86_400_000
    private static let maxPerDay = 4
    private static let months = [
        "January", "February", "March", "April", "May", "June", "July", "August", "September", "October", "November",
        "December",
    ]
}
