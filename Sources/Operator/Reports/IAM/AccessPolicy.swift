import AgentFile
import ConfigurationFile
import Domain

/// An AWS IAM policy document.
package struct AccessPolicy: Encodable {
    struct Statement: Encodable, Hashable {
        let effect = "Allow"
        var actions: [String]
        var resources: [String]
        /// Operator, key and values.
        var condition: [String: [String: [String]]]?

        private enum CodingKeys: String, CodingKey {
            case effect = "Effect"
            case actions = "Action"
            case resources = "Resource"
            case condition = "Condition"
        }
    }

    private let version = "2012-10-17"
    private(set) var statements: [Statement] = []

    private enum CodingKeys: String, CodingKey {
        case version = "Version"
        case statements = "Statement"
    }

    /// Whether nothing has to be allowed.
    package var isEmpty: Bool { statements.isEmpty }

    mutating func allow(_ service: String, _ actions: [String], on resource: String) {
        allow(service, actions, on: [resource])
    }

    /// Allows actions of one service on resources. Actions on the same resources are merged into one statement.
    mutating func allow(_ service: String, _ actions: [String], on resources: [String]) {
        let names = actions.map { "\(service):\($0)" }
        if let index = statements.firstIndex(where: { $0.resources == resources && $0.condition == nil }) {
            statements[index].actions = Set(statements[index].actions + names).sorted()
        } else {
            statements.append(Statement(actions: names.sorted(), resources: resources))
        }
    }
}

extension AccessPolicy {
    /// The policy for controllers: they may change the plan's DNS records and no others.
    package static func controllers(of plan: Plan) -> AccessPolicy {
        var policy = AccessPolicy()
        for group in plan.dns where group.uses.kind == .route53 {
            let zone = group.with["zone_id"]?.scalarText ?? "*"
            let place = "arn:aws:route53:::hostedzone/\(zone)"
            policy.allow("route53", ["ListHostedZonesByName", "GetChange"], on: "*")
            policy.allow("route53", ["GetHostedZone", "ListResourceRecordSets"], on: place)
            let names = group.records.map { $0.name.lowercased().trimmingFinalDot }
            let condition = [
                "ForAllValues:StringEquals": [
                    "route53:ChangeResourceRecordSetsNormalizedRecordNames": names + names.map { "_holdfast.\($0)" }
                ]
            ]
            policy.statements.append(
                Statement(actions: ["route53:ChangeResourceRecordSets"], resources: [place], condition: condition)
            )
            guard group.isSteered else { continue }
            policy.allow("route53", ["ListHealthChecks", "CreateHealthCheck"], on: "*")
            policy.allow("route53", ["GetHealthCheckStatus"], on: "arn:aws:route53:::healthcheck/*")
            // Route 53 reads the alarm with the permissions of the health check's creator.
            policy.allow("cloudwatch", ["DescribeAlarms"], on: "*")
            policy.allow(
                "cloudwatch",
                ["PutMetricAlarm"],
                on: "arn:aws:cloudwatch:*:*:alarm:holdfast-\(plan.application)-*"
            )
        }
        return policy.inPartition(of: plan)
    }

