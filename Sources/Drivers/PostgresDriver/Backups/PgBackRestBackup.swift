import Domain
import Driver

/// A backup in one pgBackRest repository, with what Holdfast has noted on it.
struct PgBackRestBackup: Sendable {
    enum Annotation: String {
        /// The name in agent.yaml. It is stored with the backup, and the others are added later.
        case owner = "holdfast-set"
        case author = "holdfast-author"
        case epoch = "holdfast-epoch"
        case takeovers = "holdfast-takeovers"
        case verified = "holdfast-verified"
        /// On a full backup that has failed `pgbackrest verify`.
        case damaged = "holdfast-damaged"

        /// An empty value removes it.
        func option(_ value: String) -> String { "--annotation=\(rawValue)=\(value)" }
    }

    let label: String
    /// By the database server's clock.
    let start: Timestamp
    let firstSegment: String
    /// The labels from its full backup to itself. Expiring any of them deletes it.
    let chain: [String]
    /// Empty if it precedes a major upgrade: the catalog does not list those, so retention cannot judge them.
    let annotations: [String: String]

    subscript(annotation: Annotation) -> String? { annotations[annotation.rawValue] }

    var author: BackupAuthor? { Self.author(in: annotations) }

    static func author(in annotations: [String: String]) -> BackupAuthor? {
        guard let id = annotations[Annotation.author.rawValue],
            let epoch = UInt64(annotations[Annotation.epoch.rawValue] ?? "")
        else { return nil }
        let takeovers: UInt32 = UInt32(annotations[Annotation.takeovers.rawValue] ?? "") ?? 0
        return BackupAuthor(id: id, epoch: epoch, takeovers: takeovers)
    }

    static func isUnconfirmed(_ annotations: [String: String]) -> Bool {
        annotations[Annotation.owner.rawValue] != nil && annotations[Annotation.author.rawValue] == nil
    }
}
