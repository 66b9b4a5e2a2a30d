import AWS
import Domain
import Ports
import Synchronization
import TestSupport
import Testing

@testable import DNSProviders

/// Records of Route 53 that follow what agents report.
@Suite(.serialized) struct Route53SteeringTests {
    private typealias Report = SteeredZone.Report
    private let east: RegionID = "us-east-1"
    private let west: RegionID = "us-west-2"

    private func active(_ region: RegionID, cluster: String = "prod") -> [Report] {
        [east, west].map { Report(region: $0, isActive: $0 == region, cluster: cluster) }
    }

    @Test func customersFollowTheAgentsWithoutARecordChange() async throws {
        let zone = try SteeredZone("follow", ["www.example.com. A 300 192.0.2.1"])
        let (steering, token) = (try zone.steering(), zone.token(1, east))
        #expect(try await steering.state(under: token) == .plain)
        // The standby is silent at the adoption, and gets its last known status once it reports.
        try await zone.adopt(by: steering, under: token, while: [Report(region: east, isActive: true)])
        #expect(try zone.region == east)
        _ = try await steering.refresh(under: token)
        #expect("\(try await steering.state(under: token))".contains("us-west-2 shows no data"))
        try await zone.report(active(east)) { try await steering.refresh(under: token) }
        #expect(try await steering.state(under: token) == .intact(warnings: []))

        try await zone.report(active(west)) { try zone.region == west }
        try await zone.report([]) { try await zone.alarm(in: west) == .unknown }
        #expect(try zone.region == west, "a gap in the metric does not lead back")

        // The west was lost, with "active" as its last report. The east takes over, and cannot publish.
        try await steering.adopt(under: zone.token(3, east), override: nil)
        #expect(try zone.region == east)
    }

    @Test func theNextMoveLeadsNowhereBeforeItsActivation() async throws {
        let zone = try SteeredZone("move")
        let (steering, old, new) = (try zone.steering(), zone.token(1, east), zone.token(2, west))
        try await zone.adopt(by: steering, under: old, while: active(east))
        #expect(try await steering.refresh(under: new))
        let fenced = [east, west].map { Report(region: $0, isActive: false) }
        try await zone.report(fenced) { try await zone.alarm(in: east) == .on }
        #expect(try zone.region == west)

        // A stale leader changes nothing.
        let (stale, sets) = (try zone.steering(), try zone.zone.sets)
        await #expect(throws: PortError.self) { try await stale.prefer(under: old) }
        await #expect(throws: PortError.self) { try await stale.fallBack(under: old, .token) }
        await #expect(throws: PortError.self) { try await stale.adopt(under: old, override: nil) }
        #expect(try await !stale.refresh(under: old))
        #expect(try zone.zone.sets == sets)

        let edited = try zone.steering([east: ["192.0.2.1"], west: ["198.51.100.8"]])
        #expect("\(try await edited.state(under: new))".hasPrefix("damaged"))

        try await steering.fallBack(under: new, .token)
        #expect(
            try zone.zone.sets == ["_holdfast.www.example.com. TXT 5 \"\(new)\"", "www.example.com. A 5 198.51.100.7"]
        )
        #expect(try await !steering.refresh(under: new), "only an operator steers them again")
        #expect(try await steering.state(under: new) == .plain)
    }

    @Test func recordsThatFollowAnotherAlarmAreDamagedUntilAdopted() async throws {
        let zone = try SteeredZone("foreign")
        let (steering, token) = (try zone.steering(), zone.token(1, east))
        let foreign = active(east, cluster: "staging")
        try await zone.adopt(by: try zone.steering(cluster: "staging"), under: token, while: foreign)
        _ = try await steering.refresh(under: token)
        #expect("\(try await steering.state(under: token))".contains("does not follow this cluster"))
        try await zone.adopt(by: steering, under: token, while: active(east))
        try await zone.report(active(west, cluster: "staging") + [Report(region: east, isActive: true)]) {
            try await zone.alarm(in: west, of: "staging") == .ok
        }
        #expect(try zone.region == east)
    }

    @Test func alarmsWithoutDataPointToAnotherAccount() async throws {
        let zone = try SteeredZone("account")
        let (steering, token) = (try zone.steering(), zone.token(1, east))
        for expected in ["does not show yet", "report to another account"] {
            let refusal = await failure { () async throws(PortError) in
                try await steering.adopt(under: token, override: nil)
            }
            #expect(refusal?.message.contains(expected) == true)
            zone.clock.skipped.withLock { $0 += .seconds(120) }
        }
        #expect(try zone.zone.sets.isEmpty)
    }

    /// The stand-in refuses the other value of `EvaluateTargetHealth` for each.
    @Test func aliasesEvaluateTheirTargetUnlessItIsCloudFront() async throws {
        let zone = try SteeredZone("alias")
        let steering = try zone.steering([
            east: ["alias lb.example.net. Z35SXDOTRQ7X7K"], west: ["alias d1.cloudfront.net. Z2FDTNDATAQYW2"],
        ])
        try await zone.adopt(by: steering, under: zone.token(1, east), while: active(east))
        try await steering.fallBack(under: zone.token(2, west), .token)
        #expect(try zone.zone.sets.last == "www.example.com. A alias d1.cloudfront.net. Z2FDTNDATAQYW2")
    }

    @Test(arguments: [
        "v=1;app=other;epoch=1;region=us-east-1", "v=1;app=shop;epoch=3;region=us-west-2",
        "v=1;app=shop;epoch=2;region=us-west-2", "ours",
    ])
    func onlyAnOperatorReplacesAForeignOrNewerToken(text: String) async throws {
        let zone = try SteeredZone("shop", ["_holdfast.www.example.com. TXT 5 \"\(text)\""])
        let (steering, token) = (try zone.steering(), zone.token(2, east))
        let refusal = try #require(
            await failure { () async throws(PortError) in try await steering.adopt(under: token, override: nil) }
        )
        #expect(refusal.code == .rejected && refusal.message.contains("--override "))
        await #expect(throws: PortError.self) { try await steering.fallBack(under: token, .token) }
        await #expect(throws: PortError.self) { try await steering.fallBack(under: token, .command(override: nil)) }
        try await steering.fallBack(under: token, .command(override: DNSFingerprint(refusal.message.suffix(16))))
        #expect(try zone.region == east)
    }

    @Test func onlyAnUnbrokenRunOfWrongAnswersCounts() {
        var misrouting = Misrouting()
        let answers: [(Int, RegionID?, Epoch)] = [
            (0, nil, 2), (10, east, 2), (20, east, 2), (30, east, 2), (200, east, 2), (210, east, 4), (220, west, 4),
            (230, west, 4),
        ]
        let durations = answers.map { second, answer, epoch in
            misrouting.note(
                answer,
                under: DNSToken(application: "shop", epoch: epoch, region: west),
                at: Instant(sinceBoot: .seconds(second))
            )
        }
        #expect(durations.map(\.components.seconds) == [0, 0, 10, 20, 0, 0, 0, 0])
    }

    @Test func recordsThatWereNeverAdoptedDoNotFallBack() async throws {
        let zone = try SteeredZone("never", ["www.example.com. A 5 192.0.2.1"])
        await #expect(throws: PortError.self) { try await zone.steering().fallBack(under: zone.token(2, west), .token) }
        #expect(try zone.region == east)
    }
}
