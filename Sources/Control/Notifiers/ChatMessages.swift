import Domain
import HTTP

/// Discord's documentation, "Execute Webhook".
struct DiscordMessage: ChatMessage {
    private let content: String
    private let mentions: [String: [String]] = ["parse": []]
    /// `SUPPRESS_EMBEDS`, so that no link is fetched.
    private let flags: Int = 4

    private enum CodingKeys: String, CodingKey {
        case content, flags
        case mentions = "allowed_mentions"
    }

    static let kind: ChannelKind = .discord

    /// Otherwise Discord reports success for a message that it has not saved.
    static func endpoint(for url: WebURL) -> WebURL? {
        WebURL("\(url.text)\(url.text.contains("?") ? "&" : "?")wait=true")
    }

    /// At most 2,000 characters.
    init(_ notification: Notification, for _: WebURL) {
        let title: String = notification.shownTitle.shortened(to: 200).backslashing(#"\*_~`|<>[]"#)
        let link: String? = notification.link.map { "Acknowledge: <\($0)>" }
        let room: Int = 1950 - title.utf16.count - (link?.utf16.count ?? 0)
        // Only a backtick can end the block. A look-alike keeps the length.
        let body: String = notification.body(atMost: max(room, 200)).escaping(["`": "\u{2CB}"])
        let lines: [String?] = [
            "\(notification.severity.sign) **\(title)**", body.isEmpty ? nil : "```\n\(body)\n```", link,
        ]
        content = lines.compactMap(\.self).joined(separator: "\n").shortened(to: 2000)
    }
}

/// An Adaptive Card, as the webhook of a Teams workflow takes it. Unlike a `TextBlock`, a `TextRun` has no Markdown.
struct TeamsMessage: ChatMessage {
    private struct Attachment: Encodable {
        let contentType: String = "application/vnd.microsoft.card.adaptive"
        let content: Card
    }

    private struct Card: Encodable {
        let type: String = "AdaptiveCard"
        let version: String = "1.2"
        let body: [Paragraph]
        let actions: [[String: String]]
    }

    private struct Paragraph: Encodable {
        let type: String = "RichTextBlock"
        let inlines: [[String: String]]

        init(_ text: String, weight: String = "Default") {
            inlines = [["type": "TextRun", "text": text, "weight": weight]]
        }
    }

    private let type: String = "message"
    private let attachments: [Attachment]

    static let kind: ChannelKind = .teams

    /// At most 28 kB, of which each line takes about 100 bytes for itself.
    init(_ notification: Notification, for _: WebURL) {
        let title = Paragraph(
            "\(notification.severity.sign) \(notification.shownTitle.shortened(to: 300))",
            weight: "Bolder"
        )
        let lines: [Substring] = notification.body(atMost: 3000).split(separator: "\n", maxSplits: 100)
        let actions: [[String: String]] =
            notification.link.map { [["type": "Action.OpenUrl", "title": "Acknowledge", "url": $0]] } ?? []
        attachments = [Attachment(content: Card(body: [title] + lines.map { Paragraph(String($0)) }, actions: actions))]
    }
}

/// ntfy's documentation, "Publish as JSON".
struct NtfyMessage: ChatMessage {
    private let topic: String
    private let title: String
    private let message: String
    private let priority: Int
    private let click: String?

    static let kind: ChannelKind = .ntfy

    /// JSON goes to the server's root. The query may have a token.
    static func endpoint(for url: WebURL) -> WebURL? { parts(of: url).flatMap { WebURL($0.endpoint) } }

    /// A message of more than 4,096 bytes would become an attachment.
    init(_ notification: Notification, for url: WebURL) {
        topic = Self.parts(of: url)?.topic ?? ""
        title = "\(notification.severity.sign) \(notification.shownTitle.shortened(to: 200))"
        let body: String = notification.body(atMost: 1300)
        message = body.isEmpty ? title : body
        (priority, click) = (notification.severity == .page ? 5 : 3, notification.link)
    }

    private static func parts(of url: WebURL) -> (endpoint: String, topic: String)? {
        url.text.wholeMatch(of: #/([^:]+://[^?]+/)([A-Za-z0-9_-]{1,64})/?(\?.*)?/#).map {
            ("\($0.1)\($0.3 ?? "")", String($0.2))
        }
    }
}

extension Notification {
    /// The details, and the command that shows the incident.
    fileprivate func body(atMost length: Int) -> String {
        let command: String = incident.map { "holdfast incidents show \($0)" } ?? ""
        return [shownDetails(atMost: length - command.utf16.count - 1), command].filter { !$0.isEmpty }
            .joined(separator: "\n").shortened(to: length)
    }
}
