import AgentFile
import Domain
import Host
import Ports

/// An action on a service of agent.yaml, ready to be carried out.
package protocol ServiceWork: Sendable {
    /// - Throws: why it is not done, or may not be.
    func run() async throws(PortError)

    /// Whether it is done; `nil` where that cannot be seen.
    ///
    /// - Throws: why that is unknown.
    func isDone() async throws(PortError) -> Bool?

    /// Only looks at what the work will need.
    ///
    /// - Throws: why it could not be done.
    func rehearse() async throws(PortError)
}

extension ServiceDefinition {
    /// - Parameters:
    ///   - action: what is to be done.
    ///   - order: on whose behalf, and how.
    /// - Returns: the work, ready to be done.
    /// - Throws: ``PortError/Code/rejected`` when this service does not have that action.
    package func work(_ action: ServiceAction, by order: ServiceRequest) throws(PortError) -> any ServiceWork {
        guard actions.contains(action) else { throw PortError(.rejected, "\(order.service): \(remedy(for: action))") }
        if let lambda {
            if let alias = lambda.own.alias {
                return FunctionRollback(of: lambda.own.function, alias: alias, at: lambda.shared, by: order)
            }
            return FunctionRestart(of: lambda.own.function, at: lambda.shared, by: order)
        }
        if let cloudFront {
            let id = cloudFront.own.distribution
            return action == .moveAlias
                ? AliasMove(to: id, at: cloudFront.shared, by: order)
                : Invalidation(of: id, at: cloudFront.shared, by: order)
        }
        if let (content, manifest) = content() {
            return action == .manifest
                ? ManifestWriting(content: content, manifest: manifest, order: order)
                : try ContentRestore(of: content, manifest, by: order)
        }
        if let cloudFormation {
            return StackComparison(cloudFormation.own, at: cloudFormation.shared, print: order.print)
        }
        return UnitRestart(of: unit ?? "", by: order)
    }

    private func remedy(for action: ServiceAction) -> String {
        switch action {
        case .restart: "only a unit, or a Lambda function without an alias, can be restarted"
        case .rollback: "only a Lambda function with an alias can be rolled back"
        case .invalidate: "only a CloudFront distribution has copies to drop"
        case .moveAlias: "only a CloudFront distribution can take over a name"
        case .restore, .manifest: "only a bucket of S3 has objects"
        case .compare: "only a stack of CloudFormation has a template"
        }
    }

    /// - Parameter deadline: when to give up; `nil` for work that may take hours.
    /// - Returns: a bucket and its manifest; `nil` for other services.
    package func content(until deadline: Instant? = nil) -> (content: ContentClient, manifest: ContentManifest)? {
        guard let s3 else { return nil }
        let content = ContentClient(s3.own.bucket, at: s3.shared, until: deadline)
        guard let place = s3.own.manifest?.split(separator: "/", maxSplits: 1), place.count == 2 else {
            return (content, ContentManifest(client: content, key: ContentManifest.usualKey))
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
    /// Prints a line, as hooks do.
    let print: @Sendable (String) -> Void

    /// - Parameters:
    ///   - service: its name in agent.yaml.
    ///   - settings: what a person has asked for; for a step it is in the environment.
    ///   - environment: the variables of the hook.
    ///   - print: prints a line.
    package init(
        _ service: ServiceName,
        _ settings: [String: String],
        environment: [String: String],
        print: @escaping @Sendable (String) -> Void
    ) {
        self.service = service
        self.print = print
        let prefix = "HOLDFAST_"
        let ordered = environment.filter { $0.key.hasPrefix(prefix) }.map {
            ($0.key.dropFirst(prefix.count).lowercased(), $0.value)
        }
        self.settings = Dictionary(ordered) { first, _ in first }.merging(settings) { $1 }
        let now = SystemTime().wall
        startedAt = environment["HOLDFAST_STARTED_AT"].flatMap { Timestamp($0) } ?? now
        if let execution = environment["HOLDFAST_EXECUTION"], let step = environment["HOLDFAST_STEP"] {
            // What undoes the step is another thing.
            mark = "\(execution)/\(step)\(environment["HOLDFAST_UNDOING"] == nil ? "" : "/undone")"
        } else {
            mark = "by hand at \(now)"
        }
    }
}

/// Restarts a unit of systemd on this host.
struct UnitRestart: ServiceWork {
    private let unit: String
    private let order: ServiceRequest

    init(of unit: String, by order: ServiceRequest) {
        self.unit = unit
        self.order = order
    }

    func run() async throws(PortError) {
        let command = Command(["systemctl", "restart", "--", unit])
        let (end, lastWords) = await command.run(within: CommandLimits.day, tell: order.print)
        guard end != .exited(0) else { return }
        throw PortError(.rejected, "systemctl restart \(unit): \(lastWords.isEmpty ? end.summary : lastWords)")
    }

    func rehearse() async throws(PortError) {
        let (end, lastWords) = await Command(["systemctl", "cat", "--", unit]).run(within: .seconds(10)) { _ in }
        guard end != .exited(0) else { return }
        throw PortError(.rejected, lastWords.isEmpty ? "systemctl cat \(unit): \(end.summary)" : lastWords)
    }

    /// A unit does not show why it was started.
    func isDone() -> Bool? { nil }
}
