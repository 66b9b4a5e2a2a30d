import Client
import Domain

/// The inputs of `holdfast init`: a cluster and its first application.
struct ClusterOutline: Hashable, Sendable {
    let cluster: String
    let controllers: ControllerTopology
    /// Who sets the cluster up.
    let operatorName: OperatorName
    var first: ApplicationOutline
}

/// Where an application runs, and how it is fenced.
struct Placement: Hashable, Sendable {
    let active: RegionHosts
    let standby: RegionHosts
    let witness: RegionHosts?
    let fencing: Fencing
    let hasSingleController: Bool

    var regions: [RegionHosts] { [active, standby] + (witness.map { [$0] } ?? []) }

    /// Without a witness, or with a single agent in a region, controllers never fail over automatically.
    var isAutomatic: Bool { fencing == .lease && witness != nil && regions.allSatisfy { $0.hosts.count > 1 } }
}

/// An application, as `holdfast init` and `holdfast add-application` set it up.
struct ApplicationOutline: Hashable, Sendable {
    let application: ApplicationID
    /// What the names of its files on the hosts begin with; empty for the application of `holdfast init`.
    let prefix: String
    let placement: Placement
    let timings: Timings
    let isWatchOnly: Bool
    /// The ports that accept writes. Fences close them.
    let writePorts: [UInt16]
    var postgres: PostgresSetUp?
    let patroni: PatroniSetUp?
    /// `nil` if only Patroni's database is guarded.
    let page: WebPage?
    let startup: Startup
    /// The command that makes a region ready, with its arguments; may be empty.
    let takeOver: [String]
    let dns: DNSOutline?
    /// The URL that gets the alerts.
    let alerts: String?
    let directories: [ReplicatedDirectory]
    /// The systemd units that run only in the active region.
    let jobs: [String]
    /// Only on Kubernetes.
    var workload: KubernetesWorkload?
    /// Only with `--repository`.
    var backups: ClusterBackups?
    /// Only for a single server that gains a standby.
    var inherited: InheritedSettings?

    /// What the plan calls its PostgreSQL database, if it has one.
    var database: String? {
        workload?.clusters.isEmpty == false ? KubernetesWorkload.databaseName : patroni?.database ?? postgres?.database
    }

    /// The host of its PostgreSQL primary.
    var primary: HostAddress? { isWatchOnly ? nil : patroni?.active.leader.host ?? postgres.map { _ in active.first } }

    /// The chart always has a witness, and enough agents.
    var isAutomatic: Bool { workload == nil ? placement.isAutomatic : placement.fencing == .lease }

    var active: RegionHosts { placement.active }
    var standby: RegionHosts { placement.standby }

    /// The hosts whose agents close a port that customers use now.
    var serving: [HostAddress] { isWatchOnly ? [] : postgres == nil ? active.hosts : [active.first] }

    var hook: String { prefix.isEmpty ? "take-over" : "\(application)-take-over" }
    var dnsKeyFile: String { "\(prefix)dns.key" }
}

/// A directory that the standby's first host copies from the active one.
struct ReplicatedDirectory: Hashable, Sendable {
    let name: String
    let path: String
    let exclude: [String]
}

/// What the application needs to start and to serve its page.
struct Startup: Hashable, Sendable {
    /// It answers only where it is active: in the standby it is stopped, or keeps crashing.
    let needsDatabase: Bool
    /// How long a restart may take before it starts a failover; `nil` where it gets no time.
    let time: Duration?

    /// Matches how long the first plan waits for the hook and for the page.
    static let maxDuration = Duration.seconds(300)
}

/// A region and its hosts, in the form `us-east-1=10.1.0.5,10.1.0.6`.
struct RegionHosts: Hashable, Sendable {
    let region: RegionID
    /// At least one.
    let hosts: [HostAddress]

