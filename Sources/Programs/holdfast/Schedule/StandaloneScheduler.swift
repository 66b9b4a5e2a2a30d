import AgentCommands
import AgentFile
import AgentState
import Client
import ConfigurationFile
import Domain
import Host
import Logging
import Notifiers
import OperatorAPI
import Ports

/// `holdfast schedule run` (safety contract, 3.8). It never locks the journal.
///
/// A timer does not fire while its service runs. So as long as any job lasts, this process starts whatever else becomes due.
actor StandaloneScheduler {
    private let paths: StandalonePaths
    private let program: String
    private let environment: CommandEnvironment
    private let recordFile: String
    private var plan: Plan
    private var record: ScheduleRecord
    private var saved: ScheduleRecord
    /// Jobs are named like the subjects of pages.
    private var running: Set<String> = []
    private var restsUntil: [String: Instant] = [:]
    private var hasJobEnded: Bool = false
    private var failed: Set<String> = []

    init(of plan: Plan, _ paths: StandalonePaths, program: String, in environment: CommandEnvironment) {
        let file: String = "\(paths.schedule)/record.json"
        // Without the record, a page is repeated at worst.
        let stored: ScheduleRecord = (try? SealedFile.read(ScheduleRecord.self, from: file)) ?? ScheduleRecord()
        self.plan = plan
        self.paths = paths
        self.program = program
        self.environment = environment
        recordFile = file
        record = stored
        saved = stored
    }

    func run(reading read: Agenda.Read) async throws(CommandFailure) {
        await withDiscardingTaskGroup { group in
            repeat {
                let (backups, drill): ([ScheduledBackup], [String]?) = await review(read)
                for backup in backups { group.addTask { await self.take(backup) } }
                if let drill { group.addTask { await self.runDrill(drill) } }
                await deliver()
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
    private func review(_ read: Agenda.Read) async -> ([ScheduledBackup], [String]?) {
        hasJobEnded = false
        let wasDrilling: Bool = running.contains(Self.drillJob)
        let agenda: Agenda
        let backups: [ScheduledBackup]
        do throws(CommandFailure) {
            agenda = try await read()
            plan = agenda.plan
            backups = try scheduledBackups(in: agenda.active ?? plan.home)
        } catch {
            fail(Self.ownSubject, "cannot run", error.message)
            return ([], nil)
        }
        var due: [ScheduledBackup] = []
        for backup in backups where reviewBackup(backup, agenda) { due.append(backup) }
        if let defect = agenda.defect {
            fail(Self.ownSubject, "cannot run drills", defect)
            return (due, nil)
        }
        resolve(Self.ownSubject, "runs again")
        let subjects: [String] = backups.map(\.subject) + agenda.drills.map(\.subject)
        for subject in record.problems.subtracting(subjects).sorted() { resolve(subject, "is no longer scheduled") }
        // The first drill needs the first backup.
        let mustWait: Bool = wasDrilling || (!running.isEmpty && agenda.drills.allSatisfy { $0.last == nil })
        if !mustWait, let command = agenda.drillCommand, claim(Self.drillJob) { return (due, command) }
        if !wasDrilling { for view in agenda.drills { reviewDrill(view) } }
        return (due, nil)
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

    private func scheduledBackups(in region: RegionID?) throws(CommandFailure) -> [ScheduledBackup] {
        guard let region else { return [] }
        do throws(PortError) {
            let capabilities: AgentCapabilities = try CommandsFile(paths, of: plan).capabilities(in: region)
            return capabilities.scheduledBackups.filter { $0.schedule.definition.every != nil }
        } catch { throw CommandFailure(.failed, error.message) }
    }

    /// Returns whether to take it now.
    private func reviewBackup(_ backup: ScheduledBackup, _ agenda: Agenda) -> Bool {
        let now: Timestamp = environment.now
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
            if let summary = try await backup.run() { environment.print(StyledText("\(backup.subject): \(summary)")) }
            record.backups[backup.schedule.name] = ScheduleRecord.Backup(
                dueAt: backup.schedule.definition.due(after: start) ?? start,
                seconds: max(0, (environment.now - start).components.seconds)
            )
            resolve(backup.subject, "has succeeded")
            finish(backup.subject, rests: false)
        } catch {
            fail(backup.subject, "failed", error.message)
            finish(backup.subject, rests: true)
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

    private func save() {
        guard record != saved else { return }
        do throws(PortError) {
            try SealedFile.write(record, to: recordFile)
            saved = record
        } catch { environment.warn(error.message) }
    }

    private var instant: Instant { environment.time.now.instant }

    private static let ownSubject: String = "schedule"
    private static let drillJob: String = "drill"
    private static let reviewInterval: Duration = .seconds(10)
    /// The timer's period.
    private static let rest: Duration = .seconds(60)
    /// Keeps the record small enough to be rewritten on a full disk.
    private static let maxReasonLength: Int = 1000
}

extension ScheduledBackup {
    fileprivate var subject: String { "backup \(schedule.name)" }
}

extension DrillView {
    fileprivate var subject: String { "drill \(drill)" }
}
