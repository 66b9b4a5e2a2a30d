import ArgumentParser
import Client
import Domain

/// What `holdfast init` and `holdfast add-application` need to know about an application.
struct ApplicationOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "lease: failovers can be automatic, but writes stop if the active region loses both the controllers and the standby. confirmed: writes go on without "
                + "Holdfast, an operator decides each failover, and two sites are enough. By default lease, or as in the cluster's first plan.",
            valueName: "mode"
        )
    )
    var fencing: String?

    @Option(
        help: ArgumentHelp(
            "standard fails over sooner, and needs a three-controller cluster that can fail over automatically. "
                + "tolerant withstands more packet loss. The default is what you gave holdfast init, or else standard where possible.",
            valueName: "preset"
        )
    )
    var timings: String?

    @Flag(
        help: "Only record what Holdfast would have done: no fences, and no change to PostgreSQL, files, units or DNS."
    )
    var watchOnly: Bool = false

    @Option(
        help: ArgumentHelp(
            "The ports that accept writes, which are blocked in the standby. List PostgreSQL's first; by default 5432, or with --patroni those of its servers and of the poolers and load balancers on their hosts.",
            valueName: "port,port"
        )
    )
    var writes: String?

    @Option(
        help: ArgumentHelp(
            "The PostgreSQL cluster, such as 15/main. In a cluster, it is on the active region's first host, and Holdfast sets up its standby.",
            valueName: "version/cluster"
        )
    )
    var postgres: String?

    @Flag(
        help:
            "Adopt a running Patroni cluster in the active region, and its standby cluster. It needs ssh to the hosts, with holdfast-agent installed; name at least one member in each region."
    )
    var patroni: Bool = false

    @Option(
        help: ArgumentHelp(
            "The port and path of the application's health check; by default 80/, or none with --patroni. With Compose: the URL that drills request, or none; by default a published port that answers.",
            valueName: "port/path"
        )
    )
    var web: String?

    @Flag(
        help:
            "The application cannot start, or pass its health check, without its database. It may then be stopped in the standby."
    )
    var needsDatabase = false

    @Option(
        help: ArgumentHelp(
            "How long Holdfast waits for the application to restart before failing over. The default is 2m with --needs-database or on Kubernetes, otherwise 0s. With standard timings, the minimum is 5s.",
            valueName: "duration"
        )
    )
    var startTime: String?

    @Option(
        help: ArgumentHelp(
            "What a region's first host runs to take over, such as a script that deploys the application.",
            valueName: "command"
        )
    )
    var takeOver: String?

    @Option(help: ArgumentHelp("The DNS name to point at the active region.", valueName: "name"))
    var dns: String?

    @Option(help: ArgumentHelp("With --dns: the zone's primary name server, or cloudflare.", valueName: "host"))
    var dnsServer: String?

    @Option(
        help: ArgumentHelp(
            "With --dns: the zone; by default the name without its first label (on Cloudflare, a two-label name itself).",
            valueName: "name"
        )
    )
    var dnsZone: String?

    @Option(
        help: ArgumentHelp("With --dns: the TSIG key from tsig-keygen, or a Cloudflare API token.", valueName: "file")
    )
    var dnsKey: String?

    @Option(
        help: ArgumentHelp(
            "Where alerts go: a webhook of Slack, Discord, Teams or your own, or an ntfy topic.",
            valueName: "url"
        )
    )
    var alerts: String?

    @Option(
        help: ArgumentHelp(
            "A directory to back up or, in a cluster, to replicate to the standby's first host; may be repeated.",
            valueName: "directory"
        )
    )
    var files: [String] = []

    @Option(
        help: ArgumentHelp(
            "An rsync pattern to leave out of --files, such as /data/queues; may be repeated.",
            valueName: "pattern"
        )
    )
    var filesExclude: [String] = []

    @Option(
        help: ArgumentHelp(
            "A systemd unit, such as the application or a timer, that a restore stops. In a cluster, it runs only on the active region's first host. May be repeated.",
            valueName: "unit"
        )
    )
    var job: [String] = []
}

