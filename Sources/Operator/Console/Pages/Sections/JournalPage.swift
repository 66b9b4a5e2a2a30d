import Client
import Domain
import OperatorAPI

extension Page {
    /// A hundred records, the newest first: those up to a position, or the last.
    static func journal(upTo chosen: UInt64?, _ cluster: Cluster, _ view: RenderContext) async throws(CommandFailure)
        -> Page
    {
        let most: UInt64 = 100
        // The journal can be read without a leader too.
        let end = try await cluster.answerAndFailure(to: .controllers).view.position.rawValue
        let last = min(chosen ?? end, end)
        let before = last - min(last, most)
        let records = try await cluster.ask(.journal(after: JournalPosition(before), limit: Int(last - before)))
        let rows = records.reversed().map { record -> HTML in
            let event = record.event
            let places: [(String, String)?] = [
                event.incident.map { ($0.rawValue, view.places.place(of: $0)) },
                event.execution.map { ($0.rawValue, view.places.place(of: $0)) },
            ]
            return """
                <li id="record.\(text: record.position)"><time>\(text: view.times.clock(record.at))</time>\
                <p class="lines\(" strong", if: event.author != nil)">\(text: event.summary) <span class="soft">· \(text: record.position)</span>\
                \(each: places.compactMap(\.self).map { " · \(view.link($0, to: $1))" })</p></li>
                """
        }
        func turn(_ label: String, to position: UInt64?) -> HTML {
            let place = view.places.place(of: .journal, query: position.map { ["to": "\($0)"] } ?? [:])
            return #"<a class="button" href="\#(text: place)">\#(text: label)</a>"#
        }
        let main: HTML = """
            <section class="did" id="records"><p class="soft">The newest first. Operator actions are in bold.</p><ol>\(each: rows)</ol></section>\
            <div class="acts">\(turn("Newer", to: last + most < end ? last + most : nil), if: last < end)\(turn("Older", to: before), if: before > 0)</div>
            """
        return Page(section: "Journal", main, isLive: chosen == nil)
    }
}
