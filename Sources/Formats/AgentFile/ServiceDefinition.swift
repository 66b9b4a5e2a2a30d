import ConfigurationFile
import Domain
import Ports

/// A service of an application, as agent.yaml defines it. Plans use its name only.
package struct ServiceDefinition: Sendable, Codable {
    /// Exactly one of these stands behind it. This is a unit of systemd on the agent's host.
    package var unit: String?
    package var lambda: SideBySide<FunctionDefinition, AWSServiceDefinition>?
    package var cloudFront: SideBySide<DistributionDefinition, AWSServiceDefinition>?
    package var s3: SideBySide<ContentDefinition, AWSServiceDefinition>?
    package var cloudFormation: SideBySide<StackDefinition, AWSServiceDefinition>?

    private enum CodingKeys: String, CodingKey {
        case unit, lambda, s3
        case cloudFront = "cloudfront"
        case cloudFormation = "cloudformation"
    }

    /// A function of AWS Lambda.
    package struct FunctionDefinition: Sendable, Codable {
        package var function: String
        /// What its clients call; without it they call the function itself.
        package var alias: String?
    }

    /// A distribution of Amazon CloudFront.
    package struct DistributionDefinition: Sendable, Codable {
        /// Its id.
        package var distribution: String
    }

    /// A bucket of S3 with versions.
    package struct ContentDefinition: Sendable, Codable {
        package var bucket: String
        /// The bucket and key of its manifest; without it that is in the same bucket.
        package var manifest: String?
    }

    /// What agents can do with it.
    package var actions: [ServiceAction] {
        if let lambda { return [lambda.own.alias == nil ? .restart : .rollback] }
        if cloudFront != nil { return [.invalidate, .moveAlias] }
        if cloudFormation != nil { return [.compare] }
        return s3 == nil ? [.restart] : [.restore, .manifest]
    }

    // MARK: Mistakes

    /// Refuses settings that contradict each other, or that name nothing.
    ///
    /// - Parameter place: where agent.yaml defines it.
    /// - Throws: ``PortError/Code/rejected`` naming the setting to correct.
    package func validate(at place: String) throws(PortError) {
        let given = [unit != nil, lambda != nil, cloudFront != nil, s3 != nil, cloudFormation != nil].filter { $0 }
        guard given.count == 1 else {
            throw PortError(.rejected, "\(place): write one of unit, lambda, cloudfront, s3 or cloudformation")
        }
        if let unit, unit.wholeMatch(of: /[A-Za-z0-9@:_.\\-]+/) == nil || unit.hasPrefix("-") {
            throw PortError(.rejected, "\(place).unit: write the name of a unit, such as shop.service")
        }
        if let lambda { try Self.validate(lambda, at: "\(place).lambda") }
        if let id = cloudFront?.own.distribution, id.wholeMatch(of: /[A-Z0-9]+/) == nil {
            throw PortError(.rejected, "\(place).cloudfront.distribution: write its id, such as EDFDVBD6EXAMPLE")
        }
        try cloudFront?.shared.validate(at: "\(place).cloudfront")
        if let cloudFormation {
            let place = "\(place).cloudformation"
            guard cloudFormation.shared.region != nil else { throw Self.missingRegion(at: place) }
            try cloudFormation.own.validate(at: place)
            try cloudFormation.shared.validate(at: place)
        }
        guard let s3 else { return }
        guard s3.shared.region != nil else { throw Self.missingRegion(at: "\(place).s3") }
        try BucketDefinition.validate(name: s3.own.bucket, at: "\(place).s3")
        if let manifest = s3.own.manifest, manifest.wholeMatch(of: /[a-z0-9][a-z0-9.-]+\/.+/) == nil {
            let remedy = "write a bucket and a key, such as acme-backups/assets.manifest"
            throw PortError(.rejected, "\(place).s3.manifest: \(remedy)")
        }
        try s3.shared.validate(at: "\(place).s3")
    }

    private static func validate(
        _ lambda: SideBySide<FunctionDefinition, AWSServiceDefinition>,
        at place: String
    ) throws(PortError) {
        guard lambda.own.function.wholeMatch(of: /[A-Za-z0-9_-]+/) != nil else {
            throw PortError(.rejected, "\(place).function: write its name only, such as shop-api")
        }
        guard lambda.own.alias?.wholeMatch(of: /[A-Za-z0-9_-]+/) != nil || lambda.own.alias == nil else {
            throw PortError(.rejected, "\(place).alias: write its name, such as live")
        }
        guard lambda.shared.region != nil else { throw missingRegion(at: place) }
        try lambda.shared.validate(at: place)
    }

    private static func missingRegion(at place: String) -> PortError {
        PortError(.rejected, "\(place).region: write where it is, such as eu-west-1")
    }
}

/// A stack of AWS CloudFormation, and where its template is kept, as agent.yaml defines them.
package struct StackDefinition: Sendable, Codable {
    package var stack: String
    /// A git repository on this host.
    package var repository: ConfiguredPath
    /// The template's file in it.
    package var template: String
    /// Such as `main`, `origin/main` or a tag; `HEAD` where the file does not say.
    package var revision: String?

    /// - Throws: ``PortError/Code/rejected`` naming the setting to correct.
    func validate(at place: String) throws(PortError) {
        guard stack.wholeMatch(of: /[A-Za-z][A-Za-z0-9-]*/) != nil else {
            throw PortError(.rejected, "\(place).stack: write its name, such as shop")
        }
        guard !template.isEmpty, !template.hasPrefix("/") else {
            throw PortError(
                .rejected,
                "\(place).template: write its path inside the repository, such as aws/shop.yaml"
            )
        }
        guard revision?.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9._\/-]*/) != nil || revision == nil else {
            throw PortError(.rejected, "\(place).revision: write a branch, a tag or a commit, such as origin/main")
        }
    }
}
