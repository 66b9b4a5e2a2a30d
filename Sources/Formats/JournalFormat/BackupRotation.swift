import Domain
import FoundationEssentials
import Ports

/// A directory in which a controller keeps backups of its own: the last one of each of the last seven days on which the journal grew.
package struct BackupRotation: Sendable {
    private let directory: String
    private let cluster: String
    /// The last record of the newest backup that this process has written.
    private var position = JournalPosition(0)

    package static let period = Duration.seconds(300)
    private static let daysKept = 7

    package init(_ directory: String, cluster: String) {
        self.directory = directory
        self.cluster = cluster
    }

    /// Takes a backup if the journal has grown. An old one is deleted only once the new one is complete.
    package mutating func renew(from source: any BackupSource, at time: Timestamp) async throws(PortError) {
        var page = try await source.backup(after: 0, at: time)
        let head = page.head
        guard head.position > position else { return }
        let stamp = time.description.replacing(":", with: "")
        try files { try $0.createDirectory(atPath: directory, withIntermediateDirectories: true) }
        var writer = try BackupFile.Writer(
            "\(directory)/\(cluster)-\(stamp).backup",
            .init(cluster: cluster, head: head)
        )
        do throws(PortError) {
            while !page.records.isEmpty, !writer.isComplete {
                try writer.add(page.records)
                if !writer.isComplete { page = try await source.backup(after: writer.position, at: time) }
            }
            try writer.finish()
        } catch {
            writer.discard()
            throw error
        }
        position = head.position
        try files(removeOld)
    }

    /// Files with other names belong to operators.
    private func removeOld(_ files: FileManager) throws {
        var days: [Substring] = []
        for name in try files.contentsOfDirectory(atPath: directory).sorted(by: >) {
            let stamp = /(.+)-(\d{4}-\d\d-\d\d)T[\d.]+Z\.backup(\.partial)?/
            guard let (_, owner, day, partial) = name.wholeMatch(of: stamp)?.output, owner == cluster else { continue }
            if partial == nil, !days.contains(day), days.count < Self.daysKept {
                days.append(day)
            } else {
                try files.removeItem(atPath: "\(directory)/\(name)")
            }
        }
    }

    private func files(_ work: (FileManager) throws -> Void) throws(PortError) {
        do { try work(.default) } catch {
            throw PortError(.unavailable, "cannot keep backups in \(directory): \(error.systemReason)")
        }
    }
}
