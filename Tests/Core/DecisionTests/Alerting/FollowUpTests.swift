import Decision
import Domain
import OperatorAPI
import Testing

/// Post-incident action items are tracked, and plans are reviewed.
@Suite struct FollowUpTests {
    private static let day = Duration.seconds(86_400)

    private static func reminders(_ cluster: Cluster) -> [Notification] {
        cluster.pages.filter { $0.title.contains("is due") || $0.title.contains("to be reviewed") }
    }

    @Test func anActionIsRemindedOfUntilItIsDone() throws {
        let cluster = Cluster.healthy()
        let due = cluster.wall + .seconds(60)
        let promise = OperatorCommand.promise(
            text: "raise the pool",
            owner: "jane",
            due: due,
            incident: nil,
            application: "app"
        )
        #expect(cluster.ask(promise)?.message.hasPrefix("A-1 is noted") == true)
        cluster.run(for: .seconds(50))
        #expect(Self.reminders(cluster).isEmpty)
        cluster.run(for: .seconds(20))
        #expect(Self.reminders(cluster).map(\.severity) == [.note])
        cluster.clockAhead = Self.day * 6
        cluster.run(for: .seconds(20))
        #expect(Self.reminders(cluster).count == 1)
        cluster.clockAhead = Self.day * 8
        cluster.restartController()
        cluster.run(for: .seconds(20))
        #expect(Self.reminders(cluster).count == 2, "once a week, also by another leader")
        #expect(cluster.ask(.finishAction("A-1", reason: "it is 50 now"))?.outcome == .done)
        cluster.clockAhead = Self.day * 30
        cluster.run(for: .seconds(20))
        #expect(Self.reminders(cluster).count == 2)
    }

    @Test func aPlanIsReviewedAsOftenAsItSays() {
        var plan = Plan.example()
        plan.reviews = Self.day * 90
        let cluster = Cluster.healthy(plan)
        cluster.clockAhead = Self.day * 89
        cluster.run(for: .seconds(20))
        #expect(Self.reminders(cluster).isEmpty)
        cluster.clockAhead = Self.day * 91
        cluster.run(for: .seconds(20))
        #expect(Self.reminders(cluster).count == 1)
        #expect(cluster.ask(.reviewPlan("app", reason: "all is as it should be"))?.outcome == .done)
        cluster.clockAhead = Self.day * 180
        cluster.run(for: .seconds(20))
        #expect(Self.reminders(cluster).count == 1)
    }

    @Test func aPlanIsReviewedSoonAfterItWasNeeded() {
        var plan = Plan.example()
        plan.reviews = Self.day * 90
        let cluster = Cluster.healthy(plan)
        cluster.kill("a")
        cluster.run(for: .seconds(120))
        cluster.revive("a")
        cluster.run(for: .seconds(300))
        #expect(Self.reminders(cluster).isEmpty)
        cluster.clockAhead = Self.day * 8
        cluster.run(for: .seconds(20))
        #expect(Self.reminders(cluster).count == 1)
    }

    private static func changes(_ cluster: Cluster) -> [String]? {
        guard case .followUps(let view)? = cluster.ask(.followUps(includeDone: false))?.body else { return nil }
        return view.reviews.first?.changes
    }

    @Test func operatorsAreRemindedOnceOfAPlanWhoseRegionsOrRecordsHaveChanged() {
        var plan = Plan.example()
        plan.reviews = Self.day * 90
        let record = DNSRecordPlan(name: "app.example.com", type: .a, ttl: .seconds(5), values: ["a": ["192.0.2.1"]])
        plan.dns = [DNSGroup(id: "public", uses: "rfc2136", with: ["server": "ns"], records: [record])]
        let cluster = Cluster.healthy(plan)
        plan.dns[0].records[0].ttl = .seconds(60)
        plan.scenarios[0].runbook[0].timeout = .seconds(7)
        cluster.apply(plan)
        #expect(Self.changes(cluster) == [], "these are no infrastructure")
        plan.regions.append(PlannedRegion(id: "d", role: .witness))
        plan.dns[0].records[0].values["a"] = ["192.0.2.9"]
        cluster.apply(plan)
        let news = ["region d is new", "DNS record app.example.com A has changed"]
        #expect(Self.changes(cluster) == news)
        cluster.clockAhead = Self.day * 6
        cluster.run(for: .seconds(20))
        #expect(Self.reminders(cluster).isEmpty)
        cluster.clockAhead = Self.day * 8
        cluster.run(for: .seconds(20))
        let line = "changed since the first plan: " + news.joined(separator: "; ")
        #expect(Self.reminders(cluster).map(\.details.first) == [line])
        cluster.restartController()
        cluster.clockAhead = Self.day * 80
        cluster.run(for: .seconds(20))
        #expect(Self.reminders(cluster).count == 1, "once")
        #expect(cluster.ask(.reviewPlan("app", reason: "d is in it"))?.outcome == .done)
        #expect(Self.changes(cluster) == [])
    }

    @Test func aNewServiceOnAHostIsAChangeAndAnAbsentHostIsNone() throws {
        var plan = Plan.example()
        plan.reviews = Self.day * 90
        let cluster = Cluster.healthy(plan, more: ["a1": ["postgres.promote.main", "postgres.fence.main"]])
        cluster.run(for: .seconds(3610))
        cluster.kill(agent: "a1")
        cluster.run(for: .seconds(610))
        #expect(Self.changes(cluster) == [])
        let agent = try #require(cluster.agents["a1"])
        agent.hooks += ["s3.restore.assets", "s3.manifest.assets", "cleanup"]
        cluster.revive(agent: "a1")
        cluster.run(for: .seconds(610))
        #expect(Self.changes(cluster) == ["service assets in a is new"])
        #expect(cluster.journal.count { if case .followUp(.equipped) = $0.event { true } else { false } } == 2)
        #expect(Self.reminders(cluster).isEmpty)
    }

    @Test func anUnknownIncidentOrActionIsRefused() {
        let cluster = Cluster.healthy()
        let promise = OperatorCommand.promise(
            text: "x",
            owner: "x",
            due: cluster.wall,
            incident: "INC-9",
            application: nil
        )
        #expect(cluster.ask(promise)?.outcome == .usage)
        #expect(cluster.ask(.finishAction("A-9", reason: "x"))?.outcome == .usage)
        #expect(cluster.ask(.reviewPlan("blog", reason: "x"))?.outcome == .usage)
    }
}
