import Domain
import FoundationEssentials
import PostgreSQL

extension Observation {
    /// Adds what identifies the history of the server's WAL, beside the timeline that it has.
    ///
    /// - Parameters:
    ///   - system: the server's system identifier.
    ///   - directory: its data directory, if that may be on this host.
    mutating func addLineage(system: String?, directory: String?) {
        guard let system, let timeline = figure(.timeline).map({ Int($0) }) else { return }
        figures[ReplicationFigure.system.rawValue] = WALLineage.figure(of: system)
        let history: TimelineHistory? =
            timeline == 1
            ? TimelineHistory("") : directory.flatMap { TimelineHistory(of: timeline, of: system, in: $0) }
        figures[ReplicationFigure.history.rawValue] = history.map { WALLineage.figure(of: $0.description) }
    }
}

extension TimelineHistory {
    /// `nil` if it cannot be read, or the directory is that of another cluster: the server may run in a container.
    fileprivate init?(of timeline: Int, of system: String, in directory: String) {
        // The control file begins with the identifier, in the host's byte order.
        guard let control = FileManager.default.contents(atPath: "\(directory)/global/pg_control"), control.count >= 8,
            control.withUnsafeBytes({ $0.loadUnaligned(as: Int64.self) }) == Int64(system),
            let text = FileManager.default.contents(atPath: "\(directory)/pg_wal/\(WALArchive.history(of: timeline))")
        else { return nil }
        self.init(String(decoding: text, as: UTF8.self))
    }
}
