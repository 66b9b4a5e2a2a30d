import AWS
import Domain
import Driver
import Host
import PostgreSQL
import PostgresDriver

/// The check `postgres.replication` on Aurora. Positions and lag come from SQL. The RDS API is polled apart from the
/// check, so that a slow control plane cannot hide them. Only the first check waits for it, briefly: a standalone
/// `holdfast ready` takes no second sample.
actor AuroraReplication {
    private let client: AuroraClient
    /// This cluster, as the API last described it.
    private var own: GlobalCluster.Member?
    private var preflight: AuroraPreflight?
    /// `nil` before the first check: without one in the plan, nothing is polled.
    private var nextPoll: ContinuousClock.Instant?

    init(_ client: AuroraClient) { self.client = client }

    func poll() async {
        guard let due = nextPoll, due <= .now else { return }
        nextPoll = .now + Self.pollInterval
        await refresh(asking: client)
    }

    private func refresh(asking client: AuroraClient) async {
        guard let topology = try? await client.topology() else { return }
        own = topology.own
        if let newer = try? await AuroraPreflight(of: topology, asking: client, after: preflight) { preflight = newer }
    }

    func observe(_ endpoint: AuroraEndpoint, for check: AssignedCheck) async -> Observation {
        let start: ContinuousClock.Instant = .now
        let isFirst: Bool = nextPoll == nil
        nextPoll = nextPoll ?? start
        let role: AuroraEndpoint.Role
        do throws(PostgresFailure) { role = try await endpoint.role(within: check.timeout) } catch {
            // A secondary's readers may restart when the primary is lost. Its volume still has what was last reported.
            return .notRun(((preflight?.blockers ?? []) + [error.message]).joined(separator: "; "))
        }
        var seen = Observation(outcome: .passed, summary: role.summary, took: .now - start)
        if isFirst {
            let deadline: Instant = SystemTime().instant + min((check.timeout - seen.took) / 2, RDSWatch.maxAudit)
            await refresh(asking: AuroraClient(definition: client.definition, web: client.web, deadline: deadline))
        }
        // Aurora has no timelines: the positions of all regions are comparable.
        seen.figures[ReplicationFigure.timeline.rawValue] = 1
        // A smaller standby may be intended, so weaker protection pages no one.
        if let gaps = preflight?.protectionGaps, !gaps.isEmpty { seen.notes = gaps }
        switch role {
        case .primary(let end):
            if own?.isWriter == false { nextPoll = start }
            seen.figures[ReplicationFigure.end.rawValue] = Double(end.bytes)
            return seen
        case .secondary(let received, let lag, let enforcesRPO):
            if enforcesRPO { seen.findings = [rpoFinding] }
            // Until it is rebuilt, its position may belong to a history that a failover has abandoned.
            guard own?.isFollowing != false else {
                nextPoll = start
                return .notRun("Aurora does not report \(client.name) as a connected secondary yet")
            }
            if own != nil { seen.figures[ReplicationFigure.received.rawValue] = Double(received.bytes) }
            seen.figures[ReplicationFigure.lag.rawValue] = lag / .seconds(1)
            if check.isExceeded("fail_above", by: lag) {
                seen.outcome = .failed
            } else if let blockers = preflight?.blockers, !blockers.isEmpty {
                // Agents look for defects of their steps far less often than this.
                let evidence: String = "postgres.promote would fail: \(blockers.joined(separator: "; "))"
                let finding = RecoveryFinding(.serverMisconfigured, client.name, evidence, remedy: "correct that")
                seen.findings = [finding] + (seen.findings ?? [])
                return seen.warning("it cannot be promoted: \(blockers.joined(separator: "; "))")
            } else if check.isExceeded("warn_above", by: lag) {
                seen.summary = "warning: \(seen.summary)"
            }
            return seen
        case .readerOfPrimary, .foreignWriter, .unknown: return .notRun(role.summary)
        }
    }

    /// Aurora User Guide, "Managing RPOs for Aurora PostgreSQL-based global databases".
    private var rpoFinding: RecoveryFinding {
        RecoveryFinding(
            .serverMisconfigured,
            "\(client.name).rds.global_db_rpo",
            "\(client.name) sets rds.global_db_rpo, so after a failover it may pause all commits until another region has caught up",
            remedy: "reset that in its cluster parameter group in \(client.region)"
        )
    }

    private static let pollInterval: Duration = .seconds(30)
}
