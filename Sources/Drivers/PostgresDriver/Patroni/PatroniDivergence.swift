import Domain
import Driver
import Host
import Ports
import PostgreSQL

/// How this host's member differs from a server that takes writes, and the saving of what only this one has.
///
/// Both regions promote their own members, so equal timeline numbers prove nothing. Histories and WAL are compared.
struct PatroniDivergence {
    let transactions: DivergedTransactions
    /// Whether `pg_rewind` would find where the two have parted, once their timelines have different numbers.
    let isRewindable: Bool
    /// Whether the other server was once on this member's current timeline.
    let isAncestor: Bool
    let timeline: Int
    private let member: PatroniMember
    private let files: ServerFiles

    /// `place` is the connection string of this host's server, which may be down.
    init(of member: PatroniMember, at place: String, beside primary: ReplicationSource, _ files: ServerFiles)
        async throws(PortError)
    {
        (self.member, self.files) = (member, files)
        let state: ReplicationState? = try? ReplicationState(of: place, within: PatroniMember.timeLimit)
        var control: ControlData = try await files.control()
        guard control.system == primary.system else {
            throw PortError(
                .rejected,
                "\(primary.address) belongs to another cluster: correct patroni.source in agent.yaml"
            )
        }
        control.timeline = max(control.timeline, state?.timeline ?? 0)
        timeline = control.timeline
        let own: [TimelineHistory.Branch] = (files.history(of: timeline) ?? TimelineHistory("")).branches(
            upTo: timeline
        )
        let theirs: [TimelineHistory.Branch] = try member.history(of: primary).branches(upTo: primary.timeline)
        let alike: [(TimelineHistory.Branch, TimelineHistory.Branch)] = Array(
            zip(own, theirs).prefix { $0.timeline == $1.timeline && $0.start == $1.start }
        )
        var shared: [(TimelineHistory.Branch, TimelineHistory.Branch)] = []
        for pair in alike {
            if pair.0.timeline > 1, try !files.begins(pair.0.timeline, at: pair.0.start, as: primary, control) { break }
            shared.append(pair)
        }
        isAncestor = shared.count == own.count
        guard let (mine, other) = shared.last, let fork = [mine.end, other.end].compactMap(\.self).min() else {
            isRewindable = false
            transactions =
                shared.isEmpty ? .unknown("its timeline's history is missing") : Self.beyond(primary, state, control)
            return
        }
        isRewindable = shared.count == alike.count && control.canBeRewound
        transactions =
            try await files.divergedCommits(after: fork, control).map { .known($0, after: fork) }
            ?? .unknown("this server's WAL after \(fork) is gone")
    }

    /// On the same timeline, a standby has nothing of its own unless the primary was restored since.
    private static func beyond(_ primary: ReplicationSource, _ state: ReplicationState?, _ control: ControlData)
        -> DivergedTransactions
    {
        guard control.isStandby else {
            return .unknown("both take writes on timeline \(primary.timeline); \(DivergedTransactions.precaution)")
        }
        let replayed: LogPosition? = if case .standby(let standby)? = state { standby.replayed } else { nil }
        let end: LogPosition = replayed ?? control.recoveredTo ?? control.start
        let size: UInt64 = control.segmentBytes
        let current: LogPosition =
            (try? ReplicationSource(at: primary.place, within: PatroniMember.timeLimit).end) ?? primary.end
        let isOvertaken: Bool =
            replayed != nil
            && (try? primary.contradicts(replayed: end, after: control.redo, segmentBytes: size)) == true
        return end > current || isOvertaken ? .unknown("the source lacks writes that this server has") : .none
    }

    /// Saves the whole server beside its data, if it has transactions of its own. Only Patroni may stop it, so a
    /// running one gives a base backup.
    ///
    /// - Throws: a ``RejoinRefusal`` unless `answer` confirms their number.
    func save(confirmedBy answer: String?) async throws {
        if let (commits, fork) = transactions.counted {
            files.context.output("fork", fork)
            files.context.output("lone_commits", commits.count)
        }
        guard let needed = transactions.answer else { return }
        guard needed == answer else {
            throw RejoinRefusal(reason: transactions.summary + (answer.map { " (not \($0))" } ?? ""), answer: needed)
        }
        guard try !files.isKept(transactions) else { return }
        try await files.requireDiskSpaceForCopy()
        guard files.pidFileLines.dropFirst(7).first.map(["ready", "standby"].contains) == true,
            try await files.isRunning()
        else { return try await files.keepWhole(transactions) }
        let kept: ServerFiles.Kept = try await files.placeForOldData(with: transactions)
        let (copy, login): (String, ConnectionString) = (
            "\(kept.place).new", try member.settings.localLogin(.replication)
        )
        files.report("copying the old data to \(kept.place)")
        let spaces: [String] = try await member.administer(
            "SELECT pg_tablespace_location(oid) FROM pg_tablespace WHERE pg_tablespace_location(oid) LIKE '/%'"
        )
        let mappings: [String] = spaces.enumerated().map { index, space in
            "--tablespace-mapping=\(space.backslashing("="))=\("\(kept.place).tablespace-\(index + 1)".backslashing("="))"
        }
        let backup: [String] = [
            files.program("pg_basebackup"), "--pgdata=\(copy)", "--dbname=\(login.withoutPassword)",
            "--checkpoint=fast", "--no-password",
        ]
        // Its checkpoint may remove the WAL that says which rows are the diverged ones.
        try await files.programs.shell(Self.savingWAL, files.data, "\(kept.place).wal.new")
        try await files.programs.run(backup + mappings, environment: login.environment)
        try await files.programs.shell(Self.completion, "\(kept.place).wal.new", copy, kept.place)
    }

    private static let savingWAL: String =
        #"rm -rf "$2"; mkdir -m 700 "$2"; find "$1/pg_wal/" -maxdepth 1 -type f -exec cp -p --reflink=auto -t "$2" {} +"#
    private static let completion: String = """
        for file in "$1"/*; do [ -e "$2/pg_wal/${file##*/}" ] || mv "$file" "$2/pg_wal/"; done
        rm -rf "$1"; sync --file-system "$2"; mv -T "$2" "$3"
        """
}
