import Domain
import Host
import PostgreSQL

/// What the files of a server say about it, whether it runs or not (PostgreSQL 15, `pg_controldata`).
struct ControlData: Hashable {
    /// The identifier that all copies of one cluster share.
    var system: String
    var timeline: Int
    /// From here on its log of that timeline is certainly there; everything before is already saved in the data.
    var start: LogPosition
    /// From here on it applies its log when it starts.
    var redo: LogPosition
    /// Whether it follows another server, or did when it stopped.
    var isStandby: Bool
    /// Whether it was shut down cleanly, with everything saved.
    var isClean: Bool
    var segmentBytes: UInt64
    /// Whether it has noted all along what `pg_rewind` needs.
    var canBeRewound: Bool
    /// The settings of its source that its own must not be lower than while it is a standby (PostgreSQL 15, 27.4.3).
    var leastSettings: [String: Int]

    /// Parses the output of the program; `nil` if something is missing.
    init?(_ lines: [String]) {
        var values: [Substring: String] = [:]
        for line in lines {
            let parts = line.split(separator: ":", maxSplits: 1)
            if parts.count == 2 { values[parts[0]] = parts[1].trimmed }
        }
        guard let system = values["Database system identifier"], let state = values["Database cluster state"],
            let timeline = values["Latest checkpoint's TimeLineID"].flatMap({ Int($0) }),
            let checkpoint = values["Latest checkpoint location"].flatMap({ LogPosition($0) }),
            let segmentBytes = values["Bytes per WAL segment"].flatMap({ UInt64($0) }), segmentBytes > 0
        else { return nil }
        self.system = system
        // Just after a promotion, the last checkpoint is still on the previous timeline.
        let recovered = values["Min recovery ending loc's timeline"].flatMap { Int($0) } ?? 0
        let recoveredTo = values["Minimum recovery ending location"].flatMap { LogPosition($0) }
        self.timeline = max(timeline, recovered)
        start = recovered > timeline ? recoveredTo ?? checkpoint : checkpoint
        redo = values["Latest checkpoint's REDO location"].flatMap { LogPosition($0) } ?? checkpoint
        self.segmentBytes = segmentBytes
        canBeRewound = values["wal_log_hints setting"] == "on" || (values["Data page checksum version"] ?? "0") != "0"
        leastSettings = Self.settings.compactMapValues { values[$0 + " setting"].flatMap { Int($0) } }
        isStandby = state == "in archive recovery" || state == "shut down in recovery"
        isClean = state == "shut down" || state == "shut down in recovery"
    }

    /// By their names in the server's files, as the program calls them.
    private static let settings: [String: Substring] = [
        "max_connections": "max_connections", "max_worker_processes": "max_worker_processes",
        "max_wal_senders": "max_wal_senders", "max_prepared_transactions": "max_prepared_xacts",
        "max_locks_per_transaction": "max_locks_per_xact",
    ]

    /// The name of the segment with a position of this timeline.
    func segment(of position: LogPosition) -> String { position.segment(of: segmentBytes, on: timeline) }
}
