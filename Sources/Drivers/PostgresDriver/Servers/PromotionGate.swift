import Domain
import Host
import Ports
import PostgreSQL

/// Keeps a standby that lacks too much from replacing a server of its own region (safety contract, 3.7).
struct PromotionGate: Sendable {
    private let limit: PromotionLimit

    /// `nil` if the controller has set no limit.
    init?(_ environment: [String: String]) {
        guard let limit = PromotionLimit(environment) else { return nil }
        self.limit = limit
    }

    /// - Throws: a transient failure while the standby may still catch up.
    func requireOpen(for place: String) throws(PostgresFailure) {
        let now: Timestamp = SystemTime().wall
        guard case .standby(let standby) = try ReplicationState(of: place, within: Self.timeout) else { return }
        if let end = limit.sourceEnd, let received = standby.received, received >= end { return }
        // It may have replayed no transaction since its start.
        let age: Duration? = standby.completeAgo ?? (try? LastCheckpoint(of: place, within: Self.timeout))?.age
        let loss: Duration? = age.map { $0 - (now - limit.writesEnded) }
        if let loss, loss <= limit.allowed { return }
        let problem: String =
            loss.map {
                """
                it may lack \($0.roundedText) of writes, and \(limit.allowed.text) are allowed; to accept that, retry the step with \
                --accept-loss \(LossLimit.offer(for: $0).text)
                """
            }
            ?? "what it lacks is unknown; to accept any loss, abort, and run the scenario with --override unknown-loss"
        let mayCatchUp: Bool =
            limit.sourceEnd != nil && (standby.isReceiving || now - limit.writesEnded < Self.reconnection)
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
