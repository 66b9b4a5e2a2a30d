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

    /// The required IAM permissions.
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

    /// The zones of either response; `nil` for anything else.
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

    /// Deletes and creates record sets atomically. The batch is rejected if a set to delete does not match exactly, or
    /// a set to create already exists.
    package func change(in zone: String, deleting old: [RecordSet], creating new: [RecordSet]) -> AWSRequest {
        let changes =
            old.map { "<Change><Action>DELETE</Action>\($0.xml)</Change>" }
            + new.map { "<Change><Action>CREATE</Action>\($0.xml)</Change>" }
        let batch = "<ChangeBatch><Changes>\(changes.joined())</Changes></ChangeBatch>"
        return post("/hostedzone/\(zone)/rrset/", "ChangeResourceRecordSetsRequest", batch)
    }

    // MARK: Changes

    package struct Change: Hashable, Sendable {
        package let id: String
        /// All name servers of Route 53 have it.
        package let isInSync: Bool
    }

    package func change(_ id: String) -> AWSRequest { request("/change/\(id)") }

    /// The change that a response is about; `nil` for anything else.
    package static func change(in response: [UInt8]) -> Change? {
        guard let info = XMLNode(response)?.all("ChangeInfo").first, let id = info["Id"]?.split(separator: "/").last
        else {
            return nil
        }
        return Change(id: String(id), isInSync: info["Status"] == "INSYNC")
    }

    func post(_ path: String, _ name: String, _ content: String) -> AWSRequest {
        AWSRequest(
            .post,
            origin: origin,
            path: "/2013-04-01\(path)",
            headers: [AWSRequest.Pair("content-type", "text/xml")],
            body: Array("<\(name) xmlns=\"https://route53.amazonaws.com/doc/2013-04-01/\">\(content)</\(name)>".utf8)
        )
    }

    func request(_ path: String, _ query: [(String, String)] = []) -> AWSRequest {
        AWSRequest(origin: origin, path: "/2013-04-01\(path)", query: query.map { AWSRequest.Pair($0, $1) })
    }
}

/// A record set of Route 53, as it has it: spelling counts when it is to be deleted.
package struct RecordSet: Hashable, Sendable {
    package var name: String
    package var type: String
    /// Seconds; `nil` for an alias.
    package var ttl: Int64?
    /// Empty for an alias.
    package var values: [String]
    package var alias: Alias?
    /// The rules by which the service chooses this one of several sets, such as `Weight 10`; empty for a plain set.
    package private(set) var routing: [String] = []
    /// `nil` unless it is one of a pair of failover records.
    package var failover: Failover?
    /// As the service wrote it. It deletes a set only by all of its settings.
    private var source: String?

    /// Route 53 answers with the secondary set only while that one is healthy and the primary one is not.
    package struct Failover: Hashable, Sendable {
        package var name: String
        package var isPrimary: Bool
        /// The id of its health check.
        package var healthCheck: String

        package init(named name: String, isPrimary: Bool, healthCheck: String) {
            (self.name, self.isPrimary, self.healthCheck) = (name, isPrimary, healthCheck)
        }
    }

    /// The other name of AWS whose answers count.
    package struct Alias: Hashable, Sendable {
        /// The id of the hosted zone that has the name.
        package var zone: String
        package var name: String

        package init(of name: String, in zone: String) {
            self.zone = zone
            self.name = name
        }

        fileprivate init?(_ node: XMLNode) {
            guard let zone = node["HostedZoneId"], let name = node["DNSName"] else { return nil }
            self.init(of: name, in: zone)
        }

        /// Those of CloudFront, worldwide and in China.
        private static let cloudFrontZones: Set<String> = ["Z2FDTNDATAQYW2", "Z3RFFRIM2A3IF5"]

        /// Failover aliases must evaluate their target's health, and those of CloudFront must not.
        fileprivate func xml(isFailover: Bool) -> String {
            let evaluates: Bool = isFailover && !Self.cloudFrontZones.contains(zone)
            let health = "<EvaluateTargetHealth>\(evaluates)</EvaluateTargetHealth>"
            let place = "<HostedZoneId>\(XMLNode.escape(zone))</HostedZoneId><DNSName>\(XMLNode.escape(name))</DNSName>"
            return "<AliasTarget>\(place)\(health)</AliasTarget>"
        }
    }

    package init(name: String, type: String, ttl: Int64, values: [String]) {
        self.name = name
        self.type = type
        self.ttl = ttl
        self.values = values
    }

    package init(name: String, type: String, alias: Alias) {
        self.name = name
        self.type = type
        self.alias = alias
        values = []
    }

    fileprivate init?(_ node: XMLNode) {
        guard let name = node["Name"], let type = node["Type"] else { return nil }
        self.name = name
        self.type = type
        // One of the type CNAME points to another CNAME of the zone.
        alias = type == "CNAME" ? nil : node.all("AliasTarget").first.flatMap { Alias($0) }
        ttl = alias == nil ? node["TTL"].flatMap { Int64($0) } : nil
        values = node.all("ResourceRecords").flatMap { $0.all("ResourceRecord") }.compactMap { $0["Value"] }
        let plain = ["Name", "Type", "TTL", "ResourceRecords"] + (alias == nil ? [] : ["AliasTarget"])
        routing = node.children.filter { !plain.contains($0.name) }.map(\.description)
        if let role = node["Failover"], let name = node["SetIdentifier"], let check = node["HealthCheckId"] {
            failover = Failover(named: name, isPrimary: role == "PRIMARY", healthCheck: check)
        }
        source = node.xml
    }

    var xml: String {
        if let source { return source }
        let records = values.map { "<ResourceRecord><Value>\(XMLNode.escape($0))</Value></ResourceRecord>" }.joined()
        let content =
            alias?.xml(isFailover: failover != nil)
            ?? "<TTL>\(ttl ?? 0)</TTL><ResourceRecords>\(records)</ResourceRecords>"
        // The service wants them in this order.
        let parts = [
            "<Name>\(XMLNode.escape(name))</Name><Type>\(type)</Type>",
            failover.map { "<SetIdentifier>\(XMLNode.escape($0.name))</SetIdentifier>" },
            failover.map { "<Failover>\($0.isPrimary ? "PRIMARY" : "SECONDARY")</Failover>" }, content,
            failover.map { "<HealthCheckId>\(XMLNode.escape($0.healthCheck))</HealthCheckId>" },
        ]
        return "<ResourceRecordSet>\(parts.compactMap(\.self).joined())</ResourceRecordSet>"
    }
}

