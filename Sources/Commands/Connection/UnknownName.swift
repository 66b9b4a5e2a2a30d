import Domain
import OperatorAPI

// A controller has refused a command, maybe because it names something that is not there. Then people hear which name is wrong, and
// which one they probably meant.
extension Cluster {
    /// What is wrong with the first name in a command that nothing has; `nil` if there is none, or the controllers do not tell.
    func unknownName(in command: OperatorCommand) async -> String? {
        for name in command.names {
            guard let known = try? await known(name), !known.contains(name.text) else { continue }
            return known.isEmpty && name.list == nil ? nil : name.complaint(among: known)
        }
        return nil
    }

    /// The names that could stand in the place of this one.
    private func known(_ name: CommandName) async throws(CommandFailure) -> [String] {
        switch name {
        case .application: try await ask(.status).applications.map(\.application.rawValue)
        case .region(_, let application):
            try await ask(.status).applications.filter { application == nil || $0.application == application }
                .flatMap(\.regions).map(\.region.rawValue).unique
        case .agent: try await ask(.agents).map(\.agent.rawValue)
        case .incident: try await ask(.incidents(includeResolved: true)).map(\.id.rawValue)
        case .execution: try await ask(.executions).map(\.id.rawValue)
        case .step(_, let execution):
            // The plan's name of a step stands for all of its parts, such as `restart.east-1`.
            try await ask(.execution(execution, outputFrom: 0)).view.steps.map(\.id.rawValue)
                .flatMap { [String($0.prefix { $0 != "." }), $0] }.unique
        case .question: try await ask(.status).questions.map(\.id.rawValue)
        case .drill(_, let application):
            try await ask(.drills).filter { $0.application == application }.map(\.drill.rawValue)
        case .group(_, let application): try await ask(.plan(of: application)).plan.dns.map(\.id.rawValue)
        }
    }
}

/// Something that a command names.
private enum CommandName {
    case application(ApplicationID)
    case region(RegionID, of: ApplicationID?)
    case agent(AgentID)
    case incident(IncidentID)
    case execution(ExecutionID)
    case step(StepID, of: ExecutionID)
    case question(QuestionID)
    case drill(DrillID, of: ApplicationID)
    case group(DNSGroupID, of: ApplicationID)

    var text: String {
        switch self {
        case .application(let name): name.rawValue
        case .region(let name, _): name.rawValue
        case .agent(let name): name.rawValue
        case .incident(let name): name.rawValue
        case .execution(let name): name.rawValue
        case .step(let name, _): name.rawValue
        case .question(let name): name.rawValue
        case .drill(let name, _): name.rawValue
        case .group(let name, _): name.rawValue
        }
    }

    private var absence: String {
        switch self {
        case .application: "there is no application"
        case .region(_, let application): application.map { "\($0) has no region" } ?? "there is no region"
        case .agent: "there is no agent"
        case .incident: "there is no incident"
        case .execution: "there is no execution"
        case .step(_, let execution): "\(execution) has no step"
        case .question: "there is no open question"
        case .drill(_, let application): "\(application) has no drill"
        case .group(_, let application): "\(application) has no DNS group"
        }
    }

    /// The command that lists what is numbered: a wrong number is no misspelling, and there may be many.
    var list: String? {
        switch self {
        case .incident: "holdfast incidents --all"
        case .execution: "holdfast executions"
        case .question: "holdfast status"
        case .application, .region, .agent, .step, .drill, .group: nil
        }
    }

    func complaint(among known: [String]) -> String {
        let what = "\(absence) \"\(text)\""
        guard let list else { return "\(what); \(text.remedy(among: known))" }
        let sameNumber = known.filter { $0.filter(\.isNumber) == text.filter(\.isNumber) }
        return "\(what); \(text.suggestion(among: sameNumber) ?? "\(list) lists them")"
    }
}

extension CommandFailure {
    /// The controllers know other applications only.
    static func unknown(_ application: ApplicationID, among known: [ApplicationID]) -> CommandFailure {
        guard !known.isEmpty else {
            return CommandFailure(.usage, "\(application) has no applied plan: holdfast plan apply FILE")
        }
        return CommandFailure(.usage, CommandName.application(application).complaint(among: known.map(\.rawValue)))
    }
}

extension OperatorCommand {
    /// What it names that has to be there, the wider first.
    fileprivate var names: [CommandName] {
        switch self {
        case .explain(let region): [.region(region, of: nil)]
        case .showPlan(let application, _), .objectivesHistory(let application): [.application(application)]
        case .freeze(let application, _, _), .unfreeze(let application, _):
            application.map { [.application($0)] } ?? []
        case .move(let order):
            [.application(order.application)] + (order.target.map { [.region($0, of: order.application)] } ?? [])
        case .declare(let application, let region, _):
            [.application(application), .region(region, of: application)]
        case .adoptDNS(let application, let group, _, _):
            [.application(application), .group(group, of: application)]
        case .drill(let drill, let application, _): [.application(application), .drill(drill, of: application)]
        case .drain(let agent, _), .undrain(let agent, _, _): [.agent(agent)]
        case .incident(let id), .acknowledge(let id), .note(let id, _), .resolve(let id, _), .handOver(let id, _):
            [.incident(id)]
        case .promise(_, _, _, let incident, let application):
            (incident.map { [.incident($0)] } ?? []) + (application.map { [.application($0)] } ?? [])
        case .reviewPlan(let application, _): [.application(application)]
        case .execution(let id, _), .abort(let id, _): [.execution(id)]
        case .retry(let id, let step, _), .skip(let id, let step, _): [.execution(id), .step(step, of: id)]
        case .answer(let question, _, _): [.question(question)]
        case .testChannel(_, let application): application.map { [.application($0)] } ?? []
        case .status, .agents, .ready, .objectives, .applyPlan, .incidents, .executions, .drills, .followUps,
            .finishAction,
            .journal, .backup, .controllers, .changeControllers:
            []
        }
    }
}
