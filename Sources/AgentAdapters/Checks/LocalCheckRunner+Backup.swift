import Databases
import Domain

extension LocalCheckRunner {
    /// Whether the backups are as the plan demands. A missing or empty directory is the worst answer, and never a sign
    /// that no backups are needed (failure F6).
    func lookAtBackups(_ check: AssignedCheck) async -> Observation {
        guard let name = check.with["backup"]?.scalarText else { return .notRun("the check names no backups") }
        let start = ContinuousClock.now
        // An answer that comes late does not count.
        let seen = await backups.judge(
            BackupName(name),
            by: BackupLimits(check.with),
            within: check.timeout * 9 / 10
        )
        let took = ContinuousClock.now - start
        switch seen {
        case .failure(let trouble):
            return Observation(outcome: trouble.isOurs ? .notRun : .failed, summary: trouble.message, took: took)
        case .success(let judgement):
            let complaints = judgement.complaints
            return Observation(
                outcome: complaints.isEmpty ? .passed : .failed,
                summary: complaints.isEmpty ? judgement.summary : complaints.joined(separator: "; "),
                took: took,
                figures: judgement.figures
            )
        }
    }
}
