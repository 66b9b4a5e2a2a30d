import Domain
import OperatorAPI
import Runbook

/// The values of secret inputs. They exist only in the leader's memory, and print as a mark, in dumps too.
package struct SecretValues: Hashable, Sendable, CustomStringConvertible, CustomReflectable {
    fileprivate let byName: [String: String]

    package init(_ byName: [String: String]) { self.byName = byName }

    package var description: String { ScenarioInput.secretMark }
    package var customMirror: Mirror { Mirror(self, children: []) }
}

extension ClusterState {
    /// The command without the values of secret inputs, which could be guessed from its fingerprint in the journal.
    package func withoutSecrets(_ command: OperatorCommand) -> OperatorCommand {
        guard !command.inputs.isEmpty else { return command }
        let planned: [ScenarioInput] = applications.values.flatMap(\.plan.scenarios).flatMap { $0.inputs ?? [] }
        let begun: [ScenarioInput] = executions.values.flatMap { $0.state.header.secretInputs ?? [] }
        var result: OperatorCommand = command
        result.inputs = (planned + begun).withoutSecrets(command.inputs)
        return result
    }
}

// Secrets are held by scenario, because one move spans a preparation, a proposal and an execution.
extension Recovery {
    /// Only for a command that is accepted: any other must not replace the values of a running execution.
    mutating func holdSecrets(
        among given: [String: String]?,
        as inputs: [ScenarioInput]?,
        of scenario: ScenarioID,
        _ application: ApplicationID
    ) {
        guard let names = inputs?.secrets.map(\.id.rawValue), !names.isEmpty else { return }
        heldSecrets[application, default: [:]][scenario] = SecretValues(
            (given ?? [:]).filter { names.contains($0.key) }
        )
    }

    /// `nil` unless the execution has secret inputs, and all their values are held.
    func secrets(of header: ExecutionHeader) -> [String: String]? {
        guard let inputs = header.secretInputs, let held = heldSecrets[header.application]?[header.scenario] else {
            return nil
        }
        return try? inputs.values(from: held.byName)
    }

    /// A standalone run gives its secrets before it starts, and they end with its process.
    mutating func forgetUnusedSecrets() {
        guard !settings.isStandalone else { return }
        heldSecrets = heldSecrets.filter { application, _ in
            cluster.applications[application]?.openProposal != nil || cluster.openExecution(of: application) != nil
        }
    }

    /// Secrets are added only as a request leaves.
    /// Built-in steps get none: a password such as `postgres` would make their outputs look like leaks.
    func addingSecrets(to hook: HookRequest) -> HookRequest {
        guard let execution = cluster.executions[hook.key.execution], execution.state.header.secretInputs != nil,
            execution.runsHookStep(hook.key)
        else { return hook }
        var hook: HookRequest = hook
        let known: [String: String]? = secrets(of: execution.state.header)
        hook.secrets = known?.values.sorted() ?? []
        let revealed: [String: String]? = known.flatMap {
            execution.hookParameters(of: hook.key, revealing: $0, at: now)
        }
        hook.parameters.merge(revealed ?? [:]) { $1 }
        hook.lacksSecrets = revealed == nil
        return hook
    }
}
