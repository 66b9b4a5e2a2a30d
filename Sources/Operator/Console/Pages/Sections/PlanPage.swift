import Client
import Domain
import OperatorAPI
import PlanFile
import Reports
import Runbook

/// A plan rendered as a document with its version history, or the difference between two versions.
struct PlanPage {
    private let record: PlanDocument.Record
    private let revisions: [PlanRevision]
    private let shown: PlanView
    private let other: PlanView?
    private let view: RenderContext

    private var id: ApplicationID { shown.plan.application }

    init(_ id: ApplicationID, _ fields: [String: String], _ cluster: Cluster, _ view: RenderContext)
        async throws(CommandFailure)
    {
        func plan(in field: String) async throws(CommandFailure) -> PlanView? {
            guard let version = fields[field].flatMap({ UInt64($0) }) else { return nil }
            return try await cluster.ask(.pastPlan(of: id, version: PlanVersion(version)))
        }
        record = try await PlanDocument.Record(of: id, from: cluster)
        revisions = try await cluster.ask(.planHistory(id))
        (shown, other, self.view) = (try await plan(in: "version") ?? record.applied, try await plan(in: "from"), view)
    }

    var page: Page {
        let title =
            other.map { "\(id): from version \($0.version) to \(shown.version)" }
            ?? "The plan of \(id), version \(shown.version)"
        let main: HTML =
            #"<div class="beside">\#(versions)<div class="report">\#(other.map(difference) ?? document)</div></div>"#
        return Page(section: title, main, isLive: false)
    }

    private var document: HTML {
        let findings = Lint.findings(in: shown.plan)
        let risks = findings.filter { $0.severity == .warning } + PlanDocument.notableRisks(among: findings)
        return HTML(
            PlanDocument(
                plan: shown.plan,
                source: nil,
                risks: risks,
                date: view.times.now,
                record: record
            ).document
        )
    }

    private func difference(from other: PlanView) -> HTML {
        let difference = PlanDifference(from: PlanText.text(of: other.plan), to: PlanText.text(of: shown.plan))
        let lines: HTML = #"<pre id="difference">\#(each: difference.text.map { "\(HTML($0))\n" })</pre>"#
        return """
            <h2>What differs</h2><p>Comments and formatting do not count, and defaults count as if they were written out.</p>\
            \(difference.isEmpty ? "<p><b>Nothing.</b></p>" : lines)
            """
    }

    /// Those of the plan in force that an operator can run in place.
    private var runbooks: HTML {
        let links = record.applied.plan.scenarios.filter { !$0.movesRegion }.map { scenario -> HTML in
            "<li>\(view.confirmationLink(scenario.title ?? scenario.id.rawValue, "run \(id) \(scenario.id)", isButton: false))</li>"
        }
        return links.isEmpty ? "" : #"<h2>Run a scenario</h2><ul class="plain">\#(each: links)</ul>"#
    }

    private var versions: HTML {
        func place(_ query: [String: PlanVersion]) -> String {
            view.places.place(of: .plans, id, query: query.mapValues(\.description))
        }
        let newest = revisions.suffix(Self.maxCount).reversed()
        let rows = newest.map { one -> HTML in
            let changes = view.link(
                "what it changed",
                to: place(["version": one.version, "from": PlanVersion(max(one.version.rawValue, 1) - 1)])
            )
            return """
                <li>\(view.link("Version \(one.version)", to: place(["version": one.version])))\(" <b>in force</b>", if: one.version == record.applied.version)\
                \(" · \(changes)", if: one.version > 1)<br><span class="soft">\(text: one.by), \(view.clock(one.at)):</span> \(text: one.reason)</li>
                """
        }
        func field(_ label: String, _ name: String, _ value: PlanVersion) -> HTML {
            #"<label>\#(text: label)<input type="number" name="\#(text: name)" value="\#(text: value)" min="1" max="\#(text: record.applied.version)" required></label>"#
        }
        let compare: HTML = """
            <form class="compare">\(field("From version", "from", other?.version ?? 1))\(field("To version", "version", shown.version))<button>Compare</button></form>
            """
        return """
            <section class="side">\(runbooks)<h2>Versions</h2><ul class="plain">\(each: rows)</ul>\
            \("<p>Earlier ones: <code>holdfast plan history \(text: id)</code></p>", if: revisions.count > Self.maxCount)\(compare, if: revisions.count > 1)\
            <div class="acts">\(view.confirmationLink("I have reviewed version \(record.applied.version)", "plan review \(id)"))</div></section>
            """
    }

    private static let maxCount = 20
}
