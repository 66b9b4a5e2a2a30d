import Decision
import Domain
import Testing

/// Safety contract, 3.4: the skew of the key's clock is measured ahead.
@Suite struct DNSClockTests {
    private static func cluster(ahead skew: Duration) -> Cluster {
        var plan = Plan.example()
        plan.dns = [DNSGroup(id: "public", uses: "rfc2136", with: [:], records: [])]
        let cluster = Cluster.healthy(plan)
        cluster.adoptDNS("public")
        cluster.dnsClockAhead = skew
        // It measures at once, and then every five minutes.
        cluster.restartController()
        cluster.run(for: .seconds(10))
        return cluster
    }

    @Test(arguments: [60, -60, 0]) func clockSkewWithinTheBoundIsIgnored(seconds: Int) {
        #expect(Self.cluster(ahead: .seconds(seconds)).pages.isEmpty)
    }

    @Test(arguments: [(61, "ahead of"), (-61, "behind")])
    func aClockBeyondTheBoundPagesOnceAndIsSettledWhenItIsRightAgain(seconds: Int, side: String) {
        let cluster = Self.cluster(ahead: .seconds(seconds))
        #expect(cluster.pages.count == 1, "it is measured in the time that the other test waits, too")
        cluster.run(for: .seconds(301))
        #expect(cluster.pages.map(\.title) == ["controller c1 is not ready for a failover"])
        let detail =
            "app: DNS public: the name server's clock is 1m1s \(side) this controller's: synchronise both, or it refuses the key"
        #expect(cluster.pages.first?.details.dropLast(2) == [detail])
        cluster.dnsClockAhead = .zero
        cluster.run(for: .seconds(301))
        #expect(cluster.pages.last?.severity == .resolved)
    }

    @Test func aPlanWithoutTheRecordsSettlesIt() {
        let cluster = Self.cluster(ahead: .seconds(61))
        cluster.apply(.example())
        cluster.run(for: .seconds(1))
        #expect(cluster.pages.map(\.severity) == [.page, .resolved])
    }
}
