import AgentState
import Domain
import Glibc
import Host
import Ports

/// On whose behalf a database was last ordered to be promoted, as stored on the agent's disk.
package struct PromotionRequest: Sendable {
    private let path: String
    /// Where it goes when that disk is full: a failover must not depend on room there.
    private let fallback: String
    private let origin: HookOrigin?
    private let directories: AgentDirectories

    package init(_ database: DatabaseName, for origin: HookOrigin?, in directories: AgentDirectories) {
        path = "\(directories.state)/promoted-\(database)"
        fallback = "\(directories.runtime)/promoted-\(database)"
        self.origin = origin
        self.directories = directories
    }

    package var isRollback: Bool { origin?.isRollback == true }

    /// Whether a server that takes writes already counts as promoted.
    package var acceptsPrimary: Bool { origin == nil || isRollback || wasGiven }

    package var wasGiven: Bool { origin != nil && last.first == origin?.execution.rawValue }

    /// By any execution.
    package var wasGivenInEpoch: Bool { origin != nil && last.dropFirst().first == origin?.epoch.description }

    /// The execution, and its epoch.
    private var last: [String] {
        (TextFile.read(fallback) ?? TextFile.read(path))?.split(whereSeparator: \.isWhitespace).map(String.init) ?? []
    }

    /// An order that waited for long may be out of date: nothing is done under an epoch that has ended (rule S3).
    package func note() throws(PortError) {
        guard let origin else { return }
        do throws(PortError) {
            try origin.requireCurrentEpoch(in: directories)
            let bytes = Array("\(origin.execution) \(origin.epoch)\n".utf8)
            do throws(PortError) {
                try DurableFile.replace(path, with: bytes)
                unlink(fallback)
            } catch {
                try DurableFile.replace(fallback, with: bytes)
            }
        } catch {
            throw PortError(.rejected, "the standby is not promoted: \(error.message)")
        }
    }
}
