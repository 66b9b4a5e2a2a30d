import AgentFile
import ConfigurationFile
import Domain
import FileDriver
import Host
import Logging
import Ports
import ServiceDriver
import Synchronization
import TLS

/// Keeps a running agent's directories, jobs and containers in step with its role (safety contract, 3.6 and 3.10). Their
/// failures are logged and retried: none ends the agent, which holds the leases.
package final class RoleFollower: Sendable {
    private let identity: ReplicationIdentity
    private let leaseHolder: @Sendable (ApplicationID) -> LeaseHolderStatus?
    private let logger: Logger
    /// The applications whose jobs are not known to have stopped.
    private let running: Mutex<Set<ApplicationID>> = Mutex([])

    package init(
        _ agent: CertifiedAgent,
        _ tls: ReloadableTLS,
        _ logger: Logger,
        leaseHolder: @escaping @Sendable (ApplicationID) -> LeaseHolderStatus?
    ) {
        identity = ReplicationIdentity(cluster: agent.cluster, region: agent.region, tls: tls)
        (self.logger, self.leaseHolder) = (logger, leaseHolder)
    }

    /// Works until the task is cancelled, by the resources that are in force at each moment.
    package func run(_ resources: @escaping @Sendable () async -> RoleResources) async {
        await Self.follow(resources, every: { .seconds(2) }) { [self] resources in
            running.withLock { $0 = Set(resources.jobs.map(\.application)) }
            await withDiscardingTaskGroup { group in
                group.addTask {
                    await self.retry("jobs") {
                        try await Jobs.release(allBut: resources.jobs, in: resources.directories)
                    }
                }
                group.addTask {
                    await self.retry("directories") {
                        try await Replica.forget(allBut: resources.replicas, in: resources.directories)
                    }
                }
                for jobs in resources.jobs { group.addTask { await self.manage(jobs, among: resources) } }
                for project in resources.projects { group.addTask { await self.manage(project, among: resources) } }
                for replica in resources.replicas { group.addTask { await self.replicate(replica) } }
                let listeners: [DirectoryDefinition.Address?: [Replica]] = Dictionary(grouping: resources.replicas) {
                    $0.definition.address(in: identity.region)
                }
                for (address, replicas) in listeners {
                    group.addTask { await self.serve(replicas, among: resources.replicas, at: address) }
                }
            }
        }
    }

    private func manage(_ jobs: Jobs, among resources: RoleResources) async {
        let application: ApplicationID = jobs.application
        await followLease(of: application) { [self] state in
            await retry("jobs.\(application)") {
                switch state {
                case .pending: return
                case .ended(let end):
                    // Units that ran before Holdfast was set up are left to their first lease.
                    guard jobs.areStarted || end.isDeposed else { return }
                    try await jobs.stop(within: jobs.areStarted ? end.grace : nil, isFinal: end.isDeposed, log: logger)
                    if end.isDeposed { running.withLock { _ = $0.remove(application) } }
                case .held(let epoch, let isActivated):
                    for replica in resources.replicas
                    where replica.definition.application == application && !isActivated {
                        while try await !replica.isPromoted(in: epoch) { try await Task.sleep(for: Self.tick) }
                    }
                    running.withLock { _ = $0.insert(application) }
                    try await WorkerLock(of: jobs, in: resources.directories).hold { try await jobs.start() }
                    logger.info("jobs may run", metadata: ["application": "\(application)"])
                }
            }
        }
    }

    private func manage(_ project: FencedProject, among resources: RoleResources) async {
        let key: String = "backups.\(project.name).compose"
        await followLease(of: project.application) { [self] state in
            switch state {
            case .pending: return
            case .held:
                await retry(key) {
                    try await WorkerLock(of: project, in: resources.directories).hold {
                        try await project.resume(log: logger)
                    }
                }
            case .ended(let end):
                // Unlike a unit, a container has no condition that keeps Docker or a deployment from starting it.
                while !Task.isCancelled {
                    await retry(key) {
                        guard end.isDeposed else { return try await project.suspend(within: end.grace, log: logger) }
                        try await project.stop(log: logger) { self.leaseHolder(project.application)?.isDeposed == true }
                    }
                    try? await Task.sleep(for: .seconds(5))
                }
            }
        }
    }

    /// The status is read more often while the lease is about to expire.
    private func followLease(
        of application: ApplicationID,
        _ work: @escaping @Sendable (LeaseWatch.State) async -> Void
    ) async {
        let watch = LeaseWatch()
        await Self.follow(
            { watch.state(of: self.leaseHolder(application)) },
            every: {
                let end: Instant = self.leaseHolder(application)?.leaseEnd ?? .never
                return end < SystemTime().instant + Self.tick ? .milliseconds(10) : Self.tick
            },
            work
        )
    }

    /// A change of role or epoch ends the pass that is under way.
    private func replicate(_ replica: Replica) async {
        await Self.follow({ self.role(in: replica.definition.application) }) { [self] role in
            guard let role else { return }
            while !Task.isCancelled {
                await retry("directories.\(replica.name)", atMostEvery: replica.definition.interval) {
                    switch role.phase {
                    case .active: try await replica.promote(in: role.epoch)
                    case .standby, .fenced: try await replica.pull(as: role, identity)
                    case .open, .changing: return
                    }
                }
                try? await Task.sleep(for: replica.definition.interval)
            }
        }
    }

    private func serve(_ replicas: [Replica], among all: [Replica], at address: DirectoryDefinition.Address?) async {
        await retry(replicas.map { "directories.\($0.name).hosts" }.joined(separator: ", ")) {
            guard let address else { throw PortError(.rejected, "add this host, for \(identity.region)") }
            try await ReplicationServer(all, as: identity) { self.role(in: $0) }.run(at: address) {
                logger.info("serving directories", metadata: ["address": "\(address)"])
            }
        }
    }

    /// For its files, a host becomes a standby only when its jobs can no longer write to them.
    private func role(in application: ApplicationID) -> HostRole? {
        guard var role = leaseHolder(application).map(HostRole.init) else { return nil }
        if role.phase == .standby, running.withLock({ $0.contains(application) }) { role.phase = .changing }
        return role
    }

    /// Until the work succeeds or the task is cancelled. Each new reason is logged once.
    private func retry(_ key: String, atMostEvery longest: Duration = .seconds(5), _ work: () async throws -> Void)
        async
    {
        var (pause, logged): (Duration, String?) = (Self.tick, nil)
        while !Task.isCancelled {
            do { return try await work() } catch {
                let reason: String = (error as? PortError)?.message ?? "\(error)"
                if reason != logged, !Task.isCancelled {
                    logger.warning("attempt failed, retrying", metadata: ["key": "\(key)", "reason": "\(reason)"])
                }
                (pause, logged) = (min(pause * 1.25, longest), reason)
            }
            try? await Task.sleep(for: pause)
        }
    }

    /// Does the work for the current value. When that changes, it cancels the work, awaits its end, and starts over.
    private static func follow<Value: Equatable & Sendable>(
        _ read: @Sendable () async -> Value,
        every period: @Sendable () -> Duration = { tick },
        _ work: @escaping @Sendable (Value) async -> Void
    ) async {
        while !Task.isCancelled {
            let value: Value = await read()
            await withDiscardingTaskGroup { group in
                group.addTask { await work(value) }
                while !Task.isCancelled, await read() == value { try? await Task.sleep(for: period()) }
                group.cancelAll()
            }
        }
    }

    /// As often as the agent publishes its status.
    private static let tick: Duration = .milliseconds(250)
}

extension HostRole {
    fileprivate init(_ holder: LeaseHolderStatus) {
        if holder.isOpen {
            self.init(holder.activeUntil == nil ? .open : .active, in: holder.epoch)
        } else {
            self.init(holder.fencedSince == nil ? .changing : holder.isDeposed ? .standby : .fenced, in: holder.epoch)
        }
    }
}
