import Domain
import OperatorAPI

/// Everything durable about one step of an execution.
package struct StepProgress: Hashable, Sendable {
    package let step: Step
    /// The number of the last attempt. One count for the step and its compensation, so that no two attempts share a
    /// key.
    package internal(set) var attempt = 0
    /// The agent that ran the last attempt: only it knows the outcome.
    package internal(set) var agent: AgentID?
    /// That agent's ledger at the time: with a different ledger, it does not know the outcome either.
    package internal(set) var ledger: HookLedgerID?
    package internal(set) var forward = Track()
    package internal(set) var compensation = Track()
    package internal(set) var outputs: [String: String] = [:]
    package internal(set) var approval: Approval?

    /// The question of an `approval` or `manual` step, or its answer.
    package enum Approval: Hashable, Sendable {
        case asked(Question)
        case answered(isApproved: Bool, by: OperatorName, reason: String, inputs: [String: String])
    }

    init(step: Step) { self.step = step }

    /// Whether dependent steps may proceed.
    package var isDone: Bool {
        switch forward.stage {
        case .succeeded, .passedOver, .skipped: true
        case .failed: step.onFailure == .continue
        case .waiting, .running, .betweenTries, .inDoubt: false
        }
    }

    /// Whether nothing new may start while it is in this state. A step in doubt may have failed.
    var isHalting: Bool {
        switch forward.stage {
        case .failed, .inDoubt: step.onFailure != .continue
        case .waiting, .running, .betweenTries, .succeeded, .passedOver, .skipped: false
        }
    }

    /// Whether an attempt of it, or of its compensation, is in progress.
    package var isRunning: Bool { forward.stage == .running || compensation.stage == .running }

    /// The question that waits for an operator.
    package var openQuestion: Question? {
        guard case .asked(let question)? = approval else { return nil }
        return question
    }

    func track(isCompensation: Bool) -> Track { isCompensation ? compensation : forward }

    mutating func take(_ fact: Stage.Fact, isCompensation: Bool, at time: Timestamp) {
        if isCompensation {
            compensation.take(fact, at: time)
        } else {
            forward.take(fact, at: time)
        }
    }
}

