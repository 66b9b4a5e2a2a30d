import AgentState
import ConfigurationFile
import Domain
import FoundationEssentials
import Host
import Logging
import Ports
import ServiceDriver

/// Stops the jobs and containers of a dead agent when its leases end (the agent binary's `--fence-expired`).
///
/// It reads the same lease records as the process that closes the fences, but neither waits for the other.
package struct OrphanedWorkers: Sendable {
    private let resources: RoleResources
    private let isAtOnce: Bool
    private let log: Logger
    private let clock = SystemTime()

    /// Returns when each lease has ended, or was taken over by a successor.
    ///
    /// - Parameters:
    ///   - path: agent.yaml.
    ///   - isAtOnce: whether they are asked to stop now. They are still killed only when the lease ends.
    ///   - log: the log.
    package static func stop(by path: String, atOnce isAtOnce: Bool, log: Logger) async {
        do throws(PortError) {
            let resources: RoleResources = try await DedicatedThread.run { () throws(PortError) in
                let copy: AgentConfiguration? = AgentConfiguration.lastGood(replacing: path, isUrgent: true)?.value
                let file: AgentConfiguration =
                    if let copy { copy } else { try ConfigurationFile.read(AgentConfiguration.self, from: path) }
                let environment: [String: String] = ProcessInfo.processInfo.environment
                return try RoleResources(file, projects: FencedProject.all(in: file, environment: environment))
            }
            await OrphanedWorkers(resources: resources, isAtOnce: isAtOnce, log: log).stopAll()
        } catch {
            log.error("jobs and containers cannot be stopped", metadata: ["reason": "\(error.message)"])
        }
    }

    private func stopAll() async {
        let directories: AgentDirectories = resources.directories
        await withDiscardingTaskGroup { group in
            for jobs in resources.jobs {
                group.addTask {
                    await whenLeaseEnds(of: jobs.application, WorkerLock(of: jobs, in: directories)) { grace, _ in
                        if jobs.areStarted { try await jobs.stop(within: grace, isFinal: false, log: log) }
                    }
                }
            }
            for project in resources.projects {
                group.addTask {
                    await whenLeaseEnds(of: project.application, WorkerLock(of: project, in: directories)) {
                        grace,
                        hadLease in
                        // A host that has never heard of a plan keeps what ran before the set-up.
                        guard hadLease || (try? directories.highestEpoch(of: project.application)) != 0 else { return }
                        try await project.suspend(within: min(grace, Self.maxContainerGrace), log: log)
                    }
                }
            }
        }
    }

    private func whenLeaseEnds(
        of application: ApplicationID,
        _ lock: WorkerLock,
        _ stop: @Sendable (_ grace: Duration, _ hadLease: Bool) async throws -> Void
    ) async {
        while !isAtOnce, let lease = await orphanedLease(of: application), clock.instant < lease.end {
            await DedicatedThread.pause(min(clock.instant.duration(to: lease.end), Self.pollInterval))
        }
        guard await orphanedLease(of: application) != nil else { return }
        do {
            try await lock.hold {
                guard let lease = await orphanedLease(of: application) else { return }
                try await stop(max(.zero, clock.instant.duration(to: lease.end)), lease.existed)
            }
        } catch {
            log.error(
                "jobs and containers cannot be stopped",
                metadata: ["application": "\(application)", "reason": "\(error)"]
            )
        }
    }

    /// `nil` if the fence fails open, or a living agent has taken the lease over.
    private func orphanedLease(of application: ApplicationID) async -> (end: Instant, existed: Bool)? {
        await DedicatedThread.run { [directories = resources.directories] in
            let path: String = directories.leaseFile(application)
            // A successor reuses the replaced file for its next write, so a slow reader may find it half written.
            guard let record = (try? LeaseRecord.read(path)) ?? (try? LeaseRecord.read(path)) else {
                return (.boot, false)
            }
            let isOrphaned: Bool = !ProcessLock.isHeldByAnother(directories.processLock(record.process))
            return isOrphaned && record.end != .never ? (record.end, record.lease != nil) : nil
        }
    }

    private static let pollInterval: Duration = .milliseconds(50)
    /// Docker's default.
    private static let maxContainerGrace: Duration = .seconds(10)
}

/// Keeps a successor from starting workers while ``OrphanedWorkers`` is still stopping them.
struct WorkerLock: Sendable {
    private let path: String

    init(of jobs: Jobs, in directories: AgentDirectories) {
        path = "\(directories.runtime)/\(jobs.application).jobs.lock"
    }

    init(of project: FencedProject, in directories: AgentDirectories) {
        path = "\(directories.runtime)/\(project.name).containers.lock"
    }

    /// The work is also done if the lock file cannot be created.
    func hold(during work: () async throws -> Void) async throws {
        var lock: FileLock?
        defer { lock?.release() }
        while lock == nil {
            do throws(PortError) { lock = try FileLock.take(path, .exclusive) } catch { break }
            if lock == nil { try await Task.sleep(for: .milliseconds(20)) }
        }
        try await work()
    }
}

extension Jobs {
    func stop(within limit: Duration?, isFinal: Bool, log: Logger) async throws(PortError) {
        try await stop(within: limit, isFinal: isFinal) { unit in
            log.warning(
                limit == nil ? "job exceeded jobs_stop_timeout, killing it" : "the lease has ended, killing a job",
                metadata: ["unit": "\(unit)"]
            )
        }
        log.info("jobs are stopped", metadata: ["application": "\(application)"])
    }
}
