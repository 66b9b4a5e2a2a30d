import Domain
import OperatorAPI

/// Everything durable about one step of an execution.
package struct StepProgress: Hashable, Sendable {
    package let step: Step
    /// The number of the last try. One count for the step and its compensation, so that no two tries share a key.
    package internal(set) var attempt = 0
    /// The agent that was given the last try: it alone can tell what became of it.
    package internal(set) var agent: AgentID?
    /// That agent's ledger then: with another it cannot tell either.
    package internal(set) var ledger: HookLedgerID?
    package internal(set) var forward = Track()
    package internal(set) var compensation = Track()
    package internal(set) var outputs: [String: String] = [:]
    package internal(set) var approval: Approval?

    /// What a step that `uses: approval` asked, and what it heard.
    package enum Approval: Hashable, Sendable {
        case asked(Question)
        case answered(isApproved: Bool, by: OperatorName, reason: String)
    }

    init(step: Step) { self.step = step }

    /// Whether what needs this step may go on.
    package var isDone: Bool {
        switch forward.stage {
        case .succeeded, .passedOver, .skipped: true
        case .failed: step.onFailure == .continue
        case .waiting, .running, .betweenTries, .inDoubt: false
        }
    }

    /// Whether nothing new may start while it stands like this. A step in doubt may have failed.
    var isHalting: Bool {
        switch forward.stage {
        case .failed, .inDoubt: step.onFailure != .continue
        case .waiting, .running, .betweenTries, .succeeded, .passedOver, .skipped: false
        }
    }

    /// Whether a try of it, or of its compensation, is under way.
    package var isRunning: Bool { forward.stage == .running || compensation.stage == .running }

    /// The question that waits for a person.
    var openQuestion: Question? {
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

/// Where a step stands, or the compensation of a step: both go through the same stages.
///
/// The stages are durable: each is reached by a record of the journal. What a crash may forget (time-outs, inspections under
/// way) is in ``Watch``. `next(after:)` is the whole table of transitions; a test prints it.
package enum Stage: Hashable, Sendable {
    /// Not begun, or to be repeated: its try was cut short, or a person asked for another.
    /// Goes to `running` when what it needs is done, `passedOver` when its condition does not hold, `failed` when its
    /// parameters cannot be filled in, `skipped` by a person when it is the undoing of a step, or when its only agent is gone
    /// and others do their parts.
    case waiting
    /// A try was journalled as started, and no end of it. Whether it takes effect is open until its answer or an inspection.
    /// Goes to `succeeded`, `betweenTries`, `failed`, `inDoubt`, or back to `waiting` when it was cut short.
    case running
    /// A try failed, and another follows after a wait.
    /// Goes to `running`, or to `failed` when nothing more may start; it may be skipped, and a person may have it tried at once.
    case betweenTries(reason: String)
    /// Done. Stays so.
    case succeeded(summary: String)
    /// All tries failed, or one was refused. What follows is the step's `on_failure`.
    /// A person may have it tried again (`waiting`) or skip it.
    case failed(reason: String)
    /// A try may or may not have taken effect, and inspection did not tell. Only a person moves it on, to `waiting` or to
    /// `skipped`; what needs it waits for that, regardless of `on_failure`.
    case inDoubt(reason: String)
    /// Its condition did not hold. Stays so; what needs it goes on.
    case passedOver(reason: String)
    /// A person said to go on without it, or `nil`: the only agent that could do it was gone, and others did their parts.
    /// Stays so; counts as done.
    case skipped(by: OperatorName?, reason: String)

    /// What a record says about a step, or about its compensation.
    package enum Fact: Hashable, Sendable {
        case started
        case succeeded(summary: String)
        /// A try failed and more are allowed.
        case failed(reason: String)
        /// A try failed and no more are allowed.
        case failedForGood(reason: String)
        case fellInDoubt(reason: String)
        case interrupted
        /// Nothing more may start, so that there will be no other try.
        case gaveUp
        case passedOver(reason: String)
        case skipped(by: OperatorName?, reason: String)
        case retried
    }

    /// The stage without its circumstances, for people.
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

    /// The stage that follows; `nil` where the fact means nothing.
    package func next(after fact: Fact) -> Stage? {
        switch self {
        case .waiting: nextFromWaiting(after: fact)
        case .running: nextFromRunning(after: fact)
        case .betweenTries(let reason): nextFromBetweenTries(after: fact, lastReason: reason)
        case .failed, .inDoubt: nextByPerson(after: fact)
        case .succeeded, .passedOver, .skipped: nil
        }
    }

    private func nextFromWaiting(after fact: Fact) -> Stage? {
        switch fact {
        case .started: .running
        case .failedForGood(let reason): .failed(reason: reason)
        case .passedOver(let reason): .passedOver(reason: reason)
        case .skipped(let person, let reason): .skipped(by: person, reason: reason)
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
        case .skipped(let person, let reason): .skipped(by: person, reason: reason)
        case .retried: .waiting
        case .succeeded, .failed, .fellInDoubt, .interrupted, .passedOver: nil
        }
    }

    private func nextByPerson(after fact: Fact) -> Stage? {
        switch fact {
        case .skipped(let person, let reason): .skipped(by: person, reason: reason)
        case .retried: .waiting
        case .started, .succeeded, .failed, .failedForGood, .fellInDoubt, .interrupted, .gaveUp, .passedOver: nil
        }
    }
}

/// The way of a step, or of its compensation, through its stages, with what is counted and timed on it.
package struct Track: Hashable, Sendable {
    package internal(set) var stage = Stage.waiting
    /// Failed tries since the first, or since a person asked for another.
    package internal(set) var failures = 0
    /// When the first try started, or the first since a person asked for another.
    private var began: Timestamp?
    /// When it came into its stage.
    package internal(set) var since: Timestamp?

    init() {}

    /// Of a step that another execution has done.
    init(doneAs stage: Stage, at time: Timestamp?) { (self.stage, since) = (stage, time) }

    /// Goes on by one fact; one that means nothing in this stage changes nothing.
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

    /// How long its tries took, without the time that people took; `nil` if there was none. By times of day, of which a clock may
    /// be set back.
    func took(at now: Timestamp) -> Duration? {
        guard let began else { return nil }
        switch stage {
        case .running, .betweenTries, .waiting: return max(now - began, .zero)
        case .succeeded, .failed, .inDoubt, .passedOver: return max((since ?? now) - began, .zero)
        // A person skipped it, some time after its last try.
        case .skipped: return nil
        }
    }
}
