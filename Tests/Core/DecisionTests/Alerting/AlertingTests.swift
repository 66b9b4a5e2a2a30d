import Decision
import Domain
import Testing
import TestSupport

/// Who is notified of what, and when, during an outage.
@Suite struct AlertingTests {
    private static let customers = Announcement(
        channel: "status-page",
        text: "Orders cannot be placed at the moment.",
        over: "Orders can be placed again, after {{downtime}}."
    )

    private static func plan(_ change: (inout Communications) -> Void) -> Plan {
        var plan = Plan.example(mode: .approval)
        plan.communications = Communications(
            channels: [
                Channel(id: "pager", uses: "pagerduty"), Channel(id: "mail", uses: "email"),
                Channel(id: "status-page", uses: "statuspage"),
            ],
            contacts: [
                Contact(id: "jane", name: "Jane Smith", email: "jane@example.com"),
                Contact(id: "john", role: "DevOps Lead", email: "john@example.com"),
                Contact(id: "cto", email: "cto@example.com"),
            ]
        )
        change(&plan.communications)
        return plan
    }

    private static func outage(_ change: (inout Communications) -> Void) -> Cluster {
        let cluster = Cluster.healthy(plan(change))
        cluster.kill("a")
        cluster.run(for: .seconds(60))
        return cluster
    }

    /// Only wall clocks advance: nothing else happens in that time.
    private static func pass(_ minutes: Int, in cluster: Cluster) {
        for _ in 0..<minutes {
            cluster.clockAhead += .seconds(59)
            cluster.run(for: .seconds(1))
        }
    }

    private static func isLoss(_ incident: Incident) -> Bool {
        if case .verdict = incident.subject { true } else { false }
    }

    private static func times(of channel: ChannelID, _ severity: Notification.Severity, in cluster: Cluster) -> [Int64]
    {
        let start = cluster.controller.cluster.incidents.values.map(\.openedAt).min() ?? cluster.wall
        return cluster.notified.filter { $0.channel == channel && $0.notification.severity == severity }
            .map { ($0.at - start).components.seconds / 60 }
    }

    // MARK: Staff

    @Test func theNextOperatorsArePagedUntilSomeoneAcknowledges() throws {
        let cluster = Self.outage {
            $0.escalation = [
                Escalation(to: ["john"], after: .seconds(900)), Escalation(to: ["cto"], after: .seconds(1800)),
            ]
        }
        #expect(cluster.pagedChannelIDs == ["pager", "mail"], "no one else yet")
        Self.pass(15, in: cluster)
        #expect(Self.times(of: "john", .page, in: cluster) == [15])
        cluster.restartController()
        cluster.run(for: .seconds(60))
        #expect(Self.times(of: "john", .page, in: cluster) == [15], "a new leader repeats nothing")
        let incident = try #require(cluster.controller.cluster.incidents.values.first(where: Self.isLoss))
        #expect(cluster.ask(.acknowledge(incident.id))?.outcome == .done)
        Self.pass(60, in: cluster)
        #expect(!cluster.pagedChannelIDs.contains("cto"))
        #expect(Self.times(of: "john", .acknowledged, in: cluster) == [16], "he need not get up")
    }

