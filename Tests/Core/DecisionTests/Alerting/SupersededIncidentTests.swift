import Decision
import Domain
import Testing

/// A region degrades for two applications, and is lost ten minutes later.
@Suite struct SupersededIncidentTests {
    private let cluster = Cluster()
    private let earlier: [IncidentID]

    init() throws {
        cluster.serving = ["a", "b"]
        for id in ["a1", "a2", "b1", "b2", "c1", "c2"] {
            cluster.addAgent(AgentID(id), in: RegionID(String(id.prefix(1))), guarding: nil)
        }
        var plan = Plan.example(mode: .approval)
        plan.fencing = .none
        plan.checks[1].isCritical = true
        plan.communications = Communications(
            channels: [Channel(id: "pager", uses: "pagerduty"), Channel(id: "mail", uses: "email")],
            contacts: [Contact(id: "john", email: "john@example.com")]
        )
        plan.communications.escalation = [Escalation(to: ["john"], after: .seconds(900))]
        for name in ["shop", "blog"] as [ApplicationID] {
            plan.application = name
            cluster.apply(plan)
        }
        cluster.run(for: .seconds(10))
        cluster.unready = ["a"]
        cluster.run(for: .seconds(10))
        earlier = cluster.pages.filter { $0.title.contains("degraded") }.compactMap(\.incident).unique
        try #require(earlier.count == 2)
        cluster.clockAhead += .seconds(600)
        cluster.kill("a")
        cluster.run(for: .seconds(15))
    }

    @Test(arguments: [false, true])
    func onlyTheSharedIncidentEscalatesAndOnTheOriginalSchedule(isAcknowledged: Bool) throws {
        let shared = try #require(cluster.controller.cluster.openIncident(about: .verdict("a", .failed)))
        if isAcknowledged { #expect(cluster.ask(.acknowledge(shared.id))?.outcome == .done) }
        cluster.clockAhead += .seconds(300)
        cluster.run(for: .seconds(2))
        let escalated = cluster.notified.filter { $0.channel == "john" }.compactMap(\.notification.incident)
        #expect(escalated.unique == (isAcknowledged ? [] : [shared.id]))
    }

    @Test func resolvingTheEarlierIncidentsDoesNotUndoARejectedFailover() throws {
        let questions = cluster.controller.cluster.questions.values.map(\.question.id)
        try #require(questions.count == 2)
        for id in questions { #expect(cluster.ask(.answer(id, isApproved: false, reason: "wait"))?.outcome == .done) }
        for id in earlier { #expect(cluster.ask(.resolve(id, reason: "duplicate"))?.outcome == .done) }
        cluster.run(for: .seconds(5))
        #expect(cluster.controller.cluster.questions.isEmpty)
    }
}
