import Cryptography

/// A distribution of Amazon CloudFront (API Reference, 2020-05-31).
package struct CloudFrontDistribution: Hashable, Sendable {
    package let id: String
    /// The region whose name is in signatures: one for all distributions of a partition.
    package let region: String
    private let origin: String

    /// - Parameters:
    ///   - id: such as `EDFDVBD6EXAMPLE`.
    ///   - region: any of its partition, such as one in China.
    ///   - endpoint: another URL of the service; `nil` for AWS itself.
    package init(_ id: String, near region: String, endpoint: String? = nil) {
        let place = Self.places.first { region.hasPrefix($0.prefix) }
        self.id = id
        self.region = place?.region ?? "us-east-1"
        origin = endpoint ?? "https://\(place?.host ?? "cloudfront.amazonaws.com")"
    }

    private static let places = [
        (prefix: "cn-", region: "cn-northwest-1", host: "cloudfront.cn-northwest-1.amazonaws.com.cn"),
        (prefix: "us-gov-", region: "us-gov-west-1", host: "cloudfront.amazonaws.com"),
        (prefix: "eusc-", region: "eusc-de-east-1", host: "cloudfront.amazonaws.eu"),
    ]

    package var reading: AWSRequest { AWSRequest(origin: origin, path: place) }

    package struct State: Hashable, Sendable {
        package var isEnabled: Bool
        /// Every edge location has its current settings.
        package var isDeployed: Bool
        /// The names that it answers to besides its own.
        package var aliases: [String]
        /// Its own name, such as `d111111abcdef8.cloudfront.net`.
        package var name: String
    }

    /// Reads the response to ``reading``.
    ///
    /// - Throws: if it is something else.
    package func state(in response: [UInt8]) throws(AWSFailure) -> State {
        guard let node = XMLNode(response)?.first("Distribution"), let settings = node.first("DistributionConfig")
        else {
            throw AWSFailure("the answer is not one of CloudFront", isOurs: true)
        }
        return State(
            isEnabled: settings["Enabled"]?.lowercased() == "true",
            isDeployed: node["Status"]?.lowercased() == "deployed",
            aliases: settings.first("Aliases")?.first("Items")?.texts("CNAME") ?? [],
            name: node["DomainName"] ?? ""
        )
    }

    /// Takes a name over from whichever distribution has it.
    package func takingOver(alias: String) -> AWSRequest {
        AWSRequest(.put, origin: origin, path: "\(place)/associate-alias", query: [AWSRequest.Pair("Alias", alias)])
    }

    package struct Invalidation: Hashable, Sendable {
        package var id: String
        /// Every edge location has dropped the paths.
        package var isCompleted: Bool
    }

    /// Invalidates cached copies of these paths.
    ///
    /// - Parameters:
    ///   - paths: such as `/img/*`.
    ///   - reference: an idempotency key.
    /// - Returns: the request, to be signed.
    package func invalidating(_ paths: [String], reference: String) -> AWSRequest {
        let items = paths.map { "<Path>\(XMLNode.escape(Self.asInURL($0)))</Path>" }.joined()
        let list = "<Paths><Quantity>\(paths.count)</Quantity><Items>\(items)</Items></Paths>"
        let batch = "\(list)<CallerReference>\(XMLNode.escape(reference))</CallerReference>"
        let space = "http://cloudfront.amazonaws.com/doc/2020-05-31/"
        return AWSRequest(
            .post,
            origin: origin,
            path: "\(place)/invalidation",
            headers: [AWSRequest.Pair("content-type", "text/xml")],
            body: Array("<InvalidationBatch xmlns=\"\(space)\">\(batch)</InvalidationBatch>".utf8)
        )
    }

    /// CloudFront refuses what a URL cannot hold. What is encoded already stays as it is.
    private static func asInURL(_ path: String) -> String {
        let unsafe = /[^!#-;=?-\[\]_a-z~]|%(?![0-9A-Fa-f]{2})/.matchingSemantics(.unicodeScalar)
        return path.replacing(unsafe) { PercentEncoding.encode(String($0.output)) }
    }

    package func reading(invalidation id: String) -> AWSRequest {
        AWSRequest(origin: origin, path: "\(place)/invalidation/\(id)")
    }

    /// The invalidation that a response is about.
    ///
    /// - Throws: if the response is something else.
    package func invalidation(in response: [UInt8]) throws(AWSFailure) -> Invalidation {
        guard let node = XMLNode(response)?.first("Invalidation"), let id = node["Id"] else {
            throw AWSFailure("the answer is not one of CloudFront", isOurs: true)
        }
        return Invalidation(id: id, isCompleted: node["Status"]?.lowercased() == "completed")
    }

    /// Parses an error response.
    package func refusal(status: Int, _ response: [UInt8]) -> AWSFailure {
        guard XMLNode(response)?.first("Error")?["Code"] != "NoSuchDistribution" else {
            return AWSFailure("there is no distribution \(id): correct it in agent.yaml")
        }
        let rights = "the rights for CloudFront (guide, aws.md)"
        return AWSFailure(xml: response, status: status, needing: rights)
    }

    private var place: String { "/2020-05-31/distribution/\(id)" }
}
