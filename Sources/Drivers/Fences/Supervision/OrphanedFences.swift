import AgentState
import Domain
import Host
import Logging
import Ports

/// Closes the fences that a dead agent has left open (the agent binary's `--fence-expired`).
///
/// Each time an agent dies, a separate process starts for this. It keeps running when the agent restarts. It leaves a
/// fence alone only when another agent is alive *and* has taken over the leases. A successor that starts but hangs
/// before that does not count.
package struct OrphanedFences: Sendable {
    /// The result for one fence.
    package enum Outcome: Hashable, Sendable {
        case closed
        case leftToSuccessor(ProcessNumber)
        /// It has a permit (safety contract, 3.9).
        case leftOpen
    }

    private let directories: AgentDirectories
    private let fences: [any Fence]
    private let closeServers: @Sendable (ApplicationID) async -> Void
    private let clock = SystemTime()
    private let log: Logger

    /// `closeServers` runs after a fence has closed, for the database servers behind it.
    package init(
        _ directories: AgentDirectories,
        fences: [any Fence],
        log: Logger,
        closeServers: @escaping @Sendable (ApplicationID) async -> Void = { _ in }
    ) {
        self.closeServers = closeServers
        self.directories = directories
        self.fences = fences
        self.log = log
    }

    /// Closes each fence when its lease has expired, or at once where there is no lease.
    ///
    /// - Returns: the result for each application.
    package func closeAtDeadlines() async -> [ApplicationID: Outcome] {
        await closeAll { await close($0) }
    }

    /// Runs when the host boots (the agent binary's `--fence-at-boot`), and closes the fences in the packet filter.
    ///
    /// Other fences are left alone. Only the agent starts what they guard, and their commands would fail so early: the
    /// hard stop would follow, and a host that it restarts would never come up.
    package func closeAtBoot() async {
        let inKernel = fences.filter { $0.description.kind == NFTablesFence.kind }
        _ = await OrphanedFences(directories, fences: inKernel, log: log, closeServers: closeServers).closeAtDeadlines()
    }

    /// Closes all fences without a permit at once, regardless of their leases, because the host is shutting down.
    package func closeNow() async {
        _ = await closeAll { fence in
            guard await record(of: fence.description.application)?.end != .never else {
                log.warning(
                    "the fence fails open, and stays open",
                    metadata: ["application": "\(fence.description.application)"]
                )
                return .leftOpen
            }
            await fence.close()
            await closeServers(fence.description.application)
            return .closed
        }
    }

    private func closeAll(
        _ close: @escaping @Sendable (any Fence) async -> Outcome
    ) async -> [ApplicationID: Outcome] {
        await withTaskGroup { group in
            for fence in fences { group.addTask { (fence.description.application, await close(fence)) } }
            return await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }

    private func close(_ fence: any Fence) async -> Outcome {
        let application = fence.description.application
        while true {
            let record = await record(of: application)
            if let successor = await owner(of: record) { return .leftToSuccessor(successor) }
            let deadline = record?.end ?? .boot
            guard deadline != .never else { return .leftOpen }
            guard clock.instant < deadline else { break }
            await DedicatedThread.pause(min(clock.instant.duration(to: deadline), Self.pollInterval))
        }
        // With the lock, no successor can take over before the fence is closed. One that is taking over now releases it
        // soon.
        let path = directories.takeoverLock(application)
        let lock = await DedicatedThread.run { try? FileLock.take(path, .shared, within: Self.pollInterval) }
        defer { lock?.release() }
        let last: LeaseRecord? = await record(of: application)
        if let successor = await owner(of: last) { return .leftToSuccessor(successor) }
        guard last?.end != .never else { return .leftOpen }
        log.warning(
            "The lease of an agent that is gone has ended; its fence is closed",
            metadata: ["application": "\(application)"]
        )
        await fence.close()
        await closeServers(application)
        return .closed
    }

    /// The current record; none if it cannot be read.
    private func record(of application: ApplicationID) async -> LeaseRecord? {
        let path = directories.leaseFile(application)
        return await DedicatedThread.run { try? LeaseRecord.read(path) }
    }

    /// The agent that wrote the record, if it is alive.
    private func owner(of record: LeaseRecord?) async -> ProcessNumber? {
        guard let record else { return nil }
        let path = directories.processLock(record.process)
        return await DedicatedThread.run { ProcessLock.isHeldByAnother(path) } ? record.process : nil
    }

    private static let pollInterval = Duration.milliseconds(50)
}
