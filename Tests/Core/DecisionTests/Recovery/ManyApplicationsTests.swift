import Decision
import Domain
import OperatorAPI
import Runbook
import Testing

/// One failure hits many applications: it is one incident, and applications move in order of priority
/// (safety contract, 3.2; failure F10).
@Suite struct ManyApplicationsTests {
    private static let names = (1...8).map { ApplicationID("app\($0)") }

    /// The checks of later applications are quicker, so that their verdicts come first.
    private static func plan(_ index: Int) -> Plan {
        var plan = Plan.example()
        plan.application = names[index]
        plan.priority = index
        plan.checks[0].every = .milliseconds(700 - 50 * index)
        return plan
    }

    private static func cluster(mayDegrade: Bool = false) -> Cluster {
        let cluster = Cluster()
        cluster.serving = ["a", "b"]
        for region in ["a", "b", "c"] as [RegionID] {
            for number in 1...2 {
                cluster.addAgent(AgentID("\(region)\(number)"), in: region, guarding: nil)
            }
        }
        for index in names.indices {
            var plan = plan(index)
            plan.fencing = .none
            plan.checks[1].isCritical = mayDegrade
            cluster.apply(plan)
        }
        cluster.run(for: .seconds(15))
        return cluster
    }

    private static func proposed(_ cluster: Cluster) -> [ApplicationID] {
        cluster.journal.compactMap { record in
            guard case .failover(.proposalOpened(let proposal)) = record.event else { return nil }
            return proposal.application
        }
    }

    @Test func theFirstByPriorityGoFirstThoughTheirVerdictsComeLast() throws {
        let cluster = Self.cluster()
        cluster.kill("a")
        _ = try #require(cluster.run(atMost: .seconds(30)) { Self.proposed(cluster).count == 8 })
        #expect(Set(Self.proposed(cluster).prefix(5)) == Set(Self.names.prefix(5)), "\(Self.proposed(cluster))")
    }

    @Test func aRegionThatDegradesBeforeItIsLostIsStillOneIncident() throws {
        let cluster = Self.cluster(mayDegrade: true)
        cluster.unready = ["a"]
        cluster.run(for: .seconds(10))
        let degraded = Set(cluster.pages.compactMap(\.incident))
        try #require(degraded.count == Self.names.count)

        cluster.kill("a")
        _ = try #require(cluster.run(atMost: .seconds(30)) { Self.proposed(cluster).count == 8 })
        let lost = Set(cluster.pages.filter { $0.title.contains("a has failed") }.compactMap(\.incident))
        #expect(lost.count == 1 && lost.isDisjoint(with: degraded), "\(cluster.pages.map(\.title))")

        cluster.unready = []
        cluster.revive("a")
        let resolved = cluster.run(atMost: .seconds(60)) {
            degraded.union(lost).isSubset(of: cluster.pages.filter { $0.severity == .resolved }.compactMap(\.incident))
        }
        #expect(resolved != nil)
    }

    @Test func nameServersAreNotFloodedByNewPlansOrANewLeader() {
        let names = (1...30).map { ApplicationID("app\($0)") }
        let cluster = Cluster()
        for name in names {
            var plan = Plan.example()
            plan.application = name
            plan.dns = [DNSGroup(id: "public", uses: "rfc2136", with: [:], records: [])]
            plan.communications.onCall = Rota(calendar: "/on-call.ics")
            cluster.apply(plan)
            _ = cluster.ask(.adoptDNS(application: name, group: "public", override: nil, reason: "ours"))
            cluster.run(for: .milliseconds(100))
        }
        cluster.run(for: .seconds(1))
        #expect(cluster.dnsKeyProbes.map(\.application) == names)

        (cluster.dnsReads, cluster.dnsKeyProbes, cluster.rotaReads) = ([], [], [])
        cluster.restartController()
        cluster.run(for: .seconds(5))
        for probes in [cluster.dnsReads, cluster.dnsKeyProbes] {
            #expect(probes.map(\.application).sorted() == names.sorted())
            #expect(probes.count { $0.at == probes[0].at } == 20)
        }
        #expect(cluster.rotaReads.count { $0 == cluster.rotaReads[0] } == names.count, "rotas are not staggered")
    }

    @Test func anUndecidedProbeDoesNotHideTheRefusedKeyOfAnotherApplication() throws {
        var plan = Plan.example()
        plan.dns = [DNSGroup(id: "public", uses: "rfc2136", with: [:], records: [])]
        let cluster = Cluster.healthy()
        for (name, key) in [("app", .refused("BADKEY")), ("other", .unseen)] as [(ApplicationID, DNSClockReading)] {
            (plan.application, cluster.dnsKey) = (name, key)
            cluster.apply(plan)
            cluster.run(for: .seconds(2))
            let views = try #require(cluster.ask(.ready).flatMap(OperatorQuestion<[ReadinessView]>.ready.view))
            #expect(views.flatMap(\.obstacles).contains { $0.reason.contains("BADKEY") }, "after the plan of \(name)")
        }
    }

