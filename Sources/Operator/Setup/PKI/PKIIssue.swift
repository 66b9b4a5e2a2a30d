import ArgumentParser
import Client
import Cryptography
import Domain

/// `holdfast pki issue`.
struct PKIIssueCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "issue",
        abstract: "Issues a certificate with a new key.",
        discussion: """
            It writes a certificate and a key below issued/ in the authority's directory, and names the files to \
            copy. To undo: holdfast pki revoke.
            """,
        subcommands: [PKIIssueAgentCommand.self, PKIIssueControllerCommand.self, PKIIssueOperatorCommand.self]
    )
}

/// `holdfast pki issue agent`.
private struct PKIIssueAgentCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "agent",
        abstract: "Issues a certificate for an agent.",
        discussion: """
            The region and agent ID must match those in the host's agent.yaml. Copy the generated files to that host.
            """
    )

    @Argument(help: "The agent's region, as in the plans.") var region: RegionID
    @Argument(help: "The agent's id, as in agent.yaml.") var agent: AgentID
    @OptionGroup var options: IssueOptions

    var output: OutputOptions { options.output }

    func validate() throws {
        guard region.isWellFormed, agent.isWellFormed else { throw ValidationError.malformedName }
    }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        try options.issue(.agent(region: region, id: agent), in: environment)
    }
}

/// `holdfast pki issue controller`.
private struct PKIIssueControllerCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "controller",
        abstract: "Issues a certificate for a controller.",
        discussion: """
            Copy the generated files to the controller's host. --dns and --ip are optional, because agents and the \
            holdfast command do not check a certificate's host names or addresses. A renewal keeps the previous values \
            only if you pass neither option.
            """
    )

    @Argument(help: "The controller's id, as in controller.yaml.") var controller: ControllerID
    @Option(help: "A host name of the controller; may be repeated.") var dns: [String] = []
    @Option(help: "An IP address of the controller; may be repeated.") var ip: [String] = []
    @OptionGroup var options: IssueOptions

    var output: OutputOptions { options.output }

    func validate() throws {
        guard controller.isWellFormed else { throw ValidationError.malformedName }
    }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        try options.issue(.controller(controller), dnsNames: dns, addresses: ip, in: environment)
    }
}

/// `holdfast pki issue operator`.
private struct PKIIssueOperatorCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "operator",
        abstract: "Issues a certificate for an operator.",
        discussion: """
            Give each operator their own certificate, because the audit log identifies operators by the name in it.

            The certificate also has a role. A viewer can only read, and preview recoveries. A responder can also \
            approve or reject recoveries, and manage incidents, actions and reviews. An admin can run every command. \
            The aliases of these three roles are look, answer and act.
            """
    )

    @Argument(help: "The operator's name, as it will be in the journal.") var name: OperatorName
    @Option(
        name: RoleName.option,
        help: ArgumentHelp("The role; by default that of the operator's last certificate, or admin.", valueName: "role")
    )
    var role: RoleName?
    @OptionGroup var options: IssueOptions

    var output: OutputOptions { options.output }

    func validate() throws {
        guard name.isWellFormed else { throw ValidationError.malformedName }
    }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let role = if let given = self.role { given.role } else { try options.pki.directory.role(of: name) }
        try options.issue(.operator(name, may: role), in: environment)
        // The first operator's certificate expires with the first bundles, and every command warns of that.
        ClusterDirectory(containing: options.pki.directory).bundleWarnings(environment.times).forEach(environment.warn)
    }
}

/// What every `pki issue` needs.
private struct IssueOptions: ParsableArguments {
    @Option(help: ArgumentHelp("How long the certificate is valid; by default a year.", valueName: "days"))
    var days: DaysArgument?

    @Flag(help: "Issue another certificate for a holder that has one.")
    var renew = false

    @OptionGroup var pki: PKIOptions
    @OptionGroup var output: OutputOptions

    func issue(
        _ identity: PeerIdentity,
        dnsNames: [String] = [],
        addresses: [String] = [],
        in environment: CommandEnvironment
    ) throws(CommandFailure) {
        let holder = CertificateHolder(identity: identity)
        let spec = CertificateSpec(
            holder: holder,
            dnsNames: dnsNames,
            addresses: addresses,
            days: days?.days,
            isRenewal: renew
        )
        let entry = try pki.directory.issue(spec, now: environment.now)
        let report = IssueReport(entry, try pki.directory.names(of: entry), in: pki.directory)
        let hosts = (report.dnsNames + report.addresses).joined(separator: ", ")
        let end = "valid until \(environment.times.both(entry.expiresAt)), serial \(entry.serial)"
        let lines = [
            StyledText("issued \(holder.title)\(entry.roleSuffix)\(hosts.isEmpty ? "" : " for \(hosts)"), \(end)"),
            StyledText("copy to \(holder.place), as \(holder.defaultFile).crt: \(report.certificate)"),
            StyledText("copy there, readable by its user only, as \(holder.defaultFile).key: \(report.key)"),
            StyledText(
                "copy there too: \(report.trust)\(holder.kind == .operator ? "" : " and \(pki.directory.listFile)")"
            ),
        ]
        let next =
            holder.kind == .operator
            ? "write there ~/.config/holdfast/config.yaml, as yours is"
            : "if the program runs there already: systemctl reload holdfast-\(holder.kind.rawValue)"
        try output.show(report, in: environment, as: lines + [StyledText(next)])
        if entry.expiresAt == (try pki.directory.certificate().notAfter) {
            environment.warn(
                "this certificate expires together with its authority: create another with holdfast pki init, and rotate to it"
            )
        }
    }
}

/// The JSON output for a new certificate.
private struct IssueReport: Encodable {
    var outcome = "done"
    var serial: String
    var expiresAt: Timestamp
    var certificate: String
    var key: String
    var trust: String
    var revocationList: String
    var dnsNames: [String]
    var addresses: [String]

    init(_ entry: PKIIndex.Entry, _ names: AlternativeNames, in directory: PKIDirectory) {
        serial = entry.serial
        expiresAt = entry.expiresAt
        certificate = "\(directory.path)/\(entry.file).crt"
        key = "\(directory.path)/\(entry.file).key"
        trust = directory.certificateFile
        revocationList = directory.listFile
        dnsNames = names.dnsNames
        addresses = names.addresses
    }
}
