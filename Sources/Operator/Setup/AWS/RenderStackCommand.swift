import ArgumentParser
import Client
import Domain

/// `holdfast render-stack`: needs neither a controller nor AWS.
struct RenderStackCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "render-stack",
        abstract: "Regenerates the CloudFormation template and the bundles of holdfast init --aws.",
        discussion: """
            It derives the IAM roles from the plans and agents/REGION.yaml in the setup directory. It also updates \
            each host's setup script (bundle) with the current agent settings and certificate revocation lists, and \
            renews bundles over six months old.

            It changes nothing on AWS. The deployment command, aws/stack deploy, runs it for you; run it yourself to \
            review the template first.
            """
    )

    @Option(help: ArgumentHelp("The directory of holdfast init --aws.", valueName: "directory")) var dir: String?
    @OptionGroup var output: OutputOptions

    private struct Report: Encodable {
        let outcome: String = "done"
        let template: String
        let warnings: [String]
    }

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let directory = ClusterDirectory(named: dir)
        guard let layout = try directory.setUp()?.aws else {
            throw CommandFailure(.usage, "\(directory.path) is not from holdfast init --aws: name that one with --dir")
        }
        let inputs = try StackInputs(layout, in: directory)
        guard inputs.problems.isEmpty else { throw CommandFailure(.failed, inputs.problems.joined(separator: "\n")) }
        try StackFiles(layout, inputs).write()
        for region in layout.regions {
            for host in region.hosts {
                try update(host, with: inputs.agents[region.id], in: directory, environment.now)
            }
        }
        let report = Report(template: directory.templateFile, warnings: inputs.warnings)
        try output.show(report, in: environment, as: [StyledText("\(report.template) and the bundles are up to date")])
        if output.output == .text { report.warnings.forEach(environment.warn) }
    }

    private func update(_ host: String, with agent: StackAgent?, in directory: ClusterDirectory, _ now: Timestamp)
        throws(CommandFailure)
    {
        var model: HostModel = try directory.model(of: host)
        if let text = agent?.text.replacing("\r\n", with: "\n") { model.replace("agent.yaml", with: text) }
        try directory.updateRevocationLists(in: &model)
        try directory.save(model)
        guard let end = model.expiry, end < now + CertificateLifetime.day * (CertificateLifetime.issued / 2) else {
            return
        }
        try directory.renew(HostAddress(host), now: now)
    }
}
