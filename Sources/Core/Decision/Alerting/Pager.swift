import Domain

// Deliveries: a page is retried while its incident is open. The resolution goes to every channel that may show the
// page.
extension Alerting {
    /// Sends an incident's resolution to the channels that show its page. If a page is still in flight, the resolution
    /// follows once it has arrived.
    mutating func notifyOfEnd(of incident: Incident, _ details: [String]) {
        let leading = incident.commander.map { channels(to: $0, in: incident) } ?? []
        notifyOfEnd(of: incident, details, to: (channelsWithPage(about: incident) + leading).unique)
    }

    private mutating func notifyOfEnd(of incident: Incident, _ details: [String], to channels: [Channel]) {
        notify(.resolved, incident.subject, incident.id, "resolved: \(incident.headline)", details, to: channels)
    }

    /// Sends again what an earlier leader could not deliver.
    mutating func notifyAgain() {
        for incident in cluster.openIncidents where !cluster.isSuperseded(incident) {
            // Someone whose shift has begun since need not be paged for an acknowledged incident.
            let channels =
                incident.acknowledgedBy == nil ? channels(of: incident) : channelsOfAll(in: incident)
            let unnotified = channels.filter { !incident.pagedChannels.contains($0.id) }
            notify(.page, incident.subject, incident.id, incident.headline, [], to: unnotified)
        }
        for incident in cluster.undeliveredResolutions { notifyOfEnd(of: incident, incident.overSince) }
    }

    /// Pages newly added channels about open incidents: before the first plan, no one could be notified at all.
    mutating func pageChannels(besides old: [ChannelID]) {
        for incident in cluster.openIncidents where incident.acknowledgedBy == nil && !cluster.isSuperseded(incident) {
            let new = channelsOfAll(in: incident).filter {
                !old.contains($0.id) && !incident.pagedChannels.contains($0.id)
            }
            notify(.page, incident.subject, incident.id, incident.headline, [incident.cause].compactMap { $0 }, to: new)
        }
    }

    mutating func finish(_ pending: PendingNotification, failure: DeliveryFailure?) {
        guard isLeader else { return }
        guard let failure else { return noteDelivered(pending) }
        var again = pending
        again.attempt += 1
        again.mayHaveArrived = pending.mayHaveArrived || failure.mayHaveArrived
        let limit = NotificationQueue.retry.attempts
        let pause = min(failure.retryAfter ?? .zero, NotificationQueue.maxPause)
        let isTriedSoon = failure.mayRetry && pending.attempt < limit
        let threshold = NotificationQueue.attemptsBeforeRecordingFailure
        // The failure is recorded once; further attempts are silent until one succeeds.
        if pending.attempt == threshold || !isTriedSoon && pending.attempt < threshold {
            noteFailed(pending.notification, on: pending.channel.id, failure.reason)
        }
        if isTriedSoon {
            let wait = NotificationQueue.retry.wait(afterFailures: pending.attempt)
            return notifications.add(again, due: now.instant + max(wait, pause))
        }
        guard isKept(again) else { return }
        again.attempt = limit + 1
        notifications.keep(again, due: now.instant + max(NotificationQueue.retry.longestBackoff, pause))
    }

    private mutating func noteDelivered(_ pending: PendingNotification) {
        let notification = pending.notification
        record(
            .notification(
                .delivered(
                    deduplicationKey: notification.deduplicationKey,
                    channel: pending.channel.id,
                    title: notification.title,
                    severity: notification.severity,
                    incident: notification.incident
                )
            )
        )
        correctAnnouncement(after: notification, on: pending.channel.id)
        if !isOwed(notification, on: pending.channel.id) { correct(pending) }
    }

    private mutating func noteFailed(_ notification: Notification, on channel: ChannelID, _ reason: String) {
        record(
            .notification(
                .failed(
                    deduplicationKey: notification.deduplicationKey,
                    channel: channel,
                    title: notification.title,
                    reason: reason,
                    incident: notification.incident
                )
            )
        )
    }

    /// Sends what is due. Once a channel or its plan entry is fixed, it gets only the messages that are still true.
    mutating func sendNotifications() {
        for pending in notifications.takeDue(at: now.instant).compactMap(renewed) {
            if isOwed(pending.notification, on: pending.channel.id) {
                emitNow(.notify(pending))
            } else if pending.mayHaveArrived {
                correct(pending)
            }
        }
    }

    /// Whether the message is still true: a page while its incident is open, a resolution until the problem recurs.
    private func isOwed(_ notification: Notification, on channel: ChannelID) -> Bool {
        guard !cluster.isForCustomers(notification) else {
            return cluster.isOwedToCustomers(notification, on: channel)
        }
        switch notification.severity {
        case .page, .acknowledged:
            return notification.incident.map { cluster.incidents[$0]?.resolvedAt == nil } ?? true
        case .resolved: return !cluster.isOpen(notification.deduplicationKey)
        case .note: return true
        }
    }

