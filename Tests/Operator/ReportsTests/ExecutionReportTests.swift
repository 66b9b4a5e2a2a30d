import Domain
import Foundation
import OperatorAPI
import PlanFile
import Runbook
import TestSupport
import Testing

@testable import OperatorFixtures

/// A journal that a test writes, and a controller that answers from it.
private struct History {
    static let source = """
        version: 1
        application: shop
        owner: Platform team
        objectives: {rto: 4h, rpo: 24h}
        regions: {east: {role: active}, west: {role: standby}}
        scenarios:
          restore:
            title: The database is lost
            objectives: {rto: 30m}
            runbook:
              - {id: confirm, uses: approval}
              - {id: database, uses: backup.test, with: {region: east, backup: nightly, queries: [SELECT 1 < 2]}}
              - {id: files, uses: hook, outputs: [recovery_point], description: Restores the uploads.}
              - {id: clean, uses: hook, teardown: true}
          sums: {runbook: [{id: work, uses: backup.test}]}
          restart: {runbook: [{id: work, uses: hook}]}
          lossy: {runbook: [{id: work, uses: postgres.promote}]}
          lossless: {runbook: [{id: work, uses: postgres.promote, with: {at_least: 0/1}}]}
        """

    let plan: Plan
    var records: [JournalRecord] = []
    var now = FakeTime.start + .seconds(-7200)
    var id: ExecutionID = "shop-1"

    init() throws {
        plan = try #require(PlanFile.read(text: Self.source, fileName: "shop.yaml").plan)
        add(.plan(.applied(version: 1, plan: plan, source: "", by: "cho", reason: "first")))
    }

    mutating func add(_ event: JournalEvent, after seconds: Int = 0) {
        now = now + .seconds(seconds)
        let position = JournalPosition(UInt64(records.count + 1))
        records.append(JournalRecord(position: position, term: 1, controller: "a", at: now, event: event))
    }

    mutating func start(_ scenario: ScenarioID, _ change: (inout ExecutionHeader) -> Void = { _ in }) {
        var header = ExecutionHeader(
            id: id,
            application: "shop",
            scenario: scenario,
            planVersion: 1,
            kind: .manual,
            epoch: 1,
            source: "east",
            target: "east",
            incident: nil,
            runbook: plan.scenario(scenario)?.runbook ?? []
        )
        change(&header)
        add(.execution(.started(header)))
    }

    mutating func run(
        _ step: StepID,
        for seconds: Int,
        _ outputs: [String: String] = [:],
        failure: String? = nil,
        printed: [String]? = nil
    ) {
        let result: StepResult = failure.map { .failed(reason: $0) } ?? .succeeded(outputs: outputs, summary: "")
        add(.execution(.stepStarted(execution: id, step: step, attempt: 1, isCompensation: false, agent: nil)))
        add(
            .execution(
                .stepEnded(
                    execution: id,
                    step: step,
                    attempt: 1,
                    isCompensation: false,
                    result: result,
                    printed: printed
                )
            ),
            after: seconds
        )
    }

    mutating func approve(_ subject: Question.Subject, by name: OperatorName) {
        add(
            .question(
                .asked(Question(id: "Q-1", application: "shop", subject: subject, text: "Go ahead?", incident: nil))
            )
        )
        add(.question(.answered(question: "Q-1", isApproved: true, by: name, reason: "ticket <42>")))
    }

    mutating func end() { add(.execution(.ended(execution: id, outcome: .succeeded, reason: ""))) }

    mutating func move(
        _ scenario: ScenarioID,
        cause: FailoverCause,
        loss: Duration? = nil,
        preparation: ExecutionID? = nil
    ) {
        let proposal = Proposal(
            number: 1,
            application: "shop",
            epoch: 1,
            source: "east",
            target: "west",
            cause: cause,
            proof: .confirmationOrWait,
            deadline: now,
            preparation: preparation
        )
        add(.failover(.proposalOpened(proposal)))
        add(.failover(.epochCommitted(proposal, planVersion: 1, votes: ["a"])), after: 5)
        start(scenario) { ($0.epoch, $0.target, $0.lossBound) = (2, "west", loss) }
        run("work", for: 20)
        end()
    }

