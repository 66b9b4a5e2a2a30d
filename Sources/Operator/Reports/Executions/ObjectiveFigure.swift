import Client
import Domain
import OperatorAPI
import Runbook

/// The recovery time or the recovery point of one execution, against its objective.
struct ObjectiveFigure: Encodable, Sendable {
    enum Result: String, Encodable, Sendable {
        case met, missed, notMeasured, noObjective

        var text: StyledText {
            switch self {
            case .met: StyledText("met", .good)
            case .missed: StyledText("missed", .bad)
            case .notMeasured: StyledText("not measured", .warning)
            case .noObjective: StyledText("no objective", .faint)
            }
        }
    }

    let measured: Duration?
    let objective: Duration?
    let result: Result
    /// What the figure covers, or why there is none, in full sentences.
    let covers: String

    fileprivate init(_ measured: Duration?, against objective: Duration?, _ sentences: [String]) {
        (self.measured, self.objective, covers) = (measured, objective, sentences.joined(separator: " "))
        result =
            switch (measured, objective) {
            case (nil, _): .notMeasured
            case (_, nil): .noObjective
            case (let measured?, let objective?): measured <= objective ? .met : .missed
            }
    }

    /// Such as `4m2s, objective 1h: met`.
    var line: StyledText {
        let limit: String = objective.map { ", objective \($0.text)" } ?? ""
        guard let measured else { return result.text + StyledText("\(limit). ") + StyledText(covers, .faint) }
        return StyledText(measured.roundedText + limit + (objective == nil ? ", " : ": ")) + result.text
    }
}

// MARK: Recovery time

extension ExecutionReport {
    var rto: ObjectiveFigure {
        guard execution.isGood, let start = execution.startedAt, let end = execution.endedAt else {
            let state: String = execution.outcome == nil ? "has not ended" : "did not succeed"
            return ObjectiveFigure(nil, against: objectives.rto, ["The execution \(state)."])
        }
        guard header.preparing == nil else {
            return ObjectiveFigure(nil, against: objectives.rto, ["The execution only prepared a move."])
        }
        let backups: [StepView] = steps.filter { $0.step.action.backupAction != nil }.map(\.view)
        let onlyTests: Bool = !backups.isEmpty && header.runbook.allSatisfy(\.action.sparesProduction)
        // Of some backups, backup.test only verifies the checksums.
        if onlyTests, backups.allSatisfy({ $0.outputs[Self.builtInOutput] == nil }) {
            return ObjectiveFigure(nil, against: objectives.rto, ["No step reported a restore."])
        }
        let isTrial: Bool = header.kind == .drill || onlyTests
        let symptom: Timestamp? = isTrial ? nil : trail.firstSymptom
        let began: Timestamp = symptom ?? trail.move?.at ?? start
        let origin: String =
            symptom != nil ? "first symptom" : trail.move != nil ? "request to move" : "start of the runbook"
        let (until, event) = endOfRecovery(runbookEnd: end)
        var sentences: [String] = [
            "From the \(origin) (\(began.toTheSecond)) to \(event), including waits for operators."
        ]
        if symptom == nil { sentences.append("Excludes the time to detect a disaster and decide to recover.") }
        if header.isMove { sentences.append("Clients may cache DNS records for longer.") }
        if isTrial, !backups.isEmpty { sentences.append("Excludes putting the restored copy into production.") }
        let omitted: [String] = execution.steps.filter { [.failed, .skipped].contains($0.state) }.map(\.id.rawValue)
        if !omitted.isEmpty { sentences.append("Failed or skipped: \(omitted.joined(separator: ", ")).") }
        return ObjectiveFigure(max(until - began, .zero), against: objectives.rto, sentences)
    }

    private func endOfRecovery(runbookEnd end: Timestamp) -> (time: Timestamp, event: String) {
        if let recoveredAt, recoveredAt > end { return (recoveredAt, "the region being healthy again") }
        let work: [StepView] = steps.filter { $0.step.isTeardown != true }.map(\.view)
        guard work.count < steps.count, let last = work.compactMap(\.since).max() else {
            return (end, "the end of the runbook")
        }
        return (last, "the last step before the teardown")
    }
}

