import AgentState
import Domain
import Driver
import Host
import Ports
import PostgreSQL

/// Makes a cluster follow the other region's, once what only it has is saved. On a replica, it repairs that replica.
///
/// Patroni rewinds without keeping anything, so it is told to only afterwards. The step can be interrupted and run again.
struct PatroniRejoin: DatabaseWork {
    let member: PatroniMember
    /// The connection string of this host's server.
    let place: String
    let context: StepContext
    /// The ``RejoinRefusal/answer`` of an earlier refusal.
    let answer: String?

    private var files: ServerFiles { member.files(for: context) }

    func run() async throws {
        let lock: FileLock = try await files.lock()
        do { try await rejoin() } catch {
            await files.unlock(lock)
            throw error
        }
        await files.unlock(lock)
    }

    func isDone() async -> Bool? {
        await context.inspect {
            let configuration: PatroniConfiguration = try await member.api.configuration()
            guard configuration.isStandbyCluster, configuration.phase != .demoted else { return false }
            let source = try ReplicationSource.newest(of: try member.sourceLogin(), within: ServerOperation.timeLimit)
            return try await stragglers(among: try await member.api.members().awaited(by: member), behind: source)
                .isEmpty
        }
    }

    private func rejoin() async throws {
        try await files.removeRemains()
        let (configuration, members): (PatroniConfiguration, [PatroniAPI.Member]) = try await context.poll(.server) {
            () async throws(PortError) -> Polled<(PatroniConfiguration, [PatroniAPI.Member])> in
            let (configuration, members) = (try await member.api.configuration(), try await member.api.members())
            try configuration.requireChangeable(by: context)
            return members.leader == nil
                ? .pending("waiting for Patroni to elect a leader") : .done((configuration, members))
        }
        var convergence = PatroniConvergence(member: member, files: files, context: context)
        if configuration.isStandbyCluster, configuration.phase == .demoted {
            try await convergence.run()
        } else if let leader = members.leader, leader.name != member.name {
            try await repairReplica(of: leader, among: members, configuration)
        } else {
            convergence.isOldDataSaved = try await demote(members, configuration)
            try await convergence.run()
        }
        try await exportKeptRows()
    }

    // MARK: On the leader

    /// - Returns: whether it has compared and saved the data, which one that follows already does not need.
    private func demote(_ members: [PatroniAPI.Member], _ configuration: PatroniConfiguration) async throws -> Bool {
        let own: [PatroniAPI.Member] = members.filter(\.isLeader)
        if !configuration.isStandbyCluster { try member.requireInactive(in: context.directories) }
        let source: ReplicationSource = try await member.waitForSource(in: context)
        if configuration.isStandbyCluster, try await stragglers(among: own, behind: source).isEmpty { return false }
        let divergence = try await PatroniDivergence(of: member, at: place, beside: source, files)
        if !configuration.isStandbyCluster { try await requireReplicas(among: members) }
        try await divergence.save(confirmedBy: answer)
        var rewinds: Bool = divergence.isRewindable
        if rewinds, !divergence.isAncestor, divergence.timeline <= source.timeline {
            rewinds =
                configuration.isStandbyCluster ? false : try await overtake(source.timeline, from: divergence.timeline)
        }
        context.print(
            rewinds ? "asking Patroni to rewind the cluster" : "the cluster cannot be rewound, and will be copied"
        )
        try await context.retrying(pace: .server) { () async throws(PortError) in
            let current: PatroniConfiguration = try await member.api.configuration()
            try current.requireChangeable(by: context)
            let hasSlot: Bool = try slots(of: source).contains { $0.name == member.definition.source.slot }
            try member.requireInactive(in: context.directories)
            try await member.api.patch(
                current.demotion(to: member.definition.source, hasSlot: hasSlot, rewinds: rewinds, by: context)
            )
        }
        // Until its next cycle, Patroni may answer from its cache.
        try await context.wait(.server, within: .seconds(120)) { () async throws(PortError) in
            try await member.api.configuration().phase == .demoted
                ? nil : "waiting for Patroni to read its new configuration"
        }
        // Patroni compares a standby with its source when it starts that.
        if configuration.isStandbyCluster, rewinds { try await ServerProcesses(data: files.data).end() }
        return true
    }

    /// A former leader that has not followed its successor has transactions that are not saved here.
    private func requireReplicas(among members: [PatroniAPI.Member]) async throws(PortError) {
        let replicas: [PatroniAPI.Member] = members.awaited(by: member).filter { !$0.isLeader }
        guard let lost = try await stragglers(among: replicas, behind: try ownPrimary(), within: .seconds(45)).first
        else { return }
        throw PortError(
            .rejected,
            "\(lost.name) does not follow its leader, and may have transactions of its own: run this on \(lost.host) first"
        )
    }

