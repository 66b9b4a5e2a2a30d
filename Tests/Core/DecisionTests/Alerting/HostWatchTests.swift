import Decision
import Domain
import Testing

/// Resource shortages on hosts are paged before a failover needs the resource.
@Suite struct HostWatchTests {
    private static func titles(_ cluster: Cluster, _ severity: Notification.Severity, _ message: String) -> [String] {
        cluster.pages.filter { $0.severity == severity && $0.title.contains(message) }.map(\.title)
    }

    private static func open(_ cluster: Cluster) throws -> Int? {
        guard case .status(let status)? = cluster.ask(.status)?.body else { return nil }
        return status.applications.first?.regions.first { $0.region == "a" }?.guardiansOpen
    }

    private static let expired = Timestamp(milliseconds: 1_700_000_000_000)
    private static let words = "certificate of agent a1"

    @Test func anAgentThatNoControllerLetsInIsNamedAtOnceWithTheCommand() throws {
        let cluster = Cluster.healthy()
        #expect(try Self.open(cluster) == 2)
        let event = ControllerMachine.Event.certificateShown(.agent(region: "a", id: "a1"), .expired(Self.expired))
        cluster.handle(event)
        cluster.run(for: .seconds(1))
        #expect(Self.titles(cluster, .page, Self.words).isEmpty, "whoever shows it is not the agent, which is there")

        cluster.kill(agent: "a1")
        cluster.handle(event)
        cluster.run(for: .seconds(1))
        let page = try #require(cluster.pages.last { $0.title.contains(Self.words) })
        #expect(page.title == "a: the certificate of agent a1 has expired")
        #expect(
            page.details.first?.contains("expired at \(Self.expired): holdfast pki issue agent a a1 --renew") == true
        )
        #expect(try Self.open(cluster) == 1, "its fence closes, whatever it said last")
        cluster.handle(event)
        cluster.restartController()
        cluster.handle(event)
        cluster.run(for: .seconds(100))
        #expect(Self.titles(cluster, .page, Self.words).count == 1, "once")
        #expect(Self.titles(cluster, .resolved, Self.words).isEmpty)
        cluster.revive(agent: "a1")
        _ = try #require(cluster.run(atMost: .seconds(10)) { Self.titles(cluster, .resolved, Self.words).count == 1 })
    }

    @Test func certificatesThatEndSoonAreOneNote() throws {
        let cluster = Cluster.healthy()
        let end = cluster.wall + .seconds(20 * 86_400)
        func show() {
            cluster.handle(.certificateShown(.agent(region: "a", id: "a1"), .endsSoon(end)))
            cluster.handle(.certificateShown(.operator("ada"), .endsSoon(end + .seconds(60))))
        }
        show()
        cluster.run(for: .seconds(120))
        let note = try #require(cluster.pages.first { $0.title == "2 certificates expire, the first at \(end)" })
        #expect(note.severity == .note && note.details.count == 2)
        #expect(note.details.last?.contains("holdfast pki issue operator ada --renew") == true, "\(note.details)")
        cluster.restartController()
        show()
        cluster.run(for: .seconds(120))
        #expect(Self.titles(cluster, .note, "certificates expire").count == 1, "once")
    }

    @Test func certificateThatEndsWithinAWeekIsPagedUntilItIsRenewed() throws {
        let cluster = Cluster.healthy()
        let end = cluster.wall + .seconds(7 * 86_400 + 300)
        for pages in [0, 1] {
            cluster.handle(.certificateShown(.agent(region: "a", id: "a1"), .endsSoon(end)))
            cluster.run(for: .seconds(pages == 0 ? 200 : 600))
            #expect(Self.titles(cluster, .page, "the expiring certificate of agent a1").count == pages)
        }
        #expect(cluster.pages.last?.details.first?.contains("holdfast pki issue agent a a1 --renew") == true)
        cluster.run(for: .seconds(130))
        #expect(cluster.pages.last?.severity == .resolved)
    }

    @Test func controllersCertificateIsPagedBeyondItsExpiryUntilItIsReplaced() {
        let cluster = Cluster.healthy()
        cluster.handle(
            .ownCertificatesChecked([ExpiringCertificate(file: "etcd.crt", end: cluster.wall + .seconds(20))])
        )
        cluster.run(for: .seconds(100))
        #expect(Self.titles(cluster, .page, "in etcd.crt").count == 1)
        #expect(Self.titles(cluster, .note, "a certificate expires").count == 1)
        #expect(Self.titles(cluster, .resolved, "in etcd.crt").isEmpty)
        cluster.handle(.ownCertificatesChecked([]))
        cluster.run(for: .seconds(5))
        #expect(Self.titles(cluster, .resolved, "in etcd.crt").count == 1)
    }

    @Test func newChannelHearsOfWhatIsOpenAndTheOthersNotAgain() throws {
        let cluster = Cluster.healthy()
        cluster.introduce("b1") { $0.shortages = [Shortage("the disk of /srv", "nothing is left")] }
        cluster.run(for: .seconds(5))
        var plan = Plan.example()
        plan.communications.channels.append(Channel(id: "pager", uses: "webhook"))
        cluster.apply(plan)
        cluster.run(for: .seconds(5))
        #expect(
            Self.titles(cluster, .page, "the disk of /srv").count == 2 && cluster.pagedChannelIDs == ["ops", "pager"]
        )
        #expect(cluster.pages.last?.details.first?.hasSuffix("nothing is left") == true)
    }

    @Test func newLeaderDoesNotPageAgainAboutAnAgentThatComesBackLate() {
        let cluster = Cluster.healthy()
        cluster.introduce("c1") { $0.shortages = [Shortage("the disk of /srv", "nothing is left")] }
        cluster.run(for: .seconds(5))
        cluster.kill(agent: "c1")
        cluster.restartController()
        cluster.run(for: .seconds(10))
        cluster.revive(agent: "c1")
        cluster.run(for: .seconds(10))
        #expect(Self.titles(cluster, .page, "the disk of /srv").count == 1)
    }

    @Test func lowCapacityIsPagedOnceUntilItRecovers() throws {
        let cluster = Cluster.healthy()
        let agent = try #require(cluster.agents["b1"])
        func say(_ shortages: [Shortage]) {
            agent.shortages = shortages
            cluster.handle(.agentMessageReceived(agent.id, agent.region, .hello(agent.hello)))
            cluster.run(for: .seconds(1))
        }
        let message = "the disk of /srv on the host of agent b1"
        say([Shortage("the disk of /srv", "less than 10 % is left: make room")])
        #expect(Self.titles(cluster, .page, message) == ["b: \(message) runs out"])
        say([Shortage("the disk of /srv", "less than 5 % is left: make room")])
        cluster.restartController()
        cluster.run(for: .seconds(100))
        #expect(Self.titles(cluster, .page, message).count == 1, "once")
        guard case .readiness(let views)? = cluster.ask(.ready)?.body else { throw CancellationError() }
        #expect(
            views.first?.notes.contains("\(message) runs out; the disk of /srv: less than 5 % is left: make room")
                == true,
            "\(views)"
        )
        say([])
        _ = try #require(cluster.run(atMost: .seconds(15)) { Self.titles(cluster, .resolved, message).count == 1 })
        for _ in 1...3 {
            cluster.run(for: .seconds(600))
            say([Shortage("the disk of /srv", "less than 5 % is left: make room")])
            say([])
        }
        #expect(
            Self.titles(cluster, .page, message).count == 2,
            "what has come back, and comes and goes, is one trouble"
        )
        _ = try #require(cluster.run(atMost: .seconds(1900)) { Self.titles(cluster, .resolved, message).count == 2 })
        say([Shortage("the disk of /srv", "nothing is left: make room")])
        #expect(Self.titles(cluster, .page, message).count == 3)
    }
}
