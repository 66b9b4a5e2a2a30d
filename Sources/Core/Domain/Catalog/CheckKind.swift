/// A kind of health check. `LocalCheckRunner` implements them on agents.
package enum CheckKind: String, Kind {
    case http
    case tcp
    case dns
    case hook
    case postgres
    case postgresReplication = "postgres.replication"
    case filesReplication = "files.replication"
    case backup
    case cloudWatchAlarm = "cloudwatch.alarm"
    case cloudWatchMetric = "cloudwatch.metric"
    case cloudWatchLogs = "cloudwatch.logs"
    case cloudFront = "cloudfront"
    case manifest = "s3.manifest"
    case bucket = "s3.bucket"
    case parameter
    case cloudFormation = "cloudformation"
    case steering = "route53.steering"
    case kubernetes

    package static let noun = "check"

    package var entry: CatalogEntry { traits.entry }

    private var traits: Traits {
        switch self {
        case .http: Self.httpTraits
        case .tcp: Self.tcpTraits
        case .dns: Self.dnsTraits
        case .hook: Self.hookTraits
        case .postgres: Self.postgresTraits
        case .postgresReplication: Self.postgresReplicationTraits
        case .filesReplication: Self.filesReplicationTraits
        case .backup: Self.backupTraits
        case .cloudWatchAlarm: Self.alarmTraits
        case .cloudWatchMetric: Self.metricTraits
        case .cloudWatchLogs: Self.logsTraits
        case .cloudFront: Self.cloudFrontTraits
        case .manifest: Self.manifestTraits
        case .bucket: Self.bucketTraits
        case .parameter: Self.parameterTraits
        case .cloudFormation: Self.cloudFormationTraits
        case .steering: Self.steeringTraits
        case .kubernetes: Self.kubernetesTraits
        }
    }

    package var defaults: CheckDefinition {
        CheckDefinition(id: "", uses: Use(self), every: traits.every, timeout: traits.timeout, measures: traits.measure)
    }

    /// What its figures measure by default.
    package var measure: CheckDefinition.Measure? { traits.measure }

    /// Whether it can measure what a failover would lose, if the plan asks for that.
    package var canMeasureLoss: Bool { traits.canMeasureLoss }

    /// Whether it probes a database on the agent's own host.
    package var probesDatabase: Bool { traits.subject == .database }

    /// Whether it reads the replication state of such a database, on whichever engine.
    package var readsReplication: Bool { probesDatabase && measure == .replicationLag }

    /// Whether it queries an AWS service, which does not show whether customers can reach a region.
    package var queriesAWS: Bool { !entry.permissions.isEmpty }

    /// Where a check with these parameters connects to; `nil` for kinds that name no port, and for invalid parameters.
    package func endpoint(_ parameters: Parameters) -> (host: String, port: UInt16)? { traits.endpoint(parameters) }

    /// Whether it is specific to its subject region even though no parameter names that region.
    package var findsItsRegion: Bool { traits.subject != nil || traits.findsItsRegion }

    /// The step whose hook shows that an agent has the database, backups, service or parameter that the check probes;
    /// `nil` for other checks.
    package var ownersStep: AgentStep? {
        switch traits.subject {
        case .database: .database(.postgres, .promote)
        case .backup: .backup(.test)
        case .service where self == .kubernetes: .service(.scale)
        case .service: .service(self == .cloudFormation ? .compare : .manifest)
        case .parameter: .parameterSet
        case .directory: .filesPromote
        case .hook, nil: nil
        }
    }

    /// The hook of ``ownersStep``.
    package func ownersHook(_ parameters: Parameters) -> HookName? { ownersStep?.hook(parameters) }
}

// MARK: The kinds

extension CheckKind {
    /// All properties of one kind.
    struct Traits {
        var entry: CatalogEntry
        /// The kind of agent.yaml resource that it probes, if any.
        var subject: AgentNoun?
        var measure: CheckDefinition.Measure?
        var canMeasureLoss = false
        /// Only for checks that probe no agent.yaml resource.
        var findsItsRegion = false
        var every = Duration.seconds(1)
        var timeout = Duration.seconds(2)
        var endpoint: @Sendable (Parameters) -> (host: String, port: UInt16)? = { _ in nil }
    }

