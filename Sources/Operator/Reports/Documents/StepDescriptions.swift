import Domain
import Runbook

/// Describes a scenario's steps in prose, with the region names that apply while the home region is active.
struct StepDescriptions {
    private let plan: Plan
    private let scenario: Scenario
    private let source: PlannedRegion?
    /// `nil` where it may be one of several.
    private let target: PlannedRegion?

    init(of scenario: Scenario, in plan: Plan) {
        (self.plan, self.scenario) = (plan, scenario)
        let standbys = plan.regions.filter { $0.role == .standby }
        source = plan.home.flatMap(plan.region)
        target = !scenario.movesRegion ? source : standbys.count == 1 ? standbys.first : nil
    }

    /// What it does, in a sentence.
    func sentence(of step: Step) -> String {
        if let summary = step.summary { return summary }
        func text(_ name: String) -> String { self.text(name, of: step) ?? "" }
        let place = "in \(text("region"))"
        return switch step.action.uses.kind {
        case .agent(.hook): "Runs the script \(text("hook")) \(place)."
        case .agent(.database(_, .promote)):
            "Lets the database \(text("database")) \(place) take the writes\(step.action.with["at_least"] == nil ? "" : ", once it has all earlier ones")."
        case .agent(.database(_, .fence)): "Ends all writes to the database \(text("database")) \(place)."
        case .agent(.database(_, .unfence)): "Lets the database \(text("database")) \(place) take writes again."
        case .agent(.database(_, .rejoin)), .agent(.database(_, .follow)):
            "Makes the database \(text("database")) \(place) a standby of the new primary."
        case .agent(.backupTest): "Restores the backups \(text("backup")) on a scratch server \(place), and tests them."
        case .agent(.parameterSet): "Sets \(text("parameter")) \(place) to \(text("value"))."
        case .agent(.service(let action)): sentence(of: action, on: "\(text("service")) \(place)", step)
        case .controller(.dnsFailover):
            "Leads \(group(of: step)?.records.map(\.name).unique.joined(separator: ", ") ?? "") to \(text("to"))."
        case .controller(.httpVerify):
            "Checks that \(text("url")) answers\(step.action.with["pinned"] == .flag(true) ? " in \(name(of: target))" : "")."
        case .controller(.notify): "Tells \(text("channel")): \(text("text"))"
        case .activate:
            "Declares \(name(of: target)) active, so that load balancers and steered DNS send customers there."
        case .approval: "Asks a person\(self.text("question", of: step).map { ": \($0)" } ?? ".")"
        case nil: "\(step.action.uses)"
        }
    }

    private func sentence(of action: ServiceAction, on service: String, _ step: Step) -> String {
        switch action {
        case .restart: "Restarts \(service)."
        case .rollback:
            "Switches \(service) to \(text("version", of: step).map { "version \($0)" } ?? "its previous version")."
        case .invalidate: "Clears the CDN's cache of \(service)."
        case .moveAlias: "Moves \(text("alias", of: step) ?? "") to the distribution \(service)."
        case .restore:
            "Restores the objects of \(service) that were deleted or overwritten (since: \(text("since", of: step) ?? "1h"))."
        case .manifest: "Records which objects \(service) has."
        case .compare: "Compares \(service) with its template in git."
        }
    }

    /// The manual equivalent without a controller; `nil` if there is nothing to do.
    func byHand(_ step: Step) -> Document.Prose? {
        let place = text("region", of: step).map { "On an agent's host in \($0): " } ?? ""
        if let own = step.byHand { return [.code(filled(own))] }
        switch step.action.uses.kind {
        case .agent(.hook):
            return [
                .text("\(place)run the command of the hook \(text("hook", of: step) ?? "") in "), .code("agent.yaml"),
            ]
        case .agent(let kind):
            return [
                .text(place),
                .code((["holdfast-agent"] + arguments(of: kind, step)).map(ShellText.word).joined(separator: " ")),
            ]
        case .controller(.dnsFailover): return group(of: step).map(redirection)
        case .controller(.httpVerify): return [.code("curl -fI \(ShellText.word(text("url", of: step) ?? ""))")]
        case .controller(.notify), .activate, .approval, nil: return nil
        }
    }

    private func redirection(of group: DNSGroup) -> Document.Prose {
        guard !group.isSteered else {
            let place = "--region \(target?.id.rawValue ?? "REGION") --namespace Holdfast --metric-name Active"
            let command =
                "aws cloudwatch put-metric-data \(place) --dimensions Application=\(plan.application) --value 1"
            return ["Keep this running until the controllers are back: ", .code("while sleep 20; do \(command); done")]
        }
        let records = group.records.map { record in
            "\(record.name) \(record.type.rawValue) \(target.flatMap { record.values[$0.id] }?.joined(separator: " ") ?? "ADDRESS")"
        }
        return ["Set at your DNS provider: ", .code(records.joined(separator: "; "))]
    }

    private func arguments(of kind: AgentStep, _ step: Step) -> [String] {
        let name = text(kind.subject.rawValue, of: step) ?? ""
        func options(_ keys: String...) -> [String] {
            keys.flatMap { key in text(key, of: step).map { ["--\(key.replacing("_", with: "-"))", $0] } ?? [] }
        }
        func each(_ key: String, as option: String) -> [String] {
            guard case .list(let items)? = step.action.with[key] else { return [] }
            return items.compactMap(\.scalarText).flatMap { [option, filled($0)] }
        }
        return switch kind {
        case .database(_, let action): ["database", action.rawValue, name] + options("at_least")
        case .backupTest: ["backup", "test", name] + each("queries", as: "--query")
        case .parameterSet: ["parameter", "set", name, text("value", of: step) ?? ""]
        case .service(let action):
            ["service", action.verb, name] + options("version", "alias", "since", "prefix")
                + each("paths", as: "--path")
        case .hook: []
        }
    }

    // MARK: Names

    private func group(of step: Step) -> DNSGroup? {
        text("record", of: step).flatMap { plan.dnsGroup(DNSGroupID($0)) }
    }

    private func text(_ name: String, of step: Step) -> String? { step.action.with[name]?.scalarText.map(filled) }

    private func name(of region: PlannedRegion?) -> String { region?.id.rawValue ?? "the region that takes over" }

    /// The text with its placeholders substituted.
    func filled(_ text: String) -> String {
        text.replacing(/\{\{\s*([^}]*?)\s*\}\}/) { match in
            let parts = match.1.split(separator: ".").map(String.init)
            let region = parts.first == "source" ? source : target
            switch (parts.first, parts.count) {
            case ("source", 1), ("target", 1): return name(of: region)
            case ("source", 3), ("target", 3):
                return region?.endpoints[parts[2]] ?? "<\(parts[2]) of \(name(of: region))>"
            case ("application", 1): return plan.application.rawValue
            case ("steps", 4): return "<\(parts[3]) from \(parts[1])>"
            case _: return "<\(parts.joined(separator: " "))>"
            }
        }
    }
}
