import Domain

/// The execution of a runbook, as a state machine without clock, network or randomness.
///
/// Its durable half, ``state``, is the fold of its records: replaying them after a crash and then sending `.resumed`
/// continues where the last leader stopped. The volatile half is known only to the running process: which responses it
/// awaits, and until when. A leader that loses its leadership discards the machine.
package struct Execution: Hashable, Sendable {
    package internal(set) var state: ExecutionState
    /// What it is judged by; set by the fold of the whole journal.
    package var basis: JudgementBasis?
    /// The attempts in progress, by step: a step and its compensation never run at the same time.
    var watches: [StepID: Watch] = [:]
    /// When each step in backoff is retried.
    var nextTries: [StepID: Instant] = [:]
    /// The rate limit that last stopped each step. A new leader discovers it with its own attempt.
    var rateLimits: [StepID: RateLimit] = [:]
    /// What was last asked for as ``Effect/wakeAt(_:)``.
    var wakesAt: Instant?
    /// Whether it has received ``Event/resumed``, so that ``watches`` holds every attempt in progress.
    package internal(set) var isLive = false
    /// Whether its agents are in this process, and its operator is at this terminal.
    package var isStandalone: Bool = false
    /// Whether this process holds the values of its secret inputs.
    package var hasSecrets: Bool = false
    /// The agents that run hooks, in order of preference.
    package var hookAgents: [HookAgent] = []
    /// Why customers' writes fail in the target of a move; `nil` where nothing is known to refuse them.
    package var refusedWrites: String?
    /// How the clients of a move's source fare in its target; `nil` if none is expected.
    package var clients: Clients?
    /// What keeps the cold target of a move from counting as healthy; `nil` if nothing does.
    package var pendingHealth: PendingHealth?
    /// For each of ``awaitedChecks`` that is up in the target: since when most agents have probed it successfully.
    package var checksPassedAt: [CheckID: Instant] = [:]
    /// The deadline at which a move whose steps are all done fails if writes are still refused.
    var writesAwaitedUntil: Instant?
    /// The deadline at which it ends unverified if no client has committed.
    var clientsAwaitedUntil: Instant?

    /// An execution of which nothing but its header is known.
    package init(_ header: ExecutionHeader) { state = ExecutionState(header: header) }

    /// Begins an execution: its first record, and all steps that can start at once.
    package static func start(
        _ header: ExecutionHeader,
        hookAgents: [HookAgent] = [],
        hasSecrets: Bool = false,
        at now: Moment
    ) -> (execution: Execution, outcome: Outcome) {
        var header = header
        header.runbook = header.runbook.spread(over: hookAgents, in: header.scope)
        var execution = Execution(header)
        execution.hookAgents = hookAgents
        execution.hasSecrets = hasSecrets
        var pass = ExecutionPass(execution, at: now)
        pass.record(.execution(.started(header)))
        pass.take(.resumed)
        return (pass.execution, pass.outcome)
    }

    /// Applies a committed record, while its state is rebuilt from the journal. Records that ``handle(_:at:)`` returned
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

    /// The timeout of an attempt in progress, if it was told to stop for exceeding that.
    package func exceededTimeout(of key: HookKey) -> Duration? {
        watches[key.step].flatMap { $0.request.key == key && $0.doubt == .tookTooLong ? $0.request.timeout : nil }
    }

    package var id: ExecutionID { state.header.id }

    /// How it ended; `nil` while it is open.
    package var ending: ExecutionOutcome? { state.outcome }
}

extension Execution {
    /// How the clients of a move's source fare in its target (safety contract, 3.20).
    package enum Clients: Hashable, Sendable {
        /// They have yet to commit, and may take this long after the last step.
        case awaited(reason: String, timeout: Duration)
        case committed
        /// Their logins keep being refused.
        case refused(reason: String)
    }

    /// A critical check that has not passed in a region that was just built.
    package struct PendingHealth: Hashable, Sendable {
        let reason: String
        /// How long it is awaited after the last step.
        let timeout: Duration

        package init(reason: String, timeout: Duration) { (self.reason, self.timeout) = (reason, timeout) }
    }

