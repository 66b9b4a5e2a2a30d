import Domain
import JournalFormat
import Ports
import SQLite

/// How far a transaction had come when it failed.
enum TransactionPhase: Sendable {
    /// Nothing was made durable: the transaction is rolled back.
    case work
    /// The commit itself failed.
    case commit
}

extension PortError {
    /// The meaning of a failure inside the store for the caller. An unexpected one is a refusal.
    init(_ error: any Error, in phase: TransactionPhase, of directory: StoreDirectory) {
        switch error {
        case let error as PortError: self = error
        case let error as StoreRefusal: self = PortError(.conditionFailed, error.message)
        case let error as JournalDamage: self = PortError(error, in: directory)
        case let error as JournalFormatError: self = PortError(error)
        case let error as DatabaseError: self = PortError(error, in: phase, of: directory)
        default: self = PortError(.unavailable, "the store in \(directory) failed: \(error)")
        }
    }

    private init(_ error: JournalFormatError) {
        switch error.code {
        case .notEncodable, .newerVersion: self.init(.rejected, error.message)
        case .unreadable: self.init(.damaged, error.message)
        }
    }

    init(_ damage: JournalDamage, in directory: StoreDirectory) {
        let good = damage.position.rawValue - 1
        self.init(
            .damaged,
            "the journal in \(directory.database) is damaged: \(damage); the \(good) records before it are good. Restore "
                + "the last backup (holdfast control-plane restore), or save the good records (holdfast journal export)"
        )
    }

    private init(_ error: DatabaseError, in phase: TransactionPhase, of directory: StoreDirectory) {
        switch error.kind {
        // The last page of a commit is written last, so a commit that found no space left no valid one (SQLite's WAL
        // format).
        case .diskFull:
            self.init(
                .unavailable,
                "no space on the disk of \(directory): nothing was written; free some space there and try again"
            )
        case .damaged:
            self.init(
                .damaged,
                "\(directory.database) is damaged (\(error.line)): restore the last backup (holdfast control-plane restore), or save the "
                    + "good records (holdfast journal export)"
            )
        case .locked:
            self.init(.unavailable, "\(directory.database) is open in another program (\(error.line)): close it there")
        case .constraintViolated:
            self.init(.rejected, "the store in \(directory) refuses a change that breaks its invariants: \(error.line)")
        case .other:
            switch phase {
            case .work:
                self.init(
                    .unavailable,
                    "the store in \(directory) failed, nothing was written: \(error.line); check the disk"
                )
            case .commit:
                self.init(
                    .outcomeUnknown,
                    "the store in \(directory) failed while it was writing: \(error.line); check the disk"
                )
            }
        }
    }
}

extension DatabaseError {
    /// SQLite's own message and code, on one line.
    var line: String { "\(message), SQLite code \(code)" }
}
