import Cryptography
import Domain
import HTTP
import Ports

/// The service that issues the credentials of roles (AWS Security Token Service API Reference, 2011-06-15).
struct TokenService: Hashable, Sendable {
    let origin: String
    let region: String

    /// - Parameters:
    ///   - region: whose endpoint is used.
    ///   - endpoint: another URL for it.
    ///   - isLegacy: the oldest regions use the service in `us-east-1`, which fails with that region.
    init(in region: String, endpoint: String? = nil, isLegacy: Bool = false) {
        let isGlobal = isLegacy && endpoint == nil && Self.firstRegions.contains(region)
        self.region = isGlobal ? "us-east-1" : region
        let usual = isGlobal ? "https://sts.amazonaws.com" : "https://sts.\(region).\(AWSRequest.domain(of: region))"
        origin = endpoint.map { $0.hasSuffix("/") ? String($0.dropLast()) : $0 } ?? usual
    }

    /// Regions in which `legacy` means the service in `us-east-1` (AWS SDKs and Tools Reference Guide, "AWS STS Regional endpoints").
    private static let firstRegions: Set = [
        "ap-northeast-1", "ap-south-1", "ap-southeast-1", "ap-southeast-2", "aws-global", "ca-central-1",
        "eu-central-1", "eu-north-1", "eu-west-1", "eu-west-2", "eu-west-3", "sa-east-1", "us-east-1", "us-east-2",
        "us-west-1", "us-west-2",
    ]

    /// Assumes a role, using other credentials.
    func fetchCredentials(
        _ role: AssumedRole,
        to holder: AWSCredentials,
        at now: Timestamp,
        over web: WebClient
    ) async throws(AWSFailure) -> TemporaryCredentials {
        let more = [("ExternalId", role.externalID), ("DurationSeconds", role.duration)]
        let request = request("AssumeRole", role, more)
        let signed: AWSRequest
        do throws(CryptographyError) {
            signed = try SignatureV4(credentials: holder, region: region, service: "sts").sign(request, at: now)
        } catch {
            throw AWSFailure(error.message, isOurs: true)
        }
        return try await send(signed, role, over: web)
    }

    /// Assumes a role, using a web identity token.
    func fetchCredentials(_ role: AssumedRole, for token: String, over web: WebClient) async throws(AWSFailure)
        -> TemporaryCredentials
    {
        let request = request("AssumeRoleWithWebIdentity", role, [("WebIdentityToken", token)])
        return try await send(request, role, over: web)
    }

    private func request(_ action: String, _ role: AssumedRole, _ more: [(String, String?)]) -> AWSRequest {
        let own: [(String, String?)] = [
            ("Action", action), ("Version", "2011-06-15"), ("RoleArn", role.arn), ("RoleSessionName", role.sessionName),
        ]
        let pairs = (own + more).compactMap { name, value in value.map { AWSRequest.Pair(name, $0) } }
        return AWSRequest(form: pairs, to: origin)
    }

    private func send(
        _ request: AWSRequest,
        _ role: AssumedRole,
        over web: WebClient
    ) async throws(AWSFailure) -> TemporaryCredentials {
        let webRequest = WebClient.Request(
            .POST,
            url: request.url,
            headers: request.headers.map { ($0.name, $0.value) },
            body: request.body,
            maxBodySize: 65_536,
            usesProxy: true
        )
        let response: WebResponse
        do throws(WebFailure) { response = try await web.ask(webRequest, within: Self.timeout) } catch {
            throw failure(of: role, error.message, isTransient: true)
        }
        guard response.status == 200 else {
            let error = XMLNode(response.body)?.first("Error")
            let (status, message) = (response.status ?? 0, error?["Message"].map { ": \($0.prefix(200))" } ?? "")
            let isTransient =
                status >= 500 || status == 429 || ["Throttling", "IDPCommunicationError"].contains(error?["Code"])
            throw failure(of: role, "\(error?["Code"] ?? "status \(status)")\(message)", isTransient: isTransient)
        }
        guard let temporary = TemporaryCredentials(xml: response.body) else {
            throw failure(of: role, "the answer has no credentials", isTransient: false)
        }
        return temporary
    }

    private func failure(of role: AssumedRole, _ reason: String, isTransient: Bool) -> AWSFailure {
        AWSFailure("\(origin) does not grant the role \(role.arn): \(reason)", isOurs: true, isTransient: isTransient)
    }

    private static let timeout = Duration.seconds(5)
}

/// A token that another program renews in a file.
enum TokenFile {
    /// - Throws: why it cannot be read.
    static func read(_ path: String) async throws(AWSFailure) -> String {
        do throws(CryptographyError) {
            let bytes = try await DedicatedThread.run { () throws(CryptographyError) in try PEMFile.read(path) }
            return String(decoding: bytes, as: UTF8.self).filter { !$0.isNewline }
        } catch {
            throw AWSFailure(error.message, isOurs: true)
        }
    }
}
