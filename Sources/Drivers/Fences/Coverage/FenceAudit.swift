import PostgresDriver
import AgentFile
import AgentState
import Domain
import Driver
import Host
import Logging
import Ports
import PostgreSQL

/// Keeps one fence complete inside the servers of this host, and reports what it cannot cover and any commit behind it.
package actor FenceAudit {
    /// The audit's results.
    package struct Findings: Hashable, Sendable {
        /// How clients can go on writing while the fence is closed, each with its fix.
        package var gaps: [String] = []
        /// Why coverage cannot be determined.
        package var blindSpots: [String] = []
        package var breach: FenceBreach?

        package init(gaps: [String] = [], blindSpots: [String] = []) {
            (self.gaps, self.blindSpots) = (gaps, blindSpots)
        }

        /// In one line; `nil` without gaps.
        package var summaryOfGaps: String? {
            gaps.first.map { gaps.count > 1 ? "\($0) (holdfast-agent --check lists \(gaps.count - 1) more)" : $0 }
        }
    }

    /// What the audit of a running agent needs to stop a split brain.
    package struct Guarding: Sendable {
        let leaseHolder: @Sendable (ApplicationID) -> LeaseHolderStatus?
        let log: Logger

        package init(log: Logger, leaseHolder: @escaping @Sendable (ApplicationID) -> LeaseHolderStatus?) {
            (self.leaseHolder, self.log) = (leaseHolder, log)
        }
    }

    private struct Server {
        let name: DatabaseName
        let probe: ActivityProbe
        /// Behind an nftables fence, one of these two is set.
        var managed: ServerFence?
        var unmanaged: UnmanagedServer?
        let splitBrain: SplitBrainGuard?
        /// The last findings, which remain in effect while the server does not respond.
        var gaps: [String] = []
        /// It has answered once, or was found down.
        var isSurveyed: Bool = false
        /// When to try again whether the agent can work inside an unmanaged server.
        var adoptionDue: Instant = .boot
    }

    private let fence: any Fence
    private var servers: [Server]
    private let guarding: Guarding?
    private let directories: AgentDirectories

    /// - Parameters:
    ///   - fence: the fence.
    ///   - definition: what it was made of.
    ///   - databases: all that agent.yaml defines.
    ///   - environment: variables that may contain connection strings.
    ///   - directories: the agent's.
    ///   - guarding: `nil` if nothing may be changed.
    package init(
        of fence: any Fence,
        _ definition: FenceDefinition,
        databases: [DatabaseName: DatabaseDefinition],
        environment: [String: String],
        directories: AgentDirectories,
        guarding: Guarding? = nil
    ) {
        self.fence = fence
        self.guarding = guarding
        self.directories = directories
        var servers: [Server] = []
        let application = fence.description.application
        for (name, database) in databases.sorted(by: { $0.key < $1.key }) {
            guard database.isBehind(definition, of: application, named: name, in: environment) else { continue }
            let probe = ActivityProbe { () throws(PostgresFailure) in
                do throws(PortError) { return try database.place.connectionString(of: name, in: environment) } catch {
                    throw PostgresFailure(.unusable, error.message)
                }
            }
            let splitBrain = guarding?.splitBrainGuard(
                for: database,
                named: name,
                behind: definition,
                in: environment,
                directories
            )
            var server = Server(name: name, probe: probe, splitBrain: splitBrain)
            if let layered = fence as? LayeredFence {
                server.managed = database.localServer.map {
                    ServerFence($0, named: name, asking: probe, following: layered.permission, in: directories) {
                        try? database.superuserLogin()
                    }
                }
                server.unmanaged =
                    server.managed == nil ? UnmanagedServer(named: name, behind: layered, asking: probe) : nil
            }
            servers.append(server)
        }
        (fence as? LayeredFence)?.permission.resume(for: application, in: directories)
        (fence as? LayeredFence)?.adopt(servers.compactMap(\.managed))
        self.servers = servers
    }

    /// Sets up, upgrades and completes the fence inside the managed servers. Not to be called again before it has returned.
    package func maintain() async {
        let (application, guarding): (ApplicationID, Guarding?) = (fence.description.application, guarding)
        for index in servers.indices {
            guard let managed = servers[index].managed else { continue }
            servers[index].gaps = await managed.maintain { guarding?.leaseHolder(application)?.fencedSince != nil }
        }
    }

    /// Fences a server without a `server` section like a managed one, if it runs on this host and admits its owner.
    /// One that an operator's triggers cover is left as it is.
    private func adopt(_ server: inout Server) async {
        let (application, now): (ApplicationID, Instant) = (fence.description.application, SystemTime().instant)
        guard let layered = fence as? LayeredFence, server.adoptionDue <= now else { return }
        server.adoptionDue = now + .seconds(5)
        let probe: ActivityProbe = server.probe
        guard let running = await DedicatedThread.run({ ServerDefinition(running: probe, for: application) }) else {
            return
        }
        let own = ServerFence(
            running,
            named: server.name,
            asking: probe,
            following: layered.permission,
            in: directories
        )
        if await !own.isAnchored {
            guard !server.gaps.isEmpty, await own.obstacles().isEmpty else { return }
        }
        (server.managed, server.unmanaged, server.gaps) = (own, nil, [])
        layered.adopt(servers.compactMap(\.managed) + [own])
    }

    /// What ``run()`` finds, and what would keep ``maintain()`` from its work. It changes nothing.
    package func obstacles() async -> [String] {
        var gaps: [String] = await run().gaps
        for managed in servers.compactMap(\.managed) { gaps += await managed.obstacles() }
        return gaps
    }

    /// Samples each server once. Not to be called again before it has returned.
    package func run() async -> Findings {
        var findings = Findings()
        for index in servers.indices {
            await servers[index].managed?.resume()
            if let activity = await review(servers[index]) {
                servers[index].isSurveyed = true
                if let gaps = await servers[index].unmanaged?.gaps(marks: activity.tableFences) {
                    var server: Server = servers[index]
                    server.gaps = gaps
                    await adopt(&server)
                    servers[index] = server
                }
            } else if !servers[index].isSurveyed, fence is LayeredFence {
                servers[index].isSurveyed = await isDown(servers[index].probe)
            }
            findings.gaps += servers[index].gaps
            let breaches = [findings.breach, await servers[index].splitBrain?.breach].compactMap(\.self)
            findings.breach = breaches.max { $0.at < $1.at }
        }
        if servers.allSatisfy(\.isSurveyed), let layered = fence as? LayeredFence {
            layered.knowsTables.store(true, ordering: .releasing)
        }
        findings.gaps += await (fence as? PostgresFence)?.uncoveredWrites() ?? []
        return findings
    }

    private func isDown(_ probe: ActivityProbe) async -> Bool {
        await DedicatedThread.run { () -> Bool in
            do throws(PostgresFailure) { _ = try probe.sample(within: Self.timeout) } catch {
                return error.kind == .unreachable
            }
            return false
        }
    }

    private func review(_ server: Server) async -> ServerActivity? {
        let probe: ActivityProbe = server.probe
        let sample: @Sendable () async -> ServerActivity? = {
            await DedicatedThread.run { () -> ServerActivity? in try? probe.sample(within: Self.timeout) }
        }
        let sampled = if let splitBrain = server.splitBrain { await splitBrain.review(sample) } else { await sample() }
        if let sampled, let layered = fence as? LayeredFence {
            let marked: [String] = sampled.tableFences.filter { $0.value == fence.description.application }.keys
                .sorted()
            layered.adopt(marked, of: server.name, by: probe)
        }
        return sampled
    }

    private static let timeout = Duration.seconds(5)
}

