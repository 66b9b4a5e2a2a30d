import Domain
import OperatorAPI
import Runbook
import Testing

/// What an execution has proven (safety contract, 3.13).
///
/// A runbook is a chain of kinds of steps that take 10 s each and have `on_failure: continue`. Words after a colon give a step's fate,
/// or its `verifies`. The expectation is the verdict, the RTO and the exit code.
@Suite struct JudgementTests {
    @Test(arguments: [
        ("hook http.verify hook", "confirmed 20s 0"),
        ("hook http.verify:fails hook", "refuted - 1"),
        ("hook http.verify:skipped", "refuted - 1"),
        ("hook http.verify:passedOver", "refuted - 1"),
        ("hook http.verify http.verify:fails", "refuted - 1"),
        ("hook http.verify:fails http.verify", "refuted - 1"),
        ("hook http.verify:fails:false http.verify", "confirmed 30s 0"),
        ("hook http.verify notify:fails", "confirmed 20s 0"),
        ("hook:fails http.verify", "confirmed 20s 0"),
        ("hook http.verify hook:fails:false", "confirmed 20s 0"),
        ("hook manual:true", "confirmed 20s 0"),
        ("hook hook:true:fails", "refuted - 1"),
        ("hook wait:fails", "refuted - 1"),
        ("hook:fails", "refuted - 1"),
        ("hook hook", "notChecked 20s 0"),
        ("hook notify:fails", "notChecked 10s 0"),
        ("http.verify hook", "notChecked 20s 0"),
        ("http.verify:fails hook http.verify", "confirmed 30s 0"),
        ("backup.test", "confirmed 10s 0"),
        ("backup.test:undated", "notChecked - 0"),
    ])
    func onlyAPassedVerificationConfirmsARun(runbook: String, expected: String) {
        #expect(Self.result(of: runbook, as: .manual) == expected)
        let isUnverified = expected.hasPrefix("notChecked") && runbook != "backup.test:undated"
        #expect(Self.result(of: runbook, as: .drill) == (isUnverified ? expected.dropLast() + "1" : expected))
    }

    @Test(arguments: [
        ("hook http.verify hook:fails", "notChecked 20s 0", "notChecked 20s 0"),
        ("hook hook:fails hook", "refuted - 1", "notChecked - 0"),
        ("hook hook:skipped", "refuted - 1", "notChecked 20s 0"),
        ("backup.test hook:fails", "refuted - 1", "notChecked - 0"),
        ("hook hook hook hook http.verify", "refuted 50s 1", "refuted 50s 0"),
        ("backup.test:old", "refuted 10s 1", "refuted 10s 0"),
    ])
    func aDrillFailsWhereARecoveryKeepsItsExitCode(runbook: String, drill: String, recovery: String) {
        #expect(Self.result(of: runbook, as: .drill) == drill)
        #expect(Self.result(of: runbook, as: .manual) == recovery)
    }

    @Test(arguments: [
        ("backup.restore backup.switch hook", "notChecked 30s 0"),
        ("backup.restore http.verify backup.switch", "notChecked 30s 0"),
        ("backup.restore backup.switch http.verify", "confirmed 30s 0"),
        ("backup.test hook", "notChecked 20s 0"),
    ])
    func aVerifiedCopyProvesNothingAboutProduction(runbook: String, expected: String) {
        #expect(Self.result(of: runbook, as: .manual) == expected)
    }

    /// Each step takes 10 s, and the copy's data are 30 s older than the end of its restore.
    @Test func theLossOfARestoreEndsAtTheSwitch() {
        let runbook = "backup.restore hook hook hook backup.switch http.verify"
        #expect(Self.view(of: runbook, as: .manual).judgement?.rpo.measured == .seconds(70))
    }

    @Test(arguments: [
        ("hook http.verify dns.failover hook", "confirmed 30s 0"),
        ("hook http.verify hook", "confirmed 30s 0"),
        ("hook http.verify postgres.rejoin:fails", "confirmed 20s 0"),
        ("hook http.verify:passedOver", "notChecked - 0"),
        ("postgres.promote http.verify", "notChecked 20s 0"),
    ])
    func aMoveCountsUntilCustomersAreRedirected(runbook: String, expected: String) {
        #expect(Self.result(of: runbook, as: .manual, target: "b") == expected)
    }

    private static func view(of runbook: String, as kind: ExecutionHeader.Kind, target: RegionID = "a") -> ExecutionView
    {
        let words = runbook.split(separator: " ").map { $0.split(separator: ":").map(String.init) }
        var steps: [Step] = []
        for (index, word) in words.enumerated() {
            let action = Action(uses: Use(stringLiteral: word[0]), with: word[0] == "wait" ? ["check": "web"] : [:])
            var step = Step(id: StepID("s\(index)"), action: action, needs: steps.suffix(1).map(\.id))
            (step.onFailure, step.verifies) = (.continue, word.compactMap { Bool($0) }.first)
            steps.append(step)
        }
        let header = ExecutionHeader(
            id: "e",
            application: "app",
            scenario: "s",
            planVersion: 1,
            kind: kind,
            drill: kind == .drill ? "weekly" : nil,
            epoch: 1,
            source: "a",
            target: target,
            incident: nil,
            runbook: steps
        )
        let plan = Plan(application: "app", objectives: Objectives(rto: .seconds(40), rpo: .seconds(60)), regions: [])
        var now = Timestamp(milliseconds: 1_700_000_000_000)
        var execution = Execution(header)
        execution.basis = JudgementBasis(header, plan: plan, outage: nil, requestedAt: nil)
        execution.apply(.execution(.started(header)), at: now)
        for (step, word) in zip(steps, words) {
            now = now + .seconds(10)
            for event in events(of: step.id, word, at: now) { execution.apply(.execution(event), at: now) }
        }
        execution.apply(.execution(.ended(execution: "e", outcome: .succeededWithFailures, reason: "")), at: now)
        return execution.view(at: Moment(instant: Instant(sinceBoot: .zero), wall: now))
    }

    private static func result(of runbook: String, as kind: ExecutionHeader.Kind, target: RegionID = "a") -> String {
        let view = view(of: runbook, as: kind, target: target)
        guard let judgement = view.judgement else { return "no judgement" }
        #expect(!judgement.rto.claim.isConfirmed || judgement.verification.isConfirmed)
        return
            "\(judgement.verdict.status.rawValue) \(judgement.rto.measured?.text ?? "-") \(view.isSuccessful ? 0 : 1)"
    }

    private static func events(of step: StepID, _ fate: [String], at now: Timestamp) -> [ExecutionEvent] {
        if fate.contains("skipped") { return [.stepSkipped(execution: "e", step: step, by: "ann", reason: "late")] }
        if fate.contains("passedOver") { return [.stepPassedOver(execution: "e", step: step, reason: "")] }
        let point = now + .seconds(fate.contains("old") ? -3600 : -30)
        let outputs = fate.contains("undated") ? [:] : ["reaches": point.description]
        let result: StepResult =
            fate.contains("fails") ? .failed(reason: "no") : .succeeded(outputs: outputs, summary: "")
        return [
            .stepStarted(execution: "e", step: step, attempt: 1, isCompensation: false, agent: nil),
            .stepEnded(execution: "e", step: step, attempt: 1, isCompensation: false, result: result, printed: nil),
        ]
    }
}
