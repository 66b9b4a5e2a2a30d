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
        /// Then it cannot have aliases.
        package var hasDefaultCertificate: Bool {
            settings.first("CloudFrontDefaultCertificate")?.content.lowercased() == "true"
        }
        /// The domain name and path of each origin.
        package var origins: Set<String> {
            Set(items("Origins").map { ($0["DomainName"] ?? "") + ($0["OriginPath"] ?? "") })
        }
        fileprivate let settings: XMLNode

        /// Why requests to one of these origins would not fail over to the other; `nil` if they would.
        package func failoverDefect(between domains: Set<String>) -> String? {
            let names: String = domains.sorted().joined(separator: " and ")
            var isUsed: Bool = false
            for behavior in settings.all("DefaultCacheBehavior") + items("CacheBehaviors") {
                let target: String? = behavior["TargetOriginId"]
                let group: XMLNode? = items("OriginGroups").first { $0["Id"] == target }
                let ids: [String?] =
                    group?.first("Members")?.first("Items")?.children.map { $0["OriginId"] } ?? [target]
                let used: [String] = items("Origins").filter { ids.contains($0["Id"]) }.compactMap {
                    $0["DomainName"]?.lowercased()
                }
                guard !domains.isDisjoint(with: used) else { continue }
                isUsed = true
                guard let group, domains.isSubset(of: used) else {
                    return
                        "does not fail over for the path \(behavior["PathPattern"] ?? "*"): route it to an origin group of \(names)"
                }
                let codes: [String] = group.first("StatusCodes")?.first("Items")?.texts("StatusCode") ?? []
                let missing: [String] = ["500", "502", "503", "504"].filter { !codes.contains($0) }
                guard missing.isEmpty else {
                    return
                        "does not fail over on \(missing.joined(separator: ", ")): add that to the origin group's criteria"
                }
            }
            return isUsed ? nil : "uses none of \(names): correct origin_group, or route it to such an origin group"
        }

        private func items(_ list: String) -> [XMLNode] { settings.all(list).first?.all("Items").first?.children ?? [] }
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
            name: node["DomainName"] ?? "",
            settings: settings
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
        let rights = "the rights for CloudFront (guide, integrations/aws.md)"
        return AWSFailure(xml: response, status: status, needing: rights)
    }

    private var place: String { "/2020-05-31/distribution/\(id)" }
}
