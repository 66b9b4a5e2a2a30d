import AgentState
import Domain
import Glibc
import Host
import Ports

/// The backup that prepares a planned move. The services that it stops stay stopped, so that no write follows it.
///
/// An agent is not notified of an abandoned move, so that has a time limit. The file has its end, in Unix seconds.
package struct FinalBackup: Sendable {
    private let file: String

    package init(of backup: BackupName, in directories: AgentDirectories) {
        file = "\(directories.stoppedServices(of: backup)).held"
    }

    /// Whether the running backup is the final one.
    package var isRequested: Bool { TextFile.read(file) != nil }

    /// Holds nothing yet: after a backup that is killed, the services start at once.
    func request() throws(PortError) { try DurableFile.replace(file, with: Array("0".utf8)) }

    /// Keeps the services stopped until the time limit.
    package func hold() throws(PortError) {
        try DurableFile.replace(file, with: Array("\((SystemTime().wall + Self.limit).milliseconds / 1000)".utf8))
    }

    /// Starts the time limit anew, after the copies. It throws if the services may have started again.
    func extend(at now: Timestamp) throws(PortError) {
        // No service had to be stopped.
        if TextFile.read(file) == "0" { return }
        guard isHolding(at: now + .seconds(5)) else {
            throw PortError(
                .unavailable,
                "copying it took so long that the services have started again; repeat the move"
            )
        }
        try hold()
    }

    /// Lets the services start again.
    package func release() { unlink(file) }

    func isHolding(at now: Timestamp) -> Bool {
        guard let seconds = TextFile.read(file).flatMap({ UInt32($0) }) else { return false }
        let end = Timestamp(milliseconds: Int64(seconds) * 1000)
        // The clock may have been set back.
        return now < end && end - now <= Self.limit
    }

    /// For the next checks of the backups, and the commit of the move.
    private static let limit: Duration = .seconds(300)
}
