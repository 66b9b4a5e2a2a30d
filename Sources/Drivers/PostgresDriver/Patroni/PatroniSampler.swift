import AgentFile
import Domain
import Driver
import HTTP
import Host
import Ports
import PostgreSQL
import Synchronization

/// Watches this host's Patroni for a running agent: its part in the cluster, and what would keep it from changing roles.
///
/// Requests that reach Patroni's store run in the background, one at a time. Load balancers share its few threads.
final class PatroniSampler: Sendable {
    private struct State {
        var status: (value: PatroniAPI.Status, at: Instant)?
        /// Why the latest request for that has failed.
        var failure: String?
        var name: String?
        /// Since when Patroni has had no leader, in every answer.
        var leaderlessSince: Instant?
        /// Whether this member's server replays its WAL meanwhile.
        var isRecovering: Bool = false
        var configuration: PatroniConfiguration?
        var members: [PatroniAPI.Member] = []
        var clusterDueAt: Instant = .boot
        var refusals: [String] = []
        var loginsDueAt: Instant = .boot
        var isStandingBy: Bool = true
    }

    private let definition: PatroniDefinition
    private let web: WebClient
    private let clock = SystemTime()
    private let state: Mutex<State> = Mutex(State())

    init(_ definition: PatroniDefinition, over web: WebClient) { (self.definition, self.web) = (definition, web) }

    /// Call it every few seconds.
    func sample() async {
        do throws(PortError) {
            let member: PatroniMember = try await load()
            let status: PatroniAPI.Status = try await member.api.status()
            let isRecovering: Bool =
                !status.isLocked
                && (status.state == "starting" || member.files(for: StepContext { _ in }).isBeingRepaired)
            let isDue: Bool = state.withLock { state in
                (state.status, state.failure, state.name) = ((status, clock.instant), nil, member.name)
                state.leaderlessSince =
                    status.isLocked || status.isPaused ? nil : state.leaderlessSince ?? clock.instant
                state.isRecovering = isRecovering
                guard state.clusterDueAt <= clock.instant else { return false }
                state.clusterDueAt = .never
                return true
            }
            if isDue { Task { await sampleCluster(of: member) } }
        } catch {
            state.withLock { ($0.failure, $0.leaderlessSince) = (error.message, nil) }
        }
    }

    /// A standalone run has no other sample.
    func sampleOnce() async { if state.withLock({ $0.status == nil && $0.failure == nil }) { await sample() } }

    private func load() async throws(PortError) -> PatroniMember {
        try await DedicatedThread.run { [definition, web] () throws(PortError) in
            try PatroniMember(definition, over: web)
        }
    }

    private func sampleCluster(of member: PatroniMember) async {
        let configuration: PatroniConfiguration? = try? await member.api.configuration()
        let members: [PatroniAPI.Member]? = configuration == nil ? nil : try? await member.api.members()
        state.withLock { state in
            (state.configuration, state.members) = (configuration ?? state.configuration, members ?? state.members)
            state.clusterDueAt = clock.instant + .seconds(members == nil ? 10 : 5)
        }
    }

    /// Tries Patroni's logins at the members of both regions. After a move, they are needed in the other direction.
    func tryLogins() async {
        guard state.withLock({ $0.loginsDueAt <= clock.instant }), let member = try? await load() else { return }
        let peers: [PatroniAPI.Member] = state.withLock { $0.members }.filter { $0.name != member.name }
        let refusals: [String] = await DedicatedThread.run { member.refusedLogins(at: peers) }
        state.withLock {
            ($0.refusals, $0.loginsDueAt) = (refusals, clock.instant + .seconds(refusals.isEmpty ? 60 : 5))
        }
    }

    // MARK: Results

    /// See ``DatabaseDriver/isStandingBy``.
    var isStandingBy: Bool {
        get { state.withLock { $0.isStandingBy } }
        set { state.withLock { $0.isStandingBy = newValue } }
    }

    /// Whether the cluster has been without a leader for longer than an election takes, and no member is on its way.
    var hasFailedToElect: Bool {
        state.withLock { state in
            guard let since = state.leaderlessSince, let sampled = state.status?.at, !state.isRecovering,
                !state.members.contains(where: { $0.mayLead && $0.isStarting })
            else { return false }
            return sampled - since > (state.configuration ?? PatroniConfiguration([:])).electionTime
        }
    }

    /// One late answer must not end the wait for an election.
    private func current(in state: State) -> PatroniAPI.Status? {
        state.status.flatMap { state.failure == nil || clock.instant - $0.at < .seconds(8) ? $0.value : nil }
    }

