import ArgumentParser
import Client
import Domain

/// The options of `holdfast init` for Kubernetes.
struct KubernetesOptions: ParsableArguments {
    @Flag(help: "Each region is a Kubernetes cluster: generate Helm values, Secrets and Roles instead of bundles.")
    var kubernetes: Bool = false

    @Option(
        help: ArgumentHelp(
            "With --kubernetes: the pods run the images NAME-agent:TAG and NAME-controller:TAG.",
            valueName: "name:tag"
        )
    )
    var images: String?

    @Option(
        help: ArgumentHelp("With --kubernetes: the application's namespace; by default its name.", valueName: "name")
    )
    var namespace: String?

    @Option(
        help: ArgumentHelp(
            "With --kubernetes: the CloudNativePG Cluster of a region that serves; give it for both.",
            valueName: "region=name"
        )
    )
    var cnpg: [String] = []

    @Option(
        help: ArgumentHelp(
            "With --cnpg: the application's database; by default app. With --repository: the database to back up; in a cluster, by default the application's name.",
            valueName: "name"
        )
    )
    var database: String?

    @Flag(help: "With --kubernetes: the application stores nothing, so it may run in two regions at once.")
    var stateless: Bool = false

    @Option(
        help: ArgumentHelp(
            "With --kubernetes: a Deployment to scale up in the region that takes over; may be repeated.",
            valueName: "name=replicas"
        )
    )
    var deployment: [String] = []

    /// Refuses the options that mean nothing without `--kubernetes`.
    func requireUnused() throws(CommandFailure) {
        let options: KeyValuePairs<String, Bool> = [
            "images": images != nil, "namespace": namespace != nil, "cnpg": !cnpg.isEmpty, "database": database != nil,
            "stateless": stateless, "deployment": !deployment.isEmpty,
        ]
        guard let option = options.first(where: \.value) else { return }
        throw CommandFailure(.usage, "--\(option.key) needs --kubernetes")
    }

    func image() throws(CommandFailure) -> (name: Substring, tag: Substring) {
        guard
            let match = images?.wholeMatch(of: /([a-z0-9][a-z0-9._:\/-]*[a-z0-9]):([A-Za-z0-9_][A-Za-z0-9_.-]{0,127})/)
        else {
            throw CommandFailure(
                .usage,
                "--images: write NAME:TAG, such as registry.example.com/holdfast:1 for holdfast-agent:1 and "
                    + "holdfast-controller:1 in that registry"
            )
        }
        return (match.1, match.2)
    }
}

/// What an application consists of in each of the Kubernetes clusters that serve it.
struct KubernetesWorkload: Codable, Hashable, Sendable {
    struct Deployment: Codable, Hashable, Sendable {
        let name: String
        let replicas: Int
    }

    let namespace: String
    /// The CloudNativePG Clusters; empty for a stateless application.
    let clusters: [RegionID: String]
    /// The database inside PostgreSQL.
    let database: String
    private(set) var deployments: [Deployment] = []

    /// What the plan and agent.yaml call the database.
    static let databaseName: String = "main"

    init(_ options: KubernetesOptions, of outline: ApplicationOutline) throws(CommandFailure) {
        let serving: [RegionID] = [outline.active.region, outline.standby.region]
        namespace = try Self.label(options.namespace ?? outline.application.rawValue, of: "--namespace")
        clusters = try RegionOption.values(of: "--cnpg", options.cnpg, among: serving)
        database = options.database ?? "app"
        if options.stateless, !clusters.isEmpty || options.database != nil {
            throw CommandFailure(.usage, "--stateless is for an application without a database: remove it")
        }
        for region in serving where !options.stateless {
            guard let name = clusters[region] else {
                let otherwise: String = clusters.isEmpty ? ", or use --stateless if the application stores nothing" : ""
                throw CommandFailure(
                    .usage,
                    "--cnpg \(region)=NAME is missing: name the CloudNativePG Cluster there\(otherwise)"
                )
            }
            _ = try Self.label(name, of: "--cnpg")
        }
        guard database.wholeMatch(of: /[A-Za-z0-9_][A-Za-z0-9_.-]{0,62}/) != nil else {
            throw CommandFailure(.usage, "--database: write up to 63 letters, digits, '_', '-' or '.'")
        }
        for text in options.deployment {
            guard let match = text.wholeMatch(of: /(.+)=([1-9][0-9]{0,5})/), let replicas = Int(match.2) else {
                throw CommandFailure(.usage, "--deployment \(text): write NAME=REPLICAS, such as web=3")
            }
            let name: String = try Self.label(String(match.1), of: "--deployment")
            guard !deployments.contains(where: { $0.name == name }) else {
                throw CommandFailure(.usage, "--deployment names \(name) twice: remove one")
            }
            deployments.append(Deployment(name: name, replicas: replicas))
        }
    }

    /// The text, if it is a DNS label, as Kubernetes demands of most names.
    static func label(_ text: String, of option: String, maxLength: Int = 63) throws(CommandFailure) -> String {
        guard text.count <= maxLength, text.wholeMatch(of: /[a-z0-9](?:[a-z0-9-]*[a-z0-9])?/) != nil else {
            throw CommandFailure(
                .usage,
                "\(option): \"\(text)\" is not a valid name on Kubernetes: write up to \(maxLength) lowercase letters, digits or '-'"
            )
        }
        return text
    }

    /// The sections of agent.yaml in a region that serves.
    func agentSections(of application: ApplicationID, in region: RegionID) -> String {
        let (place, login): (String, String) = ("namespace: \"\(namespace)\"", "dsn_file: \(PostgresSetUp.loginFile)")
        var lines: [String] = ["fences:"]
        if let cluster = clusters[region] {
            lines += [
                "  \(application): {kind: postgres, \(login)}", "databases:",
                "  \(Self.databaseName): {\(login), cnpg: {\(place), cluster: \"\(cluster)\"}}",
            ]
        } else {
            lines.append("  \(application): {kind: stateless}")
        }
        if !deployments.isEmpty { lines.append("services:") }
        lines += deployments.map { "  \($0.name): {kubernetes: {\(place), deployment: \"\($0.name)\"}}" }
        return lines.map { $0 + "\n" }.joined()
    }
}
