/// An action on a service named in agent.yaml. Each action is one of the agent's hooks.
package enum ServiceAction: String, Hashable, Sendable, CaseIterable {
    /// Restarts it with its current configuration.
    case restart = "service.restart"
    /// Rolls back to the previous version.
    case rollback = "service.rollback"
    /// Invalidates its pages in the edge caches.
    case invalidate = "cloudfront.invalidate"
    /// Moves a domain name to another distribution.
    case moveAlias = "cloudfront.move_alias"
    /// Restores deleted or overwritten objects.
    case restore = "s3.restore"
    /// Records a manifest of the bucket's objects.
    case manifest = "s3.manifest"
    /// Compares a stack with its template.
    case compare = "cloudformation.compare"

    /// The name of the agent's subcommand for it.
    package var verb: String { rawValue.split(separator: ".").last.map { String($0) } ?? rawValue }

    /// The name of the hook that does it.
    package func hook(for service: ServiceName) -> HookName { HookName("\(rawValue).\(service)") }

    /// The parameter that lists the paths to invalidate, and the prefix of their numbered variables in the hook's
    /// environment.
    package static let paths = "paths"
    package static let path = "path_"

    var entry: CatalogEntry {
        switch self {
        case .restart: Self.restartEntry
        case .rollback: Self.rollbackEntry
        case .invalidate: Self.invalidateEntry
        case .moveAlias: Self.moveAliasEntry
        case .restore: Self.restoreEntry
        case .manifest: Self.manifestEntry
        case .compare: Self.compareEntry
        }
    }

    private static let restartEntry = entry(
        "Restarts a service: a unit of systemd, or a Lambda function, so that it reads its settings again.",
        .optional("everywhere", .flag, "true: on every agent there that has it, not only one"),
        timeout: .seconds(120)
    )
    private static let rollbackEntry = entry(
        "Rolls a Lambda function back to its previous version, by its alias.",
        .optional(
            "version",
            .text,
            "another version, such as 41; the output `left` of an earlier step rolls forward again"
        ),
        timeout: .seconds(120),
        outputs: .namedByStep
    )
    private static let invalidateEntry = entry(
        "Invalidates paths in the cache of Amazon CloudFront.",
        .optional(paths, .list(.text), "such as /img/*; default: everything"),
        // It has to reach every edge location.
        timeout: .seconds(1800)
    )
    private static let moveAliasEntry = entry(
        "Moves a name from one Amazon CloudFront distribution to another, such as a spare one.",
        .required("alias", .domain, "the name that customers ask for"),
        timeout: .seconds(1800)
    )
    private static let restoreEntry = entry(
        "Restores deleted or overwritten objects of an S3 bucket from their earlier versions.",
        .optional("prefix", .text, "only keys that begin with this"),
        .optional(
            "since",
            .either(.duration, .either(.time, .choice(["manifest"]))),
            "when they were still right: so long before the runbook began, at that time, or at the last s3.manifest; default: 1h"
        ),
        timeout: .seconds(6 * 3600)
    )
    private static let manifestEntry = entry(
        "Records which objects an S3 bucket has now, for the check of the same name and for s3.restore.",
        timeout: .seconds(3600)
    )

    private static let compareEntry = entry(
        "Compares a stack of AWS CloudFormation with its template in a git repository, and fails if they differ.",
        timeout: .seconds(120)
    )

    private static func entry(
        _ meaning: String,
        _ own: ParameterDescription...,
        timeout: Duration,
        outputs: CatalogEntry.Outputs = .none
    ) -> CatalogEntry {
        CatalogEntry(
            meaning: meaning,
            parameters: [
                .required("region", .region, "where the agents are that do it"),
                .required("service", .agents(.service), "its name in agent.yaml"),
            ] + own,
            outputs: outputs,
            actsOutside: true,
            isFenced: true,
            defaultTimeout: timeout,
            // Idempotent: each run sees what the previous one did.
            isSafeToRepeat: true
        )
    }
}
