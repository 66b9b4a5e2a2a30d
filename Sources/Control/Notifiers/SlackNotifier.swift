import ProviderSettings
import Domain
import HTTP
import Ports

/// Posts to a channel of Slack, by an incoming webhook.
struct SlackNotifier: Notifier {
    private let post: MessagePost

    /// - Throws: ``PortError`` `.rejected` that names the parameter or the file.
    init(_ parameters: Parameters, of place: String, over web: WebClient) throws(PortError) {
        let parameters = try ProviderParameters(parameters, of: ChannelKind.slack, place)
        guard let address = try parameters.key(inFile: "url_file") else {
            throw parameters.wrong("url_file", "is missing")
        }
        guard let url = WebURL(address.text) else {
            throw parameters.wrong("url_file", "must have the webhook's URL in it: https://hooks.slack.com/services/…")
        }
        post = MessagePost(url: url, timeout: try parameters.timeout(usually: MessagePost.defaultTimeout), web: web)
    }

    func deliver(_ notification: Notification) async throws(PortError) {
        try await post.send(try MessagePost.json(SlackText(notification)))
    }
}

/// A notification as blocks of plain text, in which nothing is markup.
struct SlackText: Encodable {
    struct Block: Encodable {
        struct Text: Encodable {
            var type = "plain_text"
            let text: String
        }

        let type: String
        let text: Text
    }

    /// For notifications, which show no blocks.
    let text: String
    let blocks: [Block]
    /// A title may quote a log, whose links Slack must neither fetch nor preview.
    private let isMarkup: Bool = false
    private let unfurlsLinks: Bool = false
    private let unfurlsMedia: Bool = false

    private enum CodingKeys: String, CodingKey {
        case text, blocks
        case isMarkup = "mrkdwn"
        case unfurlsLinks = "unfurl_links"
        case unfurlsMedia = "unfurl_media"
    }

    init(_ notification: Notification) {
        let title = "\(notification.severity.sign) \(notification.shownTitle)"
        text = title.escapedForMarkup
        let incident = notification.incident.map { "holdfast incidents show \($0)" }
        let longTitle: String =
            title.utf16.count > Self.maxHeaderLength ? title.shortened(to: Self.maxTextLength / 3) : ""
        let details = notification.shownDetails(atMost: Self.maxTextLength - 100 - longTitle.utf16.count)
        let lines = [longTitle, details, incident ?? ""]
        let body = lines.filter { !$0.isEmpty }.joined(separator: "\n").shortened(to: Self.maxTextLength)
        blocks =
            [Block(type: "header", text: .init(text: title.shortened(to: Self.maxHeaderLength)))]
            + (body.isEmpty ? [] : [Block(type: "section", text: .init(text: body))])
            + (notification.link.map {
                [Block(type: "section", text: .init(type: "mrkdwn", text: "<\($0)|Acknowledge>"))]
            } ?? [])
    }

    // Slack's limits.
    private static let maxHeaderLength = 150
    private static let maxTextLength = 3000
}
