import Cryptography
import Domain
import FoundationEssentials
import HTTP
import Ports
import ProviderSettings

/// Notifies PagerDuty (Events API v2). Pages trigger and resolve alerts; notes become change events, which page no one.
struct PagerDutyNotifier: Notifier {
    private let routingKey: Secret
    private let alerts: MessagePost
    private let changes: MessagePost

    /// - Throws: ``PortError`` `.rejected` that names the parameter or the file.
    init(_ parameters: Parameters, of place: String, over web: WebClient) throws(PortError) {
        let parameters = try ProviderParameters(parameters, of: ChannelKind.pagerDuty, place)
        guard let key = try parameters.key(inFile: "key_file") else {
            throw parameters.wrong("key_file", "is missing")
        }
        routingKey = key
        let timeout = try parameters.timeout(usually: MessagePost.defaultTimeout)
        let origin = try parameters.origin("url") ?? Self.defaultOrigin
        func post(_ path: String) throws(PortError) -> MessagePost {
            guard let url = WebURL(origin + path) else {
                throw parameters.wrong("url", "must be an http or https URL")
            }
            return MessagePost(url: url, timeout: timeout, web: web)
        }
        (alerts, changes) = (try post("/v2/enqueue"), try post("/v2/change/enqueue"))
    }

    func deliver(_ notification: Domain.Notification) async throws(PortError) {
        var event = Event(routingKey: routingKey.text)
        switch notification.severity {
        case .page:
            (event.action, event.payload) = ("trigger", Payload(notification, severity: "critical"))
            event.links = notification.link.map { [Event.Link(href: $0, text: "Acknowledge in Holdfast")] }
        case .resolved: event.action = "resolve"
        case .acknowledged: event.action = "acknowledge"
        case .note:
            event.payload = Payload(notification)
            try await changes.send(try MessagePost.json(event))
            return
        }
        event.key = Self.key(of: notification.deduplicationKey)
        try await alerts.send(try MessagePost.json(event))
    }

    private struct Event: Encodable {
        struct Link: Encodable {
            let href: String
            let text: String
        }

        let routingKey: String
        var action: String?
        var key: String?
        var payload: Payload?
        var links: [Link]?

        private enum CodingKeys: String, CodingKey {
            case routingKey = "routing_key"
            case action = "event_action"
            case key = "dedup_key"
            case payload, links
        }
    }

    private struct Payload: Encodable {
        struct Details: Encodable {
            let reasons: String
            let incident: IncidentID?
            let drill: Bool
        }

        let summary: String
        let source = "holdfast"
        /// Change events have none, and no component.
        let severity: String?
        let timestamp: Timestamp
        let component: ApplicationID?
        let details: Details

        init(_ notification: Domain.Notification, severity: String? = nil) {
            summary = notification.shownTitle.shortened(to: PagerDutyNotifier.maxSummaryLength)
            self.severity = severity
            timestamp = notification.at
            component = severity == nil ? nil : notification.application
            details = Details(
                reasons: notification.shownDetails(atMost: PagerDutyNotifier.maxDetailsLength),
                incident: notification.incident,
                drill: notification.drill
            )
        }

        private enum CodingKeys: String, CodingKey {
            case summary, source, severity, timestamp, component
            case details = "custom_details"
        }
    }

    static let defaultOrigin = "https://events.pagerduty.com"

    /// The deduplication key of a page.
    static func key(of page: String) -> String { String(page.prefix(maxKeyLength)) }

    // PagerDuty's limits.
    private static let maxKeyLength = 255
    private static let maxSummaryLength = 1024
    /// A whole event may have 512 KB.
    private static let maxDetailsLength = 100_000
}

/// Reads from PagerDuty (REST API v2) who has acknowledged a page.
struct PagerDutyAcknowledgements: AcknowledgementReader {
    private let token: Secret
    private let incidents: MessagePost

    /// - Throws: ``PortError`` `.rejected` that names the parameter or the file.
    init(_ parameters: Parameters, of place: String, over web: WebClient) throws(PortError) {
        let parameters = try ProviderParameters(parameters, of: ChannelKind.pagerDuty, place)
        guard let token = try parameters.key(inFile: "token_file") else {
            throw parameters.wrong("token_file", "is missing")
        }
        self.token = token
        // The same region of the service as for its events: events.eu.pagerduty.com and api.eu.pagerduty.com.
        let events = try parameters.origin("url") ?? PagerDutyNotifier.defaultOrigin
        guard let url = WebURL(events.replacing("://events.", with: "://api.") + "/incidents") else {
            throw parameters.wrong("url", "must be an http or https URL")
        }
        let timeout = try parameters.timeout(usually: MessagePost.defaultTimeout)
        incidents = MessagePost(url: url, timeout: timeout, web: web, matter: "the query for acknowledgements")
    }

    func acknowledgements(of page: String) async throws(PortError) -> [Acknowledgement] {
        let key = PercentEncoding.encode(PagerDutyNotifier.key(of: page))
        var question = incidents
        guard let url = WebURL("\(incidents.url.text)?incident_key=\(key)&statuses%5B%5D=acknowledged&time_zone=UTC")
        else { throw PortError(.rejected, "\(incidents.url.origin) is no address") }
        question.url = url
        let headers = [
            (name: "accept", value: "application/vnd.pagerduty+json;version=2"),
            (name: "authorization", value: "Token token=\(token.text)"),
        ]
        let body = try await question.send([], headers, by: .GET, maxResponseSize: Self.maxResponseSize)
        let decoder = JSONDecoder()
        decoder.dateDecodingStrategy = .iso8601
        guard let response = try? decoder.decode(Answer.self, from: Data(body)) else {
            throw PortError(.rejected, "\(incidents.url.origin) does not answer as PagerDuty does")
        }
        return response.incidents.flatMap(\.acknowledgements).filter(\.acknowledger.isUser)
            .map { entry in
                let time = Timestamp(milliseconds: Int64(entry.at.timeIntervalSince1970) * 1000)
                return Acknowledgement(by: entry.acknowledger.name, at: time)
            }.sorted { $0.at < $1.at }
    }

    private struct Answer: Decodable {
        struct Incident: Decodable {
            let acknowledgements: [Entry]
        }

        struct Entry: Decodable {
            let at: Date
            let acknowledger: Acknowledger
        }

        struct Acknowledger: Decodable {
            let id: String
            let type: String
            /// The name; `null` is allowed.
            let summary: String?

            /// Acknowledgements that Holdfast sends after an operator's command are attributed to the service.
            var isUser: Bool { type.hasPrefix("user") }

            var name: OperatorName { summary.flatMap { OperatorName(unverified: $0) } ?? OperatorName(id) }
        }

        let incidents: [Incident]
    }

    /// A page of 25 incidents, each with all that PagerDuty knows of it.
    private static let maxResponseSize = 1 << 20
}
