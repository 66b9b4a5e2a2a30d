/// The scalable target of an ECS service in Application Auto Scaling (API Reference, 2016-02-06).
package struct ECSAutoscaler: Sendable {
    private let resource: String
    private let api: RegionalAPI

    package init(of service: String, in cluster: String, _ makeAPI: RegionalAPI.Factory) {
        (resource, api) = ("service/\(cluster)/\(service)", makeAPI("application-autoscaling"))
    }

    /// `nil` if the service has no autoscaler.
    package func bounds() async throws(AWSFailure) -> ClosedRange<Int>? {
        let response: Message = try await call("DescribeScalableTargets", Message(resources: [resource]))
        guard let target = response.targets?.first else { return nil }
        guard let minimum = target.minimum, let maximum = target.maximum, minimum <= maximum else {
            throw api.foreignResponse
        }
        return minimum...maximum
    }

    package func update(bounds: ClosedRange<Int>) async throws(AWSFailure) {
        let input = Message(resource: resource, minimum: bounds.lowerBound, maximum: bounds.upperBound)
        _ = try await call("RegisterScalableTarget", input)
    }

    package func scheduledActions() async throws(AWSFailure) -> [String] {
        try await call("DescribeScheduledActions", Message(resource: resource)).actions?.compactMap(\.actionName) ?? []
    }

    private func call(_ action: String, _ input: Message) async throws(AWSFailure) -> Message {
        try await api.json(action, target: "AnyScaleFrontendService", input)
    }

    /// The fields of these requests, their responses and the items in them.
    private struct Message: Codable {
        var namespace: String? = "ecs"
        var dimension: String? = "ecs:service:DesiredCount"
        var resource: String?
        var resources: [String]?
        var minimum: Int?
        var maximum: Int?
        var targets: [Message]?
        var actions: [Message]?
        var actionName: String?

        private enum CodingKeys: String, CodingKey {
            case namespace = "ServiceNamespace"
            case dimension = "ScalableDimension"
            case resource = "ResourceId"
            case resources = "ResourceIds"
            case minimum = "MinCapacity"
            case maximum = "MaxCapacity"
            case targets = "ScalableTargets"
            case actions = "ScheduledActions"
            case actionName = "ScheduledActionName"
        }
    }
}
