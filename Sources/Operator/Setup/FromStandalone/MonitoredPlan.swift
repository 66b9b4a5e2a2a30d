import Client
import Domain
import PlanFile
import Ports
import Runbook
import YAML

/// A standalone plan as a single controller runs it: without leases, and with an approval for every move.
struct MonitoredPlan {
    let plan: Plan
    /// Self-contained, and with the operator's comments and layout wherever possible.
    let text: String
    /// What differs from standalone runs.
    let changes: [String]
    var warnings: [String] { changes + Self.files(of: plan) }
    private let written: WrittenPlan

    static let fencingComment: String = "# Nothing stops the old region in a move. `lease` needs fences on the agents."

    /// With `keepsFencing` the plan stays as it is, for a cluster that has fences.
    ///
    /// - Throws: the errors for which a controller would refuse the plan.
    init(file: String, keepsFencing: Bool = false) throws(CommandFailure) {
        written = WrittenPlan(text: try TextFile.read(file), fileName: file) {
            path throws(PortError) in
            do throws(CommandFailure) { return try TextFile.read(path) } catch {
                throw PortError(.unavailable, error.message)
            }
        }
        guard let original = written.reading.plan else { throw Self.failure(written.reading.findings, in: file) }
        let plan: Plan = keepsFencing ? original : Self.withoutFencing(original)
        let errors: [Finding] = Lint.findings(in: plan).filter { $0.severity == .error }
        guard errors.isEmpty else { throw Self.failure(written.locate(errors), in: file) }
        let tree: Tree? = try? Tree(yaml: written.source)
        let edited: String = keepsFencing ? written.source : Self.edit(written.source, tree, original)
        self.plan = plan
        text = PlanFile.read(text: edited, fileName: file).plan == plan ? edited : PlanText.text(of: plan)
        changes =
            Self.changes(to: original, keepsFencing: keepsFencing) + (keepsFencing ? [] : Self.losses(of: original))
    }

    /// Also without everything that depends on fences or leases.
    private static func withoutFencing(_ original: Plan) -> Plan {
        var plan: Plan = original
        (plan.fencing, plan.fencingHook, plan.fencingHookTimeout) = (.none, nil, nil)
        for index in plan.scenarios.indices where plan.scenarios[index].movesRegion {
            plan.scenarios[index].mode = .approval
        }
        for index in plan.dns.indices where plan.dns[index].isSteered { plan.dns[index].with["steered"] = .flag(false) }
        plan.checks.removeAll { $0.uses.kind == .steering }
        return plan
    }

    /// Standalone, any region reaches any host by ssh. An agent runs hooks only on its own.
    func requireHooks(of agents: AgentSettings) throws(CommandFailure) {
        let missing: [Finding] = Lint.findings(in: plan, facts: agents.lintFacts)
            .filter { $0.severity == .error && $0.code == .unknownHook && $0.path.parts.last == .name("hook") }
        guard !missing.isEmpty else { return }
        let advice: String =
            "agents would lack hooks: define them in the commands file. A hook with ssh: goes only to that host; "
            + "to run it from others, call ssh in its command"
        throw CommandFailure(.failed, ([advice] + written.locate(missing).map(\.description)).joined(separator: "\n"))
    }

    private static func failure(_ errors: [LocatedFinding], in file: String) -> CommandFailure {
        let lines: String = errors.map(\.description).joined(separator: "\n")
        return CommandFailure(.failed, "a controller would refuse \(file); correct it first:\n\(lines)")
    }

