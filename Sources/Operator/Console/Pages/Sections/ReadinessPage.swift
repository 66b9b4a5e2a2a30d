import Client
import Domain
import OperatorAPI
import Reports

/// Failover readiness. Applications that are not ready come first, longest-standing first.
struct ReadinessPage {
    private let all: [ReadinessView]
    private let objectives: [ApplicationID: [ObjectivesView]]
    private let drills: [ApplicationID: [DrillView]]
    private let view: RenderContext

    init(_ cluster: Cluster, _ view: RenderContext) async throws(CommandFailure) {
        all = try await cluster.ask(.ready)
        objectives = Dictionary(grouping: try await cluster.ask(.objectives), by: \.application)
        drills = Dictionary(grouping: try await cluster.ask(.drills), by: \.application)
        self.view = view
    }

    var page: Page {
        guard !all.isEmpty else { return Page(section: "No plan is applied yet", "") }
        func sortKey(_ one: ReadinessView) -> (Int, Timestamp, ApplicationID) {
            (one.isReady ? 2 : one.obstacles.isEmpty ? 1 : 0, one.since ?? view.times.now, one.application)
        }
        let (noun, nouns) =
            all.contains { $0.isSingleSite == true } ? ("recovery", "recoveries") : ("failover", "failovers")
        let title =
            all.count > 1
            ? "\(all.count(where: \.isReady)) of \(all.count) \(nouns) would succeed now"
            : all[0].isReady
                ? "A \(noun) would succeed now"
                : all[0].obstacles.isEmpty
                    ? "It is not known yet whether a \(noun) would succeed" : "A \(noun) would not succeed now"
        let table: HTML? = (all.count == 1 ? coverage(of: all[0]) : nil).map {
            #"<section id="coverage"><h2>Which failures the plan covers</h2>\#($0)</section>"#
        }
        return Page(
            section: title,
            #"<ul class="rows">\#(each: all.sorted { sortKey($0) < sortKey($1) }.map(row))</ul>\#(maybe: table)"#
        )
    }

    private func row(_ one: ReadinessView) -> HTML {
        let mark =
            one.isReady
            ? Mark.ok.html("ready") : one.obstacles.isEmpty ? Mark.ask.html("not known") : Mark.no.html("not ready")
        let obstacles = one.obstacles.map { obstacle -> HTML in
            let fix: HTML? = obstacle.fix.map { HTML($0) } ?? obstacle.remedy.map { "\(text: $0)" }
            return "<p><b>\(text: obstacle.reason)</b>\(maybe: fix.map { "<br>\($0)" })</p>"
        }
        let notes = ([one.doubt].compactMap(\.self) + one.notes).map { note -> HTML in
            #"<p class="soft">\#(text: note)</p>"#
        }
        // Hundreds of tables would make the page too large to refresh.
        let details: HTML? = one.coverage.flatMap { kinds -> HTML? in
            guard all.count > 1 else { return nil }
            let summary: HTML =
                "Covers \(text: kinds.count(where: \.isCovered)) of \(text: kinds.count) kinds of failure"
            return all.count > Self.maxTables
                ? "<p>\(summary): \(HTML.command("holdfast ready \(one.application)"))</p>"
                : "<details><summary>\(summary)</summary>\(maybe: coverage(of: one))</details>"
        }
        return """
            <li id="ready.\(text: one.application)">\(mark)\(view.link(one.application, to: view.places.place(of: one.application)))\
            <div><p>\(text: one.route)\(proof(of: one), if: one.isReady && one.target != nil && view.plan == nil)</p>\
            \(each: obstacles + notes)\(maybe: details)</div>\
            <span class="soft">\(text: one.since.map { "for \(TimeText.short(view.times.now - $0))" } ?? "")</span></li>
            """
    }

    private static let maxTables: Int = 50

    private func coverage(of one: ReadinessView) -> HTML? {
        guard let kinds = one.coverage else { return nil }
        let rows: [[HTML]] = kinds.map { kind in
            let rehearsal: HTML? = kind.rehearsal.map { claim in
                let result: String = claim.at.map { "\(claim.verdictText.plain) \(view.times.relative($0))" } ?? "none"
                return
                    #"\#(claim.status.mark.html()) \#(text: result) <span class="soft">· \#(text: claim.evidence)</span>"#
            }
            return [
                "<b>\(text: kind.failure.title.asSentence)</b>",
                kind.isCovered
                    ? "\(text: kind.detail)"
                    : #"<span class="wait">not covered:</span> <span class="soft">\#(text: kind.detail)</span>"#,
                rehearsal ?? "–",
            ]
        }
        return "\(HTML.table(["Failure", "Recovery", "Last rehearsal"], rows))\(maybe: one.nextEdit.map { HTML($0) })"
    }

    private func proof(of one: ReadinessView) -> HTML {
        let costs = objectives[one.application]?.first
        let time = costs?.recovery.map {
            $0.steps.contains(where: \.isMeasured)
                ? "about \(TimeText.short($0.expected))" : "at most \($0.longest.text)"
        }
        let loss = costs?.targets.first { $0.region == one.target }?.loss.map {
            "loses at most \(TimeText.short($0.loss))"
        }
        let drilled = drills[one.application]?.compactMap(\.passedAt).max()
        let facts = [
            time, loss, drilled.map { "last good drill \(view.times.relative($0))" } ?? "no drill has passed yet",
        ]
        let dryRun = view.confirmationLink("Dry run of a switchover", "switchover \(one.application)", isButton: false)
        return " · \(text: facts.compactMap(\.self).joined(separator: " · ")) · \(dryRun)"
    }
}
