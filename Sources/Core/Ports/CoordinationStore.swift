import Domain
import Synchronization

/// The controllers' shared, linearisable and durable store for leadership, votes and the journal (handbook, 2).
///
/// Every write is one transaction. Conditions are checked in that transaction, never before it.
package protocol CoordinationStore: Sendable {
    /// The first call of a controller process (safety contract, 3.1 rule 6), in one transaction: takes the next process
    /// number, writes the next vote sequence for every application so that every vote of a predecessor is withdrawn and
    /// a late one is refused, records the controller's location, and reads the snapshot.
    func register(_ controller: ControllerID, at place: ControllerPlace) async throws(PortError) -> Registration

    /// Tries to become leader, or to remain leader. Returns the term while this process leads, `nil` while another
    /// does.
    ///
    /// A leader calls it repeatedly: a store for several controllers takes the leadership from a silent one.
    ///
    /// - Throws: ``PortError/Code/conditionFailed`` when this is not the newest process of its controller, which must
    ///   then exit, or the controller is not in the set.
    func campaign(_ process: ControllerProcess) async throws(PortError) -> Term?

    /// The time since the store last responded. While another controller leads, ``campaign(_:)`` may answer from cached
    /// state.
    var silence: Duration { get }

    /// How soon ``campaign(_:)`` should be called again, to renew leadership or to take it over on time; `nil` if the
    /// store has no such deadline.
    var campaignDelay: Duration? { get }

    /// Tells the store whether this process is so short of CPU time that its timeouts say nothing about the store.
    func setStarved(_ isStarved: Bool)

    /// Gives leadership up.
    func resign(_ process: ControllerProcess, term: Term) async throws(PortError)

    /// Appends events under the term, in one transaction with their effects on the snapshot:
    ///
    /// - `failover.proposalOpened`: its epoch is the committed one, no other is open for the application, its number is the next.
    /// - `failover.proposalClosed`: it is open; all its votes are void.
    /// - `failover.epochCommitted`: the proposal is open, its epoch is the committed one, the plan version is the applied one, nothing
    ///   is frozen for the application at the time given, and the named votes are valid and are a majority of the
    ///   controller set. The proposal is then over.
    /// - `failover.epochCreated`: the application has no epoch yet.
    /// - `failover.epochActivated`: the epoch is the committed one.
    /// - `plan.applied`: the version is the next.
    /// - `controllers.setChanged`: the version is the next; from a stable set to a joint one that holds it, while no
    ///   proposal is open; from a joint one to its new set, when a majority of the outgoing one has recorded that its
    ///   old grants have expired, or back to the outgoing one. A leader that is no longer in it loses its leadership.
    ///
    /// - Returns: the records as they are stored.
    /// - Throws: ``PortError/Code/conditionFailed`` when the term is no longer this process's or one of the above does not
    ///   hold, and nothing is written; `.outcomeUnknown` when it may have been written; `.damaged` or `.unavailable`.
    func append(
        _ events: [DatedEvent],
        by process: ControllerProcess,
        term: Term
    ) async throws(PortError) -> [JournalRecord]

    /// Writes a vote, if process, sequence, epoch and proposal are still the current ones.
    func cast(_ vote: Vote) async throws(PortError)

    /// Withdraws the current vote, if any, if the epoch is unchanged, and always makes the next sequence current.
    ///
    /// - Throws: ``PortError/Code/conditionFailed`` when the epoch has moved.
    func withdraw(
        _ process: ControllerProcess,
        application: ApplicationID,
        epoch: Epoch
    ) async throws(PortError) -> VoteSequence

    /// Stores the longest lease terms that are granted from now on, before they are granted. Terms are never lowered.
    func raiseLeaseTerms(to terms: LeaseTerms) async throws(PortError)

    /// Stores this controller's handover grants at graceful shutdown, before they are sent to lease holders. Replaces
    /// any stored earlier.
    ///
    /// - Throws: ``PortError/Code/conditionFailed`` when this is not the newest process of its controller.
    func leave(_ handOver: HandOver, by process: ControllerProcess) async throws(PortError)

    /// Removes a controller's handover grants, once this process knows that all have expired. A newer handover is kept.
    ///
    /// - Throws: ``PortError/Code/conditionFailed`` when this is not the newest process of its controller.
    func forget(_ handOver: HandOver, of owner: ControllerID, by process: ControllerProcess) async throws(PortError)

    /// Records that all of this controller's grants under sets before the version have expired, provided that version
    /// is the current set and is replacing this controller's set (safety contract, 3.1 rule 7). A store keeps it with
    /// the set: the next change of the set voids it.
    ///
    /// - Throws: ``PortError/Code/conditionFailed`` when this is not the newest process of its controller or the set is another.
    func recordOldGrantsEnded(
        by process: ControllerProcess,
        before version: ControllerSetVersion
    ) async throws(PortError)

    /// Publishes this controller's verdicts on the regions; the publication vanishes with the process. A stale
    /// publication is ignored.
    func publish(_ publication: Publication, by process: ControllerProcess) async throws(PortError)

    /// The current snapshot, then every change. Only the newest is kept for a slow reader.
    func snapshots() -> AsyncStream<CoordinationSnapshot>

    /// Records after a position, in order, at most `limit`.
    func records(after position: JournalPosition, limit: Int) async throws(PortError) -> [JournalRecord]

    /// The result of the leader's last removal of old records; `nil` before the first, and if none is needed.
    var upkeep: StoreUpkeep? { get }

    /// The newest probe of the store's members; `nil` before the first, and for a store without members.
    var probe: StoreProbe? { get }
}

