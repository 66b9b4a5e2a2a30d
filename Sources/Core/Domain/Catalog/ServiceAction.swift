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
    /// Changes the number of its pods, tasks or instances.
    case scale = "service.scale"
    /// Creates or updates a stack.
    case deploy = "cloudformation.deploy"
    /// Deletes a stack that a rehearsal created.
    case delete = "cloudformation.delete"
    /// Runs a Kubernetes Job.
    case run = "service.run"
    /// Applies a patch to a Kubernetes object.
    case patch = "service.patch"

    /// The name of the agent's subcommand for it.
    package var verb: String { rawValue.split(separator: ".").last.map { String($0) } ?? rawValue }

    /// The name of the hook that does it.
    package func hook(for service: ServiceName) -> HookName { HookName("\(rawValue).\(service)") }

    /// The parameter that lists the paths to invalidate, and the prefix of their numbered variables in the hook's
    /// environment.
    package static let paths = "paths"
    package static let path = "path_"
    /// The same for a stack's parameters. Each variable holds `Name=value`, because names are case-sensitive.
    package static let parameters = "parameters"
    package static let parameter = "parameter_"
    /// The valid capacities. An Auto Scaling group may count in MiB of memory.
    package static let capacities: ClosedRange<Int> = 0...100_000_000

    var entry: CatalogEntry {
        switch self {
        case .restart: Self.restartEntry
        case .rollback: Self.rollbackEntry
        case .invalidate: Self.invalidateEntry
        case .moveAlias: Self.moveAliasEntry
        case .restore: Self.restoreEntry
        case .manifest: Self.manifestEntry
        case .compare: Self.compareEntry
        case .scale: Self.scaleEntry
        case .deploy: Self.deployEntry
        case .delete: Self.deleteEntry
        case .run: Self.runEntry
        case .patch: Self.patchEntry
        }
    }

    private static let restartEntry = restart.entry(
        "Restarts a systemd unit, a Lambda function or a Kubernetes workload, so that it reads its settings again.",
        .optional("everywhere", .flag, "true: restart it on every agent in the region that defines it"),
        timeout: .seconds(120),
        permissions: [
            AWSPermission("lambda", ["GetFunctionConfiguration", "UpdateFunctionConfiguration"], on: .function)
        ],
        summary: { "Restarts \($0.service)." }
    )
    private static let rollbackEntry = rollback.entry(
        "Rolls a Lambda function's alias or a Kubernetes Deployment back to its previous version.",
        .optional(
            "version",
            .text,
            "a specific version, such as 41. The step reports the version that it replaced in an output named `left`"
        ),
        outputs: .namedByStep,
        timeout: .seconds(120),
        requirement: "with the alias of its Lambda function, or as a Kubernetes Deployment",
        permissions: [
            AWSPermission(
                "lambda",
                ["GetAlias", "UpdateAlias", "ListVersionsByFunction", "GetFunctionConfiguration"],
                on: .function
            )
        ],
        summary: {
            "Switches \($0.service) to \($0.given("version").map { "version \($0)" } ?? "its previous version")."
        },
        options: { $0.options("version") },
        lastingChange: {
            LastingChange(
                what: "rolls \($0["service"]) back to an earlier version",
                undoing: "to undo that: holdfast-agent service rollback \($0["service"]) --version NUMBER",
                staysForCustomers: true
            )
        }
    )
    private static let invalidateEntry = invalidate.entry(
        "Invalidates paths in an Amazon CloudFront cache.",
        .optional(paths, .list(.text), "such as /img/*; default: everything"),
        .optional("alias", .domain, "invalidate whichever distribution in agent.yaml has this name now"),
        .optional("origin_url", .url, "fail without invalidating unless this URL of the origin responds with 2xx"),
        // It has to reach every edge location.
        timeout: .seconds(1800),
        requirement: "as a distribution of CloudFront",
        permissions: [
            AWSPermission(
                "cloudfront",
                ["GetDistribution", "CreateInvalidation", "GetInvalidation"],
                on: .distribution
            )
        ],
        summary: { "Clears the CDN's cache of \($0.service)." },
        options: { $0.option("--path", forEachOf: paths) + $0.options("alias", "origin_url") }
    )
    private static let moveAliasEntry = moveAlias.entry(
        "Moves an alternate domain name (CNAME) to another Amazon CloudFront distribution, such as a spare.",
        .required("alias", .domain, "the domain name to move"),
        outputs: .namedByStep,
        timeout: .seconds(1800),
        requirement: "as a distribution of CloudFront",
        permissions: [
            AWSPermission("cloudfront", ["GetDistribution", "AssociateAlias"], on: .distribution),
            // For the distribution that currently has the alias, which no file names.
            AWSPermission("cloudfront", ["UpdateDistribution"], on: .anyDistribution),
        ],
        summary: { "Moves \($0["alias"]) to the distribution \($0.service)." },
        options: { $0.options("alias") },
        lastingChange: {
            LastingChange(
                what: "moves \($0["alias"]) to \($0["service"])",
                undoing: "to undo that, move it back: holdfast-agent service move_alias SERVICE --alias \($0["alias"])",
                staysForCustomers: true
            )
        }
    )
    private static let restoreEntry = restore.entry(
        "Restores deleted or overwritten objects of an S3 bucket from their earlier versions.",
        .optional("prefix", .text, "only keys that begin with this"),
        .optional(
            "since",
            .either(.duration, .either(.time, .choice(["manifest"]))),
            "the recovery point: a duration before the runbook began, a time, or the last s3.manifest; default: 1h"
        ),
        timeout: .seconds(6 * 3600),
        requirement: "as a bucket of S3",
        permissions: [
            AWSPermission("s3", ["GetBucketVersioning", "ListBucketVersions"], on: .bucket),
            AWSPermission(
                "s3",
                [
                    "GetObject", "GetObjectVersion", "GetObjectVersionTagging", "GetObjectVersionAcl", "PutObject",
                    "PutObjectTagging", "PutObjectAcl", "DeleteObjectVersion", "AbortMultipartUpload",
                ],
                on: .objects
            ),
        ] + .onManifest("GetObject"),
        summary: {
            "Restores the objects of \($0.service) that were deleted or overwritten (since: \($0.given("since") ?? "1h"))."
        },
        options: { $0.options("since", "prefix") },
        lastingChange: {
            LastingChange(
                what: "reverts objects of \($0["service"])",
                undoing:
                    "to undo that, restore them as they were just before: holdfast-agent service restore \($0["service"]) --since TIME",
                staysForCustomers: true
            )
        }
    )
    private static let manifestEntry = manifest.entry(
        "Records an S3 bucket's current objects, for use by the s3.manifest check and the s3.restore step.",
        timeout: .seconds(3600),
        requirement: "as a bucket of S3",
        permissions: [
            AWSPermission("s3", ["GetBucketVersioning", "ListBucketVersions"], on: .bucket),
            AWSPermission("s3", ["GetObject", "PutObject", "AbortMultipartUpload"], on: .objects),
        ] + .onManifest("GetObject", "PutObject", "AbortMultipartUpload"),
        summary: { "Records which objects \($0.service) has." }
    )

    private static let compareEntry = compare.entry(
        "Compares an AWS CloudFormation stack with its template in Git, and fails if they differ.",
        timeout: .seconds(120),
        requirement: "as a stack of CloudFormation",
        permissions: .readingStack,
        summary: { "Compares \($0.service) with its template in git." }
    )

    // The permissions of these three depend on the service's definition, from which `plan iam` derives them.
    private static let scaleEntry: CatalogEntry = scale.entry(
        "Scales an ECS service, an Auto Scaling group or a Kubernetes workload, and waits until that capacity is healthy.",
        .optional("at_least", .number(1...capacities.upperBound), "scale up to this capacity; never scales down"),
        .optional("to", .number(capacities), "scale up or down to this capacity"),
        alternatives: [["at_least"], ["to"]],
        timeout: .seconds(900),
        preparation: .inTarget,
        requirement: "as an ECS service, an Auto Scaling group or a Kubernetes workload",
        summary: { "Scales \($0.service) to \($0.capacity)." },
        options: { $0.options("at_least", "to") },
        lastingChange: {
            LastingChange(
                what: "scales \($0["service"]) to \($0.capacity)",
                undoing: "to undo that: holdfast-agent service scale \($0["service"]) --to NUMBER"
            )
        }
    )
    private static let deployEntry: CatalogEntry = deploy.entry(
        "Creates or updates an AWS CloudFormation stack, waits until it is complete, and passes on its outputs.",
        .optional(parameters, .settings, "values for the stack parameters that agent.yaml lists in step_parameters"),
        outputs: .namedByStep,
        timeout: .seconds(1800),
        preparation: .inTarget,
        requirement: "as a CloudFormation stack with a deploy section",
        summary: { "Deploys the stack \($0.service)." },
        options: { $0.assignments(parameters).flatMap { ["--parameter", $0] } },
        lastingChange: {
            LastingChange(
                what: "deploys \($0["service"])",
                undoing: "to undo that, deploy the previous template and parameters"
            )
        }
    )
    private static let deleteEntry: CatalogEntry = delete.entry(
        "Deletes an AWS CloudFormation stack that a rehearsal created, and refuses any other.",
        timeout: .seconds(1800),
        requirement: "as a CloudFormation stack with a deploy section",
        summary: { "Deletes the stack \($0.service), if a rehearsal created it." }
    )

    private static let runEntry: CatalogEntry = run.entry(
        "Creates a Kubernetes Job from a CronJob, and waits until it has succeeded.",
        timeout: .seconds(900),
        preparation: .inTarget,
        requirement: "as a Kubernetes CronJob",
        summary: { "Runs the job \($0.service)." }
    )
    private static let patchEntry: CatalogEntry = patch.entry(
        "Applies the patch that agent.yaml defines under this name to a Kubernetes object.",
        timeout: .seconds(120),
        preparation: .inTarget,
        requirement: "as a Kubernetes object with a patch",
        summary: { "Applies the patch \($0.service)." },
        lastingChange: {
            LastingChange(what: "applies the patch \($0["service"])", undoing: "to undo that, apply the opposite patch")
        }
    )

    private func entry(
        _ meaning: String,
        _ own: ParameterDescription...,
        alternatives: [[String]] = [],
        outputs: CatalogEntry.Outputs = .none,
        timeout: Duration,
        preparation: CatalogEntry.Preparation = .never,
        requirement: String? = nil,
        permissions: [AWSPermission] = [],
        summary: @escaping CatalogEntry.PerStep<String>,
        options: @escaping CatalogEntry.PerStep<[String]> = { _ in [] },
        lastingChange: CatalogEntry.PerStep<LastingChange>? = nil
    ) -> CatalogEntry {
        CatalogEntry(
            meaning: meaning,
            parameters: [
                .required("region", .region, "the region whose agents run the step"),
                .required("service", .agents(.service), "its name in agent.yaml"),
            ] + own,
            alternatives: alternatives,
            outputs: outputs,
            actsOutside: true,
            isFenced: true,
            defaultTimeout: timeout,
            // Idempotent: each run sees what the previous one did.
            isSafeToRepeat: true,
            preparation: preparation,
            mayUseFencedPorts: true,
            requirement: requirement,
            permissions: permissions,
            summary: summary,
            agentArguments: { ["service", verb, $0["service"]] + options($0) },
            lastingChange: lastingChange
        )
    }
}

extension StepArguments {
    fileprivate var capacity: String { given("to") ?? "at least \(self["at_least"])" }
    fileprivate var service: String { "\(self["service"]) in \(self["region"])" }
}
