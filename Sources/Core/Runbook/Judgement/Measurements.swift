import Domain
import OperatorAPI

// MARK: Recovery time

extension ExecutionState {
    func recoveryTime(on basis: JudgementBasis, _ verification: Verification) -> MeasuredSpan {
        guard hasDoneItsWork, let start = startedAt, let end = endedAt else {
            return MeasuredSpan(sentences: ["The execution \(outcome == nil ? "has not ended" : "did not succeed")."])
        }
        guard header.preparing == nil else { return MeasuredSpan(sentences: ["The execution only prepared a move."]) }
        guard verification.claim.status != .refuted, !verification.isMissing else {
            return MeasuredSpan(sentences: ["The recovery was not verified, because a step failed or was skipped."])
        }
        let backups: [StepProgress] = steps.filter { $0.step.action.backupAction != nil }
        // Of some backups, backup.test only verifies the checksums.
        if header.onlyTestsBackups, backups.allSatisfy({ $0.outputs[Self.builtInOutput] == nil }) {
            return MeasuredSpan(sentences: ["No step reported a restore."])
        }
        let symptom: Timestamp? = basis.outage?.firstSymptom
        let began: Timestamp = symptom ?? basis.requestedAt ?? start
        let origin: String =
            symptom != nil ? "first symptom" : basis.requestedAt != nil ? "request to move" : "start of the runbook"
        var (until, event): (Timestamp, String) = endOfRecovery(verification, runbookEnd: end)
        if symptom != nil, let healthy = basis.healthyAt, healthy > until {
            (until, event) = (healthy, "the region being healthy again")
        }
        var sentences: [String] = [
            "From the \(origin) (\(began.toTheSecond)) to \(event), including waits for operators."
        ]
        if symptom == nil, header.lastHealthy == nil {
            sentences.append("Excludes the time to detect a disaster and decide to recover.")
        }
        if header.isMove { sentences.append("Clients may cache DNS records for longer.") }
        if header.isTrial, !backups.isEmpty { sentences.append("Excludes putting the restored copy into production.") }
        let omitted: [StepID] = steps.filter { $0.flaw != nil }.map(\.step.id)
        if !omitted.isEmpty { sentences.append("Failed or skipped: \(omitted.text).") }
        let observed: Duration = max(until - began, .zero)
        guard let lastHealthy = basis.outage?.lastHealthy ?? header.lastHealthy else {
            return MeasuredSpan(value: observed, sentences: sentences)
        }
        let longest: Duration = max(until - lastHealthy, observed)
        sentences.insert(
            """
            The outage may have begun earlier and lasted up to \(longest.roundedText): the leading controller could \
            not confirm that \(header.source) was serving after \(lastHealthy.toTheSecond).
            """,
            at: 1
        )
        // Only the upper bound can prove that the objective is met, and only the lower one that it is missed.
        var decisive: Duration? = observed
        if let objective = basis.objectives.rto, observed <= objective {
            decisive = longest <= objective ? longest : nil
        }
        return MeasuredSpan(value: decisive, sentences: sentences, atLeast: observed)
    }

    /// The last verification, or a later step that customers still wait for, such as a change of DNS.
    private func endOfRecovery(_ verification: Verification, runbookEnd end: Timestamp) -> (Timestamp, String) {
        let later: Set<StepID> = verification.laterSteps
        let mayRedirectByScript: Bool =
            header.isMove && !header.runbook.contains { $0.action.controllerStep == .dnsFailover }
        let counted: [(time: Timestamp, step: StepID)] = steps.compactMap { progress in
            let step: Step = progress.step
            let isSideWork: Bool =
                header.kind == .drill || step.action.uses.kind == .wait || step.runsScript && !mayRedirectByScript
            guard !step.isAftercare, !(isSideWork && later.contains(step.nameInPlan)) else { return nil }
            return progress.forward.since.map { ($0, step.id) }
        }
        // After its last step, a move may have waited for writes to work.
        let hasWaited: Bool = header.isMove && steps.compactMap(\.forward.since).allSatisfy { $0 < end }
        guard !hasWaited, let last = counted.reversed().max(by: { $0.time < $1.time }) else {
            return (end, "the end of the runbook")
        }
        return (last.time, "the end of step \(last.step)")
    }
}

