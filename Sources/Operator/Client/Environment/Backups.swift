import Domain
import Ports

/// Creates, verifies and restores backup files.
package protocol Backups: Sendable {
    /// Starts a backup. The file gets its final name only when it is complete.
    func create(_ path: String, cluster: String, _ head: BackupHead) throws(PortError) -> any BackupSink

    /// Checks a whole backup.
    func verify(_ path: String) throws(PortError) -> BackupCheck

    /// - Throws: `conditionFailed` while controllers are running, or if the target already has data.
    func restore(_ request: RestoreRequest) async throws(PortError) -> RestoreReport

    /// Lets a surviving controller continue from its own journal.
    ///
    /// - Throws: `conditionFailed` if there is a quorum, or the certificates do not belong to two operators.
    func breakGlass(_ request: BreakGlassRequest) async throws(PortError) -> RestoreReport
}

/// A backup that is being written.
package protocol BackupSink {
    /// The last record that was added.
    var position: JournalPosition { get }
    /// Whether it has every record.
    var isComplete: Bool { get }

    mutating func add(_ records: [String]) throws(PortError)
    /// Completes the file.
    func finish() throws(PortError)
    /// Removes the unfinished file.
    func discard()
}

/// The summary of a backup's contents.
package struct BackupCheck: Hashable, Codable, Sendable {
    package var cluster: String
    package var head: BackupHead

    package init(cluster: String, head: BackupHead) {
        self.cluster = cluster
        self.head = head
    }
}

/// A request to restore a controller from a backup.
package struct RestoreRequest: Hashable, Sendable {
    package var file: String
    /// controller.yaml.
    package var configuration: String
    /// The voting members from now on; empty for those of the backup.
    package var controllers: [ControllerID]
    package var replaces: Bool
    package var by: [OperatorName]
    package var reason: String
    package var at: Timestamp

    package init(
        file: String,
        configuration: String,
        controllers: [ControllerID],
        replaces: Bool,
        by names: [OperatorName],
        reason: String,
        at time: Timestamp
    ) {
        self.file = file
        self.configuration = configuration
        self.controllers = controllers
        self.replaces = replaces
        by = names
        self.reason = reason
        at = time
    }
}

/// A request by two operators to continue without a quorum (safety contract, 3.5).
package struct BreakGlassRequest: Hashable, Sendable {
    /// controller.yaml.
    package var configuration: String
    package var operators: [OperatorFiles]
    package var reason: String
    package var at: Timestamp

    package init(configuration: String, operators: [OperatorFiles], reason: String, at: Timestamp) {
        self.configuration = configuration
        self.operators = operators
        self.reason = reason
        self.at = at
    }
}

/// An operator's credentials.
package struct OperatorFiles: Hashable, Sendable {
    package var certificate: String
    package var key: String

    package init(certificate: String, key: String) {
        self.certificate = certificate
        self.key = key
    }
}

/// The result of a restore.
package struct RestoreReport: Hashable, Codable, Sendable {
    /// The data directory, and etcd where it was written.
    package var place: String
    package var controller: ControllerID
    package var controllers: [ControllerID]
    /// The record of the restore.
    package var position: JournalPosition
    /// Where the old data directory's contents were moved.
    package var aside: String?
    /// All of them are held.
    package var applications: [ApplicationID]

    package init(
        place: String,
        controller: ControllerID,
        controllers: [ControllerID],
        position: JournalPosition,
        aside: String?,
        applications: [ApplicationID]
    ) {
        self.place = place
        self.controller = controller
        self.controllers = controllers
        self.position = position
        self.aside = aside
        self.applications = applications
    }
}
