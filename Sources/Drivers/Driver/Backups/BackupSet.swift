import AgentState
import Domain
import Glibc
import Host
import Ports

/// Gathers the facts about one set of backups for its ``BackupCatalog``, and reads only the backups that matter.
package struct BackupSet: Sendable {
    private let driver: any BackupDriver
    private let records: BackupRecords?
    private let inspections = BackupInspections()
    private let sampler: ProfileSampler?
    private let repositoryCheck: RepositoryCheck?
    private let schedule: TakeSchedule?
    private let clock = SystemTime()

    /// Without the agent's directories, it neither uses nor leaves records.
    package init(_ driver: any BackupDriver, in directories: AgentDirectories? = nil) {
        self.driver = driver
        let records: BackupRecords? = directories.map { BackupRecords(of: driver.name, in: $0) }
        self.records = records
        repositoryCheck = driver.taker?.checkedRepository.map { RepositoryCheck(of: $0, records: records) }
        if let taker = driver.taker, let directories {
            schedule = TakeSchedule(driver.name, taker.definition, in: directories)
        } else {
            schedule = nil
        }
        sampler = records.map { ProfileSampler(driver: driver, records: $0) }
    }

    /// Compares the backups with the limits, or says why that is not possible. Always returns within `limit`.
    package func judge(by limits: BackupLimits, within limit: Duration) async -> Result<BackupJudgement, BackupFault> {
        let deadline: Instant = clock.instant + limit * 0.9
        // A copy may be in a region that is lost, which must not delay the check for long.
        async let copies: [RecoveryFinding]? = driver.taker?.unusableCopies(within: min(limit / 2, .seconds(30)))
        async let sample: ProfileSampler.Outcome? = sampler?.refresh(within: limit / 4)
        // The lineage decides which backups are of production. It rarely changes, so the listing does not wait for it.
        let known: String? = await sampler?.lastLineage()
        var listed: Result<BackupListing, PortError> = await list(of: known, by: limits, until: deadline)
        let (lineage, failure): ProfileSampler.Outcome = await sample ?? (nil, nil)
        if lineage != known, case .success = listed {
            let again: Result<BackupListing, PortError> = await list(of: lineage, by: limits, until: deadline)
            if case .success = again { listed = again }
        }
        let listing: BackupListing
        do throws(PortError) { listing = try listed.get() } catch {
            if let failure = await takeFailure { return .failure(BackupFault(message: failure, isOurs: false)) }
            return .failure(BackupFault(message: error.message, isOurs: error.code != .damaged))
        }
        if listing.findings.contains(where: { $0.code == .archivingLapsed }) { await requestBackup() }
        let patience: Duration = (deadline - clock.instant) / 2
        let unchecked: String? = await repositoryCheck?.refresh(until: clock.instant + patience)
        var history: BackupHistory = await DedicatedThread.run { records?.history ?? BackupHistory() }
        history.minSizePercent = limits.size
        let catalog: BackupCatalog = await resolve(listing, history, until: deadline) { [history] in
            $0.relevant(to: RestoreOptions()) + $0.unsized(history)
        }
        if let newest = try? catalog.select(RestoreOptions()).entry.facts,
            case .unreadable(let reason) = newest.condition, catalog.skipped(after: newest.point).isEmpty
        {
            var fault = BackupFault(message: reason, isOurs: true)
            fault.listed = RecoveryPointList(catalog.points, skipped: catalog.skipped)
            return .failure(fault)
        }
        var judgement = BackupJudgement(of: catalog, named: driver.name, by: limits)
        if let taker = driver.taker {
            judgement.review(
                taker.definition,
                of: driver.name,
                failure: await takeFailure,
                isOffSite: await taker.isOffSite(),
                at: clock.wall
            )
            let protection: ProtectionRecord? = await DedicatedThread.run { records?.protection }
            let maxAge: Duration = max(taker.definition.every?.value ?? .zero, CommandLimits.day) * 2
            judgement.figures[BackupFigure.immutable.rawValue] = protection?.isProtected(at: clock.wall, maxAge: maxAge)
                .map { $0 ? 1 : 0 }
        }
        let unsaved: String? = await record {
            $0.minSizePercent = limits.size
            $0.recordSizes(in: catalog)
        }
        let unmarked: String? = await renewMark(of: history.verified, in: listing, until: deadline)
        judgement.notes += [failure, unchecked, unsaved, unmarked].compactMap {
            $0.map { "backups \(driver.name): \($0)" }
        }
        judgement.findings += await copies ?? []
        return .success(judgement)
    }

    private func list(of lineage: String?, by limits: BackupLimits, until deadline: Instant) async
        -> Result<BackupListing, PortError>
    {
        var request = ListingRequest(limit: max(deadline - clock.instant, .zero), isForCheck: true, lineage: lineage)
        request.maxLoss = limits.age
        request.mayTakeBackups = await DedicatedThread.run { (try? schedule?.generation()) != nil }
        do throws(PortError) { return .success(try await driver.list(request)) } catch { return .failure(error) }
    }

    /// A running pgBackRest backup locks out the mark of a drill on its own host, and overwrites that of another host.
    ///
    /// - Returns: why the mark is still missing.
    private func renewMark(of verified: String?, in listing: BackupListing, until deadline: Instant) async -> String? {
        guard let verified, let taker = driver.taker, records?.isReadOnly == false,
            listing.backups.contains(where: { $0.name == verified && $0.lacksVerifiedMark })
        else { return nil }
        let rest: Duration = max(deadline - clock.instant, .zero)
        do throws(PortError) { try await taker.markVerified(verified, within: rest) } catch {
            return "the repository has not yet recorded the drill of \(verified): \(error.message)"
        }
        return nil
    }

    /// Makes a backup due, unless one is running: only a new one continues a log that has a gap.
    private func requestBackup() async {
        await DedicatedThread.run {
            guard let records, !records.isReadOnly, let lock = try? records.lockTaking() else { return }
            defer { lock.release() }
            var record: TakeRecord = records.take
            record.takenAt = nil
            // The check fails either way, and its next run tries again.
            try? records.store(record)
        }
    }

    private var takeFailure: String? {
        get async {
            guard let schedule else { return nil }
            let obstacle: String? = await DedicatedThread.run { schedule.obstacle }
            if let obstacle { return "scheduled backups have stopped: \(obstacle)" }
            let record: TakeRecord? = await DedicatedThread.run { records?.take }
            return (record?.failure ?? record?.logFailure).map { "the last backup.take failed: \($0)" }
        }
    }

    /// The catalog, with every backup read that the options may select. It waits for a file that has just been written.
    package func catalog(
        for options: RestoreOptions = RestoreOptions(),
        print: (@Sendable (String) -> Void)? = nil
    ) async throws(PortError) -> BackupCatalog {
        let now: Timestamp = clock.wall
        let (history, lineage): (BackupHistory?, String?) = await DedicatedThread.run {
            (records?.history, records?.profile(before: now)?.lineage)
        }
        let listing: BackupListing = try await driver.list(ListingRequest(lineage: lineage))
        let catalog: BackupCatalog = await resolve(listing, history ?? BackupHistory(), until: nil) {
            $0.relevant(to: options)
        }
        guard let print else { return catalog }
        for backup in catalog.relevant(to: options) {
            guard case .unfinished(_, let settles?) = backup.condition else { continue }
            let rest: Duration = min(max(settles - clock.wall, .zero), BackupFacts.settling) + .seconds(1)
            print("\(backup.name) has just been written: waiting \(rest.rough) to see that it is complete")
            try? await Task.sleep(for: rest)
            return try await self.catalog(for: options)
        }
        return catalog
    }

    /// - Returns: why the change could not be stored.
    func record(_ change: @escaping @Sendable (inout BackupHistory) -> Void) async -> String? {
        await DedicatedThread.run { PortError.reason { try records?.update(change) } }
    }

    /// Reading a backup may change which is the next that matters. Only a check has a deadline.
    private func resolve(
        _ listed: BackupListing,
        _ history: BackupHistory,
        until deadline: Instant?,
        reading relevant: (BackupCatalog) -> [BackupFacts]
    ) async -> BackupCatalog {
        var listing: BackupListing = listed
        var read: Set<String> = []
        let damage: String? = await repositoryCheck?.doubt(given: history)
        while true {
            listing.backups = await inspections.applied(to: listed.backups)
            if let damage { for index in listing.backups.indices { listing.backups[index].doubt = damage } }
            let catalog = BackupCatalog(listing, history: history, at: clock.wall, in: Self.zone)
            var due: String?
            for backup in relevant(catalog) where due == nil && !read.contains(backup.name) {
                if await inspections.isDue(backup) { due = backup.name }
            }
            guard let next = listed.backups.first(where: { $0.name == due }), !Task.isCancelled else { return catalog }
            read.insert(next.name)
            let isThorough: Bool = deadline != nil && (try? catalog.select(RestoreOptions()))?.entry.facts.name == due
            let inspect: BackupInspections.Inspection = { [driver] () async throws(PortError) in
                try await driver.inspect(next, checksRepository: isThorough)
            }
            if let deadline {
                guard await inspections.read(next, until: deadline, by: inspect) else { return catalog }
            } else {
                await inspections.read(next, by: inspect)
            }
        }
    }

    private static var zone: Duration {
        var (now, parts): (time_t, tm) = (time(nil), tm())
        return localtime_r(&now, &parts) == nil ? .zero : .seconds(parts.tm_gmtoff)
    }
}

extension BackupCatalog {
    /// The selected backup, and then those that are nearer to the target: they may have been repaired or completed.
    fileprivate func relevant(to options: RestoreOptions) -> [BackupFacts] {
        let selected: BackupFacts? = try? select(options).entry.facts
        let nearer: [Entry] = entries.reversed().filter { entry in
            if case .suspect(.foreign, _) = entry.standing { return false }
            return entry.facts.point.isNearer(to: options.target, than: selected?.point)
        }
        return [selected].compactMap(\.self) + nearer.prefix(Self.maxRetried).map(\.facts)
    }

    /// The recent backups whose size only an inspection shows.
    fileprivate func unsized(_ history: BackupHistory) -> [BackupFacts] {
        let recent: [BackupFacts] = entries.filter(\.isTestable).suffix(Self.comparedSizes + 1).reversed().map(\.facts)
        return recent.first?.size == nil ? [] : recent.filter { history.size(of: $0) == nil }
    }

    /// Each may take as long to read as a restore.
    private static let maxRetried: Int = 3
}
