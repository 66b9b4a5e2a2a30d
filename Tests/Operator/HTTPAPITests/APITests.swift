import Domain
import Foundation
import OperatorAPI
import Ports
import Synchronization
import TestSupport
import Testing

@testable import Client
@testable import HTTPAPI
@testable import OperatorFixtures

/// An API client whose clock advances only during pauses.
private struct Caller {
    let time = FastForwardTime()
    let token = Token()
    let api: API

    init(_ controllers: FakeController...) throws {
        let environment = try Bench(controllers).commandEnvironment(time, FakeTerminal())
        api = API(Cluster(controllers, in: environment) { _ in nil }, in: environment)
    }

    /// A POST if there is a body.
    func ask(_ path: String, _ body: String? = nil, headers: [String: String] = [:], from peer: String = "192.0.2.1")
        async -> PageReply
    {
        let all = ["authorization": "Bearer \(token.text)", "content-type": "application/json"].merging(headers) { $1 }
        let request = PageRequest(
            method: body == nil ? "GET" : "POST",
            target: "/v1" + path,
            headers: all,
            body: Array((body ?? "").utf8),
            peer: peer
        )
        return await api.answer(request)
    }
}

/// Short pauses are over at once, and long waits never.
private final class FastForwardTime: TimeSource {
    private let time = ManualTime()

    var now: Moment { time.now }

    func advance(by duration: Duration) { time.advance(by: duration) }

    func sleep(until instant: Instant) async throws {
        let wait = instant - now.instant
        if wait <= .seconds(1) { advance(by: wait) } else { try await time.sleep(until: instant) }
    }
}

struct APITests {
    private static let examples = [
        "application": "printapp", "region": "us-east-1", "execution": "printapp-1", "incident": "INC-1",
    ]

    private static func filled(_ text: String) -> String {
        text.replacing(/\{(\w+)\}/) { examples[String($0.1)] ?? "" }
    }

