import Cryptography
import Domain
import FoundationEssentials
import Host
import Ports
import PostgreSQL
import Synchronization

// The server's WAL, readable whether the server runs or not.
extension ServerFiles {
    /// The end of the WAL; `nil` if that is unknown.
    func walEnd(_ control: ControlData) async -> LogPosition? {
        let end = Mutex<LogPosition?>(nil)
        let found = try? await dump(control.timeline, from: control.start, control, ["--stats"]) { line in
            // `WAL statistics between 0/1500718 and 0/15B3280:`
            guard line.hasPrefix("WAL statistics") else { return }
            end.withLock { $0 = line.split(separator: " ").last.flatMap { LogPosition(String($0.dropLast())) } }
        }
        return end.withLock { $0 } ?? (found == .nothing ? control.start : nil)
    }

    func walSegments(_ control: ControlData) throws(PortError) -> [WALArchive.Segment] {
        try walFileNames().compactMap { WALArchive.Segment($0, segmentBytes: control.segmentBytes) }
    }

    func walFileNames() throws(PortError) -> [String] {
        do { return try FileManager.default.contentsOfDirectory(atPath: "\(data)/pg_wal") } catch {
            throw PortError(.rejected, "\(data)/pg_wal cannot be read: \(error.systemReason)")
        }
    }

    func history(of timeline: Int) -> TimelineHistory? {
        TextFile.read("\(data)/pg_wal/\(WALArchive.history(of: timeline))").map { TimelineHistory($0) }
    }

    /// Whether a complete record follows that position of the timeline: a source that dies may leave half a record to
    /// its standbys.
    func hasRecord(after place: LogPosition, on timeline: Int, _ control: ControlData) async throws(PortError) -> Bool {
        try await dump(timeline, from: place, control, ["--limit=1"]) != .nothing
    }

    /// What the WAL contains from a position on.
    private enum Found {
        case records
        case nothing
        /// The WAL from then is no longer kept.
        case gone
    }

    private func dump(
        _ timeline: Int,
        from start: LogPosition,
        _ control: ControlData,
        _ arguments: [String],
        report: @escaping @Sendable (String) -> Void = { _ in }
    ) async throws(PortError) -> Found {
        let log = WALArchive(Set(try walSegments(control)), [:], segmentBytes: control.segmentBytes)
        let run = log.run(from: Backup.Log(timeline: timeline, start: start))
        guard let last = run.last else { return run.missing == nil ? .nothing : .gone }
        // Without these segments the program guesses the segment size from any file, and one that is not written yet
        // has none.
        let segments = [start.segment(of: control.segmentBytes, on: timeline), log.name(of: last)]
        let program = [program("pg_waldump"), "--path=\(data)/pg_wal", "--start=\(start)"]
        let (end, lastLine) = await programs.end(of: program + arguments + segments, report: report)
        if end == .exited(0) { return .records }
        // So it fails at the end of the WAL. If it could not read the WAL, that does not mean that nothing is there.
        if end == .exited(1), lastLine.contains("could not find a valid record") { return .nothing }
        if end == .exited(1), lastLine.contains("error in WAL record") { return .records }
        throw PortError(.rejected, "pg_waldump: \(end.summary(with: lastLine))")
    }

    /// Whether it reached its timeline in the same way as the other server. Only a history that certainly differs
    /// counts as different.
    func hasPast(of primary: ReplicationSource, on timeline: Int, _ control: ControlData) throws(PortError) -> Bool {
        guard let own = history(of: timeline), let fork = own.last else { return true }
        do throws(PostgresFailure) { guard try primary.history().begins(as: own) else { return false } } catch {
            throw PortError(.rejected, "the source: \(error.message)")
        }
        return try begins(timeline, at: fork, as: primary, control)
    }

    /// Two servers that were promoted at the same position differ in their first record, which contains the time. If
    /// either no longer has it, they count as equal.
    func begins(_ timeline: Int, at fork: LogPosition, as primary: ReplicationSource, _ control: ControlData)
        throws(PortError) -> Bool
    {
        let segment: String = fork.segment(of: control.segmentBytes, on: timeline)
        let offset: UInt64 = fork.bytes % control.segmentBytes
        // The record's header contains its checksum. Pages have headers too, and one may come in between
        // (PostgreSQL 15, `xlogrecord.h`, `xlog_internal.h`).
        let head: Int = 24 + (offset == 0 ? 40 : (offset + 23) % 8192 < 24 ? 24 : 0)
        do throws(PostgresFailure) {
            guard let first = read(head, of: segment, at: offset),
                let others = try primary.log(in: segment, at: offset, bytes: head)
            else { return true }
            return Hex.encode(first) == others
        } catch {
            throw PortError(.rejected, "the source: \(error.message)")
        }
    }

    private func read(_ count: Int, of segment: String, at offset: UInt64) -> [UInt8]? {
        guard let file = OpenFile(at: "\(data)/pg_wal/\(segment)"),
            let bytes = file.bytes(at: Int(offset), atMost: count), bytes.contains(where: { $0 != 0 })
        else { return nil }
        return bytes
    }

    /// What only this server committed after the fork; `nil` if its WAL from then is gone.
    func divergedCommits(after fork: LogPosition, _ control: ControlData) async throws(PortError) -> DivergedCommits? {
        try await fold(DivergedCommits(), from: fork, control)
    }

