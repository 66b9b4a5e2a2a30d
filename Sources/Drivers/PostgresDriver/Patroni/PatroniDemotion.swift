import Domain
import Driver
import Host
import Ports
import PostgreSQL

/// The fence of a planned move: ends the leader's writes, waits until the other region has them, and then turns the
/// cluster into a standby cluster. Patroni 3.0 stops a demoted server without sending its last WAL, hence this order.
struct PatroniDemotion: DatabaseWork {
    let member: PatroniMember
    /// The connection string of this host's server.
    let place: String
    let context: StepContext

    func run() async throws {
        let files: ServerFiles = member.files(for: context)
        let isStandby: Bool = try await context.retrying(pace: .server) { () async throws(PortError) in
            try await changeableConfiguration().isStandbyCluster
        }
        if !isStandby { try await demote(files) }
        try await context.wait(.urgent) { () async throws(PortError) in hasStoppedWriting ? nil : "" }
        // A standby would pass these settings on, and could not be promoted with them.
        try await files.change { $0.unfenceClients() }
        try await context.retrying(pace: .server) { () async throws(PortError) in
            report(try await member.api.configuration())
        }
    }

    func isDone() async -> Bool? {
        await context.inspect {
            let configuration: PatroniConfiguration = try await member.api.configuration()
            guard configuration.isStandbyCluster, hasStoppedWriting else { return false }
            report(configuration)
            return true
        }
    }

    private func changeableConfiguration() async throws(PortError) -> PatroniConfiguration {
        let configuration: PatroniConfiguration = try await member.api.configuration()
        try configuration.requireChangeable(by: context)
        return configuration
    }

    private func demote(_ files: ServerFiles) async throws(PortError) {
        guard try !member.holdsLease(in: context.directories) else {
            throw PortError(.rejected, "this region is active: move the application with holdfast switchover")
        }
        try await requireLeading()
        // This also stops the clients that a gap in the lease's fence lets through.
        if try !files.settings.fencesClients { try await files.apply { $0.fenceClients() } }
        let others: [ConnectionString] = try member.sourceLogin().servers
        let own: ReplicationState.Primary = try await context.poll(.urgent) {
            () async throws(PortError) -> Polled<ReplicationState.Primary> in
            try finalState().map { .done($0) } ?? .pending("")
        }
        try await context.wait(.urgent) { () async throws(PortError) in
            await hasArrived(own, atAnyOf: others)
                ? nil : "waiting for the other region to receive the WAL up to \(own.end)"
        }
        try await context.retrying(pace: .server) { () async throws(PortError) in
            try await requireLeading()
            let configuration: PatroniConfiguration = try await changeableConfiguration()
            try member.requireInactive(in: context.directories)
            try await member.api.patch(
                configuration.demotion(to: member.definition.source, rewinds: true, at: own.end, by: context)
            )
        }
    }

    /// Only on its own host can the leader's writes be ended.
    private func requireLeading() async throws(PortError) {
        let leader: PatroniAPI.Member? = try await member.api.members().leader
        guard leader?.name != member.name else { return }
        throw PortError(
            .rejected,
            "\(member.name) is not Patroni's leader\(leader.map { ": run this on \($0.host)" } ?? "")"
        )
    }

    /// `nil` until the server has read its new settings.
    private func finalState() throws(PortError) -> ReplicationState.Primary? {
        let limit: Duration = PatroniMember.timeLimit
        do throws(PostgresFailure) {
            guard try ServerState.answer(to: SystemSettings.fencesClientsQuery, by: place, within: limit) == "t" else {
                return nil
            }
            // This flushes the commits that did not wait for the disk.
            _ = try ServerState(of: place, writes: true, within: limit)
            if case .primary(let primary) = try ReplicationState(of: place, within: limit) { return primary }
            throw PostgresFailure(.unfit, "it is no longer the primary")
        } catch {
            throw PortError(error, of: member.name)
        }
    }

    private func hasArrived(_ own: ReplicationState.Primary, atAnyOf others: [ConnectionString]) async -> Bool {
        await StandbyWatch(places: others.map(\.text), limit: PatroniMember.timeLimit)
            .outcomes { $0.timeline == own.timeline && $0.isReceiving && $0.hasReceived(own.end) }.contains(true)
    }

    private var hasStoppedWriting: Bool {
        do throws(PostgresFailure) {
            return try ReplicationState(of: place, within: PatroniMember.timeLimit).hasNothingOfItsOwn
        } catch {
            // 57P03: it is shutting down, or starting as a standby.
            return error.kind == .unreachable || error.kind == .refused(state: "57P03")
        }
    }

    private func report(_ configuration: PatroniConfiguration) {
        context.output("lsn", configuration.fencedAt)
        context.print("the cluster is a standby cluster, and takes no writes")
    }
}
