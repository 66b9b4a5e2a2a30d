import Domain

/// One try of a step, or of its compensation, with everything that carrying it out or inspecting it takes.
package struct StepRequest: Hashable, Sendable {
    /// Names the try. Carried out under this name, it never runs twice.
    package var key: HookKey
    package var isCompensation: Bool
    /// Its parameters are filled in.
    package var action: Action
    /// The outputs that the step asks for.
    package var outputs: [String]
    package var application: ApplicationID
    package var epoch: Epoch
    package var source: RegionID
    package var target: RegionID
    package var kind: ExecutionHeader.Kind
    /// Whether it is part of a drill, also of one that moves the application.
    package var isDrill: Bool
    package var planVersion: PlanVersion
    package var timeout: Duration
    /// The agent that is to run the hook; `nil` for other steps, and where no agent can.
    package var agent: AgentID?
    /// The only one that may; `nil` where any can that has the hook.
    package var onlyAgent: AgentID?
    /// The agent's ledger when the try began.
    package var ledger: HookLedgerID?

    package init(
        key: HookKey,
        isCompensation: Bool,
        action: Action,
        step: Step,
        header: ExecutionHeader,
        agent: AgentID? = nil,
        ledger: HookLedgerID? = nil
    ) {
        self.key = key
        self.isCompensation = isCompensation
        self.action = action
        outputs = step.outputs
        application = header.application
        epoch = header.epoch
        source = header.source
        target = header.target
        kind = header.kind
        isDrill = header.kind == .drill || header.drill != nil
        planVersion = header.planVersion
        timeout = step.timeout
        onlyAgent = step.agent
        self.agent = agent
        self.ledger = ledger
    }

    /// Whether the action may be repeated while it is not known whether it took effect.
    var isSafeToRepeat: Bool { action.uses.kind?.entry.isSafeToRepeat ?? false }
}

/// A try that has its turn: it begins at once, but for a wait between tries and for an agent that may be on its way back.
struct UpcomingTry: Hashable, Sendable {
    var step: StepID
    var isCompensation: Bool
}

extension ExecutionState {
    /// In the order in which they begin.
    var upcoming: [UpcomingTry] {
        switch phase {
        case .forward: upcomingSteps.map { UpcomingTry(step: $0, isCompensation: false) }
        case .compensating: nextToUndo.map { [UpcomingTry(step: $0, isCompensation: true)] } ?? []
        case .aborting, .ended: []
        }
    }

    /// Whether a step that failed or is in doubt keeps others from beginning.
    var isHalted: Bool { steps.contains(where: \.isHalting) }

    /// Tries of a step that has begun go on while a failed sibling halts the rest, so that a person finds it settled.
    private var upcomingSteps: [StepID] {
        let isHalted = isHalted
        return steps.filter { progress in
            switch progress.forward.stage {
            case .waiting: !isHalted && missingNeeds(of: progress.step).isEmpty
            case .betweenTries: true
            case .running, .succeeded, .failed, .inDoubt, .passedOver, .skipped: false
            }
        }.map(\.step.id)
    }

    /// The newest step that is not undone yet, when nothing else runs. What is in doubt waits for a person first: to undo around
    /// it would make the doubt worse.
    private var nextToUndo: StepID? {
        guard !steps.contains(where: { $0.isRunning || $0.isInDoubt }) else { return nil }
        if let begun = steps.first(where: { $0.trackBetweenTries != nil }) { return begun.step.id }
        return succeeded.last { step in
            guard let progress = progress(of: step), isCompensationMeant(of: progress) else { return false }
            return progress.compensation.stage == .waiting
        }
    }
}

/// The part of a running try that is not in the journal: what this process waits for, and until when.
///
/// It is lost in a crash; ``Execution/Event/resumed`` rebuilds it.
struct Watch: Hashable, Sendable {
    /// What is awaited.
    enum Mode: Hashable, Sendable {
        /// The answer of what was ordered. Goes to `looking` when it is lost or late.
        case performing
        /// The answer of a person. Ends with it, or at the deadline.
        case asking
        /// The answer of an inspection. Goes to `pausing` when it does not settle the matter.
        case looking(answerBy: Instant)
        /// The next inspection. Goes to `looking`.
        case pausing(until: Instant)
    }

    /// Why the try has to be inspected.
    enum Doubt: Hashable, Sendable {
        /// A crash or a change of leader came in between.
        case interrupted
        case answerLost(reason: String)
        case tookTooLong
        /// It was told to stop because the execution is being aborted, and did not answer.
        case stopped
    }

    let order: StepRequest
    var mode: Mode
    /// When the try has taken too long: it is told to stop.
    var deadline: Instant
    /// When looking ends and a person is needed; set when the try is told to stop, or its fate cannot be determined.
    var giveUpAt: Instant?
    var doubt: Doubt?
    /// Whether this process has ordered it to stop.
    var isToldToStop = false
    /// What the last inspection saw.
    var lastSeen: String?

    /// When something has to be done unless an answer comes.
    var nextInstant: Instant {
        let untilDeadline = giveUpAt == nil ? deadline : nil
        return switch mode {
        case .performing, .asking: deadline
        case .looking(let instant), .pausing(let instant): min(instant, untilDeadline ?? instant)
        }
    }

    /// Between two inspections. Short, since every recovery after a crash may wait for it; an inspection costs a read.
    static let timeBetweenLooks = Duration.seconds(2)
    /// How long an inspection may take: longer than an agent's reconnection and the `inspect` command of a hook.
    static let longestLook = Duration.seconds(15)
    /// How long a try that was told to stop, or whose fate is unknown, is inspected before a person is asked: longer than
    /// the restart of an agent.
    static let longestDoubt = Duration.seconds(30)
    static let mostAttemptsCutShort = 10
    /// How long an aborted execution waits for the answer of a try before it looks for itself.
    static let longestStop = Duration.seconds(10)
}
