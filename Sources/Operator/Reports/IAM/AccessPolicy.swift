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

    /// Allows them only under a condition: operator, key and values.
    mutating func allow(
        _ service: String,
        _ actions: [String],
        on resources: [String],
        when condition: [String: [String: [String]]]
    ) {
        let names: [String] = actions.map { "\(service):\($0)" }
        let statement = Statement(actions: names, resources: resources, condition: condition)
        if !statements.contains(statement) { statements.append(statement) }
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
        for check in plan.checks where check.with["service"] == nil {
            policy.allow(check.uses.kind?.entry.permissions ?? [], with: check.with, on: nil)
        }
        let steps = plan.scenarios.flatMap(\.runbook).flatMap { [$0.action] + ($0.compensation.map { [$0] } ?? []) }
        for (name, service) in agent.services.byName() {
            for check in plan.checks where check.with["service"]?.scalarText == name {
                policy.allow(check.uses.kind?.entry.permissions ?? [], with: check.with, on: service)
            }
            for step in steps.sorted(by: { $0.uses.name < $1.uses.name }) where step.with["service"]?.scalarText == name
            {
                policy.allow(step.uses.kind?.entry.permissions ?? [], with: step.with, on: service)
            }
        }
        policy.allowServiceSteps(steps, on: agent.services ?? [:])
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
        policy.allowAurora(of: agent, in: plan, by: steps)
        for (name, backup) in agent.backups.byName() {
            guard uses.contains(where: { $0["backup"]?.scalarText == name }) else { continue }
            if let bucket = (backup.s3 ?? backup.files?.tar?.s3)?.own.bucket {
                policy.allow("s3", ["ListBucket"], on: "arn:aws:s3:::\(bucket)")
                policy.allow("s3", ["GetObject"], on: "arn:aws:s3:::\(bucket)/*")
            }
            guard let rds = backup.rds else { continue }
            policy.allow(steps.filter { $0.with["backup"]?.scalarText == name }.compactMap(\.backupAction), on: rds)
        }
        policy.narrowDistributions(to: agent, in: plan)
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

    /// Replaces "any distribution" by those that the plan and agent.yaml name. Each spare takes its alias from another
    /// distribution, so fewer than two for each means that one of those is unknown.
    private mutating func narrowDistributions(to agent: AgentResources, in plan: Plan) {
        let named: Set<String> = Set(
            agent.services.byName().compactMap { _, service in service.cloudFront?.own.distribution }
                + plan.checks.compactMap { $0.with["distribution"]?.scalarText }
        )
        let moves: [Parameters] = plan.scenarios.flatMap(\.runbook).map(\.action)
            .filter { $0.agentStep == .service(.moveAlias) }.map(\.with)
        let spares: Int = ["service", "alias"].map { key in Set(moves.map { $0[key]?.scalarText }).count }.min() ?? 0
        guard named.count >= 2 * max(spares, 1) else { return }
        let prefix: String = "arn:aws:cloudfront::*:distribution/"
        for index in statements.indices where statements[index].resources == [prefix + "*"] {
            statements[index].resources = named.sorted().map { prefix + $0 }
        }
    }

    private mutating func allow(
        _ permissions: [AWSPermission],
        with parameters: Parameters,
        on service: ServiceDefinition?
    ) {
        for permission in permissions {
            let resources: [String] = permission.resource.arns(with: parameters, on: service)
            if permission.resource == .holdfastMetrics {
                let condition = ["StringEquals": ["cloudwatch:namespace": ["Holdfast"]]]
                allow(permission.service, permission.actions, on: resources, when: condition)
            } else if !resources.isEmpty {
                allow(permission.service, permission.actions, on: resources)
            }
        }
    }
}

extension AWSPermission.Resource {
    /// Empty if the service is not such a resource.
    fileprivate func arns(with parameters: Parameters, on service: ServiceDefinition?) -> [String] {
        let content = service?.s3?.own
        let arn: String? =
            switch self {
            case .any, .holdfastMetrics: "*"
            case .logGroup: "arn:aws:logs:*:*:log-group:\(parameters["group"]?.scalarText ?? "*"):*"
            case .function:
                service?.lambda.map { "arn:aws:lambda:\($0.shared.region ?? "*"):*:function:\($0.own.function)" }
            case .distribution:
                (service?.cloudFront?.own.distribution ?? parameters["distribution"]?.scalarText).map {
                    "arn:aws:cloudfront::*:distribution/\($0)"
                }
            case .anyDistribution: service?.cloudFront.map { _ in "arn:aws:cloudfront::*:distribution/*" }
            case .stack:
                service?.cloudFormation.map {
                    "arn:aws:cloudformation:\($0.shared.region ?? "*"):*:stack/\($0.own.stack)/*"
                }
            case .bucket: content.map { "arn:aws:s3:::\($0.bucket)" }
            case .objects: content.map { "arn:aws:s3:::\($0.bucket)/*" }
            case .manifest: content?.manifest.map { "arn:aws:s3:::\($0)" }
            case .manifestBucket: content?.manifest.map { "arn:aws:s3:::\($0.prefix { $0 != "/" })" }
            }
        // A function's versions and aliases have ARNs of their own.
        return arn.map { self == .function ? [$0, "\($0):*"] : [$0] } ?? []
    }
}

extension String {
    fileprivate var trimmingFinalDot: String { hasSuffix(".") ? String(dropLast()) : self }
}
