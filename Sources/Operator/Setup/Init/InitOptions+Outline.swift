import Client
import Domain

extension InitOptions {
    /// Builds the outline from the options, and prompts on a terminal for missing ones.
    func outline(in environment: CommandEnvironment) async throws(CommandFailure) -> ClusterOutline {
        let isComplete = self.cluster != nil && self.active != nil && !self.standby.isEmpty
        let interview = Interview(
            environment: environment,
            isAsking: !isComplete && environment.terminal.isInteractive
        )
        let cluster = try await interview.answer(Questions.cluster, given: cluster, as: Self.name)
        let application = try await interview.answer(
            Questions.application(defaultAnswer: cluster),
            given: application,
            as: Self.name
        )
        let active = try await interview.answer(Questions.active, given: active) { text throws(CommandFailure) in
            try RegionHosts(text)
        }
        let standby = try await interview.answer(Questions.standby, given: standby.last) {
            text throws(CommandFailure) in
            try RegionHosts(text, besides: [active])
        }
        let witness = try await interview.answer(Questions.witness, given: witness.last) {
            text throws(CommandFailure) in
            try text.isEmpty ? nil : RegionHosts(text, besides: [active, standby])
        }
        let count = try await interview.answer(
            Questions.controllers(defaultAnswer: self.controller == nil ? "3" : "1"),
            given: controllers,
            as: Self.count
        )
        let defaultPlace = witness.map { "\($0.region)=\($0.first)" } ?? ""
        let controller = try await interview.answer(
            Questions.controller(defaultAnswer: defaultPlace),
            given: controller
        ) {
            text throws(CommandFailure) in
            try Self.controller(text, outside: [active, standby])
        }
        let writes = try await interview.answer(Questions.writes, given: writes, as: Self.ports)
        let postgres = try await interview.answer(Questions.postgres, given: postgres) { text throws(CommandFailure) in
            try text.isEmpty ? nil : PostgresSetUp(text, port: writes[0])
        }
        let page = try await interview.answer(Questions.web, given: web) { text throws(CommandFailure) in
            try WebPage(text, closed: writes)
        }
        let startup = try await startup(interview)
        let takeOver = try await interview.answer(Questions.takeOver, given: takeOver) { text in
            text.split(whereSeparator: \.isWhitespace).map(String.init)
        }
        return ClusterOutline(
            cluster: cluster,
            application: ApplicationID(application),
            active: active,
            standby: standby,
            witness: witness,
            controllers: Self.topology([controller] + (count == 1 ? [] : [active, standby])),
            writePorts: writes,
            postgres: postgres,
            page: page,
            startup: startup,
            takeOver: takeOver,
            dns: try await dnsOutline(interview),
            alerts: try await interview.answer(Questions.alerts, given: alerts, as: Self.url),
            operatorName: try operatorName(in: environment)
        )
    }

    private func startup(_ interview: Interview) async throws(CommandFailure) -> Startup {
        let needs = try await interview.answer(
            Questions.needsDatabase,
            given: needsDatabase ? "yes" : nil,
            as: Self.yesOrNo
        )
        let time = try await interview.answer(
            Questions.startTime(defaultAnswer: needs ? "2m" : "0s"),
            given: startTime,
            as: Self.startTime
        )
        // Lint warns if such an application's plan has no restart grace.
        return Startup(needsDatabase: needs, time: time > .zero || needs ? time : nil)
    }