    /// Adds the records from that position on to a summary; `nil` if the WAL from then is gone.
    func fold<Summary: WALSummary>(_ initial: Summary, from start: LogPosition, _ control: ControlData)
        async throws(PortError) -> Summary?
    {
        let links: [String] = try earlierSegments(from: start, control)
        guard !links.isEmpty else { return try await foldTimeline(initial, from: start, control) }
        // `pg_waldump` reads the files of one timeline, so it gets links with such names.
        let directory: String = try await programs.lines(of: ["mktemp", "-d"]).first ?? ""
        do throws(PortError) {
            try await programs.run(
                ["sh", "-euc", Self.linking, "sh", "\(data)/pg_wal", directory],
                input: links.joined()
            )
            let summary: Summary? = try await files(of: Kept(place: directory)).foldTimeline(
                initial,
                from: start,
                control
            )
            try await programs.run(["rm", "-rf", directory])
            return summary
        } catch {
            try? await programs.run(["rm", "-rf", directory])
            throw error
        }
    }

    private static let linking: String =
        #"mkdir "$2/pg_wal"; while read -r file name; do ln -s "$1/$file" "$2/pg_wal/$name"; done"#

    /// A line for each segment from that position on, with its file and its name on the current timeline; none if all
    /// are on that one. The segment in which a timeline begins also has the WAL before that.
    private func earlierSegments(from start: LogPosition, _ control: ControlData) throws(PortError) -> [String] {
        let size: UInt64 = control.segmentBytes
        let branches: [TimelineHistory.Branch] = history(of: control.timeline)?.branches(upTo: control.timeline) ?? []
        guard let current = branches.last, start.bytes / size < current.start.bytes / size else { return [] }
        return try walSegments(control).filter { segment in
            segment.number >= start.bytes / size
                && branches.last { $0.start.bytes / size <= segment.number }?.timeline == segment.timeline
        }.map { segment in
            let renamed = WALArchive.Segment(timeline: control.timeline, number: segment.number)
            return "\(segment.name(segmentBytes: size)) \(renamed.name(segmentBytes: size))\n"
        }
    }

    private func foldTimeline<Summary: WALSummary>(_ initial: Summary, from start: LogPosition, _ control: ControlData)
        async throws(PortError) -> Summary?
    {
        let summary: Mutex<Summary> = Mutex(initial)
        let kinds: [String] = Summary.managers.map { "--rmgr=\($0)" }
        let found: Found = try await dump(control.timeline, from: start, control, kinds) { line in
            summary.withLock { $0.take(line) }
        }
        return found == .gone ? nil : summary.withLock { $0 }
    }

    /// Whether a copy of the data would make tablespaces again when it starts. PostgreSQL first removes what is at their
    /// paths, and that would be the new data (PostgreSQL 15, `tablespace.c`).
    func makesTablespaces(_ control: ControlData) async throws(PortError) -> Bool {
        let isMade = Mutex(false)
        _ = try await dump(control.timeline, from: control.redo, control, ["--rmgr=Tablespace"]) { line in
            if WALRecord(line)?.details.hasPrefix("CREATE") == true { isMade.withLock { $0 = true } }
        }
        return isMade.withLock { $0 }
    }
}

/// What is counted in the output of `pg_waldump`.
protocol WALSummary: Sendable {
    /// The resource managers whose records it needs.
    static var managers: [String] { get }
    mutating func take(_ line: String)
}

/// What the files of a server say about it, whether it runs or not (PostgreSQL 15, `pg_controldata`).
struct ControlData: Hashable {
    /// The identifier that all copies of one cluster share.
    var system: String
    var timeline: Int
    /// From here on its WAL of that timeline is certainly there; everything before is already saved in the data.
    var start: LogPosition
    /// How far a standby has certainly replayed.
    var recoveredTo: LogPosition?
    /// From here on it applies its WAL when it starts.
    var redo: LogPosition
    /// Whether it follows another server, or did when it stopped.
    var isStandby: Bool
    /// Whether it was shut down cleanly, with everything saved.
    var isClean: Bool
    var segmentBytes: UInt64
    /// Whether it has noted all along what `pg_rewind` needs.
    var canBeRewound: Bool
    /// The settings of its source that its own must not be lower than while it is a standby (PostgreSQL 15, 27.4.3).
    var minSettings: [String: Int]
    /// Those, and the other settings that it passes on to its standbys in the WAL.
    var loggedSettings: [String: String]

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
        recoveredTo = values["Minimum recovery ending location"].flatMap { LogPosition($0) }
        self.timeline = max(timeline, recovered)
        start = recovered > timeline ? recoveredTo ?? checkpoint : checkpoint
        redo = values["Latest checkpoint's REDO location"].flatMap { LogPosition($0) } ?? checkpoint
        self.segmentBytes = segmentBytes
        canBeRewound = values["wal_log_hints setting"] == "on" || (values["Data page checksum version"] ?? "0") != "0"
        minSettings = Self.settings.compactMapValues { values[$0 + " setting"].flatMap { Int($0) } }
        loggedSettings = minSettings.mapValues { "\($0)" }
        for name in ["wal_level", "wal_log_hints", "track_commit_timestamp"] {
            loggedSettings[name] = values["\(name) setting"]
        }
        isStandby = state == "in archive recovery" || state == "shut down in recovery"
        isClean = state == "shut down" || state == "shut down in recovery"
    }

    /// By their names in the server's files, as the program calls them.
    private static let settings: [String: Substring] = [
        "max_connections": "max_connections", "max_worker_processes": "max_worker_processes",
        "max_wal_senders": "max_wal_senders", "max_prepared_transactions": "max_prepared_xacts",
        "max_locks_per_transaction": "max_locks_per_xact",
    ]
}
