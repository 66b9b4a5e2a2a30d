import AgentFile
import Client
import Domain
import PlanFile
import Reports
import YAML

/// The agent.yaml that a region's hosts share.
struct StackAgent {
    let file: String
    let text: String
    let tree: Tree
    let resources: AgentResources

    init(_ file: String) throws(CommandFailure) {
        self.file = file
        text = try TextFile.read(file)
        do { tree = try Tree(yaml: text) ?? .table } catch {
            throw CommandFailure(.failed, "\(file):\(error.place): \(error.message)")
        }
        resources = try AgentResources.read(file)
        if let entry = tree.entries?.first(where: { ["id", "tls", "state_dir"].contains($0.key) }) {
            throw CommandFailure(
                .failed,
                "\(file):\(entry.keyPlace.line): remove \(entry.key): the deployment provides each agent's identity and state volume"
            )
        }
    }

    /// Whether it gives the agents anything to work on.
    var hasWork: Bool { tree.entries?.contains { $0.key != "controllers" } ?? false }
}

/// What operators edit in the directory of a cluster on AWS or Kubernetes: the plans, `agents` and `files`.
struct StackInputs {
    private let regions: [RegionID]
    let directory: ClusterDirectory
    private(set) var plans: [Plan] = []
    private(set) var agents: [RegionID: StackAgent] = [:]
    /// The files that the plans name for the controllers, and for the checks of agents.
    private var named: (controllers: [String], checks: [String]) = ([], [])

    init(_ layout: StackLayout, in directory: ClusterDirectory) throws(CommandFailure) {
        try self.init(agentsIn: layout.regions.filter(\.hasAgents).map(\.id), of: directory)
    }

    init(agentsIn regions: [RegionID], of directory: ClusterDirectory) throws(CommandFailure) {
        (self.regions, self.directory) = (regions, directory)
        for file in directory.files(in: ".") where file.hasSuffix(".yaml") {
            let plan = try MonitoredPlan(file: file.replacing("/./", with: "/"), keepsFencing: true)
            plans.append(plan.plan)
            for section in (try? Tree(yaml: plan.text))?.entries ?? [] {
                let files: [String] = Self.files(namedIn: section.value)
                if section.key == "checks" { named.checks += files } else { named.controllers += files }
            }
        }
        guard !plans.isEmpty else {
            throw CommandFailure(
                .failed,
                "\(directory.path) has no plan to derive roles from: add APPLICATION.yaml"
            )
        }
        for region in regions { agents[region] = try StackAgent(directory.agentFile(region)) }
    }

    /// The policies of a region's agents, one for each plan that uses the region.
    func policies(in region: RegionID) -> [AccessPolicy] {
        guard let agent = agents[region] else { return [] }
        return plans.compactMap { plan in
            guard let role = plan.region(region)?.role else { return nil }
            var plan: Plan = plan
            if role == .witness, !agent.hasWork { plan.checks.removeAll { !$0.from.contains(.vantage) } }
            return AccessPolicy.agent(agent.resources, in: plan)
        }
    }

    /// Resources that a plan uses, but for which a serving region gets no permissions.
    var warnings: [String] {
        plans.flatMap { plan in
            plan.namesWithoutRights(among: serving(plan).map { ($0.file, $0.resources) }).map(\.message)
        }
    }

    /// What must be fixed before a deployment.
    var problems: [String] {
        let unfenced: [String] = plans.filter { $0.fencing == .lease }.flatMap { plan in
            serving(plan).filter { $0.tree["fences"]?[plan.application.rawValue] == nil }.map {
                "\($0.file) has no fence: add fences: {\(plan.application): {kind: postgres, dsn_file: main.dsn}}"
            }
        }
        return unfenced + problems(in: "controllers", needing: named.controllers)
            + regions.flatMap { region -> [String] in
                guard let agent = agents[region] else { return [] }
                let needed: [String] = Self.files(namedIn: agent.tree) + (agent.hasWork ? named.checks : [])
                return problems(in: region.rawValue, needing: needed)
            }
    }

    private func serving(_ plan: Plan) -> [StackAgent] {
        plan.regions.filter { $0.role != .witness }.compactMap { agents[$0.id] }
    }

    private func problems(in folder: String, needing names: [String]) -> [String] {
        let path: String = "\(directory.path)/files/\(folder)"
        let missing: [String] = Set(names).sorted().filter { !TextFile.exists("\(path)/\($0)") }
        let reserved: [String] = directory.files(in: "files/\(folder)").filter {
            $0.contains(/\/(host|renewed|(agent|controller|ca|issuer|etcd[a-z-]*)\.(yaml|crt|key|crl|env))$/)
        }
        return
            (missing.isEmpty ? [] : ["\(path) lacks \(missing.joined(separator: ", ")): add what the hosts need there"])
            + reserved.map { "\($0) would overwrite one of Holdfast's own files: rename it" }
    }

    /// The values of all `*_file` keys that are in /etc/holdfast, relative to it.
    private static func files(namedIn tree: Tree) -> [String] {
        (tree.items ?? []).flatMap(files)
            + (tree.entries ?? []).flatMap { entry -> [String] in
                // These hold the operator's own keys.
                guard entry.key != "environment", entry.key != "parameters" || tree["hook"] == nil else { return [] }
                guard entry.key.hasSuffix("_file"), let path = entry.value.text?.trimmingPrefix("/etc/holdfast/") else {
                    return files(namedIn: entry.value)
                }
                return path.hasPrefix("/") || path.contains("{{") ? [] : [String(path)]
            }
    }
}
