import AgentFile
import ConfigurationFile
import Domain

// The resource types of each action are from AWS's Service Authorization Reference.
extension AccessPolicy {
    mutating func allow(_ actions: [BackupAction], on rds: BackupDefinition.RDS) {
        allow("rds", ["DescribeDBInstanceAutomatedBackups", "DescribeDBInstances", "DescribeDBSnapshots"], on: "*")
        let own = InstanceARNs(rds.own.instance, in: rds.shared.region)
        let targets: [String] =
            (actions.contains(.test) ? [own.test] : []) + (actions.contains(.restore) ? [own.copies] : [])
        if !targets.isEmpty {
            let sources: [InstanceARNs] = [own, InstanceARNs(rds.own.copiesOf ?? rds.own.instance, in: nil)]
            // The ARN of a snapshot or a replicated backup does not name its instance.
            let backups: [String] = [own.all("auto-backup"), own.all("snapshot")]
            allow(
                "rds",
                ["RestoreDBInstanceFromDBSnapshot", "RestoreDBInstanceToPointInTime"],
                on: targets + sources.flatMap { [$0.instance, $0.kept] } + backups + own.groups
            )
        }
        for place in targets + (actions.contains(.discard) ? [own.copies] : []) {
            allow("rds", ["AddTagsToResource", "DeleteDBInstance"], on: place)
        }
        guard actions.contains(.switchOver) || actions.contains(.undo) else { return }
        for place in [own.instance, own.kept, own.copies] {
            allow("rds", ["AddTagsToResource", "ModifyDBInstance", "StartDBInstance"], on: place)
        }
        // An operator may undo any switch, or discard its original.
        for place in [own.kept, own.copies] { allow("rds", ["DeleteDBInstance", "StopDBInstance"], on: place) }
        allowProtection(of: own)
    }

    mutating func allow(_ steps: [AgentStep], on rds: DatabaseDefinition.RDS) {
        // Names change while an old instance is replaced.
        allow("rds", ["DescribeDBInstanceAutomatedBackups", "DescribeDBInstances"], on: "*")
        allow("cloudwatch", ["GetMetricStatistics"], on: "*")
        let own = InstanceARNs(rds.own.instance, in: rds.shared.region)
        let actions: [DatabaseAction] = steps.compactMap(\.databaseAction)
        if actions.contains(.promote) {
            allow("rds", ["AddTagsToResource", "PromoteReadReplica"], on: own.instance)
            allowProtection(of: own)
        }
        // After a promotion, an operator may rejoin the old instance manually.
        guard let source = rds.own.source, actions.contains(.rejoin) || actions.contains(.promote) else { return }
        let primary = InstanceARNs(source.instance, in: source.region)
        allow("rds", ["AddTagsToResource", "ModifyDBInstance", "RebootDBInstance"], on: own.instance)
        allow("rds", ["ModifyDBInstance", "StopDBInstance"], on: own.kept)
        // The new replica is given the old instance's parameter group.
        allow("rds", ["ModifyDBInstance"], on: own.all("pg"))
        allow("rds", ["CreateDBInstanceReadReplica"], on: [own.instance, primary.instance] + own.groups)
        allowProtection(of: primary)
    }

    /// A new primary gets the settings and the backup replication of the old one, which may lead to any region.
    private mutating func allowProtection(of primary: InstanceARNs) {
        allow("rds", ["ModifyDBInstance", "StartDBInstanceAutomatedBackupsReplication"], on: primary.instance)
        allow("rds", ["StartDBInstanceAutomatedBackupsReplication"], on: "arn:aws:rds:*:*:auto-backup:*")
    }
}

/// The ARNs of an instance, and of those that Holdfast derives from it.
private struct InstanceARNs {
    private let names: RDSIdentifiers
    private let prefix: String

    init(_ instance: String, in region: String?) {
        names = RDSIdentifiers(of: instance)
        prefix = "arn:aws:rds:\(region ?? "*"):*"
    }

    var instance: String { "\(prefix):db:\(names.instance)" }
    var kept: String { "\(prefix):db:\(names.keptPrefix)*" }
    var copies: String { "\(prefix):db:\(names.copyPrefix)*" }
    var test: String { "\(prefix):db:\(names.test)" }
    /// A new instance takes its option, parameter and subnet groups from the old one, so agent.yaml does not name them.
    var groups: [String] { ["og", "pg", "subgrp"].map(all) }

    func all(_ type: String) -> String { "\(prefix):\(type):*" }
}
