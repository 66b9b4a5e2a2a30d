import DNSProviders
import Domain
import MockAWS
import Ports
import TestSupport

/// A zone `example.com` in Route 53 (moto, with AWS's refusals).
struct HostedZone: Sendable {
    let aws: LocalAWS
    let id: String
    private let scratch: Scratch

    private static let shared = Result { try LocalAWS() }

    /// `sets` are as ``LocalAWS/makeZone(_:isPrivate:_:)`` takes them. Without `aws` it is where all tests have theirs.
    init(_ sets: [String], at aws: LocalAWS? = nil) throws {
        self.aws = try aws ?? Self.shared.get()
        id = try self.aws.makeZone("example.com", sets)
        scratch = try Scratch()
    }

    /// A provider as the plan would make it, with a credentials file. `more` takes the place of the zone's id, and `secret` that of the
    /// right secret key.
    func provider(
        _ more: Parameters? = nil,
        secret: String? = nil,
        time: any TimeSource = WallClock()
    ) throws -> any DNSProvider {
        try DNSGroupProviderFactory(time: time).provider(for: try group(more, secret: secret))
    }

    /// The same as the plan has it, without records.
    func group(_ more: Parameters? = nil, secret: String? = nil) throws -> DNSGroup {
        let keys = "aws_access_key_id = \(aws.accessKey)\naws_secret_access_key = \(secret ?? aws.secretKey)\n"
        try scratch.write("credentials", "[default]\n" + keys)
        var parameters: Parameters = [
            "zone": "example.com", "credentials_file": .text(scratch.file("credentials")),
            "endpoint": .text(aws.endpoint), "timeout": "60s",
        ]
        parameters.merge(more ?? ["zone_id": .text(id)]) { $1 }
        return DNSGroup(id: "public", uses: "route53", with: parameters, records: [])
    }

    var sets: [String] { get throws { try aws.recordSets(in: id) } }

    func values(_ name: String, _ type: String) throws -> [String] {
        let set = try sets.first { $0.hasPrefix("\(name). \(type) ") }
        return set?.split(separator: " ", maxSplits: 3).last?.split(separator: "|").map { String($0) } ?? []
    }
}
