import Domain
import Ports

// What a running agent does for a database besides checks and steps. `DriverFactory` chooses the implementations.

/// Watches a server of this host, and restarts it after a crash or has its cluster manager act.
package protocol DatabaseSupervisor: Sendable {
    var name: DatabaseName { get }
    var application: ApplicationID { get }

    /// Whether ``examine(mayRestart:report:)`` has work.
    var isDue: Bool { get }

    /// The result of a check of this database, with what its host shows.
    func annotate(_ observation: Observation, of check: AssignedCheck) async -> Observation

    /// Samples the server once, and restarts it if its policy says so.
    ///
    /// - Parameters:
    ///   - mayRestart: whether this host holds the application's write lease, which a standby does not need.
    ///   - report: receives a line for the log about each restart.
    func examine(mayRestart: @Sendable () -> Bool, report: @Sendable (String) -> Void) async
}

/// The data whose backups Holdfast takes, if it can vanish while the checks of its server pass.
package protocol BackupSubject: Sendable {
    var backups: BackupName { get }
    var serverName: DatabaseName { get }

    /// These are `nil` unless it is known to be gone.
    func symptom() async -> Symptom?
    func finding(of check: CheckID) async -> RecoveryFinding?
}

/// The resources of one server, as last sampled.
package struct ServerResources: Sendable {
    /// With what happens when each is full.
    package var directories: [(path: String, use: String)] = []
    package var connections: HostResource?
    package var slots: [HostResource] = []

    package init() {}
}