    /// Patroni and `pg_rewind` take a timeline for the source's if that has had its number. So the leader is promoted
    /// again, behind its closed fence, until its number is the higher one.
    ///
    /// - Returns: `false` if that would take too long, or put timelines into an archive that the source may share.
    private func overtake(_ other: Int, from timeline: Int) async throws(PortError) -> Bool {
        guard other - timeline < Self.maxPromotions,
            case .primary(let own)? = try? ReplicationState(of: place, within: PatroniMember.timeLimit),
            [.off, .noCommand].contains(own.archive.state)
        else { return false }
        for current in timeline...other {
            context.print("both regions have had a timeline \(current): beginning another one here")
            try member.requireInactive(in: context.directories)
            try await files.programs.run(["touch", files.signal])
            try await ServerProcesses(data: files.data).end()
            let hasBegun: Void? = try? await context.wait(.steady, within: .seconds(120)) {
                () async throws(PortError) in
                await member.api.wake()
                return (try? ownPrimary().timeline) ?? 0 > current ? nil : ""
            }
            if hasBegun == nil { return false }
        }
        // Otherwise they would be copied.
        _ = try await stragglers(
            among: try await member.api.members().filter { !$0.isLeader },
            behind: try ownPrimary()
        )
        return true
    }

    private func slots(of source: ReplicationSource) throws(PortError) -> [ReplicationState.Slot] {
        do throws(PostgresFailure) {
            return try ReplicationState(of: source.place.text, within: PatroniMember.timeLimit).slots
        } catch {
            throw PortError(error, of: source.address)
        }
    }

    private func ownPrimary() throws(PortError) -> ReplicationSource {
        do throws(PostgresFailure) {
            return try ReplicationSource(at: try ConnectionString(place), within: PatroniMember.timeLimit)
        } catch {
            throw PortError(error, of: member.name)
        }
    }

    // MARK: On a replica

    private func repairReplica(
        of leader: PatroniAPI.Member,
        among members: [PatroniAPI.Member],
        _ configuration: PatroniConfiguration
    ) async throws {
        let onLeader = PortError(
            .rejected,
            "\(member.name) is only a replica: to rejoin the cluster, run this on \(leader.host)"
        )
        let primary: ReplicationSource =
            configuration.isStandbyCluster
            ? try await member.waitForSource(in: context)
            : try member.primary(at: try member.login(to: leader), named: leader.name)
        let own: [PatroniAPI.Member] = members.filter { $0.name == member.name }
        let behind: [PatroniAPI.Member] = try await stragglers(
            among: own + (configuration.isStandbyCluster ? [leader] : []),
            behind: primary
        )
        if behind.contains(leader) { throw onLeader }
        if !behind.isEmpty {
            try await PatroniDivergence(of: member, at: place, beside: primary, files).save(confirmedBy: answer)
            try await context.retrying(pace: .steady) { () async throws(PortError) in
                try await member.api.reinitialize()
            }
            context.print("asked Patroni to copy \(member.name) from its leader")
            _ = try await stragglers(among: own, behind: primary, within: CommandLimits.day)
        }
        context.print("\(member.name) follows its leader")
        guard !configuration.isStandbyCluster, try !member.holdsLease(in: context.directories) else { return }
        try await exportKeptRows()
        throw onLeader
    }

    // MARK: Both

    /// The members that replay nothing of that primary within the limit.
    private func stragglers(
        among members: [PatroniAPI.Member],
        behind primary: ReplicationSource,
        within limit: Duration = .seconds(15)
    ) async throws(PortError) -> [PatroniAPI.Member] {
        var probe = FollowerProbe(asking: member.api)
        return try await context.poll(.server) { () async throws(PortError) -> Polled<[PatroniAPI.Member]> in
            let behind: [PatroniAPI.Member] = try await probe.sample(members, behind: primary.place)
            return behind.allSatisfy { probe.isStuck($0.name, for: limit) } ? .done(behind) : .pending("")
        }
    }

    /// Nothing has to wait for this.
    private func exportKeptRows() async throws(PortError) {
        if context.origin == nil || answer != nil { try await files.exportKeptRows() }
    }

    private static let maxPromotions: Int = 3
}

extension PatroniMember {
    /// Rule S1: the cluster that may write under the lease is not replaced.
    func requireInactive(in directories: AgentDirectories) throws(PortError) {
        guard try holdsLease(in: directories) else { return }
        throw PortError(.rejected, "this host holds the write lease: the other region follows this one")
    }

    /// The other region's primary, which may be about to be promoted.
    func waitForSource(in context: StepContext) async throws(PortError) -> ReplicationSource {
        try await context.retrying(pace: .server) { () async throws(PortError) in try source() }
    }

    func source() throws(PortError) -> ReplicationSource {
        let login: ConnectionString = try sourceLogin()
        do throws(PostgresFailure) {
            return try ReplicationSource.newest(of: login, within: Self.timeLimit * login.servers.count)
        } catch {
            throw PortError(error, of: "waiting for the other region's primary")
        }
    }
}

extension [PatroniAPI.Member] {
    /// Without other members that never lead: their replay may be delayed on purpose.
    func awaited(by own: PatroniMember) -> [PatroniAPI.Member] {
        filter { $0.mayLead || $0.isLeader || $0.name == own.name }
    }
}
