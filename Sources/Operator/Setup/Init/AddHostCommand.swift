import ArgumentParser
import Client
import Domain

/// `holdfast add-host`: needs no controller.
struct AddHostCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add-host",
        abstract: "Generates setup scripts (bundles) for additional hosts.",
        discussion: """
            Run it in the directory that holdfast init created. Existing scripts stay unchanged. Each script installs \
            agents/REGION.yaml as the host's agent.yaml.

            To rebuild a lost host, run its existing setup script (bundle) on the replacement. If the certificates in \
            the script have expired, first run this command with --renew.
            """
    )

    @Argument(help: ArgumentHelp("The region and its new hosts.", valueName: "region=host,host")) var hosts: String
    @Option(help: ArgumentHelp("The directory created by holdfast init.", valueName: "directory")) var dir = "."
    @Flag(help: "Renew the certificates in the bundles of existing hosts.") var renew = false
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let (region, directory) = (try RegionHosts(hosts), ClusterDirectory(path: dir))
        var report = AddHostReport(hosts: region.hosts.map { HostView($0.description, in: directory) })
        if renew {
            for host in region.hosts { try directory.renew(host, now: environment.now) }
        } else {
            try directory.add(region, now: environment.now)
            report.server = try directory.server(of: region.region)
        }
        let deploying: [StyledText] = [StyledText("next: \(ShellText.word(directory.stackScript)) deploy")]
        try output.show(report, in: environment, as: (try? directory.setUp())?.aws == nil ? report.lines : deploying)
    }
}

/// The JSON output for new hosts.
private struct AddHostReport: Encodable {
    var outcome = "done"
    var hosts: [HostView]

    /// The host of the PostgreSQL server that their agents monitor.
    var server: String?

    var lines: [StyledText] {
        var admission: [StyledText] = []
        if let server {
            admission = [
                StyledText(
                    "if they only monitor PostgreSQL, first admit them on \(server): in pg_hba.conf, and as standbys in /etc/holdfast/agent.yaml"
                ),
                StyledText(
                    "if they run the application, keep them out of standbys, which bypass the fence, and remove databases from their agent.yaml"
                ),
            ]
        }
        return admission
            + hosts.flatMap { host in
                [
                    StyledText("install the package holdfast-agent on \(host.host), then:"),
                    StyledText("  ssh root@\(host.host) sh < \(ShellText.word(host.bundle))", .strong),
                ]
            }
    }
}
