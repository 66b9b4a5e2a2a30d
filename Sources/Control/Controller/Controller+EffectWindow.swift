import Domain
import Ports

// Rule S3: an unfenced call, which no external system would reject if it arrived late, is made only shortly after
// leadership was confirmed.
extension Controller {
    /// Calls an unconditional API while this process is certainly the leader, or was less than `effect_window` ago.
    ///
    /// Leadership is first renewed in the store unless it was confirmed within the first half of the window, so that at
    /// least half of the window is left for the call. When the window closes the call is cancelled, and its outcome is
    /// unknown.
    func whileLeading<Answer: Sendable>(
        _ call: @escaping @Sendable () async -> Result<Answer, PortError>
    ) async -> Result<Answer, PortError> {
        if isPlanted(.effectWindowIsIgnored) { return await call() }
        guard let confirmed = await confirmedInstant() else {
            return .failure(PortError(.unavailable, "leadership was not confirmed, so nothing was sent"))
        }
        let (time, end, window) = (ports.time, confirmed + settings.effectWindow, settings.effectWindow)
        return await withTaskGroup(of: Result<Answer, PortError>.self) { group in
            group.addTask { await call() }
            group.addTask {
                try? await time.sleep(until: end)
                return .failure(PortError(.outcomeUnknown, "no answer within the effect window of \(window.text)"))
            }
            defer { group.cancelAll() }
            return await group.next() ?? .failure(PortError(.unavailable, "nothing was sent"))
        }
    }

    /// When leadership was last confirmed, at most half an effect window ago; `nil` if it cannot be confirmed.
    private func confirmedInstant() async -> Instant? {
        let now = ports.time.now.instant
        guard let process, let led = term else { return nil }
        if let confirmedAt, confirmedAt + settings.effectWindow / 2 >= now { return confirmedAt }
        // A superseded process is terminated by its campaign loop.
        try? await renew(led, process)
        guard term == led, let confirmedAt, confirmedAt >= now else { return nil }
        return confirmedAt
    }
}