/// One page of a list of record sets.
package struct RecordSetPage: Hashable, Sendable {
    package struct Position: Hashable, Sendable {
        package var name: String
        package var type: String?
        package var identifier: String?

        package init(name: String) { self.name = name }
    }

    package let sets: [RecordSet]
    /// Where the next page begins; `nil` for the last page.
    package let next: Position?

    /// `nil` for anything else than such a list.
    package init?(_ response: [UInt8]) {
        guard let list = XMLNode(response), let content = list.all("ResourceRecordSets").first else { return nil }
        let nodes = content.all("ResourceRecordSet")
        sets = nodes.compactMap { RecordSet($0) }
        var next = list["NextRecordName"].map { Position(name: $0) }
        next?.type = list["NextRecordType"]
        next?.identifier = list["NextRecordIdentifier"]
        self.next = list["IsTruncated"] == "true" ? next : nil
        // A set that cannot be read must not look like a missing one.
        guard sets.count == nodes.count, self.next != nil || list["IsTruncated"] != "true" else { return nil }
    }
}

/// Why Route 53 refused a request.
package struct Route53Refusal: Error, Hashable, Sendable {
    package enum Kind: Hashable, Sendable {
        /// The change batch is invalid or conflicts with the zone. Nothing was changed.
        case batch
        /// Too many requests. Nothing was changed, and the same may succeed a moment later.
        case busy
        /// An internal failure of the service.
        case broken
        /// The credentials, or this host's clock.
        case credentials
        case other
    }

    package let kind: Kind
    /// The details, for error messages.
    package let failure: AWSFailure

    package init(status: Int, _ response: [UInt8]) {
        let root = XMLNode(response)
        let error = root?.first("Error")
        // A refused batch may come as an element of its own.
        let code = error?["Code"] ?? (root?.name == Self.batch ? Self.batch : "status \(status)")
        let message = error?["Message"] ?? root?.first("Messages")?["Message"]
        let general = AWSFailure(code: code, message, status: status, needing: Route53.rights)
        switch code {
        case Self.batch: kind = .batch
        case _ where status == 429 || Self.busy.contains(code): kind = .busy
        case _ where status >= 500: kind = .broken
        case _: kind = general.isOurs ? .credentials : .other
        }
        failure = kind == .busy ? AWSFailure(general.message, isTransient: true) : general
    }

    private static let batch = "InvalidChangeBatch"
    private static let busy = ["Throttling", "ThrottlingException", "PriorRequestNotComplete"]
}