extension ApplicationOptions {
    func fencing(_ interview: Interview, default mode: Fencing) async throws(CommandFailure) -> Fencing {
        try await interview.answer(Questions.fencing(defaultAnswer: mode.rawValue), given: fencing) {
            text throws(CommandFailure) in
            guard let mode = Fencing(rawValue: text), mode != .none else {
                throw CommandFailure(.usage, "write lease or confirmed")
            }
            return mode
        }
    }

    /// `nil` without `--patroni`.
    func findPatroni(
        _ active: RegionHosts,
        _ standby: RegionHosts,
        _ witness: RegionHosts?,
        prefix: String,
        _ environment: CommandEnvironment
    ) async throws(CommandFailure) -> PatroniSetUp? {
        guard patroni else { return nil }
        guard postgres == nil else { throw CommandFailure(.usage, "--patroni finds its servers: remove --postgres") }
        let port: UInt16 = try writes.map(Self.ports)?.first ?? 5432
        let remote = RemoteHosts(environment)
        return try await PatroniSetUp(
            active: active,
            standby: standby,
            witness: witness,
            port: port,
            prefix: prefix,
            remote
        )
    }

    func outline(
        of application: ApplicationID,
        prefix: String,
        _ placement: Placement,
        _ patroni: PatroniSetUp?,
        _ interview: Interview,
        defaultTimings: Timings? = nil
    ) async throws(CommandFailure) -> ApplicationOutline {
        let preset: Timings = try chosenTimings(for: placement) ?? defaultTimings ?? .standard
        let writes: [UInt16] = try await writePorts(of: patroni, interview)
        let postgres = try await interview.answer(Questions.postgres, given: patroni == nil ? postgres : "") {
            text throws(CommandFailure) in
            try text.isEmpty ? nil : PostgresSetUp(text, port: writes[0], prefix: prefix)
        }
        let page: WebPage? = try await interview.answer(Questions.web(isOptional: patroni != nil), given: web) {
            text throws(CommandFailure) in
            try patroni != nil && text.isEmpty ? nil : WebPage(text, closed: writes)
        }
        guard page != nil || !needsDatabase else {
            throw CommandFailure(.usage, "--needs-database is about the application's page: name that with --web")
        }
        let startup =
            page == nil && startTime == nil ? Startup(needsDatabase: false, time: nil) : try await startup(interview)
        let takeOver = try await interview.answer(Questions.takeOver, given: takeOver) {
            (text: String) throws(CommandFailure) -> [String] in
            guard !text.contains(where: { "'\"`$;|&<>".contains($0) }) else {
                throw CommandFailure(
                    .usage,
                    "no shell runs this command: put quotes, variables and operators in a script, and name that"
                )
            }
            return text.split(whereSeparator: \.isWhitespace).map(String.init)
        }
        return ApplicationOutline(
            application: application,
            prefix: prefix,
            placement: placement,
            timings: preset,
            isWatchOnly: watchOnly,
            writePorts: writes,
            postgres: postgres,
            patroni: patroni,
            page: page,
            startup: startup,
            takeOver: takeOver,
            dns: try await dnsOutline(interview),
            alerts: try await interview.answer(Questions.alerts, given: alerts, as: Self.url),
            directories: watchOnly ? [] : try await directories(of: application, interview),
            jobs: try await interview.answers(Questions.jobs, given: job, as: Self.unit)
        )
    }

    private func writePorts(of patroni: PatroniSetUp?, _ interview: Interview) async throws(CommandFailure) -> [UInt16]
    {
        // A load balancer may serve the application's page as well.
        let page: UInt16? = web.flatMap { try? WebPage($0, closed: []).port }
        let found: [UInt16] = patroni?.writePorts.filter { $0 != page } ?? [5432]
        let question: Interview.Question = Questions.writes(
            defaultAnswer: found.map(String.init).joined(separator: ",")
        )
        let chosen: [UInt16] = try await interview.answer(question, given: writes, as: Self.ports)
        return patroni.map { ([$0.active.port, $0.standby.port] + chosen).unique } ?? chosen
    }

