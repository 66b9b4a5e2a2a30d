import BackupStorage
import Domain
import Driver
import FileDriver
import Ports

/// An engine that keeps serving while it is backed up as of a ``Cut``. Each backup has the log since the one before, which
/// rolls that one forward.
package protocol OnlineEngine: DumpEngine {
    /// The glob patterns, below a data directory, of what a hot copy does without; `nil` if the engine is dumped instead.
    static var transientFiles: [String]? { get }

    /// Finds out whether ``capture(at:_:_:)`` would bring back this server exactly.
    func probeOnline(data: String) async throws(PortError) -> DumpProbe

    /// Why no restore to a time between two backups is possible, with the remedy; `nil` if no reason is known.
    func logObstacle() async throws(PortError) -> String?

    /// The tables that ``capture(at:_:_:)`` saves without their rows.
    func volatileTables() async throws(PortError) -> [String]

    /// Takes the database through the stages of the cut. Only an engine that is dumped calls `save`.
    func capture(at cut: Cut, _ log: LogCapture, _ save: DumpSaver) async throws(PortError) -> LogLink

    /// Makes `data` a stopped server, from the restored files that it has, or else from the dump.
    ///
    /// - Returns: what ``DumpEngine/count()`` says about it, and how it differs from the fingerprints of its dump.
    static func recover(_ data: String, _ recovery: OnlineRecovery, in container: Place) async throws(PortError)
        -> (counts: [String: UInt64], findings: [RecoveryFinding])
}

/// Where a backup finds the log of a server, and where it keeps it.
package struct LogCapture: Sendable {
    /// The server's data directory, and the root of its container, on this host.
    package let data: Directory
    package let root: Directory
    /// An empty directory that the backup saves.
    package let spool: Directory
    /// The ``LogLink/mark`` of the previous backup.
    package let since: String?

    package init(data: Directory, root: Directory, spool: Directory, since: String?) {
        (self.data, self.root, self.spool, self.since) = (data, root, spool, since)
    }

    /// Copies files of the log into the spool. The server's user may have replaced one with a link.
    package func keep(_ files: [String]) async throws(PortError) {
        for start in stride(from: 0, to: files.count, by: 500) {
            let words: [String] = [
                "cp", "--no-dereference", "--preserve=timestamps", "--reflink=auto", "--target-directory=\(spool)",
            ]
            _ = try await BackupTool(.init(words + files[start...].prefix(500))).output(atMost: 0)
        }
    }
}

/// How the log in one backup relates to its neighbours.
package struct LogLink: Sendable {
    /// Names the first file that the next backup must have; `nil` if this one cannot be rolled forward.
    package let mark: String?
    /// Whether it has the whole log since the previous backup.
    package let continues: Bool

    package init(mark: String? = nil, continues: Bool = false) { (self.mark, self.continues) = (mark, continues) }
}

package struct OnlineRecovery: Sendable {
    /// Those of the ``DumpProbe``.
    package let settings: [String]
    package var dump: BackupStream?
    /// The directory, in the container, that has the backup's log and, with an ``end``, that of the next backup.
    package let log: String
    /// The root of the container, on this host.
    package let root: Directory
    /// `nil` for the cut.
    package var end: Timestamp?
    package let context: StepContext
    package var isIgnored: @Sendable (String) -> Bool = { _ in false }

    package init(settings: [String], log: String, root: Directory, context: StepContext) {
        (self.settings, self.log, self.root, self.context) = (settings, log, root, context)
    }
}
