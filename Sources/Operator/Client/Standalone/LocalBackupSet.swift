import Domain

/// One entry under `backups` of a standalone plan's commands file, and what can be done with it outside a runbook.
package struct LocalBackupSet: Sendable {
    /// What a restore has left on this host.
    package struct Copy: Hashable, Encodable, Sendable {
        package let backup: BackupName
        package let name: String
        /// Whether deleting it deletes data that has been in production.
        package let isKept: Bool
        /// `nil` if that is unknown.
        package let place: String?
        package let summary: String

        package init(_ name: String, of backup: BackupName, isKept: Bool, place: String?, summary: String) {
            (self.backup, self.name, self.isKept, self.place, self.summary) = (backup, name, isKept, place, summary)
        }
    }

    /// Takes a backup, reports its progress, and returns its summary.
    package typealias Take =
        @Sendable (_ takesOver: Bool, _ report: @escaping @Sendable (String) -> Void) async throws(CommandFailure) ->
        String

    package let name: BackupName
    /// `nil` unless Holdfast takes these backups.
    package var take: Take?
    /// Whether that file or table could be in them.
    package var mayHave: @Sendable (RestorePart) -> Bool = { _ in false }
    /// The oldest first.
    package var copies: @Sendable () throws(CommandFailure) -> [Copy] = { [] }

    package init(_ name: BackupName) { self.name = name }
}