    @Test func everyCommandHasARoute() throws {
        let file = repositoryFile("Sources/Core/OperatorAPI/OperatorCommand.swift")
        let cases = try String(contentsOf: file, encoding: .utf8).split(separator: "\n").prefix {
            !$0.contains("package var")
        }
        .compactMap { $0.firstMatch(of: /^    case (\w+)/).map { String($0.1) } }
        // Without their options, some routes give the plain command.
        let commands =
            Route.all.compactMap(\.example.command)
            + Route.all.compactMap { route in
                try? route.work(Input(texts: Self.examples.filter { route.hasInPath($0.key) }, body: [:])).command
            }
            + Route.all.compactMap { route in
                let texts = Self.examples.merging(["scenario": "repair"]) { $1 }.filter { route.hasInPath($0.key) }
                return try? route.work(Input(texts: texts, body: ["reason": "test"])).command
            }
        #expect(cases.count > 30 && Set(cases) == Set(commands.map { String("\($0)".prefix { $0 != "(" }) }))
        #expect(
            Route.all.allSatisfy { $0.example.command?.isQuestion == true || $0.method == "POST" },
            "GET changes nothing"
        )
        #expect(Set(Route.all.map(\.name)).count == Route.all.count)
    }

    @Test(arguments: Route.all.filter { $0.method == "GET" && $0.commandLine != nil }.map(\.name))
    func anAnswerIsWhatTheCommandLinePrints(name: String) async throws {
        let route = try #require(Route.all.first { $0.name == name })
        let words = Self.filled(route.commandLine ?? "").split(separator: " ").map(String.init)
        let printed = try await Bench([Day.controller()]).runAsOperator(words + ["--output", "json"])
        let reply = try await Caller(Day.controller()).ask(Self.filled(route.path))
        #expect(reply.status == 200 && reply.body == printed.output)
    }

    @Test(arguments: [
        (
            "/applications/printapp/moves",
            #"{"kind":"failover","reason":"x","acceptedLoss":"22m","overrides":["readiness"],"target":"b"}"#,
            "failover printapp --reason x --accept-loss 22m --override readiness --to b --no-follow", 202
        ),
        (
            "/applications/printapp/moves", #"{"kind":"failback","reason":"x","dryRun":true,"target":null}"#,
            "failback printapp --reason x --dry-run", 200
        ),
        ("/questions/Q-7/answer", #"{"isApproved":false}"#, "reject Q-7", 200),
        (
            "/applications/printapp/freeze", #"{"reason":"x","for":"1h30m"}"#, "freeze printapp --reason x --for 1h30m",
            200
        ),
        (
            "/executions/printapp-1/skip", #"{"step":"dns","reason":"x"}"#, "executions skip printapp-1 dns --reason x",
            200
        ),
        (
            "/agents/east-1/undrain", #"{"reason":"x","rejoined":true}"#, "agents undrain east-1 --reason x --rejoined",
            200
        ),
        ("/applications/shop/dns/public/fallback", #"{"reason":"x"}"#, "dns fallback shop public --reason x", 200),
        ("/controllers/c1/replace", #"{"with":"c4","reason":"x"}"#, "controllers replace c1 c4 --reason x", 200),
        ("/incidents/INC-1/acknowledge", "", "incidents ack INC-1", 200),
    ])
    func aRequestIsThatOfTheCommandLine(path: String, body: String, line: String, status: Int) async throws {
        let (typedAt, postedAt) = (Day.controller(), Day.controller())
        let printed = try await Bench([typedAt]).runAsOperator(
            line.split(separator: " ").map(String.init) + ["--output", "json"]
        )
        let caller = try Caller(postedAt)
        let reply = await caller.ask(path, body)
        #expect(postedAt.asked == typedAt.asked && postedAt.calls.map(\.token) == [caller.token.text])
        #expect(reply.status == status && reply.body == printed.output)
    }

    @Test(
        arguments: [
            (
                "/applications/printapp/moves", #"{"kind":"failover","reason":"x","dry_run":true}"#, 400,
                #"did you mean \"dryRun\""#
            ),
            (
                "/applications/printapp/moves", #"{"kind":"failover","reason":"x","dryRun":"true"}"#, 400,
                "must be true or false"
            ),
            (
                "/applications/printapp/moves?dryRun=true", #"{"kind":"failover","reason":"x"}"#, 400,
                "belongs in the JSON body"
            ),
            ("/applications/printapp/moves", #"{"kind":"#, 400, "one JSON object"),
            ("/freeze", #"{"reason":"x","application":"printapp"}"#, 400, "unknown field"),
            ("/freeze", #"{"reason":" "}"#, 400, "not blank"), ("/freeze", "{}", 400, "is missing"),
            ("/freeze", #"{"reason":"x","for":"99999999999999d"}"#, 400, "a duration"),
            ("/freeze", #"{"reason":\#(String(repeating: "[", count: 100_000))}"#, 400, "one JSON object"),
            ("/freeze", #"{"reason":"x","a":[\#(String(repeating: "0,", count: 500_000))0]}"#, 400, "one JSON object"),
            ("/journal?limit=0", nil, 400, "from 1 to 500"), ("/journal?after=1&after=2", nil, 400, "twice"),
            ("/freeze", nil, 405, "takes POST"), ("/statsu", nil, 404, "/v1/status"),
        ] as [(String, String?, Int, String)]
    )
    func aWrongRequestReachesNoController(path: String, body: String?, status: Int, words: String) async throws {
        let controller = Day.controller()
        let reply = try await Caller(controller).ask(path, body)
        #expect(
            reply.status == status && reply.type == "application/problem+json" && reply.body.contains(words),
            "\(reply.body)"
        )
        #expect(controller.asked.isEmpty)
    }

    @Test(arguments: ["", "Bearer ", "Basic YTpi", "Bearer holdfast_1"])
    func withoutATokenNoRouteAsksInTheNameOfTheCertificate(header: String) async throws {
        let controller = Day.controller()
        let caller = try Caller(controller)
        for route in Route.all {
            let reply = await caller.ask(
                route.path.replacing(/\{\w+\}/, with: "a"),
                route.method == "GET" ? nil : "{}",
                headers: ["authorization": header]
            )
            #expect(reply.status == 401 && reply.headers["www-authenticate"] == "Bearer", "\(route.path)")
        }
        #expect(controller.asked.isEmpty)
    }

    @Test func applicationsAreListedAsInTheStatus() async throws {
        let caller = try Caller(Day.controller())
        let bodies = try await [caller.ask("/applications"), caller.ask("/status")].map {
            try JSONDecoder().decode(JSON.self, from: Data($0.body.utf8))
        }
        #expect(bodies[0] == bodies[1]["applications"] && bodies[0] != [])
    }

    @Test func guessingSlowsUnknownTokensDownAndLocksNoneOut() async throws {
        let isKnown = Mutex(true)
        let caller = try Caller(
            FakeController { isKnown.withLock { $0 } ? Day.answer($0) : OperatorAnswer(refusal: .token, "no") }
        )
        func ask(with token: Token = Token(), from peer: String = "192.0.2.1") async -> String {
            let start = caller.time.now.instant
            let reply = await caller.ask("/status", headers: ["authorization": "Bearer \(token.text)"], from: peer)
            return "\(reply.status) after \((caller.time.now.instant - start).text)"
        }
        #expect(await ask(with: caller.token) == "200 after 0s")
        isKnown.withLock { $0 = false }
        for _ in 1...10 { #expect(await ask() == "401 after 0s") }
        #expect(await [ask(), ask(from: "192.0.2.2")] == ["401 after 250ms", "401 after 0s"])
        isKnown.withLock { $0 = true }
        #expect(await [ask(), ask(with: caller.token)] == ["200 after 250ms", "200 after 0s"])
        caller.time.advance(by: .seconds(60))
        #expect(await ask() == "200 after 0s")
    }

    @Test func delaysGrowWithTheQueueUpToALimit() async {
        let throttle = TokenThrottle(time: ManualTime())
        for _ in 1...10 { await throttle.note(401, for: Token(), from: "proxy") }
        var delays: [Duration] = []
        for _ in 1...100 { delays.append(await throttle.delay(for: Token(), from: "proxy")) }
        #expect(delays.prefix(2) == [.milliseconds(250), .milliseconds(500)] && delays.max() == .seconds(4))
    }

    @Test func oneTokenThatHasEndedDelaysNoOther() async {
        let (throttle, ended) = (TokenThrottle(time: ManualTime()), Token())
        for _ in 1...20 { await throttle.note(401, for: ended, from: "proxy") }
        #expect(await throttle.delay(for: Token(), from: "proxy") == .zero)
    }

    @Test func approvalIsNotSentOnceItsCallerMayHaveAResponse() async throws {
        let clock = Mutex<FastForwardTime?>(nil)
        let controller = FakeController { command in
            clock.withLock { $0?.advance(by: .seconds(20)) }
            return Day.answer(command)
        }
        let caller = try Caller(controller)
        clock.withLock { $0 = caller.time }
        let reply = await caller.ask("/questions/Q-7/answer", #"{"isApproved":true,"seenLoss":"41s"}"#)
        #expect(reply.status == 503 && controller.commands.isEmpty)
    }

    @Test(arguments: [("41s", 200), ("10s", 409)])
    func approvalIsNotSentIfItsCostHasGrown(seen: String, status: Int) async throws {
        let controller = Day.controller()
        let reply = try await Caller(controller).ask(
            "/questions/Q-7/answer",
            #"{"isApproved":true,"seenLoss":"\#(seen)"}"#
        )
        #expect(reply.status == status && controller.commands.count == (status == 200 ? 1 : 0))
    }

    @Test func aRequestIsRepeatedWithItsKeyUntilALeaderAnswers() async throws {
        let tries = Mutex(0)
        let controller = FakeController { command throws(PortError) in
            switch tries.withLock({
                $0 += 1; return $0
            }) {
            case 1: throw PortError(.outcomeUnknown, "it has died")
            case 2: return OperatorAnswer(.noQuorumOrLeader, "there is no leader")
            case _: return Day.answer(command)
            }
        }
        let reply = try await Caller(controller).ask("/freeze", #"{"reason":"x"}"#)
        #expect(
            reply.status == 200
                && controller.calls.map(\.key) == Array(repeating: reply.headers["idempotency-key"] ?? "none", count: 3)
        )
    }

    @Test(arguments: [(PortError.Code.unavailable, 503), (.outcomeUnknown, 504)])
    func anUnknownOutcomeIsNeverReportedAsNotApplied(first: PortError.Code, status: Int) async throws {
        let isFirst = Mutex(true)
        let controller = FakeController { _ throws(PortError) in
            throw PortError(
                isFirst.withLock { was in
                    defer { was = false }; return was
                } ? first : .unavailable,
                "no answer"
            )
        }
        #expect(try await Caller(controller).ask("/freeze", #"{"reason":"x"}"#).status == status)
    }

    @Test func aTestOfAChannelIsNotRepeated() async throws {
        let controller = FakeController { _ throws(PortError) in throw PortError(.outcomeUnknown, "no answer") }
        #expect(
            try await Caller(controller).ask("/channels/pager/test", "").status == 504 && controller.asked.count == 1
        )
    }

    @Test func streamsAreCountedUntilTheyAreLetGo() async throws {
        let caller = try Caller(Day.controller())
        var open: [PageReply] = []
        for _ in 1...32 { open.append(await caller.ask("/events")) }
        #expect(await caller.ask("/events").status == 429 && open.allSatisfy { $0.more != nil })
        open.removeLast()
        #expect(await caller.ask("/events").status == 200)
        withExtendedLifetime(open) {}
    }

    @Test func aReaderBeyondTheEndOfTheJournalGetsAnError() async throws {
        let reply = try await Caller(Day.controller()).ask("/events", headers: ["last-event-id": "999999"])
        #expect(reply.status == 404 && reply.body.contains("the journal ends at"))
    }

    @Test(arguments: ["9007199254740993", "9223372036854775808", "18446744073709551616", "-1", "seven"])
    func aLastEventIDThatIsNoPositionReachesNoController(id: String) async throws {
        let controller = Day.controller()
        let reply = try await Caller(controller).ask("/events?after=1", headers: ["last-event-id": id])
        #expect(reply.status == 400 && reply.body.contains("Last-Event-ID must be") && controller.asked.isEmpty)
    }

    /// A controller rejects the connection of a server whose certificate is revoked.
    @Test(arguments: [(PortError.Code.rejected, true), (.unavailable, false), (.outcomeUnknown, false)])
    func aStreamRetriesOnlyDuringAnOutage(code: PortError.Code, ends: Bool) async throws {
        let isWell = Mutex(true)
        let controller = FakeController { command throws(PortError) in
            guard isWell.withLock({ $0 }) else { throw PortError(code, "the reason") }
            return Day.answer(command)
        }
        let more = try #require(try await Caller(controller).ask("/events").more)
        isWell.withLock { $0 = false }
        #expect(await more()?.contains(/event: trouble\n.*the reason/) == true)
        #expect(await (more() == nil) == ends)
    }

    @Test(arguments: [(RequestFault.bodyTooLarge(limit: 9), 413), (.headTooLarge(limit: 9), 431), (.malformed, 400)])
    func whatTheWebServerRefusesIsAProblemToo(fault: RequestFault, status: Int) throws {
        let reply = PageReply(refusing: fault)
        let body = try JSONDecoder().decode(JSON.self, from: Data(reply.body.utf8))
        #expect(reply.status == status && reply.type == "application/problem+json")
        #expect(body["status"] == .integer(status) && body["detail"] == .text(fault.description))
    }

    /// Generated clients use these names. They are derived from Swift type names, so renaming a type can break them.
    @Test func everyPublishedSchemaKeepsItsName() throws {
        let published = """
            AgentState Application BackupHead BackupPage Briefing BriefingChoice BriefingDeed BriefingNext Census
            CensusCheck CensusRegion CheckReport Controller ControllerPlace ControllerSetDescription Controllers
            ControllersEntry ControllersStoreMemberEntry Denial Divergence Drill DrillRun Execution Explanation
            ExplanationJudgement ExposureDay FenceBreach FenceDescription FollowUps FollowUpsReview Freeze Incident
            IncidentEntry JournalRecord LastMove LeaseReport LeaseTerms LossEstimate Move Objectives ObjectivesHistory
            ObjectivesHistoryRecovery ObjectivesTarget Observation OutputLine Plan PlanChange PlanRevision Problem
            PromisedAction Proposal Question Readiness ReadinessObstacle Recovery RecoveryStep Region Run Status Step
            Token TokenReport Undecided UnplannedClosings AskedQuestion BriefingCause DrillDefinition JournalEvent
            LagInterval PlanDefinition ProblemRequestFields ReasonCode StepDefinition SystemMap SystemMapNode
            WatchedDecision WatchedDecisionDetails ApplicationObjectives
            """
        let document = try JSONDecoder().decode(JSON.self, from: Data(OpenAPI.reply.body.utf8))
        let schemas = try #require(document["components"]?["schemas"])
        let missing = published.split(whereSeparator: \.isWhitespace).filter { schemas[String($0)] == nil }
        #expect(missing.isEmpty, "map the renamed types to these names in Schemas.publishedNames")
    }

    /// Doc comments are reviewed where they are written.
    private static func withoutProse(_ node: JSON) -> JSON {
        guard case .object(var fields) = node else { return node }
        if fields["operationId"] == nil { (fields["description"], fields["x-enum-descriptions"]) = (nil, nil) }
        return .object(fields.mapValues(withoutProse))
    }

    /// Programs rely on it: a change shows here.
    @Test func theAPIDescriptionMatchesItsGoldenFile() async throws {
        let reply = try await Caller(Day.controller()).ask("/openapi.json", headers: ["authorization": ""])
        let document = try JSONDecoder().decode(JSON.self, from: Data(reply.body.utf8))
        guard case .object(let paths)? = document["paths"],
            case .object(let schemas)? = document["components"]?["schemas"]
        else {
            Issue.record("\(reply.body)")
            return
        }
        let lines = try (paths.sorted { $0.key < $1.key } + schemas.sorted { $0.key < $1.key }).map {
            "\($0.key) \(try JSONText.line(of: Self.withoutProse($0.value)))\n"
        }
        try Golden(below: "Golden").check(lines.joined(), against: "openapi.txt")
    }
}
