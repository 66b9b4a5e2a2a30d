import Domain
import OperatorAPI
import Runbook

/// This controller as a member of its cluster: what every room has at hand, and the only way from a room to the outside.
struct ControllerContext: Sendable {
    let settings: ControllerSettings
    let registration: LeaseRegistration
    /// When the first transaction of this process had been answered: all that it granted came later.
    let startedAt: Instant
    /// What the store has confirmed. Grants, votes and fences rest on this.
    private(set) var snapshot: CoordinationSnapshot
    /// The fold of the journal. At the leader it includes decisions whose commit is under way, which ``board`` does not have yet; a
    /// new decision rests on it, so that none is taken twice.
    private(set) var cluster: ClusterState
    /// The term that this process leads; `nil` while it follows.
    private(set) var term: Term?
    /// Since when it leads: a new leader has not heard everybody yet.
    private(set) var leadsSince: Instant?
    /// The records that other controllers could read when they were last heard: one that is away for a moment comes back as it was.
    private var journalKinds: [ControllerID: Int] = [:]

    /// The time of the present event.
    private(set) var now: Moment
    /// What follows from the present event so far.
    private(set) var outcome = ControllerOutcome()
    /// From when on a look may come to something because of the present event; `nil` if that changes nothing.
    private(set) var looksAgainAt: Instant?

    init(
        _ settings: ControllerSettings,
        _ registration: LeaseRegistration,
        _ snapshot: CoordinationSnapshot,
        _ cluster: ClusterState,
        startedAt: Instant
    ) {
        (self.settings, self.registration, self.startedAt) = (settings, registration, startedAt)
        (self.snapshot, self.cluster) = (snapshot, cluster)
        now = Moment(instant: startedAt, wall: Timestamp(milliseconds: 0))
    }

    // MARK: An event, and what follows from it

    mutating func beginEvent(at time: Moment) { (now, outcome, looksAgainAt) = (time, ControllerOutcome(), nil) }

    /// Decides that something has happened. It is part of the state at once; what rests on it waits for the commit.
    mutating func record(_ event: JournalEvent) {
        // Only the leader writes: what another process would fold is not what the journal has.
        guard term != nil else { return }
        outcome.records.append(event)
        cluster.apply(event, at: now.wall)
    }

    /// The same for what an execution has decided: it is part of its state already.
    mutating func record(_ events: [JournalEvent], of execution: Execution) {
        cluster.adopt(execution)
        for event in events {
            outcome.records.append(event)
            cluster.note(event, at: now.wall)
        }
    }

    mutating func emit(_ effect: ControllerEffect) { outcome.afterCommit.append(effect) }
    mutating func emitNow(_ effect: ControllerEffect) { outcome.immediate.append(effect) }
    mutating func lookAgain(at instant: Instant) { looksAgainAt = min(looksAgainAt ?? instant, instant) }

    // MARK: What the store says

    mutating func adopt(_ snapshot: CoordinationSnapshot) {
        self.snapshot = snapshot
        for (member, publication) in snapshot.publications { journalKinds[member] = publication.journalKinds ?? 1 }
    }

    mutating func adopt(_ cluster: ClusterState) { self.cluster = cluster }
    mutating func follow(_ record: JournalRecord) { cluster.apply(record.event, at: record.at) }
    /// - Parameter term: `nil` to follow.
    mutating func lead(in term: Term?) { (self.term, leadsSince) = (term, term.map { _ in now.instant }) }

    // MARK: The other members

    /// A member that could not read the records about people when it was last heard, and so could not lead after one.
    var olderMember: ControllerID? { member(before: JournalKinds.people) }

    /// Why an order is refused that would write such a record; `nil` if all members can read it, as far as is known.
    var refusalOfNewRecords: String? { refusal(ofKinds: JournalKinds.people) }

    func refusal(ofKinds kinds: Int) -> String? {
        member(before: kinds).map {
            "controller \($0) is of an older version, and could not lead after this: upgrade it first"
        }
    }

    private func member(before kinds: Int) -> ControllerID? {
        snapshot.controllerSet.everyone.sorted().first { $0 != settings.id && journalKinds[$0, default: kinds] < kinds }
    }

    /// The version of the newest set in the journal, its end that is still being written included.
    var journalledSetVersion: ControllerSetVersion { cluster.controllerSet?.version ?? 0 }

    /// Controllers that do not reach the store may still grant.
    var isMajorityThere: Bool { snapshot.controllerSet.isMajority(where: isThere) }

    func isThere(_ controller: ControllerID) -> Bool {
        controller == settings.id || snapshot.publications[controller] != nil
    }

    func hasHeardEverybody(_ detection: Detection) -> Bool {
        guard let since = leadsSince else { return false }
        return now.instant - since >= detection.silenceAfter + detection.confirm
    }
}

/// One of the four parts of a controller: ``Monitoring``, ``Alerting``, ``Recovery`` and ``AdminRequests``.
///
/// Each holds the one before it, and so cannot reach one behind it. It can only read what it holds: what it may ask of that stands in
/// the file that has the room's name.
protocol Layer: Sendable {
    var context: ControllerContext { get set }
}

extension Layer {
    var settings: ControllerSettings { _read { yield context.settings } }
    var snapshot: CoordinationSnapshot { _read { yield context.snapshot } }
    var cluster: ClusterState { _read { yield context.cluster } }
    var now: Moment { context.now }
    var isLeader: Bool { context.term != nil }

    mutating func record(_ event: JournalEvent) { context.record(event) }
    /// Has it carried out when the records are committed.
    mutating func emit(_ effect: ControllerEffect) { context.emit(effect) }
    mutating func emitNow(_ effect: ControllerEffect) { context.emitNow(effect) }
    /// Something may come of the next look, though no deadline says so.
    mutating func lookAgain() { context.lookAgain(at: now.instant) }

    /// An answer is sent after its records are committed.
    mutating func answer(
        _ request: RequestNumber,
        _ outcome: OperatorAnswer.Outcome,
        _ message: String,
        body: OperatorView? = nil
    ) {
        emit(.answer(request, OperatorAnswer(outcome, message, body: body)))
    }

    /// A rule whose deadline is missing in its room's `nextDue` is no later than this.
    var latestDue: Instant { now.instant + .seconds(1) }

    /// The first of the deadlines that is still to come.
    func first(of dues: [Instant?]) -> Instant {
        let now = now.instant
        return dues.reduce(latestDue) { first, due in due.map { $0 > now ? min(first, $0) : first } ?? first }
    }
}
