import Domain

/// One attempt of a step, or of its compensation, with everything needed to run or inspect it.
package struct StepRequest: Hashable, Sendable {
    /// Identifies the attempt. The same key never runs twice.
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
    /// The only agent that may run it; `nil` if any agent with the hook may.
    package var onlyAgent: AgentID?
    /// The agent's ledger when the attempt began.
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
        outputs = step.outputs + (action.backupAction == nil ? [] : BackupAction.recordedOutputs)
        // The data-loss gate of a promotion within the region needs it.
        if action.databaseAction == .fence, header.source == header.target { outputs.append("lsn") }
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

/// An attempt that is next to run: it starts at once, except for backoff and for waiting on an agent that may be
/// reconnecting.
struct UpcomingTry: Hashable, Sendable {
    var step: StepID
    var isCompensation: Bool
}

extension ExecutionState {
    /// In the order in which they begin.
    var upcoming: [UpcomingTry] {
        switch phase {
        case .forward: (upcomingSteps + upcomingTeardown).map { UpcomingTry(step: $0, isCompensation: false) }
        case .compensating: nextToUndo.map { [UpcomingTry(step: $0, isCompensation: true)] } ?? []
        case .aborting, .ended: []
        }
    }

    /// Whether a step that failed or is in doubt keeps others from beginning.
    var isHalted: Bool { steps.contains(where: \.isHalting) }

    /// Retries of a started step continue while a failed sibling halts the rest, so the operator finds it settled.
    private var upcomingSteps: [StepID] {
        let isHalted = isHalted
        return steps.filter { progress in
            switch progress.forward.stage {
            case .waiting: !isHalted && progress.step.isTeardown != true && missingNeeds(of: progress.step).isEmpty
            case .betweenTries: true
            case .running, .succeeded, .failed, .inDoubt, .passedOver, .skipped: false
            }
        }.map(\.step.id)
    }

    /// Teardown steps begin when no other step runs or can begin. Among themselves they keep the order of their needs.
    private var upcomingTeardown: [StepID] {
        let teardown: [StepProgress] = steps.filter { $0.step.isTeardown == true }
        guard !teardown.isEmpty else { return [] }
        let busy: [StepID] = upcomingSteps + steps.filter(\.isRunning).map(\.step.id)
        guard Set(busy).isSubset(of: teardown.map(\.step.id)) else { return [] }
        let names: Set<StepID> = Set(teardown.map(\.step.nameInPlan))
        return teardown.filter { $0.forward.stage == .waiting && names.isDisjoint(with: missingNeeds(of: $0.step)) }
            .map(\.step.id)
    }

    /// The newest step that is not undone yet, when nothing else runs. A step in doubt waits for an operator first:
    /// undoing others around it would add to the uncertainty.
    private var nextToUndo: StepID? {
        guard !steps.contains(where: { $0.isRunning || $0.isInDoubt }) else { return nil }
        if let begun = steps.first(where: { $0.trackBetweenTries != nil }) { return begun.step.id }
        return succeeded.last { step in
            guard let progress = progress(of: step), isCompensationMeant(of: progress) else { return false }
            return progress.compensation.stage == .waiting
        }
    }
}

/// The part of a running attempt that is not in the journal: what this process waits for, and until when.
///
/// It is lost in a crash; ``Execution/Event/resumed`` rebuilds it.
struct Watch: Hashable, Sendable {
    /// What is awaited.
    enum Mode: Hashable, Sendable {
        /// The response to the request. Goes to `inspecting` when it is lost or late.
        case performing
        /// The answer of an operator. Ends with it, or at the deadline.
        case asking
        /// The condition of a `wait` step. `pollAt` is when its check is read again.
        case waiting(since: Instant, pollAt: Instant?)
        /// The answer of an inspection. Goes to `pausing` when it does not settle the matter.
        case inspecting(answerBy: Instant)
        /// The next inspection. Goes to `inspecting`.
        case pausing(until: Instant)
    }

    /// Why the attempt has to be inspected.
    enum Doubt: Hashable, Sendable {
        /// A crash or a change of leader came in between.
        case interrupted
        case answerLost(reason: String)
        case tookTooLong
        /// It was asked to stop because the execution is being aborted, and did not answer.
        case stopped
    }

    let request: StepRequest
    var mode: Mode
    /// The attempt's timeout, at which it is stopped.
    var deadline: Instant
    /// When inspection ends and an operator is needed; set when the attempt is asked to stop, or its outcome cannot be
    /// determined.
    var giveUpAt: Instant?
    var doubt: Doubt?
    /// Whether this process has asked it to stop.
    var isStopRequested = false
    /// What the last inspection saw.
    var lastSeen: String?

    /// Whether something runs outside the execution, which can be stopped and inspected.
    var isExternal: Bool {
        switch mode {
        case .performing, .inspecting, .pausing: true
        case .asking, .waiting: false
        }
    }

    /// When something has to be done unless an answer comes.
    var nextInstant: Instant {
        let untilDeadline = giveUpAt == nil ? deadline : nil
        return switch mode {
        case .performing, .asking: deadline
        case .waiting(_, let pollAt): min(deadline, pollAt ?? deadline)
        case .inspecting(let instant), .pausing(let instant): min(instant, untilDeadline ?? instant)
        }
    }

    /// Between two inspections. Short, since every recovery after a crash may wait for it; an inspection costs a read.
    static let inspectionInterval = Duration.seconds(2)
    /// How long an inspection may take: longer than an agent's reconnection and the `inspect` command of a hook.
    static let inspectionTimeLimit = Duration.seconds(15)
    /// How long an attempt that was asked to stop, or whose outcome is unknown, is inspected before an operator is
    /// asked: longer than the restart of an agent.
    static let maxTimeInDoubt = Duration.seconds(30)
    static let maxAttemptsCutShort = 10
    /// How long an aborted execution waits for the answer of an attempt before it inspects it.
    static let maxStopTime = Duration.seconds(10)
}
