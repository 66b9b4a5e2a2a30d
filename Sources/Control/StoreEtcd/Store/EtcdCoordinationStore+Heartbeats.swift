import Domain
import Ports

extension EtcdCoordinationStore {
    /// A third of `leaderSilence`, which is the leader's heartbeat interval; less if that silence ends sooner.
    package var campaignDelay: Duration? {
        let interval: Duration = max(leaderSilence / 3, Self.minHeartbeatInterval)
        let remaining: Duration = leaderSilence - warm.withLock { $0.sign.seen }.duration(to: time.now.instant)
        // A takeover that has failed must not be retried in a tight loop.
        return remaining > .zero ? min(remaining, interval) : interval
    }

    /// Sends the heartbeats that a busy leader is late with, until it is cancelled. An election would only move the load,
    /// and add a replay of the journal to it. It never wins a term, and gives up on a controller that hangs.
    package func keepLeadership() async throws {
        while true {
            try await time.sleep(until: time.now.instant + max(leaderSilence / 6, Self.minHeartbeatInterval))
            await sendOverdueHeartbeat()
        }
    }

    func sendOverdueHeartbeat() async {
        let (state, now): (Warm, Instant) = (warm.withLock { $0 }, time.now.instant)
        guard let process = state.process, let last = state.campaignedAt, state.damage == nil,
            isLed(by: state.image.state), now - last < Self.maxLateness,
            now - max(last, state.sign.seen) >= leaderSilence * 0.4
        else { return }
        // The controller's own next heartbeat reports any failure.
        _ = try? await attempt(.campaign(process), on: state.image)
    }

    private static var maxLateness: Duration { .seconds(10) }

    /// Each heartbeat is a write to etcd.
    private static var minHeartbeatInterval: Duration { .milliseconds(100) }
}
