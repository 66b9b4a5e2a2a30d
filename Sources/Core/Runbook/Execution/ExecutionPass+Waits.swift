import Domain

/// What a `wait` step waits for.
enum WaitCondition: Hashable, Sendable {
    case duration(Duration)
    case time(Timestamp)
    case check(CheckID)

    /// `nil` for other steps, and for invalid parameters.
    init?(_ action: Action) {
        guard action.uses.kind == .wait else { return nil }
        if let duration = action.with.text("for").flatMap({ Duration(text: $0) }) {
            self = .duration(duration)
        } else if let time = action.with.text("until").flatMap(Timestamp.init(written:)) {
            self = .time(time)
        } else if let check = action.with.text("check") {
            self = .check(CheckID(check))
        } else {
            return nil
        }
    }

    /// An open execution blocks other recoveries, so a mistyped date must not hold it for months.
    static let longest: Duration = .seconds(7 * 86_400)
}

// `wait` steps have no effect, so there is nothing to inspect after a crash: they continue with the time that is left.
extension ExecutionPass {
    mutating func beginWait(_ request: StepRequest, startedAt start: Timestamp) {
        var watch = Watch(request: request, mode: .waiting(since: now.instant, pollAt: nil), deadline: now.instant)
        let passed: Duration = max(.zero, now.wall - start)
        let remaining: Duration
        switch WaitCondition(request.action) {
        case .duration(let duration): remaining = duration - passed
        case .time(let time): remaining = time - now.wall
        case .check: remaining = request.timeout - passed
        case nil:
            return conclude(
                watch,
                with: .refused(reason: "it cannot wait \(watch.waitCondition): invalid duration or time")
            )
        }
        guard remaining <= WaitCondition.longest else {
            return conclude(
                watch,
                with: .refused(reason: "it would wait for longer than \(WaitCondition.longest.text)")
            )
        }
        watch.deadline = now.instant + max(remaining, .zero)
        execution.watches[request.key.step] = watch
    }

    /// Ends the waits that are over, and those that no longer matter.
    mutating func concludeWaits() {
        for (step, watch) in execution.watches.sorted(by: { $0.key < $1.key }) {
            guard case .waiting(let since, let pollAt) = watch.mode else { continue }
            let isDue: Bool = now.instant >= watch.deadline
            let success = StepResult.succeeded(outputs: [:], summary: "waited \(watch.waitCondition)")
            guard state.mayTryAgain(isCompensation: watch.request.isCompensation) else {
                conclude(watch, with: .interrupted(reason: state.phase.text))
                continue
            }
            guard case .check(let check)? = WaitCondition(watch.request.action) else {
                if isDue { conclude(watch, with: success) }
                continue
            }
            // A result from before the wait says nothing about what the preceding steps have done.
            if let passedAt = execution.checksPassedAt[check], passedAt >= since {
                conclude(watch, with: success)
            } else if isDue {
                let reason = "the check \(check) was not up in \(header.target) within \(watch.request.timeout.text)"
                conclude(watch, with: .failed(reason: reason))
            } else if pollAt.map({ $0 <= now.instant }) ?? true {
                execution.watches[step]?.mode = .waiting(since: since, pollAt: now.instant + .seconds(1))
            }
        }
    }
}

extension Watch {
    var waitCondition: String { StepArguments(request.action.with).waitCondition }
}

extension Execution {
    /// The checks that running steps wait for.
    package var awaitedChecks: [CheckID] {
        watches.values.compactMap {
            if case .check(let check)? = WaitCondition($0.request.action) { check } else { nil }
        }
    }
}
