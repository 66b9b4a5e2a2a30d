import Domain
import OperatorAPI
import Runbook

/// The state that all layers share, and their only way to write records and emit effects.
struct ControllerContext: Sendable {
    @Shared private(set) var settings: ControllerSettings
    @Shared private(set) var registration: LeaseRegistration
    /// When the first transaction of this process was answered. All of its grants are later.
    let startedAt: Instant
    /// What the store has confirmed. Grants, votes and fences rest on this.
    @Shared private(set) var snapshot: CoordinationSnapshot
    /// The fold of the journal. On the leader it includes decisions whose commit is in flight, which ``snapshot`` does
    /// not have yet. New decisions build on it, so that none is made twice.
    @Shared private(set) var cluster: ClusterState
    /// The term that this process leads; `nil` while it follows.
    private(set) var term: Term?
    /// When this process became leader. A new leader has not heard from every agent yet.
    private(set) var leadsSince: Instant?
    /// The controllers that read all record kinds when last seen.
    private var current: Set<ControllerID> = []
    /// The controllers that read fewer record kinds when last seen. One that is offline is assumed unchanged.
    private var outdated: Set<ControllerID> = []

    /// The time of the current event.
    private(set) var now: Moment
    /// When the current event reached this process.
    private(set) var arrivedAt: Instant = .boot
    /// The records and effects of the current event so far.
    private(set) var outcome = ControllerOutcome()
    /// The earliest time at which a review may have work because of the current event; `nil` if the event changes
    /// nothing.
    private(set) var nextReviewAt: Instant?

    init(
        _ settings: ControllerSettings,
        _ registration: LeaseRegistration,
        _ snapshot: CoordinationSnapshot,
        _ cluster: ClusterState,
        startedAt: Instant
    ) {
        self.settings = settings
        self.registration = registration
        self.startedAt = startedAt
        self.snapshot = snapshot
        self.cluster = cluster
        now = Moment(instant: startedAt, wall: Timestamp(milliseconds: 0))
        adopt(snapshot)
    }

    // MARK: Records and effects

    mutating func beginEvent(at time: Moment, arrivedAt: Instant? = nil) {
        (now, outcome, nextReviewAt) = (time, ControllerOutcome(), nil)
        self.arrivedAt = arrivedAt ?? time.instant
    }

    /// Records an event and applies it to the state at once. Effects that depend on it wait for the commit.
    mutating func record(_ event: JournalEvent) {
        // Only the leader writes: on any other process the state would diverge from the journal.
        guard term != nil else { return }
        outcome.records.append(event)
        cluster.apply(event, at: now.wall)
    }

    /// Records events that an execution has already applied to its own state.
    mutating func record(_ events: [JournalEvent], of execution: Execution) {
        cluster.adopt(execution)
        for event in events {
            outcome.records.append(event)
            cluster.note(event, at: now.wall)
        }
    }

    mutating func emit(_ effect: ControllerEffect) { outcome.afterCommit.append(effect) }
    mutating func emitNow(_ effect: ControllerEffect) { outcome.immediate.append(effect) }
    mutating func scheduleReview(at instant: Instant) { nextReviewAt = min(nextReviewAt ?? instant, instant) }

    // MARK: Updates from the store

    mutating func adopt(_ snapshot: CoordinationSnapshot) {
        self.snapshot = snapshot
        for (member, publication) in snapshot.publications {
            let isOutdated: Bool = publication.journalKinds ?? 0 < JournalKinds.required
            if isOutdated { outdated.insert(member) } else { outdated.remove(member) }
            if publication.journalKinds ?? 0 >= JournalKinds.newest {
                current.insert(member)
            } else {
                current.remove(member)
            }
        }
    }

    mutating func adopt(_ cluster: ClusterState) { self.cluster = cluster }
    mutating func follow(_ record: JournalRecord) { cluster.apply(record.event, at: record.at) }
    /// - Parameter term: `nil` to follow.
    mutating func lead(in term: Term?) { (self.term, leadsSince) = (term, term.map { _ in now.instant }) }

    // MARK: The other members

    /// The members that could not read every record of this release when last seen.
    var outdatedMembers: [ControllerID] {
        snapshot.controllerSet.everyone.sorted().filter { $0 != settings.id && outdated.contains($0) }
    }

    /// Whether every member can read the kinds beyond ``JournalKinds/required``. One that cannot would lead without knowing them.
    var mayRecordNewestKinds: Bool {
        cluster.hasNewestKinds
            || snapshot.controllerSet.everyone.allSatisfy { $0 == settings.id || current.contains($0) }
    }

    /// The upgrade step for the first of them; `nil` if there is none.
    var refusalOfOutdatedMember: String? {
        outdatedMembers.first.map { "controller \($0): \(PeerProgram.controller.upgradeStep)" }
    }

    /// The version of the newest controller set in the journal, including records that are not committed yet.
    var journalledSetVersion: ControllerSetVersion { cluster.controllerSet?.version ?? 0 }

    /// Whether a majority is online. Controllers that cannot reach the store may still grant.
    var isMajorityOnline: Bool { snapshot.controllerSet.isMajority(where: isOnline) }

    func isOnline(_ controller: ControllerID) -> Bool {
        controller == settings.id || snapshot.publications[controller] != nil
    }

    func hasWaitedForReports(_ detection: Detection) -> Bool {
        guard let since = leadsSince else { return false }
        return now.instant - since >= detection.silenceAfter + detection.confirm
    }
}

/// Read access to the context. ``Diagnosis`` and ``GateEvaluator`` have no more than this.
///
/// Those two share the storage of ``Monitoring``, and are recreated for each call. One that is kept across a write
/// would be stale, and would make that write copy that state.
protocol ContextReader: Sendable {
    var context: ControllerContext { get }
}

extension ContextReader {
    var settings: ControllerSettings { _read { yield context.settings } }
    var snapshot: CoordinationSnapshot { _read { yield context.snapshot } }
    var cluster: ClusterState { _read { yield context.cluster } }
    var now: Moment { context.now }
    var isLeader: Bool { context.term != nil }
}

/// One of the four layers that own state: ``Monitoring``, ``Alerting``, ``Recovery`` and ``AdminRequests``.
///
/// Each owns the one before it, and so cannot reach a later one. It can only read the layer that it owns; the calls
/// that it may make into that layer are in the file named after the owner.
protocol Layer: ContextReader {
    var context: ControllerContext { get set }
}

extension Layer {
    mutating func record(_ event: JournalEvent) { context.record(event) }
    /// Emits an effect to be carried out after the records are committed.
    mutating func emit(_ effect: ControllerEffect) { context.emit(effect) }
    mutating func emitNow(_ effect: ControllerEffect) { context.emitNow(effect) }
    /// Forces a review on the next tick, although no deadline is due.
    mutating func scheduleReview() { context.scheduleReview(at: now.instant) }

    /// An answer is sent after its records are committed.
    mutating func answer(
        _ request: RequestNumber,
        _ outcome: OperatorAnswer.Outcome,
        _ message: String,
        body: OperatorView? = nil
    ) {
        emit(.answer(request, OperatorAnswer(outcome, message, body: body)))
    }

    /// The fallback deadline: a rule that is missing from its layer's `nextDue` still runs by then.
    var latestDue: Instant { now.instant + .seconds(1) }

    /// The earliest future deadline, at most `latestDue`.
    func first(of dues: [Instant?]) -> Instant {
        let now = now.instant
        return dues.reduce(latestDue) { first, due in due.map { $0 > now ? min(first, $0) : first } ?? first }
    }
}
