import AWS
import Cryptography
import Domain
import HTTP
import Ports

/// The objects of a repository in S3, or in a store with the same API.
package struct RepositoryBucket: Sendable {
    private let name: String
    private let region: String
    private let endpoint: String?
    private let credentials: AWSCredentialSource
    private let trustFile: String?
    /// Empty, or with a slash at its end.
    let prefix: String
    /// Below ``prefix``, the folders (with a slash) and the objects that belong to it. The bucket may hold other data.
    /// Every repository has the first.
    let parts: [String]
    /// Whether the database server adds objects between backups.
    let isContinuous: Bool

    /// `endpoint` has scheme, host and port. For AWS itself, the region decides.
    package init(
        _ name: String,
        at endpoint: String,
        in region: String?,
        path: String,
        parts: [String],
        isContinuous: Bool,
        credentials: AWSCredentialSource,
        trustFile: String?
    ) {
        let named: Substring? = endpoint.firstMatch(of: #/[.-]([a-z]{2}(?:-[a-z]+)+-\d+)\./#)?.1
        self.name = name
        self.region = region ?? named.map(String.init) ?? "us-east-1"
        self.endpoint = endpoint.contains(#///s3([.-][a-z0-9-]+)?\.amazonaws\.com$/#) ? nil : endpoint
        prefix = path.split(separator: "/").map { "\($0)/" }.joined()
        (self.parts, self.isContinuous, self.credentials, self.trustFile) = (
            parts, isContinuous, credentials, trustFile
        )
    }

    /// A restic repository; `nil` for a location of another kind. `variables` are those that restic has.
    package init?(_ location: String, variables all: [String: String]) {
        guard let match = location.wholeMatch(of: #/s3:(?://|(https?)://)?([^/@]+)/([^/]+)(.*)/#) else { return nil }
        let variables: [String: String] = all.filter { !$0.value.isEmpty }
        var credentials: AWSCredentialSource = .environment
        if let id = variables["AWS_ACCESS_KEY_ID"], let secret = variables["AWS_SECRET_ACCESS_KEY"] {
            credentials = .keys(id: id, secret: secret, token: variables["AWS_SESSION_TOKEN"])
        } else if let file = variables["AWS_SHARED_CREDENTIALS_FILE"] {
            credentials = .file(file, profile: variables["AWS_PROFILE"] ?? "default")
        } else if let profile = variables["AWS_PROFILE"] {
            credentials = .profile(profile)
        }
        // With a scheme, restic reads it as a URL.
        let path: String =
            match.1 == nil
            ? String(match.4) : PercentEncoding.decode(String(match.4.prefix { !"?#".contains($0) })) ?? ""
        self.init(
            String(match.3),
            at: "\(match.1 ?? "https")://\(match.2)",
            in: variables["AWS_DEFAULT_REGION"],
            path: path,
            parts: ["config", "keys/", "data/", "index/", "snapshots/"],
            isContinuous: false,
            credentials: credentials,
            trustFile: variables.resticTrustFile
        )
    }

    /// Sends a first request, and follows the bucket to its region, as restic does.
    func connect(needing rights: String, asking request: (S3Bucket) -> AWSRequest) async
        -> (client: ContentClient, response: Result<[UInt8], AWSFailure>)
    {
        func attempt(in region: String) async -> (ContentClient, Result<[UInt8], AWSFailure>) {
            let aws = AWSClient("s3", in: region, credentials, trustFile: trustFile, over: WebClient())
            let client = ContentClient(S3Bucket(name, region: region, endpoint: endpoint), by: aws, needing: rights)
            do throws(AWSFailure) {
                return (client, .success(try await client.askBriefly(request(client.bucket)).body))
            } catch {
                return (client, .failure(error))
            }
        }
        let first: (ContentClient, Result<[UInt8], AWSFailure>) = await attempt(in: region)
        guard case .failure(let failure) = first.1, let actual = failure.region else { return first }
        return await attempt(in: actual)
    }

    /// Whether a key that begins with one of the ``parts`` belongs to it.
    func isOwn(_ key: String, in part: String) -> Bool { part.hasSuffix("/") || key == prefix + part }
}

extension ContentClient {
    /// Works on several elements at once, and starts no more after a failure.
    func forEach<Element: Sendable>(
        _ elements: [Element],
        _ work: @escaping @Sendable (Element) async throws(AWSFailure) -> Void
    ) async throws(AWSFailure) {
        let failure: AWSFailure? = await withTaskGroup(of: AWSFailure?.self) { group in
            for (index, element) in elements.enumerated() {
                if index >= 32, case let failure?? = await group.next() { return failure }
                group.addTask {
                    do throws(AWSFailure) { try await work(element) } catch { return error }
                    return nil
                }
            }
            for await case let failure? in group { return failure }
            return nil
        }
        if let failure { throw failure }
    }
}
