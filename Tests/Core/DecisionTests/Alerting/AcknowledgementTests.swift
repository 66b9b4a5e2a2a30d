import Decision
import Domain
import Testing

/// A page that was acknowledged where it was sent.
struct AcknowledgementTests {
    private static func outage(token: Bool = true) throws -> (cluster: Cluster, incident: Incident) {
        var plan = Plan.example(mode: .approval)
        let parameters: Parameters = token ? ["token_file": "/token"] : [:]
        plan.communications = Communications(
            channels: [Channel(id: "pager", uses: "pagerduty", with: parameters), Channel(id: "mail", uses: "email")],
            contacts: [Contact(id: "cto", email: "cto@example.com")],
            escalation: [Escalation(to: ["cto"], after: .seconds(300))]
        )
        let cluster = Cluster.healthy(plan)
        cluster.run(for: .seconds(60))
        #expect(cluster.questionsForAcknowledgements == 0, "nothing is open")
        cluster.kill("a")
        cluster.run(for: .seconds(60))
        let incidents = cluster.controller.cluster.incidents.values
        return (cluster, try #require(incidents.first { $0.resolvedAt == nil && $0.title.contains("failed") }))
    }

    private static func acknowledgedBy(_ incident: Incident, in cluster: Cluster) -> OperatorName? {
        cluster.controller.cluster.incidents[incident.id]?.acknowledgedBy
    }

    @Test func acknowledgementOnThePagerEndsTheEscalation() throws {
        let (cluster, incident) = try Self.outage()
        let jane = Acknowledgement(by: "Jane Smith", at: cluster.wall)
        cluster.acknowledgements = [jane, Acknowledgement(by: "John Doe", at: cluster.wall + .seconds(1))]
        _ = try #require(cluster.run(atMost: .seconds(21)) { Self.acknowledgedBy(incident, in: cluster) != nil })
        cluster.run(for: .seconds(600))
        #expect(Self.acknowledgedBy(incident, in: cluster) == "Jane Smith")
        #expect(cluster.controller.cluster.incidents[incident.id]?.commander == "Jane Smith")
        #expect(!cluster.pagedChannelIDs.contains("cto"))
        let reported = cluster.notified.filter {
            $0.notification.severity == .acknowledged && $0.notification.incident == incident.id
        }
        #expect(reported.map(\.channel) == ["mail"], "the pager shows it already")
        let line = cluster.controller.cluster.incidents[incident.id]?.timeline.map(\.text)
        #expect(line?.contains("incident \(incident.id) acknowledged by Jane Smith through pager") == true)
    }

    @Test func nothingIsAskedOnceAllPagesAreAcknowledged() throws {
        let (cluster, _) = try Self.outage()
        for incident in cluster.controller.cluster.incidents.values { _ = cluster.ask(.acknowledge(incident.id)) }
        cluster.run(for: .seconds(1))
        let before = cluster.questionsForAcknowledgements
        #expect(before > 0)
        cluster.run(for: .seconds(300))
        #expect(cluster.questionsForAcknowledgements == before)
    }

    @Test func aPagerWithoutATokenIsNotAsked() throws {
        #expect(try Self.outage(token: false).cluster.questionsForAcknowledgements == 0)
    }

    /// The earlier incident was never resolved at the pager, so the pager merges the new page into it.
    @Test func anAcknowledgementOfAnEarlierIncidentDoesNotCount() throws {
        let (cluster, incident) = try Self.outage()
        cluster.acknowledgements = [Acknowledgement(by: "Jane Smith", at: incident.openedAt + .seconds(-600))]
        cluster.run(for: .seconds(300))
        #expect(Self.acknowledgedBy(incident, in: cluster) == nil)
        #expect(cluster.pagedChannelIDs.contains("cto"))
    }

    @Test func aPagerThatDoesNotAnswerIsShownAndChangesNothing() throws {
        let (cluster, incident) = try Self.outage()
        let pages = cluster.pages.count
        cluster.acknowledgementFailure = DeliveryFailure(reason: "it answers 401", mayRetry: false)
        cluster.run(for: .seconds(60))
        #expect(Self.acknowledgedBy(incident, in: cluster) == nil)
        #expect(cluster.pages.count == pages)
        #expect(Self.unknown(in: cluster) == ["pager: it answers 401"])
        cluster.acknowledgementFailure = nil
        cluster.run(for: .seconds(60))
        #expect(Self.unknown(in: cluster) == nil)
    }

    // MARK: Links

    @Test func aLinkAcknowledgesAsACommandDoes() throws {
        let (cluster, incident) = try Self.outage()
        cluster.handle(.acknowledgedByLink(LinkAcknowledgement(of: incident.id, on: "mail", by: "Jane Smith")))
        cluster.handle(.acknowledgedByLink(LinkAcknowledgement(of: incident.id, on: "mail", by: "John Doe")))
        cluster.run(for: .seconds(600))
        #expect(Self.acknowledgedBy(incident, in: cluster) == "Jane Smith")
        #expect(!cluster.pagedChannelIDs.contains("cto"))
        let reported = cluster.notified.filter { $0.notification.severity == .acknowledged }.map(\.channel)
        #expect(reported == ["mail", "pager"], "others read that channel too")
    }

    @Test func theLeaderTakesWhatWasAcknowledgedAtAnotherController() {
        var bench = LeaderBench()
        bench.lack(["c2": [Shortfall(application: "app", dns: "public", part: "DNS public", reason: "no key")]])
        for _ in 1...2 { bench.publish(LinkAcknowledgement(of: "INC-1", on: "team", by: "Jane Smith"), by: "c3") }
        let taken = bench.records.filter { if case .incident(.acknowledged) = $0 { true } else { false } }
        #expect(taken == [.incident(.acknowledged(id: "INC-1", by: "Jane Smith", channel: "team"))])
    }

    private static func unknown(in cluster: Cluster) -> [String]? {
        guard case .status(let status)? = cluster.ask(.status)?.body else { return [] }
        return status.applications.first?.acknowledgementsUnknown
    }

    @Test func aPagerGetsThePauseThatItAsksFor() throws {
        let (cluster, _) = try Self.outage()
        cluster.acknowledgementFailure = DeliveryFailure(reason: "slow", mayRetry: true, retryAfter: .seconds(120))
        cluster.run(for: .seconds(11))
        let before = cluster.questionsForAcknowledgements
        cluster.run(for: .seconds(100))
        #expect(cluster.questionsForAcknowledgements == before)
        cluster.run(for: .seconds(30))
        #expect(cluster.questionsForAcknowledgements > before)
    }
}
