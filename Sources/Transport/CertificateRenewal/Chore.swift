import Domain
import Logging
import Ports

/// Recurring background work whose failure must not end the program. It is retried with exponential backoff, and each new reason
/// is logged once.
package struct Chore {
    /// How often files and expiry times are checked.
    package static let period: Duration = .seconds(2)

    private let failure: Logger.Message
    private let logger: Logger
    private var lastReason: String?
    private var backoff: Duration = .zero
    private var failedAt: ContinuousClock.Instant = .now

    package init(failure: Logger.Message, _ logger: Logger) {
        self.failure = failure
        self.logger = logger
    }

    /// Does the work, unless it failed too recently.
    package mutating func attempt(maxBackoff: Duration = .zero, _ work: () async throws -> Void) async {
        guard .now >= failedAt + min(backoff, maxBackoff) else { return }
        do {
            try await work()
            (lastReason, backoff) = (nil, .zero)
        } catch {
            (failedAt, backoff) = (.now, min(max(backoff * 2, Self.period), maxBackoff))
            let reason: String = (error as? PortError)?.message ?? "\(error)"
            if reason != lastReason, !Task.isCancelled { logger.warning(failure, metadata: ["reason": "\(reason)"]) }
            lastReason = reason
        }
    }
}
