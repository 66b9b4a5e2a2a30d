import Decision
import Domain
import OperatorAPI
import Testing

/// What the next failover will need of a controller is tested beforehand, and anything missing is reported.
@Suite struct ReadinessTests {
    private static let title = "controller c1 is not ready for a failover"
    private static let key = Shortfall(
        application: "app",
        dns: "public",
        part: "DNS public",
        reason: "/dns.key cannot be read"
    )
    private static let pager = Shortfall(application: "app", channel: "ops", part: "channel ops", reason: "no secret")

    private static func cluster() -> Cluster {
        var plan = Plan.example()
        plan.dns = [DNSGroup(id: "public", uses: "rfc2136", with: [:], records: [])]
        let cluster = Cluster.healthy(plan)
        cluster.adoptDNS("public")
        return cluster
    }

    @Test func aKeyThatIsLostIsPagedAndItsReturnEndsTheIncident() throws {
        let cluster = Self.cluster()
        cluster.dnsKey = .refused("/dns.key cannot be read")
        _ = try #require(cluster.run(atMost: .seconds(301)) { !cluster.pages.isEmpty })
        #expect(cluster.pages.map(\.title) == [Self.title])
        #expect(cluster.pages.first?.details.dropLast(2) == ["app: DNS public: /dns.key cannot be read"])
        cluster.run(for: .seconds(300))
        cluster.restartController()
        cluster.run(for: .seconds(300))
        #expect(cluster.pages.count == 1, "a new leader repeats nothing")
        cluster.dnsKey = nil
        _ = try #require(cluster.run(atMost: .seconds(31)) { cluster.pages.last?.severity == .resolved })
    }

    @Test func aStarvedControllerDoesNotBlameTheNameServerAndProbesItSoonAfterwards() throws {
        let cluster = Self.cluster()
        cluster.handle(.starvationChanged(true))
        cluster.dnsKey = .unseen
        cluster.run(for: .seconds(400))
        #expect(cluster.pages.isEmpty)
        cluster.handle(.starvationChanged(false))
        _ = try #require(cluster.run(atMost: .seconds(90)) { !cluster.pages.isEmpty })
    }

    @Test func aMinuteOfSilenceIsPagedButNotOneLostAnswer() throws {
        let cluster = Self.cluster()
        cluster.dnsKey = .unseen
        cluster.run(for: .seconds(300))
        cluster.dnsKey = nil
        cluster.run(for: .seconds(61))
        #expect(cluster.pages.isEmpty)
        cluster.dnsKey = .unseen
        _ = try #require(cluster.run(atMost: .seconds(400)) { !cluster.pages.isEmpty })
        #expect(
            cluster.pages.last?.details.dropLast(2) == [
                "app: DNS public: the name server does not answer this controller"
            ]
        )
    }

    // MARK: Other controllers

    @Test func theLeaderReportsWhatOthersLackAndAgainWhenItIsMore() {
        var bench = LeaderBench()
        bench.lack(["c2": []])
        #expect(bench.pages.isEmpty)
        bench.lack(["c2": [Self.key]])
        #expect(bench.pages.map(\.title) == ["controller c2 is not ready for a failover"])
        bench.lack(["c2": [Self.key, Self.pager]])
        #expect(bench.pages.count == 2 && bench.pages.last?.details.dropLast(2).last == "app: channel ops: no secret")
        // It has just started again, and has not tried everything.
        bench.lack(["c2": nil])
        bench.lack(["c2": [Self.key]])
        #expect(bench.pages.count == 2)
        bench.lack(["c2": []])
        #expect(bench.pages.last?.severity == .resolved && bench.pages.count == 3)
    }

    @Test(arguments: [nil, JournalKinds.required - 1])
    func memberThatReadsFewerKindsIsNamedWithItsUpgradeStep(kinds: Int?) throws {
        func namesIt(_ bench: inout LeaderBench) throws -> Bool {
            let views = try #require(bench.ask(.ready).flatMap(OperatorQuestion<[ReadinessView]>.ready.view))
            return views.flatMap(\.obstacles).contains { $0.reason.contains("c3: its holdfast-controller is too old") }
        }
        var bench = LeaderBench()
        bench.join("c3", reading: kinds, lacking: [])
        #expect(try namesIt(&bench))
        bench.join("c3", reading: JournalKinds.newest, lacking: [])
        #expect(try !namesIt(&bench))
    }

    /// The channel fails at the leader, so the other controllers are the fallback.
    @Test func anotherControllerNotifiesOperatorsIfTheLeaderCannot() {
        var bench = LeaderBench()
        bench.answer(for: .seconds(1), leader: "c2")
        bench.loseLeadership()
        bench.lack(["c2": [Self.key]])
        #expect(bench.cries.isEmpty, "that the leader tells itself")
        bench.lack(["c2": [Self.pager]])
        #expect(bench.cries.map(\.title) == ["controller c2 is not ready for a failover"])
        bench.lack(["c2": []])
        #expect(bench.cries.map(\.severity) == [.page, .resolved])
    }

    // MARK: The store

    @Test func aStoreThatFillsUpIsPagedOnceUntilItDoesNot() {
        let cluster = Cluster.healthy()
        for _ in 1...2 { cluster.handle(.storeTidied(failure: "it refuses")) }
        cluster.run(for: .seconds(1))
        #expect(cluster.pages.map(\.title) == ["the coordination store is filling up"])
        cluster.handle(.storeTidied(failure: nil))
        cluster.run(for: .seconds(1))
        #expect(cluster.pages.map(\.severity) == [.page, .resolved])
    }
}