    @Test func withoutALimitAllAreProposedAndCommitsAreSpread() throws {
        let count = 70
        let cluster = Cluster(settings: ControllerSettings(id: "c1", region: "c", mostSimultaneousFailovers: count))
        cluster.serving = ["a", "b"]
        for region in ["a", "b", "c"] as [RegionID] {
            for number in 1...2 { cluster.addAgent(AgentID("\(region)\(number)"), in: region, guarding: nil) }
        }
        for index in 0..<count {
            var plan = Plan.example()
            plan.application = ApplicationID("app\(index)")
            plan.fencing = .none
            cluster.apply(plan)
        }
        cluster.addPeers(["c2": ControllerPlace(region: "b")], beside: "c")
        cluster.run(for: .seconds(15))
        cluster.kill("a")
        func applications(where holds: (ApplicationSnapshot) -> Bool) -> Int {
            cluster.store.snapshot.applications.values.count(where: holds)
        }
        _ = try #require(cluster.run(atMost: .seconds(30)) { applications { $0.votes.count == 1 } == count })

        // All of the peer's votes arrive in one snapshot.
        cluster.changeSnapshot { snapshot in
            for (name, application) in snapshot.applications {
                snapshot.applications[name]?.votes["c2"] = application.votes["c1"]
            }
        }
        let first = applications { $0.assignment.region == "b" }
        #expect(first > 1 && first < count)
        _ = try #require(cluster.run(atMost: .seconds(5)) { applications { $0.assignment.region == "b" } == count })
        #expect(Self.proposed(cluster).count == count)
    }

    @Test func applicationBlockedByAnotherGateTakesNoSlot() throws {
        let cluster = Self.cluster()
        _ = cluster.ask(.freeze(application: "app1", reason: "audit", duration: nil))
        cluster.kill("a")
        _ = try #require(cluster.run(atMost: .seconds(30)) { Self.proposed(cluster).count == 7 })
        #expect(Set(Self.proposed(cluster).prefix(5)) == Set(Self.names[1...5]), "\(Self.proposed(cluster))")
    }

    @Test func aRegionThatIsLostForAllIsOneIncidentAndOnePage() throws {
        let cluster = Self.cluster()
        cluster.kill("a")
        _ = try #require(cluster.run(atMost: .seconds(40)) { Self.proposed(cluster).count == 8 })
        cluster.run(for: .seconds(10))
        let pages = cluster.pages.filter { $0.severity == .page }
        #expect(pages.map(\.title) == ["8 applications: active region a has failed"])
        #expect(pages.first?.details.first == Self.names.map(\.rawValue).joined(separator: ", "))
        let incidents = cluster.controller.cluster.incidents.values.filter { $0.resolvedAt == nil }
        #expect(incidents.map(\.applications.count) == [8])
        let timeline = incidents.first?.timeline.map(\.text).joined(separator: "\n") ?? ""
        for name in Self.names { #expect(timeline.contains("INC-1 concerns \(name)")) }
        cluster.revive("a")
        _ = try #require(cluster.run(atMost: .seconds(60)) { cluster.pages.contains { $0.severity == .resolved } })
        #expect(
            cluster.pages.last { $0.severity == .resolved }?.title
                == "resolved: 8 applications: active region a has failed"
        )
    }

    @Test(arguments: [0, 1]) func planThatExceedsTheAgentsCapacityIsReportedBeforehand(excess: Int) {
        let plan = Self.plan(0)
        var facts = LintFacts()
        facts.checksOfOthers["a"] = AgentReport.mostChecks - plan.checksRun(in: "a") + excess
        #expect(Lint.findings(in: plan, facts: facts).count { $0.code == .tooManyChecks } == excess)
    }

    @Test func aFailoverThatWaitsForItsTurnIsExplainedButNotPaged() throws {
        let cluster = Self.cluster()
        for id in ["b1", "b2"] as [AgentID] { cluster.agents[id]?.openHook = .running }
        cluster.kill("a")
        _ = try #require(cluster.run(atMost: .seconds(30)) { Self.proposed(cluster).count == 5 })
        cluster.run(for: .seconds(3))
        #expect(!cluster.pages.contains { $0.title.contains("held") })
        guard case .explanation(let view)? = cluster.ask(.explain(region: "a"))?.body else {
            Issue.record("nothing is explained")
            return
        }
        let waiting = view.judgements.filter { $0.missing.contains { $0.contains("simultaneous-failovers") } }
        #expect(waiting.map(\.application) == Array(Self.names[5...7]))
    }
}
