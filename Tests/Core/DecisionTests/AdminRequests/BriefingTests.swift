import Decision
import Domain
import Foundation
import OperatorAPI
import TestSupport
import Testing

/// The on-call reads whether customers are served, why not, and what to type.
@Suite struct BriefingTests {
    @Test(arguments: IncidentCase.all)
    func pagesAndStatusSayWhatWasReviewed(incident: IncidentCase) throws {
        let cluster = incident.lived()
        let briefing = try #require(cluster.briefing)
        #expect(briefing.service == incident.service)
        let status =
            [briefing.headline] + briefing.rows(at: cluster.wall).map { "\($0.label)\t\($0.text)" }
            + briefing.next.lines
        let pages = cluster.shown.map { [$0.title] + $0.details }
        for text in pages + [status] {
            #expect(text.first?.hasPrefix("Customers ") == true, "\(text)")
            #expect(text.last?.wholeMatch(of: /(holdfast|systemctl) [ a-zA-Z0-9'-]+/) != nil, "\(text)")
        }
        let texts = pages.map { ["PAGE"] + $0 } + [["STATUS"] + status]
        let name = incident.testDescription.replacing(",", with: "").replacing(" ", with: "-")
        try Golden(below: "Briefings").check(
            texts.map { $0.joined(separator: "\n") + "\n" }.joined(separator: "\n"),
            against: "\(name).txt"
        )
    }

    @Test(arguments: IncidentCase.all.filter(\.isEndedByItsCommand))
    func lastLineDoesWhatItPromises(incident: IncidentCase) throws {
        let cluster = incident.lived()
        let command = try #require(cluster.briefing?.next.command)
        let answer = cluster.ask(try Self.order(command))
        cluster.run(for: .seconds(30))
        #expect(cluster.answers.last?.outcome == .done, "\(command): \(answer?.message ?? "")")
        #expect(cluster.writableRegions == ["b"] && cluster.dnsRegion == "b")
        #expect(cluster.briefing?.service == .served)
    }

    /// A real run gives other times in every text. So each scenario names the golden file that has the same incident.
    @Test func everyScenarioOfTheLaboratoryHasItsReviewedText() throws {
        let (stories, briefings) = (
            "Tests/Testing/SimulationTests/Scenarios", "Tests/Core/DecisionTests/AdminRequests/Briefings"
        )
        let texts = [
            "a_dead_primary_loses_no_more_than_was_foretold":
                "\(briefings)/the-standby-is-far-behind-and-the-active-region-dies.txt",
            "a_late_dns_write_of_a_paused_leader_is_refused": "\(stories)/f03-late-leader-wakes.story",
            "a_late_failover_counts_no_delay_as_data_loss": "\(stories)/f07-store-lost.story",
            "a_leader_that_dies_mid_runbook_is_replaced":
                "\(briefings)/the-controller-dies-in-the-middle-of-a-failover.txt",
            "a_lost_region_writes_nothing_while_the_other_does": "\(stories)/f01-active-region-cut-off-for-43s.story",
            "a_synchronous_standby_loses_nothing_that_was_confirmed":
                "\(briefings)/a-region-has-died-and-the-other-has-taken-over.txt",
            "all_of_etcd_is_lost_and_a_backup_restored": "\(stories)/f15-control-plane-restored.story",
            "doubtful_evidence_moves_nothing": "\(briefings)/the-controller-hears-no-other-region.txt",
            "lost_disks_cost_neither_orders_nor_a_failover": "\(stories)/f15-disk-of-store-full.story",
            "monitoring_has_no_gap_when_the_leader_dies": "\(stories)/f02-leader-dies-with-region.story",
            "pages_name_the_cause_in_the_application": "\(briefings)/a-bad-release-answers-with-errors.txt",
            "pages_name_the_cause_in_the_infrastructure": "\(briefings)/an-etcd-member-is-dead.txt",
            "planned_restarts_interrupt_no_orders": "\(briefings)/the-controller-is-restarted-by-plan.txt",
            "ready_says_no_where_etcd_would_lose_its_quorum": "\(briefings)/an-etcd-member-is-dead.txt",
            "the_api_goes_on_while_leaders_die": "\(stories)/f02-leader-dies-with-region.story",
            "the_console_goes_on_while_leaders_die": "\(stories)/f02-leader-dies-with-region.story",
            "two_operators_break_the_glass_without_a_majority": "\(stories)/f07-two-persons-break-the-glass.story",
        ]
        for file in try FileManager.default.contentsOfDirectory(
            atPath: repositoryFile("Tests/testbed/suites/lab/scenarios").path
        )
        where file.hasSuffix(".py") {
            let text = try #require(texts[String(file.dropLast(3))], "\(file) needs an incident case or a story")
            #expect(try String(contentsOf: repositoryFile(text), encoding: .utf8).contains("Customers "))
        }
    }

