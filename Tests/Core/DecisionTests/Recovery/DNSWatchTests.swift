import Decision
import Domain
import Testing

/// Notifications about DNS records that do not match the committed epoch.
@Suite struct DNSWatchTests {
    private static let drifted = DNSObservation.drifted(["a record is gone"])
    private static let unseen = DNSObservation.unseen("no answer in time")

    private static func plan(zone: String = "example.com") -> Plan {
        var plan = Plan.example()
        plan.dns = [DNSGroup(id: "public", uses: "rfc2136", with: ["zone": .text(zone)], records: [])]
        return plan
    }

    private static func adopted() -> Cluster {
        let cluster = Cluster.healthy(plan())
        cluster.adoptDNS("public")
        return cluster
    }

    /// The notifications for each of these observations in turn.
    private static func notifications(_ observations: [DNSObservation], restartingAfter restart: Int? = nil)
        -> [Notification
        .Severity?]
    {
        let cluster = adopted()
        return observations.enumerated().map { index, observation in
            if index == restart { cluster.restartController() }
            cluster.dns = observation
            let before = cluster.pages.count
            // It polls every ten seconds.
            cluster.run(for: .seconds(10))
            return cluster.pages.dropFirst(before).last?.severity
        }
    }

    @Test func nonconsecutiveLostAnswersAreNotReported() {
        #expect(Self.notifications([Self.unseen, .asWanted, Self.unseen, .asWanted]) == [nil, nil, nil, nil])
    }

    @Test func silenceIsReportedOnceAtTheSecondProbe() {
        #expect(Self.notifications([Self.unseen, Self.unseen, Self.unseen]) == [nil, .page, nil])
    }

    /// As where a server answers, and refuses every change.
    @Test func repairThatFailsTwiceIsReported() {
        #expect(
            Self.notifications([Self.drifted, Self.unseen, Self.drifted, Self.unseen]) == [.page, nil, nil, .page]
        )
    }

    @Test func driftThatRecursAfterRepairIsReportedAgain() {
        #expect(
            Self.notifications([Self.drifted, Self.drifted, .asWanted, Self.drifted]) == [.page, nil, .resolved, .page]
        )
    }

    @Test func changedTTLIsRepairedWithoutANotification() {
        let cluster = Self.adopted()
        (cluster.dns, cluster.repairedDNS) = (.otherTTL(["300 s"]), .asWanted)
        cluster.run(for: .seconds(10))
        #expect(cluster.dns == .asWanted)
        #expect(cluster.pages.isEmpty)
    }

    @Test func aServerThatRefusesTheTTLIsPagedOnceAndLeftAlone() {
        let other = DNSObservation.otherTTL(["60 s"])
        #expect(Self.notifications([other, other, .asWanted]) == [.page, nil, .resolved])
    }

    @Test func dnsFollowsANewPlanWithoutAPage() {
        let cluster = Self.adopted()
        cluster.apply(Self.plan(zone: "example.net"))
        (cluster.dns, cluster.repairedDNS) = (Self.drifted, .asWanted)
        cluster.run(for: .seconds(10))
        #expect(cluster.dns == .asWanted)
        #expect(cluster.pages.isEmpty)
        // A later external change is reported.
        cluster.dns = Self.drifted
        cluster.run(for: .seconds(10))
        #expect(cluster.pages.first?.severity == .page)
    }

    @Test func aNewLeaderRepeatsNothing() {
        #expect(
            Self.notifications([Self.drifted, Self.drifted, Self.drifted], restartingAfter: 1) == [.page, nil, nil]
        )
    }
}
