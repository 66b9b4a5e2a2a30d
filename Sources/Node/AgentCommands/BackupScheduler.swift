import AgentFile
import AgentState
import Checks
import Domain
import Driver
import Host
import Logging
import Ports
import Synchronization

/// Starts the backups that are due on this host (safety contract, 3.16). Each runs in a process of its own, and none of
/// their failures ends the agent, which holds the leases.
package actor BackupScheduler {
    private let leaseHolder: @Sendable (ApplicationID) -> LeaseHolderStatus?
    private let cluster: String
    private let logger: Logger
    private var busy: Set<BackupName> = []
    private var unwatched: Set<BackupName> = []
    /// The places for which the command has run. Until a reload, it may read and record others than the agent has.
    private var attended: [BackupName: [String]] = [:]
    private var activations: [ApplicationID: Epoch] = [:]

    package init(
        in cluster: String,
        _ logger: Logger,
        leaseHolder: @escaping @Sendable (ApplicationID) -> LeaseHolderStatus?
    ) {
        (self.cluster, self.logger, self.leaseHolder) = (cluster, logger, leaseHolder)
    }

    /// Works until the task is cancelled, by the configuration that is in force at each moment.
    package func run(_ capabilities: @Sendable () async -> AgentCapabilities) async {
        await withDiscardingTaskGroup { group in
            while (try? await Task.sleep(for: .seconds(2))) != nil {
                let current: AgentCapabilities = await capabilities()
                for backup in current.scheduledBackups {
                    warnIfUnwatched(backup.schedule)
                    let holder: LeaseHolderStatus? = backup.schedule.definition.application.flatMap(leaseHolder)
                    if let holder { recordActivation(of: holder, in: current.roleResources.directories) }
                    guard busy.insert(backup.schedule.name).inserted else { continue }
                    let isStandingBy: Bool = backup.source.map(current.checks.isStandingBy) == true
                    group.addTask {
                        await self.attend(to: backup, isDeposed: holder?.isDeposed == true, isStandingBy: isStandingBy)
                    }
                }
            }
        }
    }

    private func warnIfUnwatched(_ schedule: TakeSchedule) {
        guard schedule.definition.every != nil, let warning = BackupCoverage.shared.warning(about: schedule.name) else {
            unwatched.remove(schedule.name)
            return
        }
        guard unwatched.insert(schedule.name).inserted else { return }
        logger.warning("no check watches a scheduled backup", metadata: ["reason": "\(warning)"])
    }

    private func recordActivation(of holder: LeaseHolderStatus, in directories: AgentDirectories) {
        guard holder.activeUntil != nil, activations[holder.application] != holder.epoch,
            (try? directories.recordActivation(of: holder.application, in: holder.epoch, by: cluster)) != nil
        else { return }
        activations[holder.application] = holder.epoch
    }

    /// Backups follow the leader of a region's database, so the failure of a former leader no longer counts.
    private func attend(to backup: ScheduledBackup, isDeposed: Bool, isStandingBy: Bool) async {
        let schedule: TakeSchedule = backup.schedule
        defer { busy.remove(schedule.name) }
        let isNew: Bool = attended[schedule.name] != schedule.places
        let isDue: Bool = await DedicatedThread.run {
            if isDeposed || isStandingBy { try? schedule.forgetFailure() }
            return !isStandingBy && schedule.isDue(at: SystemTime().wall, comparingPlaces: isNew)
        }
        guard isDue else { return }
        do throws(PortError) {
            let summary: String? = try await backup.atOrdinaryPriority.run()
            attended[schedule.name] = schedule.places
            guard let summary else { return }
            logger.info("backup succeeded", metadata: ["backup": "\(schedule.name)", "summary": "\(summary)"])
        } catch {
            guard !Task.isCancelled else { return }
            logger.error("backup failed", metadata: ["backup": "\(schedule.name)", "reason": "\(error.message)"])
            // It may have failed before it could record when to retry.
            try? await Task.sleep(for: .seconds(10))
        }
    }
}

/// A set of backups that Holdfast takes, with the command that does what is due.
package struct ScheduledBackup: Sendable {
    package let schedule: TakeSchedule
    let command: [String]
    package var isCompose: Bool = false
    /// The database that it is taken from.
    var source: DatabaseName?

    /// Leaves the agent's systemd unit if it can, because no nice value offsets that unit's `CPUWeight`. systemd then no
    /// longer kills it with the agent, so the kernel must.
    var atOrdinaryPriority: ScheduledBackup {
        let script: String = """
            scope='systemd-run --scope --quiet --collect --no-ask-password --description=holdfast-backup'
            [ -n "$INVOCATION_ID" ] && timeout 10 $scope true 2>/dev/null || exec "$@"
            exec setpriv --pdeathsig KILL -- $scope "$@"
            """
        return ScheduledBackup(schedule: schedule, command: ["sh", "-c", script, "sh"] + command)
    }

    /// The same set, with the command that archives its log at once.
    package var archivingLog: ScheduledBackup {
        ScheduledBackup(schedule: schedule, command: command.map { $0 == "--if-due" ? "--log" : $0 })
    }

    /// The same set, with the command that takes a backup at once.
    package var atOnce: ScheduledBackup {
        ScheduledBackup(schedule: schedule, command: command.filter { $0 != "--if-due" })
    }

    /// The same, continuing the backups of another host.
    package var takingOver: ScheduledBackup {
        ScheduledBackup(schedule: schedule, command: atOnce.command + ["--take-over"])
    }

    /// Reports the lines of its progress, and returns its summary; `nil` on a standby.
    package func run(report: @escaping @Sendable (String) -> Void = { _ in }) async throws(PortError) -> String? {
        // Like a step, it uses the last good configuration.
        let tool = BackupTool(Command(command, environment: ["HOLDFAST_EXECUTION": "schedule"]), named: "backup take")
        let prefix: String = "\(StepContext.outputMark) summary="
        // A tool's lines are shortened, which would cut off the remedy at the end of the command's own error.
        let reported: Mutex<String?> = Mutex(nil)
        do throws(PortError) {
            return try await tool.reduce(into: String?.none) { summary, line in
                if line.hasPrefix(prefix) { summary = String(line.trimmingPrefix(prefix)) }
                if line.hasPrefix("error: ") {
                    reported.withLock { $0 = String(line.asShown.trimmingPrefix("error: ")) }
                } else if !line.hasPrefix(StepContext.outputMark) {
                    report(line.asShown)
                }
                return line.hasPrefix(StepContext.outputMark)
            }
        } catch {
            throw PortError(error.code, reported.withLock { $0 } ?? error.message)
        }
    }
}
