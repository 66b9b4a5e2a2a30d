import AgentFile
import Domain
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
    package func work(_ action: ServiceAction, by order: ServiceOrder) throws(PortError) -> any ServiceWork {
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