    private func dnsOutline(_ interview: Interview) async throws(CommandFailure) -> DNSOutline? {
        let record = try await interview.answer(Questions.dns, given: dns) { text throws(CommandFailure) in
            try text.isEmpty ? nil : Self.hostName(text)
        }
        guard let record else {
            guard dnsServer == nil, dnsZone == nil, dnsKey == nil else {
                throw CommandFailure(.usage, "--dns is missing: name the record that is to follow the application")
            }
            return nil
        }
        let server: String = try await interview.answer(Questions.dnsServer, given: dnsServer) {
            text throws(CommandFailure) in
            guard HostAndPort(text) != nil else {
                throw CommandFailure(.usage, "write the name server's name or address, or cloudflare")
            }
            return text
        }
        let isCloudflare: Bool = DNSOutline.isCloudflare(server)
        let labels: [Substring] = record.split(separator: ".")
        // A top-level domain can be a private zone, but not one at Cloudflare.
        let zone: String = isCloudflare && labels.count == 2 ? record : labels.dropFirst().joined(separator: ".")
        return DNSOutline(
            record: record,
            server: server,
            zone: try await interview.answer(Questions.dnsZone(defaultAnswer: zone), given: dnsZone, as: Self.hostName),
            key: try await interview.answer(Questions.dnsKey, given: dnsKey) { text throws(CommandFailure) in
                guard !text.isEmpty else { throw CommandFailure(.usage, "write the path of the key's file") }
                let key = try TextFile.read(text)
                if isCloudflare, key.split(whereSeparator: \.isWhitespace).count != 1 {
                    throw CommandFailure(.usage, "\(text) must hold only a Cloudflare API token, in one line")
                }
                guard isCloudflare || key.contains("secret") else {
                    throw CommandFailure(.usage, "\(text) has no key: make one with tsig-keygen holdfast > \(text)")
                }
                return key
            }
        )
    }

    /// Root does not identify an individual, so `SUDO_USER` takes precedence.
    func operatorName(in environment: CommandEnvironment) throws(CommandFailure) -> OperatorName {
        if let name = self.operator { return OperatorName(try Self.name(name)) }
        let names = ["SUDO_USER", "USER"].compactMap { environment.variables[$0].map { OperatorName($0) } }
        return names.first { $0.isWellFormed } ?? "operator"
    }
}

// Parsers for user input.
extension InitOptions {
    private static func name(_ text: String) throws(CommandFailure) -> String {
        try name(text, example: "--application shop")
    }

    static func name(_ text: String, example: String) throws(CommandFailure) -> String {
        guard !text.isEmpty else {
            throw CommandFailure(.usage, "write a name, as in holdfast init acme \(example)")
        }
        guard ApplicationID(text).isWellFormed else {
            throw CommandFailure(.usage, "\"\(text)\" is not valid: \(RegionHosts.rule)")
        }
        return text
    }

    private static func hostName(_ text: String) throws(CommandFailure) -> String {
        guard HostName.isHostName(text) else {
            throw CommandFailure(.usage, "\"\(text)\" is not a host name, such as shop.example.com")
        }
        return HostName.canonical(text)
    }

    private static func yesOrNo(_ text: String) throws(CommandFailure) -> Bool {
        switch text.lowercased() {
        case "yes", "y": true
        case "no", "n": false
        case _: throw CommandFailure(.usage, "write yes or no")
        }
    }

    private static func startTime(_ text: String) throws(CommandFailure) -> Duration {
        guard let time = Duration(text: text), time >= .zero else {
            throw CommandFailure(.usage, "write a duration, such as 90s or 2m")
        }
        guard time <= Startup.maxDuration else {
            let advice = "for more, raise restart_grace and the times of take-over and verify in the plan afterwards"
            throw CommandFailure(.usage, "write at most \(Startup.maxDuration.text); \(advice)")
        }
        return time
    }

    private static func count(_ text: String) throws(CommandFailure) -> Int {
        guard let count = Int(text), [1, 3].contains(count) else {
            throw CommandFailure(.usage, "write 3, or 1; two more can be added later")
        }
        return count
    }

    /// Places each controller on the last host of its region, so that etcd does not compete with a database for the
    /// disk.
    private static func topology(_ places: [RegionHosts]) -> ControllerTopology {
        ControllerTopology(
            all: places.enumerated().map { index, place in
                ControllerNode(
                    id: ControllerID("c\(index + 1)"),
                    region: place.region,
                    host: place.hosts.last ?? place.first
                )
            }
        )
    }

