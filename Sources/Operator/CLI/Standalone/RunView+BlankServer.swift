import Client
import Domain
import OperatorAPI

extension RunView {
    /// A blank server has nothing that a run replaces. No data-loss gate stops it either, so older data than the newest
    /// backup's needs the operator's choice.
    mutating func reviewOnBlankServer(isLatest: Bool) throws(CommandFailure) {
        changes = []
        for restore in restores ?? [] where isLatest {
            guard let newest = restore.skipped?.last, let reaches = restore.reaches else { continue }
            let other: String =
                newest.isSuspect ? "; to restore it anyway, add --to \(newest.backup) --override suspect-backup" : ""
            throw CommandFailure(
                .refused,
                "the newest backup, \(newest.backup), would be skipped: \(newest.reason)\nfor the data before it, add --to \(reaches)\(other)"
            )
        }
    }
}
