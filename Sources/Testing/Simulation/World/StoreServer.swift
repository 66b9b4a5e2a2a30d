import Domain
import Ports

/// The coordination store of the simulated cluster: one linearisable object, which may be down, slow or full.
final class StoreServer {
    private(set) var state: CoordinationState
    private(set) var journal: [JournalRecord] = []
    /// When each record was added.
    private var appendedAt: [Instant] = []
    /// No backup has fewer records.
    var firstBackup = 0
    /// The last restore.
    private(set) var restoration: Restoration?
    private let founders: ControllerSetDescription
    private let scheduler: Scheduler
    private var random: SeededRandom
    var conditions: StoreConditions
    /// Nothing is answered while this is positive.
    var outages = 0
    /// Nothing can be written while this is positive.
    var fullDisks = 0
    /// Every request takes this much longer.
    var slowness = Duration.zero
    /// The last renewal of the leadership.
    private var renewedAt = Instant.boot
    /// When each controller that publishes was first seen to be silent.
    private var silentSince: [ControllerID: Instant] = [:]
    private var sessions: [ControllerID: StoreSession] = [:]
    /// Is called for every change of the journal and of the snapshot.
    var observer: (StoreChange) -> Void = { _ in }

    init(_ scheduler: Scheduler, random: SeededRandom, conditions: StoreConditions, controllers: [ControllerID]) {
        self.scheduler = scheduler
        self.random = random
        self.conditions = conditions
        let members = ControllerSetDescription(version: 1, members: controllers.sorted())
        founders = members
        state = CoordinationState(snapshot: CoordinationSnapshot(controllerSet: members))
    }

    // MARK: Sessions

    /// The controller's present process talks to the store from now on.
    func open(_ session: StoreSession, of controller: ControllerID) { sessions[controller] = session }

    /// A leader that is silent for long enough loses its leadership, and the publications of silent controllers vanish
    /// (safety contract, 3.1 rule 0).
    private func expireSessions() {
        if state.snapshot.leader != nil, scheduler.now - renewedAt >= conditions.leaderSilence { endLeadership() }
        let before = state.snapshot
        for controller in sessions.keys.sorted() {
            guard let session = sessions[controller], !session.beats else {
                silentSince[controller] = nil
                continue
            }
            let since = silentSince[controller] ?? scheduler.now
            silentSince[controller] = since
            if scheduler.now - since >= Self.sessionTimeout { state.snapshot.publications[controller] = nil }
        }
        guard state.snapshot != before else { return }
        observer(StoreChange(before: before, after: state.snapshot, records: []))
        notifySessions()
    }

    private static var sessionTimeout: Duration { .seconds(2) }

    /// Ends the leadership, as if the store itself had lost sight of the leader.
    func endLeadership() {
        state.endLeadership()
        notifySessions()
    }

    /// Puts back an older state, as an operator does who restores a copy of the disk.
    func restore(_ older: CoordinationState, records: Int) {
        state = older
        journal.removeSubrange(min(records, journal.count)...)
        appendedAt.removeSubrange(min(records, appendedAt.count)...)
    }

    /// Restores a backup taken at or before this time, as `holdfast control-plane restore` does.
    func restore(asOf instant: Instant, at time: Timestamp) {
        let kept = max(firstBackup, appendedAt.firstIndex { $0 > instant } ?? journal.count)
        _ = restore(keeping: kept, by: ["ada"], reason: "all was lost", at: time)
    }

    /// Continues with one controller and the whole journal, as `holdfast break-glass` does.
    ///
    /// - Returns: whether it succeeded.
    func goOn(with controller: ControllerID, by operators: [OperatorName], at time: Timestamp) -> Bool {
        restore(keeping: journal.count, by: operators, reason: "without a quorum", controllers: [controller], at: time)
    }

    private func restore(
        keeping kept: Int,
        by operators: [OperatorName],
        reason: String,
        controllers: [ControllerID]? = nil,
        at time: Timestamp
    ) -> Bool {
        let before = state.snapshot
        var older = CoordinationState(snapshot: CoordinationSnapshot(controllerSet: founders))
        for record in journal.prefix(kept) { older.replay(record) }
        older.processes = state.processes
        let members = controllers ?? older.snapshot.controllerSet.outgoing ?? older.snapshot.controllerSet.members
        let restoration = Restoration(
            by: operators,
            reason: reason,
            floor: Restoration.floor(at: time),
            controllers: members
        )
        guard let record = try? older.restore(restoration, at: time, on: members.first ?? "") else {
            return false
        }
        self.restoration = restoration
        state = older
        journal.removeSubrange(kept...)
        appendedAt.removeSubrange(kept...)
        journal.append(record)
        appendedAt.append(scheduler.now)
        observer(StoreChange(before: before, after: state.snapshot, records: [record]))
        return true
    }

    /// Sends the snapshot to all watchers.
    func notifySessions() {
        for controller in sessions.keys.sorted() { sessions[controller]?.deliver(state.snapshot) }
    }

    // MARK: Requests

    /// Carries out a request at the moment it arrives. The claimant is the process that claims the leadership by it.
    func serve<Answer>(
        isWrite: Bool,
        claimant: ControllerProcess?,
        _ body: (inout CoordinationState, inout [JournalRecord]) throws(StoreRefusal) -> Answer
    ) -> Result<Answer, PortError> {
        expireSessions()
        guard outages == 0 else { return .failure(PortError(.unavailable, "the store is down")) }
        guard !isWrite || fullDisks == 0 else { return .failure(PortError(.unavailable, "the store's disk is full")) }
        let before = (snapshot: state.snapshot, records: journal.count)
        do throws(StoreRefusal) {
            let answer = try body(&state, &journal)
            if let claimant, state.leads(claimant) { renewedAt = scheduler.now }
            observe(before.snapshot, newRecordsFrom: before.records)
            return .success(answer)
        } catch {
            return .failure(PortError(.conditionFailed, error.message))
        }
    }

    private func observe(_ before: CoordinationSnapshot, newRecordsFrom start: Int) {
        for _ in appendedAt.count..<max(appendedAt.count, journal.count) { appendedAt.append(scheduler.now) }
        guard state.snapshot != before || journal.count > start else { return }
        observer(StoreChange(before: before, after: state.snapshot, records: Array(journal[start...])))
        notifySessions()
    }

    // MARK: Latency and loss

    /// The current one-way latency.
    func delay() -> Duration {
        let slow = random.chance(conditions.slow) ? random.duration(in: .milliseconds(200)...(.seconds(4))) : .zero
        return random.duration(in: conditions.delay) + slow + slowness
    }

    func loses() -> Bool { random.chance(conditions.loss) }
}

/// A controller process as the store sees it.
protocol StoreSession: AnyObject {
    /// Whether its keep-alives reach the store now.
    var beats: Bool { get }
    func deliver(_ snapshot: CoordinationSnapshot)
}

/// The changes of one transaction.
struct StoreChange {
    var before: CoordinationSnapshot
    var after: CoordinationSnapshot
    var records: [JournalRecord]
}

/// The background conditions of the path to the store.
package struct StoreConditions: Hashable, Sendable {
    package var delay: ClosedRange<Duration> = .milliseconds(1)...(.milliseconds(5))
    /// Probability that a request, or its answer, is lost.
    package var loss = 0.0
    /// A leader that is silent for this long loses the leadership.
    package var leaderSilence = Duration.milliseconds(1500)
    /// How far watch updates lag behind responses.
    package var watch = Duration.zero
    /// Probability that one way takes seconds.
    package var slow = 0.0
}
