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

    /// Each heartbeat is a write to etcd.
    private static var minHeartbeatInterval: Duration { .milliseconds(100) }
}