// MARK: Recovery point

extension ExecutionReport {
    /// The loss in one set of data, or `nil` if it is unknown, and a sentence about it.
    private typealias Evidence = (loss: Duration?, text: String)

    /// The output in which a hook or a manual step states the time of the data that it has restored.
    private static let recoveryPointOutput: String = "recovery_point"
    /// The same for the backup steps.
    private static let builtInOutput: String = "reaches"
    /// A recovery point may lie this far after the end of its step, because another host's clock has dated it.
    private static let maxClockSkew: Duration = .seconds(60)

    /// The worst loss among all data. If a part is unknown, the rest can prove a miss, but not that the objective is met.
    var rpo: ObjectiveFigure {
        guard !header.runbook.contains(where: { $0.action.backupAction == .undo }) else {
            return ObjectiveFigure(nil, against: objectives.rpo, ["The execution undoes a restore."])
        }
        let restores: [Evidence] = steps.compactMap { restored(by: $0.step, $0.view) }
        let evidence: [Evidence] = restores + [lossOfMove].compactMap { $0 }
        guard !evidence.isEmpty else {
            let reason: String = "No step restored a backup or has the output \(Self.recoveryPointOutput)."
            return ObjectiveFigure(nil, against: objectives.rpo, [reason])
        }
        let scope: [String] =
            restores.contains { $0.loss != nil }
            ? ["The age of the oldest restored data at the start of the runbook."] : []
        let later: [String] = header.runbook.switchesData ? ["Excludes writes to the original after that start."] : []
        let texts: [String] = evidence.map(\.text)
        let known = ObjectiveFigure(evidence.compactMap(\.loss).max(), against: objectives.rpo, scope + later + texts)
        let isConclusive: Bool = known.result == .missed || evidence.allSatisfy { $0.loss != nil }
        return isConclusive ? known : ObjectiveFigure(nil, against: objectives.rpo, texts)
    }

    private func restored(by step: Step, _ view: StepView) -> Evidence? {
        let isBuiltIn: Bool = [.test, .restore].contains(step.action.backupAction)
        guard isBuiltIn || step.outputs.contains(Self.recoveryPointOutput), view.state != .passedOver else {
            return nil
        }
        guard view.state == .succeeded, let start = execution.startedAt else {
            return (nil, "Step \(step.id) has not succeeded.")
        }
        guard let written = view.outputs[isBuiltIn ? Self.builtInOutput : Self.recoveryPointOutput] else {
            return (nil, "Step \(step.id) reported no recovery point.")
        }
        guard let point = Timestamp(written: written) else {
            return (
                nil, "Step \(step.id) reported \"\(written)\", not a time with a zone such as 2026-12-20T02:00:00Z."
            )
        }
        guard point <= (view.since ?? start) + Self.maxClockSkew else {
            return (nil, "Step \(step.id) reported a time in the future, \(point.toTheSecond); check its time zone.")
        }
        let deed: String = isBuiltIn ? "restored \(view.outputs["backup"] ?? "a backup") to" : "reported data from"
        return (max(start - point, .zero), "Step \(step.id) \(deed) \(point.toTheSecond).")
    }

    private var lossOfMove: Evidence? {
        guard header.isMove else { return nil }
        let promotions: [StepView] = steps.filter { $0.step.action.databaseAction == .promote }.map(\.view)
        guard promotions.allSatisfy({ $0.state == .succeeded }) else {
            return (nil, "Not every database was promoted.")
        }
        // A rollback runs other steps than the plan has.
        var ran: Scenario? = plan.scenario(header.scenario)
        ran?.runbook = header.runbook
        if ran?.waitsForLastWrite == true {
            return (.zero, "Each database was promoted after it had the last write of \(header.source).")
        }
        if let bound = header.lossBound {
            return (
                bound, "When the move was committed, \(header.target) lacked at most \(bound.roundedText) of writes."
            )
        }
        return promotions.isEmpty ? nil : (nil, "The replication lag at this move is unknown.")
    }
}
