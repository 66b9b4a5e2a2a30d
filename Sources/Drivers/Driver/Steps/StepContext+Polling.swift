import AWS
import Ports

/// How often a step polls. The pause grows by half while the status stays the same.
package struct Pace: Sendable {
    /// For a moment that clients are waiting for.
    package static let urgent = Pace(first: .milliseconds(20), longest: .milliseconds(20))
    /// For a database server or its operator.
    package static let server = Pace(first: .milliseconds(20), longest: .milliseconds(200))
    /// For containers on this host, where each poll starts a program.
    package static let container = Pace(first: .milliseconds(200), longest: .milliseconds(500))
    /// API rate limits are shared by the whole account, and a recovery runs many steps at once.
    package static let api = Pace(first: .milliseconds(100), longest: .seconds(5))
    /// For a change in a cloud whose end must be noticed soon, such as a promotion.
    package static let steady = Pace(first: .milliseconds(500), longest: .seconds(2))
    /// For what may take seconds or hours, such as a new instance.
    package static let provisioning = Pace(first: .milliseconds(500), longest: .seconds(30))

    let first: Duration
    let longest: Duration
}

/// The result of one probe.
package enum Polled<Value> {
    case done(Value)
    /// With what is waited for; an empty text is not printed.
    case pending(String)
}

/// An error of a driver's client.
package protocol StepFailure: Error {
    var message: String { get }
    /// Whether the same request may succeed later.
    var isTransient: Bool { get }
    /// The delay that the peer has requested. A refusal with one is retried for a while, as during its restart.
    var retryAfter: Duration? { get }

    init(endingStep reason: PortError)
}

extension StepFailure {
    package var retryAfter: Duration? { nil }
}

extension PortError: StepFailure {
    package var isTransient: Bool { code != .rejected && code != .damaged }
    package init(endingStep reason: PortError) { self = reason }
}

extension AWSFailure: StepFailure {
    package init(endingStep reason: PortError) { self.init(reason.message, isTransient: reason.isTransient) }
}

extension StepContext {
    /// Repeats a probe until it is done, also after transient failures, and prints what it waits for.
    ///
    /// - Throws: a permanent failure, the ``interruption``, or at the limit the last failure or status. Without a limit,
    ///   the step's timeout bounds it.
    package func poll<Value, Failure: StepFailure>(
        _ pace: Pace,
        within limit: Duration? = nil,
        _ probe: () async throws(Failure) -> Polled<Value>
    ) async throws(Failure) -> Value {
        let start: ContinuousClock.Instant = .now
        var refusedSince: ContinuousClock.Instant?
        var shown: (status: String, at: ContinuousClock.Instant)?
        var pause: Duration = pace.first
        while true {
            if let interruption { throw Failure(endingStep: interruption) }
            var (status, failure): (String, Failure?) = ("", nil)
            do throws(Failure) {
                switch try await probe() {
                case .done(let value): return value
                case .pending(let pending): status = pending
                }
            } catch {
                (status, failure) = (error.message, error)
            }
            refusedSince = failure?.isTransient == false ? refusedSince ?? .now : nil
            if let failure, let refusedSince, failure.retryAfter == nil || .now - refusedSince > Self.maxRefusal {
                throw failure
            }
            let elapsed: Duration = .now - start
            if let limit, elapsed >= limit {
                throw failure ?? Failure(endingStep: PortError(.rejected, "gave up after \(limit.rough): \(status)"))
            }
            // The output of a hook is limited, and a status may contain a counter.
            let isNew: Bool = !status.lazy.filter(\.isLetter).elementsEqual((shown?.status ?? "").filter(\.isLetter))
            if isNew || .now - (shown?.at ?? start) >= PhaseProgress.interval(after: elapsed) {
                if !status.isEmpty { print(status.onOneLine) }
                shown = (status, .now)
            }
            // Throttling must not speed it up.
            if isNew, failure == nil { pause = max(pace.first, pause / 4) }
            let delay: Duration = max(pause, min(failure?.retryAfter ?? .zero, Self.maxRetryAfter))
            try? await Task.sleep(for: limit.map { min(delay, $0 - elapsed) } ?? delay)
            pause = min(pause * 3 / 2, pace.longest)
        }
    }

    /// Polls while the probe returns something to wait for.
    package func wait<Failure: StepFailure>(
        _ pace: Pace,
        within limit: Duration? = nil,
        while pending: () async throws(Failure) -> String?
    ) async throws(Failure) {
        try await poll(pace, within: limit) { () async throws(Failure) -> Polled<Void> in
            try await pending().map { .pending($0) } ?? .done(())
        }
    }

    /// Polls until a request succeeds. It must be safe to repeat after a lost response.
    package func retrying<Value, Failure: StepFailure>(
        pace: Pace = .api,
        within limit: Duration? = nil,
        _ request: () async throws(Failure) -> Value
    ) async throws(Failure) -> Value {
        try await poll(pace, within: limit) { () async throws(Failure) -> Polled<Value> in .done(try await request()) }
    }

    /// A Kubernetes API server refuses valid credentials while it starts.
    private static let maxRefusal: Duration = .seconds(30)
    private static let maxRetryAfter: Duration = .seconds(300)
}
