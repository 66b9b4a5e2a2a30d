import Domain
import Driver
import Ports
import PostgreSQL
import PostgresDriver

/// `postgres.promote`: has the operator promote the Cluster, and waits for its restart and a test write.
///
/// All of its state is on the Cluster, so any agent can repeat or resume it. A planned move never falls back to a
/// failover: only the data-loss gate may accept a loss.
struct ClusterPromotion: DatabaseWork {
    let client: ClusterClient
    let context: StepContext
    let token: DemotionToken?
    /// Where its source's WAL ends, in a planned move without a token.
    let end: LogPosition?
    /// Overrides the host of the connection string as the output.
    let address: String?

    /// How long the restart may take to begin. A primary that works must not hold up a recovery for longer.
    private static let restartGrace: Duration = .seconds(30)

    func run() async throws(PortError) {
        let cluster: ClusterObject = try await context.retrying(pace: .server) { () async throws(PortError) in
            try await client.change(patch)
        }
        try await context.retrying(pace: .server, requireWrites)
        // A pool that later steps would start now would hold up that restart, during which new connections are refused.
        let deadline: ContinuousClock.Instant = .now + (cluster.isSupervised ? .zero : Self.restartGrace)
        let isPending: Bool = try await context.retrying(pace: .server) { () async throws(PortError) -> Bool in
            let isPending: Bool = try await client.needsRestart()
            if isPending, .now < deadline { throw .waiting(for: "the operator to restart it as a primary") }
            try await requireWrites()
            return isPending
        }
        if isPending { context.print("its restart is still to come, so writes will pause once more") }
        report()
    }

    func isDone() async -> Bool? {
        await context.inspect {
            let cluster: ClusterObject = try await client.read()
            let isRequested: Bool = context.origin == nil ? cluster.isDeclaredPrimary : hasRequested(cluster)
            guard isRequested, try await client.acceptsTestWrite() else { return false }
            report()
            return true
        }
    }

    private func hasRequested(_ cluster: ClusterObject) -> Bool { cluster.hasRequest(for: .promotion, by: client.mark) }

    private func patch(_ cluster: ClusterObject) async throws(PortError) -> JSON? {
        // With another token it goes on: a failover must not wait for the WAL of a region that was lost during a move.
        if hasRequested(cluster), cluster.promotionToken == token?.text { return nil }
        guard !cluster.isBeingDemoted else {
            throw .waiting(for: "the operator to finish its demotion\(cluster.phase)")
        }
        let standby: ReplicationState.Standby? = try await client.standby()
        if let standby {
            try requireLastWrite(on: standby, of: cluster)
        } else if hasRequested(cluster) || context.origin == nil && cluster.isDeclaredPrimary {
            return nil
        } else if context.origin?.isRollback != true {
            try refuseOldPrimary(cluster)
        }
        return cluster.patch(for: .promotion, by: client.mark, token: token?.text, timeline: standby?.timeline)
    }

    /// Waiting before the patch means that an abort leaves no promotion behind.
    private func requireLastWrite(on standby: ReplicationState.Standby, of cluster: ClusterObject) throws(PortError) {
        if let mismatch = token?.mismatch(with: standby) {
            throw PortError(.rejected, "\(mismatch); use the token of the step that fences its source in this move")
        }
        // WAL that may have to come from an archive is left to the operator, as in its documented procedure.
        if let token, cluster.readsArchive, standby.received.map({ $0 < token.end }) ?? true { return }
        guard let end = token?.end ?? end, standby.replayed.map({ $0 < end }) ?? true else { return }
        throw .waiting(for: "the rest of the source's WAL, up to \(end)\(standby.blocker.map { ": \($0)" } ?? "")")
    }

    private func refuseOldPrimary(_ cluster: ClusterObject) throws(PortError) {
        guard cluster.isDeclaredPrimary else {
            throw .waiting(for: "a standby: \(client.resource) is declared a replica, but dsn_file leads to a primary")
        }
        // It was promoted manually, with this move's token.
        if let token, cluster.promotionToken == token.text { return }
        throw PortError(
            .rejected,
            "\(client.resource) was a primary before this move, so it may lack the writes of \(cluster.source): "
                + "rejoin it first, or skip this step if you have promoted it yourself"
        )
    }

    /// PostgreSQL is asked first, so that the step can end without the API server.
    private func requireWrites() async throws(PortError) {
        if try await client.acceptsTestWrite() { return }
        let cluster: ClusterObject = try await client.read()
        guard cluster.isDeclaredPrimary else { throw .reverted(client.resource) }
        guard let standby = try await client.standby() else {
            throw .waiting(for: "a test write: it is promoted, but default_transaction_read_only may be on")
        }
        if let token, let replayed = standby.replayed, replayed < token.end {
            throw .waiting(for: "the last \(replayed.gap(to: token.end)) bytes of WAL from \(cluster.source)")
        }
        throw .waiting(for: "the operator to promote it\(cluster.suspension.map { ": \($0)" } ?? cluster.phase)")
    }

    private func report() {
        context.output("address", address ?? (try? ConnectionString(client.place))?.servers.first?.host)
        context.print("\(client.resource) takes writes")
    }
}