    private static let httpTraits = Traits(
        entry: CatalogEntry(
            meaning: "Requests a URL and checks the response.",
            parameters: [.required("url", .url, "the URL to request")] + ParameterDescription.ofWebResponse
        ),
        endpoint: { $0["url"]?.scalarText.flatMap { WebAddress($0) }.map { ($0.host, $0.port) } }
    )

    private static let tcpTraits = Traits(
        entry: CatalogEntry(
            meaning: "Opens a TCP connection; on port 3306 it also completes the handshake of MySQL or MariaDB.",
            parameters: [
                .optional("host", .host, "a host name or address"),
                .optional("port", .number(1...65_535), "the port"),
                .optional("address", .host, "host and port in one, for example {{region.endpoints.database}}"),
                .optional(
                    "any_of",
                    .text,
                    "several such addresses, separated by commas, of which one must pass; for example a database's members"
                ),
                .optional(
                    "allow_refused",
                    .flag,
                    "true: a refused connection passes too, because it shows that the host can be reached"
                ),
            ],
            alternatives: [["host", "port"], ["address"], ["any_of"]]
        ),
        endpoint: { parameters in
            if let address = parameters["address"]?.scalarText.flatMap({ HostAndPort($0) }) {
                return address.port.map { (address.host, $0) }
            }
            guard let host = parameters["host"]?.scalarText else { return nil }
            return parameters["port"]?.scalarText.flatMap { UInt16($0) }.map { (host, $0) }
        }
    )

    private static let dnsTraits = Traits(
        entry: CatalogEntry(
            meaning:
                "Queries a name server for a record, and fails on a wrong answer, an error or a timeout. A refused query counts as unknown.",
            parameters: [
                .required("server", .host, "the name server, for example {{region.endpoints.dns}}"),
                .required("name", .text, "the name to ask for"),
                .optional("type", .choice(["A", "AAAA", "CNAME", "NS", "TXT"]), "the type of the record; default: A"),
                .optional("values", .list(.text), "the expected values, in any order; default: any"),
                .optional(
                    "primary",
                    .host,
                    "the zone's primary; fails if `server` is behind the primary's SOA serial from the previous check"
                ),
            ]
        ),
        // A secondary may take some seconds to learn of a change.
        every: .seconds(10),
        timeout: .seconds(3)
    )

    private static let hookTraits = Traits(
        entry: CatalogEntry(
            meaning:
                "Runs a hook: exit code 0 passes, 1 warns, and 2 or a timeout fails. Other codes count as unknown.",
            parameters: [
                .required("hook", .agents(.hook), "its name in agent.yaml"),
                .optional("parameters", .settings, "passed to the command as HOLDFAST_NAME environment variables"),
            ]
        ),
        subject: .hook,
        canMeasureLoss: true
    )

    private static let postgresTraits = Traits(
        entry: CatalogEntry(
            meaning: "Checks a PostgreSQL server, with a test write if it is a primary.",
            parameters: [
                .required("database", .agents(.database), "its name in agent.yaml"),
                .optional(
                    "writes",
                    .flag,
                    "false: skip the test write, which adds a little WAL"
                ),
                .optional(
                    "latency_above",
                    .duration,
                    "fails if the test write (or, without one, connecting) takes longer"
                ),
                .optional(
                    "connections_above",
                    .number(1...100),
                    "warns if connection usage exceeds this percentage"
                ),
                .optional("transaction_above", .duration, "warns if a transaction is open for longer"),
                .optional(
                    superviseParameter,
                    .flag,
                    "true: a primary that crashes or hangs is restarted; if that fails, its region is `failed`"
                ),
                .optional(
                    "hang_timeout",
                    .duration,
                    "with `supervise`: how long the server may hang after a failed check; default: 6s"
                ),
            ]
        ),
        subject: .database
    )

