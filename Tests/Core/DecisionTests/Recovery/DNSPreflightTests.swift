import Decision
import Domain
import OperatorAPI
import Testing

/// Safety contract, 3.4: what would make `dns.failover` fail is reported beforehand.
@Suite struct DNSPreflightTests {
    private static func cluster(finding findings: DNSFindings) -> Cluster {
        var plan = Plan.example()
        plan.dns = [DNSGroup(id: "public", uses: "rfc2136", with: [:], records: [])]
        let cluster = Cluster.healthy(plan)
        cluster.adoptDNS("public")
        cluster.dnsKey = .ahead(.zero, findings: findings)
        cluster.restartController()
        cluster.run(for: .seconds(20))
        return cluster
    }

    private static func readiness(_ cluster: Cluster) -> ReadinessView? {
        guard case .readiness(let views)? = cluster.ask(.ready)?.body else { return nil }
        return views.first
    }

    @Test func aStaleServerPagesOnlyOnceItHasLasted() {
        let cluster = Self.cluster(finding: DNSFindings(obstacles: ["ns2 is stale"]))
        #expect(cluster.pages.isEmpty && Self.readiness(cluster)?.notes.contains("DNS public: ns2 is stale") == true)
        cluster.run(for: .seconds(60))
        #expect(Self.readiness(cluster)?.obstacles.map(\.reason) == ["controller c1: DNS public: ns2 is stale"])
        cluster.dnsKey = .ahead(.zero, findings: DNSFindings())
        cluster.run(for: .seconds(60))
        #expect(cluster.pages.map(\.severity) == [.page, .resolved] && Self.readiness(cluster)?.isReady == true)
    }

    @Test func aStaleServerDoesNotHoldAFailover() {
        let cluster = Self.cluster(finding: DNSFindings(obstacles: ["ns2 is stale"]))
        cluster.run(for: .seconds(60))
        cluster.kill("a")
        #expect(cluster.run(atMost: .seconds(20)) { cluster.activeRegion == "b" } != nil)
    }

    @Test func anUnreachableServerIsOnlyANote() throws {
        let cluster = Self.cluster(finding: DNSFindings(warnings: ["ns2 is silent"]))
        cluster.run(for: .seconds(60))
        let view = try #require(Self.readiness(cluster))
        #expect(cluster.pages.isEmpty && view.isReady && view.notes.contains("DNS public: ns2 is silent"))
    }
}
