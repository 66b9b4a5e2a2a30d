import Domain
import OperatorAPI
import Testing

@testable import Commands

/// What the pages say, and how honest they are about their age.
struct ConsolePageTests {
    private let night = Night()

    private static var withoutQuorum: StatusView {
        var status = Night.asking(loss: nil)
        status.undecided = UndecidedView(since: Samples.now, reason: "etcd has no leader")
        return status
    }

    @Test func allPagesShareOneQuestionASecond() async throws {
        let (first, second) = (night.controller(), night.controller("b:7420"))
        let visit = try await Visit(first, second)
        for _ in 1...5 {
            for _ in 1...7 { _ = await visit.get() }
            visit.time.pass(.seconds(1))
        }
        #expect(first.asked.count + second.asked.count <= 6)
    }

    @Test func whenNoControllerAnswersThePageSaysItsAgeAndTakesNoOrder() async throws {
        let visit = try await Visit(night.controller())
        _ = await visit.get()
        night.status.withLock { $0 = nil }
        visit.time.pass(.seconds(5))
        #expect(await !visit.get().body.contains(#"id="stale""#))
        visit.time.pass(.seconds(19))
        let page = await visit.get().body
        #expect(
            page.contains("No controller has answered") && page.contains("for 24s") && page.contains("a:7420 refuses")
        )
        #expect(
            page.contains("Customers cannot use printapp") && page.contains("<button disabled>")
                && !page.contains("<button>")
        )
    }

    @Test func anotherControllerTakesOverUnnoticed() async throws {
        let other = Night()
        let visit = try await Visit(night.controller(), other.controller("b:7420"))
        other.status.withLock { $0 = nil }
        _ = await visit.get()
        night.status.withLock { $0 = Self.withoutQuorum }
        other.status.withLock { $0 = Samples.briefed([Samples.well]) }
        visit.time.pass(.seconds(10))
        let page = await visit.get().body
        #expect(page.contains("all is well") && !page.contains(#"id="alone""#), "\(page)")
    }

    @Test func anElectionIsNoAlarmButALostQuorumIs() async throws {
        let visit = try await Visit(night.controller())
        _ = await visit.get()
        night.status.withLock { $0 = Self.withoutQuorum }
        visit.time.pass(.seconds(3))
        #expect(await !visit.get().body.contains("No decisions are possible"))
        visit.time.pass(.seconds(2))
        let page = await visit.get().body
        #expect(
            page.contains("No decisions are possible") && page.contains("etcd has no leader")
                && !page.contains("<button>")
        )
        night.status.withLock { $0 = Night.asking(loss: nil) }
        visit.time.pass(.seconds(1))
        #expect(await visit.get().body.contains("<button>Yes"))
    }

    @Test func beforeAnyAnswerNothingIsSaidToBeWell() async throws {
        night.status.withLock { $0 = nil }
        let page = try await Visit(night.controller()).get()
        #expect(page.status == 503 && page.body.contains("a:7420 refuses"))
    }

    @Test(arguments: ["", "applications/printapp", "incidents", "incidents/INC-1", "confirm?order=reject+Q-7"])
    func whatPeopleAndHooksWriteStaysText(page: String) async throws {
        let text = "<script>\"onload=\u{301}\"\u{301}<\u{301}i \u{1B}[2J\u{202E}"
        var status = Night.asking(loss: nil)
        var (briefing, incident) = (try #require(status.applications[0].briefing), Samples.incident)
        (briefing.headline, briefing.wrong, briefing.waitsFor) = (text, [text, text], text)
        (briefing.choices[0].text, briefing.did) = (text, [.init(at: Samples.now, text)])
        (incident.title, incident.timeline) = (text, [.init(at: Samples.now, by: OperatorName(text), text: text)])
        status.applications[0].briefing = briefing
        status.applications[0].onCall = text
        status.applications += Samples.briefed([Samples.well]).applications
        status.openIncidents = [incident]
        night.status.withLock { [status] in $0 = status }
        let bytes = Array(try await Visit(night.controller()).get(page).body.utf8)
        #expect(bytes.contains(Array("&lt;script&gt;&quot;onload=".utf8)))
        for part in ["<script>", "\"onload", "\"\u{301}", "<\u{301}", "\u{1B}", "\u{202E}"] {
            #expect(!bytes.contains(Array(part.utf8)))
        }
    }

    @Test func manyApplicationsFitAndThoseThatNeedAPersonComeFirst() async throws {
        var status = Samples.briefed(Array(repeating: Samples.well, count: 199) + [Samples.held])
        for index in 0..<199 { status.applications[index].application = ApplicationID("shop-\(index)") }
        night.status.withLock { [status] in $0 = status }
        let visit = try await Visit(night.controller())
        let page = await visit.get().body
        #expect(page.contains("1 of 200 applications needs you") && page.utf8.count < 100_000)
        #expect(page.firstMatch(of: /applications\/([\w-]+)/)?.1 == "printapp")
        #expect(await visit.get("?find=Shop-19").body.matches(of: /applications\/shop/).count == 10)
    }

    @Test func aWrongNameIsAnsweredWithTheRightOne() async throws {
        let page = try await Visit(night.controller()).get("applications/printap")
        #expect(page.status == 404 && page.body.contains("printapp"))
    }

    @Test func stepsLieOnOneClock() {
        let view = Viewpoint(places: Places(folder: "f"), token: "", here: "")
        let markup = RunbookBars(execution: Samples.execution(), view: view).html.markup
        let bars = markup.matches(of: /<rect class="(\w+)"[^>]*x="([\d.]+)%" width="([\d.]+)%"/).map {
            "\($0.1) \($0.2) \($0.3)"
        }
        // Of 34 s: 3.2 s that ended 30 s ago, the last 20 s, and the last 12 s.
        #expect(bars == ["good 2.3 9.4", "wait 41.1 58.9", "tried 64.7 35.3"])
    }
}
