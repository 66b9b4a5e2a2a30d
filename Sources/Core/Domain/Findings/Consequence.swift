/// What a finding can block.
package enum RecoveryOperation: Hashable, Sendable, CaseIterable {
    case ready
    case drill
    case plannedMove
    case restore
    case failover
}

/// What would follow from a finding.
package enum Consequence: String, Hashable, Codable, Sendable, CaseIterable {
    /// Data would be lost, beyond the announced recovery point.
    case dataLoss = "data-loss"
    /// Data would change, or queries would return wrong results.
    case wrongData = "wrong-data"
    /// The application would not work afterwards.
    case failedRecovery = "failed-recovery"
    /// Something that reads the database's changes would receive no more.
    case strandedConsumer = "stranded-consumer"
    /// Something that a recovery relies on could not be checked.
    case unverified
    /// The data is less protected than intended, and no move or restore would make that worse.
    case protectionGap = "protection-gap"

    /// A consequence that only a later release knows is taken seriously.
    package init(from decoder: any Decoder) throws { self.init(named: try String(from: decoder)) }

    package init(named name: String) { self = Consequence(rawValue: name) ?? .failedRecovery }

    /// The table of the safety contract (3.19). No finding holds a failover: in an outage, a flawed recovery is better
    /// than none. What would make an outage worse has a gate of its own.
    package func blocks(_ operation: RecoveryOperation) -> Bool {
        let blocked: [RecoveryOperation] =
            switch self {
            case .dataLoss, .wrongData, .failedRecovery, .strandedConsumer: [.ready, .drill, .plannedMove, .restore]
            case .unverified: [.ready, .drill]
            case .protectionGap: [.ready]
            }
        return blocked.contains(operation)
    }
}

extension RecoveryFinding {
    /// The kind of a finding. Codes are added over time, and never renamed or removed.
    package enum Code: String, Hashable, Codable, Sendable, CaseIterable {
        /// A standby has no rows of this unlogged table, so every move empties it.
        case unloggedTable = "unlogged-table"
        /// Production has this table, and the restored copy lacks it.
        case dataMissing = "data-missing"
        /// The newest backup of this set is much smaller than its predecessors, and so is production.
        case dataShrunk = "data-shrunk"
        /// A dump does not bring back the rows of this table.
        case rowsOmitted = "rows-omitted"
        /// A restore would change values in this column, database or directory.
        case valuesAltered = "values-altered"
        /// The indexes of this database were built with another version of a collation than its server has.
        case collationChanged = "collation-changed"
        /// This setting would have another value after the move or restore.
        case settingDiffers = "setting-differs"
        /// The restored files of this set lack their owner, an ACL or an extended attribute.
        case attributesLost = "attributes-lost"
        /// This server would not start, accept writes or hand over.
        case serverMisconfigured = "server-misconfigured"
        /// The standby's host lacks this extension, library or text search dictionary.
        case extensionMissing = "extension-missing"
        /// The standby would refuse this role, which writes to the primary.
        case clientRefused = "client-refused"
        /// This replication slot or subscription would not survive the move or restore.
        case replicationStops = "replication-stops"
        /// A move would end the archiving of this database's WAL, or leave a gap in it.
        case archivingStops = "archiving-stops"
        /// Holdfast could not check this server, database or copy.
        case notChecked = "not-checked"
        /// A drill restored a dump or archive of this set, and neither compared it with production nor queried it.
        case notCompared = "not-compared"
        /// The last run of this drill verified nothing.
        case drillUnverified = "drill-unverified"
        /// This database no longer archives its WAL.
        case archivingLapsed = "archiving-lapsed"
        /// This database replicated synchronously before its last move, and no longer does.
        case synchronousLapsed = "synchronous-lapsed"
        /// This backup check fails in the active region.
        case backupsFailing = "backups-failing"
        /// Nothing runs this application's backup schedule.
        case backupsNotScheduled = "backups-not-scheduled"
        /// This additional repository cannot be read, or has no backup.
        case copyUnusable = "copy-unusable"
        /// Links or mounts lead from this set's directory to data that no backup covers.
        case dataNotBackedUp = "data-not-backed-up"
        /// A finding that this release has no code for, such as one from a newer agent.
        case other

        package init(from decoder: any Decoder) throws { self = Code(rawValue: try String(from: decoder)) ?? .other }

        /// What follows from a finding of this kind.
        package var consequence: Consequence {
            switch self {
            case .unloggedTable, .dataMissing, .dataShrunk, .rowsOmitted: .dataLoss
            case .valuesAltered, .collationChanged, .settingDiffers, .attributesLost: .wrongData
            case .serverMisconfigured, .extensionMissing, .clientRefused, .other: .failedRecovery
            case .replicationStops, .archivingStops: .strandedConsumer
            case .notChecked, .notCompared, .drillUnverified: .unverified
            case .archivingLapsed, .synchronousLapsed, .backupsFailing, .backupsNotScheduled, .copyUnusable,
                .dataNotBackedUp:
                .protectionGap
            }
        }
    }

    /// The code of the denial or obstacle that it causes.
    package var reasonCode: ReasonCode { consequence == .failedRecovery ? .serverMisconfigured : .finding }
}
