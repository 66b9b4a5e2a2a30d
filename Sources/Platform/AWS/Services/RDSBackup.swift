import Domain

/// The automated backups of an instance of Amazon RDS in one region. A restore can reach any moment between two times.
package struct RDSBackup: Hashable, Sendable {
    /// The identifier of the instance.
    package let instance: String
    /// The region of the instance. For a copy it is another one than that of the backups.
    package let home: String?
    /// `nil` before the first backup is complete.
    package let earliest: Timestamp?
    package let latest: Timestamp?
    /// The size of the instance's storage.
    package let gibibytes: Int
    private let arn: String?

    fileprivate init?(_ found: XMLNode) {
        guard let instance = found["DBInstanceIdentifier"] else { return nil }
        self.instance = instance
        home = found["DBInstanceArn"]?.split(separator: ":").dropFirst(3).first.map(String.init)
        let window = found.all("RestoreWindow").first
        earliest = window?["EarliestTime"].flatMap { Timestamp(ofAWS: $0) }
        latest = window?["LatestTime"].flatMap { Timestamp(ofAWS: $0) }
        gibibytes = found["AllocatedStorage"].flatMap { Int($0) } ?? 0
        arn = found["DBInstanceAutomatedBackupsArn"]
    }

    /// What is restored: the instance, or the backups themselves.
    fileprivate func source(isCopy: Bool) -> (String, String) {
        if isCopy, let arn { return ("SourceDBInstanceAutomatedBackupsArn", arn) }
        return ("SourceDBInstanceIdentifier", instance)
    }
}

extension RDSInstance {
    /// Where a restored instance is put, and its instance class. Unset values are taken from the model instance.
    package struct Place: Hashable, Sendable {
        package var instanceClass: String?
        package var subnetGroup: String?
        package var securityGroups: [String]

        package init(instanceClass: String?, subnetGroup: String?, securityGroups: [String]) {
            self.instanceClass = instanceClass
            self.subnetGroup = subnetGroup
            self.securityGroups = securityGroups
        }

        fileprivate var parameters: [(String, String)] {
            let single = [("DBInstanceClass", instanceClass), ("DBSubnetGroupName", subnetGroup)]
            return single.compactMap { name, value in value.map { (name, $0) } }
                + securityGroups.enumerated().map { ("VpcSecurityGroupIds.VpcSecurityGroupId.\($0 + 1)", $1) }
        }
    }

    /// Requests the backups of all instances that its region has, also copies from other regions. Each answer has one
    /// page.
    ///
    /// - Parameter marker: where the page begins, from the previous page; `nil` for the first.
    /// - Returns: the request, to be signed.
    package func readingBackups(after marker: String?) -> AWSRequest {
        request("DescribeDBInstanceAutomatedBackups", [("MaxRecords", "100")] + (marker.map { [("Marker", $0)] } ?? []))
    }

    /// Reads a response to ``readingBackups(after:)``.
    ///
    /// - Returns: the backups, and where the next page begins; `nil` after the last one.
    /// - Throws: if it has no list of backups.
    package func backups(in response: [UInt8]) throws(AWSFailure) -> ([RDSBackup], next: String?) {
        guard let page = XMLNode(response)?.first("DescribeDBInstanceAutomatedBackupsResult") else { throw .notOfRDS }
        let found = page.all("DBInstanceAutomatedBackups").flatMap { $0.all("DBInstanceAutomatedBackup") }
        let next = page["Marker"]
        return (found.compactMap(RDSBackup.init), next?.isEmpty == true ? nil : next)
    }

    /// Makes it from a backup, with everything up to the latest possible moment.
    ///
    /// - Parameters:
    ///   - backup: the backup.
    ///   - isCopy: whether the instance that it is of is in another region, or gone.
    ///   - model: an instance of this region, whose network and parameter group it gets; `nil` for the region's usual ones.
    ///   - place: what is to be different.
    ///   - tags: its only ones.
    /// - Returns: the request, to be signed.
    package func restoring(
        _ backup: RDSBackup,
        isCopy: Bool,
        like model: State?,
        in place: Place,
        tags: [String: String]
    ) -> AWSRequest {
        var parameters = [
            backup.source(isCopy: isCopy), ("TargetDBInstanceIdentifier", name), ("UseLatestRestorableTime", "true"),
            ("MultiAZ", "false"), ("DeletionProtection", "false"),
        ]
        parameters += place.parameters + Self.list(tags)
        let given = Set(place.parameters.map { $0.0.prefix { $0 != "." } })
        parameters += (model?.settings ?? []).filter { setting in
            let name = setting.name.prefix { $0 != "." }
            return Self.reach.contains(name) && !given.contains(name)
        }.map { ($0.name, $0.value) }
        if let group = model?.parameterGroup { parameters.append(("DBParameterGroupName", group)) }
        return request("RestoreDBInstanceToPointInTime", parameters)
    }

    /// Deletes it with its backups, and without a final snapshot.
    package var deleting: AWSRequest { request("DeleteDBInstance", ("SkipFinalSnapshot", "true")) }

    /// The settings that control network access to an instance.
    private static let reach: Set<Substring> = [
        "DBSubnetGroupName", "VpcSecurityGroupIds", "PubliclyAccessible", "EnableIAMDatabaseAuthentication",
    ]
}
