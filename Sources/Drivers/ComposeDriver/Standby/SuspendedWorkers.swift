import AgentState
import Domain
import Driver
import Glibc
import Host
import Ports

/// The list of the containers that were stopped because the lease had ended, in the order in which they start again.
///
/// It is on disk, because Docker leaves them stopped after a reboot. The runtime directory stands in for a full disk.
struct SuspendedWorkers: Sendable {
    private let directory: String
    private let durable: String
    private let volatile: String

    init(of backup: BackupName, in directories: AgentDirectories) {
        directory = directories.restores
        // A backup does not start its services while this file exists (compose-resume).
        durable = "\(directories.stoppedServices(of: backup)).fenced"
        volatile = "\(directories.runtime)/\(backup).fenced"
    }

    /// Those that exist.
    var files: [String] { [durable, volatile].filter { access($0, F_OK) == 0 } }

    /// One ID on each line.
    var text: String { files.compactMap { TextFile.read($0) }.joined() }

    func add(_ containers: [Container]) throws(PortError) {
        let known: [String] = text.split(whereSeparator: \.isWhitespace).map { String($0) }
        let all: [String] = (known + containers.sorted { $0.startedAt < $1.startedAt }.map(\.id)).unique
        guard all != known || files.isEmpty else { return }
        let bytes: [UInt8] = Array(all.map { "\($0)\n" }.joined().utf8)
        do throws(PortError) {
            try DurableFile.createDirectory(directory)
            try DurableFile.replace(durable, with: bytes)
        } catch {
            try DurableFile.replace(volatile, with: bytes)
        }
    }

    func remove() { for file in files { unlink(file) } }
}