    private func reachesStore(_ status: PatroniAPI.Status, _ configuration: PatroniConfiguration) -> Bool {
        status.storeSeenAt.map { clock.wall - $0 < configuration.ttl } ?? true
    }

    /// `isUp` is whether the agent's own probe has reached the server.
    func member(isUp: Bool) -> DatabaseMember {
        state.withLock { state in
            var member = DatabaseMember(name: state.name, role: .ineligible, isUp: isUp)
            guard let status = current(in: state) else { return member }
            let configuration: PatroniConfiguration = state.configuration ?? PatroniConfiguration([:])
            let own: PatroniAPI.Member? = state.members.first { $0.name == state.name }
            let mayAct: Bool = !status.isPaused && reachesStore(status, configuration)
            member.peers = state.members.filter { $0.mayLead && $0 != own }.map(\.name).sorted()
            // A crashed leader keeps its lock while Patroni restarts it as a replica.
            if status.isLeader || !isUp && status.isLocked && own?.isLeader == true {
                member.role = .leader
                member.repairTime =
                    mayAct ? configuration.electionTime + (isUp ? .zero : configuration.startTimeout) : nil
            } else if mayAct, isUp, own?.mayLead != false,
                // A synchronous replica loses that mark when its leader stops, and is elected all the same.
                !configuration.isSynchronous || configuration.isStandbyCluster || own?.isSynchronous == true
                    || !state.members.contains(where: \.isSynchronous)
            {
                (member.role, member.repairTime) = (.candidate, configuration.electionTime)
            }
            return member
        }
    }

    /// Each evidence continues "database NAME in REGION".
    func findings(about database: DatabaseName) -> [RecoveryFinding] {
        func finding(_ subject: String, _ evidence: String, remedy: String) -> RecoveryFinding {
            RecoveryFinding(.serverMisconfigured, "\(database).\(subject)", evidence, remedy: remedy)
        }
        return state.withLock { state in
            guard let status = current(in: state) else {
                let reason: String = state.failure ?? "it has not been asked yet"
                return [finding("patroni", "cannot change its role: \(reason)", remedy: "check Patroni on that host")]
            }
            var found: [RecoveryFinding] = state.refusals.prefix(1).map {
                finding(
                    "pg_hba",
                    "could not follow \($0)",
                    remedy: "admit Patroni's logins from all members of both regions"
                )
            }
            if status.state == "unknown" {
                let remedy: String = "list its port under local_ports in the fence of agent.yaml, and restart the agent"
                found.append(finding("patroni", "has a server that Patroni cannot query", remedy: remedy))
            }
            if status.isPaused {
                found.append(
                    finding("pause", "cannot change its role while Patroni is paused", remedy: "run patronictl resume")
                )
            }
            guard let configuration = state.configuration else { return found }
            if configuration.isStandbyCluster, configuration.isStrict, state.members.contains(where: \.isLeader),
                !state.members.contains(where: { !$0.isLeader && $0.isRunning })
            {
                let evidence: String =
                    "would commit nothing once promoted: it has synchronous_mode_strict, and no replica"
                found.append(finding("synchronous_mode_strict", evidence, remedy: "start a replica there"))
            }
            if !reachesStore(status, configuration) {
                let evidence: String = "cannot change its role, because Patroni does not reach its store"
                found.append(finding("dcs", evidence, remedy: "repair Patroni's etcd, Consul or ZooKeeper"))
            }
            return found
        }
    }
}

extension PatroniMember {
    /// It blocks. A server that does not answer refuses nothing.
    func refusedLogins(at peers: [PatroniAPI.Member]) -> [String] {
        let places: [(host: String, port: UInt16)] =
            definition.source.hosts.map { ($0, definition.source.serverPort) } + peers.map { ($0.host, $0.port) }
        return places.compactMap { host, port in
            guard let rewind = try? settings.login(.rewind, at: host, port: port),
                let replication = try? settings.login(.replication, at: host, port: port)
            else { return nil }
            do throws(PostgresFailure) {
                try ReplicationSource.logIn(at: replication, within: Self.timeLimit)
                let denied: [String] = try ReplicationSource.deniedFunctions(at: rewind, within: Self.timeLimit)
                return denied.first.map { "\(host), where \(rewind.user ?? "") may not execute \($0)" }
            } catch {
                return error.isTransient ? nil : "\(host): \(error.message)"
            }
        }
    }
}
