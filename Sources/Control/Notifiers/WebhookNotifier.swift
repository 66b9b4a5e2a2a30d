import ProviderSettings
import Cryptography
import Domain
import HTTP
import Ports

/// Posts notifications as JSON to a URL.
///
/// With a secret, the header `Holdfast-Signature: t=SECONDS,v1=HEX` carries the HMAC-SHA-256 of `SECONDS.BODY`, so that the
/// receiver knows who sent it and when.
struct WebhookNotifier: Notifier {
    private let settings: WebhookSettings
    private let post: MessagePost
    private let time: any TimeSource

    init(settings: WebhookSettings, web: WebClient, time: any TimeSource) {
        self.settings = settings
        post = MessagePost(url: settings.url, timeout: settings.timeout, web: web)
        self.time = time
    }

    func deliver(_ notification: Notification) async throws(PortError) {
        let body = try MessagePost.json(notification)
        try await post.send(body, try headers(for: body))
    }

    private func headers(for body: [UInt8]) throws(PortError) -> [(name: String, value: String)] {
        let headers = settings.authorization.map { [(name: "authorization", value: $0)] } ?? []
        guard let secret = settings.secret else { return headers }
        let seconds = time.now.wall.wholeSeconds
        do {
            let code = try HMAC.code(of: Array("\(seconds).".utf8) + body, key: secret, using: .sha256)
            return headers + [("holdfast-signature", "t=\(seconds),v1=\(Hex.encode(code))")]
        } catch {
            throw PortError(.rejected, "the notification cannot be signed: \(error)")
        }
    }
}

/// The settings of the `webhook` notifier, from the plan's `with:`, with the secret's file already read.
struct WebhookSettings: Sendable {
    let url: WebURL
    /// The value of `Authorization`, where the receiver wants one.
    let authorization: String?
    /// Signs what is sent; `nil` sends it unsigned.
    let secret: Secret?
    /// The timeout for one delivery.
    let timeout: Duration

    /// - Parameters:
    ///   - parameters: the plan's `with:`.
    ///   - place: what they belong to, for errors.
    /// - Throws: ``PortError`` `.rejected` that names the parameter or the file.
    init(_ parameters: Parameters, of place: String) throws(PortError) {
        let parameters = try ProviderParameters(parameters, of: ChannelKind.webhook, place)
        url = try Self.url(in: parameters)
        authorization = try parameters.line(inFile: "credentials_file").map { Authorization.value(in: $0) }
        secret = try parameters.line(inFile: "secret_file").map { Secret($0) }
        timeout = try parameters.timeout(usually: MessagePost.defaultTimeout)
    }

    private static func url(in parameters: ProviderParameters) throws(PortError) -> WebURL {
        if let secret = try parameters.key(inFile: "url_file") {
            guard let url = WebURL(secret.text) else {
                throw parameters.wrong("url_file", "must name a file with an http or https URL, without a user")
            }
            return url
        }
        guard let url = try parameters.text("url").flatMap({ WebURL($0) }) else {
            throw parameters.wrong("url", "must be an http or https URL")
        }
        return url
    }
}
