import Domain

/// A name in a command that must refer to something that exists.
package enum CommandName: Hashable, Sendable {
    case application(ApplicationID)
    case version(PlanVersion, of: ApplicationID)
    /// Without an application, a region of any plan.
    case region(RegionID, of: ApplicationID?)
    case agent(AgentID)
    case incident(IncidentID)
    case execution(ExecutionID)
    case step(StepID, of: ExecutionID)
    case question(QuestionID)
    case drill(DrillID, of: ApplicationID)
    case scenario(ScenarioID, of: ApplicationID)
    case group(DNSGroupID, of: ApplicationID)
    case token(TokenName)

    /// As the operator wrote it.
    package var text: String {
        switch self {
        case .application(let name): name.rawValue
        case .version(let version, _): "\(version)"
        case .region(let name, _): name.rawValue
        case .agent(let name): name.rawValue
        case .incident(let name): name.rawValue
        case .execution(let name): name.rawValue
        case .step(let name, _): name.rawValue
        case .question(let name): name.rawValue
        case .drill(let name, _): name.rawValue
        case .scenario(let name, _): name.rawValue
        case .group(let name, _): name.rawValue
        case .token(let name): name.rawValue
        }
    }

    /// A one-line error: the name is unknown, and which one was probably meant or how to list them.
    package func complaint(among known: [String]) -> String {
        switch self {
        case .application where known.isEmpty: "\(text) has no applied plan: holdfast plan apply FILE --reason WHY"
        case .application: "there is no application \(misspelt(among: known))"
        case .version(_, let application):
            "version \(text) of the plan of \(application) is not the applied one: holdfast status shows which is"
        case .region where known.isEmpty: "no applied plan has a region \(text): holdfast status lists them"
        case .region(_, nil): "there is no region \(misspelt(among: known))"
        case .region(_, let application?): "\(application) has no region \(misspelt(among: known))"
        case .agent: "there is no agent \(misspelt(among: known))"
        case .incident: "there is no incident \(numbered(among: known, listedBy: "holdfast incidents --all"))"
        case .execution: "there is no execution \(numbered(among: known, listedBy: "holdfast executions"))"
        case .step(_, let execution): "\(execution) has no step \(misspelt(among: known))"
        case .question: "there is no open question \(numbered(among: known, listedBy: "holdfast status"))"
        case .drill(_, let application): "\(application) has no drill \(misspelt(among: known))"
        case .scenario(_, let application): "\(application) has no scenario \(misspelt(among: known))"
        case .token: "there is no token \(misspelt(among: known))"
        case .group(_, let application): "\(application) has no DNS group \(misspelt(among: known))"
        }
    }

    private func misspelt(among known: [String]) -> String { "\"\(text)\"; \(text.remedy(among: known))" }

    /// A wrong number is no misspelling, and there may be too many to list.
    private func numbered(among known: [String], listedBy command: String) -> String {
        let number = text.filter(\.isNumber)
        let suggestion = text.suggestion(among: known.filter { $0.filter(\.isNumber) == number })
        return "\"\(text)\"; \(suggestion ?? "\(command) lists them")"
    }
}
