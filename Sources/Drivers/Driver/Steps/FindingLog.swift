import Domain
import Synchronization

/// Collects what the parts of one step find, until ``CopyPreparation`` judges it.
final class FindingLog: Sendable {
    private let findings: Mutex<[RecoveryFinding]> = Mutex([])

    /// - Returns: whether it is new.
    func add(_ finding: RecoveryFinding) -> Bool {
        findings.withLock { known in
            guard !known.contains(finding) else { return false }
            known.append(finding)
            return true
        }
    }

    func drain() -> [RecoveryFinding] { findings.withLock { exchange(&$0, with: []) } }
}