    /// Parses user input. `others` are the regions named earlier.
    init(_ text: String, besides others: [RegionHosts] = []) throws(CommandFailure) {
        let parts = text.split(separator: "=", omittingEmptySubsequences: false)
        let names = parts.last?.split { $0 == "," || $0.isWhitespace } ?? []
        guard parts.count == 2, !names.isEmpty else {
            throw CommandFailure(.usage, "write REGION=HOST,HOST, such as us-east-1=10.1.0.5,10.1.0.6")
        }
        region = RegionID(parts[0])
        guard region.isWellFormed else { throw CommandFailure(.usage, "\"\(region)\" is not a region: \(Self.rule)") }
        var hosts: [HostAddress] = []
        for name in names {
            let host = try HostAddress(name)
            guard !(others.flatMap(\.hosts) + hosts).contains(host) else {
                throw CommandFailure(.usage, "\(host) is named twice: each agent needs its own host")
            }
            hosts.append(host)
        }
        guard !others.contains(where: { [region] in $0.region == region }) else {
            throw CommandFailure(.usage, "\(region) has another role already: name another region")
        }
        self.hosts = hosts
    }

    /// The host on which the application answers.
    var first: HostAddress { hosts[0] }

    static let rule = "a name is 1 to 63 letters, digits, '-', '_' or '.', beginning with a letter or digit"
}

/// The host name or IP address by which other hosts and operators reach a host.
struct HostAddress: Hashable, Sendable, CustomStringConvertible {
    let description: String

    init(_ text: some StringProtocol) throws(CommandFailure) {
        guard let place = HostAndPort(text), place.port == nil else {
            throw CommandFailure(.usage, "\"\(text)\" is not a host: write its name or address, without a port")
        }
        description = InternetAddress(place.host)?.description ?? HostName.canonical(place.host)
        guard agent.isWellFormed else {
            throw CommandFailure(.usage, "\(description) cannot name an agent: \(RegionHosts.rule)")
        }
    }

    /// The agent is named after its host, so that it is easy to find.
    var agent: AgentID { AgentID(description.replacing(":", with: "-")) }

    var address: InternetAddress? { InternetAddress(description) }

    /// The form used in a URL.
    var inURL: String { description.contains(":") ? "[\(description)]" : description }
}

/// A region's health check page, in the form `80/` or `8080/health`.
struct WebPage: Hashable, Sendable {
    let port: UInt16
    let path: String

    /// Parses user input. `closed` are the ports that are fenced in a standby, where the page must still respond.
    init(_ text: String, closed: [UInt16]) throws(CommandFailure) {
        let portText = text.prefix { $0 != "/" }
        let path = text.dropFirst(portText.count)
        guard let port = UInt16(portText), port > 0, WebAddress("http://host\(path)") != nil else {
            throw CommandFailure(.usage, "write PORT or PORT/PATH, such as 8080/health")
        }
        guard !closed.contains(port) else {
            let reason = "a fence closes it in the standby, which would never be healthy, and no failover would succeed"
            let advice = "have the checks ask another port, such as 8080/health"
            throw CommandFailure(.usage, "port \(port) is among those for writes: \(reason); \(advice)")
        }
        self.port = port
        self.path = path.isEmpty ? "/" : String(path)
    }

    /// The part of the URL that differs between regions.
    func origin(on host: HostAddress) -> String {
        switch port {
        case 80: "http://\(host.inURL)"
        case 443: "https://\(host.inURL)"
        case _: "\(port == 8443 ? "https" : "http")://\(host.inURL):\(port)"
        }
    }
}

/// The DNS record that moves with the application.
struct DNSOutline: Hashable, Sendable {
    let record: String
    let server: String
    let zone: String
    /// The TSIG key or Cloudflare's API token, as its file has it.
    let key: String

    /// Whether `--dns-server` names Cloudflare instead of a host.
    static func isCloudflare(_ server: String) -> Bool { server.lowercased() == DNSProviderKind.cloudflare.rawValue }
}
