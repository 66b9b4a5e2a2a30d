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
    /// The only file, table or service to restore.
    package var part: RestorePart?
    /// The backups that have that part; `nil` if the scenario restores only one set.
    package var backup: BackupName?

    package init(_ scenario: ScenarioID, application: ApplicationID, reason: String, dryRun: Bool) {
        self.scenario = scenario
        self.application = application
        self.reason = reason
        self.dryRun = dryRun
    }

    /// `nil` for other commands.
    package init?(_ command: OperatorCommand) {
        guard case .runWithOptions(let request) = command else { return nil }
        self = request
    }

    package var command: OperatorCommand { .runWithOptions(self) }
}