extension CoordinationStore {
    package var silence: Duration { .zero }
    package var campaignDelay: Duration? { nil }
    package func setStarved(_ isStarved: Bool) {}
    package var upkeep: StoreUpkeep? { nil }
    package var probe: StoreProbe? { nil }
}

/// The result of removing old records from a store.
package struct StoreUpkeep: Hashable, Sendable {
    /// The reason why the store grows, with the fix; `nil` if it does not.
    package var failure: String?

    package init(failure: String?) { self.failure = failure }
}

/// The result of a controller's registration.
package struct Registration: Hashable, Sendable {
    package var process: ControllerProcess
    package var snapshot: CoordinationSnapshot
    /// The longest lease terms ever stored: what unknown lease holders may have been granted.
    package var longestTerms: LeaseTerms

    package init(process: ControllerProcess, snapshot: CoordinationSnapshot, longestTerms: LeaseTerms) {
        self.process = process
        self.snapshot = snapshot
        self.longestTerms = longestTerms
    }

    /// The handover grants that earlier processes of this controller issued.
    package var handOver: HandOver { snapshot.handOvers[process.controller] ?? HandOver() }
}

/// Broadcasts the newest snapshot to all watchers; backs every store's ``CoordinationStore/boards()``.
package final class SnapshotFeed: Sendable {
    private struct State {
        var snapshot: CoordinationSnapshot
        /// In subscription order, so identical runs wake them in the same order. A cancelled watcher is removed on the
        /// next broadcast, not on cancellation: the runtime cancels tasks under a lock that waking them also takes, so
        /// nothing may wait for this state there.
        var watchers: [AsyncStream<CoordinationSnapshot>.Continuation] = []
        var isOver = false
    }

    private let state: Mutex<State>

    package init(_ snapshot: CoordinationSnapshot) { state = Mutex(State(snapshot: snapshot)) }

    /// The newest snapshot.
    package var snapshot: CoordinationSnapshot { state.withLock { $0.snapshot } }

    /// Broadcasts the snapshot if it differs from the last one.
    package func broadcast(_ snapshot: CoordinationSnapshot) {
        state.withLock { state in
            guard state.snapshot != snapshot else { return }
            state.snapshot = snapshot
            state.watchers.removeAll { watcher in
                if case .terminated = watcher.yield(snapshot) { true } else { false }
            }
        }
    }

    /// Ends every stream.
    package func end() {
        let watchers = state.withLock { state in
            state.isOver = true
            return state.watchers
        }
        for watcher in watchers { watcher.finish() }
    }

    /// The current snapshot and then every change. Only the newest is kept for a slow reader.
    package func snapshots() -> AsyncStream<CoordinationSnapshot> {
        let (stream, watcher) = AsyncStream.makeStream(
            of: CoordinationSnapshot.self,
            bufferingPolicy: .bufferingNewest(1)
        )
        state.withLock { state in
            watcher.yield(state.snapshot)
            guard !state.isOver else { return watcher.finish() }
            state.watchers.append(watcher)
        }
        return stream
    }
}

/// A store whose contents can be copied while it is in use.
package protocol BackupSource: Sendable {
    /// The current state, and the records after a position, as many as fit into an answer of moderate size. The head
    /// and its last record are of one moment, which the caller defines as this time.
    func backup(after position: JournalPosition, at time: Timestamp) async throws(PortError) -> BackupPage
}

extension BackupPage {
    /// A page is one answer to an operator, which has at most 16 MiB (handbook, 4.1); the longest record has as much.
    package static let maxPageSize = 1 << 20
    package static let maxRecords = 1000
}
