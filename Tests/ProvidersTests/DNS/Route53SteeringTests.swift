import AWS
import Domain
import HTTP
import Host
import Ports
import DNSProviders
import TestSupport
import Testing

/// Records of Route 53 that follow what agents say.
@Suite(.serialized) struct Route53SteeringTests {
    private static let aws = Result { try LocalAWS() }
    private let token = DNSToken(application: "printapp", epoch: 2, region: "us-east-1")

    private func steering(of zone: HostedZone, west: String = "198.51.100.7") throws -> any DNSSteering {
        var group = try zone.group(["zone_id": .text(zone.id), "steered": .flag(true)])
        let values: [RegionID: [String]] = ["us-east-1": ["192.0.2.1"], "us-west-2": [west]]
        group.records = [DNSRecordPlan(name: "www.example.com", type: .a, ttl: .seconds(5), values: values)]
        return try #require(try DNSGroupProviderFactory(time: WallClock()).steering(of: group, for: "printapp"))
    }

    /// Agents say this, and the others nothing, until the condition holds.
    private func say(_ words: [RegionID: Bool], in zone: HostedZone, until holds: () async throws -> Bool) async throws
    {
        let file = try #require(try zone.group().with["credentials_file"]?.scalarText)
        let end = SystemTime().instant + .seconds(120)
        repeat {
            for (region, isActive) in words {
                let activity = RegionActivity(of: "printapp", in: region.rawValue, endpoint: zone.aws.endpoint)
                let client = AWSClient(
                    "monitoring",
                    in: region.rawValue,
                    .file(file, profile: "default"),
                    trustFile: nil,
                    over: WebClient()
                )
                _ = try await client.ask(activity.publishing(isActive), longest: 4096, within: .seconds(60), until: end)
                {
                    activity.refusal(status: $0.status ?? 0, $0.body)
                }
            }
            try #require(SystemTime().instant < end)
            try await Task.sleep(for: .milliseconds(300))
        } while try await !holds()
    }

    private func leads(_ zone: HostedZone, to address: String) throws -> Bool {
        try zone.aws.answers(in: zone.id).contains("www.example.com. A 5 \(address)")
    }

    @Test func customersFollowTheAgentsAndNoRecordChanges() async throws {
        let plain = ["www.example.com. A 300 192.0.2.1", "_holdfast.www.example.com. TXT 5 \"\(token)\""]
        let zone = try HostedZone(plain, at: try Self.aws.get())
        let steering = try steering(of: zone)
        let early = await failure { () async throws(PortError) in try await steering.adopt(under: token, override: nil)
        }
        #expect(early?.message.contains("does not show yet") == true)
        #expect(try zone.sets == plain.sorted())
        #expect(try await !steering.defects().isEmpty)

        try await say(["us-east-1": true, "us-west-2": false], in: zone) {
            (try? await steering.adopt(under: token, override: nil)) != nil
        }
        #expect(try leads(zone, to: "192.0.2.1"), "from the first moment, although the health checks are new")
        let adopted = try zone.sets
        #expect(try await steering.defects().isEmpty)
        // The east is lost.
        try await say(["us-west-2": true], in: zone) { try leads(zone, to: "198.51.100.7") }
        try await say(["us-east-1": true, "us-west-2": false], in: zone) { try leads(zone, to: "192.0.2.1") }
        #expect(try zone.sets == adopted)
        #expect(try await !self.steering(of: zone, west: "198.51.100.8").defects().isEmpty)
    }

    @Test(arguments: ["v=1;app=other;epoch=1;region=us-east-1", "v=1;app=printapp;epoch=3;region=us-west-2", "ours"])
    func onlyAnOperatorReplacesAForeignOrNewerToken(text: String) async throws {
        let zone = try HostedZone(["_holdfast.www.example.com. TXT 5 \"\(text)\""], at: try Self.aws.get())
        let steering = try steering(of: zone)
        let refusal = await failure { () async throws(PortError) in
            try await steering.adopt(under: token, override: nil)
        }
        #expect(refusal?.code == .rejected && refusal?.message.contains("--override ") == true)
    }
}