    /// The policy for an agent: the resources in its configuration that the plan uses.
    package static func agent(_ agent: AgentResources, in plan: Plan) -> AccessPolicy {
        var policy = AccessPolicy()
        policy.allowChecks(of: plan)
        let steps = plan.scenarios.flatMap(\.runbook).flatMap { [$0.action] + ($0.compensation.map { [$0] } ?? []) }
        for (name, service) in agent.services.byName() {
            for check in plan.checks where check.with["service"]?.scalarText == name {
                policy.allow(check, on: service)
            }
            let actions = steps.compactMap { step -> ServiceAction? in
                guard case .service(let action)? = step.agentStep, step.with["service"]?.scalarText == name else {
                    return nil
                }
                return action
            }
            for action in Set(actions).sorted(by: { $0.rawValue < $1.rawValue }) { policy.allow(action, on: service) }
        }
        for (name, parameter) in agent.parameters.byName() {
            let uses = steps.map(\.with) + plan.checks.map(\.with)
            guard let stored = parameter.parameterStore, uses.contains(where: { $0["parameter"]?.scalarText == name })
            else {
                continue
            }
            let path = stored.own.name.hasPrefix("/") ? String(stored.own.name.dropFirst()) : stored.own.name
            policy.allow(
                "ssm",
                ["GetParameter", "PutParameter"],
                on: "arn:aws:ssm:\(stored.shared.region ?? "*"):*:parameter/\(path)"
            )
            policy.allow("ssm", ["DescribeParameters"], on: "*")
        }
        let uses = steps.map(\.with) + plan.checks.map(\.with)
        for (name, database) in agent.databases.byName() {
            guard let rds = database.rds, uses.contains(where: { $0["database"]?.scalarText == name }) else { continue }
            let actions = steps.filter { $0.with["database"]?.scalarText == name }.compactMap(\.agentStep)
            policy.allow(actions, on: rds)
        }
        for (name, backup) in agent.backups.byName() {
            guard uses.contains(where: { $0["backup"]?.scalarText == name }) else { continue }
            if let bucket = backup.s3?.own.bucket {
                policy.allow("s3", ["ListBucket"], on: "arn:aws:s3:::\(bucket)")
                policy.allow("s3", ["GetObject"], on: "arn:aws:s3:::\(bucket)/*")
            }
            guard backup.rds != nil else { continue }
            policy.allow("rds", ["DescribeDBInstanceAutomatedBackups"], on: "*")
            guard steps.contains(where: { $0.agentStep == .backupTest && $0.with["backup"]?.scalarText == name }) else {
                continue
            }
            policy.allow("rds", ["DescribeDBInstances", "RestoreDBInstanceToPointInTime"], on: "*")
            policy.allow("rds", ["AddTagsToResource", "DeleteDBInstance"], on: "arn:aws:rds:*:*:db:holdfast-test-*")
        }
        return policy.inPartition(of: plan)
    }

    /// China, GovCloud and the European Sovereign Cloud have their own ARN partitions. Plans may name their regions
    /// freely, so the resources' regions come first.
    private func inPartition(of plan: Plan) -> AccessPolicy {
        let own = statements.flatMap(\.resources).compactMap {
            $0.split(separator: ":", omittingEmptySubsequences: false).dropFirst(3).first
        }
        let regions =
            own.map(String.init) + plan.dns.compactMap { $0.with["region"]?.scalarText }
            + plan.regions.map(\.id.rawValue)
        let partitions = [("cn-", "aws-cn"), ("us-gov-", "aws-us-gov"), ("eusc-", "aws-eusc")]
        guard let (_, name) = partitions.first(where: { prefix, _ in regions.contains { $0.hasPrefix(prefix) } }) else {
            return self
        }
        var policy = self
        for index in statements.indices {
            policy.statements[index].resources = statements[index].resources.map {
                $0.replacing("arn:aws:", with: "arn:\(name):")
            }
        }
        return policy
    }

    private mutating func allow(_ steps: [AgentStep], on rds: DatabaseDefinition.RDS) {
        // Names change while an old instance is replaced.
        allow("rds", ["DescribeDBInstances"], on: "*")
        allow("cloudwatch", ["GetMetricStatistics"], on: "*")
        let arn = { (region: String?, instance: String) in "arn:aws:rds:\(region ?? "*"):*:db:\(instance.lowercased())"
        }
        // A long name is truncated before the timestamp is appended.
        let kept = rds.own.instance.count > 39 ? "\(rds.own.instance.prefix(38))*" : "\(rds.own.instance)-*"
        let places =
            [rds.own.instance, kept].map { arn(rds.shared.region, $0) }
            + (rds.own.source.map { [arn($0.region, $0.instance)] } ?? [])
        let roles = steps.compactMap(\.databaseAction)
        if roles.contains(.promote) {
            allow("rds", ["PromoteReadReplica", "ModifyDBInstance", "AddTagsToResource"], on: places)
        }
        // After a promotion, an operator may rejoin the old instance manually.
        guard roles.contains(.rejoin) || roles.contains(.promote) && rds.own.source != nil else {
            return
        }
        let actions = ["StopDBInstance", "ModifyDBInstance", "AddTagsToResource", "RebootDBInstance"]
        allow("rds", actions, on: places)
        // The new replica is given the old instance's parameter group.
        allow("rds", ["ModifyDBInstance"], on: "arn:aws:rds:\(rds.shared.region ?? "*"):*:pg:*")
        // The call also references subnet groups and parameter groups.
        allow("rds", ["CreateDBInstanceReadReplica"], on: "*")
    }

