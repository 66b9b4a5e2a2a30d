import Client
import Domain
import OperatorAPI
import Reports

extension Page {
    /// Open incidents, and the most recently resolved ones.
    static func incidents(_ all: [IncidentView], _ view: RenderContext) -> Page {
        let newest = all.sorted { $0.openedAt > $1.openedAt }
        let (open, over) = (newest.filter { $0.resolvedAt == nil }, newest.filter { $0.resolvedAt != nil })
        let title = open.count.headline("incident", "open")
        func rows(_ incidents: some Sequence<IncidentView>, _ mark: Mark) -> HTML {
            let rows = incidents.map { one -> HTML in
                """
                <li>\(mark.html())\(view.link(one.id, to: view.places.place(of: one.id)))\
                <p>\(text: one.title) · \(HTML(IncidentText.state(of: one)))</p>\
                <span class="soft">\(text: view.times.relative(one.openedAt))</span></li>
                """
            }
            return #"<ul class="rows">\#(each: rows)</ul>"#
        }
        let more: HTML = "<p>Older ones: <code>holdfast incidents list --all</code></p>"
        let past: HTML =
            "<section><h2>Over</h2>\(rows(over.prefix(maxPastIncidents), .ok))\(more, if: over.count > maxPastIncidents)</section>"
        let main: HTML = #"<h1 aria-live="polite">\#(text: title)</h1>\#(rows(open, .no))\#(past, if: !over.isEmpty)"#
        return Page(title: title, main: main)
    }

    static func incident(_ incident: IncidentView, _ view: RenderContext) -> Page {
        let (id, isOpen) = (incident.id, incident.resolvedAt == nil)
        let title = "\(id): \(incident.title)"
        let names = incident.applications.map { one -> HTML in " · \(view.link(one, to: view.places.place(of: one)))" }
        let acknowledge = (try? view.action("incidents ack \(id)")).map { view.form($0) }
        let actions: HTML =
            "\(view.confirmationLink("Hand over", "incidents hand-over \(id)"))\(view.confirmationLink("Resolve", "incidents resolve \(id)"))"
        let entries = incident.timeline.map { entry -> HTML in
            """
            <li>\(view.clock(entry.at))\
            <p class="lines"><b>\(text: entry.by?.rawValue ?? "Holdfast")</b> \(text: entry.text)</p></li>
            """
        }
        let field: HTML =
            #"<label>A note: what you found, or did<textarea name="written" rows="3" required></textarea></label>"#
        let note = (try? view.action("incidents note \(id)")).map { view.form($0, fields: field) }
        let map: HTML? = incident.map.map {
            """
            <section id="map"><h2>\(text: $0.application) at \(view.clock($0.at)), when the incident was opened</h2>\
            \(MapPage(map: $0, incident: id, view: view).drawing)</section>
            """
        }
        let main: HTML = """
            <section id="head"><h1>\(text: title)</h1><p class="lead">\(HTML(IncidentText.state(of: incident))) · \
            opened \(view.clockAndAge(incident.openedAt))\(each: names)</p><div class="acts">\
            \(maybe: isOpen && incident.acknowledgedBy == nil ? acknowledge : nil)\(actions, if: isOpen)\
            <a class="button" href="\(text: view.places.place(of: id))/report">Report</a></div>\(view.off)</section>\
            \(maybe: note)<section class="did" id="timeline"><h2>Timeline</h2><ol>\(each: entries)</ol></section>\
            \(maybe: map)
            """
        return Page(title: title, layout: .narrow, main: main, hasFields: true)
    }

    /// What `holdfast report` writes.
    static func report(_ document: Document, of id: IncidentID, _ view: RenderContext) -> Page {
        let place = view.places.place(of: id)
        let main: HTML = """
            <div class="report"><h1>\(text: document.title)</h1><div class="acts">\
            <a class="button" href="\(text: place)/report.md">Save as Markdown</a>\
            <a class="button" href="\(text: place)/report.html">Save as HTML</a>\
            <a class="button" href="\(text: place)">Add a note</a></div>\(HTML(document))</div>
            """
        return Page(title: "Report of \(id)", layout: .narrow, main: main, isLive: false)
    }

    private static let maxPastIncidents = 100
}
