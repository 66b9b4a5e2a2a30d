import Cryptography
import Domain
import HTTP

/// The role of this EC2 instance, with the credentials that its metadata service provides (Amazon EC2 User Guide, "Use
/// the Instance Metadata Service", version 2).
struct InstanceRole: Sendable {
    let service: String
    let web: WebClient

    /// - Throws: if the host is not such an instance, or has no role.
    func fetchCredentials() async throws(AWSFailure) -> TemporaryCredentials {
        do throws(AWSFailure) { return try await credentials() } catch {
            throw Self.failure(error.message, isTransient: error.isTransient)
        }
    }

    /// Why there are no credentials at all, since this is the last source that is tried.
    static func failure(_ reason: String, isTransient: Bool = false) -> AWSFailure {
        let remedy =
            "name a credentials_file, set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the instance a role"
        return AWSFailure("there are no credentials: \(remedy) (\(reason))", isOurs: true, isTransient: isTransient)
    }

    private func credentials() async throws(AWSFailure) -> TemporaryCredentials {
        let token = try await ask("api/token", .PUT, ["x-aws-ec2-metadata-token-ttl-seconds": "60"])
        let proof = ["x-aws-ec2-metadata-token": String(decoding: token, as: UTF8.self)]
        let roles = "meta-data/iam/security-credentials/"
        let role = String(decoding: try await ask(roles, .GET, proof), as: UTF8.self)
        guard let temporary = TemporaryCredentials(json: try await ask(roles + role, .GET, proof)) else {
            throw AWSFailure("\(service) provides no credentials of the role \(role.prefix(100))")
        }
        return temporary
    }

    private func ask(
        _ path: String,
        _ method: WebClient.Request.Method,
        _ headers: [String: String]
    ) async throws(AWSFailure) -> [UInt8] {
        let request = WebClient.Request(
            method,
            url: "\(service)/latest/\(path)",
            headers: headers.map { ($0.key, $0.value) },
            maxBodySize: WebClient.maxCredentialsSize
        )
        return try await web.fetchBody(request, for: path, of: service, within: Self.timeout)
    }

    /// The service is on the host itself; elsewhere the address does not answer.
    private static let timeout = Duration.seconds(1)
}

/// The credentials that a container's host provides (AWS SDKs and Tools Reference Guide, "Container credential provider").
struct ContainerService: Equatable, Sendable {
    enum Authorization: Equatable, Sendable {
        case none
        case text(Secret)
        /// It is read again for each request.
        case file(String)
    }

    let url: String
    let authorization: Authorization

    static let relativeVariable = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"
    static let fullVariable = "AWS_CONTAINER_CREDENTIALS_FULL_URI"
    static let defaultOrigin = "http://169.254.170.2"

    /// Whether the credentials are encrypted on their way, or stay on this host.
    static func isAllowed(_ url: String) -> Bool {
        guard let address = WebAddress(url) else { return false }
        return address.isEncrypted || ownHosts.contains(address.host) || address.host.hasPrefix("127.")
    }

    private static let ownHosts = ["localhost", "::1", "169.254.170.2", "169.254.170.23", "fd00:ec2::23"]

    func fetchCredentials(over web: WebClient) async throws(AWSFailure) -> TemporaryCredentials {
        var headers: [(name: String, value: String)] = []
        switch authorization {
        case .none: break
        case .text(let token): headers = [("authorization", token.text)]
        case .file(let path): headers = [("authorization", try await TokenFile.read(path))]
        }
        let request = WebClient.Request(url: url, headers: headers, maxBodySize: WebClient.maxCredentialsSize)
        let response = try await web.fetchBody(request, for: "credentials", of: url, within: .seconds(2))
        guard let temporary = TemporaryCredentials(json: response) else {
            throw AWSFailure("\(url) provides no credentials", isOurs: true)
        }
        return temporary
    }
}

extension WebClient {
    fileprivate static let maxCredentialsSize = 65_536

    /// The body of a response with status 200.
    fileprivate func fetchBody(
        _ request: Request,
        for what: String,
        of service: String,
        within timeout: Duration
    ) async throws(AWSFailure) -> [UInt8] {
        let response: WebResponse
        do throws(WebFailure) { response = try await ask(request, within: timeout) } catch {
            throw AWSFailure("\(service): \(error.message)", isOurs: true, isTransient: true)
        }
        let status = response.status ?? 0
        guard status == 200 else {
            let isTransient = status >= 500 || status == 429
            throw AWSFailure("\(service): status \(status) for \(what)", isOurs: true, isTransient: isTransient)
        }
        return response.body
    }
}
