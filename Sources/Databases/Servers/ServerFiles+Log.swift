import Cryptography
import Domain
import FoundationEssentials
import Host
import Ports
import PostgreSQL
import Synchronization

// The server's write-ahead log, readable whether the server runs or not.
extension ServerFiles {
    /// The end of the log; `nil` where that is unknown.
    func logEnd(_ control: ControlData) async -> LogPosition? {
        let end = Mutex<LogPosition?>(nil)
        let found = try? await dump(control.timeline, from: control.start, control, ["--stats"]) { line in
            // `WAL statistics between 0/1500718 and 0/15B3280:`
            guard line.hasPrefix("WAL statistics") else { return }
            end.withLock { $0 = line.split(separator: " ").last.flatMap { LogPosition(String($0.dropLast())) } }
        }
        return end.withLock { $0 } ?? (found == .nothing ? control.start : nil)
    }

    /// The newest timeline of which a standby has received log, and where it begins.
    func receivedLog(_ control: ControlData) throws(PortError) -> Backup.Log? {
        let segments = try logNames().compactMap { LogArchive.Segment($0, segmentBytes: control.segmentBytes) }
        guard let timeline = segments.map(\.timeline).max(), let start = history(of: timeline)?.last else { return nil }
        return Backup.Log(timeline: timeline, start: start)
    }

    func logNames() throws(PortError) -> [String] {
        do { return try FileManager.default.contentsOfDirectory(atPath: "\(data)/pg_wal") } catch {
            throw PortError(.rejected, "\(data)/pg_wal cannot be read: \(error.systemReason)")
        }
    }

    private func history(of timeline: Int) -> TimelineHistory? {
        TextFile.read("\(data)/pg_wal/\(LogArchive.history(of: timeline))").map { TimelineHistory($0) }
    }

    /// Whether a complete record follows that position of the timeline: a source that dies may leave half a record to
    /// its standbys.
    func hasRecord(after place: LogPosition, on timeline: Int, _ control: ControlData) async throws(PortError) -> Bool {
        try await dump(timeline, from: place, control, ["--limit=1"]) != .nothing
    }

    /// What the log contains from a position on.
    private enum Found {
        case records
        case nothing
        /// The log from then is no longer kept.
        case gone
    }

    private func dump(
        _ timeline: Int,
        from start: LogPosition,
        _ control: ControlData,
        _ arguments: [String],
        tell: @escaping @Sendable (String) -> Void = { _ in }
    ) async throws(PortError) -> Found {
        let log = LogArchive(try logNames(), segmentBytes: control.segmentBytes) { _ in nil }
        let run = log.run(from: Backup.Log(timeline: timeline, start: start))
        guard let last = run.last else { return run.missing == nil ? .nothing : .gone }
        // Without these segments the program guesses the segment size from any file, and one that is not written yet
        // has none.
        let segments = [start.segment(of: control.segmentBytes, on: timeline), log.name(of: last)]
        let program = [program("pg_waldump"), "--path=\(data)/pg_wal", "--start=\(start)"]
        let (end, lastWords) = await programs.end(of: program + arguments + segments, tell: tell)
        if end == .exited(0) { return .records }
        // So it fails at the end of the log. If it could not read the log, that does not mean that nothing is there.
        if end == .exited(1), lastWords.contains("could not find a valid record") { return .nothing }
        if end == .exited(1), lastWords.contains("error in WAL record") { return .records }
        throw PortError(.rejected, "pg_waldump: \(end.summary(with: lastWords))")
    }

    /// Whether it reached its timeline in the same way as the other server. Only a history that certainly differs
    /// counts as different.
    func hasPast(of leader: ReplicationSource, on timeline: Int, _ control: ControlData) throws(PortError) -> Bool {
        guard let own = history(of: timeline), let fork = own.last else { return true }
        do throws(PostgresFailure) {
            guard try leader.history(within: ServerOrder.patience).begins(as: own) else { return false }
            // Two servers that were promoted at the same position differ in their first record, which contains the
            // time.
            let segment = fork.segment(of: control.segmentBytes, on: timeline)
            let offset = fork.bytes % control.segmentBytes
            // The record's header contains its checksum. Pages have headers too, and one may come in between
            // (PostgreSQL 15, `xlogrecord.h`, `xlog_internal.h`).
            let head = 24 + (offset == 0 ? 40 : (offset + 23) % 8192 < 24 ? 24 : 0)
            guard let first = read(head, of: segment, at: offset),
                let others = try leader.log(in: segment, at: offset, bytes: head, within: ServerOrder.patience)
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

    /// What only this server committed after the fork; `nil` where its log from then is gone.
    func loneCommits(after fork: LogPosition, _ control: ControlData) async throws(PortError) -> LoneCommits? {
        let commits = Mutex(LoneCommits())
        let kinds = LoneCommits.managers.map { "--rmgr=\($0)" }
        let found = try await dump(control.timeline, from: fork, control, kinds) { line in
            commits.withLock { $0.take(line) }
        }
        return found == .gone ? nil : commits.withLock { $0 }
    }

    /// Whether a copy of the data would make tablespaces again when it starts. PostgreSQL first removes what is at their
    /// paths, and that would be the new data (PostgreSQL 15, `tablespace.c`).
    func makesTablespaces(_ control: ControlData) async throws(PortError) -> Bool {
        let isMade = Mutex(false)
        _ = try await dump(control.timeline, from: control.redo, control, ["--rmgr=Tablespace"]) { line in
            if LogRecord(line)?.deed.hasPrefix("CREATE") == true { isMade.withLock { $0 = true } }
        }
        return isMade.withLock { $0 }
    }

    /// Which rows these transactions have changed.
    func changes(
        of commits: LoneCommits,
        after fork: LogPosition,
        _ control: ControlData
    ) async throws(PortError) -> LoneChanges {
        let changes = Mutex(LoneChanges(of: commits))
        let kinds = LoneChanges.managers.map { "--rmgr=\($0)" }
        _ = try await dump(control.timeline, from: fork, control, kinds) { line in changes.withLock { $0.take(line) } }
        return changes.withLock { $0 }
    }
}
