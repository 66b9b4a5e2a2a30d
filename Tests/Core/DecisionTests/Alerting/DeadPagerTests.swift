import Decision
import Domain
import Testing

/// Undeliverable pages are sent later, and the delivery failure is journalled.
@Suite struct DeadPagerTests {
    private static func failures(in cluster: Cluster) -> [String] {
        cluster.journal.compactMap {
            guard case .notification(.failed(_, _, let title, let reason, _)) = $0.event else { return nil }
            return "\(title): \(reason)"
        }
    }

    private static func blindCluster(_ failure: DeliveryFailure) -> Cluster {
        let cluster = Cluster.healthy()
        cluster.deliveryFailure = failure
        cluster.kill("b")
        cluster.kill("a")
        return cluster
    }

    @Test func aPageThatFailsIsJournalledOnceAndGetsThroughWhenItsChannelIsBack() throws {
        let cluster = Self.blindCluster(DeliveryFailure(reason: "no answer", mayRetry: true))
        _ = try #require(cluster.run(atMost: .seconds(30)) { !Self.failures(in: cluster).isEmpty }, "people look soon")
        cluster.run(for: .seconds(400))
        let titles = cluster.journal.compactMap { record in
            if case .incident(.opened(_, _, let title, _, _)) = record.event { title } else { nil }
        }
        #expect(titles.contains { $0.contains("no verdicts") })
        for title in titles { #expect(Self.failures(in: cluster).filter { $0 == "\(title): no answer" }.count == 1) }
        #expect(cluster.pages.isEmpty)
        cluster.deliveryFailure = nil
        _ = try #require(
            cluster.run(atMost: .seconds(61)) { cluster.pages.contains { $0.title.contains("no verdicts") } }
        )
    }

    @Test func aPageGetsThroughAsSoonAsThePlanHasTheRightSettings() throws {
        var plan = Plan.example(mode: .approval)
        func webhook(_ url: String) -> Channel { Channel(id: "ops", uses: "webhook", with: ["url": .text(url)]) }
        plan.communications.channels = [webhook("https://old.example.com")]
        let cluster = Cluster.healthy(plan)
        cluster.misconfigured = plan.communications.channels.first
        cluster.kill("a")
        cluster.run(for: .seconds(100))
        #expect(cluster.pages.isEmpty)
        guard case .status(let status)? = cluster.ask(.status)?.body else {
            Issue.record("no status")
            return
        }
        #expect(status.channelTrouble == ["ops: no answer"])
        plan.communications.channels = [webhook("https://new.example.com")]
        cluster.apply(plan)
        _ = try #require(cluster.run(atMost: .seconds(2)) { !cluster.pages.isEmpty })
    }

    @Test func aPageThatIsRefusedIsJournalledAtOnceAndTriedAgain() throws {
        let cluster = Self.blindCluster(DeliveryFailure(reason: "wrong secret", mayRetry: false))
        _ = try #require(cluster.run(atMost: .seconds(15)) { !Self.failures(in: cluster).isEmpty })
        cluster.deliveryFailure = nil
        _ = try #require(
            cluster.run(atMost: .seconds(61)) { cluster.pages.contains { $0.title.contains("no verdicts") } }
        )
    }

    @Test func aReceiverGetsThePauseThatItAsksForButNotForHours() throws {
        for (asked, silence) in [(300, 240), (86_400, 540)] {
            let busy = DeliveryFailure(reason: "429", mayRetry: true, retryAfter: .seconds(asked))
            let cluster = Self.blindCluster(busy)
            cluster.run(for: .seconds(30))
            cluster.deliveryFailure = nil
            cluster.run(for: .seconds(silence))
            #expect(!cluster.pages.contains { $0.title.contains("no verdicts") })
            _ = try #require(
                cluster.run(atMost: .seconds(61)) { cluster.pages.contains { $0.title.contains("no verdicts") } }
            )
        }
    }

    @Test func noPageIsSentForAFaultThatHasEnded() throws {
        let cluster = Self.blindCluster(DeliveryFailure(reason: "no answer", mayRetry: true))
        cluster.run(for: .seconds(300))
        cluster.revive("b")
        cluster.revive("a")
        cluster.run(for: .seconds(300))
        cluster.deliveryFailure = nil
        cluster.run(for: .seconds(120))
        #expect(cluster.pages.isEmpty, "what was never paged is not resolved either")
    }

    /// Two regions are lost, operators are paged, and while the pager is away both come back.
    private static func healedWithoutPager(_ failure: DeliveryFailure) throws -> Cluster {
        let cluster = Cluster.healthy()
        cluster.kill("b")
        cluster.kill("a")
        _ = try #require(cluster.run(atMost: .seconds(30)) { cluster.pages.contains { $0.severity == .page } })
        cluster.run(for: .seconds(5))
        cluster.deliveryFailure = failure
        cluster.revive("b")
        cluster.revive("a")
        cluster.run(for: .seconds(300))
        #expect(!cluster.pages.contains { $0.severity == .resolved })
        return cluster
    }

    private static func standing(in cluster: Cluster) -> Set<String> {
        var standing: Set<String> = []
        for notification in cluster.pages {
            switch notification.severity {
            case .page: standing.insert(notification.deduplicationKey)
            case .resolved: standing.remove(notification.deduplicationKey)
            case .note, .acknowledged: break
            }
        }
        let open = cluster.controller.cluster.incidents.values.filter { $0.resolvedAt == nil }
        return standing.subtracting(open.map(\.subject.deduplicationKey))
    }

    @Test(arguments: [true, false])
    func aPageIsResolvedWhenThePagerIsBack(mayRetry: Bool) throws {
        let cluster = try Self.healedWithoutPager(DeliveryFailure(reason: "down", mayRetry: mayRetry))
        #expect(!Self.standing(in: cluster).isEmpty)
        cluster.deliveryFailure = nil
        _ = try #require(cluster.run(atMost: .seconds(61)) { Self.standing(in: cluster).isEmpty })
        let count = cluster.pages.count
        cluster.run(for: .seconds(300))
        #expect(cluster.pages.count == count, "and once is enough")
    }

    @Test func theNextLeaderResolvesWhatTheLastOneCouldNot() throws {
        let cluster = try Self.healedWithoutPager(DeliveryFailure(reason: "down", mayRetry: true))
        cluster.deliveryFailure = nil
        cluster.killController()
        cluster.restartController()
        _ = try #require(cluster.run(atMost: .seconds(5)) { Self.standing(in: cluster).isEmpty })
    }

    @Test func aPageThatMayHaveArrivedIsEndedInItsPlace() throws {
        let cluster = Self.blindCluster(DeliveryFailure(reason: "no answer", mayRetry: true, mayHaveArrived: true))
        cluster.run(for: .seconds(30))
        cluster.revive("b")
        cluster.revive("a")
        cluster.run(for: .seconds(60))
        cluster.deliveryFailure = nil
        _ = try #require(cluster.run(atMost: .seconds(130)) { !cluster.pages.isEmpty })
        #expect(cluster.pages.allSatisfy { $0.severity == .resolved })
    }

    @Test func anIncidentResolvedByAnOperatorIsResolvedAtThePagerToo() throws {
        let cluster = Cluster.healthy()
        cluster.channelFailure = "no such file"
        cluster.run(for: .seconds(310))
        let incident = try #require(cluster.controller.cluster.incidents.values.first { $0.resolvedAt == nil })
        _ = cluster.ask(.resolve(incident.id, reason: "known"))
        cluster.run(for: .seconds(1))
        #expect(cluster.pages.map(\.severity) == [.page, .resolved])
    }
}