    static func drill(databaseAge: Int = 6, seconds: Int = 240, files: (Timestamp) -> String = { "\($0)" }) throws
        -> History
    {
        var history = try History()
        let start = history.now
        history.start("restore") {
            ($0.kind, $0.drill, $0.order) = (.drill, "weekly", Attribution(by: "ann", reason: "SOC 2 <audit>"))
        }
        history.approve(.step("shop-1", "confirm"), by: "bob")
        history.run("confirm", for: 0)
        var later = history.plan
        (later.objectives.rpo, later.scenarios) = (.seconds(1), [])
        history.add(.plan(.applied(version: 2, plan: later, source: "", by: "cho", reason: "stricter")))
        let outputs = ["backup": "shop.dump", "reaches": "\(start + .seconds(-3600 * databaseAge))"]
        history.run("database", for: seconds, outputs, printed: ["restoring <shop> & its indexes", "```"])
        history.run("files", for: 60, ["recovery_point": files(start)])
        history.run("clean", for: 600)
        history.end()
        return history
    }

    func holdfast(_ arguments: [String]) async throws -> Bench.Run {
        var executions: [Execution] = []
        for record in records {
            if case .execution(.started(let header)) = record.event {
                var execution = Execution(header)
                // The report judges moves from the journal, as it does for a controller of an earlier release.
                if !header.isMove {
                    execution.basis = JudgementBasis(header, plan: plan, outage: nil, requestedAt: nil)
                }
                executions.append(execution)
            }
            if !executions.isEmpty { executions[executions.count - 1].apply(record.event, at: record.at) }
        }
        let views = executions.map { $0.view(at: Moment(instant: Instant(sinceBoot: .zero), wall: now)) }
        let view = try #require(views.first { $0.id == id })
        let controller = FakeController { command in
            switch command {
            case .execution: OperatorAnswer(.done, "", body: .execution(view, output: [], nextOutput: 0))
            case .journal(let after, _, _):
                OperatorAnswer(.done, "", body: .journal(Array(records.dropFirst(Int(after.rawValue)).prefix(4))))
            case .executions: OperatorAnswer(.done, "", body: .executions(views))
            case _: OperatorAnswer(.usage, "unexpected")
            }
        }
        return try await Bench([controller]).runAsOperator(arguments)
    }

    /// Adds an execution with one `backup.test`, of data that is `age` hours old.
    mutating func test(
        age: Int = 6,
        drill: DrillID? = "weekly",
        _ outputs: [String: String] = [:],
        printed: [String]? = nil
    ) {
        start("sums") { ($0.kind, $0.drill) = (drill == nil ? .manual : .drill, drill) }
        run("work", for: 9, outputs.merging(["reaches": "\(now + .seconds(-3600 * age))"]) { $1 }, printed: printed)
        end()
    }

    func report(_ options: String...) async throws -> String {
        let run = try await holdfast(["report", id.rawValue] + options)
        #expect(run.code == 0, "\(run.error)")
        return run.output
    }

    struct Figures: Decodable {
        struct Figure: Decodable {
            let measured: String?
            let result: String
            var text: String { measured.map { "\($0) \(result)" } ?? result }
        }

        let rto: Figure
        let rpo: Figure
        let verdict: [String: String]
        let checks: [[String: String]]
        let by: String?
        let meetsObjectives: Bool
        let decisions: [[String: String]]
    }

    func figures() async throws -> Figures {
        try JSONDecoder().decode(Figures.self, from: Data(try await report("--output", "json").utf8))
    }
}

struct ExecutionReportTests {
    @Test func aDrillIsReportedAgainstThePlanThatRan() async throws {
        let history = try History.drill()
        try Golden(below: "Golden").check(try await history.report(), against: "report-drill.md")
        try Golden(below: "Golden").check(try await history.report("--html"), against: "report-drill.html")
        try Golden(below: "Golden").check(try await history.report("--junit"), against: "report-drill.xml")
    }

    @Test(arguments: [(1740, "30m met", true), (1741, "30m1s missed", false)])
    func theScenariosOwnRTOAppliesWithoutTheTeardown(seconds: Int, expected: String, isMet: Bool) async throws {
        let history = try History.drill(seconds: seconds)
        let figures = try await history.figures()
        #expect(figures.rto.text == expected)
        #expect(figures.meetsObjectives == isMet)
        #expect(try await history.report("--junit").contains("<failure") != isMet)
    }

    @Test(arguments: [(-1, "6h met"), (-25, "1d1h missed"), (1, "notMeasured")])
    func theOldestPlausibleRecoveryPointIsTheRPO(hours: Int, expected: String) async throws {
        #expect(try await History.drill { "\($0 + .seconds(hours * 3600))" }.figures().rpo.text == expected)
    }

    @Test(arguments: [(6, "notMeasured"), (30, "1d6h missed")])
    func anUnreadableRecoveryPointNeitherPassesNorHidesAMiss(age: Int, expected: String) async throws {
        #expect(try await History.drill(databaseAge: age) { _ in "last night" }.figures().rpo.text == expected)
    }

