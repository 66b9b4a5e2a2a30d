import AgentFile
import AgentState
import Domain
import Host
import Ports

/// `backup.take`: takes a backup, copies it, and applies retention (safety contract, 3.16).
///
/// It can be killed at any moment. It stops by itself when other data goes into production, and never holds a lock that
/// a recovery needs.
package struct TakeWorkflow: Sendable {
    package struct Options: Sendable {
        /// Does only what the schedule asks for.
        package var isScheduled: Bool = false
        package var createsRepositories: Bool = false
        /// Writes although the newest backup is another author's.
        package var takeover: BackupTakeover?
        /// See ``FinalBackup``.
        package var isFinal: Bool = false
        /// Archives the server's log, and takes no backup.
        package var isLogOnly: Bool = false

        package init() {}
    }

    private let driver: any BackupDriver
    private let taker: any BackupTaker
    private let context: StepContext
    private let schedule: TakeSchedule
    private let records: BackupRecords
    private let ledger: RestoreLedger
    private let repositoryCheck: RepositoryCheck?
    private let authorities: [String]
    private var finalBackup: FinalBackup { FinalBackup(of: driver.name, in: context.directories) }
    private var protection: ProtectionWorkflow {
        ProtectionWorkflow(name: driver.name, taker: taker, records: records, context: context)
    }
    private let clock = SystemTime()

    /// `authorities` are the fingerprints of the CAs that this agent trusts.
    package init(of driver: any BackupDriver, context: StepContext, authorities: [String] = []) throws(PortError) {
        self.authorities = authorities
        guard let taker = driver.taker else {
            throw PortError(.rejected, "Holdfast does not take these backups; add backups.\(driver.name).take")
        }
        (self.driver, self.taker, self.context) = (driver, taker, context)
        schedule = TakeSchedule(driver.name, taker.definition, places: taker.places, in: context.directories)
        let records = BackupRecords(of: driver.name, in: context.directories)
        self.records = records
        repositoryCheck = taker.checkedRepository.map { RepositoryCheck(of: $0, records: records) }
        ledger = RestoreLedger(of: driver.name, in: context.directories)
    }

    package func run(_ options: Options = Options()) async throws(PortError) {
        let lock: FileLock = try await self.lock()
        defer { lock.release() }
        if options.isScheduled, !schedule.isDue(at: clock.wall) { return context.summarize("no backup is due") }
        let generation: DataGeneration = try schedule.generation()
        guard options.isFinal || !finalBackup.isHolding(at: clock.wall) else {
            throw PortError(.rejected, "the services are stopped for a planned move; try again in five minutes")
        }
        if options.isLogOnly || options.isScheduled && !schedule.isBackupDue(at: clock.wall) {
            guard options.isLogOnly || schedule.isLogDue(at: clock.wall) else { return try await renewLocks() }
            if try await continueLog(of: generation, isScheduled: options.isScheduled) { return }
        }
        var record: TakeRecord = records.take
        if schedule.hasNewPlace(since: record) { (record.takenAt, record.attempts) = (nil, 0) }
        record.places = taker.places
        record.authorities = Array((authorities + (record.authorities ?? [])).unique.prefix(Self.maxAuthorities))
        if record.attempted != generation { (record.attempted, record.attempts) = (generation, 0) }
        record.retryAt = schedule.retryTime(after: record, at: clock.wall)
        record.attempts += 1
        try records.store(record)
        finalBackup.release()
        do throws(PortError) {
            try await taker.resumeProduction(context)
            if options.isFinal { try finalBackup.request() }
            if try await taker.isStandby() {
                (record.attempts, record.failure) = (0, nil)
            } else {
                try await attempt(options, of: generation, &record)
                (record.retryAt, record.attempts, record.failure, record.logFailure) = (nil, 0, nil, nil)
                return try records.store(record)
            }
        } catch {
            finalBackup.release()
            if context.interruption == nil, (try? schedule.generation()) == generation {
                record.failure = error.message.shortened(to: Self.maxFailureLength)
                record.retryAt = schedule.retryTime(after: record, at: clock.wall)
            }
            try? records.store(record)
            throw error
        }
        try records.store(record)
        if !options.isScheduled {
            throw PortError(.rejected, "this server is a standby; take the backup on the primary")
        }
    }

    /// `backup expire`: applies retention now, or only prints what it would do.
    package func expire(isDryRun: Bool) async throws(PortError) {
        guard let policy = RetentionPolicy(taker.definition) else {
            throw PortError(.rejected, "every backup is kept; set backups.\(driver.name).take.retention")
        }
        guard !isDryRun else {
            for (name, reason) in try await judge(by: policy) {
                context.print(reason.map { "keep    \(name)  \($0.rawValue)" } ?? "delete  \(name)")
            }
            return
        }
        let lock: FileLock = try await self.lock()
        defer { lock.release() }
        let generation: DataGeneration = try schedule.generation()
        _ = try await author(records.take, in: generation)
        do throws(PortError) { if try await applyRetention(to: generation, withMaintenance: true) { return } } catch {
            // Later backups may share the damage that this has found, so each must check again.
            var record: TakeRecord = records.take
            (record.maintainedAt, record.failure) = (
                Timestamp(milliseconds: 0), error.message.shortened(to: Self.maxFailureLength)
            )
            if context.interruption == nil { try? records.store(record) }
            throw error
        }
        throw PortError(.unavailable, Self.postponement)
    }

    private func attempt(_ options: Options, of generation: DataGeneration, _ record: inout TakeRecord)
        async throws(PortError)
    {
        if options.createsRepositories { try await taker.createRepositories(context) }
        let author: BackupAuthor = try await author(record, in: generation, by: options.takeover)
        var summary: String = "the last backup is up to date in every repository"
        if !options.isScheduled || schedule.needsBackup(record, of: generation, at: clock.wall) {
            let start: Timestamp = clock.wall
            let name: String = try await freeingSpace(in: generation) { () async throws(PortError) -> String in
                try await take(as: author, of: generation)
            }
            (record.takenAt, record.generation, record.took) = (start, generation, clock.wall - start)
            try records.store(record)
            ServiceStops(of: driver.name, in: context.directories).reset()
            summary = "took \(name) in \((clock.wall - start).rough)"
            context.output("backup", name)
        }
        var failures: [PortError] = []
        if taker.definition.logEvery != nil {
            do throws(PortError) {
                try await archiveLog(as: author, of: generation, &record)
                // As a failure, the next backup waits for its retry.
                guard record.takenAt != nil else {
                    throw PortError(.unavailable, "the server's log does not continue it; another backup will follow")
                }
            } catch {
                failures.append(error)
            }
        }
        do throws(PortError) {
            if options.isFinal {
                try await copyAndCheck(as: author, generation)
                try finalBackup.extend(at: clock.wall)
            } else {
                await protection.test(isScheduled: options.isScheduled)
                try await keepUp(as: author, generation, isScheduled: options.isScheduled, &record)
            }
        } catch {
            failures.append(error)
        }
        // Copies and pruning add objects too.
        do throws(PortError) { if !options.isFinal { try await protection.lock() } } catch { failures.append(error) }
        if options.createsRepositories { protection.report() }
        do throws(PortError) { if !options.isFinal { try await taker.confirmProduction(context) } } catch {
            failures.insert(error, at: 0)
        }
        if let first = failures.first {
            throw PortError(
                first.code,
                "the backup is complete, but \(failures.map(\.message).joined(separator: "; "))"
            )
        }
        context.summarize(summary)
    }

    private func take(as author: BackupAuthor, of generation: DataGeneration) async throws(PortError) -> String {
        let confirm: BackupTaker.Confirmation = confirmation(of: generation)
        return try await Self.run(while: confirm) { () async throws(PortError) in
            if let before = taker.definition.before {
                _ = try await BackupTool(Command(before.words), named: "take.before").output(atMost: 0)
            }
            async let _ = archiveLogMeanwhile(as: author, confirm: confirm)
            return try await taker.take(as: author, context, confirm: confirm)
        }
    }

    /// Retention normally follows a backup, so a full repository would stay full. It keeps the same backups here.
    private func freeingSpace<Value>(in generation: DataGeneration, _ work: () async throws(PortError) -> Value)
        async throws(PortError) -> Value
    {
        do throws(PortError) { return try await work() } catch {
            let failure: PortError = error
            guard failure.suggestsFullStorage, taker.definition.retention != nil else { throw failure }
            context.print("a disk or repository may be full: applying retention")
            let isApplied: Bool
            do throws(PortError) { isApplied = try await applyRetention(to: generation, withMaintenance: true) } catch {
                throw PortError(failure.code, "\(failure.message); \(error.message)")
            }
            guard isApplied else { throw failure }
        }
        return try await work()
    }

    /// The copy comes first: it may still have the data that the set's own repository has lost.
    private func copyAndCheck(as author: BackupAuthor, _ generation: DataGeneration) async throws(PortError) {
        let confirm: BackupTaker.Confirmation = confirmation(of: generation)
        var failures: [PortError] = []
        do throws(PortError) {
            try await freeingSpace(in: generation) { () async throws(PortError) -> Void in
                try await Self.run(while: confirm) { () async throws(PortError) in
                    try await taker.copy(as: author, context)
                }
            }
            protection.noteCopies()
        } catch {
            failures.append(error)
        }
        do throws(PortError) {
            let damage: String? = try await Self.run(while: confirm) { () async throws(PortError) -> String? in
                try await repositoryCheck?.run()
            }
            if let damage { failures.insert(PortError(.unavailable, damage), at: 0) }
        } catch {
            failures.append(error)
        }
        if let first = failures.first { throw first }
    }

    /// A copy may never be drilled, so one subset of its data is read each day. A damaged one stays due until it passes.
    private func readCopies(_ generation: DataGeneration, _ record: inout TakeRecord) async throws(PortError) {
        let now: Timestamp = clock.wall
        if let last = record.readAt, last <= now, now - last < CommandLimits.day * 0.9 { return }
        let subset: Int = (record.readSubset ?? 0) % RepositoryCheck.subsets + 1
        for repository in taker.checkedCopies {
            try await Self.run(while: confirmation(of: generation)) { () async throws(PortError) -> Void in
                try await RepositoryCheck(of: repository, records: nil).read(subset: subset)
            }
        }
        (record.readSubset, record.readAt) = (subset, now)
    }

    /// Copies and retention.
    private func keepUp(
        as author: BackupAuthor,
        _ generation: DataGeneration,
        isScheduled: Bool,
        _ record: inout TakeRecord
    )
        async throws(PortError)
    {
        do {
            async let _ = archiveLogMeanwhile(as: author, confirm: confirmation(of: generation))
            try await copyAndCheck(as: author, generation)
            try await readCopies(generation, &record)
        }
        let now: Timestamp = clock.wall
        record.maintainedAt = min(record.maintainedAt ?? now, now)
        let interval: Duration = min(
            CommandLimits.day * 0.9,
            (taker.definition.retention?.within?.value).map { $0 / 2 } ?? CommandLimits.day
        )
        let isMaintenanceDue: Bool = now - (record.maintainedAt ?? now) >= interval
        // Deleting locks the other region's repository too, and that lock would outlive this region.
        guard isMaintenanceDue || !isScheduled else { return }
        // After a failure, maintenance stays due until it has succeeded.
        let maintained: Timestamp? = isMaintenanceDue ? now : record.maintainedAt
        record.maintainedAt = Timestamp(milliseconds: 0)
        // Another set of the same repository may always be running at this moment, so a second attempt waits for it.
        let patience: Duration =
            isScheduled && record.postponedAt != nil
            ? min((taker.definition.every?.value ?? .zero) / 2, .seconds(1800)) : .zero
        if try await applyRetention(to: generation, withMaintenance: isMaintenanceDue, patience: patience) {
            (record.maintainedAt, record.postponedAt) = (maintained, nil)
            return
        }
        context.print(Self.postponement)
        record.postponedAt = record.postponedAt ?? now
        if let since = record.postponedAt, now - since > CommandLimits.day * 2 {
            throw PortError(.unavailable, "\(Self.postponement), since \(since.text)")
        }
    }

    private func author(_ record: TakeRecord, in generation: DataGeneration, by takeover: BackupTakeover? = nil)
        async throws(PortError) -> BackupAuthor
    {
        let application: ApplicationID? = taker.definition.application
        var own = BackupAuthor(id: application?.rawValue ?? record.id, epoch: generation.epoch)
        own.cluster = application.flatMap(context.directories.cluster)
        if own.cluster != nil { own.authorities = Set(authorities + (record.authorities ?? [])) }
        let authorship = Authorship(
            name: driver.name,
            own: own,
            formerID: record.id,
            host: TextFile.read("/proc/sys/kernel/hostname")?.trimming(while: \.isNewline),
            hasRestored: generation.copy != nil,
            identity: records.history.identity
        )
        return try authorship.author(after: try await taker.inventory(), by: takeover)
    }

    /// The work between two backups where the database server archives its own log.
    private func renewLocks() async throws(PortError) {
        try await protection.lock()
        // The schedule would take a success for the end of that failure.
        if let failure = records.take.failure ?? records.take.logFailure {
            throw PortError(.unavailable, "the last backup failed: \(failure)")
        }
    }

    // MARK: The log

    /// The work between two backups.
    ///
    /// - Returns: `false` if a backup must follow now.
    private func continueLog(of generation: DataGeneration, isScheduled: Bool) async throws(PortError) -> Bool {
        guard let interval = taker.definition.logEvery?.value else {
            throw PortError(.rejected, "no log is archived; set backups.\(driver.name).take.log_every")
        }
        var record: TakeRecord = records.take
        let start: Timestamp = clock.wall
        // A killed attempt is repeated as soon as a failed one.
        record.logDueAt = start + interval / 4
        try records.store(record)
        do throws(PortError) {
            guard try await !taker.isStandby() else {
                (record.logDueAt, record.logFailure) = (start + interval, nil)
                try records.store(record)
                if isScheduled { return true }
                throw PortError(.rejected, "this server is a standby; archive the log on the primary")
            }
            let author: BackupAuthor = try await author(record, in: generation)
            try await archiveLog(as: author, of: generation, &record)
            if record.takenAt == nil, isScheduled, schedule.isBackupDue(at: clock.wall) { return false }
            try await Self.run(while: confirmation(of: generation)) { () async throws(PortError) in
                try await taker.copy(as: author, context)
            }
            // A restore may be waiting for this run.
            if isScheduled { try await protection.lock() }
            record.logFailure = nil
            try records.store(record)
        } catch {
            record.logDueAt = clock.wall + interval / 4
            if context.interruption == nil { record.logFailure = error.message.shortened(to: Self.maxFailureLength) }
            try? records.store(record)
            throw error
        }
        guard record.takenAt != nil else {
            let remedy: String = record.failure.map { "the last backup failed: \($0)" } ?? "take a backup"
            throw PortError(.rejected, "the server's log no longer continues the newest backup; \(remedy)")
        }
        // The schedule would take a success for the end of that failure.
        if isScheduled, let failure = record.failure {
            throw PortError(.unavailable, "the log is archived, but the last backup failed: \(failure)")
        }
        context.summarize("archived the log up to \(start.floored(to: .seconds(1)))")
        return true
    }

    /// A log that no longer continues the newest backup makes the next one due.
    private func archiveLog(as author: BackupAuthor, of generation: DataGeneration, _ record: inout TakeRecord)
        async throws(PortError)
    {
        let (start, interval): (Timestamp, Duration) = (clock.wall, taker.definition.logEvery?.value ?? .zero)
        let confirm: BackupTaker.Confirmation = confirmation(of: generation)
        record.logDueAt = start + interval / 4
        let isContinuous: Bool = try await Self.run(while: confirm) { () async throws(PortError) in
            try await taker.archiveLog(as: author, context, confirm: confirm)
        }
        record.logDueAt = start + interval
        if !isContinuous { record.takenAt = nil }
        try records.store(record)
    }

    /// Runs until it is cancelled, because a backup or its copy may take longer than the RPO.
    private func archiveLogMeanwhile(as author: BackupAuthor, confirm: BackupTaker.Confirmation) async {
        guard let interval = taker.definition.logEvery?.value else { return }
        let first: Duration = records.take.logDueAt.map { min($0 - clock.wall, interval) } ?? interval
        var pause: Duration = max(first, interval / 10)
        while (try? await Task.sleep(for: pause)) != nil {
            pause = interval
            // The attempt after the backup reports a lasting failure.
            _ = try? await taker.archiveLog(as: author, context, confirm: confirm)
        }
    }

    // MARK: Retention

    /// - Returns: `false` if it must wait.
    private func applyRetention(to generation: DataGeneration, withMaintenance: Bool, patience: Duration = .zero)
        async throws(PortError) -> Bool
    {
        guard !ledger.isLocked else { return false }
        let confirm: BackupTaker.Confirmation = confirmation(of: generation)
        let isUndisturbed: BackupTaker.Confirmation = { () throws(PortError) in
            try confirm()
            if ledger.isLocked { throw PortError(.unavailable, Self.postponement) }
        }
        do throws(PortError) {
            return try await Self.run(while: isUndisturbed) { () async throws(PortError) in
                var expired: [String] = []
                if let policy = RetentionPolicy(taker.definition) {
                    expired = try await judge(by: policy).filter { $0.kept == nil }.map(\.name)
                }
                guard withMaintenance || !expired.isEmpty else { return true }
                try isUndisturbed()
                guard try await taker.expire(expired, withMaintenance: withMaintenance, patience: patience, context)
                else { return false }
                let isLeft: Bool = records.protection.repositories.values.contains(where: \.refusesDeletion)
                for name in expired where !isLeft { context.print("deleted \(name)") }
                if isLeft { context.print("\(expired.count) expired backups are left for holdfast prune") }
                return true
            }
        } catch {
            if ledger.isLocked { return false }
            if error.isResticDamage { _ = try? await repositoryCheck?.run(trustingCache: false) }
            throw PortError(error.code, "retention failed: \(error.message)")
        }
    }

    /// The oldest first.
    private func judge(by policy: RetentionPolicy) async throws(PortError) -> [(
        name: String, kept: RetentionPolicy.Reason?
    )] {
        let catalog: BackupCatalog = try await BackupSet(driver, in: context.directories).catalog()
        let listed: Set<String> = Set(catalog.entries.map(\.facts.name))
        var backups: [TakenBackup] = try await taker.inventory().sorted { ($0.start, $0.name) < ($1.start, $1.name) }
        // The listing may have missed the very backup that a month should keep.
        for index in backups.indices where backups[index].author != nil && backups[index].isListed {
            if !listed.contains(backups[index].name) { backups[index].isCopied = false }
        }
        // The repository may not have that mark yet.
        let verified: String? = records.history.verified
        for index in backups.indices where backups[index].name == verified { backups[index].isVerified = true }
        let restoring: Set<String> = Set(try ledger.records().filter { $0.phase == .restoring }.map(\.point.backup))
        let kept: [String: RetentionPolicy.Reason] = policy.reasonsToKeep(
            backups,
            usable: catalog.points,
            restoring: restoring
        )
        return backups.map { ($0.name, kept[$0.name]) }
    }

    /// Prints how far a backup probably is, by the duration of the last one, until the task is cancelled.
    package func reportProgress() async {
        let (start, expected): (Instant, Duration) = (clock.instant, records.take.took ?? .zero)
        while (try? await Task.sleep(for: PhaseProgress.interval(after: clock.instant - start))) != nil {
            let elapsed: Duration = clock.instant - start
            let progress = PhaseProgress(
                "backing up",
                done: UInt64(clamping: elapsed.wholeMilliseconds),
                of: UInt64(clamping: expected.wholeMilliseconds),
                after: elapsed
            )
            context.print(progress.description)
        }
    }

    // MARK: Exclusion

    /// A runbook that asks for a backup needs one that starts after it, so it waits for a scheduled one to end.
    private func lock() async throws(PortError) -> FileLock {
        // Polling would retry a disk that has failed.
        if let lock = try records.lockTaking() { return lock }
        return try await context.poll(.server) { () throws(PortError) -> Polled<FileLock> in
            try records.lockTaking().map { .done($0) } ?? .pending("another backup of \(driver.name) is running")
        }
    }

    private func confirmation(of generation: DataGeneration) -> BackupTaker.Confirmation {
        { () throws(PortError) in
            guard try schedule.generation() != generation else { return }
            throw PortError(.rejected, "other data has gone into production meanwhile")
        }
    }

    private static func run<Value: Sendable>(
        while condition: @escaping BackupTaker.Confirmation,
        _ work: @escaping @Sendable () async throws(PortError) -> Value
    ) async throws(PortError) -> Value {
        try await Precondition(every: pollInterval, condition).hold(during: work)
    }

    private static let maxAuthorities: Int = 8
    private static let pollInterval: Duration = .milliseconds(250)
    /// Keeps the record within one page, which can be rewritten on a full disk.
    private static let maxFailureLength: Int = 700
    private static let postponement: String = "retention waits for a restore, or for a lock on a repository"
}
