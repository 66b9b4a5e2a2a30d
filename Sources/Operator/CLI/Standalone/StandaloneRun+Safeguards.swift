import Client
import Domain
import OperatorAPI
import Reports
import Runbook

// What a standalone run refuses, or has the operator confirm.
extension StandaloneRun {
    /// Only secret inputs are read from the environment. Another would silently get its default.
    func refuseIgnoredVariables(of declared: [ScenarioInput], given: [String: String]) throws(CommandFailure) {
        for input in declared where input.isSecret != true && given[input.id.rawValue] == nil {
            guard let value = session.environment.variables[input.variable], value != input.defaultValue else {
                continue
            }
            throw CommandFailure(
                .usage,
                "\(input.variable) is set, but only secret inputs are read from the environment; add --input \(input.id)=VALUE, or unset it"
            )
        }
    }

    /// Only controllers roll a move back. A failover is never rolled back, so the key must not delay one.
    func refuseDowntimeLimit(of scenario: Scenario) throws(CommandFailure) {
        guard let limit = scenario.maxDowntime, !overrides.contains(.readiness) else { return }
        throw CommandFailure(
            .refused,
            "\(scenario.id) has max_downtime: \(limit.text), but a standalone move is never rolled back; remove that key, or add --override readiness"
        )
    }

    func requireOwnership(
        for runbook: [Step],
        isInPlace: Bool,
        isPlanned: Bool = false,
        _ state: StandaloneState
    )
        async throws(CommandFailure)
    {
        guard !isInPlace || !runbook.allSatisfy(\.action.sparesProduction) else { return }
        let ownership = await Ownership(state, session.engine)
        try ownership.requireOwn(isInPlace: isInPlace, isOverridden: overrides.contains(.readiness))
        // A move names its source, and changes the active region while it is open.
        let needsEvidence: Bool = isInPlace && ownership.dnsTargets.isEmpty && !overrides.contains(.readiness)
        if needsEvidence || options.active != nil && state.openExecution == nil {
            try await session.confirmActiveRegion(of: state, as: options.active.map { RegionID($0) })
        }
        guard runbook.contains(where: { $0.action.controllerStep == .dnsFailover }) else { return }
        if isPlanned, !ownership.dnsObstacles.isEmpty, !overrides.contains(.readiness) {
            let reasons: String = ownership.dnsObstacles.joined(separator: "; ")
            throw CommandFailure(.refused, "\(reasons); nothing was changed (to move anyway, add --override readiness)")
        }
        (ownership.dnsObstacles + ownership.dnsWarnings).forEach(session.environment.warn)
    }

    /// A restore loses more the later it switches, and may be resumed days later.
    func requireAcceptedLoss(of execution: ExecutionState, _ plan: Plan) async throws(CommandFailure) {
        guard let point = execution.pendingRecoveryPoint else { return }
        let effect: String =
            execution.header.runbook.switchedBackups.isEmpty
            ? "production loses every write since" : "it replaces production data with that of"
        session.print([StyledText("\(effect) \(point.text)")])
        let accepted: Duration? = [acceptedLoss, execution.header.order?.acceptedLoss].compactMap(\.self).max()
        guard let rpo = plan.objectives(of: plan.scenario(execution.header.scenario)).rpo,
            let denial = LossLimit(rpo: rpo, accepted: accepted).denial(
                ofLosing: point,
                until: session.environment.now
            ),
            try await !preview.accepts(denial)
        else { return }
        throw CommandFailure(.refused, "denied: \(denial)")
    }

    /// The operator names the region, so that a repeated command cannot move the application back.
    func confirmStopped(_ source: RegionID, before target: RegionID) async throws(CommandFailure) {
        let risk: String =
            "nothing keeps \(source) from accepting writes beside \(target). Make sure that it is stopped and stays stopped, or that this runbook stops it first"
        var named: RegionID? = stoppedRegion
        if named == nil, let prompts = Prompts(session) {
            session.environment.warn(risk)
            named = RegionID(try await prompts.line("To confirm that, type \(source)"))
        }
        guard let named else { throw CommandFailure(.refused, "\(risk); then add --source-stopped \(source)") }
        guard named == source else {
            throw CommandFailure(
                .refused,
                "this would move the application from \(source) to \(target), but you have not confirmed that \(source) is stopped"
            )
        }
    }
}
