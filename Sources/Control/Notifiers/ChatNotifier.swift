import Domain
import HTTP
import Ports
import ProviderSettings

/// A notification in the format of one service. Its text may quote users' data, so none of it is markup.
protocol ChatMessage: Encodable {
    static var kind: ChannelKind { get }

    /// Where messages for the configured URL are posted; `nil` if it is not one of this service.
    static func endpoint(for url: WebURL) -> WebURL?

    init(_ notification: Notification, for url: WebURL)
}

extension ChatMessage {
    static func endpoint(for url: WebURL) -> WebURL? { url }
}

/// Posts one message for each notification to a secret URL.
struct ChatNotifier<Message: ChatMessage>: Notifier {
    private let url: WebURL
    private let post: MessagePost
    private let authorization: String?

    init(_ parameters: Parameters, of place: String, over web: WebClient) throws(PortError) {
        let parameters = try ProviderParameters(parameters, of: Message.kind, place)
        guard let url = try parameters.key(inFile: "url_file").flatMap({ WebURL($0.text) }),
            let endpoint = Message.endpoint(for: url)
        else { throw parameters.wrong("url_file", "must name a file with the whole URL of the webhook or topic") }
        self.url = url
        post = MessagePost(
            url: endpoint,
            timeout: try parameters.timeout(usually: MessagePost.defaultTimeout),
            web: web
        )
        authorization = try parameters.line(inFile: "credentials_file").map { Authorization.value(in: $0) }
    }

    func deliver(_ notification: Notification) async throws(PortError) {
        let headers: [(name: String, value: String)] = authorization.map { [("authorization", $0)] } ?? []
        try await post.send(try MessagePost.json(Message(notification, for: url)), headers)
    }
}
