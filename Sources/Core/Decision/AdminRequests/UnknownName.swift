import Domain
import OperatorAPI

// When a command is refused because it names something unknown, the response says which name is wrong and suggests the
// likely one.
extension ClusterState {
    /// Adds the command's first unknown name to a refusal. The rest of the answer is unchanged.
    package func pointOutUnknownName(among names: [CommandName], in answer: inout OperatorAnswer) {
        guard answer.refusal == nil, answer.outcome == .usage || answer.outcome == .refused else { return }
        for name in names {
            guard name.text.utf8.count <= Self.maxNameLength else { return }
            let known = alternatives(to: name)
            guard known.contains(name.text) else {
                answer.unknownName = name.complaint(among: known)
                return
            }
        }
    }

    /// In bytes. The search for a similar name costs this length times that of all known names, and agents wait meanwhile.
    private static var maxNameLength: Int { 128 }

    /// The names that could stand in the place of this one, in the order in which views list them.
    private func alternatives(to name: CommandName) -> [String] {
        switch name {
        case .application: plansByPriority.map(\.application.rawValue)
        case .version(_, let application): applications[application].map { ["\($0.planVersion)"] } ?? []
        case .region(_, let application):
            plansByPriority.filter { application == nil || $0.application == application }
                .flatMap(\.regions).map(\.id.rawValue).unique
        case .agent: agents.keys.sorted().map(\.rawValue)
        case .incident: incidents.keys.sorted().map(\.rawValue)
        case .execution: executions.keys.sorted().map(\.rawValue)
        case .step(_, let execution):
            // The plan's name of a step stands for all of its parts, such as `restart.east-1`.
            (executions[execution]?.state.steps ?? []).map(\.step.id.rawValue)
                .flatMap { [String($0.prefix { $0 != "." }), $0] }.unique
        case .token: access.allTokens.map(\.name.rawValue)
        case .question: questions.keys.sorted().map(\.rawValue)
        case .drill(_, let application): applications[application]?.plan.drills.map(\.id.rawValue) ?? []
        case .scenario(_, let application): applications[application]?.plan.scenarios.map(\.id.rawValue) ?? []
        case .group(_, let application): applications[application]?.plan.dns.map(\.id.rawValue) ?? []
        }
    }

    private var plansByPriority: [Plan] { applicationsByPriority.compactMap { applications[$0]?.plan } }
}
