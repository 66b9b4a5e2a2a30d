import AgentFile
import CDriverScripts
import Domain
import Host
import Ports
import PostgreSQL

/// Rolls a base backup forward to a target, and promotes it on a timeline that the archive does not have yet.
struct WALReplay: Sendable {
    private let backup: Backup
    private let start: Backup.Log
    private let target: RecoveryTarget
    private let archive: WALArchive?
    private let wal: ArchivedWAL
    let timeline: Int
    /// Later segments are not used, so that every attempt sees the same WAL.
    private let last: WALArchive.Segment?
    /// The server that the copy is to replace, if it has readable data.
    var production: ControlData?
    private var earlierStop: [String: String]?

    /// `nil` if it is no base backup.
    ///
    /// - Throws: ``PortError/Code/rejected`` for a gap in the WAL, or files in it that cannot be read.
    init?(of backup: Backup, to target: RecoveryTarget, in log: BackupInventory.Log?) throws(PortError) {
        guard let start = backup.log else { return nil }
        if target == .latest, let defect = log?.wal.defect {
            throw PortError(.rejected, "\(defect); to restore without those files, choose a time or a backup")
        }
        let timelines = log?.archive?.timelines(after: start) ?? []
        var timeline = timelines.last ?? start.timeline
        if case .time(let time) = target {
            timeline = log?.timeline(among: timelines, at: time) ?? timeline
            try log?.requireKnownHistory(of: timeline, at: time, from: start.timeline)
            timeline = log?.wal.survivor(of: timeline, at: time, among: timelines) ?? timeline
        }
        let run = log?.archive?.run(from: start, to: timeline)
        // On the newest timeline, the recovery points have shown that a target time is before any gap.
        if let segment = run?.missing, let name = log?.archive?.name(of: segment),
            target == .latest || timeline != timelines.last && run != log?.archive?.run(from: start)
        {
            let choice: String =
                log?.earlyGaps[backup.name] == name
                ? "a backup by name; \(backup.name) works only if it includes its own WAL" : "a time before it"
            let remedy: String = "put the segment back, or choose \(choice)"
            throw PortError(
                .rejected,
                "the WAL archive lacks \(name): a restore would lose everything from there on; \(remedy)"
            )
        }
        (self.backup, self.start, self.target, self.timeline) = (backup, start, target, timeline)
        (archive, last, wal) = (log?.archive, run?.last, log?.wal ?? ArchivedWAL())
    }