    /// What the command line makes of it.
    private static func order(_ command: String) throws -> OperatorCommand {
        let words = command.split(separator: " ").map(String.init)
        func value(of option: String) -> String? { words.firstIndex(of: option).map { words[$0 + 1] } }
        switch words[1] {
        case "approve": return .answer(QuestionID(words[2]), isApproved: true, reason: "")
        case "unfreeze":
            return .unfreeze(application: words[2] == "--reason" ? nil : ApplicationID(words[2]), reason: "")
        case "executions":
            try #require(words[2] == "retry")
            return .retry(ExecutionID(words[3]), step: StepID(words[4]), reason: "")
        case _:
            try #require(words[1] == "failover")
            var request = MoveRequest(kind: .failover, application: ApplicationID(words[2]), target: nil, reason: "")
            request.target = value(of: "--to").map { RegionID($0) }
            request.acceptedLoss = value(of: "--accept-loss").flatMap { Duration(text: $0) }
            return .move(request)
        }
    }

    /// The writes of the old region end before its verdict changes, and those of the new one begin before DNS points there.
    @Test func customersAreNeverSaidToBeServedDuringAMove() throws {
        let cluster = Cluster.healthy()
        _ = cluster.ask(.move(MoveRequest(kind: .switchover, application: "app", target: nil, reason: "patch")))
        var polls = 0
        while cluster.dnsRegion != "b" {
            #expect(cluster.briefing?.service != .served)
            polls += 1
            try #require(polls < 1000)
            cluster.run(for: .milliseconds(20))
        }
        cluster.run(for: .seconds(20))
        #expect(polls > 5 && cluster.briefing?.service == .served)
    }

