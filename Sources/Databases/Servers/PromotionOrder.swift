import AgentMemory
import Domain
import Host
import Ports

/// On whose behalf a database was last ordered to be promoted, as stored on the agent's disk.
struct PromotionOrder: Sendable {
    private let path: String
    private let origin: HookOrigin?
    private let directories: AgentDirectories

    init(_ database: DatabaseName, for origin: HookOrigin?, in directories: AgentDirectories) {
        path = "\(directories.state)/promoted-\(database)"
        self.origin = origin
        self.directories = directories
    }

    var isByHand: Bool { origin == nil }

    var wasGiven: Bool { origin != nil && last.first == origin?.execution.rawValue }

    /// By any execution.
    var wasGivenInEpoch: Bool { origin != nil && last.dropFirst().first == origin?.epoch.description }

    /// The execution, and its epoch.
    private var last: [String] { TextFile.read(path)?.split(whereSeparator: \.isWhitespace).map(String.init) ?? [] }

    /// An order that waited for long may be out of date: nothing is done under an epoch that has ended (rule S3).
    func note() throws(PortError) {
        guard let origin else { return }
        do throws(PortError) {
            try origin.requireCurrentEpoch(in: directories)
            try DurableFile.replace(path, with: Array("\(origin.execution) \(origin.epoch)\n".utf8))
        } catch {
            throw PortError(.rejected, "the standby is not promoted: \(error.message)")
        }
    }
}
