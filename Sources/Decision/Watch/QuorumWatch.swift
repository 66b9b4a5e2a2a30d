import Domain
import OperatorAPI

// When nothing can be decided (safety contract, 3.5), every controller that sees it pages, by channels that need
// neither store nor leader. All use the same key, so that people hear of one trouble. The next leader writes it into
// the journal.
extension ControllerTurn {
    mutating func watchQuorum() {
        noteLeader()
        // A controller without a vote asks the store for nothing, so it cannot tell.
        guard machine.board.controllerSet.includes(machine.settings.id), !isPlanted(.nobodyIsToldWithoutQuorum) else {
            return machine.quorumWatch.trouble = nil
        }
        let obstacle = machine.quorumWatch.obstacle(at: now.instant, startedAt: machine.startedAt)
        switch (machine.quorumWatch.trouble, obstacle) {
        case (nil, let reason?): pageWithoutQuorum(reason)
        case (let trouble?, nil) where machine.board.leader != nil: noteQuorumIsBack(after: trouble)
        case (nil, nil), (_?, _): break
        }
        for pending in machine.quorumWatch.notifications.takeDue(at: now.instant) {
            orderNow(.notifyWithoutQuorum(pending))
        }
    }

    private mutating func noteLeader() {
        if machine.board.leader != nil {
            machine.quorumWatch.leaderlessSince = nil
        } else if machine.quorumWatch.leaderlessSince == nil {
            machine.quorumWatch.leaderlessSince = now.instant
        }
    }

    private mutating func pageWithoutQuorum(_ reason: String) {
        machine.quorumWatch.trouble = UndecidedView(since: now.wall + (.zero - QuorumWatch.patience), reason: reason)
        notifyWithoutQuorum(
            .page,
            Self.quorumKey,
            Self.quorumTitle,
            [
                "\(reason), reported by controller \(machine.settings.id) after \(QuorumWatch.patience.text)",
                "until this is fixed, nothing moves, automatically or by order; leases are still renewed",
                IncidentSubject.quorum.lastLine(of: nil),
            ],
            to: channels(for: nil)
        )
    }

    private mutating func noteQuorumIsBack(after trouble: UndecidedView) {
        machine.quorumWatch.trouble = nil
        let reason = "\(machine.board.leader?.rawValue ?? "a controller") leads, and the store answers"
        notifyWithoutQuorum(
            .resolved,
            Self.quorumKey,
            "resolved: \(Self.quorumTitle)",
            [reason],
            to: channels(for: nil)
        )
        guard machine.isLeader else { return }
        let incident = machine.cluster.nextIncident
        let text = "\(trouble.reason), from \(trouble.since) to \(now.wall); people were paged without the store"
        record(.incident(.opened(id: incident, subject: .quorum, title: Self.quorumTitle)))
        record(.incident(.noted(id: incident, text: text, by: nil)))
        record(.incident(.resolved(id: incident, by: nil, reason: reason)))
    }

    private static var quorumTitle: String { "no decisions possible" }
    private static var quorumKey: String { IncidentSubject.quorum.deduplicationKey }

    /// Sends a message that every controller may send. It replaces undelivered messages about the same subject on these channels.
    mutating func notifyWithoutQuorum(
        _ severity: Notification.Severity,
        _ key: String,
        _ title: String,
        _ details: [String],
        to channels: [Channel]
    ) {
        let notification = Notification(
            deduplicationKey: key,
            severity: severity,
            application: nil,
            incident: nil,
            title: title,
            details: details,
            at: now.wall
        )
        for channel in channels {
            machine.quorumWatch.notifications.forget(key, on: channel)
            machine.quorumWatch.notifications.add(
                PendingNotification(notification: notification, channel: channel),
                due: now.instant
            )
        }
    }

