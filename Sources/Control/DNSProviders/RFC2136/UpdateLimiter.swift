import DNS
import Ports
import Synchronization

/// Limits the concurrent updates at each primary, across all applications.
///
/// An update that has to wait is as safe as one that the network delays: its prerequisites fence it.
final class UpdateLimiter: Sendable {
    /// Half of BIND's default `update-quota`. BIND drops updates beyond that without a response, which leaves their steps
    /// in doubt.
    static let maxUpdates: Int = 50

    /// Bounded by the servers that plans name.
    private let servers: Mutex<[DNSServerAddress: Semaphore]> = Mutex([:])

    /// Runs an update once the server has capacity for it.
    func run<Reply>(
        at server: DNSServerAddress,
        _ update: () async throws(PortError) -> Reply
    ) async throws(PortError) -> Reply {
        let permits: Semaphore = servers.withLock { servers in
            let permits: Semaphore = servers[server] ?? Semaphore(of: Self.maxUpdates)
            servers[server] = permits
            return permits
        }
        await permits.take()
        defer { permits.giveBack() }
        guard !Task.isCancelled else { throw PortError(.unavailable, "the update was cancelled; nothing was sent") }
        return try await update()
    }
}
