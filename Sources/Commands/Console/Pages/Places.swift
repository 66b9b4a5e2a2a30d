import Domain
import Foundation

/// The addresses of the console's pages.
struct Places: Sendable {
    let folder: String

    var overview: String { place([]) }
    var incidents: String { place(["incidents"]) }

    func place(_ path: [String]) -> String { "/\(folder)/" + path.map(Self.encoded).joined(separator: "/") }

    func place(of id: ApplicationID) -> String { place(["applications", id.rawValue]) }
    func place(of id: ExecutionID) -> String { place(["executions", id.rawValue]) }
    func place(of id: IncidentID) -> String { place(["incidents", id.rawValue]) }

    func place(of region: RegionID, for application: ApplicationID) -> String {
        place(["regions", region.rawValue]) + "?application=\(Self.encoded(application.rawValue))"
    }

    /// Where an order is explained before it is given.
    func confirmation(of order: String, back: String) -> String {
        place(["confirm"]) + "?order=\(Self.encoded(order))&back=\(Self.encoded(back))"
    }

    /// The page that shows what a command would print; `nil` if there is none.
    func page(for command: String, of application: ApplicationID) -> String? {
        let words = ConsoleOrder.words(of: command)
        switch (words.dropLast(), words.last ?? "") {
        case (["explain"], let region): return place(of: RegionID(region), for: application)
        case (["executions", "show"], let id), (["executions", "follow"], let id): return place(of: ExecutionID(id))
        case (["incidents", "show"], let id): return place(of: IncidentID(id))
        case _: return nil
        }
    }

    /// What a form says to go back to, if that is a page of the console; else the overview.
    func own(_ place: String?) -> String {
        guard let place, place.hasPrefix(overview),
            place.utf8.allSatisfy({ Self.plain.contains($0) || "/%".utf8.contains($0) })
        else { return overview }
        return place
    }

    /// RFC 3986, 2.3.
    static func encoded(_ text: String) -> String {
        text.utf8.map { plain.contains($0) ? String(UnicodeScalar($0)) : String(format: "%%%02X", $0) }.joined()
    }

    private static let plain = Set("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~".utf8)
}
