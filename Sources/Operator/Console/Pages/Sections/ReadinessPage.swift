import Client
import Domain
import OperatorAPI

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
        return Page(
            section: title,
            #"<ul class="rows">\#(each: all.sorted { sortKey($0) < sortKey($1) }.map(row))</ul>"#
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
        let notes = ([one.doubt].compactMap(\.self) + (one.notes ?? [])).map { note -> HTML in
            #"<p class="soft">\#(text: note)</p>"#
        }
        return """
            <li id="ready.\(text: one.application)">\(mark)\(view.link(one.application, to: view.places.place(of: one.application)))\
            <div><p>\(text: one.route)\(proof(of: one), if: one.isReady && one.target != nil)</p>\
            \(each: obstacles + notes)</div>\
            <span class="soft">\(text: one.since.map { "for \(TimeText.short(view.times.now - $0))" } ?? "")</span></li>
            """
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
        let drilled = drills[one.application]?.compactMap(\.succeededAt).max()
        let facts = [
            time, loss, drilled.map { "last good drill \(view.times.relative($0))" } ?? "no drill has succeeded yet",
        ]
        let dryRun = view.confirmationLink("Dry run of a switchover", "switchover \(one.application)", isButton: false)
        return " · \(text: facts.compactMap(\.self).joined(separator: " · ")) · \(dryRun)"
    }
}