    @Test func aFaultOfTheTargetIsNamedDuringAMove() {
        var plan = Plan.example()
        plan.checks[1].isCritical = true
        let cluster = Cluster.healthy(plan)
        cluster.failTheHookOfAFailover()
        cluster.unready = ["b"]
        cluster.run(for: .seconds(30))
        #expect(
            cluster.briefing?.wrong.contains("app in b fails the check ready") == true,
            "\(cluster.briefing?.wrong ?? [])"
        )
    }

    @Test func refusedWritesAreDatedOnlyWhereTheControllerSawThemBegin() throws {
        let cluster = Cluster.healthy(.measured())
        func database(takesWrites: Bool) {
            let main = DatabaseDescription(name: "main", application: "app", takesWrites: takesWrites)
            cluster.introduce("a1") { $0.databases = [main] }
        }
        for _ in 1...2 {
            database(takesWrites: true)
            cluster.run(for: .seconds(20))
            let stopped = cluster.wall
            database(takesWrites: false)
            cluster.run(for: .seconds(20))
            database(takesWrites: false)
            #expect(cluster.briefing?.since == stopped)
        }
        cluster.restartController()
        cluster.run(for: .seconds(30))
        let briefing = try #require(cluster.briefing)
        #expect(briefing.service == .notServed && briefing.since == nil && briefing.choices.isEmpty)
    }

    @Test func aFreezeSaysHowFarItReachesAndHowToAskAboutIt() {
        var plan = Plan.example()
        plan.communications.contacts = [Contact(id: "ada", phone: "+1-555-0100")]
        let cluster = Cluster.healthy(plan)
        plan.application = "other"
        plan.dns = []
        cluster.apply(plan)
        for (application, what) in [("app", "it"), (nil, "all 2 applications")] as [(ApplicationID?, String)] {
            _ = cluster.ask(.freeze(application: application, reason: "audit", duration: nil))
            cluster.run(for: .seconds(1))
            #expect(cluster.briefing?.did.map(\.text) == ["ada (+1-555-0100) has frozen \(what): audit"])
        }
    }

    @Test func noFailoverIsOfferedToARegionThatCannotTakeOver() throws {
        let cluster = Cluster.healthy()
        cluster.unready = ["b"]
        cluster.kill("a")
        cluster.run(for: .seconds(60))
        let briefing = try #require(cluster.briefing)
        #expect(briefing.choices.isEmpty && briefing.next.command == "holdfast ready app")
    }

    @Test func pageThatAsksAboutCustomersDoesNotEndWithTheFailover() throws {
        var plan = Plan.example(mode: .approval)
        plan.communications.channels.append(Channel(id: "news", uses: "statuspage"))
        var announcement = Announcement(channel: "news", text: "We are down.", over: "We are back.")
        announcement.needsApproval = true
        plan.communications.announcements = [announcement]
        let cluster = Cluster.healthy(plan)
        cluster.kill("a")
        cluster.run(for: .seconds(60))
        let questions = cluster.controller.cluster.questions.values.map(\.question)
        #expect(questions.count == 2)
        for question in questions {
            let page = try #require(cluster.shown.first { $0.title.contains(question.text) })
            #expect(page.details.last == "holdfast approve \(question.id)")
        }
    }

    @Test func lossIsCountedWithoutTheTestsOfAgents() throws {
        let cluster = Cluster.healthy(.measured())
        cluster.write(transactions: 300, behind: 5)
        guard case .objectives(let views)? = cluster.ask(.objectives)?.body else { throw CancellationError() }
        #expect(views.first?.targets.first?.loss?.transactions == 300)
    }

    @Test func stoppedStandbyIsPagedOnceUntilItFollowsAgain() throws {
        let cluster = Cluster.healthy(.measured())
        func count(_ severity: Domain.Notification.Severity) -> Int {
            cluster.pages.count { $0.severity == severity && $0.title.contains("b is not replicating from a") }
        }
        cluster.gauges = ["a": 0, "b": 0]
        cluster.logs["b"] = [.stopped: 1]
        cluster.run(for: .seconds(25))
        #expect(count(.page) == 0, "its source may just be restarted")
        cluster.run(for: .seconds(60))
        cluster.restartController()
        cluster.run(for: .seconds(60))
        #expect(count(.page) == 1 && count(.resolved) == 0)
        cluster.logs = [:]
        _ = try #require(cluster.run(atMost: .seconds(5)) { count(.resolved) == 1 })
    }

    @Test func standbyOfALostRegionIsNoPageOfItsOwn() {
        let cluster = Cluster.healthy(.measured(mode: .approval))
        cluster.gauges = ["a": 0, "b": 0]
        cluster.kill("a")
        cluster.logs["b"] = [.stopped: 1]
        cluster.run(for: .seconds(90))
        #expect(!cluster.pages.contains { $0.title.contains("is not replicating") })
    }

    @Test func pageBehindALinkSaysHowItStandsNow() throws {
        let cluster = Cluster.healthy(.example(mode: .approval))
        cluster.kill("a")
        cluster.run(for: .seconds(30))
        func lines() -> [String] { cluster.controller.briefingBehindLink(to: "INC-1", on: "ops").map(\.text) }
        let commands = cluster.controller.briefingBehindLink(to: "INC-1", on: "ops").filter(\.isCommand).map(\.text)
        #expect(Set(commands) == ["holdfast reject Q-1 --reason INC-1", "holdfast approve Q-1"])
        #expect(
            lines().first?.hasPrefix("Customers cannot use app: ") == true && lines().last == "holdfast approve Q-1",
            "\(lines())"
        )
        _ = cluster.ask(.answer("Q-1", isApproved: true, reason: ""))
        cluster.run(for: .seconds(30))
        #expect(lines().first?.hasPrefix("Customers can use app: ") == true, "\(lines())")
    }
}
