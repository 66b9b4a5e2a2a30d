import Client
import Domain
import PlanFile
import Runbook
import YAML

/// The plan of a single server, with the regions, checks and moves of a generated one. All else stays.
struct GrownPlan {
    private var document: YAMLDocument
    private let inherited: InheritedSettings
    private let outline: ApplicationOutline

    var text: String { document.text }

    init(_ inherited: InheritedSettings, taking text: String, _ outline: ApplicationOutline) throws(CommandFailure) {
        let file: String = "\(outline.application).yaml"
        let generated = try YAMLDocument(text, at: file)
        let own: String = inherited.planText.replacing(MonitoredPlan.fencingComment + "\n", with: "")
        (document, self.inherited, self.outline) = (try YAMLDocument(own, at: file), inherited, outline)
        try requireRegionalChecks(besides: generated.entries("checks").map(\.key))
        try document.set("fencing", to: generated.tree["fencing"])
        try document.set("detection", to: document.tree["detection"] ?? generated.tree["detection"])
        try document.set("regions", to: regions(of: generated.tree))
        for scenario in inherited.plan.scenarios { try makeRegional(scenario) }
        for section in ["checks", "dns", "scenarios"] {
            for entry in generated.entries(section) {
                if section == "checks" { try document.remove(entry.key, from: section) }
                try document.add(generated.entry(entry.key, of: section))
            }
        }
        if let url = outline.alerts { _ = try document.add(AlertWebhook(url: url)) }
    }

    /// Every host runs a check, so one with a fixed address would judge a region by another's server.
    private func requireRegionalChecks(besides replaced: [String]) throws(CommandFailure) {
        for check in inherited.plan.checks where [.http, .tcp].contains(check.uses.kind) {
            guard !replaced.contains(check.id.rawValue),
                !check.with.values.contains(where: { $0.scalarText?.contains("{{") == true })
            else { continue }
            throw CommandFailure(
                .refused,
                "the check \(check.id) names one server: remove it from the plan, and add it again afterwards with {{region.endpoints.NAME}}"
            )
        }
    }

    private func regions(of generated: Tree) -> Tree? {
        let name: String = outline.active.region.rawValue
        var regions: Tree? = generated["regions"]
        var active: Tree = document.tree["regions"]?[name] ?? .table
        var endpoints: Tree = active["endpoints"] ?? .table
        for entry in regions?[name]?["endpoints"]?.entries ?? [] { endpoints[entry.key] = entry.value }
        active["endpoints"] = endpoints
        regions?[name] = active
        return regions
    }

    /// Its steps run wherever the application is active, and the standby follows a restore.
    private mutating func makeRegional(_ scenario: Scenario) throws(CommandFailure) {
        let name: String = scenario.id.rawValue
        guard var tree = document.tree["scenarios"]?[name], var steps = tree["runbook"]?.items else { return }
        for (index, step) in zip(steps.indices, scenario.runbook) {
            for (key, action) in [(nil, step.action), ("compensate", step.compensation)] as [(String?, Action?)]
            where action?.agentStep != nil {
                var holder: Tree = key.flatMap { steps[index][$0] } ?? steps[index]
                holder["with"]?["region"] = .string("{{source}}")
                if let key { steps[index][key] = holder } else { steps[index] = holder }
            }
        }
        if scenario.runbook.switchedBackups.contains(where: inherited.databaseBackups.contains) {
            let needed: [StepID] = scenario.runbook.flatMap(\.needs)
            let last: [String] = scenario.runbook.map(\.id).filter { !needed.contains($0) }.map(\.rawValue)
            let lines: [String] = ClusterBackups.rejoinSteps(of: inherited.database, after: last, outline)
            steps += try YAMLDocument(lines.joined(separator: "\n"), at: name).tree.items ?? []
        }
        tree["runbook"]?.content = .list(steps)
        try document.remove(name, from: "scenarios")
        try document.add(YAMLEntry("scenarios", name, holding: tree))
    }
}