    /// Whether it is sent for as long as it is true, and not only a few times.
    private func isKept(_ pending: PendingNotification) -> Bool {
        guard !cluster.isForCustomers(pending.notification) else {
            // Services deduplicate a retry; e-mail recipients would see it twice.
            return pending.channel.uses.kind?.isPublic == true || !pending.mayHaveArrived
        }
        switch pending.notification.severity {
        case .page, .resolved: return !pending.isProbablyKnown
        case .note, .acknowledged: return false
        }
    }

    /// A message that came too late, or may have, is followed by the current state: the receiver knows only the last
    /// one.
    private mutating func correct(_ pending: PendingNotification) {
        guard !cluster.isForCustomers(pending.notification) else { return }
        let key = pending.notification.deduplicationKey
        let open = cluster.openIncidents.first { $0.subject.deduplicationKey == key }
        switch (pending.notification.severity, open) {
        case (.page, nil):
            guard let incident = pending.notification.incident.flatMap({ cluster.incidents[$0] }) else {
                return
            }
            notifyOfEnd(of: incident, incident.overSince, to: [pending.channel])
        case (.resolved, let open?): notify(.page, open.subject, open.id, open.headline, [], to: [pending.channel])
        case (.page, _?), (.resolved, nil), (.note, _), (.acknowledged, _): break
        }
    }

    /// The message with the plan's current channel settings, which may have been corrected; `nil` if the channel is
    /// gone.
    private func renewed(_ pending: PendingNotification) -> PendingNotification? {
        let applications = pending.notification.application.map { [$0] } ?? cluster.applicationsByPriority
        let plans = applications.compactMap { cluster.applications[$0]?.plan.communications }
        // Several plans may have channels of the same name.
        if plans.contains(where: { $0.channel(to: pending.channel.id.rawValue) == pending.channel }) { return pending }
        guard let channel = plans.firstNonNil({ $0.channel(to: pending.channel.id.rawValue) }) else {
            return pending.attempt > NotificationQueue.retry.attempts ? nil : pending
        }
        var renewed = pending
        renewed.channel = channel
        return renewed
    }
}

extension PendingNotification {
    /// A resolution that got no response after many attempts has most likely arrived, and must not be resent forever.
    var isProbablyKnown: Bool {
        notification.severity == .resolved && mayHaveArrived && attempt > NotificationQueue.retry.attempts
    }
}

extension Incident {
    fileprivate var overSince: [String] { resolvedAt.map { ["it ended at \($0)"] } ?? [] }
}

/// The notifications that are still to be delivered, by channel, with backoff between attempts.
struct NotificationQueue: Sendable {
    private var waiting: [(pending: PendingNotification, due: Instant)] = []

    mutating func add(_ pending: PendingNotification, due: Instant) {
        waiting.append((pending, due))
        if waiting.count > Self.maxCount { waiting.removeFirst() }
    }

    /// Keeps a notification whose attempts have failed. A channel keeps only the newest of each subject: when it works
    /// again, operators need the current state, not its history.
    mutating func keep(_ pending: PendingNotification, due: Instant) {
        func isReplaced(_ other: PendingNotification) -> Bool {
            other.attempt > Self.retry.attempts && other.channel.id == pending.channel.id
                && other.notification.deduplicationKey == pending.notification.deduplicationKey
        }
        let isOld = waiting.contains { isReplaced($0.pending) && $0.pending.notification.at > pending.notification.at }
        guard !isOld else { return }
        var newest = pending
        newest.mayHaveArrived =
            waiting.contains { isReplaced($0.pending) && $0.pending.mayHaveArrived } || pending.mayHaveArrived
        waiting.removeAll { isReplaced($0.pending) }
        add(newest, due: due)
    }

    /// Removes queued messages with this key, since a newer one follows.
    mutating func forget(_ deduplicationKey: String, on channel: Channel) {
        waiting.removeAll {
            $0.pending.notification.deduplicationKey == deduplicationKey && $0.pending.channel == channel
        }
    }

    /// With another plan they may get through.
    mutating func tryNow(at now: Instant) { for index in waiting.indices { waiting[index].due = now } }

    var dues: [Instant] { waiting.map(\.due) }

    /// Takes out what is due.
    mutating func takeDue(at now: Instant) -> [PendingNotification] {
        let due = waiting.filter { $0.due <= now }.map(\.pending)
        waiting.removeAll { $0.due <= now }
        return due
    }

    static let retry = RetryPolicy(attempts: 8, backoff: .seconds(1), longestBackoff: .seconds(60))
    /// After a few seconds the failure is no longer transient, and should show in `holdfast status`.
    static let attemptsBeforeRecordingFailure = 3
    /// The longest `retryAfter` that is honoured: a page is worth the risk of another rejection.
    static let maxPause = Duration.seconds(600)

    /// If every channel is down for hours, the oldest are dropped; the incident keeps the full history.
    private static let maxCount = 1000
}
