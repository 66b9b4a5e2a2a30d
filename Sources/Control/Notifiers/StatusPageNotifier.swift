import ProviderSettings
import Cryptography
import Domain
import FoundationEssentials
import HTTP
import Ports

/// Notifies customers on Atlassian Statuspage (API v1). Each application has at most one open incident there, and every
/// message until its resolution updates it. Drills post nothing.
struct StatusPageNotifier: Notifier {
    private let incidents: MessagePost
    private let key: Secret
    private let components: [String]

    /// - Throws: ``PortError`` `.rejected` that names the parameter or the file.
    init(_ parameters: Parameters, of place: String, over web: WebClient) throws(PortError) {
        let parameters = try ProviderParameters(parameters, of: ChannelKind.statusPage, place)
        guard let key = try parameters.key(inFile: "key_file") else {
            throw parameters.wrong("key_file", "is missing")
        }
        guard let page = try parameters.text("page"), page.wholeMatch(of: /[A-Za-z0-9]+/) != nil else {
            throw parameters.wrong("page", "must be the page's id, such as kctbh9vrtdwd")
        }
        let origin = try parameters.origin("url") ?? "https://api.statuspage.io"
        guard let url = WebURL("\(origin)/v1/pages/\(page)/incidents") else {
            throw parameters.wrong("url", "must be an http or https URL")
        }
        self.key = key
        incidents = MessagePost(
            url: url,
            timeout: try parameters.timeout(usually: MessagePost.defaultTimeout),
            web: web
        )
        components = if case .list(let items)? = parameters["components"] { items.compactMap(\.scalarText) } else { [] }
    }

    func deliver(_ notification: Domain.Notification) async throws(PortError) {
        let topic = "holdfast/\(notification.application?.rawValue ?? "")"
        let open = try await openIncidents().first { $0.metadata?.holdfast?.topic == topic }
        // That request has validated the key; customers must not see drills or pages.
        guard !notification.drill, notification.severity != .page else { return }
        let text = ([notification.title] + notification.details).joined(separator: "\n")
        // Already posted: the response to an earlier attempt may have been lost.
        guard notification.severity == .resolved || open?.updates.first?.body != text else { return }
        var change = Change(body: text)
        if notification.severity == .resolved { (change.status, change.states) = ("resolved", states("operational")) }
        guard let open else {
            guard notification.severity != .resolved else { return }
            (change.name, change.status) = (notification.title.shortened(to: Self.maxNameLength), "investigating")
            (change.components, change.states) = (components, states("major_outage"))
            change.metadata = Incident.Metadata(holdfast: .init(topic: topic))
            return try await send(change, to: "", by: .POST)
        }
        try await send(change, to: "/\(open.id)", by: .PATCH)
    }

    /// The component states that the page and its API show.
    private func states(_ state: String) -> [String: String]? {
        components.isEmpty ? nil : Dictionary(components.map { ($0, state) }) { first, _ in first }
    }

    private func openIncidents() async throws(PortError) -> [Incident] {
        let response = try await at("/unresolved").send([], headers, by: .GET, maxResponseSize: 1 << 20)
        do { return try JSONDecoder().decode([Incident].self, from: Data(response)) } catch {
            throw PortError(.rejected, "\(incidents.url.origin) does not answer as Statuspage does")
        }
    }

    private func send(_ change: Change, to path: String, by method: WebClient.Request.Method) async throws(PortError) {
        try await at(path).send(try MessagePost.json(["incident": change]), headers, by: method)
    }

    private func at(_ path: String) throws(PortError) -> MessagePost {
        guard let url = WebURL(incidents.url.text + path) else {
            throw PortError(.rejected, "\(incidents.url.origin) has given an incident an invalid id")
        }
        var post = incidents
        post.url = url
        return post
    }

    private var headers: [(name: String, value: String)] { [("authorization", "OAuth \(key.text)")] }

    private struct Incident: Decodable {
        struct Update: Decodable { let body: String? }

        struct Metadata: Codable {
            struct Own: Codable { let topic: String }

            let holdfast: Own?
        }

        let id: String
        let metadata: Metadata?
        /// The newest first.
        let updates: [Update]

        private enum CodingKeys: String, CodingKey {
            case id, metadata
            case updates = "incident_updates"
        }
    }

    private struct Change: Encodable {
        var name: String?
        var body: String
        var status: String?
        /// The affected components.
        var components: [String]?
        var states: [String: String]?
        var metadata: Incident.Metadata?

        private enum CodingKeys: String, CodingKey {
            case name, body, status, metadata
            case components = "component_ids"
            case states = "components"
        }
    }

    /// Statuspage's limit.
    private static let maxNameLength = 255
}
