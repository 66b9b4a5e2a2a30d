import Domain

/// The execution of a runbook, as a machine without clock, network or chance.
///
/// Its durable half, ``state``, is the fold of its records; replaying them after a crash, and then telling it `.resumed`,
/// goes on where the last leader stopped. The other half is what only a living process can know: which answers it awaits,
/// until when. A leader that loses its leadership drops the machine.
package struct Execution: Hashable, Sendable {
    package internal(set) var state: ExecutionState
    /// The tries under way, by step: a step and its compensation never run at the same time.
    var watches: [StepID: Watch] = [:]
    /// When a step between tries is tried again.
    var nextTries: [StepID: Instant] = [:]
    /// What was last asked for as ``Effect/wakeAt(_:)``.
    var wakesAt: Instant?
    /// Whether it was told ``Event/resumed``, so that ``watches`` holds every try under way.
    var isLive = false
    /// Who runs hooks, in the order in which they are asked.
    package var hookAgents: [HookAgent] = []
    /// Why customers' writes fail in the target of a move; `nil` where nothing is known to refuse them.
    package var refusedWrites: String?
    /// When a move has failed whose steps are all done, if writes are still refused.
    var writesAwaitedUntil: Instant?

    /// An execution of which nothing but its header is known.
    package init(_ header: ExecutionHeader) { state = ExecutionState(header: header) }

    /// Begins an execution: its first record, and all steps that can start at once.
    package static func start(
        _ header: ExecutionHeader,
        hookAgents: [HookAgent] = [],
        at now: Moment
    ) -> (execution: Execution, outcome: Outcome) {
        var header = header
        header.runbook = header.runbook.spread(over: hookAgents, in: header.scope)
        var execution = Execution(header)
        execution.hookAgents = hookAgents
        var pass = ExecutionPass(execution, at: now)
        pass.record(.execution(.started(header)))
        pass.take(.resumed)
        return (pass.execution, pass.outcome)
    }

    /// Takes over a committed record, while its state is rebuilt from the journal. Records that ``handle(_:at:)`` returned
    /// are already part of it.
    package mutating func apply(_ event: JournalEvent, at time: Timestamp) { state.apply(event, at: time) }

    /// Takes one event and decides what follows.
    ///
    /// - Parameters:
    ///   - event: what happened.
    ///   - now: must not go back between calls; its wall time becomes the time of the records.
    /// - Returns: the records to commit, and the effects to carry out after that.
    package mutating func handle(_ event: Event, at now: Moment) -> Outcome {
        var pass = ExecutionPass(self, at: now)
        pass.take(event)
        self = pass.execution
        return pass.outcome
    }

    package var id: ExecutionID { state.header.id }

    /// How it ended; `nil` while it is open.
    package var ending: ExecutionOutcome? {
        guard case .ended(let outcome, _) = state.phase else { return nil }
        return outcome
    }
}

extension Execution {
    package enum Event: Hashable, Sendable {
        /// This process goes on with an execution of which it knows only the records: it was just started, the leader
        /// crashed, or another controller took over. Every step under way is inspected first (rule S4).
        case resumed
        /// The instant asked for by ``Effect/wakeAt(_:)`` has come. Coming early, late or twice does no harm.
        case woke
        /// The answer to ``Effect/perform(_:)``.
        case ended(HookKey, TryResult)
        /// The answer to ``Effect/inspect(_:)``.
        case inspected(HookKey, Inspection)
        /// A person answered a question of ``Effect/ask(_:)``.
        case answered(QuestionID, isApproved: Bool, by: OperatorName, reason: String)
        /// A person, or `nil` for a verdict that pre-empts it, wants it to stop.
        case abortRequested(by: OperatorName?, reason: String)
        /// A person retries a step that failed or is in doubt.
        case retryRequested(StepID, by: OperatorName, reason: String)
        /// A person skips a step, which then counts as done.
        case skipRequested(StepID, by: OperatorName, reason: String)
        /// The application's epoch moved on to this one, so that nothing of this execution has force any more.
        case superseded(by: Epoch)
        /// The gates were looked at again when a move was prepared: it goes on, or this denies it.
        case gatesSeen(denial: String?)
        /// Something is wanted for real that must not wait for this drill.
        case preempted(reason: String)
    }

    /// How an order to perform was answered.
    package enum TryResult: Hashable, Sendable {
        case succeeded(outputs: [String: String], summary: String)
        /// It failed; another try may succeed.
        case failed(reason: String)
        /// It did nothing, and another try would not help.
        case refused(reason: String)
        /// It may or may not have taken effect: the answer was lost, or it was cut short.
        case outcomeUnknown(reason: String)
    }

    /// The result of inspecting a try.
    package enum Inspection: Hashable, Sendable {
        case done(outputs: [String: String], summary: String)
        /// It ran to its end, and failed.
        case failed(reason: String)
        /// It did not take effect, and it will not: it never ran and is now refused, or it is over.
        case notDone
        case stillRunning
        case unknown(reason: String)
        /// The agent that could tell is gone. It is asked again for as long as a restart takes, then a person is asked.
        case unreachable(reason: String)
    }

    /// What is to be carried out once the records of the same outcome are committed. Answers come back as events.
    package enum Effect: Hashable, Sendable {
        /// Do it, under the order's key; answered by ``Event/ended(_:_:)``.
        case perform(StepRequest)
        /// Look what became of it, doing nothing; answered by ``Event/inspected(_:_:)``. An order to perform it that is still
        /// on its way, from this leader or an earlier one, must find itself refused after the answer `notDone`.
        case inspect(StepRequest)
        /// End what runs under this key, as far as it can be ended. Not answered by itself.
        case stop(HookKey)
        /// Put the question to people. Repeated after a crash: the same question has the same name.
        case ask(Question)
        /// The question is moot.
        case withdraw(QuestionID)
        /// Say ``Event/woke`` then. Replaces what was asked for before.
        case wakeAt(Instant)
        case alert(Alert)
    }

    /// Something that people should hear about a step. Repeated after a crash.
    package struct Alert: Hashable, Sendable {
        package var step: StepID
        /// Whether the execution waits for a person because of it.
        package var needsPerson: Bool
        package var text: String
        /// Whether the person may have the step tried again.
        package var mayTryAgain: Bool
    }

    /// The result of one event.
    package struct Outcome: Hashable, Sendable {
        /// To be committed together, in this order, before any effect is carried out.
        package internal(set) var records: [JournalEvent] = []
        package internal(set) var effects: [Effect] = []
        /// Why what a person asked for is not done, and what can be; `nil` if it is, or if no person asked.
        package internal(set) var refusal: String?
    }
}
