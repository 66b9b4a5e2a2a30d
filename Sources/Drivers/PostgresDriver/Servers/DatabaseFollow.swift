import Driver
import Domain
import Ports
import PostgreSQL

/// Lets the standby of this host follow the server that accepts writes now, without copying anything, and prints its
/// results as hooks do.
package struct DatabaseFollow: DatabaseWork {
    private let operation: ServerOperation
    private let files: ServerFiles

    /// - Throws: ``PortError/Code/rejected`` when the agent's file does not say where the other server is.
    package init(_ operation: ServerOperation) throws(PortError) {
        self.operation = operation
        _ = try operation.others()
        files = operation.files()
    }

    /// - Throws: why it does not follow the other server, and will not.
    package func run() async throws(PortError) {
        // A server that is not a standby need not wait for the other one.
        if let seen = try? operation.probe() { _ = try place(of: seen) }
        var primary = try await operation.primary()
        if await !operation.isFollowing(primary) {
            let lock = try await files.lock()
            defer { lock.release() }
            let control = try await files.control()
            guard control.system == primary.system else {
                throw PortError(.rejected, "the source belongs to another cluster")
            }
            let seen: ReplicationState = try await rejecting { try operation.probe() }
            // While nothing is received, a server reports the timeline of its last checkpoint, but its WAL may be on a
            // newer one.
            let own = max(try place(of: seen).timeline, control.timeline)
            guard try files.hasPast(of: primary, on: own, control) else {
                throw PortError(
                    .rejected,
                    "this server came to timeline \(own) by another way than the source: use postgres.rejoin, which copies everything"
                )
            }
            let fork = own == primary.timeline ? nil : try await operation.fork(of: primary, from: own)
            try await requireNoMore(than: fork, on: own, seen, control)
            primary = try await operation.admitted(to: primary)
            try await files.follow(primary.place)
            let follows = try await operation.waitUntilFollowing(primary) { () async throws(PortError) in
                // The server that it followed before may have sent more meanwhile.
                if let seen = try? operation.probe() { try await requireNoMore(than: fork, on: own, seen, control) }
            }
            guard follows else {
                let message =
                    "the source no longer has the WAL that this server needs: use postgres.rejoin, which copies everything"
                throw PortError(.rejected, message)
            }
        }
        operation.reportFollowing(primary)
    }

    /// Whether it is done; `nil` if that is unknown.
    package func isDone() async -> Bool? { await operation.inspectFollowing() }

    /// How far a standby has received which timeline.
    private func place(of seen: ReplicationState) throws(PortError) -> (timeline: Int, received: LogPosition) {
        guard case .standby(let standby) = seen, let timeline = standby.timeline, let received = standby.received else {
            throw PortError(.rejected, "this server is not a standby: use postgres.rejoin to make it one")
        }
        return (timeline, received)
    }

    /// WAL beyond the position where the source left the timeline would have to be removed from the standby.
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
