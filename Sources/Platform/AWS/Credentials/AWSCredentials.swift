import Cryptography
import Domain
import FoundationEssentials

/// The keys that sign requests to AWS, or to a service with the same API.
package struct AWSCredentials: Equatable, Sendable {
    package let accessKey: String
    package let secretKey: Secret
    /// Comes with temporary keys.
    package let sessionToken: Secret?

    package init(accessKey: String, secretKey: Secret, sessionToken: Secret? = nil) {
        self.accessKey = accessKey
        self.secretKey = secretKey
        self.sessionToken = sessionToken
    }

    /// The variables that no other program needs to see.
    package static let secretVariables = [
        "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_SECURITY_TOKEN", "AWS_CONTAINER_AUTHORIZATION_TOKEN",
    ]
}

/// Where to find credentials. They are resolved for each request, so that rotating them needs no restart.
package enum AWSCredentialSource: Hashable, Sendable {
    /// Wherever the AWS command line looks for them.
    case environment
    /// Only in a file in the format of the AWS command line.
    case file(String, profile: String)
    /// Only in that profile of the AWS command line's own files.
    case profile(String)
    /// From the settings of a backup program.
    case keys(id: String, secret: String, token: String?)
}

/// Credentials that expire.
struct TemporaryCredentials: Equatable, Sendable {
    let credentials: AWSCredentials
    /// When they expire; `nil` where that is not said.
    let end: Timestamp?

    func isValid(at now: Timestamp) -> Bool { end.map { now < $0 } ?? true }
}

extension TemporaryCredentials {
    /// Parses the credentials from an instance, a container or a program (Amazon EC2 User Guide, "Retrieve security
    /// credentials from instance metadata"; AWS SDKs and Tools Reference Guide, "Process credential provider").
    ///
    /// - Returns: `nil` for anything without credentials.
    init?(json response: [UInt8]) {
        guard let temporary = try? JSONDecoder().decode(Answer.self, from: Data(response)), temporary.version ?? 1 == 1
        else {
            return nil
        }
        let end = temporary.expiration.flatMap { Timestamp(ofAWS: $0) }
        guard end != nil || temporary.expiration == nil else { return nil }
        let credentials = AWSCredentials(
            accessKey: temporary.accessKeyId,
            secretKey: Secret(temporary.secretAccessKey),
            sessionToken: (temporary.token ?? temporary.sessionToken).map { Secret($0) }
        )
        self.init(credentials: credentials, end: end)
    }

    /// Parses an STS response (AWS Security Token Service API Reference, "Credentials").
    ///
    /// - Returns: `nil` for anything without credentials.
    init?(xml response: [UInt8]) {
        guard let temporary = XMLNode(response)?.first("Credentials"), let id = temporary["AccessKeyId"],
            let secret = temporary["SecretAccessKey"], let token = temporary["SessionToken"],
            let end = temporary["Expiration"].flatMap({ Timestamp(ofAWS: $0) })
        else { return nil }
        let credentials = AWSCredentials(accessKey: id, secretKey: Secret(secret), sessionToken: Secret(token))
        self.init(credentials: credentials, end: end)
    }

    private struct Answer: Decodable {
        var version: Int?
        var accessKeyId: String
        var secretAccessKey: String
        var token: String?
        var sessionToken: String?
        var expiration: String?

        private enum CodingKeys: String, CodingKey {
            case version = "Version"
            case accessKeyId = "AccessKeyId"
            case secretAccessKey = "SecretAccessKey"
            case token = "Token"
            case sessionToken = "SessionToken"
            case expiration = "Expiration"
        }
    }
}