    @Test(arguments: [
        ("Passed", "confirmed", "</testcase"), ("Failed", "refuted", "<failure"),
        ("Not verified", "notChecked", "<skipped"),
    ])
    func everyFormatAndTheTerminalHaveTheSameVerdict(word: String, status: String, element: String) async throws {
        var history = try History()
        if status == "notChecked" {
            history.start("restart") { ($0.kind, $0.drill) = (.drill, "weekly") }
            history.run("work", for: 1)
            history.end()
        } else {
            history.test(age: status == "refuted" ? 30 : 6)
        }
        #expect(try await history.report().contains("Result: \(word.lowercased());"))
        #expect(try await history.report("--html").contains("<h2>\(word)</h2>"))
        #expect(try await history.figures().verdict["status"] == status)
        let junit = try await history.report("--junit").split(separator: "\n").drop { !$0.contains("execution result") }
        #expect(junit.dropFirst().first?.contains(element) == true)
        #expect(try await history.holdfast(["executions"]).output.contains(word.lowercased()))
        let run = try await history.holdfast(["executions", "follow", "shop-1"])
        for start in ["shop-1 \(word.lowercased()) ", "RTO ", "RPO "] { #expect(run.output.contains("\n" + start)) }
        #expect(run.code == (status == "confirmed" ? 0 : 1))
    }

    @Test func aRecoveryThatMissedAnObjectiveNeitherSucceededNorFailed() async throws {
        var history = try History()
        history.test(age: 30, drill: nil)
        let run = try await history.holdfast(["executions", "follow", "shop-1"])
        #expect(run.code == 0 && run.output.contains("shop-1 completed, objective missed"))
        #expect(try await history.report().contains("Result: completed, objective missed;"))
    }

    @Test(arguments: [
        (["comparison": "matches production", "rehearsal": "passed"], "verified", "verified"),
        (["comparison": "differs from production: no orders"], "warning", "notVerified"),
        (["comparison": "not compared with production"], "notVerified", "notVerified"),
    ])
    func onlyRecordedEvidenceCountsAsVerified(outputs: [String: String], comparison: String, rehearsal: String)
        async throws
    {
        var history = try History()
        history.test(outputs, printed: ["loading", "pg_restore: warning: no roles"])
        let checks = try await history.figures().checks
        let expected: [String] = ["verified", comparison, "notVerified", rehearsal, "warning", "notVerified"]
        #expect(checks.compactMap { $0["result"] } == expected)
        #expect(
            checks.suffix(2).compactMap { $0["evidence"] } == [
                "pg_restore: warning: no roles", "The application was not started.",
            ]
        )
    }

    @Test func theTrendHasOnlyEarlierRunsOfTheSameDrill() async throws {
        var history = try History()
        for number in 1...16 {
            history.id = ExecutionID("shop-\(number)")
            history.test(age: number == 5 ? 30 : 6, drill: number == 7 ? "other" : "weekly")
        }
        history.id = "shop-15"
        let html = try await history.report("--html")
        #expect(html.contains("11 of the last 12 "))
        #expect((1...16).filter { !html.contains("<b>shop-\($0)</b>") } == [1, 2, 7, 15, 16])
    }

    @Test func textFromUsersNeverBecomesMarkupInThePage() async throws {
        var history = try History()
        let text = "<em>\"&"
        history.start("restore") { ($0.inputs, $0.order) = ([text: text], Attribution(by: "ann", reason: text)) }
        history.add(.execution(.stepSkipped(execution: "shop-1", step: "confirm", by: "bob", reason: text)))
        history.run("database", for: 1, ["backup": text, "reaches": text, "comparison": text])
        history.run("files", for: 1, failure: text, printed: ["warning: " + text])
        history.add(.execution(.ended(execution: "shop-1", outcome: .failed, reason: text)))
        let html = try await history.report("--html")
        #expect(!html.contains("<em") && html.contains("&lt;em&gt;&quot;&amp;"))
    }

    @Test func verifyingChecksumsMeasuresNeitherObjective() async throws {
        var history = try History()
        history.start("sums")
        history.run("work", for: 2, ["backup": "nightly"])
        history.end()
        let figures = try await history.figures()
        #expect([figures.rto.text, figures.rpo.text] == ["notMeasured", "notMeasured"])
    }

