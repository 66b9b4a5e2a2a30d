import Decision
import Domain
import OperatorAPI

// What the process that embeds a standalone controller asks of it directly.
extension Controller {
    /// The state as the journal has it; `nil` until this controller leads, and while a commit is pending.
    package var committedState: ClusterState? { term == nil || hasUncommittedDecisions ? nil : machine?.cluster }

    package func resume(_ execution: ExecutionID) { handle(.resumeRequested(execution)) }

    /// Keeps the values of a scenario's secret inputs in memory.
    package func hold(secrets: [String: String], of scenario: ScenarioID, _ application: ApplicationID) {
        handle(.secretsGiven(SecretValues(secrets), scenario, application))
    }

    package nonisolated func ownership(of group: DNSGroup, _ state: ApplicationState) async -> DNSOwnership {
        var task: DNSTask = state.dnsTask(for: group)
        task.token.epoch = DNSToken.standaloneEpoch
        return await DNSWork(ports.dns, task).ownership(state)
    }
}