// MARK: Recovery point

extension ExecutionState {
    /// The loss in one set of data, or `nil` if it is unknown, and a sentence about it.
    private typealias Evidence = (loss: Duration?, text: String)

    /// The output in which a hook or a manual step states the time of the data that it has restored.
    private static let recoveryPointOutput: String = "recovery_point"
    /// The same for the backup steps.
    private static let builtInOutput: String = "reaches"
    /// A recovery point may lie this far after the end of its step, because another host's clock has dated it.
    private static let maxClockSkew: Duration = .seconds(60)

    /// The worst loss among all data. If a part is unknown, the rest can prove a miss, but not that the objective is met.
    func dataLoss(allowing objective: Duration?) -> MeasuredSpan {
        guard !header.runbook.contains(where: { $0.action.backupAction == .undo }) else {
            return MeasuredSpan(sentences: ["The execution undoes a restore."], isExpected: false)
        }
        let restores: [Evidence] = steps.compactMap(restored(by:))
        let evidence: [Evidence] = restores + [lossOfMove].compactMap { $0 }
        guard !evidence.isEmpty else {
            let reason: String = "No step restored a backup or has the output \(Self.recoveryPointOutput)."
            return MeasuredSpan(sentences: [reason], isExpected: false)
        }
        let texts: [String] = evidence.map(\.text)
        guard let worst = evidence.compactMap(\.loss).max(),
            worst > objective ?? worst || evidence.allSatisfy({ $0.loss != nil })
        else { return MeasuredSpan(sentences: texts) }
        let scope: [String] =
            restores.contains { $0.loss != nil }
            ? [
                "The age of the oldest restored data at \(switchedAt == nil ? "the start of the runbook" : "the switch")."
            ]
            : []
        return MeasuredSpan(value: worst, sentences: scope + texts)
    }

    /// When the last original was replaced in place. It may have taken writes until then, and those are lost too.
    private var switchedAt: Timestamp? {
        guard !header.isMove else { return nil }
        return steps.filter { $0.step.action.backupAction == .switchOver && $0.forward.stage.view == .succeeded }
            .compactMap(\.forward.since).max()
    }

    private func restored(by progress: StepProgress) -> Evidence? {
        let step: Step = progress.step
        guard step.testsBackup || step.outputs.contains(Self.recoveryPointOutput),
            progress.forward.stage.view != .passedOver
        else { return nil }
        guard case .succeeded = progress.forward.stage, let start = startedAt else {
            return (nil, "Step \(step.id) has not succeeded.")
        }
        guard let written = progress.outputs[step.testsBackup ? Self.builtInOutput : Self.recoveryPointOutput] else {
            return (nil, "Step \(step.id) reported no recovery point.")
        }
        // Views judge every execution, and the general parser is slow.
        guard let point = Timestamp(written) ?? Timestamp(written: written) else {
            return (
                nil, "Step \(step.id) reported \"\(written)\", not a time with a zone such as 2026-12-20T02:00:00Z."
            )
        }
        guard point <= (progress.forward.since ?? start) + Self.maxClockSkew else {
            return (nil, "Step \(step.id) reported a time in the future, \(point.toTheSecond); check its time zone.")
        }
        let deed: String =
            step.testsBackup ? "restored \(progress.outputs["backup"] ?? "a backup") to" : "reported data from"
        return (max((switchedAt ?? start) - point, .zero), "Step \(step.id) \(deed) \(point.toTheSecond).")
    }

    private var lossOfMove: Evidence? {
        guard header.isMove else { return nil }
        let promotions: [StepProgress] = steps.filter { $0.step.action.databaseAction == .promote }
        guard promotions.allSatisfy({ $0.forward.stage.view == .succeeded }) else {
            return (nil, "Not every database was promoted.")
        }
        if !promotions.isEmpty, promotions.allSatisfy(\.step.waitsForLastWrite) {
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
