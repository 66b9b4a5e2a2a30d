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
        guard let entry = step.action.uses.kind?.entry else { return "\(step.action.uses)" }
        return entry.summary?(arguments(of: step)) ?? entry.meaning
    }

    /// The manual equivalent without a controller; `nil` if there is nothing to do.
    func byHand(_ step: Step) -> Document.Prose? {
        let place = text("region", of: step).map { "On an agent's host in \($0): " } ?? ""
        if let own = step.byHand { return [.code(filled(own))] }
        if let arguments = step.action.uses.kind?.entry.agentArguments?(arguments(of: step)) {
            return [.text(place), .code((["holdfast-agent"] + arguments).map(ShellText.word).joined(separator: " "))]
        }
        switch step.action.uses.kind {
        case .agent(.hook):
            return [
                .text("\(place)run the command of the hook \(text("hook", of: step) ?? "") in "), .code("agent.yaml"),
            ]
        case .controller(.dnsFailover): return group(of: step).map(redirection)
        case .controller(.httpVerify): return [.code("curl -fI \(ShellText.word(text("url", of: step) ?? ""))")]
        case .agent, .controller, .activate, .approval, .manual, .wait, nil: return nil
        }
    }

    private func redirection(of group: DNSGroup) -> Document.Prose {
        guard !group.isSteered else {
            let place = "--region \(target?.id.rawValue ?? "REGION") --namespace Holdfast --metric-name Active"
            let command =
                "aws cloudwatch put-metric-data \(place) --dimensions Application=\(plan.application),Cluster=CLUSTER --value 1"
            return [
                "Keep this running until the controllers are back, with the cluster's name: ",
                .code("while sleep 20; do \(command); done"),
            ]
        }
        let records = group.records.map { record in
            "\(record.name) \(record.type.rawValue) \(target.flatMap { record.values[$0.id] }?.joined(separator: " ") ?? "ADDRESS")"
        }
        return ["Set at your DNS provider: ", .code(records.joined(separator: "; "))]
    }

    // MARK: Names

    private func arguments(of step: Step) -> StepArguments {
        StepArguments(
            step.action.with.mapValues { $0.mapTexts(filled) },
            target: name(of: target),
            recordNames: group(of: step)?.records.map(\.name).unique ?? []
        )
    }

    private func group(of step: Step) -> DNSGroup? {
        text("record", of: step).flatMap { plan.dnsGroup(DNSGroupID($0)) }
    }

    private func text(_ name: String, of step: Step) -> String? { step.action.with[name]?.scalarText.map(filled) }

    private func name(of region: PlannedRegion?) -> String { region?.id.rawValue ?? "the region that takes over" }

    /// The text with its placeholders substituted.
    func filled(_ text: String) -> String {
        Template.describing(text) { path in
            let parts = path.description.split(separator: ".").map(String.init)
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
