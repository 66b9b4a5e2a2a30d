import AWS
import AgentFile
import AgentState
import Domain
import Host
import Ports

/// An action on a service of agent.yaml, ready to be carried out.
package protocol ServiceWork: Sendable {
    /// - Throws: why it is not done, or may not be.
    func run() async throws(PortError)

    /// Whether it is done; `nil` if that cannot be seen.
    ///
    /// - Throws: why that is unknown.
    func isDone() async throws(PortError) -> Bool?

    /// Checks what the work will need, and changes nothing.
    ///
    /// - Throws: why it could not be done.
    func rehearse() async throws(PortError)

    /// What may undo the work afterwards; `nil` if nothing is known.
    func warning() async -> String?
}

extension ServiceWork {
    package func warning() async -> String? { nil }
}

extension ServiceDefinition {
    /// - Parameters:
    ///   - action: what is to be done.
    ///   - serviceRequest: on whose behalf, and how.
    ///   - services: all of agent.yaml, among which a name may have moved.
    /// - Returns: the work, ready to be done.
    /// - Throws: ``PortError/Code/rejected`` when this service does not have that action.
    package func work(
        _ action: ServiceAction,
        by serviceRequest: ServiceRequest,
        among services: [ServiceDefinition] = []
    ) throws(PortError) -> any ServiceWork {
        guard actions.contains(action) else {
            throw PortError(.rejected, "\(serviceRequest.service): \(remedy(for: action))")
        }
        if let kubernetes {
            return KubernetesStep(kubernetes.own, at: kubernetes.shared, by: serviceRequest).work(action)
        }
        if let lambda {
            if let alias = lambda.own.alias {
                return action == .restart
                    ? AliasRestart(of: lambda.own.function, alias: alias, at: lambda.shared, by: serviceRequest)
                    : FunctionRollback(of: lambda.own.function, alias: alias, at: lambda.shared, by: serviceRequest)
            }
            return FunctionRestart(of: lambda.own.function, at: lambda.shared, by: serviceRequest)
        }
        if let cloudFront {
            let id = cloudFront.own.distribution
            return action == .moveAlias
                ? AliasMove(to: cloudFront.own, at: cloudFront.shared, by: serviceRequest)
                : Invalidation(of: id, at: cloudFront.shared, among: services, by: serviceRequest)
        }
        if let (content, manifest) = content() {
            return action == .manifest
                ? ManifestWriting(content: content, manifest: manifest, serviceRequest: serviceRequest)
                : try ContentRestore(of: content, manifest, by: serviceRequest)
        }
        if let cloudFormation {
            guard action != .compare, let settings = cloudFormation.own.deploy else {
                return StackComparison(cloudFormation.own, at: cloudFormation.shared, print: serviceRequest.print)
            }
            let stack = CloudFormationStack(
                cloudFormation.own.stack,
                cloudFormation.shared.makeAPI
            )
            return action == .delete
                ? StackDeletion(stack: stack, request: serviceRequest)
                : StackDeployment(
                    stack: stack,
                    definition: cloudFormation.own,
                    settings: settings,
                    request: serviceRequest
                )
        }
        let scalable: (any Scalable)? =
            ecs.map { ScalableECSService($0.own, at: $0.shared) }
            ?? autoScaling.map { ScalableGroup($0.own, at: $0.shared) }
        if let scalable {
            let isCreated: Bool = ecs?.own.createdByRunbook ?? autoScaling?.own.createdByRunbook ?? false
            return Scaling(service: scalable, isCreatedByRunbook: isCreated, request: serviceRequest)
        }
        return UnitRestart(of: unit ?? "", by: serviceRequest)
    }

    private func remedy(for action: ServiceAction) -> String {
        switch action {
        case .restart:
            "only a unit, a Kubernetes workload, or a Lambda function without an alias, can be restarted; with an alias, add publish: true"
        case .rollback: "only a Lambda function with an alias, or a Kubernetes Deployment, can be rolled back"
        case .invalidate: "only a CloudFront distribution has copies to drop"
        case .moveAlias: "only a CloudFront distribution can take over a name"
        case .restore, .manifest: "only a bucket of S3 has objects"
        case .compare: "only a stack of CloudFormation with a repository has a template to compare"
        case .scale: "only an ECS service, an Auto Scaling group or a Kubernetes workload can be scaled"
        case .run: "only a Kubernetes CronJob can be run"
        case .patch: "it has no kubernetes.patch in agent.yaml"
        case .deploy, .delete: "only a CloudFormation stack with a deploy section in agent.yaml can be changed"
        }
    }