    private mutating func allowChecks(of plan: Plan) {
        for check in plan.checks {
            switch check.uses.kind {
            case .cloudWatchAlarm: allow("cloudwatch", ["DescribeAlarms"], on: "*")
            case .cloudWatchMetric: allow("cloudwatch", ["GetMetricStatistics"], on: "*")
            case .steering:
                let condition = ["StringEquals": ["cloudwatch:namespace": ["Holdfast"]]]
                statements.append(
                    Statement(actions: ["cloudwatch:PutMetricData"], resources: ["*"], condition: condition)
                )
            case .cloudWatchLogs:
                let group = check.with["group"]?.scalarText ?? "*"
                allow("logs", ["FilterLogEvents"], on: "arn:aws:logs:*:*:log-group:\(group):*")
            case .cloudFront:
                let id = check.with["distribution"]?.scalarText ?? "*"
                allow("cloudfront", ["GetDistribution"], on: "arn:aws:cloudfront::*:distribution/\(id)")
            case _: break
            }
        }
    }

    private mutating func allow(_ check: CheckDefinition, on service: ServiceDefinition) {
        if let bucket = service.s3?.own.bucket {
            let actions = ["GetBucketVersioning", "GetReplicationConfiguration", "ListBucketVersions"]
            allow("s3", actions, on: "arn:aws:s3:::\(bucket)")
            if check.uses.kind == .manifest {
                allow("s3", ["GetObject"], on: "arn:aws:s3:::\(bucket)/*")
                allow(["GetObject"], onManifestOf: service)
            }
        }
        if let stack = service.cloudFormation { allow(stack) }
    }

    private mutating func allow(_ stack: SideBySide<StackDefinition, AWSServiceDefinition>) {
        let place = "arn:aws:cloudformation:\(stack.shared.region ?? "*"):*:stack/\(stack.own.stack)/*"
        allow("cloudformation", ["DescribeStacks", "GetTemplate"], on: place)
    }

    private mutating func allow(_ action: ServiceAction, on service: ServiceDefinition) {
        if let function = service.lambda {
            let place = "arn:aws:lambda:\(function.shared.region ?? "*"):*:function:\(function.own.function)"
            let actions =
                action == .rollback
                ? ["GetAlias", "UpdateAlias", "ListVersionsByFunction", "GetFunctionConfiguration"]
                : ["GetFunctionConfiguration", "UpdateFunctionConfiguration"]
            allow("lambda", actions, on: [place, "\(place):*"])
        }
        if let id = service.cloudFront?.own.distribution {
            let more = action == .moveAlias ? ["AssociateAlias"] : ["CreateInvalidation", "GetInvalidation"]
            allow("cloudfront", ["GetDistribution"] + more, on: "arn:aws:cloudfront::*:distribution/\(id)")
            // Also needed on the distribution that currently has the alias, which no file names.
            if action == .moveAlias {
                allow("cloudfront", ["UpdateDistribution"], on: "arn:aws:cloudfront::*:distribution/*")
            }
        }
        if let stack = service.cloudFormation { allow(stack) }
        if let bucket = service.s3?.own.bucket { allow(action, onBucket: bucket) }
        allow(
            ["GetObject"] + (action == .manifest ? ["PutObject", "AbortMultipartUpload"] : []),
            onManifestOf: service
        )
    }

    /// For a manifest in another bucket. Without permission to list that bucket, a missing manifest is reported as
    /// access denied.
    private mutating func allow(_ actions: [String], onManifestOf service: ServiceDefinition) {
        guard let manifest = service.s3?.own.manifest else { return }
        allow("s3", actions, on: "arn:aws:s3:::\(manifest)")
        allow("s3", ["ListBucket"], on: "arn:aws:s3:::\(manifest.prefix { $0 != "/" })")
    }

    private mutating func allow(_ action: ServiceAction, onBucket bucket: String) {
        allow("s3", ["GetBucketVersioning", "ListBucketVersions"], on: "arn:aws:s3:::\(bucket)")
        let reading =
            action == .restore
            ? ["GetObjectVersion", "GetObjectVersionTagging", "GetObjectVersionAcl", "GetObject"] : ["GetObject"]
        let writing = action == .restore ? ["PutObjectTagging", "PutObjectAcl", "DeleteObjectVersion"] : []
        allow("s3", reading + writing + ["PutObject", "AbortMultipartUpload"], on: "arn:aws:s3:::\(bucket)/*")
    }
}

extension String {
    fileprivate var trimmingFinalDot: String { hasSuffix(".") ? String(dropLast()) : self }
}
