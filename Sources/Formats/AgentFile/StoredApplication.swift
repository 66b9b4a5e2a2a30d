import Domain
import FoundationEssentials

/// The application in a repository, for `holdfast recover`.
package struct StoredApplication: Sendable {
    /// The set in which it was found; `nil` for pgBackRest's.
    package let backup: BackupName?
    /// When its oldest and its newest backup began.
    package let period: ClosedRange<Timestamp>
    /// The text of its plan, of its commands file and of the small files that they name, by path.
    package let planFiles: [String: String]
    /// The containers and data of a Compose application that this host already has.
    package var existing: [String] = []

    package init(backup: BackupName?, period: ClosedRange<Timestamp>, planFiles: [String: String]) {
        (self.backup, self.period, self.planFiles) = (backup, period, planFiles)
    }
}

/// The ``StoredApplication/planFiles`` of a standalone server, as JSON. Each of its backups carries them.
package enum StoredPlan {
    /// In the state directory of the embedded agent.
    package static let file: String = "plan.json"
    /// The annotation of a pgBackRest backup that has it, in Base64.
    package static let annotation: String = "holdfast-plan"
    /// The directory of the configurations that `holdfast init` writes for pgBackRest. Their repositories are encrypted.
    package static let pgBackRestDirectory: String = "/etc/holdfast-pgbackrest"

    package static func files(in json: Data) -> [String: String]? {
        try? JSONDecoder().decode([String: String].self, from: json)
    }
}
