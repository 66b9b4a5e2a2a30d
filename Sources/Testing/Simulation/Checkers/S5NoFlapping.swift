import Decision
import Domain

/// S5: at most one automatic failover per application within its cool-down; an abandoned attempt is repeated only after
/// a pause, and only a few times.
struct NoFlapping: Checker {
    let rule = "S5"
    private var attempts: [ApplicationID: [Attempt]] = [:]

    private struct Attempt {
        var proposal: ProposalNumber
        var began: Timestamp
        /// When it was closed, by the clock of the leader that did.
        var gaveUp: Timestamp?
    }

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        guard case .journalled(let record) = event, case .failover(let event) = record.event else { return nil }
        if case .proposalClosed(let application, let number, _) = event {
            let index = attempts[application]?.lastIndex { $0.proposal == number }
            if let index { attempts[application]?[index].gaveUp = record.at }
        }
        guard case .proposalOpened(let proposal) = event, proposal.cause.operatorRequest == nil else { return nil }
        return begin(proposal, record, in: world)
    }

    /// The cool-down is counted by wall clocks that may be stepped a little.
    private mutating func begin(_ proposal: Proposal, _ record: JournalRecord, in world: World) -> String? {
        let application = proposal.application
        let detection = world.setting.detection
        let now = Timestamp(milliseconds: world.scheduler.now.sinceBoot.wholeMilliseconds)
        let coolDown = detection.coolDown - Self.tolerance
        let recent = attempts[application, default: []].filter { now < $0.began + coolDown }
        attempts[application] = recent + [Attempt(proposal: proposal.number, began: now)]
        guard let last = recent.last else { return nil }
        let name = "\(application) is to be failed over automatically again"
        guard let gaveUp = last.gaveUp else { return "\(name) after \((now - last.began).text)" }
        let pause = record.at - gaveUp
        if pause < detection.silenceAfter + detection.confirm {
            return "\(name) \(pause.text) after the last attempt was given up"
        }
        return recent.count < AutomaticAttempts.maxCount ? nil : "\(name), \(recent.count + 1) times in its cool-down"
    }

    private static var tolerance: Duration { .seconds(11) }
}

/// S5 and 3.2: in approval mode every automatic move was approved, and every other move was requested by an operator or
/// is part of a drill: there is no automatic failback. No drill overrides anything.
struct AskedFor: Checker {
    let rule = "S5"
    private let mode: Scenario.Mode
    private let drillsMove: Bool
    private var ordered: [ApplicationID: Set<OperatorName>] = [:]
    private var declared: [ApplicationID: Set<OperatorName>] = [:]
    private var approved: Set<ApplicationID> = []
    private var questions: [QuestionID: ApplicationID] = [:]

    init(_ setting: Setting) { (mode, drillsMove) = (setting.mode, setting.drillsMove) }

    mutating func see(_ event: WorldEvent, in world: World) -> String? {
        switch event {
        case .asked(let name, .move(let request)): ordered[request.application, default: []].insert(name)
        case .asked(let name, .declare(let application, _, _)): declared[application, default: []].insert(name)
        case .journalled(let record): return note(record)
        default: break
        }
        return nil
    }

    private mutating func note(_ record: JournalRecord) -> String? {
        switch record.event {
        case .question(.asked(let question)): questions[question.id] = question.application
        case .question(.answered(let id, let isApproved, _, _, _)):
            if isApproved, let application = questions[id] { approved.insert(application) }
        case .failover(.proposalOpened(let proposal)): return judge(proposal)
        default: break
        }
        return nil
    }

    private func judge(_ proposal: Proposal) -> String? {
        // The rollback of a planned move is part of that move (``PlannedMoveRules``).
        guard proposal.cause.operatorRequest?.undoes == nil else { return nil }
        if let request = proposal.cause.operatorRequest, request.drill != nil {
            guard !drillsMove || !request.overrides.isEmpty || request.acceptedLoss != nil else { return nil }
            return "\(proposal.application) is moved to \(proposal.target) by a drill that may not"
        }
        if let request = proposal.cause.operatorRequest {
            let asked = proposal.isDeclaration ? declared : ordered
            guard asked[proposal.application]?.contains(request.by) != true else { return nil }
            return "\(proposal.application) is moved to \(proposal.target) for \(request.by), who did not order it"
        }
        guard mode == .approval, !approved.contains(proposal.application) else { return nil }
        return "\(proposal.application) is moved to \(proposal.target) without approval"
    }
}
