import ProviderSettings
import Cryptography
import Domain
import HTTP
import Ports

/// Posts publicly from a Mastodon account. Drills post nothing.
struct MastodonNotifier: Notifier {
    private let statuses: MessagePost
    private let account: MessagePost
    private let token: Secret

    /// - Throws: ``PortError`` `.rejected` that names the parameter or the file.
    init(_ parameters: Parameters, of place: String, over web: WebClient) throws(PortError) {
        let parameters = try ProviderParameters(parameters, of: ChannelKind.mastodon, place)
        guard let token = try parameters.key(inFile: "token_file") else {
            throw parameters.wrong("token_file", "is missing")
        }
        let origin = try parameters.origin("url") ?? ""
        guard let url = WebURL("\(origin)/api/v1/statuses"),
            let own = WebURL("\(origin)/api/v1/accounts/verify_credentials")
        else { throw parameters.wrong("url", "must be the server's URL, such as https://mastodon.social") }
        self.token = token
        let timeout = try parameters.timeout(usually: MessagePost.defaultTimeout)
        statuses = MessagePost(url: url, timeout: timeout, web: web)
        account = MessagePost(url: own, timeout: timeout, web: web)
    }

    func deliver(_ notification: Notification) async throws(PortError) {
        let headers = [(name: "authorization", value: "Bearer \(token.text)")]
        guard !notification.drill, notification.severity != .page else {
            // A write-only token is valid, but may not read its account.
            try await account.send([], headers, by: .GET, accepting: 403)
            return
        }
        let text = ([notification.title] + notification.details).joined(separator: "\n")
        // The idempotency key prevents a duplicate post if the first response was lost.
        let key = (name: "idempotency-key", value: notification.deduplicationKey)
        try await statuses.send(try MessagePost.json(["status": text.shortened(to: Self.maxLength)]), headers + [key])
    }

    /// Some servers allow more.
    private static let maxLength = 500
}
