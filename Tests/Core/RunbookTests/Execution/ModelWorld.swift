import Domain

@testable import Runbook

/// The outside of an execution, as true as it can be: it knows what really became of every try, and notes what must not
/// happen.
struct ModelWorld {
    /// What really became of a try.
    enum Truth: Hashable {
        /// Requested; it has not started, but still may.
        case onItsWay
        case running
        case done
        case failed
        /// It was seen as not done, and is refused if it still arrives.
        case barred
    }

    private(set) var truths: [HookKey: Truth] = [:]
    private(set) var requests: [HookKey: StepRequest] = [:]
    /// Keys in request order, so that randomness does not depend on the order of a dictionary.
    private(set) var keys: [HookKey] = []
    private(set) var violations: [String] = []
    private var ordered: Set<HookKey> = []
    /// Attempts before an operator's retry: the operator is responsible for them.
    private var forgiven: Set<HookKey> = []

    mutating func note(_ event: JournalEvent) {
        guard case .execution(.stepRetried(_, let step, _, _)) = event else { return }
        forgiven.formUnion(keys.filter { $0.step == step })
    }

    /// A step is requested again only if all its earlier tries are over without effect, it is safe to repeat, or an operator
    /// answers for them.
    mutating func perform(_ request: StepRequest) {
        let key = request.key
        if !ordered.insert(key).inserted { violations.append("\(key) was ordered twice") }
        for earlier in keys where earlier.step == key.step && earlier.attempt < key.attempt {
            guard requests[earlier]?.isCompensation == request.isCompensation, !forgiven.contains(earlier) else {
                continue
            }
            guard let truth = truths[earlier], truth != .failed, truth != .barred, !request.isSafeToRepeat else {
                continue
            }
            violations.append("\(key) was ordered while \(earlier) is \(truth)")
        }
        if truths[key] == nil { place(request, .onItsWay) }
    }

    mutating func place(_ request: StepRequest, _ truth: Truth) {
        if requests[request.key] == nil { keys.append(request.key) }
        requests[request.key] = request
        truths[request.key] = truth
    }

    /// Arrives, or ends, as the caller wants; what is barred stays so.
    mutating func move(_ key: HookKey, to truth: Truth) {
        guard let now = truths[key], now == .onItsWay || now == .running else { return }
        truths[key] = truth
    }

    /// What an inspection of the model shows. An inspection also bars a step that has not begun (rule S3: the agent has
    /// seen a higher term).
    mutating func inspect(_ request: StepRequest) -> Execution.Inspection {
        switch truths[request.key] {
        case .onItsWay, .barred, nil:
            place(request, .barred)
            return .notDone
        case .running: return .stillRunning
        case .done: return .done(outputs: request.outputsOfWorld, summary: "seen")
        case .failed: return .failed(reason: "seen as failed")
        }
    }

    /// The answer of a try that is over; `nil` while it is not.
    func answer(of key: HookKey) -> Execution.TryResult? {
        switch truths[key] {
        case .done: .succeeded(outputs: requests[key]?.outputsOfWorld ?? [:], summary: "done")
        case .failed: .failed(reason: "failed")
        case .onItsWay, .running, .barred, nil: nil
        }
    }
}

extension StepRequest {
    fileprivate var outputsOfWorld: [String: String] {
        Dictionary(uniqueKeysWithValues: outputs.map { ($0, "value of \($0)") })
    }
}