    /// Replaces single words, and comments out entries. With aliases or flow style the result may be another plan, which
    /// the caller detects.
    private static func edit(_ source: String, _ tree: Tree?, _ plan: Plan) -> String {
        var lines: [String] = source.unicodeScalars.split(separator: "\n", omittingEmptySubsequences: false)
            .map { String($0) }
        func replace(_ value: Tree?, with word: String) {
            guard let value, let old = value.text, lines.indices.contains(value.place.line - 1) else { return }
            let line: String = lines[value.place.line - 1]
            let rest: Substring = line.dropFirst(value.place.column - 1).replacing(old, with: word, maxReplacements: 1)
            lines[value.place.line - 1] = String(line.prefix(value.place.column - 1) + rest)
        }
        func commentOut(_ key: String, in table: Tree?) {
            guard let place = table?.entries?.first(where: { $0.key == key })?.keyPlace else { return }
            let indent = String(repeating: " ", count: place.column)
            let count: Int = 1 + lines.dropFirst(place.line).prefix { $0.hasPrefix(indent) }.count
            for index in lines.indices.dropFirst(place.line - 1).prefix(count) { lines[index] = "# " + lines[index] }
        }
        for scenario in plan.scenarios.reversed() where scenario.movesRegion {
            replace(tree?["scenarios"]?[scenario.id.rawValue]?["mode"], with: "approval")
        }
        replace(tree?["fencing"], with: "none")
        for group in plan.dns.reversed() where group.isSteered {
            replace(tree?["dns"]?[group.id.rawValue]?["with"]?["steered"], with: "false")
        }
        for check in plan.checks where check.uses.kind == .steering {
            commentOut(check.id.rawValue, in: tree?["checks"])
        }
        for key in ["fencing_hook", "fencing_hook_timeout"] { commentOut(key, in: tree) }
        if plan.fencing == .lease, tree?["fencing"] == nil {
            lines += [fencingComment, "fencing: none", ""]
        }
        return lines.joined(separator: "\n")
    }

    private static func changes(to plan: Plan, keepsFencing: Bool) -> [String] {
        let unfenced: String =
            "the cluster's plan has fencing: none. Holdfast closes no port, so stop the old side before a move"
        let modes: [String] = plan.scenarios.filter { $0.mode == .automatic }.map {
            $0.movesRegion && !keepsFencing
                ? "the scenario \($0.id) has mode: approval in the cluster's plan, because nothing fences"
                : "the scenario \($0.id) has mode: automatic, so the controller can start it without asking"
        }
        let drills: [String] = plan.drills.map {
            "the controller starts the drill \($0.id) by itself, every \($0.every.text)"
        }
        let silent: String = "the plan has no channel, so no one is paged: add one under communications"
        return (keepsFencing || plan.isSingleSite && plan.fencing == .none ? [] : [unfenced]) + modes + drills
            + (plan.communications.channels.isEmpty ? [silent] : [])
    }

    /// What else the plan loses with its fencing.
    private static func losses(of plan: Plan) -> [String] {
        var losses: [String] = []
        if let hook = plan.fencingHook {
            losses.append("the cluster's plan has no fencing_hook, so \(hook) does not run before a move")
        }
        for group in plan.dns where group.isSteered {
            losses.append(
                "DNS \(group.id) has steered: false in the cluster's plan, because steering needs leases. "
                    + "A move changes its records, which Route 53 cannot do while us-east-1 is down"
            )
            for scenario in plan.scenarios where scenario.movesRegion {
                let updates: [Action] = scenario.runbook.map(\.action).filter {
                    $0.uses.kind == .controller(.dnsFailover)
                }
                if updates.contains(where: { $0.with["record"]?.scalarText == group.id.rawValue }) { continue }
                losses.append("the scenario \(scenario.id) no longer moves DNS \(group.id): add a dns.failover step")
            }
        }
        return losses
    }

    /// The key files that the plan names.
    private static func files(of plan: Plan) -> [String] {
        let steps: [[String: Parameter]] = plan.scenarios.flatMap(\.runbook).map(\.action.with)
        let readers: [(place: String, settings: [[String: Parameter]])] = [
            (
                "the controller's host, readable by the user holdfast",
                plan.dns.map(\.with) + plan.communications.channels.map(\.with) + steps
            ),
            ("the agents' hosts", plan.checks.map(\.with)),
        ]
        return readers.flatMap { place, settings in
            Set(settings.joined().filter { $0.key.hasSuffix("_file") }.compactMap(\.value.scalarText)).sorted().map {
                "\($0) is not carried over: copy it to /etc/holdfast on \(place), and write that path in the cluster's plan"
            }
        }
    }
}
