import AgentFile
import Domain
import Driver
import Host
import Ports
import Synchronization

/// The part of the `backup` check that watches how this host's primary archives WAL into the repository that Holdfast
/// backs it up to.
///
/// Like `pgbackrest check`, it first has the server archive its current segment. That finds a hanging archiver, shows
/// that an idle server has lost nothing, and lets the restore that follows a standalone check reach the last second.
struct PgBackRestArchiving {
    /// The segments that wait for the archiver.
    private struct Queue {
        let isOn: Bool
        let bytes: Int64
        /// Of the oldest segment.
        let age: Duration
        /// For how long one has waited while none was archived.
        let pause: Duration
        /// The last file for which the archive command has succeeded.
        let archived: String
    }

    private let driver: PostgresBackups
    private let deadline: Instant
    private var isWatched: Bool = false
    private var isStorageSilent: Bool = false
    private var problem: String?
    private var archived: String = ""
    private let clock = SystemTime()

    /// It does nothing unless the request is that of a check, on the host of such a primary.
    init(of driver: PostgresBackups, for request: ListingRequest) async {
        (self.driver, deadline) = (driver, clock.instant + request.limit)
        guard request.isForCheck, let repository = driver.source as? PgBackRestRepository,
            let take = driver.taker?.definition,
            let server = try? driver.production(within: min(request.limit / 6, .seconds(15))),
            await DedicatedThread.run({ server.isPrimary && (try? server.files.isFenced) == false }),
            let session = try? await server.session(), var queue = await Self.queue(in: session)
        else { return }
        isWatched = true
        // Behind a fence, a host without a lease may have been deposed without knowing it.
        if take.application == nil || request.mayTakeBackups, queue.isOn, queue.pause < Self.maxPause,
            Self.claimSwitch(of: server, for: request)
        {
            let timeline: Int? = try? await repository.newestTimeline(within: min(request.limit / 3, Self.maxPause))
            isStorageSilent = timeline == nil
            if let timeline {
                // Segments are archived in order.
                if let segment = await archiveCurrentSegment(of: server, in: session, unless: timeline) {
                    queue = Queue(isOn: true, bytes: 0, age: .zero, pause: .zero, archived: segment)
                } else {
                    queue = await Self.queue(in: session) ?? queue
                }
            }
        }
        let free: UInt64? = await DedicatedThread.run { DiskSpace(at: "\(server.files.data)/pg_wal/")?.free }
        archived = queue.archived
        problem = Self.problem(with: queue, free: free, maxLoss: request.maxLoss)
    }

    /// Lists the repository. Storage that hangs must not delay the page about it.
    func scan(by scan: (Duration) async throws(PortError) -> BackupInventory) async throws(PortError) -> BackupInventory
    {
        let rest: Duration = max(deadline - clock.instant, .zero)
        do throws(PortError) {
            var inventory: BackupInventory = try await scan(
                isStorageSilent || problem != nil ? min(rest, Self.maxPause * 2) : rest
            )
            if let repository = driver.source as? PgBackRestRepository, let programs = driver.definition?.programsPath {
                await repository.dateGaps(in: &inventory, by: programs, until: deadline)
            }
            return inventory
        } catch {
            throw problem.map { PortError(.damaged, "\($0); \(error.message)") } ?? error
        }
    }

    /// The finding makes a backup due.
    func review(_ inventory: BackupInventory, into listing: inout BackupListing) {
        if let problem { listing.problems.append(problem) }
        guard isWatched,
            let newest = inventory.backups.last(where: { $0.condition == .intact && $0.isOfProduction }),
            let start = newest.log, let archive = inventory.logs[newest.system]?.archive
        else { return }
        guard let missing = archive.run(from: start).missing else {
            guard let last = archive.segment(named: archived), archive.ends(before: last) else { return }
            let problem: String = "the server has archived \(archived), but not into \(driver.source.description)"
            return listing.problems.append("\(problem): check its archive_command, or repeat holdfast init")
        }
        let evidence: String = "the WAL archive lacks \(archive.name(of: missing)), so no later time can be restored"
        listing.problems.append("\(evidence) until the next backup")
        listing.findings.append(
            RecoveryFinding(.archivingLapsed, driver.name.rawValue, evidence, remedy: "take a backup")
        )
    }

