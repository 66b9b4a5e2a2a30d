import AgentFile
import ConfigurationFile
import Domain
import FileDriver
import Logging
import Ports
import ServiceDriver
import Synchronization
import TLS

/// Keeps a running agent's directories and jobs in step with its role (safety contract, 3.10). Their failures are
/// logged and retried: none ends the agent, which holds the leases.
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
        await Self.follow(resources, every: .seconds(2)) { [self] resources in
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
                for jobs in resources.jobs { group.addTask { await self.manage(jobs, after: resources.replicas) } }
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

    /// Only knowledge of another active region stops jobs. A lost lease does not.
    private func manage(_ jobs: Jobs, after replicas: [Replica]) async {
        let application: ApplicationID = jobs.application
        await Self.follow({ self.leaseHolder(application).map(HostRole.init) }) { [self] role in
            guard let role else { return }
            await retry("jobs.\(application)") {
                switch role.phase {
                case .fenced, .changing: return
                case .standby:
                    try await jobs.stop { unit in
                        self.logger.warning("job exceeded jobs_stop_timeout, killing it", metadata: ["unit": "\(unit)"])
                    }
                    running.withLock { _ = $0.remove(application) }
                    logger.info("jobs are stopped", metadata: ["application": "\(application)"])
                case .open, .active:
                    for replica in replicas where replica.definition.application == application && role.phase == .open {
                        while try await !replica.isPromoted(in: role.epoch) { try await Task.sleep(for: Self.tick) }
                    }
                    running.withLock { _ = $0.insert(application) }
                    try await jobs.start()
                    logger.info("jobs may run", metadata: ["application": "\(application)"])
                }
            }
        }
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
        every period: Duration = tick,
        _ work: @escaping @Sendable (Value) async -> Void
    ) async {
        while !Task.isCancelled {
            let value: Value = await read()
            await withDiscardingTaskGroup { group in
                group.addTask { await work(value) }
                while !Task.isCancelled, await read() == value { try? await Task.sleep(for: period) }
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
