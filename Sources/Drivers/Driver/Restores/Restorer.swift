import AgentState
import Domain
import Ports

/// Restores one set of backups beside the original, and exchanges the two.
///
/// The process may be killed at any point. The same call is then made again, and must finish the work. Only
/// ``discard(_:_:)`` deletes data that has been in production. The caller holds a lock on the set of backups.
package protocol Restorer {
    /// All backups that can be restored now.
    func recoveryPoints() async throws(PortError) -> [RecoveryPoint]

    /// Creates the copy and verifies it, without changing the original. It replaces what an interrupted call has left.
    ///
    /// - Throws: ``PortError/Code/rejected`` before anything is written, if the restore cannot succeed.
    func restore(_ request: RestoreRequest, _ context: RestoreContext) async throws(PortError) -> RestoredCopy

    /// Stops writes to the original, keeps it, and puts the copy in its place. A new region has no original.
    ///
    /// - Returns: outputs of the step; `kept` says where the original is.
    func switchOver(to copy: RestoredCopy, _ context: RestoreContext) async throws(PortError) -> [String: String]

    /// Reverses a complete or interrupted switch, and keeps the copy with all that was written to it.
    ///
    /// - Returns: outputs of the step; `kept` says where the copy is.
    func undoSwitch(to copy: RestoredCopy, _ context: RestoreContext) async throws(PortError) -> [String: String]

    /// Deletes whichever of the copy and the original is not in production.
    ///
    /// - Parameters:
    ///   - copy: `nil` if its restore has not finished.
    ///   - context: names the copy.
    /// - Throws: why some of it remains.
    func discard(_ copy: RestoredCopy?, _ context: RestoreContext) async throws(PortError)
}

extension RecoveryTarget {
    func select(from points: [RecoveryPoint], of backup: BackupName) throws(PortError) -> Selection {
        do { return try select(from: points) } catch { throw PortError(.rejected, "\(backup): \(error.message)") }
    }
}

/// What to restore, and how to verify it.
package struct RestoreRequest: Hashable, Sendable {
    package var target: RecoveryTarget
    /// What the target selects from ``Restorer/recoveryPoints()``.
    package var selection: RecoveryTarget.Selection
    /// None may return NULL, false, 0 or no row.
    package var queries: [String]

    package init(target: RecoveryTarget, selection: RecoveryTarget.Selection, queries: [String]) {
        self.target = target
        self.selection = selection
        self.queries = queries
    }
}

/// What all operations on one restored copy share.
package struct RestoreContext: Sendable {
    /// The name of the copy: letters, digits, `-`, `_` and `.`.
    package var copy: String
    package var directories: AgentDirectories
    /// `nil` if an operator runs the command manually.
    package var origin: HookOrigin?
    /// Prints a line of hook output.
    package var print: @Sendable (String) -> Void

    package init(
        copy: String,
        directories: AgentDirectories,
        origin: HookOrigin? = nil,
        print: @escaping @Sendable (String) -> Void
    ) {
        self.copy = copy
        self.directories = directories
        self.origin = origin
        self.print = print
    }

    /// Prints outputs of the step, each on one line.
    func report(_ outputs: [String: String]) {
        for (name, value) in outputs.sorted(by: { $0.key < $1.key }) {
            print("::output \(name)=\(value.split(whereSeparator: \.isNewline).joined(separator: " "))")
        }
    }
}

/// A verified copy, as the agent records it between steps.
package struct RestoredCopy: Hashable, Codable, Sendable {
    /// A connection string without a password, or the path of restored files.
    package var connection: String
    /// What the driver needs for later steps, such as the identity of the copy.
    package var details: [String: String]

    package init(connection: String, details: [String: String] = [:]) {
        self.connection = connection
        self.details = details
    }
}