    private func chosenTimings(for placement: Placement) throws(CommandFailure) -> Timings? {
        guard let timings else { return nil }
        guard let preset = Timings(rawValue: timings) else {
            throw CommandFailure(.usage, "--timings: write standard or tolerant")
        }
        guard preset == .tolerant || placement.allowsFastTimings else {
            let needs: String = "three controllers, lease fencing, a witness and two hosts in every region"
            throw CommandFailure(.usage, "--timings standard needs \(needs): add what is missing, or remove the option")
        }
        return preset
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

    private func directories(
        of application: ApplicationID,
        _ interview: Interview
    ) async throws(CommandFailure) -> [ReplicatedDirectory] {
        let paths: [String] = try await interview.answers(Questions.files, given: files, as: Self.directory)
        guard !paths.isEmpty else {
            guard filesExclude.isEmpty else {
                throw CommandFailure(.usage, "--files-exclude needs --files: name the directory to replicate")
            }
            return []
        }
        for path in paths where paths.count(where: { "\(path)/".hasPrefix("\($0)/") }) > 1 {
            throw CommandFailure(.usage, "--files: \(path) is part of another directory that you named: leave it out")
        }
        let exclude: [String] = try await interview.answers(Questions.exclude, given: filesExclude) { $0 }
        return paths.enumerated().map { index, path in
            ReplicatedDirectory(
                name: "\(application)\(index == 0 ? "" : "-\(index + 1)")",
                path: path,
                exclude: exclude
            )
        }
    }
}

// Parsers for user input.
extension ApplicationOptions {
    private static func directory(_ text: String) throws(CommandFailure) -> String {
        let parts: [Substring] = text.split(separator: "/").filter { $0 != "." }
        guard text.hasPrefix("/"), !parts.isEmpty, !parts.contains("..") else {
            throw CommandFailure(.usage, "write an absolute path other than /, such as /var/lib/gitea")
        }
        return "/" + parts.joined(separator: "/")
    }

    /// As for systemctl, a name without a type is a service.
    static func unit(_ text: String) throws(CommandFailure) -> String {
        guard text.wholeMatch(of: /[A-Za-z0-9_][A-Za-z0-9_.:@-]{0,200}/) != nil else {
            throw CommandFailure(.usage, "write the name of a systemd unit, such as gitea.service")
        }
        guard !text.contains(/\.(target|mount|automount|slice|scope|swap|device)$/) else {
            throw CommandFailure(.usage, "name a service, timer, socket or path unit")
        }
        return text.contains(/\.(service|timer|socket|path)$/) ? text : "\(text).service"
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

    private static func ports(_ text: String) throws(CommandFailure) -> [UInt16] {
        let parts = text.split { $0 == "," || $0.isWhitespace }
        let ports = parts.compactMap { UInt16($0) }
        guard !ports.isEmpty, ports.count == parts.count, !ports.contains(0) else {
            throw CommandFailure(.usage, "write one or more ports, such as 5432,6432")
        }
        return ports
    }

    static func url(_ text: String) throws(CommandFailure) -> String? {
        guard text.isEmpty || WebAddress(text) != nil else {
            throw CommandFailure(.usage, "write a URL, such as https://alerts.example.com/holdfast")
        }
        return text.isEmpty ? nil : text
    }
}

private enum Questions {
    typealias Question = Interview.Question

    static func fencing(defaultAnswer: String) -> Question {
        Question(
            option: "--fencing",
            text:
                "Fencing: lease (automatic failovers; writes need the controllers or the standby) or confirmed (an operator decides; "
                + "writes go on without Holdfast; two sites are enough)",
            defaultAnswer: defaultAnswer
        )
    }
    static func writes(defaultAnswer: String) -> Question {
        Question(
            option: "--writes",
            text: "Port through which writes come, which is closed in the standby",
            defaultAnswer: defaultAnswer
        )
    }
    static let postgres = Question(
        option: "--postgres",
        text: "PostgreSQL on the first host of both regions, such as 15/main (none: another database, or none)"
    )
    static func web(isOptional: Bool) -> Question {
        Question(
            option: "--web",
            text:
                "Web page that shows that a region is healthy (PORT/PATH\(isOptional ? "; none: only the database counts" : ""))",
            defaultAnswer: isOptional ? "" : "80/"
        )
    }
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
    static let files = Question(
        option: "--files",
        text: "Directories to replicate, such as /var/lib/gitea (none: no files)"
    )
    static let exclude = Question(
        option: "--files-exclude",
        text: "Patterns to leave out, such as /data/queues /log"
    )
    static let jobs = Question(
        option: "--job",
        text: "systemd units that run only in the active region, such as gitea.service (none: leave them alone)"
    )
}
