import Domain

/// The clock of an agent or controller: the current time, and sleeping.
package protocol TimeSource: Sendable {
    /// Now, on `CLOCK_BOOTTIME` and the wall clock.
    var now: Moment { get }

    /// Waits until the instant has come.
    ///
    /// - Throws: `CancellationError` when the surrounding task is cancelled.
    func sleep(until instant: Instant) async throws

    /// How long the host has been suspended since its boot: what `CLOCK_BOOTTIME` counts and `CLOCK_MONOTONIC` does not.
    var suspended: Duration { get }
}

extension TimeSource {
    /// The time of a test or a simulator is never suspended.
    package var suspended: Duration { .zero }
}