    @Test func applyingAPlanSuggestsTestingItsNewChannels() {
        let cluster = Cluster.healthy()
        let plan = Self.plan { _ in }
        cluster.apply(plan)
        #expect(
            cluster.answers.last?.message.contains("next: holdfast notify test pager") == true,
            "\(cluster.answers)"
        )
        cluster.apply(plan)
        #expect(cluster.answers.last?.message.contains("notify test") == false)
    }

    @Test func escalationStopsOnceTheApplicationRunsElsewhere() {
        var plan = Self.plan { $0.escalation = [Escalation(to: ["cto"], after: .seconds(300))] }
        for index in plan.scenarios.indices { plan.scenarios[index].mode = .automatic }
        let cluster = Cluster.healthy(plan)
        cluster.kill("a")
        cluster.run(for: .seconds(60))
        Self.pass(60, in: cluster)
        #expect(cluster.activeRegion == "b")
        #expect(!cluster.pagedChannelIDs.contains("cto"))
    }

    /// The region that was left may be repaired much later.
    @Test func anOldIncidentMakesNoEmergencyOfABriefFault() {
        var plan = Self.plan {
            $0.escalation = [Escalation(to: ["cto"], after: .seconds(300))]
            var late = Self.customers
            late.after = .seconds(300)
            $0.announcements = [late]
        }
        for index in plan.scenarios.indices { plan.scenarios[index].mode = .automatic }
        let cluster = Cluster.healthy(plan)
        cluster.kill("a")
        cluster.run(for: .seconds(60))
        Self.pass(60, in: cluster)
        cluster.serving.remove("b")
        cluster.run(for: .seconds(20))
        #expect(cluster.verdict("b") != .healthy)
        cluster.serving.insert("b")
        cluster.run(for: .seconds(60))
        #expect(cluster.pagedChannelIDs == ["pager", "mail"])
    }

    @Test func whoeverIsOnCallGetsThePages() {
        let plan = Self.plan { $0.onCall = Rota(turns: ["jane", "john"], from: "2026-12-21") }
        let cluster = Cluster.healthy(plan)
        cluster.turn = Turn(["jane"], until: nil)
        cluster.run(for: .seconds(310))
        cluster.kill("a")
        cluster.run(for: .seconds(60))
        #expect(cluster.pagedChannelIDs == ["pager", "mail", "jane"])
    }

    @Test func inAGapOfTheRotaEveryoneIsPagedIfNoOtherChannelIs() {
        let onlyTheirOwn = Self.plan {
            $0.onCall = Rota(calendar: "/etc/holdfast/on-call.ics")
            $0.channels = [
                Channel(id: "log", uses: "log"), Channel(id: "jane-phone", uses: "webhook"),
                Channel(id: "john-phone", uses: "webhook"),
            ]
            $0.contacts = [Contact(id: "jane", channel: "jane-phone"), Contact(id: "john", channel: "john-phone")]
        }
        let cluster = Cluster.healthy(onlyTheirOwn)
        cluster.run(for: .seconds(310))
        cluster.kill("a")
        cluster.run(for: .seconds(60))
        #expect(cluster.pagedChannelIDs == ["log", "jane-phone", "john-phone"])
    }

    /// Who was on call last, when the rota cannot be read any more.
    @Test(arguments: [
        // Its server does not answer.
        (true, 3600, ["jane"]), (true, 400, ["jane", "john", "cto"]),
        // It was read, and does not say who it is now.
        (false, 3600, ["jane", "john", "cto"]),
    ])
    func everyoneIsPagedWhenTheOnCallIsUnknown(mayRetry: Bool, length: Int, contacts: [ChannelID]) {
        let cluster = Cluster.healthy(Self.plan { $0.onCall = Rota(calendar: "https://example.com/on-call.ics") })
        cluster.turn = Turn(["jane"], until: cluster.wall + .seconds(length))
        cluster.run(for: .seconds(310))
        cluster.turn = nil
        cluster.rotaFailure = DeliveryFailure(reason: "no answer", mayRetry: mayRetry)
        cluster.run(for: .seconds(400))
        cluster.kill("a")
        cluster.run(for: .seconds(60))
        #expect(cluster.pagedChannelIDs.subtracting(["pager", "mail"]) == Set(contacts))
    }

    @Test func everyoneIsPagedWhenTheOnCallIsUnreachable() {
        let plan = Self.plan {
            $0.onCall = Rota(calendar: "/etc/holdfast/on-call.ics")
            $0.contacts[0].email = nil
        }
        let cluster = Cluster.healthy(plan)
        cluster.turn = Turn(["jane"], until: nil)
        cluster.run(for: .seconds(310))
        cluster.kill("a")
        cluster.run(for: .seconds(60))
        #expect(cluster.pagedChannelIDs.isSuperset(of: ["john", "cto"]))
    }

    /// Receivers route by it.
    @Test func everyMessageAboutAnIncidentNamesItsApplication() {
        let cluster = Self.outage { _ in }
        cluster.revive("a")
        cluster.run(for: .seconds(60))
        let messages = cluster.notified.map(\.notification).filter { $0.incident != nil }
        #expect(messages.contains { $0.severity == .page } && messages.contains { $0.severity == .resolved })
        #expect(
            messages.allSatisfy { $0.application == "app" },
            "\(messages.filter { $0.application == nil }.map(\.title))"
        )
    }

    @Test func operatorsWhoWerePagedLaterHearThatTheApplicationRunsElsewhere() throws {
        let cluster = Self.outage {
            $0.escalation = [Escalation(to: ["john"], after: .seconds(900))]
            $0.updates = .seconds(600)
        }
        Self.pass(16, in: cluster)
        let question = try #require(cluster.controller.cluster.questions.keys.first)
        let updates = cluster.notified.map(\.notification).filter { $0.title.hasPrefix("open for") }
        #expect(updates.last?.details.contains { $0.hasSuffix("(holdfast approve \(question))") } == true, "\(updates)")
        _ = cluster.ask(.answer(question, isApproved: true, reason: "go"))
        cluster.run(for: .seconds(60))
        let news = cluster.notified.filter { $0.channel == "john" }.map(\.notification.title)
        #expect(news.contains { $0.hasPrefix("app runs in b") }, "\(news)")
    }

    @Test func newIncidentLeadIsNotifiedOfTheRole() throws {
        let cluster = Self.outage { _ in }
        let id = try #require(cluster.controller.cluster.incidents.values.first?.id)
        let answer = cluster.ask(.handOver(id, to: "john"))
        cluster.run(for: .seconds(1))
        #expect(answer?.message == "john leads the work on incident \(id)")
        let news = cluster.notified.last { $0.channel == "john" }?.notification.title
        #expect(news?.hasPrefix("john leads the work on: ") == true)
        let other = cluster.ask(.handOver(id, to: "eve"))
        #expect(other?.message.hasSuffix("; notify eve yourself: the plan has no such contact") == true)
    }

    @Test func anIncidentHasOneOperatorWhoLeads() throws {
        let cluster = Self.outage { _ in }
        let id = try #require(cluster.controller.cluster.incidents.values.first?.id)
        _ = cluster.ask(.acknowledge(id))
        #expect(cluster.controller.cluster.incidents[id]?.commander == "ada")
        _ = cluster.ask(.handOver(id, to: "bob"))
        #expect(cluster.controller.cluster.incidents[id]?.commander == "bob")
        #expect(cluster.controller.cluster.incidents[id]?.acknowledgedBy == "ada")
    }

    // MARK: Customers

    @Test func customersReadOfALossOnceAndOfItsEnd() {
        let cluster = Self.outage { $0.announcements = [Self.customers] }
        Self.pass(10, in: cluster)
        #expect(Self.times(of: "status-page", .note, in: cluster).count == 1)
        cluster.revive("a")
        cluster.run(for: .seconds(120))
        let ends = cluster.notified.filter { $0.channel == "status-page" && $0.notification.severity == .resolved }
        #expect(ends.map(\.notification.title) == ["Orders can be placed again, after 11m."])
    }

    @Test func briefOutageIsNotAnnouncedToCustomers() {
        let cluster = Self.outage {
            var late = Self.customers
            late.after = .seconds(900)
            $0.announcements = [late]
        }
        Self.pass(5, in: cluster)
        cluster.revive("a")
        cluster.run(for: .seconds(60))
        Self.pass(60, in: cluster)
        #expect(!cluster.pagedChannelIDs.contains("status-page"))
    }

    /// A region that is cut off fences itself. Where nothing does, customers have the application though its agents are silent.
    @Test(arguments: [("app", Fencing.lease, true), ("other", .none, false)])
    func silentAgentsAreNewsForCustomersWhereTheyFence(name: ApplicationID, fencing: Fencing, isNews: Bool) {
        var plan = Self.plan { $0.announcements = [Self.customers] }
        (plan.application, plan.fencing) = (name, fencing)
        plan.scenarios[0].mode = .approval
        let cluster = Cluster.healthy(plan)
        cluster.cutOff = ["a"]
        cluster.run(for: .seconds(60))
        #expect(cluster.controller.cluster.applications[name]?.verdicts["a"] != .healthy)
        #expect(cluster.pagedChannelIDs.contains("status-page") == isNews)
    }

    @Test(arguments: [(true, 1), (false, 0)])
    func anOperatorDecidesWhatCustomersRead(isApproved: Bool, count: Int) throws {
        let cluster = Self.outage {
            var asked = Self.customers
            asked.needsApproval = true
            $0.announcements = [asked]
        }
        #expect(!cluster.pagedChannelIDs.contains("status-page"))
        let question = try #require(
            cluster.controller.cluster.questions.values.first { $0.question.text.contains("customers") }
        )
        #expect(
            cluster.ask(.answer(question.question.id, isApproved: isApproved, reason: "so be it"))?.outcome == .done
        )
        Self.pass(60, in: cluster)
        #expect(Self.times(of: "status-page", .note, in: cluster).count == count)
    }

    @Test func withoutAnAnswerCustomersReadItAfterTheGivenTime() {
        let cluster = Self.outage {
            var asked = Self.customers
            (asked.needsApproval, asked.publishAfter) = (true, .seconds(600))
            $0.announcements = [asked]
        }
        Self.pass(8, in: cluster)
        #expect(!cluster.pagedChannelIDs.contains("status-page"))
        Self.pass(2, in: cluster)
        #expect(Self.times(of: "status-page", .note, in: cluster) == [10])
    }

    /// The next leader says what the last one has decided, and did not send.
    @Test func nextLeaderSendsADeadLeadersPendingAnnouncement() throws {
        let cluster = Cluster.healthy(Self.plan { $0.announcements = [Self.customers] })
        cluster.deliveryFailure = DeliveryFailure(reason: "no answer", mayRetry: true)
        cluster.kill("a")
        cluster.run(for: .seconds(60))
        #expect(cluster.notified.isEmpty)
        cluster.deliveryFailure = nil
        cluster.restartController()
        cluster.run(for: .seconds(2))
        #expect(cluster.notified.filter { $0.channel == "status-page" }.count == 1)
        cluster.deliveryFailure = DeliveryFailure(reason: "no answer", mayRetry: true)
        cluster.revive("a")
        cluster.run(for: .seconds(600))
        cluster.deliveryFailure = nil
        _ = try #require(
            cluster.run(atMost: .seconds(61)) {
                cluster.notified.contains { $0.channel == "status-page" && $0.notification.severity == .resolved }
            },
            "what they read is never left standing"
        )
    }

    /// That may take hours.
    @Test func customersNeedNotWaitUntilTheOldSideIsAStandbyAgain() throws {
        var plan = Self.plan { $0.announcements = [Self.customers] }
        plan.scenarios[0].mode = .automatic
        let rejoin = Action(uses: "postgres.rejoin", with: ["region": "{{source}}", "database": "main"])
        plan.scenarios[0].runbook.append(Step(id: "rejoin", action: rejoin, needs: ["smoke"], timeout: .seconds(3600)))
        let cluster = Cluster.healthy(plan)
        cluster.kill("a")
        func texts() -> [String] { cluster.notified.filter { $0.channel == "status-page" }.map(\.notification.title) }
        _ = try #require(cluster.run(atMost: .seconds(30)) { texts().last?.hasPrefix("Orders can be placed") == true })
        #expect(texts().count == 2 && cluster.controller.cluster.openExecutions.count == 1, "\(texts())")
    }

    /// Nothing is over because a new leader, or a new plan, has no evidence yet.
    @Test func customersDoNotReadThatItIsOverWhileItIsNot() {
        let cluster = Self.outage { $0.announcements = [Self.customers] }
        cluster.restartController()
        cluster.run(for: .seconds(60))
        cluster.apply(
            Self.plan {
                $0.announcements = [Self.customers]
                $0.updates = .seconds(60)
            }
        )
        cluster.run(for: .seconds(60))
        #expect(Self.times(of: "status-page", .resolved, in: cluster).isEmpty)
        cluster.apply(Self.plan { _ in })
        cluster.run(for: .seconds(1))
        let isKept = cluster.controller.cluster.applications["app"]?.plan.communications.announcements.isEmpty == false
        #expect(isKept, "nothing would tell customers of the end")
    }

    // MARK: The whole story

    @Test func sixHoursAreReportedAsThePlanSays() throws {
        let cluster = Cluster.healthy(
            Self.plan {
                $0.updates = .seconds(3600)
                $0.onCall = Rota(turns: ["jane"], from: "2026-12-21")
                $0.escalation = [
                    Escalation(to: ["john"], after: .seconds(900)), Escalation(to: ["cto"], after: .seconds(1800)),
                ]
                var late = Self.customers
                (late.needsApproval, late.publishAfter) = (true, .seconds(600))
                $0.announcements = [late]
            }
        )
        cluster.turn = Turn(["jane"], until: nil)
        cluster.run(for: .seconds(310))
        let start = cluster.wall
        cluster.kill("a")
        cluster.run(for: .seconds(60))
        Self.pass(40, in: cluster)
        let incident = try #require(cluster.controller.cluster.incidents.values.first(where: Self.isLoss))
        _ = cluster.ask(.acknowledge(incident.id))
        Self.pass(120, in: cluster)
        _ = cluster.ask(.note(incident.id, text: "the provider repairs a power line"))
        Self.pass(195, in: cluster)
        cluster.revive("a")
        cluster.run(for: .seconds(60))
        try Golden().check(Self.story(of: cluster, since: start), against: "six-hours.txt")
    }

    /// One paragraph for each message, with all who got it.
    private static func story(of cluster: Cluster, since start: Timestamp) -> String {
        var paragraphs: [(notification: Notification, channels: [ChannelID])] = []
        for entry in cluster.notified where entry.at >= start {
            if let index = paragraphs.lastIndex(where: { $0.notification == entry.notification }) {
                paragraphs[index].channels.append(entry.channel)
            } else {
                paragraphs.append((entry.notification, [entry.channel]))
            }
        }
        return paragraphs.map { notification, channels in
            let minutes = (notification.at - start).components.seconds / 60
            let clock = "\(minutes / 60):\(minutes % 60 < 10 ? "0" : "")\(minutes % 60)"
            let names = channels.map(\.rawValue).joined(separator: ", ")
            let details = notification.details.map { "      \($0)\n" }.joined()
            return "\(clock) \(notification.severity.rawValue) to \(names)\n      \(notification.title)\n\(details)"
        }.joined()
    }
}