    private static let postgresReplicationTraits = Traits(
        entry: CatalogEntry(
            meaning:
                "Measures a PostgreSQL standby's replication lag. On a primary, warns of idle or lost slots.",
            parameters: [
                .required("database", .agents(.database), "its name in agent.yaml"),
                .optional("warn_above", .duration, "warns if the replication lag may exceed this"),
                .optional("fail_above", .duration, "fails if the replication lag may exceed this"),
            ]
        ),
        subject: .database,
        measure: .replicationLag,
        canMeasureLoss: true
    )

    private static let backupTraits = Traits(
        entry: CatalogEntry(
            meaning: "Checks the backups of its region: age and size of the newest one, and how far back they go.",
            parameters: [
                .required("backup", .agents(.backup), "its name in agent.yaml"),
                .optional(
                    "age_above",
                    .duration,
                    "fails if a restore would lose more than this, now or just before the next backup; default: the RPO"
                ),
                .optional("keep", .duration, "fails if the backups do not go back that far"),
                .optional(
                    "size_below",
                    .number(0...100),
                    "fails if the newest backup is below this percentage of the size of earlier ones; default: 50"
                ),
            ]
        ),
        subject: .backup,
        canMeasureLoss: true,
        // Backups are rare, and listing a big directory takes a while.
        every: .seconds(30),
        timeout: .seconds(20)
    )
}

// Checks of recovery prerequisites.
extension CheckKind {
    private static let bucketTraits = Traits(
        entry: CatalogEntry(
            meaning: "Fails if versioning is not enabled on an S3 bucket.",
            parameters: [
                .required("service", .agents(.service), "its name in agent.yaml"),
                .optional("replicated", .flag, "true: also fails if the bucket has no enabled replication rule"),
            ],
            permissions: .readingBucketSettings
        ),
        subject: .service,
        every: .seconds(3600),
        timeout: .seconds(30)
    )

    private static let kubernetesTraits = Traits(
        entry: CatalogEntry(
            meaning: "Fails if a Kubernetes Deployment or StatefulSet has too few available replicas.",
            parameters: [
                .required("service", .agents(.service), "its name in agent.yaml"),
                .optional(
                    "at_least",
                    .number(1...100_000),
                    "the minimum number of available replicas; default: 1, or 0 if the workload is scaled to zero"
                ),
            ]
        ),
        subject: .service,
        every: .seconds(10),
        timeout: .seconds(5)
    )

    private static let parameterTraits = Traits(
        entry: CatalogEntry(
            meaning: "Fails if a parameter of the application is empty.",
            parameters: [.required("parameter", .agents(.parameter), "its name in agent.yaml")]
        ),
        subject: .parameter,
        every: .seconds(300),
        timeout: .seconds(20)
    )

    private static let cloudFormationTraits = Traits(
        entry: CatalogEntry(
            meaning: "Fails if an AWS CloudFormation stack differs from its template in Git.",
            parameters: [.required("service", .agents(.service), "its name in agent.yaml")],
            permissions: .readingStack
        ),
        subject: .service,
        every: .seconds(3600),
        timeout: .seconds(120)
    )
}

extension ParameterDescription {
    /// The parameters for connecting to an AWS service.
    static let ofAWS: [ParameterDescription] = [
        .optional(
            "credentials_file",
            .file,
            "an AWS credentials file; default: the environment, ~/.aws, or the host's role"
        ),
        .optional(
            "profile",
            .text,
            "the profile in `credentials_file`, or, for a check without one, in ~/.aws; default: `default`"
        ),
        .optional("endpoint", .url, "a custom endpoint URL for the AWS service"),
    ]

    /// The parameters for an HTTP request and its expected response.
    static let ofWebResponse: [ParameterDescription] = [
        .optional("statuses", .list(.number(100...599)), "accepted status codes; default: any 2xx"),
        .optional("contains", .text, "text that the response body must contain"),
        .credentialsFile,
        .optional("trust_file", .file, "the CA certificates to trust; default: the system's"),
        .optional(
            "certificate_days_left",
            .number(0...3650),
            "if the certificate expires sooner, a check warns and a drill fails"
        ),
    ]

    static let credentialsFile = optional(
        "credentials_file",
        .file,
        "a one-line file with USER:PASSWORD or a full `Authorization: ...` header"
    )
}
