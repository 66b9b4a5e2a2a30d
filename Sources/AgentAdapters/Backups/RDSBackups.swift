import AWS
import ConfigurationFile
import Domain
import Glibc
import HTTP
import Host
import Ports
import PostgreSQL

/// Automated backups of Amazon RDS, as agent.yaml defines them. How to reach the service stands beside it.
package struct RDSBackupDefinition: Sendable, Codable {
    /// The instance that is backed up.
    var instance: String
    /// An instance of another region whose backups are copied here; `nil` where there is none. After a move they get no older, and those of
    /// the first instance count.
    var copiesOf: String?
    /// The connection string of a user who can read its data; `nil` where tests ask nothing. The host in it does not count.
    var dsnFile: ConfiguredPath?
    /// The class of the instance that a test makes, where it is not the original's.
    var instanceClass: String?
    /// Where that instance is put, if not where the first one is.
    var subnetGroup: String?
    var securityGroups: [String]?

    private enum CodingKeys: String, CodingKey {
        case instance
        case copiesOf = "copies_of"
        case dsnFile = "dsn_file"
        case instanceClass = "class"
        case subnetGroup = "subnet_group"
        case securityGroups = "security_groups"
    }

    /// As RDS stores it.
    var name: String { instance.lowercased() }
    fileprivate var names: [String] { [name] + (copiesOf.map { [$0.lowercased()] } ?? []) }

    /// - Throws: ``PortError/Code/rejected`` naming the setting to correct.
    func validate(at place: String, _ service: AWSServiceDefinition) throws(PortError) {
        try RDSDefinition.validate(instance, at: place)
        if let copiesOf { try RDSDefinition.validate(copiesOf, at: place, "copies_of") }
        guard service.region != nil else {
            throw PortError(.rejected, "\(place).region: write where the backups are, such as eu-west-1")
        }
        try service.validate(at: place)
    }

    /// - Parameter backup: their name in agent.yaml.
    /// - Returns: how a test logs in to what it restores; `nil` where it asks nothing.
    /// - Throws: ``PortError/Code/rejected`` for a file that cannot be used.
    func login(of backup: BackupName) throws(PortError) -> ConnectionString? {
        guard let file = dsnFile else { return nil }
        let key = "backups.\(backup).rds.dsn_file"
        guard let text = TextFile.value(file.path) else {
            throw PortError(.rejected, "\(key): \(file) cannot be read: \(errorText(errno))")
        }
        do throws(PostgresFailure) { return try ConnectionString(text) } catch {
            throw PortError(.rejected, "\(key): \(error.message)")
        }
    }
}

/// Asks for the automated backups of an instance. They are no files, so that ``BackupStore`` does not fit them.
struct RDSBackups: Sendable {
    let definition: RDSBackupDefinition
    private let client: RDSClient

    init(
        _ definition: SideBySide<RDSBackupDefinition, AWSServiceDefinition>,
        over web: WebClient,
        within limit: Duration = .seconds(60)
    ) {
        self.definition = definition.own
        client = RDSClient(definition.own.instance, at: definition.shared, over: web, within: limit)
    }

    /// Those that reach the latest moment. A name may also have belonged to several instances.
    ///
    /// - Throws: why that is unknown.
    func newest() async throws(AWSFailure) -> RDSBackup? {
        let all = try await client.pages(client.instance.readingBackups, client.instance.backups)
        return all.filter { definition.names.contains($0.instance) }.max {
            ($0.latest?.milliseconds ?? 0) < ($1.latest?.milliseconds ?? 0)
        }
    }

    /// How they are, or why that is unknown.
    func judge(by limits: BackupLimits, on clock: SystemTime) async -> Result<BackupJudgement, BackupTrouble> {
        do throws(AWSFailure) {
            guard let backup = try await newest() else {
                let remedy = "turn on its automated backups, or copy them here"
                return .success(
                    BackupJudgement(
                        "there is no backup of \(definition.names.joined(separator: " or ")) in \(client.instance.region): \(remedy)"
                    )
                )
            }
            guard let earliest = backup.earliest, let latest = backup.latest else {
                return .success(BackupJudgement("the first backup is not complete"))
            }
            return .success(BackupJudgement(from: earliest, to: latest, by: limits, at: clock.wall))
        } catch {
            return .failure(BackupTrouble(message: "RDS does not tell: \(error.message)", isOurs: true))
        }
    }
}

extension BackupJudgement {
    /// There is nothing to restore.
    fileprivate init(_ complaint: String) { self.init(complaints: [complaint], summary: complaint, figures: [:]) }

    /// Of backups from which a restore can reach any moment between two times.
    init(from earliest: Timestamp, to latest: Timestamp, by limits: BackupLimits, at now: Timestamp) {
        let (loss, depth) = (max(now - latest, .zero), now - earliest)
        var complaints: [String] = []
        if let limit = limits.age, loss > limit {
            complaints.append("a restore would lose \(loss.rough), the limit is \(limit.text)")
        }
        if let limit = limits.depth, depth < limit {
            complaints.append("restores reach back only \(depth.rough), not \(limit.text)")
        }
        self.init(
            complaints: complaints,
            summary: "a restore would lose \(loss.rough), restores reach back \(depth.rough)",
            figures: ["depth_seconds": depth / .seconds(1), ReplicationFigure.restorable.rawValue: loss / .seconds(1)]
        )
    }
}
