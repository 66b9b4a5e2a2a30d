import AgentFile
import Domain
import Driver
import HTTP
import Host
import Ports
import PostgreSQL
import Synchronization

/// Keeps Holdfast from costing the active region's cluster its writes (safety contract, 3.21).
///
/// Patroni keeps a leader whose agent has died, although its fence has closed: a replica with a lease takes over from it.
/// And the slot for a lost region must not fill the leader's disk.
package final class PatroniSupervisor: DatabaseSupervisor {
    private struct State {
        var dueAt: Instant = .boot
        var cluster: (member: PatroniMember, members: [PatroniAPI.Member], dueAt: Instant)?
        var leader: (name: String, probe: ActivityProbe)?
        var unwatchedSince: Instant?
    }

    package let name: DatabaseName
    package let application: ApplicationID
    private let definition: PatroniDefinition
    private let database: ConfiguredDatabase
    private let web = WebClient()
    private let clock = SystemTime()
    private let state: Mutex<State> = Mutex(State())

    /// `nil` unless Patroni runs its server, under an application's lease.
    package init?(_ database: ConfiguredDatabase) {
        guard let definition = database.definition.patroni, let application = definition.application else { return nil }
        (name, self.application, self.definition, self.database) = (database.name, application, definition, database)
    }

    package var isDue: Bool { state.withLock { $0.dueAt <= clock.instant } }

    package func annotate(_ observation: Observation, of _: AssignedCheck) -> Observation { observation }

    package func examine(mayRestart: @Sendable () -> Bool, report: @Sendable (String) -> Void) async {
        guard state.withLock({ exchange(&$0.dueAt, with: .never) != .never }) else { return }
        var pause: Duration = .seconds(1)
        defer { state.withLock { $0.dueAt = clock.instant + pause } }
        guard mayRestart() else { return state.withLock { ($0.leader, $0.unwatchedSince) = (nil, nil) } }
        do throws(PortError) {
            guard let (member, leader) = try await leaderToWatch(report),
                let reason = try await fault(of: leader, member),
                mayRestart(), !(try await member.api.status().isPaused)
            else { return }
            report("the fence of Patroni's leader \(leader.name) \(reason), so \(member.name) asks to take over")
            state.withLock { ($0.cluster, $0.unwatchedSince) = (nil, nil) }
            do throws(PortError) { try await member.api.switchOver(from: leader, to: member.name) } catch {
                report("Patroni has not switched over: \(error.message)")
                throw error
            }
        } catch {
            pause = .seconds(5)
        }
    }

    /// `nil` if this member leads, or may not.
    private func leaderToWatch(_ report: (String) -> Void) async throws(PortError) -> (
        PatroniMember, PatroniAPI.Member
    )? {
        if state.withLock({ $0.cluster?.dueAt ?? .boot <= clock.instant }) {
            let member: PatroniMember = try await DedicatedThread.run { [definition, web] () throws(PortError) in
                try PatroniMember(definition, over: web)
            }
            // While Patroni's store is down, nothing can be switched, and its threads must stay free.
            let members: [PatroniAPI.Member] = (try? await member.api.members()) ?? []
            state.withLock { $0.cluster = (member, members, clock.instant + .seconds(members.isEmpty ? 15 : 5)) }
            if members.leader?.name == member.name { try await limitSlot(of: member, report) }
        }
        guard let (member, members, _) = state.withLock({ $0.cluster }), let leader = members.leader,
            members.contains(where: { $0.name == member.name && $0.mayLead && !$0.isLeader })
        else { return nil }
        return (member, leader)
    }

    /// The leader's own server shows whether an agent renews its permission.
    private func fault(of leader: PatroniAPI.Member, _ member: PatroniMember) async throws(PortError) -> String? {
        let login: String = try member.login(to: leader).text
        let probe: ActivityProbe = state.withLock { state in
            if let known = state.leader, known.name == leader.name { return known.probe }
            let probe = ActivityProbe { login }
            (state.leader, state.unwatchedSince) = ((leader.name, probe), nil)
            return probe
        }
        let sign: ActivityProbe.LeaseSign? = await DedicatedThread.run {
            try? probe.leaseSign(within: PatroniMember.timeLimit)
        }
        let since: Instant = state.withLock { state in
            if sign == nil { state.leader = nil }
            state.unwatchedSince = sign == nil || sign == .open ? nil : state.unwatchedSince ?? clock.instant
            return state.unwatchedSince ?? clock.instant
        }
        // After a move or a lapse of all leases, the leader's fence opens a moment later than this one.
        if sign == .ended { return clock.instant - since >= .milliseconds(1900) ? "has closed" : nil }
        guard clock.instant - since >= Self.maxUnwatched else { return nil }
        // If no agent can start a watchdog, the members must not take turns.
        let place: String = try database.place()
        let isWatched: Bool? = await DedicatedThread.run {
            try? ActivityProbe { place }.survey(within: PatroniMember.timeLimit).hasWatchdog
        }
        return isWatched == true ? "has no agent" : nil
    }

    /// Gives up the WAL that is kept for the other region once it takes more space than is left. That region is then copied.
    private func limitSlot(of member: PatroniMember, _ report: (String) -> Void) async throws(PortError) {
        let place: String = try database.place()
        let own: ReplicationState? = await DedicatedThread.run {
            try? ReplicationState(of: place, within: PatroniMember.timeLimit)
        }
        guard let slot = own?.slots.first(where: { $0.name == definition.source.slot && !$0.isActive }),
            let free = DiskSpace(at: "\(member.settings.data)/pg_wal")?.free, slot.retainedBytes > max(free, 64 << 20)
        else { return }
        report("the slot \(slot.name) keeps more WAL than the disk has room left: advancing it")
        try await member.administer(
            "SELECT pg_replication_slot_advance(\(slot.name.sqlLiteral), pg_current_wal_lsn()); CHECKPOINT"
        )
    }

    /// An agent that has failed to start its watchdog tries again within 10 s.
    private static let maxUnwatched: Duration = .seconds(12)
}
