import Domain
import Runbook

// Planned moves: what can be prepared in the target is done before the old region is fenced, so that its failure costs
// no write. Until then nothing is proposed, and the preparation acts under the current epoch only.
extension Recovery {
    /// Begins the steps that a move runs before the fence.
    ///
    /// - Returns: their execution; `nil` where the move has none, and can be proposed at once.
    mutating func prepare(_ intent: Intent, moveTo target: RegionID) -> ExecutionID? {
        guard let state = cluster.applications[intent.application],
            var scenario = state.plan.movingScenario(for: intent.cause)
        else { return nil }
        scenario.runbook = state.stepsBeforeFence(for: intent.cause)
        guard !scenario.runbook.isEmpty else { return nil }
        return start(
            scenario,
            for: intent.application,
            from: state.assignment.region,
            to: target,
            epoch: state.assignment.epoch,
            kind: .manual,
            preparing: intent.cause
        )
    }

    /// When all is prepared, the gates are re-evaluated. The end of the preparation and the proposal are one
    /// transaction.
    mutating func reviewPreparation(of state: ApplicationState) {
        let application = state.plan.application
        guard let preparation = cluster.openRecovery(of: application), preparation.state.isPrepared,
            let cause = preparation.state.header.preparing
        else { return }
        let target = preparation.state.header.target
        let intent = Intent(application: application, cause: cause, target: target, preparation: preparation.id)
        guard let denials = denialsWithProbe(intent, state)?.denials else { return }
        if denials.isEmpty {
            advance(preparation.id, .gatesSeen(denial: nil))
            open(intent, to: target)
        } else if context.hasWaitedForReports(state.plan.detection) {
            let reasons = denials.map(\.description).joined(separator: "; ")
            advance(preparation.id, .gatesSeen(denial: "denied: \(reasons)"))
        } else {
            // The denial may only be due to reports that have not arrived yet.
            scheduleReview()
        }
    }

    /// Where the application is while its move is only prepared; empty for all other executions.
    func placeDuringPreparation(_ header: ExecutionHeader) -> [String] {
        guard header.preparing != nil else { return [] }
        return ["\(header.application) is still active in \(header.source): nothing was fenced"]
    }

    /// A failed preparation leaves nothing to repair, so operators get a note, not a page.
    mutating func conclude(preparation: Execution, _ ending: ExecutionOutcome) {
        let header = preparation.state.header
        settle(.execution(header.id, header.application), "\(header.id) has ended")
        switch ending {
        // The notification follows at the end of the move.
        case .succeeded, .succeededWithFailures: break
        case .failed, .compensated, .aborted:
            notifyAbout(
                header,
                "\(header.application) was not moved to \(header.target) (\(header.id), \(ending.rawValue))",
                details: [preparation.state.endingReason] + left(byPreparation: header)
            )
        }
    }

    /// Where the application is, and the next command, unless a failover is on its way.
    private func left(byPreparation header: ExecutionHeader) -> [String] {
        guard let state = cluster.applications[header.application], state.openProposal == nil,
            state.assignment.epoch == header.epoch, !moves.isWanted(of: header.application),
            let command = header.preparing?.command(toMove: header.application, to: header.target)
        else { return [] }
        return placeDuringPreparation(header) + ["request the move again: \(command)"]
    }
}

extension ApplicationState {
    /// The steps that a move runs before the region that it leaves is fenced. Where the application was never activated, no
    /// customers are served meanwhile, and nothing may delay the move.
    func stepsBeforeFence(for cause: FailoverCause) -> [Step] {
        guard cause.isPlanned, assignment.isActivated else { return [] }
        return plan.movingScenario(for: cause)?.runbook.filter { $0.prepares == true } ?? []
    }
}

extension FailoverCause {
    /// The command that repeats a planned move with all of its operator's overrides; `nil` for other causes.
    fileprivate func command(toMove application: ApplicationID, to target: RegionID) -> String? {
        let name: String
        switch self {
        case .switchover(let request) where request.drill != nil:
            return request.drill.map { "holdfast drill run \(application) \($0) --reason …" }
        case .switchover: name = "switchover"
        case .failback: name = "failback"
        case .scenario, .failover, .declaration: return nil
        }
        let loss = operatorRequest?.acceptedLoss.map { " --accept-loss \($0.text)" } ?? ""
        let gates = operatorRequest?.overrides.map(\.rawValue).joined(separator: ",") ?? ""
        let overrides = gates.isEmpty ? "" : " --override \(gates)"
        let inputs = (operatorRequest?.inputs ?? [:]).sorted(by: <).map { " --input \($0)=\(ShellText.word($1))" }
            .joined()
        return "holdfast \(name) \(application) --to \(target)\(loss)\(overrides)\(inputs) --reason …"
    }
}
