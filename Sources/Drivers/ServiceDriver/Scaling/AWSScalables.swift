import AWS
import AgentFile

/// The tasks of an ECS service.
struct ScalableECSService: Scalable {
    let title: String
    private let service: ECSService
    private let autoscaler: ECSAutoscaler
    private let targetGroups: TargetGroups

    init(_ definition: ECSDefinition, at access: AWSServiceDefinition) {
        title = "ECS service \(definition.cluster)/\(definition.service)"
        service = ECSService(definition.service, in: definition.cluster, access.makeAPI)
        autoscaler = ECSAutoscaler(of: definition.service, in: definition.cluster, access.makeAPI)
        targetGroups = TargetGroups(access.makeAPI)
    }

    func capacity(for goal: CapacityGoal?) async throws(AWSFailure) -> Capacity? {
        guard let state = try await service.state() else { return nil }
        guard state.schedulingStrategy != "DAEMON" else {
            throw AWSFailure("a daemon service runs one task per instance: scale its Auto Scaling group instead")
        }
        var capacity = Capacity(
            desired: state.desiredCount,
            bounds: try await autoscaler.bounds(),
            running: state.runningCount,
            healthy: state.runningCount,
            version: state.definition?.resourceName,
            rollouts: Self.rollouts(of: state),
            detail: state.lastEvent.map { "last event: \($0)" },
            caveat: state.hasClassicLoadBalancer ? TargetGroups.classicCaveat : nil
        )
        try await countHealthyTasks(of: state, in: &capacity)
        if let goal, goal.isExact, !goal.isExceeded(in: capacity) { try await countLiveTasks(for: goal, in: &capacity) }
        if let failure = capacity.rollouts.first?.failure {
            capacity.growthBlocker = "its deployment failed and launches no tasks (\(failure)): deploy it again"
        }
        if state.status != "ACTIVE" { capacity.growthBlocker = "it is being deleted: create it again" }
        return capacity
    }

    private static func rollouts(of state: ECSService.State) -> [Capacity.Rollout] {
        guard let primary = state.primary else { return [] }
        let others: [ECSService.Deployment] = state.deployments?.filter { $0.id != primary.id } ?? []
        return ([primary] + others).map {
            Capacity.Rollout(
                id: $0.id,
                version: $0.taskDefinition?.resourceName,
                isProvisional: $0.rolloutState == "IN_PROGRESS" && !others.isEmpty,
                failure: $0.rolloutState == "FAILED" ? $0.rolloutStateReason ?? "no reason given" : nil
            )
        }
    }

    /// Containers keep running while a load balancer drains them, and until their stop timeout.
    private func countLiveTasks(for goal: CapacityGoal, in capacity: inout Capacity) async throws(AWSFailure) {
        do throws(AWSFailure) {
            // In this order, a task that is stopped in between is in at least one of the lists.
            let wanted: [ECSService.ServiceTask] = try await service.tasks(stopped: false).filter { !$0.hasStopped }
            let stopping: [ECSService.ServiceTask] = try await service.tasks(stopped: true).filter { !$0.hasStopped }
            capacity.running = max(capacity.running, Set((wanted + stopping).map(\.taskArn)).count)
            if let task = stopping.first, capacity.healthy >= goal.count {
                capacity.detail = "task \(task.taskArn.resourceName) is \(task.lastStatus)"
            }
        } catch {
            // Nothing else in the scale-down of a service without health checks needs these permissions.
            guard error.code?.hasPrefix("AccessDenied") == true else { throw error }
            capacity.uncounted =
                "tasks may still be stopping: allow ecs:ListTasks and ecs:DescribeTasks to wait for them"
        }
    }

    private func countHealthyTasks(of state: ECSService.State, in capacity: inout Capacity) async throws(AWSFailure) {
        guard let definition = state.definition else { return }
        let isChecked: Bool = try await service.hasHealthCheck(definition)
        guard isChecked || !state.targetGroups.isEmpty else {
            capacity.caveat = capacity.caveat ?? "it has no health check, so running tasks count as healthy"
            return
        }
        let running: [ECSService.ServiceTask] = try await service.tasks(stopped: false).filter {
            $0.lastStatus == "RUNNING"
        }
        var healthy: [ECSService.ServiceTask] = running.filter {
            // The tasks of an earlier deployment serve too, and may have no health check.
            isChecked && $0.taskDefinitionArn == definition
                ? $0.healthStatus == "HEALTHY" : $0.healthStatus != "UNHEALTHY"
        }
        if healthy.count < running.count { capacity.detail = "a container health check has not passed" }
        for groups in state.targetGroups {
            healthy = try await targetGroups.serving(healthy, in: groups, &capacity) { $0.isBehind($1) }
        }
        capacity.healthy = healthy.count
    }

    func request(_ goal: CapacityGoal, from current: Capacity) async throws(AWSFailure) -> String? {
        var refusal: String?
        // The bounds come first, or the autoscaler could revert the count in between.
        if let bounds = current.bounds, goal.bounds(from: bounds) != bounds {
            do throws(AWSFailure) { try await autoscaler.update(bounds: goal.bounds(from: bounds)) } catch {
                guard !error.isTransient else { throw error }
                // Capacity that may not last is better than none.
                refusal = error.message
            }
        }
        // It may have scaled out since the sample.
        let desired: Int = try await service.state()?.desiredCount ?? current.desired
        if !goal.accepts(desired: desired) { try await service.update(desired: goal.count) }
        return refusal
    }

