import Client
import Domain
import OperatorAPI
import Reports

extension Page {
    /// The plans with their reviews, the one that is due first.
    static func plans(_ reviews: [FollowUpsView.Review], _ view: RenderContext) -> Page {
        let never = Timestamp(milliseconds: .max)
        let rows = reviews.sorted { ($0.due ?? never, $0.application) < ($1.due ?? never, $1.application) }.map {
            one -> [HTML] in
            [
                view.link(one.application, to: view.places.place(of: .plans, one.application)), "\(text: one.version)",
                "\(text: FollowUpText.lastReview(one, view.times))",
                one.due.map { HTML(FollowUpText.due($0, view.times)) } ?? "none is asked for",
                .list(one.changes),
            ]
        }
        let due = reviews.count { $0.due ?? never <= view.times.now }
        let title = due.headline("plan", "due for a review")
        return Page(section: title, .table(["Plan", "Version", "Last review", "Next review", "Changed since"], rows))
    }

    /// Open action items by due date, then the most recently completed ones.
    static func actions(_ all: [PromisedAction], _ view: RenderContext) -> Page {
        let (open, done) = (all.filter { $0.doneBy == nil }.sorted { $0.due < $1.due }, all.filter { $0.doneBy != nil })
        func rows(_ actions: some Sequence<PromisedAction>) -> HTML {
            let rows = actions.map { one -> HTML in
                let mark: Mark = one.doneBy != nil ? .ok : one.due <= view.times.now ? .no : .later
                let state: HTML =
                    one.doneBy.map { "done, says \(text: $0)" } ?? "due \(HTML(FollowUpText.due(one.due, view.times)))"
                let incident: HTML? = one.incident.map { " · \(view.link($0, to: view.places.place(of: $0)))" }
                return """
                    <li id="action.\(text: one.id)">\(mark.html())<b>\(text: one.id) · \(text: one.owner)</b>\
                    <div><p class="lines">\(text: one.text)</p><p>\(state)\(maybe: incident)</p></div>\
                    <span>\(view.confirmationLink("Done", "actions done \(one.id)", isButton: false), if: one.doneBy == nil)</span></li>
                    """
            }
            return #"<ul class="rows">\#(each: rows)</ul>"#
        }
        let title = open.count.headline("action", "open")
        let main: HTML = """
            \(rows(open))<p>To add one: <code>holdfast actions add TEXT --owner NAME --due 14d</code></p>\
            \("<section><h2>Done</h2>\(rows(done.suffix(100).reversed()))</section>", if: !done.isEmpty)
            """
        return Page(section: title, main)
    }
}