extension FenceAudit.Guarding {
    fileprivate func splitBrainGuard(
        for database: DatabaseDefinition,
        named name: DatabaseName,
        behind fence: FenceDefinition,
        in environment: [String: String],
        _ directories: AgentDirectories
    ) -> SplitBrainGuard? {
        let context = StepContext(directories: directories) { [log] in
            log.warning("guarding against split brain", metadata: ["database": "\(name)", "news": "\($0)"])
        }
        let operation = try? ServerOperation(
            on: ConfiguredDatabase(database, named: name, environment: environment),
            context: context
        )
        guard let operation, let application = database.server?.application else { return nil }
        return SplitBrainGuard(operation) { [leaseHolder] in
            guard let holder = leaseHolder(application), holder.epoch > 0 else { return .undecided }
            guard let since = holder.fencedSince else {
                return holder.leaseEnd == nil && !holder.failsOpen ? .undecided : .holdsLease
            }
            // Another agent of the region may keep a fence inside the database open.
            return fence.kind == .postgres && !holder.isDeposed
                ? .undecided : .fenced(since: since, isDeposed: holder.isDeposed)
        }
    }
}

extension DatabaseDefinition {
    /// Whether it is a server of this host that the application's fence is meant to guard.
    package func isBehind(
        _ fence: FenceDefinition,
        of application: ApplicationID,
        named name: DatabaseName,
        in environment: [String: String]
    ) -> Bool {
        if let owner = self.application { return owner == application }
        guard fence.kind == .nftables, !isManaged, let connection = connection(named: name, in: environment) else {
            return false
        }
        let isHere = connection.isLocal || connection.host.map(HostAddresses.all.contains) == true
        return isHere && fence.ports?.contains(connection.port) == true
    }

    /// Whether a promotion on this host works while the fence's ports are closed.
    package func isPromoted(behind fence: FenceDefinition, named name: DatabaseName, in environment: [String: String])
        -> Bool
    {
        guard fence.kind == .nftables, application != nil, let connection = connection(named: name, in: environment)
        else {
            return false
        }
        return connection.usesSocket || fence.localPorts?.contains(connection.port) == true
    }

    /// `nil` if it cannot be read.
    package func connection(named name: DatabaseName, in environment: [String: String]) -> ConnectionString? {
        (try? place.connectionString(of: name, in: environment)).flatMap { try? ConnectionString($0) }
    }
}
