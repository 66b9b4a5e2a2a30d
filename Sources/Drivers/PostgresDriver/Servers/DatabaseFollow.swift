import Driver
import Domain
import Ports
import PostgreSQL

/// Lets the standby of this host follow the server that takes writes now, without copying anything, and prints its
/// results as hooks do.
package struct DatabaseFollow: DatabaseWork {
    private let order: ServerOperation
    private let files: ServerFiles

    /// - Throws: ``PortError/Code/rejected`` when the agent's file does not say where the other server is.
    package init(_ order: ServerOperation) throws(PortError) {
        self.order = order
        _ = try order.others()
        files = order.files()
    }

    /// - Throws: why it does not follow the other server, and will not.
    package func run() async throws(PortError) {
        // A server that is not a standby need not wait for the other one.
        if let seen = try? order.look() { _ = try place(of: seen) }
        var leader = try await order.leader()
        if await !order.isFollowing(leader) {
            try order.requireCurrentEpoch()
            let lock = try await files.lock()
            defer { lock.release() }
            let control = try await files.control()
            guard control.system == leader.system else {
                throw PortError(.rejected, "the source belongs to another cluster")
            }
            let seen = try look()
            // While nothing is received, a server reports the timeline of its last checkpoint, but its log may be on a
            // newer one.
            let own = max(try place(of: seen).timeline, control.timeline)
            guard try files.hasPast(of: leader, on: own, control) else {
                throw PortError(
                    .rejected,
                    "this server came to timeline \(own) by another way than the source: use postgres.rejoin, which copies everything"
                )
            }
            let fork = own == leader.timeline ? nil : try await leader.fork(from: own)
            try await requireNoMore(than: fork, on: own, seen, control)
            leader = try await order.admitted(to: leader)
            try await files.follow(leader.place)
            let follows = try await order.waitUntilFollowing(leader) { () async throws(PortError) in
                // The server that it followed before may have sent more meanwhile.
                if let seen = try? order.look() { try await requireNoMore(than: fork, on: own, seen, control) }
            }
            guard follows else {
                let message =
                    "the source no longer has the log that this server needs: use postgres.rejoin, which copies everything"
                throw PortError(.rejected, message)
            }
        }
        order.tellFollowing(leader)
    }

    /// Whether it is done; `nil` where that is unknown.
    package func isDone() async -> Bool? {
        do throws(PostgresFailure) {
            let leader = try order.newestSource()
            guard await order.isFollowing(leader) else {
                order.tellNotDone()
                return false
            }
            order.tellFollowing(leader)
            return true
        } catch {
            order.print("the source: \(error.message)")
            return nil
        }
    }

    private func look() throws(PortError) -> ReplicationState {
        do throws(PostgresFailure) { return try order.look() } catch { throw PortError(.rejected, error.message) }
    }

    /// How far a standby has received which timeline.
    private func place(of seen: ReplicationState) throws(PortError) -> (timeline: Int, received: LogPosition) {
        guard case .standby(let standby) = seen, let timeline = standby.timeline, let received = standby.received else {
            throw PortError(.rejected, "this server is not a standby: use postgres.rejoin to make it one")
        }
        return (timeline, received)
    }

    /// Log beyond the position where the source left the timeline would have to be removed from the standby.
    private func requireNoMore(
        than fork: LogPosition?,
        on timeline: Int,
        _ seen: ReplicationState,
        _ control: ControlData
    ) async throws(PortError) {
        let (reached, received) = try place(of: seen)
        // On a later timeline it already follows the source.
        guard let fork, reached <= timeline, received > fork,
            try await files.hasRecord(after: fork, on: timeline, control)
        else { return }
        let lead =
            "this server has \(fork.gap(to: received)) bytes of timeline \(timeline) after \(fork), where the source left it"
        throw PortError(.rejected, "\(lead): use postgres.rejoin, which first says how many transactions they are")
    }
}
