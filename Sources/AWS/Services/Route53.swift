import FoundationEssentials

/// The requests to Amazon Route 53 (API Reference, 2013-04-01).
package struct Route53: Hashable, Sendable {
    /// The region whose name is in signatures, and which carries out the changes.
    package let region: String
    private let origin: String

    /// - Parameters:
    ///   - region: one of the group of regions that shares the service, such as any in China.
    ///   - endpoint: another URL for it; `nil` for AWS itself.
    package init(for region: String, endpoint: String? = nil) {
        let (own, host) = Self.places.first { region.hasPrefix($0.prefix) }.map { ($0.region, $0.host) } ?? Self.usual
        self.region = own
        origin = endpoint ?? "https://\(host)"
    }

    private static let usual = ("us-east-1", "route53.amazonaws.com")
    private static let places = [
        (prefix: "cn-", region: "cn-northwest-1", host: "route53.amazonaws.com.cn"),
        (prefix: "us-gov-", region: "us-gov-west-1", host: "route53.us-gov.amazonaws.com"),
        (prefix: "eusc-", region: "eusc-de-east-1", host: "route53.amazonaws.eu"),
    ]

    /// What a user needs to be allowed.
    package static let rights =
        "route53:ListHostedZonesByName, GetHostedZone, ListResourceRecordSets, ChangeResourceRecordSets and GetChange"

    // MARK: Zones

    package struct Zone: Hashable, Sendable {
        package let id: String
        /// With the final dot.
        package let name: String
        package let isPrivate: Bool

        fileprivate init?(_ node: XMLNode) {
            guard let id = node["Id"]?.split(separator: "/").last, let name = node["Name"] else { return nil }
            self.id = String(id)
            self.name = name
            isPrivate = node.all("Config").first?["PrivateZone"] == "true"
        }
    }

    /// Lists zones in the order of their names, beginning with this one.
    package func zones(from name: String) -> AWSRequest {
        request("/hostedzonesbyname", [("dnsname", name), ("maxitems", "100")])
    }

    package func zone(_ id: String) -> AWSRequest { request("/hostedzone/\(id)") }

    /// The zones of either answer; `nil` for anything else.
    package static func zones(in answer: [UInt8]) -> [Zone]? {
        guard let answer = XMLNode(answer) else { return nil }
        let nodes = answer.all("HostedZone") + answer.all("HostedZones").flatMap { $0.all("HostedZone") }
        let zones = nodes.compactMap { Zone($0) }
        return zones.count == nodes.count ? zones : nil
    }

    // MARK: Record sets

    /// Lists record sets in the order of their names from the right, beginning with this position.
    package func recordSets(in zone: String, from position: RecordSetPage.Position) -> AWSRequest {
        let query = [("name", position.name), ("type", position.type), ("identifier", position.identifier)]
        let given = query.compactMap { name, value in value.map { (name, $0) } }
        return request("/hostedzone/\(zone)/rrset", given + [("maxitems", "100")])
    }

    /// Deletes and creates record sets, all or none. A set that is not exactly as it is to be deleted refuses it, and so does one
    /// that is there already.
    package func change(in zone: String, deleting old: [RecordSet], creating new: [RecordSet]) -> AWSRequest {
        let changes =
            old.map { "<Change><Action>DELETE</Action>\($0.xml)</Change>" }
            + new.map { "<Change><Action>CREATE</Action>\($0.xml)</Change>" }
        let batch = "<ChangeBatch><Changes>\(changes.joined())</Changes></ChangeBatch>"
        let name = "ChangeResourceRecordSetsRequest"
        let space = "https://route53.amazonaws.com/doc/2013-04-01/"
        return AWSRequest(
            .post,
            origin: origin,
            path: "/2013-04-01/hostedzone/\(zone)/rrset/",
            headers: [AWSRequest.Pair("content-type", "text/xml")],
            body: Array("<\(name) xmlns=\"\(space)\">\(batch)</\(name)>".utf8)
        )
    }

    // MARK: Changes

    package struct Change: Hashable, Sendable {
        package let id: String
        /// All name servers of Route 53 have it.
        package let isInSync: Bool
    }

    package func change(_ id: String) -> AWSRequest { request("/change/\(id)") }

    /// The change that an answer is about; `nil` for anything else.
    package static func change(in answer: [UInt8]) -> Change? {
        guard let info = XMLNode(answer)?.all("ChangeInfo").first, let id = info["Id"]?.split(separator: "/").last
        else {
            return nil
        }
        return Change(id: String(id), isInSync: info["Status"] == "INSYNC")
    }

    private func request(_ path: String, _ query: [(String, String)] = []) -> AWSRequest {
        AWSRequest(origin: origin, path: "/2013-04-01\(path)", query: query.map { AWSRequest.Pair($0, $1) })
    }
}
