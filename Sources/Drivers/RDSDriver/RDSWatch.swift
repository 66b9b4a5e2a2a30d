import AWS
import AgentFile
import ConfigurationFile
import Domain
import HTTP
import Host
import Synchronization

/// Keeps the latest ``RDSAudit`` of a database for its replication check. An audit calls the other region, whose outage
/// must not delay the lag samples that a failover needs: only the first one runs inside a check.
final class RDSWatch: Sendable {
    private struct Findings: Sendable {
        var notes: [String] = []
        /// For a primary without the standby that `multi_az` demands.
        var warning: String?
        var nextAudit: Instant
    }

    private let rds: DatabaseDefinition.RDS
    private let account: RDSAccount
    private let latest: Mutex<Findings?> = Mutex(nil)

    init(_ rds: DatabaseDefinition.RDS, over web: WebClient) {
        self.rds = rds
        account = RDSAccount(service: rds.shared, source: rds.own.source, web: web)
    }

    func annotate(_ seen: Observation, of check: AssignedCheck) async -> Observation {
        if latest.withLock({ $0 == nil }) { await audit(within: min((check.timeout - seen.took) / 2, Self.maxAudit)) }
        guard let findings = latest.withLock({ $0 }) else { return seen }
        var observation: Observation = seen
        observation.notes = findings.notes.isEmpty ? nil : findings.notes
        guard let warning = findings.warning, seen.outcome == .passed, !seen.isWarning else { return observation }
        return observation.warning(warning)
    }

    /// Does nothing for a database that no check watches.
    func refresh() async {
        guard let due = latest.withLock({ $0?.nextAudit }), due <= SystemTime().instant else { return }
        await audit(within: Self.maxAudit)
    }

    private func audit(within limit: Duration) async {
        let (name, region): (String, String) = (rds.own.instance.lowercased(), rds.shared.regionCode)
        let audit = RDSAudit(
            account: account,
            name: name,
            backupDays: rds.own.backupDays,
            isMultiAZ: rds.own.isMultiAZ,
            deadline: SystemTime().instant + limit
        )
        var findings = Findings(nextAudit: SystemTime().instant + Self.interval)
        do throws(AWSFailure) {
            let local: [RDSInstance.State] = try await account.client(name, in: region, until: audit.deadline).states()
            // During a rejoin, no instance has the name.
            if let own = local.named(name) {
                findings.notes =
                    await audit.gaps(among: local, peer: account.peer(of: own)) + local.keptNotes(for: name)
                if rds.own.isMultiAZ == true, own.source == nil, !own.isMultiAZ, own.status == "available" {
                    findings.warning = own.command(enabling: .multiAZ).map {
                        "it has no standby in another zone: \($0)"
                    }
                }
            }
        } catch {
            findings.notes = ["the protection of \(name) in \(region) is unknown: \(error.message)"]
            findings.warning = latest.withLock { $0?.warning }
        }
        latest.withLock { $0 = findings }
    }

    private static let interval: Duration = .seconds(60)
    static let maxAudit: Duration = .seconds(15)
}
