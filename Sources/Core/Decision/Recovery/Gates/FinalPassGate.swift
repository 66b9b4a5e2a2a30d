import Domain
import Runbook

extension Recovery {
    /// A final pass that fails would leave the application fenced in both regions (safety contract, 3.10).
    func finalPassDenials(of scenario: Scenario, _ state: ApplicationState, to target: RegionID?) -> [Denial] {
        guard let target, state.plan.copiesLastFiles(in: scenario) else { return [] }
        return monitoring.agents.all(in: target, where: \.isConnected)
            .flatMap { $0.reports(on: state.plan.application, subject: target) }
            .filter { $0.latest.figure(.passFailed) == 1 }
            .map { Denial(.readiness, "the final pass would fail: \($0.check): \($0.latest.warningText ?? "")") }
    }
}