    @Test func aFailoverCountsFromTheFirstSymptom() async throws {
        var history = try History()
        let since = history.now
        history.add(
            .failover(.verdictTaken(application: "shop", region: "east", verdict: .failed, evidence: [], since: since)),
            after: 10
        )
        history.approve(.scenario("lossy", target: "west"), by: "bob")
        history.move("lossy", cause: .scenario("lossy", verdict: .failed), loss: .seconds(3))
        let failover = try await history.figures()
        #expect([failover.rto.text, failover.rpo.text] == ["35s met", "3s met"])
        #expect(failover.decisions.map { $0["by"] } == ["bob"])

        history.id = "shop-2"
        history.start("lossy") { ($0.epoch, $0.source, $0.target) = (2, "west", "west") }
        history.run("work", for: 7)
        history.end()
        let next = try await history.figures()
        #expect([next.rto.text, next.rpo.text] == ["7s met", "notMeasured"])
        #expect(next.decisions.isEmpty)
    }

    @Test(arguments: [
        (-22, "57s met", "| RTO | 4h | 35s to 57s | not verified |"),
        (-86400, "notMeasured", "| RTO | 4h | at least 35s | may have been missed |"),
    ])
    func anUnobservedStartGivesARange(lastHealthy: Int, figure: String, row: String) async throws {
        var history = try History()
        let verdict = FailoverEvent.verdictTaken(
            application: "shop",
            region: "east",
            verdict: .failed,
            evidence: [],
            since: history.now,
            lastHealthy: history.now + .seconds(lastHealthy)
        )
        history.add(.failover(verdict), after: 10)
        history.approve(.scenario("lossy", target: "west"), by: "bob")
        history.move("lossy", cause: .scenario("lossy", verdict: .failed), loss: .seconds(3))
        let report = try await history.report()
        #expect(report.contains(row) && report.contains("The outage may have begun earlier"), "\(report)")
        #expect(try await history.figures().rto.text == figure)
    }

    @Test(arguments: [("lossless", "0s met"), ("lossy", "notMeasured"), ("restart", "notMeasured")])
    func aPlannedMoveKeepsTheApprovalsOfItsPreparation(scenario: String, rpo: String) async throws {
        var history = try History()
        let cause = FailoverCause.switchover(Attribution(by: "ann", reason: "maintenance"))
        history.start("restart") { $0.preparing = cause }
        history.approve(.step("shop-1", "work"), by: "bob")
        history.end()
        history.id = "shop-2"
        history.move(ScenarioID(scenario), cause: cause, preparation: "shop-1")
        let figures = try await history.figures()
        #expect([figures.rto.text, figures.rpo.text, figures.by] == ["25s met", rpo, "ann"])
        #expect(figures.decisions.map { $0["by"] } == ["bob"])
    }

    @Test func anUnfinishedExecutionFailsInWellFormedJUnit() async throws {
        var history = try History()
        history.start("restore")
        history.add(.execution(.stepSkipped(execution: "shop-1", step: "confirm", by: "bob", reason: "by phone")))
        history.run("database", for: 3, failure: "no \"space\"\n<left>", printed: ["\u{1B}[2J\u{0}]]>\u{FFFF}&"])
        try Golden(below: "Golden").check(try await history.report("--junit"), against: "report-unfinished.xml")
        let figures = try await history.figures()
        #expect(!figures.meetsObjectives)
        #expect(figures.decisions.map { $0["action"] } == ["skipped"])
    }

    @Test(arguments: [["INC-1", "--junit"], ["shop-1", "--invitation"], ["shop-1", "--junit", "--html"]])
    func aFormatThatDoesNotApplyIsRefused(arguments: [String]) async throws {
        let controller = FakeController { _ in OperatorAnswer(.failed, "unexpected") }
        let run = try await Bench([controller]).runAsOperator(["report"] + arguments)
        #expect(run.code != 0 && run.error.contains(arguments[1]) && controller.asked.isEmpty)
    }

    @Test(arguments: ["restore-test", "server-lost"])
    func aSingleSitesDisasterIsRenderedAsAFailureScenario(drilled: String) async throws {
        let bench = try Bench()
        let plan = """
            version: 1
            application: shop
            regions: {home: {role: active}}
            checks: {web: {uses: http, with: {url: "http://127.0.0.1/"}, from: local}}
            scenarios:
              restore-test: {runbook: [{id: test, uses: backup.test, with: {region: home, backup: nightly}}]}
              server-lost: {runbook: [{id: rebuild, uses: hook, with: {region: home, hook: rebuild}}]}
            drills: {weekly: {scenario: \(drilled), every: 7d}}
            """
        try bench.write(plan, to: "shop.yaml")
        let run = await bench.run(["plan", "render", bench.path("shop.yaml")])
        #expect(run.output.contains("recovery procedures\n\n### 1. Server lost"), "\(run.output)\(run.error)")
        #expect(run.output.contains("## Planned moves and tests\n\n### Restore test"))
    }
}
