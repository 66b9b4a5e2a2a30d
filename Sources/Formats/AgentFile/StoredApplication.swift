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
    package var isCompose: Bool = false
    /// The containers and data of a Compose application that this host already has.
    package var existing: [String] = []
    /// The ``StoredJournal`` in its newest backup in restic.
    package var journal: Data?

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

/// The database of a standalone server's journal, as one line of text. Each of its backups carries the last one.
package enum StoredJournal {
    /// In the state directory of the embedded agent.
    package static let file: String = "journal.txt"
    /// Decades of weekly drills. A larger one is left out.
    package static let maxSize: Int = 48 << 20

    /// In a pgBackRest repository, which has no room for it in an annotation.
    package static func object(of stanza: String) -> String { "holdfast-journal-\(stanza)" }

    package static func text(of database: Data) -> String { "\n\(mark)\(database.base64EncodedString())\n" }

    /// Takes it out of other output.
    package static func split(_ output: [UInt8]) -> (database: Data?, rest: Data) {
        let lines: [ArraySlice<UInt8>] = output.split(separator: UInt8(ascii: "\n"))
        let own: ArraySlice<UInt8>? = lines.first { $0.starts(with: mark.utf8) }
        return (
            own.flatMap { Data(base64Encoded: Data($0.dropFirst(mark.utf8.count))) },
            Data(lines.filter { !$0.starts(with: mark.utf8) }.joined())
        )
    }

    private static let mark: String = "holdfast-journal "
}
