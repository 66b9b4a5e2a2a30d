import Domain
import Ports

/// The link between a controller's opinions and its presence: a lease of etcd, and the publication under it.
struct EtcdSession: Sendable {
    var lease: WireNumber?
    /// The publication to repeat after the end of a session.
    private(set) var published: (publication: Publication, by: ControllerProcess)?

    /// The newest publication of a process counts: a repeated one may arrive later than its successor.
    mutating func published(_ publication: Publication, by process: ControllerProcess) {
        if let published, published.by == process, published.publication.number > publication.number { return }
        published = (publication, by: process)
    }

    /// How long the opinions of a controller stay after its last heartbeat. Opinions are not binding, but one from a
    /// lost controller must not count towards a majority for long.
    static let seconds: Int64 = 5
    /// Tolerates two lost keep-alives.
    static let keepAliveEvery = Duration.milliseconds(1500)
}

extension EtcdCoordinationStore {
    /// The current lease, or a new one.
    func session() async throws(PortError) -> WireNumber {
        if let lease = warm.withLock({ $0.session.lease }) { return lease }
        guard let granted = try await client.grantLease(seconds: EtcdSession.seconds).id else {
            throw PortError(.unavailable, "etcd grants a lease without an ID")
        }
        return warm.withLock { warm in
            // If two were requested at once, the other one expires.
            if let present = warm.session.lease { return present }
            warm.session.lease = granted
            return granted
        }
    }

    /// Runs an operation that needs the session, and repeats it with a new one if the session has expired.
    func inSession(_ body: () async throws(PortError) -> Void) async throws(PortError) {
        do throws(PortError) { try await body() } catch {
            guard error.message == EtcdClient.leaseEnded else { throw error }
            warm.withLock { $0.session.lease = nil }
            try await body()
        }
    }

    /// Keeps the session alive, until it is cancelled. Opinions that expired with a session are published again.
    func keepSession() async throws {
        while true {
            try await time.sleep(until: time.now.instant + EtcdSession.keepAliveEvery)
            guard let lease = warm.withLock({ $0.session.lease }) else { continue }
            do throws(PortError) {
                if try await client.keepAlive(lease) { continue }
                warm.withLock { $0.session.lease = nil }
                guard let published = warm.withLock({ $0.session.published }) else { continue }
                try await publish(published.publication, by: published.by)
            } catch {
                logger.warning("the session with etcd was not renewed", metadata: ["reason": "\(error)"])
            }
        }
    }

    /// A graceful shutdown leaves no opinions behind.
    func endSession() async {
        guard let lease = warm.withLock({ $0.session.lease }) else { return }
        // If this fails, the lease expires.
        try? await client.revoke(lease)
    }
}
