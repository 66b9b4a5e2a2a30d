import Domain
import FoundationEssentials
import Host
import Ports

/// What an agent process leaves of one application to its successor on the same boot.
package struct LeaseRecord: Sendable, Codable {
    var boot: String
    package var process: ProcessNumber
    /// `nil` if it left the application fenced.
    package var lease: InheritedLease?

    /// The record of this boot; `nil` if there is none.
    ///
    /// - Throws: ``PortError/Code/damaged`` or ``PortError/Code/unavailable``.
    package static func read(_ path: String) throws(PortError) -> LeaseRecord? {
        let record = try SealedFile.read(LeaseRecord.self, from: path)
        let boot = try BootID.current()
        return record?.boot == boot.description ? record : nil
    }

    /// All records of this boot in a directory. A damaged one is ignored, which is safe: its lease is then not
    /// inherited.
    package static func readAll(in directory: String) -> [LeaseRecord] {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
        return names.sorted().filter { $0.hasSuffix(AgentDirectories.leaseSuffix) }
            .compactMap { try? read("\(directory)/\($0)") }
    }

    /// When the lease ends: when a majority of the controller set no longer grants it. Long past if there is none.
    package var end: Instant { lease.flatMap { $0.controllerSet.end(of: $0.deadlines) } ?? .boot }
}