    package enum Event: Hashable, Sendable {
        /// This process continues an execution from its records alone: it was just started, the leader crashed, or
        /// another controller took over. Every step in progress is inspected first (rule S4).
        case resumed
        /// The instant asked for by ``Effect/wakeAt(_:)`` has come. Coming early, late or twice does no harm.
        case woke
        /// The answer to ``Effect/perform(_:)``.
        case ended(HookKey, TryResult)
        /// The answer to ``Effect/inspect(_:)``.
        case inspected(HookKey, Inspection)
        /// An operator answered a question of ``Effect/ask(_:)``.
        case answered(QuestionID, isApproved: Bool, by: OperatorName, reason: String, inputs: [String: String]? = nil)
        /// An abort request from an operator, or from a pre-empting verdict if `nil`.
        case abortRequested(by: OperatorName?, reason: String)
        /// An operator retries a step that failed or is in doubt.
        case retryRequested(StepID, by: OperatorName, reason: String)
        /// An operator skips a step, which then counts as done.
        case skipRequested(StepID, by: OperatorName, reason: String)
        /// The application's epoch has advanced to this one, so this execution can no longer take effect.
        case superseded(by: Epoch)
        /// The gates were re-evaluated after a move was prepared: it proceeds, or is denied for this reason.
        case gatesSeen(denial: String?)
        /// Real work must not wait for this drill.
        case preempted(reason: String)
    }

    /// The result of a request to perform a step.
    package enum TryResult: Hashable, Sendable {
        case succeeded(outputs: [String: String], summary: String)
        /// It failed; another attempt may succeed.
        case failed(reason: String)
        /// A rate limit stopped it, and would stop any attempt before `retryAfter` has passed.
        case throttled(reason: String, retryAfter: Duration)
        /// It did nothing, and another attempt would not help.
        case refused(reason: String)
        /// It may or may not have taken effect: the answer was lost, or it was cut short.
        case outcomeUnknown(reason: String)
    }

    /// The result of inspecting an attempt.
    package enum Inspection: Hashable, Sendable {
        case done(outputs: [String: String], summary: String)
        /// It ran to its end, and failed.
        case failed(reason: String)
        /// It did not take effect, and it will not: it never ran and is now refused, or it is over.
        case notDone
        case stillRunning
        case unknown(reason: String)
        /// The agent that knows is gone. It is polled for as long as a restart takes; then an operator must decide.
        case unreachable(reason: String)
    }

    /// What is to be carried out once the records of the same outcome are committed. Answers come back as events.
    package enum Effect: Hashable, Sendable {
        /// Run the step under the request's key; answered by ``Event/ended(_:_:)``.
        case perform(StepRequest)
        /// Determine the outcome without side effects; answered by
        /// ``Event/inspected(_:_:)``. After the answer `notDone`, any request to perform it that is still in flight,
        /// from this leader or an earlier one, must be refused.
        case inspect(StepRequest)
        /// Stop whatever runs under this key, as far as possible. Has no answer of its own.
        case stop(HookKey)
        /// Put the question to operators. Repeated after a crash: the same question has the same name.
        case ask(Question)
        /// The question is moot.
        case withdraw(QuestionID)
        /// Deliver ``Event/woke`` at that instant. Replaces any earlier timer.
        case wakeAt(Instant)
        case alert(Alert)
    }

    /// A notification to operators about a step. Repeated after a crash.
    package struct Alert: Hashable, Sendable {
        package var step: StepID
        /// Whether the execution waits for an operator because of it.
        package var needsIntervention: Bool
        package var text: String
        /// Whether the operator may retry the step.
        package var mayTryAgain: Bool
    }

    /// The result of one event.
    package struct Outcome: Hashable, Sendable {
        /// To be committed together, in this order, before any effect is carried out.
        package internal(set) var records: [JournalEvent] = []
        package internal(set) var effects: [Effect] = []
        /// Why an operator's request was refused, and what is possible instead; `nil` if it was accepted, or there was
        /// none.
        package internal(set) var refusal: String?
    }
}