    func run(from source: any BackupSource, in copy: CopyDirectory, then verify: CopyDirectory.Verification)
        async throws(PortError) -> CopyDirectory.Content
    {
        let first: CopyDirectory.Content = try await restore(from: source, in: copy, then: verify)
        if source is PgBackRestRepository, let archive {
            try archive.run(from: start, to: timeline).requireReaching(target, with: first, in: archive)
        }
        guard let stop = first.earlierStop else { return first }
        copy.print("the WAL after the last commit drops a database or tablespace: restoring again, up to that commit")
        try await copy.owner.shell(#"cd "$1"; find . -mindepth 1 -delete"#, copy.path)
        var shortened: WALReplay = self
        shortened.earlierStop = stop
        var content: CopyDirectory.Content = try await shortened.restore(from: source, in: copy, then: verify)
        if let wanted = first.lastCommit, content.lastCommit != wanted {
            throw PortError(.rejected, "replay has missed the commit at \(wanted): choose an earlier time")
        }
        content.exhaustedAt = first.exhaustedAt
        return content
    }

    private func restore(from source: any BackupSource, in copy: CopyDirectory, then verify: CopyDirectory.Verification)
        async throws(PortError) -> CopyDirectory.Content
    {
        let fetch = try await source.unpack(backup, wal: wal.files(from: start, through: last), into: copy)
        try await copy.owner.shell(
            String(cString: script_prepare_replay),
            copy.path,
            copy.savedSettings,
            copy.tablespaces,
            script(around: fetch)
        )
        var control = try await copy.control()
        let model = production?.system == control.system ? production : nil
        if production != nil, model == nil {
            // The catalog has refused a neighbour's backup, so this host's cluster is a successor or a placeholder.
            copy.print("\(backup.name) is of another cluster than this host's")
        }
        let newest = max(wal.newestTimeline, model?.timeline ?? 1)
        try await Timelines(data: copy.data, owner: copy.owner).reserve(after: timeline, through: newest)
        var stop = earlierStop ?? stopSettings
        var tablespaces = NewTablespaces(of: copy)
        while true {
            var settings = Timelines.settings(like: model ?? control)
            let prepared = [control, model].compactMap { $0?.minSettings[Self.prepared] }.max() ?? 0
            settings[Self.prepared] = "\(prepared)"
            try await copy.configure(settings)
            do throws(PortError) {
                let content: CopyDirectory.Content = try await replay(
                    in: copy,
                    until: stop,
                    hasNetwork: source is PgBackRestRepository,
                    grafts: tablespaces.grafts,
                    then: verify
                )
                try await tablespaces.relink()
                return content
            } catch {
                guard !Task.isCancelled, let now = try? await copy.control(), now.isStandby else { throw error }
                control = now
                if tablespaces.add(from: error) { continue }
                // The setting was raised after the backup.
                if now.minSettings[Self.prepared, default: 0] > prepared { continue }
                // The last commit was during the backup.
                if earlierStop != nil, stop != Self.earliestStop, error.message.contains("before consistent recovery") {
                    stop = Self.earliestStop
                    continue
                }
                // Only a later commit shows PostgreSQL that it has reached a time. Its log has no code for this.
                guard !stop.isEmpty, error.message.contains("before configured recovery target was reached") else {
                    throw error
                }
                copy.print("the archived WAL has no commit after the target: using all of it")
                stop = [:]
            }
        }
    }

    private func replay(
        in copy: CopyDirectory,
        until stop: [String: String],
        hasNetwork: Bool,
        grafts: [ScratchPrograms.Graft],
        then verify: CopyDirectory.Verification
    ) async throws(PortError) -> CopyDirectory.Content {
        let settings = stop.merging([
            "restore_command": "sh ../fetch-wal %f %p", "recovery_target_action": "promote",
            "recovery_target_timeline": timeline == start.timeline ? "current" : "\(timeline)",
        ]) { $1 }
        async let _ = copy.reportProgress("replaying the WAL", of: segments(before: last)) {
            segments(before: TextFile.value("\(copy.path)/replaying").flatMap { archive?.segment(named: $0) })
        }
        let database = copy.definition.queried
        return try await copy.temporaryServer(settings, hasNetwork: hasNetwork, grafts: grafts).run {
            () async throws(PortError) in
            let session: SuperuserSession = await copy.session.usingFirstOpen(of: [database, "postgres"])
            let replay = try await copy.ask(session.database) { server throws(PostgresFailure) in try server.replay() }
            var content = CopyDirectory.Content(database: database, lastCommit: replay.lastCommit)
            if stop.isEmpty, let archive, let last, let end = replay.end {
                guard end > archive.start(of: last) else {
                    throw PortError(
                        .rejected,
                        "the WAL archive can be read only up to \(end), but goes on to \(archive.name(of: last))"
                    )
                }
                content.exhaustedAt = Backup.Log(timeline: timeline, start: end)
            }
            let victims: [String] = try await UnfinishedDrop.victims(in: session)
            if !victims.isEmpty, earlierStop == nil, stop != Self.earliestStop, let end = replay.end {
                content.earlierStop = try await UnfinishedDrop.stop(before: "\(end)", in: copy, hasNetwork: hasNetwork)
                if content.earlierStop != nil { return content }
            }
            guard !victims.contains("the database \(database)") else {
                throw PortError(.rejected, "\(database) was already being dropped: choose an earlier time or backup")
            }
            try await verify(database)
            return content
        }
    }

    private func segments(before segment: WALArchive.Segment?) -> UInt64 {
        guard let segment, let first = archive?.segment(at: start).number else { return 0 }
        return max(segment.number, first) - first
    }

    private var stopSettings: [String: String] {
        switch target {
        case .latest: [:]
        case .backup: Self.earliestStop
        case .time(let time): ["recovery_target_time": "\(time.inSQL)+00"]
        }
    }

    /// The `restore_command`. Segments are compared by their position, without the timeline.
    private func script(around fetch: String) -> String {
        let end = last.flatMap { archive?.name(of: $0) }?.dropFirst(8) ?? ""
        return #"""
            case $1 in
                *.history) ;;
                *) [ "${1#????????}" \> "\#(end)" ] && exit 1; echo "$1" >../replaying; echo "$1" >>../requested ;;
            esac
            \#(fetch)
            """#
    }

    /// Stops at the end of the backup.
    static let earliestStop: [String: String] = ["recovery_target": "immediate"]

    private static let prepared: String = "max_prepared_transactions"
}

extension BackupInventory.Log {
    /// Between the last segment of an abandoned timeline and the first of the next, the archive does not show which was
    /// in production. The later one would silently give the data of its fork, which may be hours older.
    fileprivate func requireKnownHistory(of timeline: Int, at time: Timestamp, from first: Int) throws(PortError) {
        guard timeline > first, let begin = periods[timeline]?.lowerBound, time < begin,
            let earlier = periods.keys.filter({ $0 < timeline }).max(), let end = periods[earlier]?.upperBound,
            archive?.abandons(earlier, for: timeline) == true
        else { return }
        let remedy: String = "choose \(end) or earlier, or \(begin) or later"
        throw PortError(.rejected, "the data was replaced around \(time), and no WAL was archived then; \(remedy)")
    }

    /// The timeline that was in production at that time. A later restore may have abandoned it.
    fileprivate func timeline(among timelines: [Int], at time: Timestamp) -> Int? {
        let begun = timelines.last { periods[$0].map { $0.lowerBound <= time } ?? false } ?? 0
        return timelines.first { $0 >= begun && periods[$0].map { time <= $0.upperBound } ?? false }
    }
}

extension Timestamp {
    /// In UTC, as PostgreSQL prints it: `2026-11-23 08:15:02.250000`.
    var inSQL: String { "\(description.dropLast().replacing("T", with: " "))000" }
}
