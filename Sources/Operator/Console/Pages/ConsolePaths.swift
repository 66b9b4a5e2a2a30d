import Cryptography
import Domain
import Reports

/// The URL paths of the console's pages.
struct ConsolePaths: Sendable {
    let folder: String

    var overview: String { place([]) }
    var incidents: String { place(["incidents"]) }

    func place(_ path: [String]) -> String {
        "/\(folder)/" + path.map { PercentEncoding.encode($0) }.joined(separator: "/")
    }

    func place(of id: ApplicationID) -> String { place(["applications", id.rawValue]) }
    func place(of id: ExecutionID) -> String { place(["executions", id.rawValue]) }
    func place(of id: IncidentID) -> String { place(["incidents", id.rawValue]) }

    func place(of section: ConsoleSection, _ application: ApplicationID? = nil, query: [String: String] = [:]) -> String
    {
        let fields = query.sorted(by: <).map { "\($0)=\(PercentEncoding.encode($1))" }.joined(separator: "&")
        return place([section.rawValue] + [application?.rawValue].compactMap(\.self))
            + (query.isEmpty ? "" : "?\(fields)")
    }

    func place(of region: RegionID, for application: ApplicationID) -> String {
        place(["regions", region.rawValue]) + "?application=\(PercentEncoding.encode(application.rawValue))"
    }

    /// The confirmation page of an action.
    func confirmation(of action: String, inputs: [String: String], back: String, written: String? = nil) -> String {
        var fields: [(String, String)] = [("order", action), ("back", back)] + InputFields.encoded(inputs)
        if let written { fields.append(("written", written)) }
        return place(["confirm"]) + "?"
            + fields.map { "\(PercentEncoding.encode($0))=\(PercentEncoding.encode($1))" }.joined(separator: "&")
    }

    /// The page that shows what a command would print; `nil` if there is none.
    func page(for command: String, of application: ApplicationID) -> String? {
        let words = CommandText.words(of: command)
        switch (words.dropLast(), words.last ?? "") {
        case (["ready"], _): return place(of: .readiness)
        case ([], "agents"): return place(of: .agents)
        case ([], "controllers"): return place(of: .controllers)
        case (["recovery-points"], let id): return place(of: .backups, ApplicationID(id))
        case (["explain"], let region): return place(of: RegionID(region), for: application)
        case (["executions", "show"], let id), (["executions", "follow"], let id): return place(of: ExecutionID(id))
        case (["incidents", "show"], let id): return place(of: IncidentID(id))
        case _: return nil
        }
    }

    /// A form's return path if it belongs to the console; otherwise the overview.
    func own(_ place: String?) -> String {
        guard let place, place.hasPrefix(overview), place.wholeMatch(of: /[A-Za-z0-9._~%\/-]+/) != nil else {
            return overview
        }
        return place
    }
}
