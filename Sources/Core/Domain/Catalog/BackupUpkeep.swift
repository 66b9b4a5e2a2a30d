/// Work on an application's backups for which its plan needs no scenario (safety contract, 3.7).
package enum BackupUpkeep: Hashable, Codable, Sendable {
    case take
    /// Applies retention.
    case expire(isPreview: Bool)
    /// Deletes what restores have left on every host: only that copy, or all.
    case discard(copy: String?, deletesKept: Bool, isPreview: Bool)

    /// The parameters of its steps. Only the controller sets them.
    package enum Key {
        package static let expiresOnly: String = "expires_only"
        package static let preview: String = "preview"
        package static let deletesKept: String = "deletes_kept"
        package static let onlyCopy: String = "only_copy"
    }

    /// Stands for the name of a copy. An agent that would ignore the other parameters rejects it.
    package static let everyCopy: String = "+all"

    /// That of its command, and of its executions.
    package var name: ScenarioID {
        switch self {
        case .take: "backup"
        case .expire: "expire"
        case .discard: "discard"
        }
    }

    /// Whether it concerns the regions that are not active too.
    package var isForEachRegion: Bool { if case .discard = self { true } else { false } }
}
