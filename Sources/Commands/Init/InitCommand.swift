import ArgumentParser
import Domain

/// `holdfast init`: needs no controller.
struct InitCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "init",
        abstract: "Sets up a cluster: its authority, a bundle for each host, your certificate and a first plan.",
        discussion: """
            On a terminal it asks for what you leave out. With the cluster's name, --active and --standby it asks nothing:

            holdfast init acme --active us-east-1=10.1.0.5,10.1.0.6 --standby us-west-2=10.2.0.5,10.2.0.6 --witness \
            eu-west-1=10.3.0.5,10.3.0.6

            It writes a new directory, changes nothing else, and prints the commands that bring the bundles to the hosts. \
            More hosts: holdfast add-host.
            """
    )

    @OptionGroup var answers: InitOptions
    @Option(help: ArgumentHelp("The new directory; by default the cluster's name.", valueName: "directory"))
    var dir: String?
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let outline = try await answers.outline(in: environment)
        let plan = try FirstPlan(outline)
        let directory = ClusterDirectory(path: dir ?? outline.cluster)
        let hosts = try directory.create(outline, plan, now: environment.now)
        let report = InitReport(
            directory: directory.path,
            plan: "\(directory.path)/\(plan.fileName)",
            operator: "\(directory.path)/operator",
            hosts: hosts.map { HostView($0, in: directory) }
        )
        try output.show(report, in: environment, as: report.lines(outline, in: environment))
        if output.output == .text { plan.warnings.forEach { environment.warn("\(report.plan): \($0.message)") } }
    }
}

/// What `--output json` prints of a new cluster.
private struct InitReport: Encodable {
    var outcome = "done"
    var directory: String
    var plan: String
    var `operator`: String
    /// In the order in which to set them up.
    var hosts: [HostView]

    /// The way to a guarded application, each step ready to be copied.
    func lines(_ outline: ClusterOutline, in environment: CommandEnvironment) -> [StyledText] {
        let names = hosts.map(\.host).joined(separator: " ")
        let agents = Set(outline.regions.flatMap(\.hosts).map(\.description))
        let guarded = hosts.map(\.host).filter(agents.contains).joined(separator: " ")
        let bundles = "\(ShellText.word(directory))/hosts/$host"
        let fenced = (outline.active.hosts + outline.standby.hosts).map(\.description).joined(separator: ", ")
        let ports = outline.writePorts.map(String.init).joined(separator: " and ")
        let (controller, reason) = (outline.controller.first, #"--reason "first plan""#)
        let steps = [
            (
                "install the agent on the hosts, with its package in this directory",
                "for host in \(guarded); do \(Self.installing("holdfast-agent", on: "$host", isIPv6: guarded.contains(":"))); done"
            ),
            (
                "install the controller on \(controller)",
                Self.installing(
                    "holdfast-controller",
                    on: "\(controller)",
                    isIPv6: controller.description.contains(":")
                )
            ),
            ("let this machine reach the cluster", operatorCommand(in: environment)),
            (
                "read and complete the plan, until this finds no error",
                "holdfast plan lint \(ShellText.word(plan))"
            ),
            ("set up the hosts", "for host in \(names); do ssh root@$host sh < \(bundles); done"),
            (
                "apply the plan at once: until then port \(ports) is closed on \(fenced)",
                "holdfast plan apply \(ShellText.word(plan)) \(reason)"
            ),
        ]
        let database =
            outline.writePorts.contains(5432)
            ? [
                StyledText(
                    "With PostgreSQL, first read postgresql.md in the guide: the servers and agent.yaml need a few more settings."
                )
            ]
            : []
        let dns = [("let Holdfast change the DNS record", "holdfast dns adopt \(outline.application) public \(reason)")]
        let all = steps + (outline.dns == nil ? [] : dns)
        return [StyledText("\(directory) has the cluster \(outline.cluster). Next:", .good)]
            + all.enumerated().flatMap { index, step in
                [StyledText("\(index + 1). \(step.0)"), StyledText("   \(step.1)", .strong)]
            }
            + database
            + [StyledText("Keep \(directory)/pki safe and off the hosts: it can issue a certificate for anybody.")]
    }

    /// The command for Debian. `scp` takes any host in brackets, and needs them around an address of IPv6.
    private static func installing(_ package: String, on host: String, isIPv6: Bool) -> String {
        let place = isIPv6 ? "\"root@[\(host)]:\"" : "root@\(host):"
        return "scp \(package)_*.deb \(place) && ssh root@\(host) apt-get install -y ./\(package)_*.deb"
    }

    /// Never in the place of another cluster's files.
    private func operatorCommand(in environment: CommandEnvironment) -> String {
        let files = ShellText.word(self.operator)
        guard ConnectionSettings.usualFile(in: environment).map(TextFile.exists) ?? false else {
            return "install -D -m 600 -t ~/.config/holdfast \(files)/*"
        }
        return "export HOLDFAST_CONFIG=$(realpath \(files)/config.yaml)"
    }
}

/// A host and its bundle, for programs.
struct HostView: Encodable {
    let host: String
    let bundle: String

    init(_ host: HostAddress, in directory: ClusterDirectory) {
        self.host = host.description
        bundle = directory.bundleFile(host)
    }
}

/// The answers as options.
struct InitOptions: ParsableArguments {
    @Argument(help: "The cluster's name; one cluster guards all your applications.")
    var cluster: String?

    @Option(help: "The first application; by default it has the cluster's name.")
    var application: String?

    @Option(
        help: ArgumentHelp(
            "The region that serves, and its hosts. The first of them has the web page.",
            valueName: "region=host,host"
        )
    )
    var active: String?

    @Option(help: ArgumentHelp("The region that takes over.", valueName: "region=host,host"))
    var standby: String?

    @Option(
        help: ArgumentHelp(
            "The region that only watches. Failovers are automatic with it, and with two hosts in each region.",
            valueName: "region=host,host"
        )
    )
    var witness: String?

    @Option(
        help: ArgumentHelp(
            "Where the controller runs, and how all others reach it; by default the witness's first host.",
            valueName: "region=host"
        )
    )
    var controller: String?

    @Option(help: ArgumentHelp("The ports through which writes come; by default 5432.", valueName: "port,port"))
    var writes: String?

    @Option(help: ArgumentHelp("The page that shows that a region is well; by default 80/.", valueName: "port/path"))
    var web: String?

    @Option(
        help: ArgumentHelp(
            "What a region's first host runs to take over, such as a script that promotes its database.",
            valueName: "command"
        )
    )
    var takeOver: String?

    @Option(help: ArgumentHelp("The DNS name that is to follow the application.", valueName: "name"))
    var dns: String?

    @Option(help: ArgumentHelp("The primary name server of its zone.", valueName: "host"))
    var dnsServer: String?

    @Option(help: ArgumentHelp("Its zone; by default the name without its first part.", valueName: "name"))
    var dnsZone: String?

    @Option(help: ArgumentHelp("The TSIG key that may change it, as tsig-keygen writes it.", valueName: "file"))
    var dnsKey: String?

    @Option(help: ArgumentHelp("Where alerts are posted.", valueName: "url"))
    var alerts: String?

    @Option(help: ArgumentHelp("Your name in the journal; by default that of your account.", valueName: "name"))
    var `operator`: String?
}
