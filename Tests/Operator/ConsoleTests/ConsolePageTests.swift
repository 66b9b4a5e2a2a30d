import Domain
import OperatorAPI
import Ports
import TestSupport
import Testing

@testable import CLI
@testable import Client
@testable import Console
@testable import OperatorFixtures
@testable import Reports

/// What the pages say, and how honest they are about their age.
struct ConsolePageTests {
    private let pending = PendingApproval()

    private static var withoutQuorum: StatusView {
        var status = PendingApproval.asking(loss: nil)
        status.undecided = UndecidedView(since: status.at + .seconds(-5), reason: "etcd has no leader")
        return status
    }

    @Test func allPagesShareOneQueryPerSecond() async throws {
        pending.status.withLock { $0?.applications[0].map = .sample() }
        let controller = pending.controller()
        let visit = try await Visit(controller)
        for _ in 1...5 {
            for _ in 1...7 { _ = await visit.get() }
            visit.time.advance(by: .seconds(1))
        }
        #expect(controller.asked.count == 5)
    }

    @Test func whenNoControllerAnswersThePageSaysItsAgeAndTakesNoRequest() async throws {
        let visit = try await Visit(pending.controller())
        _ = await visit.get()
        pending.status.withLock { $0 = nil }
        visit.time.advance(by: .seconds(5))
        #expect(await !visit.get().body.contains(#"id="stale""#))
        visit.time.advance(by: .seconds(19))
        let page = await visit.get().body
        #expect(
            page.contains("No controller has answered") && page.contains("for 24s") && page.contains("a:7420 refuses")
        )
        #expect(
            page.contains("Customers cannot use printapp") && page.contains("<button disabled>")
                && !page.contains("<button>")
        )
    }

    /// Time stands still: a page that waited for the answer would never come.
    @Test(.timeLimit(.minutes(10))) func aSlowControllerHoldsUpNoPage() async throws {
        let (visit, controller) = try await visitOfSlowController()
        let answer = OneShot<Void>()
        controller.delay.withLock { $0 = { await answer.value } }
        visit.time.advance(by: .seconds(10))
        let page = await visit.get().body
        #expect(page.contains("No controller has answered") && page.contains("Customers cannot use printapp"))
        answer.fulfil(())
    }

    @Test func pageAwaitsFreshStatusAfterAPauseWithoutAlarming() async throws {
        let (visit, _) = try await visitOfSlowController()
        visit.time.advance(by: .seconds(3600))
        pending.status.withLock { $0 = Samples.briefed([Samples.well]) }
        let page = await visit.get().body
        #expect(page.contains("all is well") && !page.contains("No controller has answered"))
    }

    /// After its first page; each answer takes a second.
    private func visitOfSlowController() async throws -> (Visit, FakeController) {
        let controller = pending.controller()
        let visit = try await Visit(controller)
        controller.delay.withLock { [time = visit.time] in $0 = { time.advance(by: .seconds(1)) } }
        _ = await visit.get()
        return (visit, controller)
    }

    @Test func aControllerThatIsCutOffIsNotBelievedOverTheOthers() async throws {
        let other = PendingApproval()
        pending.status.withLock { $0 = Self.withoutQuorum }
        other.status.withLock { $0 = Samples.briefed([Samples.well]) }
        let visit = try await Visit(pending.controller(), other.controller("b:7420"))
        let page = await visit.get().body
        #expect(page.contains("all is well") && !page.contains(#"id="alone""#), "\(page)")
    }

    @Test(arguments: [
        (Verdict.healthy, Briefing.Service.served, ["switchover"]), (.healthy, .notServed, ["switchover", "failover"]),
        (.degraded, .notServed, ["switchover", "failover"]), (.failed, .notServed, ["failover"]),
    ])
    func aMoveThatLosesNothingIsOfferedWhileItMayWork(verdict: Verdict, service: Briefing.Service, kinds: [String])
        async throws
    {
        pending.status.withLock { status in
            guard var application = status?.applications[0] else { return }
            application.activeRegion = application.regions[0].region
            application.regions[0].verdict = verdict
            application.briefing?.service = service
            status?.applications = [application]
        }
        let page = try await Visit(pending.controller()).get().body
        #expect(page.matches(of: /order=(\w+)%20printapp%20--to/).map { String($0.1) } == kinds)
    }

    @Test func approvalWithUnknownCostTakesMoreThanOneClick() async throws {
        let second = QuestionView(id: "Q-8", application: "printapp", text: "Promote it?", askedAt: Samples.now)
        pending.status.withLock { $0?.questions.append(second) }
        let visit = try await Visit(pending.controller())
        let page = await visit.get().body
        #expect(page.contains("order=approve%20Q-8") && !page.contains("approve Q-8"))
        #expect(await visit.get("confirm?order=approve+Q-8").body.contains("Promote it?"))
    }

    @Test func anElectionIsNoAlarmUntilItLasts() async throws {
        let visit = try await Visit(pending.controller())
        _ = await visit.get()
        pending.status.withLock { $0?.leader = nil }
        visit.time.advance(by: .seconds(3))
        #expect(await !visit.get().body.contains("No decisions are possible"))
        visit.time.advance(by: .seconds(2))
        #expect(await visit.get().body.contains("No decisions are possible"))
    }

    @Test func aSilentStoreIsNoAlarmUntilItLasts() async throws {
        let visit = try await Visit(pending.controller())
        _ = await visit.get()
        pending.loseStore(for: .seconds(3))
        visit.time.advance(by: .seconds(5))
        #expect(await visit.get("alarm").body.allSatisfy(\.isWhitespace))
        pending.loseStore(for: .seconds(4))
        visit.time.advance(by: .milliseconds(950))
        for page in ["alarm", ""] {
            let text = await visit.get(page).body
            #expect(text.contains("No decisions are possible since") && text.contains("store does not answer"))
        }
    }

    @Test func whenItsControllerLosesTheStoreTheConsoleGoesOnWithAnother() async throws {
        let other = PendingApproval()
        other.status.withLock { $0 = nil }
        let visit = try await Visit(pending.controller(), other.controller("b:7420"))
        _ = await visit.get()
        pending.loseStore(for: .seconds(2))
        other.status.withLock { $0 = Samples.briefed([Samples.well]) }
        visit.time.advance(by: .seconds(2))
        let isWell = await eventually {
            _ = await visit.console.poller.latest(isRenewed: true)
            return await visit.get().body.contains("all is well")
        }
        #expect(isWell)
    }

    @Test func aControllerThatIsOnlyFarAwayIsAskedEachSecond() async throws {
        let (visit, controller) = try await visitOfSlowController()
        _ = await visit.get()
        #expect(await eventually { controller.asked.count { $0 == .status } == 2 })
    }

    @Test func quorumLossIsShownUntilTheQuorumRecovers() async throws {
        let visit = try await Visit(pending.controller())
        _ = await visit.get()
        pending.status.withLock { $0 = Self.withoutQuorum }
        visit.time.advance(by: .milliseconds(1500))
        let page = await visit.get().body
        #expect(page.contains("No decisions are possible") && page.contains("etcd has no leader"))
        #expect(!page.contains("<button>"))
        pending.status.withLock { $0 = PendingApproval.asking(loss: nil) }
        visit.time.advance(by: .seconds(1))
        #expect(await visit.get().body.contains("<button>Yes"))
    }

    @Test func nothingIsShownHealthyBeforeTheFirstResponse() async throws {
        pending.status.withLock { $0 = nil }
        let page = try await Visit(pending.controller()).get()
        #expect(page.status == 503 && page.body.contains("a:7420 refuses"))
    }

    @Test(arguments: ["", "applications/printapp", "incidents", "incidents/INC-1", "confirm?order=reject+Q-7"])
    func whatOperatorsAndHooksWriteStaysText(page: String) async throws {
        let text = "<script>\"onload=\u{301}\"\u{301}<\u{301}i \u{1B}[2J\u{202E}"
        var status = PendingApproval.asking(loss: nil)
        var (briefing, incident) = (try #require(status.applications[0].briefing), Samples.incident)
        (briefing.headline, briefing.wrong, briefing.waitsFor) = (text, [text, text], text)
        briefing.choices[0] = .init(text, cost: text, command: briefing.choices[0].command)
        briefing.did = [.init(at: Samples.now, text)]
        (incident.title, incident.timeline) = (text, [.init(at: Samples.now, by: OperatorName(text), text: text)])
        status.applications[0].briefing = briefing
        status.applications[0].onCall = text
        status.applications += Samples.briefed([Samples.well]).applications
        status.openIncidents = [incident]
        pending.status.withLock { [status] in $0 = status }
        let bytes = Array(try await Visit(pending.controller()).get(page).body.utf8)
        #expect(bytes.contains(Array("&lt;script&gt;&quot;onload=".utf8)))
        for part in ["<script>", "\"onload", "\"\u{301}", "<\u{301}", "\u{1B}", "\u{202E}"] {
            #expect(!bytes.contains(Array(part.utf8)))
        }
    }

    @Test func manyApplicationsFitAndThoseThatNeedAnOperatorComeFirst() async throws {
        var status = Samples.briefed(Array(repeating: Samples.well, count: 199) + [Samples.held])
        for index in 0..<199 { status.applications[index].application = ApplicationID("shop-\(index)") }
        pending.status.withLock { [status] in $0 = status }
        let visit = try await Visit(pending.controller())
        let page = await visit.get().body
        #expect(page.contains("1 of 200 applications needs you") && page.utf8.count < 100_000)
        #expect(page.firstMatch(of: /applications\/([\w-]+)/)?.1 == "printapp")
        #expect(await visit.get("?find=Shop-19").body.matches(of: /applications\/shop/).count == 10)
    }

    @Test func aWrongNameIsAnsweredWithTheRightOne() async throws {
        let page = try await Visit(pending.controller()).get("applications/printap")
        #expect(page.status == 404 && page.body.contains("printapp"))
    }

    @Test func stepsAreDrawnOnOneTimeAxis() {
        let view = RenderContext(
            places: ConsolePaths(folder: "f"),
            token: "",
            role: .act,
            root: HoldfastCommand.self,
            here: ""
        )
        let markup = RunbookBars(execution: Samples.execution(), view: view).html.markup
        let bars = markup.matches(of: /<rect class="(\w+)"[^>]*x="([\d.]+)%" width="([\d.]+)%"/).map {
            "\($0.1) \($0.2) \($0.3)"
        }
        // Of 34 s: 3.2 s that ended 30 s ago, the last 20 s, and the last 12 s.
        #expect(bars == ["good 2.3 9.4", "wait 41.1 58.9", "tried 64.7 35.3"])
    }
}
