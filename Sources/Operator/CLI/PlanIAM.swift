import AgentFile
import ArgumentParser
import Client
import Domain
import Reports

/// `holdfast plan iam`: works without a controller.
struct PlanIAMCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "iam",
        abstract: "Prints the AWS permissions that controllers and agents need for a plan, and no more.",
        discussion: """
            Pass each agent's configuration file with --agent to get a separate IAM policy for it:

            holdfast plan iam shop.yaml --agent east.yaml --agent west.yaml

            An agent gets permissions for a resource, such as a database, only if its configuration file defines that \
            resource. The command warns you if a missing definition could make a step or check fail.
            """
    )

    @Argument(help: "The plan's file (YAML).") var file: String
    @Option(name: .customLong("agent"), help: ArgumentHelp("An agent's file; may be repeated.", valueName: "file"))
    var agents: [String] = []
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        let findings = try PlanFindings(file: file)
        guard let plan = findings.plan, !findings.hasErrors else {
            throw CommandFailure(.failed, "\(file) has errors:\n\(findings.errors)")
        }
        var policies = [NamedPolicy(of: "each controller", AccessPolicy.controllers(of: plan))]
        var outlines: [(file: String, agent: AgentResources)] = []
        for path in agents { outlines.append((path, try AgentResources.read(path))) }
        policies += outlines.map { NamedPolicy(of: $0.file, AccessPolicy.agent($0.agent, in: plan)) }
        for missing in findings.locate(plan.namesWithoutRights(among: outlines)) {
            environment.warn("\(missing.fileName):\(missing.place): \(missing.message)")
        }
        var lines: [StyledText] = []
        for named in policies {
            lines.append(StyledText("\(named.of) needs\(named.policy.isEmpty ? " nothing in AWS" : ":")", .strong))
            guard !named.policy.isEmpty else { continue }
            lines += try JSONText.text(of: named.policy).split(separator: "\n").map { StyledText(String($0)) }
        }
        try output.show(policies, in: environment, as: lines)
    }

    private struct NamedPolicy: Encodable {
        let of: String
        let policy: AccessPolicy

        init(of name: String, _ policy: AccessPolicy) {
            of = name
            self.policy = policy
        }
    }
}
