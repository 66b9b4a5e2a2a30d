import Domain
import Host
import Ports
import PostgreSQL

/// The last line of defence: stops a primary of this host that commits clients' transactions while its fence is closed.
///
/// A region that is cut off cannot know whether another one has taken over, and may get its lease back. So the first measure undoes itself:
/// the server is made read-only until the agent holds a lease again. Clients can override that setting. If they do, or if another region
/// is known to be active, the server is fenced as by `postgres.fence`.
package actor SplitBrainGuard {
    /// The state of the application's lease holder on this host.
    package enum Standing: Hashable, Sendable {
        case holdsLease
        /// The fence has been closed without a break since that report.
        case fenced(since: ReportNumber, isDeposed: Bool)
        /// It is closing, or has never had a plan.
        case undecided
    }

    private struct Watch {
        let fencedSince: ReportNumber
        let began: Instant
        /// `nil` until requests from before the closing have had their time.
        var commits: ClientCommits?
        var flushed: LogPosition?
    }

    private let operation: ServerOperation
    private let files: ServerFiles
    private let standing: @Sendable () -> Standing
    private let clock = SystemTime()
    private var watch: Watch?
    /// The last one that it has found.
    package private(set) var breach: FenceBreach?

    /// - Parameters:
    ///   - operation: the server.
    ///   - standing: the current state of its lease holder.
    package init(_ operation: ServerOperation, standing: @escaping @Sendable () -> Standing) {
        var own: ServerOperation = operation
        own.cause = "after a split brain"
        self.operation = own
        self.standing = standing
        files = operation.files(within: Self.programTimeout)
    }

    /// - Parameter sample: asks the server; it is called after the guardian's state was read.
    /// - Returns: what `sample` has returned.
    package func review(_ sample: () async -> ServerActivity?) async -> ServerActivity? {
        let before = standing()
        guard let activity = await sample() else { return nil }
        do throws(PortError) { try await review(activity, before) } catch { files.report(error.message) }
        return activity
    }

    private func review(_ activity: ServerActivity, _ before: Standing) async throws(PortError) {
        if before == .holdsLease, activity.blockedSince != nil { try await files.apply { $0.unblockWrites() } }
        guard case .fenced(let since, let isDeposed) = before, let flushed = activity.flushed else {
            return watch = nil
        }
        if watch?.fencedSince != since { watch = Watch(fencedSince: since, began: clock.instant) }
        let count = try await newCommits(upTo: flushed, activity)
        // The fence may have opened while the WAL was read.
        guard case .fenced(since, _) = standing() else { return }
        let found = "\(count) transaction\(count == 1 ? " was" : "s were") committed while its fence was closed"
        switch (activity.blockedSince, count) {
        case (nil, 0): return
        case (nil, _) where !isDeposed: await block(because: found)
        case (nil, _): await fence(because: found, at: clock.wall)
        case (let blocked?, _) where isDeposed || count > 0: await fence(because: Self.earlier, at: blocked)
        // The agent was restarted since.
        case (let blocked?, _): if breach == nil { note("\(Self.earlier); \(Self.blocked)", at: blocked) }
        }
    }

    private func newCommits(upTo flushed: LogPosition, _ activity: ServerActivity) async throws(PortError) -> Int {
        guard let present = watch, clock.instant - present.began >= Self.grace, present.flushed != flushed else {
            return 0
        }
        guard let known = present.commits else {
            let open = (activity.sessions ?? []).compactMap(\.transaction)
            watch?.commits = ClientCommits(after: flushed, besides: Set(open))
            watch?.flushed = flushed
            return 0
        }
        let commits: ClientCommits? = try await files.fold(known, from: known.position, try await files.control())
        watch?.commits = commits
        watch?.flushed = flushed
        return (commits ?? known).count - known.count
    }

    private func block(because found: String) async {
        let now = clock.wall
        do throws(PortError) { try await files.apply { $0.blockWrites(since: now) } } catch {
            return await fence(because: found, at: now)
        }
        // Transactions that had begun before may still commit.
        watch = nil
        note("\(found); \(Self.blocked)", at: now)
    }

    private func fence(because found: String, at time: Timestamp) async {
        // A full disk may have no space for the lock. But if a rejoin holds it, the next review checks again.
        let lock = try? await files.lock()
        guard lock != nil || (try? files.exists("\(files.aside)/lock")) != true else { return }
        do throws(PortError) {
            try await DatabaseFence(operation, stops: false).run()
            note("\(found); the agent has fenced the server", at: time)
        } catch {
            note("\(found), and the agent could not fence the server: stop it now (\(error.message))", at: time)
        }
        if let lock { await files.unlock(lock) }
    }

    private func note(_ summary: String, at time: Timestamp) {
        breach = FenceBreach(database: operation.name, at: time, summary: summary)
    }

    private static let earlier = "transactions were committed while its fence was closed"
    private static let blocked = "the agent keeps the server read-only until it holds the lease again"
    /// A server still carries out what it had received when the fence closed, though no client gets the result.
    private static let grace = Duration.milliseconds(900)
    private static let programTimeout = Duration.seconds(30)
}

/// Counts the transactions in a server's WAL that have changed users' tables and committed (PostgreSQL 15, `pg_waldump`).
///
/// Probes of agents, statistics, and the temporary tables that ending sessions drop change none of those. After a `VACUUM FULL` the files of
/// the catalogs look like users' tables, so a commit that has changed a catalog never counts.
struct ClientCommits: Hashable, WALSummary {
    private(set) var count = 0
    /// Of the last record that was read; reading resumes there.
    private(set) var position: LogPosition
    private var isRead = false
    private let earlier: Set<UInt32>
    /// Open transactions, and parts of them, that have changed rows.
    private var writers: Set<UInt32> = []

    /// - Parameters:
    ///   - position: where to begin.
    ///   - earlier: transactions that had written by then, and do not count.
    init(after position: LogPosition, besides earlier: Set<UInt32>) {
        self.position = position
        self.earlier = earlier
    }

    static let managers = ["Transaction", "Heap", "Heap2"]

    /// Reads a line of the program's output.
    mutating func take(_ line: String) {
        guard let record = WALRecord(line), let place = record.position, place > position || !isRead else { return }
        (position, isRead) = (place, true)
        guard record.manager == "Transaction" else {
            if record.changesUsersRows { writers.insert(record.transaction) }
            return
        }
        let isCommit = record.details.hasPrefix("COMMIT ") || record.details.hasPrefix("PREPARE ")
        guard isCommit || record.details.hasPrefix("ABORT ") else { return }
        let family = [record.transaction] + record.subtransactions
        if isCommit, !record.details.contains("inval msgs:"), !earlier.contains(record.transaction),
            !writers.isDisjoint(with: family)
        {
            count += 1
        }
        writers.subtract(family)
    }
}

extension WALRecord {
    fileprivate var changesUsersRows: Bool {
        guard ["INSERT", "MULTI_INSERT", "UPDATE", "HOT_UPDATE", "DELETE"].contains(where: details.hasPrefix) else {
            return false
        }
        return WALRecord.relation(in: details).last.map { $0 >= Self.firstFileOfUsers } ?? false
    }
}
