import AgentFile
import ConfigurationFile
import Domain
import HTTP
import Host

/// Looks at the backups that agent.yaml defines.
package struct BackupLooks: Sendable {
    private enum Place {
        case store(any BackupStore)
        case instance(SideBySide<RDSBackupDefinition, AWSServiceDefinition>)
    }

    private let places: [BackupName: Place]
    private let web: WebClient
    private let clock = SystemTime()

    package init(_ definitions: [BackupName: BackupDefinition], over web: WebClient) {
        places = definitions.mapValues { $0.rds.map { .instance($0) } ?? .store($0.makeStore(over: web)) }
        self.web = web
    }

    /// How they are now, or why that is unknown. It always returns in time.
    package func judge(
        _ name: BackupName,
        by limits: BackupLimits,
        within limit: Duration
    ) async -> Result<BackupJudgement, BackupTrouble> {
        switch places[name] {
        case .store(let store):
            let now = clock.wall
            return await store.look(at: now, within: limit).map { BackupJudgement($0, by: limits, at: now) }
        case .instance(let definition):
            return await RDSBackups(definition, over: web, within: limit).judge(by: limits, on: clock)
        case nil:
            return .failure(BackupTrouble(message: "agent.yaml on this host defines no backups \(name)", isOurs: true))
        }
    }
}

/// How backups are, by what a check demands.
package struct BackupJudgement: Hashable, Sendable {
    /// Everything that is wrong with them.
    package var complaints: [String]
    /// For people, where nothing is.
    package var summary: String
    package var figures: [String: Double]
}

extension BackupJudgement {
    fileprivate init(_ sight: BackupSight, by limits: BackupLimits, at now: Timestamp) {
        self.init(
            complaints: sight.complaints(by: limits, at: now),
            summary: sight.summary(at: now),
            figures: sight.figures(at: now)
        )
    }
}
