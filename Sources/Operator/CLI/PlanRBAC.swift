import AgentFile
import ArgumentParser
import Client
import Domain
import Reports

/// `holdfast plan rbac`: works without a controller.
struct PlanRBACCommand: RunnableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rbac",
        abstract: "Prints the Kubernetes Roles that one cluster's agents need for a plan, and no more.",
        discussion: """
            Each namespace gets a Role and a RoleBinding. Run the command for each Kubernetes cluster, before you \
            apply a changed plan:

            holdfast plan rbac shop.yaml --agent west.yaml | kubectl --context west apply -f -

            Treat these Roles as privileged: permission to create Jobs, or to patch a workload or a CloudNativePG \
            Cluster, lets an agent run any code in that namespace.
            """
    )

    @Argument(help: "The plan's file (YAML).") var file: String
    @Option(
        name: .customLong("agent"),
        help: ArgumentHelp("The cluster's agent.yaml, or a standalone plan's commands file.", valueName: "file")
    )
    var agents: [String]
    @Option(help: "The cluster's region; leaves out what only other regions need.") var region: String?
    @Option(help: ArgumentHelp("The account that gets the Roles.", valueName: "namespace:name"))
    var serviceAccount: String = "holdfast:holdfast-agent"
    @OptionGroup var output: OutputOptions

    func run(in environment: CommandEnvironment) async throws(CommandFailure) {
        guard let path = agents.first, agents.count == 1 else {
            throw CommandFailure(.usage, "--agent: the Roles are for one cluster; run the command once for each file")
        }
        guard let match = serviceAccount.wholeMatch(of: /([a-z0-9][a-z0-9-]*):([a-z0-9][a-z0-9.-]*)/) else {
            throw CommandFailure(.usage, "--service-account: write NAMESPACE:NAME, such as holdfast:holdfast-agent")
        }
        let account: KubernetesRoles.ServiceAccount = .init(namespace: String(match.1), name: String(match.2))
        let findings = try PlanFindings(file: file)
        guard let plan = findings.plan, !findings.hasErrors else {
            throw CommandFailure(.failed, "\(file) has errors:\n\(findings.errors)")
        }
        if let region, plan.region(RegionID(region)) == nil {
            throw CommandFailure(
                .usage,
                "--region: the plan has no region \(region); \(region.remedy(among: plan.regions.map(\.id.rawValue)))"
            )
        }
        let agent: AgentResources = try AgentResources.readValidated(path, region: region)
        for missing in findings.locate(plan.namesWithoutRights(among: [(path, agent)])) {
            environment.warn("\(missing.fileName):\(missing.place): \(missing.message)")
        }
        let roles = KubernetesRoles(of: agent, in: plan, region: region.map { RegionID($0) })
        if roles.isEmpty { environment.warn("\(file) uses no Kubernetes object of \(path), so it needs no Role") }
        switch output.output {
        // Styled text would be wrapped to the terminal's width.
        case .text: environment.terminal.write(roles.manifests(for: account))
        case .json: try output.show(roles.list(for: account), in: environment, as: [])
        }
    }
}