    /// A deployment's `failedTasks` would not do: ECS stops counting once one task has run.
    func failedLaunches(_ current: Capacity) async throws(AWSFailure) -> [(id: String, reason: String)] {
        try await service.tasks(stopped: true).filter { $0.taskDefinitionArn.resourceName == current.version }
            // A scale-in has the same stop code as a failed health check.
            .filter { $0.stoppedReason?.hasPrefix("Scaling activity initiated") != true }
            .map { ($0.taskArn, $0.stoppedReason ?? "no reason given") }
    }

    func schedules() async throws(AWSFailure) -> [String] { try await autoscaler.scheduledActions() }
}

/// The instances of an Auto Scaling group.
struct ScalableGroup: Scalable {
    private let group: AutoScalingGroup
    private let targetGroups: TargetGroups

    init(_ definition: AutoScalingDefinition, at access: AWSServiceDefinition) {
        group = AutoScalingGroup(definition.group, access.makeAPI)
        targetGroups = TargetGroups(access.makeAPI)
    }

    var title: String { "Auto Scaling group \(group.name)" }

    func capacity(for goal: CapacityGoal?) async throws(AWSFailure) -> Capacity? {
        guard let state = try await group.state() else { return nil }
        let counted: [AutoScalingGroup.Instance] = state.instances.filter(\.isCounted)
        var capacity = Capacity(
            desired: state.desired,
            bounds: state.bounds,
            running: counted.reduce(0) { $0 + $1.weight },
            healthy: 0,
            granularity: counted.reduce(1) { max($0, $1.weight) },
            detail: Self.detail(of: counted, desired: state.desired),
            growthBlocker: suspension(
                of: ["Launch"] + (state.targetGroups.isEmpty ? [] : ["AddToLoadBalancer"]),
                state
            ),
            shrinkBlocker: suspension(of: ["Terminate"], state)
        )
        var healthy: [AutoScalingGroup.Instance] = counted.filter { $0.state == "InService" && $0.isHealthy }
        for arn in state.targetGroups {
            healthy = try await targetGroups.serving(healthy, in: [arn], &capacity) { $0.id == $1.id }
        }
        capacity.healthy = healthy.reduce(0) { $0 + $1.weight }
        if state.targetGroups.isEmpty {
            capacity.caveat = "it has no target group, so instances in service count as healthy"
        }
        if state.hasClassicLoadBalancer { capacity.caveat = TargetGroups.classicCaveat }
        let others: String = state.instances.filter(\.isSetAside).map { "\($0.id) (\($0.state))" }.joined(
            separator: ", "
        )
        if !others.isEmpty { capacity.uncounted = "still running outside its capacity: \(others)" }
        if state.protectsNewInstances || counted.contains(where: \.isProtected) {
            capacity.shrinkDelay = "instances are protected from scale-in, so a scale-down waits until that is lifted"
        }
        if state.isBeingDeleted { capacity.growthBlocker = "it is being deleted: create it again" }
        return capacity
    }

    private static func detail(of instances: [AutoScalingGroup.Instance], desired: Int) -> String? {
        if let instance = instances.first(where: { $0.state != "InService" || !$0.isHealthy }) {
            return "\(instance.id) is \(instance.isHealthy ? instance.state : "unhealthy")"
        }
        guard instances.count > desired else { return nil }
        return instances.first(where: \.isProtected).map { "\($0.id) is protected from scale-in" }
    }

    private func suspension(of processes: [String], _ state: AutoScalingGroup.State) -> String? {
        processes.first(where: state.suspendedProcesses.contains).map { "its \($0) process is suspended: resume it" }
    }

    func request(_ goal: CapacityGoal, from current: Capacity) async throws(AWSFailure) -> String? {
        // A higher minimum raises the desired capacity, and cannot undo a concurrent scale-out.
        try await group.update(
            desired: goal.isExact ? goal.count : nil,
            bounds: goal.bounds(from: current.bounds ?? 0...0)
        )
        return nil
    }

    func failedLaunches(_ current: Capacity) async throws(AWSFailure) -> [(id: String, reason: String)] {
        try await group.failedActivities()
    }

    func schedules() async throws(AWSFailure) -> [String] { try await group.scheduledActions() }
}

extension TargetGroups {
    fileprivate static let classicCaveat: String = "its Classic Load Balancer was not checked"

    /// The members with a healthy target of their own in one of the groups, which may also hold other services' targets.
    /// Notes in `capacity` why others have none.
    fileprivate func serving<Member>(
        _ members: [Member],
        in groups: [String],
        _ capacity: inout Capacity,
        matches: (Member, Target) -> Bool
    ) async throws(AWSFailure) -> [Member] {
        var unclaimed: [Target] = []
        for group in groups { unclaimed += try await targets(in: group) }
        let names: String = groups.map(Self.name).joined(separator: " or ")
        var isAttached: Bool = unclaimed.contains { $0.problem == nil }
        for group in groups where !isAttached { isAttached = try await hasLoadBalancer(group) }
        if !isAttached { capacity.growthBlocker = "no load balancer uses target group \(names): add it to a listener" }
        let serving: [Member] = members.filter { member in
            guard let index = unclaimed.firstIndex(where: { $0.problem == nil && matches(member, $0) }) else {
                let target: Target? = unclaimed.first { matches(member, $0) }
                capacity.detail =
                    target.map { "\($0.id) \($0.problem ?? "")" } ?? "not all are in target group \(names)"
                return false
            }
            unclaimed.remove(at: index)
            return true
        }
        // A host port may be another host's, and an instance may be registered on several ports.
        if let doubtful = unclaimed.first(where: { target in
            target.problem != nil && serving.contains { matches($0, target) }
        }) {
            capacity.caveat = "\(doubtful.id) \(doubtful.problem ?? ""), and may be one of those counted as healthy"
        }
        return serving
    }
}

extension String {
    /// The last part of an ARN.
    fileprivate var resourceName: String { split(separator: "/").last.map(String.init) ?? self }
}