    private static func controller(
        _ text: String,
        outside serving: [RegionHosts]
    ) throws(CommandFailure) -> RegionHosts {
        let regions = serving.map(\.region)
        guard !text.isEmpty else {
            let reason = "name a host outside \(regions[0]) and \(regions[1]), as REGION=HOST"
            throw CommandFailure(.usage, "there is no witness whose host could run it: \(reason)")
        }
        let controller = try RegionHosts(text)
        guard controller.hosts.count == 1 else {
            throw CommandFailure(.usage, "name one host: the other controllers run in the regions that serve")
        }
        guard !regions.contains(controller.region) else {
            throw CommandFailure(.usage, "it would fail with \(controller.region): name a host in another region")
        }
        guard !serving.flatMap(\.hosts).contains(controller.first) else {
            throw CommandFailure(
                .usage,
                "\(controller.first) is in a region that serves: name a host in \(controller.region)"
            )
        }
        return controller
    }

    private static func ports(_ text: String) throws(CommandFailure) -> [UInt16] {
        let parts = text.split { $0 == "," || $0.isWhitespace }
        let ports = parts.compactMap { UInt16($0) }
        guard !ports.isEmpty, ports.count == parts.count, !ports.contains(0) else {
            throw CommandFailure(.usage, "write one or more ports, such as 5432,6432")
        }
        return ports
    }

    private static func url(_ text: String) throws(CommandFailure) -> String? {
        guard text.isEmpty || WebAddress(text) != nil else {
            throw CommandFailure(.usage, "write a URL, such as https://alerts.example.com/holdfast")
        }
        return text.isEmpty ? nil : text
    }
}

private enum Questions {
    typealias Question = Interview.Question

    static let cluster = Question(option: "cluster", text: "Name of the cluster that guards all your applications")
    static func application(defaultAnswer: String) -> Question {
        Question(option: "--application", text: "First application", defaultAnswer: defaultAnswer)
    }
    static let active = Question(
        option: "--active",
        text: "Region that serves, and its hosts, such as us-east-1=10.1.0.5,10.1.0.6 (first the one with the web page)"
    )
    static let standby = Question(option: "--standby", text: "Region that takes over, likewise")
    static let witness = Question(
        option: "--witness",
        text: "Region that only watches, likewise (none: an operator approves each failover)"
    )
    static func controllers(defaultAnswer: String) -> Question {
        Question(
            option: "--controllers",
            text: "Number of controllers (with 1, the loss of its host keeps customers from writing)",
            defaultAnswer: defaultAnswer
        )
    }
    static func controller(defaultAnswer: String) -> Question {
        Question(
            option: "--controller",
            text: "Region and host of the controller outside the regions that serve, such as eu-west-1=10.3.0.5",
            defaultAnswer: defaultAnswer
        )
    }
    static let writes = Question(
        option: "--writes",
        text: "Port through which writes come, which is closed in the standby",
        defaultAnswer: "5432"
    )
    static let postgres = Question(
        option: "--postgres",
        text: "PostgreSQL on the first host of both regions, such as 15/main (none: another database, or none)"
    )
    static let web = Question(
        option: "--web",
        text: "Web page that shows that a region is healthy (PORT/PATH)",
        defaultAnswer: "80/"
    )
    static let needsDatabase = Question(
        option: "--needs-database",
        text: "Does the application need its database to start, or to serve that page? Most do (yes or no)",
        defaultAnswer: "no"
    )
    static func startTime(defaultAnswer: String) -> Question {
        Question(
            option: "--start-time",
            text: "Time that a restart of the application may take before it starts a failover",
            defaultAnswer: defaultAnswer
        )
    }
    static let takeOver = Question(
        option: "--take-over",
        text: "Command with which a region takes over, on its first host (none: add steps to the plan)"
    )
    static let dns = Question(option: "--dns", text: "DNS name that is to follow the application (none: not now)")
    static let dnsServer = Question(option: "--dns-server", text: "Primary name server of its zone, or cloudflare")
    static func dnsZone(defaultAnswer: String) -> Question {
        Question(option: "--dns-zone", text: "Zone", defaultAnswer: defaultAnswer)
    }
    static let dnsKey = Question(option: "--dns-key", text: "File of the TSIG key or API token")
    static let alerts = Question(option: "--alerts", text: "URL to which alerts are posted (none: not now)")
}
