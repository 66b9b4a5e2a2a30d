import Domain
import OperatorAPI

// A command may be refused because it names something that is not there. Then people hear which name is wrong, and which one they
// probably meant.
extension ClusterState {
    /// Adds to a refusal which of its command's names is wrong: the first that nothing has. The rest of the answer stays as it is.
    package func pointOutUnknownName(among names: [CommandName], in answer: inout OperatorAnswer) {
        guard answer.refusal == nil, answer.outcome == .usage || answer.outcome == .refused else { return }
        for name in names {
            guard name.text.utf8.count <= Self.longestName else { return }
            let known = alternatives(to: name)
            guard known.contains(name.text) else {
                answer.unknownName = name.complaint(among: known)
                return
            }
        }
    }

    /// In bytes. The search for a similar name costs this length times that of all known names, and agents wait meanwhile.
    private static var longestName: Int { 128 }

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
