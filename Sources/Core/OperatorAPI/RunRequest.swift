import Domain

/// A request to run a scenario that moves nothing.
package struct RunRequest: Hashable, Codable, Sendable {
    package var scenario: ScenarioID
    package var application: ApplicationID
    package var reason: String
    package var dryRun: Bool
    package var inputs: [String: String] = [:]
    package var acceptedLoss: Duration?
    package var overrides: [GateOverride] = []
    /// Whether it ends when the copies are restored and verified.
    package var restoreOnly: Bool = false

    package init(_ scenario: ScenarioID, application: ApplicationID, reason: String, dryRun: Bool) {
        self.scenario = scenario
        self.application = application
        self.reason = reason
        self.dryRun = dryRun
    }

    /// `nil` for other commands.
    package init?(_ command: OperatorCommand) {
        if case .runWithOptions(let request) = command {
            self = request
        } else if case .run(let scenario, let application, let reason, let dryRun) = command {
            self.init(scenario, application: application, reason: reason, dryRun: dryRun)
        } else {
            return nil
        }
    }

    /// Options have a command of their own, so that an older controller refuses them instead of ignoring them.
    package var command: OperatorCommand {
        let plain = OperatorCommand.run(scenario, application: application, reason: reason, dryRun: dryRun)
        return RunRequest(plain) == self ? plain : .runWithOptions(self)
    }
}
