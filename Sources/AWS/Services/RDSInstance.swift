extension RDSInstance {
    /// What RDS tells about an instance.
    package struct State: Hashable, Sendable {
        package let name: String
        /// Its name for other regions.
        package let arn: String
        /// Such as `available`.
        package let status: String
        /// The instance whose replica it is; `nil` for one that takes writes itself.
        package let source: String?
        /// Its own replicas.
        package let replicas: [String]
        /// How applications reach it; `nil` while it is being made.
        package let address: String?
        package let port: Int?
        package let isMultiAZ: Bool
        /// How many days its automatic backups are kept; 0 where there are none.
        package let backupDays: Int
        package let tags: [String: String]
        package let parameterGroup: String?
        /// Whether it uses ``parameterGroup`` only after it was restarted.
        package let awaitsRestart: Bool
        /// Whether it will soon have another name.
        package let isBeingRenamed: Bool
        /// The key that encrypts it, of its own region; `nil` where it is not encrypted.
        package let key: String?
        /// Up to how many GiB its storage grows by itself; `nil` where it does not.
        let mostStorage: String?
        /// The settings that another instance in its place needs too.
        let settings: [AWSRequest.Pair]
    }
}

extension RDSInstance.State {
    /// It may be busy besides.
    package var isAvailable: Bool { ["available", "backing-up", "storage-optimization"].contains(status) }

    /// Whether it will not serve before people have done something.
    package var hasFailed: Bool { status == "failed" || status.hasPrefix("incompatible-") }

    /// How instances of a region call it: those of others by its ARN.
    package func reference(in region: String) -> String {
        arn.split(separator: ":").dropFirst(3).first.map { $0 == region } == true ? name : arn
    }

    init?(_ found: XMLNode) {
        guard let name = found["DBInstanceIdentifier"], let status = found["DBInstanceStatus"] else { return nil }
        self.name = name
        self.status = status
        arn = found["DBInstanceArn"] ?? ""
        source = found["ReadReplicaSourceDBInstanceIdentifier"].flatMap { $0.isEmpty ? nil : $0 }
        replicas = found.all("ReadReplicaDBInstanceIdentifiers").flatMap { $0.texts("ReadReplicaDBInstanceIdentifier") }
        let endpoint = found.all("Endpoint").first
        address = endpoint?["Address"]
        port = endpoint?["Port"].flatMap { Int($0) }
        isMultiAZ = found.flag("MultiAZ")
        backupDays = found["BackupRetentionPeriod"].flatMap { Int($0) } ?? 0
        let tags = found.all("TagList").flatMap { $0.all("Tag") }.compactMap { tag in
            tag["Key"].map { ($0, tag["Value"] ?? "") }
        }
        self.tags = Dictionary(tags) { first, _ in first }
        let group = found.all("DBParameterGroups").first?.all("DBParameterGroup").first
        parameterGroup = group?["DBParameterGroupName"]
        awaitsRestart = group?["ParameterApplyStatus"] == "pending-reboot"
        isBeingRenamed = found.all("PendingModifiedValues").first?["DBInstanceIdentifier"] != nil
        key = found.flag("StorageEncrypted") ? found["KmsKeyId"] : nil
        mostStorage = found["MaxAllocatedStorage"]
        settings = Self.settings(in: found)
    }

    private static func settings(in found: XMLNode) -> [AWSRequest.Pair] {
        var settings = same.compactMap { name in found[name].map { AWSRequest.Pair(name, $0) } }
        func add(_ name: String, _ value: String?) {
            if let value { settings.append(AWSRequest.Pair(name, value)) }
        }
        add("Port", found.all("Endpoint").first?["Port"])
        add("EnableIAMDatabaseAuthentication", found["IAMDatabaseAuthenticationEnabled"])
        add("DBSubnetGroupName", found.all("DBSubnetGroup").first?["DBSubnetGroupName"])
        let groups = found.all("VpcSecurityGroups").flatMap { $0.all("VpcSecurityGroupMembership") }
        for (index, group) in groups.compactMap({ $0["VpcSecurityGroupId"] }).enumerated() {
            add("VpcSecurityGroupIds.VpcSecurityGroupId.\(index + 1)", group)
        }
        for (index, log) in found.all("EnabledCloudwatchLogsExports").flatMap({ $0.texts("member") }).enumerated() {
            add("EnableCloudwatchLogsExports.member.\(index + 1)", log)
        }
        // A small gp3 volume has a fixed speed, which RDS tells but does not take (User Guide, "gp3 storage").
        let size = found["AllocatedStorage"].flatMap { Int($0) } ?? 0
        if found["StorageType"] != "gp3" || size >= 400 {
            add("Iops", found["Iops"])
            add("StorageThroughput", found["StorageThroughput"])
        }
        return settings
    }

    /// Those with the same name in answers and requests.
    private static let same = [
        "DBInstanceClass", "StorageType", "MultiAZ", "PubliclyAccessible", "AutoMinorVersionUpgrade",
        "CopyTagsToSnapshot", "DeletionProtection", "NetworkType",
    ]
}

extension XMLNode {
    fileprivate func flag(_ name: String) -> Bool { self[name]?.lowercased() == "true" }
}
