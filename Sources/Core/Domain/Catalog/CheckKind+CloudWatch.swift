// Checks that query AWS services.
extension CheckKind {
    /// The parameter by which an assignment tells the agent that a metric is a replication lag.
    package static let isLagParameter: String = "is_lag"

    static let cloudFrontTraits = Traits(
        entry: CatalogEntry(
            meaning: "Asks Amazon CloudFront for a distribution, and fails if it is disabled or lacks a name.",
            parameters: [
                .required("distribution", .text, "its id, such as EDFDVBD6EXAMPLE"),
                .optional("alias", .domain, "a name that it must answer to"),
                .optional("spare_for", .domain, "a name that it must be able to take over: AWS demands a TXT record"),
                .optional(
                    "origin_group",
                    .list(.domain),
                    "the domain names of two origins that it must fail over between"
                ),
            ] + ParameterDescription.ofAWS,
            permissions: [AWSPermission("cloudfront", ["GetDistribution"], on: .distribution)]
        ),
        findsItsRegion: true,
        every: .seconds(60),
        timeout: .seconds(10)
    )

    static let steeringTraits = Traits(
        entry: CatalogEntry(
            meaning:
                "Reports to Amazon CloudWatch whether the region is active; a plan with steered records gets it automatically.",
            parameters: ParameterDescription.ofAWS,
            permissions: [AWSPermission("cloudwatch", ["PutMetricData"], on: .holdfastMetrics)]
        ),
        findsItsRegion: true,
        // Route 53 evaluates whole minutes, and each request is billed.
        every: .seconds(20),
        timeout: .seconds(10)
    )

    static let manifestTraits = Traits(
        entry: CatalogEntry(
            meaning: "Compares an S3 bucket with its manifest, and fails if objects are missing or damaged.",
            parameters: [
                .required("service", .agents(.service), "its name in agent.yaml"),
                .optional(
                    "changed_above",
                    .number(0...100),
                    "fails if more of the objects were overwritten since, in percent; default: any may be"
                ),
            ],
            permissions: .readingBucketSettings + [AWSPermission("s3", ["GetObject"], on: .objects)]
                + .onManifest("GetObject")
        ),
        subject: .service,
        // A million objects are a thousand requests.
        every: .seconds(3600),
        timeout: .seconds(900)
    )

    static let alarmTraits = Traits(
        entry: CatalogEntry(
            meaning: "Asks Amazon CloudWatch for an alarm, and fails while it is on.",
            parameters: [
                .required("alarm", .text, "its name; metric alarms and composite alarms will do")
            ] + ParameterDescription.ofCloudWatch,
            permissions: [AWSPermission("cloudwatch", ["DescribeAlarms"], on: .any)]
        ),
        findsItsRegion: true,
        // Alarms change every ten seconds at most.
        every: .seconds(10),
        timeout: .seconds(8)
    )

    static let metricTraits = Traits(
        entry: CatalogEntry(
            meaning: "Asks Amazon CloudWatch for a metric, and fails while its newest value is beyond a limit.",
            parameters: [
                .required("namespace", .text, "such as AWS/Lambda"),
                .required("metric", .text, "its name, such as Errors"),
                .optional("dimensions", .settings, "the metric's dimensions, such as {FunctionName: shop-api}"),
                .optional(
                    "statistic",
                    .choice(["Sum", "Average", "Maximum", "Minimum", "SampleCount"]),
                    "how the values of a period become one; default: Sum"
                ),
                .optional("period", .duration, "whole minutes; default: 1m"),
                .optional("above", .decimal, "fails if the value is higher"),
                .optional("below", .decimal, "fails if the value is lower"),
                .optional(
                    "no_data",
                    .choice(["passes", "fails"]),
                    "the result if the metric has no data; default: unknown"
                ),
            ] + ParameterDescription.ofCloudWatch,
            alternatives: [["above"], ["below"]],
            permissions: [AWSPermission("cloudwatch", ["GetMetricStatistics"], on: .any)]
        ),
        canMeasureLoss: true,
        findsItsRegion: true,
        // Each request is billed.
        every: .seconds(60),
        timeout: .seconds(8)
    )

    static let logsTraits = Traits(
        entry: CatalogEntry(
            meaning: "Searches Amazon CloudWatch Logs, and fails while there are too many matches.",
            parameters: [
                .required("group", .text, "the log group, such as /aws/lambda/shop-api"),
                .required("pattern", .text, "what to look for, as CloudWatch Logs writes filters, such as ERROR"),
                .optional("within", .duration, "how far back; default: 5m"),
                .optional("above", .number(0...10_000), "fails if there are more; default: 0"),
            ] + ParameterDescription.ofCloudWatch,
            permissions: [AWSPermission("logs", ["FilterLogEvents"], on: .logGroup)]
        ),
        findsItsRegion: true,
        // An account is rate-limited to a few requests per second.
        every: .seconds(30),
        timeout: .seconds(20)
    )
}

extension ParameterDescription {
    fileprivate static let ofCloudWatch =
        [optional("aws_region", .text, "where it is, such as us-east-1; default: the name of the plan's region")]
        + ofAWS
}
