import PostgresDriver
import Driver
import AWS
import AgentFile
import AgentState
import ConfigurationFile
import Domain
import Glibc
import HTTP
import Host
import Ports
import PostgreSQL

/// The automated backups of an Amazon RDS instance.
package struct RDSBackups: BackupDriver {
    private let rds: BackupDefinition.RDS
    private let name: BackupName
    private let web: WebClient

    package init(_ rds: BackupDefinition.RDS, named name: BackupName, over web: WebClient) {
        self.rds = rds
        self.name = name
        self.web = web
    }

    package func judge(by limits: BackupLimits, within limit: Duration) async -> Result<BackupJudgement, BackupFault> {
        await RDSBackupClient(rds, over: web, within: limit).judge(by: limits, on: SystemTime())
    }

    package var restoreDefect: String? {
        do throws(PortError) { _ = try rds.own.login(of: name) } catch { return error.message }
        return nil
    }

    package func testRestore(
        queries: [String],
        noting directories: AgentDirectories,
        print: @escaping @Sendable (String) -> Void
    ) async throws(PortError) {
        try await RDSBackupTest(of: rds, named: name, queries: queries, noting: directories, print: print).run()
    }
}

/// Lists the automated backups of an instance. They are not files, so `BackupStore` does not fit them.
struct RDSBackupClient: Sendable {
    let definition: RDSBackupDefinition
    private let client: RDSClient

    init(
        _ definition: BackupDefinition.RDS,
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
    func judge(by limits: BackupLimits, on clock: SystemTime) async -> Result<BackupJudgement, BackupFault> {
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
            return .failure(BackupFault(message: "RDS cannot be queried: \(error.message)", isOurs: true))
        }
    }
}

extension BackupJudgement {
    /// There is nothing to restore.
    fileprivate init(_ problem: String) { self.init(problems: [problem], summary: problem, figures: [:]) }

    /// Of backups from which a restore can reach any moment between two times.
    init(from earliest: Timestamp, to latest: Timestamp, by limits: BackupLimits, at now: Timestamp) {
        let (loss, depth) = (max(now - latest, .zero), now - earliest)
        var problems: [String] = []
        if let limit = limits.age, loss > limit {
            problems.append("a restore would lose \(loss.rough), the limit is \(limit.text)")
        }
        if let limit = limits.depth, depth < limit {
            problems.append("restores reach back only \(depth.rough), not \(limit.text)")
        }
        self.init(
            problems: problems,
            summary: "a restore would lose \(loss.rough), restores reach back \(depth.rough)",
            figures: ["depth_seconds": depth / .seconds(1), ReplicationFigure.restorable.rawValue: loss / .seconds(1)]
        )
    }
}

extension RDSBackupDefinition {
    /// As RDS stores it.
    var name: String { instance.lowercased() }
    fileprivate var names: [String] { [name] + (copiesOf.map { [$0.lowercased()] } ?? []) }

    /// - Parameter backup: their name in agent.yaml.
    /// - Returns: how a test logs in to what it restores; `nil` if it asks nothing.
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
