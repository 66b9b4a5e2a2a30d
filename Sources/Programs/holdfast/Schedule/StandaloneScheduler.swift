import AgentCommands
import AgentFile
import Client
import ConfigurationFile
import Domain
import HTTP
import Host
import Logging
import Notifiers
import OperatorAPI
import Ports

/// `holdfast schedule run` (safety contract, 3.8). It never locks the journal.
///
/// A timer does not fire while its service runs. So as long as any job lasts, this process starts whatever else becomes due.
actor StandaloneScheduler {
    private struct Jobs: Sendable {
        var backups: [ScheduledBackup] = []
        var checks: [ScheduledCheck] = []
        var drill: [String]?
    }

    private let paths: StandalonePaths
    private let program: String
    private let environment: CommandEnvironment
    private var plan: Plan
    private var record: ScheduleRecord
    private var saved: ScheduleRecord
    /// Jobs are named like the subjects of pages.
    private var running: Set<String> = []
    private var restsUntil: [String: Instant] = [:]
    private var hasJobEnded: Bool = false
    private var failed: Set<String> = []
    private var taken: Set<BackupName> = []
    private var heartbeatFile: String?

    init(of plan: Plan, _ paths: StandalonePaths, program: String, in environment: CommandEnvironment) {
        let stored: ScheduleRecord = ScheduleRecord.read(paths)
        self.plan = plan
        self.paths = paths
        self.program = program
        self.environment = environment
        record = stored
        saved = stored
    }

    func run(reading read: Agenda.Read) async throws(CommandFailure) {
        await withDiscardingTaskGroup { group in
            repeat {
                let due: Jobs = await review(read)
                for backup in due.backups { group.addTask { await self.take(backup) } }
                for check in due.checks { group.addTask { await self.runCheck(check) } }
                if let drill = due.drill { group.addTask { await self.runDrill(drill) } }
                await deliver()
                await sendHeartbeat()
            } while await waitForNextReview()
        }
        save()
        guard !failed.isEmpty else { return }
        throw CommandFailure(.failed, "failed: \(failed.sorted().joined(separator: ", "))")
    }

    /// Returns `false` when this run is over.
    private func waitForNextReview() async -> Bool {
        let next: Instant = instant + Self.reviewInterval
        while !hasJobEnded, instant < next {
            guard !running.isEmpty, (try? await environment.wait(.milliseconds(200))) != nil else { return false }
        }
        return !Task.isCancelled
    }

    /// Raises and resolves pages, and returns the jobs to start.
    private func review(_ read: Agenda.Read) async -> Jobs {
        hasJobEnded = false
        record.lastRun = environment.now
        let wasDrilling: Bool = running.contains(Self.drillJob)
        let agenda: Agenda
        let all: Jobs
        do throws(CommandFailure) {
            agenda = try await read()
            plan = agenda.plan
            all = try configuredJobs(in: agenda.active ?? plan.home)
        } catch {
            fail(Self.ownSubject, "cannot run", error.message)
            return Jobs()
        }
        var due: Jobs = Jobs()
        for backup in all.backups where reviewBackup(backup, agenda) { due.backups.append(backup) }
        for check in all.checks where !agenda.isRecovering && reviewCheck(check) { due.checks.append(check) }
        if let defect = agenda.defect {
            fail(Self.ownSubject, "cannot run drills", defect)
            return due
        }
        resolve(Self.ownSubject, "runs again")
        var subjects: [String] = all.backups.map(\.subject) + all.checks.map(\.subject)
        subjects += all.backups.map { $0.schedule.name.scheduleSubject }
        subjects += agenda.drills.map(\.subject)
        for subject in record.problems.subtracting(subjects).sorted() { resolve(subject, "is no longer scheduled") }
        // The first drill needs the first backup.
        let mustWait: Bool = wasDrilling || (!running.isEmpty && agenda.drills.allSatisfy { $0.last == nil })
        if !mustWait, let command = agenda.drillCommand, claim(Self.drillJob) {
            due.drill = command
        } else if !wasDrilling {
            for view in agenda.drills { reviewDrill(view) }
        }
        return due
    }

    private func configuredJobs(in region: RegionID?) throws(CommandFailure) -> Jobs {
        guard let region else { return Jobs() }
        do throws(PortError) {
            let file = try CommandsFile(paths, of: plan)
            let capabilities: AgentCapabilities = try file.capabilities(in: region)
            heartbeatFile = file.heartbeatFile
            return Jobs(
                backups: capabilities.periodicBackups,
                checks: plan.checks.compactMap { ScheduledCheck($0, of: plan, in: region, runner: capabilities.checks) }
            )
        } catch { throw CommandFailure(.failed, error.message) }
    }

    private func claim(_ job: String) -> Bool {
        if let end = restsUntil[job], instant < end { return false }
        return running.insert(job).inserted
    }

    private func finish(_ job: String, rests: Bool) {
        running.remove(job)
        if rests { restsUntil[job] = instant + Self.rest }
        hasJobEnded = true
    }

    // MARK: Backups

    /// Returns whether to take it now.
    private func reviewBackup(_ backup: ScheduledBackup, _ agenda: Agenda) -> Bool {
        let now: Timestamp = environment.now
        if let obstacle = backup.schedule.obstacle {
            fail(backup.schedule.name.scheduleSubject, "has stopped", obstacle)
        } else {
            resolve(backup.schedule.name.scheduleSubject, "runs again")
        }
        let isDue: Bool = agenda.active != nil && backup.schedule.isDue(at: now)
        var known: ScheduleRecord.Backup = record.backups[backup.schedule.name] ?? ScheduleRecord.Backup(dueAt: now)
        if isDue {
            known.dueAt = min(known.dueAt, now)
        } else if !running.contains(backup.subject), !agenda.isRecovering {
            // An operator may have taken one.
            known.dueAt = max(known.dueAt, now)
        }
        record.backups[backup.schedule.name] = known
        if let every = backup.schedule.definition.every?.value, known.isLate(at: now, every: every) {
            let cause: String = agenda.isRecovering ? "; a recovery is not finished" : ""
            page(backup.subject, "is late", "it was due at \(known.dueAt.text)\(cause)")
        }
        return isDue && claim(backup.subject)
    }

    private func take(_ backup: ScheduledBackup) async {
        let start: Timestamp = environment.now
        do throws(PortError) {
            let summary: String? = try await backup.run()
            if let summary {
                environment.print(StyledText("\(backup.subject): \(summary)"))
                taken.insert(backup.schedule.name)
                record.checks = record.checks.filter { $0.value.backup != backup.schedule.name }
            }
            record.backups[backup.schedule.name] = ScheduleRecord.Backup(
                dueAt: backup.schedule.definition.due(after: start) ?? start,
                seconds: max(0, (environment.now - start).components.seconds)
            )
            resolve(backup.subject, "has succeeded")
            // A standby takes none, so it may still be due.
            finish(backup.subject, rests: summary == nil)
        } catch {
            fail(backup.subject, "failed", error.message)
            finish(backup.subject, rests: true)
        }
    }

    // MARK: Checks

    /// Returns whether to run it now.
    private func reviewCheck(_ check: ScheduledCheck) -> Bool {
        let now: Timestamp = environment.now
        // It waits for only one backup, because slow ones follow each other without a pause.
        if running.contains(check.backup.subject), !taken.contains(check.backup) { return false }
        guard check.isDue(after: record.checks[check.id], at: now), claim(check.subject) else { return false }
        record.checks[check.id] = ScheduleRecord.Check(backup: check.backup, startedAt: now)
        return true
    }

    private func runCheck(_ check: ScheduledCheck) async {
        defer { finish(check.subject, rests: true) }
        let seen: Domain.Observation = await check.run()
        // An interrupted check passes a backup that it has not read.
        guard !Task.isCancelled else { return }
        switch seen.outcome {
        case .passed:
            record.checks[check.id]?.hasPassed = true
            resolve(check.subject, "passes")
        case .failed, .notRun:
            // A failed, late or stopped backup has its own page.
            guard record.problems.isDisjoint(with: [check.backup.subject, check.backup.scheduleSubject]) else { return }
            fail(check.subject, seen.outcome == .failed ? "failed" : "cannot run", seen.summary)
        }
    }

    // MARK: Drills

    private func runDrill(_ arguments: [String]) async {
        defer { finish(Self.drillJob, rests: true) }
        guard let answer = await DrillProcess(paths: paths).run([program] + arguments) else {
            return environment.print(StyledText("the drill was interrupted, and is repeated later"))
        }
        environment.print(answer.lines.map { StyledText($0) })
        if !answer.hasSucceeded { failed.insert(Self.drillJob) }
    }

    /// The journal decides, so an operator's run of the drill counts too.
    private func reviewDrill(_ view: DrillView) {
        if let last = view.last, last.outcome != .aborted, let verdict = last.verdict, verdict.status == .refuted {
            page(view.subject, "failed (\(last.execution))", verdict.evidence)
        } else if view.isOverdue {
            let reason: String = view.obstacles.first ?? "the plan asks for one every \(view.every.text)"
            page(view.subject, "is overdue", reason)
        } else if view.last?.outcome?.isComplete == true {
            resolve(view.subject, "has succeeded")
        }
    }

    // MARK: Notifications

    private func fail(_ subject: String, _ predicate: String, _ reason: String) {
        guard !Task.isCancelled else { return }
        failed.insert(subject)
        environment.complain("error", "\(subject) \(predicate): \(reason)", .bad)
        page(subject, predicate, reason)
    }

    private func page(_ subject: String, _ predicate: String, _ reason: String) {
        guard record.problems.insert(subject).inserted else { return }
        let text: String = environment.context?.completing(reason) ?? reason
        queue(.page, subject, predicate, text.shortened(to: Self.maxReasonLength))
    }

    private func resolve(_ subject: String, _ predicate: String) {
        if record.problems.remove(subject) != nil { queue(.resolved, subject, predicate, "") }
    }

    private func queue(
        _ severity: Domain.Notification.Severity,
        _ subject: String,
        _ predicate: String,
        _ reason: String
    ) {
        let notification: Domain.Notification = Domain.Notification(
            deduplicationKey: "\(plan.application)/\(subject.escaping([" ": "/"]))",
            severity: severity,
            application: plan.application,
            incident: nil,
            title: "\(plan.application): \(subject) \(predicate)",
            details: reason.split(whereSeparator: \.isNewline).map { String($0) },
            at: environment.now
        )
        environment.print(StyledText("\(severity.rawValue): \(notification.title)"))
        record.queue(notification, for: plan.communications.staffChannels)
    }

    /// What a channel does not accept stays queued, in order.
    private func deliver() async {
        save()
        for delivery in record.undelivered {
            let subject: String = "channel \(delivery.channel)"
            if let end = restsUntil[subject], instant < end { continue }
            guard record.undelivered.first(where: { $0.channel == delivery.channel }) == delivery else { continue }
            do throws(PortError) {
                if let channel = plan.communications.staffChannels.first(where: { $0.id == delivery.channel }) {
                    let notifiers: ChannelNotifierFactory = ChannelNotifierFactory(
                        time: environment.time,
                        logger: Logger(label: "holdfast")
                    )
                    try await notifiers.notifier(for: channel).deliver(delivery.notification)
                }
                record.undelivered.removeAll { $0 == delivery }
                save()
            } catch {
                failed.insert(subject)
                restsUntil[subject] = instant + Self.rest
                environment.complain("error", "\(subject): \(error.message)", .bad)
            }
        }
    }

    /// It stops during any problem too, so its service alerts even if no channel works.
    private func sendHeartbeat() async {
        // A record that cannot be saved would forget each problem.
        guard let heartbeatFile, record == saved, record.problems.isEmpty, record.undelivered.isEmpty,
            claim(Self.heartbeatJob)
        else {
            return
        }
        running.remove(Self.heartbeatJob)
        restsUntil[Self.heartbeatJob] = instant + Self.rest
        var problem: String = "\(heartbeatFile) must have one http or https URL"
        if let url = (try? Client.TextFile.read(heartbeatFile)).flatMap({ WebURL($0.trimming(while: \.isWhitespace)) })
        {
            let request = WebClient.Request(
                .GET,
                url: url.text,
                headers: [],
                body: [],
                maxBodySize: 200,
                usesProxy: true
            )
            let status: Int? = try? await WebClient().exchange(request, within: .seconds(10)).status
            if let status, (200..<300).contains(status) { return }
            problem = "\(url.origin) \(status.map { "answers \($0)" } ?? "does not answer")"
        }
        failed.insert(Self.heartbeatJob)
        environment.complain("error", "\(Self.heartbeatJob): \(problem)", .bad)
    }

    private func save() {
        guard record != saved else { return }
        do throws(PortError) {
            try record.write(paths)
            saved = record
        } catch { environment.warn(error.message) }
    }

    private var instant: Instant { environment.time.now.instant }

    private static let ownSubject: String = "schedule"
    private static let heartbeatJob: String = "heartbeat"
    private static let drillJob: String = "drill"
    private static let reviewInterval: Duration = .seconds(10)
    /// The timer's period.
    private static let rest: Duration = .seconds(60)
    /// Keeps the record small enough to be rewritten on a full disk.
    private static let maxReasonLength: Int = 1000
}

extension AgentCapabilities {
    /// The backups that have `take.every`.
    var periodicBackups: [ScheduledBackup] { scheduledBackups.filter { $0.schedule.definition.every != nil } }
}

extension BackupName {
    fileprivate var subject: String { "backup \(rawValue)" }
    fileprivate var scheduleSubject: String { "schedule of \(subject)" }
}

extension ScheduledBackup {
    fileprivate var subject: String { schedule.name.subject }
}

extension ScheduledCheck {
    fileprivate var subject: String { "check \(id)" }
}

extension DrillView {
    fileprivate var subject: String { "drill \(drill)" }
}
