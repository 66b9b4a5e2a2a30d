import Domain
import Host
import Ports
import PostgreSQL

extension PromotionLimit {
    /// Keeps a standby that lacks too much from replacing a server of its own region (safety contract, 3.7).
    ///
    /// - Throws: a transient failure while the standby may still catch up.
    func requireMet(by place: String) throws(PostgresFailure) {
        let now: Timestamp = SystemTime().wall
        guard case .standby(let standby) = try ReplicationState(of: place, within: Self.timeout) else { return }
        if let end = sourceEnd, let received = standby.received, received >= end { return }
        // It may have replayed no transaction since its start.
        let age: Duration? = standby.completeAgo ?? (try? ServerState.checkpointAge(of: place, within: Self.timeout))
        let loss: Duration? = age.map { $0 - (now - writesEnded) }
        if let loss, loss <= allowed { return }
        let problem: String =
            loss.map {
                """
                it may lack \($0.roundedText) of writes, and \(allowed.text) are allowed; to accept that, retry the step with \
                --accept-loss \(LossLimit.offer(for: $0).text)
                """
            }
            ?? "what it lacks is unknown; to accept any loss, abort, and run the scenario with --override unknown-loss"
        let mayCatchUp: Bool =
            sourceEnd != nil && (standby.isReceiving || now - writesEnded < Self.reconnection)
        throw PostgresFailure(mayCatchUp ? .late : .unfit, "the standby is not promoted: \(problem)")
    }

    private static let timeout: Duration = .seconds(10)
    /// A fence restarts the source, and a standby tries to connect every five seconds.
    private static let reconnection: Duration = .seconds(15)
}

extension ReplicationState.Standby {
    /// It has every write from before that long ago; `nil` if nothing shows that.
    fileprivate var completeAgo: Duration? {
        guard let end = receiver?.sourceEnd, let received, received >= end else { return replayedAgo }
        return receiver?.heardAgo ?? replayedAgo
    }
}
