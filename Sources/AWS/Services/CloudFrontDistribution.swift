/// A distribution of Amazon CloudFront (API Reference, 2020-05-31).
package struct CloudFrontDistribution: Hashable, Sendable {
    /// The region whose name is in signatures: one for all distributions.
    package static let region = "us-east-1"

    package let id: String
    private let origin: String

    /// - Parameters:
    ///   - id: such as `EDFDVBD6EXAMPLE`.
    ///   - endpoint: another URL of the service; `nil` for AWS itself.
    package init(_ id: String, endpoint: String? = nil) {
        self.id = id
        origin = endpoint ?? "https://cloudfront.amazonaws.com"
    }

    package var reading: AWSRequest { AWSRequest(origin: origin, path: place) }

    package struct State: Hashable, Sendable {
        package var isEnabled: Bool
        /// Every edge location has its present settings.
        package var isDeployed: Bool
        /// The names that it answers to besides its own.
        package var aliases: [String]
    }

    /// Reads the answer to ``reading``.
    ///
    /// - Throws: where it is something else.
    package func state(in answer: [UInt8]) throws(AWSFailure) -> State {
        guard let node = XMLNode(answer)?.first("Distribution"), let settings = node.first("DistributionConfig") else {
            throw AWSFailure("the answer is not one of CloudFront", isOurs: true)
        }
        return State(
            isEnabled: settings["Enabled"]?.lowercased() == "true",
            isDeployed: node["Status"]?.lowercased() == "deployed",
            aliases: settings.first("Aliases")?.first("Items")?.texts("CNAME") ?? []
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

    /// Drops copies of these paths.
    ///
    /// - Parameters:
    ///   - paths: such as `/img/*`.
    ///   - reference: the same again makes no second invalidation.
    /// - Returns: the request, to be signed.
    package func invalidating(_ paths: [String], reference: String) -> AWSRequest {
        let items = paths.map { "<Path>\(XMLNode.escape($0))</Path>" }.joined()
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

    package func reading(invalidation id: String) -> AWSRequest {
        AWSRequest(origin: origin, path: "\(place)/invalidation/\(id)")
    }

    /// The invalidation that an answer is about.
    ///
    /// - Throws: where the answer is something else.
    package func invalidation(in answer: [UInt8]) throws(AWSFailure) -> Invalidation {
        guard let node = XMLNode(answer)?.first("Invalidation"), let id = node["Id"] else {
            throw AWSFailure("the answer is not one of CloudFront", isOurs: true)
        }
        return Invalidation(id: id, isCompleted: node["Status"]?.lowercased() == "completed")
    }

    /// Reads a refusal.
    package func refusal(status: Int, _ answer: [UInt8]) -> AWSFailure {
        guard XMLNode(answer)?.first("Error")?["Code"] != "NoSuchDistribution" else {
            return AWSFailure("there is no distribution \(id): correct it in agent.yaml")
        }
        let rights = "the rights for CloudFront (guide, aws.md)"
        return AWSFailure(xml: answer, status: status, needing: rights)
    }

    private var place: String { "/2020-05-31/distribution/\(id)" }
}