    /// An undelivered message is repeated while it is still true.
    mutating func finishWithoutQuorum(_ pending: PendingNotification, failure: DeliveryFailure?) {
        let notification = pending.notification
        guard isStillSo(pending) else {
            let mayHaveArrived = failure?.mayHaveArrived ?? true
            guard notification.severity == .page, mayHaveArrived else { return }
            // Its end may have overtaken it.
            let title = "resolved: \(notification.title)"
            return notifyWithoutQuorum(.resolved, notification.deduplicationKey, title, [], to: [pending.channel])
        }
        guard let failure else { return }
        var again = pending
        again.attempt += 1
        again.mayHaveArrived = pending.mayHaveArrived || failure.mayHaveArrived
        guard !again.isProbablyKnown, channels(for: nil).contains(pending.channel) else { return }
        let wait = NotificationQueue.retry.wait(afterFailures: pending.attempt)
        machine.quorumWatch.notifications.add(again, due: now.instant + wait)
    }

    private func isStillSo(_ pending: PendingNotification) -> Bool {
        let isTrouble =
            pending.notification.deduplicationKey == Self.quorumKey
            ? machine.quorumWatch.trouble != nil
            : machine.readiness.spokenFor?.channels.contains(pending.channel) ?? false
        return (pending.notification.severity == .page) == isTrouble
    }
}

/// Whether anything can be decided, as one controller sees it (safety contract, 3.5), and what it tells people without
/// the store.
struct QuorumWatch: Sendable {
    /// When the store last answered this process; `nil` before the first time.
    private(set) var storeAnsweredAt: Instant?
    /// Since when the board has shown no leader; `nil` while it shows one.
    fileprivate(set) var leaderlessSince: Instant?
    /// The trouble that people were paged about; `nil` while decisions are possible.
    fileprivate(set) var trouble: UndecidedView?
    fileprivate(set) var notifications = NotificationQueue()

    /// Why the store has refused since, by its own words.
    private var failure: String?

    mutating func noteAnswer(at now: Instant) { (storeAnsweredAt, failure) = (now, nil) }

    mutating func noteFailure(_ reason: String) { failure = reason }

    /// A restart of the store or a change of the leader is over by then; after that people are paged.
    static let patience = Duration.seconds(30)
    /// Operators who ask are told sooner. Longer than an answer from the third member of a store after two silent ones.
    static let doubt = Duration.seconds(5)

    /// Why nothing can be decided at the moment; `nil` while something can, or it is too early to say.
    func obstacle(at now: Instant, startedAt: Instant) -> String? {
        if silence(at: now, startedAt: startedAt) >= Self.patience { return storeIsSilent }
        if let leaderlessSince, now - leaderlessSince >= Self.patience { return Self.nobodyLeads }
        return nil
    }

    /// For how long the store has not answered this process.
    func silence(at now: Instant, startedAt: Instant) -> Duration { now - (storeAnsweredAt ?? startedAt) }

    fileprivate var storeIsSilent: String {
        "the coordination store does not answer" + (failure.map { ": \($0)" } ?? "")
    }
    static let nobodyLeads = "no controller leads"
}

// The leader, as far as this process can know it (safety contract, 3.5).
extension ControllerMachine {
    /// The leader. If the store has not confirmed the board for a while, its leader is out of date and does not count.
    func knownLeader(at now: Moment) -> ControllerID? { isStoreSilent(at: now) ? nil : board.leader }

    /// The reason why no decision is possible, for operators who ask: earlier than the page about it.
    func undecided(at now: Moment) -> UndecidedView? {
        guard isStoreSilent(at: now) else { return quorumWatch.trouble }
        let answered = now.wall + (.zero - silence(at: now))
        return UndecidedView(
            since: answered,
            reason: quorumWatch.storeIsSilent,
            lastLeader: board.leader,
            lastLeaderHeardAt: board.leader.map { _ in answered }
        )
    }

    /// The answer to an operator's order while no leader is known.
    func adviceWithoutLeader(at now: Moment) -> String {
        guard let undecided = undecided(at: now) else { return "there is no leader; try again" }
        let last = undecided.lastLeader.map { "; last leader: \($0)" } ?? ""
        return "\(undecided.reason), since \(undecided.since)\(last)"
    }

    /// A controller without a vote asks the store for nothing, so it cannot tell.
    func isStoreSilent(at now: Moment) -> Bool {
        board.controllerSet.includes(settings.id) && silence(at: now) >= QuorumWatch.doubt
    }

    private func silence(at now: Moment) -> Duration { quorumWatch.silence(at: now.instant, startedAt: startedAt) }
}