/// The stage of a step, or of its compensation: both go through the same stages.
///
/// The stages are durable: each is reached by a record of the journal. What a crash may forget (time-outs, inspections
/// in progress) is in ``Watch``. `next(after:)` is the whole table of transitions; a test prints it.
package enum Stage: Hashable, Sendable {
    /// Not started, or to be repeated: its attempt was interrupted, or an operator requested a retry. Goes to `running`
    /// when its dependencies are done, `passedOver` when its condition does not hold, and `failed` when its parameters
    /// cannot be rendered. Goes to `skipped` when an operator skips a compensation, or when its only agent is gone and
    /// others run their parts.
    case waiting
    /// An attempt's start is journalled, but not its end. Whether it takes effect is unknown until its response or an
    /// inspection. Goes to `succeeded`, `betweenTries`, `failed`, `inDoubt`, or back to `waiting` if it was
    /// interrupted.
    case running
    /// An attempt failed, and another follows after a wait. Goes to `running`, or to `failed` when nothing more may
    /// start; it may be skipped, and an operator may retry it at once.
    case betweenTries(reason: String)
    /// Done. Terminal.
    case succeeded(summary: String)
    /// All attempts failed, or one was refused. What follows is the step's `on_failure`. An operator may retry it
    /// (`waiting`) or skip it.
    case failed(reason: String)
    /// An attempt may or may not have taken effect, and inspection was inconclusive. Only an operator moves it on, to
    /// `waiting` or to `skipped`; its dependents wait for that, regardless of `on_failure`.
    case inDoubt(reason: String)
    /// Its condition did not hold. Terminal; its dependents proceed.
    case passedOver(reason: String)
    /// Skipped by an operator or, if `nil`, because its only agent was gone and others ran their parts. Terminal;
    /// counts as done.
    case skipped(by: OperatorName?, reason: String)

    /// What a record says about a step, or about its compensation.
    package enum Fact: Hashable, Sendable {
        case started
        case succeeded(summary: String)
        /// An attempt failed and more are allowed.
        case failed(reason: String)
        /// An attempt failed and no more are allowed.
        case failedForGood(reason: String)
        case fellInDoubt(reason: String)
        case interrupted
        /// Nothing more may start, so there will be no other attempt.
        case gaveUp
        case passedOver(reason: String)
        case skipped(by: OperatorName?, reason: String)
        case retried
    }

    /// The name of the stage, without details.
    package var name: String { view.rawValue }

    package var view: StepView.State {
        switch self {
        case .waiting: .waiting
        case .running: .running
        case .betweenTries: .betweenTries
        case .succeeded: .succeeded
        case .failed: .failed
        case .inDoubt: .inDoubt
        case .passedOver: .passedOver
        case .skipped: .skipped
        }
    }

    /// The stage that follows; `nil` if the fact does not apply to this stage.
    package func next(after fact: Fact) -> Stage? {
        switch self {
        case .waiting: nextFromWaiting(after: fact)
        case .running: nextFromRunning(after: fact)
        case .betweenTries(let reason): nextFromBetweenTries(after: fact, lastReason: reason)
        case .failed, .inDoubt: nextByOperator(after: fact)
        case .succeeded, .passedOver, .skipped: nil
        }
    }

    private func nextFromWaiting(after fact: Fact) -> Stage? {
        switch fact {
        case .started: .running
        case .failedForGood(let reason): .failed(reason: reason)
        case .passedOver(let reason): .passedOver(reason: reason)
        case .skipped(let operatorName, let reason): .skipped(by: operatorName, reason: reason)
        case .succeeded, .failed, .fellInDoubt, .interrupted, .gaveUp, .retried: nil
        }
    }

    private func nextFromRunning(after fact: Fact) -> Stage? {
        switch fact {
        case .succeeded(let summary): .succeeded(summary: summary)
        case .failed(let reason): .betweenTries(reason: reason)
        case .failedForGood(let reason): .failed(reason: reason)
        case .fellInDoubt(let reason): .inDoubt(reason: reason)
        case .interrupted: .waiting
        case .started, .gaveUp, .passedOver, .skipped, .retried: nil
        }
    }

    private func nextFromBetweenTries(after fact: Fact, lastReason: String) -> Stage? {
        switch fact {
        case .started: .running
        case .failedForGood(let reason): .failed(reason: reason)
        case .gaveUp: .failed(reason: lastReason)
        case .skipped(let operatorName, let reason): .skipped(by: operatorName, reason: reason)
        case .retried: .waiting
        case .succeeded, .failed, .fellInDoubt, .interrupted, .passedOver: nil
        }
    }

    private func nextByOperator(after fact: Fact) -> Stage? {
        switch fact {
        case .skipped(let operatorName, let reason): .skipped(by: operatorName, reason: reason)
        case .retried: .waiting
        case .started, .succeeded, .failed, .failedForGood, .fellInDoubt, .interrupted, .gaveUp, .passedOver: nil
        }
    }
}

/// The progress of a step, or of its compensation, through its stages, with counters and times.
package struct Track: Hashable, Sendable {
    package internal(set) var stage = Stage.waiting
    /// Failed attempts since the first, or since an operator asked for another.
    package internal(set) var failures = 0
    /// When the first attempt started, or the first since an operator asked for another.
    private(set) var began: Timestamp?
    /// When it entered its stage.
    package internal(set) var since: Timestamp?

    init() {}

    /// For a step that another execution has completed.
    init(doneAs stage: Stage, at time: Timestamp?) { (self.stage, since) = (stage, time) }

    /// Applies one fact; a fact that does not apply to this stage is ignored.
    mutating func take(_ fact: Stage.Fact, at time: Timestamp) {
        guard let next = stage.next(after: fact) else { return }
        stage = next
        since = time
        switch fact {
        case .started: began = began ?? time
        case .failed, .failedForGood: failures += 1
        case .retried:
            failures = 0
            began = nil
        case .succeeded, .fellInDoubt, .interrupted, .gaveUp, .passedOver, .skipped: break
        }
    }

    /// How long it took; `nil` if it did not succeed.
    var tookToSucceed: Duration? {
        guard case .succeeded = stage, let since else { return nil }
        return took(at: since)
    }

    /// How long its attempts took, excluding waits for operators; `nil` if there was none. Measured by the wall clock,
    /// which may be set back.
    func took(at now: Timestamp) -> Duration? {
        guard let began else { return nil }
        switch stage {
        case .running, .betweenTries, .waiting: return max(now - began, .zero)
        case .succeeded, .failed, .inDoubt, .passedOver: return max((since ?? now) - began, .zero)
        // An operator skipped it, some time after its last attempt.
        case .skipped: return nil
        }
    }
}
