import Domain
import OperatorAPI

/// One scenario line that acts on the simulation.
struct Cue: Sendable {
    var time: CueTime
    var action: ScriptAction
    /// The line as it was written.
    var text: String
    /// Its line in the file.
    var line: Int

    func isAfter(_ end: Duration) -> Bool {
        if case .at(let time) = time { time > end } else { false }
    }

    var timeText: String {
        if case .at(let time) = time { time.text } else { "" }
    }

    /// The action's text, without its time.
    var actionText: String {
        switch time {
        case .at: String(text.split(separator: " ").dropFirst(2).joined(separator: " "))
        case .when: String(text.split(separator: ",", maxSplits: 1).last ?? "").trimmed
        }
    }
}

/// When it is done.
enum CueTime: Hashable, Sendable {
    case at(Duration)
    /// As soon as these have happened, one after the other.
    case when([CueCondition])
}

extension String {
    fileprivate var trimmed: String { String(drop { $0 == " " }) }
}

/// The action of a scenario line.
enum ScriptAction: Hashable, Sendable {
    case strike([Fault], lasting: Duration?)
    case strikeProcess(ProcessFault, ProcessTarget, lasting: Duration?)
    /// Heals the open-ended network cuts that involve the site.
    case heal(Site)
    case powerOn(RegionID)
    case ask(OperatorCommand)

    /// The faults to start now: the leader is not known earlier.
    func faults(in world: World) -> [Fault] {
        switch self {
        case .strike(let faults, _): faults
        case .strikeProcess(let fault, let target, _): target.faults(fault, in: world)
        case .heal, .powerOn, .ask: []
        }
    }

    var lasting: Duration? {
        switch self {
        case .strike(_, let lasting), .strikeProcess(_, _, let lasting): lasting
        case .heal, .powerOn, .ask: nil
        }
    }

    /// Whether it starts a matching open-ended fault.
    func begins(_ isMeant: (Fault) -> Bool) -> Bool {
        if case .strike(let faults, nil) = self { faults.contains(where: isMeant) } else { false }
    }
}

/// The processes that a line of a scenario means.
enum ProcessTarget: Hashable, Sendable, CustomStringConvertible {
    /// The leader at that moment, if there is one.
    case leader
    case controllers([ControllerID])
    case agents([AgentID])

    var description: String {
        switch self {
        case .leader: "the leader"
        case .controllers(let ids): ids.map(\.rawValue).joined(separator: " ")
        case .agents(let ids): ids.map(\.rawValue).joined(separator: " ")
        }
    }

    func faults(_ fault: ProcessFault, in world: World) -> [Fault] {
        switch self {
        case .leader: world.leader.map { [fault.striking($0.id)] } ?? []
        case .controllers(let ids): ids.map(fault.striking)
        case .agents(let ids): ids.map(fault.striking)
        }
    }
}

/// The faults that any process or its host can have.
enum ProcessFault: Hashable, Sendable {
    case killed
    case frozen
    case clockStepped(Duration)

    func striking(_ controller: ControllerID) -> Fault {
        switch self {
        case .killed: .controllerKilled(controller)
        case .frozen: .controllerFrozen(controller)
        case .clockStepped(let step): .controllerClockStepped(controller, by: step)
        }
    }

    func striking(_ agent: AgentID) -> Fault {
        switch self {
        case .killed: .agentKilled(agent)
        case .frozen: .agentFrozen(agent)
        case .clockStepped(let step): .hostClockStepped(agent, by: step)
        }
    }
}

/// Something that a line of a scenario waits for: `when step dns begins and then DNS is read, …`.
enum CueCondition: Hashable, Sendable {
    case stepBegins(StepID)
    case stepEnds(StepID)
    case proposalOpens
    case voteIsCast
    case epochMoves
    /// A change of the controllers is journalled: its beginning or its end.
    case controllersChange
    case hookStarts(HookName)
    /// It has done its work, and the answer is in flight.
    case hookHasRun(HookName)
    /// The name server has been asked for its records, and has not answered yet.
    case dnsIsRead
    /// The name server has accepted a change, and its answer has not arrived yet.
    case dnsIsWritten

    init(_ line: inout ScriptLine) throws(ScriptError) {
        if line.take("step") {
            let step = StepID(try line.word("a step, for example dns"))
            if line.take("begins") {
                self = .stepBegins(step)
            } else {
                try line.require("ends")
                self = .stepEnds(step)
            }
        } else if line.take("hook") {
            let hook = HookName(try line.word("a hook, for example deploy"))
            if line.take("starts") {
                self = .hookStarts(hook)
            } else {
                try line.require("has run")
                self = .hookHasRun(hook)
            }
        } else if line.take("a proposal opens") {
            self = .proposalOpens
        } else if line.take("a vote is cast") {
            self = .voteIsCast
        } else if line.take("an epoch moves") {
            self = .epochMoves
        } else if line.take("the controllers change") {
            self = .controllersChange
        } else if line.take("DNS is read") {
            self = .dnsIsRead
        } else if line.take("DNS is written") {
            self = .dnsIsWritten
        } else {
            throw line.error(
                """
                there is no such occasion: write when step X begins, when step X ends, when hook X starts, when hook X has run, \
                when a proposal opens, when a vote is cast, when an epoch moves, when the controllers change, when DNS is read or when DNS is written
                """
            )
        }
    }

    /// One after the other, up to the comma.
    static func sequence(_ line: inout ScriptLine) throws(ScriptError) -> [CueCondition] {
        var occasions: [CueCondition] = []
        repeat { occasions.append(try CueCondition(&line)) } while line.take("and then")
        try line.require(",")
        return occasions
    }

    func isGiven(by event: WorldEvent) -> Bool {
        switch (self, event) {
        case (.voteIsCast, .voted), (.dnsIsRead, .dnsRead), (.dnsIsWritten, .dnsWritten): true
        case (.hookStarts(let hook), .hookStarted(let request, _)): request.hook == hook
        case (.hookHasRun(let hook), .hookSucceeded(let request, _)): request.hook == hook
        case (_, .journalled(let record)): isGiven(by: record.event)
        default: false
        }
    }

    private func isGiven(by event: JournalEvent) -> Bool {
        switch (self, event) {
        case (.controllersChange, .controllers(.setChanged)): true
        case (.proposalOpens, .failover(.proposalOpened)), (.epochMoves, .failover(.epochCommitted)): true
        case (.stepBegins(let wanted), .execution(.stepStarted(_, let step, _, _, _, _))): step == wanted
        case (.stepEnds(let wanted), .execution(.stepEnded(_, let step, _, _, _, _))): step == wanted
        default: false
        }
    }
}
