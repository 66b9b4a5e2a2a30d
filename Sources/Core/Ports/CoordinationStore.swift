import Domain
import Synchronization

/// Where controllers meet: leadership, votes and the journal, in one linearisable and durable place (handbook, 2).
///
/// Every write is one transaction. Conditions are checked in that transaction, never before it.
package protocol CoordinationStore: Sendable {
    /// The first act of a controller process (safety contract, 3.1 rule 6), in one transaction: takes the next process
    /// number, writes the next vote sequence for every application so that every vote of a predecessor is withdrawn and
    /// a late one is refused, notes where the controller stands, and reads the board.
    func register(_ controller: ControllerID, at place: ControllerPlace) async throws(PortError) -> Registration

    /// Tries to become leader, or to stay it. Returns the term while this process leads, `nil` while another does.
    ///
    /// A leader calls it repeatedly: a store for several controllers takes the leadership from a silent one.
    ///
    /// - Throws: ``PortError/Code/conditionFailed`` when this is not the newest process of its controller, which must then end,
    ///   or the controller is not in the set.
    func campaign(_ process: ControllerProcess) async throws(PortError) -> Term?

    /// For how long the store has not been heard. While another leads, ``campaign(_:)`` may answer from what it knows.
    var silence: Duration { get }

    /// Gives leadership up.
    func resign(_ process: ControllerProcess, term: Term) async throws(PortError)

    /// Appends events under the term, in one transaction with their effects on the board:
    ///
    /// - `failover.proposalOpened`: its epoch is the committed one, no other is open for the application, its number is the next.
    /// - `failover.proposalClosed`: it is open; all its votes are void.
    /// - `failover.epochCommitted`: the proposal is open, its epoch is the committed one, the plan version is the applied one, nothing
    ///   is frozen for the application at the time given, and the named votes are valid and are a majority of the
    ///   controller set. The proposal is then over.
    /// - `failover.epochCreated`: the application has no epoch yet.
    /// - `failover.epochActivated`: the epoch is the committed one.
    /// - `plan.applied`: the version is the next.
    /// - `controllers.setChanged`: the version is the next; from a stable set to a joint one that holds it, while no proposal is
    ///   open; from a joint one to its new set, when a majority of the outgoing one has recorded that its old grants have
    ///   ended, or back to the outgoing one. A leader that is no longer in it loses its leadership.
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

    /// Withdraws the present vote, if any, if the epoch is unchanged, and always makes the next sequence current.
    ///
    /// - Throws: ``PortError/Code/conditionFailed`` when the epoch has moved.
    func withdraw(
        _ process: ControllerProcess,
        application: ApplicationID,
        epoch: Epoch
    ) async throws(PortError) -> VoteSequence

    /// Stores the longest lease terms that are granted from now on, before they are granted. Terms are never lowered.
    func raiseLeaseTerms(to terms: LeaseTerms) async throws(PortError)

    /// Stores what this controller leaves to guardians when it stops by plan, before it gives it to them, in place of what was
    /// stored.
    ///
    /// - Throws: ``PortError/Code/conditionFailed`` when this is not the newest process of its controller.
    func leave(_ handOver: HandOver, by process: ControllerProcess) async throws(PortError)

    /// Forgets what processes of a controller have left, of which this process knows that all has ended. What was left since
    /// stays.
    ///
    /// - Throws: ``PortError/Code/conditionFailed`` when this is not the newest process of its controller.
    func forget(_ handOver: HandOver, of owner: ControllerID, by process: ControllerProcess) async throws(PortError)

    /// Records that no grant of this controller under a set before the version is alive, if that set is the present one
    /// and is replacing this controller's (safety contract, 3.1 rule 7). A store keeps it with the set: the next change
    /// of the set voids it.
    ///
    /// - Throws: ``PortError/Code/conditionFailed`` when this is not the newest process of its controller or the set is another.
    func recordOldGrantsEnded(
        by process: ControllerProcess,
        before version: ControllerSetVersion
    ) async throws(PortError)

    /// Publishes what this controller holds of the regions; vanishes with the process. One that arrives after a later one
    /// changes nothing.
    func publish(_ publication: Publication, by process: ControllerProcess) async throws(PortError)

    /// The board, whenever it changed; the present one first. Only the newest is kept for a slow reader.
    func boards() -> AsyncStream<CoordinationSnapshot>

    /// Records after a position, in order, at most `limit`.
    func records(after position: JournalPosition, limit: Int) async throws(PortError) -> [JournalRecord]

    /// The result of the leader's last removal of old records; `nil` before the first, and if none is needed.
    var upkeep: StoreUpkeep? { get }

    /// The newest probe of the store's members; `nil` before the first, and for a store without members.
    var probe: StoreProbe? { get }
}

extension CoordinationStore {
    package var silence: Duration { .zero }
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
    /// The longest lease terms ever stored: what unknown guardians may have been granted.
    package var longestTerms: LeaseTerms

    package init(process: ControllerProcess, snapshot: CoordinationSnapshot, longestTerms: LeaseTerms) {
        self.process = process
        self.snapshot = snapshot
        self.longestTerms = longestTerms
    }

    /// The last grants that earlier processes of this controller left to guardians.
    package var handOver: HandOver { snapshot.handOvers[process.controller] ?? HandOver() }
}

/// Hands the newest board to everybody who watches it: what every store's ``CoordinationStore/boards()`` returns.
package final class SnapshotFeed: Sendable {
    private struct State {
        var snapshot: CoordinationSnapshot
        /// In the order in which they came, so that equal runs wake them in equal order. A cancelled one is found at its next
        /// message: the runtime cancels tasks under a lock that waking them takes too, so nothing may wait for this state there.
        var watchers: [AsyncStream<CoordinationSnapshot>.Continuation] = []
        var isOver = false
    }

    private let state: Mutex<State>

    package init(_ snapshot: CoordinationSnapshot) { state = Mutex(State(snapshot: snapshot)) }

    /// The newest board.
    package var snapshot: CoordinationSnapshot { state.withLock { $0.snapshot } }

    /// Tells everybody of a board, if it differs from the last one.
    package func tell(_ snapshot: CoordinationSnapshot) {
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

    /// The present board and then every change. Only the newest is kept for a slow reader.
    package func boards() -> AsyncStream<CoordinationSnapshot> {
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
    /// The present state, and the records after a position, as many as fit into an answer of moderate size. The
    /// head and its last record are of one moment, which the caller defines as this time.
    func backup(after position: JournalPosition, at time: Timestamp) async throws(PortError) -> BackupPage
}

extension BackupPage {
    /// A page is one answer to an operator, which has at most 16 MiB (handbook, 4.1); the longest record has as much.
    package static let longestPage = 1 << 20
    package static let mostRecords = 1000
}
