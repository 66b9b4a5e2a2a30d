// Checks that query AWS services.
extension CheckKind {
    /// The parameter by which an assignment tells the agent that a metric is a replication lag.
    package static let isLagParameter: String = "is_lag"

    static let cloudFrontTraits = Traits(
        entry: CatalogEntry(
            meaning: "Fails if an Amazon CloudFront distribution is disabled or lacks an expected domain name.",
            parameters: [
                .required("distribution", .text, "its id, such as EDFDVBD6EXAMPLE"),
                .optional("alias", .domain, "an alternate domain name (CNAME) that it must have"),
                .optional(
                    "spare_for",
                    .domain,
                    "a domain that it must be able to take over; AWS requires a TXT record"
                ),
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
                    "fails if more than this percentage of the objects have been overwritten; default: no limit"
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
            meaning: "Fails while an Amazon CloudWatch alarm is firing.",
            parameters: [
                .required("alarm", .text, "the name of a metric alarm or composite alarm")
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
            meaning: "Fails while the latest value of an Amazon CloudWatch metric breaches a threshold.",
            parameters: [
                .required("namespace", .text, "such as AWS/Lambda"),
                .required("metric", .text, "its name, such as Errors"),
                .optional("dimensions", .settings, "the metric's dimensions, such as {FunctionName: shop-api}"),
                .optional(
                    "statistic",
                    .choice(["Sum", "Average", "Maximum", "Minimum", "SampleCount"]),
                    "how to aggregate the data points in each period; default: Sum"
                ),
                .optional("period", .duration, "the aggregation period, in whole minutes; default: 1m"),
                .optional("above", .decimal, "fails if the value is higher"),
                .optional("below", .decimal, "fails if the value is lower"),
                .optional(
                    "no_data",
                    .choice(["passes", "fails"]),
                    "the result if the metric has no data; if unset, the check neither passes nor fails"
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
                .required("pattern", .text, "a CloudWatch Logs filter pattern, such as ERROR"),
                .optional("within", .duration, "how far back to search; default: 5m"),
                .optional("above", .number(0...10_000), "fails if there are more matches than this; default: 0"),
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
        [optional("aws_region", .text, "the AWS region, such as us-east-1; default: the region's name in the plan")]
        + ofAWS
}