    private static func problem(with queue: Queue, free: UInt64?, maxLoss: Duration?) -> String? {
        guard queue.isOn else { return "the server archives no WAL: turn archive_mode on, or repeat holdfast init" }
        // Half of the size at which the archive command of `holdfast init` begins to drop WAL.
        let isLarge: Bool = free.map { queue.bytes > $0 / 4 } ?? false
        guard isLarge || queue.pause >= maxPause || queue.age > max(maxLoss ?? queue.age, maxPause) else { return nil }
        let space: String = free.map { ", with \(Int64(clamping: $0).asSize) free" } ?? ""
        let state: String = "\(queue.bytes.asSize) of WAL have waited up to \(queue.age.rough) to be archived\(space)"
        return "\(state): check the storage, and the server's log"
    }

    /// `nil` if the server does not answer.
    private static func queue(in session: SuperuserSession) async -> Queue? {
        let query: String = """
            SELECT (current_setting('archive_mode') <> 'off')::int, count(*) * pg_size_bytes(current_setting('wal_segment_size')),
                extract(epoch FROM now() - coalesce(min(modification), now()))::bigint,
                extract(epoch FROM now() - greatest(coalesce(min(modification), now()), (SELECT last_archived_time FROM pg_stat_archiver)))::bigint,
                (SELECT last_archived_wal FROM pg_stat_archiver)
            FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready'
            """
        guard let fields = try? await session.run(query).last?.fields(separatedBy: "|"), fields.count == 5 else {
            return nil
        }
        let row: [Int64] = fields.prefix(4).compactMap { Int64($0) }
        guard row.count == 4 else { return nil }
        return Queue(
            isOn: row[0] == 1,
            bytes: row[1],
            age: .seconds(row[2]),
            pause: .seconds(row[3]),
            archived: fields[4]
        )
    }

    /// A server whose timeline the archive has left behind gets no new WAL: it would look like a second production.
    ///
    /// - Returns: the segment, if the server has marked it as archived.
    private func archiveCurrentSegment(
        of server: ProductionServer,
        in session: SuperuserSession,
        unless timeline: Int
    ) async -> String? {
        // An idle server switches only after a write, and replay stops at a time only if a commit follows it.
        let script: String = """
            SET synchronous_commit = local;
            SELECT ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int >= \(timeline) AS newest \\gset
            SELECT pg_current_xact_id() WHERE :'newest';
            SELECT pg_walfile_name(pg_switch_wal()) WHERE :'newest'
            """
        guard let segment = try? await session.run(script).last, WALArchive.isSegment(segment) else { return nil }
        let mark: String = "\(server.files.data)/pg_wal/archive_status/\(segment)"
        let end: Instant = clock.instant + min((deadline - clock.instant) / 3, Self.maxPause + .seconds(2))
        while await DedicatedThread.run({ (try? server.files.exists("\(mark).ready")) == true }) {
            guard clock.instant < end, (try? await Task.sleep(for: .milliseconds(10))) != nil else { return nil }
        }
        return await DedicatedThread.run { (try? server.files.exists("\(mark).done")) == true } ? segment : nil
    }

    /// An agent checks often, and each switch costs a file in the archive.
    private static func claimSwitch(of server: ProductionServer, for request: ListingRequest) -> Bool {
        let (now, interval): (Instant, Duration) = (SystemTime().instant, (request.maxLoss ?? .seconds(900)) / 3)
        return switches.withLock { last in
            if let time = last[server.files.data], now - time < interval { return false }
            last[server.files.data] = now
            return true
        }
    }

    /// When this process has last switched the segment of each data directory.
    private static let switches: Mutex<[String: Instant]> = Mutex([:])
    /// PostgreSQL retries a failed archive command at least this often.
    private static let maxPause: Duration = .seconds(60)
}