    /// - Parameter deadline: when to give up; `nil` for work that may take hours.
    /// - Returns: a bucket and its manifest; `nil` for other services.
    package func content(until deadline: Instant? = nil) -> (content: ContentClient, manifest: ContentManifest)? {
        guard let s3 else { return nil }
        let content = ContentClient(s3.own.bucket, at: s3.shared, until: deadline)
        guard let place = s3.own.manifest?.split(separator: "/", maxSplits: 1), place.count == 2 else {
            return (content, ContentManifest(client: content, key: ContentManifest.defaultKey))
        }
        let client = ContentClient(String(place[0]), at: s3.shared, until: deadline)
        return (content, ContentManifest(client: client, key: String(place[1])))
    }
}

/// On whose behalf an action is carried out, and how.
package struct ServiceRequest: Sendable {
    package let service: ServiceName
    /// All tries of one step have the same, and no other step has it. By hand each run has its own.
    let mark: String
    /// When the runbook began; by hand it is now.
    let startedAt: Timestamp
    /// What the step says besides, by its name.
    let settings: [String: String]
    let environment: [String: String]
    private let directories: AgentDirectories?
    /// Prints a line, as hooks do.
    let print: @Sendable (String) -> Void

    /// - Parameters:
    ///   - service: its name in agent.yaml.
    ///   - settings: what an operator has asked for; for a step it is in the environment.
    ///   - environment: the variables of the hook.
    ///   - directories: where the agent records the latest epoch; `nil` for probes.
    ///   - print: prints a line.
    package init(
        _ service: ServiceName,
        _ settings: [String: String],
        environment: [String: String],
        directories: AgentDirectories? = nil,
        print: @escaping @Sendable (String) -> Void
    ) {
        self.service = service
        self.print = print
        self.environment = environment
        self.directories = directories
        let prefix = "HOLDFAST_"
        let stepSettings = environment.filter { $0.key.hasPrefix(prefix) }.map {
            ($0.key.dropFirst(prefix.count).lowercased(), $0.value)
        }
        self.settings = Dictionary(stepSettings) { first, _ in first }.merging(settings) { $1 }
        let now = SystemTime().wall
        startedAt = environment["HOLDFAST_STARTED_AT"].flatMap { Timestamp($0) } ?? now
        if let execution = environment["HOLDFAST_EXECUTION"], let step = environment["HOLDFAST_STEP"] {
            // What undoes the step is another thing.
            mark = "\(execution)/\(step)\(environment["HOLDFAST_UNDOING"] == nil ? "" : "/undone")"
        } else {
            mark = "by hand at \(now)"
        }
    }

    /// A step that has waited for a long time may have outlived its epoch (rule S3).
    func requireCurrentEpoch() throws(PortError) {
        if let directories { try HookOrigin(environment)?.requireCurrentEpoch(in: directories) }
    }

    /// Whether it is part of a drill that moves nothing.
    var isDrill: Bool { settings["kind"] == "drill" }

    /// The settings that are numbered from 1 after this prefix.
    func list(_ prefix: String) -> [String] {
        var items: [String] = []
        while let item = settings["\(prefix)\(items.count + 1)"] { items.append(item) }
        return items
    }
}

/// Restarts a unit of systemd on this host.
struct UnitRestart: ServiceWork {
    private let unit: String
    private let serviceRequest: ServiceRequest

    init(of unit: String, by serviceRequest: ServiceRequest) {
        self.unit = unit
        self.serviceRequest = serviceRequest
    }

    func run() async throws(PortError) {
        let command = Command(["systemctl", "restart", "--", unit])
        let (end, lastLine) = await command.run(within: CommandLimits.day, onOutput: serviceRequest.print)
        guard end != .exited(0) else { return }
        throw PortError(.rejected, "systemctl restart \(unit): \(lastLine.isEmpty ? end.summary : lastLine)")
    }

    func rehearse() async throws(PortError) {
        let (end, lastLine) = await Command(["systemctl", "cat", "--", unit]).run(within: .seconds(10)) { _ in }
        guard end != .exited(0) else { return }
        throw PortError(.rejected, lastLine.isEmpty ? "systemctl cat \(unit): \(end.summary)" : lastLine)
    }

    /// A unit does not show why it was started.
    func isDone() -> Bool? { nil }
}
