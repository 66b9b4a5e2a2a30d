import Domain
import OperatorAPI

// What is known to spoil a recovery, and what that blocks (safety contract, 3.19).
extension GateEvaluator {
    /// The findings about a move to the target, marked where the plan or the operator accepts them.
    func findings(ofMoveTo target: RegionID, _ state: ApplicationState, overrides: [GateOverride]) -> [RecoveryFinding]
    {
        monitoring.findings(ofMoveTo: target, state).accepting((state.plan.accepted ?? []) + overrides.acceptedFindings)
            .map { $0.accepted(if: $0.consequence == .failedRecovery && overrides.contains(.readiness)) }
    }

    func findingDenials(of cause: FailoverCause, to target: RegionID, _ state: ApplicationState) -> [Denial] {
        let operation: RecoveryOperation = operation(of: cause, state)
        return findings(ofMoveTo: target, state, overrides: cause.operatorRequest?.overrides ?? [])
            .filter { $0.blocks(operation) }
            .map { finding in
                // Nobody accepts risks for a drill, except in the plan.
                let isOffered: Bool = cause.drill == nil
                let offer: String = isOffered ? " (accept it with --override \(finding.id))" : ""
                return Denial(
                    .readiness,
                    finding.text + offer,
                    code: finding.reasonCode,
                    override: isOffered ? .finding(finding.id) : nil
                )
            }
    }

    func findingObstacles(_ state: ApplicationState) -> [FoundObstacle] {
        allFindings(state).filter { $0.blocks(.ready) }.map { FoundObstacle(.finding($0.consequence), .init($0)) }
    }

    func acceptedFindings(_ state: ApplicationState) -> [String] {
        allFindings(state).filter { !$0.blocks(.ready) }.map(\.text)
    }

    private func operation(of cause: FailoverCause, _ state: ApplicationState) -> RecoveryOperation {
        // A move that is under way must end somewhere, and no operator is present for a drill's failback.
        guard state.assignment.isActivated else { return .failover }
        if case .failback(let request) = cause, request.drill != nil { return .failover }
        // Every standalone move is requested as a failover. One that needs the source's last write is planned.
        let needsSource: Bool =
            settings.isStandalone && state.plan.movingScenario(for: cause)?.waitsForLastWrite == true
        return cause.isPlanned || needsSource ? .plannedMove : .failover
    }

    /// A failover may choose any target.
    private func allFindings(_ state: ApplicationState) -> [RecoveryFinding] {
        let moves: [RecoveryFinding] = state.plan.targets(from: state.assignment.region).flatMap {
            monitoring.findings(ofMoveTo: $0, state)
        }
        return (moves + monitoring.findingsAboutProtection(of: state) + unverifiedDrills(state)).unique
            .accepting(state.plan.accepted ?? [])
    }

    private func unverifiedDrills(_ state: ApplicationState) -> [RecoveryFinding] {
        state.plan.drills.compactMap { drill in
            guard let verdict = state.drills[drill.id]?.lastJudged?.end?.verdict, verdict.status == .notChecked else {
                return nil
            }
            let evidence: String = "the last drill \(drill.id) was not verified: \(verdict.evidence)"
            return RecoveryFinding(.drillUnverified, drill.id.rawValue, evidence, remedy: "then run it again")
        }
    }
}
